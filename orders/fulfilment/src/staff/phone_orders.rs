//! Staff take orders by phone.

use std::{collections::BTreeMap, sync::Arc};

use axum::extract::State;
use http::{HeaderMap, StatusCode};
use orders_api::{
    Address, Billing, CheckoutRequest, Contact, Order, PaymentMethod, QuoteRequest, QuoteResponse,
    UnitsOf, messages, paths::admin,
};
use orders_checkout::{
    Bought, CartRecord, CheckoutCall, NotBought, checked, destination, not_bought,
};
use orders_http::{Answer, database_failed, no_such_order, required_key};
use orders_pricing::Id;
use orders_records::FieldsClaim;
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest, Sha256};
use storefront_service::{Context, ProblemResponse, Staff, StrictJson, private};
use storefront_types::{Currency, IdempotencyKey, OwnFields, Problem, ProblemType, ShopperId};
use utoipa::ToSchema;

use crate::{
    app::App,
    redaction::check_may_set_contact,
    staff_checkout::{owner_of, place},
    staff_view::add_amounts,
};

/// No price has this id. So the checkout only finds the order of its key, or makes a quote.
const NO_QUOTE: &str = "none";

/// An order that a customer gives by phone and pays later, for example by bank transfer.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PhoneOrder {
    delivery_address: Address,
    /// By default, the invoice goes to the delivery address.
    billing: Option<Billing>,
    /// The shop sends the confirmation there. With digital goods, it needs the permission `gift-cards`.
    contact: Option<Contact>,
    #[schema(min_items = 1, max_items = 50)]
    lines: Vec<UnitsOf>,
    /// By default, each product has the currency of its first price.
    currency: Option<Currency>,
    /// By default, the cheapest method.
    #[schema(value_type = Option<Id>)]
    shipping_method: Option<String>,
    /// A way to pay of the market. By default, the order has no instructions and no time limit.
    way_to_pay: Option<PaymentMethod>,
    /// The order's id in another system. If another order has it, nothing is bought.
    #[schema(min_length = 1, max_length = 255)]
    external_id: Option<String>,
    /// At most 50 pairs. A key has 1 to 40 characters, and a value at most 500.
    #[serde(default)]
    metadata: BTreeMap<String, String>,
    /// Returns the price, and takes no order.
    #[serde(default)]
    only_price: bool,
}

/// An order that staff took.
#[derive(Serialize, ToSchema)]
struct TakenOrder {
    #[serde(flatten)]
    #[schema(value_type = Order)]
    order: Box<Order>,
    #[serde(flatten)]
    own: OwnFields,
}

pub(crate) fn request(
    delivery_address: Address,
    contact: Option<Contact>,
) -> Result<CheckoutRequest, ProblemResponse> {
    checked(CheckoutRequest {
        delivery_address,
        billing: None,
        contact,
        cart_id: None,
        quote_id: None,
        payment_method: None,
        way_to_pay: None,
    })
}

impl App {
    /// Makes sure before the purchase that its order can have these fields.
    async fn claim(&self, shopper: ShopperId, own: &OwnFields) -> Result<(), ProblemResponse> {
        let claim = self.states.claim_own_fields(shopper, own).await;
        let refusal = match claim.map_err(database_failed)? {
            FieldsClaim::Held => return Ok(()),
            FieldsClaim::Taken => OwnFields::taken(),
            FieldsClaim::OtherFields => Problem::new(ProblemType::IdempotencyKeyReused)
                .detail(messages::command_key_reused()),
            FieldsClaim::Undecided => Problem::new(ProblemType::OrderConflict).detail(
                "an earlier request with this external_id has no result yet; repeat it with its Idempotency-Key",
            ),
        };
        Err(refusal.into())
    }
}

/// Takes an order by phone through the usual checkout, without a payment provider. Staff record the
/// payment when the money arrives.
///
/// With a quote hook, an order needs the rates of an earlier request. Without them, it gets
/// `409 price-changed` with the quote; repeat it to buy at that price.
#[utoipa::path(post, path = admin::ORDERS, extensions(("x-permission" = json!("sell"))), request_body = PhoneOrder,
    params(("Idempotency-Key" = inline(IdempotencyKey), Header)),
    responses((status = 200, body = QuoteResponse), (status = 201, body = TakenOrder), (status = 202, body = TakenOrder), (status = 400, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn create(
    State(app): State<Arc<App>>,
    Context(context): Context,
    staff: Staff,
    headers: HeaderMap,
    StrictJson(order): StrictJson<PhoneOrder>,
) -> Answer {
    let key = required_key(&headers)?;
    let own = OwnFields::new(order.external_id, order.metadata);
    let errors = own.errors();
    if !errors.is_empty() {
        return Err(Problem::invalid_fields(errors).into());
    }
    let mut request = checked(CheckoutRequest {
        billing: order.billing,
        way_to_pay: order.way_to_pay,
        ..request(order.delivery_address, order.contact)?
    })?;
    let lines: Vec<_> = order
        .lines
        .iter()
        .map(|line| (line.sku.clone(), line.quantity.get()))
        .collect();
    let mut choices = json!([order.currency, order.shipping_method]).to_string();
    let goods = app.cart(&context, &lines, order.currency).await?;
    let checkouts = app.for_staff(&context);
    // Each request has a customer of its own, so that a repetition finds the cart.
    let owner = owner_of(&format!("order by phone {staff} {}", key.as_str()))?;
    let fill = |cart: &mut CartRecord| {
        match cart.checkout_of(&key) {
            _ if cart.lines == goods.lines => {}
            None => cart.replace(goods.clone()),
            // The earlier request with this key may not have reached the inventory.
            Some(id) if id == cart.id => cart.lines.clone_from(&goods.lines),
            Some(_) => {}
        }
        Ok(())
    };
    let (cart, ()) = checkouts.carts.change(&owner, fill).await?;
    if request.contact.is_some() && !order.only_price {
        let sold = orders_checkout::lines(&goods);
        check_may_set_contact(sold.iter().any(|line| line.supply.is_digital()))?;
    }
    let address = &request.delivery_address;
    let wanted = QuoteRequest {
        delivery_address: destination(place(address)?.country, address),
        shipping_method: order.shipping_method,
        seller_methods: BTreeMap::new(),
        way_to_pay: order.way_to_pay,
    };
    // It keeps the rates of the quote hook, because the order may have another key than its quote.
    let rated = json!([address, lines, order.currency]);
    let shared = owner_of(&format!("rates by phone {staff} {rated}"))?;
    if !cart.lines.is_empty() {
        let cart = checkouts.copy_rates(&shared, &owner).await?.unwrap_or(cart);
        if order.only_price {
            checkouts.check_address(address).await?;
            let quote = checkouts.quote_response(&owner, cart, wanted).await;
            checkouts.copy_rates(&owner, &shared).await?;
            return Ok(private(StatusCode::OK, &quote.map_err(not_bought)?));
        }
        let known = checkouts.quote_at_known_rates(&owner, cart, wanted.clone());
        let known = known.await.map_err(not_bought)?;
        request.quote_id = Some(known.map_or(NO_QUOTE.to_owned(), |known| known.quote.quote_id));
    }
    let has_claim = !own.is_empty();
    if has_claim {
        app.claim(owner.shopper, &own).await?;
        // A repetition with other fields is another request.
        choices.push_str(&format!(
            "{:?}",
            Sha256::digest(json!(own).to_string()).to_vec()
        ));
    }
    let lacks_rates = request.quote_id.as_deref() == Some(NO_QUOTE);
    let call = CheckoutCall {
        time_zone: Some(app.business.zone()),
        ..CheckoutCall::new(&owner, Some(key.clone()), request)
    };
    let mut bought = checkouts
        .clone()
        .run_for_goods(call, (goods.units(), &choices))
        .await;
    if lacks_rates && let Err(NotBought::PriceChanged { quote, .. }) = &mut bought {
        checkouts.copy_rates(&owner, &shared).await?;
        // The refusal has the price of the cheapest method.
        let cart = checkouts.carts.load(&owner).await?.record;
        match checkouts.quote_at_known_rates(&owner, cart, wanted).await {
            Ok(Some(chosen)) => **quote = chosen.quote,
            Ok(None) => {}
            Err(reason) => bought = Err(reason),
        }
    }
    match bought.map_err(not_bought) {
        Ok(Bought::Placed(mut order)) => {
            let author = staff.to_string();
            let noted =
                app.states
                    .add_note(order.id, key.as_str(), &author, "Took this order by phone.");
            noted.await.map_err(database_failed)?;
            let stored = app.states.read(order.id).await.map_err(database_failed)?;
            let stored = stored.ok_or_else(no_such_order)?;
            add_amounts(&mut order, &stored.priced.quote);
            let taken = TakenOrder {
                order,
                own: stored.own_fields,
            };
            Ok(private(StatusCode::CREATED, &taken))
        }
        Ok(Bought::Accepted(order)) => {
            Ok(private(StatusCode::ACCEPTED, &TakenOrder { order, own }))
        }
        Err(refusal) => {
            // After any other answer, an order of this key may still be recorded.
            if has_claim && matches!(refusal.0.status, 400 | 402 | 409) {
                let released = app.states.release_own_fields(owner.shopper).await;
                released.map_err(database_failed)?;
            }
            Err(refusal)
        }
    }
}
