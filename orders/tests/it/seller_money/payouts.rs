//! Payouts by bank file.

use std::process::Command;

use futures_util::future::join_all;
use serde_json::json;
use test_support::{
    Client,
    tools::{from_pypi, succeed},
    until,
};

use super::books::{Books, CUP, IBAN, OIL, OWNER, euros};
use crate::requests::{each, edit};

const SHOP_IBAN: &str = "AT611904300234573201";

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/bank_file");

async fn make_file(books: &Books) -> (u16, serde_json::Value) {
    books
        .owner
        .post("bank-files", json!({}))
        .new_key()
        .await
        .parts()
}

#[tokio::test(flavor = "multi_thread")]
async fn money_goes_out_once_after_the_return_window_and_to_a_known_iban() {
    let books = Books::open().await;
    let first = books.sell_oil().await;
    let (status, problem) = books
        .set_account("oilmill", "DE89 3704 0044 0532 0130 01", "Oil Mill")
        .await;
    assert_eq!(status, 400);
    assert_eq!(problem["invalid_params"][0]["name"], "iban");
    assert_eq!(
        books.set_account(OWNER, SHOP_IBAN, "Common Goods").await.0,
        200
    );
    let (_, money) = books
        .set_account("oilmill", "iban de89 3704 0044 0532 0130 00", "Oil Mill")
        .await;
    assert_eq!(money["bank_account"]["iban"], IBAN);

    books.wait_days(20).await;
    assert_eq!(books.balance("oilmill").await, [0, 4_405, 0, 0]);
    books.wait_days(1).await;
    assert_eq!(books.balance("oilmill").await, [0, 4_405, 4_405, 0]);
    assert_eq!(
        make_file(&books).await.0,
        422,
        "the seller got no message about the IBAN"
    );
    let notices = books.tell_sellers().await;
    assert_eq!(each(&notices, "/email"), json!(["oilmill@example.org"]));
    assert_eq!(books.tell_sellers().await, json!([]));
    books.wait_days(2).await;
    assert_eq!(make_file(&books).await.0, 422, "the IBAN is too new");
    books.wait_days(1).await;

    let answers = join_all((0..4).map(|_| make_file(&books))).await;
    let made: Vec<_> = answers
        .iter()
        .filter(|(status, _)| *status == 201)
        .collect();
    assert_eq!(made.len(), 1, "{answers:?}");
    assert_eq!(made[0].1["total"], euros(4_405));
    let file = format!("bank-files/{}", made[0].1["id"].as_str().unwrap());
    let first_copy = books.owner.get(&file).await.expect(200);
    first_copy.has("<InstdAmt Ccy=\"EUR\">44.05</InstdAmt>");
    let second_copy = books.owner.get(&file).await.expect(200);
    assert_eq!(second_copy.text, first_copy.text);
    books.oilmill.get(&file).await.expect(403);
    for state in ["sent", "paid"] {
        let changed = books
            .owner
            .command(&format!("{file}/state"), json!({"state": state}))
            .await;
        assert_eq!(changed["state"], state);
    }

    // The oil comes back after the payout, so the next one is smaller.
    books.take_back(&first, OIL).await;
    assert_eq!(books.balance("oilmill").await, [0, -4_405, 0, 4_405]);
    let second = books.buy(&[(OIL, 2)]).await;
    books.ship("oilmill", &second).await;
    books.wait_days(21).await;
    assert_eq!(books.balance("oilmill").await, [0, 3_964, 3_964, 4_405]);

    let payouts = books.oilmill.read("payouts").await;
    let state = format!(
        "payouts/{}/state",
        payouts["items"][0]["id"].as_str().unwrap()
    );
    for _ in 0..2 {
        books
            .owner
            .command(
                &state,
                json!({"state": "failed", "reason": "Account closed"}),
            )
            .await;
    }
    assert_eq!(books.balance("oilmill").await, [0, 8_369, 8_369, 0]);
    books
        .owner
        .post(&state, json!({"state": "paid"}))
        .new_key()
        .await
        .expect(400);
    books.owner.get(&file).await.expect(422);

    // A restore from a dump makes the table again.
    books.execute("alter table payout rename to dumped; create table payout (like dumped including all); insert into payout table dumped").await;
    let (status, problem) = make_file(&books).await;
    assert_eq!(status, 422);
    assert!(
        problem["detail"].as_str().unwrap().contains("restored"),
        "{problem}"
    );
    assert_eq!(books.owner.read("balances").await["is_held"], true);
    books.owner.command("payouts/resume", json!({})).await;
    assert_eq!(make_file(&books).await.1["total"], euros(8_369));
    assert_eq!(books.differences(&[]).await, json!([]));

    // A thief changes the e-mail address first, and then the IBAN twice.
    let thief = json!({"details": {"email": "thief@example.org"}});
    edit(&books.catalog(OWNER), "sellers/oilmill", thief)
        .await
        .expect(200);
    let catalog = Client::new(&books.shop.running.catalog);
    until("the other address", async || {
        let seller = catalog.get("/v1/sellers/oilmill").await.json();
        seller["details"]["email"] == "thief@example.org"
    })
    .await;
    for iban in [SHOP_IBAN, "DE02120300000000202051"] {
        assert_eq!(books.set_account("oilmill", iban, "Oil Mill").await.0, 200);
    }
    assert_eq!(
        each(&books.tell_sellers().await, "/email"),
        json!(["oilmill@example.org", "thief@example.org"])
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_bank_file_passes_the_schema_and_has_only_euros() {
    let library =
        tokio::task::spawn_blocking(|| from_pypi(&["-r", &format!("{FOLDER}/requirements.txt")]));
    let books = Books::open().await;
    let order = books.buy(&[(OIL, 1), (CUP, 1)]).await;
    for (seller, holder) in [
        ("oilmill", "Ölmühle <Groß> & Söhne"),
        ("potter", "Κεραμικά O'Brien"),
    ] {
        books.ship(seller, &order).await;
        assert_eq!(books.set_account(seller, IBAN, holder).await.0, 200);
    }
    books.execute("insert into booking (kind, seller, currency, payment, due) values ('paid', 'potter', 'USD', -700, 700)").await;
    books.tell_sellers().await;
    books.wait_days(21).await;
    assert_eq!(make_file(&books).await.0, 422, "the shop has no account");
    books.set_account(OWNER, SHOP_IBAN, "Common Goods").await;
    let (_, made) = make_file(&books).await;
    assert_eq!(made["payouts"], 2);
    let balances = books.owner.read("balances").await;
    assert_eq!(
        each(&balances["items"], "/obstacle"),
        json!([null, null, "not_euro"])
    );
    assert_eq!(each(&balances["items"], "/due/amount"), json!([0, 0, 700]));

    let text = books
        .owner
        .get(&format!("bank-files/{}", made["id"].as_str().unwrap()))
        .await
        .text;
    assert!(text.contains("<CtrlSum>51.31</CtrlSum>"), "{text}");
    assert!(text.contains("<Nm>Olmuhle Gross + Sohne</Nm>"), "{text}");
    let path = books.shop.running.folder.path().join("bank-file.xml");
    std::fs::write(&path, text).unwrap();
    let library = library.await.unwrap();
    let mut python = Command::new("python3");
    python
        .args(["-B", "check.py"])
        .arg(path)
        .current_dir(FOLDER);
    succeed(python.env("PYTHONPATH", library.path()));
}
