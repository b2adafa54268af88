//! Sellers in PostgreSQL.

use catalog_api::{IdentityCheck, SellerDetails, SellerRecord, SellerState};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sqlx::{PgConnection, Row, postgres::PgRow, types::Json};
use storefront_service::{ProblemResponse, Staff, audit};
use storefront_types::{ProblemType, SELLER_PREFIX, SellerId};
use time::Date;
use utoipa::ToSchema;

use super::{details, standing::Standing};
use crate::response::database_error;

/// The kind of sellers in the audit log.
pub const KIND: &str = "seller";

/// The name of [`SellerRules`] in the table `search_setting`.
pub const RULES: &str = "seller-rules";

/// Each commit of the search index carries all sellers, with about 1 KB for each.
pub const MAX_SELLERS: i64 = 1_000;

/// What the shop asks of its sellers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SellerRules {
    /// The shop is a micro or small company, which Article 29 of the Digital Services Act exempts
    /// from checking its sellers. They then need only an imprint.
    pub(crate) is_exempt: bool,
}

#[derive(Clone, Debug)]
pub struct Stored {
    pub id: SellerId,
    pub version: i64,
    pub details: SellerDetails,
    pub standing: Standing,
    pub identity_check: Option<IdentityCheck>,
    pub(super) is_listed: bool,
    pub(super) has_sold: bool,
}

impl Stored {
    pub fn record(&self, rules: SellerRules, today: Date) -> SellerRecord {
        let state = self.standing.state_on(today);
        let is_checked = self.identity_check.is_some();
        let missing = details::missing(&self.details, is_checked, rules.is_exempt);
        SellerRecord {
            id: self.id.clone(),
            version: self.version,
            state,
            details: self.details.clone(),
            identity_check: self.identity_check.clone(),
            decision: self.standing.decisions.last().cloned(),
            ends_on: self.standing.ends_on.clone(),
            is_own_pause: self.standing.is_own_pause,
            is_selling: state == SellerState::Active && missing.is_empty(),
            missing,
        }
    }

    fn for_audit(&self) -> Value {
        json!({"details": self.details, "identity_check": self.identity_check, "decision": self.standing.decisions.last()})
    }
}

fn stored(row: &PgRow) -> Result<Stored, sqlx::Error> {
    let id = row.try_get::<&str, _>("id")?.parse::<SellerId>();
    let identity_check: Option<Json<IdentityCheck>> = row.try_get("identity_check")?;
    Ok(Stored {
        id: id.map_err(|error| sqlx::Error::Decode(error.into()))?,
        version: row.try_get("version")?,
        details: row.try_get::<Json<_>, _>("details")?.0,
        standing: row.try_get::<Json<_>, _>("standing")?.0,
        identity_check: identity_check.map(|check| check.0),
        is_listed: row.try_get("is_listed")?,
        has_sold: row.try_get("has_sold")?,
    })
}

pub async fn rules(sql: &mut PgConnection) -> Result<SellerRules, sqlx::Error> {
    let find = sqlx::query_scalar("select content from search_setting where name = $1");
    let found: Option<Json<SellerRules>> = find.bind(RULES).fetch_optional(sql).await?;
    Ok(found.map(|rules| rules.0).unwrap_or_default())
}

/// All sellers by name, or `only` one.
pub async fn list(
    sql: &mut PgConnection,
    only: Option<&str>,
    limit: Option<u16>,
) -> Result<Vec<Stored>, sqlx::Error> {
    let list = "select * from seller where $1::text is null or id = $1 order by details ->> 'name', id limit $2";
    let rows = sqlx::query(list)
        .bind(only)
        .bind(limit.map(i64::from))
        .fetch_all(sql)
        .await?;
    rows.iter().map(stored).collect()
}

/// Reads a seller. Nobody else changes it until the SQL transaction ends.
pub async fn lock(sql: &mut PgConnection, id: &SellerId) -> Result<Option<Stored>, sqlx::Error> {
    let find = sqlx::query("select * from seller where id = $1 for no key update");
    let row = find.bind(id.as_str()).fetch_optional(sql).await?;
    row.as_ref().map(stored).transpose()
}

pub async fn count(sql: &mut PgConnection) -> Result<i64, sqlx::Error> {
    let count = sqlx::query_scalar("select count(*) from seller");
    count.fetch_one(sql).await
}

/// Returns a SKU with the reserved beginning that the shop has stored for its own goods, and the
/// title of its product. Older rows can have one.
pub async fn reserved_sku(sql: &mut PgConnection) -> Result<Option<(String, String)>, sqlx::Error> {
    // The index of words finds the few candidates among all products.
    let find = "select variant ->> 'sku', left(content ->> 'title', 100) from product, jsonb_array_elements(content -> 'variants') as variant
         where words @@ to_tsquery('simple', 'seller') and owner is null and starts_with(variant ->> 'sku', $1) limit 1";
    let find = sqlx::query_as(find).bind(SELLER_PREFIX);
    find.fetch_optional(sql).await
}

/// Adds a seller. `None` if another one has the short name.
pub async fn create(
    sql: &mut PgConnection,
    id: &SellerId,
    details: &SellerDetails,
) -> Result<Option<Stored>, sqlx::Error> {
    let insert =
        "insert into seller (id, details) values ($1, $2) on conflict do nothing returning *";
    let insert = sqlx::query(insert).bind(id.as_str()).bind(Json(details));
    let Some(row) = insert.fetch_optional(&mut *sql).await? else {
        return Ok(None);
    };
    let seller = stored(&row)?;
    record_change(sql, None, &seller).await?;
    Ok(Some(seller))
}

/// Stores a change of a locked seller, and gives `after` its new version.
pub async fn replace(
    sql: &mut PgConnection,
    before: &Stored,
    after: &mut Stored,
) -> Result<(), sqlx::Error> {
    after.version = before.version + 1;
    let update = "update seller set version = $2, details = $3, standing = $4, identity_check = $5 where id = $1";
    sqlx::query(update)
        .bind(after.id.as_str())
        .bind(after.version)
        .bind(Json(&after.details))
        .bind(Json(&after.standing))
        .bind(after.identity_check.as_ref().map(Json))
        .execute(&mut *sql)
        .await?;
    record_change(sql, Some(before), after).await
}

/// Writes the audit log, and wakes the catalog that writes the search index.
async fn record_change(
    sql: &mut PgConnection,
    before: Option<&Stored>,
    after: &Stored,
) -> Result<(), sqlx::Error> {
    let old = before.map(|before| (before.version, before.for_audit()));
    let old = old.as_ref().map(|(version, content)| (*version, content));
    let new = after.for_audit();
    let object = (KIND, after.id.as_str());
    audit::record_change(sql, object, old, Some((after.version, &new))).await?;
    let notify = sqlx::query("select pg_notify('catalog', 'sellers')");
    notify.execute(sql).await.map(drop)
}

/// Locks a seller. One that the caller may not see is not found.
pub async fn find_in_scope(
    sql: &mut PgConnection,
    staff: &Staff,
    id: &str,
) -> Result<Stored, ProblemResponse> {
    let id = id.parse::<SellerId>().ok();
    let id = id.filter(|id| staff.scope().covers(Some(id)));
    let found = lock(sql, &id.ok_or(ProblemType::NotFound)?).await;
    Ok(found
        .map_err(database_error)?
        .ok_or(ProblemType::NotFound)?)
}
