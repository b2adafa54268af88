//! A dump yields no order link and no gift card code, and their key can be replaced.

use std::process::Command;

use local_servers::postgres_client;
use orders_records::gift_cards::id_of;
use serde_json::json;
use test_support::{Client, ServiceProcess, Shopper, eventually, tools::succeed};

use super::{
    paying::{LONG_MS, Shop, key, order_of, pay},
    requests::{act_on_current, issue_card},
    running::{as_owner, guest_with},
};

const FIRST: &str = "11111111111111111111111111111111";

/// An order of one gift card.
struct Sale {
    buyer: Shopper,
    id: String,
    code: String,
    token: String,
}

impl Sale {
    async fn new(shop: &Shop, orders: &ServiceProcess) -> Self {
        let buyer = guest_with(orders, &[("CARD", 1)]).await;
        let bought = pay(&buyer, &key(), "pm_card_visa").await.unwrap();
        let (_, token) = bought.1["link"]
            .as_str()
            .unwrap()
            .split_once("token=")
            .unwrap();
        let mut sale = Self {
            id: order_of(&bought).to_owned(),
            token: token.to_owned(),
            code: String::new(),
            buyer,
        };
        sale.code = eventually("the code", async || sale.shown_code(orders).await).await;
        shop.running.until_for_sale(&sale.balance()).await;
        sale
    }

    fn balance(&self) -> String {
        format!("giftcard:{}", id_of(&self.code).as_str())
    }

    async fn shown_code(&self, orders: &ServiceProcess) -> Option<String> {
        let buyer = self.buyer.at(orders.http);
        let order = buyer.get(&format!("/v1/orders/{}", self.id)).await.json();
        Some(order["digital"][0]["codes"][0].as_str()?.to_owned())
    }

    async fn opens(&self, orders: &ServiceProcess) -> bool {
        let path = format!("/v1/orders/{}/track?token={}", self.id, self.token);
        Client::new(orders.http).get(&path).await.is_success()
    }

    /// The shop must find the card, and take its balance.
    async fn is_refunded(&self, shop: &Shop, orders: &ServiceProcess) {
        let lines = json!({"lines": [{"sku": "CARD", "quantity": 1}]});
        let staff = as_owner(orders);
        act_on_current(&staff, &self.id, "refund", lines)
            .await
            .expect(200);
        assert_eq!(shop.running.stock(&self.balance()).await.available(), 0);
    }
}

async fn start(shop: &Shop, secret: &str) -> ServiceProcess {
    let orders = shop.orders_with(None, &["--shop-secret", secret]).await;
    orders.run_job("keys").await;
    orders
}

/// A shop without a secret, whose card does not know its sale, as in older rows.
async fn older_shop() -> (Shop, ServiceProcess, Sale) {
    let (shop, orders) = Shop::open(10, LONG_MS).await;
    shop.running.sell("CARD", "gift_card", 2_500, None).await;
    let sale = Sale::new(&shop, &orders).await;
    orders.settle().await;
    shop.running
        .execute("update gift_card set issued_for = null")
        .await;
    (shop, orders, sale)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_secret_takes_the_key_out_of_dumps_and_changes_no_link_or_code() {
    let (shop, without_secret, sale) = older_shop().await;
    let key = sqlx::query_scalar::<_, String>("select encode(key, 'hex') from link_key");
    let key = key.fetch_one(&mut shop.running.sql().await).await.unwrap();
    let dump = || succeed(Command::new(postgres_client("pg_dump")).arg(&shop.running.database_url));
    assert!(dump().contains(&key));

    let orders = start(&shop, FIRST).await;
    let issued = issue_card(&as_owner(&orders), 500)
        .new_key()
        .await
        .expect(201)
        .json();
    let later = Sale::new(&shop, &orders).await;
    let dump = dump();
    let of_staff = issued["code"].as_str().unwrap();
    for secret in [
        &key,
        &sale.code,
        &sale.token,
        &later.code,
        &later.token,
        of_staff,
    ] {
        assert!(!dump.contains(secret), "the dump has {secret}");
    }
    // An instance that has not restarted with the secret yet goes on.
    assert_eq!(without_secret.run_job("keys").await["state"], "running");
    for instance in [&orders, &without_secret] {
        assert_eq!(sale.shown_code(instance).await.as_ref(), Some(&sale.code));
        assert!(sale.opens(instance).await);
    }
    sale.is_refunded(&shop, &orders).await;
}

mod nightly {
    use test_support::until;

    use super::*;

    const SECOND: &str = "22222222222222222222222222222222";
    const THIRD: &str = "33333333333333333333333333333333";

    fn replace_key(shop: &Shop, secret: &str, flags: &[&str]) -> bool {
        let mut command = Command::new(env!("CARGO_BIN_EXE_orders"));
        command.arg("replace-key").args(flags);
        command.env("DATABASE_URL", &shop.running.database_url);
        command
            .env("SHOP_SECRET", secret)
            .status()
            .unwrap()
            .success()
    }

    async fn mark_of(shop: &Shop, sale: &Sale) -> String {
        let payments = shop.provider.payments(&sale.id).await;
        payments[0]["metadata"]["shop"].as_str().unwrap().to_owned()
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_database_that_has_lost_the_replacement_issues_no_second_card() {
        let (mut shop, orders, _) = older_shop().await;
        drop(orders);
        let orders = start(&shop, FIRST).await;
        orders.run_job("rewind").await;
        drop(orders);
        let before = crate::rewind::copy(&shop.running).await;
        let orders = start(&shop, FIRST).await;
        assert!(replace_key(&shop, FIRST, &[]));
        let sale = Sale::new(&shop, &orders).await;
        crate::rewind::until_acknowledged(&shop.running, &sale.id).await;
        drop(orders);

        shop.running.database_url = before;
        let orders = start(&shop, FIRST).await;
        let code = eventually("the code", async || sale.shown_code(&orders).await).await;
        assert_eq!(code, sale.code);
        assert_eq!(shop.running.count("gift_card").await, 2);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn codes_balances_and_the_mark_survive_a_new_key_and_a_lost_secret() {
        let (shop, orders, first) = older_shop().await;
        drop(orders);
        drop(start(&shop, FIRST).await);
        let both = format!("{SECOND},{FIRST}");
        let orders = start(&shop, &both).await;
        assert!(replace_key(&shop, &both, &[]));
        assert!(!first.opens(&orders).await);
        let second = Sale::new(&shop, &orders).await;
        drop(orders);

        let orders = start(&shop, SECOND).await;
        assert!(second.opens(&orders).await);
        for sale in [&first, &second] {
            assert_eq!(sale.shown_code(&orders).await.as_ref(), Some(&sale.code));
            assert_eq!(shop.running.stock(&sale.balance()).await.available(), 2_500);
        }
        drop(orders);

        let orders = start(&shop, THIRD).await;
        let job = orders.run_job("keys").await;
        assert!(job["error"].as_str().unwrap().contains("--lost"), "{job}");
        assert!(!replace_key(&shop, THIRD, &[]));
        assert!(replace_key(&shop, THIRD, &["--lost"]));
        until("the new key", async || {
            orders.run_job("keys").await["state"] == "running"
        })
        .await;
        let third = Sale::new(&shop, &orders).await;
        assert!(third.opens(&orders).await);
        for sale in [&first, &second] {
            assert_eq!(sale.shown_code(&orders).await, None);
            assert_eq!(mark_of(&shop, sale).await, mark_of(&shop, &third).await);
            sale.is_refunded(&shop, &orders).await;
        }
        assert_eq!(shop.running.count("gift_card").await, 3);
    }
}
