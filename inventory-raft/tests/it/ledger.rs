//! Compares the ledger with a simple model, which has only numbers.

use std::collections::{BTreeMap, HashMap};

use inventory_api::{OutcomeCode, ReservationState};
use inventory_raft::ledger::{
    ChangedPages, Command, Entry, IDEMPOTENCY_RETENTION_MS, Inventory, Line, LogTime,
    MAX_LOCATIONS, MAX_ON_HAND, MAX_VISITED, Outcome, RecordLoader,
};
use proptest::prelude::*;
use storefront_types::{CommandId, LocationId, Quantity, ReservationId, Sku};
use uuid::Uuid;

pub(super) fn sku(n: u8) -> Sku {
    Sku::parse(&format!("sku-{n}")).unwrap()
}

pub(super) fn location(n: u8) -> LocationId {
    format!("l-{n}").parse().unwrap()
}

/// A UUIDv8 contains no time, so the ledger never refuses it as too old.
pub(super) fn id(n: u8) -> Uuid {
    Uuid::new_v8([n; 16])
}

pub(super) fn reservation(n: u8) -> ReservationId {
    ReservationId::new(id(n))
}

pub(super) fn line(of: u8, units: u32, locations: &[u8], may_split: bool) -> Line {
    let locations = locations.iter().copied().map(location).collect();
    Line {
        sku: sku(of),
        quantity: Quantity::new(units).unwrap(),
        locations,
        may_split,
    }
}

fn lines() -> impl Strategy<Value = Vec<Line>> {
    let one = (
        0u8..4,
        1u32..6,
        prop::collection::vec(0u8..4, 0..3),
        any::<bool>(),
    );
    prop::collection::vec(
        one.prop_map(|(of, units, at, split)| line(of, units, &at, split)),
        1..4,
    )
}

fn command() -> impl Strategy<Value = Command> {
    prop_oneof![
        3 => (0u8..40, 0u8..3, 0u8..3, 1u32..9).prop_map(|(n, of, at, units)| Command::Receive {
            id: CommandId::new(id(n)), sku: sku(of), location: location(at), quantity: Quantity::new(units).unwrap()
        }),
        1 => (0u8..40, 0u8..3, 0u8..3, -6i64..6).prop_map(|(n, of, at, delta)| Command::Adjust {
            id: CommandId::new(id(n)), sku: sku(of), location: location(at), delta
        }),
        1 => (0u8..40, 0u8..3, 0u8..3, 0u8..3, 1u32..5).prop_map(|(n, of, from, to, units)| Command::Move {
            id: CommandId::new(id(n)), sku: sku(of), from: location(from), to: location(to), quantity: Quantity::new(units).unwrap()
        }),
        3 => (40u8..80, lines(), 1u64..50).prop_map(|(n, lines, ttl_ms)| Command::Reserve {
            id: reservation(n), lines, ttl_ms, memo: Some(format!("memo {n}").into())
        }),
        3 => (40u8..80, lines()).prop_map(|(n, lines)| Command::Purchase { id: reservation(n), lines, memo: None }),
        1 => (0u8..40, 0u8..3, 0u8..3, prop::option::of(0u64..9), 0u64..9).prop_map(|(n, of, at, expected, on_hand)| Command::Count {
            id: CommandId::new(id(n)), sku: sku(of), location: location(at), expected, on_hand
        }),
        1 => (0u8..40, 0u8..4, 0u8..3, 0u64..9).prop_map(|(n, of, at, units)| Command::InAdvance {
            id: CommandId::new(id(n)), sku: sku(of), location: location(at), units
        }),
        2 => (40u8..80).prop_map(|n| Command::Confirm { id: reservation(n) }),
        2 => (40u8..80).prop_map(|n| Command::Release { id: reservation(n) }),
        1 => (40u8..80, 1u64..50).prop_map(|(n, ttl_ms)| Command::Extend { id: reservation(n), ttl_ms }),
        1 => prop::collection::vec((40u8..80).prop_map(reservation), 1..4).prop_map(|ids| Command::Acknowledge { ids }),
        1 => (prop::collection::vec((40u8..80).prop_map(reservation), 1..4), 1u64..5_000).prop_map(|(ids, keep_ms)| Command::AcknowledgeAndKeep { ids, keep_ms }),
        1 => (1u32..4).prop_map(|limit| Command::Expire { limit }),
    ]
}

/// Log entries. A few pauses between them are so long that the ledger evicts old outcomes.
pub(super) fn entries() -> impl Strategy<Value = Vec<(LogTime, Vec<Command>)>> {
    let step = prop_oneof![20 => 0u64..20, 1 => Just(IDEMPOTENCY_RETENTION_MS)];
    let entry = (step, prop::collection::vec(command(), 1..4));
    prop::collection::vec(entry, 1..60).prop_map(|steps| {
        let mut time = 1_000_000;
        let next = |(step, commands)| {
            time += step;
            (LogTime(time), commands)
        };
        steps.into_iter().map(next).collect()
    })
}

fn check_invariants(state: &Inventory, model: &Model) {
    let mut held: BTreeMap<(Sku, LocationId), u64> = BTreeMap::new();
    for (_, found) in state
        .reservations(Some(ReservationState::Reserved), None, usize::MAX)
        .0
    {
        for line in &found.lines {
            for part in &line.allocations {
                *held
                    .entry((line.sku.clone(), part.location.clone()))
                    .or_default() += part.quantity;
            }
        }
    }
    for (sku, stock) in state.stock_page(None, usize::MAX) {
        // The merchant may have lowered the number after the sales.
        let highest = model.highest.get(sku).copied().unwrap_or_default();
        assert!(
            stock.reserved() + stock.missing() <= stock.on_hand() + highest,
            "{sku} is oversold: {stock:?}"
        );
        let is_late = stock.at.iter().any(|(_, level)| level.missing() > 0);
        let has_free = stock.at.iter().any(|(_, level)| level.available() > 0);
        assert!(!(is_late && has_free), "{sku}: an order waits: {stock:?}");
        for (at, level) in stock.at.iter() {
            assert!(
                highest > 0 || level.reserved <= level.present(),
                "{sku} at {at}: {level:?}"
            );
            let owned = held
                .get(&(sku.clone(), at.clone()))
                .copied()
                .unwrap_or_default();
            assert_eq!(
                level.reserved, owned,
                "{sku} at {at}: reserved without an owner"
            );
        }
        let totals = stock.totals;
        let balance =
            i128::from(totals.received) + i128::from(totals.adjusted) - i128::from(totals.sold);
        let net = i128::from(stock.on_hand()) - i128::from(stock.missing());
        assert_eq!(balance, net, "{sku}: {totals:?}");
    }
}

type Units = Vec<(Sku, LocationId, i128)>;

/// The units on hand and reserved, the outcome of each command id, and the state of each
/// reservation. Units that were sold in advance make `on_hand` negative.
#[derive(Default)]
struct Model {
    backorder_limits: HashMap<Sku, i128>,
    /// The highest number of units in advance so far.
    highest: HashMap<Sku, u64>,
    on_hand: HashMap<(Sku, LocationId), i128>,
    held: HashMap<(Sku, LocationId), i128>,
    known: HashMap<Uuid, (String, OutcomeCode, u64)>,
    reservations: HashMap<Uuid, (ReservationState, Units, u64)>,
    settled: HashMap<Uuid, u64>,
}

impl Model {
    fn free(&self, sku: &Sku, at: &LocationId) -> i128 {
        let key = (sku.clone(), at.clone());
        self.on_hand.get(&key).copied().unwrap_or_default()
            - self.held.get(&key).copied().unwrap_or_default()
    }

    fn places(&self, sku: &Sku) -> Vec<LocationId> {
        let known = |at: &LocationId| self.on_hand.contains_key(&(sku.clone(), at.clone()));
        (0..4).map(location).filter(known).collect()
    }

    /// Units that the shop can still sell in advance.
    fn backorderable(&self, sku: &Sku) -> i128 {
        let free = self.places(sku).into_iter().map(|at| self.free(sku, &at));
        let promised: i128 = free.map(|free| (-free).max(0)).sum();
        let units = self.backorder_limits.get(sku).copied().unwrap_or_default();
        (units - promised).max(0)
    }

    /// Free units that the shop can still sell. The others stay for earlier promises.
    fn left_in_stock(&self, sku: &Sku) -> i128 {
        let places = self.places(sku).into_iter();
        let free: Vec<i128> = places.map(|at| self.free(sku, &at)).collect();
        let here: i128 = free.iter().map(|free| (*free).max(0)).sum();
        let promised: i128 = free.iter().map(|free| (-*free).max(0)).sum();
        let units = self.backorder_limits.get(sku).copied().unwrap_or_default();
        (here - (promised - units).max(0)).max(0)
    }

    /// Free units go to the locations whose orders wait.
    fn serve(&mut self, sku: &Sku) {
        let on_hand = |model: &Self, at: &LocationId| model.on_hand[&(sku.clone(), at.clone())];
        loop {
            let places = self.places(sku);
            let to = places.iter().find(|at| on_hand(self, at) < 0);
            let from = places.iter().find(|at| self.free(sku, at) > 0);
            let (Some(to), Some(from)) = (to, from) else {
                return;
            };
            let units = self.free(sku, from).min(-on_hand(self, to));
            *self.on_hand.get_mut(&(sku.clone(), from.clone())).unwrap() -= units;
            *self.on_hand.get_mut(&(sku.clone(), to.clone())).unwrap() += units;
        }
    }

    /// Applies a command with the ledger's outcome, and checks that the numbers allow this outcome.
    fn follow(&mut self, now: u64, command: &Command, outcome: &Outcome) {
        let forget = |until: &u64| *until <= now;
        self.known.retain(|_, (_, _, until)| !forget(until));
        let (id, content) = match command {
            Command::Receive { id, .. }
            | Command::Adjust { id, .. }
            | Command::Move { id, .. }
            | Command::Count { id, .. }
            | Command::InAdvance { id, .. } => (id.uuid(), format!("{command:?}")),
            Command::Reserve { id, .. } | Command::Purchase { id, .. } => {
                (id.uuid(), format!("{command:?}"))
            }
            _ => return self.follow_state(now, command, outcome),
        };
        if let Some((first, code, _)) = self.known.get(&id) {
            let expected = if *first == content {
                *code
            } else {
                OutcomeCode::ConflictingDuplicate
            };
            assert_eq!(outcome.code, expected, "a duplicate of {content}");
            return;
        }
        self.known.insert(id, (content, outcome.code, u64::MAX));
        if outcome.code != OutcomeCode::Ok
            || matches!(
                command,
                Command::Receive { .. }
                    | Command::Adjust { .. }
                    | Command::Move { .. }
                    | Command::Count { .. }
                    | Command::InAdvance { .. }
            )
        {
            self.known.get_mut(&id).unwrap().2 = now + IDEMPOTENCY_RETENTION_MS;
        }
        self.decide(now, id, command, outcome);
    }

    fn decide(&mut self, now: u64, id: Uuid, command: &Command, outcome: &Outcome) {
        let ok = outcome.code == OutcomeCode::Ok;
        match command {
            Command::Receive {
                sku,
                location,
                quantity,
                ..
            } => {
                assert!(ok);
                *self
                    .on_hand
                    .entry((sku.clone(), location.clone()))
                    .or_default() += i128::from(quantity.get());
            }
            Command::Adjust {
                sku,
                location,
                delta,
                ..
            } => {
                assert_eq!(
                    ok,
                    self.on_hand.contains_key(&(sku.clone(), location.clone()))
                );
                if ok {
                    // Reserved units stay on hand, and the outcome reports them as missing.
                    let made = i128::from(*delta).max(-self.free(sku, location).max(0));
                    *self
                        .on_hand
                        .get_mut(&(sku.clone(), location.clone()))
                        .unwrap() += made;
                    let short = outcome.lines[0]
                        .shortage
                        .as_ref()
                        .map_or(0, |shortage| i128::from(shortage.0 - shortage.1));
                    assert_eq!(short, made - i128::from(*delta));
                }
            }
            Command::Count {
                sku,
                location,
                expected,
                on_hand,
                ..
            } => {
                let key = (sku.clone(), location.clone());
                let before = self.on_hand.get(&key).copied().unwrap_or_default();
                let present = before.max(0);
                assert_eq!(
                    ok,
                    expected.is_none_or(|expected| i128::from(expected) == present)
                );
                if ok {
                    let wanted = i128::from(*on_hand) - present;
                    let made = wanted.max(-self.free(sku, location).max(0));
                    self.on_hand.insert(key, before + made);
                }
            }
            Command::InAdvance {
                sku,
                location,
                units,
                ..
            } => {
                assert!(ok);
                self.backorder_limits
                    .insert(sku.clone(), i128::from(*units));
                let highest = self.highest.entry(sku.clone()).or_default();
                *highest = (*highest).max(*units);
                if self.places(sku).is_empty() {
                    self.on_hand.insert((sku.clone(), location.clone()), 0);
                }
            }
            Command::Move {
                sku,
                from,
                to,
                quantity,
                ..
            } => {
                assert_eq!(ok, self.free(sku, from) >= i128::from(quantity.get()));
                if ok {
                    *self.on_hand.get_mut(&(sku.clone(), from.clone())).unwrap() -=
                        i128::from(quantity.get());
                    *self.on_hand.entry((sku.clone(), to.clone())).or_default() +=
                        i128::from(quantity.get());
                }
            }
            Command::Reserve { lines, ttl_ms, .. } => {
                self.take(id, lines, outcome, ReservationState::Reserved, now + ttl_ms)
            }
            Command::Purchase { lines, .. } => {
                self.take(id, lines, outcome, ReservationState::Confirmed, 0)
            }
            _ => {}
        }
    }

    fn take(
        &mut self,
        id: Uuid,
        lines: &[Line],
        outcome: &Outcome,
        state: ReservationState,
        until: u64,
    ) {
        if outcome.code != OutcomeCode::Ok {
            return self.check_refusal(lines, outcome);
        }
        let mut units = Vec::new();
        for answered in &outcome.lines {
            let wanted: i128 = lines
                .iter()
                .filter(|line| line.sku == answered.sku)
                .map(|line| i128::from(line.quantity.get()))
                .sum();
            let given: i128 = answered
                .allocations
                .iter()
                .map(|part| i128::from(part.quantity))
                .sum();
            assert_eq!(given, wanted, "{} of {}", given, answered.sku);
            let sku = &answered.sku;
            assert!(
                given <= self.left_in_stock(sku) + self.backorderable(sku),
                "{sku} was promised to others"
            );
            let beyond = answered.allocations.iter().map(|part| {
                let free = self.free(&answered.sku, &part.location).max(0);
                (i128::from(part.quantity) - free).max(0)
            });
            assert!(
                beyond.sum::<i128>() <= self.backorderable(&answered.sku),
                "oversold {}",
                answered.sku
            );
            for part in &answered.allocations {
                units.push((
                    answered.sku.clone(),
                    part.location.clone(),
                    i128::from(part.quantity),
                ));
            }
        }
        for (sku, at, quantity) in &units {
            let book = if state == ReservationState::Reserved {
                &mut self.held
            } else {
                &mut self.on_hand
            };
            *book.entry((sku.clone(), at.clone())).or_default() +=
                if state == ReservationState::Reserved {
                    *quantity
                } else {
                    -quantity
                };
        }
        self.reservations.insert(id, (state, units, until));
    }

    /// The ledger may refuse a command with one line only if there are too few units.
    fn check_refusal(&self, lines: &[Line], outcome: &Outcome) {
        if let ([only], OutcomeCode::InsufficientStock) = (lines, outcome.code) {
            let anywhere = (0..4)
                .map(location)
                .filter(|at| only.locations.is_empty() || only.locations.contains(at));
            let places = self.places(&only.sku);
            let anywhere: Vec<LocationId> = anywhere.collect();
            let free: Vec<i128> = anywhere
                .iter()
                .map(|at| self.free(&only.sku, at).max(0))
                .collect();
            let in_stock: i128 = if only.may_split {
                free.iter().sum()
            } else {
                free.iter().copied().max().unwrap()
            };
            let in_stock = in_stock.min(self.left_in_stock(&only.sku));
            let has_place = anywhere.iter().any(|at| places.contains(at));
            let backorderable = match has_place {
                true => self.backorderable(&only.sku),
                false => 0,
            };
            let most = in_stock + backorderable;
            assert!(
                most < i128::from(only.quantity.get()),
                "refused {only:?} with {most} free"
            );
            let told = (u64::from(only.quantity.get()), u64::try_from(most).unwrap());
            assert_eq!(outcome.lines[0].shortage.as_deref(), Some(&told));
        }
    }

    fn follow_state(&mut self, now: u64, command: &Command, outcome: &Outcome) {
        match command {
            Command::Acknowledge { ids } | Command::AcknowledgeAndKeep { ids, .. } => {
                for id in ids {
                    if let Some(found) = self
                        .reservations
                        .get_mut(&id.uuid())
                        .filter(|found| found.0 == ReservationState::Confirmed)
                    {
                        found.0 = ReservationState::Acknowledged;
                        self.settled.insert(id.uuid(), now);
                    }
                }
            }
            Command::Confirm { id } => {
                self.settle(now, id.uuid(), ReservationState::Confirmed, outcome)
            }
            Command::Release { id } => {
                self.settle(now, id.uuid(), ReservationState::Released, outcome)
            }
            Command::Extend { id, ttl_ms } if outcome.code == OutcomeCode::Ok => {
                let (state, _, until) = self.reservations.get_mut(&id.uuid()).unwrap();
                assert!(*state == ReservationState::Reserved && *until > now);
                *until = now + ttl_ms;
            }
            _ => {}
        }
    }

    fn settle(&mut self, now: u64, id: Uuid, to: ReservationState, outcome: &Outcome) {
        let Some((state, units, until)) = self.reservations.get(&id).cloned() else {
            return assert_eq!(outcome.code, OutcomeCode::NotFound);
        };
        let expected = match (state, to) {
            (ReservationState::Reserved, _) if until <= now => OutcomeCode::Expired,
            (ReservationState::Reserved, _) => OutcomeCode::Ok,
            (
                ReservationState::Confirmed | ReservationState::Acknowledged,
                ReservationState::Confirmed,
            )
            | (ReservationState::Released, ReservationState::Released) => OutcomeCode::Ok,
            (ReservationState::Confirmed | ReservationState::Acknowledged, _) => {
                OutcomeCode::AlreadyConfirmed
            }
            (ReservationState::Released, _) => OutcomeCode::AlreadyReleased,
            _ => OutcomeCode::Expired,
        };
        assert_eq!(outcome.code, expected, "{state:?} to {to:?}");
        if state == ReservationState::Reserved {
            let next = if expected == OutcomeCode::Ok {
                to
            } else {
                ReservationState::Expired
            };
            for (sku, at, quantity) in units {
                *self.held.get_mut(&(sku.clone(), at.clone())).unwrap() -= quantity;
                if next == ReservationState::Confirmed {
                    *self.on_hand.get_mut(&(sku, at)).unwrap() -= quantity;
                }
            }
            self.reservations.get_mut(&id).unwrap().0 = next;
            if next != ReservationState::Confirmed {
                self.settled.insert(id, now);
            }
        }
    }

    /// Takes over expired and evicted reservations from the ledger, and checks that it was not too
    /// early.
    fn sweep(&mut self, now: u64, state: &Inventory) {
        let ids: Vec<Uuid> = self.reservations.keys().copied().collect();
        for id in ids {
            let Some(found) = state.reservation(ReservationId::new(id)) else {
                let settled = self.settled.remove(&id).unwrap();
                assert!(
                    settled + IDEMPOTENCY_RETENTION_MS <= now,
                    "evicted too early"
                );
                self.reservations.remove(&id);
                self.known.remove(&id);
                continue;
            };
            let known = self.reservations.get_mut(&id).unwrap();
            if known.0 == ReservationState::Reserved && found.state == ReservationState::Expired {
                assert!(known.2 <= now, "expired too early");
                known.0 = ReservationState::Expired;
                for (sku, at, quantity) in known.1.clone() {
                    *self.held.get_mut(&(sku, at)).unwrap() -= quantity;
                }
                self.settled.insert(id, now);
            }
        }
        for sku in (0..4).map(sku) {
            self.serve(&sku);
        }
    }
}

pub(super) fn write_down(disk: &mut BTreeMap<Vec<u8>, Vec<u8>>, changes: &ChangedPages) {
    disk.extend(changes.encode());
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 400, ..ProptestConfig::default() })]

    #[test]
    fn the_ledger_matches_the_model(entries in entries()) {
        let mut state = Inventory::default();
        let mut model = Model::default();
        for (time, commands) in &entries {
            state.apply_entry(*time, &[]);
            model.sweep(time.0, &state);
            for command in commands {
                let outcome = state.apply(*time, command);
                model.follow(time.0, command, &outcome);
                model.sweep(time.0, &state);
                check_invariants(&state, &model);
            }
        }
        for (sku, stock) in state.stock_page(None, usize::MAX) {
            for (at, level) in stock.at.iter() {
                prop_assert_eq!(i128::from(level.on_hand), model.on_hand[&(sku.clone(), at.clone())]);
            }
        }
    }

    #[test]
    fn a_log_applied_twice_or_restored_halfway_gives_the_same_state(entries in entries(), cut in 0usize..60) {
        let mut first = Inventory::default();
        let mut second = Inventory::default();
        let mut disk = BTreeMap::new();
        let mut outcomes = Vec::new();
        for (time, commands) in &entries {
            // Encode the entry as in the log.
            let entry = Entry::new(*time, commands);
            outcomes.push(first.apply_entry(entry.time, &entry.decode().unwrap()));
            write_down(&mut disk, &first.take_changes());
        }
        for (index, (time, commands)) in entries.iter().enumerate() {
            if index == cut {
                let mut loader = RecordLoader::default();
                second.freeze().each_record(|key, value| loader.load(key, value)).unwrap();
                second = loader.finish();
            }
            prop_assert_eq!(&second.apply_entry(*time, commands), &outcomes[index]);
        }
        prop_assert_eq!(first.state_hash(), second.state_hash());
        let pages: Vec<_> = disk.into_iter().collect();
        let mut third = Inventory::from_pages(&pages).unwrap();
        prop_assert_eq!(first.state_hash(), third.state_hash());
        // Loading also rebuilds the order of evictions, which is not on disk.
        let late = LogTime(entries.last().map_or(0, |(time, _)| time.0) + IDEMPOTENCY_RETENTION_MS);
        prop_assert_eq!(first.apply_entry(late, &[]), third.apply_entry(late, &[]));
        prop_assert_eq!(first.state_hash(), third.state_hash());
    }
}

fn set_backorder_limit(state: &mut Inventory, n: u8, of: u8, units: u64) {
    let command = Command::InAdvance {
        id: CommandId::new(id(n)),
        sku: sku(of),
        location: location(0),
        units,
    };
    assert_eq!(state.apply(LogTime(1), &command).code, OutcomeCode::Ok);
}

#[test]
fn received_units_first_serve_backorders() {
    let mut state = Inventory::default();
    set_backorder_limit(&mut state, 1, 0, 5);
    let buy = |state: &mut Inventory, n, units| {
        let purchase = Command::Purchase {
            id: reservation(n),
            lines: vec![line(0, units, &[], true)],
            memo: None,
        };
        let outcome = state.apply(LogTime(2), &purchase);
        let available = outcome.lines[0].shortage.as_ref().map(|numbers| numbers.1);
        (outcome.code, available)
    };
    assert_eq!(buy(&mut state, 50, 4), (OutcomeCode::Ok, None));
    assert_eq!(
        buy(&mut state, 51, 2),
        (OutcomeCode::InsufficientStock, Some(1))
    );
    // The units arrive at another location than the one that owes them.
    receive(&mut state, 2, 0, 1, 3);
    let stock = state.stock(&sku(0)).unwrap();
    assert_eq!(stock.on_hand(), 0);
    assert_eq!(stock.missing(), 1);
    assert_eq!(stock.available(), 4);
    // Now the merchant sells from stock only, and one order still waits.
    set_backorder_limit(&mut state, 3, 0, 0);
    assert_eq!(state.stock(&sku(0)).unwrap().available(), 0);
    receive(&mut state, 4, 0, 1, 3);
    assert_eq!(state.stock(&sku(0)).unwrap().available(), 2);
    assert_eq!(
        buy(&mut state, 52, 3),
        (OutcomeCode::InsufficientStock, Some(2))
    );
}

#[test]
fn received_units_stay_for_a_checkout_that_began_before_a_lower_limit() {
    let mut state = Inventory::default();
    set_backorder_limit(&mut state, 1, 0, 3);
    let reserve = Command::Reserve {
        id: reservation(50),
        lines: vec![line(0, 3, &[], true)],
        ttl_ms: 100,
        memo: None,
    };
    assert_eq!(state.apply(LogTime(1), &reserve).code, OutcomeCode::Ok);
    set_backorder_limit(&mut state, 2, 0, 0);
    // The units arrive at another location than the one that owes them.
    receive(&mut state, 3, 0, 1, 4);
    assert_eq!(state.stock(&sku(0)).unwrap().available(), 1);
    let purchase = Command::Purchase {
        id: reservation(51),
        lines: vec![line(0, 2, &[], true)],
        memo: None,
    };
    let refused = state.apply(LogTime(2), &purchase);
    assert_eq!(refused.lines[0].shortage.as_deref(), Some(&(2, 1)));
    let confirm = Command::Confirm {
        id: reservation(50),
    };
    assert_eq!(state.apply(LogTime(3), &confirm).code, OutcomeCode::Ok);
    let stock = state.stock(&sku(0)).unwrap();
    assert_eq!(stock.missing(), 0);
    assert_eq!(stock.on_hand(), 1);
}

fn receive(state: &mut Inventory, n: u8, of: u8, at: u8, units: u32) {
    let command = Command::Receive {
        id: CommandId::new(id(n)),
        sku: sku(of),
        location: location(at),
        quantity: Quantity::new(units).unwrap(),
    };
    assert_eq!(state.apply(LogTime(1), &command).code, OutcomeCode::Ok);
}

#[test]
fn a_purchase_sells_all_lines_or_none_and_lists_the_missing_units() {
    let mut state = Inventory::default();
    receive(&mut state, 1, 0, 0, 5);
    receive(&mut state, 2, 1, 0, 1);
    let lines = vec![
        line(0, 3, &[], true),
        line(1, 2, &[], true),
        line(0, 3, &[], true),
    ];
    let refused = state.apply(
        LogTime(2),
        &Command::Purchase {
            id: reservation(50),
            lines,
            memo: None,
        },
    );
    assert_eq!(refused.code, OutcomeCode::InsufficientStock);
    let named: Vec<_> = refused
        .lines
        .iter()
        .map(|line| (line.sku.to_string(), line.shortage.as_deref().copied()))
        .collect();
    assert_eq!(
        named,
        [
            ("sku-1".to_owned(), Some((2, 1))),
            ("sku-0".to_owned(), Some((3, 2)))
        ]
    );
    assert_eq!(state.stock(&sku(0)).unwrap().available(), 5);
}

#[test]
fn a_replacement_takes_the_units_of_a_hold_unless_that_is_confirmed() {
    let old = reservation(50);
    let all = vec![line(0, 5, &[], true)];
    let replace = |lines: &[Line]| Command::Replace {
        old,
        id: reservation(51),
        lines: lines.to_vec(),
        ttl_ms: None,
        memo: None,
        preferred: Vec::new(),
    };
    let holding = || {
        let mut state = Inventory::default();
        receive(&mut state, 1, 0, 0, 5);
        let reserve = Command::Reserve {
            id: old,
            lines: all.clone(),
            ttl_ms: 100,
            memo: None,
        };
        assert_eq!(state.apply(LogTime(1), &reserve).code, OutcomeCode::Ok);
        state
    };

    for (at, ended) in [
        (2, ReservationState::Released),
        (200, ReservationState::Expired),
    ] {
        let mut state = holding();
        for is_repeated in [false, true] {
            let outcome = state.apply(LogTime(at), &replace(&all));
            assert_eq!(outcome.code, OutcomeCode::Ok);
            assert_eq!(outcome.replayed, is_repeated);
            assert_eq!(state.reservation(old).unwrap().state, ended);
            assert_eq!(state.stock(&sku(0)).unwrap().totals.sold, 5);
        }
    }

    let mut state = holding();
    let refused = state.apply(LogTime(2), &replace(&[line(0, 6, &[], true)]));
    assert_eq!(refused.code, OutcomeCode::InsufficientStock);
    assert_eq!(state.stock(&sku(0)).unwrap().available(), 5);

    let mut state = holding();
    receive(&mut state, 2, 0, 0, 5);
    state.apply(LogTime(2), &Command::Confirm { id: old });
    let refused = state.apply(LogTime(3), &replace(&all));
    assert_eq!(refused.code, OutcomeCode::AlreadyConfirmed);
    assert_eq!(state.stock(&sku(0)).unwrap().available(), 5);

    let mut state = Inventory::default();
    receive(&mut state, 1, 0, 0, 5);
    let refused = state.apply(LogTime(2), &replace(&all));
    assert_eq!(refused.code, OutcomeCode::NotFound);
}

#[test]
fn a_line_chooses_its_locations_and_whether_to_split() {
    let mut state = Inventory::default();
    receive(&mut state, 1, 0, 0, 2);
    receive(&mut state, 2, 0, 1, 3);
    let whole = Command::Reserve {
        id: reservation(50),
        lines: vec![line(0, 4, &[], false)],
        ttl_ms: 10,
        memo: None,
    };
    assert_eq!(
        state.apply(LogTime(2), &whole).lines[0].shortage.as_deref(),
        Some(&(4, 3))
    );
    let split = Command::Reserve {
        id: reservation(51),
        lines: vec![line(0, 4, &[1, 0, 1], true)],
        ttl_ms: 10,
        memo: None,
    };
    let given = state.apply(LogTime(2), &split);
    let parts: Vec<_> = given.lines[0]
        .allocations
        .iter()
        .map(|part| (part.location.to_string(), part.quantity))
        .collect();
    assert_eq!(parts, [("l-1".to_owned(), 3), ("l-0".to_owned(), 1)]);
}

#[test]
fn an_expired_hold_cannot_be_confirmed_even_before_the_sweep() {
    let mut state = Inventory::default();
    receive(&mut state, 1, 0, 0, 2);
    let hold = Command::Reserve {
        id: reservation(50),
        lines: vec![line(0, 2, &[], true)],
        ttl_ms: 10,
        memo: Some("m".into()),
    };
    assert_eq!(state.apply(LogTime(5), &hold).expires_at, Some(LogTime(15)));
    state.apply(
        LogTime(6),
        &Command::Extend {
            id: reservation(50),
            ttl_ms: 20,
        },
    );
    assert_eq!(
        state.apply(LogTime(7), &hold).expires_at,
        Some(LogTime(15)),
        "a repeated command must have its first outcome"
    );
    assert_eq!(
        [25, 26].map(|at| state.expire_due(LogTime(at)).len()),
        [0, 1]
    );
    assert_eq!(
        state
            .apply(
                LogTime(26),
                &Command::Confirm {
                    id: reservation(50)
                }
            )
            .code,
        OutcomeCode::Expired
    );
    assert_eq!(state.stock(&sku(0)).unwrap().available(), 2);
    assert_eq!(state.reservation(reservation(50)).unwrap().memo, None);
}

#[test]
fn a_kept_memo_goes_at_its_time_also_in_a_quiet_shop() {
    let mut state = Inventory::default();
    receive(&mut state, 1, 0, 0, 1);
    let id = reservation(50);
    let purchase = Command::Purchase {
        id,
        lines: vec![line(0, 1, &[], true)],
        memo: Some("m".into()),
    };
    state.apply(LogTime(5), &purchase);
    state.apply(
        LogTime(10),
        &Command::AcknowledgeAndKeep {
            ids: vec![id],
            keep_ms: 100,
        },
    );
    let kept_since = |state: &Inventory, at| {
        let cursor = (LogTime(at), ReservationId::new(Uuid::nil()));
        state.with_kept_memos(cursor, 10).0.len()
    };
    assert_eq!([10, 11].map(|at| kept_since(&state, at)), [1, 0]);
    assert!(state.expire_due(LogTime(109)).is_empty());
    let due = state.expire_due(LogTime(110));
    assert_eq!(due.len(), 1);
    state.apply_entry(LogTime(110), &due);
    assert_eq!(state.reservation(id).unwrap().memo, None);
}

#[test]
fn thousands_of_holds_expire_with_one_log_entry() {
    let mut state = Inventory::default();
    receive(&mut state, 1, 0, 0, 3_000);
    for n in 0..3_000 {
        let id = ReservationId::new(Uuid::from_u128(n));
        let lines = vec![line(0, 1, &[], true)];
        state.apply(
            LogTime(1),
            &Command::Reserve {
                id,
                lines,
                ttl_ms: 10,
                memo: None,
            },
        );
    }
    let expire = state.expire_due(LogTime(11));
    state.apply_entry(LogTime(11), &expire);
    assert_eq!(state.stock(&sku(0)).unwrap().reserved(), 0);
}

#[test]
fn ids_out_of_time_and_overflow_are_refused() {
    let mut state = Inventory::default();
    let at = |ms: u64| Uuid::new_v7(uuid::Timestamp::from_unix(uuid::NoContext, ms / 1_000, 0));
    let now = LogTime(10 * IDEMPOTENCY_RETENTION_MS);
    let receive = |id, units| Command::Receive {
        id: CommandId::new(id),
        sku: sku(0),
        location: location(0),
        quantity: Quantity::new(units).unwrap(),
    };
    assert_eq!(
        state
            .apply(
                now,
                &receive(at(now.0 - IDEMPOTENCY_RETENTION_MS - 2_000), 1)
            )
            .code,
        OutcomeCode::IdTooOld
    );
    assert_eq!(
        state.apply(now, &receive(at(now.0 + 7_200_000), 1)).code,
        OutcomeCode::IdFromFuture
    );
    assert_eq!(
        state.apply(now, &receive(at(now.0), 1)).code,
        OutcomeCode::Ok
    );
    let delta = i64::try_from(MAX_ON_HAND).unwrap();
    let adjust = Command::Adjust {
        id: CommandId::new(id(1)),
        sku: sku(0),
        location: location(0),
        delta,
    };
    assert_eq!(state.apply(now, &adjust).code, OutcomeCode::Overflow);
    let mut count = |n: usize| {
        let id = CommandId::new(Uuid::from_u128(n as u128));
        let location = format!("shelf-{n}").parse().unwrap();
        state
            .apply(
                now,
                &Command::Count {
                    id,
                    sku: sku(1),
                    location,
                    expected: None,
                    on_hand: MAX_ON_HAND,
                },
            )
            .code
    };
    assert!((0..MAX_LOCATIONS).all(|n| count(n) == OutcomeCode::Ok));
    assert_eq!(
        count(MAX_LOCATIONS),
        OutcomeCode::Overflow,
        "more would stop every node for good"
    );
    // Use a new ledger, because the old one would first evict the many outcomes above.
    state = Inventory::default();
    let from_a_fast_clock = receive(at(now.0 + 3_600_000), 1);
    let codes = [now, now.plus_ms(IDEMPOTENCY_RETENTION_MS)]
        .map(|now| state.apply_entry(now, std::slice::from_ref(&from_a_fast_clock))[0].code);
    assert_eq!(
        codes,
        [OutcomeCode::Ok, OutcomeCode::IdTooOld],
        "the ledger executed a command twice"
    );
}

#[test]
fn a_query_visits_a_limited_number_of_reservations() {
    let mut state = Inventory::default();
    receive(&mut state, 1, 0, 0, 1_000_000);
    let ids: Vec<_> = (0..2 * MAX_VISITED as u128)
        .map(|n| ReservationId::new(Uuid::from_u128(n)))
        .collect();
    let lines = || vec![line(0, 1, &[], true)];
    ids.iter().for_each(|id| {
        drop(state.apply(
            LogTime(2),
            &Command::Purchase {
                id: *id,
                lines: lines(),
                memo: None,
            },
        ))
    });
    let last = *ids.last().unwrap();
    state.apply(LogTime(2), &Command::Acknowledge { ids: vec![last] });
    // Only the last reservation matches, so the first page is empty, but has a next one.
    let (found, next) = state.reservations(Some(ReservationState::Acknowledged), None, 10);
    assert_eq!(found.len(), 0);
    assert_eq!(next, Some(ids[MAX_VISITED - 1]));
    let (found, next) = state.reservations(Some(ReservationState::Acknowledged), next, 10);
    assert_eq!(found[0].0, last);
    assert_eq!(next, None);
}
