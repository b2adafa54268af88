//! Shoppers write, vote and report, and staff decide.

use reqwest::Method;
use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::{eventually, until};

use super::setup::{Database, Server, black_png, fixture, upload};

const REVIEW: &str = "/v1/products/lamp/review";

async fn write(server: &Server, shopper: u128, stars: u8, text: &str) -> (u16, Value) {
    let review = json!({"stars": stars, "title": "My lamp", "text": text, "author": format!("Shopper {shopper}")});
    server.shopper(shopper).put(REVIEW, review).await.parts()
}

/// Publishes or rejects a review with the current version.
async fn decide(server: &Server, id: &str, decision: Value) -> Value {
    let staff = server.staff(&[Permission::Reviews]);
    let all = staff.read("reviews").await;
    let review = all["items"]
        .as_array()
        .unwrap()
        .iter()
        .find(|review| review["id"] == id)
        .unwrap();
    let change = staff.patch(&format!("reviews/{id}"), decision);
    change.if_match(&review["version"]).await.expect(200).json()
}

#[tokio::test]
async fn staff_publish_a_review_and_its_stars_appear_everywhere() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let server = Server::start(&database).await;
    let (status, own) = write(&server, 1, 4, "Bright").await;
    assert_eq!(status, 200, "{own}");
    assert_eq!(own["state"], json!("pending"), "{own}");
    assert_eq!(own["is_verified"], json!(false), "{own}");
    assert_eq!(
        server.read("/v1/products/lamp/reviews").await["items"],
        json!([])
    );
    server.get(REVIEW).await.expect(401);

    let id = own["id"].as_str().unwrap();
    let decided = decide(
        &server,
        id,
        json!({"state": "published", "reply": "Thank you"}),
    )
    .await;
    assert_eq!(decided["state"], json!("published"));
    assert_eq!(decided["product_title"], json!("Lamp"));
    let page = eventually("the review", async || {
        let page = server.read("/v1/products/lamp/reviews?stars=4").await;
        (page["items"][0]["reply"] == "Thank you").then_some(page)
    })
    .await;
    assert_eq!(page["rating"], json!({"average": 4.0, "count": 1}));
    until("the stars in lists", async || {
        let found = server.read("/v1/products?min_rating=4").await;
        found["items"][0]["rating"]["average"] == 4.0 && found["facets"]["ratings"][0]["stars"] == 4
    })
    .await;

    // A changed review waits again, because only its author knows what it says now.
    let (_, changed) = write(&server, 1, 1, "Dark").await;
    assert_eq!(
        changed["state"],
        json!("pending"),
        "one review for each shopper"
    );
    assert_eq!(changed["id"], own["id"], "one review for each shopper");
    until("no stars", async || {
        server.read("/v1/products/lamp").await["rating"].is_null()
    })
    .await;
    decide(&server, id, json!({"state": "rejected"})).await;
    server.shopper(1).delete(REVIEW).await.expect(204);
    server.shopper(1).get(REVIEW).await.expect(404);
}

#[tokio::test]
async fn votes_count_once_and_three_reports_hide_a_review() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let server = Server::start(&database).await;
    let own = write(&server, 1, 5, "Nice").await.1;
    let id = own["id"].as_str().unwrap();
    decide(&server, id, json!({"state": "published"})).await;
    // Staff saw it, so reports only reach their list. An unseen one is hidden.
    let mut sql = <sqlx::PgConnection as sqlx::Connection>::connect(&database.url)
        .await
        .unwrap();
    sqlx::query("update review set is_approved = false")
        .execute(&mut sql)
        .await
        .unwrap();

    let helpful = format!("/v1/reviews/{id}/helpful");
    let vote = |shopper| server.shopper(shopper).request(Method::POST, &helpful);
    let report = |shopper, reason: &str| {
        let path = format!("/v1/reviews/{id}/report");
        server
            .shopper(shopper)
            .post(&path, json!({"reason": reason}))
    };
    assert_eq!(vote(1).await.status, 404, "not the own one");
    for _ in 0..2 {
        vote(2).await.expect(204);
    }
    let is_shown = async |helpful: Option<u64>| {
        until("the votes of the review", async || {
            let page = server.read("/v1/products/lamp/reviews").await;
            page["items"][0]["helpful"].as_u64() == helpful
        })
        .await;
    };
    is_shown(Some(1)).await;
    server.shopper(2).delete(&helpful).await.expect(204);
    is_shown(Some(0)).await;
    for shopper in [2, 2, 3] {
        report(shopper, "Advertising").await.expect(204);
    }
    let staff = server.staff(&[Permission::Reviews]);
    let published = staff.read("reviews?state=published").await;
    assert_eq!(
        published["items"].as_array().unwrap().len(),
        1,
        "two shoppers are not enough"
    );
    report(4, "Insults").await;
    is_shown(None).await;
    let waiting = staff.read("reviews?state=pending").await;
    assert_eq!(
        waiting["items"][0]["reports"],
        json!(["Advertising", "Advertising", "Insults"])
    );
}

#[tokio::test]
async fn a_shopper_cannot_flood_the_shop_with_reviews_or_use_the_images_of_others() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let server = Server::start(&database).await;
    let add_image = |file: &[u8]| upload(&server.shopper(1), "/v1/review-pictures", file);
    add_image(b"<svg onload=alert(1)>").await.expect(400);
    let image = add_image(&black_png(2_000, 1_000)).await.expect(201).json();
    let src = image["src"].as_str().unwrap();
    let served = server.get(&src.replace("1600", "320")).await;
    assert_eq!(served.header("content-type"), "image/jpeg");
    let small = image::load_from_memory(&served.bytes).unwrap();
    assert_eq!(small.width(), 320);
    assert_eq!(small.height(), 160);
    let review = json!({"stars": 5, "author": "Eve", "pictures": [src]});
    server.shopper(2).put(REVIEW, &review).await.expect(400);
    server.shopper(1).put(REVIEW, review).await.expect(200);

    // Changes of one review count too.
    for _ in 0..20 {
        assert_eq!(write(&server, 9, 1, "Bad").await.0, 200);
    }
    assert_eq!(write(&server, 9, 1, "Worse").await.0, 429);

    // An account that is erased leaves nothing behind.
    let erase = json!({"shopper_id": uuid::Uuid::from_u128(1), "home": "eu"});
    server
        .post("/internal/v1/erasures", erase)
        .await
        .expect(204);
    server.get(src).await.expect(404);
    server.shopper(1).get(REVIEW).await.expect(404);
}

#[tokio::test]
async fn the_stars_of_a_product_do_not_wait_for_another_new_review() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let server = Server::start(&database).await;
    let (_, own) = write(&server, 1, 4, "Bright").await;
    // The foreign key of a new review takes this lock, and its transaction then waits for the stars.
    let sql = sqlx::PgPool::connect(&database.url).await.unwrap();
    let mut other = sql.begin().await.unwrap();
    let lock = sqlx::query("select from product where handle = 'lamp' for key share");
    assert_eq!(lock.execute(&mut *other).await.unwrap().rows_affected(), 1);
    let id = own["id"].as_str().unwrap();
    let decided = decide(&server, id, json!({"state": "published"})).await;
    assert_eq!(decided["state"], json!("published"));
}
