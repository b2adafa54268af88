//! Staff correct the contact, address and tags of an order. A new address must cost the same.

use std::sync::Arc;

use axum::extract::{Path, State};
use http::HeaderMap;
use orders_api::{Address, Contact, OrderDetail, messages, paths::admin};
use orders_checkout::{checked_contact, lines};
use orders_http::{Answer, database_failed};
use orders_pricing::{DeliveryPlace, Settings};
use orders_records::{OrderAggregate, OrderCommand, TransitionRequest};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use storefront_service::{
    Context, ProblemResponse, Staff, StrictJson, expected_version, invalid, invalid_field,
    merge_patch,
};
use storefront_token::Permission;
use storefront_types::{CallContext, OrderId, Problem, ProblemType};
use time::OffsetDateTime;
use utoipa::ToSchema;

use super::phone_orders::{place, request};
use crate::{
    app::App,
    commands::{tags, transition_request},
    redaction::check_may_set_contact,
    transition::carry_out,
};

impl App {
    /// Returns whether tax and shipping are the same at both places. The order keeps the price that
    /// its shopper accepted, so both are compared at today's prices.
    pub(crate) async fn costs_the_same(
        &self,
        context: &CallContext,
        order: &OrderAggregate,
        from: DeliveryPlace,
        to: DeliveryPlace,
    ) -> Result<bool, ProblemResponse> {
        if from == to {
            return Ok(true);
        }
        // The tax of another country goes to another office, even at the same rate.
        if from.taxes.country != to.taxes.country {
            return Ok(false);
        }
        let stored = self.settings.load().await.map_err(database_failed)?;
        let settings: Settings = stored.into_iter().collect();
        if !settings.has_regions(to.taxes.country) {
            return Ok(true);
        }
        let quote = &order.priced.quote;
        let units: Vec<_> = quote
            .lines
            .iter()
            .map(|line| (line.sku.clone(), line.quantity))
            .collect();
        let lines = lines(&self.cart(context, &units, Some(quote.currency)).await?);
        let price = |place| {
            let now = OffsetDateTime::now_utc();
            let cart = settings.cart(now, quote.currency, Some(place), lines.clone(), Vec::new());
            let mut cart = cart.ok()?;
            cart.shipping_method = Some(quote.shipping.method.clone());
            cart.seller_methods = quote.seller_methods();
            orders_pricing::quote(&cart).ok()
        };
        let same = price(from).zip(price(to)).is_some_and(|(before, after)| {
            before.taxes == after.taxes && before.shipping == after.shipping
        });
        Ok(same)
    }
}

/// The part of an order that staff can change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct OrderPatch {
    contact: Option<Contact>,
    delivery_address: Address,
    /// At most 20.
    tags: Vec<String>,
}

/// The place that decides about tax and shipping.
async fn place_of(app: &App, address: &Address) -> Result<DeliveryPlace, ProblemResponse> {
    let plain = place(address)?;
    let country = Some(plain.country);
    let region = plain.region.as_ref();
    let found = app.checkouts.place(country, region, &address.postal_code);
    Ok(found.await.unwrap_or_else(|| plain.into()))
}

/// Corrects the contact and the address, which needs the permission `sell`, or changes the tags.
/// The contact of an order with digital goods also needs `gift-cards`.
/// The body is a JSON merge patch (RFC 7396).
#[utoipa::path(patch, path = admin::ORDER, extensions(("x-permission" = json!("orders"))), params(("id" = OrderId, Path), ("If-Match" = String, Header)),
    request_body(content = OrderPatch, content_type = "application/merge-patch+json"),
    responses((status = 200, body = OrderDetail), (status = 400, body = Problem), (status = 404, body = Problem), (status = 412, body = Problem)))]
pub(crate) async fn change(
    State(app): State<Arc<App>>,
    Context(context): Context,
    Path(id): Path<String>,
    staff: Staff,
    headers: HeaderMap,
    StrictJson(patch): StrictJson<Value>,
) -> Answer {
    let mut seen = i32::try_from(expected_version(&headers)?).unwrap_or_default();
    let order: OrderId = id
        .parse()
        .map_err(|_| invalid_field("id", messages::invalid_order_id()))?;
    let found = app
        .states
        .read(order)
        .await
        .map_err(database_failed)?
        .ok_or_else(|| ProblemResponse::from(ProblemType::NotFound))?;
    let before = OrderPatch {
        contact: found.contact.clone(),
        delivery_address: found.address.clone(),
        tags: found.state.tags.clone(),
    };
    let mut document = json!(before);
    merge_patch(&mut document, patch);
    let after: OrderPatch =
        serde_json::from_value(document).map_err(|error| invalid("body", &error.to_string()))?;
    let mut commands = Vec::new();
    if (&after.contact, &after.delivery_address) != (&before.contact, &before.delivery_address) {
        staff.require(Permission::Sell)?;
        if after.contact != before.contact {
            check_may_set_contact(found.priced.has_digital_goods())?;
        }
        let (contact, address) = if after.delivery_address == before.delivery_address {
            // An address of an earlier release may have a region that is a question today.
            let country = before.delivery_address.country.parse().ok();
            let contact = after.contact.map(|given| checked_contact(given, country));
            (contact.transpose()?, before.delivery_address)
        } else {
            let request = request(after.delivery_address, after.contact)?;
            let from = place_of(&app, &before.delivery_address).await?;
            let to = place_of(&app, &request.delivery_address).await?;
            let field = match from.taxes.country == to.taxes.country {
                true => "delivery_address.region",
                false => "delivery_address.country",
            };
            if !app.costs_the_same(&context, &found, from, to).await? {
                let reason = messages::address_changes_price();
                return Err(invalid_field(field, reason));
            }
            (request.contact, request.delivery_address)
        };
        commands.push(OrderCommand::Correct { contact, address });
    }
    if after.tags != before.tags {
        commands.push(OrderCommand::Tag {
            add: tags(&after.tags)?,
            remove: before.tags,
        });
    }
    for command in commands {
        let request = transition_request(&id, &HeaderMap::new(), None, command)?;
        seen = carry_out(
            &app,
            &context,
            &TransitionRequest {
                seen: Some(seen),
                ..request
            },
        )
        .await?
        .state
        .version;
    }
    app.show(&id).await
}
