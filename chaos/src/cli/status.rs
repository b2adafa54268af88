//! `chaos status`

use std::process::ExitCode;

use clap::Args;
use serde_json::json;

use super::{Output, UNHEALTHY, Where};
use crate::{drill::RunLock, fault::Injector};

#[derive(Args)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    at: Where,
    #[arg(long, value_enum, default_value_t = Output::Table)]
    output: Output,
}

pub(crate) async fn run(args: &StatusArgs) -> anyhow::Result<ExitCode> {
    let file = args.at.file();
    let injector = Injector::open(&file).await?;
    let snapshot = injector.snapshot().await?;
    let (processes, links) = injector.active().await?;
    let run = RunLock::holder(&file);
    let stopped: Vec<&str> = snapshot
        .processes
        .iter()
        .filter(|of| of.pid.is_none())
        .map(|of| of.name.as_str())
        .collect();
    // The other nodes may not know yet that the leader has ended.
    let leader = snapshot
        .leader
        .as_deref()
        .filter(|leader| !stopped.contains(leader));
    let is_healthy =
        stopped.is_empty() && processes.is_empty() && links.is_empty() && leader.is_some();
    if args.output == Output::Json {
        let run = run.map(|(experiment, pid)| json!({"experiment": experiment, "pid": pid}));
        let faults = json!({"processes": processes, "links": links});
        println!(
            "{}",
            json!({"leader": leader, "term": snapshot.term, "primary": snapshot.primary, "stopped": stopped, "run": run, "faults": faults})
        );
    } else {
        match leader {
            Some(leader) => println!("{leader} leads the inventory in term {}", snapshot.term),
            None => println!("The inventory has no leader"),
        }
        match &snapshot.primary {
            Some(primary) => println!("{primary} is PostgreSQL's primary"),
            None => println!("PostgreSQL has no primary"),
        }
        println!(
            "{} of {} processes run",
            snapshot.processes.len() - stopped.len(),
            snapshot.processes.len()
        );
        stopped
            .iter()
            .for_each(|name| println!("{name} does not run"));
        if let Some((experiment, pid)) = run {
            println!("The experiment {experiment:?} runs (process {pid})");
        }
        for fault in &processes {
            let reason = fault
                .reason
                .as_ref()
                .map(|reason| format!(" ({reason})"))
                .unwrap_or_default();
            println!(
                "{}: {:?} at {}, heals in {} ms{reason}",
                fault.id,
                fault.fault,
                fault.processes.join(", "),
                fault.left_ms
            );
        }
        links.iter().for_each(|fault| {
            println!(
                "{}: {} links, heals in {} ms",
                fault.id,
                fault.links.len(),
                fault.left_ms
            )
        });
        if processes.is_empty() && links.is_empty() {
            println!("No fault is active");
        }
    }
    Ok(if is_healthy {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(UNHEALTHY)
    })
}
