//! Lets the user pace a run. Faults begin and heal in the order of the schedule, each at an Enter.

use std::collections::VecDeque;

use tokio::{
    io::{AsyncBufReadExt, BufReader, Lines, Stdin, stdin},
    sync::{Mutex, watch},
};

use crate::experiment::Step;

pub(super) struct Keys {
    /// The steps whose turns are left. Each has two: its begin and its healing.
    turns: watch::Sender<VecDeque<usize>>,
    input: Mutex<Lines<BufReader<Stdin>>>,
}

/// At the same time, the earlier step is first, so a fault without a duration heals before the next.
fn turns(schedule: &[Step]) -> VecDeque<usize> {
    let times = |(nth, step): (usize, &Step)| [(step.at, nth), (step.at + step.pick.time, nth)];
    let mut turns = Vec::from_iter(schedule.iter().enumerate().flat_map(times));
    turns.sort_unstable();
    turns.into_iter().map(|(_, nth)| nth).collect()
}

impl Keys {
    pub(super) fn new(schedule: &[Step]) -> Self {
        Self {
            turns: watch::Sender::new(turns(schedule)),
            input: Mutex::new(BufReader::new(stdin()).lines()),
        }
    }

    pub(super) async fn turn_of(&self, nth: usize) {
        let mut turns = self.turns.subscribe();
        let _ = turns.wait_for(|turns| turns.front() == Some(&nth)).await;
    }

    /// Fails at the end of the input.
    pub(super) async fn enter(&self, what: &str) -> Result<(), String> {
        match self.input.lock().await.next_line().await {
            Ok(Some(_)) => Ok(()),
            _ => Err(format!("the input ended before: {what}")),
        }
    }

    /// Ends the current turn.
    pub(super) fn pass(&self) {
        self.turns.send_modify(|turns| _ = turns.pop_front());
    }

    pub(super) fn finish(&self, nth: usize) {
        self.turns
            .send_modify(|turns| turns.retain(|of| *of != nth));
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::experiment::parse;

    #[test]
    fn overlapping_faults_overlap_and_those_without_a_duration_do_not() {
        let text = r#"
            experiment = { name = "x", hypothesis = "" }
            steady = { window = "1s" }
            expect = {}
            step = [
                { at = "0s", fault = "process.rolling-restart", target = "edge" },
                { at = "0s", fault = "process.pause", target = "leader", for = "9s" },
                { at = "2s", fault = "process.kill", target = "leader", for = "1s" },
            ]"#;
        let experiment = parse("x", text, &BTreeMap::new()).unwrap();
        assert_eq!(turns(&experiment.schedule()), [0, 0, 1, 2, 2, 1]);
    }
}
