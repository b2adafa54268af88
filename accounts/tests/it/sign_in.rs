//! A code proves an address. It is hard to guess, and reveals nothing.

use std::time::{SystemTime, UNIX_EPOCH};

use axum::{
    Json, Router,
    extract::Path,
    http::{HeaderMap, StatusCode},
    routing::{get, post},
};
use reqwest::Method;
use serde_json::{Value, json};
use test_support::{Client, address, serve_mock, until};

use super::running::Running;

fn kind(answer: &(u16, Value)) -> (u16, &str) {
    let uri = answer.1["type"].as_str().unwrap_or_default();
    (answer.0, uri.rsplit('/').next().unwrap())
}

/// The limits count by the hour of the clock, so a test of one must not run into the next hour.
async fn not_at_the_end_of_an_hour() {
    until("the next hour", async || {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
        now.as_secs() % 3_600 < 3_570
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_code_works_once_and_opens_the_same_account_again() {
    let running = Running::start().await;
    let (user, _) = running.sign_in("Ada@example.org", 1).await;
    assert_eq!(user["email"].as_str(), Some("ada@example.org"));
    assert_eq!(user["phone_number"].as_str(), None);
    let used = running.code("ada@example.org", 1).await;
    let replayed = running
        .verify("1", &json!({"email": "ada@example.org", "code": used}))
        .await;
    assert_eq!(kind(&replayed), (403, "wrong-code"));
    let (again, _) = running.sign_in("ada@example.org", 2).await;
    assert_eq!(again["id"], user["id"]);
    let (other, _) = running.sign_in("bob@example.org", 1).await;
    assert_ne!(other["id"], user["id"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn five_wrong_guesses_end_a_code() {
    let running = Running::start().await;
    let verify = async |email: &str, client: &str, code: &str| {
        running
            .verify(client, &json!({"email": email, "code": code}))
            .await
    };
    let ada = json!({"email": "ada@example.org"});
    assert_eq!(running.request_code("1", &ada).await.0, 202);
    let code = running.code("ada@example.org", 1).await;
    let wrong = if code == "000000" { "000001" } else { "000000" };
    // Parallel guesses get no more attempts.
    let guesses =
        futures_util::future::join_all((0..8).map(|_| verify("ada@example.org", "2", wrong))).await;
    assert!(
        guesses
            .iter()
            .all(|guess| kind(guess) == (403, "wrong-code"))
    );
    assert_eq!(
        kind(&verify("ada@example.org", "3", &code).await),
        (403, "wrong-code"),
        "the code survived eight guesses"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn known_and_unknown_addresses_get_the_same_responses() {
    let running = Running::start().await;
    running.sign_in("ada@example.org", 1).await;
    let mut seen = Vec::new();
    for email in ["ada@example.org", "nobody@example.org"] {
        let start = running.request_code("1", &json!({"email": email})).await;
        let verify = running
            .verify("1", &json!({"email": email, "code": "1"}))
            .await;
        seen.push((start, verify));
    }
    assert_eq!(seen[0], seen[1]);
}

/// Strangers ask for codes of somebody's address, and enter wrong ones.
#[tokio::test(flavor = "multi_thread")]
async fn strangers_cannot_lock_an_owner_out() {
    let running = Running::start().await;
    not_at_the_end_of_an_hour().await;
    let ada = json!({"email": "ada@example.org"});
    let start = async |browser: &Client| browser.post("/v1/sign-in/start", &ada).await.parts();
    let verify = async |browser: &Client, code: &str| {
        let proof = json!({"email": "ada@example.org", "code": code});
        browser.post("/v1/sign-in/verify", &proof).await.parts()
    };
    let [owner, stranger, other] = ["1", "2", "3"].map(|client| running.guest(client));

    // The owner has a code, and the stranger cannot use up its attempts.
    assert_eq!(start(&owner).await, (202, json!({"digits": 6})));
    let code = running.code("ada@example.org", 1).await;
    assert_eq!(start(&stranger).await, (202, json!({"digits": 6})));
    running.code("ada@example.org", 2).await;
    let wrong = if code == "000000" { "000001" } else { "000000" };
    for _ in 0..12 {
        assert_eq!(kind(&verify(&stranger, wrong).await), (403, "wrong-code"));
    }
    assert_eq!(
        kind(&verify(&stranger, &code).await),
        (403, "wrong-code"),
        "a code works only in its own browser"
    );
    assert_eq!(verify(&owner, &code).await.0, 200);

    // The stranger gets all messages of the hour. The owner uses the last one.
    for (digits, messages) in [(6, 3), (6, 4), (12, 5), (12, 5), (12, 5)] {
        assert_eq!(start(&stranger).await, (202, json!({"digits": digits})));
        running.code("ada@example.org", messages).await;
    }
    let code = running.code("ada@example.org", 5).await;
    assert_eq!(code.len(), 12);
    for _ in 0..12 {
        assert_eq!(kind(&verify(&stranger, wrong).await), (403, "wrong-code"));
    }
    assert_eq!(start(&owner).await, (202, json!({"digits": 12})));
    assert_eq!(verify(&owner, &code).await.0, 200);
    assert_eq!(kind(&verify(&other, &code).await), (403, "wrong-code"));

    // Afterwards, the address gets new codes at once.
    assert_eq!(start(&other).await, (202, json!({"digits": 6})));
    let code = running.code("ada@example.org", 6).await;
    assert_eq!(verify(&other, &code).await.0, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn nobody_can_flood_a_phone_with_codes() {
    let running = Running::start().await;
    not_at_the_end_of_an_hour().await;
    let number = json!({"phone_number": "+49 30 123456"});
    for nth in 1..=3 {
        let started = running.request_code(&nth.to_string(), &number).await;
        assert_eq!(started.0, 202);
        running.code("+4930123456", nth).await;
    }
    // The last code is still valid, so the shop sends none.
    for client in ["4", "5"] {
        let started = running.request_code(client, &number).await;
        assert_eq!(started, (202, json!({"digits": 12})));
    }
    let code = running.code("+4930123456", 3).await;
    let proof = json!({"phone_number": "+4930123456", "code": code});
    let signed_in = running.verify("6", &proof).await;
    assert_eq!(signed_in.0, 200);
    assert_eq!(
        signed_in.1["user"]["phone_number"].as_str(),
        Some("+4930123456")
    );
    assert_eq!(running.messages("+4930123456").await.len(), 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_copied_contact_opens_its_account() {
    let running = Running::start().await;
    let mut accounts = Vec::new();
    for (field, sent_to, spellings) in [
        (
            "phone_number",
            "+4930123456",
            [
                "+49 (0)30 123456",
                "\u{202a}+49\u{a0}30\u{a0}123456\u{202c}",
            ],
        ),
        (
            "email",
            "ada@example.org",
            ["mailto:ada@example.org", "Ada@example.org\u{200b}"],
        ),
    ] {
        for (nth, typed) in spellings.into_iter().enumerate() {
            let mut contact = json!({field: typed});
            let started = running.request_code("1", &contact).await;
            assert_eq!(started.0, 202, "{typed:?}");
            contact["code"] = json!(running.code(sent_to, nth + 1).await);
            let (status, signed_in) = running.verify("1", &contact).await;
            assert_eq!(status, 200, "{typed:?}");
            assert_eq!(signed_in["user"][field], sent_to, "{typed:?}");
            accounts.push(signed_in["user"]["id"].clone());
        }
    }
    assert_eq!(accounts[0], accounts[1]);
    assert_eq!(accounts[2], accounts[3]);
}

#[tokio::test(flavor = "multi_thread")]
async fn sms_go_to_chosen_countries_and_have_limits() {
    let flags = ["--sms-countries", "DE,AT", "--sms-per-client", "2"];
    let running = Running::start_with(&[&flags[..], &["--sms-per-hour", "3"]].concat()).await;
    not_at_the_end_of_an_hour().await;
    let start = async |client: &str, number: &str| {
        let body = json!({"phone_number": number});
        running.request_code(client, &body).await
    };
    let (status, problem) = start("1", "+18765550134").await;
    assert_eq!(status, 400);
    assert_eq!(problem["invalid_params"][0]["name"], "phone_number");
    assert_eq!(start("1", "+4930123451").await.0, 202);
    assert_eq!(start("1", "+4930123452").await.0, 202);
    let refused = start("1", "+4930123453").await;
    assert_eq!(kind(&refused), (429, "too-many-requests"));
    let wait = refused.1["retry_after_s"].as_u64().unwrap();
    assert!((1..=3_600).contains(&wait), "{wait}");
    assert_eq!(start("2", "+4930123453").await.0, 202);
    let refused = start("3", "+4930123454").await;
    assert_eq!(kind(&refused), (429, "too-many-requests"));
}

#[tokio::test(flavor = "multi_thread")]
async fn customers_of_one_school_sign_in() {
    let running = Running::start_with(&["--codes-per-client", "130"]).await;
    not_at_the_end_of_an_hour().await;
    for nth in 0..130 {
        let body = json!({"email": format!("{nth}@example.org")});
        assert_eq!(running.request_code("school", &body).await.0, 202);
    }
    let body = json!({"email": "131@example.org"});
    let refused = running.request_code("school", &body).await;
    assert_eq!(kind(&refused), (429, "too-many-requests"));
    assert!(refused.1["retry_after_s"].as_u64().is_some(), "{refused:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_new_owner_of_an_old_number_does_not_get_the_account() {
    let running = Running::start().await;
    let sign_in = async |count: usize, more: &Value| {
        let number = json!({"phone_number": "+4930123456"});
        assert_eq!(running.request_code("1", &number).await.0, 202);
        let mut proof = json!({"phone_number": "+4930123456", "code": running.code("+4930123456", count).await});
        let fields = more.as_object().unwrap().clone();
        proof.as_object_mut().unwrap().extend(fields);
        running.verify("1", &proof).await
    };
    let unused = async |days: i32| {
        let change = "update contact set last_used_at = now() - make_interval(days => $1) where address like '+%'";
        let mut sql = running.sql().await;
        sqlx::query(change)
            .bind(days)
            .execute(&mut sql)
            .await
            .unwrap();
    };
    let plain = json!({});
    let (status, first) = sign_in(1, &plain).await;
    assert_eq!(status, 200);
    let mut sql = running.sql().await;

    // With an e-mail address, an unused number opens nothing.
    let add = "insert into contact (address, account_id) select 'ada@example.org', account_id from contact";
    sqlx::query(add).execute(&mut sql).await.unwrap();
    let (status, fresh) = sign_in(2, &plain).await;
    assert_eq!(status, 200);
    assert_eq!(fresh["user"]["id"], first["user"]["id"]);
    unused(46).await;
    let (status, problem) = sign_in(3, &plain).await;
    assert_eq!(status, 403);
    assert_eq!(problem["needs"], "email");
    // The new owner of the number gets an account of their own.
    let (status, second) = sign_in(4, &json!({"as_new_customer": true})).await;
    assert_eq!(status, 200);
    assert_eq!(second["user"]["phone_number"].as_str(), Some("+4930123456"));
    assert_eq!(second["user"]["email"], Value::Null);
    assert_ne!(second["user"]["id"], first["user"]["id"]);

    // After half a year, the number has a new owner.
    unused(181).await;
    let (status, third) = sign_in(5, &plain).await;
    assert_eq!(status, 200);
    assert_ne!(third["user"]["id"], second["user"]["id"]);
}

/// `orders`, as far as `accounts` asks it: the shop delivers to Germany, and each shopper has one
/// order.
pub(crate) async fn orders() -> String {
    let delivers = async |Path(country): Path<String>| Json(json!({"delivers": country == "DE"}));
    let data = json!({"orders": [{"delivery_address": address("Berlin")}]});
    let app = Router::new()
        .route("/internal/v1/delivery/{country}", get(delivers))
        .route(
            "/internal/v1/customer-data/{id}",
            get(async move || Json(data)),
        );
    serve_mock(app).await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unused_number_needs_the_postcode_of_an_order() {
    let running = Running::start_with(&["--orders", &orders().await]).await;
    let start = async |number: &str| {
        let body = json!({"phone_number": number});
        running.request_code("1", &body).await.0
    };
    assert_eq!(
        start("+43 1 123456").await,
        400,
        "the shop delivers to Germany only"
    );
    assert_eq!(start("+4930123456").await, 202);
    let verify = async |code: &str, postcode: Option<&str>| {
        let mut proof = json!({"phone_number": "+4930123456", "code": code});
        if let Some(postcode) = postcode {
            proof["postal_code"] = postcode.into();
        }
        running.verify("1", &proof).await
    };
    let (_, first) = verify(&running.code("+4930123456", 1).await, None).await;
    let unused = "update contact set last_used_at = now() - interval '46 days'";
    let mut sql = running.sql().await;
    sqlx::query(unused).execute(&mut sql).await.unwrap();

    assert_eq!(start("+4930123456").await, 202);
    let code = running.code("+4930123456", 2).await;
    let (status, problem) = verify(&code, None).await;
    assert_eq!(status, 403);
    assert_eq!(problem["needs"], "postal_code");
    assert_eq!(verify(&code, Some("10117")).await.0, 403);
    let (status, again) = verify(&code, Some(" 10 115")).await;
    assert_eq!(status, 200, "{again}");
    assert_eq!(again["user"]["id"], first["user"]["id"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn bad_input_names_the_field() {
    let running = Running::start().await;
    for (body, field) in [
        (json!({}), "email"),
        (
            json!({"email": "ada@example.org", "phone_number": "+4930123456"}),
            "email",
        ),
        (
            json!({"email": "ada@example.org\r\nBcc: all@example.org"}),
            "email",
        ),
        (json!({"phone_number": "030"}), "phone_number"),
        (json!({"mail": "ada@example.org"}), "mail"),
    ] {
        let (status, problem) = running.request_code("1", &body).await;
        assert_eq!(status, 400, "{body}");
        assert_eq!(
            problem["invalid_params"][0]["name"].as_str(),
            Some(field),
            "{body}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shopper_replaces_a_lost_mailbox() {
    let running = Running::start().await;
    let (user, owner) = running.sign_in("old@example.org", 1).await;
    let (_, elsewhere) = running.sign_in("old@example.org", 2).await;
    let (_, stranger) = running.sign_in("stranger@example.org", 1).await;
    const WAYS: &str = "/v1/me/sign-in-ways";
    let names = |ways: &Value| {
        let items = ways["items"].as_array().unwrap().iter();
        let names: Vec<_> = items
            .map(|way| way["name"].as_str().unwrap().to_owned())
            .collect();
        names
    };
    let ways = owner.read(WAYS).await;
    assert_eq!(names(&ways), ["old@example.org"]);
    let old = format!("{WAYS}/{}", ways["items"][0]["id"].as_str().unwrap());
    let last = owner.delete(&old).await;
    assert_eq!(last.status, 403, "an account without an address");

    let new = json!({"email": "new@example.org"});
    owner.post("/v1/sign-in/start", new).await.expect(202);
    let code = running.code("new@example.org", 1).await;
    let proof = json!({"email": "new@example.org", "code": code});
    let ways = owner.post(WAYS, &proof).await.expect(201).json();
    assert_eq!(names(&ways), ["old@example.org", "new@example.org"]);
    let replayed = owner.post(WAYS, &proof).await;
    assert_eq!(replayed.status, 403, "a code works once");
    stranger.delete(&old).await.expect(404);
    owner.delete(&old).await.expect(204);

    until("the notice to the old address", async || {
        let messages = running.messages("old@example.org").await;
        let texts = messages.iter().map(|message| &message.text);
        let told = texts.filter(|text| text.contains("can no longer")).count();
        told == 1
    })
    .await;

    // Whoever reads the old mailbox gets into another account, and is signed out of this one.
    let (other, _) = running.sign_in("old@example.org", 3).await;
    assert_ne!(other["id"], user["id"]);
    let (same, _) = running.sign_in("new@example.org", 2).await;
    assert_eq!(same["id"], user["id"]);
    let renew = "/internal/v1/sessions/renew";
    elsewhere.post(renew, json!({})).await.expect(401);
    owner.post(renew, json!({})).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn facebook_gets_the_secret_of_the_shop_in_the_body() {
    let (heard, mut asked) = tokio::sync::mpsc::channel(1);
    let token = async move |headers: HeaderMap, body: String| {
        let has_header = headers.contains_key("authorization");
        heard.send((has_header, body)).await.unwrap();
        StatusCode::BAD_REQUEST
    };
    let app = Router::new()
        .route("/token", post(token))
        .route("/keys", get(async || Json(json!({"keys": []}))));
    let base = format!("http://{}", serve_mock(app).await);
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("providers.json");
    let [authorization, token, keys] =
        ["auth", "token", "keys"].map(|path| format!("{base}/{path}"));
    let facebook = json!([{"id": "facebook", "client_id": "shop", "client_secret": "secret",
        "endpoints": {"authorization": authorization, "token": token, "keys": keys}}]);
    std::fs::write(&file, facebook.to_string()).unwrap();
    let running = Running::start_with(&["--providers-file", file.to_str().unwrap()]).await;

    // The edge of another region names the port to which the shopper returns.
    let path = "/v1/sign-in/oidc/facebook";
    let begin = running.eu.request(Method::POST, path);
    let begun = begin.header("shop-port", 8443).await.expect(200).json();
    let way_back = "%3A8443%2Fsign-in%2Fwith%2Ffacebook%2Freturn";
    assert!(begun["url"].as_str().unwrap().contains(way_back), "{begun}");
    let back = json!({"state": begun["state"], "code": "c"});
    let finish = format!("{path}/finish");
    running.guest("1").post(&finish, back).await.expect(503);
    let (has_header, body) = asked.recv().await.unwrap();
    assert!(!has_header);
    for part in ["client_id=shop", "client_secret=secret", way_back] {
        assert!(body.contains(part), "{body}");
    }
}
