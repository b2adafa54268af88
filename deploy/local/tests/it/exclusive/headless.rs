//! A merchant allows an own front end in the dashboard, and every edge follows.

use deploy_api::ProcessKind;
use serde_json::json;
use test_support::{Client, until};

use crate::{running::Running, staff::Dashboard};

const PAGE: &str = "/settings/front-end";
const ORIGIN: &str = "https://headless.example";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn origins_and_the_server_key_reach_every_edge() {
    let running = Running::exclusive().await;
    let dashboard = Dashboard::open(&running).await;
    let staff = running.staff(ProcessKind::Catalog);
    let created = staff.post("shop/front-end-key", json!({})).await;
    let created = created.expect(201).json();
    let key = created["secret"].as_str().unwrap();
    for listed in [ORIGIN, ""] {
        let typed = [
            ("_method", "PATCH"),
            ("front_end_origins:lines", listed),
            ("script_origins:lines", listed),
        ];
        dashboard.submit_to(PAGE, "/shop", &typed).await;
        for edge in running.edges() {
            let edge = Client::new(edge);
            until("the origins", async || {
                let cart = edge.get("/v1/cart").header("origin", ORIGIN).await;
                let page = edge.get("/products").await;
                let has_scripts = page.header("content-security-policy").contains(ORIGIN);
                cart.header("access-control-allow-origin") == listed
                    && has_scripts != listed.is_empty()
            })
            .await;
            let list = |key: &str| edge.get("/v1/products").header("front-end-key", key);
            list(key).await.expect(200);
            list("fek_0").await.expect(401);
        }
    }
}
