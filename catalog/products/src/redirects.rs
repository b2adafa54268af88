//! The redirect table. The search index has a copy, from which catalogs answer the edges.

mod urls;

use std::collections::HashMap;

use catalog_api::{MAX_REDIRECT_HOPS, Redirect};
use sqlx::PgConnection;
pub use urls::{MAX_URL_BYTES, source, sources, target};
use uuid::Uuid;

use crate::store;

/// The kind of redirects in the audit log.
pub const REDIRECT: &str = "redirect";

/// Two URLs in the forms of [`source`] and [`target`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewRedirect {
    pub source: String,
    pub target: String,
}

/// What happens to a redirect with the same source and another target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Existing {
    Keep,
    Replace,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    Created(Redirect),
    Changed(Redirect),
    /// The one that the table had, and still has.
    Kept(Redirect),
    /// It would lead back to its source, or through too many others.
    Loop,
}

/// Redirects by their sources.
type Known = HashMap<String, Redirect>;

fn redirect((id, source, target): (Uuid, String, String)) -> Redirect {
    Redirect::new(id, source, target)
}

/// Two writers could each add one half of a loop. Readers do not wait for this lock.
pub async fn lock(sql: &mut PgConnection) -> Result<(), sqlx::Error> {
    let lock = sqlx::query("lock table redirect in share row exclusive mode");
    lock.execute(sql).await.map(drop)
}

/// The stored redirects with these sources, and those to which any target leads.
async fn reachable(sql: &mut PgConnection, new: &[NewRedirect]) -> Result<Known, sqlx::Error> {
    let mut known = Known::new();
    let urls = |one: &NewRedirect| [vec![one.source.clone()], sources(&one.target)].concat();
    let mut wanted: Vec<String> = new.iter().flat_map(urls).collect();
    for _ in 0..MAX_REDIRECT_HOPS {
        if wanted.is_empty() {
            break;
        }
        let find = "select id, source, target from redirect where source = any($1)";
        let found: Vec<(Uuid, String, String)> = sqlx::query_as(find)
            .bind(std::mem::take(&mut wanted))
            .fetch_all(&mut *sql)
            .await?;
        for found in found.into_iter().map(redirect) {
            wanted.extend(sources(&found.to));
            known.insert(found.from.clone(), found);
        }
        wanted.retain(|source| !known.contains_key(source));
    }
    Ok(known)
}

fn is_endless(new: &NewRedirect, known: &Known) -> bool {
    let mut target = &new.target;
    for _ in 0..MAX_REDIRECT_HOPS {
        let mut sources = sources(target).into_iter();
        match sources.find(|source| *source == new.source || known.contains_key(source)) {
            None => return false,
            Some(source) if source == new.source => return true,
            Some(source) => target = &known[&source].to,
        }
    }
    true
}

/// Returns what [`save`] would do with each redirect.
pub async fn plan(
    sql: &mut PgConnection,
    new: &[NewRedirect],
    existing: Existing,
) -> Result<Vec<Outcome>, sqlx::Error> {
    let mut known = reachable(sql, new).await?;
    let decide = |new: &NewRedirect| {
        let id = match known.get(&new.source) {
            Some(stored) if existing == Existing::Keep || stored.to == new.target => {
                return Outcome::Kept(stored.clone());
            }
            stored => stored.map(|stored| stored.id),
        };
        if is_endless(new, &known) {
            return Outcome::Loop;
        }
        let saved = Redirect::new(
            id.unwrap_or_else(Uuid::now_v7),
            new.source.clone(),
            new.target.clone(),
        );
        known.insert(new.source.clone(), saved.clone());
        match id {
            Some(_) => Outcome::Changed(saved),
            None => Outcome::Created(saved),
        }
    };
    Ok(new.iter().map(decide).collect())
}

/// Stores redirects with different sources, and returns the outcome of each. Call it in a transaction.
pub async fn save(
    sql: &mut PgConnection,
    new: &[NewRedirect],
    existing: Existing,
) -> Result<Vec<Outcome>, sqlx::Error> {
    lock(sql).await?;
    let outcomes = plan(sql, new, existing).await?;
    let mut ids = Vec::new();
    let mut sources = Vec::new();
    let mut targets = Vec::new();
    for outcome in &outcomes {
        if let Outcome::Created(saved) | Outcome::Changed(saved) = outcome {
            ids.push(saved.id);
            sources.push(saved.from.as_str());
            targets.push(saved.to.as_str());
        }
    }
    let upsert = "insert into redirect (id, source, target) select * from unnest($1::uuid[], $2::text[], $3::text[])
         on conflict (id) do update set target = excluded.target";
    let upsert = sqlx::query(upsert).bind(&ids).bind(sources).bind(targets);
    upsert.execute(&mut *sql).await?;
    store::publish(sql, &ids).await?;
    Ok(outcomes)
}

/// Returns the deleted redirect. Call it in a transaction.
pub async fn delete(sql: &mut PgConnection, id: Uuid) -> Result<Option<Redirect>, sqlx::Error> {
    let delete = "delete from redirect where id = $1 returning id, source, target";
    let delete = sqlx::query_as(delete).bind(id);
    let deleted = delete.fetch_optional(&mut *sql).await?.map(redirect);
    if deleted.is_some() {
        store::publish(sql, &[id]).await?;
    }
    Ok(deleted)
}

pub async fn by_ids(sql: &mut PgConnection, ids: &[Uuid]) -> Result<Vec<Redirect>, sqlx::Error> {
    let find = "select id, source, target from redirect where id = any($1)";
    let found = sqlx::query_as(find).bind(ids).fetch_all(sql).await?;
    Ok(found.into_iter().map(redirect).collect())
}

/// Redirects with `part` in one of their URLs, the newest first.
pub async fn list(
    sql: &mut PgConnection,
    part: &str,
    before: Option<Uuid>,
    limit: i64,
) -> Result<Vec<Redirect>, sqlx::Error> {
    let find = "select id, source, target from redirect
         where id < $1 and (strpos(source, $2) > 0 or strpos(lower(target), $2) > 0) order by id desc limit $3";
    let find = sqlx::query_as(find)
        .bind(before.unwrap_or(Uuid::max()))
        .bind(source(part).unwrap_or_else(|_| part.to_lowercase()))
        .bind(limit);
    let found = find.fetch_all(sql).await?;
    Ok(found.into_iter().map(redirect).collect())
}
