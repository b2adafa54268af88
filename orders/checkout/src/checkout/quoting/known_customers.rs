//! Whether the customer of a cart has ordered before, which only PostgreSQL knows. A view of the cart
//! begins the lookup without waiting for it, so the quote of the same page needs no crossing of its own.

use std::{future::ready, sync::Arc};

use futures_util::{
    FutureExt,
    future::{BoxFuture, Shared},
};
use quick_cache::sync::Cache;
use storefront_types::OrderId;

/// Carts whose customers are remembered. They take about 3 MB.
const KNOWN_CARTS: usize = 10_000;

/// The requests of one click share a lookup.
const CURRENT_FOR_MS: i64 = 1_000;

/// A cart shows an answer of this age while it waits for the next. The shopper's own order gives the
/// cart another id.
const SHOWN_FOR_MS: i64 = 5 * 60 * 1_000;

#[derive(Clone)]
struct Lookup {
    began_ms: i64,
    /// `None` if PostgreSQL does not answer.
    answer: Shared<BoxFuture<'static, Option<bool>>>,
    earlier: Option<bool>,
}

/// Clones share their answers.
#[derive(Clone)]
pub struct KnownCustomers(Arc<Cache<OrderId, Lookup>>);

impl Default for KnownCustomers {
    fn default() -> Self {
        Self(Arc::new(Cache::new(KNOWN_CARTS)))
    }
}

impl KnownCustomers {
    /// Only a preview may get an earlier answer than that of `ask`, or of a current lookup.
    pub(crate) async fn has_ordered(
        &self,
        (cart, is_preview): (OrderId, bool),
        now_ms: i64,
        ask: BoxFuture<'static, Option<bool>>,
    ) -> Option<bool> {
        let current = self.0.get(&cart);
        let current =
            current.filter(|last| (0..CURRENT_FOR_MS).contains(&(now_ms - last.began_ms)));
        let lookup = current.unwrap_or_else(|| self.begin(cart, now_ms, ask));
        match lookup.earlier {
            Some(earlier) if is_preview => lookup.answer.peek().copied().unwrap_or(Some(earlier)),
            _ => lookup.answer.await,
        }
    }

    /// For an answer that another instance has just got.
    pub(crate) fn note(&self, cart: OrderId, has_ordered: bool, now_ms: i64) {
        self.begin(cart, now_ms, ready(Some(has_ordered)).boxed());
    }

    fn begin(&self, cart: OrderId, now_ms: i64, ask: BoxFuture<'static, Option<bool>>) -> Lookup {
        let last = self.0.get(&cart);
        let last = last.filter(|last| now_ms - last.began_ms < SHOWN_FOR_MS);
        let lookup = Lookup {
            began_ms: now_ms,
            answer: ask.shared(),
            earlier: last.and_then(|last| *last.answer.peek()?),
        };
        tokio::spawn(lookup.answer.clone());
        self.0.insert(cart, lookup.clone());
        lookup
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::{Instant, sleep};
    use uuid::Uuid;

    use super::*;

    const CROSSING: Duration = Duration::from_millis(200);

    #[tokio::test(start_paused = true)]
    async fn a_quote_gets_a_current_answer_with_the_crossing_that_its_cart_began() {
        let known = KnownCustomers::default();
        let cart = OrderId::new(Uuid::nil());
        let ask = async |is_preview, now_ms, answer: Option<bool>| {
            let began = Instant::now();
            let ask = sleep(CROSSING).map(move |()| answer).boxed();
            let got = known.has_ordered((cart, is_preview), now_ms, ask).await;
            (got, began.elapsed())
        };
        known.note(cart, false, 0);
        assert_eq!(ask(false, 100, None).await, (Some(false), Duration::ZERO));

        // The account has claimed a guest's order.
        let view = ask(true, 5_000, Some(true)).await;
        assert_eq!(view, (Some(false), Duration::ZERO));
        sleep(CROSSING).await;
        assert_eq!(ask(false, 5_200, None).await, (Some(true), Duration::ZERO));

        // The shopper has cancelled it.
        assert_eq!(
            ask(false, 9_000, Some(false)).await,
            (Some(false), CROSSING)
        );
        assert_eq!(ask(false, 12_000, None).await, (None, CROSSING));
        assert_eq!(ask(true, 14_000, None).await, (None, CROSSING));
    }
}
