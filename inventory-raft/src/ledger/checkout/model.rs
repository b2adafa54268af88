//! Searches every interleaving of a few requests against the real ledger.
//!
//! Each request arrives any number of times, at any later moment, and through an instance with any of the
//! clocks. No copy of a cart is trusted: each attempt may buy, lack stock or refuse, and name any cart.
//! Meanwhile, holds are paid, released and forgotten, notes are evicted, and carts are closed.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use inventory_api::{CLOSED_SKU, CheckoutDecision as Decision, ReservationState, Terms, cart_ids};
use storefront_types::{CommandId, Quantity, ReservationId, Sku};
use uuid::Uuid;

use crate::ledger::{Checkout, Command, Intent, Inventory, Line, LogTime};

/// The search ends where a cart has used more ids.
const IDS: usize = 3;

/// Time between two requests. The log's clock is half of it after the last one.
const GAP_MS: u64 = 100;

const TTL_MS: u64 = 60_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Request {
    key: Option<u8>,
    terms: u8,
    is_signed_in: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Wish {
    Buy,
    BuyTooMany,
    Refuse,
}

#[derive(Clone, Copy, Debug)]
enum Step {
    Send(Request),
    Attempt {
        nth: usize,
        cart: usize,
        wish: Wish,
        skew_ms: i64,
    },
    Pay(usize),
    Release(usize),
    Forget(usize),
    Evict,
    Close,
    /// A plain reservation holds these terms under its next id, or closes it.
    Plain(Option<u8>),
}

#[derive(Clone, Copy)]
struct World {
    requests: usize,
    carts: usize,
    keys: &'static [Option<u8>],
    terms: &'static [u8],
    has_sign_in: bool,
    skews_ms: &'static [i64],
    events: fn(&Step) -> bool,
}

/// What only the checks know about a reservation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Made {
    by: Option<usize>,
    terms: u8,
    /// The last request that confirmed it.
    newest: usize,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Facts {
    sent: Vec<Request>,
    made: BTreeMap<usize, Made>,
    refused: BTreeSet<usize>,
}

#[derive(Clone)]
struct State<'a> {
    ids: &'a [ReservationId],
    ledger: Inventory,
    facts: Facts,
}

type Checked = Result<(), &'static str>;

fn ensure(holds: bool, violation: &'static str) -> Checked {
    holds.then_some(()).ok_or(violation)
}

fn lines(sku: &str, units: u32) -> Vec<Line> {
    vec![Line {
        sku: Sku::parse(sku).unwrap(),
        quantity: Quantity::new(units).unwrap(),
        locations: Vec::new(),
        may_split: true,
    }]
}

impl State<'_> {
    fn apply(&mut self, command: &Command) -> Option<Decision> {
        let now = LogTime(self.facts.sent.len() as u64 * GAP_MS + 10 * GAP_MS + GAP_MS / 2);
        let outcome = self.ledger.apply(now, command).checkout?;
        Some(outcome.decision)
    }

    fn state(&self, at: usize) -> Option<ReservationState> {
        Some(self.ledger.reservations.get(&self.ids[at])?.state())
    }

    fn is(&self, at: usize, state: ReservationState) -> bool {
        self.state(at) == Some(state)
    }

    fn is_closed(&self, at: usize) -> bool {
        self.ledger.outcomes.get(&self.ids[at].uuid()).is_some()
    }

    fn checkout(&self, request: Request, cart: usize, asked_at: u64, wish: Wish) -> Checkout {
        let name = |owner: u8, key: u8| Uuid::from_u128(u128::from(owner) << 8 | u128::from(key));
        let names = match request.key {
            Some(key) if request.is_signed_in => vec![name(2, key), name(1, key)],
            Some(key) => vec![name(1, key)],
            None => vec![name(3 + u8::try_from(cart).unwrap(), request.terms)],
        };
        let buy = |units| Intent::Buy {
            lines: lines("cup", units),
            ttl_ms: Some(TTL_MS),
            memo: None,
            preferred: Vec::new(),
        };
        Checkout {
            cart: self.ids[cart * IDS],
            names,
            has_key: request.key.is_some(),
            asked_at: LogTime(asked_at + 10 * GAP_MS),
            terms: Terms::new([request.terms; 6], [0; 6]),
            over: None,
            intent: match wish {
                Wish::Buy => buy(1),
                Wish::BuyTooMany => buy(1_000),
                Wish::Refuse => Intent::Refuse,
            },
        }
    }

    /// One attempt, answered as `orders` does it. `Ok(false)`: the cart has too many ids for the search.
    fn attempt(
        &mut self,
        (nth, cart, wish): (usize, usize, Wish),
        skew_ms: i64,
        are_clocks_good: bool,
    ) -> Result<bool, &'static str> {
        let before = self.clone();
        let request = self.facts.sent[nth];
        let mut checkout = self.checkout(request, cart, (nth as u64 + 1) * GAP_MS, wish);
        checkout.asked_at.0 = checkout.asked_at.0.saturating_add_signed(skew_ms);
        let position = |id| before.ids.iter().position(|known| *known == id);
        let mut decision = self.apply(&Command::Checkout(Box::new(checkout.clone())));
        if let Some(Decision::Found(hold)) = &decision
            && hold.is_held()
            && hold.terms.is_none()
            && self.facts.made[&position(hold.id).unwrap()].terms != request.terms
        {
            checkout.over = Some(hold.id);
            decision = self.apply(&Command::Checkout(Box::new(checkout)));
        }
        let decision = decision.unwrap();
        let is_refused = match &decision {
            Decision::Made(id) => {
                let Some(at) = position(*id) else {
                    return Ok(false);
                };
                let made = Made {
                    by: Some(nth),
                    terms: request.terms,
                    newest: nth,
                };
                self.facts.made.insert(at, made);
                false
            }
            Decision::Found(found) => {
                let made = self
                    .facts
                    .made
                    .get_mut(&position(found.id).unwrap())
                    .unwrap();
                let terms = made.by.map(|_| Terms::new([made.terms; 6], [0; 6]));
                ensure(found.terms == terms, "the terms of a reservation change")?;
                let continues = made.terms == request.terms && (found.is_held() || found.is_sold());
                // A repeat is no new confirmation.
                if continues && made.by.is_some() && request.key.is_none() {
                    made.newest = made.newest.max(nth);
                }
                !continues
            }
            Decision::Stale => false,
            _ => true,
        };

        let has_key = |by: usize| request.key.is_some() && self.facts.sent[by].key == request.key;
        let mut makers = before.facts.made.values().filter_map(|made| made.by);
        let has_held = makers.any(has_key);
        for (at, made) in &before.facts.made {
            if before.is(*at, ReservationState::Reserved)
                && !self.is(*at, ReservationState::Reserved)
            {
                let is_older = has_held || (are_clocks_good && nth < made.newest);
                ensure(!is_older, "an older request ends a newer payment")?;
                let is_replaced = matches!(decision, Decision::Made(_)) || made.by.is_none();
                ensure(
                    is_replaced && wish != Wish::Refuse,
                    "a refused request ends a payment",
                )?;
                ensure(made.terms != request.terms, "the same terms end a payment")?;
            }
        }
        if decision == Decision::Nothing {
            self.check_cure(request, cart)?;
        }
        if is_refused {
            let is_same =
                |other: &Request| (other.key, other.terms) == (request.key, request.terms);
            let earlier = (0..=nth).filter(|other| is_same(&self.facts.sent[*other]));
            self.facts.refused.extend(earlier);
        }
        Ok(true)
    }

    /// A repeat that comes after the refusal, and after the skew, is no longer refused.
    fn check_cure(&self, request: Request, cart: usize) -> Checked {
        let mut later = self.clone();
        let mut checkout = later.checkout(request, cart, 10 * GAP_MS, Wish::Buy);
        let held = (0..later.ids.len())
            .find(|at| later.is(*at, ReservationState::Reserved) && at / IDS == cart);
        checkout.over = held.map(|at| later.ids[at]);
        let decision = later.apply(&Command::Checkout(Box::new(checkout)));
        ensure(
            matches!(decision, Some(Decision::Made(_))),
            "a cured request is refused",
        )
    }

    /// `Ok(false)`: the step is not possible.
    fn take(&mut self, step: Step, are_clocks_good: bool) -> Result<bool, &'static str> {
        let ids = self.ids;
        match step {
            Step::Send(request) => self.facts.sent.push(request),
            Step::Attempt {
                nth,
                cart,
                wish,
                skew_ms,
            } => return self.attempt((nth, cart, wish), skew_ms, are_clocks_good),
            Step::Pay(at) => _ = self.apply(&Command::Confirm { id: ids[at] }),
            Step::Release(at) => _ = self.apply(&Command::Release { id: ids[at] }),
            Step::Forget(at) => {
                self.ledger.reservations.remove(&ids[at]);
                self.facts.made.remove(&at);
                // Its note is older than its end.
                while self.ledger.notes.get(ids[at].uuid()).is_some() {
                    self.ledger.notes.evict_oldest();
                }
            }
            Step::Evict => self.ledger.notes.evict_oldest(),
            Step::Close => {
                let close = Checkout {
                    cart: ids[0],
                    names: Vec::new(),
                    has_key: false,
                    asked_at: LogTime(0),
                    terms: Terms::default(),
                    over: None,
                    intent: Intent::Close {
                        ttl_ms: TTL_MS,
                        keeps_hold: false,
                    },
                };
                let decision = self.apply(&Command::Checkout(Box::new(close)));
                return Ok(!matches!(decision, Some(Decision::Closed(id)) if !ids.contains(&id)));
            }
            Step::Plain(terms) => {
                let Some(at) = (0..IDS).find(|at| !self.is(*at, ReservationState::Released)) else {
                    return Ok(false);
                };
                let was_closed = self.is_closed(at);
                let command = Command::Reserve {
                    id: ids[at],
                    lines: lines(terms.map_or(CLOSED_SKU, |_| "cup"), 1),
                    ttl_ms: TTL_MS,
                    memo: None,
                };
                let outcome = self.ledger.apply(LogTime(0), &command);
                if was_closed && terms.is_none() {
                    ensure(
                        outcome.replayed,
                        "a plain reservation goes past a closed id",
                    )?;
                }
                if let Some(terms) = terms.filter(|_| self.state(at).is_some()) {
                    let made = Made {
                        by: None,
                        terms,
                        newest: 0,
                    };
                    self.facts.made.entry(at).or_insert(made);
                }
            }
        }
        Ok(true)
    }

    fn check(&self, are_clocks_good: bool) -> Checked {
        let mut carts = BTreeSet::new();
        let mut keys = BTreeSet::new();
        for (at, made) in &self.facts.made {
            if !self.is(*at, ReservationState::Confirmed) {
                continue;
            }
            let cart = at / IDS;
            ensure(carts.insert(cart), "one cart, two orders")?;
            let is_closed = (cart * IDS..(cart + 1) * IDS).any(|at| self.is_closed(at));
            ensure(!is_closed, "a closed cart is sold")?;
            let Some(by) = made.by else { continue };
            let key = self.facts.sent[by].key;
            ensure(
                key.is_none_or(|key| keys.insert(key)),
                "one key, two orders",
            )?;
            let is_refused = are_clocks_good && self.facts.refused.contains(&by);
            ensure(!is_refused, "a refusal became an order")?;
        }
        Ok(())
    }

    fn steps(&self, world: &World) -> Vec<Step> {
        let sent = &self.facts.sent;
        let mut steps = vec![Step::Evict, Step::Close];
        steps.extend([None, Some(1), Some(2)].map(Step::Plain));
        for (&key, &terms) in pairs(world.keys, world.terms).filter(|_| sent.len() < world.requests)
        {
            // The two keys are symmetric, and so are the two terms.
            let has_keys = sent.iter().any(|other| other.key.is_some());
            if (terms == 1 || !sent.is_empty()) && (key != Some(2) || has_keys) {
                steps.extend([false, world.has_sign_in].map(|is_signed_in| {
                    Step::Send(Request {
                        key,
                        terms,
                        is_signed_in,
                    })
                }));
            }
        }
        for nth in 0..sent.len() {
            for cart in 0..world.carts {
                let wishes = &[Wish::Buy, Wish::BuyTooMany, Wish::Refuse];
                steps.extend(pairs(wishes, world.skews_ms).map(|(&wish, &skew_ms)| {
                    Step::Attempt {
                        nth,
                        cart,
                        wish,
                        skew_ms,
                    }
                }));
            }
        }
        for at in self.facts.made.keys().copied() {
            if self.is(at, ReservationState::Reserved) {
                steps.extend([Step::Pay(at), Step::Release(at)]);
            } else if self.is(at, ReservationState::Released)
                && self.facts.made.range(..at).next().is_none()
            {
                steps.push(Step::Forget(at));
            }
        }
        steps.retain(|step| match step {
            Step::Forget(_) | Step::Evict | Step::Close | Step::Plain(_) => (world.events)(step),
            _ => true,
        });
        steps
    }

    /// Everything that later steps depend on.
    fn identity(&self) -> (Facts, Vec<u8>) {
        let ids = (0..self.ids.len()).map(|at| (self.state(at), self.is_closed(at)));
        let notes: Vec<_> = self.ledger.notes.table.after(None).collect();
        let ledger = (ids.collect::<Vec<_>>(), notes, self.ledger.notes.floor);
        (self.facts.clone(), postcard::to_vec(&ledger).unwrap())
    }
}

fn pairs<'a, A, B>(left: &'a [A], right: &'a [B]) -> impl Iterator<Item = (&'a A, &'a B)> {
    left.iter()
        .flat_map(move |a| right.iter().map(move |b| (a, b)))
}

/// Returns the number of states, or the shortest way to a violation. Unless `are_clocks_good`, checks only
/// what depends on no clock.
fn search(world: &World, are_clocks_good: bool) -> Result<usize, String> {
    let carts =
        (1..=world.carts).map(|cart| ReservationId::new(Uuid::from_u128((cart as u128) << 80)));
    let ids: Vec<_> = carts.flat_map(|cart| cart_ids(cart).take(IDS)).collect();
    let mut first = State {
        ids: &ids,
        ledger: Inventory::default(),
        facts: Facts::default(),
    };
    first.apply(&Command::Receive {
        id: CommandId::new(Uuid::max()),
        sku: Sku::parse("cup").unwrap(),
        location: "eu-1".parse().unwrap(),
        quantity: Quantity::new(100).unwrap(),
    });
    let mut seen = BTreeSet::from([first.identity()]);
    let mut queue = VecDeque::from([(first, Vec::new())]);
    while let Some((state, way)) = queue.pop_front() {
        for step in state.steps(world) {
            let mut next = state.clone();
            let taken = next.take(step, are_clocks_good);
            let checked = taken.and_then(|taken| next.check(are_clocks_good).map(|()| taken));
            let is_taken =
                checked.map_err(|violation| format!("{violation}: {way:?}, {step:?}"))?;
            if is_taken && seen.insert(next.identity()) {
                queue.push_back((next, [&way[..], &[step]].concat()));
            }
        }
    }
    Ok(seen.len())
}

fn holds(world: &World) {
    println!("{} states", search(world, true).unwrap());
}

const TWO_TABS: World = World {
    requests: 2,
    carts: 1,
    keys: &[Some(1), Some(2), None],
    terms: &[1, 2],
    has_sign_in: false,
    skews_ms: &[0],
    events: |step| !matches!(step, Step::Plain(_)),
};

const TWO_CARTS: World = World {
    carts: 2,
    keys: &[Some(1)],
    terms: &[1],
    has_sign_in: true,
    events: |step| matches!(step, Step::Evict),
    ..TWO_TABS
};

#[test]
fn two_tabs() {
    holds(&TWO_TABS);
}

#[test]
fn a_key_across_a_sign_in() {
    holds(&TWO_CARTS);
}

#[test]
fn beside_an_earlier_release() {
    holds(&World {
        keys: &[Some(1), None],
        events: |step| matches!(step, Step::Close | Step::Plain(_)),
        ..TWO_TABS
    });
}

/// The clocks differ by less than the time between two requests, and between a request and its refusal.
#[test]
fn a_small_skew_changes_nothing() {
    holds(&World {
        keys: &[Some(1), None],
        skews_ms: &[-40, 40],
        events: |step| matches!(step, Step::Evict),
        ..TWO_TABS
    });
}

#[test]
fn a_large_skew_misorders_requests_but_buys_nothing_twice() {
    let world = World {
        skews_ms: &[-300, 300],
        ..TWO_CARTS
    };
    assert!(
        search(&world, true)
            .unwrap_err()
            .starts_with("a refusal became an order")
    );
    search(&world, false).unwrap();
}

mod nightly {
    use super::*;

    #[test]
    fn a_sign_in_with_two_keys() {
        holds(&World {
            keys: &[Some(1), Some(2)],
            terms: &[1, 2],
            events: |step| matches!(step, Step::Evict | Step::Close),
            ..TWO_CARTS
        });
    }

    #[test]
    fn three_requests() {
        let three = |keys| World {
            requests: 3,
            keys,
            events: |step| matches!(step, Step::Evict | Step::Forget(_)),
            ..TWO_TABS
        };
        holds(&three(&[Some(1), Some(2)]));
        holds(&three(&[None]));
        holds(&World {
            requests: 3,
            ..TWO_CARTS
        });
    }

    #[test]
    fn two_tabs_with_a_large_skew() {
        let world = World {
            skews_ms: &[-300, 300],
            ..TWO_TABS
        };
        search(&world, false).unwrap();
    }
}
