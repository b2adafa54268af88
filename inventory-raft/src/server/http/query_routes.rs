//! Routes for reads. Most are linearizable. A local read returns the state of this node, which may
//! be old.

use std::{borrow::Cow, sync::Arc, time::Duration};

use axum::{
    extract::{Path, State},
    response::{IntoResponse, Response},
};
use inventory_api::{
    Consistency, MAX_WITHOUT_MEMOS, Reservation, ReservationState, Stock, StockPage,
};
use serde::Deserialize;
use storefront_service::{ProblemResponse, StrictQuery};
use storefront_types::{
    DEFAULT_PAGE_LIMIT, MAX_PAGE_LIMIT, Page, Problem, ProblemType, ReservationId, Sku,
};
use utoipa::IntoParams;

use super::{api::Api, command_routes::ReservationPath, convert, error};
use crate::{
    clock,
    ledger::{ConfirmedCursor, LogTime},
};

pub(super) type Answer = Result<Response, Response>;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct StockQuery {
    #[serde(default)]
    consistency: Consistency,
    /// Refuse a `local` read if the state is older than this.
    max_staleness_ms: Option<u64>,
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct StockPageQuery {
    #[param(minimum = 1, maximum = 200)]
    limit: Option<u32>,
    cursor: Option<String>,
    /// The default is `local`.
    consistency: Option<Consistency>,
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct ReservationsQuery {
    state: Option<ReservationState>,
    /// Without memos, `limit` may be up to 2,000. The default is `true`.
    memos: Option<bool>,
    /// For `state=confirmed`: only reservations that were confirmed at least this long ago.
    older_than_ms: Option<u64>,
    #[param(minimum = 1, maximum = 2_000)]
    limit: Option<u32>,
    cursor: Option<String>,
}

pub(super) fn invalid(name: &str, reason: &str) -> Response {
    let problem = Problem::new(ProblemType::InvalidRequest).detail(format!("{name}: {reason}"));
    ProblemResponse(problem.invalid_param(name, reason)).into_response()
}

pub(super) fn page_limit(limit: Option<u32>) -> Result<usize, Response> {
    match limit.unwrap_or(DEFAULT_PAGE_LIMIT) {
        limit @ 1..=MAX_PAGE_LIMIT => Ok(limit as usize),
        _ => Err(invalid("limit", "must be between 1 and 200")),
    }
}

/// Parses the cursor of the previous page.
pub(super) fn cursor<T>(
    text: Option<&str>,
    parse: impl FnOnce(&str) -> Option<T>,
) -> Result<Option<T>, Response> {
    text.map(|text| {
        parse(text)
            .ok_or_else(|| invalid("cursor", "must be the `next_cursor` of the previous page"))
    })
    .transpose()
}

/// The stock of one SKU.
#[utoipa::path(get, path = inventory_api::paths::STOCK, params(("sku" = String, Path), StockQuery), responses((status = 200, body = Stock)))]
pub(super) async fn stock(
    State(api): State<Arc<Api>>,
    Path(sku): Path<String>,
    StrictQuery(query): StrictQuery<StockQuery>,
) -> Answer {
    let sku = Sku::parse(&sku).map_err(|reason| invalid("sku", &reason.to_string()))?;
    match query.consistency {
        Consistency::Linearizable => linearizable_stock(&api, &sku).await,
        Consistency::Local => applied_stock(&api, &sku, api.as_of(query.max_staleness_ms)?),
    }
}

/// Contains every change that completed before this call.
pub(super) async fn linearizable_stock(api: &Api, sku: &Sku) -> Answer {
    let asked = clock::now();
    api.linearize().await?;
    applied_stock(api, sku, asked)
}

fn applied_stock(api: &Api, sku: &Sku, as_of: LogTime) -> Answer {
    let view = api.node.view();
    let applied = api.node.shared.read();
    let found = applied
        .inventory
        .stock(sku)
        .map(|stock| convert::stock(sku, stock, applied.index(), clock::date(as_of)));
    drop(applied);
    let found =
        found.ok_or_else(|| ProblemResponse::from(ProblemType::UnknownSku).into_response())?;
    Ok(error::found(found, &view))
}

/// The stock of many SKUs, in the order of their names.
#[utoipa::path(get, path = inventory_api::paths::STOCK_LIST, params(StockPageQuery), responses((status = 200, body = StockPage)))]
pub(super) async fn stock_page(
    State(api): State<Arc<Api>>,
    StrictQuery(query): StrictQuery<StockPageQuery>,
) -> Answer {
    let limit = page_limit(query.limit)?;
    let after = cursor(query.cursor.as_deref(), |text| Sku::parse(text).ok())?;
    let as_of = match query.consistency.unwrap_or(Consistency::Local) {
        Consistency::Local => api.node.as_of(),
        Consistency::Linearizable => {
            let asked = clock::now();
            api.linearize().await?;
            asked
        }
    };
    let view = api.node.view();
    let as_of = clock::date(as_of);
    let applied = api.node.shared.read();
    let found = applied.inventory.stock_page(after.as_ref(), limit + 1);
    let items: Vec<Stock> = found
        .iter()
        .take(limit)
        .map(|(sku, stock)| convert::stock(sku, stock, applied.index(), as_of))
        .collect();
    let next_cursor = items
        .last()
        .filter(|_| found.len() > limit)
        .map(|last| last.sku.to_string());
    Ok(error::found(
        StockPage {
            items,
            next_cursor,
            changes_token: applied.index().to_string(),
        },
        &view,
    ))
}

/// One reservation with its history. Linearizable.
#[utoipa::path(get, path = inventory_api::paths::RESERVATION, params(("id" = ReservationId, Path)), responses((status = 200, body = Reservation)))]
pub(super) async fn reservation(State(api): State<Arc<Api>>, id: ReservationPath) -> Answer {
    api.linearize().await?;
    let view = api.node.view();
    let applied = api.node.shared.read();
    let found = applied
        .inventory
        .read_reservation(id.0)
        .map(|found| convert::reservation(id.0, &found, true));
    let found =
        found.ok_or_else(|| ProblemResponse::from(ProblemType::NotFound).into_response())?;
    Ok(error::found(found, &view))
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct LookupQuery {
    /// Up to 50 ids, separated by commas.
    #[param(
        pattern = "^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}(,[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}){0,49}$"
    )]
    ids: String,
    #[serde(default)]
    consistency: Consistency,
    /// Refuse a `local` read if the state is older than this.
    max_staleness_ms: Option<u64>,
}

/// They fit into a query of 2,048 bytes, also with encoded commas.
const MAX_LOOKUP_IDS: usize = 50;

/// The known ones of several reservations, in the order of `ids`. Linearizable by default.
#[utoipa::path(get, path = inventory_api::paths::RESERVATION_LOOKUP, params(LookupQuery), responses((status = 200, body = Vec<Reservation>)))]
pub(super) async fn look_up_reservations(
    State(api): State<Arc<Api>>,
    StrictQuery(query): StrictQuery<LookupQuery>,
) -> Answer {
    let ids: Option<Vec<ReservationId>> = query.ids.split(',').map(|id| id.parse().ok()).collect();
    let ids = ids.filter(|ids| ids.len() <= MAX_LOOKUP_IDS);
    let ids = ids.ok_or_else(|| invalid("ids", "give up to 50 ids, separated by commas"))?;
    match query.consistency {
        Consistency::Linearizable => api.linearize().await?,
        Consistency::Local => _ = api.as_of(query.max_staleness_ms)?,
    }
    let view = api.node.view();
    let applied = api.node.shared.read();
    let find = |id| {
        Some(convert::reservation(
            id,
            &*applied.inventory.read_reservation(id)?,
            true,
        ))
    };
    let found: Vec<Reservation> = ids.into_iter().filter_map(find).collect();
    Ok(error::found(found, &view))
}

/// Lists reservations by id, or oldest first with `state=confirmed`. Linearizable. A page can be
/// short or empty even if `next_cursor` leads to another page.
#[utoipa::path(get, path = inventory_api::paths::RESERVATIONS, params(ReservationsQuery), responses((status = 200, body = Page<Reservation>)))]
pub(super) async fn reservations(
    State(api): State<Arc<Api>>,
    StrictQuery(query): StrictQuery<ReservationsQuery>,
) -> Answer {
    let has_memos = query.memos.unwrap_or(true);
    let limit = match query.limit {
        Some(limit @ 1..=MAX_WITHOUT_MEMOS) if !has_memos => limit as usize,
        limit => page_limit(limit)?,
    };
    api.linearize().await?;
    let view = api.node.view();
    let applied = api.node.shared.read();
    let (found, next_cursor): (Vec<_>, _) = if query.state == Some(ReservationState::Confirmed) {
        let after = cursor(query.cursor.as_deref(), confirmed_cursor)?;
        // The clock that has stamped the sales also measures their age.
        let older_than = Duration::from_millis(query.older_than_ms.unwrap_or_default());
        let before = api.node.log_time().minus(older_than);
        let found = applied.inventory.confirmed(before, after, limit + 1);
        let last = found
            .get(limit - 1)
            .filter(|_| found.len() > limit)
            .map(|((at, id), _)| format!("{}.{id}", at.0));
        (
            found
                .into_iter()
                .take(limit)
                .map(|((_, id), found)| (id, Cow::Borrowed(found)))
                .collect(),
            last,
        )
    } else {
        if query.older_than_ms.is_some() {
            return Err(invalid("older_than_ms", "needs state=confirmed"));
        }
        let after = cursor(query.cursor.as_deref(), |text| {
            text.parse::<ReservationId>().ok()
        })?;
        let (found, next) = applied
            .inventory
            .read_reservations(query.state, after, limit);
        (found, next.map(|id| id.to_string()))
    };
    let items = found
        .into_iter()
        .map(|(id, found)| convert::reservation(id, &found, has_memos))
        .collect();
    drop(applied);
    Ok(error::found(Page { items, next_cursor }, &view))
}

pub(super) fn confirmed_cursor(text: &str) -> Option<ConfirmedCursor> {
    let (at, id) = text.split_once('.')?;
    Some((LogTime(at.parse().ok()?), id.parse().ok()?))
}
