//! Makes a counterexample small. It begins at the last time at which the stock is certain, and
//! drops operations that the contradiction does not need.

use std::collections::BTreeSet;

use super::{
    model::{Id, State, Step},
    search::{Found, search},
    steps::Problem,
};

/// With more steps than this, do not try to drop them one by one.
const MOST_SINGLES: usize = 400;

/// Limit for the decisions of one attempt. It may let steps happen at any later time or never, so
/// it can take much longer than the search did.
const MAX_ATTEMPTS: u64 = 20_000;

pub(super) struct Counterexample {
    pub(super) what: String,
    pub(super) proof: Vec<usize>,
}

/// `stuck`: the step whose deadline no order can meet.
pub(super) fn shrink(problem: &Problem, stuck: usize) -> Counterexample {
    let until = problem.steps[stuck].deadline.unwrap_or(u64::MAX);
    let called = |step: &Step| step.call <= until;
    let cut = cut(problem, until);
    let rest = problem.steps[cut.decided..]
        .iter()
        .filter(|step| called(step));
    let mut steps: Vec<Step> = rest.map(|step| open_after(step, until)).collect();
    let start = cut.state;
    if !fails(&start, &steps) {
        // The budget is too small to confirm the violation, so report all operations.
        let proof: BTreeSet<usize> = problem
            .steps
            .iter()
            .filter(|step| called(step))
            .flat_map(|step| step.proof.clone())
            .collect();
        let what = "no order of these operations explains the last response".to_owned();
        return Counterexample {
            what,
            proof: proof.into_iter().collect(),
        };
    }
    let mut size = steps.len().div_ceil(2);
    loop {
        if size > 1 || steps.len() <= MOST_SINGLES {
            without(&start, &mut steps, size);
        }
        if size <= 1 {
            break;
        }
        size = size.div_ceil(2);
    }
    let mut needed: BTreeSet<usize> = steps
        .iter()
        .filter(|step| step.must())
        .flat_map(|step| step.proof.clone())
        .collect();
    // Earlier responses about the same holds help to understand the violation.
    let ids: BTreeSet<Id> = steps
        .iter()
        .filter(|step| step.must())
        .filter_map(|step| step.what.id())
        .collect();
    let same = problem.steps.iter().filter(|step| {
        step.must() && called(step) && step.what.id().is_some_and(|id| ids.contains(&id))
    });
    needed.extend(same.flat_map(|step| step.proof.clone()));
    let possible = steps.iter().filter(|step| !step.must()).count();
    let also = if possible > 0 {
        format!(", even if {possible} others happened at any time or never")
    } else {
        String::new()
    };
    let from = match cut.decided {
        0 => format!("with {} available", start.available),
        decided => format!(
            "with {} available at version {} after {decided} decisions",
            start.available, start.ver
        ),
    };
    Counterexample {
        what: format!("{from}, no order of these operations explains their responses{also}"),
        proof: needed.into_iter().collect(),
    }
}

/// Treats a step that ended later as open.
fn open_after(step: &Step, until: u64) -> Step {
    Step {
        deadline: step.deadline.filter(|deadline| *deadline <= until),
        ..step.clone()
    }
}

fn fails(start: &State, steps: &[Step]) -> bool {
    let problem = Problem {
        start: start.clone(),
        steps: steps.to_vec(),
    };
    matches!(
        search(&problem, MAX_ATTEMPTS + steps.len() as u64),
        Found::None { .. }
    )
}

/// Tries to weaken each group of `size` steps: it drops reads, and lets changes happen at any time
/// after their call, or never. This only allows more orders. If the steps still fail, the group was
/// not the reason.
fn without(start: &State, steps: &mut Vec<Step>, size: usize) {
    let mut from = 0;
    while from < steps.len() {
        let to = (from + size).min(steps.len());
        let weak = |step: &Step| Step {
            deadline: None,
            ver: None,
            ..step.clone()
        };
        let run = || {
            steps[from..to]
                .iter()
                .filter(|step| step.what.changes())
                .map(weak)
        };
        let weaker: Vec<Step> = steps[..from]
            .iter()
            .cloned()
            .chain(run())
            .chain(steps[to..].iter().cloned())
            .collect();
        if weaker != *steps && fails(start, &weaker) {
            let kept = to - from - (steps.len() - weaker.len());
            *steps = weaker;
            from += kept;
        } else {
            from = to;
        }
    }
}

struct Cut {
    state: State,
    /// Number of steps before the cut, in order of their calls.
    decided: usize,
}

/// Finds the last time before `until` without open operations. The stock at that time does not
/// depend on their order.
fn cut(problem: &Problem, until: u64) -> Cut {
    let open = problem
        .steps
        .iter()
        .find(|step| !step.must())
        .map_or(u64::MAX, |step| step.call);
    let mut cut = Cut {
        state: problem.start.clone(),
        decided: 0,
    };
    let mut over = 0;
    for (at, step) in problem.steps.iter().enumerate() {
        if step.call > until || step.call >= open {
            break;
        }
        // All earlier steps ended before this one was called.
        if at > cut.decided && over < step.call {
            let Some(state) = after(&cut.state, &problem.steps[cut.decided..at]) else {
                break;
            };
            cut = Cut { state, decided: at };
        }
        over = over.max(step.deadline.unwrap_or(u64::MAX));
    }
    cut
}

/// The stock after these steps. Every valid order leads to the same stock.
fn after(start: &State, steps: &[Step]) -> Option<State> {
    super::search::state_after(
        &Problem {
            start: start.clone(),
            steps: steps.to_vec(),
        },
        MAX_ATTEMPTS + steps.len() as u64,
    )
}
