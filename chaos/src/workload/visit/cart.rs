//! Looks at the cart, changes its lines, and enters codes.

use std::time::Duration;

use guarantees::{Units, cart};
use orders_api::{Cart, CartChange, paths};
use reqwest::RequestBuilder;
use serde_json::json;
use tokio::time::sleep;

use super::{
    habits::{Edit, Rethink},
    visitor::{Exchange, Visitor},
};
use crate::{
    history::{Change, Request},
    workload::{catalogue::Offer, shopper::TIMEOUT},
};

/// A traveller who does not see the cart within this time goes back.
const TRAVEL_TIMEOUT: Duration = Duration::from_secs(2);

/// Includes the lines that the shop no longer sells.
pub(super) fn units(cart: &Cart) -> Units {
    let lines = cart.lines.iter().map(|line| (&line.sku, line.quantity));
    let unsold = cart.changes.iter().filter_map(|change| match change {
        CartChange::SoldNoMore { sku, quantity } => Some((sku, *quantity)),
        _ => None,
    });
    let lines = lines.chain(unsold);
    lines
        .map(|(sku, quantity)| (sku.to_string(), quantity.into()))
        .collect()
}

impl Visitor<'_> {
    /// Sends a request whose response may show the cart.
    async fn ask_cart(
        &mut self,
        what: &str,
        change: Option<Change>,
        request: RequestBuilder,
    ) -> Exchange {
        let exchange = self.send(request).await;
        self.seen = exchange.json();
        self.needs_quote |= exchange.is_unanswered();
        let line = Request {
            change,
            shown: self.seen.as_ref().map(units),
            ..self.line(what, &exchange)
        };
        self.record(line).await;
        exchange
    }

    pub(super) async fn look(&mut self) -> bool {
        let request = self.get(paths::CART);
        self.ask_cart("look", None, request).await.is_success()
    }

    pub(super) async fn change(
        &mut self,
        sku: &str,
        edit: cart::Edit,
        patience: Duration,
    ) -> Exchange {
        let (what, form, api, quantity) = match edit {
            cart::Edit::Add(units) => ("add", "/cart/add", paths::CART_ADD, units),
            cart::Edit::Set(0) | cart::Edit::Buy(_) => {
                ("remove", "/cart/update", paths::CART_REMOVE, 0)
            }
            cart::Edit::Set(units) => ("set", "/cart/update", paths::CART_UPDATE, units),
        };
        let request = match self.uses_forms {
            true => self.submit(form, &[("sku", sku), ("quantity", &quantity.to_string())]),
            false => self.post(api, &json!({"sku": sku, "quantity": quantity})),
        };
        let change = Change {
            sku: sku.to_owned(),
            edit,
        };
        self.ask_cart(what, Some(change), request.timeout(patience))
            .await
    }

    /// Changes the cart into the wanted one. Stops at the first request that fails.
    pub(super) async fn arrange(&mut self, patience: Duration) -> bool {
        if self.seen.is_none() {
            self.look().await;
        }
        let Some(shown) = self.seen.as_ref().map(units) else {
            return false;
        };
        let unwanted = shown.keys().filter(|sku| !self.wanted.contains_key(*sku));
        let removals = unwanted.map(|sku| (sku.clone(), cart::Edit::Set(0)));
        let others = self.wanted.iter().filter_map(|(sku, wanted)| {
            let edit = match shown.get(sku) {
                None => cart::Edit::Add(*wanted),
                Some(units) if units == wanted => return None,
                Some(_) => cart::Edit::Set(*wanted),
            };
            Some((sku.clone(), edit))
        });
        let changes: Vec<_> = removals.chain(others).collect();
        for (sku, edit) in changes {
            if !self.change(&sku, edit, patience).await.is_success() {
                return false;
            }
        }
        true
    }

    pub(super) async fn rethink(&mut self, rethink: &Rethink, other: &Offer) {
        sleep(rethink.before).await;
        let other = other.sku.to_string();
        match rethink.edit {
            Edit::RemoveLine if self.wanted.len() > 1 => drop(self.wanted.pop_last()),
            Edit::RemoveLine | Edit::ReplaceAll => self.wanted = Units::from([(other, 1)]),
            Edit::AddLine => drop(self.wanted.insert(other, 1)),
            Edit::OneMore => self
                .wanted
                .values_mut()
                .take(1)
                .for_each(|units| *units += 1),
        }
        self.arrange(rethink.patience.unwrap_or(TIMEOUT)).await;
        sleep(rethink.after).await;
        if rethink.looks_again {
            self.look().await;
        }
    }

    /// After a purchase, puts the wanted goods into the empty cart, and looks at it later.
    pub(super) async fn fill_again(&mut self, pause: Duration) {
        sleep(pause / 2).await;
        self.seen = Some(Cart::default());
        self.arrange(TIMEOUT).await;
        sleep(pause / 2).await;
        self.look().await;
    }

    /// `what` names the kind of code in the history.
    pub(super) async fn enter_code(&mut self, what: &str, code: &str) {
        let request = match self.uses_forms {
            true => self.submit("/cart/codes", &[("code", code)]),
            false => self.post(paths::COUPONS, &json!({"code": code})),
        };
        self.ask_cart(what, None, request).await;
    }

    /// Goes on at the edge of another region, if that one shows the cart.
    pub(super) async fn change_region(&mut self) {
        let before = self.at;
        self.next_edge();
        let request = self.get(paths::CART).timeout(TRAVEL_TIMEOUT);
        if !self
            .ask_cart("change-region", None, request)
            .await
            .is_success()
        {
            self.at = before;
        }
    }
}
