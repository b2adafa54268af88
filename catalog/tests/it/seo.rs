//! The titles and descriptions of products for search engines.

use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::until;

use super::{
    export::export,
    import::import,
    setup::{Database, Server, report},
};

#[tokio::test]
async fn the_texts_are_imported_edited_served_and_exported() {
    let database = Database::create().await;
    let header = "Handle,Title,Variant Price,Variant Grams,Variant SKU,SEO Title,SEO Description";
    let file =
        |lamp: &str| format!("{header}\nlamp,Lamp,20,450,LAMP,{lamp}\nrug,Rug,9,0,RUG,=Rug,Soft\n");
    import(&database, &file("Brass desk lamp,Made by hand"), &[]);
    let server = Server::start(&database).await;
    let staff = server.staff(Permission::ALL);
    let lamp = server.read("/v1/products/lamp").await;
    assert_eq!(lamp["seo_title"], "Brass desk lamp");
    assert_eq!(lamp["seo_description"], "Made by hand");
    assert_eq!(lamp["weights_g"], json!({"LAMP": 450}));

    let path = format!("products/{}", lamp["id"].as_str().unwrap());
    let patch = |version: i64, fields: Value| staff.patch(&path, fields).if_match(version);
    let wrong = json!({"seo_title": "a".repeat(501), "seo_description": 7});
    let refused = patch(1, wrong).await.expect(400);
    refused.has("\"seo_title\"");
    refused.has("\"seo_description\"");
    let fields = json!({"seo_title": " Desk\nlamp ", "translations": {"de": {"title": "Lampe"}},
        "variants": {"LAMP": {"barcode": "978-3-16-148410-0"}}});
    let changed = patch(1, fields).await.expect(200).json();
    assert_eq!(changed["seo_title"], "Desk lamp");
    assert_eq!(changed["seo_description"], "Made by hand");
    until("the new title", async || {
        server.read("/v1/products/lamp").await["seo_title"] == "Desk lamp"
    })
    .await;
    let german = server.read("/v1/products/lamp?language=de").await;
    assert_eq!(german["seo_title"], Value::Null);
    assert_eq!(german["gtins"], json!({"LAMP": "9783161484100"}));

    let folder = tempfile::tempdir().unwrap();
    let exported = folder.path().join("export.csv");
    export(&database, &exported, "shopify");
    let other = Database::create().await;
    let taken = report(&other.import(&exported, &[]));
    assert_eq!(taken["unknown_columns"], json!([]));
    let copy = folder.path().join("copy.csv");
    export(&other, &copy, "shopify");
    let copy = std::fs::read_to_string(copy).unwrap();
    assert!(copy.contains(",Desk lamp,Made by hand,,\n"), "{copy}");
    assert!(copy.contains(",'=Rug,Soft,,\n"), "{copy}");

    // An empty cell removes a text, and so does an empty field.
    import(&database, &file(",Made by hand"), &[]);
    let lamp = staff.read(&path).await;
    assert_eq!(lamp["seo_title"], Value::Null, "{lamp}");
    let emptied = patch(
        lamp["version"].as_i64().unwrap(),
        json!({"seo_description": ""}),
    );
    assert_eq!(
        emptied.await.expect(200).json()["seo_description"],
        Value::Null
    );
}
