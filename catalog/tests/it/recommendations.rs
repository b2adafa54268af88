//! Recommendations from the events of `orders`.

use serde_json::{Value, json};
use test_support::{eventually, until};
use uuid::Uuid;

use super::setup::{Database, Server};

/// Publishes an order as `orders` does.
async fn order(
    redis: &mut redis::aio::MultiplexedConnection,
    id: u128,
    shopper: u128,
    skus: &[&str],
) {
    let price = json!({"amount": 1000, "currency": "USD"});
    let lines: Vec<Value> = skus
        .iter()
        .map(|sku| json!({"sku": sku, "quantity": 1, "unit_price": price}))
        .collect();
    let now = time::OffsetDateTime::now_utc()
        .format(&time::format_description::well_known::Rfc3339)
        .unwrap();
    let id = Uuid::from_u128(id);
    let shopper = Uuid::from_u128(shopper);
    let data = json!({"order_id": id, "shopper_id": shopper, "lines": lines, "total": price, "placed_at": now});
    let event = json!({"id": format!("{id}:1"), "type": "orders.order-placed.v1", "time": now, "data": data}).to_string();
    redis::cmd("XADD")
        .arg("events:orders")
        .arg("*")
        .arg("event")
        .arg(event)
        .exec_async(redis)
        .await
        .unwrap();
}

#[tokio::test]
async fn products_of_the_same_orders_are_recommended_together() {
    let database = Database::create().await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("shop.csv");
    let row = |name: &str, category: &str| format!("{name},{name} lamp,{category},{name},10\n");
    let csv = [
        row("a", "Lamps"),
        row("b", "Mugs"),
        row("c", "Lamps"),
        row("d", "Mugs"),
    ]
    .concat();
    std::fs::write(
        &file,
        format!("Handle,Title,Type,Variant SKU,Variant Price\n{csv}"),
    )
    .unwrap();
    database.import(&file, &[]);
    let url = test_support::redis_url();
    let mut redis = redis::Client::open(&*url)
        .unwrap()
        .get_multiplexed_async_connection()
        .await
        .unwrap();
    let server = Server::start_with(
        std::sync::Arc::new(tempfile::tempdir().unwrap()),
        &database.url,
        &["--redis-url", &url],
    )
    .await;
    server.ready().await;
    for nth in 0..5 {
        order(&mut redis, 100 + nth, 1, &["a", "b"]).await;
        order(&mut redis, 200 + nth, 2, &["d"]).await;
    }
    order(&mut redis, 300, 2, &["c", "d"]).await;
    eventually("the purchases", async || {
        let own = server.shopper(2).get("/v1/me/buy-again").await.json();
        let handles: Vec<&str> = own["items"]
            .as_array()?
            .iter()
            .filter_map(|item| item["handle"].as_str())
            .collect();
        (handles == ["d", "c"]).then_some(())
    })
    .await;
    database.recommend();
    let handles = |list: &Value| {
        list.as_array()
            .unwrap()
            .iter()
            .map(|item| item["handle"].clone())
            .collect::<Vec<_>>()
    };
    until("the products bought together", async || {
        let related = server.read("/v1/products/a/related").await;
        assert_eq!(handles(&related["similar"]), vec![json!("c")]);
        handles(&related["together"]) == ["b"]
    })
    .await;
    until("popular products first", async || {
        handles(&server.read("/v1/products").await["items"]) == ["d", "b", "a", "c"]
    })
    .await;
    server.get("/v1/me/buy-again").await.expect(401);
}

#[test]
fn recommendations_are_measured_on_baskets() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("baskets.csv");
    let mut csv = "shopper,basket,product\n".to_owned();
    for shopper in 0..30 {
        for basket in 0..4 {
            let pair = shopper % 3;
            let thing = basket % 2;
            csv += &format!(
                "{shopper},{shopper}-{basket},left-{pair}\n{shopper},{shopper}-{basket},right-{pair}\n{shopper},{shopper}-{basket},own-{shopper}-{thing}\n"
            );
        }
    }
    std::fs::write(&file, csv).unwrap();
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_catalog"))
        .args(["evaluate-recommendations", "--output", "json", "--baskets"])
        .arg(&file)
        .output()
        .unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(report["baskets"], json!(120));
    assert_eq!(report["shoppers"], json!(30));
    assert_eq!(report["products"], json!(66));
    let again = &report["measured"][3];
    assert_eq!(again["method"], json!("buy again"), "{report}");
    assert_eq!(again["recall_at_20"], json!(1.0), "{report}");
}
