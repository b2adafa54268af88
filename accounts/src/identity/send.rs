//! Sends the codes.

use accounts_api::CLIENT_HEADER;
use http::HeaderMap;
use notifications_api::CodeRequest;
use storefront_service::ProblemResponse;
use storefront_types::{CallContext, Problem, ProblemType};

use super::{
    code::{Code, Length},
    contact::Contact,
    limit::{CODES_FOR_ADDRESS, Limit},
    request::{language, text},
    store,
};
use crate::state::{Accounts, database_error};

impl Accounts {
    /// Returns the length of the code in the newest message to the address.
    pub(super) async fn send_code(
        &self,
        context: &CallContext,
        headers: &HeaderMap,
        contact: &Contact,
    ) -> Result<Length, ProblemResponse> {
        let client = text(headers, CLIENT_HEADER);
        Limit::codes_for_client(client, self.codes.codes_per_client)
            .take(&self.sql)
            .await?;
        let messages = Limit::codes_for_address(contact.as_str());
        let length = match messages.count(&self.sql).await? {
            nth if nth < CODES_FOR_ADDRESS => Length::Short,
            CODES_FOR_ADDRESS => Length::Long,
            // The long code is still valid.
            _ => return Ok(Length::Long),
        };
        let sent = self.send_new_code(context, headers, contact, length).await;
        if sent.is_err() {
            messages.give_back(&self.sql).await;
        }
        sent.map(|()| length)
    }

    async fn send_new_code(
        &self,
        context: &CallContext,
        headers: &HeaderMap,
        contact: &Contact,
        length: Length,
    ) -> Result<(), ProblemResponse> {
        if let Contact::PhoneNumber(number) = contact {
            let client = text(headers, CLIENT_HEADER);
            self.take_sms(context, client, number).await?;
        }
        let code = Code::new(length).map_err(|_| Problem::new(ProblemType::Internal))?;
        let hash = code.hash(self.keys.secret(), contact.as_str());
        let asker = self.asker(headers);
        store::save_code(&self.sql, contact.as_str(), &asker, &code, &hash)
            .await
            .map_err(|error| database_error(&error))?;
        let request = CodeRequest {
            to: contact.recipient(),
            code: code.as_str().to_owned(),
            language: language(headers),
            minutes: length.valid_minutes(),
        };
        self.notifications
            .send_code(context, &request)
            .await
            .map_err(|error| {
                tracing::warn!(%error, "a sign-in code cannot be sent");
                Problem::new(ProblemType::Unavailable)
                    .detail("the shop cannot send codes now; try again in a minute")
                    .into()
            })
    }
}
