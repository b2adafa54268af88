//! An export of orders that waits for its confirmation, and an erased customer whom no import may
//! restore.

use deploy_api::ProcessKind::{Accounts, Orders};
use reqwest::Method;
use serde_json::json;
use test_support::until;

use crate::{
    own_shop::released_shop::requests::{get, id, import_customers, post},
    running::Running,
};

const ORDERS: &str = include_str!("../../../../../../../shopify/fixtures/orders.csv");

/// Both are customers with an order in the exports.
const KEPT: &str = "zoe@example.org";
const ERASED: &str = "ben@example.org";

#[derive(serde::Serialize, serde::Deserialize)]
pub(super) struct Imports {
    path: String,
}

async fn reaches(running: &Running, path: &str, state: &str) {
    until(&format!("the import's state {state}"), async || {
        get(running, path).await["state"] == state
    })
    .await;
}

impl Imports {
    pub(super) async fn fill(running: &Running) -> Self {
        let erasure = running
            .staff(Accounts)
            .post("erasures", json!({"contact": ERASED}));
        erasure.await.expect(204);
        let upload = running
            .staff(Orders)
            .request(Method::POST, "order-imports?file_name=orders.csv");
        let upload = upload.header("content-type", "text/csv").body(ORDERS);
        let path = format!(
            "order-imports/{}",
            id(&upload.await.expect_success().json())
        );
        reaches(running, &path, "preview").await;
        Self { path }
    }

    pub(super) async fn sell_on(&self, running: &Running) {
        post(running, &format!("{}/apply", self.path), json!({})).await;
        reaches(running, &self.path, "done").await;
        assert_eq!(import_customers(running).await["erased"], 1);
        for (service, list) in [(Orders, "imported-orders"), (Accounts, "customers")] {
            for (contact, expected) in [(KEPT, 1), (ERASED, 0)] {
                let found = running
                    .staff(service)
                    .read(&format!("{list}?q={contact}"))
                    .await;
                assert_eq!(
                    found["items"].as_array().unwrap().len(),
                    expected,
                    "{found}"
                );
            }
        }
    }
}
