//! Classes of requests, and how they share a limited number of concurrent requests.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::sync::atomic::{AtomicUsize, Ordering};

use http::Method;
use orders_api::paths;

/// The purpose of a request. An overloaded edge refuses the first class first, and the last one
/// last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Class {
    Browse,
    /// Carts, accounts and orders of one shopper.
    Personal,
    Checkout,
}

pub const CLASSES: [Class; 3] = [Class::Browse, Class::Personal, Class::Checkout];

impl Class {
    /// Derives the class from method and path, for requests from clients and for requests to
    /// services.
    pub fn of_request(method: &Method, path: &str) -> Self {
        let path = path.split('?').next().unwrap_or_default();
        let is_personal = || {
            const PAGES: [&str; 5] = ["/account", "/cart", "/checkout", "/orders", "/sign-in"];
            const API: [&str; 6] = [
                paths::CART,
                paths::QUOTE,
                paths::ORDERS,
                paths::REGISTER,
                accounts_api::paths::ME,
                accounts_api::paths::SESSIONS,
            ];
            PAGES.iter().chain(&API).any(|of| is_below(path, of))
        };
        match path {
            paths::CHECKOUT | "/checkout" if *method == Method::POST => Self::Checkout,
            "/checkout/return" => Self::Checkout,
            // Assistants search with POST.
            _ if is_below(path, "/ucp/v1/catalog") => Self::Browse,
            _ if is_below(path, ucp::paths::REST) => Self::Personal,
            // Changes are more important than pages.
            _ if is_personal() || !method.is_safe() => Self::Personal,
            _ => Self::Browse,
        }
    }

    pub const fn name(self) -> &'static str {
        match self {
            Self::Browse => "browse",
            Self::Personal => "personal",
            Self::Checkout => "checkout",
        }
    }

    /// The class can fill the limit up to this percentage. The rest is for more important classes.
    const fn ceiling_percent(self) -> usize {
        match self {
            Self::Browse => 70,
            Self::Personal => 85,
            Self::Checkout => 100,
        }
    }

    /// The percentage that the class can use even if the others fill the limit. All classes
    /// together can exceed the limit by 25 %.
    const fn reserved_percent(self) -> usize {
        match self {
            Self::Browse => 5,
            Self::Personal | Self::Checkout => 10,
        }
    }
}

fn is_below(path: &str, parent: &str) -> bool {
    path.strip_prefix(parent)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Returns true if one more request of this class can run beside the `running` ones.
fn fits(limit: usize, running: [usize; 3], class: Class) -> bool {
    let all: usize = running.iter().sum();
    let reserved = (limit * class.reserved_percent() / 100).max(1);
    running[class as usize] < reserved || all < limit * class.ceiling_percent() / 100
}

/// Limits the number of concurrent requests.
#[derive(Debug)]
pub struct ConcurrencyLimit {
    limit: AtomicUsize,
    running: [AtomicUsize; 3],
}

/// Permission to run a request. Drop it at the end.
#[derive(Debug)]
pub struct Permit<'a> {
    limit: &'a ConcurrencyLimit,
    class: Class,
}

impl ConcurrencyLimit {
    pub fn new(limit: usize) -> Self {
        Self {
            limit: AtomicUsize::new(limit),
            running: Default::default(),
        }
    }

    pub fn limit(&self) -> usize {
        self.limit.load(Ordering::Relaxed)
    }

    pub fn set_limit(&self, limit: usize) {
        self.limit.store(limit, Ordering::Relaxed);
    }

    /// The number of running requests of each class.
    pub fn counts(&self) -> [usize; 3] {
        self.running
            .each_ref()
            .map(|running| running.load(Ordering::Relaxed))
    }

    pub fn enter(&self, class: Class) -> Option<Permit<'_>> {
        self.running[class as usize].fetch_add(1, Ordering::Relaxed);
        // If the request does not fit, dropping the permit corrects the counter.
        let permit = Permit { limit: self, class };
        let mut others = self.counts();
        others[class as usize] = others[class as usize].saturating_sub(1);
        fits(self.limit(), others, class).then_some(permit)
    }
}

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        self.limit.running[self.class as usize].fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_request_has_one_class() {
        let get = Method::GET;
        let post = Method::POST;
        for (method, path, class) in [
            (&post, "/v1/orders/checkout", Class::Checkout),
            (&post, "/checkout", Class::Checkout),
            (&get, "/checkout/return?x=1", Class::Checkout),
            (&get, "/checkout", Class::Personal),
            (&get, "/v1/orders/checkout/some-key", Class::Personal),
            (&post, "/v1/cart/add", Class::Personal),
            (&get, "/cart?x=1", Class::Personal),
            (&get, "/v1/orders/1", Class::Personal),
            (&post, "/v1/users/register", Class::Personal),
            (&post, "/changed", Class::Personal),
            (&get, "/v1/products?q=/v1/cart", Class::Browse),
            (&get, "/cartoons", Class::Browse),
            (&get, "/", Class::Browse),
        ] {
            assert_eq!(Class::of_request(method, path), class, "{method} {path}");
        }
    }

    #[test]
    fn pages_leave_room_for_carts_and_checkouts() {
        let limit = ConcurrencyLimit::new(100);
        let mut held = Vec::new();
        let mut fill = |class| {
            let before = held.len();
            held.extend(std::iter::from_fn(|| limit.enter(class)));
            held.len() - before
        };
        assert_eq!(fill(Class::Browse), 70);
        assert_eq!(fill(Class::Personal), 15);
        assert_eq!(fill(Class::Checkout), 15);
        drop(held);
        assert_eq!(limit.counts(), [0; 3]);
        let held: Vec<_> = std::iter::from_fn(|| limit.enter(Class::Checkout)).collect();
        assert_eq!(held.len(), 100);
        assert_eq!(
            std::iter::from_fn(|| limit.enter(Class::Browse))
                .take(50)
                .collect::<Vec<_>>()
                .len(),
            5,
            "every class has reserved requests"
        );
    }

    proptest! {
        #[test]
        fn a_more_important_request_fits_if_a_less_important_one_does(
            limit in 1_usize..1_000, in_flight in prop::array::uniform3(0_usize..500),
        ) {
            let all: usize = in_flight.iter().sum();
            for class in CLASSES {
                let fits = fits(limit, in_flight, class);
                prop_assert!(!fits || all < limit || in_flight[class as usize] < (limit / 10).max(1));
                let by_ceiling = all < limit * class.ceiling_percent() / 100;
                prop_assert!(!by_ceiling || fits);
                prop_assert!(!by_ceiling || CLASSES[class as usize..].iter().all(|more| super::fits(limit, in_flight, *more)));
            }
        }
    }
}
