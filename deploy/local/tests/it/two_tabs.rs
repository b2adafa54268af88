//! A shopper with the checkout in Chromium, and a second tab.

use test_support::{Client, until};

use crate::{
    running::{Running, new_tag},
    screen::Screen,
    stores::stores_agree,
};

pub(crate) const BUY: &str = "#sum .button";

/// A shopper with the checkout of a red shirt on the screen. A blue one has the same price.
pub(crate) struct TwoTabs {
    pub(crate) screen: Screen,
    pub(crate) other_tab: Client,
    tag: String,
}

/// Returns the tag in the SKUs.
pub(crate) async fn sell_shirts(running: &Running) -> String {
    let tag = format!("tabs{}", new_tag());
    let export = format!(
        "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Qty,Variant Price\n\
         {tag},Shirt,Color,Red,Red-{tag},500,20.00\n\
         {tag},Shirt,Color,Blue,Blue-{tag},500,20.00\n"
    );
    running.sell(&export).await;
    tag
}

impl TwoTabs {
    pub(crate) async fn start(mut screen: Screen, edge: &str, tag: &str) -> Self {
        let other_tab = Client::browser(edge);
        let red = format!("sku=Red-{tag}&quantity=1");
        until("the shirt in the cart", async || {
            other_tab.encoded_form("/cart/add", &red).await.status == 303
        })
        .await;
        let typed = "contact=ada@example.org&name=Ada+Moreno&line1=Rua+Augusta+1&city=Lisboa\
            &postal_code=1100-048&country=PT&shipping_method=standard&way_to_pay=online";
        until("the ways to pay", async || {
            let page = other_tab.encoded_form("/checkout/update", typed).await.text;
            page.contains("value=\"lisbon\"")
        })
        .await;
        screen.share_cookies(&other_tab.cookies());
        screen.visit("/checkout");
        let mut shopper = Self {
            screen,
            other_tab,
            tag: tag.to_owned(),
        };
        assert_eq!(shopper.colors(), "Red");
        shopper
    }

    pub(crate) async fn change_cart(&mut self, action: &str, color: &str, quantity: u32) {
        let form = format!("sku={color}-{}&quantity={quantity}", self.tag);
        let path = format!("/cart/{action}");
        self.other_tab.encoded_form(&path, &form).await.expect(303);
    }

    pub(crate) async fn swap_for_blue(&mut self) {
        self.change_cart("add", "Blue", 1).await;
        self.change_cart("update", "Red", 0).await;
    }

    /// The colors on the page, also those in a closed fold.
    pub(crate) fn colors(&mut self) -> String {
        self.screen.text(
            "[...new Set([...document.querySelectorAll('main .lines')].flatMap((lines) => lines.textContent.match(/Red|Blue/g)))].join()",
        )
    }

    pub(crate) fn pick(&mut self, value: &str) {
        let choice = format!("[type=radio][value={value}]");
        self.screen.press(&choice, &format!("{choice}:checked"));
    }

    /// Presses "Buy now", and expects an order with the lines and the total on the screen. Returns the
    /// path of the order.
    pub(crate) fn buy(&mut self) -> String {
        // A title has another form if the catalog is slow.
        let read = "JSON.stringify(['.lines', '.sum .total dd'].map((part) => \
            [...document.querySelectorAll(`main ${part}`)].pop().textContent.match(/Red|Blue|[0-9.]+/g)))";
        let shown = self.screen.text(read);
        self.screen.follow(BUY);
        let path = self.screen.text("location.pathname");
        let page = self.screen.text("document.body.innerText");
        assert!(path.starts_with("/orders/"), "{path}: {page}");
        assert_eq!(self.screen.text(read), shown);
        path
    }

    /// Presses "Buy now", and expects to be asked again.
    pub(crate) fn is_asked_again(&mut self, why: &str) {
        self.screen.follow(BUY);
        assert_eq!(self.screen.text("location.pathname"), "/checkout");
        self.screen.reads(".note[role=alert]", why);
    }

    /// What the form would send now.
    pub(crate) fn form(&mut self) -> String {
        self.screen
            .text("String(new URLSearchParams(new FormData(document.forms.checkout)))")
    }

    /// Sends a form again, as a reload does. Returns where it leads.
    pub(crate) async fn resend(&mut self, form: &str) -> String {
        let reply = self.other_tab.encoded_form("/checkout", form).await;
        reply.location().to_owned()
    }

    pub(crate) async fn orders(&mut self, running: &Running) -> usize {
        stores_agree(running).await;
        let orders = self.other_tab.read("/v1/orders").await;
        orders["items"].as_array().unwrap().len()
    }
}
