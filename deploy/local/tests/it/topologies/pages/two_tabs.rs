//! The order has what the checkout page showed, whatever another tab has done meanwhile.

use reqwest::StatusCode;
use serde_json::{Value, json};
use uuid::Uuid;

use super::screen::{DESKTOP, PHONE, Screen};
use crate::{
    running::{Running, eventually},
    shop::BETWEEN_GUESSES,
    stores::stores_agree,
    topologies::{
        sign_in::{Browser, code_for},
        ways_to_pay::{self, staff},
    },
};

const BUY: &str = "#sum .button";
const CART_CHANGED: &str = "Your cart has changed";

/// A shopper with the checkout of a red shirt on the screen. A blue one has the same price.
struct Shopper {
    screen: Screen,
    other_tab: Browser,
    tag: String,
}

/// Returns the tag in the SKUs.
async fn sell_shirts(running: &Running) -> String {
    let tag = format!("tabs{}", &Uuid::new_v4().simple().to_string()[..8]);
    let export = format!(
        "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Qty,Variant Price\n\
         {tag},Shirt,Color,Red,Red-{tag},500,20.00\n\
         {tag},Shirt,Color,Blue,Blue-{tag},500,20.00\n"
    );
    running.sell(&export).await;
    tag
}

impl Shopper {
    async fn start(mut screen: Screen, edge: &str, tag: &str) -> Self {
        let mut other_tab = Browser::new(edge);
        let red = format!("sku=Red-{tag}&quantity=1");
        eventually("the shirt in the cart", async || {
            let (status, ..) = other_tab.ask("/cart/add", Some(&red)).await;
            status.is_redirection().then_some(())
        })
        .await;
        let typed = "contact=ada@example.org&name=Ada+Moreno&line1=Rua+Augusta+1&city=Lisboa\
            &postal_code=1100-048&country=PT&shipping_method=standard&way_to_pay=online";
        eventually("the ways to pay", async || {
            let page = other_tab.ask("/checkout/update", Some(typed)).await.2;
            page.contains("value=\"lisbon\"").then_some(())
        })
        .await;
        screen.share_cookies(&other_tab.cookies);
        screen.visit("/checkout");
        let mut shopper = Self {
            screen,
            other_tab,
            tag: tag.to_owned(),
        };
        assert_eq!(shopper.colors(), "Red");
        shopper
    }

    async fn change_cart(&mut self, action: &str, color: &str, quantity: u32) {
        let form = format!("sku={color}-{}&quantity={quantity}", self.tag);
        let path = format!("/cart/{action}");
        let (status, _, page) = self.other_tab.ask(&path, Some(&form)).await;
        assert_eq!(status, StatusCode::SEE_OTHER, "{page}");
    }

    async fn swap_for_blue(&mut self) {
        self.change_cart("add", "Blue", 1).await;
        self.change_cart("update", "Red", 0).await;
    }

    /// The colors on the page, also those in a closed fold.
    fn colors(&mut self) -> String {
        self.screen.text(
            "[...new Set([...document.querySelectorAll('main .lines')].flatMap((lines) => lines.textContent.match(/Red|Blue/g)))].join()",
        )
    }

    fn pick(&mut self, value: &str) {
        let choice = format!("[type=radio][value={value}]");
        self.screen.press(&choice, &format!("{choice}:checked"));
    }

    /// Presses "Buy now", and expects an order with the lines and the total on the screen. Returns the
    /// path of the order.
    fn buy(&mut self) -> String {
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
    fn is_asked_again(&mut self, why: &str) {
        self.screen.follow(BUY);
        assert_eq!(self.screen.text("location.pathname"), "/checkout");
        self.screen.reads(".note[role=alert]", why);
    }

    /// What the form would send now.
    fn form(&mut self) -> String {
        self.screen
            .text("String(new URLSearchParams(new FormData(document.forms.checkout)))")
    }

    /// Sends a form again, as a reload does. Returns where it leads.
    async fn resend(&mut self, form: &str) -> String {
        self.other_tab.ask("/checkout", Some(form)).await.1
    }

    async fn orders(&mut self, running: &Running) -> usize {
        stores_agree(running).await;
        let orders = self.other_tab.ask("/v1/orders", None).await.2;
        let orders: Value = serde_json::from_str(&orders).unwrap();
        orders["items"].as_array().unwrap().len()
    }
}

struct Shop {
    running: Running,
    tag: String,
}

impl Shop {
    async fn open() -> Self {
        let running = Running::shared().await;
        ways_to_pay::offer(&running).await;
        let tag = sell_shirts(&running).await;
        Self { running, tag }
    }

    async fn shopper(&self, screen: Screen) -> Shopper {
        Shopper::start(screen, &self.running.edges()[0], &self.tag).await
    }

    async fn with_scripts(&self, width: u32) -> Shopper {
        self.shopper(Screen::open(&self.running, width, "")).await
    }

    async fn without_scripts(&self, width: u32) -> Shopper {
        let screen = Screen::open(&self.running, width, "").without_scripts();
        self.shopper(screen).await
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_script_shows_a_new_price_only_with_its_lines() {
    let shop = Shop::open().await;
    for width in [DESKTOP, PHONE] {
        let mut shopper = shop.with_scripts(width).await;
        shopper.screen.page.run("window.isSamePage = true");
        shopper.pick("cash_on_delivery");
        shopper.screen.reads(BUY, "$22.46");
        assert_eq!(shopper.screen.page.run("window.isSamePage"), true);

        shopper.swap_for_blue().await;
        shopper.screen.click("[value=invoice]");
        shopper.screen.reads(BUY, "$20.00");
        assert_eq!(shopper.colors(), "Blue");
        shopper.screen.reads(".note[role=alert]", CART_CHANGED);
        shopper.screen.sees("[value=invoice]:checked");
        shopper.buy();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_script_shows_the_code_of_another_tab() {
    let shop = Shop::open().await;
    let code = shop.tag.to_uppercase();
    let discount = json!({"id": code, "code": code, "effect": {"kind": "order", "off": {"ppm": 100_000}}, "currency": "USD"});
    let orders = deploy_api::ProcessKind::Orders;
    let (status, answer) = staff(&shop.running, orders, "discounts", &discount).await;
    assert_eq!(status, 201, "{answer}");
    let mut shopper = shop.with_scripts(DESKTOP).await;
    let form = format!("code={code}");
    eventually("the code in the cart", async || {
        tokio::time::sleep(BETWEEN_GUESSES).await;
        let (status, ..) = shopper.other_tab.ask("/cart/codes", Some(&form)).await;
        status.is_redirection().then_some(())
    })
    .await;
    shopper.screen.click("[value=invoice]");
    shopper.screen.reads(BUY, "$18.00");
    let codes = shopper
        .screen
        .text("document.querySelector('#codes').innerText");
    assert!(codes.contains(&code), "{codes}");
    shopper.buy();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_late_or_failed_update_buys_nothing_else() {
    let shop = Shop::open().await;
    let mut shopper = shop.with_scripts(DESKTOP).await;
    // The first response arrives after the second one, and later requests fail.
    shopper.screen.page.run(
        "{ const send = fetch; let nth = 0;
           window.fetch = async (...request) => {
             if (++nth > 2) throw new TypeError('no connection');
             const isFirst = nth == 1, text = await (await send(...request)).text();
             if (isFirst) await new Promise((resolve) => { window.deliver = resolve });
             return {text: async () => text} } }",
    );
    shopper.pick("lisbon");
    shopper.screen.page.wait("the response", "!!window.deliver");
    shopper.pick("invoice");
    shopper.screen.sees("[name=way_to_pay][value=at_pick_up]");
    let form = shopper.form();
    let deliver = "deliver(); new Promise((resolve) => setTimeout(resolve))";
    shopper.screen.page.run(deliver);
    assert_eq!(shopper.form(), form);

    shopper.swap_for_blue().await;
    shopper.pick("at_pick_up");
    assert_eq!(shopper.colors(), "Red");
    shopper.is_asked_again(CART_CHANGED);
    assert_eq!(shopper.colors(), "Blue");
    shopper.screen.sees("[value=lisbon]:checked");
    shopper.buy();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_scripts_another_cart_needs_another_click() {
    let shop = Shop::open().await;
    let mut shopper = shop.without_scripts(PHONE).await;
    shopper.swap_for_blue().await;
    shopper.pick("invoice");
    shopper.is_asked_again(CART_CHANGED);
    assert_eq!(shopper.colors(), "Blue");

    shopper.change_cart("update", "Blue", 2).await;
    shopper.is_asked_again(CART_CHANGED);
    shopper.screen.reads(BUY, "$40.00");

    shopper.pick("lisbon");
    shopper.is_asked_again("The price has changed");
    // This page came with a refusal, and still needs only one click for the same total.
    shopper.change_cart("update", "Blue", 3).await;
    shopper.is_asked_again(CART_CHANGED);
    shopper.pick("at_pick_up");
    shopper.buy();
    shopper.screen.reads("main", "Cash or card");
    assert_eq!(shopper.orders(&shop.running).await, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_resent_form_leads_to_its_order() {
    let shop = Shop::open().await;
    let mut shopper = shop.without_scripts(DESKTOP).await;
    shopper.pick("invoice");
    let form = shopper.form();
    let order = shopper.buy();
    shopper.screen.reads("main", "Within 14 days");
    // A released edge has only the amounts in the field `seen`.
    let released = form
        .split('&')
        .map(|field| field.split("%7E").next().unwrap());
    let released = Vec::from_iter(released).join("&");
    assert_eq!(shopper.resend(&form).await, order);
    assert_eq!(shopper.resend(&released).await, order);
    shopper.change_cart("add", "Red", 1).await;
    assert_eq!(shopper.resend(&form).await, order);
    assert_eq!(shopper.resend(&released).await, order);
    // None of these could buy without another page.
    for (field, changed) in [
        ("way_to_pay=invoice", "way_to_pay=cash_on_delivery"),
        ("shipping_method=standard", "shipping_method=lisbon"),
        ("contact=ada%40example.org", "contact="),
        ("contact=ada%40example.org", "contact=ada"),
        ("&code=", "&code=UNKNOWN"),
    ] {
        assert!(form.contains(field), "{form}");
        let form = form.replace(field, changed);
        assert_eq!(shopper.resend(&form).await, order, "{changed}");
    }
    assert_eq!(shopper.orders(&shop.running).await, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_sign_in_and_the_back_button_change_no_order() {
    let shop = Shop::open().await;
    let mut shopper = shop.without_scripts(DESKTOP).await;
    let contact = format!("contact={}@example.org", shop.tag);
    shopper.other_tab.ask("/sign-in", Some(&contact)).await;
    let code = code_for(&shop.running, &contact["contact=".len()..]).await;
    let proof = format!("{contact}&code={code}");
    let (status, ..) = shopper.other_tab.ask("/sign-in/code", Some(&proof)).await;
    assert_eq!(status, StatusCode::SEE_OTHER);
    shopper.screen.share_cookies(&shopper.other_tab.cookies);
    shopper.pick("invoice");
    let form = shopper.form();
    let order = shopper.buy();

    shopper.change_cart("add", "Blue", 1).await;
    shopper.screen.page.run("history.back()");
    let is_back = "location.pathname == '/checkout' && document.readyState == 'complete'";
    shopper.screen.page.wait("the checkout", is_back);
    // The browser loads the page again, or restores it together with its form.
    let is_restored = shopper.form() == form;
    assert_eq!(shopper.colors(), if is_restored { "Red" } else { "Blue" });
    assert_eq!(shopper.resend(&form).await, order);
    assert_eq!(shopper.orders(&shop.running).await, 1);
}

/// Needs a shop of its own, with a payment provider.
mod nightly {
    use deploy::{Payments, Spec};

    use super::*;

    fn pay(shopper: &mut Shopper, card: &str) {
        let choice = format!("document.querySelector('[name=choice][value={card}]')");
        let page = &mut shopper.screen.page;
        page.wait("the payment page", &format!("!!{choice}"));
        page.run(&format!("{choice}.click(); document.forms[0].submit()"));
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_card_pays_for_what_the_page_showed() {
        let spec = Spec::one_region().unwrap().with_payments(Payments::Sandbox);
        let running = Running::start(spec).await;
        ways_to_pay::offer(&running).await;
        let tag = sell_shirts(&running).await;
        // The provider leads back to this name.
        let screen = Screen::open(&running, DESKTOP, "").on_localhost();
        let edge = &running.edges()[0];
        let mut shopper = Shopper::start(screen.without_scripts(), edge, &tag).await;
        shopper.screen.click(BUY);
        pay(&mut shopper, "pm_card_chargeDeclined");
        shopper.screen.sees("[role=alert]");
        shopper.swap_for_blue().await;
        shopper.screen.click("body > a");
        shopper.screen.sees(BUY);
        assert_eq!(shopper.colors(), "Blue");

        // The page has the quote of an invoice, and the shopper pays by card.
        shopper.pick("invoice");
        shopper.screen.follow("#codes .button");
        shopper.pick("online");
        let form = shopper.form();
        shopper.screen.click(BUY);
        shopper.screen.sees("[name=choice]");
        shopper.change_cart("add", "Red", 1).await;
        pay(&mut shopper, "pm_card_visa");
        shopper.screen.reads("h1", "Thank you");
        assert_eq!(shopper.colors(), "Blue");
        let order = shopper.screen.text("location.pathname");
        assert_eq!(shopper.resend(&form).await, order);
        assert_eq!(shopper.orders(&running).await, 1);
    }
}
