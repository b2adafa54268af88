//! How a shopper checks out: with a quote, a cart's id or only a key, and with retries.

use std::time::Duration;

use guarantees::{
    cart::{Durability, Edit},
    confirmed::{Answer, Confirmation, Terms},
};
use http::StatusCode;
use orders_api::{Address, CheckoutQuote, CheckoutRequest, Contact, QuoteRequest};
use orders_checkout::{Bought, NotBought, WantedCurrency, respond};
use orders_payments::PaymentState;
use serde_json::json;
use storefront_tls::failover::Repeat;
use storefront_types::IdempotencyKey;
use tokio::time::{sleep, timeout};

use super::{Shopper, units};
use crate::{
    edge::{self, Response},
    provider::{DECLINED_CARD, GOOD_CARD, advance},
};

/// Attempts of a client that gets no clear answer.
const RETRIES: usize = 4;

fn terms_of(quote: &CheckoutQuote) -> Terms {
    let lines = quote.lines.iter();
    Terms {
        lines: lines
            .map(|line| (line.sku.to_string(), line.quantity.into()))
            .collect(),
        shipping: Some(quote.cost.shipping_method.clone()),
        total: quote.cost.total.amount(),
        ..Terms::default()
    }
}

impl Shopper {
    pub(super) async fn check_out(&mut self) {
        let world = self.shop.world.clone();
        let card = world.choose(&[
            Some(GOOD_CARD),
            Some(GOOD_CARD),
            Some(DECLINED_CARD),
            None,
            None,
        ]);
        let cart = self
            .seen
            .as_ref()
            .and_then(|cart| Some((cart.id?, units(cart), cart.total?)));
        match cart {
            Some((id, lines, total)) if !self.needs_quote && world.percent(60) => {
                let terms = Terms {
                    lines,
                    total: total.amount(),
                    ..Terms::default()
                };
                let request = CheckoutRequest {
                    cart_id: world.percent(50).then_some(id),
                    ..self.form(card)
                };
                self.confirm(request, terms).await;
            }
            _ => self.buy_with_quote(card).await,
        }
    }

    pub(super) async fn buy_with_card(&mut self) {
        self.buy_with_quote(Some(GOOD_CARD)).await;
    }

    async fn buy_with_quote(&mut self, card: Option<&str>) {
        let world = self.shop.world.clone();
        let method = world.choose(&[None, Some("express")]);
        let wanted = json!({"delivery_address": {"country": "DE"}, "shipping_method": method});
        let wanted: QuoteRequest = serde_json::from_value(wanted).unwrap();
        let handler = self.handler(move |mut checkouts, owner| {
            let wanted = wanted.clone();
            async move {
                let quote = match checkouts.current(&owner, WantedCurrency::AsItIs).await {
                    Ok(cart) => checkouts.quote(&owner, cart, wanted).await.ok(),
                    Err(_) => None,
                };
                (StatusCode::OK, quote)
            }
        });
        let response = self.request(Repeat::IfUnsent, handler).await;
        self.seen = None;
        self.needs_quote |= response.is_err();
        let mut next = response.ok().and_then(|response| response.body);
        if self.buys_at.is_none() {
            sleep(Duration::from_millis(world.random(0..500))).await;
        }
        for _ in 0..2 {
            let Some(quote) = next else { return };
            let request = CheckoutRequest {
                cart_id: Some(quote.cart_id),
                quote_id: Some(quote.quote_id.clone()),
                ..self.form(card)
            };
            let new_price = self.confirm(request, terms_of(&quote)).await;
            let last = self.confirmations.last().and_then(|of| of.answers.last());
            let has_left = last == Some(&Answer::Unknown);
            // The shopper may accept a new price, or correct the address of an open checkout.
            next = new_price.or(has_left.then_some(quote));
            next = next.filter(|_| world.percent(60));
        }
    }

    /// Each confirmation has another street.
    fn form(&self, card: Option<&str>) -> CheckoutRequest {
        CheckoutRequest {
            delivery_address: Address {
                name: self.name.clone(),
                line1: format!("{} Main Street", self.confirmations.len()),
                line2: None,
                city: "Berlin".to_owned(),
                region: None,
                postal_code: "10115".to_owned(),
                country: "DE".to_owned(),
            },
            billing: None,
            cart_id: None,
            quote_id: None,
            contact: Some(Contact::Email(format!("{}@example.org", self.name))),
            payment_method: card.map(str::to_owned),
            way_to_pay: None,
        }
    }

    /// Presses "Buy now". Returns the new quote if the price changed.
    async fn confirm(&mut self, request: CheckoutRequest, terms: Terms) -> Option<CheckoutQuote> {
        let buys_at = self.buys_at.take().unwrap_or_default();
        self.shop.world.wait_until(buys_at).await;
        let began = self.shop.world.elapsed();
        let mut confirmation = Confirmation {
            shopper: self.name.clone(),
            key: format!("{}-{}", self.name, self.confirmations.len()),
            cart: request.cart_id.map(|id| id.to_string()),
            terms: Terms {
                address: request.delivery_address.line1.clone(),
                contact: format!("{:?}", request.contact),
                ..terms
            },
            answers: Vec::new(),
        };
        let last = self.send(&mut confirmation, request).await;
        let durability = match &last {
            Some(Ok(Bought::Placed(order) | Bought::Accepted(order))) => {
                // Otherwise, an earlier confirmation has bought the cart.
                let is_own = order.delivery_address.line1 == confirmation.terms.address;
                let is_safe = !self.is_at_risk(began);
                is_own.then_some(if is_safe {
                    Durability::Saved
                } else {
                    Durability::Unanswered
                })
            }
            _ if confirmation.answers.last() == Some(&Answer::Refused) => None,
            _ => Some(Durability::Unanswered),
        };
        if let Some(durability) = durability {
            for (sku, units) in &confirmation.terms.lines {
                self.note_change(sku, Edit::Buy(*units), durability);
            }
        }
        // An unfinished checkout can change the cart at any time.
        self.needs_quote |= confirmation.answers.last() == Some(&Answer::Unknown);
        self.seen = None;
        self.confirmations.push(confirmation);
        match last {
            Some(Err(NotBought::PriceChanged { quote, .. })) => Some(*quote),
            _ => None,
        }
    }

    /// Sends a request until its outcome is clear, or the shopper gives up. Returns the last result.
    async fn send(
        &mut self,
        confirmation: &mut Confirmation,
        request: CheckoutRequest,
    ) -> Option<Result<Bought, NotBought>> {
        let world = self.shop.world.clone();
        let key: IdempotencyKey = confirmation.key.parse().unwrap();
        let names = format!(
            "{key:?} of {:?}, quote {}",
            request.cart_id,
            request.quote_id.is_some()
        );
        let may_hang_up = request.quote_id.is_some();
        let responds_async = world.percent(40);
        let handler = self.handler(move |mut checkouts, owner| {
            checkouts.responds_async = responds_async;
            let key = Some(key.clone());
            let request = request.clone();
            async move {
                let result = checkouts.run(&owner, key, request).await;
                let status = match respond(result.clone()) {
                    Ok(response) => response.status(),
                    Err(problem) => problem.0.status.try_into().unwrap(),
                };
                (status, result)
            }
        });
        for _ in 0..RETRIES {
            let began = world.elapsed();
            let patience = if may_hang_up && world.percent(10) {
                world.random(0..400)
            } else {
                60_000
            };
            // The edge goes on without its client.
            let sent = tokio::spawn(edge::checkout(self.shop.clone(), handler.clone()));
            let response = timeout(Duration::from_millis(patience), sent).await;
            let response = response.ok().and_then(|sent| sent.unwrap().ok());
            self.allow_for_limits(began).await;
            let Some(Response {
                status,
                body,
                region,
            }) = response
            else {
                world.note(format_args!("{names} at {began}: 504"));
                confirmation.answers.push(Answer::Unknown);
                continue;
            };
            let (answer, said) = match &body {
                Ok(Bought::Placed(order) | Bought::Accepted(order)) => {
                    let said = format!("{} to {}", order.id, order.delivery_address.line1);
                    (Answer::Order(order.id.to_string()), said)
                }
                Err(reason @ NotBought::ActionNeeded(_)) => {
                    (Answer::Unknown, format!("{reason:?}"))
                }
                Err(reason) if status.is_server_error() => (Answer::Unknown, format!("{reason:?}")),
                Err(reason) => (Answer::Refused, format!("{:.30}", format!("{reason:?}"))),
            };
            world.note(format_args!(
                "{names} at {began}: {status} at {region:?}: {said}"
            ));
            let is_clear = answer != Answer::Unknown;
            confirmation.answers.push(answer);
            if is_clear {
                return Some(body);
            }
            sleep(Duration::from_millis(world.random(0..1_000))).await;
            if let Err(NotBought::ActionNeeded(page)) = &body {
                if world.percent(70) {
                    let mut accounts = self.shop.accounts.lock().unwrap();
                    let order = page.parse().unwrap();
                    self.paid.push((order, confirmation.key.clone()));
                    advance(
                        &mut accounts,
                        order,
                        &PaymentState::Pending,
                        PaymentState::Authorised,
                    );
                }
                if world.percent(35) {
                    break;
                }
            }
        }
        None
    }
}
