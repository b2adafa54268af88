//! Store credit, the exchanges that it pays for, and the time in which shoppers can request a return.

use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::{Request, ServiceProcess, Shopper, Staff, eventually, until};

use super::{
    paying::{LONG_MS, Shop, order_of},
    quotes::{quote, winter, with_code},
    refunds::{bought, given_back},
    requests::{act, ask_for, edit},
    running::{Running, as_owner, as_staff, guest_with, new_guest},
    transitions::at_rest,
};

fn units(sku: &str, quantity: u32) -> Value {
    json!([{"sku": sku, "quantity": quantity}])
}

fn swap(returned: &str, replacement: &str) -> Value {
    json!({"returned": units(returned, 1), "lines": units(replacement, 1)})
}

async fn ship(staff: &Staff, order: &str) {
    let path = format!("orders/{order}/ship");
    staff.command(&path, json!({"carrier": "UPS"})).await;
}

async fn read(staff: &Staff, order: &str) -> Value {
    staff.read(&format!("orders/{order}")).await
}

/// What the inventory has on each card of an order's store credit.
async fn balances(running: &Running, staff: &Staff, order: &str) -> Vec<u64> {
    let mut balances = Vec::new();
    for card in read(staff, order).await["store_credit"].as_array().unwrap() {
        let sku = format!("giftcard:{}", card["id"].as_str().unwrap());
        balances.push(running.stock(&sku).await.on_hand());
    }
    balances
}

/// A shirt costs 30.00 in each size, and shipping 5.00. No shirt of size XL is in stock.
async fn open() -> (Shop, ServiceProcess) {
    let (shop, orders) = Shop::open(10, LONG_MS).await;
    let variant = |position: u32, size: &str| json!({"position": position, "options": [size], "price": {"amount": 3_000, "currency": "USD"}});
    let variants = json!({"M": variant(0, "M"), "L": variant(1, "L"), "XL": variant(2, "XL")});
    let shirt = json!({"state": "published", "title": "Shirt", "handle": "shirt", "options": ["Size"], "variants": variants});
    shop.running.merchant.command("products", shirt).await;
    for sku in ["M", "L", "MUG"] {
        shop.running.receive(sku, "eu-1", 10).await;
    }
    let rates = json!({"currency": "USD", "rates": [{"price": 500}]});
    let staff = as_owner(&orders);
    edit(&staff, "shipping/standard", rates).await.expect(200);
    winter(&orders, 10).await;
    (shop, orders)
}

/// A paid order of shirts in size M, for 27.00 each.
async fn shirts(orders: &ServiceProcess, quantity: u32) -> String {
    let shopper = guest_with(orders, &[("M", quantity)]).await;
    with_code(&shopper, "WINTER10").await;
    let price = quote(&shopper, "DE").await;
    let fields = json!({"quote_id": price["quote_id"], "cart_id": price["cart_id"], "payment_method": "pm_card_visa"});
    let answer = shopper.checkout(fields).new_key().await;
    let order = order_of(&answer.parts()).to_owned();
    until("the capture", async || {
        let found = as_owner(orders).get(&format!("orders/{order}")).await;
        found.json()["is_paid"] == true
    })
    .await;
    order
}

fn replacement_of(exchange: &Value) -> String {
    assert_eq!(exchange["state"], "placed", "{exchange}");
    exchange["order"]["id"].as_str().unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_exchange_moves_only_the_difference_and_happens_once() {
    let (shop, orders) = open().await;
    let running = &shop.running;
    let staff = as_owner(&orders);
    let exchange = |order: &str, body: &Value| act(&staff, order, "exchanges", body);
    let order = shirts(&orders, 4).await;
    ship(&staff, &order).await;

    // Another size, sent twice at once.
    let size = swap("M", "L");
    let support = as_staff(&orders, &[Permission::Refunds, Permission::Sell]);
    let forbidden = act(&support, &order, "exchanges", &size).new_key();
    forbidden.await.expect(403);
    let preview = act(&staff, &order, "exchanges/preview", &size).await;
    let preview = preview.expect(200).json();
    assert_eq!(preview["refund"]["breakdown"]["to_store_credit"], 2_700);
    assert_eq!(preview["total"]["amount"], 2_700);
    assert_eq!(preview["to_pay"]["amount"], 0);
    let version = &preview["refund"]["version"];
    let send = || exchange(&order, &size).if_match(version).key("size");
    let (first, second) = tokio::join!(send(), send());
    first.expect(200);
    second.expect(200);
    let large = replacement_of(&send().await.expect(200).json());
    let other_tab = exchange(&order, &size).if_match(version).new_key();
    other_tab.await.expect(412);
    let reused = exchange(&order, &swap("M", "MUG")).key("size");
    reused.await.expect(422);
    let placed = read(&staff, &large).await;
    assert_eq!(placed["is_paid"], true);
    assert_eq!(placed["order"]["total"]["amount"], 2_700);
    assert_eq!(running.stock("L").await.on_hand(), 9);

    // A restore loses the draft, and its order returns from the inventory.
    running.execute("delete from draft_order").await;
    let lost = read(&staff, &order).await["exchanges"][0].clone();
    assert_eq!(lost["state"], "unfinished");
    let id = lost["id"].as_str().unwrap();
    let finish = format!("orders/{order}/exchanges/{id}/finish");
    let finished = staff.command(&finish, json!({})).await;
    assert_eq!(replacement_of(&finished), large);
    assert_eq!(staff.read("drafts").await["items"], json!([]));

    // A cheaper product, a dearer one, and one that is sold out.
    let cheaper = exchange(&order, &swap("M", "MUG")).new_key().await;
    replacement_of(&cheaper.expect(200).json());
    let lamps = json!({"returned": units("M", 1), "lines": units("LAMP", 2)});
    let dearer = exchange(&order, &lamps).new_key().await.expect(200).json();
    assert_eq!(dearer["state"], "open");
    assert!(dearer["payment_link"].is_string(), "{dearer}");
    let draft = format!("drafts/{}", dearer["id"].as_str().unwrap());
    let link = staff.read(&draft).await["payment_link"].clone();
    assert_eq!(link, dearer["payment_link"]);
    let without_link = support.read(&draft).await;
    assert_eq!(without_link["payment_link"], Value::Null);
    let path = format!("{draft}/quote");
    assert_eq!(staff.read(&path).await["to_pay"]["amount"], 1_300);
    let sold_out = swap("M", "XL");
    let preview = act(&staff, &order, "exchanges/preview", &sold_out).await;
    assert_eq!(preview.expect(200).json()["lines"][0]["is_sold_out"], true);
    let waits = exchange(&order, &sold_out).new_key().await;
    let waits = waits.expect(200).json();
    assert_eq!(waits["problem"]["status"], 409, "{waits}");
    assert_eq!(
        balances(running, &staff, &order).await,
        [0, 0, 2_700, 2_700]
    );
    running.receive("XL", "eu-1", 1).await;
    let finish = format!(
        "orders/{order}/exchanges/{}/finish",
        waits["id"].as_str().unwrap()
    );
    eventually("the shop to see the stock", async || {
        staff
            .command(&finish, json!({}))
            .await
            .get("order")
            .cloned()
    })
    .await;
    let detail = at_rest(&staff, &order).await;
    assert_eq!(detail["balance"]["owed"]["amount"], 0);
    assert_eq!(detail["balance"]["due"]["amount"], 500, "the shipping");
    assert_eq!(given_back(&shop.provider, &order).await, [2_200]);

    // The replacement goes back too, although a gift card paid it.
    ship(&staff, &large).await;
    let back = exchange(&large, &swap("L", "M")).new_key().await;
    replacement_of(&back.expect(200).json());
    at_rest(&staff, &large).await;
    assert_eq!(balances(running, &staff, &order).await, [0, 0, 2_700, 0]);
    assert_eq!(balances(running, &staff, &large).await, [0]);

    // The process ends between the cancellation and the purchase.
    let unshipped = shirts(&orders, 1).await;
    orders.settle().await;
    let mut cancel = swap("M", "L");
    cancel["goods"] = "cancel".into();
    let mut dying = shop.orders(Some("after-transition")).await;
    let lost = act(&as_owner(&dying), &unshipped, "exchanges", &cancel).key("crash");
    assert!(lost.try_send().await.is_err());
    dying.crashed().await;
    let interrupted = read(&staff, &unshipped).await["exchanges"][0].clone();
    assert_eq!(interrupted["state"], "unfinished");
    let id = interrupted["id"].as_str().unwrap();
    let finish = format!("orders/{unshipped}/exchanges/{id}/finish");
    let finished = replacement_of(&staff.command(&finish, json!({})).await);
    let repeated = exchange(&unshipped, &cancel).key("crash").await;
    assert_eq!(replacement_of(&repeated.expect(200).json()), finished);
    let total = read(&staff, &finished).await["order"]["total"].clone();
    assert_eq!(total["amount"], 3_200, "with the shipping");
    at_rest(&staff, &unshipped).await;
    assert!(given_back(&shop.provider, &unshipped).await.is_empty());
    assert_eq!(balances(running, &staff, &unshipped).await, [0]);
    let uses_left = running.stock("coupon:winter").await.on_hand();
    assert_eq!(uses_left, 8, "the replacement has the discount");
}

fn credit_lamp(staff: &Staff, order: &str) -> Request {
    let body = json!({"lines": units("LAMP", 1), "goods": "restock", "as_store_credit": true});
    act(staff, order, "refund", body)
}

#[tokio::test(flavor = "multi_thread")]
async fn store_credit_reaches_only_its_customer() {
    let (shop, orders) = Shop::open(10, LONG_MS).await;
    let running = &shop.running;
    let staff = as_owner(&orders);
    let shopper = new_guest(&orders);
    let order = bought(&shop.provider, &shopper, 3).await;
    shop.comes_to(&order, "captured").await;
    orders.settle().await;
    ship(&staff, &order).await;

    let support = as_staff(
        &orders,
        &[Permission::Orders, Permission::Refunds, Permission::Sales],
    );
    credit_lamp(&support, &order).new_key().await.expect(403);
    for _ in 0..2 {
        credit_lamp(&staff, &order).key("once").await.expect(200);
    }
    orders.settle().await;
    assert_eq!(balances(running, &staff, &order).await, [2_000]);
    assert!(given_back(&shop.provider, &order).await.is_empty());
    let noted = "document where content #>> '{particulars,store_credit}' = '2000'";
    assert_eq!(running.count(noted).await, 1);

    let own = shopper.read(&format!("/v1/orders/{order}")).await;
    let code = own["store_credit"][0]["code"].as_str().unwrap();
    let seen = read(&support, &order).await;
    assert_eq!(seen["store_credit"][0]["amount"]["amount"], 2_000);
    let (_, token) = seen["order"]["link"]
        .as_str()
        .unwrap()
        .split_once('?')
        .unwrap();
    let path = format!("/v1/orders/{order}/track?{token}&postal_code=10115");
    let tracked = new_guest(&orders).read(&path).await;
    for shown in [&seen, &tracked] {
        assert!(!shown.to_string().contains(code), "{shown}");
    }
    let told = shopper.read(&format!("/internal/v1/orders/{order}")).await;
    assert!(told["history"].to_string().contains(code), "{told}");
    let spender = shop.shopper(&orders, 2).await;
    with_code(&spender, code).await;
    assert_eq!(quote(&spender, "DE").await["to_pay"]["amount"], 2_000);

    let said =
        json!({"lines": units("LAMP", 1), "name": "Ada", "contact": {"email": "ada@example.org"}});
    ask_for(&shopper, &order, "withdrawals", said)
        .await
        .expect(200);
    let refused = credit_lamp(&staff, &order).new_key().await;
    refused.expect(409).has("no_credit_after_withdrawal");
    let refused = act(&staff, &order, "exchanges", swap("LAMP", "MUG")).new_key();
    refused.await.expect(409).has("no_credit_after_withdrawal");
}

/// A delivered lamp in the US.
async fn delivered(orders: &ServiceProcess) -> (Shopper, String) {
    let shopper = guest_with(orders, &[("LAMP", 1)]).await;
    let address = json!({"name": "Ada", "line1": "1 Main St", "city": "Austin", "region": "TX", "postal_code": "78701", "country": "US"});
    let placed = shopper.checkout(json!({"delivery_address": address}));
    let order = order_of(&placed.new_key().await.parts()).to_owned();
    let staff = as_owner(orders);
    ship(&staff, &order).await;
    let path = format!("orders/{order}/parcels/1/deliver");
    staff.command(&path, json!({})).await;
    (shopper, order)
}

#[tokio::test(flavor = "multi_thread")]
async fn shoppers_request_returns_only_in_the_days_that_they_were_promised() {
    let (running, orders) = Running::with_stock().await;
    let staff = as_owner(&orders);
    let (early, unlimited) = delivered(&orders).await;
    for wrong in [json!(-1), json!(4_000), json!("30")] {
        let refused = edit(&staff, "markets/us", json!({"return_days": wrong})).await;
        refused.expect(400).has("return_days");
    }
    for market in ["markets/us", "markets/default"] {
        let patch = json!({"return_days": 7});
        edit(&staff, market, patch).await.expect(200);
    }
    let other_field = json!({"language": "en-US"});
    let kept = edit(&staff, "markets/us", other_field).await.expect(200);
    assert_eq!(kept.json()["return_days"], 7);
    assert_eq!(
        running.count("setting where value ? 'return_days'").await,
        0
    );
    orders.run_job("settings").await;
    for (country, days) in [("US", 7), ("DE", 14)] {
        let path = format!("/v1/delivery?currency=USD&country={country}");
        assert_eq!(early.read(&path).await["return_days"], days);
    }

    let (late, limited) = delivered(&orders).await;
    let path = format!("/v1/orders/{limited}");
    assert_eq!(late.read(&path).await["return_window"]["is_open"], true);
    let earlier = "update order_transition set at = at - interval '9 days'";
    running.execute(earlier).await;
    assert_eq!(late.read(&path).await["return_window"]["is_open"], false);
    let lamp = json!({"lines": units("LAMP", 1)});
    let refused = ask_for(&late, &limited, "returns", &lamp).await;
    refused.expect(409).has("return_window_closed");
    ask_for(&early, &unlimited, "returns", &lamp)
        .await
        .expect(200);
    let back = json!({"lines": [{"sku": "LAMP", "quantity": 1, "restock": true}]});
    staff
        .command(&format!("orders/{limited}/return"), back)
        .await;

    let patch = json!({"return_days": null});
    edit(&staff, "markets/us", patch).await.expect(200);
    assert_eq!(staff.read("markets/us").await.get("return_days"), None);
}
