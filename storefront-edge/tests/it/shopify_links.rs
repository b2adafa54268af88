//! The links of a Shopify store keep working.

use serde_json::json;

use super::shop::Shop;

/// Where a chain of redirects ends.
async fn follow(shop: &Shop, link: &str) -> (u16, String) {
    let mut path = link.to_owned();
    for _ in 0..3 {
        let response = shop.get(&path).await;
        if ![301, 302].contains(&response.status) {
            return (response.status, path);
        }
        path = response.location().to_owned();
        let is_local = path.starts_with('/') && !path[1..].starts_with(['/', '\\']);
        assert!(is_local, "{link} leads to {path}");
    }
    panic!("{link} has too many redirects");
}

#[tokio::test(flavor = "multi_thread")]
async fn old_links_lead_to_their_pages() {
    let shop = Shop::start("eu=127.0.0.1:9", &[]).await;
    let page = json!({"title": {"en": "Policy"}, "text": {"en": "<p>Be fair.</p>"}});
    *shop.catalog.profile.lock().unwrap() = json!({"name": "The Shed", "pages": {"returns": page, "privacy-policy": page, "about-us": page}});
    shop.catalog.purge(1, "shop");
    shop.until_shown("/", "The Shed").await;
    for (link, expected) in [
        ("/collections", "/products"),
        ("/collections/all?page=2", "/products"),
        ("/collections/home/", "/products?category=home"),
        (
            "/collections/lamps/brass",
            "/products?category=home%2Flamps",
        ),
        ("/collections/desk-lamps", "/products?q=desk%20lamps"),
        (
            "/collections/vendors?q=A+%26+B",
            "/products?brand=A%20%26%20B",
        ),
        (
            "/collections/sale/products/lamp?variant=4011",
            "/products/lamp",
        ),
        ("/products/lamp?variant=40112233445566", "/products/lamp"),
        ("/search?type=product&q=red+lamp", "/products?q=red%20lamp"),
        ("/policies/refund-policy", "/pages/returns"),
        ("/policies/privacy-policy", "/pages/privacy-policy"),
        ("/pages/about-us", "/pages/about-us"),
        ("/account/login?return_url=//other.example", "/sign-in"),
        ("/account/reset/7001/abc", "/sign-in"),
        ("/de/collections/all", "/de/products"),
        ("/de/products/lamp?variant=4011", "/de/products/lamp"),
        ("/de-at/search?q=lamp", "/de/products?q=lamp"),
        ("/en-ca/policies/refund-policy", "/pages/returns"),
        ("/pt-BR/pages/about-us", "/pages/about-us"),
        ("/fr/products/lamp", "/products/lamp"),
        ("/en-gb", "/"),
    ] {
        assert_eq!(
            follow(&shop, link).await,
            (200, expected.to_owned()),
            "{link}"
        );
    }
    assert_eq!(
        follow(&shop, "/policies/shipping-policy").await.1,
        "/delivery"
    );
    // A browser must ask again, because the merchant can still make this collection.
    shop.get("/de/collections/desk-lamps").await.expect(302);
    shop.get("/collections/sale/products/lamp")
        .await
        .expect(301);
    for link in [
        "/policies/other",
        "/xx/products/lamp",
        "/en-us//other.example",
        "/en-us/%2F%2Fother.example",
        "/collections/all/products/%5C%5Cother.example%0D%0A",
    ] {
        assert_eq!(follow(&shop, link).await.0, 404, "{link}");
    }
}
