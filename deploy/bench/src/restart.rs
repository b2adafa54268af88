//! `restart`: how long the services of a large shop need to start, and PostgreSQL to save and to
//! restore its databases. The commands are those of `deploy/backup`.

use std::{path::Path, process::Command, time::Instant};

use anyhow::{Context, ensure};
use deploy::{Programs, Supervisor, target_directory};
use deploy_api::ProcessKind;
use local_servers::postgres_client;
use sqlx::Executor;

use super::{
    Bench,
    colleague::database,
    figures::Figure,
    large_shop,
    nodes::{MIB, resident},
};

const NAME: &str = "restart";

fn seconds(work: impl FnOnce() -> anyhow::Result<()>) -> anyhow::Result<f64> {
    let began = Instant::now();
    work()?;
    Ok(began.elapsed().as_secs_f64())
}

/// Kills one process after the other, and waits until it is ready again.
fn starts(supervisor: &Supervisor, bench: &mut Bench<'_>) -> anyhow::Result<()> {
    let topology = supervisor.topology();
    let mut names = large_shop::services(&topology);
    let kinds = [
        ProcessKind::Inventory,
        ProcessKind::Edge,
        ProcessKind::Admin,
    ];
    let others = topology
        .processes
        .iter()
        .filter(|process| kinds.contains(&process.kind));
    names.extend(others.map(|process| process.name.clone()));
    for name in names {
        bench.progress.set_message(format!("starting {name}"));
        supervisor.kill(&name)?;
        let time = seconds(|| supervisor.start_process(&name))?;
        let mut processes = supervisor.topology().processes.into_iter();
        let pid = processes
            .find(|process| process.name == name)
            .and_then(|process| process.pid);
        let memory = resident(pid.with_context(|| format!("{name} has ended"))?)? as f64;
        bench.figures.extend([
            Figure::new(NAME, format!("start of {name}"), time, "s"),
            Figure::new(NAME, format!("memory of {name}"), memory / MIB, "MiB"),
        ]);
    }
    Ok(())
}

fn client(program: &str, url: &str, arguments: &[&str], file: &Path) -> anyhow::Result<()> {
    let mut command = Command::new(postgres_client(program));
    let done = command
        .args(["--dbname", url])
        .args(arguments)
        .arg(file)
        .status()?;
    ensure!(done.success(), "{program} has failed");
    Ok(())
}

/// Saves each database, empties it, and restores it.
fn backups(
    supervisor: &Supervisor,
    runtime: &tokio::runtime::Runtime,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    let topology = supervisor.topology();
    let services = large_shop::services(&topology);
    let folder = tempfile::tempdir_in(target_directory())?;
    supervisor.kill_all(&services)?;
    for (name, url) in &topology.databases {
        bench
            .progress
            .set_message(format!("saving and restoring {name}"));
        let file = folder.path().join(name);
        let saved = seconds(|| client("pg_dump", url, &["--format=custom", "--file"], &file))?;
        let mut sql = runtime.block_on(database(&topology, name))?;
        let empty = "drop owned by current_user";
        runtime.block_on(sql.execute(empty))?;
        let restore = ["--exit-on-error", "--no-owner"];
        let restored = seconds(|| client("pg_restore", url, &restore, &file))?;
        runtime.block_on(sql.execute("vacuum (analyze)"))?;
        let size = file.metadata()?.len() as f64;
        bench.figures.extend([
            Figure::new(NAME, format!("backup of {name}"), saved, "s"),
            Figure::new(NAME, format!("file of {name}"), size / MIB, "MiB"),
            Figure::new(NAME, format!("restore of {name}"), restored, "s"),
        ]);
    }
    supervisor.start_all_of(&services).map(drop)
}

pub(super) fn run(
    programs: &Programs,
    runtime: &tokio::runtime::Runtime,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    let shop = large_shop::start(NAME, programs, runtime, bench)?;
    starts(&shop.supervisor, bench)?;
    backups(&shop.supervisor, runtime, bench)
}
