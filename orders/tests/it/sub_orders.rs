//! One order with goods of the shop and of two sellers, as the shopper, the sellers and the owner see
//! it.

use serde_json::{Value, json};
use test_support::{ServiceProcess, Shopper, Staff, eventually, until};

use super::{
    integrations::assert_adds_up,
    paying::{LONG_MS, Shop, order_of},
    refunds::given_back,
    requests::{ask_quote, each, edit},
    running::{as_owner, as_seller, new_guest},
};

const OIL: &str = "seller:oilmill:OIL";
const CUP: &str = "seller:potter:CUP";

/// The shop sells a lamp for 20.00, `oilmill` an oil for 45.00, and `potter` a cup for 10.00.
struct Market {
    shop: Shop,
    orders: ServiceProcess,
    shopper: Shopper,
    owner: Staff,
    oilmill: Staff,
    potter: Staff,
}

/// The owner, or a seller by its short name.
const OWNER: &str = "";

impl Market {
    async fn open() -> Self {
        let (shop, orders) = Shop::open(10, LONG_MS).await;
        let running = &shop.running;
        running.sell_for("oilmill", "Oil Mill", OIL, 4_500).await;
        running.sell_for("potter", "The Potter", CUP, 1_000).await;
        let shopper = new_guest(&orders);
        let market = Self {
            owner: as_owner(&orders),
            oilmill: as_seller(&orders, "oilmill"),
            potter: as_seller(&orders, "potter"),
            shop,
            orders,
            shopper,
        };
        for (seller, sku) in [("oilmill", OIL), ("potter", CUP)] {
            let units = json!({"sku": sku, "location": seller, "quantity": 10});
            market.done(seller, "stock/receive", units).await;
        }
        let days = json!({"from": 1, "to": 2});
        let methods = [
            (
                "oilmill",
                json!({"id": "post", "currency": "USD", "days": days, "rates": [{"price": 500}]}),
            ),
            (
                "oilmill",
                json!({"id": "express", "currency": "USD", "rates": [{"price": 900}]}),
            ),
            (
                "potter",
                json!({"id": "post", "currency": "USD", "zones": [{"country": "DE"}], "rates": [{"price": 300}, {"price": 0, "from_subtotal": 3_000}]}),
            ),
        ];
        for (seller, method) in methods {
            market.done(seller, "shipping", method).await;
        }
        market
            .shopper
            .fill(&[("LAMP", 1), (OIL, 1), (CUP, 2)])
            .await;
        market.costs(9_300).await;
        market
    }

    fn staff(&self, who: &str) -> Staff {
        match who {
            OWNER => self.owner.clone(),
            seller => as_seller(&self.orders, seller),
        }
    }

    async fn done(&self, who: &str, path: &str, body: Value) -> Value {
        let (status, done) = self.staff(who).post(path, body).new_key().await.parts();
        assert!([200, 201].contains(&status), "{path}: {done}");
        done
    }

    async fn quote(&self, country: &str, methods: Value) -> (u16, Value) {
        let wanted = json!({"delivery_address": {"country": country}, "seller_methods": methods});
        ask_quote(&self.shopper, &wanted).await.parts()
    }

    /// Waits until the cart has this total with the cheapest methods.
    async fn costs(&self, total: i64) -> Value {
        eventually("the price", async || {
            let (_, quote) = self.quote("DE", json!({})).await;
            (quote["total"]["amount"] == total).then_some(quote)
        })
        .await
    }

    /// Buys the cart, and returns the id of the paid order.
    async fn buy(&self, quote: &Value) -> String {
        let contact = json!({"email": "ada@example.org"});
        let wanted = json!({"quote_id": quote["quote_id"], "payment_method": "pm_card_visa", "contact": contact});
        let bought = self.shopper.checkout(wanted).await.parts();
        let id = order_of(&bought).to_owned();
        until("the payment", async || {
            let order = self.owner.read(&format!("orders/{id}")).await;
            order["is_paid"] == true
        })
        .await;
        id
    }

    async fn has_given_back(&self, id: &str, amounts: &[i64]) {
        until("the refunds", async || {
            given_back(&self.shop.provider, id).await == amounts
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_part_has_the_delivery_and_the_discounts_of_its_seller() {
    let market = Market::open().await;
    let cart = market.shopper.cart().await;
    assert_eq!(
        each(&cart["parts"], "/name"),
        json!([null, "Oil Mill", "The Potter"])
    );
    let parts = &market.costs(9_300).await["parts"];
    assert_eq!(each(parts, "/shipping/amount"), json!([0, 500, 300]));
    assert_eq!(
        each(&parts[1]["shipping_methods"], "/id"),
        json!(["oilmill_post", "oilmill_express"])
    );
    let page = market
        .shopper
        .read("/v1/delivery?currency=USD&country=DE&seller=potter")
        .await;
    assert_eq!(each(&page["methods"], "/id"), json!(["potter_post"]));

    for method in ["potter_post", "standard"] {
        let (status, _) = market.quote("DE", json!({"oilmill": method})).await;
        assert_eq!(status, 400, "{method}");
    }
    let (status, problem) = market.quote("FR", json!({})).await;
    assert_eq!(status, 400);
    assert_eq!(each(&problem["parts"], "/name"), json!(["The Potter"]));

    // The third cup makes only the potter's delivery free.
    market.shopper.fill(&[(CUP, 1)]).await;
    market.costs(10_000).await;
    let tenth = json!({"id": "ten", "effect": {"kind": "order", "off": {"ppm": 100_000}}});
    market.done(OWNER, "discounts", tenth.clone()).await;
    market.done("potter", "discounts", tenth).await;
    let parts = &market.costs(9_500).await["parts"];
    assert_eq!(each(parts, "/total/amount"), json!([1_800, 5_000, 2_700]));

    let (_, quote) = market
        .quote("DE", json!({"oilmill": "oilmill_express"}))
        .await;
    let id = market.buy(&quote).await;
    let order = market.shopper.read(&format!("/v1/orders/{id}")).await;
    assert_eq!(order["total"]["amount"], 9_900);
    assert_eq!(
        each(&order["parts"], "/shipping_method"),
        json!(["standard", "oilmill_express", "potter_post"])
    );
    assert!(!order.to_string().contains("commission"), "{order}");
}

#[tokio::test(flavor = "multi_thread")]
async fn sellers_see_ship_and_refund_only_their_own_parts() {
    let market = Market::open().await;
    let id = market.buy(&market.costs(9_300).await).await;
    let order = format!("orders/{id}");
    let at = |command: &str| format!("{order}/{command}");
    market
        .done(OWNER, &at("notes"), json!({"text": "A secret"}))
        .await;
    let cup = json!([{"sku": CUP, "quantity": 1}]);
    let dollars = |amount: i64| json!({"amount": amount, "currency": "USD"});

    let version = market.owner.read(&order).await["version"].clone();
    for (who, command, body, status) in [
        (
            "oilmill",
            "ship",
            json!({"carrier": "DHL", "lines": cup}),
            400,
        ),
        ("oilmill", "cancel", json!({"lines": cup}), 400),
        ("oilmill", "cancel", json!({"seller": "potter"}), 404),
        ("oilmill", "refund", json!({"amount": dollars(5_001)}), 409),
        (
            "oilmill",
            "refund",
            json!({"amount": dollars(1), "seller": "potter"}),
            404,
        ),
        ("stranger", "ship", json!({"carrier": "DHL"}), 404),
        ("stranger", "cancel", json!({}), 404),
        (OWNER, "refund", json!({"amount": dollars(2_001)}), 409),
    ] {
        assert_eq!(
            market
                .staff(who)
                .post(&at(command), body)
                .new_key()
                .await
                .parts()
                .0,
            status,
            "{who} {command}"
        );
    }
    assert_eq!(market.owner.read(&order).await["version"], version);

    market
        .done(OWNER, &at("ship"), json!({"carrier": "DHL"}))
        .await;
    let again = market
        .owner
        .post(&at("ship"), json!({"carrier": "DHL"}))
        .new_key()
        .await
        .parts()
        .0;
    assert_eq!(again, 400, "the rest belongs to sellers");
    for who in ["potter", "oilmill"] {
        market
            .done(who, &at("ship"), json!({"carrier": "DHL"}))
            .await;
    }
    let whole = market.owner.read(&order).await;
    assert_eq!(
        each(&whole["order"]["parcels"], "/lines/0/sku"),
        json!(["LAMP", CUP, OIL])
    );
    assert_eq!(whole["order"]["status"], "shipped");
    market
        .oilmill
        .post(&at("parcels/2/deliver"), json!({}))
        .new_key()
        .await
        .expect(404)
        .json();

    let back = json!({"lines": [{"sku": CUP, "quantity": 1}, {"sku": OIL, "quantity": 1}]});
    let shown = market
        .shopper
        .post(&format!("/v1/{order}/returns"), &back)
        .await
        .json();
    assert_eq!(each(&shown["returns"], "/lines/0/sku"), json!([OIL, CUP]));
    let addresses = json!([
        null,
        "Oil Mill\nMill Lane 1\nDE",
        "The Potter\nMill Lane 1\nDE"
    ]);
    assert_eq!(each(&shown["parts"], "/return_address"), addresses);
    assert_eq!(market.oilmill.read("tasks").await["returns"], 1);
    market
        .oilmill
        .post(&at("returns/2/decline"), json!({}))
        .new_key()
        .await
        .expect(404)
        .json();

    let oil = json!({"lines": [{"sku": OIL, "quantity": 1, "restock": true}]});
    market.done("oilmill", &at("return"), oil).await;
    market
        .done("potter", &at("refund"), json!({"lines": cup}))
        .await;
    let gesture = json!({"amount": dollars(100), "seller": "potter", "reason": "A broken cup"});
    market.done(OWNER, &at("refund"), gesture).await;
    market.has_given_back(&id, &[100, 1_000, 5_000]).await;

    let own = market.oilmill.read(&order).await;
    assert_eq!(own["order"]["status"], "returned");
    assert_eq!(own["order"]["total"]["amount"], 5_000);
    assert_eq!(
        each(&own["order"]["refunds"], "/amount/amount"),
        json!([5_000])
    );
    assert_eq!(own["order"]["delivery_address"]["name"], "Ada");
    let shopper = whole["shopper_id"].as_str().unwrap();
    for hidden in [
        "potter", "Potter", "LAMP", "ada@", "secret", "broken", "pi_", "token", shopper,
    ] {
        assert!(!own.to_string().contains(hidden), "{hidden}: {own}");
    }
    let listed = market.potter.read("orders?returns=requested&q=cup").await;
    assert_eq!(each(&listed["items"], "/total/amount"), json!([2_300]));
    assert_eq!(each(&listed["items"], "/status"), json!(["shipped"]));
    for (who, query) in [
        ("potter", "q=ada@example.org"),
        ("potter", "q=LAMP"),
        ("stranger", ""),
    ] {
        let listed = market.staff(who).read(&format!("orders?{query}")).await;
        assert_eq!(listed["items"], json!([]), "{who} {query}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_owner_cancels_a_late_part_and_sellers_keep_to_their_stock_and_settings() {
    let market = Market::open().await;
    let id = market.buy(&market.costs(9_300).await).await;
    assert_eq!(market.owner.read("tasks").await["late_parts"], Value::Null);
    assert_eq!(market.oilmill.read("tasks").await["to_ship"], 1);

    // A week passes. The oil mill promised two days, and the potter nothing.
    let mut sql = market.shop.running.sql().await;
    let earlier = sqlx::query("update seller_part set due_at = due_at - interval '7 days'");
    earlier.execute(&mut sql).await.unwrap();
    assert_eq!(market.owner.read("tasks").await["late_parts"], 1);
    let late = market.owner.read("late-parts").await;
    assert_eq!(each(&late["items"], "/name"), json!(["Oil Mill"]));
    assert_eq!(market.potter.read("late-parts").await["items"], json!([]));

    let cancel = format!("orders/{id}/cancel");
    let order = market
        .done(OWNER, &cancel, json!({"seller": "oilmill"}))
        .await;
    assert_eq!(
        each(&order["order"]["parts"], "/status"),
        json!(["paid", "cancelled", "paid"])
    );
    assert_eq!(market.owner.read("late-parts").await["items"], json!([]));
    market
        .done(
            "potter",
            &cancel,
            json!({"lines": [{"sku": CUP, "quantity": 1}]}),
        )
        .await;
    market.has_given_back(&id, &[1_000, 5_000]).await;

    // After the lamp, only the potter has work.
    assert_eq!(market.owner.read("tasks").await["to_ship"], 1);
    let lamp = json!({"lines": [{"sku": "LAMP", "quantity": 1}]});
    market.done(OWNER, &cancel, lamp).await;
    let tasks = market.owner.read("tasks").await;
    assert_eq!(tasks["to_ship"], 0);
    assert_eq!(tasks["oldest_to_ship"], Value::Null);
    assert_eq!(market.potter.read("tasks").await["to_ship"], 1);
    let listed = market.owner.read("orders").await;
    assert_eq!(listed["items"][0]["waits_for_sellers"], true);

    let stock = market.oilmill.read("stock").await;
    assert_eq!(each(&stock["items"], "/sku"), json!([OIL]));
    assert_eq!(stock["locations"], json!(["oilmill"]));
    let methods = market.potter.read("shipping").await;
    assert_eq!(each(&methods["items"], "/id"), json!(["potter_post"]));
    for path in [
        "stock/LAMP",
        "stock/seller:potter:CUP",
        "shipping/potter_post",
        "shipping/standard",
    ] {
        market.oilmill.get(path).await.expect(404).json();
    }
    let count = json!({"sku": CUP, "location": "potter", "on_hand": 0});
    market
        .oilmill
        .post("stock/count", count)
        .new_key()
        .await
        .expect(404)
        .json();
    let method = json!({"id": "free", "seller": "potter", "rates": [{"price": 0}]});
    market
        .oilmill
        .post("shipping", method)
        .new_key()
        .await
        .expect(400)
        .json();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_seller_gets_the_amounts_of_its_part_and_no_own_fields_of_the_shop() {
    let market = Market::open().await;
    let path = format!("orders/{}", market.buy(&market.costs(9_300).await).await);
    let fields = json!({"external_id": "SO-1", "metadata": {"margin": "SO-2"}});
    let whole = edit(&market.owner, &path, fields).await.expect(200).json();
    assert_adds_up(&whole["order"]);
    let part = market.potter.read(&path).await;
    assert_adds_up(&part["order"]);
    assert_eq!(part["order"]["total"]["amount"], 2_300);
    let listed = market
        .potter
        .read("orders?updated_since=2020-01-01T00:00:00Z")
        .await;
    assert_eq!(listed["items"][0]["updated_at"], whole["updated_at"]);
    for shown in [part, listed] {
        assert!(!shown.to_string().contains("SO-"), "{shown}");
    }
    let found = market.potter.read("orders?external_id=SO-1").await;
    assert_eq!(found["items"], json!([]));
}
