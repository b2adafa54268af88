//! Prints `region status`.

use std::time::{Duration, SystemTime};

use serde::Serialize;
use serde_json::json;
use storefront_failover::{Expiry, Overview, ShopProblem, Standby};

use super::state::State;
use crate::launcher::show::{Output, print_rows, say};

const UNHEALTHY: u8 = 3;

#[derive(Serialize)]
struct Row<'a> {
    region: &'a str,
    checkouts: &'static str,
    reason: Option<&'a str>,
    inventory: &'static str,
    postgres: &'static str,
    round_trip_ms: Option<u64>,
    if_lost: Vec<String>,
}

impl<'a> Row<'a> {
    fn of(state: &'a State, region: &'a str) -> Self {
        let reported = state.overview.regions.get(region);
        let reason = reported.and_then(|reported| reported.cannot_sell.as_deref());
        let mut nodes = state
            .nodes
            .iter()
            .filter(|node| node.member.region == region)
            .peekable();
        Self {
            region,
            checkouts: match (reported, reason) {
                _ if state.is_drained(region) => "drained",
                (None, _) => "no report",
                (_, Some(_)) => "cannot sell",
                (_, None) => "sells",
            },
            reason,
            inventory: match nodes.peek() {
                None => "",
                _ if state.leader.as_deref() == Some(region) => "leader",
                _ if state.healthy_voter_in(region).is_some() => "follower",
                Some(node) if node.is_healthy => "learner",
                Some(node) if state.awaits_leader(node) => "no leader",
                Some(_) => "down",
            },
            postgres: match state.standby_in(region) {
                _ if state.has_primary_in(region) => "primary",
                Some(_) => "standby",
                None => "",
            },
            round_trip_ms: reported.and_then(|reported| reported.round_trip_ms),
            if_lost: state.if_lost(region),
        }
    }

    /// A region without a report may have no storefront.
    fn is_healthy(&self) -> bool {
        self.checkouts == "drained" || self.reason.is_none() && self.inventory != "down"
    }

    fn cells(&self) -> [String; 6] {
        [
            self.region.to_owned(),
            self.checkouts.to_owned(),
            self.inventory.to_owned(),
            self.postgres.to_owned(),
            self.round_trip_ms
                .map(|ms| format!("{ms} ms"))
                .unwrap_or_default(),
            match self.if_lost.is_empty() {
                true => "the other regions go on".to_owned(),
                false => self.if_lost.join("; "),
            },
        ]
    }
}

pub(super) fn print(state: &State, problems: &[ShopProblem], output: Output) -> anyhow::Result<u8> {
    let rows: Vec<Row<'_>> = state
        .regions()
        .into_iter()
        .map(|region| Row::of(state, region))
        .collect();
    let Overview {
        primary,
        has_database,
        standbys,
        certificate,
        ca,
        regions: _,
    } = &state.overview;
    // Whoever has drained a region knows that the shop has less redundancy.
    let can_fail_over = state.failover_problems().is_empty() && !standbys.iter().any(Standby::lags)
        || !state.placement.drained.is_empty();
    let is_healthy = state.leader.is_some()
        && *has_database
        && can_fail_over
        && rows.iter().all(Row::is_healthy);
    let code = if is_healthy { 0 } else { UNHEALTHY };
    if output == Output::Json {
        let all = json!({
            "regions": rows, "leader": state.leader, "pinned_leader": state.placement.pinned_leader,
            "primary": primary, "standbys": standbys, "certificate": certificate, "ca": ca, "problems": problems,
            "quicker_region": state.quicker_region(),
        });
        say(serde_json::to_string_pretty(&all)?);
        return Ok(code);
    }
    let head = [
        "REGION",
        "CHECKOUTS",
        "INVENTORY",
        "POSTGRESQL",
        "TO PRIMARY",
        "IF IT WERE LOST NOW",
    ];
    let cells = rows.iter().map(Row::cells);
    print_rows(&Vec::from_iter(
        [head.map(str::to_owned)].into_iter().chain(cells),
    ));
    say("");
    for problem in problems {
        say(format_args!("Problem: {problem}"));
    }
    if let Some(advice) = state.quicker_region() {
        say(format_args!("Latency: {advice}"));
    }
    if let Some(region) = &state.placement.pinned_leader {
        say(format_args!("The leader is pinned to {region}"));
    }
    for standby in standbys {
        let mode = if standby.is_synchronous {
            "synchronous"
        } else {
            "asynchronous"
        };
        say(match standby.lag_bytes {
            Some(bytes) => format!(
                "Standby {}: {mode}, lag {bytes} B and {} ms",
                standby.name,
                standby.lag_ms.unwrap_or(0)
            ),
            None => format!(
                "Standby {}: grant pg_read_all_stats to the role of `orders` to see its lag",
                standby.name
            ),
        });
    }
    for (what, expiry) in [
        ("The first certificate of `orders`", certificate),
        ("Its CA", ca),
    ] {
        if let Some(Expiry { not_after, region }) = expiry {
            let end = SystemTime::UNIX_EPOCH + Duration::from_secs(*not_after);
            say(format_args!(
                "{what} expires {} ({region})",
                humantime::format_rfc3339_seconds(end)
            ));
        }
    }
    Ok(code)
}
