//! Registration.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use orders_api::{RegisterRequest, RegisterResponse, User, messages};
use storefront_service::{ProblemResponse, StrictJson, invalid_field, private};
use storefront_token::bearer;
use storefront_types::Problem;
use texts::{Email, PhoneNumber};
use time::OffsetDateTime;

use crate::{
    app::App,
    cart::{CartError, Owner, Registered},
    session::token_header,
};

/// Notes the shopper's email address and phone number.
///
/// Nobody has proved the address, so it opens no existing account, and several accounts can have
/// the same one. The session keeps its cart and orders. If the session already belongs to another
/// address, the response has a new session with an empty cart.
#[utoipa::path(post, tag = "account_routes", path = orders_api::paths::REGISTER, extensions(("x-session" = json!("optional"))), request_body = RegisterRequest,
    responses((status = 201, body = RegisterResponse, headers(("Session-Token" = String, description = "The same as `session_token`"))), (status = 400, body = Problem), (status = 401, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn register(
    State(app): State<Arc<App>>,
    headers: HeaderMap,
    StrictJson(body): StrictJson<RegisterRequest>,
) -> Result<Response, ProblemResponse> {
    let email =
        Email::parse(&body.email).map_err(|_| invalid_field("email", messages::invalid_email()))?;
    let phone_number = PhoneNumber::parse(&body.phone_number, None)
        .map_err(|_| invalid_field("phone_number", messages::invalid_phone_number()))?;
    let email = email.as_str().to_owned();
    let phone_number = phone_number.as_str().to_owned();
    let registered = Registered {
        email,
        phone_number,
        at: OffsetDateTime::now_utc().unix_timestamp(),
    };
    let mut claims = app.sessions.needed(&headers)?;
    let mut token = bearer(&headers).unwrap_or_default().to_owned();
    let mut noted = app.note(&Owner::from(&*claims), &registered).await?;
    if noted.is_none() {
        (claims, token) = app.sessions.new_one(&headers)?;
        noted = app.note(&Owner::from(&*claims), &registered).await?;
    }
    let Registered {
        email,
        phone_number,
        at,
    } = noted.unwrap_or(registered);
    let created_at = OffsetDateTime::from_unix_timestamp(at).unwrap_or(OffsetDateTime::UNIX_EPOCH);
    let user = User {
        id: claims.sub,
        email,
        phone_number,
        created_at,
    };
    let mut response = private(
        StatusCode::CREATED,
        &RegisterResponse {
            user,
            session_token: token.clone(),
        },
    );
    response.headers_mut().extend(
        token_header(&token).map(|(name, value)| (http::HeaderName::from_static(name), value)),
    );
    Ok(response)
}

impl App {
    /// Returns the address that the session has now, or `None` if the session belongs to another
    /// address.
    async fn note(&self, owner: &Owner, new: &Registered) -> Result<Option<Registered>, CartError> {
        let note = self.checkouts.carts.change(owner, |cart| {
            let known = cart.registered.get_or_insert_with(|| new.clone());
            Ok((known.email == new.email).then(|| known.clone()))
        });
        Ok(note.await?.1)
    }
}
