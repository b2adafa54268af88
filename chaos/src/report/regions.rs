//! What the timeline shows of each region, beyond the contents of `run.json`. Pure.

use std::collections::BTreeMap;

use crate::history::{Checkout, ShopLine};

#[derive(Clone, Debug, Default)]
pub(crate) struct Regions {
    /// The attempts at checkouts, by the region of the edge, second and response.
    pub(super) responses: BTreeMap<String, BTreeMap<(u64, Response), u64>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Response {
    Recorded,
    Accepted,
    /// A page, a payment page, or a refusal such as "sold out".
    Other,
    Failed,
}

impl Response {
    fn of(checkout: &Checkout) -> Self {
        match checkout.status {
            Some(201) => Self::Recorded,
            Some(202) => Self::Accepted,
            Some(..500) => Self::Other,
            _ => Self::Failed,
        }
    }

    pub(super) fn class(self) -> &'static str {
        match self {
            Self::Recorded => "recorded",
            Self::Accepted => "accepted",
            Self::Other => "other",
            Self::Failed => "failed",
        }
    }
}

impl Regions {
    pub(crate) fn of(shop: &[ShopLine]) -> Self {
        let mut regions = Self::default();
        for line in shop {
            if let ShopLine::Checkout(checkout) = line
                && !checkout.hung_up
            {
                let second = checkout.ret.unwrap_or(checkout.call) / 1_000_000_000;
                let region = regions
                    .responses
                    .entry(checkout.region.clone())
                    .or_default();
                *region.entry((second, Response::of(checkout))).or_default() += 1;
            }
        }
        regions
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::Out;

    #[test]
    fn a_shopper_who_hangs_up_is_no_failure() {
        let silent = Checkout::example("k", (0, None), Out::Unknown);
        let left = Checkout {
            hung_up: true,
            ..silent.clone()
        };
        let regions = Regions::of(&[silent, left].map(ShopLine::Checkout));
        assert_eq!(
            regions.responses["eu"],
            BTreeMap::from([((0, Response::Failed), 1)])
        );
    }
}
