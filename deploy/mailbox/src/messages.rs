//! The received messages.

use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use mail_parser::{MessageParser, PartKind};
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

/// At most 500 MiB, because a message has at most 1 MiB.
const MAX_MESSAGES: usize = 500;

/// An e-mail or SMS as one recipient got it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    /// An e-mail address or a phone number.
    pub to: String,
    /// Empty for an SMS.
    pub subject: String,
    pub text: String,
    /// `None` for an SMS.
    pub html: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reply_to: Option<String>,
    #[serde(with = "time::serde::rfc3339")]
    pub at: OffsetDateTime,
}

#[derive(Default)]
struct Inbox {
    /// Newest first.
    last: VecDeque<Message>,
    received: u64,
}

/// Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Messages(Arc<Mutex<Inbox>>);

impl Messages {
    pub(crate) fn add(&self, message: Message) {
        let mut inbox = self.inbox();
        inbox.last.push_front(message);
        inbox.last.truncate(MAX_MESSAGES);
        inbox.received += 1;
    }

    /// The number of messages since the start, with those that are not kept.
    pub(crate) fn received(&self) -> u64 {
        self.inbox().received
    }

    fn inbox(&self) -> MutexGuard<'_, Inbox> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds an e-mail for each recipient of its envelope. Returns false if it is not an e-mail.
    pub(crate) fn add_email(&self, recipients: &[String], raw: &[u8]) -> bool {
        let Some(email) = MessageParser::default().parse(raw) else {
            return false;
        };
        // The parser also converts plain text to HTML, so check what the e-mail contains.
        let has_html = email
            .html_body()
            .any(|part| matches!(part.kind(), PartKind::Html));
        let reply_to = email.reply_to().and_then(|all| all.first()?.address());
        for to in recipients {
            self.add(Message {
                to: to.clone(),
                subject: email.subject().unwrap_or_default().to_owned(),
                text: email.body_text(0).unwrap_or_default().into_owned(),
                html: email
                    .body_html(0)
                    .filter(|_| has_html)
                    .map(|html| html.into_owned()),
                reply_to: reply_to.map(str::to_owned),
                at: OffsetDateTime::now_utc(),
            });
        }
        true
    }

    /// Returns the messages to one address, or all of them.
    pub(crate) fn list(&self, to: Option<&str>) -> Vec<Message> {
        self.inbox()
            .last
            .iter()
            .filter(|message| to.is_none_or(|to| message.to.eq_ignore_ascii_case(to)))
            .cloned()
            .collect()
    }
}
