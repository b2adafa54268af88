//! Orders and missed events for `notifications`, at a lower priority than checkouts.

use std::{collections::HashSet, sync::Arc, time::Duration};

use axum::extract::{Path, State};
use catalog_api::Supply;
use http::StatusCode;
use orders_api::{
    MAX_ORDERS_TO_TELL, NO_SHIPPING, OrderWithBrowsers, OrdersToTell, OrdersToTellRequest,
};
use orders_db::{after_sale, within};
use orders_http::{Answer, database_failed};
use storefront_service::{ProblemResponse, StrictJson, events::MissedRequest, invalid, private};
use storefront_types::OrderId;
use tokio::time::Instant;
use uuid::Uuid;

use crate::app::App;

/// After this time, a response contains the orders that were read so far. Callers wait for 3 s.
const READ_BUDGET: Duration = Duration::from_secs(2);

/// An order with its history for `notifications`, which has no staff token.
pub(crate) async fn order(State(app): State<Arc<App>>, Path(id): Path<String>) -> Answer {
    let order = after_sale(app.order_to_notify(&id)).await?;
    Ok(private(StatusCode::OK, &order))
}

/// The orders of a batch of messages.
pub(crate) async fn orders(
    State(app): State<Arc<App>>,
    StrictJson(request): StrictJson<OrdersToTellRequest>,
) -> Answer {
    if request.ids.len() + request.if_with_browsers.len() > MAX_ORDERS_TO_TELL {
        let reason = format!("send at most {MAX_ORDERS_TO_TELL} ids");
        return Err(invalid("ids", &reason));
    }
    let until = Instant::now() + READ_BUDGET;
    after_sale(read_orders(&app, request, until)).await
}

async fn read_orders(app: &App, request: OrdersToTellRequest, until: Instant) -> Answer {
    let asked: Vec<Uuid> = request
        .if_with_browsers
        .iter()
        .map(|id| id.uuid())
        .collect();
    let found = sqlx::query_scalar::<_, Uuid>(
        "select distinct order_id from order_browser where order_id = any($1)",
    );
    let found = within(found.bind(asked).fetch_all(&app.sql)).await;
    let found = found.map_err(database_failed)?;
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
        orders.extend(app.order_to_notify(&id.to_string()).await.ok());
    }
    let answer = OrdersToTell {
        orders,
        without_browsers,
    };
    Ok(private(StatusCode::OK, &answer))
}

/// Events for a reader that has found a gap in its stream.
pub(crate) async fn missed_events(
    State(app): State<Arc<App>>,
    StrictJson(request): StrictJson<MissedRequest>,
) -> Answer {
    let read = within(async {
        let mut sql = app.sql.acquire().await?;
        orders_outbox::missed_events(&mut sql, &request).await
    });
    let missed = after_sale(read).await.map_err(database_failed)?;
    Ok(private(StatusCode::OK, &missed))
}

impl App {
    /// An order with all that a message says about it.
    pub(crate) async fn order_to_notify(
        &self,
        id: &str,
    ) -> Result<OrderWithBrowsers, ProblemResponse> {
        let (aggregate, mut detail) = self.aggregate_and_detail(id).await?;
        let is_digital = |parcel: &orders_api::Parcel| parcel.carrier == NO_SHIPPING;
        if detail.order.parcels.iter().any(is_digital) {
            let goods = self.digital.goods(&aggregate).await;
            detail.order.digital = goods.map_err(database_failed)?;
        }
        self.add_return_addresses(&mut detail.order).await?;
        let browsers = self.orders.browsers(detail.order.id).await;
        let language = self.documents.language(&aggregate).await;
        let titles = self.documents.titles(&aggregate, &language).await;
        for (line, title) in detail.order.lines.iter_mut().zip(titles) {
            line.title = title;
        }
        let lines = aggregate.priced.quote.lines.iter();
        let content =
            lines.filter(|line| matches!(line.supply, Supply::Download | Supply::LicenceKey));
        Ok(OrderWithBrowsers {
            digital_content: content.map(|line| line.sku.clone()).collect(),
            consumer_rules: self.checkouts.rules_of(&detail.order).await,
            language: Some(language),
            time_zone: Some(self.business.zone().to_string()),
            return_address: self.business.return_address(),
            detail,
            browsers: browsers.map_err(database_failed)?,
        })
    }
}
