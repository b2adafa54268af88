//! Past orders come over from Shopify. Customer files take the same way through `shopify-import`.

use reqwest::Method;
use serde_json::{Value, json};
use storefront_token::Permission::{Import, Orders, Sales};
use test_support::{Client, Reply, Staff};
use uuid::Uuid;

use super::running::{Running, as_owner, as_seller, as_staff};

const HEADER: &str = "Name,Email,Currency,Total,Created at,Lineitem quantity,Lineitem name,Lineitem price,Lineitem sku\n";
const IMPORT: &str = "imported-orders/import";

fn row(number: usize, email: &str) -> String {
    format!("#{number},{email},EUR,30.00,2026-03-01 10:00:00 +0100,1,Lamp,30.00,LAMP\n")
}

fn file(count: usize) -> String {
    let rows = (0..count).map(|number| row(number, "ada@example.org"));
    format!("{HEADER}{}", String::from_iter(rows))
}

async fn send(staff: &Staff, path: &str, body: &str) -> Reply {
    staff
        .request(Method::POST, path)
        .body(body.to_owned())
        .await
}

async fn import(staff: &Staff, rows: &str) -> Value {
    let file = format!("{HEADER}{rows}");
    send(staff, IMPORT, &file).await.expect(200).json()
}

/// New, corrected and unchanged.
fn counts(report: &Value) -> Value {
    json!(["imported", "updated", "existing"].map(|name| &report[name]))
}

fn remarks(report: &Value) -> Vec<&str> {
    let all = report["remarks"].as_array().unwrap().iter();
    all.map(|remark| remark["reason"]["code"].as_str().unwrap())
        .collect()
}

async fn found(staff: &Staff, text: &str) -> Value {
    staff.read(&format!("imported-orders?q={text}")).await["items"].clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_corrected_file_corrects_an_order_and_restores_no_erased_customer() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    import(&staff, &row(1, "wrong@example.org")).await;
    let right = row(1, "ada@example.org");
    assert_eq!(counts(&import(&staff, &right).await), json!([0, 1, 0]));
    assert_eq!(found(&staff, "wrong@example.org").await, json!([]));
    assert_eq!(found(&staff, "ada@example.org").await[0]["number"], "#1");

    let report = import(&staff, &right.replace("LAMP", "4.00638E+12")).await;
    assert_eq!(counts(&report), json!([0, 0, 1]));
    assert_eq!(remarks(&report), ["code_lost_digits"]);
    let report = import(&staff, &right.replace("EUR,30", "EUR,90")).await;
    assert_eq!(remarks(&report), ["export_order_differs"]);

    let erasure = json!({"contacts": ["ada@example.org"]});
    let erase = Client::new(orders.http).post("/internal/v1/orders-imported/erasures", erasure);
    erase.await.expect(204);
    assert_eq!(counts(&import(&staff, &right).await), json!([0, 1, 0]));
    assert_eq!(found(&staff, "1").await[0]["customer"], Value::Null);
    let erased = "insert into erased_contact values (contact_hash('ada@example.org'))";
    running.execute(erased).await;
    import(&staff, &row(2, "bob@example.org")).await;
    let report = import(&staff, &row(2, "ada@example.org")).await;
    assert_eq!(counts(&report), json!([0, 0, 1]));
    let report = import(&staff, &right.replace("2026", "2025")).await;
    assert_eq!(counts(&report), json!([1, 0, 0]));
    assert_eq!(
        remarks(&report),
        ["export_person_erased", "export_number_known"]
    );
    assert_eq!(
        running
            .count("imported_order where content::text like '%ada@%'")
            .await,
        0
    );

    let phone = "+4915112345671";
    let both = row(3, "eve@example.org").replace('\n', &format!(",{phone}\n"));
    let both = format!("{}{both}", HEADER.replace('\n', ",Phone\n"));
    send(&staff, IMPORT, &both).await.expect(200);
    assert_eq!(found(&staff, "%2B4915112345671").await[0]["number"], "#3");
    let erasure = json!({"contacts": [phone]});
    let erase = Client::new(orders.http).post("/internal/v1/orders-imported/erasures", erasure);
    erase.await.expect(204);
    assert_eq!(found(&staff, "eve@example.org").await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_in_parts_gets_a_preview_and_is_deleted_after_its_import() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    let id = Uuid::new_v4();
    let path = format!("order-imports/{id}");
    let apply = format!("{path}/apply");
    let part = |offset: usize, has_more: bool| {
        format!("order-imports?upload={id}&offset={offset}&has_more={has_more}")
    };
    let file = file(300);
    send(&staff, &part(0, true), &file[..100]).await.expect(202);
    // The answer is lost, and the client sends a longer part.
    send(&staff, &part(100, true), &file[100..150])
        .await
        .expect(202);
    send(&staff, &part(100, true), &file[100..200])
        .await
        .expect(202);
    send(&staff, &part(300, false), &file[300..])
        .await
        .expect(400);
    staff.post(&apply, json!({})).await.expect(409);
    send(&staff, &part(200, false), &file[200..])
        .await
        .expect_success();
    orders.settle().await;
    let preview = staff.read(&path).await;
    assert_eq!(preview["state"], "preview");
    assert_eq!(counts(&preview), json!([300, 0, 0]));
    assert_eq!(running.count("imported_order").await, 0);

    for other in [
        as_staff(&orders, &[Import, Orders, Sales]),
        as_seller(&orders, "oilmill"),
    ] {
        other.get(&path).await.expect(403);
        other.get("order-imports").await.expect(403);
        other.post(&apply, json!({})).await.expect(403);
        other.delete(&path).await.expect(403);
        send(&other, "order-imports", HEADER).await.expect(403);
    }
    for _ in 0..2 {
        staff.command(&apply, json!({})).await;
        orders.settle().await;
        let done = staff.read(&path).await;
        assert_eq!(done["state"], "done");
        assert_eq!(counts(&done), json!([300, 0, 0]));
    }
    assert_eq!(running.count("imported_order").await, 300);
    assert_eq!(running.count("export_import_part").await, 0);
    assert_eq!(
        running
            .count("audit_entry where object = 'shopify:orders'")
            .await,
        1
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_wrong_discarded_or_expired_file_is_deleted() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    let wrong = send(&staff, IMPORT, "Title,Price\nLamp,1\n")
        .await
        .expect(400);
    wrong.has("choose the order export");
    let preview = send(&staff, "order-imports", &file(1)).await.expect(200);
    let path = preview.location().trim_start_matches("/admin/v1/");
    staff.delete(path).await.expect(204);
    staff
        .post(&format!("{path}/apply"), json!({}))
        .await
        .expect(404);
    send(&staff, "order-imports", &file(1)).await.expect(200);
    orders.settle().await;
    assert_eq!(running.count("export_import_part").await, 1);
    assert_eq!(
        staff.read("order-imports").await["items"][1]["state"],
        "failed"
    );

    running
        .execute("update export_import set expires_at = now()")
        .await;
    orders.settle().await;
    assert_eq!(running.count("export_import").await, 0);
    assert_eq!(running.count("export_import_part").await, 0);
    assert_eq!(running.count("imported_order").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn another_instance_continues_an_import_or_gives_it_up() {
    let running = Running::start().await;
    let mut first = running.orders(None, &[]).await;
    let refuse = "alter table imported_order add constraint planted check (number <> '260')";
    running.execute(refuse).await;
    let pending = send(&as_owner(&first), IMPORT, &file(300))
        .await
        .expect(202);
    assert_eq!(pending.json()["state"], "applying");
    let path = pending.location().trim_start_matches("/admin/v1/");
    test_support::until("the first batch", async || {
        as_owner(&first).read(path).await["rows_done"] == 250
    })
    .await;
    first.kill();
    let heal = "alter table imported_order drop constraint planted; update export_import set leased_until = now()";
    running.execute(heal).await;
    let second = running.orders(None, &[]).await;
    let staff = as_owner(&second);
    second.settle().await;
    let done = staff.read(path).await;
    assert_eq!(done["state"], "done");
    assert_eq!(counts(&done), json!([300, 0, 0]));
    assert_eq!(running.count("imported_order").await, 300);

    let crashed = "update export_import set state = 'applying', attempts = 5";
    running.execute(crashed).await;
    second.settle().await;
    assert_eq!(
        staff.read(path).await["failure"]["code"],
        "export_import_stopped"
    );
}
