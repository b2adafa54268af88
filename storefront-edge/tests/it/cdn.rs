//! A shared cache in front of the edge gets no purges.

use axum::response::IntoResponse;
use test_support::{Reply, eventually};

use crate::scripted::{Asked, Edge, catalog, is_hit, plain};

const IMMUTABLE: &str = "public, max-age=31536000, immutable";

#[tokio::test(flavor = "multi_thread")]
async fn catalog_json_is_as_fresh_as_a_list_page_on_misses_and_hits() {
    let catalog = catalog(|asked: Asked| async move {
        let caching = match asked.path.as_str() {
            "/images/lamp.jpg" => IMMUTABLE,
            "/v1/sellers/nobody" => return plain(404, ""),
            _ => "public, max-age=5, s-maxage=600, stale-while-revalidate=30",
        };
        let headers = [("cache-control", caching), ("age", "40"), ("etag", "\"a\"")];
        (headers, "{}").into_response()
    })
    .await;
    let edge = Edge::start(&catalog, &[], &[], &[]).await;
    let check = |reply: &Reply| {
        for (name, value) in [
            ("cache-control", "public, max-age=5"),
            ("age", "0"),
            ("access-control-allow-origin", "*"),
        ] {
            let values: Vec<_> = reply.headers.get_all(name).iter().collect();
            assert_eq!(values, [value], "{reply}");
        }
        assert_eq!(reply.headers.get_all("date").iter().count(), 1, "{reply}");
    };
    for path in [
        "/v1/products?id=7",
        "/v1/products/lamp/related",
        "/v1/products/lamp/reviews",
        "/v1/categories",
        "/v1/sellers/oilmill",
        "/v1/shop",
    ] {
        check(&edge.get(path).await.expect(200));
        let hit = async || Some(edge.get(path).await).filter(is_hit);
        check(&eventually("a hit", hit).await);
        let conditional = edge.get(path).header("if-none-match", "\"a\"");
        check(&conditional.await.expect(304));
    }
    let missing = edge.get("/v1/sellers/nobody").await.expect(404);
    assert_eq!(missing.header("cache-control"), "");
    for _ in 0..2 {
        let image = edge.get("/images/lamp.jpg").await;
        assert_eq!(image.header("cache-control"), IMMUTABLE);
    }
}
