//! The example hook supplies the rates of the shop's own checkout pages.

use std::{fs, path::Path};

use deploy_api::ProcessKind;
use serde_json::json;
use test_support::{TestServer, eventually, field, free_address};

use crate::{
    forms::{add_to_cart, assert_has, quote_fields, target_of, with_session},
    running::{Running, lamps, new_tag},
    shop::Api,
    staff::Dashboard,
};

const EXAMPLE: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../examples/quote-hook/hook.py"
);

const PLACE: [(&str, &str); 2] = [("country", "US"), ("region", "NY")];
const POSTCODE: [(&str, &str); 1] = [("postal_code", "10001")];
const REST: [(&str, &str); 5] = [
    ("contact", "ada@example.com"),
    ("name", "Ada Moreno"),
    ("line1", "1 Main St"),
    ("city", "New York"),
    ("shipping_method", "ground"),
];

fn example(secret: &str, port: u16, log: &Path) -> TestServer {
    let mut python = local_servers::guarded(Path::new("python3"), None, "KILL");
    python.arg(EXAMPLE).arg(port.to_string());
    python.env("HOOK_SECRET", secret);
    TestServer::start(python, port, log)
}

async fn set(running: &Running, dashboard: &Dashboard, typed: &[(&str, &str)]) {
    let typed = [typed, &[("_method", "PATCH")]].concat();
    dashboard
        .submit_to("/settings/quote-hook", "/quote-hook", &typed)
        .await;
    running.reload_settings().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shopper_buys_on_the_pages_at_the_rates_of_the_example() {
    assert!(fs::read_to_string(EXAMPLE).unwrap().lines().count() < 60);
    let running = Running::exclusive().await;
    let tag = new_tag();
    running.sell(&lamps(&tag)).await;
    let staff = running.staff(ProcessKind::Orders);
    let secret = staff.command("quote-hook/secret", json!({})).await;
    let folder = tempfile::tempdir().unwrap();
    let address = free_address();
    let log = folder.path().join("hook.log");
    let _hook = example(secret["secret"].as_str().unwrap(), address.port(), &log);
    let dashboard = Dashboard::open(&running).await;
    let url = format!("http://{address}/");
    let settings = [
        ("url", url.as_str()),
        ("timeout_ms:number", "5000"),
        ("on_failure", "refuse"),
    ];
    set(&running, &dashboard, &settings).await;

    let api = Api::new(&running);
    let sku = format!("CALM-{tag}");
    let browser = with_session(&api.register().await);
    add_to_cart(&browser, &sku, "1").await;
    let unpriced = browser.form("/checkout/update", PLACE).await.text;
    let located = [&PLACE[..], &POSTCODE].concat();
    let priced = browser.form("/checkout/update", &located).await.text;
    // The street is new to the hook, and changes no rate.
    let form = [&located[..], &REST, &quote_fields(&priced)].concat();
    let bought = browser.form("/checkout", &form).await;
    let resent = browser.form("/checkout", &form).await;

    // This hook has another secret, so it refuses the signature.
    let other = free_address();
    let other_log = folder.path().join("other.log");
    let _other = example("whsec_b3RoZXI=", other.port(), &other_log);
    set(
        &running,
        &dashboard,
        &[("url", &format!("http://{other}/"))],
    )
    .await;
    let shopper = api.register().await;
    shopper.fill(&[(&sku, 1)]).await;
    let refused = shopper.checkout(json!({})).new_key().await;

    // Before the assertions, so that a failure leaves no hook to other tests.
    let settings = [
        ("url", ""),
        ("timeout_ms:number", "1500"),
        ("on_failure", "fallback"),
    ];
    set(&running, &dashboard, &settings).await;

    assert_has(&unpriced, &["Enter your shipping address", "data-hook"]);
    assert_eq!(field(&unpriced, "quote_id"), "");
    // 9.50 and 5.90 for shipping, with 0.84 and 0.52 of tax.
    assert_has(&priced, &["Ground", "Express", "16.76", "data-hook"]);
    let order = target_of(bought);
    assert_eq!(target_of(resent), order);
    refused.expect(503).has("quote_hook");
    let calls = fs::read_to_string(other_log).unwrap();
    assert_eq!(
        calls.matches("\"POST / HTTP/1.1\" 401").count(),
        1,
        "{calls}"
    );
    let detail = eventually("the recorded order", async || {
        let (status, detail) = staff.get(order.trim_start_matches('/')).await.parts();
        (status == 200).then_some(detail)
    })
    .await;
    assert_eq!(detail["order"]["total"]["amount"], 1_676);
    assert_eq!(detail["rates_source"], "hook");
}
