//! A buyer who opens links and sends the forms of their pages.

use reqwest::Url;
use test_support::{Client, Reply, field};

pub(super) struct Buyer(Client);

/// The hidden fields of the form that a link shows.
fn fill_form(page: &str) -> Vec<(&str, &str)> {
    let (_, form) = page.split_once("<form id=\"fill\"").unwrap();
    let names = ["items", "code", "via", "continue_to", "id", "is_copy"].into_iter();
    let names = names.filter(|name| form.contains(&format!("name=\"{name}\" value=")));
    names.map(|name| (name, field(form, name))).collect()
}

impl Buyer {
    pub(super) fn at(edge: &str) -> Self {
        Self(Client::browser(edge).with_header("accept", "text/html"))
    }

    async fn submit(&self, path: &str, form: &[(&str, &str)]) -> Reply {
        let request = self
            .0
            .form(path, form)
            .header("sec-fetch-site", "same-origin");
        self.0.follow(request).await
    }

    /// `link` is a path, or a whole address at any edge.
    pub(super) async fn get(&self, link: &str) -> Reply {
        let path = Url::parse(link).map_or_else(|_| link.to_owned(), |url| url.path().to_owned());
        self.0.follow(self.0.get(&path)).await
    }

    /// Presses the button on the page of a link.
    pub(super) async fn press(&self, page: &Reply) -> Reply {
        let page = page.html();
        let (_, action) = page.split_once("id=\"fill\" action=\"").unwrap();
        let action = action.split('"').next().unwrap();
        self.submit(action, &fill_form(&page)).await
    }

    /// Opens a link, and sends its form as the script does.
    pub(super) async fn open(&self, link: &str) -> Reply {
        let page = self.get(link).await.expect(200);
        self.press(&page).await
    }

    /// Sends the checkout as the page has filled it in.
    pub(super) async fn buy(&self, page: &Reply, country: &str) -> Reply {
        let shown = ["contact", "name", "line1", "city", "postal_code"];
        let priced = ["cart_id", "quote_id", "quoted_method", "seen"];
        let (_, html) = page.text.split_once("<main").unwrap();
        let names = shown.into_iter().chain(priced);
        let mut form: Vec<_> = names.map(|name| (name, field(html, name))).collect();
        form.push(("shipping_method", field(html, "quoted_method")));
        form.push(("country", country));
        self.submit("/checkout", &form).await
    }

    /// The lines of the cart, as `SKU:units`.
    pub(super) async fn cart(&self) -> Vec<String> {
        let cart = self.0.read("/v1/cart").await;
        let lines = cart["lines"].as_array().unwrap().iter();
        let line = |line: &serde_json::Value| {
            format!("{}:{}", line["sku"].as_str().unwrap(), line["quantity"])
        };
        lines.map(line).collect()
    }
}
