//! Tests of the verdict on a whole run.

use std::collections::BTreeMap;

use guarantees::{cart::Edit, confirmed::Terms, shelf::Shelf};
use serde_json::json;
use uuid::Uuid;

use super::*;
use crate::{
    check::{CART_CHANGES, EXACTLY_ONCE, NO_OVERSELL},
    drill::summary,
    experiment::parse,
    history::{
        Change, Checkout, Confirmed, FinalState, Found, Heard, Line, Op, Operation, Out, Request,
        ShopLine,
    },
    report::{html, junit, sentences},
    run::{Fault, Grade, Load},
};

/// Everything that `judge` gets.
struct Case {
    invariants: &'static [&'static str],
    load: LoadResult,
    orchestrated: Orchestrated,
    reads: FinalReads,
}

fn operation(op: Op, id: &str, qty: u64, call: u64, value: Option<u64>) -> Operation {
    Operation {
        value,
        ..Operation::on_cup(op, id, qty, (call, call + 1), Out::Ok)
    }
}

/// A checkout, and its order in both stores.
fn order(ms: u64) -> [ShopLine; 2] {
    let key = format!("k{ms}");
    let order = Uuid::from_u128(ms.into());
    let at = ms * 1_000_000;
    let lines = vec![Line {
        sku: "mug".to_owned(),
        qty: 1,
    }];
    let confirmed = Confirmed {
        session: 0,
        terms: Terms::default(),
        cart_id: None,
        quote_id: None,
        by_form: false,
        heard: Heard::Order,
        problem: None,
    };
    let checkout = Checkout {
        shopper: ms,
        order: Some(order),
        cart: lines.clone(),
        lines: lines.clone(),
        confirmed: Some(Box::new(confirmed)),
        ..Checkout::example(&key, (at, Some(at)), Out::Ok)
    };
    let found = Found {
        order,
        inventory: FinalState::Sold,
        reserved: lines.clone(),
        recorded: lines,
        recorded_at: Some(at),
        key: Some(key),
        terms: Some(Terms::default()),
    };
    [ShopLine::Checkout(checkout), ShopLine::Found(found)]
}

fn count_of_a_shelf() -> ShopLine {
    let shelf = Shelf {
        sku: "mug".to_owned(),
        location: "eu-1".to_owned(),
        physical: 5,
        committed: 2,
        reserved: 0,
        offered: 3,
    };
    ShopLine::Request(Request {
        shelves: vec![shelf],
        ..Request::default()
    })
}

/// The shop acknowledges a new line, and shows an empty cart.
fn lost_cart_change() -> ShopLine {
    ShopLine::Request(Request {
        shopper: Some(1),
        status: Some(200),
        change: Some(Change {
            sku: "mug".to_owned(),
            edit: Edit::Add(1),
        }),
        shown: Some(BTreeMap::new()),
        ..Request::default()
    })
}

impl Case {
    /// Each safety invariant has data, and holds. Of ten cups, a direct client buys two.
    fn sound() -> Self {
        let load = LoadResult {
            samples: Vec::new(),
            load: Load::default(),
            leader_terms: Vec::new(),
            replicas: Vec::new(),
            length_ms: 5_000,
            history: vec![
                operation(Op::Receive, "r", 10, 1, None),
                operation(Op::Purchase, "p", 2, 3, None),
                operation(Op::Status, "p", 2, 7, Some(2)),
                operation(Op::Read, "", 0, 9, Some(8)),
            ],
            shop: [&order(1_000)[..], &order(3_000), &[count_of_a_shelf()]].concat(),
            unread: None,
        };
        let orchestrated = Orchestrated {
            mishandled: Vec::new(),
            faults: vec![Fault {
                from_ms: 2_000,
                to_ms: Some(2_500),
                ..Fault::default()
            }],
            steady_ms: Some(0),
            steady_again: None,
            probes: Vec::new(),
            invalid: None,
            unhealed: None,
            aborted: None,
        };
        let reads = FinalReads {
            totals: Ok(StoreTotals::default()),
            sale: Ok(SaleReport::default()),
            unsold: None,
            feed: None,
            resources: None,
        };
        Self {
            invariants: &[],
            load,
            orchestrated,
            reads,
        }
    }

    fn never_steady() -> Self {
        let mut case = Self::sound();
        case.orchestrated.faults.clear();
        case.orchestrated.steady_ms = None;
        case.orchestrated.invalid = Some("the shop was not steady".to_owned());
        case
    }

    fn oversold(mut self) -> Self {
        let purchase = operation(Op::Purchase, "q", 9, 5, None);
        self.load.history.push(purchase);
        self
    }

    fn judged(self) -> Run {
        let text = format!(
            "experiment = {{ name = 'x', hypothesis = 'y' }}\nsteady = {{ window = '5s' }}\n\
             step = [{{ at = '0s', fault = 'leader.transfer', target = 'follower' }}]\n\
             expect = {{ invariants = {:?} }}",
            self.invariants
        );
        let experiment = parse("x.toml", &text, &BTreeMap::new()).unwrap();
        let mut run = Run {
            faults: self.orchestrated.faults.clone(),
            steady_ms: self.orchestrated.steady_ms,
            invalid: self.orchestrated.invalid.clone(),
            ..Run::default()
        };
        judge(
            &mut run,
            &experiment,
            &self.load,
            self.orchestrated,
            self.reads,
        );
        run
    }
}

fn outcome(run: &Run, check: &str) -> Option<Outcome> {
    let verdict = run.checks.iter().find(|verdict| verdict.check == check);
    verdict.map(|verdict| verdict.outcome)
}

#[test]
fn a_sound_run_passes_and_has_lost_nothing() {
    let run = Case::sound().judged();
    assert_eq!(run.grade(), Grade::Pass, "{run:#?}");
    assert_eq!(json!(run)["rpo_ops"], 0);
}

#[test]
fn an_oversell_fails_an_experiment_that_does_not_list_it() {
    let run = Case::sound().oversold().judged();
    assert_eq!(outcome(&run, NO_OVERSELL), Some(Outcome::Fail));
    assert_eq!(run.grade(), Grade::Fail);
}

#[test]
fn a_run_whose_safety_is_unchecked_is_invalid() {
    let mut without_audit = Case::sound();
    without_audit.reads.sale = Err("cannot audit the orders".to_owned());
    let mut without_stores = Case::sound();
    without_stores.reads.totals = Err("no route".to_owned());
    let mut without_sales = Case::sound();
    without_sales.load.history.drain(1..);
    for (case, why) in [
        (without_audit, "money has no data: cannot audit the orders"),
        (without_stores, "conservation has no data: no route"),
        (without_sales, "no_oversell has no data"),
    ] {
        let run = case.judged();
        assert_eq!(run.grade(), Grade::Invalid, "{why}");
        assert!(run.invalid.unwrap().contains(why), "{why}");
    }
}

#[test]
fn a_leak_in_the_history_fails_a_run_that_cannot_read_the_stores() {
    let mut case = Case::sound();
    case.reads.totals = Err("no route".to_owned());
    case.load.history[3].value = Some(7);
    assert_eq!(outcome(&case.judged(), CONSERVATION), Some(Outcome::Fail));
}

#[test]
fn failed_lookups_leave_unknown_what_depends_on_them() {
    let mut case = Case::sound();
    case.invariants = &["no_lost_ack", "exactly_once"];
    let shop = &mut case.load.shop;
    shop.retain(|line| !matches!(line, ShopLine::Found(_)));
    case.load.unread = Some("no answer".to_owned());
    let run = case.judged();
    assert_eq!(run.grade(), Grade::Invalid);
    assert_eq!(run.invalid.as_deref(), Some("no answer"));
    let json = json!(run);
    assert_eq!(json["rpo_ops"], json!(null));
    assert_eq!(json["recovery"]["faults"][0]["backlog_ms"], json!(null));
    assert_eq!(outcome(&run, EXACTLY_ONCE), Some(Outcome::Undecided));
    let page = html(&run).unwrap();
    assert!(
        page.contains("(RPO)</dt><dd><span class=\"value\">unknown<"),
        "{page}"
    );
    let repeats = summary(&[Case::sound().judged(), run]);
    let rpo = repeats.iter().find(|of| of.what == "rpo_ops").unwrap();
    assert_eq!(rpo.worst, None);
}

#[test]
fn a_loss_beside_failed_lookups_is_a_lower_bound() {
    let mut case = Case::sound();
    let shop = &mut case.load.shop;
    shop.retain(|line| !matches!(line, ShopLine::Found(_)));
    case.load.history[2].out = Out::NotFound;
    case.load.history[2].value = None;
    let story = sentences(&case.judged());
    let expected = "At least 1 acknowledged operation is lost.".to_owned();
    assert!(story.contains(&expected), "{story:?}");
}

#[test]
fn a_run_that_was_never_steady_fails_only_by_a_safety_invariant() {
    let mut overloaded = Case::never_steady();
    overloaded.invariants = &[CART_CHANGES];
    overloaded.load.shop.push(lost_cart_change());
    assert_eq!(overloaded.judged().grade(), Grade::Invalid);
    let oversold = Case::never_steady().oversold();
    assert_eq!(oversold.judged().grade(), Grade::Fail);
}

#[test]
fn a_check_that_the_experiment_waives_is_in_every_report() {
    let judged = |invariants| {
        let mut case = Case::sound();
        case.invariants = invariants;
        case.load.shop.push(lost_cart_change());
        case.judged()
    };
    assert_eq!(judged(&[CART_CHANGES]).grade(), Grade::Fail);
    let run = judged(&[]);
    assert_eq!(run.grade(), Grade::Pass);
    let story = sentences(&run).join(" ");
    assert!(
        story.contains("Waived: cart changes, bounded staleness, event feed."),
        "{story}"
    );
    for report in [html(&run).unwrap(), junit(&run), json!(run).to_string()] {
        assert!(
            report.contains("waived") && report.contains("1 of 3 carts differ"),
            "{report}"
        );
    }
}

#[test]
fn an_active_fault_fails_the_run_and_an_uncounted_sale_makes_it_invalid() {
    let mut unhealed = Case::sound();
    unhealed.orchestrated.unhealed = Some("inventory-eu: it does not start".to_owned());
    let run = unhealed.judged();
    assert_eq!(outcome(&run, HEALED), Some(Outcome::Fail));
    assert!(junit(&run).contains("it does not start"));
    let mut uncounted = Case::sound();
    uncounted.reads.unsold = Some(Unsold {
        sku: "cup".to_owned(),
        of: 10,
        units: Err("no leader".to_owned()),
    });
    let run = uncounted.judged();
    assert_eq!(run.grade(), Grade::Invalid);
    let why = "sold_out has no data: cannot read the unsold units: no leader";
    assert_eq!(run.invalid.as_deref(), Some(why));
}
