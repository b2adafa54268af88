//! The forms of drafts, and orders that share a parcel.

use serde_json::{Value, json};

use super::shop::Shop;

fn address() -> Value {
    json!({"name": "Ada", "line1": "1 Main St", "city": "Austin", "region": "TX", "postal_code": "78701", "country": "US"})
}

fn order(id: &str, title: &str, other: &str) -> Value {
    let money = json!({"amount": 2_000, "currency": "USD"});
    json!({
        "order": {"id": id, "number": format!("N-{id}"), "status": "paid", "parcels": [], "total": money,
            "lines": [{"sku": title, "title": title, "quantity": 1, "unit_price": money}], "delivery_address": address()},
        "contact": {"email": "ada@example.org"}, "allowed": ["ship"], "history": [], "version": 3,
        "ships_with": [{"id": other, "number": format!("N-{other}")}],
    })
}

#[tokio::test]
async fn an_edit_keeps_all_that_a_draft_says() {
    let fields = json!({
        "delivery_address": address(), "billing": {"address": address(), "company": "Ada Ltd"}, "contact": {"email": "ada@example.org"},
        "lines": [{"sku": "LAMP", "quantity": 2}], "currency": "USD", "shipping_method": "of-the-hook", "discount": {"amount": 450},
        "free_shipping": true, "tax_exemption": "R-17", "follows": "1", "way_to_pay": "invoice",
    });
    let mut draft = fields.clone();
    draft["id"] = json!("2");
    let names = json!({"skus": {"LAMP": {"name": "LAMP"}}});
    let answers = [
        ("GET drafts/2", 200, draft),
        ("GET markets", 503, json!({})),
        ("POST products/names", 200, names),
    ];
    let shop = Shop::start(&answers).await;
    let form = shop.open("/drafts/2/edit").await;
    let preview = [("_preview", "true")];
    let price = shop.submit_on(&form, "/do/drafts/2", &preview).await;
    price.has("The customer pays");
    assert_eq!(shop.got("PUT drafts/2"), None);
    shop.submit_on(&form, "/do/drafts/2", &[]).await.expect(303);
    assert_eq!(shop.got("PUT drafts/2"), Some(fields));
}

#[tokio::test]
async fn linked_orders_share_a_packing_slip_and_a_tracking_number() {
    let answers = [
        ("GET orders/1", 200, order("1", "Lamp", "2")),
        ("GET orders/2", 200, order("2", "Mug", "1")),
        ("POST order-batches", 202, json!({"id": "b"})),
    ];
    let shop = Shop::start(&answers).await;
    for selected in ["items=1", "items=1&items=2"] {
        let print = shop
            .open(&format!("/orders/packing-slips?{selected}"))
            .await;
        assert_eq!(print.text.matches("class=\"slip\"").count(), 1, "{print}");
        for part in ["N-1 + N-2", "Lamp", "Mug"] {
            print.has(part);
        }
    }
    let typed = [("items/#0/tracking:text!", "JD01")];
    let table = "/orders/tracking?items=1&items=2";
    shop.submit(table, "/do/order-batches", &typed)
        .await
        .expect(303);
    assert_eq!(
        shop.got("POST order-batches").unwrap()["items"],
        json!([{"id": "1", "tracking": "JD01", "version": 3}, {"id": "2", "tracking": "JD01"}])
    );
}
