//! A browser that keeps its cookies, and sends the forms of the pages.

use std::collections::BTreeMap;

use reqwest::{Client, RequestBuilder, Url, redirect::Policy};

use crate::topologies::forms::field;

pub(super) struct Browser {
    http: Client,
    edge: String,
    cookies: BTreeMap<String, String>,
}

/// The page after all redirects.
pub(super) struct Page {
    pub(super) status: u16,
    pub(super) path: String,
    pub(super) html: String,
}

impl Page {
    pub(super) fn has(&self, text: &str) {
        assert!(self.html.contains(text), "no {text:?} in {}", self.html);
    }

    /// The hidden fields of the form that a link shows.
    fn fill_form(&self) -> Vec<(&'static str, String)> {
        let (_, form) = self.html.split_once("<form id=\"fill\"").unwrap();
        let names = ["items", "code", "via", "continue_to", "id", "is_copy"].into_iter();
        let names = names.filter(|name| form.contains(&format!("name=\"{name}\" value=")));
        let value = |name| field(form, name).replace("&#x2f;", "/");
        names.map(|name| (name, value(name))).collect()
    }
}

impl Browser {
    pub(super) fn at(edge: &str) -> Self {
        Self {
            http: Client::builder().redirect(Policy::none()).build().unwrap(),
            edge: edge.to_owned(),
            cookies: BTreeMap::new(),
        }
    }

    fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.edge)
    }

    async fn follow(&mut self, mut request: RequestBuilder) -> Page {
        loop {
            let cookies: Vec<&str> = self.cookies.values().map(String::as_str).collect();
            let sent = request.header("cookie", cookies.join("; "));
            let answer = sent.header("accept", "text/html").send().await.unwrap();
            for cookie in answer.headers().get_all("set-cookie") {
                let pair = cookie.to_str().unwrap().split(';').next().unwrap();
                let (name, _) = pair.split_once('=').unwrap();
                self.cookies.insert(name.to_owned(), pair.to_owned());
            }
            let Some(next) = answer.headers().get("location") else {
                return Page {
                    status: answer.status().as_u16(),
                    path: answer.url().path().to_owned(),
                    html: answer.text().await.unwrap(),
                };
            };
            request = self.http.get(self.url(next.to_str().unwrap()));
        }
    }

    /// `link` is a path, or a whole address at any edge.
    pub(super) async fn get(&mut self, link: &str) -> Page {
        let path = Url::parse(link).map_or_else(|_| link.to_owned(), |url| url.path().to_owned());
        let request = self.http.get(self.url(&path));
        self.follow(request).await
    }

    async fn post(&mut self, path: &str, form: &[(&str, String)]) -> Page {
        let request = self.http.post(self.url(path)).form(form);
        self.follow(request.header("sec-fetch-site", "same-origin"))
            .await
    }

    /// Presses the button on the page of a link.
    pub(super) async fn press(&mut self, page: &Page) -> Page {
        let (_, action) = page.html.split_once("id=\"fill\" action=\"").unwrap();
        let action = action.split('"').next().unwrap().replace("&#x2f;", "/");
        self.post(&action, &page.fill_form()).await
    }

    /// Opens a link, and sends its form as the script does.
    pub(super) async fn open(&mut self, link: &str) -> Page {
        let page = self.get(link).await;
        assert_eq!(page.status, 200, "{}", page.html);
        self.press(&page).await
    }

    /// Sends the checkout as the page has filled it in.
    pub(super) async fn buy(&mut self, page: &Page, country: &str) -> Page {
        let shown = ["contact", "name", "line1", "city", "postal_code"];
        let priced = ["cart_id", "quote_id", "quoted_method", "seen"];
        let (_, html) = page.html.split_once("<main").unwrap();
        let names = shown.into_iter().chain(priced);
        let mut form: Vec<_> = names
            .map(|name| (name, field(html, name).to_owned()))
            .collect();
        form.push(("shipping_method", field(html, "quoted_method").to_owned()));
        form.push(("country", country.to_owned()));
        self.post("/checkout", &form).await
    }

    /// The lines of the cart, as `SKU:units`.
    pub(super) async fn cart(&mut self) -> Vec<String> {
        let cart: serde_json::Value =
            serde_json::from_str(&self.get("/v1/cart").await.html).unwrap();
        let lines = cart["lines"].as_array().unwrap().iter();
        let line = |line: &serde_json::Value| {
            format!("{}:{}", line["sku"].as_str().unwrap(), line["quantity"])
        };
        lines.map(line).collect()
    }
}
