//! The dashboard's overview: open tasks, and the state of the regions.

use std::{sync::Arc, time::Instant};

use axum::extract::State;
use futures_util::future::join_all;
use http::StatusCode;
use inventory_api::NodeState;
use orders_api::{RegionStatus, Status, Tasks, paths::admin};
use orders_http::{Answer, calling_seller, database_failed};
use storefront_service::{background_context, private};
use storefront_types::{CallContext, INVENTORY_TEST_PREFIX, MAX_PAGE_LIMIT};

use crate::app::App;

/// A younger order is on its usual way to PostgreSQL, which can cross an ocean several times.
const RECORDED_AFTER_MS: u64 = 2_000;

/// Pages of unrecorded sales that are searched for orders. Each costs a round trip to the leader.
const MAX_PAGES: usize = 5;

/// Counts up to one page of orders that wait for PostgreSQL. A drill's load also sells directly at the
/// inventory; those sales are no orders, and are never recorded. `None` if the inventory does not
/// answer, or such sales fill all pages.
async fn orders_to_record(app: &App, context: &CallContext) -> Option<u64> {
    let limit = u64::from(MAX_PAGE_LIMIT);
    let mut count = 0;
    let mut cursor = None;
    for _ in 0..MAX_PAGES {
        let page = app
            .inventory
            .unacknowledged(
                context,
                RECORDED_AFTER_MS,
                MAX_PAGE_LIMIT,
                cursor.as_deref(),
            )
            .await
            .ok()?;
        let first_lines = page.items.iter().filter_map(|sale| sale.lines.first());
        count += first_lines
            .filter(|line| !line.sku.as_str().starts_with(INVENTORY_TEST_PREFIX))
            .count() as u64;
        cursor = page.next_cursor;
        if cursor.is_none() || count >= limit {
            return Some(count.min(limit));
        }
    }
    (count > 0).then_some(count)
}

/// Shows the inventory's leader and regions, and the work that waits for PostgreSQL or another
/// service.
#[utoipa::path(get, path = admin::STATUS, extensions(("x-permission" = json!("any"))), responses((status = 200, body = Status)))]
pub(crate) async fn status(State(app): State<Arc<App>>) -> Answer {
    let context = background_context();
    let members = app
        .inventory
        .cluster(&context)
        .await
        .map(|view| view.members)
        .unwrap_or_default();
    let look = || {
        join_all(members.iter().map(async |member| {
            let began = Instant::now();
            Some((
                app.inventory.view_of(&context, &member.address).await?,
                began.elapsed(),
            ))
        }))
    };
    // During an outage, each of them can take seconds.
    let (first, orders_to_record, backlog) = tokio::join!(
        look(),
        orders_to_record(&app, &context),
        app.states.backlog()
    );
    let newest = first
        .iter()
        .flatten()
        .map(|(view, _)| view.applied_index)
        .max()
        .unwrap_or_default();
    // The first look may have to open connections, so the second one measures the round trips.
    let looks = look().await;
    let views = || looks.iter().flatten().map(|(view, _)| view);
    // A leader that lost its connections may not know its successor, who has a higher term.
    let leader = views()
        .filter(|view| view.state == NodeState::Leader)
        .max_by_key(|view| view.term);
    let regions = members
        .iter()
        .zip(&looks)
        .map(|(member, look)| RegionStatus {
            region: member.region.clone(),
            is_leader: leader.is_some_and(|leader| leader.node_id == member.id),
            entries_behind: look
                .as_ref()
                .map(|(view, _)| newest.saturating_sub(view.applied_index)),
            round_trip_ms: look
                .as_ref()
                .and_then(|(_, took)| u64::try_from(took.as_millis()).ok()),
        });
    let status = Status {
        regions: regions.collect(),
        term: leader.map(|leader| leader.term),
        orders_to_record,
        backlog: backlog.ok(),
    };
    Ok(private(StatusCode::OK, &status))
}

/// Counts the orders, payments and returns that wait for staff.
#[utoipa::path(get, path = admin::TASKS, extensions(("x-permission" = json!("orders")), ("x-seller" = json!(true))), responses((status = 200, body = Tasks)))]
pub(crate) async fn tasks(State(app): State<Arc<App>>) -> Answer {
    let tasks = match calling_seller() {
        Some(seller) => app.states.tasks_of(&seller).await,
        None => app.states.tasks().await,
    };
    let tasks = Tasks {
        lacks_provider: !app.settlement.payments.are_taken(),
        ..tasks.map_err(database_failed)?
    };
    Ok(private(StatusCode::OK, &tasks))
}
