//! A setting that a shop has once: a JSON object with a version, whose changes go to the audit log.

use std::marker::PhantomData;

use http::HeaderMap;
use orders_db::{Connections, DatabaseError, within};
use orders_http::database_failed;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::json;
use sqlx::{Connection, PgConnection, Row, types::Json};
use storefront_service::{
    ProblemResponse,
    audit::{self, VersionConflict},
    expected_version,
};

/// Where a setting is stored.
pub(crate) struct Setting<T> {
    kind: &'static str,
    select: &'static str,
    update: &'static str,
    value: PhantomData<fn() -> T>,
}

/// A setting that has no row has its default, and version 0.
#[derive(Default)]
pub(crate) struct Versioned<T> {
    pub(crate) value: T,
    pub(crate) version: i64,
}

impl<T> Setting<T>
where
    T: Default + Serialize + DeserializeOwned + Send + Sync + Unpin + 'static,
{
    /// `kind` names the setting in the audit log. `select` returns the columns `value` and `version`.
    /// `update` stores the JSON `$2` if the version is still `$1`, and then returns the new version.
    pub(crate) const fn new(
        kind: &'static str,
        select: &'static str,
        update: &'static str,
    ) -> Self {
        Self {
            kind,
            select,
            update,
            value: PhantomData,
        }
    }

    /// The kind and the id of the setting in the audit log.
    pub(crate) const fn object(&self) -> (&'static str, &'static str) {
        (self.kind, "shop")
    }

    pub(crate) async fn read(&self, sql: &Connections) -> Result<Versioned<T>, DatabaseError> {
        // Dynamic SQL: each setting has its own statement, which the tests of its routes run.
        let Some(row) = within(sqlx::query(self.select).fetch_optional(sql)).await? else {
            return Ok(Versioned::default());
        };
        let value: Option<Json<T>> = row.try_get("value")?;
        let version: Option<i64> = row.try_get("version")?;
        Ok(Versioned {
            value: value.map(|Json(value)| value).unwrap_or_default(),
            version: version.unwrap_or(0),
        })
    }

    /// Like [`Self::save`], in the caller's transaction.
    pub(crate) async fn write(
        &self,
        sql: &mut PgConnection,
        seen: i64,
        before: &T,
        after: &T,
    ) -> Result<Option<i64>, sqlx::Error> {
        let old = json!(before);
        let new = json!(after);
        // Dynamic SQL: each setting has its own statement, which the tests of its routes run.
        let update = sqlx::query_scalar(self.update).bind(seen).bind(&new);
        let version: Option<i64> = update.fetch_optional(&mut *sql).await?;
        if let Some(version) = version {
            let from = Some((seen, &old));
            audit::record_change(sql, self.object(), from, Some((version, &new))).await?;
        }
        Ok(version)
    }

    /// Returns the new version, or `None` if the setting no longer has the version of `before`.
    pub(crate) async fn save(
        &self,
        sql: &Connections,
        before: &Versioned<T>,
        after: &T,
    ) -> Result<Option<i64>, DatabaseError> {
        within(async {
            let mut sql = sql.acquire().await?;
            let mut transaction = sql.begin().await?;
            let written = self.write(&mut transaction, before.version, &before.value, after);
            let version = written.await?;
            transaction.commit().await?;
            Ok(version)
        })
        .await
    }

    /// Explains why the setting no longer has the version `seen`.
    pub(crate) async fn conflict(
        &self,
        sql: &Connections,
        seen: i64,
    ) -> Result<VersionConflict, DatabaseError> {
        let current = self.read(sql).await?.version;
        within(async {
            let mut sql = sql.acquire().await?;
            audit::version_conflict(&mut sql, self.object(), seen, current).await
        })
        .await
    }

    /// Serves a request with `If-Match`. `changed` makes the new value from the stored one.
    pub(crate) async fn change(
        &self,
        sql: &Connections,
        headers: &HeaderMap,
        changed: impl FnOnce(&T) -> Result<T, ProblemResponse> + Send,
    ) -> axum::response::Result<Versioned<T>> {
        let seen = expected_version(headers)?;
        let before = self.read(sql).await.map_err(database_failed)?;
        if before.version == seen {
            let value = changed(&before.value)?;
            let saved = self.save(sql, &before, &value).await;
            if let Some(version) = saved.map_err(database_failed)? {
                return Ok(Versioned { value, version });
            }
        }
        let conflict = self.conflict(sql, seen).await;
        Err(conflict.map_err(database_failed)?.into())
    }
}
