//! Guests find and track their orders.

use std::sync::Arc;

use axum::{
    extract::{Path, State},
    response::Response,
};
use http::HeaderMap;
use orders_api::{
    FindOrderRequest, FoundOrder, Order, OrderStatus, TrackedOrder, messages, order_number, paths,
};
use orders_checkout::checked_contact;
use orders_http::client;
use serde::Deserialize;
use storefront_service::{
    Context, ProblemResponse, StrictJson, StrictQuery, invalid_field, private,
};
use storefront_types::{OrderId, Problem, ProblemType};
use utoipa::IntoParams;

use super::refunds::{TrackedOrderWithRefunds, breakdowns};
use crate::{access::unreadable, app::App};

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct TrackQuery {
    /// From the order's `link`.
    token: String,
    /// The postcode of the delivery address.
    postal_code: Option<String>,
}

/// What people may see who know the order, but not enough about its shopper.
fn without_details(order: &Order) -> TrackedOrder {
    let mut parcels = order.parcels.clone();
    parcels.iter_mut().for_each(|parcel| parcel.lines.clear());
    TrackedOrder {
        number: order.number.clone(),
        status: order.status,
        parcels,
        order: None,
    }
}

/// Shows an order to a guest who has its link. The status and the parcels need no session. The
/// whole order also needs the postcode of the delivery address.
#[utoipa::path(get, tag = "track_routes", path = paths::TRACK, params(("id" = OrderId, Path), TrackQuery),
    responses((status = 200, body = TrackedOrderWithRefunds), (status = 400, body = Problem), (status = 403, body = Problem), (status = 404, body = Problem), (status = 429, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn track(
    State(app): State<Arc<App>>,
    Context(context): Context,
    headers: HeaderMap,
    Path(id): Path<String>,
    StrictQuery(query): StrictQuery<TrackQuery>,
) -> Result<Response, ProblemResponse> {
    let id: OrderId = id
        .parse()
        .map_err(|_| invalid_field("id", messages::invalid_order_id()))?;
    let Some(aggregate) = app.linked(&context, id, &query.token).await? else {
        // The inventory can forget an order only after PostgreSQL has it, so this order is on its
        // way there.
        let number = order_number(id);
        let status = OrderStatus::Accepted;
        return Ok(private(
            http::StatusCode::OK,
            &TrackedOrder {
                number,
                status,
                parcels: Vec::new(),
                order: None,
            },
        ));
    };
    let order = app.shown_to(&aggregate, Some(&query.token)).await;
    let mut seen = TrackedOrderWithRefunds {
        tracked: without_details(&order),
        refund_breakdowns: Vec::new(),
        store_credit: Vec::new(),
        return_window: None,
    };
    if let Some(guess) = &query.postal_code {
        app.check_postcode(&aggregate, client(&headers).as_deref(), guess)
            .await?;
        seen.tracked.order = Some(order);
        seen.refund_breakdowns = breakdowns(&aggregate);
        // Staff and carriers may have had the link before the refund, so it opens no code.
        seen.store_credit = aggregate.store_credit(None);
        seen.return_window = app.return_window(&aggregate).await;
    }
    Ok(private(http::StatusCode::OK, &seen))
}

/// Finds the order of a guest who lacks its link, but knows its number and postcode.
#[utoipa::path(post, tag = "track_routes", path = paths::FIND_ORDER, request_body = FindOrderRequest,
    responses((status = 200, body = FoundOrder), (status = 400, body = Problem), (status = 404, body = Problem), (status = 429, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn find(
    State(app): State<Arc<App>>,
    headers: HeaderMap,
    StrictJson(known): StrictJson<FindOrderRequest>,
) -> Result<Response, ProblemResponse> {
    let missing = || {
        let detail = "no order has this number, postcode and contact; correct them and try again";
        ProblemResponse::from(Problem::new(ProblemType::NotFound).detail(detail))
    };
    let order = app.states.by_number(&known.number).await;
    let order = order.map_err(|error| unreadable(&error))?;
    let order = order.ok_or_else(missing)?;
    let country = order.address.country.parse().ok();
    let contact = known
        .contact
        .map(|contact| checked_contact(contact, country));
    let contact = contact.transpose()?;
    let is_right = (contact.is_none() || order.contact == contact)
        && order.address.is_known_by(&known.postal_code);
    let client = client(&headers).unwrap_or_default();
    if !app.count_attempt(order.id, &client, is_right).await? {
        return Err(missing());
    }
    let no_key = || unreadable(&std::io::Error::other("there is no key for links yet"));
    let token = contact.map(|_| app.token_of_found(&order).ok_or_else(no_key));
    let token = token.transpose()?;
    let mut tracked = without_details(&order.order());
    // Each seller knows the number and the postcode, and must not follow the parcels of the others.
    if token.is_none() && order.priced.quote.parts.len() > 1 {
        tracked
            .parcels
            .iter_mut()
            .for_each(|parcel| parcel.tracking = None);
    }
    // Token and postcode open the whole order.
    if let Some(token) = &token {
        tracked.order = Some(app.shown_to(&order, Some(token)).await);
    }
    let found = FoundOrder {
        id: order.id,
        token,
        tracked,
    };
    Ok(private(http::StatusCode::OK, &found))
}
