//! The movements of SKUs, in pages.

use std::sync::Arc;

use axum::{
    extract::{Path, State},
    response::{IntoResponse, Response},
};
use inventory_api::{Consistency, LedgerPage, MAX_MOVEMENTS, MovementsRequest, SkuMovement};
use serde::Deserialize;
use storefront_service::{ProblemResponse, StrictJson, StrictQuery};
use storefront_types::{Problem, ProblemType, Sku};
use utoipa::IntoParams;

use super::{
    api::Api,
    convert, error,
    query_routes::{Answer, cursor, invalid, page_limit},
};
use crate::{
    clock,
    ledger::{Balance, LogTime, Movement, Statement, Step},
    storage::limits::MAX_BATCH_BODY_BYTES,
};

/// Movements that one step reads while it holds the lock. Each may decode a reservation.
const MOVEMENTS_PER_STEP: u64 = 512;

/// Attempts at a statement. An attempt fails if the ledger evicts movements that it has already
/// read, which is rare.
const ATTEMPTS: usize = 3;

/// Maximum movements per statement. The opening balance sums up all older
/// ones.
const MAX_LAST: u64 = 100_000;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct LedgerQuery {
    /// Number of the newest movements. At most 100,000, which is the default.
    #[param(maximum = 100_000)]
    last: Option<u64>,
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    cursor: Option<String>,
    #[serde(default)]
    consistency: Consistency,
    /// Refuse a `local` read if the state is older than this.
    max_staleness_ms: Option<u64>,
}

/// The next page begins after version `after`. The last one ends with version `until`.
#[derive(Clone, Copy, Debug)]
struct Cursor {
    after: u64,
    until: u64,
}

impl Cursor {
    fn parse(text: &str) -> Option<Self> {
        let (after, until) = text.split_once('.')?;
        let cursor = Self {
            after: after.parse().ok()?,
            until: until.parse().ok()?,
        };
        (cursor.after < cursor.until).then_some(cursor)
    }
}

/// The movements of a SKU, oldest first. They cover at least the last 48 hours. The opening balance
/// contains everything before.
#[utoipa::path(get, path = inventory_api::paths::LEDGER, params(("sku" = String, Path), LedgerQuery), responses((status = 200, body = LedgerPage)))]
pub(super) async fn ledger(
    State(api): State<Arc<Api>>,
    Path(sku): Path<String>,
    StrictQuery(query): StrictQuery<LedgerQuery>,
) -> Answer {
    let sku = Sku::parse(&sku).map_err(|reason| invalid("sku", &reason.to_string()))?;
    let limit = page_limit(query.limit)?;
    let cursor = cursor(query.cursor.as_deref(), Cursor::parse)?;
    if cursor.is_some() && query.last.is_some() {
        return Err(invalid("last", "must not be used with a cursor"));
    }
    let last = query.last.unwrap_or(MAX_LAST);
    if last > MAX_LAST {
        return Err(invalid("last", "must be at most 100000"));
    }
    let as_of = match query.consistency {
        Consistency::Local => api.as_of(query.max_staleness_ms)?,
        Consistency::Linearizable => {
            let asked = clock::now();
            api.linearize().await?;
            asked
        }
    };
    match cursor {
        Some(cursor) => next_page(&api, sku, cursor, limit, as_of),
        None => first_page(&api, sku, last, limit, as_of).await,
    }
}

/// Up to 1,000 movements after the given versions, by SKU and version. Leaves out unknown SKUs and
/// evicted movements. Linearizable.
#[utoipa::path(post, path = inventory_api::paths::MOVEMENTS, request_body = MovementsRequest, responses((status = 200, body = Vec<SkuMovement>)))]
pub(super) async fn movements(
    State(api): State<Arc<Api>>,
    StrictJson(request): StrictJson<MovementsRequest, MAX_BATCH_BODY_BYTES>,
) -> Answer {
    if request.after.len() > MAX_MOVEMENTS {
        return Err(invalid("after", "give up to 1,000 SKUs"));
    }
    api.linearize().await?;
    let applied = api.node.shared.read();
    let mut found = Vec::new();
    for (sku, after) in &request.after {
        let Some(retained) = applied.inventory.retained_versions(sku) else {
            continue;
        };
        let versions = retained.oldest.max(after.saturating_add(1))..=retained.newest;
        let later = applied.inventory.movements(sku, versions);
        let room = MAX_MOVEMENTS - found.len();
        found.extend(later.take(room).map(|one| SkuMovement {
            sku: sku.clone(),
            movement: movement(&one),
        }));
    }
    drop(applied);
    Ok(error::found(found, &api.node.view()))
}

fn unknown_sku() -> Response {
    ProblemResponse::from(ProblemType::UnknownSku).into_response()
}

async fn first_page(api: &Api, sku: Sku, last: u64, limit: usize, as_of: LogTime) -> Answer {
    for _ in 0..ATTEMPTS {
        let begun = {
            let applied = api.node.shared.read();
            Statement::begin(&applied.inventory, &sku, Some(last))
                .map(|statement| (statement, applied.index()))
        };
        let (mut statement, log_index) = begun.ok_or_else(unknown_sku)?;
        loop {
            let found = {
                let applied = api.node.shared.read();
                match statement.step(&applied.inventory, &sku, MOVEMENTS_PER_STEP) {
                    Step::More => None,
                    Step::Overtaken => break,
                    Step::Complete => {
                        let after = statement.opening.version;
                        let until = statement.closing.version;
                        let movements = applied.inventory.movements(&sku, after + 1..=until);
                        Some((movements.take(limit).collect::<Vec<_>>(), until))
                    }
                }
            };
            if let Some((movements, until)) = found {
                let opening = Some(balance(statement.opening));
                let closing = Some(balance(statement.closing));
                let page = LedgerPage {
                    opening,
                    closing,
                    ..page(sku, &movements, until, log_index, as_of)
                };
                return Ok(error::found(page, &api.node.view()));
            }
            tokio::task::yield_now().await;
        }
    }
    let detail = "the ledger evicts movements faster than this request reads them. Repeat it, or set `last` to a lower number";
    Err(ProblemResponse(Problem::new(ProblemType::Unavailable).detail(detail)).into_response())
}

fn next_page(api: &Api, sku: Sku, cursor: Cursor, limit: usize, as_of: LogTime) -> Answer {
    let Cursor { after, until } = cursor;
    let view = api.node.view();
    let applied = api.node.shared.read();
    let retained = applied
        .inventory
        .retained_versions(&sku)
        .ok_or_else(unknown_sku)?;
    if until > retained.newest {
        return Err(invalid(
            "cursor",
            "must be the `next_cursor` of the previous page",
        ));
    }
    if after + 1 < retained.oldest {
        return Err(invalid(
            "cursor",
            "is too old. Request the first page again",
        ));
    }
    let movements: Vec<_> = applied
        .inventory
        .movements(&sku, after + 1..=until)
        .take(limit)
        .collect();
    Ok(error::found(
        page(sku, &movements, until, applied.index(), as_of),
        &view,
    ))
}

fn page(
    sku: Sku,
    movements: &[Movement],
    until: u64,
    log_index: u64,
    as_of: LogTime,
) -> LedgerPage {
    let last = movements.last().filter(|last| last.version < until);
    let next_cursor = last.map(|last| format!("{}.{until}", last.version));
    let items = movements.iter().map(movement).collect();
    LedgerPage {
        sku,
        opening: None,
        items,
        closing: None,
        next_cursor,
        log_index,
        as_of: clock::date(as_of),
    }
}

fn balance(of: Balance) -> inventory_api::Balance {
    let locations = of.levels.iter();
    let locations = locations.map(|(location, of)| convert::level(location, *of));
    inventory_api::Balance {
        version: of.version,
        locations: locations.collect(),
    }
}

pub(super) fn movement(of: &Movement) -> inventory_api::Movement {
    inventory_api::Movement {
        version: of.version,
        at: clock::date(of.at),
        kind: of.kind,
        id: of.id,
        changes: of.changes.clone(),
        short: of.short,
        in_advance: of.backorder_limit,
    }
}
