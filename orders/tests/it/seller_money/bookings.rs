//! Each change of an order books its money, and the statement adds up.

use serde_json::{Value, json};
use sqlx::Executor;
use test_support::{eventually, until};
use time::OffsetDateTime;

use super::books::{Books, CUP, OIL, OWNER, VASE, euros, month_of};
use crate::{
    quotes::with_code,
    requests::{ask_quote, each, edit},
};

const ACCOUNTS: [&str; 8] = [
    "payment",
    "gift_cards",
    "shop",
    "commission",
    "commission_tax",
    "open",
    "due",
    "paid_out",
];

/// The kind, the seller and the amounts of each booking of an order.
async fn rows(books: &Books, who: &str, order: &str) -> Value {
    let found = books
        .staff(who)
        .read(&format!("bookings?order={order}"))
        .await;
    let row = |row: &Value| {
        json!([
            row["kind"],
            row["seller"],
            ACCOUNTS.map(|name| row["amounts"][name].clone())
        ])
    };
    found["items"].as_array().unwrap().iter().map(row).collect()
}

async fn statement(books: &Books, seller: &str) -> Value {
    let month = month_of(OffsetDateTime::now_utc());
    let found = books
        .staff(seller)
        .read(&format!("balances/{seller}/statements/{month}"))
        .await;
    let sums = found["sums"][0].as_object().unwrap().iter();
    let amounts =
        sums.filter_map(|(name, money)| Some((name.clone(), money.get("amount")?.clone())));
    Value::Object(amounts.collect())
}

#[tokio::test(flavor = "multi_thread")]
async fn two_sellers_with_different_commissions_get_their_cents() {
    let books = Books::open().await;
    let own = books.buy(&[(VASE, 1)]).await;
    assert_eq!(rows(&books, OWNER, &own).await, json!([]));

    let order = books.buy(&[(VASE, 1), (OIL, 1), (CUP, 3)]).await;
    // An order keeps the commission of its quote.
    books
        .change("seller-terms", json!({"commission_ppm": 500_000}))
        .await;
    books.ship("oilmill", &order).await;
    let goodwill = json!({"amount": euros(333)});
    books
        .potter
        .command(&format!("orders/{order}/refund"), goodwill)
        .await;
    assert_eq!(books.balance("oilmill").await, [0, 4_405, 0, 0]);
    books.take_back(&order, OIL).await;
    let expected = json!([
        ["paid", null, [-6_000, 0, 6_000, 0, 0, 0, 0, 0]],
        ["paid", "oilmill", [-5_000, 0, 0, 500, 95, 4_405, 0, 0]],
        ["paid", "potter", [-3_000, 0, 0, 630, 120, 2_250, 0, 0]],
        ["shipped", "oilmill", [0, 0, 0, 0, 0, -4_405, 4_405, 0]],
        ["refunded", "potter", [333, 0, 0, -67, -13, -253, 0, 0]],
        [
            "refunded",
            "oilmill",
            [5_000, 0, 0, -500, -95, 0, -4_405, 0]
        ],
    ]);
    assert_eq!(rows(&books, OWNER, &order).await, expected);
    assert_eq!(
        rows(&books, "potter", &order).await,
        json!([expected[2], expected[4]])
    );
    let sums = json!({"opening": 0, "sales": 3_000, "refunds": -333, "commission": -563, "commission_tax": -107,
        "charges": 0, "payouts": 0, "debt_payments": 0, "closing": 1_997});
    assert_eq!(statement(&books, "potter").await, sums);
    let month = month_of(OffsetDateTime::now_utc());
    let table = format!("balances/potter/statements/{month}/table?language=de");
    let table = books.potter.get(&table).await.text;
    assert!(
        table.contains(";30,00;-6,30;-1,20;0,00;0,00;22,50;EUR"),
        "{table}"
    );
    assert_eq!(table.lines().count(), 3);

    for path in [
        "balances/potter".to_owned(),
        format!("balances/potter/statements/{month}"),
        format!("balances/potter/statements/{month}/table"),
        format!("balances/potter/statements/{month}/sales"),
        format!("bookings?seller=potter&month={month}"),
        "payouts?seller=potter".to_owned(),
    ] {
        assert_eq!(books.oilmill.get(&path).await.status, 404, "{path}");
    }
    books.oilmill.get("balances").await.expect(403);

    let mut sql = books.shop.running.sql().await;
    let unbalanced = sql.execute(
        "insert into booking (kind, seller, currency, due) values ('paid', 'potter', 'EUR', 1)",
    );
    let refusal = unbalanced.await.unwrap_err().to_string();
    assert!(refusal.contains("booking_sums_to_zero"), "{refusal}");
    assert_eq!(books.differences(&[]).await, json!([]));
    books
        .execute("delete from booking where kind = 'refunded' and seller = 'potter'")
        .await;
    assert_eq!(books.differences(&[]).await, json!(["wrong_shares"]));
    assert_eq!(books.differences(&["--repair"]).await, json!([]));
    assert_eq!(statement(&books, "potter").await, sums);

    for (patch, field) in [
        (json!({"commission_ppm": 1_000_001}), "commission_ppm"),
        (json!({"fee": euros(-1)}), "fee"),
        (json!({"return_days": 541}), "return_days"),
    ] {
        let problem = edit(&books.owner, "seller-terms/potter", patch)
            .await
            .expect(400)
            .json();
        assert_eq!(each(&problem["invalid_params"], "/name"), json!([field]));
    }
    books.owner.get("seller-terms/nobody").await.expect(404);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gift_card_pays_a_seller_and_a_debt_pauses_one() {
    let books = Books::open().await;
    let card = books
        .owner
        .command("gift-cards", json!({"balance": euros(5_000)}))
        .await;
    let shopper = books.shopper(&[(OIL, 1)]).await;
    with_code(&shopper, card["code"].as_str().unwrap()).await;
    until("the balance of the card", async || {
        let wanted = json!({"delivery_address": {"country": "DE"}});
        let quote = ask_quote(&shopper, &wanted).await.json();
        quote["to_pay"] == euros(0)
    })
    .await;
    let order = books.check_out(&shopper).await;
    let expected = json!([
        ["paid", null, [5_000, -5_000, 0, 0, 0, 0, 0, 0]],
        ["paid", "oilmill", [-5_000, 0, 0, 500, 95, 4_405, 0, 0]],
    ]);
    let booked = eventually("the bookings", async || {
        Some(rows(&books, OWNER, &order).await).filter(|rows| *rows != json!([]))
    })
    .await;
    assert_eq!(booked, expected);

    books
        .change("seller-terms/oilmill", json!({"debt_limit": euros(2_000)}))
        .await;
    books.ship("oilmill", &order).await;
    let path = "balances/oilmill/bookings";
    let by_hand = json!({"kind": "payout", "amount": euros(4_405), "reason": "Paid in cash"});
    books.owner.command(path, by_hand).await;
    let number = books.owner.read(&format!("orders/{order}")).await["order"]["number"].clone();
    let charge = |amount| json!({"kind": "charge", "amount": euros(amount), "order": number, "reason": "The bank took it back"});
    books
        .oilmill
        .post(path, charge(100))
        .new_key()
        .await
        .expect(403);
    books
        .owner
        .post(path, charge(5_001))
        .new_key()
        .await
        .expect(400);
    books
        .owner
        .post("balances/potter/bookings", charge(100))
        .new_key()
        .await
        .expect(400);
    for (amount, status) in [(3_000, 200), (3_000, 200), (1_000, 422)] {
        let request = books.owner.post(path, charge(amount));
        request.key("one-chargeback").await.expect(status).json();
    }
    assert_eq!(books.balance("oilmill").await, [0, -3_000, 0, 4_405]);
    let seller = eventually("the pause", async || {
        Some(books.catalog(OWNER).read("sellers/oilmill").await)
            .filter(|seller| seller["state"] == "paused")
    })
    .await;
    let reason = seller["decision"]["reason"].as_str().unwrap();
    assert!(
        reason.contains("€30.00") && reason.contains("€20.00"),
        "{reason}"
    );

    let payment = |amount| json!({"kind": "debt_payment", "amount": euros(amount), "reason": "Transfer of 3 March"});
    let problem = books
        .owner
        .post(path, payment(3_001))
        .new_key()
        .await
        .expect(400)
        .json();
    assert_eq!(problem["detail"], "amount: the seller owes only 30.00 EUR");
    books.owner.command(path, payment(3_000)).await;
    let sums = json!({"opening": 0, "sales": 5_000, "refunds": 0, "commission": -500, "commission_tax": -95,
        "charges": -3_000, "payouts": -4_405, "debt_payments": 3_000, "closing": 0});
    assert_eq!(statement(&books, "oilmill").await, sums);
    assert_eq!(books.differences(&[]).await, json!([]));
}
