//! A fault as an experiment or a command line asks for it. Pure.

use std::{collections::BTreeMap, time::Duration};

use super::{
    kind::{Entry, Fault, FaultError, Values},
    target::Target,
};
use crate::{shell::Vars, site::Commands};

/// A fault with its target and duration.
#[derive(Clone, Debug, PartialEq)]
pub struct Pick {
    pub entry: &'static Entry,
    pub fault: Fault,
    values: Values,
    /// Resolved when the fault begins.
    pub target: Target,
    /// Only the links between the target and this one get the fault.
    pub peer: Option<Target>,
    /// Those of the fault `command`.
    pub(crate) commands: Option<Commands>,
    /// Zero for faults that end by themselves.
    pub time: Duration,
    /// In `[random]`, the seed draws a duration from `time` to this one.
    pub longest: Option<Duration>,
}

impl Pick {
    /// It has no duration yet.
    pub fn new(
        entry: &'static Entry,
        parameters: &BTreeMap<String, String>,
        target: Target,
        peer: Option<Target>,
    ) -> Result<Self, FaultError> {
        let values = entry.values(parameters)?;
        let fault = Fault::of(entry.name, &values)?;
        if peer.is_some() && !fault.takes_peer() {
            return Err(FaultError::NoPeer(entry.name));
        }
        Ok(Self {
            entry,
            fault,
            values,
            target,
            peer,
            commands: None,
            time: Duration::ZERO,
            longest: None,
        })
    }

    /// The parameters, for shell commands. Times are in milliseconds.
    pub(super) fn vars(&self) -> Vars {
        let var = |(name, value): (&&str, &i64)| (name.to_uppercase(), value.to_string());
        self.values.iter().map(var).collect()
    }
}
