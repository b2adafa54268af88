//! Shoppers write, vote and report, and staff decide.

use reqwest::Method;
use serde_json::{Value, json};
use storefront_token::Permission;

use super::setup::{Database, KEYS, Server, eventually, fixture, shopper_token};

const REVIEW: &str = "/v1/products/lamp/review";

async fn write(server: &Server, shopper: u128, stars: u8, text: &str) -> (u16, Value) {
    let review = json!({"stars": stars, "title": "My lamp", "text": text, "author": format!("Shopper {shopper}")});
    server
        .send(&shopper_token(shopper), Method::PUT, REVIEW, Some(review))
        .await
}

/// Publishes or rejects a review with the current version.
async fn decide(server: &Server, id: &str, decision: Value) -> Value {
    let token = KEYS.staff_token(&[Permission::Reviews]);
    let all = server
        .send(&token, Method::GET, "/admin/v1/reviews", None)
        .await
        .1;
    let review = all["items"]
        .as_array()
        .unwrap()
        .iter()
        .find(|review| review["id"] == id)
        .unwrap();
    let request = server
        .http
        .patch(format!("{}/admin/v1/reviews/{id}", server.base))
        .bearer_auth(&token)
        .json(&decision);
    let response = request
        .header("if-match", format!("\"{}\"", review["version"]))
        .send()
        .await
        .unwrap();
    assert_eq!(response.status(), 200);
    response.json().await.unwrap()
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
        server.json("/v1/products/lamp/reviews").await["items"],
        json!([])
    );
    assert_eq!(server.get(REVIEW).await.status(), 401);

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
        let page = server.json("/v1/products/lamp/reviews?stars=4").await;
        (page["items"][0]["reply"] == "Thank you").then_some(page)
    })
    .await;
    assert_eq!(page["rating"], json!({"average": 4.0, "count": 1}));
    eventually("the stars in lists", async || {
        let found = server.json("/v1/products?min_rating=4").await;
        (found["items"][0]["rating"]["average"] == 4.0
            && found["facets"]["ratings"][0]["stars"] == 4)
            .then_some(())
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
    eventually("no stars", async || {
        server.json("/v1/products/lamp").await["rating"]
            .is_null()
            .then_some(())
    })
    .await;
    decide(&server, id, json!({"state": "rejected"})).await;
    assert_eq!(
        server
            .send(&shopper_token(1), Method::DELETE, REVIEW, None)
            .await
            .0,
        204
    );
    assert_eq!(
        server
            .send(&shopper_token(1), Method::GET, REVIEW, None)
            .await
            .0,
        404
    );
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
    let report = format!("/v1/reviews/{id}/report");
    assert_eq!(
        server
            .send(&shopper_token(1), Method::POST, &helpful, None)
            .await
            .0,
        404,
        "not the own one"
    );
    for _ in 0..2 {
        assert_eq!(
            server
                .send(&shopper_token(2), Method::POST, &helpful, None)
                .await
                .0,
            204
        );
    }
    let is_shown = async |helpful: Option<u64>| {
        eventually("the votes of the review", async || {
            let page = server.json("/v1/products/lamp/reviews").await;
            (page["items"][0]["helpful"].as_u64() == helpful).then_some(())
        })
        .await;
    };
    is_shown(Some(1)).await;
    assert_eq!(
        server
            .send(&shopper_token(2), Method::DELETE, &helpful, None)
            .await
            .0,
        204
    );
    is_shown(Some(0)).await;
    for shopper in [2, 2, 3] {
        assert_eq!(
            server
                .send(
                    &shopper_token(shopper),
                    Method::POST,
                    &report,
                    Some(json!({"reason": "Advertising"}))
                )
                .await
                .0,
            204
        );
    }
    let token = KEYS.staff_token(&[Permission::Reviews]);
    let published = "/admin/v1/reviews?state=published";
    let (_, published) = server.send(&token, Method::GET, published, None).await;
    assert_eq!(
        published["items"].as_array().unwrap().len(),
        1,
        "two shoppers are not enough"
    );
    server
        .send(
            &shopper_token(4),
            Method::POST,
            &report,
            Some(json!({"reason": "Insults"})),
        )
        .await;
    is_shown(None).await;
    let waiting = server
        .send(&token, Method::GET, "/admin/v1/reviews?state=pending", None)
        .await
        .1;
    assert_eq!(
        waiting["items"][0]["reports"],
        json!(["Advertising", "Advertising", "Insults"])
    );
}

#[tokio::test]
async fn a_shopper_cannot_flood_the_shop_with_reviews_or_use_the_pictures_of_others() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let server = Server::start(&database).await;
    let mut png = std::io::Cursor::new(Vec::new());
    image::DynamicImage::new_rgb8(2_000, 1_000)
        .write_to(&mut png, image::ImageFormat::Png)
        .unwrap();
    let upload = async |body: Vec<u8>| {
        let request = server
            .http
            .post(format!("{}/v1/review-pictures", server.base))
            .bearer_auth(shopper_token(1))
            .body(body);
        let response = request.send().await.unwrap();
        (
            response.status().as_u16(),
            response.json::<Value>().await.unwrap(),
        )
    };
    assert_eq!(upload(b"<svg onload=alert(1)>".to_vec()).await.0, 400);
    let (status, picture) = upload(png.into_inner()).await;
    assert_eq!(status, 201, "{picture}");
    let src = picture["src"].as_str().unwrap();
    let served = server.get(&src.replace("1600", "320")).await;
    assert_eq!(served.headers()["content-type"], "image/jpeg");
    let small = image::load_from_memory(&served.bytes().await.unwrap()).unwrap();
    assert_eq!(small.width(), 320);
    assert_eq!(small.height(), 160);
    let review = json!({"stars": 5, "author": "Eve", "pictures": [src]});
    assert_eq!(
        server
            .send(&shopper_token(2), Method::PUT, REVIEW, Some(review.clone()))
            .await
            .0,
        400
    );
    assert_eq!(
        server
            .send(&shopper_token(1), Method::PUT, REVIEW, Some(review))
            .await
            .0,
        200
    );

    // Changes of one review count too.
    for _ in 0..20 {
        assert_eq!(write(&server, 9, 1, "Bad").await.0, 200);
    }
    assert_eq!(write(&server, 9, 1, "Worse").await.0, 429);

    // An account that is erased leaves nothing behind.
    let erase = json!({"shopper_id": uuid::Uuid::from_u128(1), "home": "eu"});
    assert_eq!(
        server
            .send("", Method::POST, "/internal/v1/erasures", Some(erase))
            .await
            .0,
        204
    );
    assert_eq!(server.get(src).await.status(), 404);
    assert_eq!(
        server
            .send(&shopper_token(1), Method::GET, REVIEW, None)
            .await
            .0,
        404
    );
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
