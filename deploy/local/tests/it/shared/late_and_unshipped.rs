//! Pages, orders and messages say what ships later, and what needs no shipping.

use deploy_api::ProcessKind;
use test_support::{Client, field, until};

use crate::{
    forms::{add_to_cart, quote_fields, target_of, with_session},
    mailbox::{message, new_email},
    products::page_with,
    running::Running,
    shop::Api,
    staff::Dashboard,
    stores::{receive, stores_agree},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backordered_units_are_named_from_the_cart_to_the_picking_list() {
    const NOTE: &str = "2 on backorder";
    const TIME: &str = "Ready 15 business days after your order";
    let running = Running::shared().await;
    let file = "Handle,Title,Variant SKU,Variant Inventory Qty,Variant Price,Variant Supply,Variant Backorder Days\nstool,Stool,STOOL,1,20,on_order 10,15\n";
    running.sell(file).await;
    let api = Api::new(&running);
    let browser = with_session(&api.register().await);
    add_to_cart(&browser, "STOOL", "3").await;
    until("the cart to allow the backorder", async || {
        let cart = browser.get("/cart").await.text;
        cart.contains(NOTE)
            && cart.contains(TIME)
            && !cart.contains("name=\"quantity\" value=\"1\">")
    })
    .await;
    let contact = new_email();
    let typed = [
        ("name", "Ada"),
        ("line1", "1 Main St"),
        ("city", "Berlin"),
        ("postal_code", "10115"),
        ("country", "DE"),
        ("contact", &contact),
        ("shipping_method", "standard"),
    ];
    let page = browser.form("/checkout/update", typed).await.text;
    assert!(page.contains(NOTE), "{page}");
    assert!(!page.contains("<small>Arrives in"), "{page}");
    let priced = quote_fields(&page);
    let order = target_of(
        browser
            .form("/checkout", [&typed[..], &priced].concat())
            .await,
    );
    assert!(browser.get(&order).await.text.contains(NOTE));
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
async fn a_course_needs_no_shipping_and_keeps_its_limit() {
    let running = Running::shared().await;
    let file = "Handle,Title,Variant SKU,Variant Inventory Qty,Variant Price,Variant Requires Shipping\ncourse,Course,COURSE,2,60,FALSE\n";
    running.sell(file).await;
    let api = Api::new(&running);
    page_with(&api, "/products/course", "data-sku=\"COURSE\"", true).await;
    let contact = new_email();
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
        let browser = with_session(&api.register().await);
        add_to_cart(&browser, "COURSE", "2").await;
        let page = browser.form("/checkout/update", typed).await.text;
        assert!(page.contains("No shipping required"), "{page}");
        assert!(!page.contains("value=\"standard\""), "{page}");
        assert!(page.contains("Buy now for $120.00"), "{page}");
        checkouts.push((browser, page));
    }
    let buy = async |(browser, page): &(Client, String)| {
        let priced = [
            "cart_id",
            "quote_id",
            "quoted_method",
            "shipping_method",
            "seen",
        ]
        .map(|name| (name, field(page, name)));
        browser
            .form("/checkout", [&typed[..], &priced].concat())
            .await
    };
    let order = target_of(buy(&checkouts[0]).await);
    let page = buy(&checkouts[1]).await.text;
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
    let detail = running.staff(ProcessKind::Orders).read(&order[1..]).await;
    assert_eq!(detail["order"]["status"], "delivered", "{detail}");
    let page = checkouts[0].0.get(order).await.text;
    assert!(page.contains("Your order is complete"), "{page}");
    stores_agree(&running).await;
}
