//! The checkout offers only what the shop can do, and says how one pays.

use axum::{Json, Router, routing::get};
use serde_json::json;

use super::{
    buying::{CART, Guest},
    scripted::serve,
};

const TYPED: &str = "name=Ann&line1=1+Main+St&city=Austin&region=TX&postal_code=78701";

fn between<'a>(page: &'a str, start: &str, end: &str) -> &'a str {
    let (_, rest) = page.split_once(start).unwrap();
    rest.split_once(end).unwrap().0
}

#[tokio::test(flavor = "multi_thread")]
async fn the_form_of_a_shop_that_ships_to_one_country_and_sends_no_sms() {
    let channels = get(Json(json!({"has_sms": false})));
    let notifications = Router::new().route(notifications_api::paths::CHANNELS, channels);
    let guest = Guest::start(&["--notifications", &serve(notifications).await]).await;

    guest.will_offer(json!({"is_closed": true}));
    let page = guest.get("/checkout").await.expect(200);
    page.has("We are not taking orders yet");
    assert!(!page.text.contains("name=\"line1\""), "{page}");

    guest.will_offer(json!({"countries": ["US"], "ways_to_pay": ["online"]}));
    let page = guest.get("/checkout").header("accept-language", "de-DE");
    let page = page.await.expect(200);
    let countries = between(&page.text, "name=\"country\"", "</select>");
    assert!(countries.contains("value=\"US\" selected"), "{countries}");
    assert_eq!(countries.matches("<option").count(), 2, "{countries}");
    let billed = between(&page.text, "name=\"billing_country\"", "</select>");
    assert!(billed.contains("Germany"), "{billed}");
    let after_city = between(&page.text, "name=\"city\"", "name=\"postal_code\"");
    assert!(after_city.contains("name=\"region\""), "{after_city}");
    for part in [
        "<span>Email</span>",
        "ZIP code",
        "Subtotal",
        "<b>Pay online</b>",
        ">Continue to payment</button>",
    ] {
        page.has(part);
    }

    // A saved address is never moved to another country.
    let abroad = format!("{TYPED}&country=AQ");
    let page = guest.encoded_form("/checkout/update", &abroad).await;
    page.has("value=\"AQ\" selected");
    page.has("We cannot ship your cart to this address");

    let form = format!("cart_id={CART}&{TYPED}&country=US");
    let by_phone = format!("{form}&contact=512+555+0142");
    let page = guest.encoded_form("/checkout", &by_phone).await.expect(400);
    page.has("Please enter an email address such as ada@example.com.");
    assert_eq!(guest.asked(), 0);

    let wrong = json!([{"name": "way_to_pay", "reason": "x"}]);
    let refusal = json!({"invalid_params": wrong, "reason": "no_payment_method"});
    guest.will_say(400, "invalid-request", &refusal);
    let by_email = format!("{form}&contact=a%40b.example");
    let page = guest.encoded_form("/checkout", &by_email).await.expect(400);
    page.has("we cannot take payments for this country yet");

    // The owner sells without a payment method.
    guest.will_offer(json!({"countries": ["CA", "US"]}));
    let page = guest.encoded_form("/checkout/update", &by_email).await;
    page.has("You pay nothing now.");
    page.has("Buy now for");
}
