//! The messages that the shop has sent.

use deploy_api::ProcessKind;
use serde_json::Value;
use test_support::{Client, eventually};
use uuid::Uuid;

use crate::running::Running;

pub(crate) fn new_email() -> String {
    let name = Uuid::new_v4().simple();
    format!("{name}@example.org")
}

/// The messages to an address, newest first.
pub(crate) async fn inbox(mailbox: &Client, to: &str) -> Vec<Value> {
    let found = mailbox.read(&format!("/v1/messages?to={to}")).await;
    found["items"].as_array().unwrap().clone()
}

/// Waits for a message with this in its subject.
pub(crate) async fn message(running: &Running, to: &str, subject: &str) -> Value {
    message_with(
        &running.client(ProcessKind::Mailbox),
        to,
        "subject",
        subject,
    )
    .await
}

/// Waits for a message with this in its text, and returns the text.
pub(crate) async fn mail_text(running: &Running, to: &str, part: &str) -> String {
    let mail = message_with(&running.client(ProcessKind::Mailbox), to, "text", part).await;
    mail["text"].as_str().unwrap().to_owned()
}

pub(crate) async fn message_with(mailbox: &Client, to: &str, member: &str, part: &str) -> Value {
    eventually(&format!("{part:?} to {to}"), async || {
        let mut all = inbox(mailbox, to).await.into_iter();
        all.find(|one| one[member].as_str().is_some_and(|text| text.contains(part)))
    })
    .await
}

#[track_caller]
pub(crate) fn link_in<'a>(text: &'a str, part: &str) -> &'a str {
    let link = text.split_whitespace().find(|word| word.contains(part));
    link.unwrap_or_else(|| panic!("no link with {part}: {text}"))
}
