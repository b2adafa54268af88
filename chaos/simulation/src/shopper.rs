//! A shopper who sends one request at a time, and notes what the checks need.

mod buying;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use futures_util::FutureExt;
use guarantees::{
    Units,
    cart::{Durability, Edit, Step},
};
use http::StatusCode;
use orders_api::Cart;
use orders_checkout::{CartError, Checkouts, Clock, LEASE_MS, Owner, PreparedJoin, WantedCurrency};
use storefront_edge_traffic::checkout_retries::Unanswered;
use storefront_failover::Repeat;
use storefront_token::Claims;
use storefront_types::{OrderId, ShopperId, Sku};
use tokio::time::{sleep, timeout};

use crate::{
    edge::{self, BREAKER_MS, Handler, Response},
    faults::{BUSY_MS, Kind, Region, Store},
    history::{Event, History, Limit, Quoted},
    merchant::{self, COUPON, GIFT_CARD, OLDER, PRODUCTS, SCARCE},
    shop::{Shop, name_of},
};

/// Write-behind has saved a change after this time, also if it had to merge first.
const SAVED_AFTER_MS: u64 = 2_000;

/// A shopper may aim a checkout at a fault that begins within this time after the next step.
const RUSH_MS: u64 = 1_000;

pub(crate) struct Shopper {
    pub(crate) name: String,
    shop: Arc<Shop>,
    claims: Claims,
    /// The account, until the shopper signs in.
    account: Option<Claims>,
    /// The cart as the shop showed it last, unless a checkout followed.
    seen: Option<Cart>,
    /// The last view of each cart. A tab keeps it when another region shows no cart.
    views: BTreeMap<OrderId, Cart>,
    /// The cart of the last view.
    last_cart: Option<OrderId>,
    /// Why the shop may have shown another cart last.
    doubt: Option<Limit>,
    has_codes: bool,
    /// When the shopper will press "Buy now".
    buys_at: Option<u64>,
    quotes: Vec<Quoted>,
    pub(crate) history: History,
}

fn units(cart: &Cart) -> Units {
    let lines = cart.lines.iter();
    lines
        .map(|line| (line.sku.to_string(), line.quantity.into()))
        .collect()
}

fn with_status<T>(result: Result<T, CartError>) -> (StatusCode, Option<T>) {
    match result {
        Ok(body) => (StatusCode::OK, Some(body)),
        Err(CartError::Change(_)) => (StatusCode::BAD_REQUEST, None),
        Err(_) => (StatusCode::SERVICE_UNAVAILABLE, None),
    }
}

fn new_claims(shop: &Shop) -> Claims {
    let guest = Claims::new_guest(&name_of(Region::Home), shop.world.date());
    Claims {
        sub: ShopperId::new(shop.world.new_uuid()),
        ..guest.unwrap()
    }
}

pub(crate) fn handler<T, F>(
    claims: &Claims,
    handle: impl Fn(Checkouts, Owner) -> F + Send + Sync + 'static,
) -> Handler<T>
where
    F: Future<Output = (StatusCode, T)> + Send + 'static,
{
    timed_handler(claims, move |checkouts, owner, _| handle(checkouts, owner))
}

/// Like [`handler`], with the time at which the edge got the request.
pub(crate) fn timed_handler<T, F>(
    claims: &Claims,
    handle: impl Fn(Checkouts, Owner, i64) -> F + Send + Sync + 'static,
) -> Handler<T>
where
    F: Future<Output = (StatusCode, T)> + Send + 'static,
{
    let claims = claims.clone();
    Arc::new(move |checkouts, asked_at_ms| {
        let checkouts = checkouts.for_shopper(&claims, Some(asked_at_ms));
        handle(checkouts, Owner::from(&claims), asked_at_ms).boxed()
    })
}

fn changed(sku: &str, edit: Edit, durability: Durability) -> Step {
    Step::Changed {
        sku: sku.to_owned(),
        edit,
        durability,
    }
}

impl Shopper {
    pub(crate) fn new(shop: &Arc<Shop>, number: usize) -> Self {
        Self {
            name: format!("s{number}"),
            shop: shop.clone(),
            claims: new_claims(shop),
            account: None,
            seen: None,
            views: BTreeMap::new(),
            last_cart: None,
            doubt: None,
            has_codes: false,
            buys_at: None,
            quotes: Vec::new(),
            history: History::default(),
        }
    }

    pub(crate) async fn shop(&mut self) {
        let world = self.shop.world.clone();
        if world.percent(25) {
            self.change(OLDER, Edit::Add(1)).await;
            self.account = Some(std::mem::replace(&mut self.claims, new_claims(&self.shop)));
            self.history.events.clear();
            self.seen = None;
        }
        let pace = world.choose(&[600, 2_500]);
        while world.elapsed() < BUSY_MS {
            let next_step = world.elapsed() + world.random(0..pace);
            let next_fault = world.faults.next_after(world.elapsed());
            if let Some(fault) = next_fault.filter(|fault| *fault < next_step + RUSH_MS)
                && world.percent(60)
            {
                self.buy_as_fault_begins(fault).await;
                continue;
            }
            world.wait_until(next_step).await;
            let sku = world.choose(&PRODUCTS);
            match world.random(0..135) {
                0..30 => self.change(sku, Edit::Add(world.random(1..3))).await,
                30..55 => {
                    let seen = self.seen.as_ref().map(units).unwrap_or_default();
                    let skus: Vec<&str> = seen.keys().map(String::as_str).chain([sku]).collect();
                    let quantity = world.choose(&[0, 0, 1, 3]);
                    self.change(world.choose(&skus), Edit::Set(quantity)).await;
                }
                55..68 => self.look().await,
                68..76 => {
                    self.code(world.choose(&[COUPON, GIFT_CARD]), world.percent(75))
                        .await
                }
                76..80 => self.sign_in().await,
                80..86 => _ = self.quote().await,
                86..110 => self.use_other_tab().await,
                _ => self.check_out().await,
            }
        }
    }

    /// By chance, a fault would rarely hit a running checkout whose cart has unsaved changes.
    async fn buy_as_fault_begins(&mut self, fault: u64) {
        let world = self.shop.world.clone();
        let steps = 2 + world.distance_ms * world.choose(&[1, 8]) + world.choose(&[0, 0, 200]);
        let buys_at = fault.saturating_sub(world.random(0..steps));
        let preparation = world.random(20..300) + world.random(0..1 + 8 * world.distance_ms);
        world.wait_until(buys_at.saturating_sub(preparation)).await;
        self.buys_at = Some(buys_at);
        // An emptied cart gets a new id, which only the home region knows.
        if world.percent(50) {
            for sku in self.seen.as_ref().map(units).unwrap_or_default().keys() {
                self.change(sku, Edit::Set(0)).await;
            }
        }
        self.change(world.choose(&PRODUCTS), Edit::Add(1)).await;
        self.check_out().await;
        self.buys_at = None;
        world.wait_until(fault).await;
    }

    /// In a healthy shop, a few checkouts empty the cart. Returns whether they did.
    pub(crate) async fn buy_the_rest(&mut self) -> bool {
        self.change(SCARCE, Edit::Set(0)).await;
        for _ in 0..4 {
            self.look().await;
            if self.seen.as_ref().is_some_and(|cart| cart.lines.is_empty()) {
                return true;
            }
            self.buy_with_card().await;
        }
        false
    }

    /// Sends a request about the cart.
    async fn request<T: Send + 'static>(
        &mut self,
        repeat: Repeat,
        handler: Handler<T>,
    ) -> Result<Response<T>, Unanswered> {
        let began = self.shop.world.elapsed();
        // The way to the edge. Clocks cannot order the requests of one millisecond.
        sleep(Duration::from_millis(5)).await;
        let response = edge::request(&self.shop, repeat, handler).await;
        self.note_older_copy(began);
        response
    }

    /// Returns whether a region may have served a request without its row, or before it knew of a failover.
    fn may_be_older_copy(&self, began: u64) -> bool {
        let world = &self.shop.world;
        let mut faults = world
            .faults
            .during(began.saturating_sub(SAVED_AFTER_MS), world.elapsed());
        let failover_since = self.shop.tables.lock().unwrap().failover_since;
        failover_since.is_some_and(|since| began < since + LEASE_MS.unsigned_abs())
            || faults.any(|fault| {
                matches!(
                    fault.kind,
                    Kind::Down(Store::Postgres(_)) | Kind::Stalled(Store::Postgres(_))
                )
            })
    }

    /// Such a copy can lack any line.
    fn note_older_copy(&mut self, began: u64) {
        if self.may_be_older_copy(began) {
            self.doubt = Some(Limit::OlderCopy);
            let skus = PRODUCTS.into_iter().chain([OLDER]);
            let lost = skus.map(|sku| changed(sku, Edit::Set(0), Durability::MayBeLost));
            self.note(None, Some((Limit::OlderCopy, lost.collect())));
        }
    }

    /// Returns whether a request has not learned if an older cart of this shopper is sold.
    fn may_hide_lines(&self, began: u64) -> bool {
        let closes = self.shop.world.unanswered_closes.lock().unwrap();
        closes
            .iter()
            .any(|(at, cart)| *at >= began && self.views.contains_key(cart))
    }

    /// Returns whether a fault may hit what the home region has just stored.
    fn is_at_risk(&self, began: u64) -> bool {
        let world = &self.shop.world;
        let from = began.saturating_sub(BREAKER_MS);
        let mut faults = world.faults.during(from, world.elapsed() + SAVED_AFTER_MS);
        faults.any(|fault| {
            !matches!(
                fault.kind,
                Kind::Down(Store::Inventory) | Kind::Stalled(Store::Inventory | Store::Provider)
            )
        })
    }

    fn quantities_seen(&self, sku: &str) -> BTreeSet<u64> {
        let seen = self
            .history
            .events
            .iter()
            .filter_map(|event| match &event.strict {
                Some(Step::Saw(units)) => units.get(sku).copied(),
                _ => None,
            });
        seen.collect()
    }

    fn note(&mut self, strict: Option<Step>, allowed: Option<(Limit, Vec<Step>)>) {
        self.history.events.push(Event {
            at_ms: self.shop.world.unix_ms(),
            strict,
            allowed,
        });
    }

    fn note_view(
        &mut self,
        what: &str,
        began: u64,
        response: Result<Response<Option<Cart>>, Unanswered>,
    ) {
        let said = match &response {
            Ok(response) => {
                let cart = response
                    .body
                    .as_ref()
                    .map(|cart| (cart.id, units(cart), cart.total.map(|total| total.amount())));
                format!("{} at {:?}: {cart:?}", response.status, response.region)
            }
            Err(error) => format!("{error:?}"),
        };
        self.shop
            .world
            .note(format_args!("{} {what} at {began}: {said}", self.name));
        match response {
            Ok(Response {
                body: Some(cart), ..
            }) => {
                let unjudged = (self.may_be_older_copy(began) || self.may_hide_lines(began))
                    .then_some((Limit::OlderCopy, Vec::new()));
                self.note(Some(Step::Saw(units(&cart))), unjudged);
                self.views.extend(cart.id.map(|id| (id, cart.clone())));
                self.last_cart = cart.id;
                self.seen = Some(cart);
            }
            Ok(response) if response.status.is_client_error() => {}
            // The shop takes a view for seen, whether or not its response arrives.
            _ => _ = self.doubt.get_or_insert(Limit::NoQuote),
        }
    }

    async fn look(&mut self) {
        let began = self.shop.world.elapsed();
        let handler = handler(&self.claims, |mut checkouts, owner| async move {
            with_status(
                match checkouts.current(&owner, WantedCurrency::AsItIs).await {
                    Ok(cart) => Ok(checkouts.show(&owner, &cart).await),
                    Err(error) => Err(error),
                },
            )
        });
        let response = self.request(Repeat::UntilSuccess, handler).await;
        let is_away = matches!(&response, Ok(response) if response.region == Region::Other);
        let before = self.last_cart.filter(|_| is_away);
        self.note_view("look", began, response);
        self.last_cart = self.last_cart.or(before);
    }

    async fn change(&mut self, name: &str, edit: Edit) {
        let began = self.shop.world.elapsed();
        let quote = merchant::price(&self.shop.world, &Sku::parse(name).unwrap());
        let handler = handler(&self.claims, move |mut checkouts, owner| {
            let quote = quote.clone();
            async move {
                let number = |units| u32::try_from(units).unwrap();
                with_status(match edit {
                    Edit::Add(units) => checkouts.add(&owner, &quote, number(units), None).await,
                    Edit::Set(units) => checkouts.update(&owner, &quote.sku, number(units)).await,
                    Edit::Buy(_) => unreachable!("only a checkout buys"),
                })
            }
        });
        self.history.changes += 1;
        let response = self.request(Repeat::IfUnsent, handler).await;
        if matches!(edit, Edit::Set(_)) {
            self.history.removals_ms.push(self.shop.world.unix_ms());
        }
        let is_older = self.may_be_older_copy(began);
        let step = |edit, durability| changed(name, edit, durability);
        match &response {
            Ok(Response {
                body: Some(cart),
                region,
                ..
            }) => {
                let lost = step(edit, Durability::MayBeLost);
                let allowed = if is_older {
                    let shown = units(cart).get(name).copied().unwrap_or(0);
                    Some((
                        Limit::OlderCopy,
                        vec![step(Edit::Set(shown), Durability::MayBeLost), lost],
                    ))
                } else {
                    (*region == Region::Home && self.is_at_risk(began))
                        .then_some((Limit::UnsavedChange, vec![lost]))
                };
                self.note(Some(step(edit, Durability::Saved)), allowed);
            }
            Ok(response) if response.status.is_client_error() => {}
            Err(Unanswered::Unsent) => {}
            Ok(_) | Err(Unanswered::Unknown) => {
                self.note(Some(step(edit, Durability::Unanswered)), None);
                // The copy that a region has changed can be any earlier one.
                if let (Edit::Add(added), true) = (edit, is_older) {
                    let earlier = self.quantities_seen(name).into_iter();
                    let sums =
                        earlier.map(|units| step(Edit::Set(units + added), Durability::Unanswered));
                    self.note(None, Some((Limit::OlderCopy, sums.collect())));
                }
            }
        }
        self.note_view(&format!("{edit:?} {name}"), began, response);
    }

    async fn code(&mut self, code: &'static str, enters: bool) {
        let began = self.shop.world.elapsed();
        let handler = handler(&self.claims, move |mut checkouts, owner| async move {
            let cart = match enters {
                true => checkouts.add_code(&owner, code).await.ok(),
                false => checkouts.remove_code(&owner, code).await.ok(),
            };
            match cart {
                Some(cart) => (
                    StatusCode::OK,
                    Some(checkouts.show_changed(&owner, cart).await),
                ),
                None => (StatusCode::CONFLICT, None),
            }
        });
        let response = self.request(Repeat::IfUnsent, handler).await;
        self.has_codes = true;
        self.note_view(&format!("code {code} {enters}"), began, response);
    }

    /// As `accounts` does it. The request or its result can get lost.
    async fn prepare_join(&self, guest: &Owner) -> Option<PreparedJoin> {
        let world = &self.shop.world;
        if world.percent(15) {
            return None;
        }
        let (_, checkouts) = self.shop.instance(world.choose(&[1, 2, 2, 2]));
        let guest = guest.clone();
        let account = Owner::from(&self.claims);
        let work = tokio::spawn(async move {
            checkouts
                .prepare_join(&guest, &account, async { Ok(()) })
                .await
        });
        let prepared = timeout(Duration::from_millis(1_500), work).await;
        sleep(Duration::from_millis(world.distance_ms)).await;
        prepared.ok()?.unwrap().ok().filter(|_| world.percent(85))
    }

    /// Tries until it works. A sign-in needs PostgreSQL.
    async fn sign_in(&mut self) {
        let began = self.shop.world.elapsed();
        if self.may_be_older_copy(began) {
            return;
        }
        let Some(account) = self.account.take() else {
            return;
        };
        let account = account.with_guest(self.claims.sub, self.shop.world.date());
        let guest = Owner::from(&std::mem::replace(&mut self.claims, account));
        let accounts = &self.shop.tables;
        accounts
            .lock()
            .unwrap()
            .accounts
            .insert(guest.shopper, self.claims.sub);
        let prepared = self.prepare_join(&guest).await;
        let has_rows = prepared.is_some();
        let handler = handler(&self.claims, move |checkouts, account| {
            let guest = guest.clone();
            let prepared = prepared.clone();
            async move {
                with_status(
                    checkouts
                        .take_over(&guest, &account, prepared.as_ref())
                        .await,
                )
            }
        });
        loop {
            let response = self.request(Repeat::IfUnsent, handler.clone()).await;
            if response.is_ok_and(|response| response.body.is_some()) {
                break;
            }
            sleep(Duration::from_secs(1)).await;
        }
        self.shop
            .world
            .note(format_args!("{} signed in at {began}", self.name));
        self.history.changes += 1;
        self.note(
            Some(changed(OLDER, Edit::Set(1), Durability::Unanswered)),
            None,
        );
        if self.is_at_risk(began) {
            // The move of the lines is a change like any other.
            let lost = PRODUCTS.map(|sku| changed(sku, Edit::Set(0), Durability::Unanswered));
            self.note(None, Some((Limit::UnsavedChange, lost.into())));
        }
        if !has_rows && self.may_be_older_copy(began) {
            // The copy that has moved can be any earlier one.
            let earlier = PRODUCTS.into_iter().flat_map(|sku| {
                let seen = self.quantities_seen(sku).into_iter();
                seen.map(move |units| changed(sku, Edit::Set(units), Durability::MayBeLost))
            });
            let earlier = earlier.collect();
            self.note(None, Some((Limit::OlderCopy, earlier)));
        }
        self.seen = None;
    }
}
