//! Staff choose how customers pay without a provider, and where they pick up their orders.

use serde_json::json;

use super::shop::Shop;

#[tokio::test]
async fn a_market_has_terms_for_each_way_to_pay() {
    let shop = Shop::start(&[]).await;
    let typed = [
        ("id:short", "Portugal"),
        ("default_country:country", "Portugal"),
        ("currency:currency", "eur"),
        ("language:language", "Portuguese"),
        ("consumer_rules", "eu"),
        ("ways_to_pay/bank_transfer/is_on:flag", "true"),
        (
            "ways_to_pay/bank_transfer/text",
            "IBAN PT50 0002\nBanco & Filhos",
        ),
        ("ways_to_pay/bank_transfer/days:number", "7"),
        ("ways_to_pay/cash_on_delivery/is_on:flag", "true"),
        ("ways_to_pay/cash_on_delivery/fee:money.$currency", "2,50"),
    ];
    let saved = shop
        .submit("/settings/markets/new", "/do/markets", &typed)
        .await;
    assert_eq!(saved.status, 303, "{saved}");
    let got = shop.got("POST markets").unwrap();
    assert_eq!(got["consumer_rules"], "eu");
    let ways = &got["ways_to_pay"];
    let transfer = &ways["bank_transfer"];
    assert_eq!(transfer["is_on"], true);
    assert_eq!(transfer["text"], "IBAN PT50 0002\nBanco & Filhos");
    assert_eq!(transfer["days"], 7);
    assert_eq!(ways["cash_on_delivery"]["fee"], 250);
    assert_eq!(ways["invoice"]["is_on"], false);

    // The form of a market shows what it has.
    let shop = Shop::start(&[("GET markets/portugal", 200, got)]).await;
    let form = "/do/markets/portugal";
    let days = [("ways_to_pay/bank_transfer/days:number", "")];
    let saved = shop.submit("/settings/markets/portugal", form, &days).await;
    assert_eq!(saved.status, 303, "{saved}");
    let got = shop.got("PATCH markets/portugal").unwrap();
    let transfer = &got["ways_to_pay"]["bank_transfer"];
    assert_eq!(transfer["text"], "IBAN PT50 0002\nBanco & Filhos");
    assert_eq!(transfer["days"], json!(null));
    assert_eq!(got["ways_to_pay"]["cash_on_delivery"]["fee"], 250);
}

#[tokio::test]
async fn a_place_for_pick_up_has_an_address_and_hours() {
    let shop = Shop::start(&[]).await;
    let typed = [
        ("name", "Old Town"),
        ("pick_up/address/name", "Lamp Shop"),
        ("pick_up/address/line1", "2 Main St"),
        ("pick_up/address/city", "Berlin"),
        ("pick_up/address/country:country", "Germany"),
        ("pick_up/hours", "Mon to Fri 9:00 to 18:00"),
    ];
    let form = "/settings/shipping/new?pick_up=yes";
    let saved = shop.submit(form, "/do/shipping", &typed).await;
    assert_eq!(saved.status, 303, "{saved}");
    let got = shop.got("POST shipping").unwrap();
    assert_eq!(got["name"], "Old Town");
    assert_eq!(got["rates"], json!([{"price": 0}]));
    let place = &got["pick_up"];
    assert_eq!(place["hours"], "Mon to Fri 9:00 to 18:00");
    assert_eq!(place["address"]["name"], "Lamp Shop");
    assert_eq!(place["address"]["country"], "DE");
}

#[tokio::test]
async fn staff_read_why_the_provider_refuses_payments() {
    let refusal = json!({"at": "2026-12-30T10:00:00Z", "reason": "Activate your <account>."});
    let shop = Shop::start(&[(
        "GET payment-provider",
        200,
        json!({"last_refusal": refusal}),
    )])
    .await;
    let html = shop.open("/payments").await;
    html.has("Activate your &lt;account&gt;.");
}
