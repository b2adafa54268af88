//! The shop refunds the right amount once, also if the process crashes in between.

use serde_json::{Value, json};
use sqlx::{AssertSqlSafe, Executor};
use test_support::ServiceProcess;
use uuid::Uuid;

use super::{
    paying::{LONG_MS, Shop, key, order_of, pay, recorded_payment},
    running::{Operator, Running, Shopper, eventually},
    sandbox::Sandbox,
    transitions::at_rest,
};

pub(crate) async fn bought(
    running: &Running,
    sandbox: &Sandbox,
    shopper: &Shopper,
    units: u32,
) -> String {
    shopper
        .post("/v1/cart/remove", &json!({"sku": "LAMP"}))
        .send()
        .await
        .unwrap();
    shopper.fill(&[("LAMP", units)]).await;
    let (status, order) = pay(shopper, &key(), "pm_card_visa").await.unwrap();
    assert_eq!(status, 201, "{order}");
    let id = order["id"].as_str().unwrap().to_owned();
    eventually("the capture", async || {
        (sandbox.stage(running, &id).await == "captured").then_some(())
    })
    .await;
    id
}

async fn paid(operator: &Operator, id: &str) -> Value {
    let told = eventually("the order to be paid", async || {
        Some(operator.get(&format!("/{id}")).await).filter(|told| told["order"]["status"] == "paid")
    })
    .await;
    assert_eq!(told["history"][1]["by"], json!("payments"));
    assert_eq!(told["is_paid"], json!(true));
    told
}

/// The amounts that the provider refunded.
pub(crate) async fn given_back(running: &Running, sandbox: &Sandbox, id: &str) -> Vec<i64> {
    let payment = sandbox.payments(running, id).await[0]["id"]
        .as_str()
        .unwrap()
        .to_owned();
    let refunds = sandbox
        .list(running, "refunds", "payment_intent", &payment)
        .await;
    let mut amounts: Vec<i64> = refunds
        .iter()
        .map(|refund| refund["amount"].as_i64().unwrap())
        .collect();
    amounts.sort_unstable();
    amounts
}

#[tokio::test(flavor = "multi_thread")]
async fn what_was_paid_is_given_back_once_and_in_parts() {
    let shop = Shop::at_the_sandbox(10).await;
    let running = &shop.running;
    let sandbox = &shop.provider;
    let mut orders: ServiceProcess = shop.orders(None).await;
    let shopper = Shopper::guest(running, &orders);
    let operator = Operator::at(running, &orders);
    let returned = bought(running, sandbox, &shopper, 3).await;
    let cancelled = bought(running, sandbox, &shopper, 2).await;
    paid(&operator, &returned).await;
    paid(&operator, &cancelled).await;
    operator
        .send(&format!("{returned}/allocate"), None, json!({}))
        .await;
    operator
        .send(
            &format!("{returned}/ship"),
            Some("p"),
            json!({"carrier": "DHL"}),
        )
        .await;
    for (nth, quantity) in [(1, 1), (2, 2)] {
        let back = json!({"lines": [{"sku": "LAMP", "quantity": quantity, "restock": true}]});
        let path = format!("{returned}/return");
        let first = operator
            .send(&path, Some(&format!("r-{nth}")), back.clone())
            .await;
        assert_eq!(first.0, 200);
        assert_eq!(
            operator
                .send(&path, Some(&format!("r-{nth}")), back)
                .await
                .0,
            200
        );
    }
    let told = at_rest(&operator, &returned).await;
    assert_eq!(told["order"]["refunds"][0]["state"], json!("done"));
    assert_eq!(
        given_back(running, sandbox, &returned).await,
        vec![2_000, 4_000]
    );

    // The shopper cancels the rest after one unit was shipped.
    let parted = bought(running, sandbox, &shopper, 2).await;
    operator
        .send(&format!("{parted}/allocate"), None, json!({}))
        .await;
    let parcel = json!({"carrier": "DHL", "lines": [{"sku": "LAMP", "quantity": 1}]});
    operator
        .send(&format!("{parted}/ship"), Some("p"), parcel)
        .await;
    assert_eq!(
        operator
            .send(&format!("{parted}/cancel"), None, json!({}))
            .await
            .0,
        200
    );
    at_rest(&operator, &parted).await;
    assert_eq!(given_back(running, sandbox, &parted).await, [2_000]);

    // The process crashes between the cancellation and the refund.
    orders.kill();
    orders = shop.orders(Some("after-transition")).await;
    let shopper = Shopper {
        base: orders.url(),
        ..shopper
    };
    assert!(
        shopper
            .post(&format!("/v1/orders/{cancelled}/cancel"), &json!({}))
            .send()
            .await
            .is_err()
    );
    orders.crashed().await;
    assert!(given_back(running, sandbox, &cancelled).await.is_empty());
    let orders = shop.orders(None).await;
    let operator = Operator::at(running, &orders);
    let told = at_rest(&operator, &cancelled).await;
    assert_eq!(told["order"]["status"], "cancelled");
    assert_eq!(given_back(running, sandbox, &cancelled).await, [4_000]);
    assert_eq!(running.stock("LAMP").await.on_hand(), 9);
}

#[tokio::test(flavor = "multi_thread")]
async fn what_was_refunded_at_the_provider_is_not_refunded_again() {
    let shop = Shop::at_the_sandbox(10).await;
    let running = &shop.running;
    let orders = shop.orders(None).await;
    let shopper = Shopper::guest(running, &orders);
    let operator = Operator::at(running, &orders);
    let id = bought(running, &shop.provider, &shopper, 2).await;
    paid(&operator, &id).await;
    let payment = shop.provider.payments(running, &id).await[0]["id"].clone();
    let payment = payment.as_str().unwrap();
    shop.provider.refund(running, payment, 1_000).await;
    let cancel = format!("{id}/cancel");
    let (status, told) = operator.send(&cancel, None, json!({})).await;
    assert_eq!(status, 200, "{told}");
    let refunds = eventually("both parts of the refund", async || {
        let told = at_rest(&operator, &id).await;
        let refunds = told["order"]["refunds"].as_array().unwrap().clone();
        (refunds.len() == 2).then_some(refunds)
    })
    .await;
    for (amount, state) in [(3_000, "done"), (1_000, "done")] {
        let part = refunds
            .iter()
            .find(|refund| refund["amount"]["amount"] == amount);
        assert_eq!(part.unwrap()["state"], state, "{refunds:?}");
    }
    assert_eq!(
        given_back(running, &shop.provider, &id).await,
        [1_000, 3_000]
    );
    let balance = &operator.get(&format!("/{id}")).await["balance"];
    assert_eq!(balance["refunded_at_provider"]["amount"], 1_000);
    assert_eq!(balance["refunded"]["amount"], 4_000);
    assert_eq!(balance["owed"]["amount"], 0);
}

/// The provider has only reserved the money on the card, and would take it with the first parcel.
#[tokio::test(flavor = "multi_thread")]
async fn staff_who_record_a_payment_take_the_authorised_one() {
    let shop = Shop::at_the_sandbox(10).await;
    let mut flags = shop.provider.flags();
    flags.extend(["--capture", "shipment"].map(str::to_owned));
    let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
    let orders = shop.running.orders(None, &flags).await;
    let shopper = shop.shopper(&orders, 1).await;
    let operator = Operator::at(&shop.running, &orders);
    let bought = pay(&shopper, &key(), "pm_card_visa").await.unwrap();
    let id = order_of(&bought);
    let pay = format!("{id}/pay");
    for _ in 0..2 {
        let reference = json!({"reference": "bank 7"});
        let (status, told) = operator.send(&pay, None, reference).await;
        assert_eq!(status, 200, "{told}");
        assert_eq!(told["order"]["status"], "paid", "{told}");
        assert_eq!(shop.stage(id).await, "captured");
    }
    let told = operator.get(&format!("/{id}")).await;
    assert_eq!(told["notes"].as_array().unwrap().len(), 1, "{told}");
    let cancel = format!("{id}/cancel");
    let (status, told) = operator.send(&cancel, None, json!({})).await;
    assert_eq!(status, 200, "{told}");
    let told = at_rest(&operator, id).await;
    assert_eq!(told["order"]["refunds"][0]["state"], "done", "{told}");
    assert_eq!(given_back(&shop.running, &shop.provider, id).await, [2_000]);
}

/// After a restore of the inventory from a backup, a shopper can buy an old cart again under the id
/// of its order.
#[tokio::test(flavor = "multi_thread")]
async fn a_second_sale_under_the_id_of_an_order_is_undone() {
    let (shop, orders) = Shop::open(10, LONG_MS).await;
    let running = &shop.running;
    let sandbox = &shop.provider;
    running.receive("LAMP", "us-1", 5).await;
    let first: Uuid = bought(running, sandbox, &Shopper::guest(running, &orders), 1)
        .await
        .parse()
        .unwrap();
    paid(&Operator::at(running, &orders), &first.to_string()).await;
    let before = running.on_hand("LAMP").await;

    let mut sql = running.sql().await;
    sql.execute("alter table shop_order rename to shop_order_elsewhere")
        .await
        .unwrap();
    let shopper = shop.shopper(&orders, 12).await;
    let (status, order) = pay(&shopper, &key(), "pm_card_visa").await.unwrap();
    assert_eq!(status, 202, "{order}");
    assert_eq!(running.stock("LAMP").await.on_hand(), 2, "{order}");
    let id = order["id"].as_str().unwrap();
    // Now PostgreSQL has the first order under the id of the second sale.
    for (table, column) in [
        ("shop_order_elsewhere", "id"),
        ("order_item", "order_id"),
        ("order_transition", "order_id"),
        ("payment", "order_id"),
    ] {
        let rename = AssertSqlSafe(format!(
            "update {table} set {column} = $1 where {column} = $2"
        ));
        sqlx::query(rename)
            .bind(id.parse::<Uuid>().unwrap())
            .bind(first)
            .execute(&mut sql)
            .await
            .unwrap();
    }
    sql.execute("alter table shop_order_elsewhere rename to shop_order")
        .await
        .unwrap();

    eventually("the units to come back", async || {
        (running.on_hand("LAMP").await == before).then_some(())
    })
    .await;
    eventually("the payment to be voided", async || {
        (shop.stage(id).await == "voided").then_some(())
    })
    .await;
    let told = at_rest(&Operator::at(running, &orders), id).await;
    assert_eq!(told["order"]["status"], json!("paid"), "{told}");
    assert_eq!(told["order"]["lines"][0]["quantity"], json!(1), "{told}");
    assert_eq!(
        recorded_payment(running, id).await.as_deref(),
        Some("captured")
    );
    assert_eq!(
        running.stock("LAMP").await.totals.received,
        27,
        "15 at first, and 12 again"
    );
}
