//! A merchant moves a shop, and its search results keep working.

use test_support::until;
use uuid::Uuid;

use crate::{running::Running, staff::Dashboard};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_urls_lead_to_pages_with_the_merchants_titles() {
    let running = Running::shared().await;
    let dashboard = Dashboard::open(&running).await;
    let edge = running.client(deploy_api::ProcessKind::Edge);
    // Other tests share the shop.
    let tag = Uuid::new_v4().simple().to_string();
    let product = format!("/products/vase-{tag}");
    let old = ["/old", "/typed", "/listed"].map(|start| format!("{start}/{tag}/"));
    for url in &old {
        edge.get(url).await.expect(404);
    }

    let header = "Handle,Title,Variant SKU,Variant Inventory Qty,Variant Price,SEO Title,URL";
    let url = format!("https://old.example{}", old[0]);
    let file = format!("{header}\nvase-{tag},Vase,VASE-{tag},1,20,Blue glass vase,{url}\n");
    running.sell(&file).await;
    let page = "/settings/redirects";
    let typed = [("from", old[1].as_str()), ("to", product.as_str())];
    let list = dashboard.submit_to(page, "/redirects", &typed).await;
    assert!(list.contains(&format!("/typed/{tag}")), "{list}");
    let file = format!(
        "Redirect from,Redirect to\n{},{product}\n/away,https://other.example\n",
        old[2]
    );
    let sent = dashboard.send_file(
        page,
        "/redirects/import",
        ("r.csv", "text/csv"),
        file.as_bytes(),
    );
    let report = sent.await.expect(200);
    report.has("New: 1.");
    report.has("cannot lead to other sites");

    for url in &old {
        until(url, async || edge.get(url).await.status == 301).await;
        assert_eq!(edge.get(url).await.location(), product);
    }
    edge.get(&product).await.has("<title>Blue glass vase");
}
