//! Payouts with Stripe Connect, against the test provider.

use hmac::{Hmac, KeyInit, Mac};
use reqwest::Method;
use serde_json::{Value, json};
use sha2::Sha256;
use test_support::{Client, eventually, until};
use time::OffsetDateTime;

use super::books::{Books, CUP, OIL, euros};
use crate::{
    requests::each,
    sandbox::{BOOK, CONNECT_SECRET},
};

const BACK: &str = "http://localhost/balances";

async fn open() -> Books {
    let books = Books::open().await;
    books
        .change("seller-terms", json!({"way": "stripe", "return_days": 0}))
        .await;
    books
}

/// Goes through the provider's page as a browser does.
pub(super) async fn sign_up(books: &Books, seller: &str, choice: &str) {
    let path = format!("balances/{seller}/stripe");
    let page = books
        .staff(seller)
        .command(&path, json!({"return_url": BACK}))
        .await;
    let url = page["url"].as_str().unwrap();
    let browser = Client::new(url);
    browser.get(url).await.has(&format!("value=\"{choice}\""));
    let chosen = browser.form(url, [("choice", choice)]).await;
    assert_eq!(chosen.location(), BACK);
    assert_eq!(browser.get(url).await.status, 303, "a link works once");
}

pub(super) async fn transfers(books: &Books) -> Value {
    let shop = &books.shop;
    Value::Array(shop.provider.list("transfers", "limit", "100").await)
}

/// Waits until the seller's newest payout has this state. The owner repeats one without an answer.
pub(super) async fn payout(books: &Books, seller: &str, state: &str) -> Value {
    eventually(state, async || {
        books.money_of(seller).await;
        let newest = books.staff(seller).read("payouts").await["items"][0].clone();
        if newest["state"] == state {
            return Some(newest);
        }
        if newest["state"] == "sent" && newest["reason"].is_string() {
            books.owner.command("payouts/transfers", json!({})).await;
        }
        None
    })
    .await
}

async fn send_event(books: &Books, secret: &str, event: &Value) -> u16 {
    let body = event.to_string();
    let now = OffsetDateTime::now_utc().unix_timestamp();
    let mac = Hmac::<Sha256>::new_from_slice(secret.as_bytes()).unwrap();
    let tag = hex::encode(
        mac.chain_update(format!("{now}.{body}"))
            .finalize()
            .into_bytes(),
    );
    let request = Client::new(books.orders.http).request(Method::POST, "/v1/payments/webhooks");
    let request = request
        .header("stripe-signature", format!("t={now},v1={tag}"))
        .body(body);
    request.await.status
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_approved_account_gets_money_and_only_once() {
    let mut books = open().await;
    books.shop.provider.tell(&books.orders).await;
    let order = books.sell_oil().await;
    let cups = books.buy(&[(CUP, 1)]).await;
    books.ship("potter", &cups).await;
    assert_eq!(books.money_of("oilmill").await["stripe"], "no_account");
    let back = json!({"return_url": BACK});
    books
        .potter
        .post("balances/oilmill/stripe", back)
        .new_key()
        .await
        .expect(404);
    sign_up(&books, "potter", "restrict").await;
    sign_up(&books, "oilmill", "lose").await;
    let paid = payout(&books, "oilmill", "paid").await;
    assert_eq!(paid["amount"], euros(4_405));
    let sent = transfers(&books).await;
    assert_eq!(each(&sent, "/transfer_group"), json!([paid["id"]]));
    let potter = books.money_of("potter").await;
    assert_eq!(potter["stripe"], "restricted");
    assert_eq!(potter["balances"][0]["obstacle"], "no_stripe_account");

    // An event only says where to look, so its claims count for nothing.
    let mut reversed = sent[0].clone();
    reversed["amount_reversed"] = json!(4_405);
    let event = json!({"id": "evt_1", "type": "transfer.reversed", "data": {"object": reversed}});
    assert_eq!(
        send_event(&books, "whsec_of_somebody_else", &event).await,
        403
    );
    for _ in 0..2 {
        assert_eq!(send_event(&books, CONNECT_SECRET, &event).await, 200);
    }
    assert_eq!(books.balance("oilmill").await, [0, 0, 0, 4_405]);
    let state = format!("payouts/{}/state", paid["id"].as_str().unwrap());
    books
        .owner
        .post(&state, json!({"state": "failed"}))
        .new_key()
        .await
        .expect(422);

    // Stripe rejects the seller, and the owner takes the transfer back in two steps.
    let account = paid["destination"].as_str().unwrap();
    books
        .shop
        .provider
        .submit(&format!("accounts/{account}/reject"), "reason=fraud")
        .await;
    until("the event about the account", async || {
        books.money_of("oilmill").await["stripe"] == "restricted"
    })
    .await;
    let reversals = format!(
        "transfers/{}/reversals",
        paid["reference"].as_str().unwrap()
    );
    books.shop.provider.submit(&reversals, "amount=405").await;
    until("a part of the money", async || {
        books.balance("oilmill").await[1] == 405
    })
    .await;
    books.shop.provider.submit(&reversals, "").await;
    payout(&books, "oilmill", "failed").await;
    books.take_back(&order, OIL).await;
    assert_eq!(books.balance("oilmill").await, [0; 4]);
    assert_eq!(books.differences(&[]).await, json!([]));
    books.execute("delete from payout").await;
    assert_eq!(
        books.differences(&[]).await,
        json!(["transfer_without_payout"])
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_seller_without_money_costs_no_daily_read() {
    let books = open().await;
    books.sell_oil().await;
    sign_up(&books, "oilmill", "approve").await;
    payout(&books, "oilmill", "paid").await;
    let reads = async || {
        let mut requests = books.shop.provider.requests().await;
        requests.retain(|endpoint, _| endpoint.contains("/accounts"));
        requests
    };
    let before = reads().await;
    books.owner.command("payouts/transfers", json!({})).await;
    books.orders.settle().await;
    let is_over = "ledger_account where seller = 'oilmill' and next_transfer_at > now()";
    assert_eq!(books.shop.running.count(is_over).await, 1);
    assert_eq!(reads().await, before);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_crash_too_little_money_and_a_wrong_account_lose_nothing() {
    let mut books = open().await;
    // The money of a usual card is pending for some days.
    let shopper = books.shopper(&[(OIL, 1), (CUP, 1)]).await;
    let order = books.pay_with(&shopper, "pm_card_visa").await;
    books.ship("oilmill", &order).await;
    sign_up(&books, "oilmill", "approve").await;
    let failed = payout(&books, "oilmill", "failed").await;
    assert_eq!(failed["reason"], "the shop has too little money at Stripe");
    assert_eq!(books.balance("oilmill").await, [0, 4_405, 4_405, 0]);

    // The process ends after Stripe has made the transfer, and before the shop has noted that.
    books.sell_oil().await;
    books.orders.kill();
    books
        .execute("update ledger_account set next_transfer_at = now()")
        .await;
    books
        .shop
        .orders(Some("after-transfer"))
        .await
        .crashed()
        .await;
    books
        .execute("update payout set next_attempt_at = now()")
        .await;
    let orders = books.shop.orders(None).await;
    let books = Books::of(books.shop, orders);
    let paid = payout(&books, "oilmill", "paid").await;
    assert_eq!(paid["amount"], euros(8_810));
    assert_eq!(each(&transfers(&books).await, "/amount"), json!([8_810]));

    // The shop made this account for another seller.
    books.ship("potter", &order).await;
    books.execute("update stripe_account set seller = 'potter'; update ledger_account set next_transfer_at = now()").await;
    until("the look at the account", async || {
        books.money_of("potter").await["stripe"] == "restricted"
    })
    .await;
    assert_eq!(books.potter.read("payouts").await["items"], json!([]));
    // The shop finds its transfers under a new address too.
    let moved = ["--shop-url", "https://moved.example"];
    assert_eq!(books.differences(&moved).await, json!([]));
    books
        .execute("update payout set amount = amount + 1 where state = 'paid'")
        .await;
    assert_eq!(books.differences(&[]).await, json!(["wrong_transfers"]));
    sign_up(&books, "potter", "approve").await;
    assert_eq!(books.money_of("potter").await["stripe"], "ready");
}

async fn become_account(books: &mut Books, flags: &'static [&'static str]) {
    books.shop.provider.more = flags;
    books.shop.provider.restart(BOOK).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sellers_sign_up_on_old_and_new_platforms_and_staff_read_each_refusal() {
    let mut books = open().await;
    become_account(&mut books, &["--account", "no-connect"]).await;
    let back = json!({"return_url": BACK});
    let problem = books
        .owner
        .post("balances/oilmill/stripe", back)
        .new_key()
        .await
        .expect(422)
        .json();
    let detail = problem["detail"].as_str().unwrap();
    assert!(detail.contains("Sign up for Connect"), "{detail}");

    become_account(&mut books, &["--account", "old"]).await;
    sign_up(&books, "oilmill", "restrict").await;
    // The platform has opted in to Accounts v2, and its seller still has an account of v1.
    become_account(&mut books, &["--settlement-currencies", "usd"]).await;
    sign_up(&books, "oilmill", "approve").await;
    books.sell_oil().await;
    books.owner.command("payouts/transfers", json!({})).await;
    let failed = payout(&books, "oilmill", "failed").await;
    let reason = failed["reason"].as_str().unwrap();
    assert!(
        reason.ends_with("settlement currency at Stripe: EUR"),
        "{reason}"
    );
}
