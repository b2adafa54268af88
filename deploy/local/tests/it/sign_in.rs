//! Shoppers sign in with the code from the mailbox, and the owner with a link.

use deploy_api::ProcessKind;
use serde_json::json;
use test_support::{Client, Page, Reply, Request, Shopper, eventually};

use crate::{
    mailbox::inbox,
    running::{Running, program},
};

/// The code in the newest message.
pub(crate) async fn code_for(running: &Running, email: &str) -> String {
    code_in(&running.client(ProcessKind::Mailbox), email).await
}

async fn code_in(mailbox: &Client, email: &str) -> String {
    let is_code = |word: &&str| word.len() == 6 && word.bytes().all(|byte| byte.is_ascii_digit());
    eventually("the code", async || {
        let messages = inbox(mailbox, email).await;
        let mut words = messages.first()?["text"].as_str()?.split_whitespace();
        words.find(is_code).map(str::to_owned)
    })
    .await
}

pub(crate) async fn sign_in_as(running: &Running, email: &str) -> Shopper {
    let mailbox = running.client(ProcessKind::Mailbox);
    sign_in_at(&running.client(ProcessKind::Edge), &mailbox, email).await
}

pub(crate) async fn sign_in_at(edge: &Client, mailbox: &Client, email: &str) -> Shopper {
    let start = json!({"email": email});
    edge.post("/v1/sign-in/start", start).await.expect(202);
    let proof = json!({"email": email, "code": code_in(mailbox, email).await});
    let signed_in = edge.post("/v1/sign-in/verify", proof).await.json();
    Shopper::new(&edge.base, signed_in["session_token"].as_str().unwrap())
}

/// The services prepare a sign-in with a header that no browser may get.
pub(crate) async fn without_leak(request: Request) -> Reply {
    let reply = request.await;
    assert!(!reply.headers.contains_key("prepared-join"));
    reply
}

/// Opens the shop's account of an e-mail address with the code that the shop sends.
pub(crate) async fn sign_in_with_chromium(page: &mut Page, running: &Running, address: &str) {
    let shop = running.on_localhost(ProcessKind::Edge);
    page.visit(&format!("{shop}/sign-in"));
    page.wait("the form", "!!document.querySelector('[name=contact]')");
    page.run(&format!(
        "document.querySelector('[name=contact]').value = '{address}'; document.querySelector('main form').submit()"
    ));
    page.wait(
        "the question for the code",
        "!!document.querySelector('[name=code]')",
    );
    let code = code_for(running, address).await;
    page.run(&format!(
        "document.querySelector('[name=code]').value = '{code}'; document.querySelector('main form button').click()"
    ));
    page.wait_for_path("/account");
}

/// `accounts create-owner` for this topology.
pub(crate) fn owner_link(running: &Running, dashboard: &str) -> String {
    let mut invite = program("accounts");
    invite
        .args(["create-owner", "--admin-url", dashboard])
        .env("DATABASE_URL", &running.topology().databases["accounts"]);
    String::from_utf8(invite.output().unwrap().stdout)
        .unwrap()
        .trim()
        .to_owned()
}
