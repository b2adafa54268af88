//! A shop in Texas: registered states, local rates, receipts and the tax report.

use local_servers::{Postgres, free_port};
use reqwest::Method;
use serde_json::{Value, json};
use test_support::{Reply, ServiceProcess, Staff, eventually};

use super::{
    outage::stop,
    requests::{act, add_setting, ask_quote, edit},
    running::{Running, as_owner, guest_with},
};

const HEADER: &str = "State,ZipCode,TaxRegionName,EstimatedCombinedRate";

fn address(state: &str, zip: &str) -> Value {
    json!({"name": "Ada", "line1": "1 Main St", "city": "Town", "region": state, "postal_code": zip, "country": "US"})
}

fn parcel(state: &str, zip: &str, lines: &[(&str, u32)]) -> Value {
    let lines = lines.iter();
    let lines = lines.map(|(sku, quantity)| json!({"sku": sku, "quantity": quantity}));
    json!({"delivery_address": address(state, zip), "lines": lines.collect::<Vec<_>>(), "shipping_method": "standard"})
}

async fn register(orders: &ServiceProcess, region: &str, rates: Value) {
    let zone =
        json!({"id": format!("US-{region}"), "country": "US", "region": region, "rates": rates});
    add_setting(orders, "taxes", &zone).await;
}

async fn upload(staff: &Staff, state: &str, rows: &str) -> Reply {
    let request = staff.request(Method::PUT, &format!("local-tax-rates/{state}"));
    let request = request.header("content-type", "text/csv");
    request.body(format!("{HEADER}\n{rows}")).await
}

async fn price(staff: &Staff, mut order: Value) -> Reply {
    order["only_price"] = json!(true);
    staff.post("orders", order).new_key().await
}

async fn tax(staff: &Staff, order: Value) -> Value {
    price(staff, order).await.expect(200).json()["tax"]["amount"].clone()
}

async fn pay(staff: &Staff, order: &Value) -> String {
    let id = order["id"].as_str().unwrap();
    act(staff, id, "pay", json!({})).await.expect(200);
    id.to_owned()
}

async fn sell(staff: &Staff, order: Value) -> String {
    pay(staff, &staff.command("orders", order).await).await
}

async fn document(staff: &Staff, order: &str, name: &str) -> Reply {
    let path = format!("orders/{order}/documents/{name}");
    staff.get(&path).await.expect(200)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_in_texas_collects_and_reports_its_sales_tax() {
    let running = Running::start().await;
    for (sku, category, cents) in [("SHIRT", "clothing", 4_400), ("SEEDS", "exempt", 800)] {
        let variant = json!({"price": {"amount": cents, "currency": "USD"}});
        let product = json!({"state": "published", "title": sku, "tax_category": category, "variants": {sku: variant}});
        running.merchant.post("products", product).await.expect(201);
    }
    for sku in ["LAMP", "SHIRT", "SEEDS"] {
        running.receive(sku, "eu-1", 50).await;
    }
    let orders = running.orders(None, &[]).await;
    let staff = &as_owner(&orders);
    eventually("the products", async || {
        let all = parcel("OR", "97201", &[("LAMP", 1), ("SHIRT", 1), ("SEEDS", 1)]);
        price(staff, all).await.is_success().then_some(())
    })
    .await;
    let earlier = sell(staff, parcel("OR", "97201", &[("LAMP", 1)])).await;
    let as_issued = document(staff, &earlier, "invoice").await.text;
    assert!(as_issued.contains("<h1>Invoice</h1>"), "{as_issued}");

    let business =
        json!({"country": "US", "time_zone": "America/Chicago", "tax_number": "12-3456789"});
    edit(staff, "business", business).await.expect(200);
    let paid = json!({"currency": "USD", "rates": [{"price": 800}]});
    edit(staff, "shipping/standard", paid).await.expect(200);
    let place = json!({"address": address("TX", "78701"), "hours": "9 to 5"});
    let store = json!({"id": "store", "rates": [{"price": 0}], "pick_up": place});
    add_setting(&orders, "shipping", &store).await;
    let austin = "TX,78701,AUSTIN,0.082500\n";
    upload(staff, "TX", austin)
        .await
        .expect(400)
        .has("register");
    register(&orders, "TX", json!({"standard": 62_500})).await;
    register(&orders, "OH", json!({"standard": 62_500})).await;
    register(&orders, "PA", json!({"standard": 60_000, "clothing": 0})).await;
    register(&orders, "191", json!({"standard": 80_000})).await;
    upload(staff, "Texas", austin).await.expect(200);
    let wrong = "TX,78701,AUSTIN,0.01\nOK,73102,OKLAHOMA CITY,0.08625\n";
    upload(staff, "TX", wrong).await.expect(400).has("row 3");
    orders.run_job("settings").await;
    let categories = staff.read("tax-categories").await;
    assert_eq!(
        categories["categories"],
        json!(["standard", "exempt", "clothing"])
    );

    for (state, zip, line, expected) in [
        ("TX", "78701", ("LAMP", 5), 891),
        ("", "78701", ("LAMP", 5), 891),
        ("TX", "75201", ("LAMP", 5), 675),
        ("TX", "78701", ("SEEDS", 1), 0),
        ("PA", "19103", ("SHIRT", 1), 0),
        ("PA", "19103", ("LAMP", 1), 224),
        ("OR", "97201", ("LAMP", 1), 0),
    ] {
        let tax = tax(staff, parcel(state, zip, &[line])).await;
        assert_eq!(tax, expected, "{line:?} to {state} {zip}");
    }
    for (state, zip) in [("OR", "78701"), ("", "73301"), ("TX", "ABC")] {
        price(staff, parcel(state, zip, &[("LAMP", 1)]))
            .await
            .expect(400);
    }

    let lamp = [("LAMP", 1)];
    let mixed = sell(
        staff,
        parcel("TX", "78701-1234", &[("LAMP", 2), ("SEEDS", 1)]),
    )
    .await;
    let dallas = sell(staff, parcel("TX", "75201", &lamp)).await;
    let oregon = sell(staff, parcel("OR", "97201", &lamp)).await;
    sell(staff, parcel("PA", "19103", &[("SHIRT", 1)])).await;
    let mut picked_up = parcel("OR", "97201", &lamp);
    picked_up["shipping_method"] = json!("store");
    sell(staff, picked_up).await;
    let mut resale = parcel("TX", "78701", &lamp);
    resale["tax_exemption"] = json!("01-339");
    let draft = staff.command("drafts", resale).await;
    let path = format!("drafts/{}/place", draft["id"].as_str().unwrap());
    let placed = staff.post(&path, json!({})).if_match(1).await;
    let resale = pay(staff, &placed.expect_success().json()).await;
    let shown = staff.read(&format!("orders/{resale}")).await;
    assert_eq!(shown["tax_certificate"], "01-339");

    // Ohio has the same rate, but another tax office.
    let moved = json!({"delivery_address": address("OH", "43215")});
    edit(staff, &format!("orders/{dallas}"), moved)
        .await
        .expect(400);

    // A refund keeps the rate and the jurisdiction of its sale.
    upload(staff, "TX", "TX,78701,TRAVIS,7%\n")
        .await
        .expect(200);
    orders.run_job("settings").await;
    assert_eq!(tax(staff, parcel("TX", "78701", &lamp)).await, 196);
    let one_lamp = json!({"lines": [{"sku": "LAMP", "quantity": 1}]});
    let refund = act(staff, &mixed, "refund", one_lamp).new_key();
    refund.await.expect(200);
    orders.settle().await;

    let receipt = document(staff, &oregon, "invoice").await;
    for part in ["<h1>Receipt</h1>", "Sales tax", "EIN: 12-3456789"] {
        receipt.has(part);
    }
    for part in ["Directive", "Net ", "Invoice"] {
        assert!(!receipt.text.contains(part), "{part}: {receipt}");
    }
    // As a word, because the random order number can contain these letters.
    let mut words = receipt.text.split(|c: char| !c.is_alphanumeric());
    assert!(!words.any(|word| word == "VAT"), "{receipt}");
    document(staff, &resale, "invoice").await.has("01-339");
    let note = document(staff, &mixed, "credit-note-1").await;
    note.has("<h1>Refund receipt</h1>");
    let letter = "612 792";
    document(staff, &oregon, "invoice.pdf").await.has(letter);
    let pdf = document(staff, &earlier, "invoice.pdf").await;
    assert!(!pdf.text.contains(letter));
    assert_eq!(document(staff, &earlier, "invoice").await.text, as_issued);

    let period = "from=2020-01&to=2099-12-31";
    let table = staff.get(&format!("accounting/tax/table?{period}")).await;
    let table = table.expect(200).text;
    let expected = [
        "US,OR,,0%,2,48.00,48.00,0.00,0.00,8.00,0.00,USD",
        "US,PA,191,0%,1,52.00,52.00,0.00,0.00,8.00,0.00,USD",
        "US,TX,,6.25%,1,28.00,0.00,0.00,28.00,8.00,1.75,USD",
        "US,TX,AUSTIN,8.25%,3,84.00,36.00,28.00,48.00,16.00,3.96,USD",
    ];
    assert_eq!(table.lines().skip(1).collect::<Vec<_>>(), expected);
    let report = staff.read(&format!("accounting/tax?{period}")).await;
    assert_eq!(report["regions"][2]["sums"]["tax"]["amount"], 571);
    let documents = sqlx::query_as::<_, (i64, i64)>(
        "select sum((total - tax) * sign)::bigint, sum(tax * sign)::bigint
         from document, lateral (select case kind when 'invoice' then 1 else -1 end as sign) direction",
    );
    let (net, tax_of_documents) = documents.fetch_one(&mut running.sql().await).await.unwrap();
    assert_eq!(report["totals"][0]["gross"]["amount"], net);
    assert_eq!(report["totals"][0]["tax"]["amount"], tax_of_documents);

    // It is still December in Texas.
    let new_years_eve =
        format!("update document set taxed_at = '2021-01-01 04:57+00' where order_id = '{dallas}'");
    running.execute(&new_years_eve).await;
    let december = staff.read("accounting/tax?from=2020-12&to=2020-12").await;
    assert_eq!(december["totals"][0]["tax"]["amount"], 175);
    let backwards = staff.get("accounting/tax?from=2021-01&to=2020-12").await;
    backwards.expect(400);

    staff.delete("local-tax-rates/TX").await.expect(204);
    staff.delete("local-tax-rates/TX").await.expect(404);
    orders.run_job("settings").await;
    assert_eq!(tax(staff, parcel("TX", "78701", &lamp)).await, 175);
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn the_local_rates_of_a_whole_country_need_no_postgresql() {
        const PASSWORD: &str = "test";
        let mut running = Running::start().await;
        running.receive("LAMP", "eu-1", 5).await;
        let folder = tempfile::tempdir().unwrap();
        let readable = std::os::unix::fs::PermissionsExt::from_mode(0o755);
        std::fs::set_permissions(folder.path(), readable).unwrap();
        let place = folder.path().join("server");
        let log = place.with_extension("log");
        let mut server = Postgres::start(&place, free_port().unwrap(), PASSWORD, &log).unwrap();
        running.database_url = server.url(PASSWORD, "postgres");
        let orders = running.orders(None, &[]).await;
        let staff = as_owner(&orders);
        for state in ["CA", "FL", "IL", "OH", "TX"] {
            register(&orders, state, json!({"standard": 62_500})).await;
            let rows = (72_000..80_000).map(|zip| format!("{state},{zip},DISTRICT {zip},0.0825\n"));
            let stored = upload(&staff, state, &rows.collect::<String>()).await;
            assert_eq!(stored.expect(200).json()["zip_codes"], 8_000);
        }
        orders.run_job("settings").await;
        drop(orders);
        stop(&mut server);

        let orders = running.orders(None, &[]).await;
        let shopper = guest_with(&orders, &[("LAMP", 1)]).await;
        let to = json!({"delivery_address": address("TX", "78701")});
        let quote = eventually("a quote", async || {
            let (status, quote) = ask_quote(&shopper, &to).await.parts();
            (status == 200).then_some(quote)
        })
        .await;
        let accepted =
            json!({"quote_id": quote["quote_id"], "delivery_address": to["delivery_address"]});
        let order = shopper.checkout(accepted).await.expect(202).json();
        assert_eq!(order["tax"]["amount"], 165);
    }
}
