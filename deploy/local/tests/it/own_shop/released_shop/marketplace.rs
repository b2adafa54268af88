//! The unfinished business of a stored shop: a seller who waits for money, licence keys in stock, an
//! unpaid order, and a shopper on the payment page.

use deploy_api::ProcessKind::{Catalog, Orders};
use reqwest::{Method, Url};
use serde_json::{Value, json};
use test_support::{Request, Shopper, address, eventually};

use super::requests::{
    accepted, buy, buy_by_card, euros, get, id, once, pay_on_page, payment_page, post,
    wait_until_paid,
};
use crate::{
    running::Running,
    shop::{Api, try_read},
    stores::{receive, sql, stores_agree},
};

const JAR: &str = "seller:potter:JAR";
const FILE: &str = "Cast on 40 stitches.";
const KEYS: [&str; 2] = ["AAAA-1111", "BBBB-2222"];

/// A jar costs 10.00. The shop keeps 10 %, and 19 % tax on that.
const SELLERS_SHARE: i64 = 1_000 - 100 - 19;

#[derive(serde::Serialize, serde::Deserialize)]
pub(super) struct Marketplace {
    /// Session of the shopper who placed the orders below.
    buyer: String,
    /// A shipped jar, whose payout is in `bank_file`.
    paid_out: String,
    bank_file: String,
    /// A download and the first licence key.
    digital: String,
    /// A jar and the second licence key, by bank transfer.
    unpaid: String,
    /// Session of the shopper who holds the last vase.
    payer: String,
    /// Path at the payment provider.
    payment_page: String,
}

async fn order_with_key(shopper: &Shopper, order: &str, key: &str) -> Value {
    eventually(key, async || {
        let order = try_read(shopper, &format!("/v1/orders/{order}")).await?;
        order["digital"].to_string().contains(key).then_some(order)
    })
    .await
}

/// Returns the id of the bank file with the seller's share.
async fn ship_and_pay_out(running: &Running, order: &str) -> String {
    let parcel = json!({"carrier": "DHL", "lines": [{"sku": JAR, "quantity": 1}]});
    post(running, &format!("orders/{order}/ship"), parcel).await;
    id(&post(running, "bank-files", json!({})).await)
}

async fn admit_seller(running: &Running) {
    let terms = json!({"commission_ppm": 100_000, "tax_ppm": 190_000, "return_days": 0});
    let [catalog, orders] = [Catalog, Orders].map(|service| running.staff(service));
    once(|| orders.patch("seller-terms", &terms).if_match(0)).await;
    let details = json!({"name": "Potter", "address": "Lane 1", "country": "DE", "email": "potter@example.org",
        "phone": "030 123456", "tax_number": "DE123456789", "register_number": "HRB 1", "promises_lawful_goods": true});
    let seller = json!({"id": "potter", "details": details});
    once(|| catalog.post("sellers", &seller)).await;
    once(|| catalog.request(Method::PUT, "sellers/potter/identity-check")).await;
    let account = json!({"iban": "DE89370400440532013000", "holder": "A holder"});
    for path in ["payouts/bank-account", "balances/potter/bank-account"] {
        once(|| orders.put(path, &account)).await;
    }
    eventually("the message about the IBAN", async || {
        let balance = get(running, "balances/potter").await;
        balance["bank_account"]["counts_at"].as_str().map(drop)
    })
    .await;
    // A new IBAN gets no money for three days.
    sql(
        running,
        "orders",
        "update bank_account set counts_at = now()",
    );
}

async fn stock_products(running: &Running) {
    for mut product in [
        json!({"title": "Jar", "owner": "potter", "manufacturer": "Potter", "warnings": "None",
            "variants": {JAR: {"price": euros(1_000)}}}),
        json!({"title": "Vase", "variants": {"VASE": {"price": euros(4_000)}}}),
        json!({"title": "Pattern", "variants": {"PATTERN": {"price": euros(500), "supply": "download"}}}),
        json!({"title": "Editor", "variants": {"EDITOR": {"price": euros(2_000), "supply": "licence_key"}}}),
    ] {
        product["state"] = "published".into();
        once(|| running.staff(Catalog).post("products", &product)).await;
    }
    receive(running, JAR, 10).await;
    receive(running, "VASE", 1).await;
    let orders = running.staff(Orders);
    once(|| {
        orders
            .request(Method::POST, "stock/PATTERN/file?name=pattern.txt")
            .header("content-type", "application/octet-stream")
            .body(FILE)
    })
    .await;
    post(running, "stock/EDITOR/keys", json!({"keys": KEYS})).await;
}

fn check_out_vase(payer: &Shopper) -> Request {
    let to = json!({"delivery_address": address("Hamburg")});
    payer.checkout(to).key("vase")
}

impl Marketplace {
    pub(super) async fn fill(running: &Running) -> Self {
        let ways = json!({"bank_transfer": {"is_on": true, "text": "IBAN DE89 3704", "days": 7}});
        let market = json!({"id": "germany", "currency": "EUR", "countries": ["DE"], "default_country": "DE",
            "language": "en", "tax_included": true, "ways_to_pay": ways});
        post(running, "markets", market).await;
        admit_seller(running).await;
        stock_products(running).await;

        let api = Api::new(running);
        let buyer = api.register().await;
        buyer.fill(&[(JAR, 1)]).await;
        let paid_out = buy_by_card(running, &buyer).await;
        let bank_file = ship_and_pay_out(running, &paid_out).await;
        buyer.fill(&[("PATTERN", 1), ("EDITOR", 1)]).await;
        let digital = buy_by_card(running, &buyer).await;
        order_with_key(&buyer, &digital, KEYS[0]).await;
        buyer.fill(&[(JAR, 1), ("EDITOR", 1)]).await;
        let unpaid = buy(&buyer, json!({"way_to_pay": "bank_transfer"})).await;
        buyer.fill(&[(JAR, 1), ("PATTERN", 1)]).await;
        stores_agree(running).await;

        let payer = api.register().await;
        payer.fill(&[("VASE", 1)]).await;
        let payment_page = payment_page(check_out_vase(&payer)).await;
        Self {
            buyer: buyer.token.clone(),
            paid_out,
            bank_file,
            digital,
            unpaid,
            payer: payer.token.clone(),
            payment_page,
        }
    }

    pub(super) async fn read(&self, running: &Running) -> Value {
        let buyer = Api::new(running).session(&self.buyer);
        let mut found = json!({});
        for path in [
            "awaited-payments",
            "balances/potter",
            "bank-files",
            &format!("bookings?order={}", self.paid_out),
            "held-stock",
            "markets",
            "payouts",
            "seller-terms",
            "stock/EDITOR/digital",
            "stock/PATTERN/digital",
        ] {
            found[path] = get(running, path).await;
        }
        for order in [&self.paid_out, &self.digital, &self.unpaid] {
            let path = format!("orders/{order}");
            found[&path] = get(running, &path).await;
        }
        found["seller"] = running.staff(Catalog).get("sellers/potter").await.json();
        found["cart"] = buyer.get("/v1/cart").await.json();
        found
    }

    /// Completes what the release left open.
    pub(super) async fn sell_on(&self, running: &Running, provider: &str) {
        let api = Api::new(running);
        let buyer = api.session(&self.buyer);
        self.pay_for_the_vase(running, &api, provider).await;

        let order = order_with_key(&buyer, &self.digital, KEYS[0]).await;
        let mut goods = order["digital"].as_array().unwrap().iter();
        let link = goods.find_map(|good| good["download"]["url"].as_str());
        // The link has the shop's public URL.
        let link = Url::parse(link.unwrap()).unwrap();
        let target = format!("{}?{}", link.path(), link.query().unwrap_or_default());
        let file = api.at(0).get(target.trim_end_matches('?')).await;
        assert_eq!(file.text, FILE);

        post(running, &format!("orders/{}/pay", self.unpaid), json!({})).await;
        order_with_key(&buyer, &self.unpaid, KEYS[1]).await;
        // The databases come from a dump, and a restored shop pays nobody until staff allow it.
        let orders = running.staff(Orders);
        once(|| orders.request(Method::POST, "payouts/resume")).await;
        let second_file = ship_and_pay_out(running, &self.unpaid).await;
        for file in [&self.bank_file, &second_file] {
            post(
                running,
                &format!("bank-files/{file}/state"),
                json!({"state": "paid"}),
            )
            .await;
        }
        let balances = get(running, "balances").await;
        assert_eq!(balances["items"][0]["paid_out"], euros(2 * SELLERS_SHARE));

        buy_by_card(running, &buyer).await;
    }

    async fn pay_for_the_vase(&self, running: &Running, api: &Api, provider: &str) {
        pay_on_page(provider, &self.payment_page).await;
        let order = accepted(|| check_out_vase(&api.session(&self.payer))).await;
        assert_eq!(order["delivery_address"]["city"], "Hamburg");
        assert_eq!(order["total"], euros(4_000));
        wait_until_paid(running, &id(&order)).await;
    }
}
