//! What a shopper should have paid, unit by unit. It shares no code with the product.

use rand::{Rng, RngExt, seq::IndexedRandom};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Place {
    Shelf,
    Shopper,
    /// Cancelled or returned.
    Gone,
}

#[derive(Clone, Debug)]
pub(super) struct Unit {
    pub(super) sku: &'static str,
    /// Empty for the shop.
    pub(super) seller: &'static str,
    /// After its share of the discounts.
    pub(super) price: i64,
    pub(super) place: Place,
    pub(super) is_refunded: bool,
}

pub(super) const SHIPPING: &str = "shipping";
pub(super) const FEE: &str = "fee";

/// What the shopper pays for a line, for the shipping of a seller, or as the fee.
#[derive(Debug)]
pub(super) struct Item {
    /// A SKU, [`SHIPPING`] or [`FEE`].
    name: &'static str,
    seller: &'static str,
    paid: i64,
    /// The part of it that staff chose to keep.
    retained: i64,
    /// By how much staff have lowered the price of one unit.
    reduction: i64,
}

impl Item {
    fn open(&self) -> i64 {
        self.paid - self.retained
    }

    fn refund(&mut self, amount: i64) {
        self.paid -= amount;
        self.retained = self.retained.min(self.paid);
    }
}

#[derive(Debug, Default)]
pub(super) struct Order {
    pub(super) units: Vec<Unit>,
    /// Lines by SKU, then shipping, then the fee. The sequence decides who gets a rounded cent.
    items: Vec<Item>,
}

impl Order {
    pub(super) fn charge(&mut self, name: &'static str, seller: &'static str, paid: i64) {
        self.items.push(Item {
            name,
            seller,
            paid,
            retained: 0,
            reduction: 0,
        });
    }

    fn items_of(&mut self, seller: &str) -> impl Iterator<Item = &mut Item> {
        let items = self.items.iter_mut();
        items.filter(move |item| item.seller == seller)
    }

    fn line(&mut self, sku: &str) -> &mut Item {
        self.items.iter_mut().find(|item| item.name == sku).unwrap()
    }

    /// What the shopper pays for the goods of one seller.
    pub(super) fn kept(&self, seller: &str) -> i64 {
        let own = self.items.iter().filter(|item| item.seller == seller);
        own.map(|item| item.paid).sum()
    }

    pub(super) fn count(&self, sku: &str, place: Place) -> usize {
        let units = self.units.iter();
        units
            .filter(|unit| unit.sku == sku && unit.place == place)
            .count()
    }

    /// The position of a unit.
    pub(super) fn any(&self, random: &mut impl Rng, fits: impl Fn(&Unit) -> bool) -> Option<usize> {
        let fitting: Vec<usize> = (0..self.units.len())
            .filter(|at| fits(&self.units[*at]))
            .collect();
        fitting.choose(random).copied()
    }

    fn paid_units(&self, sku: &str) -> usize {
        let units = self.units.iter();
        units
            .filter(|unit| unit.sku == sku && !unit.is_refunded)
            .count()
    }

    /// What a unit gives back: its lowered price, as far as its line has it left.
    pub(super) fn due(&mut self, at: usize) -> i64 {
        let unit = self.units[at].clone();
        let line = self.line(unit.sku);
        i64::from(!unit.is_refunded) * (unit.price - line.reduction).clamp(0, line.open())
    }

    pub(super) fn refund_unit(&mut self, at: usize, deduction: i64) {
        let due = self.due(at);
        if !std::mem::replace(&mut self.units[at].is_refunded, true) {
            let line = self.line(self.units[at].sku);
            line.reduction = 0;
            line.retained += deduction;
            line.refund(due - deduction);
        }
    }

    /// The unit with the lowered price is the last to be cancelled.
    pub(super) fn cancel_unit(&mut self, at: usize) {
        let sku = self.units[at].sku;
        let mut reduction = 0;
        if self.paid_units(sku) > 1 {
            reduction = std::mem::take(&mut self.line(sku).reduction);
        }
        self.refund_unit(at, 0);
        self.line(sku).reduction = reduction;
    }

    fn is_refunded(&self, seller: &str) -> bool {
        let mut units = self.units.iter();
        units.all(|unit| unit.seller != seller || unit.is_refunded)
    }

    /// Retains the shipping, if it would go back now.
    pub(super) fn keep_shipping(&mut self, seller: &str) {
        if self.is_refunded(seller) {
            for item in self.items_of(seller).filter(|item| item.name == SHIPPING) {
                item.retained = item.paid;
            }
        }
    }

    /// The goods of a seller end when nothing of them stays paid. Shipping goes back with the last unit
    /// of its seller, and the fee with the last of all.
    pub(super) fn settle(&mut self) {
        for at in 0..self.units.len() {
            if self.kept(self.units[at].seller) == 0 {
                let unit = &mut self.units[at];
                unit.is_refunded = true;
                if unit.place == Place::Shelf {
                    unit.place = Place::Gone;
                }
            }
        }
        for at in 0..self.items.len() {
            let is_due = match self.items[at].name {
                SHIPPING => self.is_refunded(self.items[at].seller),
                FEE => self.units.iter().all(|unit| unit.is_refunded),
                _ => false,
            };
            if is_due {
                let item = &mut self.items[at];
                item.paid = item.retained;
            }
        }
    }

    /// Lowers the price of a unit's line.
    pub(super) fn reduce(&mut self, random: &mut impl Rng, at: usize) -> Option<i64> {
        let unit = self.units[at].clone();
        let line = self.line(unit.sku);
        let most = Some(unit.price.min(line.paid)).filter(|most| *most > 0)?;
        let amount = random.random_range(1..=most);
        line.refund(amount);
        line.reduction += amount;
        Some(amount)
    }

    /// Refunds an amount, sometimes all that is left. It lowers what the shopper keeps in proportion,
    /// and then what the shop has retained.
    pub(super) fn refund_amount(&mut self, random: &mut impl Rng, seller: &str) -> Option<i64> {
        let left = Some(self.kept(seller)).filter(|left| *left > 0)?;
        let amount = match random.random_ratio(1, 5) {
            true => left,
            false => random.random_range(1..=left.min(900)),
        };
        let mut rest = amount;
        let weights: [fn(&Item) -> i64; 2] = [Item::open, |item| item.retained];
        for weight in weights {
            let whole: i64 = self.items_of(seller).map(|item| weight(item)).sum();
            let taken = rest.min(whole);
            let mut below = 0;
            let mut given = 0;
            for item in self.items_of(seller).filter(|_| taken > 0) {
                below += weight(item);
                let sum = (2 * taken * below + whole) / (2 * whole);
                item.refund(sum - given);
                given = sum;
            }
            rest -= taken;
        }
        Some(amount)
    }
}
