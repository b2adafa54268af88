//! Finds a region that would be quicker for PostgreSQL's primary and the inventory's leader. Pure.
//!
//! A checkout takes the round trip from its region to the leader. The shop never moves by itself, also not
//! back after a failover, because a switchover interrupts writes.

use std::fmt;

use deploy_api::installation::launcher;
use serde::Serialize;

use super::state::State;

/// A smaller gain is not worth a switchover, and may be an error of the measurement.
const MIN_GAIN_MS: u64 = 20;

/// A region with a standby that is more central than the primary's.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(crate) struct QuickerRegion<'a> {
    region: &'a str,
    longest_round_trip_ms: u64,
    /// The same for the primary's region.
    now_ms: u64,
}

impl State {
    /// To the regions that sell. `None` unless all of these round trips are known.
    fn longest_round_trip_ms(&self, from: &str) -> Option<u64> {
        let in_region = |region: &str| self.nodes.iter().find(|at| at.member.region == region);
        let own = in_region(from)?;
        let selling = self.overview.regions.keys();
        let mut others = selling.filter(|to| *to != from && !self.is_drained(to));
        others.try_fold(0, |longest: u64, to| {
            Some(longest.max(*own.round_trips_ms.get(&in_region(to)?.member.id)?))
        })
    }

    pub(crate) fn quicker_region(&self) -> Option<QuickerRegion<'_>> {
        let now_ms = self.longest_round_trip_ms(self.overview.primary.as_deref()?)?;
        let could_lead = |region: &&str| {
            self.standby_in(region).is_some()
                && self.healthy_voter_in(region).is_some()
                && !self.is_drained(region)
        };
        let candidates = self.regions().into_iter().filter(could_lead);
        let (longest_round_trip_ms, region) = candidates
            .filter_map(|region| Some((self.longest_round_trip_ms(region)?, region)))
            .min()?;
        (longest_round_trip_ms + MIN_GAIN_MS <= now_ms).then_some(QuickerRegion {
            region,
            longest_round_trip_ms,
            now_ms,
        })
    }
}

impl fmt::Display for QuickerRegion<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            region,
            longest_round_trip_ms,
            now_ms,
        } = self;
        write!(
            f,
            "with the primary in {region}, the longest round trip of a checkout would take {longest_round_trip_ms} ms instead of {now_ms} ms. To move it there, run `{} region return {region} --with-primary`",
            launcher()
        )
    }
}

#[cfg(test)]
mod tests {
    use storefront_failover::RegionOverview;

    use super::{super::state::tests::state, *};

    /// The primary is in `eu`, and the standby in `us`.
    fn with_distances(eu_us: u64, us_ap: u64, eu_ap: u64) -> State {
        let mut state = state();
        state.nodes[0].round_trips_ms = [(2, eu_us), (3, eu_ap)].into();
        state.nodes[1].round_trips_ms = [(1, eu_us), (3, us_ap)].into();
        state.nodes[2].round_trips_ms = [(1, eu_ap), (2, us_ap)].into();
        let selling = ["eu", "us", "ap"].map(|at| (at.to_owned(), RegionOverview::default()));
        state.overview.regions = selling.into();
        state
    }

    #[test]
    fn only_a_clearly_more_central_standby_is_named() {
        let expected = QuickerRegion {
            region: "us",
            longest_round_trip_ms: 150,
            now_ms: 220,
        };
        assert_eq!(
            with_distances(80, 150, 220).quicker_region(),
            Some(expected)
        );
        assert_eq!(with_distances(80, 150, 169).quicker_region(), None);
        assert_eq!(
            with_distances(200, 50, 50).quicker_region(),
            None,
            "ap has no standby"
        );
    }

    #[test]
    fn an_unknown_round_trip_or_a_drained_region_is_no_reason_to_move() {
        let changes: [fn(&mut State); 3] = [
            |state| _ = state.nodes[1].round_trips_ms.remove(&3),
            |state| _ = state.placement.drained.insert("us".to_owned()),
            |state| _ = state.placement.drained.insert("ap".to_owned()),
        ];
        for change in changes {
            let mut state = with_distances(80, 150, 220);
            change(&mut state);
            assert_eq!(state.quicker_region(), None);
        }
    }
}
