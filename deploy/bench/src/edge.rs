//! `cargo deploy bench edge` and related benchmarks: our edge compared with nginx and Varnish. All
//! servers are private instances.

pub(super) mod background_server;
mod cold;
mod h2load;
mod hits;
mod idle;
mod nginx;
mod open_loop;
mod origin;
mod ours;
mod overload;
mod page;
mod server;
mod shop;
mod tls;
mod varnish;
mod wrk;

use std::{fs, path::PathBuf};

use anyhow::Context;
use deploy::{Programs, Spec, target_directory};
use local_servers::ensure_packages;
use tokio::runtime::Runtime;

use super::{Bench, Group, Peer, bench_topology::BenchTopology};
use hits::Systems;
use wrk::Wrk;

/// A directory for the files of one benchmark. It is deleted on drop.
struct Scratch(PathBuf);

impl Scratch {
    fn new() -> anyhow::Result<Self> {
        let directory = target_directory()
            .join("deploy")
            .join(format!("bench-edge-{}", std::process::id()));
        fs::create_dir_all(&directory).with_context(|| directory.display().to_string())?;
        Ok(Self(directory))
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // Ignore errors: a file that remains is small.
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// Installs the Debian packages for this benchmark.
fn install(bench: &Bench<'_>) -> anyhow::Result<()> {
    let mut wanted = vec![wrk::PACKAGE, h2load::PACKAGE];
    let against = &bench.args.against;
    wanted.extend(against.contains(&Peer::Nginx).then_some(nginx::PACKAGE));
    wanted.extend(against.contains(&Peer::Varnish).then_some(varnish::PACKAGE));
    Ok(ensure_packages(&wanted, |text| eprintln!("{text}"))?)
}

/// Measures cache hits in plaintext and over TLS, and then a product page. The topology for the
/// page starts later, because it would compete for the processors.
pub(super) fn run(
    programs: &Programs,
    runtime: &Runtime,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    install(bench)?;
    let scratch = Scratch::new()?;
    let wrk = Wrk::new(&scratch.0)?;
    let systems = Systems::start(bench, programs, &scratch.0)?;
    runtime.block_on(hits::run(bench, &wrk, &systems))?;
    let plain = systems.into_our_edge();
    tls::run(bench, programs, &scratch)?;
    let topology = BenchTopology::start("page", &Spec::one_region()?, programs)?;
    runtime.block_on(page::run(bench, &wrk, &topology.supervisor, &plain))
}

/// Runs the other benchmarks of an edge.
pub(super) fn companion(
    group: Group,
    programs: &Programs,
    runtime: &Runtime,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    let scratch = Scratch::new()?;
    let figures = match group {
        Group::EdgeIdle => {
            install(bench)?;
            runtime.block_on(idle::run(
                programs,
                bench,
                &scratch.0,
                &Wrk::new(&scratch.0)?,
            ))?
        }
        Group::EdgeOverload => runtime.block_on(overload::run(programs, bench, &scratch.0))?,
        Group::EdgeCold => runtime.block_on(cold::run(programs, bench, &scratch.0))?,
        other => anyhow::bail!("{other:?} does not belong to the edge"),
    };
    bench.figures.extend(figures);
    Ok(())
}
