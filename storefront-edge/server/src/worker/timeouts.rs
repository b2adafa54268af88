//! The timeouts of connections. [`check`] is pure.

use std::time::Duration;

use tokio::time::{MissedTickBehavior, interval};

use super::Worker;
use crate::connection::{Command, Phase, Snapshot, TICKS_PER_SECOND, Tick};

/// From the first byte of a request to the end of its head. 4 KiB over a very slow mobile
/// connection take 2 s.
const HEAD_LIMIT: Tick = 10 * TICKS_PER_SECOND;

/// Without a request. Browsers close idle connections after 60 s to 5 min.
const IDLE_LIMIT: Tick = 75 * TICKS_PER_SECOND;

/// The same if the server has nearly reached its maximum number of connections.
const CROWDED_IDLE_LIMIT: Tick = 3 * TICKS_PER_SECOND;

/// An idle connection releases its buffers after this time. Allocating new ones takes a
/// microsecond.
const RELEASE_AFTER: Tick = TICKS_PER_SECOND;

/// Two round trips around the world take 0.8 s.
const HANDSHAKE_LIMIT: Tick = 5 * TICKS_PER_SECOND;

/// For the client to read the last response, and to close the connection.
const CLOSING_LIMIT: Tick = 2 * TICKS_PER_SECOND;

/// The same for HTTP/2, where up to 80 KiB may still be in buffers, which take 10 s at 8 KiB a
/// second.
const CLOSING_HTTP2_LIMIT: Tick = 10 * TICKS_PER_SECOND;

/// During a shutdown, idle connections stay open for this time, because a request may be on its
/// way. Active clients learn from the next response that the connection ends.
const LAST_IDLE: Tick = 2 * TICKS_PER_SECOND;

/// Compares a connection with its timeouts.
fn check(connection: Snapshot) -> Option<Command> {
    let Snapshot { phase, age, .. } = connection;
    if connection
        .stalled
        .is_some_and(|stalled| stalled >= connection.stall_limit)
    {
        return Some(Command::Abort);
    }
    let idle_limit = match (connection.draining, connection.is_crowded) {
        (Some(since), _) if since >= LAST_IDLE => 0,
        (_, true) => CROWDED_IDLE_LIMIT,
        (_, false) => IDLE_LIMIT,
    };
    match phase {
        Phase::Handshake => (age >= HANDSHAKE_LIMIT).then_some(Command::Abort),
        Phase::ReadingHead => (age >= HEAD_LIMIT).then_some(Command::TimeOut),
        Phase::Closing => (age >= CLOSING_LIMIT).then_some(Command::Abort),
        Phase::ClosingHttp2 => (age >= CLOSING_HTTP2_LIMIT).then_some(Command::Abort),
        Phase::Responding => None,
        Phase::Idle if age >= idle_limit => Some(Command::Close),
        Phase::Idle => {
            (connection.has_buffers && age >= RELEASE_AFTER).then_some(Command::ReleaseBuffers)
        }
    }
}

impl<H> Worker<H> {
    /// Advances the clock, and checks each connection once a second, a tenth of them at a time.
    /// Never returns.
    pub(super) async fn enforce_timeouts(&self) {
        let mut timer = interval(Duration::from_secs(1) / TICKS_PER_SECOND);
        timer.set_missed_tick_behavior(MissedTickBehavior::Skip);
        let began = timer.tick().await;
        let mut parked = [0; TICKS_PER_SECOND as usize];
        loop {
            // The clock stays correct if the timer misses ticks.
            let elapsed =
                (timer.tick().await - began).as_millis() * u128::from(TICKS_PER_SECOND) / 1000;
            let before = self.now.get();
            let now = u32::try_from(elapsed).unwrap_or(u32::MAX).max(before);
            self.now.set(now);
            for tick in (before..now).rev().take(TICKS_PER_SECOND as usize) {
                let part = (tick % TICKS_PER_SECOND) as usize;
                parked[part] = self.check_part(part);
            }
            if now / TICKS_PER_SECOND != before / TICKS_PER_SECOND {
                let parked: usize = parked.iter().sum();
                metrics::gauge!("edge_connections", "worker" => self.label.clone())
                    .set(self.count() as f64);
                metrics::gauge!("edge_connections_parked", "worker" => self.label.clone())
                    .set(parked as f64);
            }
        }
    }

    /// Checks a tenth of the connections. Returns how many of them are idle and without buffers.
    fn check_part(&self, part: usize) -> usize {
        let connections = self.connections.borrow();
        let parts = TICKS_PER_SECOND as usize;
        let first = connections.capacity() * part / parts;
        let end = connections.capacity() * (part + 1) / parts;
        let is_crowded = connections.len() >= self.limit - self.limit / 10;
        let mut parked = 0;
        for state in (first..end).filter_map(|at| connections.get(at)) {
            parked += usize::from(state.is_parked());
            if let Some(command) =
                check(state.snapshot(self.stall_limit, self.shared.draining.get(), is_crowded))
            {
                state.send(command);
            }
        }
        parked
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const STALL_LIMIT: Tick = 600;

    const IDLE: Snapshot = Snapshot {
        phase: Phase::Idle,
        age: 0,
        stalled: None,
        stall_limit: STALL_LIMIT,
        has_buffers: true,
        draining: None,
        is_crowded: false,
    };

    #[test]
    fn each_phase_has_a_timeout() {
        for (phase, limit, command) in [
            (Phase::Handshake, HANDSHAKE_LIMIT, Command::Abort),
            (Phase::ReadingHead, HEAD_LIMIT, Command::TimeOut),
            (Phase::Closing, CLOSING_LIMIT, Command::Abort),
            (Phase::ClosingHttp2, CLOSING_HTTP2_LIMIT, Command::Abort),
            (Phase::Idle, IDLE_LIMIT, Command::Close),
        ] {
            let early = check(Snapshot {
                phase,
                age: limit - 1,
                has_buffers: false,
                ..IDLE
            });
            assert_eq!(early, None, "{phase:?}");
            assert_eq!(
                check(Snapshot {
                    phase,
                    age: limit,
                    ..IDLE
                }),
                Some(command),
                "{phase:?}"
            );
        }
        assert_eq!(
            check(Snapshot {
                age: RELEASE_AFTER,
                ..IDLE
            }),
            Some(Command::ReleaseBuffers)
        );
        assert_eq!(
            check(Snapshot {
                age: CROWDED_IDLE_LIMIT,
                is_crowded: true,
                ..IDLE
            }),
            Some(Command::Close)
        );
        assert_eq!(
            check(Snapshot {
                draining: Some(LAST_IDLE),
                ..IDLE
            }),
            Some(Command::Close)
        );
        assert_eq!(
            check(Snapshot {
                draining: Some(LAST_IDLE - 1),
                ..IDLE
            }),
            None
        );
    }

    proptest! {
        #[test]
        fn a_running_request_is_aborted_only_if_its_client_reads_nothing(age: Tick, stalled: Option<Tick>, draining: Option<Tick>,
                                                                            is_crowded: bool) {
            let command = check(Snapshot { phase: Phase::Responding, age, stalled, draining, is_crowded, ..IDLE });
            prop_assert_eq!(command, stalled.filter(|stalled| *stalled >= STALL_LIMIT).map(|_| Command::Abort));
        }
    }
}
