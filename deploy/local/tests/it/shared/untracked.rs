//! Untracked goods and services are simply available, until staff count them.

use deploy_api::ProcessKind;
use serde_json::json;
use test_support::{field, until};

use crate::{
    mailbox::{message, new_email},
    products::page_with,
    running::Running,
    shop::{Api, try_read},
    staff::Dashboard,
    stores::{receive, stores_agree},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn untracked_goods_are_no_backorders_and_a_service_can_be_completed() {
    let running = Running::shared().await;
    let file = "Handle,Title,Variant SKU,Variant Price,Variant Inventory Tracker,Variant Inventory Qty,Variant Inventory Policy,Variant Requires Shipping\n\
        taper,Taper,TAPER,20,,0,deny,true\nmending,Mending,MENDING,40,,0,deny,false\n";
    running.sell(file).await;
    receive(&running, "TAPER-STAND", 1).await;
    let api = Api::new(&running);
    let staff = running.staff(ProcessKind::Orders);
    let buy = async |sku: &str| {
        let path = format!("/products/{}", sku.to_lowercase());
        let page = page_with(&api, &path, "<b>In stock</b>", true).await;
        assert!(!page.contains("Made to order"), "{page}");
        let shopper = api.register().await;
        shopper.add(sku, 4).await.expect(200);
        let email = new_email();
        let placed = shopper.checkout(json!({"contact": {"email": email}}));
        let order = placed.new_key().await.expect(201).json();
        let mail = message(&running, &email, "our order").await;
        assert!(!mail.to_string().contains("backorder"), "{mail}");
        format!("orders/{}", order["id"].as_str().unwrap())
    };
    let dashboard = Dashboard::open(&running).await;
    let service = buy("MENDING").await;
    dashboard
        .submit(&format!("/{service}"), "hand-over", &[])
        .await;
    assert_eq!(staff.read(&service).await["order"]["status"], "delivered");

    let order = buy("TAPER").await;
    staff
        .command(&format!("{order}/ship"), json!({"carrier": "Post"}))
        .await;
    let page = dashboard.page("/stock/TAPER").await;
    assert!(page.contains("This inventory is untracked"), "{page}");
    let product = field(&page, "_track");
    let form = dashboard.page(&format!("/products/{product}")).await;
    assert!(form.contains("value=\"untracked\" selected"), "{form}");
    let typed = [
        ("sku", "TAPER"),
        ("location:short", "eu-1"),
        ("shelf:number", "10"),
        ("_track", product),
    ];
    dashboard
        .submit_to("/stock/TAPER", "/stock/count", &typed)
        .await;
    page_with(&api, "/products/taper", ">10 left<", true).await;

    let path = format!("/products/{product}");
    let typed = [("_method", "PATCH"), ("variants/TAPER/supply", "on_order")];
    dashboard.submit_to(&path, &path, &typed).await;
    until("unlimited backorders", async || {
        let stock = try_read(&staff, "stock/TAPER").await.unwrap_or_default();
        stock["in_advance"]["units"] == u32::MAX
    })
    .await;
    stores_agree(&running).await;
}
