//! Staff follow the import of Shopify's customers and orders.

use http::Method;
use serde_json::json;

use crate::shop::Shop;

#[tokio::test]
async fn an_upload_leads_to_a_preview_that_asks_for_the_proof_of_consents() {
    let remark = json!({"row": 4, "column": "<b>Phone", "reason": {"text": "no number"}, "left_out": "cell"});
    let preview = json!({"id": "7", "state": "preview", "consents": 2, "dropped_columns": ["Tags", "Note"],
        "remarks": [remark], "remarks_total": 1, "encoding": "windows-1252", "sample": "Zoë"});
    let shop = Shop::start(&[("GET customer-imports/7", 200, preview)]).await;
    let sent = shop
        .upload("/do/customers/import", "a.csv", "Email\n")
        .await;
    assert_eq!(sent.location(), "/customers/imports/7");
    assert!(shop.got("POST customers/import").is_none());

    let page = shop.open("/customers/imports/7").await;
    for text in [
        "does not store: Tags, Note",
        "this file as windows-1252",
        "Zoë",
        "&lt;b&gt;Phone",
        "Left out: this cell",
    ] {
        page.has(text);
    }
    let apply = "/do/customer-imports/7/apply";
    for has_proof in [false, true] {
        let typed = has_proof.then_some(("has_consent_proof:flag", "true"));
        shop.submit_on(&page, apply, typed.as_slice())
            .await
            .expect(303);
        let expected = json!({"has_consent_proof": has_proof});
        assert_eq!(shop.got("POST customer-imports/7/apply"), Some(expected));
    }
}

#[tokio::test]
async fn a_running_import_shows_its_progress_and_can_be_stopped() {
    let running = json!({"id": "7", "state": "applying", "rows": 900, "rows_done": 250});
    let shop = Shop::start(&[("GET order-imports/7", 200, running)]).await;
    let page = shop.open("/orders/imports/7").await;
    page.has("Rows done: 250 of 900");
    assert!(!page.text.contains("/apply"), "{page}");
    shop.submit_on(&page, "/do/order-imports/7", &[])
        .await
        .expect(303);
    assert!(shop.got("DELETE order-imports/7").is_some());
}

#[tokio::test]
async fn a_program_gets_the_result_that_came_too_late_for_the_service() {
    let pending = json!({"id": "7", "state": "applying"});
    let shop = Shop::start(&[("POST customers/import", 202, pending)]).await;
    let failure = json!({"text": "the file is empty"});
    for (later, status, text) in [
        (
            json!({"state": "done", "imported": 5}),
            200,
            "\"imported\":5",
        ),
        (
            json!({"state": "failed", "failure": failure}),
            400,
            "the file is empty",
        ),
    ] {
        shop.services().set("GET customer-imports/7", 200, later);
        let request = shop
            .browser
            .request(Method::POST, "/admin/v1/customers/import");
        request.body("Email\n").await.expect(status).has(text);
    }
}
