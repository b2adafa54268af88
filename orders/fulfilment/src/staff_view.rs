//! An order in the admin API: the released types, with the fields that integrations need beside theirs.

use axum::response::Response;
use orders_api::{Order, OrderDetail, OrderSummary, RatesSource};
use orders_http::{Answer, calling_seller, database_failed};
use orders_pricing::Quote;
use orders_records::OrderAggregate;
use serde::Serialize;
use serde_json::{Value, json};
use storefront_service::with_etag;
use storefront_types::{Money, OwnFields, Page, Sku};
use time::OffsetDateTime;
use utoipa::{
    PartialSchema, ToSchema,
    openapi::{OpenApi, RefOr, Schema},
};

use crate::{
    app::App, drafts::linked::LinkedOrders, redaction::for_staff, store_credit::IssuedCredit,
};

#[derive(Serialize, ToSchema)]
struct LineAmounts {
    /// All units after discounts. It includes `tax` if the order has `tax_included`.
    amount: Money,
    tax: Money,
    /// The tax rate in parts per million.
    tax_ppm: u32,
}

#[derive(Serialize, ToSchema)]
struct ShippingAmounts {
    /// `shipping` after its discount. It includes `shipping_tax` if the order has `tax_included`.
    shipping_amount: Money,
    shipping_tax: Money,
}

#[derive(Serialize, ToSchema)]
struct LastWrite {
    /// When the order was recorded, or got its current `version`.
    #[serde(with = "time::serde::rfc3339")]
    #[schema(value_type = String, format = DateTime, required = false)]
    updated_at: OffsetDateTime,
}

#[derive(Serialize, ToSchema)]
struct OrderRates {
    #[schema(inline)]
    rates_source: RatesSource,
    /// The number of the exemption certificate with which the buyer pays no tax.
    #[serde(skip_serializing_if = "Option::is_none")]
    tax_certificate: Option<String>,
}

#[derive(Serialize, ToSchema)]
struct Services {
    /// Open lines that need no shipping, in an order with parcels. `hand-over` completes them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    services_to_hand_over: Vec<Sku>,
}

/// One row of `GET /admin/v1/orders`.
#[derive(Serialize, ToSchema)]
pub(crate) struct ListedOrder {
    #[serde(flatten)]
    order: OrderSummary,
    #[serde(flatten)]
    written: LastWrite,
    /// Sellers get none.
    #[serde(flatten)]
    #[schema(value_type = OwnFields)]
    own: Option<OwnFields>,
}

fn extend(object: &mut Value, fields: impl Serialize) {
    if let (Value::Object(object), Value::Object(fields)) = (object, json!(fields)) {
        object.extend(fields);
    }
}

/// The order with amounts that add up to its total. `quote` has the same lines.
pub(crate) fn with_amounts(order: &Order, quote: &Quote) -> Value {
    let money = |amount| Money::new(amount, quote.currency);
    let mut order = json!(order);
    let lines = order["lines"].as_array_mut().into_iter().flatten();
    for (line, quoted) in lines.zip(&quote.lines) {
        let amounts = LineAmounts {
            amount: money(quoted.amount),
            tax: money(quoted.tax),
            tax_ppm: quoted.tax_ppm,
        };
        extend(line, amounts);
    }
    let shipping = ShippingAmounts {
        shipping_amount: money(quote.shipping.amount),
        shipping_tax: money(quote.shipping.tax),
    };
    extend(&mut order, shipping);
    order
}

/// The order as the caller may see it. For a seller, `detail` has only the seller's part.
pub(crate) fn document(order: &OrderAggregate, detail: &OrderDetail) -> Value {
    let whole = &order.priced.quote;
    let part = calling_seller().and_then(|seller| whole.of_part(Some(&seller)));
    let mut document = json!(detail);
    document["order"] = with_amounts(&detail.order, part.as_ref().unwrap_or(whole));
    let updated_at = order.updated_at();
    extend(&mut document, LastWrite { updated_at });
    let certificate = order.tax_basis.certificate.as_ref();
    let rates = OrderRates {
        rates_source: order.rates_source,
        tax_certificate: certificate.map(|number| number.as_str().to_owned()),
    };
    extend(&mut document, rates);
    // They belong to the shop, as its notes and tags do.
    if calling_seller().is_none() {
        extend(&mut document, &order.own_fields);
        let open = order.state.services_to_hand_over().into_iter();
        let services = Services {
            services_to_hand_over: open.map(|units| units.sku).collect(),
        };
        extend(&mut document, services);
    }
    document
}

/// Responds with [`document`] and its `ETag`.
pub(crate) fn respond(order: &OrderAggregate, detail: &OrderDetail) -> Response {
    with_etag(for_staff(&document(order, detail)), detail.version.into())
}

/// Like [`respond`], with the orders and the gift cards that belong to this one.
pub(crate) fn respond_with_links(
    order: &OrderAggregate,
    detail: &OrderDetail,
    linked: &LinkedOrders,
    credit: &IssuedCredit,
) -> Response {
    let mut document = document(order, detail);
    extend(&mut document, linked);
    extend(&mut document, credit);
    with_etag(for_staff(&document), detail.version.into())
}

impl App {
    pub(crate) async fn listed(&self, page: Page<OrderSummary>) -> Answer {
        let ids = Vec::from_iter(page.items.iter().map(|order| order.id));
        let found = self.states.sync_fields(&ids).await;
        let mut found = found.map_err(database_failed)?;
        // An order that was archived just now has none.
        let items = page.items.into_iter().filter_map(|order| {
            let (updated_at, own) = found.remove(&order.id)?;
            Some(ListedOrder {
                order,
                written: LastWrite { updated_at },
                own: calling_seller().is_none().then_some(own),
            })
        });
        Ok(for_staff(&Page {
            items: items.collect(),
            next_cursor: page.next_cursor,
        }))
    }
}

/// Adds the properties to the object of a schema: itself, or its last part.
fn add_properties(schema: &mut Schema, more: &Schema) {
    match (schema, more) {
        (Schema::Object(object), Schema::Object(more)) => {
            object.properties.extend(more.properties.clone());
        }
        (Schema::AllOf(parts), _) => {
            if let Some(RefOr::T(last)) = parts.items.last_mut() {
                add_properties(last, more);
            }
        }
        _ => {}
    }
}

/// Adds the fields to the schemas of the admin API. All are optional, because an older instance
/// answers without them.
pub(crate) fn describe(api: &mut OpenApi) {
    let Some(components) = &mut api.components else {
        return;
    };
    for (name, more) in [
        ("OrderLine", LineAmounts::schema()),
        ("Order", ShippingAmounts::schema()),
        ("OrderDetail", LastWrite::schema()),
        ("OrderDetail", OrderRates::schema()),
        ("OrderDetail", OwnFields::schema()),
        ("OrderDetail", Services::schema()),
        ("OrderDetail", LinkedOrders::schema()),
        ("OrderDetail", IssuedCredit::schema()),
    ] {
        if let (Some(RefOr::T(schema)), RefOr::T(more)) = (components.schemas.get_mut(name), more) {
            add_properties(schema, &more);
        }
    }
}
