//! The time zone of the shop, the business, and the merchant's month.

use serde_json::{Value, json};

use super::shop::Shop;

fn business() -> Value {
    json!({"name": "Lamps Ltd", "address": "1 Shop Road", "tax_number": "", "contact": "", "zone": "Europe/Berlin", "version": 3})
}

#[tokio::test]
async fn a_discount_ends_by_the_clocks_of_the_shop() {
    let sale = json!({
        "id": "sale", "version": 3, "effect": {"kind": "order", "off": {"ppm": 100_000}},
        "conditions": {"until": "2026-12-27T22:59:00Z"},
    });
    let answers = [
        ("GET discounts/sale", 200, sale),
        ("GET business", 200, business()),
    ];
    let shop = Shop::start(&answers).await;
    let page = shop.open("/discounts/sale").await;
    page.has("End date (Europe/Berlin)");
    page.has("value=\"2026-12-27T23:59:00\"");
    let until = "conditions/until:time.Europe/Berlin";
    let form = "/do/discounts/sale";
    for (typed, moment) in [
        ("2026-12-27T23:59", "2026-12-27T22:59:00Z"),
        ("2026-07-05T23:59:30", "2026-07-05T21:59:30Z"),
    ] {
        let saved = shop.submit_on(&page, form, &[(until, typed)]).await;
        assert_eq!(saved.status, 303, "{saved}");
        let got = shop.got("PATCH discounts/sale").unwrap();
        assert_eq!(got["conditions"]["until"], moment);
    }
    // A page from before an update has times in UTC.
    let old = [("conditions/from:time", "2026-12-01T00:00")];
    shop.submit_on(&page, form, &old).await;
    let got = shop.got("PATCH discounts/sale").unwrap();
    assert_eq!(got["conditions"]["from"], "2026-12-01T00:00:00Z");
}

#[tokio::test]
async fn staff_describe_the_business() {
    let shop = Shop::start(&[("GET business", 200, business())]).await;
    let typed = [
        ("tax_number", "DE123456789"),
        ("address", "1 Shop Road\nBerlin"),
        ("time_zone", "Asia/Tokyo"),
    ];
    let saved = shop
        .submit("/settings/business", "/do/business", &typed)
        .await;
    assert_eq!(saved.location(), "/settings/business?done=saved", "{saved}");
    let got = shop.got("PATCH business").unwrap();
    assert_eq!(got["name"], "Lamps Ltd");
    assert_eq!(got["address"], "1 Shop Road\nBerlin");
    assert_eq!(got["time_zone"], "Asia/Tokyo");
}

#[tokio::test]
async fn the_tax_adviser_gets_a_month() {
    let money = |amount: i64| json!({"amount": amount, "currency": "EUR"});
    let sums = json!([{"invoices": 12, "credit_notes": 1, "total": money(123_400), "tax": money(19_703), "refunds": money(2_000)}]);
    let month = json!({"month": "2026-11", "time_zone": "Europe/Berlin", "sums": sums});
    let answers = [
        ("GET accounting", 200, month),
        ("GET accounting/table", 200, json!("table")),
        (
            "GET accounting/invoices",
            400,
            json!({"detail": "print one day at a time"}),
        ),
    ];
    let shop = Shop::start(&answers).await;
    let page = shop.open("/accounting?month=2026-11").await;
    for part in [
        "€1,234.00",
        "€197.03",
        "/accounting.csv?month=2026-11",
        "/accounting.pdf?month=2026-11",
    ] {
        page.has(part);
    }
    assert_eq!(
        shop.open("/accounting.csv?month=2026-11").await.text,
        "\"table\""
    );
    let refused = shop.see("/accounting.pdf?month=2026-11").await;
    assert_eq!(refused.status, 400);
    refused.has("Print one day at a time");
}

#[tokio::test]
async fn sales_have_a_period_of_any_length() {
    let week = json!([{"hour": "2026-12-20T23:00:00Z", "orders": 7, "total": {"amount": 70_000, "currency": "EUR"}, "refunds": {"amount": 500, "currency": "EUR"}}]);
    let product = json!([{"sku": "LAMP", "title": "Lamp", "units": 3, "total": {"amount": 6_000, "currency": "EUR"}}]);
    let country = json!([{"country": "AT", "orders": 2, "refunds": {"amount": 0, "currency": "EUR"},
        "total": {"amount": 4_000, "currency": "EUR"}, "before": {"amount": 3_000, "currency": "EUR"}}]);
    let answers = [
        ("GET sales", 200, week),
        ("GET sales/products", 200, product),
        ("GET sales/countries", 200, country),
        ("GET business", 200, business()),
    ];
    let shop = Shop::start(&answers).await;
    let page = shop
        .open("/sales?from=2020-01-01&to=2026-12-31&by=week")
        .await;
    for part in ["Dec 21, 2026", "€700.00", "€5.00", "LAMP", "€60.00"] {
        page.has(part);
    }
    for part in ["<svg viewBox", "Austria", "€30.00"] {
        page.has(part);
    }
    shop.open("/sales").await.has("Week from");
    let file = shop
        .open("/sales.csv?from=2026-12-01&to=2026-12-31&by=week")
        .await;
    for row in [
        "By,Name,Code,Orders,Units,Refunds,Sales,Sales before,Currency",
        "week,2026-12-21,,7,,5.00,700.00,,EUR",
        "product,Lamp,LAMP,,3,,60.00,,EUR",
        "country,Austria,AT,2,,0.00,40.00,30.00,EUR",
    ] {
        file.has(row);
    }
}

#[tokio::test]
async fn orders_are_compared_with_the_visits_of_their_period() {
    let euros = json!({"amount": 500, "currency": "EUR"});
    let day = |hour: &str, orders: u32| json!({"hour": hour, "orders": orders, "total": euros});
    let days = json!([
        day("2026-12-01T00:00:00Z", 20),
        day("2026-12-02T00:00:00Z", 10)
    ]);
    let visits = json!({"visits": 1_200, "filled_carts": 90, "home": 1, "list": 2, "product": 4_321, "cart": 4, "checkout": 5});
    let shop = Shop::start(&[
        ("GET sales", 200, days),
        ("GET sales/visits", 200, visits),
        ("GET sales/products", 200, json!([])),
        ("GET sales/countries", 200, json!([])),
    ])
    .await;
    let page = shop
        .open("/sales?from=2026-12-01&to=2026-12-02&by=day")
        .await;
    for part in [
        "1,200",
        "7.5% conversion rate",
        "2.5% conversion rate",
        "4,321",
        "an estimate",
    ] {
        page.has(part);
    }
}

#[tokio::test]
async fn the_sales_end_with_the_day_of_the_shop() {
    // At any time, one of these zones has another day than UTC.
    for name in ["Pacific/Kiritimati", "Pacific/Pago_Pago"] {
        let zone: texts::zone::Zone = name.parse().unwrap();
        let today = || {
            format!(
                "name=\"to\" value=\"{}\"",
                zone.local(time::OffsetDateTime::now_utc()).date()
            )
        };
        let lists = ["GET sales", "GET sales/products", "GET sales/countries"];
        let mut answers = lists.map(|list| (list, 200, json!([]))).to_vec();
        answers.push(("GET business", 200, json!({"zone": name})));
        let shop = Shop::start(&answers).await;
        let before = today();
        let html = shop.open("/sales").await.text;
        assert!(html.contains(&before) || html.contains(&today()), "{html}");
    }
}

#[tokio::test]
async fn a_large_month_is_printed_day_by_day() {
    let money = json!({"amount": 500, "currency": "EUR"});
    for (credit_notes, is_large) in [(0, false), (1, true)] {
        let sum = json!({"total": money, "refunds": money, "tax": money, "invoices": 5_000, "credit_notes": credit_notes});
        let month = json!({"month": "2026-11", "time_zone": "UTC", "sums": [sum]});
        let shop = Shop::start(&[("GET accounting", 200, month)]).await;
        let html = shop.open("/accounting").await.text;
        assert_eq!(html.contains("type=\"date\" name=\"month\""), is_large);
        assert_eq!(html.contains("/accounting.pdf?month="), !is_large);
    }
}
