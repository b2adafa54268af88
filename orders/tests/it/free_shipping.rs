//! Codes and thresholds for free shipping.

use serde_json::{Value, json};
use test_support::Shopper;

use super::{
    requests::{add_setting, ask_quote, enter_code},
    running::{Running, as_owner, guest_with, new_guest},
};

async fn quote(shopper: &Shopper, country: &str, method: &str) -> Value {
    let wanted = json!({"delivery_address": {"country": country}, "shipping_method": method});
    ask_quote(shopper, wanted).await.expect(200).json()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_code_that_depends_on_the_delivery_stays_and_the_quote_explains_it() {
    let (_running, orders) = Running::with_lamps(100).await;
    let free = json!({"kind": "free_shipping"});
    let tenth = json!({"kind": "order", "off": {"ppm": 100_000}});
    for (kind, setting) in [
        (
            "shipping",
            json!({"id": "express", "currency": "USD", "zones": [{"country": "AT"}], "rates": [{"price": 990}]}),
        ),
        (
            "markets",
            json!({"id": "swiss", "countries": ["CH"], "default_country": "CH", "currency": "CHF", "language": "de", "tax_included": true}),
        ),
        (
            "discounts",
            json!({"id": "ship", "code": "SHIP", "effect": free}),
        ),
        (
            "discounts",
            json!({"id": "old", "code": "OLD", "effect": free, "conditions": {"until": "2020-01-01T00:00:00Z"}}),
        ),
        (
            "discounts",
            json!({"id": "alps", "code": "ALPS", "effect": tenth, "conditions": {"markets": ["swiss"]}}),
        ),
    ] {
        add_setting(&orders, kind, &setting).await;
    }
    orders.run_job("settings").await;
    let shopper = guest_with(&orders, &[("LAMP", 1)]).await;
    let ended = enter_code(&shopper, "OLD").await.expect(409).json();
    assert_eq!(ended["reason"]["kind"], "ended");
    enter_code(&shopper, "ship").await.expect(200);
    let standard = quote(&shopper, "AT", "standard").await;
    assert_eq!(
        standard["unused_codes"],
        json!([{"code": "SHIP", "reason": {"kind": "nothing_to_discount"}, "is_for_shipping": true}])
    );
    enter_code(&shopper, "ALPS").await.expect(200);
    let express = quote(&shopper, "AT", "express").await;
    assert_eq!(express["total"]["amount"], 2_000, "{express}");
    assert_eq!(
        express["unused_codes"],
        json!([{"code": "ALPS", "reason": {"kind": "other_market"}}])
    );

    // No method is left for the country of the market.
    let staff = as_owner(&orders);
    let standard = staff.read("shipping/standard").await;
    let deleted = staff.delete("shipping/standard");
    deleted.if_match(&standard["version"]).await.expect(204);
    orders.run_job("settings").await;
    let other = guest_with(&orders, &[("LAMP", 1)]).await;
    enter_code(&other, "NOPE").await.expect(409);
    enter_code(&other, "OLD").await.expect(409);
    enter_code(&other, "SHIP").await.expect(200);
    let express = quote(&other, "AT", "express").await;
    assert_eq!(express["total"]["amount"], 2_000, "{express}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sale_counts_for_the_threshold_and_a_quote_keeps_its_price() {
    let (_running, orders) = Running::with_lamps(100).await;
    let rates = json!([{"price": 590, "up_to_g": 2_000}, {"price": 0, "up_to_g": 2_000, "from_subtotal": 1_500}, {"price": 2_900}]);
    let post = json!({"id": "post", "currency": "USD", "rates": rates});
    add_setting(&orders, "shipping", &post).await;
    orders.run_job("settings").await;
    let [early, late] = [(); 2].map(|()| new_guest(&orders));
    early.fill(&[("LAMP", 1)]).await;
    let before = quote(&early, "DE", "post").await;
    assert_eq!(before["shipping"]["amount"], 0);

    let half = json!({"id": "half", "effect": {"kind": "products", "off": {"ppm": 500_000}}});
    add_setting(&orders, "discounts", &half).await;
    orders.run_job("settings").await;
    late.fill(&[("LAMP", 1)]).await;
    assert_eq!(quote(&late, "DE", "post").await["total"]["amount"], 1_590);
    let (status, order) = super::quotes::buy(&early, &before).await;
    assert_eq!(status, 201, "{order}");
    assert_eq!(order["total"], before["total"]);

    let heavy = "/v1/delivery?currency=USD&weight_g=20000&unit_price=6000";
    let promised = &late.read(heavy).await["methods"][1];
    assert_eq!(promised["price"]["amount"], 2_900, "{promised}");
    assert_eq!(promised["free_from"], Value::Null);
}
