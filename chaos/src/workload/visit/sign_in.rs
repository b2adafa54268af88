//! Signs in with a code from the mailbox. The guest's cart becomes that of the account.

use std::time::Duration;

use reqwest::Client;
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

use super::visitor::Visitor;

/// A shopper whose code takes longer buys as a guest.
const MAIL_TIMEOUT: Duration = Duration::from_secs(4);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

const CODE_DIGITS: usize = 6;

impl Visitor<'_> {
    /// Returns false if the cart may have moved to an account whose session never arrived.
    pub(super) async fn sign_in(&mut self) -> bool {
        let Some(mailbox) = &self.shop.mailbox else {
            return true;
        };
        let request = self.post("/v1/sign-in/start", &json!({"email": self.email}));
        if !self.ask("ask-for-code", request).await.is_success() {
            return true;
        }
        let code = async {
            loop {
                sleep(POLL_INTERVAL).await;
                if let Some(code) = code_in(&self.shop.http, mailbox, &self.email).await {
                    return code;
                }
            }
        };
        let Ok(code) = timeout(MAIL_TIMEOUT, code).await else {
            return true;
        };
        let proof = json!({"email": self.email, "code": code});
        let request = self.post("/v1/sign-in/verify", &proof);
        // An account has a home region of its own.
        self.cart_region = "";
        if self.ask("sign-in", request).await.is_unanswered() {
            return false;
        }
        self.look().await;
        true
    }
}

/// The code in the newest e-mail to this address.
pub(in crate::workload) async fn code_in(
    http: &Client,
    mailbox: &str,
    email: &str,
) -> Option<String> {
    let url = format!("http://{mailbox}/v1/messages?to={email}");
    let response = http.get(url).send().await.ok()?;
    let messages: Value = response.json().await.ok()?;
    let mut words = messages["items"][0]["text"].as_str()?.split_whitespace();
    let is_code =
        |word: &&str| word.len() == CODE_DIGITS && word.bytes().all(|byte| byte.is_ascii_digit());
    words.find(is_code).map(str::to_owned)
}
