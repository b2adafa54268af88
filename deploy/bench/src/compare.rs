//! `--compare COMMIT`: measures the programs of an older commit and today's in turn, so that both
//! see the same machine. Today's launcher and load generator drive both.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, ensure};
use comfy_table::Table;
use deploy::Programs;
use serde_json::json;

use super::{
    BenchArgs, Output,
    checkout::processor::OF_ALL_PROGRAMS,
    figures::Figure,
    measure,
    table::{Measured, median},
};

pub(super) fn build(
    commit: &str,
    names: &BTreeSet<&'static str>,
    release: bool,
) -> anyhow::Result<Programs> {
    let names: Vec<&str> = names.iter().copied().collect();
    Programs::build_commit(commit, &names, release)
}

/// What one benchmark measured: its name, the figure and the unit.
type Name = (String, String, &'static str);

/// The values of a figure, one for each turn.
#[derive(Default)]
struct Pair {
    older: Vec<f64>,
    today: Vec<f64>,
}

impl Pair {
    /// Today's value divided by the older one, for each turn.
    fn ratios(&self) -> Vec<f64> {
        self.older
            .iter()
            .zip(&self.today)
            .filter(|(older, _)| **older > 0.0)
            .map(|(older, today)| today / older)
            .collect()
    }
}

/// A peer has rows of its own. Their ratios show how much the machine changed between the runs.
fn values(measured: &[Measured], figures: &[Figure]) -> Vec<(Name, f64)> {
    let mut values = Vec::new();
    for one in measured {
        let bench = match one.system {
            "ours" => one.bench.to_owned(),
            peer => format!("{} ({peer})", one.bench),
        };
        for (figure, value, unit) in [
            ("throughput", one.ops_per_s, "/s"),
            ("p50", one.p50_us as f64, "us"),
            ("p99", one.p99_us as f64, "us"),
        ] {
            values.push(((bench.clone(), figure.to_owned(), unit), value));
        }
    }
    for one in figures {
        let name = (one.bench.to_owned(), one.figure.to_string(), one.unit);
        values.push((name, one.value));
    }
    values
}

/// Each turn measures one round with both programs. Every second turn begins with today's, because
/// the first one finds a cooler machine.
pub(super) fn run(args: &BenchArgs, older: &Programs, today: &Programs) -> anyhow::Result<()> {
    let mut pairs: BTreeMap<Name, Pair> = BTreeMap::new();
    for turn in 0..args.rounds {
        let mut order = [false, true];
        order.rotate_left(usize::from(turn % 2 == 1));
        for is_today in order {
            let programs = if is_today { today } else { older };
            let results = measure(args, 1, programs)?;
            results.check()?;
            for (name, value) in values(&results.measured, &results.figures) {
                let pair = pairs.entry(name).or_default();
                if is_today {
                    pair.today.push(value);
                } else {
                    pair.older.push(value);
                }
            }
        }
    }
    match args.output {
        Output::Json => println!("{}", document(&pairs)?),
        Output::Table => print(&pairs),
    }
    args.fail_at
        .map_or(Ok(()), |percent| judge(&pairs, percent))
}

/// Fails if the median turn needed `percent` more processor time for a checkout.
fn judge(pairs: &BTreeMap<Name, Pair>, percent: u16) -> anyhow::Result<()> {
    let found = pairs
        .iter()
        .find(|((_, figure, _), _)| figure == OF_ALL_PROGRAMS);
    let ratios = found.map(|(_, pair)| pair.ratios());
    let ratios = ratios.filter(|ratios| !ratios.is_empty()).context(
        "--fail-at needs the processor time of checkouts; run `checkout` with its part `peak`",
    )?;
    let more = (median(ratios) - 1.0) * 100.0;
    ensure!(
        more < f64::from(percent),
        "a checkout needs {more:.0} % more processor time than before; the figures of each program show where"
    );
    Ok(())
}

fn bounds(ratios: &[f64]) -> (f64, f64) {
    let least = ratios.iter().copied().fold(f64::INFINITY, f64::min);
    let most = ratios.iter().copied().fold(0.0, f64::max);
    (least, most)
}

fn document(pairs: &BTreeMap<Name, Pair>) -> serde_json::Result<String> {
    let rows = pairs.iter().map(|((bench, figure, unit), pair)| {
        json!({
            "bench": bench,
            "figure": figure,
            "unit": unit,
            "older": pair.older,
            "today": pair.today,
            "ratios": pair.ratios(),
        })
    });
    serde_json::to_string_pretty(&json!({"compared": rows.collect::<Vec<_>>()}))
}

fn print(pairs: &BTreeMap<Name, Pair>) {
    let mut table = Table::new();
    table.set_header([
        "bench", "figure", "unit", "older", "today", "ratio", "spread",
    ]);
    for ((bench, figure, unit), pair) in pairs {
        let ratios = pair.ratios();
        if ratios.is_empty() {
            continue;
        }
        let (least, most) = bounds(&ratios);
        table.add_row([
            bench.clone(),
            figure.clone(),
            (*unit).to_owned(),
            format!("{:.0}", median(pair.older.clone())),
            format!("{:.0}", median(pair.today.clone())),
            format!("{:.2}", median(ratios)),
            format!("{least:.2} to {most:.2}"),
        ]);
    }
    println!("{table}");
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::drive::Round;

    #[test]
    fn the_figures_of_a_peer_do_not_mix_with_ours() {
        let measured = [("ours", 900.0), ("postgresql", 300.0)].map(|(system, ops_per_s)| {
            let round = Round {
                ops_per_s,
                p50_us: 1,
                p99_us: 2,
                errors: 0,
            };
            Measured::of("search/mix", system, &[round]).unwrap()
        });
        let values: BTreeMap<Name, f64> = values(&measured, &[]).into_iter().collect();
        let throughput = |bench: &str| values[&(bench.to_owned(), "throughput".to_owned(), "/s")];
        assert_eq!(throughput("search/mix"), 900.0);
        assert_eq!(throughput("search/mix (postgresql)"), 300.0);
    }

    #[test]
    fn a_tenth_more_processor_time_in_most_turns_fails() {
        let judged = |today: [f64; 3]| {
            let name = (String::new(), OF_ALL_PROGRAMS.to_owned(), "us");
            let older = vec![100.0; 3];
            let today = today.to_vec();
            judge(&BTreeMap::from([(name, Pair { older, today })]), 10)
        };
        assert!(judged([109.0, 150.0, 90.0]).is_ok());
        assert!(judged([111.0, 112.0, 90.0]).is_err());
        assert!(judge(&BTreeMap::new(), 10).is_err());
    }

    #[test]
    fn compares_the_values_of_each_turn() {
        let pair = Pair {
            older: vec![100.0, 0.0, 200.0],
            today: vec![110.0, 5.0, 180.0],
        };
        assert_eq!(pair.ratios(), [1.1, 0.9]);
        assert_eq!(bounds(&pair.ratios()), (0.9, 1.1));
    }
}
