//! The mail server and the SMS gateway.

mod email;
mod error;
mod push;
mod sms;

use std::sync::Arc;

use uuid::Uuid;

pub(crate) use email::MailServer;
pub(crate) use error::SendError;
pub(crate) use push::PushServices;
pub(crate) use sms::SmsGateway;

use crate::{content::MessageContent, recipient::Target};

pub(crate) struct Providers {
    pub(crate) mail: MailServer,
    /// `None` if the shop sends no SMS.
    pub(crate) sms: Option<SmsGateway>,
    pub(crate) push: Arc<PushServices>,
}

impl Providers {
    pub(crate) fn reach(&self, to: &Target) -> bool {
        matches!(to, Target::Email(_)) || self.sms.is_some()
    }

    /// A repeated e-mail has the same `id`, so most mailboxes show it once.
    pub(crate) async fn send(
        &self,
        id: Uuid,
        to: &Target,
        content: &MessageContent,
    ) -> Result<(), SendError> {
        match (to, &self.sms) {
            (Target::Email(address), _) => self.mail.send(id, address, content).await,
            (Target::Phone(number), Some(gateway)) => gateway.send(number, &content.sms).await,
            (Target::Phone(_), None) => Err(SendError::Later(
                "the shop has no SMS gateway; set --sms-url".to_owned(),
            )),
        }
    }
}
