//! What the faults of an experiment would do now.

use anyhow::Context;
use comfy_table::{ContentArrangement, Table};
use serde::Serialize;
use serde_json::json;

use super::Output;
use crate::{
    deployment::Deployment,
    experiment::{Experiment, show},
    fault::{Action, Injector, Pick, Snapshot},
    site::Commands,
};

/// A step with its current targets.
#[derive(Serialize)]
struct Row {
    at: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    when: Option<String>,
    fault: &'static str,
    #[serde(rename = "for")]
    time: String,
    target: String,
    #[serde(flatten)]
    effect: Effect,
    /// Why it is not possible now.
    problem: Option<String>,
}

#[derive(Default, Serialize)]
struct Effect {
    /// The processes that it would break now.
    now: Vec<String>,
    /// Only on a site.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    instances: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    commands: Option<Commands>,
}

async fn effect(
    pick: &Pick,
    seed: u64,
    (injector, snapshot): (&Injector, &Snapshot),
) -> anyhow::Result<Effect> {
    let planned = injector.plan(pick, snapshot, seed)?;
    let mut effect = Effect {
        now: planned.targets,
        ..Effect::default()
    };
    if let Action::Commands(script) = planned.action {
        if pick.commands.is_none() {
            let instances = injector.scripts().instances(&effect.now).await?.into_iter();
            effect.instances = instances.map(|(_, instance)| instance).collect();
        }
        effect.commands = Some(script.commands);
    }
    Ok(effect)
}

/// Fails if a step, or a fault that any seed could draw, is not possible now.
pub(super) async fn check(experiment: &Experiment, injector: &Injector) -> anyhow::Result<()> {
    let snapshot = injector.snapshot().await?;
    let random = experiment.random.iter().flat_map(|random| &random.picks);
    let needed = experiment.steps.iter().filter(|step| !step.is_optional);
    for pick in needed.map(|step| &step.pick).chain(random) {
        let found = effect(pick, experiment.seed, (injector, &snapshot)).await;
        found.with_context(|| {
            let Pick { entry, target, .. } = pick;
            format!(
                "nothing ran, because {} at {target} is not possible",
                entry.name
            )
        })?;
    }
    Ok(())
}

pub(super) async fn print(
    experiment: &Experiment,
    deployment: &Deployment,
    output: Output,
) -> anyhow::Result<()> {
    let injector = Injector::of(deployment).await?;
    let snapshot = injector.snapshot().await?;
    let mut rows = Vec::new();
    for (nth, step) in experiment.schedule().iter().enumerate() {
        let pick = &step.pick;
        let found = effect(pick, experiment.seed_of_step(nth), (&injector, &snapshot)).await;
        rows.push(Row {
            at: show(step.at),
            when: step.when.as_ref().map(|when| when.command.clone()),
            fault: pick.entry.name,
            time: show(pick.time),
            target: pick.target.to_string(),
            problem: found.as_ref().err().map(|error| format!("{error:#}")),
            effect: found.unwrap_or_default(),
        });
    }
    if output == Output::Json {
        println!(
            "{}",
            json!({"experiment": experiment.name, "seed": experiment.seed, "steps": rows})
        );
        return Ok(());
    }
    let mut table = Table::new();
    table
        .set_content_arrangement(ContentArrangement::Dynamic)
        .set_header(["at", "fault", "for", "target", "processes now"]);
    for row in &rows {
        let now = match (&row.problem, &row.effect.instances) {
            (Some(problem), _) => format!("not possible: {problem}"),
            (None, instances) if instances.is_empty() => row.effect.now.join(", "),
            (None, instances) => instances.join(", "),
        };
        table.add_row([row.at.as_str(), row.fault, &row.time, &row.target, &now]);
    }
    println!("{}\n{table}", experiment.hypothesis);
    let commands = rows
        .iter()
        .filter_map(|row| Some((row.fault, row.effect.commands.as_ref()?)));
    let mut shown = Vec::new();
    for (fault, commands) in commands {
        if shown.contains(&commands) {
            continue;
        }
        shown.push(commands);
        println!(
            "{fault} runs for each of them:\n{}",
            toml::to_string(commands)?
        );
    }
    for condition in rows.iter().filter_map(|row| row.when.as_ref()) {
        println!("A step waits for {condition:?}");
    }
    for probe in &experiment.probes {
        println!("The probe {} is {:?}", probe.name, probe.kind);
    }
    println!("Nothing was injected. The leader may change before the run.");
    Ok(())
}
