//! Commission and payout terms: the defaults, and those of each seller.

use orders_api::messages;
use orders_pricing::MAX_AMOUNT;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::{Connection, types::Json};
use storefront_service::audit::{self, VersionConflict};
use storefront_types::{FieldError, Money, SellerId};
use utoipa::ToSchema;

use super::{
    payout::PayoutMethod,
    state::{Ledger, Outcome, in_time, key_of},
};

/// 100 % in parts per million.
const WHOLE: u32 = 1_000_000;

/// Card networks let shoppers dispute a payment for up to 540 days.
const MAX_RETURN_DAYS: u16 = 540;

/// Where a field is missing, the default for all sellers counts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct PayoutTerms {
    /// Parts per million of what the shopper paid for a part, with delivery and tax.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 1_000_000)]
    commission_ppm: Option<u32>,
    /// Comes on top for each part of an order in this currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    fee: Option<Money>,
    /// The tax on the commission, in parts per million.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 1_000_000)]
    tax_ppm: Option<u32>,
    /// The money of a part waits for this many days after its last parcel has left.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 540)]
    return_days: Option<u16>,
    /// A larger debt in this currency pauses the seller.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) debt_limit: Option<Money>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) way: Option<PayoutMethod>,
}

#[derive(Clone, Debug, Serialize, ToSchema)]
pub(crate) struct StoredTerms {
    /// What staff have entered here. A patch changes these fields.
    pub(crate) own: PayoutTerms,
    /// The terms with the defaults.
    pub(crate) in_force: PayoutTerms,
    /// The `ETag`. It is 0 until staff save the terms for the first time.
    pub(crate) version: i64,
}

pub(crate) enum SavedTerms {
    Now(StoredTerms),
    /// Somebody else changed the terms first.
    Conflict(Box<VersionConflict>),
}

/// The object in the log of changes. No seller has the name of the defaults.
fn object(seller: Option<&SellerId>) -> (&'static str, &str) {
    ("seller_terms", seller.map_or("*", SellerId::as_str))
}

impl PayoutTerms {
    /// Names each wrong field.
    pub(crate) fn mistakes(&self, has_stripe: bool) -> Vec<FieldError> {
        let is_no_rate = |ppm: Option<u32>| ppm.is_some_and(|ppm| ppm > WHOLE);
        let is_no_amount = |money: Option<Money>| {
            money.is_some_and(|money| !(0..=MAX_AMOUNT).contains(&money.amount()))
        };
        let rate = messages::rate_out_of_range(WHOLE);
        let amount = messages::amount_out_of_range(MAX_AMOUNT);
        let days = messages::too_many_days(MAX_RETURN_DAYS);
        let checks = [
            (
                "commission_ppm",
                is_no_rate(self.commission_ppm),
                rate.clone(),
            ),
            ("tax_ppm", is_no_rate(self.tax_ppm), rate),
            ("fee", is_no_amount(self.fee), amount.clone()),
            ("debt_limit", is_no_amount(self.debt_limit), amount),
            (
                "return_days",
                self.return_days > Some(MAX_RETURN_DAYS),
                days,
            ),
            (
                "way",
                self.way == Some(PayoutMethod::Stripe) && !has_stripe,
                messages::stripe_not_configured(),
            ),
        ];
        let wrong = checks.into_iter().filter(|(_, is_wrong, _)| *is_wrong);
        wrong
            .map(|(name, _, reason)| FieldError::new(name, reason))
            .collect()
    }
}

impl Ledger {
    /// Without a seller, returns the defaults.
    pub(crate) async fn terms(&self, seller: Option<&SellerId>) -> Outcome<StoredTerms> {
        in_time(async {
            let read = sqlx::query_as::<_, (i64, Json<PayoutTerms>, Json<PayoutTerms>)>(
                "select coalesce(version, 0), coalesce(value, '{}'), terms_of($1)
                 from (select) one left join seller_terms on seller = $1",
            );
            let (version, own, in_force) = read.bind(key_of(seller)).fetch_one(&self.sql).await?;
            Ok(StoredTerms {
                own: own.0,
                in_force: in_force.0,
                version,
            })
        })
        .await
    }

    /// Replaces the terms if they still have the version `seen`.
    pub(crate) async fn save_terms(
        &self,
        seller: Option<&SellerId>,
        seen: i64,
        before: &PayoutTerms,
        terms: &PayoutTerms,
    ) -> Outcome<SavedTerms> {
        let [old, new] =
            [before, terms].map(|terms| serde_json::to_value(terms).unwrap_or(Value::Null));
        let is_saved = in_time(async {
            let mut sql = self.sql.acquire().await?;
            let mut transaction = sql.begin().await?;
            let save = sqlx::query_scalar::<_, i64>(
                "insert into seller_terms (seller, value) select $1, $3
                 where $2::bigint = 0 or exists (select from seller_terms where seller = $1)
                 on conflict (seller) do update set version = excluded.version, value = excluded.value
                 where seller_terms.version = $2 returning version",
            );
            let save = save.bind(key_of(seller)).bind(seen).bind(&new);
            let Some(version) = save.fetch_optional(&mut *transaction).await? else {
                return Ok(false);
            };
            let from = Some((seen, &old));
            audit::record_change(
                &mut transaction,
                object(seller),
                from,
                Some((version, &new)),
            )
            .await?;
            transaction.commit().await?;
            Ok(true)
        });
        let is_saved = is_saved.await?;
        let now = self.terms(seller).await?;
        if is_saved {
            return Ok(SavedTerms::Now(now));
        }
        in_time(async {
            let mut sql = self.sql.acquire().await?;
            let conflict =
                audit::version_conflict(&mut sql, object(seller), seen, now.version).await?;
            Ok(SavedTerms::Conflict(Box::new(conflict)))
        })
        .await
    }
}
