//! What other services read after a sale. It gives way to checkouts.

use std::{collections::HashSet, sync::Arc, time::Duration};

use axum::extract::{Path, State};
use http::StatusCode;
use orders_api::{MAX_ORDERS_TO_TELL, OrdersToTell, OrdersToTellRequest};
use storefront_service::{StrictJson, events::MissedRequest, invalid, private};
use storefront_types::OrderId;
use tokio::time::Instant;
use uuid::Uuid;

use crate::{
    database::{after_sale, give_way, within},
    outbox,
    state::{Answer, Shop, database_unavailable},
};

/// After this time, a response contains the orders that were read so far. Callers wait for 3 s.
const READING: Duration = Duration::from_secs(2);

/// An order with its history for `notifications`, which has no staff token.
pub(super) async fn order(State(shop): State<Arc<Shop>>, Path(id): Path<String>) -> Answer {
    give_way().await;
    let order = after_sale(shop.order_to_tell(&id)).await?;
    Ok(private(StatusCode::OK, &order))
}

/// The orders of a batch of messages.
pub(super) async fn orders(
    State(shop): State<Arc<Shop>>,
    StrictJson(request): StrictJson<OrdersToTellRequest>,
) -> Answer {
    if request.ids.len() + request.if_with_browsers.len() > MAX_ORDERS_TO_TELL {
        let reason = format!("send at most {MAX_ORDERS_TO_TELL} ids");
        return Err(invalid("ids", &reason));
    }
    let until = Instant::now() + READING;
    give_way().await;
    after_sale(read_orders(&shop, request, until)).await
}

async fn read_orders(shop: &Shop, request: OrdersToTellRequest, until: Instant) -> Answer {
    let asked: Vec<Uuid> = request
        .if_with_browsers
        .iter()
        .map(|id| id.uuid())
        .collect();
    let found = sqlx::query_scalar::<_, Uuid>(
        "select distinct order_id from order_browser where order_id = any($1)",
    );
    let found = within(found.bind(asked).fetch_all(&shop.desk.sql)).await;
    let found = found.map_err(database_unavailable)?;
    let (with_browsers, without_browsers): (Vec<OrderId>, Vec<OrderId>) = request
        .if_with_browsers
        .into_iter()
        .partition(|id| found.contains(&id.uuid()));
    let ids: HashSet<OrderId> = request.ids.into_iter().chain(with_browsers).collect();
    let mut orders = Vec::new();
    for id in ids {
        if Instant::now() > until {
            break;
        }
        // The caller asks for a missing order on its own, and learns the reason then.
        orders.extend(shop.order_to_tell(&id.to_string()).await.ok());
    }
    let answer = OrdersToTell {
        orders,
        without_browsers,
    };
    Ok(private(StatusCode::OK, &answer))
}

/// Events for a reader that has found a gap in its stream.
pub(super) async fn missed_events(
    State(shop): State<Arc<Shop>>,
    StrictJson(request): StrictJson<MissedRequest>,
) -> Answer {
    give_way().await;
    let read = within(async {
        let mut sql = shop.desk.sql.acquire().await?;
        outbox::missed_events(&mut sql, &request).await
    });
    let missed = after_sale(read).await.map_err(database_unavailable)?;
    Ok(private(StatusCode::OK, &missed))
}
