//! The merchant's month in the dashboard of a running shop: invoices, sales, and the files for the
//! tax adviser.

use serde_json::json;
use test_support::eventually;
use texts::{spreadsheet, zone::Zone};
use time::OffsetDateTime;

use crate::{
    running::{Running, lamps},
    shop::Api,
    staff::Dashboard,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_paid_order_is_in_the_month_of_the_tax_adviser() {
    let running = Running::exclusive().await;
    running.sell(&lamps("month")).await;
    let api = Api::new(&running);
    let shopper = api.register().await;
    shopper.add("CALM-month", 2).await.expect(200);
    let bought = shopper.checkout(json!({})).key("month");
    let bought = bought.header("accept-language", "de").await;
    let order = bought.json();
    let id = order["id"].as_str().unwrap();
    let number = order["number"].as_str().unwrap();

    let dashboard = Dashboard::open(&running).await;
    let business = dashboard.page("/settings/business").await;
    assert!(business.contains("(Europe/Berlin)"), "{business}");
    let today = spreadsheet::day(
        "Europe/Berlin"
            .parse::<Zone>()
            .unwrap()
            .local(OffsetDateTime::now_utc()),
    );
    let table = format!("/accounting.csv?month={}", &today[..7]);
    assert!(
        !dashboard.page(&table).await.contains(number),
        "{number} is not paid"
    );

    let page = format!("/orders/{id}");
    dashboard.submit(&page, "pay", &[]).await;
    let row = eventually("the invoice in the table", async || {
        let table = dashboard.page(&table).await;
        let row = table.lines().find(|row| row.contains(number));
        row.map(str::to_owned)
    })
    .await;
    assert!(row.contains("Invoice,INV-"), "{row}");
    assert!(row.contains(",DE,19%,"), "{row}");
    let invoice = format!("/admin/v1{page}/documents/invoice");
    let invoice = dashboard.page(&invoice).await;
    assert!(invoice.contains("<h1>Rechnung</h1>"), "{invoice}");
    let pdf = dashboard
        .page(&format!("/accounting.pdf?month={today}"))
        .await;
    assert!(pdf.starts_with("%PDF-"));
    let accounting = dashboard
        .page(&format!("/accounting?month={}", &today[..7]))
        .await;
    assert!(
        accounting.contains("Export for your accountant"),
        "{accounting}"
    );
    // The page lists the 20 best sellers, and other tests sell more than this one.
    let sales = dashboard.page("/sales.csv").await;
    assert!(sales.contains("CALM-month"), "{sales}");
}
