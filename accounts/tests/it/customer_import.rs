//! Customers come over from Shopify.

use reqwest::Method;
use serde_json::{Value, json};
use storefront_token::Permission::{self, Customers, Import};

use super::{running::Running, sign_in::orders};

const EXPORT: &str = include_str!("../../../shopify/fixtures/customers.csv");

async fn import(running: &Running, role: &[Permission], file: &str) -> (u16, Value) {
    let staff = running.staff(&running.staff_token(7, role));
    let request = staff.request(Method::POST, "customers/import");
    request.body(file.to_owned()).await.parts()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_opens_new_accounts_and_changes_no_other() {
    let running = Running::start().await;
    let (_, ben) = running.sign_in("ben@example.org", 1).await;
    let before = ben.read("/v1/me/export").await;
    for role in [Import, Customers] {
        assert_eq!(import(&running, &[role], EXPORT).await.0, 403);
    }
    let counts = async |file: &str| {
        let (status, report) = import(&running, &[Import, Customers], file).await;
        assert_eq!(status, 200, "{report}");
        json!([report["imported"], report["existing"], report["failed"]])
    };
    assert_eq!(counts(&EXPORT.repeat(2)).await, json!([2, 4, 10]));
    assert_eq!(
        counts(&EXPORT.replace("Adler", "Other")).await,
        json!([0, 3, 5])
    );
    let same_phone = EXPORT.replace("Zoe@", "sister@");
    assert_eq!(counts(&same_phone).await, json!([1, 2, 5]));
    assert_eq!(ben.read("/v1/me/export").await, before);
    assert!(running.messages("zoe@example.org").await.is_empty());

    let (zoe, session) = running.sign_in("zoe@example.org", 1).await;
    assert_eq!(zoe["name"], "Zoë Adler");
    assert_eq!(zoe["phone_number"], "+16175550123");
    assert_eq!(zoe["wants_news"], true);
    let addresses = &session.read("/v1/me/export").await["addresses"];
    assert_eq!(addresses[0]["postal_code"], "02134");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_imported_phone_number_alone_opens_no_account() {
    let running = Running::start_with(&["--orders", &orders().await]).await;
    let file = "First Name,Last Name,Email,Phone,Address1,City,Zip,Country Code\n\
        Ada,Both,ada@example.org,+4915112345671,,,,\n\
        Bo,Phone,,+4915112345672,Weg 1,Berlin,10115,DE\n";
    assert_eq!(import(&running, &[Import, Customers], file).await.0, 200);
    let proof = async |number: &str, count: usize| {
        let start = json!({"phone_number": number});
        assert_eq!(running.request_code("1", &start).await.0, 202);
        json!({"phone_number": number, "code": running.code(number, count).await})
    };
    let verify = async |proof: &Value| running.verify("1", proof).await.1;

    let mut bo = proof("+4915112345672", 1).await;
    assert_eq!(verify(&bo).await["needs"], "postal_code");
    bo["postal_code"] = json!("10115");
    let guest = running.eu.with_token(running.guest_token());
    let request = guest.post("/v1/sign-in/verify", &bo);
    let signed_in = request.header("accept-language", "de").await.json();
    assert_eq!(signed_in["user"]["name"], "Bo Phone");
    assert_eq!(signed_in["user"]["language"], "de");

    let ada = proof("+4915112345671", 1).await;
    assert_eq!(verify(&ada).await["needs"], "email");
    let (_, session) = running.sign_in("ada@example.org", 1).await;
    session.post("/v1/me/sign-in-ways", &ada).await.expect(201);
    let ada = proof("+4915112345671", 2).await;
    assert_eq!(verify(&ada).await["user"]["name"], "Ada Both");
}
