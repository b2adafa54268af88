//! The shop refunds the right amount once, also if the process crashes in between.

use serde_json::{Value, json};
use sqlx::{AssertSqlSafe, Executor};
use test_support::{ServiceProcess, Shopper, Staff, eventually, until};
use uuid::Uuid;

use super::{
    paying::{LONG_MS, Shop, key, order_of, pay, recorded_payment},
    requests::{act, ask_for},
    running::{as_owner, new_guest},
    sandbox::Sandbox,
    transitions::at_rest,
};

pub(crate) async fn bought(sandbox: &Sandbox, shopper: &Shopper, units: u32) -> String {
    shopper
        .post("/v1/cart/remove", json!({"sku": "LAMP"}))
        .await;
    shopper.fill(&[("LAMP", units)]).await;
    let (status, order) = pay(shopper, &key(), "pm_card_visa").await.unwrap();
    assert_eq!(status, 201, "{order}");
    let id = order["id"].as_str().unwrap().to_owned();
    until("the capture", async || {
        sandbox.stage(&id).await == "captured"
    })
    .await;
    id
}

async fn paid(staff: &Staff, id: &str) -> Value {
    let told = eventually("the order to be paid", async || {
        Some(staff.get(&format!("orders/{id}")).await.json())
            .filter(|told| told["order"]["status"] == "paid")
    })
    .await;
    assert_eq!(told["history"][1]["by"], json!("payments"));
    assert_eq!(told["is_paid"], json!(true));
    told
}

/// The amounts that the provider refunded.
pub(crate) async fn given_back(sandbox: &Sandbox, id: &str) -> Vec<i64> {
    let payment = sandbox.payments(id).await[0]["id"]
        .as_str()
        .unwrap()
        .to_owned();
    let refunds = sandbox.list("refunds", "payment_intent", &payment).await;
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
    let shopper = new_guest(&orders);
    let staff = as_owner(&orders);
    let returned = bought(sandbox, &shopper, 3).await;
    let cancelled = bought(sandbox, &shopper, 2).await;
    paid(&staff, &returned).await;
    paid(&staff, &cancelled).await;
    act(&staff, &returned, "allocate", json!({})).await;
    act(&staff, &returned, "ship", json!({"carrier": "DHL"}))
        .key("p")
        .await;
    for (nth, quantity) in [(1, 1), (2, 2)] {
        let back = json!({"lines": [{"sku": "LAMP", "quantity": quantity, "restock": true}]});
        act(&staff, &returned, "return", &back)
            .key(format!("r-{nth}"))
            .await
            .expect(200);
        act(&staff, &returned, "return", back)
            .key(format!("r-{nth}"))
            .await
            .expect(200);
    }
    let told = at_rest(&staff, &returned).await;
    assert_eq!(told["order"]["refunds"][0]["state"], json!("done"));
    assert_eq!(given_back(sandbox, &returned).await, vec![2_000, 4_000]);

    // The shopper cancels the rest after one unit was shipped.
    let parted = bought(sandbox, &shopper, 2).await;
    act(&staff, &parted, "allocate", json!({})).await;
    let parcel = json!({"carrier": "DHL", "lines": [{"sku": "LAMP", "quantity": 1}]});
    act(&staff, &parted, "ship", parcel).key("p").await;
    act(&staff, &parted, "cancel", json!({})).await.expect(200);
    at_rest(&staff, &parted).await;
    assert_eq!(given_back(sandbox, &parted).await, [2_000]);

    // The process crashes between the cancellation and the refund.
    orders.kill();
    orders = shop.orders(Some("after-transition")).await;
    let shopper = shopper.at(orders.http);
    assert!(
        ask_for(&shopper, &cancelled, "cancel", json!({}))
            .try_send()
            .await
            .is_err()
    );
    orders.crashed().await;
    assert!(given_back(sandbox, &cancelled).await.is_empty());
    let orders = shop.orders(None).await;
    let staff = as_owner(&orders);
    let told = at_rest(&staff, &cancelled).await;
    assert_eq!(told["order"]["status"], "cancelled");
    assert_eq!(given_back(sandbox, &cancelled).await, [4_000]);
    assert_eq!(running.stock("LAMP").await.on_hand(), 9);
}

#[tokio::test(flavor = "multi_thread")]
async fn what_was_refunded_at_the_provider_is_not_refunded_again() {
    let shop = Shop::at_the_sandbox(10).await;
    let orders = shop.orders(None).await;
    let shopper = new_guest(&orders);
    let staff = as_owner(&orders);
    let id = bought(&shop.provider, &shopper, 2).await;
    paid(&staff, &id).await;
    let payment = shop.provider.payments(&id).await[0]["id"].clone();
    let payment = payment.as_str().unwrap();
    shop.provider.refund(payment, 1_000).await;
    act(&staff, &id, "cancel", json!({})).await.expect(200);
    let refunds = eventually("both parts of the refund", async || {
        let told = at_rest(&staff, &id).await;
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
    assert_eq!(given_back(&shop.provider, &id).await, [1_000, 3_000]);
    let balance = &staff.read(&format!("orders/{id}")).await["balance"];
    assert_eq!(balance["refunded_at_provider"]["amount"], 1_000);
    assert_eq!(balance["refunded"]["amount"], 4_000);
    assert_eq!(balance["owed"]["amount"], 0);
}

/// The provider has only reserved the money on the card, and would take it with the first parcel.
#[tokio::test(flavor = "multi_thread")]
async fn staff_who_record_a_payment_take_the_authorised_one() {
    let shop = Shop::at_the_sandbox(10).await;
    let orders = shop.orders_with(None, &["--capture", "shipment"]).await;
    let shopper = shop.shopper(&orders, 1).await;
    let staff = as_owner(&orders);
    let bought = pay(&shopper, &key(), "pm_card_visa").await.unwrap();
    let id = order_of(&bought);
    for _ in 0..2 {
        let reference = json!({"reference": "bank 7"});
        let told = act(&staff, id, "pay", reference).await.expect(200).json();
        assert_eq!(told["order"]["status"], "paid", "{told}");
        assert_eq!(shop.stage(id).await, "captured");
    }
    let told = staff.read(&format!("orders/{id}")).await;
    assert_eq!(told["notes"].as_array().unwrap().len(), 1, "{told}");
    act(&staff, id, "cancel", json!({})).await.expect(200);
    let told = at_rest(&staff, id).await;
    assert_eq!(told["order"]["refunds"][0]["state"], "done", "{told}");
    assert_eq!(given_back(&shop.provider, id).await, [2_000]);
}

/// After a restore of the inventory from a backup, a shopper can buy an old cart again under the id
/// of its order.
#[tokio::test(flavor = "multi_thread")]
async fn a_second_sale_under_the_id_of_an_order_is_undone() {
    let (shop, orders) = Shop::open(10, LONG_MS).await;
    let running = &shop.running;
    let sandbox = &shop.provider;
    running.receive("LAMP", "us-1", 5).await;
    let first: Uuid = bought(sandbox, &new_guest(&orders), 1)
        .await
        .parse()
        .unwrap();
    paid(&as_owner(&orders), &first.to_string()).await;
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

    until("the units to come back", async || {
        running.on_hand("LAMP").await == before
    })
    .await;
    shop.until_voided(id).await;
    let told = at_rest(&as_owner(&orders), id).await;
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
