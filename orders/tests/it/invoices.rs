//! Invoices and credit notes, the month for the tax adviser, and sales.

use futures_util::future::join_all;
use reqwest::Method;
use serde_json::{Value, json};
use sqlx::Executor;
use test_support::{Client, ServiceProcess, Shopper, Staff, eventually, until};

use super::{
    requests::{act, add_setting, ask_quote, edit},
    running::{Running, as_owner, new_guest},
};

/// Brings paid orders without invoices into the queue.
const NUMBER_PAID_ORDERS: &str = include_str!("../../migrations/0019_number_paid_orders.sql");

/// A shop with lamps, and a colleague who may do everything.
struct Shop {
    running: Running,
    orders: ServiceProcess,
    shopper: Shopper,
    staff: Staff,
}

impl Shop {
    async fn open() -> Self {
        Self::open_with(&["--seller", "Lamps Ltd\n1 Shop Road"]).await
    }

    async fn open_with(flags: &[&str]) -> Self {
        let running = Running::start().await;
        let orders = running.orders(None, flags).await;
        running.receive("LAMP", "eu-1", 50).await;
        Self {
            shopper: new_guest(&orders),
            staff: as_owner(&orders),
            running,
            orders,
        }
    }

    /// Returns the status and the text of a document.
    async fn document(&self, order: &str, name: &str) -> (u16, String) {
        let path = format!("orders/{order}/documents/{name}");
        let page = self.staff.get(&path).await;
        (page.status, page.text)
    }

    async fn number(&self, order: &str, name: &str) -> String {
        let (status, page) = self.document(order, name).await;
        assert_eq!(status, 200, "{page}");
        number(&page)
    }

    async fn pay(&self, order: &str) {
        act(&self.staff, order, "pay", json!({})).await.expect(200);
    }

    async fn refund_lamp(&self, order: &str) {
        let lamp = json!({"lines": [{"sku": "LAMP", "quantity": 1}]});
        act(&self.staff, order, "refund", lamp)
            .key("refund")
            .await
            .expect(200);
    }
}

fn number(page: &str) -> String {
    let (_, rest) = page.split_once("</dt><dd>").unwrap();
    rest.split_once('<').unwrap().0.to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_keeps_the_brand_that_the_shop_had_when_it_was_issued() {
    let shop = Shop::open_with(&["--shop-name", "Bean There"]).await;
    let sell = async || {
        let order = shop.shopper.buy(&[("LAMP", 1)]).await;
        shop.pay(&order).await;
        let (status, page) = shop.document(&order, "invoice").await;
        assert_eq!(status, 200, "{page}");
        (order, page)
    };
    let (first, before) = sell().await;
    assert!(before.contains("<address>Bean There<br>"), "{before}");

    let catalog = &shop.running.merchant;
    let brand = json!({"name": "Roast", "color": "#a03020"});
    catalog.patch("shop", brand).if_match(0).await.expect(200);
    let logo: &[u8] = include_bytes!("../../../deploy/contract/picture.png");
    let upload = catalog.request(Method::POST, "shop/images/logo");
    let logo = upload.body(logo).await.json();
    let (order, page) = eventually("the logo", async || {
        // The shop has few lamps.
        tokio::time::sleep(std::time::Duration::from_millis(500)).await;
        Some(sell().await).filter(|(_, page)| page.contains(logo["src"].as_str().unwrap()))
    })
    .await;
    assert!(page.contains("<address>Roast<br>"), "{page}");
    assert!(page.contains("solid #a03020"), "{page}");
    let has_image = |(_, pdf): (u16, String)| pdf.replace(' ', "").contains("/Subtype/Image");
    assert!(has_image(shop.document(&order, "invoice.pdf").await));
    assert!(!has_image(shop.document(&first, "invoice.pdf").await));
    assert_eq!(shop.document(&first, "invoice").await.1, before);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_gets_its_number_when_the_money_arrives() {
    let shop = Shop::open().await;
    let mut ids = Vec::new();
    for _ in 0..5 {
        ids.push(shop.shopper.buy(&[("LAMP", 2)]).await);
    }
    // To look at a document, or to ask for one that does not exist, uses up no number.
    for name in ["invoice", "credit-note-9", "invoice.pdf"] {
        let (status, _) = shop.document(&ids[0], name).await;
        assert_eq!(status, if name == "credit-note-9" { 404 } else { 409 });
    }
    shop.pay(&ids[1]).await;
    assert_eq!(shop.number(&ids[1], "invoice").await, "INV-000001");
    shop.pay(&ids[0]).await;
    // Each invoice twice at the same time.
    let both = [&ids[0], &ids[1], &ids[0], &ids[1]].map(|id| shop.number(id, "invoice"));
    let numbers = join_all(both).await;
    assert_eq!(
        numbers,
        ["INV-000002", "INV-000001", "INV-000002", "INV-000001"]
    );
    // A purchase on invoice: the first parcel leaves before the money comes.
    let parcel = json!({"carrier": "DHL"});
    act(&shop.staff, &ids[2], "ship", parcel)
        .key("p")
        .await
        .expect(200);
    assert_eq!(shop.number(&ids[2], "invoice").await, "INV-000003");
    shop.pay(&ids[2]).await;

    shop.refund_lamp(&ids[0]).await;
    let (_, note) = shop.document(&ids[0], "credit-note-1").await;
    assert_eq!(number(&note), "CN-000001");
    for part in ["INV-000002", "<td>19%</td><td>$16.80</td><td>$3.20</td>"] {
        assert!(note.contains(part), "{part}: {note}");
    }
    act(&shop.staff, &ids[3], "cancel", json!({}))
        .await
        .expect(200);
    assert_eq!(shop.document(&ids[3], "invoice").await.0, 409);
    assert_eq!(shop.document(&ids[3], "credit-note-1").await.0, 409);
    shop.pay(&ids[4]).await;
    assert_eq!(shop.number(&ids[4], "invoice").await, "INV-000004");

    // A parcel that leaves while the invoice gets its number can bring the invoice into the queue
    // again.
    let again = "insert into document_due (order_id, kind, version, taxed_at)
                 select order_id, kind, version, now() + interval '1 day' from document";
    shop.running.execute(again).await;
    shop.running.until_count("document_due", 0).await;
    let moved = shop.running.count("document where taxed_at > now()").await;
    assert_eq!(moved, 0, "an invoice never changes");

    let stranger = new_guest(&shop.orders);
    let path = format!("/v1/orders/{}/invoice", ids[0]);
    assert_eq!(stranger.get(&path).await.json()["status"], 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_that_postgresql_refuses_keeps_no_other_waiting() {
    let shop = Shop::open().await;
    let refused = shop.shopper.buy(&[("LAMP", 3)]).await;
    let other = shop.shopper.buy(&[("LAMP", 1)]).await;
    let rule = "alter table document add check (total is distinct from 6000)";
    shop.running.execute(rule).await;
    shop.pay(&refused).await;
    shop.pay(&other).await;
    until("the other invoice", async || {
        shop.document(&other, "invoice").await.0 == 200
    })
    .await;
    assert_eq!(shop.number(&other, "invoice").await, "INV-000001");
    assert_eq!(shop.document(&refused, "invoice").await.0, 503);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_that_is_not_paid_says_how_to_pay() {
    let shop = Shop::open().await;
    let ways = json!({"invoice": {"is_on": true, "text": "Within 14 days.\nIBAN DE02 1203 <b>", "fee": 119}});
    let market = json!({"id": "dollar", "currency": "USD", "countries": ["DE"], "default_country": "DE",
        "language": "en", "tax_included": true, "ways_to_pay": ways});
    add_setting(&shop.orders, "markets", &market).await;
    shop.shopper.fill(&[("LAMP", 1)]).await;
    let wanted = json!({"delivery_address": {"country": "DE"}, "way_to_pay": "invoice"});
    let quote = eventually("the purchase on invoice", async || {
        let (status, quote) = ask_quote(&shop.shopper, &wanted).await.parts();
        (status == 200).then_some(quote)
    })
    .await;
    let accepted = json!({"quote_id": quote["quote_id"]});
    let order = shop.shopper.checkout(accepted).await.expect(201).json();
    let id = order["id"].as_str().unwrap();
    assert_eq!(shop.document(id, "invoice").await.0, 409);
    let parcel = json!({"carrier": "DHL"});
    act(&shop.staff, id, "ship", parcel)
        .key("p")
        .await
        .expect(200);
    let (status, page) = shop.document(id, "invoice").await;
    assert_eq!(status, 200, "{page}");
    for part in [
        "<td>Fee for the way to pay</td>",
        "<h2>Payment</h2><p>Within 14 days.<br>IBAN DE02 1203 &#60;b&#62;<br></p>",
    ] {
        assert!(page.contains(part), "{part}: {page}");
    }
    assert!(!page.contains("Paid on"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_has_the_language_of_the_purchase_and_the_seller_of_the_settings() {
    let shop = Shop::open().await;
    assert_eq!(shop.staff.read("business").await["name"], "Lamps Ltd");
    assert_eq!(shop.staff.read("business").await["zone"], "Europe/Berlin");
    let business = json!({
        "name": "Lampen GmbH", "address": "Hauptstr. 1\n10115 Berlin", "tax_number": "DE123456789", "contact": "hallo@example.org",
        "time_zone": "Pacific/Kiritimati",
    });
    edit(&shop.staff, "business", business).await.expect(200);
    let wrong = shop
        .staff
        .patch("business", json!({"time_zone": "Berlin"}))
        .if_match(1);
    let problem = wrong.await.expect(400).json();
    assert_eq!(problem["invalid_params"][0]["name"], "time_zone");
    let late = shop
        .staff
        .patch("business", json!({"name": "Other"}))
        .if_match(0);
    late.await.expect(412).json();

    shop.shopper.fill(&[("LAMP", 2)]).await;
    let bought = shop
        .shopper
        .checkout(json!({}))
        .key("german")
        .header("accept-language", "de-AT,de;q=0.9");
    let order = bought.await.expect(201).json();
    let id = order["id"].as_str().unwrap();
    shop.pay(id).await;
    let (status, page) = shop.document(id, "invoice").await;
    assert_eq!(status, 200, "{page}");
    let zone: texts::zone::Zone = "Pacific/Kiritimati".parse().unwrap();
    let today = texts::Formats::of("de-AT").day(zone.local(time::OffsetDateTime::now_utc()));
    for part in [
        "lang=\"de-AT\"",
        "<h1>Rechnung</h1>",
        "Lampen GmbH<br>Hauptstr. 1<br>10115 Berlin<br>hallo@example.org<br>Steuernummer: DE123456789<br>",
        "10115 Berlin<br>Deutschland<br>",
        "Einzelpreis netto",
        // Two lamps for 20.00 with 19 % tax.
        "16,805",
        "33,61",
        &format!("<dd>{today}</dd>"),
    ] {
        assert!(page.contains(part), "{part}: {page}");
    }
    let (_, pdf) = shop.document(id, "invoice.pdf").await;
    assert!(pdf.starts_with("%PDF-"));
    let own = format!("/v1/orders/{id}/invoice?format=pdf");
    let own = shop.shopper.get(&own).await;
    assert_eq!(own.header("content-type"), "application/pdf");
}

fn billing() -> Value {
    let address = json!({"name": "Accounts <b>", "line1": "5 Tower Road", "city": "Hamburg", "postal_code": "20095", "country": "DE"});
    json!({"address": address, "company": "Ada & Co", "vat_number": "DE987654321"})
}

#[tokio::test(flavor = "multi_thread")]
async fn documents_name_the_billed_company_and_erasure_spares_only_them() {
    let shop = Shop::open().await;
    let buy = async |billing: Value| {
        let cart = shop.shopper.cart().await["id"].clone();
        shop.shopper
            .checkout(json!({"cart_id": cart, "billing": billing}))
            .await
            .parts()
    };
    shop.shopper.fill(&[("LAMP", 2)]).await;
    let mut wrong = billing();
    wrong["address"]["city"] = json!(" ");
    wrong["company"] = json!("A".repeat(121));
    wrong["vat_number"] = json!("none");
    let (status, problem) = buy(wrong).await;
    assert_eq!(status, 400, "{problem}");
    let fields = problem["invalid_params"].as_array().unwrap();
    let fields: Vec<_> = fields.iter().map(|field| &field["name"]).collect();
    assert_eq!(
        fields,
        [
            "billing.address.city",
            "billing.company",
            "billing.vat_number"
        ]
    );

    let mut typed = billing();
    typed["vat_number"] = json!("de 987.654.321");
    let (status, order) = buy(typed).await;
    assert_eq!(status, 201, "{order}");
    assert_eq!(order["billing"], billing());
    let id = order["id"].as_str().unwrap();
    let listed = shop.shopper.read("/v1/orders").await;
    assert_eq!(listed["items"][0]["billing"], billing());
    shop.pay(id).await;
    shop.number(id, "invoice").await;
    let earlier = "update document set issued_at = '2026-03-02 12:00Z'";
    shop.running.execute(earlier).await;
    shop.refund_lamp(id).await;
    shop.number(id, "credit-note-1").await;
    let link = format!("/v1/orders/{id}/invoice");
    let page = shop.shopper.get(&link).await.text;
    let buyer = "<address>Ada &#38; Co<br>Accounts &#60;b&#62;<br>5 Tower Road<br>20095 Hamburg<br>Germany<br>VAT number: DE987654321<br>";
    for (part, times) in [
        (buyer, 2),
        (
            "<dt>Delivery address</dt><dd>Ada, 1 Main St, 10115 Berlin, Germany</dd>",
            2,
        ),
        ("<dd>CN-000001</dd>", 1),
        ("<dt>Invoice date</dt><dd>Mar 2, 2026</dd>", 1),
        ("Export", 0),
    ] {
        assert_eq!(page.matches(part).count(), times, "{part}: {page}");
    }

    shop.shopper.fill(&[("LAMP", 1)]).await;
    let (_, unpaid) = buy(json!({"company": "Never Invoiced"})).await;
    for order in [id, unpaid["id"].as_str().unwrap()] {
        act(&shop.staff, order, "cancel", json!({}))
            .await
            .expect(200);
    }
    let shopper = shop.staff.read(&format!("orders/{id}")).await["shopper_id"].clone();
    let internal = Client::new(format!("{}/internal/v1", shop.orders.url()));
    let export = async || {
        let url = format!("/customer-data/{}", shopper.as_str().unwrap());
        internal.get(&url).await.json().to_string()
    };
    assert!(export().await.contains("Never Invoiced"));
    let erasure = json!({"shopper_id": shopper, "home": "eu"});
    internal.post("/erasures", erasure).await.expect_success();
    assert!(!export().await.contains("Never Invoiced"));
    assert_eq!(
        shop.staff.read(&format!("orders/{id}")).await["order"]["billing"],
        billing()
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_postcode_decides_about_the_tax_and_an_export_says_why_it_has_none() {
    let shop = Shop::open().await;
    for (country, region, postal_code, is_export) in [
        ("CH", None, "8001", true),
        ("ES", None, "38001", true),
        ("ES", Some("TF"), "28001", false),
    ] {
        shop.shopper.fill(&[("LAMP", 1)]).await;
        let to = json!({"name": "Ada", "line1": "1", "city": "Town", "region": region, "postal_code": postal_code, "country": country});
        let wanted = json!({"delivery_address": to});
        let quote = ask_quote(&shop.shopper, &wanted).await.json();
        assert_eq!(quote["tax"]["amount"] == 0, is_export, "{quote}");
        let accepted = json!({"delivery_address": to, "quote_id": quote["quote_id"]});
        let order = shop.shopper.checkout(accepted).await.expect(201).json();
        let id = order["id"].as_str().unwrap();
        shop.pay(id).await;
        let (_, page) = shop.document(id, "invoice").await;
        assert!(page.contains("INV-"), "{page}");
        assert_eq!(
            page.contains("exempt from VAT (Article 146"),
            is_export,
            "{page}"
        );
    }
    // The region alone brings no price without tax to the checkout.
    shop.shopper.fill(&[("LAMP", 1)]).await;
    let wanted = json!({"delivery_address": {"country": "ES", "region": "TF"}});
    let quote = ask_quote(&shop.shopper, &wanted).await.json();
    let madrid = json!({"name": "Ada", "line1": "1", "city": "Madrid", "region": "TF", "postal_code": "28001", "country": "ES"});
    let accepted = json!({"delivery_address": madrid, "quote_id": quote["quote_id"]});
    let refused = shop.shopper.checkout(accepted).await.expect(409).json();
    assert_eq!(refused["quote"]["tax"]["amount"], 347);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_table_corrects_the_quarter_of_an_old_invoice() {
    let shop = Shop::open().await;
    shop.shopper.fill(&[("LAMP", 2)]).await;
    let paris = json!({"name": "Ada", "line1": "1", "city": "Paris", "postal_code": "75001", "country": "FR"});
    let wanted = json!({"delivery_address": paris, "billing": {"company": "Lampes SA"}});
    let order = shop.shopper.checkout(wanted).key("k").await.json();
    let id = order["id"].as_str().unwrap();
    shop.pay(id).await;
    shop.refund_lamp(id).await;
    shop.number(id, "credit-note-1").await;
    let dated = "update document set taxed_at = case kind when 'invoice' then '2026-03-02 12:00Z' else '2026-07-02 12:00Z' end::timestamptz";
    shop.running.execute(dated).await;
    let table = shop.staff.get("accounting/table?month=2026-07");
    let table = table.await.text;
    assert!(table.contains(",Lampes SA,FR,"), "{table}");
    let correction = ",Correction for the one-stop shop,,,,,FR,20%,-16.66,-3.34,-20.00,USD,2026-Q1";
    assert_eq!(table.lines().last(), Some(correction), "{table}");
    assert!(!table.contains("Sum for"), "{table}");
}

#[tokio::test(flavor = "multi_thread")]
async fn paid_orders_of_a_released_shop_get_the_next_numbers() {
    let shop = Shop::open().await;
    let mut ids = Vec::new();
    for _ in 0..4 {
        ids.push(shop.shopper.buy(&[("LAMP", 2)]).await);
    }
    for nth in [2, 0, 3] {
        shop.pay(&ids[nth]).await;
    }
    shop.refund_lamp(&ids[2]).await;
    shop.number(&ids[2], "credit-note-1").await;
    shop.number(&ids[3], "invoice").await;
    // The job may still be preparing the documents that the requests have issued.
    shop.orders.run_job("documents").await;
    // As a release left it: somebody has looked at one invoice.
    let mut sql = shop.running.sql().await;
    let released = format!(
        "delete from document;
         update document_number set last = 0 where kind = 'credit_note';
         update document_number set last = 7 where kind = 'invoice';
         insert into document (kind, number, order_id, version, seller, address)
         select 'invoice', 7, id, 1, 'Lamps Ltd', delivery_address from shop_order where id = '{}';",
        ids[0]
    );
    for times in 1..=2 {
        if times == 1 {
            sql.execute(sqlx::AssertSqlSafe(released.clone()))
                .await
                .unwrap();
        }
        sql.execute(NUMBER_PAID_ORDERS).await.unwrap();
        for (nth, number) in [(2, "INV-000008"), (0, "INV-000007"), (3, "INV-000009")] {
            assert_eq!(shop.number(&ids[nth], "invoice").await, number);
        }
        assert_eq!(shop.number(&ids[2], "credit-note-1").await, "CN-000001");
    }
    assert_eq!(shop.document(&ids[1], "invoice").await.0, 409);
    let completed = eventually("the content of the old invoice", async || {
        sqlx::query_scalar::<_, i64>(
            "select total from document where number = 7 and total is not null",
        )
        .fetch_optional(&mut shop.running.sql().await)
        .await
        .unwrap()
    });
    assert_eq!(completed.await, 4_000);
}

#[tokio::test(flavor = "multi_thread")]
async fn old_invoices_get_their_numbers_before_their_content() {
    let shop = Shop::open().await;
    let mut ids = Vec::new();
    for _ in 0..3 {
        ids.push(shop.shopper.buy(&[("LAMP", 1)]).await);
    }
    for nth in [2, 0, 1] {
        shop.pay(&ids[nth]).await;
        shop.number(&ids[nth], "invoice").await;
    }
    shop.orders.run_job("documents").await;
    // Older paid orders have no invoices. Nobody can read them for a moment.
    let mut sql = shop.running.sql().await;
    let released = "update order_transition set at = at - interval '30 days';
         alter table order_item rename to order_item_elsewhere;
         delete from document;
         update document_number set last = 0;";
    sql.execute(released).await.unwrap();
    sql.execute(NUMBER_PAID_ORDERS).await.unwrap();
    let numbered = eventually("the numbers", async || {
        let orders = "select order_id::text from document where content is null order by number";
        let orders: Vec<String> = sqlx::query_scalar(orders)
            .fetch_all(&mut shop.running.sql().await)
            .await
            .unwrap();
        (orders.len() == 3).then_some(orders)
    })
    .await;
    assert_eq!(numbered, [&ids[2], &ids[0], &ids[1]].map(String::clone));

    let readable = "alter table order_item_elsewhere rename to order_item";
    sql.execute(readable).await.unwrap();
    shop.running
        .until_count("document where total = 2000", 3)
        .await;
    assert_eq!(shop.number(&ids[2], "invoice").await, "INV-000001");
}

#[tokio::test(flavor = "multi_thread")]
async fn sales_and_the_month_have_what_was_paid_minus_refunds() {
    let shop = Shop::open().await;
    let paid = shop.shopper.buy(&[("LAMP", 2)]).await;
    let unpaid = shop.shopper.buy(&[("LAMP", 1)]).await;
    shop.pay(&paid).await;
    shop.number(&paid, "invoice").await;
    let total = async || {
        let sales = shop.staff.read("sales?from=2020-01-01&to=2100-01-01").await;
        sales[0]["total"]["amount"].clone()
    };
    assert_eq!(total().await, 4_000, "{unpaid} is not paid");
    shop.refund_lamp(&paid).await;
    shop.number(&paid, "credit-note-1").await;
    assert_eq!(total().await, 2_000);
    let sold = shop
        .staff
        .read("sales/products?from=2020-01-01&to=2100-01-01")
        .await;
    assert_eq!(sold[0]["sku"], "LAMP");
    assert_eq!(sold[0]["units"], 1);
    assert_eq!(sold[0]["total"]["amount"], 2_000);
    assert_eq!(sold.as_array().unwrap().len(), 1, "{sold}");
    let earlier = shop
        .staff
        .read("sales/products?from=2020-01-01&to=2020-12-31");
    assert_eq!(earlier.await, json!([]));
    assert_eq!(sold[0]["before"], Value::Null);
    let countries = shop
        .staff
        .read("sales/countries?from=2020-01-01&to=2100-01-01")
        .await;
    assert_eq!(countries[0]["country"], "DE");
    assert_eq!(countries[0]["orders"], 1);
    assert_eq!(countries[0]["refunds"]["amount"], 2_000);
    assert_eq!(countries[0]["total"]["amount"], 2_000);
    // The same orders in the time before.
    let later = "from=2100-01-02&to=2100-02-01&before_from=2020-01-01&before_to=2100-01-01";
    for list in ["products", "countries"] {
        let sold = shop.staff.read(&format!("sales/{list}?{later}")).await;
        assert_eq!(sold[0]["total"]["amount"], 0, "{sold}");
        assert_eq!(sold[0]["before"]["amount"], 2_000, "{sold}");
    }

    let zone: texts::zone::Zone = "Europe/Berlin".parse().unwrap();
    let today = texts::spreadsheet::day(zone.local(time::OffsetDateTime::now_utc()));
    let month = &today[..7];
    let sums = shop.staff.read(&format!("accounting?month={month}")).await;
    assert_eq!(sums["time_zone"], "Europe/Berlin");
    assert_eq!(sums["sums"][0]["invoices"], 1);
    assert_eq!(sums["sums"][0]["credit_notes"], 1);
    assert_eq!(sums["sums"][0]["tax"]["amount"], 319);
    let table = format!("accounting/table?month={month}&language=de");
    let table = shop.staff.get(&table).await.text;
    for part in [
        "Invoice;INV-000001;",
        ";DE;19%;33,61;6,39;40,00;USD;",
        "Credit note;CN-000001;",
        ";DE;19%;-16,80;-3,20;-20,00;USD;INV-000001",
    ] {
        assert!(table.contains(part), "{part}: {table}");
    }
    for period in [month, &today] {
        let pdf = format!("accounting/invoices?month={period}");
        let pdf = shop.staff.get(&pdf).await;
        assert!(pdf.bytes.starts_with(b"%PDF-"), "{period}");
    }
    let wrong = shop.staff.get("accounting?month=December");
    wrong.await.expect(400).json();
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_leaves_out_what_was_cancelled_before_it() {
    let shop = Shop::open().await;
    shop.running.receive("MUG", "eu-1", 5).await;
    let id = shop.shopper.buy(&[("LAMP", 3), ("MUG", 1)]).await;
    let withdrawal = json!({"lines": [{"sku": "LAMP", "quantity": 1}, {"sku": "MUG", "quantity": 1}],
        "name": "Ada", "contact": {"email": "ada@example.org"}});
    let path = format!("/v1/orders/{id}/withdrawals");
    shop.shopper.post(&path, &withdrawal).await.expect(200);
    shop.pay(&id).await;
    let (_, page) = shop.document(&id, "invoice").await;
    assert!(page.contains("$40.00"), "{page}");
    assert!(!page.contains("Mug"), "{page}");
    let (status, why) = shop.document(&id, "credit-note-1").await;
    assert_eq!(status, 409);
    assert!(why.contains("cancelled before the invoice"), "{why}");
    let sales = shop.staff.read("sales?from=2020-01-01&to=2100-01-01").await;
    assert_eq!(sales[0]["total"]["amount"], 4_000);
    // The credit note for the rest takes back exactly the invoice.
    act(&shop.staff, &id, "cancel", json!({})).await.expect(200);
    assert_eq!(shop.number(&id, "credit-note-2").await, "CN-000001");
    let sales = shop.staff.read("sales?from=2020-01-01&to=2100-01-01").await;
    assert_eq!(sales[0]["total"]["amount"], 0);
    let (_, note) = shop.document(&id, "credit-note-2").await;
    let taxes = "<td>19%</td><td>$33.61</td><td>$6.39</td>";
    assert!(page.contains(taxes), "{page}");
    assert!(note.contains(taxes), "{note}");
    let sold = shop
        .staff
        .read("sales/products?from=2020-01-01&to=2100-01-01");
    assert_eq!(sold.await[0]["units"], 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sold_gift_card_is_no_sale_until_it_pays() {
    let shop = Shop::open().await;
    shop.running.sell("CARD", "gift_card", 2_500, None).await;
    let id = shop.shopper.buy(&[("LAMP", 1), ("CARD", 1)]).await;
    shop.pay(&id).await;
    let (_, page) = shop.document(&id, "invoice").await;
    assert!(page.contains("$45.00"), "{page}");
    assert!(!page.contains("Shipped on"), "the lamp is here: {page}");
    let sales = shop.staff.read("sales?from=2020-01-01&to=2100-01-01").await;
    assert_eq!(sales[0]["total"]["amount"], 2_000);
    let zone: texts::zone::Zone = "Europe/Berlin".parse().unwrap();
    let today = texts::spreadsheet::day(zone.local(time::OffsetDateTime::now_utc()));
    let table = format!("accounting/table?month={}", &today[..7]);
    let table = shop.staff.get(&table).await.text;
    assert!(table.contains(",gift cards,25.00,0.00,25.00,"), "{table}");
    assert!(!table.contains(",0%,"), "{table}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invoice_has_the_address_layout_of_the_country_unless_it_was_issued_without() {
    let shop = Shop::open().await;
    let mut ids = Vec::new();
    for (country, region, postal_code, expected) in [
        ("US", "TX", "78701", "Town, TX 78701<br>United States"),
        ("DE", "", "10115", "10115 Town<br>Germany"),
        ("GB", "", "SW1A 1AA", "Town<br>SW1A 1AA<br>United Kingdom"),
        ("JP", "13", "105-0011", "Town, Tokyo<br>105-0011<br>Japan"),
    ] {
        shop.shopper.fill(&[("LAMP", 1)]).await;
        let bought = shop.shopper.checkout(json!({"delivery_address": {
            "name": "Ada", "line1": "1 Main St", "city": "Town", "region": region,
            "postal_code": postal_code, "country": country,
        }}));
        let order = bought.key(country).await.expect(201).json();
        let id = order["id"].as_str().unwrap();
        shop.pay(id).await;
        let (_, page) = shop.document(id, "invoice").await;
        let expected = format!("Ada<br>1 Main St<br>{expected}<br>");
        assert!(page.contains(&expected), "{expected}: {page}");
        ids.push(id.to_owned());
    }
    let released = "update document set content = content::jsonb - 'has_country_layout'";
    shop.running.execute(released).await;
    let (_, page) = shop.document(&ids[0], "invoice").await;
    assert!(page.contains("78701 Town<br>TX<br>United States"), "{page}");
}
