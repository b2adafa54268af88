//! The country of the business presets a new shop, and leaves an established one alone.

use serde_json::{Value, json};
use test_support::Staff;

use super::{
    requests::edit,
    running::{Running, as_owner, new_guest},
};

async fn ids(staff: &Staff, kind: &str) -> Vec<String> {
    let list = staff.read(&format!("{kind}?limit=200")).await;
    let items = list["items"].as_array().unwrap().iter();
    items
        .map(|item| item["id"].as_str().unwrap().to_owned())
        .collect()
}

async fn move_to(staff: &Staff, country: &str) -> Value {
    let changed = edit(staff, "business", json!({"country": country})).await;
    changed.expect(200).json()
}

#[tokio::test(flavor = "multi_thread")]
async fn presets_follow_the_country_until_staff_change_one() {
    let running = Running::start().await;
    let plain = running.orders(None, &[]).await;
    let staff = as_owner(&plain);
    assert_eq!(ids(&staff, "markets").await, ["default", "us"]);

    assert_eq!(move_to(&staff, "US").await["zone"], "America/New_York");
    assert_eq!(ids(&staff, "markets").await, ["default"]);
    assert_eq!(ids(&staff, "taxes").await, [""; 0]);
    let checkout = staff.read("checkout-settings").await;
    assert_eq!(checkout["requires_payment_method"], true);

    let zone = json!({"time_zone": "America/Chicago"});
    edit(&staff, "business", zone).await.expect(200);
    assert_eq!(move_to(&staff, "GB").await["zone"], "Europe/London");
    assert_eq!(staff.read("markets/default").await["currency"], "GBP");
    assert_eq!(staff.read("taxes/GB").await["rates"]["standard"], 200_000);

    let paid = json!({"rates": [{"price": 395}]});
    edit(&staff, "shipping/standard", paid).await.expect(200);
    assert_eq!(move_to(&staff, "IN").await["zone"], "Asia/Kolkata");
    assert_eq!(ids(&staff, "taxes").await, ["GB"]);

    let wrong = json!({"country": "XX", "email": "nobody", "phone": "call us"});
    let problem = edit(&staff, "business", wrong).await.expect(400).json();
    assert_eq!(problem["invalid_params"].as_array().unwrap().len(), 3);

    let restarted = running.orders(None, &["--shop-country", "jp"]).await;
    assert_eq!(as_owner(&restarted).read("business").await["country"], "IN");
    // Readers of this row refuse unknown fields.
    assert_eq!(running.count("business where value ? 'country'").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_with_an_order_keeps_its_settings() {
    let (running, orders) = Running::with_stock().await;
    new_guest(&orders).buy(&[("LAMP", 1)]).await;
    orders.settle().await;
    let restarted = running.orders(None, &["--shop-country", "us"]).await;
    let staff = as_owner(&restarted);
    assert_eq!(staff.read("business").await["country"], "US");
    assert_eq!(ids(&staff, "markets").await, ["default", "us"]);
}
