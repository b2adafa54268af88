//! Orders and missed events for `notifications`, at a lower priority than checkouts.

use std::{collections::HashMap, sync::Arc, time::Duration};

use axum::extract::{Path, State};
use catalog_api::Supply;
use http::StatusCode;
use orders_api::{
    MAX_ORDERS_TO_TELL, NO_SHIPPING, OrderToNotify, OrdersToTell, OrdersToTellRequest,
};
use orders_db::{after_sale, scaled, within};
use orders_finance::Titles;
use orders_http::{Answer, database_failed};
use orders_records::AnnotatedOrder;
use serde_json::json;
use storefront_service::{ProblemResponse, StrictJson, events::MissedRequest, invalid, private};
use storefront_types::OrderId;
use tokio::time::{Instant, timeout_at};

use crate::app::App;

/// After this time, a response contains the orders that were read so far. Callers wait for 3 s.
const READ_BUDGET: Duration = Duration::from_secs(2);

/// An order with its history for `notifications`, which has no staff token.
pub(crate) async fn order(State(app): State<Arc<App>>, Path(id): Path<String>) -> Answer {
    let order = after_sale(async {
        let order = app.annotated(&id).await?;
        let titles = app.documents.current_titles(&[&order.aggregate]).await;
        app.order_to_notify(order, &titles).await
    });
    Ok(private(StatusCode::OK, &order.await?))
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
    let until = Instant::now() + scaled(READ_BUDGET);
    after_sale(read_orders(&app, request, until)).await
}

/// Leaves out an order that fails. The caller asks for it on its own, and learns the reason then.
async fn read_orders(app: &App, request: OrdersToTellRequest, until: Instant) -> Answer {
    let optional = request.if_with_browsers.iter().map(|id| (*id, false));
    let wanted = request.ids.iter().map(|id| (*id, true));
    let asked: HashMap<OrderId, bool> = optional.chain(wanted).collect();
    let asked = Vec::from_iter(asked);
    let read = timeout_at(until, app.states.read_annotated(&asked)).await;
    let mut answer = OrdersToTell::default();
    let mut found = Vec::new();
    let mut outage = None;
    for ((id, _), order) in asked.into_iter().zip(read.unwrap_or_default()) {
        match order {
            Ok(order) => {
                let has_browsers = order.as_ref().is_some_and(|one| !one.browsers.is_empty());
                if !has_browsers && request.if_with_browsers.contains(&id) {
                    answer.without_browsers.push(id);
                }
                found.extend(order);
            }
            Err(error) if error.is_temporary() => outage = outage.or(Some(error)),
            Err(_) => {}
        }
    }
    if let Some(error) = outage.filter(|_| found.is_empty()) {
        return Err(database_failed(error));
    }
    let aggregates: Vec<_> = found.iter().map(|order| &order.aggregate).collect();
    let titles = app.documents.current_titles(&aggregates).await;
    for order in found {
        // Only digital goods and returns to sellers wait for anything here.
        let told = timeout_at(until, app.order_to_notify(order, &titles)).await;
        answer.orders.extend(told.ok().and_then(Result::ok));
    }
    Ok(private(StatusCode::OK, &answer))
}

/// Events for a reader that has found a gap in its stream.
pub(crate) async fn missed_events(
    State(app): State<Arc<App>>,
    StrictJson(request): StrictJson<MissedRequest>,
) -> Answer {
    let read = within(async {
        let mut sql = app.sql.acquire_warm().await?;
        let missed = orders_outbox::missed_events(&mut sql, &request).await?;
        app.sql.keep_warm(sql);
        Ok(missed)
    });
    let missed = after_sale(read).await.map_err(database_failed)?;
    Ok(private(StatusCode::OK, &missed))
}

impl App {
    /// An order with all that a message says about it.
    async fn order_to_notify(
        &self,
        order: AnnotatedOrder,
        titles: &Titles,
    ) -> Result<OrderToNotify, ProblemResponse> {
        let mut detail = self.detail_of(&order).await;
        let aggregate = &order.aggregate;
        let is_digital = |parcel: &orders_api::Parcel| parcel.carrier == NO_SHIPPING;
        if detail.order.parcels.iter().any(is_digital) {
            let goods = self.digital.goods(aggregate).await;
            detail.order.digital = goods.map_err(database_failed)?;
        }
        for entry in &mut detail.history {
            if entry.change["breakdown"]["to_store_credit"].is_i64() {
                // The message waits while this instance lacks the secret.
                let has_key = within(async { self.sql.keys().await?.current().map(drop) });
                has_key.await.map_err(database_failed)?;
                let cards = aggregate.store_credit_of(entry.version, &self.links);
                entry.change["store_credit"] = json!(cards);
            }
        }
        self.add_return_addresses(&mut detail.order).await?;
        let language = self.documents.language(aggregate).await;
        let titles = titles.of(aggregate, &language);
        for (line, title) in detail.order.lines.iter_mut().zip(titles) {
            line.title = title;
        }
        let lines = aggregate.priced.quote.lines.iter();
        let content =
            lines.filter(|line| matches!(line.supply, Supply::Download | Supply::LicenceKey));
        Ok(OrderToNotify {
            digital_content: content.map(|line| line.sku.clone()).collect(),
            consumer_rules: self.checkouts.rules_of(&detail.order).await,
            language: Some(language),
            time_zone: Some(self.business.zone().to_string()),
            return_address: self.business.return_address(),
            detail,
            browsers: order.browsers,
        })
    }
}
