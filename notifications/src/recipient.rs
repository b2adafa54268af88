//! E-mail addresses and phone numbers, parsed once.

use ::texts::{Email, PhoneNumber, is_email};
use lettre::Address;
use notifications_api::{Recipient, messages};
use orders_api::Contact;
use storefront_types::Message;

/// A recipient that a provider accepts, in the form that all services share. So its limits hold for
/// every spelling.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Target {
    Email(Address),
    Phone(String),
}

impl Target {
    /// `None` if the contact is no valid address.
    pub(crate) fn of_contact(contact: &Contact) -> Option<Self> {
        let recipient = match contact {
            Contact::Email(address) => Recipient::Email(address.clone()),
            Contact::PhoneNumber(number) => Recipient::PhoneNumber(number.clone()),
        };
        Self::parse(&recipient).ok()
    }

    /// An error has the name of the wrong field and the reason.
    pub(crate) fn parse(recipient: &Recipient) -> Result<Self, (&'static str, Message)> {
        match recipient {
            Recipient::Email(text) => Email::parse(text)
                .map_err(|_| messages::invalid_email())
                .and_then(|email| {
                    let address = email.as_str().parse();
                    address.map_err(|_| messages::undeliverable_email())
                })
                .map(Self::Email)
                .map_err(|reason| ("to.email", reason)),
            Recipient::PhoneNumber(text) => PhoneNumber::parse(text, None)
                .map(|number| Self::Phone(number.as_str().to_owned()))
                .map_err(|_| ("to.phone_number", messages::invalid_phone_number())),
        }
    }

    /// Reads what [`Self::as_str`] wrote, even if [`Self::parse`] refuses it, or what staff typed.
    pub(crate) fn stored(text: &str) -> Option<Self> {
        let owned = text.to_owned();
        if is_email(text) {
            let known = || text.trim().to_lowercase().parse().ok().map(Self::Email);
            Self::parse(&Recipient::Email(owned)).ok().or_else(known)
        } else {
            Self::parse(&Recipient::PhoneNumber(owned)).ok()
        }
    }

    pub(crate) fn as_str(&self) -> &str {
        match self {
            Self::Email(address) => address.as_ref(),
            Self::Phone(number) => number,
        }
    }

    /// The channel's name in PostgreSQL and in metrics.
    pub(crate) fn channel(&self) -> &'static str {
        match self {
            Self::Email(_) => "email",
            Self::Phone(_) => "sms",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recipient_has_the_form_of_all_services() {
        for (typed, sent) in [
            (" Ada@Example.org ", "ada@example.org"),
            ("mailto:a@example.org", "a@example.org"),
            ("\u{202a}a@example.org\u{202c}", "a@example.org"),
            ("a@example.org\u{200b}", "a@example.org"),
            ("ada@m\u{fc}ller.example", "ada@m\u{fc}ller.example"),
            ("o'neil@example.org", "o'neil@example.org"),
        ] {
            let target = Target::parse(&Recipient::Email(typed.to_owned())).unwrap();
            assert_eq!(target.as_str(), sent, "{typed:?}");
            assert_eq!(Target::stored(target.as_str()), Some(target));
        }
        for typed in ["+49 (0)30 123456", "+4930123456", "0049 30 123456"] {
            let target = Target::parse(&Recipient::PhoneNumber(typed.to_owned())).unwrap();
            assert_eq!(target.as_str(), "+4930123456", "{typed:?}");
            assert_eq!(Target::stored(target.as_str()), Some(target));
        }
    }

    #[test]
    fn a_recipient_with_a_header_is_refused() {
        for wrong in [
            "",
            "ada",
            "ada@example.org\r\nBcc: eve@example.org",
            "ada@example.org, eve@example.org",
        ] {
            assert!(
                Target::parse(&Recipient::Email(wrong.to_owned())).is_err(),
                "{wrong:?}"
            );
            assert_eq!(Target::stored(wrong), None, "{wrong:?}");
        }
        let number = Recipient::PhoneNumber("4930123456".to_owned());
        assert!(Target::parse(&number).is_err());
    }
}
