//! Each click of a shopper in the most distant region, up to the page after its redirects, needs at
//! most one call to another region, or several at once.

use serde_json::json;
use storefront_token::Verifier;
use test_support::{Client, Reply, Shopper, eventually, field, saw, until};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{
    forms::{PRICED, TYPED, quote_fields},
    mailbox::new_email,
    portugal,
    products::publish,
    running::{Running, lamps},
    shop::Api,
    sign_in::{code_for, without_leak},
    stores::{receive, stores_agree},
};

const ONE: &str = "remote-calls;desc=1";

struct Visit {
    browser: Client,
    /// `Server-Timing` of the last response.
    timing: String,
    /// The last page loads itself again.
    reloads: bool,
    /// Requests with more remote calls than they may have.
    slow: Vec<String>,
}

impl Visit {
    fn in_ap(running: &Running) -> Self {
        Self {
            browser: Client::browser(&running.edges()[2]),
            timing: String::new(),
            reloads: false,
            slow: Vec::new(),
        }
    }

    /// One request, of which it notes the remote calls.
    async fn step(&mut self, path: &str, form: Option<&str>) -> Reply {
        let request = match form {
            Some(form) => self.browser.encoded_form(path, form),
            None => self.browser.get(path),
        };
        let reply = without_leak(request).await;
        self.timing = reply.header("server-timing").to_owned();
        self.reloads = reply.headers.contains_key("refresh");
        reply
    }

    /// Follows redirects, and returns the last status and page.
    async fn try_click(&mut self, path: &str, form: Option<&str>) -> (u16, String) {
        let mut reply = self.step(path, form).await;
        let mut calls = self.timing.clone();
        while reply.status == 303 {
            let next = reply.location().split('#').next().unwrap();
            reply = self.step(next, None).await;
            calls += &self.timing;
        }
        let is_local =
            path == "/cart" || path == "/cart/add" || (path == "/checkout" && form.is_some());
        if !calls.is_empty() && (is_local || calls != ONE) {
            self.slow.push(format!("{path}: {calls}"));
        }
        (reply.status, reply.text)
    }

    fn session(&self) -> Shopper {
        Shopper::new(&self.browser.base, &self.browser.cookies()["session"])
    }

    async fn click(&mut self, path: &str, form: Option<&str>) -> String {
        let (status, page) = self.try_click(path, form).await;
        assert_eq!(status, 200, "{path}: {page}");
        page
    }

    /// Returns the address and the code that it got.
    async fn ask_for_code(&mut self, running: &Running, fields: &str) -> (String, String) {
        let address = new_email();
        let contact = format!("contact={address}{fields}");
        self.click("/sign-in", Some(&contact)).await;
        let code = code_for(running, &address).await;
        (address, format!("{contact}&code={code}"))
    }

    /// Buys the cart, and returns the confirmation page.
    async fn buy(&mut self, typed: &[(&str, &str)]) -> String {
        self.click("/checkout", None).await;
        let page = self.click("/checkout/update", Some(&encoded(typed))).await;
        let priced = quote_fields(&page);
        let chosen = [("shipping_method", priced[2].1), ("save_address", "true")];
        let form = encoded(&[typed, &priced, &chosen].concat());
        self.click("/checkout", Some(&form)).await
    }
}

/// The target of the first form whose target has this beginning and end.
fn action<'a>(page: &'a str, begin: &str, end: &str) -> Option<&'a str> {
    let mut targets = page
        .split("action=\"")
        .filter_map(|rest| rest.split('"').next());
    targets.find(|target| target.starts_with(begin) && target.ends_with(end))
}

/// The form that adds a product to the wish list.
async fn wish_for(running: &Running, handle: &str) -> String {
    let path = format!("/v1/products/{handle}");
    let product = Api::new(running).at(2).read(&path).await;
    format!("product={}", product["id"].as_str().unwrap())
}

fn encoded(fields: &[(&str, &str)]) -> String {
    let field = |(name, value): &(&str, &str)| format!("{name}={}", value.replace(' ', "+"));
    Vec::from_iter(fields.iter().map(field)).join("&")
}

/// An edge uses other regions while its own services start or miss probes. Such a visit has more
/// calls, and none has fewer than the pages need.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shopper_waits_for_one_remote_call_at_a_time() {
    let running = Running::exclusive().await;
    running.sell(&lamps("remote")).await;
    receive(&running, "CALM-remote", 1_000).await;
    until("a visit in a steady region", async || {
        let mut shopper = Visit::in_ap(&running);
        shopper
            .click("/cart/add", Some("sku=CALM-remote&quantity=1"))
            .await;
        if shopper.slow.is_empty() {
            sign_in(&running, &mut shopper).await;
            visit(&running, &mut shopper).await;
            order(&running, &mut shopper).await;
            renew(&running, &mut shopper).await;
            travel(&running, &mut shopper).await;
        }
        saw(&shopper.slow).is_empty()
    })
    .await;
}

async fn sign_in(running: &Running, shopper: &mut Visit) {
    let prepared = async || {
        running
            .counter("orders-ap", "orders_sign_ins_total{prepared=\"true\"}")
            .await
    };
    let before = prepared().await;
    let (address, proof) = shopper.ask_for_code(running, "").await;
    let account = shopper.click("/sign-in/code", Some(&proof)).await;
    assert!(account.contains(&address), "{account}");
    shopper.click("/account", None).await;
    // The account's page proves that the edge counts.
    if prepared().await == before || shopper.timing != ONE {
        shopper.slow.push("the sign-in".to_owned());
    }
    assert!(shopper.click("/cart", None).await.contains("CALM-remote"));
}

async fn visit(running: &Running, shopper: &mut Visit) {
    let account = shopper.click("/account", Some("name=Ada")).await;
    assert!(account.contains("value=\"Ada\""), "{account}");
    let (second, proof) = shopper.ask_for_code(running, "&add=1").await;
    let account = shopper.click("/sign-in/code", Some(&proof)).await;
    assert!(account.contains(&second), "{account}");
    let remove = action(&account, "/account/sign-in-ways/", "/remove").unwrap();
    assert!(!shopper.click(remove, Some("")).await.contains(remove));
    shopper.click("/orders", None).await;

    let address = [&TYPED[1..4], &[("postal_code", "10117"), ("country", "DE")]].concat();
    let form = encoded(&address);
    shopper.click("/account/addresses", Some(&form)).await;
    let book = shopper.click("/account/addresses", Some(&form)).await;
    assert!(book.contains("10117"), "{book}");
    assert!(!book.contains("/account/addresses/1/remove"), "{book}");
    let button = field(&book, "address").replace("&quot;", "%22");
    let incomplete = encoded(&address).replace("10117", "");
    let (status, book) = shopper
        .try_click("/account/addresses", Some(&incomplete))
        .await;
    assert_eq!(status, 400);
    assert!(book.contains("10117"), "{book}");
    let second = encoded(&address).replace("10117", "10119");
    shopper.click("/account/addresses", Some(&second)).await;
    for _double_click in 0..2 {
        let book = shopper
            .click(
                "/account/addresses/0/remove",
                Some(&format!("address={button}")),
            )
            .await;
        assert!(!book.contains("10117") && book.contains("10119"), "{book}");
    }

    let wish = wish_for(running, "calm-remote").await;
    let link = "/products/calm-remote";
    let almost_full: Vec<Uuid> = (1..100).map(|_| Uuid::new_v4()).collect();
    let wishes = json!({"products": almost_full});
    let fill = shopper.session().put("/v1/me/wish-list", wishes);
    fill.await.expect(200);
    assert!(
        shopper
            .click("/wish-list", Some(&wish))
            .await
            .contains(link)
    );
    let list = shopper
        .click("/wish-list", Some(&format!("{wish}&remove=1")))
        .await;
    assert!(!list.contains(link), "{list}");

    let review = "/products/calm-remote/review";
    assert!(shopper.click(review, None).await.contains("value=\"Ada\""));
    let page = shopper
        .click(review, Some("stars=4&text=Bright&author=Ada"))
        .await;
    assert!(page.contains("Bright"), "{page}");
}

async fn order(running: &Running, shopper: &mut Visit) {
    let order = shopper.buy(&TYPED).await;
    stores_agree(running).await;
    let cancel = action(&order, "/orders/", "/cancel").unwrap();
    assert!(!shopper.click(cancel, Some("")).await.contains(cancel));
    let returns = cancel.replace("/cancel", "/returns");
    let (status, page) = shopper
        .try_click(&returns, Some("units.CALM-remote=1"))
        .await;
    assert_eq!(status, 409, "{page}");
    until("the address of the order", async || {
        let book = shopper.click("/account/addresses", None).await;
        book.contains("10115")
    })
    .await;
}

/// Gives the browser the token that it would have after this time, and returns it.
fn come_back(running: &Running, shopper: &mut Visit, hours: i64) -> String {
    let verifier = Verifier::open(&running.data("token-keys.json")).unwrap();
    let claims = verifier.verify(&shopper.session().token, OffsetDateTime::now_utc());
    let mut claims = (*claims.unwrap()).clone();
    claims.iat -= hours * 60 * 60;
    claims.exp -= hours * 60 * 60;
    let old = running.keys("shopper").sign(&claims);
    shopper.browser = shopper.browser.clone().with_cookie("session", &old);
    old
}

async fn renew(running: &Running, shopper: &mut Visit) {
    for (page, shown) in [
        ("/account", "value=\"Ada\""),
        ("/account/addresses", "10115"),
    ] {
        let expired = come_back(running, shopper, 48);
        assert!(shopper.click(page, None).await.contains(shown), "{page}");
        assert_ne!(shopper.session().token, expired);
    }
    let old = come_back(running, shopper, 2);
    until("a new token", async || {
        shopper.click("/cart", None).await;
        shopper.session().token != old
    })
    .await;
}

/// The cart stays in its home region.
async fn travel(running: &Running, shopper: &mut Visit) {
    shopper.browser = shopper.browser.at(&running.edges()[1]);
    for (path, form) in [
        ("/cart/add", Some("sku=CALM-remote&quantity=1")),
        ("/cart", None),
        ("/checkout/update", Some(&*encoded(&TYPED))),
    ] {
        shopper.step(path, form).await;
        if shopper.timing != ONE {
            shopper
                .slow
                .push(format!("{path} abroad: {}", shopper.timing));
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_sign_in_brings_the_page_from_which_the_guest_came() {
    let running = Running::exclusive().await;
    running.sell(&lamps("landing")).await;
    let wish = wish_for(&running, "calm-landing").await;
    for page in [
        "/checkout",
        "/orders",
        "/account/addresses",
        "/products/calm-landing/review",
        "/wish-list",
    ] {
        until(page, async || {
            let mut shopper = Visit::in_ap(&running);
            shopper
                .click("/cart/add", Some("sku=CALM-landing&quantity=1"))
                .await;
            shopper.click("/wish-list", Some(&wish)).await;
            shopper.click(&format!("/sign-in?next={page}"), None).await;
            let (address, proof) = shopper.ask_for_code(&running, "").await;
            let shown = shopper.click("/sign-in/code", Some(&proof)).await;
            assert!(page != "/checkout" || shown.contains(&address), "{shown}");
            let list = shopper.click("/wish-list", None).await;
            assert!(list.contains("/products/calm-landing"), "{list}");
            saw(&shopper.slow).is_empty()
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_guest_finds_an_order_and_withdraws_with_one_remote_call_a_click() {
    let running = Running::exclusive().await;
    running.sell(&lamps("found")).await;
    receive(&running, "CALM-found", 1_000).await;
    until("a visit in a steady region", async || {
        let mut buyer = Visit::in_ap(&running);
        buyer
            .click("/cart/add", Some("sku=CALM-found&quantity=1"))
            .await;
        let order = buyer.buy(&TYPED).await;
        stores_agree(&running).await;
        let path = action(&order, "/orders/", "/cancel")
            .unwrap()
            .replace("/cancel", "");
        let order = buyer.session().read(&format!("/v1{path}")).await;
        let number = order["number"].as_str().unwrap();

        let mut guest = Visit::in_ap(&running);
        let known = encoded(&[("number", number), TYPED[0], TYPED[4]]);
        let form = guest.click("/withdrawal", Some(&known)).await;
        let said = [
            ("key", field(&form, "key")),
            ("link", "1"),
            ("units.CALM-found", "1"),
            TYPED[0],
            TYPED[1],
        ];
        let page = guest
            .click(&format!("{path}/withdrawal"), Some(&encoded(&said)))
            .await;
        assert!(page.contains("We received your withdrawal"), "{page}");

        let track = format!("{path}/track");
        let (status, page) = guest.try_click(&track, Some("postal_code=99999")).await;
        assert_eq!(status, 403);
        assert!(!page.contains("Ada Moreno"), "{page}");
        let page = guest.click(&track, Some("postal_code=10115")).await;
        assert!(page.contains("Ada Moreno"), "{page}");
        saw(&guest.slow).is_empty()
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_way_to_pay_at_the_same_total_needs_no_further_call() {
    let running = Running::exclusive().await;
    running.sell(&lamps("way")).await;
    receive(&running, "CALM-way", 1_000).await;
    portugal::offer(&running).await;
    let typed = [&portugal::ADDRESS[..], &TYPED[..1]].concat();
    eventually("a purchase in a steady region", async || {
        let mut buyer = Visit::in_ap(&running);
        let add = buyer.try_click("/cart/add", Some("sku=CALM-way&quantity=1"));
        (add.await.0 == 200).then_some(())?;
        // Outside of the cart's home region, the edge counts each quote.
        buyer.browser.base = format!("http://{}", running.edges()[1]);
        let page = buyer
            .click("/checkout/update", Some(&encoded(&typed)))
            .await;
        page.contains("value=\"invoice\"").then_some(())?;
        (buyer.timing == ONE).then_some(())?;
        let priced = PRICED.map(|name| (name, field(&page, name)));
        let chosen = [("shipping_method", priced[2].1), ("way_to_pay", "invoice")];
        let form = encoded(&[&typed[..], &priced, &chosen].concat());
        buyer.step("/checkout", Some(&form)).await.expect(303);
        // The purchase itself runs in a task of its own, which is not counted.
        assert_eq!(buyer.timing, "");
        Some(())
    })
    .await;
    stores_agree(&running).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_confirmation_of_digital_goods_needs_no_remote_call() {
    let running = Running::exclusive().await;
    publish(&running, "FAR-VOUCHER", "gift_card", 1_000, None).await;
    eventually("a purchase in a steady region", async || {
        let mut buyer = Visit::in_ap(&running);
        let add = buyer.try_click("/cart/add", Some("sku=FAR-VOUCHER&quantity=1"));
        (add.await.0 == 200).then_some(())?;
        let order = buyer.buy(&TYPED).await;
        assert!(order.contains("No shipping required"), "{order}");
        assert!(buyer.reloads || !buyer.slow.is_empty());
        saw(&buyer.slow).is_empty().then_some(())
    })
    .await;
    stores_agree(&running).await;
}
