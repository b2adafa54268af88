//! `chaos inject`

use std::{process::ExitCode, time::Duration};

use anyhow::Context;
use clap::Args;
use comfy_table::{ContentArrangement, Table};
use serde_json::json;
use storefront_service::shutdown_on_signal;
use tokio::time::{Instant, sleep_until};
use uuid::Uuid;

use super::{Anywhere, INCONCLUSIVE, Output, VIOLATION};
use crate::{
    experiment::length,
    fault::{CATALOG, Entry, Injector, Parameter, Pick, Proof, Target},
    run::short_target,
};

#[derive(Args)]
pub(crate) struct InjectArgs {
    /// Name of the fault
    #[arg(requires = "target")]
    fault: Option<String>,
    /// Processes to break: leader, follower, region:eu, region-of(leader), edge:eu, postgres,
    /// random(follower), or the name of a process
    #[arg(long)]
    target: Option<Target>,
    /// Break only the links between the target and these processes
    #[arg(long)]
    peer: Option<Target>,
    /// Duration, such as 500ms, 10s or 5m
    #[arg(long = "for", default_value = "10s", value_parser = length)]
    time: Duration,
    /// A parameter of the fault, such as latency=80ms. You can repeat this flag
    #[arg(long = "set", value_parser = parameter)]
    parameters: Vec<(String, String)>,
    /// If this program is killed, the fault heals after this time
    #[arg(long, default_value = "5s", value_parser = length)]
    lease: Duration,
    /// Seed for random(...)
    #[arg(long, default_value_t = 0)]
    seed: u64,
    #[command(flatten)]
    at: Anywhere,
    #[arg(long, value_enum, default_value_t = Output::Table)]
    output: Output,
}

fn parameter(text: &str) -> Result<(String, String), String> {
    let (name, value) = text
        .split_once('=')
        .ok_or_else(|| format!("{text:?} is not NAME=VALUE"))?;
    Ok((name.to_owned(), value.to_owned()))
}

fn list(output: Output) {
    if output == Output::Json {
        return println!("{}", json!({"faults": CATALOG}));
    }
    let mut table = Table::new();
    table
        .set_content_arrangement(ContentArrangement::Dynamic)
        .set_header(["fault", "what it does", "parameters"]);
    for entry in &CATALOG {
        let parameter =
            |one: &Parameter| format!("{}={} ({})", one.name, one.example(), one.range());
        let parameters: Vec<String> = entry.parameters.iter().map(parameter).collect();
        table.add_row([entry.name, entry.about, &parameters.join(", ")]);
    }
    println!(
        "{table}\n{} inject process.kill --target leader --for 10s",
        crate::command_name()
    );
}

pub(crate) async fn run(args: InjectArgs) -> anyhow::Result<ExitCode> {
    let (Some(name), Some(target)) = (&args.fault, &args.target) else {
        list(args.output);
        return Ok(ExitCode::SUCCESS);
    };
    let parameters = args.parameters.iter().cloned().collect();
    let pick = Entry::named(name)
        .and_then(|entry| Pick::new(entry, &parameters, target.clone(), args.peer.clone()));
    let mut pick = match pick {
        Ok(pick) => pick,
        Err(error) => {
            eprintln!("error: {error}");
            return Ok(ExitCode::from(2));
        }
    };
    pick.time = args.time;
    let id = format!("{name}-{}", &Uuid::new_v4().simple().to_string()[..8]);
    let injector = Injector::of(&args.at.open()?).await?;
    let snapshot = injector.snapshot().await?;
    let planned = injector.plan(&pick, &snapshot, args.seed)?;
    let targets = planned.targets.clone();
    // Install the signal handlers before injecting the fault, because a signal must heal it.
    let stop = shutdown_on_signal();
    let mut injected = tokio::select! {
        injected = injector.inject(&id, planned, args.lease) => injected?,
        () = stop.cancelled() => anyhow::bail!("interrupted while injecting the fault; it heals within {:?}", args.lease),
    };
    let held = async {
        let heal_at = Instant::now() + args.time;
        let proof = injected.proof().await;
        print(&args, name, &id, &targets, proof.as_ref().ok());
        sleep_until(heal_at).await;
        proof
    };
    let proof = tokio::select! {
        proof = held => Some(proof),
        () = stop.cancelled() => None,
    };
    let was_there = injected
        .heal()
        .await
        .context("cannot heal the fault; it heals when its lease ends")?;
    if args.output == Output::Table {
        println!("Healed");
    }
    Ok(match proof.transpose()? {
        Some(Proof::Mishandled(_)) => ExitCode::from(VIOLATION),
        Some(proof) if proof.effect().is_none() || !was_there => ExitCode::from(INCONCLUSIVE),
        _ => ExitCode::SUCCESS,
    })
}

fn print(args: &InjectArgs, name: &str, id: &str, targets: &[String], proof: Option<&Proof>) {
    if args.output == Output::Json {
        return println!(
            "{}",
            json!({"id": id, "fault": name, "targets": targets, "proof": proof})
        );
    }
    let verdict = match proof {
        Some(Proof::Verified(what)) => format!("verified: {what}"),
        Some(Proof::NotObserved(why)) => format!("NO EFFECT: {why}"),
        Some(Proof::Mishandled(what)) => format!("FAILED: {what}"),
        None => "cannot be verified".to_owned(),
    };
    println!("{name} at {}: {verdict}", short_target(&targets.join(", ")));
}
