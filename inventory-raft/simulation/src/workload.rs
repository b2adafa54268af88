//! The commands of the clients. There are few SKUs with little stock, so the clients compete for
//! units.

use inventory_api::{Correction, Terms};
use inventory_raft::ledger::{Checkout, Command, Intent, Line, LogTime};
use storefront_types::{CommandId, LocationId, Quantity, ReservationId, Sku};
use uuid::Uuid;

use crate::rng::Rng;

const SKUS: [&str; 3] = ["hot", "warm", "cold"];
const LOCATIONS: [&str; 2] = ["east-1", "west-1"];

/// Units of every SKU at every location at the beginning.
const FIRST_STOCK: Quantity = units(12);
const ONE: Quantity = units(1);

const fn units(units: u32) -> Quantity {
    match Quantity::new(units) {
        Ok(quantity) => quantity,
        Err(_) => panic!("not a quantity"),
    }
}

/// Longer than a run, so these reservations never expire.
const LONG_TTL_MS: u64 = 1_000_000;

/// Reservations that a client may still confirm, extend or release.
const MAX_HELD: usize = 8;

pub(crate) struct Workload {
    rng: Rng,
    skus: Vec<Sku>,
    locations: Vec<LocationId>,
    held: Vec<ReservationId>,
    memo_bytes: usize,
}

/// The next operation of a client.
pub(crate) enum Operation {
    Commands(Vec<Command>),
    Read(Sku),
}

impl Workload {
    pub(crate) fn new(rng: Rng, memo_bytes: usize) -> Self {
        Self {
            rng,
            skus: SKUS
                .iter()
                .filter_map(|name| Sku::parse(name).ok())
                .collect(),
            locations: LOCATIONS
                .iter()
                .filter_map(|name| name.parse().ok())
                .collect(),
            held: Vec::new(),
            memo_bytes,
        }
    }

    pub(crate) fn skus(&self) -> Vec<Sku> {
        self.skus.clone()
    }

    /// An id without a time, so that it is never too old or from the future.
    fn id(&mut self) -> Uuid {
        let high = self.rng.draw();
        let low = self.rng.draw();
        Uuid::new_v8((u128::from(high) << 64 | u128::from(low)).to_be_bytes())
    }

    fn sku(&mut self) -> Sku {
        self.rng.pick(&self.skus).clone()
    }

    fn location(&mut self) -> LocationId {
        self.rng.pick(&self.locations).clone()
    }

    fn units(&mut self, most: u64) -> Quantity {
        let drawn = u32::try_from(self.rng.between(1, most)).unwrap_or(1);
        Quantity::new(drawn).unwrap_or(ONE)
    }

    /// The commands that receive the stock.
    pub(crate) fn first_stock(&mut self) -> Vec<Command> {
        let mut commands = Vec::new();
        for sku in self.skus() {
            for location in self.locations.clone() {
                let id = CommandId::new(self.id());
                commands.push(Command::Receive {
                    id,
                    sku: sku.clone(),
                    location,
                    quantity: FIRST_STOCK,
                });
            }
        }
        commands
    }

    pub(crate) fn next(&mut self) -> Operation {
        if self.rng.percent(35) {
            return Operation::Read(self.sku());
        }
        let together = if self.rng.percent(15) {
            self.rng.between(2, 4)
        } else {
            1
        };
        Operation::Commands((0..together).map(|_| self.command()).collect())
    }

    /// Adds a new reservation of this client.
    pub(crate) fn made(&mut self, id: ReservationId) {
        if self.held.len() == MAX_HELD {
            self.held.remove(0);
        }
        self.held.push(id);
    }

    fn command(&mut self) -> Command {
        let stock = self.rng.below(100);
        if stock >= 40 && !self.held.is_empty() && stock < 75 {
            return self.follow_up();
        }
        if self.rng.percent(8) {
            return self.checkout();
        }
        let id = CommandId::new(self.id());
        let sku = self.sku();
        let location = self.location();
        match stock {
            75..83 => Command::Receive {
                id,
                sku,
                location,
                quantity: self.units(10),
            },
            83..90 => {
                let delta = i64::try_from(self.rng.between(0, 12)).unwrap_or_default() - 8;
                Command::Adjust {
                    id,
                    sku,
                    location,
                    delta,
                }
            }
            90..95 => Command::Move {
                id,
                sku,
                from: location,
                to: self.location(),
                quantity: self.units(5),
            },
            95..97 => Command::InAdvance {
                id,
                sku,
                location,
                units: self.rng.between(0, 10),
            },
            97..100 => {
                let expected = self.rng.percent(70).then(|| self.rng.between(0, 15));
                Command::Count {
                    id,
                    sku,
                    location,
                    expected,
                    on_hand: self.rng.between(0, 20),
                }
            }
            0..3 => {
                let units = self.rng.between(0, 12);
                let correction = match self.rng.below(3) {
                    0 => Correction::OnHand {
                        units,
                        expected: None,
                    },
                    1 => Correction::WriteOff { units },
                    _ => Correction::By {
                        units: units.cast_signed() - 8,
                    },
                };
                Command::Correct {
                    id,
                    sku,
                    location,
                    correction,
                }
            }
            3..10 => self.reserve().preferring(&[location]),
            _ => self.reserve(),
        }
    }

    fn reserve(&mut self) -> Command {
        let id = ReservationId::new(self.id());
        let first = self.rng.below(self.skus.len() as u64);
        let lines = if self.rng.percent(25) { 2 } else { 1 };
        let lines = (first..first + lines).map(|at| self.line(at)).collect();
        let memo = self
            .rng
            .percent(20)
            .then(|| vec![7; self.memo_bytes].into());
        match self.rng.below(10) {
            0..4 => Command::Purchase { id, lines, memo },
            4..7 => Command::Reserve {
                id,
                lines,
                ttl_ms: self.rng.between(100, 2_000),
                memo,
            },
            _ => Command::Reserve {
                id,
                lines,
                ttl_ms: LONG_TTL_MS,
                memo,
            },
        }
    }

    fn line(&mut self, at: u64) -> Line {
        let sku = self.skus[usize::try_from(at).unwrap_or_default() % self.skus.len()].clone();
        let locations = if self.rng.percent(50) {
            Vec::new()
        } else {
            vec![self.location()]
        };
        Line {
            sku,
            quantity: self.units(5),
            locations,
            may_split: self.rng.percent(50),
        }
    }

    /// All clients share a few carts and keys.
    fn checkout(&mut self) -> Command {
        let mut shared = |kind: u128| Uuid::from_u128(kind << 64 | u128::from(self.rng.below(20)));
        let cart = ReservationId::new(shared(1));
        let names = vec![shared(2)];
        let intent = match self.rng.below(10) {
            0 => Intent::Close {
                ttl_ms: LONG_TTL_MS,
                keeps_hold: false,
            },
            1 => Intent::Refuse,
            kind => Intent::Buy {
                lines: vec![self.line(0)],
                ttl_ms: (kind > 3).then(|| self.rng.between(100, 3_000)),
                memo: None,
                preferred: Vec::new(),
            },
        };
        Command::Checkout(Box::new(Checkout {
            cart,
            names,
            has_key: self.rng.percent(50),
            asked_at: LogTime(u64::MAX),
            terms: Terms::new([self.rng.percent(50).into(); 6], [0; 6]),
            over: None,
            intent,
        }))
    }

    fn follow_up(&mut self) -> Command {
        let id = *self.rng.pick(&self.held);
        match self.rng.below(10) {
            0..4 => Command::Confirm { id },
            4..7 => Command::Release { id },
            7 => Command::Replace {
                old: id,
                id: ReservationId::new(self.id()),
                lines: vec![self.line(0)],
                ttl_ms: self.rng.percent(50).then_some(LONG_TTL_MS),
                memo: None,
                preferred: vec![self.location()],
            },
            8 => Command::Extend {
                id,
                ttl_ms: self.rng.between(100, 3_000),
            },
            _ if self.rng.percent(50) => Command::AcknowledgeAndKeep {
                ids: self.held.clone(),
                keep_ms: self.rng.between(100, 3_000),
            },
            _ => Command::Acknowledge {
                ids: self.held.clone(),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{collections::HashSet, mem::discriminant};

    use super::*;

    #[test]
    fn clients_send_every_command() {
        let mut workload = Workload::new(Rng::new(1), 1);
        let mut kinds = HashSet::new();
        for _ in 0..10_000 {
            if let Operation::Commands(commands) = workload.next() {
                for command in commands {
                    kinds.insert(discriminant(&command));
                    if let Command::Reserve { id, .. } = command {
                        workload.made(id);
                    }
                }
            }
        }
        // Nodes themselves write `Expire` and `ComputeHash`, and operators `Configure`.
        assert_eq!(kinds.len(), Command::KINDS - 3);
    }
}
