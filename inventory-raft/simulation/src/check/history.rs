//! Checks what clients got: the outcomes of their commands, and the age of the stock that they
//! read.
//!
//! The log gives all commands one order. A command is in it before its client gets the outcome. So
//! the history is linearizable if every outcome is that of the log, and if every read contains all
//! entries that any client knew when the read began.

use std::collections::BTreeMap;

use inventory_raft::ledger::{Command, Outcome};

use super::steps::{CommandKey, Steps, key};

#[derive(Default)]
pub(crate) struct History {
    /// Number of completed operations.
    pub(crate) operations: usize,
    /// The newest log entry that a client may know. A client can wait for its outcome at any node, so it is
    /// the newest one that a node has applied.
    pub(crate) known: u64,
    /// How often clients have sent each command.
    sent: BTreeMap<CommandKey, usize>,
    /// Commands that clients gave up, because every node had refused them.
    refused: Vec<CommandKey>,
}

impl History {
    /// A client got an outcome.
    pub(crate) fn decided(
        &mut self,
        command: &Command,
        outcome: &Outcome,
        steps: &Steps,
    ) -> Result<(), String> {
        self.operations += 1;
        if let Some(key) = key(command) {
            *self.sent.entry(key).or_default() += 1;
            steps.acknowledged(key, outcome)?;
        }
        Ok(())
    }

    /// A client read the state after entry `index`. When the read began, a client knew entry
    /// `known`.
    pub(crate) fn read(&mut self, known: u64, index: u64) -> Result<(), String> {
        self.operations += 1;
        let stale = || {
            format!(
                "a read is not linearizable: it shows entry {index}, but a client already knew entry {known}"
            )
        };
        if index < known { Err(stale()) } else { Ok(()) }
    }

    pub(crate) fn given_up(&mut self, command: &Command) {
        self.operations += 1;
        if let Some(key) = key(command) {
            *self.sent.entry(key).or_default() += 1;
            self.refused.push(key);
        }
    }

    /// Checks refused commands at the end of a run.
    pub(crate) fn check(&self, steps: &Steps) -> Result<(), String> {
        // If clients sent a command several times, the nodes may have refused one request and
        // executed another.
        self.refused
            .iter()
            .filter(|key| self.sent.get(key) == Some(&1))
            .try_for_each(|key| steps.refused(*key))
    }
}
