//! A shopper signs in with the forms of the pages, and finds the code in the mailbox.

use std::collections::BTreeMap;

use chaos::audit;
use deploy_api::ProcessKind;
use reqwest::{Client, StatusCode, redirect::Policy};
use serde_json::{Value, json};
use uuid::Uuid;

use super::flash_sale::live_cart;
use crate::{
    running::{Running, eventually, lamps},
    shop::{Api, address},
    stores::stores_agree,
};

/// A browser without JavaScript.
pub(super) struct Browser {
    http: Client,
    pub(super) base: String,
    pub(super) cookies: BTreeMap<String, String>,
    /// `Server-Timing` of the last response.
    pub(super) timing: String,
    /// The last page loads itself again.
    pub(super) reloads: bool,
}

impl Browser {
    pub(super) fn new(edge: &str) -> Self {
        let http = Client::builder().redirect(Policy::none()).build().unwrap();
        Self {
            http,
            base: format!("http://{edge}"),
            cookies: BTreeMap::new(),
            timing: String::new(),
            reloads: false,
        }
    }

    /// Returns status, target of a redirect, and page.
    pub(super) async fn ask(
        &mut self,
        path: &str,
        form: Option<&str>,
    ) -> (StatusCode, String, String) {
        let url = format!("{}{path}", self.base);
        let request = match form {
            Some(form) => {
                let request = self
                    .http
                    .post(url)
                    .header("origin", &self.base)
                    .body(form.to_owned());
                request.header("content-type", "application/x-www-form-urlencoded")
            }
            None => self.http.get(url),
        };
        let cookies: Vec<String> = self
            .cookies
            .iter()
            .map(|(name, value)| format!("{name}={value}"))
            .collect();
        let answer = request
            .header("cookie", cookies.join("; "))
            .send()
            .await
            .unwrap();
        assert!(!answer.headers().contains_key("prepared-join"));
        self.reloads = answer.headers().contains_key("refresh");
        let timing = answer.headers().get("server-timing");
        self.timing = timing
            .map_or("", |timing| timing.to_str().unwrap())
            .to_owned();
        for cookie in answer.headers().get_all("set-cookie") {
            let cookie = cookie.to_str().unwrap();
            let (name, value) = cookie.split(';').next().unwrap().split_once('=').unwrap();
            self.cookies.insert(name.to_owned(), value.to_owned());
        }
        let target = answer
            .headers()
            .get("location")
            .map(|target| target.to_str().unwrap().to_owned());
        (
            answer.status(),
            target.unwrap_or_default(),
            answer.text().await.unwrap(),
        )
    }
}

/// The sign-in code in the mailbox.
pub(super) async fn code_for(running: &Running, address: &str) -> String {
    code_in(
        &running.topology().http_of(ProcessKind::Mailbox)[0],
        address,
    )
    .await
}

pub(super) async fn code_in(mailbox: &str, address: &str) -> String {
    let url = format!("http://{mailbox}/v1/messages?to={address}");
    let http = Client::new();
    let text = eventually("the code", async || {
        let found: Value = http.get(&url).send().await.ok()?.json().await.ok()?;
        Some(found["items"].get(0)?["text"].as_str()?.to_owned())
    });
    let text = text.await;
    let is_code = |word: &&str| word.len() == 6 && word.bytes().all(|byte| byte.is_ascii_digit());
    text.split_whitespace().find(is_code).unwrap().to_owned()
}

/// The session token of a new account.
pub(super) async fn sign_in(running: &Running, api: &Api) -> String {
    let address = format!("{}@example.org", Uuid::new_v4().simple());
    sign_in_as(running, api, &address).await
}

pub(super) async fn sign_in_as(running: &Running, api: &Api, address: &str) -> String {
    let started = api
        .post(0, "/v1/sign-in/start", "", &json!({"email": address}))
        .send()
        .await
        .unwrap();
    assert_eq!(started.status(), StatusCode::ACCEPTED);
    let proof = json!({"email": address, "code": code_for(running, address).await});
    let signed_in: Value = api
        .post(0, "/v1/sign-in/verify", "", &proof)
        .send()
        .await
        .unwrap()
        .json()
        .await
        .unwrap();
    signed_in["session_token"].as_str().unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_signed_in_shopper_buys_while_accounts_and_postgres_are_down() {
    let running = Running::shared().await;
    running.sell(&lamps("signed-in")).await;
    let api = Api::new(&running);
    let token = &*sign_in(&running, &api).await;
    eventually("a cart in the Redis of the shopper's region", async || {
        let line = json!({"sku": "CALM-signed-in", "quantity": 1});
        let added = api
            .post(0, "/v1/cart/add", token, &line)
            .send()
            .await
            .ok()?;
        (added.status() == StatusCode::OK && live_cart(&running, token).await.is_some())
            .then_some(())
    })
    .await;
    let down = ["accounts-eu", "accounts-us", "accounts-ap", "postgres"]
        .map(str::to_owned)
        .to_vec();
    running.kill_all(down.clone()).await;
    let key = Uuid::new_v4().to_string();
    let body = json!({"delivery_address": address("Berlin")});
    eventually("the order to be accepted", async || {
        let request = api
            .post(0, "/v1/orders/checkout", token, &body)
            .header("idempotency-key", &key);
        (request.send().await.ok()?.status() == StatusCode::ACCEPTED).then_some(())
    })
    .await;
    running.start_all_of(down).await;
    stores_agree(&running).await;
    assert_eq!(
        audit::orders_of(&running.topology(), "CALM-signed-in")
            .await
            .unwrap()
            .len(),
        1
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_guest_signs_in_with_a_code_and_keeps_the_cart() {
    let running = Running::shared().await;
    running.sell(&lamps("sign-in")).await;
    let topology = running.topology();
    let mut browser = Browser::new(&topology.http_of(ProcessKind::Edge)[0]);
    assert_eq!(
        browser
            .ask("/cart/add", Some("sku=CALM-sign-in&quantity=2"))
            .await
            .1,
        "/cart"
    );
    let form = browser.ask("/account/addresses", None).await.1;
    assert!(
        browser.ask(&form, None).await.2.contains("Send me a code"),
        "{form}"
    );
    let address = format!("{}@example.org", Uuid::new_v4().simple());
    let (status, _, page) = browser
        .ask("/sign-in", Some(&format!("contact={address}")))
        .await;
    assert!(
        status == StatusCode::OK && page.contains("6-digit code") && page.contains(&address),
        "{status} {page}"
    );

    let code = code_for(&running, &address).await;
    let (status, _, page) = browser
        .ask("/sign-in/code", Some(&format!("contact={address}&code=1")))
        .await;
    assert!(
        status == StatusCode::FORBIDDEN && page.contains("does not match"),
        "{status} {page}"
    );
    let guest = browser.cookies["session"].clone();
    assert_eq!(
        browser
            .ask(
                "/sign-in/code",
                Some(&format!("contact={address}&code={code}"))
            )
            .await
            .1,
        "/account/addresses"
    );
    assert_ne!(browser.cookies["session"], guest);

    let (_, _, account) = browser.ask("/account", None).await;
    assert!(
        account.contains(&address) && account.contains("(this device)"),
        "{account}"
    );
    let (_, _, cart) = browser.ask("/cart", None).await;
    assert!(cart.contains("Calm Lamp"), "{cart}");

    // The session ends at every edge.
    let token = browser.cookies["session"].clone();
    assert_eq!(browser.ask("/sign-out", Some("")).await.1, "/");
    assert_eq!(browser.cookies["session"], "");
    for edge in topology.http_of(ProcessKind::Edge) {
        let url = format!("http://{edge}/v1/sessions");
        eventually("the end of the session", async || {
            let answer = browser
                .http
                .get(&url)
                .bearer_auth(&token)
                .send()
                .await
                .ok()?;
            (answer.status() == StatusCode::UNAUTHORIZED).then_some(())
        })
        .await;
    }
}
