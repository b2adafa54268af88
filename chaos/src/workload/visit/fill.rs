//! Fills the first cart: line by line, through a link, or with an assistant.

use guarantees::cart::Edit;
use orders_api::paths;
use serde_json::json;
use tokio::time::Instant;
use uuid::Uuid;

use super::{
    habits::Arrival,
    visitor::{Exchange, Visitor},
};
use crate::{
    history::{Change, Request},
    workload::{
        assistant::FIRST_WISH_FACTOR,
        catalogue::Offer,
        shopper::{ShopperError, TIMEOUT},
    },
};

/// The checkout that an assistant has prepared.
pub(super) struct Handover {
    checkout: String,
    /// The number of browsers that got it.
    browsers: usize,
}

enum Failure {
    /// The edge does not serve, so the shopper tries another one.
    Unavailable,
    Refused,
}

impl From<ShopperError> for Failure {
    fn from(error: ShopperError) -> Self {
        match error.is_unavailable() {
            true => Self::Unavailable,
            false => Self::Refused,
        }
    }
}

fn succeeded(exchange: &Exchange) -> Result<(), Failure> {
    match exchange.status() {
        Some(..400) => Ok(()),
        None | Some(502..=504) => Err(Failure::Unavailable),
        Some(_) => Err(Failure::Refused),
    }
}

impl Visitor<'_> {
    /// Begins a new session at each edge until one works. The error names the failed step.
    pub(super) async fn fill(
        &mut self,
        wanted: &[(&Offer, u32)],
        arrival: Arrival,
    ) -> Result<Option<Handover>, &'static str> {
        let units = |(offer, units): &(&Offer, u32)| (offer.sku.to_string(), u64::from(*units));
        self.wanted = wanted.iter().map(units).collect();
        for _ in &self.shop.edges {
            self.new_session();
            match self.fill_here(wanted, arrival).await {
                Ok(handover) => return Ok(handover),
                Err(Failure::Unavailable) => self.next_edge(),
                Err(Failure::Refused) => break,
            }
        }
        Err(match arrival {
            Arrival::Account => "no session",
            Arrival::Guest | Arrival::Link | Arrival::Assistant => "no cart",
        })
    }

    async fn fill_here(
        &mut self,
        wanted: &[(&Offer, u32)],
        arrival: Arrival,
    ) -> Result<Option<Handover>, Failure> {
        let goods = wanted
            .iter()
            .map(|(offer, units)| (offer.sku.clone(), *units));
        let goods: Vec<_> = goods.collect();
        let call = self.shop.meter.now();
        let mut handover = None;
        let mut sessions = Vec::new();
        match (arrival, &self.shop.assistant) {
            (Arrival::Link, Some(assistant)) => {
                sessions.push(assistant.link(self.edge(), &goods).await?);
            }
            // If the assistant says that all is sold out, the shopper tries it in the shop.
            (Arrival::Assistant, Some(assistant)) => {
                if let Some(prepared) = assistant.prepare(self.edge(), &goods).await? {
                    handover = Some(Handover {
                        checkout: prepared.checkout,
                        browsers: prepared.sessions.len(),
                    });
                    sessions = prepared.sessions;
                }
            }
            (Arrival::Account, _) => {
                let body = json!({"email": self.email, "phone_number": "+4930123456"});
                let request = self.post(paths::REGISTER, &body);
                succeeded(&self.ask("register", request).await)?;
            }
            _ => {}
        }
        match sessions.pop() {
            Some(token) => {
                self.take_over(token, wanted, call, handover.is_some())
                    .await;
            }
            None => {
                for (sku, units) in goods {
                    let added = self.change(sku.as_str(), Edit::Add(units.into()), TIMEOUT);
                    succeeded(&added.await)?;
                }
            }
        }
        if self.seen.is_none() {
            self.look().await;
        }
        Ok(handover)
    }

    /// Continues the session that a link has begun at the time `call`. An assistant has first asked for
    /// more units, which stay if a failover loses its correction.
    async fn take_over(
        &mut self,
        token: String,
        wanted: &[(&Offer, u32)],
        call: u64,
        is_corrected: bool,
    ) {
        self.token = token;
        self.seen = None;
        let exchange = Exchange {
            call,
            ret: self.shop.meter.now(),
            response: None,
        };
        for (offer, units) in wanted {
            // A link takes only the units that are in stock, and its response does not name them.
            let (fewest, status) = match offer.is_scarce {
                true => (1, None),
                false => (*units, Some(303)),
            };
            let first = (is_corrected && !offer.is_scarce).then_some(units * FIRST_WISH_FACTOR);
            for units in first.into_iter().chain(fewest..=*units) {
                let change = Some(Change {
                    sku: offer.sku.to_string(),
                    edit: Edit::Set(units.into()),
                });
                let line = self.line("link", &exchange);
                self.record(Request {
                    status,
                    change,
                    ..line
                })
                .await;
            }
        }
    }

    /// The assistant must have handed its checkout to one browser, and must see that one's order.
    pub(super) async fn tell_assistant(
        &self,
        arrival: Arrival,
        handover: Option<Handover>,
        order: Option<Uuid>,
    ) {
        let Some(assistant) = &self.shop.assistant else {
            return;
        };
        let began = Instant::now();
        let note = |kind, wrong| self.shop.meter.note(began, self.home, kind, wrong);
        match (handover, order) {
            (Some(handover), _) if handover.browsers != 1 => {
                note("assistant", Some("not one browser got the checkout"));
            }
            (Some(handover), Some(order)) => {
                // The inventory or the edge may be down by now, which says nothing about the order.
                if let Ok(seen) = assistant.read(self.edge(), &handover.checkout).await {
                    let is_seen = seen["order"]["id"] == order.to_string();
                    let wrong = (!is_seen).then_some("the assistant does not see the order");
                    note("assistant", wrong);
                }
            }
            (None, Some(_)) if arrival == Arrival::Link => note("link", None),
            _ => {}
        }
    }
}
