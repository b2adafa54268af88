//! An edge shows the stock of a real inventory.

use std::time::Duration;

use http::Method;
use test_support::{Proxy, until};
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

use super::{inventory::Inventory, shop::Shop};

fn time_of(stock: &serde_json::Value) -> OffsetDateTime {
    OffsetDateTime::parse(stock["as_of"].as_str().unwrap(), &Rfc3339).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stock_change_reaches_pages_without_a_request_to_the_catalog() {
    let inventory = Inventory::start().await;
    inventory.receive("LAMP-S", 7).await;
    let shop = Shop::start(&format!("eu={}", inventory.address()), &[]).await;
    shop.until_available(7).await;
    shop.until_shown("/products/lamp", "7 left<").await;
    let page = shop.page("/products/lamp").await.text;
    assert!(
        page.contains("Stock is unknown right now</b>"),
        "the large lamp was never received: {page}"
    );
    assert!(shop.stock(1).await.is_null());
    let asked = shop.catalog.asked.load(std::sync::atomic::Ordering::SeqCst);
    inventory.buy("LAMP-S", 2).await;
    inventory.receive("LAMP-L", 3).await;
    shop.until_available(5).await;
    until("the page", async || {
        let page = shop.page("/products/lamp").await.text;
        page.contains("5 left<") && page.contains("3 left<") && !page.contains("<span>, as of")
    })
    .await;
    inventory.buy("LAMP-S", 5).await;
    shop.until_shown("/products/lamp", "Sold out</b>").await;
    assert_eq!(
        shop.catalog.asked.load(std::sync::atomic::Ordering::SeqCst),
        asked
    );
    inventory.receive("LAMP-L", 8).await;
    let plenty = shop.until_shown("/products/lamp", "In stock</b>").await;
    assert!(!plenty.text.contains("11 left"), "{plenty}");
    // The edge forwards fields that this version does not know.
    shop.page("/v1/products/lamp").await.has("\"novel\":1");
    // The time of the stock advances without any change.
    let before = time_of(&shop.stock(0).await);
    until("the time to go on", async || {
        time_of(&shop.stock(0).await) > before
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_that_are_made_after_the_sale_are_ordinary_while_some_are_in_stock() {
    let inventory = Inventory::start().await;
    inventory.allow_backorders("LAMP-S", 100).await;
    let shop = Shop::start(&format!("eu={}", inventory.address()), &[]).await;
    *shop.catalog.supply.lock().unwrap() = "on_order";
    shop.until_available(100).await;
    let page = shop.page("/products/lamp").await;
    page.has("Made to order");
    assert!(!page.text.contains("In stock</b>"), "{page}");
    inventory.receive("LAMP-S", 2).await;
    shop.until_available(102).await;
    shop.until_shown("/products/lamp", "In stock</b>").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn without_the_feed_a_page_shows_the_time_of_its_stock() {
    let mut inventory = Inventory::start().await;
    inventory.receive("LAMP-S", 7).await;
    let wire = Proxy::to(inventory.address()).await;
    let shop = Shop::start(&format!("eu={}", wire.address), &[]).await;
    shop.until_available(7).await;
    wire.cut();
    inventory.buy("LAMP-S", 4).await;
    let cut = OffsetDateTime::now_utc();
    shop.until_shown("/products/lamp", "7 left</b><span>, as of")
        .await;
    let stock = shop.stock(0).await;
    assert!(
        stock["available"] == 7 && time_of(&stock) <= cut,
        "{stock} is claimed although the feed was cut at {cut}"
    );
    // The node loses its list of changes when it restarts, so it does not know the edge's token.
    inventory.stop().await;
    inventory.run().await;
    inventory.receive("LAMP-L", 1).await;
    wire.heal();
    shop.until_available(3).await;
    until("both in words", async || {
        let page = shop.page("/products/lamp").await.text;
        page.contains("3 left<") && page.contains("1 left<")
    })
    .await;
    // The feed sends the time half a second after the stock.
    until("the time to go on", async || {
        time_of(&shop.stock(0).await) > cut
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn stock_has_the_edges_time_whatever_the_inventorys_clock_says_or_said() {
    let mut inventory = Inventory::start().await;
    inventory.receive("LAMP-S", 7).await;
    let shop = Shop::start(&format!("eu={}", inventory.address()), &[]).await;
    for (minutes, left) in [(20, 6), (0, 5), (-20, 4)] {
        let ahead = time::Duration::minutes(minutes);
        inventory.set_clock("LAMP-S", ahead).await;
        inventory.buy("LAMP-S", 1).await;
        shop.until_available(left).await;
        let bought = OffsetDateTime::now_utc();
        until("the time to go on", async || {
            let as_of = time_of(&shop.stock(0).await);
            assert!(as_of <= OffsetDateTime::now_utc(), "{as_of}");
            as_of > bought
        })
        .await;
        until("a page without a time", async || {
            let page = shop.page("/products/lamp").await.text;
            page.contains(&format!("{left} left<")) && !page.contains("<span>, as of")
        })
        .await;
    }
}

/// An operator restores an inventory from a backup at the same address. Its versions start again,
/// and it does not know the old tokens.
#[tokio::test(flavor = "multi_thread")]
async fn an_edge_follows_a_restored_inventory() {
    let mut inventory = Inventory::start().await;
    for units in 1..=9 {
        inventory.receive("LAMP-S", units).await;
    }
    inventory.receive("LAMP-L", 2).await;
    let shop = Shop::start(&format!("eu={}", inventory.address()), &[]).await;
    shop.until_available(45).await;
    inventory.replace().await;
    inventory.receive("LAMP-S", 3).await;
    shop.until_available(3).await;
    until("what the copy does not have", async || {
        shop.stock(1).await.is_null()
    })
    .await;
    inventory.buy("LAMP-S", 1).await;
    shop.until_available(2).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_edge_follows_another_regions_node_while_its_own_is_unavailable() {
    let inventory = Inventory::start().await;
    inventory.receive("LAMP-S", 7).await;
    let near = Proxy::to(inventory.address()).await;
    let far = Proxy::to(inventory.address()).await;
    let shop = Shop::start(&format!("us={},eu={}", far.address, near.address), &[]).await;
    shop.until_available(7).await;
    near.cut();
    inventory.buy("LAMP-S", 1).await;
    shop.until_available(6).await;
    near.heal();
    far.cut();
    inventory.buy("LAMP-S", 1).await;
    shop.until_available(5).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cached_page_is_the_same_for_all_shoppers_and_has_a_validator() {
    let inventory = Inventory::start().await;
    inventory.receive("LAMP-S", 7).await;
    let shop = Shop::start(&format!("eu={}", inventory.address()), &[]).await;
    shop.until_available(7).await;
    shop.until_shown("/products/lamp", "7 left<").await;
    let url = "/products/lamp?utm_source=letter";
    let ask = |cookie: &str| shop.get(url).header("cookie", cookie);
    let ann = ask("session=eu_ann").await;
    let bob = ask("session=eu_bob").await;
    for answer in [&ann, &bob] {
        assert_eq!(answer.headers["cache-status"], "storefront; hit");
        assert!(answer.headers.get("set-cookie").is_none());
    }
    let etag = ann.headers["etag"].clone();
    assert!(etag.to_str().unwrap().starts_with('"') && bob.headers["etag"] == etag);
    let length = ann.headers["content-length"].clone();
    assert_eq!(ann.text, bob.text);
    for path in ["/products/lamp", "/v1/products/lamp"] {
        let etag = shop.get(path).await.header("etag").to_owned();
        let unchanged = shop.get(path).header("if-none-match", &etag).await;
        assert_eq!(unchanged.status, 304, "{path}");
        assert_eq!(unchanged.headers.get("content-length"), None, "{path}");
        assert_eq!(unchanged.headers["etag"], etag);
    }
    let head = shop.request(Method::HEAD, url).await.expect(200);
    assert_eq!(head.headers["content-length"], length);
    assert_eq!(head.headers["etag"], etag);
    // The catalog changes the title. After its purge, no shopper sees the old one.
    *shop.catalog.title.lock().unwrap() = "Brighter Lamp".to_owned();
    shop.catalog
        .purge(1, &format!("product:{}", super::shop::PRODUCT_ID));
    shop.until_shown("/products/lamp", ">Brighter Lamp</h1>")
        .await;
    tokio::time::timeout(Duration::from_secs(5), shop.stop())
        .await
        .unwrap();
}
