//! Sign-in: a code proves an address, and the address opens its account.

pub(crate) mod alert;
mod code;
mod contact;
pub(crate) mod external;
pub(crate) mod imported;
mod limit;
mod postcode;
mod request;
mod send;
pub(crate) mod sms;
mod store;
pub(crate) mod ways;

use std::sync::Arc;

use accounts_api::{SignInResponse, StartRequest, StartResponse, VerifyRequest};
use axum::extract::State;
use http::{HeaderMap, StatusCode};
use storefront_service::{Context, ProblemResponse, StrictJson, private};
use storefront_types::{Problem, ProblemType};

use crate::state::{Accounts, Answer, database_error};
use code::Code;
use contact::Contact;
use request::language;
use store::{Owner, Proof};

/// Sends a code to an address. The response never says whether the address has an account.
///
/// A code works in the browser that asked for it. If an address gets several codes in an hour, the
/// last one is longer, works in every browser, and is not replaced until it has expired.
#[utoipa::path(post, path = accounts_api::paths::SIGN_IN_START, request_body = StartRequest,
    responses((status = 202, description = "The newest message of the shop to the address has a code", body = StartResponse),
        (status = 400, body = Problem), (status = 429, body = Problem)))]
pub(crate) async fn start(
    State(accounts): State<Arc<Accounts>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(request): StrictJson<StartRequest>,
) -> Answer {
    let contact = Contact::parse(request.email.as_ref(), request.phone_number.as_ref())?;
    let length = accounts.send_code(&context, &headers, &contact).await?;
    let digits = length.digits();
    Ok(private(StatusCode::ACCEPTED, &StartResponse { digits }))
}

/// The edges count these refusals for each browser and each network address, and then refuse further
/// codes.
fn wrong_code() -> ProblemResponse {
    let detail = "this code does not match, or it has expired; check it, or request a new one";
    Problem::new(ProblemType::WrongCode).detail(detail).into()
}

/// Signs in with the code. Opens the account of the address, or a new one.
///
/// The edge then gives the guest's cart to the account. A phone number that was not used for 45 days
/// may have a new owner. Then the response is `403`, and `needs` says what the account asks for:
/// `email` (sign in with the e-mail address) or `postal_code`. Send the same code again with
/// `postal_code`, or with `as_new_customer` for an account of your own.
#[utoipa::path(post, path = accounts_api::paths::SIGN_IN_VERIFY, request_body = VerifyRequest,
    responses((status = 200, body = SignInResponse, headers(("Session-Token" = String, description = "The same as `session_token`"))), (status = 400, body = Problem), (status = 403, body = Problem),
        (status = 429, body = Problem)))]
pub(crate) async fn verify(
    State(accounts): State<Arc<Accounts>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(request): StrictJson<VerifyRequest>,
) -> Answer {
    let contact = Contact::parse(request.email.as_ref(), request.phone_number.as_ref())?;
    let hash = Code::entered(&request.code).hash(accounts.keys.secret(), contact.as_str());
    let home = accounts.home_of(&headers);
    let language = language(&headers);
    let asker = accounts.asker(&headers);
    let prove = async |owner| {
        store::prove(
            &accounts.sql,
            &contact,
            &asker,
            &hash,
            owner,
            &home,
            &language,
        )
        .await
        .map_err(|error| database_error(&error))
    };
    let owner = if request.as_new_customer {
        Owner::New
    } else {
        Owner::Unknown
    };
    let mut proof = prove(owner).await?;
    if let Proof::PostcodeNeeded(account) = proof {
        let entered = request.postal_code.as_deref();
        accounts
            .check_postcode(&context, account, &contact, entered)
            .await?;
        proof = prove(Owner::Same).await?;
    }
    let profile = match proof {
        Proof::Account(profile) => profile,
        Proof::WrongCode => return Err(wrong_code()),
        Proof::EmailNeeded => {
            let detail = "this phone number alone does not open the account; sign in with the e-mail address";
            return Err(Problem::new(ProblemType::Forbidden)
                .detail(detail)
                .member("needs", "email")
                .into());
        }
        Proof::PostcodeNeeded(_) => return Err(postcode::needed("enter the postcode")),
    };
    if let Some(identity) = request.identity {
        accounts
            .link_pending(profile.id, &contact, identity)
            .await?;
    }
    accounts
        .begin_session(&context, &headers, profile, Some(contact.as_str()))
        .await
}
