//! Sends one attempt of a checkout, and records it.

use std::time::Duration;

use orders_api::{NextAction, Order, paths};
use reqwest::RequestBuilder;
use serde::de::DeserializeOwned;
use serde_json::json;
use storefront_types::{Problem, ProblemType};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::{
    confirmation::{Answer, Confirmation},
    form,
    visitor::{Exchange, Response, Visitor},
};
use crate::{
    history::{Checkout, Confirmed, Heard, Line, Out, ShopLine},
    workload::shopper::{CHECKOUT_TIMEOUT, LONGEST_LINE},
};

fn member<T: DeserializeOwned>(problem: &Problem, name: &str) -> Option<T> {
    serde_json::from_value(problem.members.get(name)?.clone()).ok()
}

fn bought(order: &Order) -> Answer {
    let lines = order.lines.iter();
    let lines = lines.map(|line| (line.sku.to_string(), line.quantity.into()));
    Answer::Order(order.id.uuid(), Some(lines.collect()))
}

/// `None` if the response says nothing that a client can rely on.
fn answer(response: &Response) -> Option<Answer> {
    if let 201 | 202 = response.status {
        return Some(bought(&response.json()?));
    }
    let problem: Problem = response.json()?;
    Some(match problem.kind()? {
        ProblemType::InsufficientStock => Answer::SoldOut,
        ProblemType::PaymentDeclined => Answer::Declined,
        ProblemType::PriceChanged => Answer::Changed(member(&problem, "quote")),
        ProblemType::CheckoutGivenUp | ProblemType::EmptyCart => Answer::Changed(None),
        ProblemType::WaitingLine => Answer::WaitingRoom(member(&problem, "ticket")?),
        ProblemType::PaymentActionRequired => {
            let NextAction::Redirect { url } = member(&problem, "next_action")?;
            Answer::PaymentPage(form::payment_path(&url)?)
        }
        _ => return None,
    })
}

impl Visitor<'_> {
    fn api_request(&self, confirmation: &Confirmation, ticket: &str) -> RequestBuilder {
        let mut body =
            json!({"delivery_address": confirmation.address, "contact": {"email": self.email}});
        for (name, value) in [
            ("cart_id", confirmation.cart_id.as_deref()),
            ("quote_id", confirmation.quote_id.as_deref()),
            ("payment_method", confirmation.card),
        ] {
            if let Some(value) = value {
                body[name] = value.into();
            }
        }
        let request = self.post(paths::CHECKOUT, &body);
        let request = request.header("idempotency-key", &confirmation.key);
        match ticket {
            "" => request,
            _ => request.header("waiting-ticket", ticket),
        }
    }

    /// An attempt includes the time in the waiting room. After `patience`, the shopper closes the
    /// connection.
    pub(super) async fn attempt(
        &mut self,
        confirmation: &Confirmation,
        has_paid: bool,
        patience: Option<Duration>,
    ) -> Answer {
        let began = Instant::now();
        let call = self.shop.meter.now();
        let mut ticket = String::new();
        loop {
            let request = match &confirmation.form {
                Some(fields) => self.form_request(fields, &ticket, has_paid),
                None => self.api_request(confirmation, &ticket),
            };
            let request = request.timeout(patience.unwrap_or(CHECKOUT_TIMEOUT));
            let exchange = self.send(request).await;
            let response = exchange.response.as_ref();
            let answer = response.and_then(|response| match confirmation.form {
                Some(_) => Some(form::answer(response)),
                None => answer(response),
            });
            let pause = response.and_then(|response| response.retry_after);
            match (answer.unwrap_or(Answer::Unknown), pause) {
                (Answer::WaitingRoom(place), Some(pause))
                    if patience.is_none() && began.elapsed() + pause < LONGEST_LINE =>
                {
                    sleep(pause).await;
                    ticket = place;
                }
                (answer, _) => {
                    let hung_up = patience.is_some() && exchange.response.is_none();
                    let exchange = Exchange { call, ..exchange };
                    self.record_attempt(confirmation, &exchange, &answer, hung_up)
                        .await;
                    return answer;
                }
            }
        }
    }

    /// A checkout that was never sent, at the time `call`.
    fn unsent(&self, call: u64) -> Checkout {
        let cart = Line::all_of(&self.wanted);
        Checkout {
            shopper: self.number,
            key: Uuid::new_v4().to_string(),
            edge: self.edge().to_owned(),
            region: self.region().to_owned(),
            home: self.home.to_owned(),
            lines: cart.clone(),
            cart,
            call,
            ret: None,
            out: Out::Fail,
            order: None,
            status: None,
            hung_up: false,
            round: Some(self.round),
            confirmed: None,
        }
    }

    /// The checks must know that the shopper has wanted to buy since `call`.
    pub(super) async fn cannot_confirm(&self, call: u64) {
        let line = ShopLine::Checkout(self.unsent(call));
        self.shop.writer.write(line).await;
    }

    async fn record_attempt(
        &self,
        confirmation: &Confirmation,
        exchange: &Exchange,
        answer: &Answer,
        hung_up: bool,
    ) {
        let status = exchange.status();
        let (heard, out) = match answer {
            Answer::Order(..) => (Heard::Order, Out::Ok),
            Answer::SoldOut => (Heard::SoldOut, Out::Insufficient),
            Answer::Declined => (Heard::Declined, Out::Fail),
            Answer::Changed(_) => (Heard::Changed, Out::Fail),
            Answer::PaymentPage(_) => (Heard::PaymentPage, Out::Unknown),
            Answer::WaitingRoom(_) | Answer::Unknown => match status {
                Some(400..500) => (Heard::Unknown, Out::Fail),
                _ => (Heard::Unknown, Out::Unknown),
            },
        };
        let terms = &confirmation.terms;
        let (order, lines) = match answer {
            Answer::Order(id, lines) => (Some(*id), lines.as_ref().unwrap_or(&terms.lines)),
            _ => (None, &terms.lines),
        };
        let problem = exchange
            .response
            .as_ref()
            .and_then(Response::json::<Problem>);
        let confirmed = Confirmed {
            session: self.session,
            terms: terms.clone(),
            cart_id: confirmation.cart_id.clone(),
            quote_id: confirmation.quote_id.clone(),
            by_form: confirmation.form.is_some(),
            heard,
            problem: problem.and_then(|problem| Some(problem.kind()?.path().to_owned())),
        };
        let checkout = Checkout {
            key: confirmation.key.clone(),
            cart: Line::all_of(&terms.lines),
            lines: Line::all_of(lines),
            ret: status.map(|_| exchange.ret),
            out,
            order,
            status,
            hung_up,
            confirmed: Some(Box::new(confirmed)),
            ..self.unsent(exchange.call)
        };
        self.shop.writer.write(ShopLine::Checkout(checkout)).await;
    }
}
