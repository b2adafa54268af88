//! The uploaded sales tax rates of US states, in PostgreSQL.

pub(crate) mod file;

use std::{collections::BTreeMap, sync::Arc};

use orders_db::{Connections, DatabaseError, within};
use orders_pricing::{LocalRates, LocalTable};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sqlx::{Connection, Row, postgres::PgRow, types::Json};
use storefront_service::audit;
use time::OffsetDateTime;
use utoipa::ToSchema;

/// The kind of object in the log of changes.
const KIND: &str = "local_tax_rates";

/// The uploaded table of one state.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct LocalTaxRates {
    /// The code of the state, such as `TX`.
    id: String,
    zip_codes: i32,
    /// Parts per million.
    lowest_ppm: i32,
    highest_ppm: i32,
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    uploaded_at: OffsetDateTime,
}

impl LocalTaxRates {
    fn of(row: &PgRow) -> Result<Self, sqlx::Error> {
        Ok(Self {
            id: row.try_get("state")?,
            zip_codes: row.try_get("zip_codes")?,
            lowest_ppm: row.try_get("lowest_ppm")?,
            highest_ppm: row.try_get("highest_ppm")?,
            uploaded_at: row.try_get("uploaded_at")?,
        })
    }

    fn logged(&self) -> Value {
        json!({"zip_codes": self.zip_codes, "lowest_ppm": self.lowest_ppm, "highest_ppm": self.highest_ppm})
    }
}

/// Each state's table with its version. A clone shares the tables.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Tables(BTreeMap<String, (i64, Arc<LocalTable>)>);

impl Tables {
    pub(crate) fn rates(&self) -> LocalRates {
        let tables = self.0.iter();
        tables
            .map(|(state, (_, table))| (state.clone(), Arc::clone(table)))
            .collect()
    }

    /// Reads only the tables that have changed, and one at a time, which keeps each statement short.
    pub(crate) async fn refreshed(&self, sql: &Connections) -> Result<Self, DatabaseError> {
        let versions =
            sqlx::query_as::<_, (String, i64)>("select state, version from local_tax_rates");
        let mut tables = BTreeMap::new();
        for (state, version) in within(versions.fetch_all(sql)).await? {
            let known = self.0.get(&state).filter(|(known, _)| *known == version);
            let table = match known {
                Some(known) => Some(known.clone()),
                None => read(sql, &state).await?,
            };
            tables.extend(table.map(|table| (state, table)));
        }
        Ok(Self(tables))
    }
}

async fn read(
    sql: &Connections,
    state: &str,
) -> Result<Option<(i64, Arc<LocalTable>)>, DatabaseError> {
    let read = sqlx::query_as::<_, (i64, Json<LocalTable>)>(
        "select version, rates from local_tax_rates where state = $1",
    );
    let found = within(read.bind(state).fetch_optional(sql)).await?;
    Ok(found.map(|(version, table)| (version, Arc::new(table.0))))
}

pub(crate) async fn list(sql: &Connections) -> Result<Vec<LocalTaxRates>, DatabaseError> {
    let read = sqlx::query(
        "select state, zip_codes, lowest_ppm, highest_ppm, uploaded_at from local_tax_rates order by state",
    );
    let rows = within(read.fetch_all(sql)).await?;
    let all: Result<Vec<_>, sqlx::Error> = rows.iter().map(LocalTaxRates::of).collect();
    Ok(all?)
}

/// `table` is not empty.
pub(crate) async fn replace(
    sql: &Connections,
    state: &str,
    table: &LocalTable,
) -> Result<LocalTaxRates, DatabaseError> {
    within(async {
        let mut sql = sql.acquire().await?;
        let mut transaction = sql.begin().await?;
        let write = sqlx::query(
            "insert into local_tax_rates (state, version, zip_codes, lowest_ppm, highest_ppm, rates)
             select $1::text, nextval('setting_version'), count(*), min((value ->> 'ppm')::integer), max((value ->> 'ppm')::integer), $2::jsonb
             from jsonb_each($2::jsonb)
             on conflict (state) do update set version = excluded.version, uploaded_at = excluded.uploaded_at, zip_codes = excluded.zip_codes,
                 lowest_ppm = excluded.lowest_ppm, highest_ppm = excluded.highest_ppm, rates = excluded.rates
             returning state, version, zip_codes, lowest_ppm, highest_ppm, uploaded_at",
        );
        let write = write.bind(state).bind(Json(table));
        let row = write.fetch_one(&mut *transaction).await?;
        let stored = LocalTaxRates::of(&row)?;
        let version: i64 = row.try_get("version")?;
        let logged = stored.logged();
        audit::record_change(&mut transaction, (KIND, state), None, Some((version, &logged))).await?;
        transaction.commit().await?;
        Ok(stored)
    })
    .await
}

/// Returns whether the state had a table.
pub(crate) async fn delete(sql: &Connections, state: &str) -> Result<bool, DatabaseError> {
    within(async {
        let mut sql = sql.acquire().await?;
        let mut transaction = sql.begin().await?;
        let delete = sqlx::query(
            "delete from local_tax_rates where state = $1
             returning state, version, zip_codes, lowest_ppm, highest_ppm, uploaded_at",
        );
        let Some(row) = delete.bind(state).fetch_optional(&mut *transaction).await? else {
            return Ok(false);
        };
        let version: i64 = row.try_get("version")?;
        let logged = LocalTaxRates::of(&row)?.logged();
        audit::record_change(
            &mut transaction,
            (KIND, state),
            Some((version, &logged)),
            None,
        )
        .await?;
        transaction.commit().await?;
        Ok(true)
    })
    .await
}
