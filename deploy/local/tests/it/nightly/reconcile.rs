//! `orders reconcile`, after all services that could have recorded the order were killed.

use std::path::Path;

use audit::conservation;
use chaos::workload::{CheckoutResult, Shopper};
use deploy::Spec;
use inventory_api::{LineRequest, Memo, PurchaseRequest};
use serde_json::Value;
use storefront_types::{CallContext, Quantity, ReservationId, Sku};
use test_support::eventually;
use uuid::Uuid;

use crate::{
    running::Running,
    stores::{beside_orders, sql},
};

/// Runs the program as an operator does. Returns its exit code and output.
fn reconcile(running: &Running, output: &str) -> (i32, String) {
    let done = beside_orders(running, "orders")
        .args(["reconcile", "--output", output])
        .output()
        .unwrap();
    let said = if done.stdout.is_empty() {
        done.stderr
    } else {
        done.stdout
    };
    (
        done.status.code().unwrap(),
        String::from_utf8(said).unwrap(),
    )
}

/// Runs `chaos audit`. Returns its exit code and the kinds of differences.
fn audited(running: &Running) -> (i32, Vec<String>) {
    let done = running
        .chaos(&["audit", "--output", "json", "--grace", "0s"])
        .output()
        .unwrap();
    let report: Value = serde_json::from_slice(&done.stdout).unwrap();
    let kinds = report["differences"]
        .as_array()
        .unwrap()
        .iter()
        .map(|found| found["kind"].as_str().unwrap().to_owned());
    let mut kinds: Vec<String> = kinds.collect();
    kinds.sort();
    (done.status.code().unwrap(), kinds)
}

fn done(running: &Running) -> (i32, Value) {
    let (code, said) = reconcile(running, "json");
    (
        code,
        serde_json::from_str(&said).unwrap_or_else(|_| panic!("exit code {code}: {said}")),
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operator_records_an_accepted_order() {
    let running = Running::of(Spec::read(Some(Path::new("one-region"))).unwrap()).await;
    let edges = running.edges();
    let shopper = Shopper::register(reqwest::Client::new(), &edges[0])
        .await
        .unwrap();
    shopper.add(&edges[0], "CALM-1", 2).await.unwrap();
    running.kill("postgres").await;
    let heard = shopper
        .check_out_until_known(&edges, 0, &Uuid::new_v4().to_string(), 6)
        .await;
    let CheckoutResult::Accepted(order) = heard else {
        panic!("{heard:?} while PostgreSQL is down")
    };
    // The order is accepted, but not recorded, and no service is left to record it.
    running.kill("orders-eu").await;
    let (code, said) = reconcile(&running, "json");
    assert!(
        code == 1 && said.contains("PostgreSQL"),
        "exit code {code}: {said}"
    );
    running.start_process("postgres").await;
    eventually("PostgreSQL takes queries", async || {
        audit::read(&running.topology()).await.ok().map(drop)
    })
    .await;

    let (code, first) = done(&running);
    assert_eq!(code, 0, "{first}");
    assert_eq!(first["recorded"], 1, "{first}");
    assert_eq!(first["foreign"], 0, "{first}");
    assert_eq!(
        audit::orders_of(&running.topology(), "CALM-1")
            .await
            .unwrap()[&order],
        2
    );
    let totals = audit::read(&running.topology()).await.unwrap();
    assert!(
        totals.unrecorded.is_empty() && conservation(&totals).is_empty(),
        "{totals:?}"
    );
    let (code, again) = done(&running);
    assert_eq!(code, 0, "the second run changed something");
    assert_eq!(again["recorded"], 0, "the second run changed something");

    // The command reports purchases without an order, and does not change them.
    let id = ReservationId::new(Uuid::now_v7());
    let quantity = Quantity::new(1).unwrap();
    let line = LineRequest {
        sku: Sku::parse("CALM-1").unwrap(),
        quantity,
        locations: Vec::new(),
        may_split: true,
    };
    let client = running.topology().inventory().unwrap();
    let purchase = PurchaseRequest {
        id,
        lines: vec![line],
        memo: Some(Memo("not an order".into())),
    };
    client
        .purchase(&CallContext::background(Uuid::new_v4()), &purchase)
        .await
        .unwrap();
    let (code, said) = reconcile(&running, "table");
    assert!(
        code == 4 && said.contains("foreign"),
        "exit code {code}: {said}"
    );
    let totals = audit::read(&running.topology()).await.unwrap();
    assert_eq!(totals.unrecorded.get("CALM-1"), Some(&1));
    // An audit reports them too, together with all other differences.
    assert_eq!(
        audited(&running),
        (4, vec!["order_not_recorded".to_owned()])
    );
    let effect = "insert into order_effect (id, order_id, version, kind, body, next_attempt_at)
        select id, id, 2, 'restock', '{\"sku\": \"CALM-1\", \"quantity\": 9}', now() - interval '1 hour' from shop_order";
    let steps = [
        (
            effect,
            vec![
                "impossible_history",
                "order_not_recorded",
                "restock_pending",
                "restocked_too_much",
            ],
        ),
        (
            "delete from order_effect; update order_item set quantity = 3",
            vec!["different_units", "order_not_recorded", "sold_not_ordered"],
        ),
        (
            "delete from order_item",
            vec![
                "differs_from_memo",
                "order_not_recorded",
                "order_without_items",
                "sold_not_ordered",
            ],
        ),
        (
            "delete from shop_order",
            vec![
                "order_lost",
                "order_not_recorded",
                "row_without_order",
                "sold_not_ordered",
            ],
        ),
    ];
    for (statement, kinds) in steps {
        sql(&running, "orders", statement);
        let (code, mut found) = audited(&running);
        // These statements bypass the tables that follow from an order. `own_shop::audit` checks those.
        found.retain(|kind| kind != "wrong_derived_row");
        assert_eq!(code, 4, "{statement}");
        assert_eq!(found, kinds, "{statement}");
    }
}
