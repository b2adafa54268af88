//! A merchant sets up a new shop: the checklist, the brand, and lists of countries and currencies.

use serde_json::{Value, json};

use crate::shop::Shop;

/// The steps of the checklist that are open.
async fn open_steps(shop: &Shop) -> Vec<String> {
    let html = shop.open("/").await.text;
    let steps = html.split("<li id=\"setup-").skip(1);
    let steps = steps.filter_map(|step| step.split_once("\" class=\""));
    let open = steps.filter(|(_, rest)| rest.starts_with("warn"));
    open.map(|(id, _)| id.to_owned()).collect()
}

#[tokio::test]
async fn the_checklist_follows_the_state_of_the_shop() {
    let presets: Vec<Value> =
        serde_json::from_str(include_str!("../../../orders/pricing/src/defaults.json")).unwrap();
    let preset = |kind: &str| {
        let found = presets.iter().filter(|setting| setting["kind"] == kind);
        let items: Vec<&Value> = found.map(|setting| &setting["value"]).collect();
        json!({"items": items, "next_cursor": null})
    };
    let shop = Shop::start(&[
        ("GET shop", 200, json!({"name": "Common Goods"})),
        ("GET business", 200, json!({"name": "", "address": ""})),
        ("GET products", 200, json!({"items": []})),
        (
            "GET tasks",
            200,
            json!({"lacks_provider": true, "to_ship": 0, "failed_payments": 0, "returns": 0}),
        ),
        (
            "GET checkout-settings",
            200,
            json!({"requires_payment_method": false, "version": 0}),
        ),
        ("GET markets", 200, preset("market")),
        ("GET shipping", 200, preset("shipping")),
        ("GET taxes", 200, preset("tax")),
        ("GET mail-server", 200, json!({"is_connected": false})),
    ])
    .await;
    let html = shop.open("/").await;
    for part in [
        "0 of 9 done",
        "without paying: default, us",
        "no tax rate: United States.",
        "href=\"/settings/markets/default\"",
    ] {
        html.has(part);
    }
    assert!(!html.text.contains("Nothing needs"));
    shop.open("/settings/messages").await.has("SMTP_URL");

    let page = json!({"title": {"en": "Title"}, "text": {"en": "Text"}});
    let pages = json!({"terms": page, "privacy": page, "returns": page, "shipping": page});
    let market = json!({"id": "us", "default_country": "US", "ways_to_pay": {"bank_transfer": {"is_on": true}}});
    let steps: [(&str, &str, Value); 9] = [
        (
            "country",
            "GET business",
            json!({"name": "", "address": "", "country": "GB", "zone": "Europe/London"}),
        ),
        (
            "brand",
            "GET shop",
            json!({"name": "Bean", "color": "#a03020"}),
        ),
        (
            "business",
            "GET business",
            json!({"name": "Bean Ltd", "address": "1 Main St", "email": "hello@shop.example", "country": "GB"}),
        ),
        ("product", "GET products", json!({"items": [{"id": "7"}]})),
        ("payment", "GET markets", json!({"items": [market]})),
        (
            "shipping",
            "GET shipping",
            json!({"items": [{"id": "standard", "rates": [{"price": 590}], "days": {"from": 2, "to": 4}}]}),
        ),
        (
            "taxes",
            "GET taxes",
            json!({"items": [{"id": "us", "country": "US", "rates": {"standard": 0}}], "next_cursor": null}),
        ),
        (
            "legal",
            "GET shop",
            json!({"name": "Bean", "color": "#a03020", "pages": pages}),
        ),
        ("mail", "GET mail-server", json!({"is_connected": true})),
    ];
    let mut open = steps.each_ref().map(|(id, ..)| *id).to_vec();
    for (_, request, answer) in steps {
        assert_eq!(open_steps(&shop).await, open);
        shop.services().set(request, 200, answer);
        open.remove(0);
    }
    let html = shop.open("/").await;
    assert!(
        !html.text.contains("#setup") && !html.text.contains("id=\"setup\""),
        "{html}"
    );
    html.has("/assets/color-a03020.css");
    let style = shop.open("/assets/color-a03020.css").await;
    style.has("--act:#a03020");
    assert_eq!(shop.see("/assets/color-red.css").await.status, 404);
}

#[tokio::test]
async fn the_owner_of_a_closed_shop_chooses_to_sell_without_a_payment_method() {
    let rule = |is_required: bool| json!({"requires_payment_method": is_required, "version": 7});
    let market = json!({"id": "default", "default_country": "US"});
    let shop = Shop::start(&[
        ("GET tasks", 200, json!({"lacks_provider": true})),
        ("GET markets", 200, json!({"items": [market]})),
        ("GET checkout-settings", 200, rule(true)),
        ("PATCH checkout-settings", 200, rule(false)),
    ])
    .await;
    let is_open = async || open_steps(&shop).await.contains(&"payment".to_owned());
    assert!(is_open().await);
    shop.open("/").await.has("take no orders until");
    let markets = shop.open("/settings/markets").await;
    markets.has("this market takes no orders");
    shop.submit_on(&markets, "/do/checkout-settings", &[]).await;
    let chosen = json!({"requires_payment_method": false});
    assert_eq!(shop.got("PATCH checkout-settings"), Some(chosen));
    shop.services()
        .set("GET checkout-settings", 200, rule(false));
    assert!(!is_open().await);
}

#[tokio::test]
async fn the_merchant_sets_images_currencies_and_names_of_options() {
    let profile = json!({"name": "Bean", "languages": ["en", "de"], "logo": "/images/bean.png",
        "currencies": {"de": "EUR"}, "options": {"S/M": {"de": "Klein"}}});
    let shop = Shop::start(&[("GET shop", 200, profile)]).await;
    let uploaded = shop.upload("/do/shop/images/icon", "a.png", "png").await;
    assert_eq!(uploaded.location(), "/settings?done=saved", "{uploaded}");
    assert!(shop.got("POST shop/images/icon").is_some());

    let mut page = shop.open("/settings").await;
    let typed = [("currencies/en", "USD"), ("color", "#a03020")];
    shop.submit_on(&page, "/do/shop", &typed).await;
    let got = shop.got("PATCH shop").unwrap();
    assert_eq!(got["currencies"], json!({"en": "USD", "de": "EUR"}));
    assert_eq!(got["color"], "#a03020");

    let from = |html: &str, mark: &str| html[html.find(mark).unwrap()..].to_owned();
    page.text = from(&page.text, "<form id=\"remove-logo\"");
    shop.submit_on(&page, "/do/shop/images/logo", &[]).await;
    assert!(shop.got("DELETE shop/images/logo").is_some());

    page.text = from(&page.text, "id=\"options\"");
    let typed = [("_option", "Moss"), ("options/$option/de", "Moos")];
    shop.submit_on(&page, "/do/shop", &typed).await;
    assert_eq!(
        shop.got("PATCH shop").unwrap()["options"],
        json!({"Moss": {"en": null, "de": "Moos"}, "S/M": {"en": null, "de": "Klein"}})
    );
}

#[tokio::test]
async fn one_save_adds_the_whole_eu_to_a_shipping_method() {
    let zones = json!([{"country": "DE"}, {"country": "US", "region": "CA"}]);
    let method = json!({"id": "dhl", "currency": "EUR", "zones": zones, "rates": [{"price": 0}]});
    let mut shop = Shop::start(&[("GET shipping/dhl", 200, method)]).await;
    shop.set_header("accept-language", "de");
    let mut page = shop.open("/settings/shipping/dhl").await;
    for name in ["> Österreich<", "CHF · Schweizer Franken"] {
        page.has(name);
    }
    // Belgium is the first member state in German.
    for start in ["value=\"BE,", "value=\"CH\""] {
        page.text = page.text.replace(start, &format!("checked {start}"));
    }
    let saved = shop.submit_on(&page, "/do/shipping/dhl", &[]).await;
    assert_eq!(saved.status, 303, "{saved}");
    let got = shop.got("PATCH shipping/dhl").unwrap();
    assert_eq!(got["currency"], "EUR");
    let sent = got["zones"].as_array().unwrap();
    assert_eq!(sent[..2], zones.as_array().unwrap()[..]);
    assert_eq!(sent.len(), 27 + 2);
    assert!(sent.contains(&json!({"country": "CH"})));
}

#[tokio::test]
async fn a_market_keeps_its_checked_countries() {
    let market =
        json!({"id": "alps", "default_country": "AT", "countries": ["AT", "CH"], "language": "de"});
    let shop = Shop::start(&[("GET markets/alps", 200, market)]).await;
    let page = "/settings/markets/alps";
    let typed = [("countries:countries", "Italy, AT")];
    shop.submit(page, "/do/markets/alps", &typed).await;
    let got = shop.got("PATCH markets/alps").unwrap();
    assert_eq!(got["default_country"], "AT");
    assert_eq!(got["countries"], json!(["IT", "AT", "CH"]));
}
