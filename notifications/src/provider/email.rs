//! Sends e-mails by SMTP.

use std::{error::Error, time::Duration};

use lettre::{
    Address, AsyncTransport, Message,
    message::{
        Mailbox, MultiPart,
        header::{HeaderName, HeaderValue},
    },
    transport::smtp,
};
use storefront_smtp::{SmtpUrl, Transport, advice};
use uuid::Uuid;

use super::error::SendError;
use crate::content::MessageContent;

/// Enhanced status codes (RFC 3463) that say that the mailbox or its domain does not exist, or that
/// the mailbox is disabled. All other refusals concern the sender, the message, or a state that
/// passes.
const NO_MAILBOX: [&str; 6] = ["5.1.1", "5.1.2", "5.1.3", "5.1.6", "5.1.10", "5.2.1"];

#[derive(Clone)]
pub(crate) struct MailServer {
    transport: Transport,
    from: Mailbox,
    timeout: Duration,
}

fn for_servers(to: &Address) -> Address {
    let email = ::texts::Email::parse(to.as_ref()).ok();
    let written = email.and_then(|email| email.for_servers().parse().ok());
    written.unwrap_or_else(|| to.clone())
}

impl MailServer {
    pub(crate) fn new(
        url: &str,
        from: Mailbox,
        timeout: Duration,
        connections: u16,
    ) -> anyhow::Result<Self> {
        let url = SmtpUrl::parse(url)?;
        for warning in url.warnings() {
            tracing::warn!("{warning}");
        }
        Ok(Self {
            transport: url.pooled_transport(&from.email, timeout, connections.into())?,
            from,
            timeout,
        })
    }

    /// Connects and signs in.
    pub(crate) async fn is_connected(&self) -> bool {
        let tested = tokio::time::timeout(self.timeout, self.transport.test_connection()).await;
        if let Ok(Err(error)) = &tested {
            tracing::warn!(%error, "cannot connect to the mail server. {}", advice(error));
        }
        matches!(tested, Ok(Ok(true)))
    }

    pub(super) async fn send(
        &self,
        id: Uuid,
        to: &Address,
        content: &MessageContent,
    ) -> Result<(), SendError> {
        let email = self
            .email(id, to, content)
            .map_err(|error| SendError::Later(error.to_string()))?;
        match tokio::time::timeout(self.timeout, self.transport.send(email)).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(error)) if names_no_mailbox(&error) => {
                Err(SendError::Bounced(error.to_string()))
            }
            Ok(Err(error)) if error.status().is_none() => Err(SendError::Later(format!(
                "the mail server did not take the message: {error}. {}",
                advice(&error)
            ))),
            Ok(Err(error)) => Err(SendError::Later(format!(
                "the mail server did not take the message: {error}"
            ))),
            Err(_) => Err(SendError::Later(format!(
                "the mail server took longer than {:?}",
                self.timeout
            ))),
        }
    }

    fn email(&self, id: Uuid, to: &Address, content: &MessageContent) -> anyhow::Result<Message> {
        // Mail programs then send no automatic reply (RFC 3834).
        let automatic = HeaderValue::new(
            HeaderName::new_from_ascii_str("Auto-Submitted"),
            "auto-generated".to_owned(),
        );
        let name = self.from.name.as_ref().unwrap_or(&content.shop);
        let message = Message::builder()
            .from(Mailbox::new(Some(name.clone()), self.from.email.clone()))
            .to(Mailbox::new(None, for_servers(to)))
            .subject(&content.subject)
            .message_id(Some(format!("<{id}@{}>", self.from.email.domain())))
            .raw_header(automatic);
        let reply_to = content.reply_address();
        let message = match reply_to.and_then(|address| address.parse::<Address>().ok()) {
            Some(address) => message.reply_to(Mailbox::new(None, for_servers(&address))),
            None => message,
        };
        let message = match &content.unsubscribe {
            Some(url) => {
                let one_click = (
                    "List-Unsubscribe-Post",
                    "List-Unsubscribe=One-Click".to_owned(),
                );
                [("List-Unsubscribe", format!("<{url}>")), one_click]
                    .into_iter()
                    .fold(message, |message, (name, value)| {
                        message.raw_header(HeaderValue::new(
                            HeaderName::new_from_ascii_str(name),
                            value,
                        ))
                    })
            }
            None => message,
        };
        Ok(message.multipart(MultiPart::alternative_plain_html(
            content.text()?,
            content.html()?,
        ))?)
    }
}

fn names_no_mailbox(error: &smtp::Error) -> bool {
    // The source is the text of the reply, which begins with the enhanced code.
    let reply = error.source().map(ToString::to_string).unwrap_or_default();
    let code = reply.split_whitespace().next().unwrap_or_default();
    // Some servers write `#5.1.1` or `5.1.1:`.
    let code = code.trim_matches(|character: char| !character.is_ascii_digit());
    error.is_permanent() && NO_MAILBOX.contains(&code)
}
