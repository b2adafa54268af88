//! The redirect table: its routes, its imports, and its copy in the search index.

use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::until;

use super::{
    import::import,
    setup::{Database, Server, upload},
};

/// The target that an edge gets for a URL.
async fn target(server: &Server, url: &str) -> Value {
    let url = url.replace('%', "%25").replace('?', "%3F");
    let found = server
        .get(&format!("/internal/v1/redirect?url={url}"))
        .await;
    assert_eq!(found.header("surrogate-key"), "listing", "{found}");
    found.json()["to"].take()
}

async fn until_target(server: &Server, url: &str, expected: Value) {
    until(url, async || target(server, url).await == expected).await;
}

#[tokio::test]
async fn staff_add_change_and_delete_redirects() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let staff = server.staff(&[Permission::Content]);
    let add = |from: &str, to: &str| staff.post("redirects", json!({"from": from, "to": to}));
    let added = add("https://old.example/Caf%C3%A9/", "/b")
        .await
        .expect(201)
        .json();
    assert_eq!(added["from"], "/café");
    assert_eq!(add("/café", "/b").await.expect(201).json(), added);
    add("/café", "/c").await.expect(409).has("redirect_exists");
    add("/b", "/c").await.expect(201);
    for (from, to, code) in [
        ("/c", "/CAF%C3%A9/?a=1", "redirect_loop"),
        ("/d", "/d#top", "redirect_loop"),
        ("/d", "https://other.example/", "invalid_redirect_target"),
        ("/", "/d", "invalid_redirect_source"),
    ] {
        add(from, to).await.expect(400).has(code);
    }
    until_target(&server, "/CAF%c3%a9?utm=1", json!("/b")).await;

    let first = staff.read("redirects?limit=1").await;
    let cursor = first["next_cursor"].as_str().unwrap();
    let rest = staff.read(&format!("redirects?cursor={cursor}")).await;
    assert_eq!(rest["items"], json!([added]));
    assert_eq!(staff.read("redirects?q=CAF").await["items"], json!([added]));

    let path = format!("redirects/{}", added["id"].as_str().unwrap());
    staff
        .put(&path, json!({"to": "/products"}))
        .await
        .expect(200);
    until_target(&server, "/caf%C3%A9", json!("/products")).await;
    staff.delete(&path).await.expect(204);
    until_target(&server, "/caf%C3%A9", Value::Null).await;
    staff
        .put(&path, json!({"to": "/products"}))
        .await
        .expect(404);
    assert_eq!(server.read("/v1/products").await["facets"]["total"], 0);

    let other = server.staff(&[Permission::Products, Permission::Import]);
    other.get("redirects").await.expect(403);
    upload(&other, "redirects/import", "").await.expect(403);
}

#[tokio::test]
async fn a_file_of_redirects_loses_only_its_wrong_rows_and_corrects() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let staff = server.staff(&[Permission::Content]);
    let file = "Redirect from,Redirect to\n/a,/b\n/b,/a\n/c,//other.example\n/A/,/e\n/list?page=2,/products\n";
    let report = upload(&staff, "redirects/import", file)
        .await
        .expect(200)
        .json();
    assert_eq!(report["new"], 2, "{report}");
    let errors = report["errors"].as_array().unwrap().iter();
    let errors: Vec<Value> = errors
        .map(|error| json!([error["row"], error["reason"]["code"]]))
        .collect();
    assert_eq!(
        json!(errors),
        json!([
            [3, "redirect_loop"],
            [4, "invalid_redirect_target"],
            [5, "redirect_repeated"]
        ])
    );

    let file = "Redirect to;Redirect from\n/pages/about;/a\n/products;/list?page=2\n";
    let report = upload(&staff, "redirects/import", file)
        .await
        .expect(200)
        .json();
    assert_eq!(
        report,
        json!({"new": 0, "changed": 1, "unchanged": 1, "failed": 0, "errors": []})
    );
    until_target(&server, "/a", json!("/pages/about")).await;
    assert_eq!(target(&server, "/list?page=2").await, "/products");
    assert_eq!(target(&server, "/list").await, Value::Null);
    let refused = upload(&staff, "redirects/import", "Handle,Title\na,A\n").await;
    refused.expect(400).has("Redirect from");
}

#[tokio::test]
async fn the_urls_of_woocommerce_work_without_postgresql() {
    let database = Database::create().await;
    let file = "ID,Type,SKU,Name,Published,Regular price,Categories\n\
        7,simple,V1,Potter's Vase,1,20,Home & Garden > Vases\n8,simple,V2,Potter's Vase,1,20,\n";
    assert_eq!(import(&database, file, &["--dry-run"])["redirects"], 5);
    assert_eq!(import(&database, file, &[])["redirects"], 5);
    assert_eq!(import(&database, file, &[])["redirects"], 0);

    // A new index gets the redirects that exist.
    let server = Server::start(&database).await;
    let staff = server.staff(Permission::ALL);
    let shop = staff.read("redirects?q=/shop").await;
    let path = format!("redirects/{}", shop["items"][0]["id"].as_str().unwrap());
    staff.put(&path, json!({"to": "/"})).await.expect(200);
    import(&database, file, &[]);
    assert_eq!(staff.read("redirects?q=/shop").await["items"][0]["to"], "/");
    until_target(&server, "/shop/", json!("/")).await;

    let folder = server.stop().await;
    let server = Server::start_in(folder, "postgres://nobody@127.0.0.1:9/none").await;
    server.ready().await;
    for (url, expected) in [
        ("/product/potters-vase/", json!("/products/potter-s-vase")),
        (
            "/product/potters-vase-2/",
            json!("/products/potter-s-vase-2"),
        ),
        (
            "/product-category/home-garden/vases/",
            json!("/products?category=home-garden/vases"),
        ),
        ("/product/other/", Value::Null),
    ] {
        assert_eq!(target(&server, url).await, expected, "{url}");
    }
}

#[tokio::test]
async fn a_corrected_product_file_corrects_its_redirects() {
    let database = Database::create().await;
    let file = |lamp: u8, rug: u8| {
        format!("Handle,Title,Price,URL\nlamp,Lamp,20,/item?id={lamp}\nrug,Rug,9,/item?id={rug}\n")
    };
    let first = import(&database, &file(2, 2), &[]);
    assert_eq!(first["redirects"], 1, "{first}");
    assert_eq!(first["remarks"][0]["message"]["code"], "old_url_repeated");
    assert_eq!(import(&database, &file(1, 2), &[])["redirects"], 2);
    assert_eq!(import(&database, &file(2, 1), &[])["redirects"], 2);
    let server = Server::start(&database).await;
    assert_eq!(target(&server, "/item?id=1").await, "/products/rug");
    assert_eq!(target(&server, "/item?id=2").await, "/products/lamp");
}
