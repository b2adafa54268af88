//! The dashboard follows the country of the shop.

use serde_json::json;

use crate::shop::Shop;

#[tokio::test]
async fn the_checklist_asks_for_the_country_and_the_business_lists_what_does_not_fit() {
    let markets = json!({"items": [{"id": "default", "default_country": "DE", "countries": [], "currency": "EUR"}]});
    let taxes = json!({"items": [{"id": "AT", "country": "AT", "rates": {"standard": 200_000}}], "next_cursor": null});
    let shop = Shop::start(&[
        ("GET business", 200, json!({"zone": "Europe/Berlin"})),
        ("GET markets", 200, markets),
        ("GET taxes", 200, taxes),
        (
            "GET products/variants",
            200,
            json!({"items": [{"price": {"amount": 900, "currency": "GBP"}}]}),
        ),
    ])
    .await;
    let saved = shop
        .submit("/", "/do/business", &[("country:country", "US")])
        .await;
    assert_eq!(saved.location(), "/settings/business?done=saved", "{saved}");
    assert_eq!(shop.got("PATCH business"), Some(json!({"country": "US"})));

    let business = json!({"country": "US", "zone": "America/New_York"});
    shop.services().set("GET business", 200, business);
    let page = shop.open("/settings/business").await;
    for part in [
        "No market is set up for United States",
        "consumer rules of Germany",
        "Tax rates apply in: Austria",
        "Products priced in GBP",
        "Add each state in which you are registered",
    ] {
        page.has(part);
    }
    let typed = [("time_zone", "America/Chicago")];
    shop.submit("/", "/do/business", &typed).await;
    assert_eq!(
        shop.got("PATCH business").unwrap()["time_zone"],
        "America/Chicago"
    );
}

#[tokio::test]
async fn a_us_shop_types_ounces_and_pounds() {
    let rates = json!([{"price": 500, "up_to_g": 333}]);
    let method = json!({"id": "ground", "currency": "USD", "rates": rates});
    let shop = Shop::start(&[
        ("GET business", 200, json!({"country": "US", "zone": "UTC"})),
        ("GET shipping/ground", 200, method),
    ])
    .await;
    let page = shop.open("/settings/shipping/ground").await;
    page.has("value=\"11.75 oz\"");
    let saved =
        |shop: &Shop| shop.got("PATCH shipping/ground").unwrap()["rates"][0]["up_to_g"].clone();
    shop.submit_on(&page, "/do/shipping/ground", &[]).await;
    assert_eq!(saved(&shop), 333);
    for (typed, grams) in [("12", 340), ("1.5 lb", 680), ("2 kg", 2_000)] {
        let typed = [("rates/#0/up_to_g:ounces", typed)];
        shop.submit_on(&page, "/do/shipping/ground", &typed).await;
        assert_eq!(saved(&shop), grams);
    }
}
