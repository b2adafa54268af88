//! The steps of one round, as an experiment file has them.

use std::{collections::BTreeMap, fmt::Write};

use serde::Serialize;

use crate::experiment::{Experiment, ExperimentError, parse};

const HEAD: &str = include_str!("round.toml");

/// The limits of the drills for one fault at a time.
const LIMITS: &str = "max_unavailable = \"10s\"\nwan = { max_unavailable = \"15s\" }\n";

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Step {
    #[serde(skip)]
    pub(super) at_ms: u64,
    pub(super) fault: &'static str,
    pub(super) target: String,
    pub(super) peer: Option<String>,
    /// 0 for a fault that ends by itself.
    #[serde(skip)]
    pub(super) for_ms: u64,
    #[serde(skip)]
    pub(super) set: Vec<(&'static str, &'static str)>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Schedule {
    /// Sorted by begin.
    pub(super) steps: Vec<Step>,
    /// Its faults may stop a majority, so only the recovery after them has a limit.
    pub(super) overlaps: bool,
}

impl Schedule {
    pub(crate) fn len(&self) -> usize {
        self.steps.len()
    }

    /// The same round without its faults.
    pub(crate) fn emptied(&self) -> Self {
        Self {
            steps: Vec::new(),
            overlaps: self.overlaps,
        }
    }

    pub(crate) fn experiment(&self, seed: u64) -> Result<Experiment, ExperimentError> {
        let mut text = HEAD.to_owned();
        if !self.overlaps {
            text += LIMITS;
        }
        let first_ms = self.steps.first().map_or(0, |step| step.at_ms);
        for step in &self.steps {
            let _ = writeln!(text, "\n[[step]]\nat = \"{}ms\"", step.at_ms - first_ms);
            text += &toml::to_string(step).unwrap_or_default();
            if step.for_ms > 0 {
                let _ = writeln!(text, "for = \"{}ms\"", step.for_ms);
            }
            for (name, value) in &step.set {
                let _ = writeln!(text, "set.{name} = \"{value}\"");
            }
            // Another fault may hide its effect, or take its target.
            text += "optional = true\n";
        }
        Ok(parse("search", &text, &BTreeMap::new())?.with_seed(seed))
    }
}
