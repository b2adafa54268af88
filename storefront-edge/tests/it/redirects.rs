//! URLs without a page follow the merchant's redirects.

use test_support::until;

use super::{
    scripted::{Edge, catalog, plain},
    shop::Shop,
};

#[tokio::test(flavor = "multi_thread")]
async fn only_a_url_without_a_page_redirects_and_never_in_a_loop() {
    let shop = Shop::start("eu=127.0.0.1:9", &[]).await;
    shop.catalog.redirects.lock().unwrap().extend([
        ("/blogs/news/light", "/products/lamp#reviews"),
        ("/products/old-lamp", "/products/lamp"),
        ("/products/lamp", "/pages/lamp"),
        ("/pages/old", "/products?category=home"),
        ("/collections/sale", "/products/lamp"),
        ("/de/lampe.html", "/de/products/lamp"),
        ("/fr/pages/lampe", "/products/lamp"),
        ("/pages/returns", "/policies/refund-policy"),
        ("/help", "/pages/returns"),
        ("/same", "/de/same"),
        ("/item?id=1", "/products/lamp"),
    ]);
    for (url, expected) in [
        ("/blogs/news/light?utm=1", "/products/lamp?utm=1#reviews"),
        ("/item?id=1", "/products/lamp"),
        ("/item?id=1&utm_source=x", "/products/lamp?utm_source=x"),
        ("/products/old-lamp", "/products/lamp"),
        ("/de/products/old-lamp", "/de/products/lamp"),
        ("/pages/old?utm=1", "/products?category=home&utm=1"),
        ("/collections/sale", "/products/lamp"),
        ("/de/lampe.html", "/de/products/lamp"),
        ("/fr/pages/lampe", "/products/lamp"),
        ("/fr/blogs/news/light", "/blogs/news/light"),
        ("/products/lamp/", "/products/lamp"),
        ("/help", "/pages/returns"),
    ] {
        assert_eq!(
            shop.get(url).await.expect(301).location(),
            expected,
            "{url}"
        );
    }
    shop.get("/products/lamp").await.expect(200);
    for url in [
        "/pages/returns",
        "/same",
        "/de/same",
        "/v1/products/old-lamp",
        "/other",
    ] {
        shop.get(url).await.expect(404);
    }
    shop.encoded_form("/help", "").await.expect(404);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cached_404_ends_with_the_purge_of_a_new_redirect() {
    let shop = Shop::start("eu=127.0.0.1:9", &[]).await;
    shop.get("/old").await.expect(404);
    let redirects = &shop.catalog.redirects;
    redirects.lock().unwrap().insert("/old", "/products/lamp");
    shop.catalog.purge(1, "listing");
    until("the redirect", async || {
        shop.get("/old").await.status == 301
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn no_old_url_is_called_gone_while_the_catalog_fails() {
    let catalog = catalog(|_| async { plain(500, "") }).await;
    let edge = Edge::in_front_of(&catalog.address, &[]).await;
    edge.get("/product/vase/").await.expect(503);
}
