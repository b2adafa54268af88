//! Drops steps from a failing schedule while it still fails: first halves, then ever smaller parts.

use super::schedule::Schedule;

pub(crate) struct Shrinker {
    smallest: Schedule,
    /// The next candidate lacks `count` steps, from this position on.
    from: usize,
    count: usize,
}

impl Shrinker {
    pub(crate) fn new(failing: Schedule) -> Self {
        Self {
            count: failing.len().div_ceil(2),
            smallest: failing,
            from: 0,
        }
    }

    pub(crate) fn smallest(&self) -> &Schedule {
        &self.smallest
    }

    /// The schedule to try next. `None`: each step was needed.
    pub(crate) fn candidate(&self) -> Option<Schedule> {
        let length = self.smallest.len();
        (self.count > 0 && length > 1).then(|| {
            let mut candidate = self.smallest.clone();
            candidate
                .steps
                .drain(self.from..length.min(self.from + self.count));
            candidate
        })
    }

    /// Takes the result of the candidate.
    pub(crate) fn tried(&mut self, has_failed: bool) {
        match self.candidate().filter(|_| has_failed) {
            Some(smaller) => self.smallest = smaller,
            None => self.from += self.count,
        }
        let length = self.smallest.len();
        if self.from >= length || self.count >= length {
            self.from = 0;
            self.count = if self.count == 1 {
                0
            } else {
                self.count.min(length).div_ceil(2)
            };
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{super::schedule::Step, *};

    proptest! {
        #[test]
        fn only_the_needed_steps_remain(needed in prop::collection::btree_set(0_u64..8, 1..4)) {
            let times = |schedule: &Schedule| Vec::from_iter(schedule.steps.iter().map(|step| step.at_ms));
            let steps = (0..8).map(|at_ms| Step { at_ms, ..Step::default() }).collect();
            let mut shrinker = Shrinker::new(Schedule { steps, overlaps: true });
            let mut runs = 0;
            while let Some(candidate) = shrinker.candidate() {
                shrinker.tried(needed.iter().all(|step| times(&candidate).contains(step)));
                runs += 1;
            }
            prop_assert!(runs <= 4 * needed.len() + 2, "{runs} runs");
            prop_assert_eq!(times(shrinker.smallest()), Vec::from_iter(needed));
        }
    }
}
