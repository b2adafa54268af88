//! Searches with the products that they should find. The tests print a score, which may not fall.
//!
//! `tests/relevance.csv` has the searches. 200 are for the demo catalog. There, a product is right
//! if its title, brand and category contain each expected word; `a|b` stands for one of them. For a
//! known product, the score is 1 divided by its rank. For other searches, it is the part of the
//! first five products that is right.
//!
//! The kinds with two letters are languages. Their searches are for the few products of
//! `tests/fixtures/languages.csv`, and name the handle that they should find, or none. Both files
//! are model-labelled: no speaker of these languages has checked them.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::until;

use super::{
    demo::generate,
    search::found,
    setup::{Database, Server},
};

/// Lowest score of each kind of search. Raise it with each improvement.
const LOWEST: [(&str, f64); 5] = [
    ("category", 0.985),
    ("form", 0.865),
    ("known", 1.0),
    ("synonym", 0.925),
    ("typo", 0.985),
];

/// Rules that a merchant of these goods would enter.
const SYNONYMS: [&str; 21] = [
    "jumper, sweater, pullover",
    "rucksack, backpack, knapsack",
    "carafe, pitcher, jug, decanter",
    "cup, mug",
    "holdall, duffel, weekender, travel bag",
    "bedside table, nightstand, night table, bed table",
    "flowerpot, plant pot, planter, flower pot",
    "skillet, frying pan",
    "ceiling lamp, ceiling light, pendant lamp, hanging lamp, hanging light",
    "beanie, knit cap, knit hat, woolly hat, bobble hat",
    "grocery bag, market bag, shopper",
    "dutch oven, french oven, casserole",
    "sofa, couch",
    "stockpot, stock pot",
    "pepper mill, pepper grinder",
    "desk lamp, desk light, office lamp, task light",
    "reading lamp, reading light, study light",
    "watercan, watering can",
    "footstool, footrest",
    "mac => raincoat",
    "clothes => clothing",
];

fn score(kind: &str, expected: &str, items: &[Value]) -> f64 {
    let is_right = |item: &Value| {
        let text =
            format!("{} {} {}", item["title"], item["vendor"], item["category"]).to_lowercase();
        expected
            .split_whitespace()
            .all(|words| words.split('|').any(|word| text.contains(word)))
    };
    match kind {
        "known" | "typo" => items
            .iter()
            .position(is_right)
            .map_or(0.0, |at| 1.0 / (at + 1) as f64),
        _ => {
            items.iter().take(5).filter(|item| is_right(item)).count() as f64
                / items.len().clamp(1, 5) as f64
        }
    }
}

fn searches(is_wanted: impl Fn(&str) -> bool) -> Vec<csv::StringRecord> {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/relevance.csv");
    let rows = csv::Reader::from_path(file).unwrap().into_records();
    rows.map(Result::unwrap)
        .filter(|row| is_wanted(&row[0]))
        .collect()
}

fn check(scores: &BTreeMap<String, Vec<f64>>, lowest: &[(&str, f64)]) {
    let average = |scores: &[f64]| scores.iter().sum::<f64>() / scores.len() as f64;
    let all: Vec<f64> = scores.values().flatten().copied().collect();
    println!("relevance of {} searches: {:.3}", all.len(), average(&all));
    for (kind, scores) in scores {
        println!("  {kind}: {:.3}", average(scores));
    }
    assert_eq!(scores.len(), lowest.len());
    for (kind, lowest) in lowest {
        let score = average(&scores[*kind]);
        assert!(score >= *lowest, "{kind} fell from {lowest} to {score:.3}");
    }
}

/// Lowest score of each language.
const LOWEST_OF_LANGUAGES: [(&str, f64); 18] = [
    ("ar", 1.0),
    ("da", 1.0),
    ("de", 1.0),
    ("el", 1.0),
    ("en", 1.0),
    ("fa", 1.0),
    ("fi", 1.0),
    ("fr", 1.0),
    ("hi", 1.0),
    ("ja", 1.0),
    ("ko", 1.0),
    ("nl", 1.0),
    ("no", 1.0),
    ("ru", 1.0),
    ("sv", 1.0),
    ("th", 1.0),
    ("tr", 1.0),
    ("zh", 1.0),
];

#[tokio::test]
async fn searches_work_in_every_language() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let staff = server.staff(Permission::ALL);
    let products = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/languages.csv");
    let mut products = csv::Reader::from_path(products).unwrap();
    let languages = products.headers().unwrap().clone();
    for row in products.records() {
        let row = row.unwrap();
        let titles = languages.iter().zip(&row).skip(2);
        let translations: BTreeMap<_, _> = titles
            .map(|(language, title)| (language, json!({"title": title})))
            .collect();
        let product = json!({
            "state": "published", "handle": row[0], "title": row[1], "translations": translations,
            "variants": {row[0]: {"price": {"amount": 1_000, "currency": "EUR"}}},
        });
        staff.post("products", product).await.expect(201);
    }
    until("all products", async || {
        server.read("/v1/products").await["facets"]["total"] == 16
    })
    .await;

    check(&in_languages(&server).await, &LOWEST_OF_LANGUAGES);
}

/// Searches in each language. The score of one is the part of the found and expected products that
/// are both.
async fn in_languages(server: &Server) -> BTreeMap<String, Vec<f64>> {
    let mut scores: BTreeMap<String, Vec<f64>> = BTreeMap::new();
    for row in searches(|kind| kind.len() == 2) {
        let found = found(server, &[("language", &row[0]), ("q", &row[1])]).await;
        let expected: Vec<_> = row[2].split_whitespace().collect();
        let right = found
            .iter()
            .filter(|handle| expected.contains(&handle.as_str()))
            .count();
        let all = found.len() + expected.len() - right;
        let score = if all == 0 {
            1.0
        } else {
            right as f64 / all as f64
        };
        if score < 1.0 {
            println!("{score:.2} {}: {:?} found {found:?}", &row[0], &row[1]);
        }
        scores.entry(row[0].to_owned()).or_default().push(score);
    }
    scores
}

mod nightly {
    use super::*;

    #[tokio::test]
    async fn searches_find_what_shoppers_mean() {
        let folder = tempfile::tempdir().unwrap();
        let database = Database::create().await;
        database.import(
            &generate(folder.path(), "demo.csv", &["--products", "5000"]),
            &[],
        );
        let server = Server::start(&database).await;
        let staff = server.staff(&[Permission::SearchSettings]);
        let put = staff.put("synonyms/en", json!({"rules": SYNONYMS}));
        put.if_match(0).await.expect(200);
        let find = async |query: &str| {
            let page = server
                .read(&format!(
                    "/v1/products?limit=10&q={}",
                    query.replace(' ', "+")
                ))
                .await;
            page["items"].as_array().unwrap().to_vec()
        };
        until("the synonyms", async || {
            !find("french oven").await.is_empty()
        })
        .await;

        let mut scores: BTreeMap<String, Vec<f64>> = BTreeMap::new();
        for row in searches(|kind| kind.len() > 2) {
            let items = find(&row[1]).await;
            let score = score(&row[0], &row[2], &items);
            if score < 1.0 {
                let first: Vec<_> = items
                    .iter()
                    .take(3)
                    .map(|item| item["title"].as_str().unwrap())
                    .collect();
                println!("{score:.2} {}: {:?} found {first:?}", &row[0], &row[1]);
            }
            scores.entry(row[0].to_owned()).or_default().push(score);
        }
        check(&scores, &LOWEST);
    }
}
