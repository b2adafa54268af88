//! The dashboard describes the admin APIs of all services in one document.

use std::collections::BTreeSet;

use test_support::Client;

use super::{openapi::entries, shop::Shop};

#[tokio::test]
async fn one_document_has_what_an_api_key_can_call_and_needs_no_key() {
    let shop = Shop::start(&[]).await;
    let stranger = Client::new(&shop.browser.base);
    let document = stranger.read("/admin/v1/openapi.json").await;
    let paths = &document["paths"];
    for name in ["orders", "products", "api-keys", "webhooks", "audit"] {
        let list = &paths[format!("/admin/v1/{name}")]["get"];
        assert!(list.is_object(), "{name}");
    }
    assert_eq!(paths.get("/admin/v1/token"), None);
    let mut ids = BTreeSet::new();
    for (_, operation) in entries(paths).flat_map(|(_, methods)| entries(methods)) {
        let id = operation["operationId"].as_str().unwrap();
        assert!(ids.insert(id), "{id} is there twice");
    }
    for rest in document.to_string().split("\"$ref\":\"#").skip(1) {
        let target = rest.split('"').next().unwrap();
        assert!(document.pointer(target).is_some(), "{target}");
    }
}
