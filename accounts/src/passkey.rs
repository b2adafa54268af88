//! Passkeys (WebAuthn). The browser offers them in the form of the sign-in.

use std::sync::Arc;

use accounts_api::{Passkey, PasskeyChallenge, PasskeyResponse, Passkeys, messages};
use anyhow::Context as _;
use axum::{
    extract::{Path, State},
    response::IntoResponse,
};
use http::{HeaderMap, StatusCode};
use serde::{Serialize, de::DeserializeOwned};
use sqlx::types::Json;
use storefront_service::{
    Context, ProblemResponse, StrictJson, background_context, invalid, invalid_field, private,
};
use storefront_types::{Problem, ProblemType, ShopperId};
use time::OffsetDateTime;
use uuid::Uuid;
use webauthn_rs::{
    Webauthn, WebauthnBuilder,
    prelude::{
        CreationChallengeResponse, DiscoverableAuthentication, Passkey as Key, PasskeyRegistration,
        PublicKeyCredential, RegisterPublicKeyCredential, Url,
    },
};

use crate::{
    database::LOCAL_COMMIT,
    profile,
    session::device,
    state::{Accounts, Answer, database_error},
};

/// Passkeys of one account.
const MAX_PASSKEYS: i64 = 20;

/// `shop_url` is the shop's address for browsers.
pub(crate) fn open(shop_url: &str, shop_name: &str) -> anyhow::Result<Webauthn> {
    let invalid =
        || format!("{shop_url:?} is not an address of a shop; use --shop-url https://DOMAIN");
    let url = Url::parse(shop_url).with_context(invalid)?;
    let domain = url.domain().with_context(invalid)?.to_owned();
    // Each region of a local shop has its own port.
    let builder = WebauthnBuilder::new(&domain, &url)
        .with_context(invalid)?
        .rp_name(shop_name)
        .allow_any_port(true);
    builder.build().with_context(invalid)
}

pub(crate) fn refused() -> ProblemResponse {
    let detail = messages::passkey_refused();
    Problem::new(ProblemType::Forbidden).detail(detail).into()
}

pub(crate) fn credential<T: DeserializeOwned>(
    credential: serde_json::Value,
) -> Result<T, ProblemResponse> {
    serde_json::from_value(credential).map_err(|error| invalid("credential", &error.to_string()))
}

impl Accounts {
    /// The options for a new passkey, with the current name of the shop.
    pub(crate) async fn named_options(
        &self,
        options: &CreationChallengeResponse,
    ) -> serde_json::Value {
        let brand = self.brand.get(&background_context()).await;
        let mut options = serde_json::to_value(options).unwrap_or_default();
        options["publicKey"]["rp"]["name"] = brand.name.as_str().into();
        options
    }

    /// Keeps the state of a ceremony until the response comes, perhaps to another instance.
    pub(crate) async fn challenge(
        &self,
        owner: Option<Uuid>,
        options: &impl Serialize,
        state: &impl Serialize,
    ) -> Answer {
        let id = Uuid::new_v4();
        let save = sqlx::query(sqlx::AssertSqlSafe(format!(
            "insert into passkey_challenge (id, owner_id, state) select $1, $2, $3 where {LOCAL_COMMIT}"
        )));
        let save = save.bind(id).bind(owner).bind(Json(state));
        save.execute(&self.sql)
            .await
            .map_err(|error| database_error(&error))?;
        let options = serde_json::to_value(options).unwrap_or_default();
        Ok(private(StatusCode::OK, &PasskeyChallenge { id, options }))
    }

    /// The state of a ceremony that waits for this response. Each response works once.
    pub(crate) async fn take<T: DeserializeOwned>(
        &self,
        id: Uuid,
        owner: Option<Uuid>,
    ) -> Result<T, ProblemResponse> {
        // The commit of the new session or passkey covers this one.
        let take = sqlx::query_scalar::<_, serde_json::Value>(sqlx::AssertSqlSafe(format!(
            "delete from passkey_challenge where id = $1 and owner_id is not distinct from $2 and expires_at > now() and {LOCAL_COMMIT} returning state"
        )));
        let state = take.bind(id).bind(owner).fetch_optional(&self.sql).await;
        let state = state
            .map_err(|error| database_error(&error))?
            .ok_or_else(refused)?;
        serde_json::from_value(state).map_err(|_| refused())
    }

    async fn keys_of(&self, account: ShopperId) -> Result<Vec<Key>, ProblemResponse> {
        let keys = sqlx::query_scalar::<_, Json<Key>>(
            "select key from passkey where account_id = $1 limit $2",
        );
        let keys = keys
            .bind(account.uuid())
            .bind(MAX_PASSKEYS)
            .fetch_all(&self.sql)
            .await;
        Ok(keys
            .map_err(|error| database_error(&error))?
            .into_iter()
            .map(|Json(key)| key)
            .collect())
    }
}

/// Begins a sign-in. The browser offers the passkeys that it has for this shop.
#[utoipa::path(post, path = accounts_api::paths::PASSKEY_START, responses((status = 200, body = PasskeyChallenge)))]
pub(crate) async fn start_sign_in(State(accounts): State<Arc<Accounts>>) -> Answer {
    let (options, state) = accounts
        .webauthn
        .start_discoverable_authentication()
        .map_err(|_| refused())?;
    accounts.challenge(None, &options, &state).await
}

/// Signs in with a passkey.
#[utoipa::path(post, path = accounts_api::paths::PASSKEY_FINISH, request_body = PasskeyResponse,
    responses((status = 200, body = accounts_api::SignInResponse, headers(("Session-Token" = String, description = "The same as `session_token`"))), (status = 400, body = Problem), (status = 403, body = Problem)))]
pub(crate) async fn finish_sign_in(
    State(accounts): State<Arc<Accounts>>,
    Context(context): Context,
    headers: HeaderMap,
    StrictJson(response): StrictJson<PasskeyResponse>,
) -> Answer {
    let answer: PublicKeyCredential = credential(response.credential)?;
    let state: DiscoverableAuthentication = accounts.take(response.id, None).await?;
    let (account, credential_id) = accounts
        .webauthn
        .identify_discoverable_authentication(&answer)
        .map_err(|_| refused())?;
    let account = ShopperId::new(account);
    let keys = accounts.keys_of(account).await?;
    let mut key = keys
        .into_iter()
        .find(|key| key.cred_id().as_slice() == credential_id)
        .ok_or_else(refused)?;
    let result = accounts
        .webauthn
        .finish_discoverable_authentication_v2(&answer, state, &key)
        .map_err(|error| {
            tracing::info!(%error, "a passkey was refused");
            refused()
        })?;
    // The counter reveals a copied key.
    if key.update_credential(&result) == Some(true) {
        let update = sqlx::query(sqlx::AssertSqlSafe(format!(
            "update passkey set key = $2 where credential_id = $1 and {LOCAL_COMMIT}"
        )))
        .bind(credential_id)
        .bind(Json(&key));
        update
            .execute(&accounts.sql)
            .await
            .map_err(|error| database_error(&error))?;
    }
    let read = async { profile::read(&mut *accounts.sql.acquire().await?, account).await };
    let profile = read
        .await
        .map_err(|error| database_error(&error))?
        .ok_or_else(refused)?;
    accounts
        .begin_session(&context, &headers, profile, None)
        .await
}

/// Begins to add a passkey to the account.
#[utoipa::path(post, path = accounts_api::paths::ADD_PASSKEY_START,
    responses((status = 200, body = PasskeyChallenge), (status = 401, body = Problem)))]
pub(crate) async fn start_adding(
    State(accounts): State<Arc<Accounts>>,
    headers: HeaderMap,
) -> Answer {
    let claims = accounts.shopper(&headers)?;
    let profile = accounts.profile(claims.sub).await?;
    let known = accounts
        .keys_of(claims.sub)
        .await?
        .iter()
        .map(|key| key.cred_id().clone())
        .collect();
    let address = profile.email.or(profile.phone_number).unwrap_or_default();
    let name = if profile.name.is_empty() {
        &address
    } else {
        &profile.name
    };
    let started = accounts.webauthn.start_passkey_registration(
        claims.sub.uuid(),
        &address,
        name,
        Some(known),
    );
    let (options, state) = started.map_err(|_| Problem::new(ProblemType::Internal))?;
    let mut options = accounts.named_options(&options).await;
    // Browsers offer only discoverable passkeys in the form of the sign-in.
    options["publicKey"]["authenticatorSelection"]["residentKey"] = "preferred".into();
    accounts
        .challenge(Some(claims.sub.uuid()), &options, &state)
        .await
}

/// Adds the new passkey.
#[utoipa::path(post, path = accounts_api::paths::ADD_PASSKEY_FINISH, request_body = PasskeyResponse,
    responses((status = 201, body = Passkeys), (status = 400, body = Problem), (status = 401, body = Problem), (status = 403, body = Problem)))]
pub(crate) async fn finish_adding(
    State(accounts): State<Arc<Accounts>>,
    headers: HeaderMap,
    StrictJson(response): StrictJson<PasskeyResponse>,
) -> Answer {
    let claims = accounts.shopper(&headers)?;
    let answer: RegisterPublicKeyCredential = credential(response.credential)?;
    let state: PasskeyRegistration = accounts.take(response.id, Some(claims.sub.uuid())).await?;
    let key = accounts
        .webauthn
        .finish_passkey_registration(&answer, &state)
        .map_err(|error| {
            tracing::info!(%error, "a new passkey was refused");
            refused()
        })?;
    let save = sqlx::query(
        "insert into passkey (id, credential_id, account_id, name, key)
         select $1, $2, $3, $4, $5 where (select count(*) from passkey where account_id = $3) < $6
         on conflict (credential_id) do nothing",
    );
    let save = save
        .bind(Uuid::now_v7())
        .bind(key.cred_id().as_slice())
        .bind(claims.sub.uuid())
        .bind(device::of(&headers));
    let saved = save
        .bind(Json(&key))
        .bind(MAX_PASSKEYS)
        .execute(&accounts.sql)
        .await
        .map_err(|error| database_error(&error))?;
    if saved.rows_affected() == 0 {
        return Err(Problem::new(ProblemType::Forbidden)
            .detail(messages::too_many_passkeys())
            .into());
    }
    Ok(private(
        StatusCode::CREATED,
        &accounts.passkeys(claims.sub).await?,
    ))
}

impl Accounts {
    async fn passkeys(&self, account: ShopperId) -> Result<Passkeys, ProblemResponse> {
        let all = sqlx::query_as::<_, (Uuid, String, OffsetDateTime)>(
            "select id, name, created_at from passkey where account_id = $1 order by created_at limit $2",
        );
        let all = all
            .bind(account.uuid())
            .bind(MAX_PASSKEYS)
            .fetch_all(&self.sql)
            .await
            .map_err(|error| database_error(&error))?;
        Ok(Passkeys {
            items: all
                .into_iter()
                .map(|(id, name, created_at)| Passkey {
                    id,
                    name,
                    created_at,
                })
                .collect(),
        })
    }
}

/// Lists the passkeys of the account.
#[utoipa::path(get, path = accounts_api::paths::PASSKEYS, responses((status = 200, body = Passkeys), (status = 401, body = Problem)))]
pub(crate) async fn list(State(accounts): State<Arc<Accounts>>, headers: HeaderMap) -> Answer {
    let claims = accounts.shopper(&headers)?;
    Ok(private(
        StatusCode::OK,
        &accounts.passkeys(claims.sub).await?,
    ))
}

/// Removes a passkey. The address still opens the account.
#[utoipa::path(delete, path = accounts_api::paths::PASSKEY, params(("id" = Uuid, Path)),
    responses((status = 204), (status = 401, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn remove(
    State(accounts): State<Arc<Accounts>>,
    headers: HeaderMap,
    Path(id): Path<String>,
) -> Answer {
    let claims = accounts.shopper(&headers)?;
    let id: Uuid = id
        .parse()
        .map_err(|_| invalid_field("id", messages::invalid_passkey_id()))?;
    let remove = sqlx::query("delete from passkey where id = $1 and account_id = $2")
        .bind(id)
        .bind(claims.sub.uuid());
    match remove
        .execute(&accounts.sql)
        .await
        .map_err(|error| database_error(&error))?
        .rows_affected()
    {
        0 => Err(ProblemType::NotFound.into()),
        _ => Ok(StatusCode::NO_CONTENT.into_response()),
    }
}
