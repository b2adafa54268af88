//! Quotes with the rates of a hook.

use serde_json::{Value, json};

use crate::{Cart, PricingError, Quote, Rates, quote_with_rates};

/// A lamp and a book go to New York, whose table has 4 %, and 1 % for books.
fn cart(change: impl FnOnce(&mut Value)) -> Cart {
    let store = json!({"name": "Store", "line1": "1 Main St", "city": "Newark", "region": "NJ", "postal_code": "07102", "country": "US"});
    let mut cart = json!({
        "now": "2026-06-01T00:00:00Z",
        "market": {"id": "us", "currency": "USD", "tax_included": false},
        "delivery": {"country": "US", "region": "NY"},
        "lines": [
            {"sku": "LAMP", "quantity": 2, "unit_price": 2_000},
            {"sku": "BOOK", "quantity": 1, "unit_price": 1_000, "tax_category": "books"},
        ],
        "tax_rates": [
            {"country": "US", "region": "NY", "category": "standard", "ppm": 40_000},
            {"country": "US", "region": "NY", "category": "books", "ppm": 10_000},
        ],
        "shipping_methods": [
            {"id": "standard", "rates": [{"price": 0}]},
            {"id": "store", "rates": [{"price": 0}], "pick_up": {"address": store}},
        ],
    });
    change(&mut cart);
    serde_json::from_value(cart).unwrap()
}

fn express() -> Value {
    json!({
        "shipping_methods": [{"id": "express", "name": "Express", "price": 1_290}],
        "tax_rates": {"lines": {"LAMP": 88_750, "SOFA": 1}, "shipping": 88_750},
    })
}

fn quoted(mut cart: Cart, response: &Value) -> Quote {
    let rates = Rates::parse(response.to_string().as_bytes(), &cart).unwrap();
    rates.replace_methods(&mut cart);
    quote_with_rates(&cart, &rates).unwrap()
}

fn methods(quote: &Quote) -> Vec<&str> {
    let offers = quote.shipping_methods.iter();
    offers.map(|offer| offer.id.as_str()).collect()
}

fn line_rates(quote: &Quote) -> Vec<u32> {
    quote.lines.iter().map(|line| line.tax_ppm).collect()
}

#[test]
fn the_tables_supply_what_the_hook_leaves_out() {
    let quote = quoted(cart(|_| {}), &express());
    assert_eq!(methods(&quote), ["express"]);
    assert_eq!(line_rates(&quote), [10_000, 88_750]);
    assert_eq!(quote.shipping.tax, 114);
    assert_eq!(quote.total, 1_010 + 4_355 + 1_404);

    let plain = crate::quote(&cart(|_| {})).unwrap();
    assert_eq!(quoted(cart(|_| {}), &json!({})), plain);
    let only_pickup = quoted(cart(|_| {}), &json!({"shipping_methods": []}));
    assert_eq!(methods(&only_pickup), ["store"]);
}

#[test]
fn a_pickup_has_the_rates_of_its_place_or_is_not_offered() {
    let far = cart(|cart| cart["shipping_method"] = json!("store"));
    let rates = Rates::parse(express().to_string().as_bytes(), &far).unwrap();
    let refused = quote_with_rates(&far, &rates);
    assert!(matches!(refused, Err(PricingError::ShippingUnavailable)));
    let near = cart(|cart| {
        cart["shipping_method"] = json!("store");
        cart["delivery"]["region"] = json!("NJ");
    });
    assert_eq!(line_rates(&quoted(near, &express())), [0, 88_750]);
    let known = cart(|cart| {
        cart["shipping_method"] = json!("store");
        cart["tax_rates"][0] =
            json!({"country": "US", "region": "NJ", "category": "standard", "ppm": 66_250});
    });
    assert_eq!(line_rates(&quoted(known, &express())), [66_250, 66_250]);
}

#[test]
fn a_seller_keeps_its_methods_and_gets_the_tax_rates() {
    let cart = cart(|cart| {
        cart["lines"][1]["sku"] = json!("seller:mill:OIL");
        cart["shipping_methods"][1] =
            json!({"id": "post", "seller": "mill", "rates": [{"price": 500}]});
    });
    let mut response = express();
    response["tax_rates"]["lines"]["seller:mill:OIL"] = json!(20_000);
    let quote = quoted(cart, &response);
    let parts = quote.parts.iter();
    let chosen: Vec<_> = parts.map(|part| part.shipping.method.as_str()).collect();
    assert_eq!(chosen, ["express", "post"]);
    assert_eq!(line_rates(&quote), [88_750, 20_000]);
}

#[test]
fn parcels_share_the_price_of_the_hook_by_weight() {
    for (lamp_g, oil_g, expected) in [(1_000, 1_000, [860, 430]), (0, 0, [645, 645])] {
        let cart = cart(|cart| {
            cart["lines"][0]["weight_g"] = json!(lamp_g);
            cart["lines"][1]["weight_g"] = json!(oil_g);
            cart["lines"][1]["sku"] = json!("seller:mill:OIL");
        });
        let quote = quoted(cart, &express());
        let shares: Vec<_> = quote.parts.iter().map(|part| part.shipping.price).collect();
        assert_eq!(shares, expected);
        assert_eq!(quote.shipping.price, 1_290);
    }
}

#[test]
fn an_invalid_value_spoils_the_whole_response() {
    let method = |id: &str, price: Value| json!({"id": id, "price": price});
    let of_methods = [
        json!([method("a", json!(-1))]),
        json!([method("a", json!(i64::MAX))]),
        json!([method("a", json!(12.9))]),
        json!([method("a b", json!(1))]),
        json!([method("a", json!(1)), method("a", json!(2))]),
        json!([method("store", json!(1))]),
        json!([method("electronic", json!(1))]),
        json!([{"id": "a", "name": "\0", "price": 1}]),
        json!([{"id": "a"}]),
        (0..51).map(|n| method(&n.to_string(), json!(1))).collect(),
    ];
    let of_taxes = [
        json!({"lines": {"LAMP": 1_000_001}}),
        json!({"lines": {"LAMP": -1}}),
        json!({"lines": {"LAMP": 0.08875}}),
        json!({"shipping": 1_000_001}),
        json!([]),
    ];
    let responses = of_methods
        .map(|methods| json!({"shipping_methods": methods}))
        .into_iter()
        .chain(of_taxes.map(|taxes| json!({"tax_rates": taxes})))
        .chain([json!([]), json!(null), json!("ok")]);
    let cart = cart(|_| {});
    for response in responses {
        let parsed = Rates::parse(response.to_string().as_bytes(), &cart);
        assert!(parsed.is_err(), "{response}");
    }
}
