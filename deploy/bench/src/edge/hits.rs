//! `edge/hit-64`, `edge/hit-256`: one cached object of 4 KiB. Rounds of our edge and of its peers
//! alternate.

use anyhow::{Context, ensure};
use deploy::Programs;
use deploy_api::cpu_time;

use super::{
    nginx,
    origin::{Answers, Origin},
    ours,
    server::Server,
    varnish,
    wrk::{LoadGenerator, WARM_UP_SECONDS, Wrk},
};
use crate::{Bench, Peer, drive::Round, table::Measured};

pub(super) const PATH: &str = "/object";
pub(super) const BODY_BYTES: usize = 4 * 1024;

/// Our throughput, relative to the fastest peer.
const AT_LEAST: f64 = 1.5;

/// Attempts for one run. A single error of the machine must not end a benchmark of several minutes.
const MAX_ATTEMPTS: usize = 3;

/// One of the compared servers.
pub(super) struct Target<'a> {
    pub(super) system: &'static str,
    pub(super) url: String,
    /// Requests must not reach its origin while hits are counted.
    pub(super) server: Option<&'a Server>,
    /// The process whose processor time is measured.
    pub(super) pid: Option<u32>,
}

impl<'a> Target<'a> {
    /// The cached object of a server.
    pub(super) fn of(system: &'static str, server: &'a Server) -> Self {
        Self {
            system,
            url: server.url(PATH),
            server: Some(server),
            pid: Some(server.pid()),
        }
    }

    /// Runs the load once after a warm-up. The run does not count if there was an error, or if a
    /// request reached the origin.
    pub(super) fn run(
        &self,
        load: &dyn LoadGenerator,
        connections: u32,
        seconds: u64,
    ) -> anyhow::Result<Run> {
        let asked = || self.server.map_or(0, Server::asked);
        let used = || self.pid.and_then(cpu_time);
        let once = || {
            load.run(&self.url, connections, WARM_UP_SECONDS)?;
            let before = asked();
            let used_before = used();
            let round = load.run(&self.url, connections, seconds)?;
            ensure!(
                asked() == before,
                "{} requests reached the origin while hits were counted",
                asked() - before
            );
            let spent = used()
                .zip(used_before)
                .map(|(after, before)| after.saturating_sub(before));
            let hits = round.ops_per_s * seconds as f64;
            Ok(Run {
                round,
                processor_us: spent.map(|spent| spent.as_secs_f64() * 1e6 / hits),
            })
        };
        for _ in 1..MAX_ATTEMPTS {
            match once() {
                Ok(run) => return Ok(run),
                Err(error) => eprintln!("{}: repeating a failed run: {error:#}", self.system),
            }
        }
        once().with_context(|| format!("cannot measure {}", self.system))
    }
}

/// The result of one run, and the processor time of a response, if known.
pub(super) struct Run {
    pub(super) round: Round,
    processor_us: Option<f64>,
}

/// The results of one server.
pub(super) struct Row {
    pub(super) measured: Measured,
    /// The median processor time of a response.
    processor_us: Option<f64>,
}

impl Row {
    fn of(name: &'static str, system: &'static str, runs: &[Run]) -> anyhow::Result<Self> {
        let rounds: Vec<Round> = runs.iter().map(|run| run.round).collect();
        let mut processor: Vec<f64> = runs.iter().filter_map(|run| run.processor_us).collect();
        processor.sort_by(f64::total_cmp);
        let measured = Measured::of(name, system, &rounds)?;
        Ok(Self {
            measured,
            processor_us: processor.get(processor.len() / 2).copied(),
        })
    }
}

/// Runs all targets in alternation. Each round begins with another target. Returns one row for
/// each, in their order.
pub(super) fn alternate(
    bench: &Bench<'_>,
    load: &dyn LoadGenerator,
    name: &'static str,
    connections: u32,
    targets: &[Target<'_>],
) -> anyhow::Result<Vec<Row>> {
    let mut runs: Vec<Vec<Run>> = targets.iter().map(|_| Vec::new()).collect();
    for nth in 1..=bench.rounds {
        let first = usize::try_from(nth)? % targets.len();
        for at in (first..targets.len()).chain(0..first) {
            let target = &targets[at];
            bench.progress.set_message(format!(
                "{name}, round {nth} of {} of {}",
                bench.rounds, target.system
            ));
            runs[at].push(target.run(load, connections, bench.args.seconds)?);
        }
    }
    targets
        .iter()
        .zip(&runs)
        .map(|(target, runs)| Row::of(name, target.system, runs))
        .collect()
}

/// Our edge, and the selected peers.
pub(super) struct Systems {
    ours: Server,
    peers: Vec<Server>,
}

impl Systems {
    pub(super) fn start(
        bench: &Bench<'_>,
        programs: &Programs,
        directory: &std::path::Path,
    ) -> anyhow::Result<Self> {
        let origin = || Origin::start(Answers::immediate(BODY_BYTES));
        let ours = ours::start(programs, origin()?, directory)?;
        let mut peers = Vec::new();
        for peer in &bench.args.against {
            match peer {
                Peer::Nginx => {
                    for mode in [nginx::Mode::Sendfile, nginx::Mode::NoSendfile] {
                        peers.push(nginx::start(origin()?, directory, mode)?);
                    }
                }
                Peer::Varnish => peers.push(varnish::start(origin()?, directory)?),
                Peer::Etcd => {}
            }
        }
        Ok(Self { ours, peers })
    }

    /// Stops all peers.
    pub(super) fn into_our_edge(self) -> Server {
        self.ours
    }

    /// All servers, with the object in their caches.
    async fn targets(&self) -> anyhow::Result<Vec<Target<'_>>> {
        let mut targets = Vec::new();
        for server in [&self.ours].into_iter().chain(&self.peers) {
            server.fill(PATH).await?;
            targets.push(Target::of(server.system, server));
        }
        Ok(targets)
    }
}

pub(super) async fn run(bench: &mut Bench<'_>, wrk: &Wrk, systems: &Systems) -> anyhow::Result<()> {
    let targets = systems.targets().await?;
    for (name, connections) in [("edge/hit-64", 64), ("edge/hit-256", 256)] {
        measure(bench, wrk, (name, connections), &targets, AT_LEAST)?;
    }
    Ok(())
}

/// Measures all targets, and compares our edge with the fastest peer. It should have `at_least`
/// times the throughput.
pub(super) fn measure(
    bench: &mut Bench<'_>,
    load: &dyn LoadGenerator,
    (name, connections): (&'static str, u32),
    targets: &[Target<'_>],
    at_least: f64,
) -> anyhow::Result<()> {
    let rows = alternate(bench, load, name, connections, targets)?;
    bench.notes.push(processor_time(name, &rows));
    let rows: Vec<Measured> = rows.into_iter().map(|row| row.measured).collect();
    bench.notes.extend(comparison(&rows, at_least));
    bench.measured.extend(rows);
    Ok(())
}

/// Describes the processor time of a hit, and how many hits a second one processor could serve.
pub(super) fn processor_time(name: &str, rows: &[Row]) -> String {
    let each = rows
        .iter()
        .filter_map(|row| Some((row.measured.system, row.processor_us?)));
    let each: Vec<String> = each
        .map(|(system, us)| format!("{system} {us:.2} us ({:.0}/s on one processor)", 1e6 / us))
        .collect();
    format!(
        "{name}: processor time of one response: {}",
        each.join(", ")
    )
}

/// Compares our edge with the fastest peer.
fn comparison(rows: &[Measured], at_least: f64) -> Option<String> {
    let ours = rows.iter().find(|row| row.system == "ours")?;
    let peers = rows.iter().filter(|row| row.system != "ours");
    let best = peers.max_by(|a, b| a.ops_per_s.total_cmp(&b.ops_per_s))?;
    let times = ours.ops_per_s / best.ops_per_s;
    Some(format!(
        "{}: {times:.2} x {} (at least {at_least}), p99 {} us compared with {} us (must not be higher)",
        ours.bench, best.system, ours.p99_us, best.p99_us
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Starts the real peers, as a benchmark does.
    #[tokio::test]
    async fn peers_answer_from_their_caches_and_delete_their_files() {
        local_servers::ensure_packages(&[nginx::PACKAGE, varnish::PACKAGE], |text| {
            eprintln!("{text}")
        })
        .unwrap();
        let folder = tempfile::tempdir().unwrap();
        let origin = || Origin::start(Answers::immediate(BODY_BYTES)).unwrap();
        let nginx = nginx::start(origin(), folder.path(), nginx::Mode::Sendfile).unwrap();
        for peer in [nginx, varnish::start(origin(), folder.path()).unwrap()] {
            peer.fill(PATH).await.unwrap();
            for _ in 0..20 {
                let answer = reqwest::get(peer.url(PATH)).await.unwrap();
                assert_eq!(
                    answer.bytes().await.unwrap().len(),
                    BODY_BYTES,
                    "{}",
                    peer.system
                );
            }
            assert_eq!(peer.asked(), 1, "{}", peer.system);
            let url = peer.url(PATH);
            let directory = peer.directory().to_owned();
            assert!(directory.exists());
            drop(peer);
            assert!(reqwest::get(url).await.is_err() && !directory.exists());
        }
    }

    #[tokio::test]
    async fn an_uncacheable_response_is_not_a_hit() {
        let folder = tempfile::tempdir().unwrap();
        local_servers::ensure_packages(&[nginx::PACKAGE], |text| eprintln!("{text}")).unwrap();
        let origin = Origin::start(Answers {
            control: "no-store",
            ..Answers::immediate(16)
        })
        .unwrap();
        let peer = nginx::start(origin, folder.path(), nginx::Mode::NoSendfile).unwrap();
        let refused = peer.fill(PATH).await.unwrap_err().to_string();
        assert!(refused.contains("does not cache"), "{refused}");
    }

    fn row(system: &'static str, ops_per_s: f64, p99_us: u64) -> Measured {
        Measured::of(
            "edge/hit-64",
            system,
            &[Round {
                ops_per_s,
                p50_us: 1,
                p99_us,
                errors: 0,
            }],
        )
        .unwrap()
    }

    #[test]
    fn our_edge_is_compared_with_the_fastest_peer() {
        let rows = [
            row("ours", 150_000.0, 900),
            row("nginx", 60_000.0, 800),
            row("varnish", 75_000.0, 2_000),
        ];
        let said = comparison(&rows, 1.5).unwrap();
        assert_eq!(
            said,
            "edge/hit-64: 2.00 x varnish (at least 1.5), p99 900 us compared with 2000 us (must not be higher)"
        );
        assert!(comparison(&rows[..1], 1.5).is_none());
    }
}
