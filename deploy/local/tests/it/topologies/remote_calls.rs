//! Each request of a shopper in the most distant region needs at most one call to another region, or
//! several at once.

use deploy_api::ProcessKind;
use reqwest::StatusCode;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{
    crossings::counter_of_ap,
    forms::{TYPED, field},
    sign_in::{Browser, code_for},
};
use crate::{
    running::{Running, eventually, lamps},
    shop::Api,
};

const ONE: &str = "remote-calls;desc=1";

struct Shopper {
    browser: Browser,
    /// Requests with more remote calls than they may have.
    slow: Vec<String>,
}

impl Shopper {
    /// Follows redirects, and returns the last page.
    async fn click(&mut self, path: &str, form: Option<&str>) -> String {
        let (status, next, page) = self.browser.ask(path, form).await;
        let is_local =
            path == "/cart" || path == "/cart/add" || (path == "/checkout" && form.is_some());
        let timing = self.browser.timing.as_str();
        if !timing.is_empty() && (is_local || timing != ONE) {
            self.slow.push(format!("{path}: {timing}"));
        }
        if status == StatusCode::SEE_OTHER {
            return Box::pin(self.click(next.split('#').next().unwrap(), None)).await;
        }
        assert_eq!(status, StatusCode::OK, "{path}: {page}");
        page
    }
}

fn encoded(fields: &[(&str, &str)]) -> String {
    let field = |(name, value): &(&str, &str)| format!("{name}={}", value.replace(' ', "+"));
    Vec::from_iter(fields.iter().map(field)).join("&")
}

/// An edge uses other regions while its own services start or miss probes. Such a visit has more
/// calls, and none has fewer than the pages need.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shopper_waits_for_one_remote_call_at_a_time() {
    let running = Running::shared().await;
    running.sell(&lamps("remote")).await;
    eventually("a visit in a steady region", async || {
        let mut shopper = Shopper {
            browser: Browser::new(&running.topology().http_of(ProcessKind::Edge)[2]),
            slow: Vec::new(),
        };
        shopper
            .click("/cart/add", Some("sku=CALM-remote&quantity=1"))
            .await;
        if shopper.slow.is_empty() {
            sign_in(&running, &mut shopper).await;
            visit(&running, &mut shopper).await;
            travel(&running, &mut shopper).await;
        }
        eprintln!("{:?}", shopper.slow);
        shopper.slow.is_empty().then_some(())
    })
    .await;
}

async fn sign_in(running: &Running, shopper: &mut Shopper) {
    let prepared =
        async || counter_of_ap(running, "orders_sign_ins_total{prepared=\"true\"}").await;
    let before = prepared().await;
    let address = format!("{}@example.org", Uuid::new_v4().simple());
    shopper
        .click("/sign-in", Some(&format!("contact={address}")))
        .await;
    let proof = format!(
        "contact={address}&code={}",
        code_for(running, &address).await
    );
    shopper.click("/sign-in/code", Some(&proof)).await;
    // The account's page proves that the edge counts.
    if prepared().await == before || shopper.browser.timing != ONE {
        shopper.slow.push("the sign-in".to_owned());
    }
    assert!(shopper.click("/cart", None).await.contains("CALM-remote"));
}

async fn visit(running: &Running, shopper: &mut Shopper) {
    shopper.click("/account", Some("name=Ada")).await;
    shopper.click("/orders", None).await;

    let address = [&TYPED[1..4], &[("postal_code", "10117"), ("country", "DE")]].concat();
    let book = shopper
        .click("/account/addresses", Some(&encoded(&address)))
        .await;
    assert!(book.contains("10117"), "{book}");
    let button = field(&book, "address").replace("&quot;", "%22");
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

    let product = Api::new(running)
        .get(2, "/v1/products/calm-remote", "")
        .await;
    let product: Value = product.json().await.unwrap();
    let wish = format!("product={}", product["id"].as_str().unwrap());
    let link = "/products/calm-remote";
    let almost_full: Vec<Uuid> = (1..100).map(|_| Uuid::new_v4()).collect();
    let api = Api::new(running);
    let fill = api
        .http
        .put(api.url(2, "/v1/me/wish-list"))
        .bearer_auth(&shopper.browser.cookies["session"]);
    let filled = fill.json(&json!({"products": almost_full})).send().await;
    assert_eq!(filled.unwrap().status(), StatusCode::OK);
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

    shopper.click("/checkout", None).await;
    let page = shopper
        .click("/checkout/update", Some(&encoded(&TYPED)))
        .await;
    let priced =
        ["cart_id", "quote_id", "quoted_method", "seen"].map(|name| (name, field(&page, name)));
    let chosen = [("shipping_method", priced[2].1), ("save_address", "true")];
    let form = encoded(&[&TYPED[..], &priced, &chosen].concat());
    let order = shopper.click("/checkout", Some(&form)).await;
    assert!(order.contains("/cancel"), "{order}");
    eventually("the address of the order", async || {
        let book = shopper.click("/account/addresses", None).await;
        book.contains("10115").then_some(())
    })
    .await;
}

/// The cart stays in its home region.
async fn travel(running: &Running, shopper: &mut Shopper) {
    let browser = &mut shopper.browser;
    browser.base = format!(
        "http://{}",
        running.topology().http_of(ProcessKind::Edge)[1]
    );
    for (path, form) in [
        ("/cart/add", Some("sku=CALM-remote&quantity=1")),
        ("/cart", None),
    ] {
        browser.ask(path, form).await;
        if browser.timing != ONE {
            shopper
                .slow
                .push(format!("{path} abroad: {}", browser.timing));
        }
    }
}
