//! E-mail addresses and phone numbers of shoppers. Pure.

use accounts_api::messages;
use notifications_api::Recipient;
use storefront_service::{ProblemResponse, invalid, invalid_field};
use texts::{Email, PhoneNumber};

/// An e-mail address or a phone number in its normal form.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Contact {
    Email(String),
    PhoneNumber(String),
}

impl Contact {
    pub(super) fn parse(
        email: Option<&String>,
        phone_number: Option<&String>,
    ) -> Result<Self, ProblemResponse> {
        match (email, phone_number) {
            (Some(email), None) => match Email::parse(email) {
                Ok(email) => Ok(Self::Email(email.as_str().to_owned())),
                Err(_) => Err(invalid_field("email", messages::invalid_email())),
            },
            (None, Some(number)) => match PhoneNumber::parse(number, None) {
                Ok(number) => Ok(Self::PhoneNumber(number.as_str().to_owned())),
                Err(_) => Err(invalid_field(
                    "phone_number",
                    messages::invalid_phone_number(),
                )),
            },
            _ => Err(invalid("email", "send either `email` or `phone_number`")),
        }
    }

    pub(super) fn as_str(&self) -> &str {
        let (Self::Email(address) | Self::PhoneNumber(address)) = self;
        address
    }

    pub(super) fn recipient(&self) -> Recipient {
        match self.clone() {
            Self::Email(address) => Recipient::Email(address),
            Self::PhoneNumber(number) => Recipient::PhoneNumber(number),
        }
    }
}
