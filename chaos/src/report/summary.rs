//! One page of several runs: the latest run of each drill, beside the run before it. Pure.

use std::collections::BTreeMap;

use askama::Template;
use serde::Serialize;

use super::{
    diff::incomparable,
    figure::seconds,
    headlines::{ALARM, PRIMARY, RPO, RTO, SHIP, SIGN_IN, headlines},
    story::{verdict, word},
};
use crate::{
    experiment::parse,
    run::{Grade, Run},
};

#[derive(Template, Serialize)]
#[template(path = "summary.html")]
pub(crate) struct Summary {
    pub(crate) drills: Vec<Drill>,
}

#[derive(Serialize)]
pub(crate) struct Drill {
    pub(crate) name: String,
    /// That of the latest run, like the next four.
    folder: String,
    #[serde(skip)]
    pub(crate) grade: Grade,
    pub(crate) verdict: &'static str,
    objective: String,
    result: String,
    runs: usize,
    passed: usize,
    incomparable: Option<String>,
    pub(crate) rows: Vec<Row>,
}

#[derive(Serialize)]
pub(crate) struct Row {
    pub(crate) what: &'static str,
    limit: String,
    after: String,
    before: String,
    pub(crate) is_worse: bool,
}

impl Summary {
    /// Each run comes with the name of its folder.
    pub(crate) fn of(mut runs: Vec<(String, Run)>) -> Self {
        runs.sort_by(|(_, one), (_, other)| one.began_at.cmp(&other.began_at));
        let mut of_drills: BTreeMap<&str, Vec<&(String, Run)>> = BTreeMap::new();
        for entry in &runs {
            of_drills.entry(&entry.1.name).or_default().push(entry);
        }
        let drills = of_drills.values().filter_map(|runs| {
            let ((folder, run), earlier) = runs.split_last()?;
            let before = earlier.last().map(|(_, run)| run);
            Some(Drill {
                name: run.name.clone(),
                folder: folder.clone(),
                grade: run.grade(),
                verdict: word(run.grade()),
                objective: run.hypothesis.clone(),
                result: verdict(run),
                runs: runs.len(),
                passed: runs
                    .iter()
                    .filter(|(_, of)| of.grade() == Grade::Pass)
                    .count(),
                incomparable: before.and_then(|before| incomparable(before, run)),
                rows: rows(run, before),
            })
        });
        Self {
            drills: drills.collect(),
        }
    }
}

fn rows(run: &Run, before: Option<&Run>) -> Vec<Row> {
    let text = run.experiment.as_ref();
    let experiment = text.and_then(|text| parse(&run.name, text, &BTreeMap::new()).ok());
    let rto_ms = experiment.and_then(|of| of.expect.rto_ms);
    let earlier = before.map(headlines).unwrap_or_default();
    let mut figures = headlines(run);
    figures.retain(|of| [RTO, RPO, ALARM, PRIMARY, SIGN_IN, SHIP].contains(&of.name));
    let figures = figures.iter().map(|is| {
        let was = earlier.iter().find(|was| was.name == is.name);
        Row {
            what: is.name,
            limit: match is.name {
                RTO => rto_ms.map(seconds).unwrap_or_default(),
                RPO => "0".to_owned(),
                _ => String::new(),
            },
            after: is.shown(),
            before: was.map(|was| was.shown()).unwrap_or_default(),
            is_worse: was.is_some_and(|was| is.is_worse_than(was)),
        }
    });
    let fact = |what, of: fn(&Run) -> String| Row {
        what,
        limit: String::new(),
        after: of(run),
        before: before.map(of).unwrap_or_default(),
        is_worse: false,
    };
    let grade = Row {
        is_worse: before.is_some_and(|of| of.grade() == Grade::Pass) && run.grade() != Grade::Pass,
        ..fact("Verdict", |run| word(run.grade()).to_owned())
    };
    let facts = [
        fact("Began", |run| {
            run.began_at
                .chars()
                .take(16)
                .collect::<String>()
                .replace('T', " ")
                + " UTC"
        }),
        fact("Operator", |run| {
            run.operator.clone().unwrap_or_else(|| "unknown".to_owned())
        }),
        fact("Shop", |run| run.topology.clone()),
        fact("Versions", |run| {
            let versions = run
                .versions
                .iter()
                .map(|(of, version)| format!("{of} {version}"));
            Vec::from_iter(versions).join("; ")
        }),
    ];
    [grade].into_iter().chain(figures).chain(facts).collect()
}
