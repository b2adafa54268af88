//! Staff take orders by phone, and correct the contact, address and tags of an order.

use std::{collections::BTreeMap, sync::Arc};

use axum::extract::{Path, State};
use http::{HeaderMap, StatusCode};
use orders_api::{
    Address, CheckoutQuote, CheckoutRequest, Contact, Destination, Order, OrderDetail,
    QuoteRequest, UnitsOf, WayToPay, paths::admin,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use storefront_service::{
    Context, ProblemResponse, Staff, StrictJson, expected_version, invalid, merge_patch, private,
};
use storefront_token::Permission;
use storefront_types::{
    CallContext, Currency, IdempotencyKey, OrderId, Problem, ProblemType, ShopperId, Sku,
};
use time::OffsetDateTime;
use utoipa::ToSchema;
use uuid::Uuid;

use super::{
    checkout_routes::{checked, checked_contact, not_bought, required_key, respond},
    life_commands::{carry_out, text, wish},
};
use crate::{
    cart::{CartError, CartRecord, Owner},
    checkout::Bought,
    order::{LifeCommand, Wish},
    payment::Payments,
    pricing::{DeliveryPlace, Id, Place},
    state::{Answer, Desk, database_unavailable, unavailable},
};

/// Longest tag in characters.
const MAX_TAG: usize = 40;

/// No region has this name, so every instance reads these carts from PostgreSQL. A request that is
/// repeated in another region finds the same cart.
const HOME: &str = "phone";

/// An order that a customer gives by phone and pays later, for example by bank transfer.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PhoneOrder {
    delivery_address: Address,
    /// The shop sends the confirmation there.
    contact: Option<Contact>,
    #[schema(min_items = 1, max_items = 50)]
    lines: Vec<UnitsOf>,
    /// By default, each product has the currency of its first price.
    currency: Option<Currency>,
    /// By default, the cheapest method.
    #[schema(value_type = Option<Id>)]
    shipping_method: Option<String>,
    /// A way to pay of the market. By default, the order has no instructions and no time limit.
    way_to_pay: Option<WayToPay>,
    /// Returns the price, and takes no order.
    #[serde(default)]
    only_price: bool,
}

/// The part of an order that staff can change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct OrderPatch {
    contact: Option<Contact>,
    delivery_address: Address,
    /// At most 20.
    tags: Vec<String>,
}

fn request(
    delivery_address: Address,
    contact: Option<Contact>,
) -> Result<CheckoutRequest, ProblemResponse> {
    checked(CheckoutRequest {
        delivery_address,
        contact,
        cart_id: None,
        quote_id: None,
        payment_method: None,
        way_to_pay: None,
    })
}

fn place(address: &Address) -> Result<Place, ProblemResponse> {
    let country = address
        .country
        .parse()
        .map_err(|_| invalid("delivery_address.country", "use a code such as DE"))?;
    let place = Place {
        country,
        region: address.region.clone(),
    };
    Ok(place.with_code())
}

/// The place that decides about tax and shipping.
async fn place_of(desk: &Desk, address: &Address) -> Result<DeliveryPlace, ProblemResponse> {
    let plain = place(address)?;
    let country = Some(plain.country);
    let region = plain.region.as_ref();
    let found = desk.checkouts.place(country, region, &address.postal_code);
    Ok(found.await.unwrap_or_else(|| plain.into()))
}

pub(super) fn tags(tags: &[String]) -> Result<Vec<String>, ProblemResponse> {
    tags.iter().map(|tag| text("tags", tag, MAX_TAG)).collect()
}

impl Desk {
    /// Returns a cart with these units at the prices of the catalog.
    pub(super) async fn cart(
        &self,
        context: &CallContext,
        lines: &[(Sku, u32)],
        currency: Option<Currency>,
    ) -> Result<CartRecord, ProblemResponse> {
        let skus: Vec<Sku> = lines.iter().map(|(sku, _)| sku.clone()).collect();
        let prices = self
            .checkouts
            .catalog
            .prices(context, &skus)
            .await
            .map_err(|error| {
                tracing::warn!(%error, "staff get no prices");
                unavailable("the shop does not know its prices now; try again in a few seconds")
            })?;
        let mut cart = CartRecord::default();
        for (at, (sku, quantity)) in lines.iter().enumerate() {
            let quote = prices.iter().find(|quote| quote.sku == *sku);
            let quote = quote.map(|quote| {
                currency.map_or_else(|| quote.clone(), |currency| quote.in_currency(currency))
            });
            let quote = quote.filter(|quote| {
                currency.is_none_or(|currency| quote.unit_price.currency() == currency)
            });
            let reason = || {
                invalid(
                    &format!("lines[{at}].sku"),
                    &format!("the shop does not sell {sku} in this currency"),
                )
            };
            cart.add(
                &quote.ok_or_else(reason)?,
                *quantity,
                OffsetDateTime::now_utc().unix_timestamp(),
            )
            .map_err(CartError::from)?;
        }
        Ok(cart)
    }
}

/// Takes an order by phone through the usual checkout, without a payment provider. Staff record the
/// payment when the money arrives.
#[utoipa::path(post, path = admin::ORDERS, extensions(("x-permission" = json!("sell"))), request_body = PhoneOrder,
    params(("Idempotency-Key" = inline(IdempotencyKey), Header)),
    responses((status = 200, body = CheckoutQuote), (status = 201, body = Order), (status = 202, body = Order), (status = 400, body = Problem), (status = 409, body = Problem)))]
pub(super) async fn create(
    State(desk): State<Arc<Desk>>,
    Context(context): Context,
    staff: Staff,
    headers: HeaderMap,
    StrictJson(order): StrictJson<PhoneOrder>,
) -> Answer {
    let key = required_key(&headers)?;
    let mut request = request(order.delivery_address.clone(), order.contact.clone())?;
    request.way_to_pay = order.way_to_pay;
    let lines: Vec<_> = order
        .lines
        .iter()
        .map(|line| (line.sku.clone(), line.quantity.get()))
        .collect();
    let goods = desk.cart(&context, &lines, order.currency).await?;
    let mut checkouts = desk.checkouts.with_context(context.clone());
    checkouts.services.payments = Payments::new(None);
    checkouts.has_order_limits = false;
    checkouts.needs_way_to_pay = false;
    // Each request has a customer of its own, so that a repetition finds the cart.
    let hash = Sha256::digest(format!("order by phone {staff} {}", key.as_str()));
    let shopper = ShopperId::new(Uuid::new_v8(std::array::from_fn(|at| hash[at])));
    let owner = Owner {
        shopper,
        home: HOME.parse().map_err(|_| ProblemType::Internal)?,
    };
    let fill = |cart: &mut CartRecord| {
        if cart.checkout_of(&key).is_none() && cart.lines != goods.lines {
            *cart = CartRecord {
                version: cart.version,
                ..goods.clone()
            };
        }
        Ok(())
    };
    let (cart, ()) = checkouts.carts.change(&owner, fill).await?;
    if !cart.lines.is_empty() {
        let Place { country, region } = place(&request.delivery_address)?;
        let to = Destination {
            country,
            region,
            name: None,
            line1: None,
            line2: None,
            city: None,
            postal_code: Some(request.delivery_address.postal_code.clone()),
        };
        let wanted = QuoteRequest {
            delivery_address: to,
            shipping_method: order.shipping_method,
            seller_methods: BTreeMap::new(),
            way_to_pay: order.way_to_pay,
        };
        match checkouts.quote(&owner, cart, wanted).await {
            Ok(quote) if order.only_price => return Ok(private(StatusCode::OK, &quote)),
            Ok(quote) => request.quote_id = Some(quote.quote_id),
            Err(reason) => return Err(not_bought(reason)),
        }
    }
    let bought = checkouts.run(&owner, Some(key.clone()), request).await;
    if let Ok(Bought::Placed(order)) = &bought {
        desk.life
            .add_note(
                order.id,
                key.as_str(),
                &staff.to_string(),
                "Took this order by phone.",
            )
            .await
            .map_err(database_unavailable)?;
    }
    respond(bought)
}

/// Corrects the contact and the address, which needs the permission `sell`, or changes the tags.
/// The body is a JSON merge patch (RFC 7396).
#[utoipa::path(patch, path = admin::ORDER, extensions(("x-permission" = json!("orders"))), params(("id" = OrderId, Path), ("If-Match" = String, Header)),
    request_body(content = OrderPatch, content_type = "application/merge-patch+json"),
    responses((status = 200, body = OrderDetail), (status = 400, body = Problem), (status = 404, body = Problem), (status = 412, body = Problem)))]
pub(super) async fn change(
    State(desk): State<Arc<Desk>>,
    Context(context): Context,
    Path(id): Path<String>,
    staff: Staff,
    headers: HeaderMap,
    StrictJson(patch): StrictJson<Value>,
) -> Answer {
    let mut seen = i32::try_from(expected_version(&headers)?).unwrap_or_default();
    let order: OrderId = id
        .parse()
        .map_err(|_| invalid("id", "an order id is a UUID"))?;
    let found = desk
        .life
        .read(order)
        .await
        .map_err(database_unavailable)?
        .ok_or_else(|| ProblemResponse::from(ProblemType::NotFound))?;
    let before = OrderPatch {
        contact: found.contact.clone(),
        delivery_address: found.address.clone(),
        tags: found.life.tags.clone(),
    };
    let mut document = json!(before);
    merge_patch(&mut document, patch);
    let after: OrderPatch =
        serde_json::from_value(document).map_err(|error| invalid("body", &error.to_string()))?;
    let mut commands = Vec::new();
    if (&after.contact, &after.delivery_address) != (&before.contact, &before.delivery_address) {
        staff.require(Permission::Sell)?;
        let (contact, address) = if after.delivery_address == before.delivery_address {
            // An address of an earlier release may have a region that is a question today.
            let country = before.delivery_address.country.parse().ok();
            let contact = after.contact.map(|given| checked_contact(given, country));
            (contact.transpose()?, before.delivery_address)
        } else {
            let request = request(after.delivery_address, after.contact)?;
            let from = place_of(&desk, &before.delivery_address).await?;
            let to = place_of(&desk, &request.delivery_address).await?;
            let field = match from.taxes.country == to.taxes.country {
                true => "delivery_address.region",
                false => "delivery_address.country",
            };
            if !desk.costs_the_same(&context, &found, from, to).await? {
                let reason = "taxes or shipping cost something else there; cancel the order, and take a new one";
                return Err(invalid(field, reason));
            }
            (request.contact, request.delivery_address)
        };
        commands.push(LifeCommand::Correct { contact, address });
    }
    if after.tags != before.tags {
        commands.push(LifeCommand::Tag {
            add: tags(&after.tags)?,
            remove: before.tags,
        });
    }
    for command in commands {
        let wish = wish(&id, &HeaderMap::new(), None, command)?;
        seen = carry_out(
            &desk,
            &context,
            &Wish {
                seen: Some(seen),
                ..wish
            },
        )
        .await?
        .life
        .version;
    }
    desk.show(&id).await
}
