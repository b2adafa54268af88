//! `chaos report`

use std::{
    fs,
    path::{Path, PathBuf},
    process::ExitCode,
};

use anyhow::{Context, ensure};
use askama::Template;
use clap::Args;
use comfy_table::{
    ContentArrangement, Table,
    presets::{ASCII_FULL_CONDENSED, NOTHING},
};
use serde_json::json;

use super::{ABORTED, INCONCLUSIVE, Output, VIOLATION};
use crate::{
    check::{CONSERVATION, Outcome, Verdict},
    experiment::parse,
    history::{read_operations, read_shop},
    legacy,
    prove::{Evidence, Expected, prove},
    report::{Summary, diff, downtime, incomparable, sentences, verdict, word},
    run::{Grade, Run},
};

/// The width of a verdict.
const COLUMNS: u16 = 100;

#[derive(Args)]
pub(crate) struct ReportArgs {
    /// Folder of a run, or its run.json. For a folder of several runs, this writes summary.html
    run: PathBuf,
    /// Compare the run with an earlier one
    #[arg(long)]
    against: Option<PathBuf>,
    /// Run the checks again on the recorded histories
    #[arg(long, conflicts_with = "against")]
    recheck: bool,
    #[arg(long, value_enum, default_value_t = Output::Table)]
    output: Output,
}

fn file(path: &Path) -> PathBuf {
    if path.is_dir() {
        path.join("run.json")
    } else {
        path.to_owned()
    }
}

pub(crate) fn run(args: &ReportArgs) -> anyhow::Result<ExitCode> {
    let path = file(&args.run);
    if args.run.is_dir() && !path.exists() && args.against.is_none() && !args.recheck {
        return summarize(&args.run, args.output);
    }
    let mut run = Run::read(&path)?;
    if let Some(before) = &args.against {
        return compare(&Run::read(&file(before))?, &run, args.output);
    }
    if args.recheck {
        recheck(&mut run, &path)?;
    }
    match args.output {
        Output::Json => println!("{}", json!({"verdict": run.grade(), "run": run})),
        Output::Table => {
            println!("{}", result(&run));
            for check in &run.checks {
                for violation in &check.violations {
                    println!("{}: {}", check.check, violation.what);
                    violation
                        .operations
                        .iter()
                        .for_each(|operation| println!("    {operation}"));
                }
                if check.more > 0 {
                    println!("{}: and {} more", check.check, check.more);
                }
            }
        }
    }
    Ok(exit_code(run.grade()))
}

/// Fails like the worst of the latest runs, or if one is worse than the run before.
fn summarize(folder: &Path, output: Output) -> anyhow::Result<ExitCode> {
    let mut runs = Vec::new();
    for entry in fs::read_dir(folder)?.flatten() {
        let path = entry.path().join("run.json");
        if path.exists() {
            runs.push((
                entry.file_name().to_string_lossy().into_owned(),
                Run::read(&path)?,
            ));
        }
    }
    ensure!(
        !runs.is_empty(),
        "neither {} nor a folder in it has a run.json",
        folder.display()
    );
    let summary = Summary::of(runs);
    let page = folder.join("summary.html");
    fs::write(&page, summary.render()?)
        .with_context(|| format!("cannot write {}", page.display()))?;
    let mut table = table();
    table.load_style(ASCII_FULL_CONDENSED).set_header([
        "drill",
        "latest run",
        "worse than the run before",
    ]);
    let mut worst = Grade::Pass;
    for drill in &summary.drills {
        let worse = Vec::from_iter(
            drill
                .rows
                .iter()
                .filter(|row| row.is_worse)
                .map(|row| row.what),
        );
        table.add_row([drill.name.as_str(), drill.verdict, &worse.join(", ")]);
        let grade = if worse.is_empty() {
            drill.grade
        } else {
            Grade::Fail
        };
        worst = std::cmp::max_by_key(worst, grade, |grade| severity(*grade));
    }
    match output {
        Output::Json => println!("{}", json!({"page": page, "drills": summary.drills})),
        Output::Table => println!("{table}\nThe page is {}", page.display()),
    }
    Ok(exit_code(worst))
}

/// Judges the recorded histories again. Both stores have changed since the run, so this does not
/// read them.
///
/// Keeps the verdicts that need more than the histories.
fn recheck(run: &mut Run, path: &Path) -> anyhow::Result<()> {
    let history = read_operations(&path.with_file_name("history.jsonl"))?;
    let shop = read_shop(&path.with_file_name("shop.jsonl"))?;
    let experiment = run
        .experiment
        .as_ref()
        .map(|text| parse("experiment.toml", text, &Default::default()))
        .transpose()?;
    let expected = experiment
        .map(|read| Expected::of(&read))
        .unwrap_or_default();
    let proof = prove(
        &Evidence {
            history: &history,
            shop: &shop,
            totals: None,
        },
        run,
        &expected,
    );
    let before = std::mem::take(&mut run.checks);
    run.proved(proof);
    let again = std::mem::take(&mut run.checks);
    run.checks = Vec::from_iter(before.into_iter().map(|verdict| newer(verdict, &again)));
    for waiver in &mut run.waived {
        waiver.verdict = newer(waiver.verdict.clone(), &again);
    }
    legacy::add_safety_checks(run, |check| newer(Verdict::skipped(check, ""), &again));
    run.limit_claims();
    Ok(())
}

fn newer(before: Verdict, again: &[Verdict]) -> Verdict {
    let again = again.iter().find(|verdict| verdict.check == before.check);
    // Without the stores, `conservation` can fail, but never pass.
    again
        .filter(|verdict| verdict.check != CONSERVATION || verdict.outcome == Outcome::Fail)
        .cloned()
        .unwrap_or(before)
}

fn compare(before: &Run, after: &Run, output: Output) -> anyhow::Result<ExitCode> {
    if let Some(why) = incomparable(before, after) {
        eprintln!("warning: {why}. Compare two runs of one experiment to see how the shop changed");
    }
    let changes = diff(before, after);
    match output {
        Output::Json => println!("{}", serde_json::to_string(&changes)?),
        Output::Table if changes.is_empty() => println!("The runs have the same results"),
        Output::Table => {
            let mut table = Table::new();
            table.set_header(["", "before", "after", ""]);
            for change in &changes {
                let worse = if change.is_worse { "worse" } else { "" };
                table.add_row([change.what.as_str(), &change.before, &change.after, worse]);
            }
            println!("{table}");
        }
    }
    Ok(if changes.iter().any(|change| change.is_worse) {
        ExitCode::from(VIOLATION)
    } else {
        ExitCode::SUCCESS
    })
}

pub(super) fn exit_code(grade: Grade) -> ExitCode {
    match grade {
        Grade::Pass => ExitCode::SUCCESS,
        Grade::Fail => ExitCode::from(VIOLATION),
        Grade::Invalid => ExitCode::from(INCONCLUSIVE),
        Grade::Aborted => ExitCode::from(ABORTED),
    }
}

/// A failure counts more than a run that proves nothing, and that more than an aborted one.
pub(super) fn severity(grade: Grade) -> u8 {
    match grade {
        Grade::Pass => 0,
        Grade::Aborted => 1,
        Grade::Invalid => 2,
        Grade::Fail => 3,
    }
}

/// The checks, the verdict and the story of a run, for a terminal.
pub(super) fn result(run: &Run) -> String {
    let mut story = table();
    story
        .load_style(NOTHING)
        .add_row([format!("{}: {}", word(run.grade()), verdict(run))]);
    story.add_rows(sentences(run).into_iter().map(|sentence| [sentence]));
    let mut tables = checks(run).to_string();
    if !run.downtime.is_empty() {
        let mut kinds = table();
        kinds
            .load_style(ASCII_FULL_CONDENSED)
            .set_header(downtime::HEADER)
            .add_rows(run.downtime.iter().map(downtime::row));
        tables = format!("{tables}\n\n{kinds}");
        story.add_row([downtime::LEGEND]);
    }
    for column in story.column_iter_mut() {
        column.set_padding((0, 0));
    }
    format!("{tables}\n\n{}", story.trim_fmt())
}

fn table() -> Table {
    let mut table = Table::new();
    table
        .set_content_arrangement(ContentArrangement::Dynamic)
        .set_width(COLUMNS);
    table
}

fn checks(run: &Run) -> Table {
    let mut table = table();
    table
        .load_style(ASCII_FULL_CONDENSED)
        .set_header(["check", "result", "reason"]);
    for check in &run.checks {
        let word = match check.outcome {
            Outcome::Pass => "pass",
            Outcome::Fail => "FAIL",
            Outcome::Undecided => "undecided",
            Outcome::Skipped => "skipped",
        };
        table.add_row([check.check.as_str(), word, check.summary.as_str()]);
    }
    for waiver in &run.waived {
        table.add_row([waiver.verdict.check.as_str(), "waived", &waiver.summary()]);
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_judgement_keeps_failures_that_the_histories_do_not_show() {
        let verdict =
            |check: &str, outcome| Verdict::new(check, outcome, String::new(), Vec::new());
        let again = [
            verdict("no_oversell", Outcome::Pass),
            verdict(CONSERVATION, Outcome::Pass),
        ];
        let outcome = |check| newer(verdict(check, Outcome::Fail), &again).outcome;
        let found = ["no_oversell", CONSERVATION, "steady_again"].map(outcome);
        assert_eq!(found, [Outcome::Pass, Outcome::Fail, Outcome::Fail]);
    }
}
