//! A merchant arranges the storefront in the dashboard.

use deploy_api::ProcessKind;
use test_support::until;

use crate::{
    running::{Running, new_tag},
    staff::Dashboard,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_collection_and_a_page_reach_the_cached_pages_and_leave_them() {
    let running = Running::exclusive().await;
    let dashboard = Dashboard::open(&running).await;
    let catalog = running.staff(ProcessKind::Catalog);
    let edge = running.client(ProcessKind::Edge);
    let shows = async |path: &str, text: &str, expected: bool| {
        until(&format!("{text} on {path}: {expected}"), async || {
            edge.get(path).await.text.contains(text) == expected
        })
        .await;
    };
    let tag = format!("gifts{}", new_tag()).to_lowercase();
    let header = "Handle,Title,Variant SKU,Variant Inventory Qty,Variant Price";
    let file = format!("{header}\n{tag},Vase {tag},VASE-{tag},1,20\n");
    running.sell(&file).await;
    let product = format!("/products/{tag}");
    edge.get(&product).await.expect(200);
    let collection = format!("/collections/{tag}");
    edge.get(&collection).await.expect(302);

    let title = [("title/en", tag.as_str())];
    dashboard
        .submit_to("/collections", "/collections", &title)
        .await;
    let vase = catalog.read(&format!("products?q={tag}")).await;
    let chosen = [
        ("action", "tag"),
        ("values/tags:lines", tag.as_str()),
        ("items/#0/id", vase["items"][0]["id"].as_str().unwrap()),
    ];
    let search = format!("{collection}?q={tag}");
    let members = dashboard
        .submit_to(&search, "/products/batch", &chosen)
        .await;
    assert!(members.contains("form=\"untag\""), "{members}");
    shows(&collection, &format!("href=\"{product}\""), true).await;

    let page = format!("/pages/{tag}");
    let typed = [title[0], ("text/en:rich", "First.\n\n- Second")];
    dashboard
        .submit_to("/content/new-page", "/shop/pages", &typed)
        .await;
    shows(&page, "<p>First.</p>\n<ul><li>Second</li>", true).await;

    let mut menus = catalog.read("shop/menus").await;
    let typed = [
        ("_method", "PUT"),
        ("_header0", "#50"),
        ("header/$header0/title/en", "Presents"),
        ("header/$header0/link", collection.as_str()),
    ];
    dashboard
        .submit_to("/content/menus", "/shop/menus", &typed)
        .await;
    shows(&product, ">Presents</a>", true).await;

    let delete = [("_method", "DELETE")];
    let target = format!("{collection}?delete");
    dashboard.submit_to(&collection, &target, &delete).await;
    shows(&product, ">Presents</a>", false).await;
    let field = format!("pages/{tag}:delete");
    let delete = [("_method", "PATCH"), (field.as_str(), "true")];
    let editor = format!("/content{page}");
    dashboard.submit_to(&editor, "/shop?delete", &delete).await;
    shows(&product, &page, false).await;

    // Other tests use the shop.
    menus["version"] = catalog.read("shop/menus").await["version"].take();
    let restored = catalog.put("shop/menus", &menus);
    restored.if_match(&menus["version"]).await.expect(200);
}
