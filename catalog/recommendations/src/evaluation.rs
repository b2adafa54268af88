//! `catalog evaluate-recommendations`: measures the recommendations on real baskets.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    path::PathBuf,
};

use anyhow::Context;
use catalog_products::output::Output;
use comfy_table::Table;
use serde::{Deserialize, Serialize};

use crate::neighbours::Baskets;

/// Recommendations of one list.
const LIST: usize = 20;

/// Neighbours of each item that count.
const NEIGHBOURS: usize = 50;

#[derive(Deserialize)]
struct Row {
    shopper: String,
    basket: String,
    product: String,
}

#[derive(Debug, Serialize)]
struct Measured {
    task: &'static str,
    method: &'static str,
    /// The part of the wanted products that the 20 recommendations contain.
    recall_at_20: f64,
}

#[derive(Debug, Serialize)]
struct Report {
    baskets: usize,
    products: usize,
    shoppers: usize,
    measured: Vec<Measured>,
}

type Scores = HashMap<u32, f64>;

#[derive(Clone, Debug, clap::Args)]
pub struct EvaluateArgs {
    /// CSV with the columns shopper, basket and product, sorted by time
    #[arg(long)]
    pub baskets: PathBuf,
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub output: Output,
}

fn best(scores: Scores, without: &HashSet<u32>) -> HashSet<u32> {
    let mut scored: Vec<(u32, f64)> = scores
        .into_iter()
        .filter(|(item, _)| !without.contains(item))
        .collect();
    scored.sort_by(|a, b| b.1.total_cmp(&a.1).then(a.0.cmp(&b.0)));
    scored
        .into_iter()
        .take(LIST)
        .map(|(item, _)| item)
        .collect()
}

fn recall(found: &HashSet<u32>, wanted: &[u32]) -> f64 {
    wanted.iter().filter(|item| found.contains(item)).count() as f64 / wanted.len() as f64
}

/// Average recall of each method, in the order of `methods`.
fn average<const N: usize>(
    task: &'static str,
    methods: [&'static str; N],
    tests: &[[f64; N]],
) -> Vec<Measured> {
    let mean =
        |nth: usize| tests.iter().map(|test| test[nth]).sum::<f64>() / tests.len().max(1) as f64;
    methods
        .into_iter()
        .enumerate()
        .map(|(nth, method)| Measured {
            task,
            method,
            recall_at_20: mean(nth),
        })
        .collect()
}

pub fn run(args: &EvaluateArgs) -> anyhow::Result<u8> {
    let mut rows = csv::Reader::from_path(&args.baskets)
        .with_context(|| format!("cannot read {}", args.baskets.display()))?;
    let mut items: HashMap<String, u32> = HashMap::new();
    // The file is sorted by time, so the last basket of a shopper is the newest.
    let mut shoppers: BTreeMap<String, Vec<(String, Vec<u32>)>> = BTreeMap::new();
    for row in rows.deserialize() {
        let Row {
            shopper,
            basket,
            product,
        } = row.context("each row needs shopper, basket and product")?;
        let next = u32::try_from(items.len())?;
        let item = *items.entry(product).or_insert(next);
        let baskets = shoppers.entry(shopper).or_default();
        match baskets.last_mut().filter(|(last, _)| *last == basket) {
            Some((_, items)) => items.push(item),
            None => baskets.push((basket, vec![item])),
        }
    }
    let mut known: Vec<Vec<u32>> = Vec::new();
    let mut tests: Vec<(Vec<Vec<u32>>, Vec<u32>)> = Vec::new();
    for baskets in shoppers.values() {
        let mut baskets: Vec<Vec<u32>> = baskets.iter().map(|(_, items)| items.clone()).collect();
        let last = baskets.pop().filter(|_| !baskets.is_empty());
        known.extend(baskets.iter().cloned());
        tests.extend(last.map(|mut last| {
            last.sort_unstable();
            last.dedup();
            (baskets, last)
        }));
    }
    let count = known.len() + tests.len();
    let mut popular: Scores = HashMap::new();
    known
        .iter()
        .flatten()
        .for_each(|item| *popular.entry(*item).or_default() += 1.0);
    let baskets = Baskets::new(known, items.len());
    let mut neighbours: HashMap<u32, Vec<(u32, f64)>> = HashMap::new();
    let mut next_to = |item: u32| {
        neighbours
            .entry(item)
            .or_insert_with(|| baskets.neighbours(item, NEIGHBOURS))
            .clone()
    };

    let mut rest = Vec::new();
    let mut next = Vec::new();
    for (history, last) in &tests {
        // The product page and the cart: half of the basket is known, and the other half is wanted.
        // Neighbouring numbers were often bought together for the first time, so take every other
        // product.
        let every_other = |first: usize| {
            last.iter()
                .copied()
                .skip(first)
                .step_by(2)
                .collect::<Vec<u32>>()
        };
        let given = every_other(0);
        let wanted = every_other(1);
        if !wanted.is_empty() {
            let without: HashSet<u32> = given.iter().copied().collect();
            let mut together: Scores = HashMap::new();
            given
                .iter()
                .flat_map(|item| next_to(*item))
                .for_each(|(item, score)| *together.entry(item).or_default() += score);
            rest.push(
                [popular.clone(), together].map(|scores| recall(&best(scores, &without), &wanted)),
            );
        }
        // "Buy again": what the shopper takes next time.
        let mut own: Scores = HashMap::new();
        for (age, basket) in history.iter().rev().enumerate() {
            // The newest basket counts most. Products of the last ten baskets are bought again more
            // often than older ones.
            basket
                .iter()
                .for_each(|item| *own.entry(*item).or_default() += 1.0 / (1.0 + age as f64 / 10.0));
        }
        let everything = HashSet::new();
        next.push([popular.clone(), own].map(|scores| recall(&best(scores, &everything), last)));
    }
    let mut measured = average(
        "rest of the basket",
        ["popularity", "bought together"],
        &rest,
    );
    measured.extend(average("next basket", ["popularity", "buy again"], &next));
    let report = Report {
        baskets: count,
        products: items.len(),
        shoppers: shoppers.len(),
        measured,
    };
    match args.output {
        Output::Json => println!("{}", serde_json::to_string_pretty(&report)?),
        Output::Table => {
            let mut table = Table::new();
            table.set_header(["task", "method", "recall@20"]);
            for Measured {
                task,
                method,
                recall_at_20,
            } in &report.measured
            {
                table.add_row([
                    (*task).to_owned(),
                    (*method).to_owned(),
                    format!("{recall_at_20:.3}"),
                ]);
            }
            println!(
                "{} baskets of {} shoppers with {} products\n{table}",
                report.baskets, report.shoppers, report.products
            );
        }
    }
    Ok(0)
}
