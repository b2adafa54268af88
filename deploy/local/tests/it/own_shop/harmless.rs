//! Drills and their test orders leave the merchant's stock, documents, reports and messages alone.

use std::{
    path::Path,
    process::{Child, Output, Stdio},
    time::Duration,
};

use audit::read_sale;
use deploy::Spec;
use deploy_api::ProcessKind;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use storefront_token::{Permission, testing::staff_token};
use test_support::{Staff, eventually, until};
use tokio::task::spawn_blocking;

use crate::{
    books::{self, Books, CATALOG, ORDERS, booked, buy, test_orders},
    running::{Running, text},
    shop::try_read,
    stores::{receive, sql, stores_agree},
};

/// Starts a drill whose fault comes `at` this time after the steady state.
fn start(running: &Running, folder: &Path, at: &str) -> Child {
    let experiment = format!(
        r#"experiment = {{ name = "harmless", hypothesis = "the merchant notices nothing", seed = 1 }}
        load = {{ rate = 4, inventory_rate = 1, seller = true }}
        steady = {{ window = "2s", checkout_success = ">= 50%" }}
        step = [{{ at = "{at}", fault = "process.pause", target = "random(redis)", for = "500ms" }}]
        expect = {{ invariants = ["no_lost_ack", "conservation", "exactly_once", "as_confirmed", "money", "limits", "event_feed"] }}"#
    );
    let file = folder.join("harmless.toml");
    std::fs::write(&file, experiment).unwrap();
    let mut command = running.chaos(&["run", file.to_str().unwrap()]);
    command.arg("--out").arg(folder);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    command.spawn().unwrap()
}

async fn ended(drill: Child) -> Output {
    let ended = spawn_blocking(|| drill.wait_with_output().unwrap());
    ended.await.unwrap()
}

async fn until_drill_sells(running: &Running) {
    let before = test_orders(running);
    until("new test orders", async || {
        test_orders(running) >= before + 5
    })
    .await;
}

async fn violations(running: &Running) -> String {
    let report = read_sale(&running.topology(), Duration::from_secs(60)).await;
    format!("{:?}", report.unwrap().violations)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn test_goods_need_the_permission_and_meet_no_real_goods_or_money() {
    const SKU: &str = "chaos-test:1";
    let running = books::open(Spec::one_region().unwrap()).await;
    let post = async |kind, path: &str, body: &Value| running.staff(kind).command(path, body).await;
    let mut permissions = Permission::ALL.to_vec();
    permissions.retain(|permission| *permission != Permission::Drills);
    let token = staff_token(&running.keys("staff"), &permissions);
    let manager = |kind| Staff::new(running.address(kind), &token);
    let price = json!({"amount": 2_000, "currency": "USD"});
    let product = json!({"state": "published", "handle": "probe", "title": "Probe", "variants": {SKU: {"price": price}}});
    let card = |is_test| json!({"balance": {"amount": 100, "currency": "USD"}, "is_test": is_test});
    for (kind, path, body) in [
        (CATALOG, "products", &product),
        (ORDERS, "gift-cards", &card(true)),
    ] {
        let problem = manager(kind)
            .post(path, body)
            .key(1)
            .await
            .expect(403)
            .json();
        assert_eq!(problem["permission"], "drills");
    }
    let mut voucher = product.clone();
    voucher["variants"][SKU]["supply"] = json!("gift_card");
    let (_, problem) = manager(CATALOG)
        .post("products", &voucher)
        .key(1)
        .await
        .parts();
    assert!(
        problem.to_string().contains("must be physical"),
        "{problem}"
    );

    post(CATALOG, "products", &product).await;
    receive(&running, SKU, 10).await;
    let found = manager(CATALOG).read("products?q=probe").await;
    assert_eq!(found["items"], json!([]));
    let edge = running.client(ProcessKind::Edge);
    eventually("the test product", async || {
        try_read(&edge, "/v1/products/probe").await
    })
    .await;

    let (status, problem) = buy(&running, &["CALM-1", SKU], None).await;
    assert!((400..500).contains(&status), "{problem}");
    assert!(problem.to_string().contains(SKU), "{problem}");

    for is_test in [true, false] {
        let issued = post(ORDERS, "gift-cards", &card(is_test)).await;
        let path = format!("gift-cards/{}", issued["id"].as_str().unwrap());
        until("the balance", async || {
            let card = running.staff(ORDERS).read(&path).await;
            card["balance"]["amount"] == 100
        })
        .await;
        let (other, own) = if is_test {
            ("CALM-1", SKU)
        } else {
            (SKU, "CALM-1")
        };
        for (sku, paid) in [(other, "0"), (own, "100")] {
            let (_, order) = buy(&running, &[sku], issued["code"].as_str()).await;
            let by_card = format!(
                "select coalesce(sum(quantity), 0) from order_item where order_id = '{}' and sku like 'giftcard:%'",
                order["id"].as_str().unwrap()
            );
            assert_eq!(sql(&running, "orders", &by_card), paid, "{sku}: {issued}");
        }
    }
    running.settle().await;
    booked(&running, 3).await;
    stores_agree(&running).await;

    // The sandbox refuses a live key, so no checkout that reaches the provider can succeed.
    let key = running.data("payment.key");
    std::fs::write(key, "sk_live_of_the_merchant").unwrap();
    running.kill("orders-eu").await;
    running.start_process("orders-eu").await;
    let mut orders = Vec::new();
    for _ in 0..2 {
        let (status, order) = buy(&running, &[SKU], None).await;
        assert_eq!(status, 201, "{order}");
        orders.push(order["id"].as_str().unwrap().to_owned());
    }
    let lines = json!([{"sku": SKU, "quantity": 1}]);
    for (order, command, body) in [
        (
            &orders[0],
            "ship",
            json!({"carrier": "DHL", "lines": lines}),
        ),
        (
            &orders[0],
            "refund",
            json!({"goods": "restock", "lines": lines}),
        ),
        (&orders[1], "cancel", json!({})),
    ] {
        post(ORDERS, &format!("orders/{order}/{command}"), &body).await;
    }
    let open = "select count(*) from order_effect where done_at is null";
    until("the refunds", async || sql(&running, "orders", open) == "0").await;
    let payments = format!(
        "select count(*) from payment where order_id in ('{}')",
        orders.join("', '")
    );
    assert_eq!(sql(&running, "orders", &payments), "0");
    assert_eq!(violations(&running).await, "[]");
    let (status, problem) = buy(&running, &["CALM-1"], None).await;
    assert!(status >= 400, "the key is live: {problem}");
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn drills_change_nothing_that_the_merchant_sees_and_pass_beside_real_shoppers() {
        let running = books::open(Spec::one_region().unwrap()).await;
        let folder = tempfile::tempdir().unwrap();
        let books = Books::read(&running).await;

        let drill = start(&running, folder.path(), "1m");
        until_drill_sells(&running).await;
        books.assert_unchanged(&running, "during a drill").await;
        kill_process(Pid::from_child(&drill), Signal::INT).unwrap();
        let aborted = ended(drill).await;
        assert_eq!(aborted.status.code(), Some(6), "{}", text(&aborted));
        books.assert_unchanged(&running, "after an abort").await;

        let drill = start(&running, folder.path(), "2s");
        until_drill_sells(&running).await;
        let (status, order) = buy(&running, &["CALM-1"], None).await;
        assert!([201, 202].contains(&status), "{order}");
        booked(&running, 2).await;
        let books = Books::read(&running).await;
        let passed = ended(drill).await;
        assert_eq!(passed.status.code(), Some(0), "{}", text(&passed));
        books.assert_unchanged(&running, "after a drill").await;
        let feed = running.staff(ORDERS).read("events?limit=200").await;
        assert!(!feed.to_string().contains("chaos-test:"), "{feed}");
        let invoice = "select order_id from document where number = 2";
        assert_eq!(sql(&running, "orders", invoice), order["id"]);
        let visits = "select coalesce(sum(filled_carts) <= 2 and sum(product + cart + checkout) = 0, true) from visits_of_quarter";
        assert_eq!(sql(&running, "orders", visits), "t");

        // The audit checks the money of test orders, and lets no real order pass as one.
        assert_eq!(violations(&running).await, "[]");
        let lose = "delete from test_booking where order_id = (select order_id from test_booking
        where kind = 'paid' and seller <> '' and order_id not in (select order_id from test_booking where kind = 'refunded') limit 1) returning order_id";
        let lost = sql(&running, "orders", lose);
        let mark = "update shop_order set is_test = true where not is_test";
        sql(&running, "orders", mark);
        let audit = text(&running.chaos(&["audit"]).output().unwrap());
        let unbooked = format!("order {}: it is paid, but", lost.lines().next().unwrap());
        assert!(audit.contains(&unbooked), "{audit}");
        assert!(audit.contains("but CALM-1 is real"), "{audit}");
    }
}
