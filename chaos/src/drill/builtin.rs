//! The built-in drills: experiments with a runbook.

use std::collections::BTreeMap;

use crate::experiment::{Experiment, ExperimentError, parse};

/// A built-in experiment. Its runbook is `docs/runbooks/NAME.md`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Drill {
    pub name: &'static str,
    pub text: &'static str,
}

macro_rules! drills {
    ($($name:literal),* $(,)?) => { [$(Drill { name: $name, text: include_str!(concat!("../../drills/", $name, ".toml")) }),*] };
}

/// The drills that take minutes, from small failures to large ones.
pub const DRILLS: [Drill; 16] = drills![
    "leader-loss",
    "leader-pause",
    "adversity-ladder",
    "region-loss",
    "region-partition",
    "rolling-restart",
    "postgres-loss",
    "redis-loss",
    "stalls",
    "slow-region",
    "disk-full",
    "clock-skew",
    "membership-change-under-load",
    "flash-sale",
    "payment-limit",
    "everything",
];

/// The drills that take an hour.
const LONG_DRILLS: [Drill; 1] = drills!["bad-luck"];

impl Drill {
    pub(crate) fn all() -> impl Iterator<Item = &'static Self> {
        DRILLS.iter().chain(&LONG_DRILLS)
    }

    pub fn named(name: &str) -> Option<&'static Self> {
        Self::all().find(|drill| drill.name == name)
    }

    /// `given` replaces the defaults of its parameters.
    pub fn experiment(
        &self,
        given: &BTreeMap<String, String>,
    ) -> Result<Experiment, ExperimentError> {
        parse(&format!("drills/{}.toml", self.name), self.text, given)
    }

    /// The path of its runbook in the repository.
    pub fn runbook(&self) -> String {
        format!("docs/runbooks/{}.md", self.name)
    }
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeSet, fs, path::Path};

    use super::*;

    fn names(folder: &str, ending: &str) -> BTreeSet<String> {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
        let name = |entry: fs::DirEntry| {
            entry
                .file_name()
                .to_str()
                .and_then(|name| name.strip_suffix(ending))
                .map(str::to_owned)
        };
        fs::read_dir(folder)
            .unwrap()
            .filter_map(|entry| name(entry.unwrap()))
            .collect()
    }

    #[test]
    fn every_drill_has_a_runbook() {
        let drills: BTreeSet<String> = Drill::all().map(|drill| drill.name.to_owned()).collect();
        assert_eq!(
            names("drills", ".toml"),
            drills,
            "a drill file is not in the list"
        );
        assert!(
            names("../docs/runbooks", ".md").is_superset(&drills),
            "a drill without a runbook"
        );
        for drill in Drill::all() {
            let runbook = fs::read_to_string(
                Path::new(env!("CARGO_MANIFEST_DIR"))
                    .join("..")
                    .join(drill.runbook()),
            )
            .unwrap();
            assert!(
                runbook.contains(&format!("chaos run {}", drill.name)),
                "the runbook of {} names another drill",
                drill.name
            );
            let parts: Vec<&str> = runbook
                .lines()
                .filter(|line| line.starts_with("## "))
                .collect();
            assert_eq!(
                parts,
                ["## Symptom", "## Check", "## Action", "## Verify"],
                "{}",
                drill.name
            );
        }
    }

    #[test]
    fn an_hour_of_bad_luck_has_each_kind_of_fault_and_one_every_three_minutes() {
        let drill = Drill::named("bad-luck").unwrap();
        let hour = drill.experiment(&BTreeMap::new()).unwrap();
        let schedule = hour.schedule();
        assert_eq!(
            Vec::from_iter(schedule.iter().map(|step| step.at.as_secs())),
            Vec::from_iter((0..3_600_u64).step_by(180))
        );
        let kinds = hour.kinds_of_faults();
        assert_eq!(
            BTreeSet::from_iter(&kinds).len(),
            hour.random.as_ref().unwrap().picks.len()
        );
        assert_eq!(hour.kinds_of_faults(), kinds);
        assert_ne!(hour.with_seed(2).kinds_of_faults(), kinds);
    }

    #[test]
    fn every_drill_is_an_experiment_of_its_name() {
        for drill in Drill::all() {
            let read = drill
                .experiment(&BTreeMap::new())
                .unwrap_or_else(|error| panic!("{error}"));
            assert_eq!(read.name, drill.name);
            assert!(
                !read.schedule().is_empty() && read.expect.invariants.len() == 14,
                "{}",
                drill.name
            );
        }
        let us = BTreeMap::from([("region".to_owned(), "us".to_owned())]);
        let lost = Drill::named("region-loss")
            .unwrap()
            .experiment(&us)
            .unwrap();
        assert_eq!(lost.steps[0].pick.target.to_string(), "region:us");
        // A repeated run keeps the region and the rate of the command line.
        let busier = lost.at_rate(60.0).unwrap();
        let again = parse("run.json", &busier.text, &BTreeMap::new()).unwrap();
        for read in [busier, again] {
            assert_eq!(read.steps[0].pick.target.to_string().as_str(), "region:us");
            assert_eq!(read.load.rate, 60.0);
        }
        assert!(
            Drill::named("leader-loss")
                .unwrap()
                .experiment(&us)
                .unwrap_err()
                .to_string()
                .contains("parameters: none")
        );
    }
}
