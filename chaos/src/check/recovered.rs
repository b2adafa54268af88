//! Recovery in time: how long checkouts failed, and how soon they worked again after each fault.

use std::{collections::BTreeMap, ops::Range};

use super::{
    elections::{self, Election},
    recovery_phases,
};
use crate::{
    history::{Checkout, Out, ShopLine},
    run::{Downtime, Fault, LeaderTerm, Outage, Recovered, Recovery, Replicas, Sample},
    verdict::{Outcome, Verdict, Violation},
};

pub const RECOVERED: &str = "recovered_in_time";

/// These faults cause no failover. The shoppers of a slow region stay there, and their waits measure
/// the injected delay, not a recovery.
const DELAYS: [&str; 2] = ["link.latency", "link.bandwidth"];

/// The limits of the experiment. `None`: no limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RecoveryLimits {
    pub rto_ms: Option<u64>,
    pub max_unavailable_ms: Option<u64>,
    /// The share of checkouts that succeed in the steady state, in parts per million. The shop has
    /// recovered when it reaches this share again.
    pub steady_ppm: Option<u64>,
}

/// The recorded data.
#[derive(Clone, Copy, Debug)]
pub struct Observed<'a> {
    pub shop: &'a [ShopLine],
    pub samples: &'a [Sample],
    pub faults: &'a [Fault],
    pub leader_terms: &'a [LeaderTerm],
    pub replicas: &'a [Replicas],
    /// When the shop was steady. Earlier data does not count, because clients were still starting.
    /// `None`: the run did not wait for a steady state.
    pub steady_ms: Option<u64>,
    /// The run ended early, so the shop might still have recovered in time.
    pub ended_early: bool,
}

pub fn recovered(seen: &Observed<'_>, expected: RecoveryLimits) -> (Verdict, Recovery) {
    let mut of_edges = times(seen, |checkout| &checkout.region);
    let mut of_homes = times(seen, |checkout| &checkout.home);
    of_homes.remove("");
    // Include edges without any response: their shoppers used another region.
    for home in of_homes.keys() {
        of_edges.entry(home.clone()).or_default();
    }
    let asked_ms = asked_until(seen.shop);
    let longest = |all: &BTreeMap<String, Times>, faults| -> Vec<Outage> {
        let seen = Observed { faults, ..*seen };
        all.iter()
            .filter_map(|(region, times)| longest(region, times, asked_ms, &seen))
            .collect()
    };
    let outages = longest(&of_edges, seen.faults);
    let shopper_outages = longest(&of_homes, &[]);
    let all = times(seen, |_| "").remove("").unwrap_or_default();
    let waits = recovery_phases::unusual(recovery_phases::waits(seen.shop), seen.faults);
    let steady_ppm = expected.steady_ppm.unwrap_or(DEFAULT_STEADY_PPM);
    let after = |(fault, election): (&Fault, Election)| {
        // A lost region has recovered when another region serves its shoppers.
        let lost = fault
            .without
            .iter()
            .filter(|_| !DELAYS.contains(&fault.name.as_str()))
            .filter_map(|region| of_homes.get(region));
        let next_ms = next(fault, seen.faults);
        let rtos = lost
            .chain([&all])
            .map(|times| rto((fault, next_ms), seen.faults, times, (asked_ms, steady_ppm)));
        let rto_ms = rtos.max_by_key(|rto| rto.unwrap_or(u64::MAX)).flatten();
        Recovered {
            fault: fault.label(),
            detected_ms: election.detected_ms,
            elected_ms: election.elected_ms,
            rto_ms,
            normal_latency_ms: normal_latency(fault, seen)
                .map(|second| (second * 1_000).saturating_sub(fault.from_ms))
                // It is that of successful checkouts, so it can look normal during an outage.
                .map(|ms| ms.max(rto_ms.unwrap_or_default())),
            backlog_ms: recovery_phases::backlog(fault, &waits),
            in_sync_ms: recovery_phases::in_sync(fault, seen.replicas),
        }
    };
    let elections = elections::of_faults(seen.faults, seen.leader_terms);
    let faults = seen.faults.iter().zip(elections).map(after).collect();
    let recovery = Recovery {
        faults,
        outages,
        shopper_outages,
    };
    (verdict(&recovery, asked_ms, seen, expected), recovery)
}

fn verdict(
    recovery: &Recovery,
    asked_ms: u64,
    seen: &Observed<'_>,
    expected: RecoveryLimits,
) -> Verdict {
    let Some(worst) = recovery
        .outages
        .iter()
        .max_by_key(|outage| outage.length_ms())
    else {
        return Verdict::skipped(RECOVERED, "no shopper checked out");
    };
    let mut violations = Vec::new();
    let wrong = |what: String| Violation {
        what,
        operations: Vec::new(),
    };
    if let Some(most) = expected.max_unavailable_ms {
        for outage in recovery
            .outages
            .iter()
            .filter(|outage| outage.length_ms() > most)
        {
            let Outage {
                region,
                from_ms,
                to_ms,
            } = outage;
            let length = outage.length_ms();
            violations.push(wrong(format!(
                "edges of {region}: no checkout got a response for {length} ms ({from_ms}..{to_ms} ms); the limit is {most} ms"
            )));
        }
    }
    let mut unknown = 0;
    for (Recovered { fault, rto_ms, .. }, began) in recovery.faults.iter().zip(seen.faults) {
        let Some(most) = expected.rto_ms else { break };
        match rto_ms {
            Some(rto) if *rto > most => {
                violations.push(wrong(format!(
                    "{fault}: checkouts recovered after {rto} ms; the limit is {most} ms"
                )));
            }
            Some(_) => {}
            None if seen.ended_early && asked_ms.saturating_sub(began.from_ms) <= most => {
                unknown += 1
            }
            None => violations.push(wrong(format!(
                "{fault}: checkouts did not recover; the limit is {most} ms"
            ))),
        }
    }
    let edges = format!("{} ms at the edges of {}", worst.length_ms(), worst.region);
    let shoppers = recovery
        .shopper_outages
        .iter()
        .map(|of| format!(", {} ms for shoppers of {}", of.length_ms(), of.region));
    let longest = format!(
        "longest time without a checkout: {edges}{}",
        shoppers.collect::<String>()
    );
    let summary = match recovery
        .faults
        .iter()
        .map(|fault| fault.rto_ms)
        .max_by_key(|rto| rto.unwrap_or(u64::MAX))
    {
        Some(Some(rto)) => format!("recovered within {rto} ms; {longest}"),
        Some(None) if expected.rto_ms.is_none() => {
            format!("the experiment has no `rto`, and the run saw no recovery; {longest}")
        }
        Some(None) => "checkouts did not recover before the end of the run".to_owned(),
        None => longest,
    };
    match unknown {
        0 => Verdict::new(RECOVERED, Outcome::Pass, summary, violations),
        // If another limit was exceeded, the verdict is still a failure.
        _ => Verdict::new(
            RECOVERED,
            Outcome::Undecided,
            format!("the run ended before the limit of {unknown} faults"),
            violations,
        ),
    }
}

/// Times in milliseconds, sorted.
#[derive(Debug, Default)]
struct Times {
    /// Includes the response "sold out".
    answered: Vec<u64>,
    /// For each checkout, the times of the first request, of the response, and of the last request.
    asked: Vec<(u64, Option<u64>, u64)>,
}

impl Times {
    /// Returns when the earliest checkout began that got no response between `from` and `to`.
    fn waiting_since(&self, from: u64, to: u64) -> Option<u64> {
        // A shopper who gave up before this time waits no longer.
        let waits = |(_, answer, last): &&(u64, Option<u64>, u64)| {
            answer.map_or(*last >= from, |answer| answer >= to)
        };
        self.asked
            .iter()
            .take_while(|(asked, ..)| *asked < to)
            .find(waits)
            .map(|(asked, ..)| *asked)
    }
}

fn times<'a>(
    seen: &Observed<'a>,
    group: impl Fn(&'a Checkout) -> &'a str,
) -> BTreeMap<String, Times> {
    let since = seen.steady_ms.unwrap_or_default();
    let mut times: BTreeMap<String, Times> = BTreeMap::new();
    let mut checkouts: BTreeMap<_, (&str, bool, u64, Option<u64>, u64)> = BTreeMap::new();
    for line in seen.shop {
        let ShopLine::Checkout(checkout) = line else {
            continue;
        };
        let of = times.entry(group(checkout).to_owned()).or_default();
        let round = match checkout.round {
            Some(round) => ("", checkout.shopper, round),
            None => (checkout.key.as_str(), 0, 0),
        };
        let (_, stayed, asked, answer, last) =
            checkouts
                .entry(round)
                .or_insert((group(checkout), false, u64::MAX, None, 0));
        let ret = checkout
            .ret
            .filter(|_| checkout.ends_wait())
            .map(|ns| ns / 1_000_000);
        of.answered.extend(ret.filter(|ms| *ms >= since));
        // Shoppers retry if they get no response. A single attempt with an unknown result means
        // that the shopper left early.
        *stayed |= *asked < u64::MAX || checkout.out != Out::Unknown || ret.is_some();
        let call = checkout.call / 1_000_000;
        (*asked, *last) = (call.min(*asked), call.max(*last));
        *answer = ret.or(*answer);
    }
    for (group, _, asked, answer, last) in checkouts.into_values().filter(|(_, stayed, ..)| *stayed)
    {
        times
            .entry(group.to_owned())
            .or_default()
            .asked
            .push((asked, answer, last));
    }
    for of in times.values_mut() {
        of.answered.sort_unstable();
        of.asked.sort_unstable();
    }
    times
}

/// The time of the last request for a checkout.
fn asked_until(shop: &[ShopLine]) -> u64 {
    let calls = shop.iter().filter_map(|line| match line {
        ShopLine::Checkout(checkout) => Some(checkout.call / 1_000_000),
        _ => None,
    });
    calls.max().unwrap_or_default()
}

/// After a fault heals, the edges of its region may need this long to serve again.
const SERVES_AGAIN_MS: u64 = 5_000;

/// The longest time in a region during which shoppers waited and no checkout got a response. The
/// time during which a fault stopped the region's own edges does not count, because its shoppers
/// use other regions then.
fn longest(region: &str, times: &Times, asked_ms: u64, seen: &Observed<'_>) -> Option<Outage> {
    let answered = &times.answered;
    // Without a steady state, measure from the first response, because clients were still starting.
    // Without any response, measure the whole run.
    let began = seen
        .steady_ms
        .or(answered.first().copied())
        .unwrap_or_default();
    let ends = answered
        .iter()
        .copied()
        .chain([asked_ms.max(answered.last().copied().unwrap_or(began))]);
    let mut gaps: Vec<(u64, u64)> = std::iter::once(began)
        .chain(answered.iter().copied())
        .zip(ends)
        .collect();
    gaps.sort_by_key(|(from, to)| std::cmp::Reverse(to.saturating_sub(*from)));
    let own = seen
        .faults
        .iter()
        .filter(|fault| fault.without.iter().any(|without| without == region));
    let mut own: Vec<(u64, u64)> = own
        .map(|fault| {
            (
                fault.from_ms,
                fault
                    .to_ms
                    .map_or(u64::MAX, |to| to.saturating_add(SERVES_AGAIN_MS)),
            )
        })
        .collect();
    own.sort_unstable();
    let mut longest: Option<Outage> = None;
    for (from, to) in gaps {
        if longest
            .as_ref()
            .is_some_and(|longest| longest.length_ms() >= to.saturating_sub(from))
        {
            break;
        }
        // Without a waiting shopper, a gap is no outage. But if the region never responded, its
        // shoppers used another one, and the gap counts.
        let asked = times
            .waiting_since(from, to)
            .unwrap_or(if answered.is_empty() { from } else { to });
        let parts = outside((from.max(asked), to), &own).into_iter();
        let parts = parts.map(|(from_ms, to_ms)| Outage {
            region: region.to_owned(),
            from_ms,
            to_ms,
        });
        longest = longest
            .into_iter()
            .chain(parts)
            .max_by_key(Outage::length_ms);
    }
    longest
}

/// The parts of a period outside of `those`, which are sorted by their begin.
fn outside((mut from, to): (u64, u64), those: &[(u64, u64)]) -> Vec<(u64, u64)> {
    let mut parts = Vec::new();
    for (begins, ends) in those.iter().filter(|(begins, _)| *begins <= to) {
        parts.extend((*begins > from).then_some((from, *begins)));
        from = from.max(*ends);
    }
    parts.extend((from <= to).then_some((from, to)));
    parts
}

/// When the next fault begins. Everything later belongs to that one.
fn next(fault: &Fault, faults: &[Fault]) -> u64 {
    faults
        .iter()
        .map(|other| other.from_ms)
        .filter(|from_ms| *from_ms > fault.from_ms)
        .min()
        .unwrap_or(u64::MAX)
}

/// If an outage begins later than this after the fault, it counts only if it also lasts longer than
/// this. The limit `max_unavailable` of the drills judges shorter ones, for example when the
/// processes of a region start again.
const PAUSE_MS: u64 = 2_000;

/// The time without checkouts for each kind of fault. `kinds` has one for each fault. A fault
/// accounts for everything until the next one begins, so its healing counts too.
pub(crate) fn downtime(shop: &[ShopLine], faults: &[Fault], kinds: &[String]) -> Vec<Downtime> {
    let seen = Observed {
        shop,
        samples: &[],
        faults,
        leader_terms: &[],
        replicas: &[],
        steady_ms: None,
        ended_early: false,
    };
    let of_homes = times(&seen, |checkout| &checkout.home);
    let all = times(&seen, |_| "").remove("").unwrap_or_default();
    let asked_ms = asked_until(shop);
    let mut of_kinds: BTreeMap<&str, Downtime> = BTreeMap::new();
    for (fault, kind) in faults.iter().zip(kinds) {
        let period = fault.from_ms..next(fault, faults).min(asked_ms);
        let worst = of_kinds.entry(kind.as_str()).or_insert_with(|| Downtime {
            kind: kind.clone(),
            region_ms: Some(0),
            shop_ms: Some(0),
            ..Downtime::default()
        });
        worst.faults += 1;
        let mut checkouts = all.asked.iter();
        if !checkouts.any(|(first, _, last)| *first < period.end && *last >= period.start) {
            worst.region_ms = None;
            worst.shop_ms = None;
        }
        worst.shop_ms = worst
            .shop_ms
            .map(|ms| ms.max(without_checkouts(&all, &period)));
        for (region, of_home) in &of_homes {
            let region_ms = without_checkouts(of_home, &period);
            if worst.region_ms.is_some_and(|ms| region_ms > ms) {
                worst.region_ms = Some(region_ms);
                worst.region.clone_from(region);
            }
        }
    }
    of_kinds.into_values().collect()
}

/// The sum of the pauses over `PAUSE_MS` in which a shopper waited and no checkout got a response.
/// Without one, the longest pause: a sum of short ones would count the latency of each checkout.
fn without_checkouts(times: &Times, period: &Range<u64>) -> u64 {
    let mut moments = vec![period.start];
    moments.extend(
        times
            .answered
            .iter()
            .copied()
            .filter(|at| period.contains(at)),
    );
    moments.push(period.end.max(period.start));
    let mut gaps = Vec::from_iter(moments.windows(2).map(|pair| (pair[0], pair[1])));
    gaps.sort_by_key(|(from, to)| std::cmp::Reverse(to - from));
    let mut longest: u64 = 0;
    let mut sum: u64 = 0;
    for (from, to) in gaps {
        if to - from <= longest.min(PAUSE_MS) {
            break;
        }
        let pause = times
            .waiting_since(from, to)
            .map_or(0, |asked| to - asked.max(from));
        longest = longest.max(pause);
        if pause > PAUSE_MS {
            sum += pause;
        }
    }
    sum.max(longest)
}

/// Returns the time from the fault until enough shoppers get responses again. The outage is the
/// longest gap between two responses during the fault in which a shopper waited. It counts only if
/// it is longer than every gap of the normal load before the fault.
fn rto(
    (fault, next_ms): (&Fault, u64),
    faults: &[Fault],
    times: &Times,
    (asked_ms, steady_ppm): (u64, u64),
) -> Option<u64> {
    let answered = &times.answered;
    let gaps = || answered.windows(2).map(|pair| (pair[0], pair[1]));
    let is_outage = |(from, to): &(u64, u64)| {
        faults
            .iter()
            .any(|of| *to >= of.from_ms && *from <= of.to_ms.unwrap_or(u64::MAX))
    };
    let before = gaps().filter(|gap| gap.1 < fault.from_ms && !is_outage(gap));
    let usual = before.map(|(from, to)| to - from).max().unwrap_or_default();
    let until = fault.to_ms.unwrap_or(u64::MAX);
    let touching = gaps().filter(|(from, to)| *to >= fault.from_ms && *from <= until);
    let waited = touching.filter(|(from, to)| to - from > usual);
    let waited = waited.filter_map(|(from, to)| {
        times
            .waiting_since(from, to)
            .map(|asked| (from.max(asked), to))
    });
    // Cut each gap where the next fault begins, because the rest belongs to that fault.
    let own = waited.map(|(from, to)| (to.min(next_ms).saturating_sub(from), from, to));
    let counted =
        own.filter(|(length, from, _)| *from <= fault.from_ms + PAUSE_MS || *length > PAUSE_MS);
    let longest = counted
        .max_by_key(|(length, ..)| *length)
        .filter(|(length, ..)| *length > usual);
    let last = answered.last().copied().unwrap_or_default();
    // The last shoppers of a run may all belong to other regions.
    let still_waiting = times
        .waiting_since(last, asked_ms)
        .map(|asked| asked.max(last));
    let waits_ms = still_waiting.map_or(0, |since| asked_ms.saturating_sub(since));
    if last < fault.from_ms || waits_ms > usual.max(LAST_ANSWER_MS) {
        return None;
    }
    let over = longest.map_or(fault.from_ms, |(.., to)| to);
    let candidates = std::iter::once(over).chain(answered.iter().copied().filter(|at| *at > over));
    let mut candidates =
        candidates.filter(|at| at + WINDOW_MS > asked_ms || is_steady(times, *at, steady_ppm));
    candidates.next().map(|at| at - fault.from_ms)
}

/// The shop has recovered if enough of the shoppers who ask in this time get a response, each
/// within `ANSWER_MS`.
const WINDOW_MS: u64 = 2_000;
const ANSWER_MS: u64 = 3_000;
const DEFAULT_STEADY_PPM: u64 = 950_000;

fn is_steady(times: &Times, from_ms: u64, steady_ppm: u64) -> bool {
    let index = |ms: u64| times.asked.partition_point(|(asked, ..)| *asked < ms);
    let asked = &times.asked[index(from_ms)..index(from_ms + WINDOW_MS)];
    let answered = asked
        .iter()
        .filter(|(asked, answer, _)| answer.is_some_and(|answer| answer <= asked + ANSWER_MS))
        .count();
    // With few shoppers, one slow response is no outage.
    let needed = (asked.len() as u64 * steady_ppm / 1_000_000).max(u64::from(!asked.is_empty()));
    answered as u64 >= needed
}

/// If requests continue for longer than this after the last response, the shop did not recover. An
/// election takes less time.
const LAST_ANSWER_MS: u64 = 5_000;

/// The first second after the fault in which the p99 latency is at most 1.2 times the median before
/// the fault.
fn normal_latency(fault: &Fault, seen: &Observed<'_>) -> Option<u64> {
    let mut worst: BTreeMap<u64, u64> = BTreeMap::new();
    for sample in seen
        .samples
        .iter()
        .filter(|sample| sample.kind == "checkout" && sample.ok > 0)
    {
        let of = worst.entry(sample.second).or_default();
        *of = sample.p99_us.max(*of);
    }
    let is_before = |second: u64| {
        second * 1_000 >= seen.steady_ms.unwrap_or_default()
            && (second + 1) * 1_000 <= fault.from_ms
    };
    let mut before: Vec<u64> = worst
        .iter()
        .filter(|(second, _)| is_before(**second))
        .map(|(_, us)| *us)
        .collect();
    before.sort_unstable();
    let usual = before.get(before.len() / 2)?;
    let later = worst
        .iter()
        .filter(|(second, _)| **second * 1_000 > fault.from_ms);
    later
        .filter(|(_, us)| **us * 10 <= usual * 12)
        .map(|(second, _)| *second)
        .next()
}

#[cfg(test)]
#[path = "recovered_tests.rs"]
mod tests;
