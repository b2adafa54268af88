//! Selects the message for a checkout that ended without an order. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use storefront_types::{Problem, ProblemType};

use crate::theme::texts::Text;

/// This attempt placed no order, but an earlier one with the same key may have.
const NOT_PLACED: Text = Text("checkout-not-placed");

/// The payment provider is away, or refuses the shop.
const NO_PAYMENTS: Text = Text("checkout-no-payments");

/// The order may have been placed.
pub(super) const PERHAPS_PLACED: Text = Text("checkout-unknown");

/// Too many shoppers buy at once.
const BUSY: Text = Text("checkout-busy");

/// Returns the text for a checkout that the shopper can repeat unchanged, or `None` if the refusal
/// is final.
pub(super) fn in_words(problem: &Problem) -> Option<Text> {
    let is_about_payments = problem
        .members
        .get("reason")
        .is_some_and(|reason| reason == "payments");
    match problem.kind() {
        Some(ProblemType::Unavailable) if is_about_payments => Some(NO_PAYMENTS),
        Some(
            ProblemType::UnknownOutcome
            | ProblemType::UpstreamTimeout
            | ProblemType::BadGateway
            | ProblemType::Internal,
        ) => Some(PERHAPS_PLACED),
        Some(ProblemType::TooManyRequests | ProblemType::QueueFull) => Some(BUSY),
        Some(
            ProblemType::Unavailable
            | ProblemType::NoLeader
            | ProblemType::NotLeader
            | ProblemType::NoSpace
            | ProblemType::TooStale,
        ) => Some(NOT_PLACED),
        Some(_) => None,
        // This version does not know the type, so only the status counts.
        None if problem.status >= 500 => Some(PERHAPS_PLACED),
        None => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_was_certainly_not_done_is_said_not_to_be_done() {
        for kind in ProblemType::ALL {
            let words = in_words(&Problem::new(*kind));
            let certain =
                kind.path().starts_with("not-executed/") || matches!(kind.status(), 429 | 503);
            assert!(
                certain || !matches!(words, Some(NOT_PLACED | BUSY)),
                "{kind:?} may have been done"
            );
            assert!(
                kind.status() < 500 || words.is_some(),
                "{kind:?} leaves the shopper without a word"
            );
        }
        let refused = Problem::new(ProblemType::Unavailable).member("reason", "payments");
        assert_eq!(in_words(&refused), Some(NO_PAYMENTS));
        let unknown = Problem {
            type_uri: "about:blank".to_owned(),
            ..Problem::new(ProblemType::Internal)
        };
        assert_eq!(in_words(&unknown), Some(PERHAPS_PLACED));
        assert_eq!(
            in_words(&Problem::new(ProblemType::InsufficientStock)),
            None
        );
    }
}
