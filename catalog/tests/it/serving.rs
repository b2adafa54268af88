//! Products over HTTP.

use catalog_api::{CatalogChange, CatalogClient};
use futures_util::StreamExt;
use serde_json::json;
use storefront_service::background_context;
use storefront_types::Sku;
use test_support::{saw, until};

use super::setup::{Database, Server, fixture};

#[tokio::test]
async fn products_are_found_filtered_sorted_and_paged() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let server = Server::start(&database).await;
    let titles = async |query: &str| {
        let page = server.read(&format!("/v1/products?{query}")).await;
        page["items"]
            .as_array()
            .unwrap()
            .iter()
            .map(|item| item["title"].as_str().unwrap().to_owned())
            .collect::<Vec<_>>()
    };
    assert_eq!(
        titles("sort=price_asc").await,
        ["Ocean Shirt", "Lamp", "Varsity Top"]
    );
    assert_eq!(
        titles("q=halden&sort=title").await,
        ["Ocean Shirt", "Varsity Top"]
    );
    assert_eq!(titles("category=clothing/tops").await, ["Varsity Top"]);
    assert_eq!(titles("min_price=5500&max_price=5999").await, ["Lamp"]);
    let first = server.read("/v1/products?limit=2&sort=title").await;
    assert_eq!(first["facets"]["total"], 3);
    assert_eq!(
        first["facets"]["categories"][0],
        json!({"slug": "clothing", "name": "Clothing", "count": 2})
    );
    assert_eq!(
        titles(&format!(
            "limit=2&sort=title&cursor={}",
            first["next_cursor"].as_str().unwrap()
        ))
        .await,
        ["Varsity Top"]
    );
    let shirt = server.read("/v1/products/ocean-shirt").await;
    assert!(!shirt["description"].as_str().unwrap().contains("script"));
    assert_eq!(shirt["variants"][0]["sku"], json!("ocean-shirt"));
    assert_eq!(shirt["variants"][0]["price"]["amount"], json!(5000));
    assert_eq!(
        server
            .read(&format!("/v1/products/{}", shirt["id"].as_str().unwrap()))
            .await["handle"],
        "ocean-shirt"
    );
    for (query, name) in [
        ("limit=0", "limit"),
        ("cursor=x", "cursor"),
        ("sort=best", "sort"),
        ("page=2", "page"),
    ] {
        let answer = server.get(&format!("/v1/products?{query}")).await;
        let problem = answer.expect(400).json();
        assert_eq!(problem["invalid_params"][0]["name"], name, "{problem}");
    }
    server.get("/v1/products/nothing").await.expect(404);
}

#[tokio::test]
async fn one_request_returns_what_a_whole_cart_shows() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let server = Server::start(&database).await;
    let skus = ["varsity-top:medium", "nothing", "LAMP-1"];
    let request = server.post("/internal/v1/goods", json!({"skus": skus}));
    let answer = request.await.json();
    let goods = answer["goods"].as_array().unwrap();
    assert_eq!(goods.len(), 2, "{answer}");
    assert_eq!(goods[0]["title"], "Varsity Top");
    assert_eq!(goods[0]["options"], json!(["Medium"]));
    assert_eq!(goods[0]["handle"], "varsity-top");
    assert_eq!(goods[1]["sku"], "LAMP-1");
    assert_eq!(goods[1]["options"], json!([]));
}

#[tokio::test]
async fn clients_can_revalidate_a_product() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let server = Server::start(&database).await;
    let answer = server.get("/v1/products/lamp").await;
    assert!(answer.header("cache-control").contains("s-maxage"));
    assert!(answer.header("surrogate-key").starts_with("product:"));
    let known = format!("\"x\", {}", answer.header("etag"));
    let request = server.get("/v1/products/lamp");
    request.header("if-none-match", known).await.expect(304);
}

#[tokio::test]
async fn a_later_import_changes_prices_and_publishes_a_purge() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let server = Server::start(&database).await;
    let client = CatalogClient::new(&[server.base.replace("http://", "")]);
    let context = background_context();
    let mut feed = client.changes(&context, None).await.unwrap();
    assert!(matches!(
        feed.next().await.unwrap().unwrap(),
        CatalogChange::Reset { .. }
    ));
    let skus = [Sku::parse("LAMP-1").unwrap()];
    let price = async || {
        let prices = client.prices(&context, &skus).await.unwrap();
        prices.quotes[0].unit_price.amount()
    };
    assert_eq!(price().await, 5999);
    let folder = tempfile::tempdir().unwrap();
    let dearer = folder.path().join("dearer.csv");
    std::fs::write(
        &dearer,
        std::fs::read_to_string(fixture())
            .unwrap()
            .replace("59.99", "61"),
    )
    .unwrap();
    database.import(&dearer, &[]);
    let tags = loop {
        if let CatalogChange::Purge { tags, .. } = feed.next().await.unwrap().unwrap() {
            break tags;
        }
    };
    assert!(
        tags.contains(&"listing".to_owned()) && tags.len() == 2,
        "{tags:?}"
    );
    until("the new price", async || saw(price().await) == 6100).await;
}
