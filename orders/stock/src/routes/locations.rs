//! Staff close a location.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use axum::extract::{Path, State};
use http::StatusCode;
use inventory_api::{Consistency, Stock};
use orders_api::messages;
use orders_db::within;
use orders_http::{Answer, database_failed, failed, inventory_refused};
use serde::Serialize;
use serde_json::json;
use storefront_service::{ProblemResponse, audit::record_change, background_context, private};
use storefront_types::{LocationId, MAX_PAGE_LIMIT, Problem, ProblemType, Sku};
use utoipa::ToSchema;

use crate::app::App;

/// The inventory lists stock only by SKU, so a large shop cannot be searched within a request. Closing
/// only hides a location, and the job that copies the stock's history opens one that has units.
const SEARCH_TIME: Duration = Duration::from_secs(3);

#[derive(Debug, Serialize, ToSchema)]
pub(super) struct ClosedLocation {
    location: LocationId,
    /// Always `close`, as in the audit log.
    kind: &'static str,
    is_verified: bool,
}

enum Search {
    Empty,
    Found { sku: String },
    TimedOut,
}

impl App {
    /// Looks for a SKU that has units, reservations, orders or deliveries at the location.
    async fn first_sku_at(&self, location: &LocationId) -> Result<Search, ProblemResponse> {
        let expected = sqlx::query_scalar(
            "select sku from incoming_delivery where location = $1 and state = 'expected' limit 1",
        );
        let expected = within(expected.bind(location.as_str()).fetch_optional(&self.sql)).await;
        if let Some(sku) = expected.map_err(database_failed)? {
            return Ok(Search::Found { sku });
        }
        let context = background_context();
        let mut cursor = None;
        let began = Instant::now();
        while began.elapsed() < SEARCH_TIME {
            let page = self.inventory.stock_page_of(
                &context,
                MAX_PAGE_LIMIT,
                cursor.as_deref(),
                Consistency::Linearizable,
            );
            let page = page.await.map_err(inventory_refused)?;
            let is_here = |stock: &Stock| stock.locations.iter().any(|at| at.location == *location);
            let skus: Vec<Sku> = page
                .items
                .into_iter()
                .filter(is_here)
                .map(|stock| stock.sku)
                .collect();
            if !skus.is_empty() {
                let shelves = self.shelves().read(&skus).await;
                let shelves =
                    shelves.map_err(|error| failed(&error, messages::shelf_not_settled()))?;
                if let Some(used) = skus
                    .iter()
                    .find(|sku| !shelves.by_sku[*sku].is_empty_at(location))
                {
                    return Ok(Search::Found {
                        sku: used.to_string(),
                    });
                }
            }
            cursor = page.next_cursor;
            if cursor.is_none() {
                return Ok(Search::Empty);
            }
        }
        Ok(Search::TimedOut)
    }
}

/// Closes an empty location, so that lists and forms leave it out. It opens again when it gets units.
/// Safe to repeat. `is_verified` is `false` if three seconds were not enough to look at every SKU; the
/// location then opens again if the shop finds units there.
#[utoipa::path(delete, path = "/admin/v1/locations/{name}", params(("name" = LocationId, Path)), extensions(("x-permission" = json!("stock"))),
    responses((status = 200, body = ClosedLocation), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(super) async fn close_location(
    State(app): State<Arc<App>>,
    Path(name): Path<String>,
) -> Answer {
    let location: LocationId = name.parse().map_err(|_| ProblemType::NotFound)?;
    let search = app.first_sku_at(&location).await?;
    if let Search::Found { sku } = &search {
        let detail = messages::location_not_empty(&location, sku);
        return Err(Problem::new(ProblemType::InsufficientStock)
            .detail(detail)
            .into());
    }
    let is_verified = matches!(search, Search::Empty);
    let answer = ClosedLocation {
        location: location.clone(),
        kind: "close",
        is_verified,
    };
    let closed = within(async {
        let mut sql = app.sql.acquire().await?;
        let close = sqlx::query("update stock_location set is_closed = true where name = $1");
        let is_known = close
            .bind(location.as_str())
            .execute(&mut *sql)
            .await?
            .rows_affected()
            > 0;
        if is_known {
            record_change(
                &mut sql,
                ("stock", location.as_str()),
                None,
                Some((0, &json!(answer))),
            )
            .await?;
        }
        Ok(is_known)
    });
    match closed.await.map_err(database_failed)? {
        true => Ok(private(StatusCode::OK, &answer)),
        false => Err(ProblemType::NotFound.into()),
    }
}
