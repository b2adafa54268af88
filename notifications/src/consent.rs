//! Consents that `accounts` passes to the newsletter's list. The owner of an address always overrules
//! an import.

use std::sync::Arc;

use axum::{Json, extract::State};
use http::StatusCode;
use notifications_api::{ConsentChange, ConsentSource, MAX_CONSENTS, Recipient, messages, paths};
use serde::Deserialize;
use storefront_service::{ProblemResponse, StrictJson, database::Pool, invalid, invalid_field};
use utoipa::ToSchema;

use crate::{
    recipient::Target,
    state::{Api, database_error},
};

/// A later one overrules those before it.
const SOURCES: [ConsentSource; 3] = [
    ConsentSource::Legacy,
    ConsentSource::Import,
    ConsentSource::Account,
];

/// The newest change of each address. `$4` is the source.
const CHANGES: &str = "select distinct on (address) address, language, at, $4::text as source
     from unnest($1::text[], $2::text[], $3::timestamptz[]) as change (address, language, at) order by address, at desc";

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ConsentChanges {
    items: Vec<ConsentChange>,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct EmailAddresses {
    items: Vec<String>,
}

/// `None` for an address that can get no e-mail, and so is never in the list.
fn listed_form(address: &str) -> Option<String> {
    let to = Target::parse(&Recipient::Email(address.to_owned())).ok()?;
    Some(to.as_str().to_owned())
}

async fn apply(
    sql: &Pool,
    source: ConsentSource,
    is_given: bool,
    all: &[ConsentChange],
) -> Result<(), sqlx::Error> {
    let mut addresses = Vec::new();
    let mut languages = Vec::new();
    let mut times = Vec::new();
    for change in all {
        if (change.source, change.is_given) == (source, is_given)
            && let Some(address) = listed_form(&change.address)
        {
            addresses.push(address);
            languages.push(change.language.as_str());
            times.push(change.at);
        }
    }
    if addresses.is_empty() {
        return Ok(());
    }
    let statement = if is_given {
        // No e-mail has asked, so the limits for e-mails start from the epoch.
        format!(
            "insert into newsletter as before (address, language, asked_at, confirmed_at, source)
             select address, language, 'epoch', at, source from ({CHANGES}) change
             where not exists (select from newsletter_opt_out opt_out
                               where hash = address_hash(address) and (source <> 'account' or opt_out.at >= change.at))
             on conflict (address) do update
             set language = excluded.language, confirmed_at = excluded.confirmed_at, source = excluded.source, ended_at = null, client = null
             where case when excluded.source = 'account' then coalesce(before.ended_at < excluded.confirmed_at, true)
                        else before.confirmed_at is null and before.ended_at is null end"
        )
    } else if source == ConsentSource::Account {
        format!(
            "with change as ({CHANGES}),
                  ended as (update newsletter set ended_at = at from change
                            where newsletter.address = change.address and ended_at is null
                                and (confirmed_at is null or confirmed_at < at or newsletter.source in ('import', 'legacy')))
             select note_opt_out(address, at) from change"
        )
    } else {
        // The merchant corrects a file. That is no unsubscribe, so the next file may say yes again.
        format!(
            "update newsletter set confirmed_at = null, source = null from ({CHANGES}) change
             where newsletter.address = change.address and ended_at is null and newsletter.source in ('import', 'legacy')"
        )
    };
    sqlx::query(sqlx::AssertSqlSafe(statement))
        .bind(addresses)
        .bind(languages)
        .bind(times)
        .bind(source.as_str())
        .execute(sql)
        .await
        .map(drop)
}

fn bounded<T>(items: &[T]) -> Result<(), ProblemResponse> {
    match items.len() <= MAX_CONSENTS {
        true => Ok(()),
        false => Err(invalid_field("items", messages::out_of_range(MAX_CONSENTS))),
    }
}

/// Gives and withdraws up to 100 consents. Safe to repeat.
///
/// An import never subscribes an address that has unsubscribed or was erased, and withdraws only a
/// consent from an import.
#[utoipa::path(post, path = paths::CONSENTS, request_body = ConsentChanges, responses((status = 204)))]
pub(crate) async fn change_consents(
    State(api): State<Arc<Api>>,
    StrictJson(ConsentChanges { items: changes }): StrictJson<ConsentChanges>,
) -> Result<StatusCode, ProblemResponse> {
    bounded(&changes)?;
    if changes.iter().any(|one| !SOURCES.contains(&one.source)) {
        return Err(invalid("source", "use account, import or legacy"));
    }
    for source in SOURCES {
        for is_given in [true, false] {
            let applied = apply(&api.queue.sql, source, is_given, &changes).await;
            applied.map_err(database_error)?;
        }
    }
    Ok(StatusCode::NO_CONTENT)
}

/// Returns those of up to 100 e-mail addresses that get the newsletter.
#[utoipa::path(post, path = paths::SUBSCRIBED, request_body = EmailAddresses, responses((status = 200, body = Vec<String>)))]
pub(crate) async fn subscribed(
    State(api): State<Arc<Api>>,
    StrictJson(asked): StrictJson<EmailAddresses>,
) -> Result<Json<Vec<String>>, ProblemResponse> {
    let mut addresses = asked.items;
    bounded(&addresses)?;
    let listed = Vec::from_iter(addresses.iter().filter_map(|one| listed_form(one)));
    let read = sqlx::query_scalar::<_, String>(
        "select address from newsletter where address = any($1) and confirmed_at is not null and ended_at is null",
    );
    let found = read.bind(listed).fetch_all(&api.queue.sql).await;
    let found = found.map_err(database_error)?;
    addresses.retain(|one| listed_form(one).is_some_and(|listed| found.contains(&listed)));
    Ok(Json(addresses))
}
