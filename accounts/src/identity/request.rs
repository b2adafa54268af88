//! What the headers of a request say about the shopper.

use accounts_api::{CLIENT_HEADER, REGION_HEADER};
use http::{HeaderMap, header};
use storefront_types::Region;
use uuid::Uuid;

use crate::state::Accounts;

/// The browser that sends a request.
pub(super) struct Asker {
    /// `None` for a program that keeps no session.
    pub(super) session: Option<Uuid>,
    /// A pseudonym of the network address.
    pub(super) client: String,
}

pub(super) fn text<'a>(headers: &'a HeaderMap, name: &str) -> &'a str {
    headers
        .get(name)
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default()
}

/// The first language that the browser names.
pub(super) fn language(headers: &HeaderMap) -> String {
    let first = text(headers, header::ACCEPT_LANGUAGE.as_str())
        .split([',', ';'])
        .next()
        .unwrap_or_default()
        .trim();
    let is_tag = (2..=35).contains(&first.len())
        && first
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    if is_tag {
        first.to_owned()
    } else {
        "en".to_owned()
    }
}

impl Accounts {
    /// A new account has its cart in the guest's region, or else in that of the edge.
    pub(super) fn home_of(&self, headers: &HeaderMap) -> Region {
        let guest = self.claims(headers);
        let home = guest.map(|guest| guest.home.clone());
        home.or_else(|| text(headers, REGION_HEADER).parse().ok())
            .unwrap_or_else(|| self.region.clone())
    }

    pub(super) fn asker(&self, headers: &HeaderMap) -> Asker {
        let claims = self.claims(headers);
        // After a registration, an edge names the client `registration NAME`.
        let client = text(headers, CLIENT_HEADER).split(' ').next_back();
        Asker {
            session: claims.map(|claims| claims.sid),
            client: client.unwrap_or_default().to_owned(),
        }
    }
}
