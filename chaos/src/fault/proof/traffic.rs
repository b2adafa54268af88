//! Verifies that a bandwidth limit or a loss delays traffic. An idle link proves nothing, so both wait
//! for some.

use std::{collections::BTreeMap, num::NonZeroU64, time::Duration};

use fault_proxy::{Condition, LinkView};
use tokio::time::{Instant, sleep};

use super::{
    super::{injector::Injector, plan::LinkCondition},
    EFFECT_WITHIN, Proof, SLOW_POLL,
};

/// The traffic must use at least this share of the bandwidth. Below that, the limit has no
/// noticeable effect.
const LEAST_BUSY: f64 = 0.05;

pub(super) fn is_limited(condition: &Condition) -> bool {
    condition.forward.bytes_per_s.is_some() || condition.backward.bytes_per_s.is_some()
}

pub(super) async fn verify_loss(
    injector: &Injector,
    conditions: &[LinkCondition],
) -> anyhow::Result<Proof> {
    let lost = async || {
        let links = injector.links().await?.into_iter();
        let hit = links.filter(|link| conditions.iter().any(|of| of.links.contains(&link.name)));
        anyhow::Ok(hit.map(|link| link.lost).sum::<u64>())
    };
    let began = Instant::now();
    let before = lost().await?;
    while began.elapsed() < EFFECT_WITHIN {
        sleep(SLOW_POLL).await;
        if let count @ 1.. = lost().await?.saturating_sub(before) {
            return Ok(Proof::Verified(format!(
                "{count} packets had to be sent again"
            )));
        }
    }
    Ok(Proof::NotObserved("no packet was lost".to_owned()))
}

pub(super) async fn verify_limit(
    injector: &Injector,
    conditions: &[LinkCondition],
) -> anyhow::Result<Proof> {
    let began = Instant::now();
    let mut before = BTreeMap::new();
    let mut most = 0.0;
    while began.elapsed() < EFFECT_WITHIN {
        let links = injector.links().await?;
        let now = Instant::now();
        for link in links
            .into_iter()
            .filter(|link| conditions.iter().any(|of| of.links.contains(&link.name)))
        {
            if let Some((then, was)) = before.get(&link.name) {
                let time = now.duration_since(*then);
                let busy = busy(was, &link, time);
                if busy >= LEAST_BUSY && link.throttled > was.throttled {
                    let ms = busy * time.as_secs_f64() * 1e3;
                    let times = link.throttled - was.throttled;
                    return Ok(Proof::Verified(format!(
                        "{} was busy for {ms:.0} ms of {time:.0?}, and delayed bytes {times} times",
                        link.name
                    )));
                }
                most = f64::max(most, busy);
            }
            before.insert(link.name.clone(), (now, link));
        }
        sleep(SLOW_POLL).await;
    }
    Ok(Proof::NotObserved(format!(
        "the traffic used at most {:.1} % of a link's bandwidth, so the limit has no effect",
        most * 100.0
    )))
}

/// The used share of the bandwidth, in the busier direction.
fn busy(was: &LinkView, is: &LinkView, time: Duration) -> f64 {
    let share = |rate: Option<NonZeroU64>, was: u64, is: u64| {
        let most = rate.map(|rate| rate.get() as f64 * time.as_secs_f64());
        most.map_or(0.0, |most| is.saturating_sub(was) as f64 / most)
    };
    let forward = share(
        is.now.forward.bytes_per_s,
        was.forward_bytes,
        is.forward_bytes,
    );
    forward.max(share(
        is.now.backward.bytes_per_s,
        was.backward_bytes,
        is.backward_bytes,
    ))
}

#[cfg(test)]
mod tests {
    use fault_proxy::Impairment;

    use super::*;

    fn link(bytes_per_s: u64, forward_bytes: u64, backward_bytes: u64) -> LinkView {
        let end = "127.0.0.1:1".parse().unwrap();
        let name = "a>b".to_owned();
        let from = "a".to_owned();
        let to = "b".to_owned();
        let now = Condition::both_ways(Impairment {
            bytes_per_s: NonZeroU64::new(bytes_per_s),
            ..Impairment::default()
        });
        LinkView {
            name,
            from,
            to,
            listen: end,
            target: end,
            base: Condition::default(),
            now,
            faults: Vec::new(),
            open_connections: 1,
            accepted_connections: 1,
            reset_connections: 0,
            forward_bytes,
            backward_bytes,
            throttled: 0,
            lost: 0,
        }
    }

    #[test]
    fn only_traffic_near_the_limit_keeps_a_link_busy() {
        let of = |rate, forward: u64, backward: u64| {
            busy(
                &link(rate, 1_000, 1_000),
                &link(rate, 1_000 + forward, 1_000 + backward),
                Duration::from_millis(100),
            )
        };
        assert!(
            (of(10_000, 1_000, 0) - 1.0).abs() < 1e-9
                && (of(10_000, 20, 50) - LEAST_BUSY).abs() < 1e-9
        );
        // 10 MB/s do not fill a link with 1 GB/s.
        assert!(of(1_000_000_000, 1_000_000, 1_000_000) < LEAST_BUSY);
        assert!(of(0, 1_000_000, 0) < LEAST_BUSY, "the link has no limit");
    }
}
