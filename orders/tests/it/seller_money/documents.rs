//! Invoices in the names of sellers, those for the commission, and the yearly report.

use serde_json::{Value, json};
use test_support::{Client, eventually};
use time::{Duration, OffsetDateTime};
use uuid::Uuid;

use super::books::{Books, CUP, OIL, OWNER, VASE, euros, month_of};
use crate::requests::{ask_quote, each, edit, enter_code};

/// The numbers of the documents on a page, and those that they correct.
fn numbers(page: &str) -> Vec<&str> {
    let values = page
        .split("<dd>")
        .skip(1)
        .map(|rest| rest.split('<').next().unwrap());
    values
        .filter(|value| value.contains("INV-0") || value.contains("CN-00000"))
        .collect()
}

/// Waits while the document is in the queue.
pub(super) async fn document(books: &Books, who: &str, order: &str, name: &str) -> (u16, String) {
    let path = format!("orders/{order}/documents/{name}");
    eventually("the document", async || {
        let page = books.staff(who).get(&path).await;
        (page.status != 503).then_some((page.status, page.text))
    })
    .await
}

/// What the shopper of an order gets who asks for its data.
async fn customer_data(books: &Books, order: &str) -> Value {
    let running = &books.shop.running;
    let mut sql = running.sql().await;
    let shopper = sqlx::query_scalar::<_, Uuid>(
        "select shopper_id from shop_order where id = $1::text::uuid",
    );
    let shopper = shopper.bind(order).fetch_one(&mut sql).await.unwrap();
    let path = format!("/internal/v1/customer-data/{shopper}");
    Client::new(books.orders.http).read(&path).await
}

#[tokio::test(flavor = "multi_thread")]
async fn each_seller_invoices_its_part_and_the_shop_counts_only_its_own() {
    let books = Books::open().await;
    let order = books.buy(&[(VASE, 1), (OIL, 1), (CUP, 2)]).await;
    let (status, problem) = document(&books, "potter", &order, "invoice").await;
    assert_eq!(status, 409);
    assert!(
        problem.contains("The Potter has entered a tax number"),
        "{problem}"
    );
    assert_eq!(books.money_of("potter").await["waiting_documents"], 1);
    let (_, all) = document(&books, OWNER, &order, "invoice").await;
    assert_eq!(numbers(&all), ["INV-000001", "OILMILL-INV-000001"]);
    assert!(all.contains("follow later: The Potter"), "{all}");
    let (_, own) = document(&books, "oilmill", &order, "invoice").await;
    for part in [
        "Oil Mill",
        "DE111111111",
        "€50.00",
        "€7.98",
        "Issued on behalf of the seller by",
    ] {
        assert!(own.contains(part), "{part}: {own}");
    }
    assert!(!own.contains("vase") && !own.contains("Potter"), "{own}");

    // The shop has no part in this order, and uses no number for it.
    let shopper = books.shopper(&[(OIL, 1), (CUP, 1)]).await;
    let second = books.check_out(&shopper).await;
    document(&books, OWNER, &second, "invoice").await;
    edit(
        &books.catalog(OWNER),
        "sellers/potter",
        json!({"details": {"tax_number": "DE222222222"}}),
    )
    .await
    .expect(200);
    books.orders.run_job("seller-documents").await;
    let page = eventually("the potter's invoice", async || {
        let page = shopper.get(&format!("/v1/orders/{second}/invoice"));
        Some(page.try_send().await.ok()?.text).filter(|page| page.contains("DE222222222"))
    })
    .await;
    assert_eq!(numbers(&page), ["OILMILL-INV-000002", "POTTER-INV-000002"]);
    let (status, pdf) = document(&books, OWNER, &second, "invoice.pdf").await;
    assert_eq!(status, 200);
    assert!(pdf.starts_with("%PDF"));
    let data = customer_data(&books, &second).await;
    assert_eq!(each(&data["documents"], "/number"), json!([2, 2]));

    books.ship("oilmill", &second).await;
    books.take_back(&second, OIL).await;
    let (_, note) = document(&books, "oilmill", &second, "credit-note-1").await;
    assert_eq!(numbers(&note), ["OILMILL-CN-000001", "OILMILL-INV-000002"]);
    assert!(
        note.contains("€50.00"),
        "the delivery goes back too: {note}"
    );
    assert_eq!(
        document(&books, "potter", &second, "credit-note-1").await.0,
        404
    );
    let vase = books.buy(&[(VASE, 1)]).await;
    assert_eq!(document(&books, "potter", &vase, "invoice").await.0, 404);
    assert_eq!(
        numbers(&document(&books, OWNER, &vase, "invoice").await.1),
        ["INV-000002"]
    );

    let month = month_of(OffsetDateTime::now_utc());
    let sums = &books.owner.read(&format!("accounting?month={month}")).await["sums"][0];
    assert_eq!(sums["total"], euros(12_000));
    assert_eq!(sums["tax"], euros(1_916));
    assert_eq!(sums["credit_notes"], 0);
    let sales = books
        .oilmill
        .get(&format!("balances/oilmill/statements/{month}/sales"))
        .await
        .text;
    assert_eq!(sales.lines().count(), 4, "{sales}");
    assert!(
        sales.contains(",-42.02,-7.98,-50.00,EUR,OILMILL-INV-000002"),
        "{sales}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn open_invoices_name_the_buyer_and_ask_for_what_a_gift_card_left() {
    let books = Books::open().await;
    let ways = json!({"invoice": {"is_on": true, "text": "Pay to DE02", "days": 14}});
    books
        .change("markets/default", json!({"ways_to_pay": ways}))
        .await;
    let card = books
        .owner
        .command("gift-cards", json!({"balance": euros(7_500)}))
        .await;
    books
        .owner
        .command("gift-cards", json!({"balance": euros(1_000)}))
        .await;
    let owed = async || books.owner.read("gift-card-totals").await;
    assert_eq!(
        owed().await,
        json!({"balances": [euros(8_500)], "is_complete": true})
    );
    let shopper = books.shopper(&[(VASE, 1), (OIL, 1)]).await;
    let quote = eventually("the gift card and the way to pay", async || {
        enter_code(&shopper, &card["code"]).await;
        let wanted = json!({"delivery_address": {"country": "DE"}, "way_to_pay": "invoice"});
        let quote = ask_quote(&shopper, &wanted).await.json();
        (quote["to_pay"] == euros(3_500)).then_some(quote)
    })
    .await;
    let accepted = json!({"quote_id": quote["quote_id"], "billing": {"company": "Ada Ltd"}});
    let order = shopper.checkout(accepted).await.expect(201).json();
    assert_eq!(owed().await["balances"], json!([euros(1_000)]));
    let order = order["id"].as_str().unwrap();
    books.ship("oilmill", order).await;
    let (_, all) = document(&books, OWNER, order, "invoice").await;
    let (own, of_seller) = all.split_once("<hr").unwrap();
    for (page, by_card, rest, is_open) in [(own, "60", "0", false), (of_seller, "15", "35", true)] {
        for part in [
            format!("Paid by gift card</th><td>€{by_card}.00"),
            format!("Remaining amount</th><td>€{rest}.00"),
            "<address>Ada Ltd<br>Ada<br>1 Main St".to_owned(),
        ] {
            assert!(page.contains(&part), "{part}: {page}");
        }
        assert_eq!(page.contains("Pay to DE02"), is_open, "{page}");
        assert_eq!(page.contains("Due on"), is_open, "{page}");
    }

    books.take_back(order, OIL).await;
    document(&books, OWNER, order, "credit-note-1").await;
    let link = format!("/v1/orders/{order}/invoice");
    let page = shopper.get(&link).await.text;
    let expected = [
        "INV-000001",
        "OILMILL-INV-000001",
        "OILMILL-CN-000001",
        "OILMILL-INV-000001",
    ];
    assert_eq!(numbers(&page), expected);
    assert!(page.contains("Invoice date"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_shop_invoices_its_commission_and_reports_the_income() {
    let books = Books::open().await;
    books.buy(&[(OIL, 1), (CUP, 1)]).await;
    books.buy(&[(OIL, 1)]).await;
    books.wait_days(40).await;
    let month = month_of(OffsetDateTime::now_utc() - Duration::days(40));
    let path = format!("balances/oilmill/statements/{month}");
    books.orders.run_job("commissions").await;
    let sums = eventually("the invoice", async || {
        let sums = books.oilmill.read(&path).await["sums"][0].clone();
        sums["invoice"].is_string().then_some(sums)
    })
    .await;
    assert_eq!(sums["invoice"], "INV-000001");
    assert_eq!(sums["commission"], euros(-1_000));
    let invoice = format!("{path}/invoice?currency=EUR");
    assert!(books.oilmill.get(&invoice).await.text.starts_with("%PDF"));
    books.potter.get(&invoice).await.expect(404);
    let without_tax_number = format!("balances/potter/statements/{month}/invoice?currency=EUR");
    books.potter.get(&without_tax_number).await.expect(404);
    let table = books
        .owner
        .get(&format!("accounting/table?month={month}"))
        .await
        .text;
    assert!(
        table.contains("Commission oilmill,Oil Mill,DE,19%,10.00,1.90,11.90,EUR"),
        "{table}"
    );
    assert_eq!(table.lines().count(), 2, "{table}");

    let (year, number) = month.split_once('-').unwrap();
    let report = books
        .owner
        .get(&format!("seller-income?year={year}"))
        .await
        .text;
    let mut quarters = ["0.00,0.00,0"; 4];
    quarters[(number.parse::<usize>().unwrap() - 1) / 3] = "88.10,11.90,2";
    let lines: Vec<&str> = report.lines().collect();
    let facts = "oilmill,Oil Mill,\"Mill Lane 1, 10115 Berlin\",DE,DE111111111,HRB 1,,,,no,,EUR";
    assert_eq!(lines[1], format!("{facts},{}", quarters.join(",")));
    assert!(lines[2].contains(",no,tax number,EUR,"), "{report}");
    books
        .oilmill
        .get(&format!("seller-income?year={year}"))
        .await
        .expect(403);
    books.owner.get("seller-income?year=26").await.expect(400);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_seller_cannot_look_up_the_tracking_numbers_of_others() {
    let books = Books::open().await;
    let shopper = books.shopper(&[]).await;
    for (lines, expected) in [
        (&[(OIL, 1)][..], json!("JD01")),
        (&[(OIL, 1), (CUP, 1)], Value::Null),
    ] {
        let path = format!("orders/{}", books.buy(lines).await);
        books
            .owner
            .command(&format!("{path}/allocate"), json!({}))
            .await;
        let parcel = json!({"carrier": "DHL", "tracking": "JD01"});
        let shipped = books.oilmill.command(&format!("{path}/ship"), parcel).await;
        let known = json!({"number": shipped["order"]["number"], "postal_code": "10115"});
        let found = shopper.post("/v1/orders/find", &known).await.json();
        assert_eq!(
            each(&found["tracked"]["parcels"], "/tracking"),
            json!([expected])
        );
    }
}
