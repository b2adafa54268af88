//! The fields of a product that belong to an integration.

use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::until;

use super::{
    export::export,
    import::import,
    setup::{Database, Server},
};

#[tokio::test]
async fn own_fields_are_unique_private_and_kept() {
    let database = Database::create().await;
    let header = "Handle,Title,Variant Price,Variant SKU";
    import(&database, &format!("{header}\nrug,Rug,9,RUG\n"), &[]);
    let server = Server::start(&database).await;
    let staff = server.staff(Permission::ALL);
    let product = |handle: &str| {
        json!({
            "state": "published", "title": "Lamp", "handle": handle, "external_id": "ERP-1", "metadata": {"bin": "secret", "b": "2"},
            "variants": {handle: {"price": {"amount": 2000, "currency": "USD"}}},
        })
    };
    let lamp = staff
        .post("products", product("lamp"))
        .await
        .expect(201)
        .json();
    let taken = staff
        .post("products", product("other"))
        .await
        .expect(409)
        .json();
    assert_eq!(taken["invalid_params"][0]["name"], "external_id");
    let handles = async |query: &str| -> Value {
        let page = staff.read(&format!("products?{query}")).await;
        let items = page["items"].as_array().unwrap().iter();
        items.map(|item| item["handle"].clone()).collect()
    };
    assert_eq!(handles("").await, json!(["lamp", "rug"]));
    assert_eq!(handles("external_id=ERP-1").await, json!(["lamp"]));
    assert_eq!(handles("external_id=ERP").await, json!([]));
    let since = format!("updated_since={}", lamp["updated_at"].as_str().unwrap());
    assert_eq!(handles(&since).await, json!(["lamp"]));
    staff.get("products?updated_since=7").await.expect(400);

    let path = format!("products/{}", lamp["id"].as_str().unwrap());
    let patch = async |fields: Value| {
        let seen = staff.read(&path).await;
        staff.patch(&path, fields).if_match(&seen["version"]).await
    };
    let refused = patch(json!({"title": "", "metadata": {"a": 1}}))
        .await
        .expect(400);
    refused.has("\"metadata.a\"");
    refused.has("\"title\"");
    patch(json!({"metadata": {"b": null}})).await.expect(200);
    let mut whole = staff.read(&path).await;
    whole["title"] = json!("Desk lamp");
    patch(whole).await.expect(200);
    until("the new title", async || {
        let shown = server.get("/v1/products/lamp").await;
        assert!(!shown.text.contains("secret") && !shown.text.contains("ERP-1"));
        shown.text.contains("Desk lamp")
    })
    .await;

    let folder = tempfile::tempdir().unwrap();
    let exported = folder.path().join("export.csv");
    export(&database, &exported, "shopify");
    let exported = std::fs::read_to_string(exported).unwrap();
    let cells = r#",ERP-1,"{""bin"":""secret""}""#;
    assert!(exported.contains(cells), "{exported}");
    import(&database, &exported.replace("Desk lamp", "Floor lamp"), &[]);
    let listed = &staff.read("products?q=floor").await["items"][0];
    assert_eq!(listed["external_id"], "ERP-1", "{listed}");
    assert_eq!(listed["metadata"], json!({"bin": "secret"}));

    let cleared = patch(json!({"external_id": null, "metadata": null})).await;
    assert_eq!(cleared.expect(200).json()["metadata"], json!({}));
    staff.post("products", product("other")).await.expect(201);
}
