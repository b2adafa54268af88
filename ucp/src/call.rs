//! One request of a platform, whether it came over REST or MCP.

use http::{Method, StatusCode};
use serde::de::DeserializeOwned;
use serde_json::Value;
use sfv::{BareItem, Dictionary, ListEntry, Parser};

use crate::{
    capability::{Capability, VERSION},
    failure::Failure,
};

/// Addresses of profiles are keys of a cache, and a part of each session.
const MAX_PROFILE_URL_BYTES: usize = 500;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Cart,
    Checkout,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Create,
    Get,
    Update,
    Cancel,
    Complete,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    Search,
    Lookup,
    Product,
    Session(Kind, Action),
}

impl Kind {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Cart => "cart",
            Self::Checkout => "checkout",
        }
    }
}

impl Operation {
    pub const ALL: [Self; 12] = [
        Self::Search,
        Self::Lookup,
        Self::Product,
        Self::Session(Kind::Cart, Action::Create),
        Self::Session(Kind::Cart, Action::Get),
        Self::Session(Kind::Cart, Action::Update),
        Self::Session(Kind::Cart, Action::Cancel),
        Self::Session(Kind::Checkout, Action::Create),
        Self::Session(Kind::Checkout, Action::Get),
        Self::Session(Kind::Checkout, Action::Update),
        Self::Session(Kind::Checkout, Action::Cancel),
        Self::Session(Kind::Checkout, Action::Complete),
    ];

    pub const fn capability(self) -> Capability {
        match self {
            Self::Search => Capability::Search,
            Self::Lookup | Self::Product => Capability::Lookup,
            Self::Session(Kind::Cart, _) => Capability::Cart,
            Self::Session(Kind::Checkout, _) => Capability::Checkout,
        }
    }

    /// Its method and its path over REST, in the notation of the router.
    pub fn route(self) -> (Method, String) {
        let (kind, action) = match self {
            Self::Search => return (Method::POST, "/catalog/search".to_owned()),
            Self::Lookup => return (Method::POST, "/catalog/lookup".to_owned()),
            Self::Product => return (Method::POST, "/catalog/product".to_owned()),
            Self::Session(kind, action) => (kind, action),
        };
        let all = match kind {
            Kind::Cart => "/carts",
            Kind::Checkout => "/checkout-sessions",
        };
        match action {
            Action::Create => (Method::POST, all.to_owned()),
            Action::Get => (Method::GET, format!("{all}/{{id}}")),
            Action::Update => (Method::PUT, format!("{all}/{{id}}")),
            Action::Cancel => (Method::POST, format!("{all}/{{id}}/cancel")),
            Action::Complete => (Method::POST, format!("{all}/{{id}}/complete")),
        }
    }

    /// Its name over MCP.
    pub fn tool(self) -> String {
        let (kind, action) = match self {
            Self::Search => return "search_catalog".to_owned(),
            Self::Lookup => return "lookup_catalog".to_owned(),
            Self::Product => return "get_product".to_owned(),
            Self::Session(kind, action) => (kind, action),
        };
        let verb = match action {
            Action::Create => "create",
            Action::Get => "get",
            Action::Update => "update",
            Action::Cancel => "cancel",
            Action::Complete => "complete",
        };
        format!("{verb}_{}", kind.name())
    }
}

/// Who a platform claims to be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Agent {
    /// The address of its profile.
    pub profile: String,
}

impl Agent {
    pub(crate) fn new(profile: &str) -> Result<Self, Failure> {
        if profile.len() > MAX_PROFILE_URL_BYTES {
            return Err(Failure::InvalidProfileUrl(
                "The address of a profile has at most 500 characters.",
            ));
        }
        let profile = profile.to_owned();
        Ok(Self { profile })
    }

    /// Reads the header `UCP-Agent`. Some platforms also name their version in it.
    pub fn parse(header: Option<&[u8]>) -> Result<Self, Failure> {
        let malformed = || {
            Failure::InvalidProfileUrl(
                "Name the platform's profile, such as UCP-Agent: profile=\"https://platform.example/profile\".",
            )
        };
        let header = header.ok_or_else(malformed)?;
        let members: Dictionary = Parser::new(header).parse().map_err(|_| malformed())?;
        let Some(ListEntry::Item(profile)) = members.get("profile") else {
            return Err(malformed());
        };
        let version = match members.get("version") {
            Some(ListEntry::Item(version)) => Some(&version.bare_item),
            _ => profile.params.get("version"),
        };
        if let Some(BareItem::String(version)) = version
            && version.as_str() != VERSION
        {
            return Err(Failure::VersionUnsupported(version.as_str().to_owned()));
        }
        match &profile.bare_item {
            BareItem::String(profile) => Self::new(profile.as_str()),
            _ => Err(malformed()),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    pub operation: Operation,
    pub agent: Agent,
    /// Of the cart or the checkout. Empty for other operations.
    pub id: String,
    pub idempotency_key: Option<String>,
    /// `null` if the request has none.
    pub body: Value,
}

/// JSON Schema counts `2.0` as an integer, and programs that have only floats write it so.
fn without_zero_fractions(value: &mut Value) {
    match value {
        Value::Array(list) => list.iter_mut().for_each(without_zero_fractions),
        Value::Object(members) => members.values_mut().for_each(without_zero_fractions),
        Value::Number(number) => {
            let text = number.to_string();
            if let Some(Ok(whole)) = text.strip_suffix(".0").map(str::parse::<i64>) {
                *number = whole.into();
            }
        }
        Value::Null | Value::Bool(_) | Value::String(_) => {}
    }
}

impl Call {
    /// Reads the body. An error names the wrong field.
    pub fn read<T: DeserializeOwned>(&self) -> Result<T, Failure> {
        if !self.body.is_object() {
            return Err(Failure::InvalidRequest("Send a JSON object.".to_owned()));
        }
        let mut body = self.body.clone();
        without_zero_fractions(&mut body);
        serde_path_to_error::deserialize(&body)
            .map_err(|error| Failure::InvalidRequest(error.to_string()))
    }
}

/// The outcome of an operation, also if the shop could not do what the platform wanted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reply {
    pub status: StatusCode,
    pub body: Value,
}

impl Reply {
    pub fn ok(body: Value) -> Self {
        let status = StatusCode::OK;
        Self { status, body }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_header_names_a_profile_and_perhaps_a_version() {
        let read = |header: &str| {
            let agent = Agent::parse(Some(header.as_bytes()));
            agent.map_or_else(|failure| failure.kind().0.to_owned(), |agent| agent.profile)
        };
        for (header, expected) in [
            (r#"profile="https://a.example/p""#, "https://a.example/p"),
            (r#"profile="p"; version="2026-04-08""#, "p"),
            (
                r#"profile="p"; version="2099-01-01""#,
                "version_unsupported",
            ),
            (
                r#"profile="p", version="2099-01-01""#,
                "version_unsupported",
            ),
            ("profile=https://a.example/p", "invalid_profile_url"),
            (r#"agent="https://a.example/p""#, "invalid_profile_url"),
            ("", "invalid_profile_url"),
        ] {
            assert_eq!(read(header), expected, "{header}");
        }
    }
}
