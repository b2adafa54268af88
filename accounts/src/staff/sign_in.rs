//! Staff sign in with passkeys. An invitation lets a colleague add the first one.

use std::{collections::BTreeSet, sync::Arc};

use accounts_api::{
    AccessOutcome, InvitationRequest, InvitationResponse, PasskeyChallenge, PasskeyResponse,
    StaffSession, StaffToken, messages,
};
use axum::{extract::State, response::IntoResponse};
use http::{HeaderMap, StatusCode};
use serde::Deserialize;
use sqlx::{PgConnection, PgExecutor, types::Json};
use storefront_service::{
    ProblemResponse, StrictJson, StrictQuery, missing_permission, private, restore,
};
use storefront_token::{Claims, Kind, Permission, bearer, permission_lists::is_in_first_list};
use storefront_types::{Problem, ProblemType, SellerId};
use time::OffsetDateTime;
use utoipa::IntoParams;
use uuid::Uuid;
use webauthn_rs::prelude::{
    DiscoverableAuthentication, Passkey, PasskeyRegistration, PublicKeyCredential,
    RegisterPublicKeyCredential,
};

use super::{
    access::{self, Origin},
    role, secret,
};
use crate::{
    config::CreateOwnerArgs,
    database,
    passkey::{credential, refused},
    state::{Accounts, Answer, database_error},
};

/// The time for which a token is valid.
const TOKEN_S: u32 = 600;

/// API keys begin with this, so that scanners find published keys.
pub(super) const KEY_PREFIX: &str = "shopkey_";

fn no_randomness(_: getrandom::Error) -> ProblemResponse {
    ProblemType::Internal.into()
}

/// The colleague of a valid invitation.
async fn invited(
    sql: impl PgExecutor<'_>,
    invitation: &str,
) -> Result<(Uuid, String, String), ProblemResponse> {
    let found = sqlx::query_as::<_, (Uuid, String, String)>(
        "select staff.id, name, email from staff_invitation join staff on staff.id = staff_id where hash = $1 and expires_at > now() and not is_restored()",
    );
    let found = found
        .bind(secret::hash(invitation))
        .fetch_optional(sql)
        .await
        .map_err(|error| database_error(&error))?;
    let detail = messages::invitation_expired();
    found.ok_or_else(|| Problem::new(ProblemType::Forbidden).detail(detail).into())
}

/// Begins the first sign-in of an invited colleague, who adds a passkey.
#[utoipa::path(post, path = accounts_api::paths::admin::INVITATION_START, request_body = InvitationRequest,
    responses((status = 200, body = PasskeyChallenge), (status = 403, body = Problem)))]
pub(crate) async fn start_invitation(
    State(accounts): State<Arc<Accounts>>,
    StrictJson(InvitationRequest { invitation }): StrictJson<InvitationRequest>,
) -> Answer {
    let (id, name, email) = invited(&accounts.sql, &invitation).await?;
    // A device would otherwise replace the passkey that it has, and the colleague would have no spare.
    let known = sqlx::query_scalar::<_, Vec<u8>>(
        "select credential_id from staff_passkey where staff_id = $1",
    );
    let known = known.bind(id).fetch_all(&accounts.sql).await;
    let known = known.map_err(|error| database_error(&error))?;
    let known = (!known.is_empty()).then_some(known);
    let started = accounts
        .staff_webauthn
        .start_passkey_registration(id, &email, &name, known);
    let (options, state) = started.map_err(|_| Problem::new(ProblemType::Internal))?;
    let mut options = accounts.named_options(&options).await;
    options["publicKey"]["authenticatorSelection"]["residentKey"] = "required".into();
    accounts.challenge(Some(id), &options, &state).await
}

/// Adds the passkey, and signs the colleague in. The invitation works once.
#[utoipa::path(post, path = accounts_api::paths::admin::INVITATION_FINISH, request_body = InvitationResponse,
    responses((status = 200, body = StaffSession), (status = 403, body = Problem)))]
pub(crate) async fn finish_invitation(
    State(accounts): State<Arc<Accounts>>,
    headers: HeaderMap,
    StrictJson(response): StrictJson<InvitationResponse>,
) -> Answer {
    let origin = Origin::of(&headers);
    let staff = accept_invitation(&accounts, response, &origin.device).await;
    accounts.begin_staff_session(staff, None, &origin).await
}

/// Returns the colleague, who has a passkey now.
async fn accept_invitation(
    accounts: &Accounts,
    response: InvitationResponse,
    device: &str,
) -> Result<Uuid, ProblemResponse> {
    let InvitationResponse {
        invitation,
        id,
        credential: answer,
    } = response;
    let answer: RegisterPublicKeyCredential = credential(answer)?;
    let (staff, ..) = invited(&accounts.sql, &invitation).await?;
    let state: PasskeyRegistration = accounts.take(id, Some(staff)).await?;
    let key = accounts
        .staff_webauthn
        .finish_passkey_registration(&answer, &state)
        .map_err(|_| refused())?;
    let save = async {
        let mut transaction = accounts.sql.begin().await?;
        let used = sqlx::query("delete from staff_invitation where hash = $1")
            .bind(secret::hash(&invitation));
        if used.execute(&mut *transaction).await?.rows_affected() == 0 {
            return Ok(false);
        }
        let save = sqlx::query(
            "insert into staff_passkey (credential_id, staff_id, key, device) values ($1, $2, $3, $4)",
        );
        save.bind(key.cred_id().as_slice())
            .bind(staff)
            .bind(Json(&key))
            .bind(device)
            .execute(&mut *transaction)
            .await?;
        transaction.commit().await.map(|()| true)
    };
    match save
        .await
        .map_err(|error: sqlx::Error| database_error(&error))?
    {
        true => Ok(staff),
        false => Err(refused()),
    }
}

/// Begins a sign-in with a passkey.
#[utoipa::path(post, path = accounts_api::paths::admin::PASSKEY_START, responses((status = 200, body = PasskeyChallenge)))]
pub(crate) async fn start(State(accounts): State<Arc<Accounts>>) -> Answer {
    let (options, state) = accounts
        .staff_webauthn
        .start_discoverable_authentication()
        .map_err(|_| refused())?;
    accounts.challenge(None, &options, &state).await
}

/// Signs a colleague in.
#[utoipa::path(post, path = accounts_api::paths::admin::PASSKEY_FINISH, request_body = PasskeyResponse,
    responses((status = 200, body = StaffSession), (status = 403, body = Problem)))]
pub(crate) async fn finish(
    State(accounts): State<Arc<Accounts>>,
    headers: HeaderMap,
    StrictJson(response): StrictJson<PasskeyResponse>,
) -> Answer {
    let origin = Origin::of(&headers);
    let answer: PublicKeyCredential = credential(response.credential)?;
    let named = accounts
        .staff_webauthn
        .identify_discoverable_authentication(&answer)
        .map(|(staff, _)| staff)
        .ok();
    let staff = check_passkey(&accounts, response.id, &answer).await;
    accounts.begin_staff_session(staff, named, &origin).await
}

/// Returns the colleague who has the passkey.
async fn check_passkey(
    accounts: &Accounts,
    challenge: Uuid,
    answer: &PublicKeyCredential,
) -> Result<Uuid, ProblemResponse> {
    let state: DiscoverableAuthentication = accounts.take(challenge, None).await?;
    let (staff, id) = accounts
        .staff_webauthn
        .identify_discoverable_authentication(answer)
        .map_err(|_| refused())?;
    let key = sqlx::query_as::<_, (Json<Passkey>, bool)>(
        "select key, created_at <= closed_until('staff') from staff_passkey where credential_id = $1 and staff_id = $2",
    );
    let key = key
        .bind(id)
        .bind(staff)
        .fetch_optional(&accounts.sql)
        .await
        .map_err(|error| database_error(&error))?;
    let (Json(mut key), is_closed) = key.ok_or_else(refused)?;
    let result = accounts
        .staff_webauthn
        .finish_discoverable_authentication_v2(answer, state, &key)
        .map_err(|_| refused())?;
    if is_closed {
        let detail = messages::staff_closed_after_restore();
        return Err(Problem::new(ProblemType::Forbidden).detail(detail).into());
    }
    // The counter reveals a copied key.
    if key.update_credential(&result) == Some(true) {
        let update = sqlx::query("update staff_passkey set key = $2 where credential_id = $1")
            .bind(id)
            .bind(Json(&key));
        update
            .execute(&accounts.sql)
            .await
            .map_err(|error| database_error(&error))?;
    }
    Ok(staff)
}

/// A person or an API key that wants a token.
struct Holder {
    kind: Kind,
    id: Uuid,
    name: String,
    role: String,
    permissions: BTreeSet<Permission>,
    seller: Option<String>,
}

impl Accounts {
    /// Signs a colleague in, or passes the refusal on. Both are in the log of sign-ins.
    ///
    /// `named`: the colleague whom a refused passkey names.
    async fn begin_staff_session(
        &self,
        staff: Result<Uuid, ProblemResponse>,
        named: Option<Uuid>,
        origin: &Origin,
    ) -> Answer {
        let name = async |id: Uuid| {
            sqlx::query_scalar::<_, String>("select name from staff where id = $1")
                .bind(id)
                .fetch_optional(&self.sql)
                .await
                .map_err(|error| database_error(&error))
        };
        let staff = match staff {
            Ok(staff) => staff,
            Err(refusal) => {
                if refusal.0.status == StatusCode::FORBIDDEN.as_u16() {
                    let known = match named {
                        Some(id) => name(id).await?.map(|name| (id, name)),
                        None => None,
                    };
                    let subject = known.as_ref().map(|(id, name)| (*id, name.as_str()));
                    access::record(&self.sql, AccessOutcome::Refused, subject, origin).await;
                }
                return Err(refusal);
            }
        };
        let session = secret::new("").map_err(no_randomness)?;
        let begin = sqlx::query(
            "insert into staff_session (hash, staff_id, device, address) values ($1, $2, $3, $4)",
        );
        let begin = begin
            .bind(secret::hash(&session))
            .bind(staff)
            .bind(&origin.device)
            .bind(&origin.address)
            .execute(&self.sql)
            .await;
        begin.map_err(|error| database_error(&error))?;
        let name = name(staff).await?.unwrap_or_default();
        let subject = Some((staff, name.as_str()));
        access::record(&self.sql, AccessOutcome::SignedIn, subject, origin).await;
        Ok(private(StatusCode::OK, &StaffSession { session }))
    }

    /// Notes that somebody sent an API key that does not work. Returns whether a restore has closed it.
    async fn key_refused(&self, key: &str, headers: &HeaderMap) -> bool {
        // An expired key still has its name.
        let known = sqlx::query_as::<_, (Uuid, String, bool)>(
            "select id, name, expires_at > now() from api_key where hash = $1",
        );
        let known = known.bind(secret::hash(key)).fetch_optional(&self.sql);
        let known = known.await.ok().flatten();
        let subject = known.as_ref().map(|(id, name, _)| (*id, name.as_str()));
        let origin = Origin::of(headers);
        access::record(&self.sql, AccessOutcome::KeyRefused, subject, &origin).await;
        known.is_some_and(|(.., is_closed)| is_closed)
    }

    async fn holder(&self, secret: &str) -> Result<Option<Holder>, sqlx::Error> {
        let hash = secret::hash(secret);
        if secret.starts_with(KEY_PREFIX) {
            let key = sqlx::query_as::<_, (Uuid, String, Vec<String>, Option<String>)>(
                "update api_key set last_used_at = now() where hash = $1 and expires_at > now() and created_at > closed_until('api-keys')
                 returning id, name, permissions, seller",
            );
            return Ok(key.bind(hash).fetch_optional(&self.sql).await?.map(
                |(id, name, permissions, seller)| Holder {
                    seller,
                    kind: Kind::Key,
                    id,
                    name,
                    role: String::new(),
                    permissions: role::parsed(&permissions),
                },
            ));
        }
        // A session ends after 12 hours, or after an hour without use.
        let person = sqlx::query_as::<_, (Uuid, String, String, Option<String>)>(
            "update staff_session set last_used_at = now() from staff
             where hash = $1 and staff.id = staff_id and staff_session.created_at > now() - interval '12 hours'
               and last_used_at > now() - interval '1 hour' and not is_restored()
             returning staff.id, name, role, seller",
        );
        let Some((id, name, role, seller)) = person.bind(hash).fetch_optional(&self.sql).await?
        else {
            return Ok(None);
        };
        let permissions = role::of_colleague(&self.sql, &role, seller.as_deref())
            .await?
            .unwrap_or_default();
        Ok(Some(Holder {
            kind: Kind::Staff,
            id,
            name,
            role,
            permissions,
            seller,
        }))
    }
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct TokenQuery {
    /// Leaves only the permissions that this role has too. An unknown role has none.
    #[param(max_length = 40)]
    as_role: Option<String>,
    /// Acts for a seller: the token reaches only its objects. Needs the permission `sellers`.
    #[param(value_type = Option<String>, pattern = "^[a-z0-9][a-z0-9-]{1,29}$")]
    as_seller: Option<SellerId>,
}

/// Exchanges a session or an API key for a token that all services accept.
#[utoipa::path(post, path = accounts_api::paths::admin::TOKEN, params(TokenQuery),
    responses((status = 200, body = StaffToken), (status = 401, body = Problem), (status = 403, body = Problem)))]
pub(crate) async fn token(
    State(accounts): State<Arc<Accounts>>,
    StrictQuery(TokenQuery { as_role, as_seller }): StrictQuery<TokenQuery>,
    headers: HeaderMap,
) -> Answer {
    let secret = bearer(&headers).unwrap_or_default();
    let holder = accounts
        .holder(secret)
        .await
        .map_err(|error| database_error(&error))?;
    let mut detail = "the session or the API key has expired; sign in again, or create a new key";
    if holder.is_none()
        && secret.starts_with(KEY_PREFIX)
        && accounts.key_refused(secret, &headers).await
    {
        detail = "the shop was restored, so this API key is closed until an operator has run `resume --checked api-keys`";
    }
    let holder = holder.ok_or_else(|| Problem::new(ProblemType::Unauthenticated).detail(detail))?;
    let Holder {
        kind,
        id,
        name,
        role,
        permissions,
        seller,
    } = holder;
    let own_seller = seller.map(|seller| seller.parse::<SellerId>()).transpose();
    let own_seller = own_seller.map_err(|_| ProblemType::Internal)?;
    if as_seller.is_some() && as_seller != own_seller {
        if own_seller.is_some() {
            let detail = messages::not_for_sellers();
            return Err(Problem::new(ProblemType::Forbidden).detail(detail).into());
        }
        if !permissions.contains(&Permission::Sellers) {
            return Err(missing_permission(Permission::Sellers));
        }
    }
    let is_acting = as_seller.is_some() && own_seller.is_none();
    let seller = own_seller.or(as_seller);
    let as_role = as_role.filter(|other| *other != role && seller.is_none());
    let (role, own_role, permissions) = match as_role {
        Some(other) => {
            let others = role::permissions(&accounts.sql, &other)
                .await
                .map_err(|error| database_error(&error))?;
            (
                other,
                Some(role),
                &permissions & &others.unwrap_or_default(),
            )
        }
        None if is_acting => (role::SELLER.to_owned(), Some(role), permissions),
        None => (role, None, permissions),
    };
    let mut claims = Claims::of_staff(
        kind,
        id,
        permissions,
        &accounts.region,
        OffsetDateTime::now_utc(),
    );
    if let Some(seller) = &seller {
        claims = claims.for_seller(seller.clone());
    }
    let token = accounts.staff_keys.sign(&claims);
    let (permissions, more): (BTreeSet<_>, BTreeSet<_>) = claims
        .permissions
        .into_iter()
        .partition(|permission| is_in_first_list(*permission));
    Ok(private(
        StatusCode::OK,
        &StaffToken {
            token,
            expires_in_s: TOKEN_S,
            name,
            role,
            own_role,
            permissions,
            more_permissions: more.iter().map(Permission::to_string).collect(),
            seller,
        },
    ))
}

/// Ends the session.
#[utoipa::path(post, path = accounts_api::paths::admin::SIGN_OUT, responses((status = 204)))]
pub(crate) async fn sign_out(State(accounts): State<Arc<Accounts>>, headers: HeaderMap) -> Answer {
    let end = sqlx::query("delete from staff_session where hash = $1")
        .bind(secret::hash(bearer(&headers).unwrap_or_default()));
    end.execute(&accounts.sql)
        .await
        .map_err(|error| database_error(&error))?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// Adds a colleague without a passkey. Returns the secret of the invitation.
pub(super) async fn add(
    sql: &mut PgConnection,
    (id, name, email, role): (Uuid, &str, &str, &str),
    seller: Option<&str>,
) -> Result<String, sqlx::Error> {
    let add = sqlx::query(
        "insert into staff (id, name, email, role, seller) values ($1, $2, $3, $4, $5)",
    );
    add.bind(id)
        .bind(name)
        .bind(email)
        .bind(role)
        .bind(seller)
        .execute(&mut *sql)
        .await?;
    invite(sql, id).await
}

/// Returns a secret with which a colleague adds a passkey. Earlier ones stop working.
pub(super) async fn invite(sql: &mut PgConnection, id: Uuid) -> Result<String, sqlx::Error> {
    let invitation = secret::new("")
        .map_err(|error| sqlx::Error::Io(std::io::Error::other(error.to_string())))?;
    let invite = sqlx::query(
        "with earlier as (delete from staff_invitation where staff_id = $2)
         insert into staff_invitation (hash, staff_id, expires_at) values ($1, $2, now() + interval '1 day')",
    );
    invite
        .bind(secret::hash(&invitation))
        .bind(id)
        .execute(sql)
        .await?;
    Ok(invitation)
}

/// `accounts create-owner`: prints the link for the first owner, unless the shop has one.
pub async fn create_owner(args: &CreateOwnerArgs) -> anyhow::Result<()> {
    let pool = database::pool(&args.database.url)?;
    database::migrate(&pool).await?;
    restore::hold_if_restored(&mut *pool.acquire().await?).await?;
    let mut sql = pool.begin().await?;
    let has_owner = "select exists (select from staff where role = 'owner' and (
        id in (select staff_id from staff_passkey) or id in (select staff_id from staff_invitation where is_recovery)))";
    let invitation = if args.again {
        invite_again(&mut sql, &args.email).await?
    } else if sqlx::query_scalar::<_, bool>(has_owner)
        .fetch_one(&mut *sql)
        .await?
    {
        // The launcher reads the link from stdout.
        eprintln!(
            "The shop has an owner. If they cannot sign in any more, because the dashboard has a new address or their device is lost, use --again"
        );
        return Ok(());
    } else {
        // An earlier invitation was not used.
        sqlx::query("delete from staff where email = $1")
            .bind(&args.email)
            .execute(&mut *sql)
            .await?;
        add(
            &mut sql,
            (Uuid::now_v7(), &args.name, &args.email, role::OWNER),
            None,
        )
        .await?
    };
    sql.commit().await?;
    if args.again {
        eprintln!(
            "The owner's old passkeys and sessions have ended. Open this link within a day to add a new passkey:"
        );
    }
    println!(
        "{}/invitation?secret={invitation}",
        args.admin_url.trim_end_matches('/')
    );
    Ok(())
}

/// Invites an owner who cannot sign in any more. Their old passkeys and sessions end, because
/// somebody may have found the device.
async fn invite_again(sql: &mut PgConnection, email: &str) -> anyhow::Result<String> {
    let owners = sqlx::query_as::<_, (Uuid, String)>(
        "select id, email from staff where role = 'owner' order by email",
    );
    let owners = owners.fetch_all(&mut *sql).await?;
    let named = owners
        .iter()
        .find(|(_, known)| known.eq_ignore_ascii_case(email));
    let id = match (named, &owners[..]) {
        (Some((id, _)), _) | (None, [(id, _)]) => *id,
        (None, []) => {
            anyhow::bail!("the shop has no owner yet. Repeat the command without --again")
        }
        (None, _) => {
            let emails: Vec<&str> = owners.iter().map(|(_, email)| email.as_str()).collect();
            anyhow::bail!("name one of the owners with --email: {}", emails.join(", "))
        }
    };
    for end in [
        "delete from staff_passkey where staff_id = $1",
        "delete from staff_session where staff_id = $1",
    ] {
        sqlx::query(end).bind(id).execute(&mut *sql).await?;
    }
    let invitation = invite(sql, id).await?;
    let mark = sqlx::query("update staff_invitation set is_recovery = true where staff_id = $1");
    mark.bind(id).execute(sql).await?;
    Ok(invitation)
}
