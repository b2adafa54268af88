//! Shoppers far from PostgreSQL: no page waits for it, also while it is stopped.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use serde_json::json;
use sqlx::{Connection, PgConnection};
use storefront_token::Permission;
use test_support::{Proxy, until};

use super::setup::{Database, Server, fixture};

/// Each public route that pages read.
const PUBLIC: [&str; 15] = [
    "/v1/products",
    "/v1/products?q=lamp",
    "/v1/products?category=home",
    "/v1/products/lamp",
    "/v1/products/lamp?language=de",
    "/v1/products/lamp/related",
    "/v1/products/lamp/reviews",
    "/v1/products/lamp/reviews?limit=20&sort=newest",
    "/v1/products/lamp/reviews?stars=5&verified=false&sort=lowest",
    "/v1/products/ocean-shirt/reviews",
    "/v1/categories",
    "/v1/shop",
    "/internal/v1/sitemaps/0",
    "/images/chair-moss.svg",
    "/openapi.json",
];

/// Longest wait for one answer. A new connection to PostgreSQL would wait for seconds.
const LIMIT: Duration = Duration::from_millis(1_000);

/// Asks each route, and expects the product, its review and what shoppers buy with it.
async fn all_pages_work(server: &Server) {
    for path in PUBLIC {
        let began = Instant::now();
        server.get(path).await.expect(200);
        assert!(began.elapsed() < LIMIT, "{path} took {:?}", began.elapsed());
    }
    let reviews = server.read("/v1/products/lamp/reviews").await;
    assert_eq!(reviews["items"][0]["text"], "Bright", "{reviews}");
    assert_eq!(reviews["rating"], json!({"average": 5.0, "count": 1}));
    let related = server.read("/v1/products/lamp/related").await;
    assert_eq!(related["together"][0]["handle"], "ocean-shirt", "{related}");
    let sitemap = server.read("/internal/v1/sitemaps/0").await;
    assert_eq!(sitemap["parts"], 1);
    assert_eq!(sitemap["products"].as_array().unwrap().len(), 3);
}

async fn publish_a_review(server: &Server) {
    let review = json!({"stars": 5, "text": "Bright", "author": "Ada"});
    let path = "/v1/products/lamp/review";
    let review = server.shopper(1).put(path, review).await.json();
    let staff = server.staff(&[Permission::Reviews]);
    let path = format!("reviews/{}", review["id"].as_str().unwrap());
    let decision = staff.patch(&path, json!({"state": "published"}));
    decision.if_match(1).await.expect(200);
}

/// Two products that shoppers buy together, in five orders.
async fn sell_together(database: &Database) {
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    let buy = "insert into purchase (order_id, product_id, shopper_id, placed_at)
         select ('00000000-0000-0000-0000-00000000000' || nth)::uuid, id, gen_random_uuid(), now()
         from product, generate_series(1, 5) as nth where handle in ('lamp', 'ocean-shirt')";
    sqlx::query(buy).execute(&mut sql).await.unwrap();
    database.recommend();
}

#[tokio::test]
async fn pages_need_no_postgresql_in_any_region() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let near = Server::start(&database).await;
    let proxy = Proxy::to(&database.url).await;
    let far_url = proxy.url(&database.url);
    let far = Server::start_in(Arc::new(tempfile::tempdir().unwrap()), &far_url).await;
    far.ready().await;
    publish_a_review(&near).await;
    sell_together(&database).await;
    for server in [&near, &far] {
        until("the review in every region", async || {
            let reviews = server.read("/v1/products/lamp/reviews").await;
            let related = server.read("/v1/products/lamp/related").await;
            reviews["items"][0].is_object() && related["together"][0].is_object()
        })
        .await;
        all_pages_work(server).await;
    }

    proxy.drop_packets();
    all_pages_work(&far).await;

    let data = far.stop().await;
    let restarted = Server::start_in(data, &far_url).await;
    restarted.ready().await;
    all_pages_work(&restarted).await;
}
