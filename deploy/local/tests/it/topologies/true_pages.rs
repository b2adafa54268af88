//! Pages, orders and messages say what can be bought, at which price, and what ships later.

use deploy_api::ProcessKind;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{
    consumer_law::message,
    forms::{Browser, field},
    ways_to_pay::{Dashboard, ask},
};
use crate::{
    running::{Running, eventually},
    shop::Api,
    stores::{receive, stores_agree},
};

const ORDERS: (ProcessKind, Method) = (ProcessKind::Orders, Method::POST);

/// Waits much less than the minute after which a cached page expires.
async fn page_with(api: &Api, path: &str, text: &str, is_there: bool) -> String {
    let wanted = format!("{text:?} to be {is_there} on {path}");
    let page = eventually(&wanted, async || {
        let page = api.get(0, path, "").await.text().await.ok()?;
        (page.contains(text) == is_there).then_some(page)
    });
    let page = tokio::time::timeout(std::time::Duration::from_secs(25), page).await;
    page.unwrap_or_else(|_| panic!("waited for {wanted}"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backordered_units_are_named_from_the_cart_to_the_picking_list() {
    const NOTE: &str = "2 on backorder";
    const TIME: &str = "Ready 15 business days after your order";
    let running = Running::shared().await;
    let file = "Handle,Title,Variant SKU,Variant Inventory Qty,Variant Price,Variant Supply,Variant Backorder Days\nstool,Stool,STOOL,1,20,on_order 10,15\n";
    running.sell(file).await;
    let api = Api::new(&running);
    let browser = Browser::new(api.clone(), api.register().await);
    browser
        .post("/cart/add", &[("sku", "STOOL"), ("quantity", "3")])
        .await;
    eventually("the cart to allow the backorder", async || {
        let cart = browser.get("/cart").await;
        (cart.contains(NOTE)
            && cart.contains(TIME)
            && !cart.contains("name=\"quantity\" value=\"1\">"))
        .then_some(())
    })
    .await;
    let contact = format!("{}@example.org", Uuid::new_v4().simple());
    let typed = [
        ("name", "Ada"),
        ("line1", "1 Main St"),
        ("city", "Berlin"),
        ("postal_code", "10115"),
        ("country", "DE"),
        ("contact", &contact),
        ("shipping_method", "standard"),
    ];
    let page = browser.post("/checkout/update", &typed).await.2;
    assert!(page.contains(NOTE), "{page}");
    assert!(!page.contains("<small>Arrives in"), "{page}");
    let priced =
        ["cart_id", "quote_id", "quoted_method", "seen"].map(|name| (name, field(&page, name)));
    let (status, order, page) = browser
        .post("/checkout", &[&typed[..], &priced].concat())
        .await;
    assert_eq!(status, StatusCode::SEE_OTHER, "{page}");
    assert!(browser.get(&order).await.contains(NOTE));
    let mail = message(&running, &contact, "our order").await;
    assert!(mail["text"].as_str().unwrap().contains(NOTE), "{mail}");
    page_with(&api, "/products/stool", TIME, true).await;

    let dashboard = Dashboard::open(&running).await;
    let order = order.split('?').next().unwrap();
    let page = dashboard.page(order).await;
    let (_, form) = page.split_once("id=\"ship-title\"").unwrap();
    let (form, _) = form.split_once("</form>").unwrap();
    assert!(form.contains(NOTE), "{form}");
    assert!(form.contains("value=\"1\""), "{form}");
    receive(&running, "STOOL", 2).await;
    assert!(!dashboard.page(order).await.contains(NOTE));
    stores_agree(&running).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_variant_meets_all_filters_and_a_restock_enters_the_list() {
    let running = Running::shared().await;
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
            .get(0, &format!("/v1/products?category=smocks&{filters}"), "")
            .await;
        let list: Value = list.json().await.unwrap();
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
    let running = Running::shared().await;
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
    let running = Running::shared().await;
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
        ask(&running, ORDERS, "discounts", Some(&discount)).await;
    }
    for page in pages {
        page_with(&api, page, "$6.17", true).await;
    }
    page_with(&api, CHEAP, "\"ladle\"", true).await;
    let browser = Browser::new(api.clone(), api.register().await);
    browser
        .post("/cart/add", &[("sku", "LADLE"), ("quantity", "1")])
        .await;
    let cart = browser.get("/cart").await;
    assert!(cart.contains("$6.17"), "{cart}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_course_needs_no_shipping_and_keeps_its_limit() {
    let running = Running::shared().await;
    let file = "Handle,Title,Variant SKU,Variant Inventory Qty,Variant Price,Variant Requires Shipping\ncourse,Course,COURSE,2,60,FALSE\n";
    running.sell(file).await;
    let api = Api::new(&running);
    page_with(&api, "/products/course", "data-sku=\"COURSE\"", true).await;
    let contact = format!("{}@example.org", Uuid::new_v4().simple());
    let typed = [
        ("name", "Ada"),
        ("line1", "1 Main St"),
        ("city", "Berlin"),
        ("postal_code", "10115"),
        ("country", "DE"),
        ("contact", &contact),
    ];
    let mut checkouts = Vec::new();
    for _ in 0..2 {
        let browser = Browser::new(api.clone(), api.register().await);
        browser
            .post("/cart/add", &[("sku", "COURSE"), ("quantity", "2")])
            .await;
        let page = browser.post("/checkout/update", &typed).await.2;
        assert!(page.contains("No shipping required"), "{page}");
        assert!(!page.contains("value=\"standard\""), "{page}");
        assert!(page.contains("Buy now for $120.00"), "{page}");
        checkouts.push((browser, page));
    }
    let buy = async |(browser, page): &(Browser, String)| {
        let priced = [
            "cart_id",
            "quote_id",
            "quoted_method",
            "shipping_method",
            "seen",
        ]
        .map(|name| (name, field(page, name)));
        browser
            .post("/checkout", &[&typed[..], &priced].concat())
            .await
    };
    let (status, order, page) = buy(&checkouts[0]).await;
    assert_eq!(status, StatusCode::SEE_OTHER, "{page}");
    let page = buy(&checkouts[1]).await.2;
    assert!(page.contains("Course is sold out."), "{page}");

    let mail = message(&running, &contact, "our order").await;
    assert!(
        mail["text"]
            .as_str()
            .unwrap()
            .contains("No shipping required"),
        "{mail}"
    );
    let order = order.split('?').next().unwrap();
    let dashboard = Dashboard::open(&running).await;
    dashboard.submit(order, "hand-over", &[]).await;
    let detail = ask(
        &running,
        (ProcessKind::Orders, Method::GET),
        &order[1..],
        None,
    )
    .await;
    assert_eq!(detail["order"]["status"], "delivered", "{detail}");
    let page = checkouts[0].0.get(order).await;
    assert!(page.contains("Your order is complete"), "{page}");
    stores_agree(&running).await;
}
