//! What the routes share: the state of the service, and common answers.

use std::sync::Arc;

use accounts_api::messages;
use axum::response::Response;
use catalog_api::{CatalogClient, CurrentBrand};
use http::HeaderMap;
use notifications_api::NotificationsClient;
use storefront_failover::Peers;
use storefront_service::{
    ProblemResponse,
    database::{Pool, error_response},
};
use storefront_token::{Claims, Kind, SigningKeys, Verifier, bearer};
use storefront_types::{Problem, ProblemType, Region};
use time::OffsetDateTime;
use webauthn_rs::Webauthn;

use crate::{config::CodeArgs, consent::Consents, delivery::DeliveryCountries, provider::Provider};

/// The other services that store data about customers.
#[derive(Clone)]
pub(crate) struct OtherServices {
    pub(crate) orders: Peers,
    pub(crate) catalogs: Peers,
    pub(crate) notifications: Peers,
}

/// Everything that a request uses.
pub(crate) struct Accounts {
    pub(crate) sql: Pool,
    pub(crate) keys: SigningKeys,
    pub(crate) verifier: Verifier,
    pub(crate) notifications: NotificationsClient,
    pub(crate) consents: Consents,
    /// Knows which sellers are blocked.
    pub(crate) catalog: CatalogClient,
    pub(crate) brand: CurrentBrand,
    pub(crate) others: OtherServices,
    pub(crate) region: Region,
    pub(crate) providers: Vec<Provider>,
    pub(crate) webauthn: Webauthn,
    pub(crate) staff_keys: SigningKeys,
    pub(crate) staff_webauthn: Webauthn,
    /// Limits for sign-in codes.
    pub(crate) codes: CodeArgs,
    pub(crate) delivery: DeliveryCountries,
}

pub(crate) type Answer = Result<Response, ProblemResponse>;

impl Accounts {
    /// The guest or shopper who sends a request, if its token is valid.
    pub(crate) fn claims(&self, headers: &HeaderMap) -> Option<Arc<Claims>> {
        let now = OffsetDateTime::now_utc();
        self.verifier.verify(bearer(headers)?, now).ok()
    }

    /// The account that sends a request. Guests have none.
    pub(crate) fn shopper(&self, headers: &HeaderMap) -> Result<Arc<Claims>, ProblemResponse> {
        let detail = "sign in, and send the session token of the response";
        self.claims(headers)
            .filter(|claims| claims.kind == Kind::Shopper)
            .ok_or_else(|| {
                Problem::new(ProblemType::Unauthenticated)
                    .detail(detail)
                    .into()
            })
    }
}

pub(crate) fn database_error(error: &sqlx::Error) -> ProblemResponse {
    let outage = Problem::new(ProblemType::Unavailable).detail(messages::accounts_unavailable());
    error_response(error, outage)
}
