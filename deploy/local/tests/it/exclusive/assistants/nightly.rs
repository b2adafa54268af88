//! An assistant prepares a cart with goods of the shop and of a seller.

use deploy_api::ProcessKind;
use serde_json::{Value, json};
use storefront_token::testing::seller_token;
use test_support::{Reply, eventually};

use super::{
    buyer::Buyer,
    market::{Market, checkout},
    platform::{Platform, text, totals},
};
use crate::stores::receive;

const SELLER: &str = "fjordmill";
const OIL: &str = "seller:fjordmill:OIL";

/// The seller has oil for $40, and two ways to send it. A second run finds all of it there.
async fn admit_seller(market: &Market) {
    let running = &market.running;
    let details = json!({
        "name": "Fjord Mill", "address": "Mill Lane 1\n10115 Berlin", "country": "DE", "email": "mill@example.org",
        "phone": "030 123456", "register_number": "HRB 1", "promises_lawful_goods": true,
    });
    let seller = json!({"id": SELLER, "details": details});
    let catalog = running.staff(ProcessKind::Catalog);
    catalog.post("sellers", seller).await;
    let exists = |reply: Reply| assert!([200, 201, 409].contains(&reply.status), "{reply}");
    let check = format!("sellers/{SELLER}/identity-check");
    exists(catalog.put(&check, json!({})).await);
    let token = seller_token(&running.keys("staff"), SELLER);
    let oil = json!({
        "title": "Fjord Oil", "state": "published", "manufacturer": "Mill, Oslo", "warnings": "Keep cool",
        "variants": {"OIL": {"price": {"amount": 4_000, "currency": "USD"}}},
    });
    exists(catalog.post("products", oil).token(&token).await);
    let orders = running.staff(ProcessKind::Orders);
    for (id, price, days) in [("fjordmill_post", 400, 5), ("fjordmill_boat", 1_200, 2)] {
        let method = json!({"id": id, "currency": "USD", "rates": [{"price": price}], "days": {"from": 1, "to": days}});
        exists(orders.post("shipping", method).token(&token).await);
    }
    receive(running, OIL, 5).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_part_has_its_own_delivery_and_the_shop_shows_the_same_total() {
    let market = Market::open("sellers").await;
    admit_seller(&market).await;
    let fastest = "fjord-express,fjordmill:fjordmill_boat";
    let wish = checkout(&[("VASE", 1), (OIL, 1)], fastest, &["TULIP10"]);
    // Each region learns the seller's methods within two seconds, also that of the buyer.
    let beside_buyer = Platform {
        edge: market.first_edge.clone(),
        ..market.platform.clone()
    };
    let mut ready = Value::Null;
    for platform in [&beside_buyer, &market.platform] {
        ready = eventually("the goods and methods of the seller", async || {
            let (_, answer) = platform.post("/checkout-sessions", &wish).await;
            let group = &answer["fulfillment"]["methods"][0]["groups"][0];
            let is_chosen = group["selected_option_id"] == fastest;
            (is_chosen && answer["status"] == "requires_escalation").then_some(answer)
        })
        .await;
    }
    // The shop's discount lowers only its own goods.
    let expected = [
        ("subtotal", 4_800),
        ("fulfillment", 2_200),
        ("discount", -80),
        ("tax", 1_730),
        ("total", 8_650),
    ];
    assert_eq!(totals(&ready), expected);
    let group = &ready["fulfillment"]["methods"][0]["groups"][0];
    assert_eq!(
        group["options"][0]["id"],
        "standard,fjordmill:fjordmill_post"
    );
    assert_eq!(group["options"][0]["totals"][0]["amount"], 400);
    assert_eq!(group["options"][1]["id"], fastest);

    let buyer = Buyer::at(&market.first_edge);
    let page = buyer.open(text(&ready["continue_url"])).await;
    assert_eq!(page.url.path(), "/checkout");
    page.has("$86.50");
}
