//! `/admin/v1/sellers`: the owner admits and stops sellers, and they keep their details current.

use axum::{
    extract::{Path, State},
    response::Response,
};
use catalog_api::{
    IdentityCheck, SellerDecision, SellerDetails, SellerRecord, SellerState, messages,
    paths::admin as paths,
};
use catalog_products::{
    response::{Answer, OutdatedVersion, database_error, versioned},
    seller::{
        details,
        standing::Refusal,
        store,
        store::{KIND, MAX_SELLERS, RULES, SellerRules, Stored},
    },
    settings,
    settings::notify,
};
use http::{HeaderMap, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};
use storefront_service::database::{Pool, Transaction};
use storefront_service::{
    ProblemResponse, Staff, StrictJson, StrictQuery, audit, expected_version, invalid_field,
    merge_patch, private, with_etag,
};
use storefront_token::Scope;
use storefront_types::{Page, Problem, ProblemType, SellerId};
use time::OffsetDateTime;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::{router::OpenApiRouter, routes};
use uuid::Uuid;

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewSeller {
    id: SellerId,
    /// Needs `name`, `email` and `country`. The seller can add the others.
    #[serde(default = "no_change")]
    #[schema(value_type = SellerDetails, required = true)]
    details: Value,
}

fn no_change() -> Value {
    json!({})
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SellerChange {
    /// A JSON merge patch (RFC 7396).
    #[schema(value_type = SellerDetails)]
    details: Value,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewDecision {
    state: SellerState,
    /// The shop needs one to pause, block or close. The seller receives it by e-mail.
    #[schema(max_length = 2_000)]
    reason: Option<String>,
    /// For `closed`: the last day of the contract. By default, the shop gives 30 days' notice, and
    /// a seller leaves at once.
    #[schema(format = Date)]
    ends_on: Option<String>,
}

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct SellersQuery {
    /// Most sellers of a page. By default, all.
    #[param(maximum = 65_535)]
    limit: Option<u16>,
    /// `next_cursor` of the previous page.
    cursor: Option<String>,
}

/// Seller management in the admin API.
pub fn staff_routes() -> OpenApiRouter<Pool> {
    OpenApiRouter::default()
        .routes(routes!(list, create))
        .routes(routes!(show, change))
        .routes(routes!(decide))
        .routes(routes!(confirm_identity))
        .routes(routes!(rules, set_rules))
}

async fn committed(mut sql: Transaction, status: StatusCode, seller: &Stored) -> Answer {
    let rules = store::rules(&mut sql).await.map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    let record = seller.record(rules, OffsetDateTime::now_utc().date());
    Ok(with_etag(private(status, &record), record.version))
}

async fn replaced(mut sql: Transaction, before: &Stored, mut after: Stored) -> Answer {
    let replaced = store::replace(&mut sql, before, &mut after).await;
    replaced.map_err(database_error)?;
    committed(sql, StatusCode::OK, &after).await
}

/// Lists all sellers by name. A seller sees only itself.
#[utoipa::path(get, path = paths::SELLERS, params(SellersQuery), extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))),
    responses((status = 200, body = Page<SellerRecord>)))]
async fn list(
    State(pool): State<Pool>,
    staff: Staff,
    StrictQuery(query): StrictQuery<SellersQuery>,
) -> Answer {
    let mut sql = pool.acquire().await.map_err(database_error)?;
    let rules = store::rules(&mut sql).await.map_err(database_error)?;
    let scope = staff.scope();
    let limit = query.limit.unwrap_or(u16::MAX);
    // A shop has few sellers, and never deletes one, so a later page finds its cursor among all.
    let wanted = query.cursor.is_none().then(|| limit.saturating_add(1));
    let sellers = store::list(&mut sql, scope.as_argument(), wanted).await;
    let mut sellers = sellers.map_err(database_error)?;
    if let Some(cursor) = &query.cursor {
        let last = sellers
            .iter()
            .position(|seller| seller.id.as_str() == cursor);
        let last = last.ok_or_else(|| invalid_field("cursor", messages::invalid_cursor()))?;
        sellers.drain(..=last);
    }
    let today = OffsetDateTime::now_utc().date();
    let records = sellers.iter().map(|seller| seller.record(rules, today));
    let page = Page::first(records.collect(), limit.into(), |last: &SellerRecord| {
        last.id.to_string()
    });
    Ok(private(StatusCode::OK, &page))
}

/// Adds a seller. It sells as soon as nothing is missing.
#[utoipa::path(post, path = paths::SELLERS, request_body = NewSeller, extensions(("x-permission" = json!("sellers"))),
    responses((status = 201, body = SellerRecord), (status = 409, body = Problem, description = "The short name is taken, or goods of the shop have a SKU that begins with `seller:`")))]
async fn create(State(pool): State<Pool>, StrictJson(new): StrictJson<NewSeller>) -> Answer {
    let details = details::parse(new.details)?;
    let mut sql = pool.begin().await.map_err(database_error)?;
    let count = store::count(&mut sql).await.map_err(database_error)?;
    if count >= MAX_SELLERS {
        return Err(invalid_field("id", messages::too_many_sellers()));
    }
    let taken = Problem::new(ProblemType::AlreadyTaken);
    if count == 0
        && let Some((sku, title)) = store::reserved_sku(&mut sql)
            .await
            .map_err(database_error)?
    {
        let detail = messages::seller_prefix_in_use(title, sku);
        return Err(taken.detail(detail).into());
    }
    let created = store::create(&mut sql, &new.id, &details).await;
    let reason = messages::seller_id_taken();
    let seller = created
        .map_err(database_error)?
        .ok_or_else(|| taken.detail(reason.clone()).invalid_param("id", reason))?;
    committed(sql, StatusCode::CREATED, &seller).await
}

/// Returns a seller, with what it needs before selling.
#[utoipa::path(get, path = paths::SELLER, params(("id" = SellerId, Path)), extensions(("x-permission" = json!("any")), ("x-seller" = json!(true))),
    responses((status = 200, body = SellerRecord)))]
async fn show(State(pool): State<Pool>, staff: Staff, Path(id): Path<String>) -> Answer {
    let mut sql = pool.begin().await.map_err(database_error)?;
    let seller = store::find_in_scope(&mut sql, &staff, &id).await?;
    committed(sql, StatusCode::OK, &seller).await
}

/// Changes the details. If the seller itself changes its name, country, tax number or register
/// number, the shop must check its identity again.
#[utoipa::path(patch, path = paths::SELLER, params(("id" = SellerId, Path), ("If-Match" = String, Header, description = "The seller's ETag", pattern = r#"^"[0-9]{1,18}"$"#)),
    request_body(content = SellerChange, content_type = "application/merge-patch+json"), extensions(("x-permission" = json!("sellers")), ("x-seller" = json!(true))),
    responses((status = 200, body = SellerRecord), OutdatedVersion))]
async fn change(
    State(pool): State<Pool>,
    staff: Staff,
    Path(id): Path<String>,
    headers: HeaderMap,
    StrictJson(change): StrictJson<SellerChange>,
) -> axum::response::Result<Response> {
    let seen = expected_version(&headers)?;
    let mut sql = pool.begin().await.map_err(database_error)?;
    let before = store::find_in_scope(&mut sql, &staff, &id).await?;
    if before.version != seen {
        let conflict = audit::version_conflict(&mut sql, (KIND, &id), seen, before.version).await;
        return Err(conflict.map_err(database_error)?.into());
    }
    let mut document = json!(before.details);
    merge_patch(&mut document, change.details);
    let mut after = before.clone();
    after.details = details::parse(document).map_err(ProblemResponse::from)?;
    if staff.scope() != Scope::Shop && !details::is_same_company(&before.details, &after.details) {
        after.identity_check = None;
        after.standing.company_change = Some(Uuid::now_v7());
    }
    Ok(replaced(sql, &before, after).await?)
}

/// Pauses, blocks or closes a seller, or lets it sell again. It counts within seconds. A seller can
/// begin and end its own pause, and leave.
#[utoipa::path(post, path = paths::SELLER_DECISIONS, params(("id" = SellerId, Path)), request_body = NewDecision,
    extensions(("x-permission" = json!("sellers")), ("x-seller" = json!(true))), responses((status = 200, body = SellerRecord)))]
async fn decide(
    State(pool): State<Pool>,
    staff: Staff,
    Path(id): Path<String>,
    StrictJson(new): StrictJson<NewDecision>,
) -> Answer {
    let mut sql = pool.begin().await.map_err(database_error)?;
    let before = store::find_in_scope(&mut sql, &staff, &id).await?;
    let mut after = before.clone();
    let decided = after.standing.decide(SellerDecision {
        id: Uuid::now_v7(),
        state: new.state,
        reason: new.reason.unwrap_or_default(),
        ends_on: new.ends_on.filter(|day| !day.is_empty()),
        is_own: staff.scope() != Scope::Shop,
        at: OffsetDateTime::now_utc(),
    });
    match decided {
        Ok(()) => replaced(sql, &before, after).await,
        Err(Refusal::Invalid(field, reason)) => Err(invalid_field(field, reason)),
        Err(Refusal::OfShop) => {
            let detail = messages::not_for_sellers();
            Err(Problem::new(ProblemType::Forbidden).detail(detail).into())
        }
    }
}

/// Records that the caller has compared the seller's details and bank account with documents.
#[utoipa::path(put, path = paths::SELLER_CHECK, params(("id" = SellerId, Path)), extensions(("x-permission" = json!("sellers"))),
    responses((status = 200, body = SellerRecord)))]
async fn confirm_identity(
    State(pool): State<Pool>,
    staff: Staff,
    Path(id): Path<String>,
) -> Answer {
    let mut sql = pool.begin().await.map_err(database_error)?;
    let before = store::find_in_scope(&mut sql, &staff, &id).await?;
    let mut after = before.clone();
    after.standing.company_change = None;
    after.identity_check = Some(IdentityCheck {
        by: staff.id(),
        at: OffsetDateTime::now_utc(),
    });
    replaced(sql, &before, after).await
}

/// Returns what the shop asks of its sellers.
#[utoipa::path(get, path = paths::SELLER_RULES, extensions(("x-permission" = json!("sellers"))), responses((status = 200, body = SellerRules)))]
async fn rules(State(pool): State<Pool>) -> Answer {
    let mut sql = pool.acquire().await.map_err(database_error)?;
    let found = settings::read::<SellerRules>(&mut sql, RULES).await;
    let (version, rules) = found.map_err(database_error)?;
    Ok(versioned(&rules, version))
}

/// Changes what the shop asks of its sellers. Those who then lack something stop selling. The body
/// replaces the rules, so a missing `is_exempt` means `false`.
#[utoipa::path(patch, path = paths::SELLER_RULES, params(("If-Match" = String, Header, description = "The ETag of the rules", pattern = r#"^"[0-9]{1,18}"$"#)),
    request_body = SellerRules, extensions(("x-permission" = json!("sellers"))), responses((status = 200, body = SellerRules), OutdatedVersion))]
async fn set_rules(
    State(pool): State<Pool>,
    headers: HeaderMap,
    StrictJson(rules): StrictJson<SellerRules>,
) -> axum::response::Result<Response> {
    let mut sql = pool.begin().await.map_err(database_error)?;
    let (_, version) = settings::write(&mut sql, RULES, &headers, &rules).await?;
    notify(&mut sql).await.map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    Ok(versioned(&rules, version))
}
