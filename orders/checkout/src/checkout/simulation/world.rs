//! The stores around a checkout: the real ledger, PostgreSQL's tables, and the carts in the Redis
//! of the home region.

use std::collections::{BTreeMap, BTreeSet};

use inventory_api::ReservationState;
use inventory_raft::ledger::{Command, Inventory, LogTime, Outcome, Reservation};
use orders_records::{AcceptedOrder, PaymentChoice, testing::accepted};
use storefront_types::{CommandId, Currency, OrderId, Quantity, ReservationId, Sku};
use uuid::Uuid;

use crate::cart::{CartRecord, ids_to_check, successor, tests::quote};

pub(super) const HOUR_S: i64 = 3_600;
pub(super) const DAY_S: i64 = 24 * HOUR_S;

/// A guest, and the account to which the same person belongs.
const GUEST: usize = 0;
const ACCOUNT: usize = 1;

type Units = Vec<(Sku, u32)>;

/// A person and a region.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Place {
    owner: usize,
    is_home: bool,
}

impl Place {
    pub(super) const AT_HOME: [Self; 2] = [
        Self {
            owner: GUEST,
            is_home: true,
        },
        Self {
            owner: ACCOUNT,
            is_home: true,
        },
    ];
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Payment {
    /// The shopper has not confirmed it yet.
    Waiting,
    Authorised,
    Declined,
    Voided,
}

/// A cart in Redis, and the version that PostgreSQL has.
#[derive(Clone, Debug)]
struct Live {
    record: CartRecord,
    base: i64,
}

pub(super) struct World {
    seed: u64,
    pub(super) now_s: i64,
    ledger: Inventory,
    pub(super) has_leader: bool,
    takes_payments: bool,
    has_faults: bool,
    database_is_up: bool,
    redis: [Option<Live>; 2],
    /// Older states of Redis with their times.
    history: Vec<(i64, [Option<Live>; 2])>,
    rows: [CartRecord; 2],
    /// PostgreSQL's orders.
    orders: BTreeMap<OrderId, Units>,
    payments: BTreeMap<OrderId, Payment>,
    /// Each sale of the ledger.
    sales: Vec<(OrderId, Units)>,
    next_unit: u32,
    next_receipt: u128,
}

impl World {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            seed: seed.wrapping_mul(0x9E37_79B9_7F4A_7C15) | 1,
            now_s: 1_000,
            ledger: Inventory::default(),
            has_leader: true,
            takes_payments: seed % 2 == 1,
            has_faults: true,
            database_is_up: true,
            redis: [None, None],
            history: Vec::new(),
            rows: Default::default(),
            orders: BTreeMap::new(),
            payments: BTreeMap::new(),
            sales: Vec::new(),
            next_unit: 0,
            next_receipt: 0,
        }
    }

    /// A random number below `limit` (xorshift).
    pub(super) fn below(&mut self, limit: usize) -> usize {
        self.seed ^= self.seed << 13;
        self.seed ^= self.seed >> 7;
        self.seed ^= self.seed << 17;
        usize::try_from(self.seed >> 33).unwrap() % limit
    }

    pub(super) fn percent(&mut self) -> usize {
        self.below(100)
    }

    pub(super) fn place(&mut self) -> Place {
        Place {
            owner: [GUEST, GUEST, ACCOUNT][self.below(3)],
            is_home: self.percent() < 80,
        }
    }

    pub(super) fn loses_response(&mut self) -> bool {
        self.has_faults && self.percent() < 10
    }

    // The ledger.

    pub(super) fn apply(&mut self, command: Command) -> Outcome {
        let id = match &command {
            Command::Purchase { id, .. } | Command::Confirm { id } => Some(*id),
            _ => None,
        };
        let was_sold = id.is_some_and(|id| self.is_sold(id));
        let now_ms = u64::try_from(self.now_s).unwrap() * 1_000;
        let outcome = self
            .ledger
            .apply_entry(LogTime(now_ms), &[Command::Expire { limit: 100 }, command])
            .remove(1);
        if let Some(id) = id.filter(|id| !was_sold && self.is_sold(*id)) {
            let lines = &self.ledger.reservation(id).unwrap().lines;
            let units = lines.iter().map(|line| (line.sku.clone(), 1)).collect();
            self.sales.push((OrderId::new(id.uuid()), units));
        }
        outcome
    }

    fn is_sold(&self, id: ReservationId) -> bool {
        self.ledger.reservation(id).is_some_and(|found| {
            matches!(
                found.state,
                ReservationState::Confirmed | ReservationState::Acknowledged
            )
        })
    }

    pub(super) fn reservation(&self, id: OrderId) -> Option<&Reservation> {
        self.ledger.reservation(id.into())
    }

    fn receive(&mut self, sku: &Sku) {
        self.next_receipt += 1;
        let id = CommandId::new(Uuid::from_u128(self.next_receipt));
        let location = "eu-1".parse().unwrap();
        self.apply(Command::Receive {
            id,
            sku: sku.clone(),
            location,
            quantity: Quantity::new(100).unwrap(),
        });
    }

    // The payment provider.

    pub(super) fn pay(&mut self, id: OrderId) -> Payment {
        let choice = if self.has_faults { self.percent() } else { 0 };
        let payment = self.payments.entry(id).or_insert(match choice {
            0..60 => Payment::Authorised,
            60..80 => Payment::Waiting,
            _ => Payment::Declined,
        });
        // The shopper confirms the payment before the next request.
        let now = *payment;
        if *payment == Payment::Waiting {
            *payment = Payment::Authorised;
        }
        now
    }

    pub(super) fn void(&mut self, id: OrderId) {
        if let Some(payment) = self
            .payments
            .get_mut(&id)
            .filter(|payment| **payment != Payment::Declined)
        {
            *payment = Payment::Voided;
        }
    }

    pub(super) fn open_payments(&self) -> Vec<OrderId> {
        let is_open = |(id, payment): &(&OrderId, &Payment)| {
            **payment == Payment::Authorised && !self.orders.contains_key(id)
        };
        self.payments
            .iter()
            .filter(is_open)
            .map(|(id, _)| *id)
            .collect()
    }

    // Carts, as `cart/store.rs` and `cart/write_behind.rs` treat them.

    pub(super) fn load(&mut self, place: Place) -> Option<CartRecord> {
        if !place.is_home {
            return self.database_is_up.then(|| self.rows[place.owner].clone());
        }
        if self.redis[place.owner].is_none() && self.database_is_up {
            let record = self.rows[place.owner].clone();
            self.redis[place.owner] = Some(Live {
                base: record.version,
                record,
            });
        }
        self.redis[place.owner]
            .as_ref()
            .map(|live| live.record.clone())
    }

    fn set_live(&mut self, owner: usize, live: Live) {
        let last_second = self.now_s - 1;
        self.history.retain(|(at, _)| *at >= last_second);
        self.history.push((self.now_s, self.redis.clone()));
        self.redis[owner] = Some(live);
    }

    pub(super) fn change<T>(
        &mut self,
        place: Place,
        change: impl FnOnce(&mut CartRecord) -> T,
    ) -> Option<(CartRecord, T)> {
        let mut record = self.load(place)?;
        let result = change(&mut record);
        record.version += 1;
        if place.is_home {
            let base = self.redis[place.owner].as_ref().map_or(0, |live| live.base);
            self.set_live(
                place.owner,
                Live {
                    record: record.clone(),
                    base,
                },
            );
        } else {
            self.rows[place.owner] = record.clone();
        }
        Some((record, result))
    }

    pub(super) fn add(&mut self, place: Place) {
        self.next_unit += 1;
        let sku = Sku::parse(&format!("u{}", self.next_unit)).unwrap();
        let now = self.now_s;
        // Some units arrive in stock only later.
        if self.percent() < 70 {
            self.receive(&sku);
        }
        // A full cart refuses more lines.
        let _ = self.change(place, |cart| {
            cart.add(&quote(sku.as_str(), 500, Currency::EUR), 1, now)
        });
    }

    pub(super) fn remove(&mut self, place: Place) {
        let nth = self.below(50);
        self.change(place, |cart| {
            if let Some(sku) = cart
                .lines
                .get(nth % cart.lines.len().max(1))
                .map(|line| line.sku.clone())
            {
                cart.update(&sku, 0).unwrap();
            }
        });
    }

    /// Compares a cart with PostgreSQL.
    pub(super) fn check(&mut self, place: Place) -> Option<CartRecord> {
        if !self.database_is_up {
            return None;
        }
        for _ in 0..4 {
            self.write_behind();
        }
        let now = self.now_s;
        let orders = self.orders.clone();
        let checked = self.change(place, |cart| {
            let known = ids_to_check(cart.id, &orders)
                .into_iter()
                .filter_map(|id| Some((id, orders.get(&id)?.clone())));
            cart.remove_sold(&known.collect());
            cart.checked_at = now;
        });
        checked.map(|(cart, ())| cart)
    }

    pub(super) fn write_behind(&mut self) {
        if !self.database_is_up {
            return;
        }
        for owner in [GUEST, ACCOUNT] {
            let Some(Live { record, base }) = self.redis[owner].clone() else {
                continue;
            };
            let row = self.rows[owner].clone();
            if base == row.version {
                self.rows[owner] = record.clone();
                self.redis[owner] = Some(Live {
                    base: record.version,
                    record,
                });
            } else {
                self.redis[owner] = Some(Live {
                    record: record.merge(&row),
                    base: row.version,
                });
            }
        }
    }

    // PostgreSQL's orders.

    pub(super) fn order(&self, cart: &CartRecord) -> AcceptedOrder {
        let units = cart.units();
        let lines: Vec<(&str, u32, i64)> = units
            .iter()
            .map(|(sku, units)| (sku.as_str(), *units, 500))
            .collect();
        let payment = self.takes_payments.then(|| PaymentChoice {
            provider: "stripe".to_owned(),
            method: None,
            waits_for_shipment: false,
        });
        AcceptedOrder {
            payment,
            ..accepted(1, &lines)
        }
    }

    pub(super) fn recorded(&self, id: OrderId) -> Option<Units> {
        self.orders
            .get(&id)
            .filter(|_| self.database_is_up)
            .cloned()
    }

    pub(super) fn record_orders(&mut self) {
        if !self.database_is_up {
            return;
        }
        let confirmed: Vec<(OrderId, Units)> = self
            .sales
            .iter()
            .filter(|(id, _)| !self.orders.contains_key(id))
            .cloned()
            .collect();
        let ids = confirmed
            .iter()
            .map(|(id, _)| ReservationId::from(*id))
            .collect();
        self.orders.extend(confirmed);
        self.apply(Command::Acknowledge { ids });
    }

    // Faults.

    pub(super) fn toggle_database(&mut self) {
        self.database_is_up = !self.database_is_up;
    }

    pub(super) fn lose_last_second(&mut self) {
        if !self.history.is_empty() {
            let at = self.below(self.history.len());
            self.redis = self.history.swap_remove(at).1;
            self.history.clear();
        }
    }

    /// PostgreSQL is never unavailable for a day, so it has everything after such a time.
    pub(super) fn pass_quiet_time(&mut self, seconds: i64) {
        self.database_is_up = true;
        self.record_orders();
        self.write_behind();
        self.now_s += seconds;
    }

    pub(super) fn repair(&mut self) {
        (self.has_faults, self.database_is_up) = (false, true);
        for unit in 1..=self.next_unit {
            self.receive(&Sku::parse(&format!("u{unit}")).unwrap());
        }
    }

    // Sign-in.

    /// The account's older cart, if it has lines and PostgreSQL confirmed it within a day.
    pub(super) fn closable(&mut self) -> Option<OrderId> {
        self.write_behind();
        let row = &self.rows[ACCOUNT];
        (self.database_is_up && !row.lines.is_empty() && self.now_s - row.checked_at <= DAY_S)
            .then_some(row.id)
    }

    /// One transaction moves the lines of the closed cart to the guest's cart.
    pub(super) fn join(&mut self, closed: OrderId) {
        self.write_behind();
        self.write_behind();
        if !self.database_is_up || self.rows[ACCOUNT].id != closed {
            return;
        }
        let [guest, account] = &mut self.rows;
        for line in std::mem::take(&mut account.lines) {
            // A full cart refuses more lines.
            let _ = guest.add(&quote(line.sku.as_str(), 500, Currency::EUR), 1, self.now_s);
        }
        account.id = successor(closed);
        guest.version += 1;
        account.version += 1;
        self.redis = [None, None];
    }

    /// A sign-in closed this cart. PostgreSQL's row says who has its lines.
    pub(super) fn reload(&mut self, place: Place, closed: OrderId) {
        if !self.database_is_up {
            return;
        }
        let row = &mut self.rows[place.owner];
        if row.id == closed {
            row.id = successor(closed);
            row.version += 1;
        }
        self.redis[place.owner] = None;
    }

    // The verdict.

    pub(super) fn problem(&mut self) -> Option<String> {
        let mut seen = BTreeSet::new();
        for (id, units) in &self.sales {
            if let Some((sku, _)) = units.iter().find(|(sku, _)| !seen.insert(sku.clone())) {
                return Some(format!("twice: {sku} in {id}"));
            }
        }
        for (id, payment) in &self.payments {
            let is_paid = *payment == Payment::Authorised;
            let is_sold = self.sales.iter().any(|(sold, _)| sold == id);
            if is_paid != is_sold {
                return Some(format!("payment {payment:?} of {id}, sold: {is_sold}"));
            }
        }
        let left = Place::AT_HOME.map(|place| self.load(place).map_or(0, |cart| cart.lines.len()));
        (left != [0, 0]).then(|| format!("stuck: {left:?} lines"))
    }
}
