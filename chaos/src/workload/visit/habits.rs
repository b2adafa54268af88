//! What the seed decides about a shopper. Pure.

use std::{ops::Range, time::Duration};

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

/// The pause between two steps.
const THINK_MS: Range<u64> = 0..400;

/// A pause in which the shop saves the cart, and a stall can begin or end.
const LINGER_MS: Range<u64> = 1_600..5_000;

/// When an impatient shopper closes the connection: before, while or after the shop executes the
/// request.
const DISCONNECT_AFTER_MS: Range<u64> = 2..120;

/// How the goods get into the cart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Arrival {
    Guest,
    /// Registers first.
    Account,
    Link,
    Assistant,
}

/// How the first checkout names what it buys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Naming {
    Key,
    Cart,
    Quote,
    /// With the forms of the pages, which always name a quote.
    Form,
}

/// Only in a shop that takes payments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Payment {
    Card,
    /// The first card is declined.
    SecondCard,
    Page,
    /// Leaves the provider's page, and confirms the same order again.
    ComesBack,
    /// Leaves the provider's page, and confirms another address.
    CorrectsAddress,
}

/// With the number that selects one of the codes.
#[derive(Clone, Copy, Debug)]
pub(super) enum Code {
    Coupon(usize),
    GiftCard(usize),
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Edit {
    RemoveLine,
    AddLine,
    /// Empties the cart, and takes another product.
    ReplaceAll,
    OneMore,
}

/// A change of a full cart.
#[derive(Clone, Copy, Debug)]
pub(super) struct Rethink {
    pub(super) before: Duration,
    pub(super) edit: Edit,
    /// The shopper closes the connection after this time.
    pub(super) patience: Option<Duration>,
    pub(super) after: Duration,
    pub(super) looks_again: bool,
}

/// The shopper closes the connection of the first checkout.
#[derive(Clone, Copy, Debug)]
pub(super) struct HangUp {
    pub(super) after: Duration,
    pub(super) comes_back: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Afterwards {
    Leaves,
    AwaitsParcel,
    Cancels,
    /// Adds another product, and buys it after this pause.
    BuysMore(Duration),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Habits {
    pub(super) thinks: [Duration; 2],
    pub(super) arrival: Arrival,
    pub(super) naming: Naming,
    pub(super) payment: Payment,
    pub(super) signs_in: bool,
    pub(super) code: Option<Code>,
    pub(super) travels: bool,
    pub(super) rethink: Option<Rethink>,
    pub(super) hang_up: Option<HangUp>,
    pub(super) afterwards: Afterwards,
}

fn ms(random: &mut ChaCha8Rng, range: Range<u64>) -> Duration {
    Duration::from_millis(random.random_range(range))
}

fn one_of<T: Copy, const N: usize>(random: &mut ChaCha8Rng, choices: [T; N]) -> T {
    choices[random.random_range(0..N)]
}

impl Habits {
    /// In a flash sale, nobody has time for more than buying.
    pub(super) fn draw(nth: u64, is_sale: bool, random: &mut ChaCha8Rng) -> Self {
        let hang_up = HangUp {
            after: ms(random, DISCONNECT_AFTER_MS),
            comes_back: random.random_bool(0.5),
        };
        let plain = Self {
            thinks: [ms(random, THINK_MS), ms(random, THINK_MS)],
            arrival: match nth % 10 {
                3 => Arrival::Link,
                7 => Arrival::Assistant,
                _ if random.random_bool(0.2) => Arrival::Account,
                _ => Arrival::Guest,
            },
            naming: Naming::Key,
            payment: Payment::Card,
            signs_in: false,
            code: None,
            travels: false,
            rethink: None,
            hang_up: random.random_bool(0.2).then_some(hang_up),
            afterwards: Afterwards::Leaves,
        };
        match plain.arrival {
            _ if is_sale => plain,
            // The assistant expects the order of the cart that it has prepared.
            Arrival::Assistant => plain,
            Arrival::Guest | Arrival::Account | Arrival::Link => plain.with_whims(random),
        }
    }

    fn with_whims(self, random: &mut ChaCha8Rng) -> Self {
        use {Afterwards::*, Naming::*, Payment::*};
        let draw = random.random_range(0..2);
        let code = one_of(random, [Code::Coupon(draw), Code::GiftCard(draw)]);
        let rethink = Rethink::draw(random);
        let pause = ms(random, LINGER_MS);
        Self {
            naming: one_of(random, [Key, Cart, Quote, Form]),
            payment: match random.random_bool(0.5) {
                true => Card,
                false => one_of(random, [SecondCard, Page, ComesBack, CorrectsAddress]),
            },
            // A client gets 500 sign-in codes in an hour.
            signs_in: self.arrival == Arrival::Guest && random.random_bool(0.08),
            code: random.random_bool(0.3).then_some(code),
            travels: random.random_bool(0.15),
            rethink: random.random_bool(0.45).then_some(rethink),
            afterwards: match random.random_bool(0.3) {
                true => one_of(random, [Cancels, BuysMore(pause)]),
                false => AwaitsParcel,
            },
            ..self
        }
    }
}

impl Rethink {
    fn draw(random: &mut ChaCha8Rng) -> Self {
        use Edit::*;
        let patience = ms(random, DISCONNECT_AFTER_MS) / 4;
        let pause = ms(random, LINGER_MS);
        Self {
            before: ms(random, 0..LINGER_MS.start),
            edit: one_of(random, [RemoveLine, AddLine, ReplaceAll, OneMore]),
            patience: random.random_bool(0.1).then_some(patience),
            after: one_of(random, [Duration::ZERO, pause]),
            looks_again: random.random_bool(0.5),
        }
    }
}
