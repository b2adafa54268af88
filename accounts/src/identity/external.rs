//! Sign-in with an account at another company.

use std::sync::Arc;

use accounts_api::{
    PROVIDER_PATIENCE, ProviderReturn, ProviderSignIn, SignInProvider, SignInProviders,
    UnprovedAddress,
};
use axum::extract::{Path, State};
use http::{HeaderMap, StatusCode};
use sqlx::types::Json;
use storefront_service::{Context, ProblemResponse, StrictJson, private};
use storefront_types::{Problem, ProblemType, ShopperId};
use uuid::Uuid;

use super::{
    contact::Contact,
    request::language,
    store::{self, Proof},
};
use crate::{
    provider::{Attempt, Identity, Provider},
    state::{Accounts, Answer, database_error},
};

fn failed(provider: &Provider, error: &anyhow::Error) -> ProblemResponse {
    tracing::warn!(
        error = format!("{error:#}"),
        provider = provider.id(),
        "a sign-in provider cannot be used"
    );
    let detail = format!(
        "{} did not confirm the sign-in; try again, or sign in with a code",
        provider.name()
    );
    Problem::new(ProblemType::Unavailable).detail(detail).into()
}

/// Lists the providers.
#[utoipa::path(get, path = accounts_api::paths::PROVIDERS, responses((status = 200, body = SignInProviders)))]
pub(crate) async fn list(State(accounts): State<Arc<Accounts>>) -> Answer {
    let entry = |provider: &Provider| SignInProvider {
        id: provider.id().to_owned(),
        name: provider.name().to_owned(),
    };
    Ok(private(
        StatusCode::OK,
        &SignInProviders {
            items: accounts.providers.iter().map(entry).collect(),
        },
    ))
}

/// Begins a sign-in. Send the browser to `url`, and remember `state` in it.
#[utoipa::path(post, path = accounts_api::paths::PROVIDER_START, params(("provider" = String, Path)),
    responses((status = 200, body = ProviderSignIn), (status = 404, body = Problem), (status = 403, body = Problem)))]
pub(crate) async fn start(
    State(accounts): State<Arc<Accounts>>,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Answer {
    let provider = accounts.provider(&id)?;
    let port = headers.get(accounts_api::SHOP_PORT_HEADER);
    let port = port.and_then(|port| port.to_str().ok()?.parse().ok());
    let state = Uuid::new_v4();
    let (url, attempt) = provider
        .begin(&state.to_string(), port)
        .await
        .map_err(|error| failed(provider, &error))?;
    accounts.remember(state, &attempt).await?;
    Ok(private(StatusCode::OK, &ProviderSignIn { url, state }))
}

/// Signs in the person who comes back from the provider.
///
/// Nobody has proved the address of most new identities. `202` then means that the shop has sent a
/// code to it. `POST /v1/sign-in/verify` with this code and `identity` signs in, and links the
/// identity to the account.
#[utoipa::path(post, path = accounts_api::paths::PROVIDER_FINISH, params(("provider" = String, Path)), request_body = ProviderReturn,
    responses((status = 200, body = accounts_api::SignInResponse, headers(("Session-Token" = String, description = "The same as `session_token`"))), (status = 202, body = UnprovedAddress), (status = 403, body = Problem),
        (status = 404, body = Problem), (status = 429, body = Problem)))]
pub(crate) async fn finish(
    State(accounts): State<Arc<Accounts>>,
    Context(context): Context,
    Path(id): Path<String>,
    headers: HeaderMap,
    StrictJson(ProviderReturn { state, code }): StrictJson<ProviderReturn>,
) -> Answer {
    let provider = accounts.provider(&id)?;
    let attempt: Attempt = accounts.take(state, None).await?;
    if attempt.provider != id {
        return Err(ProblemType::Forbidden.into());
    }
    let identity = provider
        .finish(attempt, code)
        .await
        .map_err(|error| failed(provider, &error))?;
    let known = sqlx::query_scalar::<_, Uuid>(
        "select account_id from identity where issuer = $1 and subject = $2",
    );
    let known = known
        .bind(&identity.issuer)
        .bind(&identity.subject)
        .fetch_optional(&accounts.sql)
        .await;
    if let Some(account) = known.map_err(|error| database_error(&error))? {
        let profile = accounts.profile(ShopperId::new(account)).await?;
        return accounts
            .begin_session(&context, &headers, profile, None)
            .await;
    }
    let missing = || {
        Problem::new(ProblemType::Forbidden)
            .detail("the provider returned no e-mail address; sign in with a code")
    };
    let contact = Contact::parse(Some(identity.email.as_ref().ok_or_else(missing)?), None)?;
    if identity.is_proved {
        let home = accounts.home_of(&headers);
        let opened = store::open(&accounts.sql, &contact, &home, &language(&headers)).await;
        let Proof::Account(profile) = opened.map_err(|error| database_error(&error))? else {
            return Err(missing().into());
        };
        accounts
            .link(profile.id, &identity)
            .await
            .map_err(|error| database_error(&error))?;
        return accounts
            .begin_session(&context, &headers, profile, None)
            .await;
    }
    let pending = Uuid::new_v4();
    accounts.remember(pending, &identity).await?;
    accounts.send_code(&context, &headers, &contact).await?;
    Ok(private(
        StatusCode::ACCEPTED,
        &UnprovedAddress {
            email: contact.as_str().to_owned(),
            identity: pending,
        },
    ))
}

impl Accounts {
    fn provider(&self, id: &str) -> Result<&Provider, ProblemResponse> {
        self.providers
            .iter()
            .find(|provider| provider.id() == id)
            .ok_or_else(|| ProblemType::NotFound.into())
    }

    async fn remember(
        &self,
        id: Uuid,
        state: &impl serde::Serialize,
    ) -> Result<(), ProblemResponse> {
        // Long enough for a sign-in code, which is valid for 10 minutes.
        let save = sqlx::query(
            "insert into passkey_challenge (id, state, expires_at) values ($1, $2, now() + make_interval(secs => $3))",
        );
        let save = save
            .bind(id)
            .bind(Json(state))
            .bind(PROVIDER_PATIENCE.as_secs_f64());
        save.execute(&self.sql)
            .await
            .map(drop)
            .map_err(|error| database_error(&error))
    }

    async fn link(&self, account: ShopperId, identity: &Identity) -> Result<(), sqlx::Error> {
        let link = sqlx::query(
            "insert into identity (issuer, subject, account_id, email) values ($1, $2, $3, $4) on conflict do nothing",
        );
        link.bind(&identity.issuer)
            .bind(&identity.subject)
            .bind(account.uuid())
            .bind(&identity.email)
            .execute(&self.sql)
            .await
            .map(drop)
    }

    /// Links an identity whose address the shopper has just proved.
    pub(super) async fn link_pending(
        &self,
        account: ShopperId,
        contact: &Contact,
        id: Uuid,
    ) -> Result<(), ProblemResponse> {
        // The code has opened the account. Without the identity, the next sign-in with the provider
        // asks for a code again.
        let Ok(identity) = self.take::<Identity>(id, None).await else {
            return Ok(());
        };
        let email = identity
            .email
            .as_ref()
            .and_then(|email| Contact::parse(Some(email), None).ok());
        match email.as_ref() == Some(contact) {
            true => self
                .link(account, &identity)
                .await
                .map_err(|error| database_error(&error)),
            false => Ok(()),
        }
    }
}
