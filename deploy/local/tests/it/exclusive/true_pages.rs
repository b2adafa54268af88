//! Cached pages say what can be bought, and at which price. The purges of another test would hide
//! a missing one.

use deploy_api::ProcessKind;
use serde_json::json;

use crate::{
    forms::{add_to_cart, with_session},
    products::page_with,
    running::Running,
    shop::Api,
    stores::receive,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_variant_meets_all_filters_and_a_restock_enters_the_list() {
    let running = Running::exclusive().await;
    let file = "Handle,Title,Type,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Qty,Variant Price\n\
        smock,Smock,Smocks,Size,S,SMOCK-S,0,10\nsmock,,,,L,SMOCK-L,5,50\n";
    running.sell(file).await;
    let api = Api::new(&running);
    let in_stock = "/products?category=smocks&available=true";
    let page = page_with(&api, in_stock, "/products/smock", true).await;
    assert!(
        page.contains("$50.00") && !page.contains("$10.00</p>"),
        "{page}"
    );
    for (filters, prices) in [
        ("option=Size:S", vec![1_000]),
        ("option=Size:L", vec![5_000]),
        ("option=Size:S&available=true", vec![]),
        ("option=Size:S&min_price=2000", vec![]),
        ("min_price=2000", vec![5_000]),
        ("max_price=2000&available=true", vec![]),
    ] {
        let list = api
            .at(0)
            .get(&format!("/v1/products?category=smocks&{filters}"))
            .await;
        let list = list.json();
        let items = list["items"].as_array().unwrap().iter();
        let found: Vec<_> = items
            .map(|item| item["price"]["amount"].as_i64().unwrap())
            .collect();
        assert_eq!(found, prices, "{filters}");
        assert_eq!(list["facets"]["total"], prices.len(), "{filters}");
    }
    let small = format!("{in_stock}&option=Size:S");
    page_with(&api, &small, "/products/smock", false).await;
    let json = format!("/v1{small}");
    page_with(&api, &json, "\"total\":0", true).await;
    receive(&running, "SMOCK-S", 1).await;
    page_with(&api, &small, "/products/smock", true).await;
    page_with(&api, &json, "\"total\":1", true).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hidden_product_leaves_the_recommendations() {
    let running = Running::exclusive().await;
    let file = |status: &str| {
        format!(
            "Handle,Title,Type,Status,Variant SKU,Variant Inventory Qty,Variant Price\n\
             red-whisk,Red Whisk,Whisks,active,WHISK-R,1,5\nblue-whisk,Blue Whisk,Whisks,{status},WHISK-B,1,5\n"
        )
    };
    running.sell(&file("active")).await;
    let api = Api::new(&running);
    page_with(&api, "/products/red-whisk", "/products/blue-whisk", true).await;
    running.import(&file("draft")).await;
    page_with(&api, "/products/red-whisk", "/products/blue-whisk", false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_running_sale_shows_the_price_that_the_cart_has() {
    const CHEAP: &str = "/v1/products?category=ladles&max_price=700";
    let running = Running::exclusive().await;
    let file = "Handle,Title,Type,Variant SKU,Variant Inventory Qty,Variant Price\nladle,Ladle,Ladles,LADLE,5,12.35\n";
    running.sell(file).await;
    let api = Api::new(&running);
    let pages = ["/products/ladle", "/products?category=ladles"];
    for page in pages {
        page_with(&api, page, "$12.35", true).await;
    }
    page_with(&api, CHEAP, "\"ladle\"", false).await;
    let effect =
        json!({"kind": "products", "items": {"collections": ["Ladles"]}, "off": {"ppm": 500_000}});
    let half = json!({"id": "ladles", "effect": effect});
    let effect = json!({"kind": "products", "items": {"skus": ["LADLE"]}, "off": {"ppm": 900_000}});
    let later = json!({"id": "ladles-later", "effect": effect, "conditions": {"from": "2099-01-01T00:00:00Z"}});
    let of_many = json!({"id": "ladles-many", "effect": effect, "conditions": {"min_quantity": 3}});
    for discount in [later, of_many, half] {
        running
            .staff(ProcessKind::Orders)
            .command("discounts", &discount)
            .await;
    }
    for page in pages {
        page_with(&api, page, "$6.17", true).await;
    }
    page_with(&api, CHEAP, "\"ladle\"", true).await;
    // The cart may be at another instance of `orders` than the one that told the catalog.
    running.reload_settings().await;
    let browser = with_session(&api.register().await);
    add_to_cart(&browser, "LADLE", "1").await.expect(303);
    let cart = browser.get("/cart").await.text;
    assert!(cart.contains("$6.17"), "{cart}");
}
