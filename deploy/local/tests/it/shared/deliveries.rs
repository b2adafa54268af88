//! The first stock of a new product, in the dashboard of a running shop.

use deploy_api::ProcessKind;
use serde_json::json;

use crate::{running::Running, staff::Dashboard};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_draft_gets_its_first_units_from_a_delivery() {
    let running = Running::shared().await;
    let [variant, other] = ["S", "M"]
        .map(|size| json!({"options": [size], "price": {"amount": 4_900, "currency": "USD"}}));
    let draft = json!({"state": "draft", "title": "Linen dress", "options": ["Size"], "variants": {"AWAITED": variant, "OTHER-SIZE": other}});
    running
        .staff(ProcessKind::Catalog)
        .post("products", &draft)
        .await
        .expect(201);
    let dashboard = Dashboard::open(&running).await;
    let page = dashboard.page("/stock/AWAITED").await;
    assert!(page.contains("action=\"/do/deliveries\""), "{page}");

    let staff = running.staff(ProcessKind::Orders);
    let new =
        json!({"sku": "AWAITED", "location": "eu-1", "quantity": 40, "expected_on": "2100-01-15"});
    let delivery = staff.command("deliveries", new).await;
    for list in ["/stock?q=awaited", "/stock/AWAITED", "/deliveries"] {
        let page = dashboard.page(list).await;
        assert!(page.contains("Jan 15, 2100"), "{page}");
        assert!(page.contains("Linen dress"), "{page}");
        assert!(!page.contains("OTHER-SIZE"), "{page}");
    }

    let page = format!("/deliveries/{}", delivery["id"].as_str().unwrap());
    let short = [("_version", "1"), ("quantity:number", "30")];
    let list = dashboard.submit(&page, "receive", &short).await;
    assert!(list.contains("Receive 10"), "{list}");
    let stock = dashboard.page("/stock?q=awaited").await;
    assert!(stock.contains("_units/AWAITED/eu-1/30"), "{stock}");
}
