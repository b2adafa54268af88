//! An assistant prepares a cart or a checkout, and the buyer takes over.

use deploy_api::ProcessKind;
use reqwest::Method;
use serde_json::{Value, json};
use test_support::until;
use uuid::Uuid;

use super::{
    buyer::Buyer,
    market::{Market, checkout},
    platform::{codes, line_items, send, text, totals},
};

fn path_of(checkout: &Value) -> String {
    format!("/checkout-sessions/{}", text(&checkout["id"]))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn google_hands_a_cart_over_without_any_proof() {
    let market = Market::open("carts").await;
    let google = market.platform.without_key();
    let mut wish = json!({"line_items": line_items(&[("VASE", 2), ("GARDENIA", 1), ("GONE", 1)])});
    wish["line_items"][0]["item"]["price"] = json!(1);
    wish["buyer"] = json!({"email": "ada.berg@example.org"});
    let key = Uuid::new_v4().to_string();
    let create = |wish: &Value| {
        let request = google.request(Method::POST, "/carts");
        send(request.key(&key).json(wish))
    };
    let (status, cart) = create(&wish).await;
    assert_eq!(status, 201, "{cart}");
    assert_eq!(totals(&cart), [("subtotal", 3_600), ("total", 3_600)]);
    assert_eq!(codes(&cart), ["out_of_stock", "item_unavailable"]);
    assert_eq!(cart["buyer"], Value::Null);
    assert_eq!(create(&wish).await, (201, cart.clone()));

    let wish = json!({"line_items": line_items(&[("VASE", 1)]), "discounts": {"codes": ["tulip10", "TULIP20"]}});
    assert_eq!(create(&wish).await.0, 409);
    let path = format!("/carts/{}", text(&cart["id"]));
    let (_, cart) = google.put(&path, &wish).await;
    assert_eq!(
        totals(&cart),
        [
            ("subtotal", 800),
            ("items_discount", -160),
            ("discount", -64),
            ("total", 576)
        ]
    );

    // The buyer may reach another region than the platform did.
    let buyer = Buyer::at(&market.first_edge);
    let page = buyer.open(text(&cart["continue_url"])).await;
    assert_eq!(page.url.path(), "/cart");
    page.has("$5.76");

    let (_, canceled) = google.post(&format!("{path}/cancel"), &json!({})).await;
    assert_eq!(canceled["line_items"], cart["line_items"]);
    assert_eq!(codes(&google.get(&path).await.1), ["not_found"]);
    buyer.open(text(&cart["continue_url"])).await.expect(410);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buyer_pays_the_total_of_the_chat_once() {
    let market = Market::open("chat").await;
    let platform = &market.platform;
    let wish = json!({"line_items": line_items(&[("TULIP-red-s", 5)])});
    let (_, begun) = platform.post("/checkout-sessions", &wish).await;
    assert_eq!(begun["status"], "incomplete");
    assert_eq!(codes(&begun), ["missing", "missing"]);
    let path = path_of(&begun);

    let wish = checkout(&[("TULIP-red-s", 5), ("VASE", 1)], "by-dove", &["FJORD"]);
    let (_, other) = platform.put(&path, &wish).await;
    assert_eq!(other["status"], "incomplete");
    let group = &other["fulfillment"]["methods"][0]["groups"][0];
    assert_eq!(group["selected_option_id"], "standard");

    let wish = checkout(
        &[("TULIP-red-s", 5), ("VASE", 1)],
        "fjord-express",
        &["FJORD"],
    );
    let (_, free) = platform.put(&path, &wish).await;
    let expected = [
        ("subtotal", 6_800),
        ("fulfillment", 1_000),
        ("discount", -1_000),
        ("tax", 1_700),
        ("total", 8_500),
    ];
    assert_eq!(totals(&free), expected);
    let link = text(&free["continue_url"]);
    let buyer = Buyer::at(&market.first_edge);
    buyer.open(link).await.has("$85.00");

    // The buyer goes back to the chat, and wants less.
    let mut wish = checkout(&[("TULIP-red-s", 2)], "fjord-express", &["tulip10"]);
    wish["line_items"][0]["quantity"] = json!(2.0);
    wish["fulfillment"]["methods"][0]["destinations"][0]["address_country"] = json!("NOR");
    let (_, ready) = platform.put(&path, &wish).await;
    let expected = [
        ("subtotal", 2_400),
        ("fulfillment", 1_000),
        ("discount", -240),
        ("tax", 790),
        ("total", 3_950),
    ];
    assert_eq!(totals(&ready), expected);
    let (_, tried) = platform
        .post(&format!("{path}/complete"), &json!({"payment": {}}))
        .await;
    assert_eq!(tried["status"], "requires_escalation");
    assert_eq!(codes(&tried), ["payment_required"]);
    assert_eq!(tried["payment"], json!({"instruments": []}));

    let second = Buyer::at(&platform.edge);
    let elsewhere = second.open(link).await;
    elsewhere.has("already open in another browser");
    assert_eq!(second.cart().await, [""; 0]);

    let page = buyer.open(link).await;
    assert_eq!(page.url.path(), "/checkout");
    page.has("$39.50");
    let order = buyer.buy(&page, "NO").await;
    assert!(order.url.path().starts_with("/orders/"), "{order}");
    order.has("Storgata 1");

    let (_, done) = platform.get(&path).await;
    assert_eq!(done["status"], "completed", "{done}");
    assert_eq!(totals(&done), expected);
    let id = text(&done["order"]["id"]);
    assert!(order.url.path().contains(id), "{}", order.url.path());
    assert_eq!(platform.put(&path, &wish).await.0, 409);
    buyer.open(link).await.has("already been ordered");
    second.press(&elsewhere).await.has("already been ordered");
    assert_eq!(buyer.cart().await, [""; 0]);

    until("the tag of the platform", async || {
        let staff = market.running.staff(ProcessKind::Orders);
        staff.get("orders?tag=chat").await.text.contains(id)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn of_browsers_that_open_a_checkout_at_once_one_gets_it() {
    let market = Market::open("race").await;
    let wish = checkout(&[("VASE", 1)], "standard", &[]);
    let (_, ready) = market.platform.post("/checkout-sessions", &wish).await;
    let link = text(&ready["continue_url"]);
    let edges = market.running.edges();
    let open = async |nth: usize| {
        let browser = Buyer::at(&edges[nth % edges.len()]);
        browser.open(link).await;
        browser.cart().await.len()
    };
    let lines = futures_util::future::join_all((0..6).map(open)).await;
    assert_eq!(lines.iter().sum::<usize>(), 1, "{lines:?}");
}
