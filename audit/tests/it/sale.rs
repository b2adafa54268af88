//! The audit of the sale reads all batches of orders, and knows archived ones.

use std::time::Duration;

use indicatif::ProgressBar;
use inventory_api::{InventoryClient, ReceiveRequest};
use sqlx::{Connection, PgConnection};
use storefront_types::{CommandId, Quantity, Sku};
use test_support::database;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::{
    money::migrate,
    stores::{context, start_inventory},
};

/// More orders than one batch has. The last one has a wrong total.
const ORDERS: &str = r#"
    insert into shop_order (id, shopper_id, total_amount, currency, delivery_address, price, placed_at)
    select lpad(to_hex(nth), 32, '0')::uuid, gen_random_uuid(), case nth when 1500 then 1 else 300 end, 'EUR', '{}',
        '{"quote": {"currency": "EUR", "lines": [{"sku": "CUP", "quantity": 2, "unit_price": 100, "total": 200}],
                    "shipping": {"total": 100}, "total": 300, "gift_cards": [], "to_pay": 300}}', now()
    from generate_series(1, 1500) nth;
    insert into order_item select id, 1, 'CUP', 'Cup', 2, 100 from shop_order"#;

/// What stays of an order that a gift card paid, and that got a key and a refund.
const ARCHIVED: &str = "
    insert into archive (before) values (now() - interval '90 days');
    insert into archived_units values ('giftcard:a', 400);
    insert into gift_card (id, currency, amount, is_active) values ('a', 'EUR', 1000, true);
    insert into licence_key (sku, content, order_id) values ('EDITOR', 'AAAA', first_id(now() - interval '1 year'))";

async fn kinds(inventory: &InventoryClient, url: &str) -> Vec<&'static str> {
    let progress = ProgressBar::hidden();
    let report = audit::read_sale_of(inventory.clone(), url, None, Duration::ZERO, &progress);
    let violations = report.await.unwrap().violations;
    violations.iter().map(|(_, found)| found.kind).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_batch_is_read_and_archived_orders_are_no_differences() {
    let folder = tempfile::tempdir().unwrap();
    let stop = CancellationToken::new();
    let _stop = stop.clone().drop_guard();
    let inventory = start_inventory(&folder.path().join("node"), &stop).await;

    let url = database("batches").await;
    let mut sql = PgConnection::connect(&url).await.unwrap();
    migrate(&mut sql).await;
    sqlx::raw_sql(ORDERS).execute(&mut sql).await.unwrap();
    // These orders are too sparse for the other checks.
    let mut found = kinds(&inventory, &url).await;
    found.retain(|kind| *kind == "wrong_total");
    assert_eq!(found, ["wrong_total"]);

    let url = database("archived").await;
    let mut sql = PgConnection::connect(&url).await.unwrap();
    migrate(&mut sql).await;
    sqlx::raw_sql(ARCHIVED).execute(&mut sql).await.unwrap();
    let value_and_refund = ReceiveRequest {
        id: CommandId::new(Uuid::now_v7()),
        sku: Sku::parse("giftcard:a").unwrap(),
        location: "virtual".parse().unwrap(),
        quantity: Quantity::new(1_400).unwrap(),
    };
    inventory
        .receive(&context(), &value_and_refund)
        .await
        .unwrap();
    assert_eq!(kinds(&inventory, &url).await, [""; 0]);

    let forget = sqlx::raw_sql("delete from archive; delete from archived_units");
    forget.execute(&mut sql).await.unwrap();
    let expected = ["licence_key_not_bought", "wrong_gift_card_balance"];
    assert_eq!(kinds(&inventory, &url).await, expected);
}
