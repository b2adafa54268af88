//! Contacts and addresses, as shoppers type them without JavaScript and as pages show them.

use axum::{Json, Router, routing::get};
use serde_json::{Value, json};

use super::{
    buying::{CART, Guest, order},
    scripted::serve,
    sessions::token,
    shop::Shop,
};

const ADDRESS: &str = "cart_id=8a0c6a39-0d5e-8c5e-9d5e-3f9a5b1c2d3e&name=Ann&line1=Street+1\
    &city=Town&contact=a%40b.example";

async fn update(guest: &Guest, path: &str, place: &str) -> String {
    guest
        .encoded_form(path, &format!("{ADDRESS}&{place}"))
        .await
        .expect(200)
        .text
}

#[tokio::test(flavor = "multi_thread")]
async fn the_form_lists_the_regions_of_the_country_in_the_language_of_the_page() {
    let guest = Guest::start(&[]).await;
    for typed in ["CA", "ca", "California", "Kalifornien", "Calif."] {
        let place = format!("country=US&region={typed}");
        let page = update(&guest, "/checkout/update", &place).await;
        let chosen = "<option value=\"CA\" selected>California</option>";
        assert!(page.contains(chosen), "{typed}: {page}");
    }
    let german = update(&guest, "/de/checkout/update", "country=US&region=CA").await;
    assert!(german.contains("<option value=\"CA\" selected>Kalifornien</option>"));
    // The United Kingdom has no list, so people type.
    let britain = update(&guest, "/checkout/update", "country=GB&region=Kent").await;
    assert!(britain.contains("name=\"region\" value=\"Kent\""));
    // The form listed the regions of another country.
    let moved = "country=DE&region=CA&region_of=US";
    let page = update(&guest, "/checkout/update", moved).await;
    let list = "Please choose</option><option value=\"BW\">";
    assert!(page.contains(list), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_region_or_postcode_is_a_question() {
    let guest = Guest::start(&[]).await;
    let refuse = |field: &str| {
        let wrong = json!([{"name": format!("delivery_address.{field}"), "reason": "x"}]);
        guest.will_say(400, "invalid-request", &json!({"invalid_params": wrong}));
    };
    refuse("postal_code");
    for (postal_code, question) in [
        ("78701", "not in the state or province that you chose"),
        ("ABC", "a code like 95014"),
        ("", "Please enter the postal code"),
    ] {
        let form = format!("{ADDRESS}&country=US&region=OR&postal_code={postal_code}");
        let answer = guest.encoded_form("/checkout", &form).await;
        answer.expect(400).has(question);
    }
    refuse("region");
    for (region, question) in [
        ("Califronia", "Did you mean California?"),
        ("Atlantis", "Please choose it from the list."),
        ("", "Please choose it from the list."),
    ] {
        let form = format!("{ADDRESS}&country=US&region={region}");
        let answer = guest.encoded_form("/checkout", &form).await;
        assert_eq!(answer.status, 400, "{region}");
        assert!(answer.text.contains(question), "{region}: {answer}");
        answer.has(&format!("<option value=\"{region}\""));
        answer.has("value=\"Street 1\"");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_contact_may_be_copied_from_anywhere() {
    let guest = Guest::start(&[]).await;
    guest.will_say(503, "unavailable", &json!({}));
    for (typed, sent) in [
        ("030+123456", json!({"phone_number": "030 123456"})),
        (
            "%2B49+%280%2930+123456",
            json!({"phone_number": "+49 (0)30 123456"}),
        ),
        (
            "ann%EF%BC%A0example.org",
            json!({"email": "ann\u{ff20}example.org"}),
        ),
        (
            "mailto%3Aann%40example.org",
            json!({"email": "mailto:ann@example.org"}),
        ),
    ] {
        let form = format!(
            "cart_id={CART}&name=Ann&line1=1&city=Berlin&postal_code=1&country=DE&contact={typed}"
        );
        guest.encoded_form("/checkout", &form).await;
        assert_eq!(guest.last()["contact"], sent, "{typed}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_checkout_summarizes_the_address_in_the_layout_of_its_country() {
    let guest = Guest::start(&[]).await;
    for (place, expected) in [
        ("country=US&region=TX&postal_code=78701", "Town, TX 78701"),
        ("country=DE&postal_code=10115", "10115 Town"),
        (
            "country=GB&line2=%3Ci%3E&postal_code=m11ae",
            "&lt;i&gt;, Town, M1 1AE",
        ),
        (
            "country=JP&region=13&postal_code=1050011",
            "Town, Tokyo, 105-0011",
        ),
    ] {
        let page = update(&guest, "/checkout/update", place).await;
        let expected = format!("<b>Ann</b>, Street 1, {expected}<br>");
        assert!(page.contains(&expected), "{expected}: {page}");
    }
}

async fn page_of(order: Value) -> String {
    let routes = Router::new().route(orders_api::paths::ORDER, get(Json(order)));
    let orders = format!("eu={}", serve(routes).await);
    // The same server stands in for an inventory without stock.
    let shop = Shop::start(&orders, &["--orders", &orders]).await;
    let page = shop.get(&format!("/orders/{CART}")).token(token("eu"));
    page.await.text
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_shows_addresses_in_the_layout_of_their_country() {
    for (country, region, expected) in [
        ("US", Some("TX"), "Town, TX 123"),
        ("DE", None, "123 Town"),
        ("GB", None, "Town<br>123"),
        ("JP", Some("Tokyo"), "Town, Tokyo<br>123"),
    ] {
        let address = json!({
            "name": "A & B", "line1": "Street 1", "city": "Town", "region": region,
            "postal_code": "123", "country": country,
        });
        let mut order = order();
        order["lines"] = json!([{"sku": "LAMP-S", "title": "Lamp", "quantity": 1, "unit_price": order["total"]}]);
        order["delivery_address"] = address.clone();
        let page = page_of(order.clone()).await;
        let delivery = format!("<address>A &amp; B<br>Street 1<br>{expected}<br>");
        assert!(page.contains(&delivery), "{delivery}: {page}");

        order["pick_up"] = json!({"place": {"address": address}});
        let page = page_of(order).await;
        let pick_up = format!("<b>A &amp; B</b><br>Street 1<br>{expected}</address>");
        assert!(page.contains(&pick_up), "{pick_up}: {page}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_shows_its_buyer_and_offers_to_cancel_only_what_can_be() {
    for (bound, has_button, has_note) in [
        ([false, false], true, false),
        ([true, false], true, true),
        ([true, true], false, false),
    ] {
        let mut order = order();
        let line = |(sku, is_bound): (&str, bool)| json!({"sku": sku, "title": sku, "quantity": 1, "unit_price": order["total"], "no_withdrawal": is_bound});
        order["lines"] = ["A", "B"].into_iter().zip(bound).map(line).collect();
        order["billing"] = json!({"company": "A & Co", "vat_number": "NO1234"});
        let page = page_of(order).await;
        assert!(
            page.contains("<b>Billed to</b><br>A &amp; Co<br>"),
            "{page}"
        );
        assert!(page.contains("<br>NO1234</address>"), "{page}");
        assert_eq!(page.contains("Yes, cancel"), has_button, "{page}");
        assert_eq!(page.contains("stay in your order"), has_note, "{page}");
    }
}
