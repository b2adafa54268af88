//! Sets the stock from the last imported file.

use std::collections::{BTreeMap, BTreeSet};

use http::{Method, StatusCode};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use storefront_service::ProblemResponse;
use storefront_types::{Problem, ProblemType};

use super::{PRODUCT_FILE, Refused, Sender};
use crate::{
    form::Form,
    i18n::t,
    refusal::choice,
    stock_file::{self, Answer, Batch, Difference, Import, Imported, Known, Outcome, StockFile},
};

/// SKUs that a refusal names for each reason.
const MAX_NAMED: usize = 10;

/// SKUs in one response of the catalog, which can have 16 MiB.
const PAGE_SIZE: usize = 20_000;

/// The field that answers the question about SKUs that have lost units.
const OVERWRITE: &str = "overwrite_shipped:flag";

/// Asks about all unknown locations at once. It suggests no others, because the form cannot change
/// the names in the file.
fn check_locations(used: &[&str], known: &[String]) -> Result<(), Refused> {
    let mut unknown = used.to_vec();
    unknown.retain(|id| !known.iter().any(|name| name == id));
    if unknown.is_empty() {
        return Ok(());
    }
    let reason = t!(
        "refused-unknown-locations",
        names = unknown.join(", "),
        known = known.join(", ")
    );
    let problem = Problem::new(ProblemType::InvalidRequest)
        .detail(reason.clone())
        .invalid_param("location", reason)
        .member("like", json!([]))
        .member("confirm", "is_new");
    Err(ProblemResponse::from(problem).into())
}

/// The SKUs that the file has not set.
#[derive(Default)]
struct Held {
    counts: BTreeMap<Outcome, usize>,
    first: Vec<Difference>,
}

impl Held {
    fn add(&mut self, difference: Difference) {
        let count = self.counts.entry(difference.outcome).or_default();
        *count += 1;
        if *count <= MAX_NAMED {
            self.first.push(difference);
        }
    }

    /// Names the SKUs, and asks about those that have lost units.
    fn check(mut self) -> Result<(), Refused> {
        let count: usize = self.counts.values().sum();
        if count == 0 {
            return Ok(());
        }
        self.first.sort_by_key(|one| one.outcome);
        let line = |one: &Difference| {
            t!(
                "import-stock-line",
                sku = one.sku.as_str(),
                location = one.location.as_str(),
                numbers = one.numbers.as_str(),
                effect = one.effect.as_str()
            )
        };
        let mut facts: Vec<String> = self.first.iter().map(line).collect();
        if count > facts.len() {
            facts.push(t!("import-stock-more", count = count - facts.len()));
        }
        let mut detail = t!("import-stock-others-set");
        let mut choices = Vec::new();
        if let Some(shipped) = self.counts.get(&Outcome::Shipped) {
            detail = format!("{detail} {}", t!("import-stock-question"));
            let label = t!("import-stock-overwrite", count = *shipped);
            choices.push(choice(&label, OVERWRITE, "true"));
        }
        let problem = json!({
            "status": 409, "title": t!("import-stock-held", count = count), "detail": detail,
            "facts": facts, "wrong": [], "choices": choices,
            "reload": {"label": t!("import-stock-keep"), "url": format!("/{PRODUCT_FILE}")},
        });
        Err(Refused(StatusCode::CONFLICT, problem))
    }
}

impl Sender<'_> {
    pub(super) async fn import_stock(&self, form: &Form) -> Result<(), Refused> {
        let file = self.stock_file().await?;
        // After the file, so that all of it belongs to this import.
        let import: Import = self.read(PRODUCT_FILE).await?;
        let is_seen = import.state == "done"
            && form.get("_import") == Some(import.version.to_string().as_str());
        let Some(uploaded_at) = import.uploaded_at.filter(|_| is_seen) else {
            return Err(Refused::new(
                ProblemType::AlreadyTaken,
                t!("refused-other-file"),
            ));
        };
        let known: Known = self.read("stock?limit=1").await?;
        let batches = file.batches(&known, form.get("location").unwrap_or_default());
        let mut batches = batches.map_err(|why| Refused::new(ProblemType::InvalidRequest, why))?;
        self.check_totals(&file, &mut batches, &uploaded_at).await?;
        let locations = stock_file::locations(&batches);
        // The answer to the question about an unknown location. The first ones of a shop need none.
        let is_new = form.get("is_new:flag") == Some("true")
            || (known.locations.is_empty() && locations.len() > 1);
        if !is_new && file.has_several_locations() && !known.locations.is_empty() {
            check_locations(&Vec::from_iter(locations), &known.locations)?;
        }
        let mut held = Held::default();
        for batch in &batches {
            let mut request = batch.request(&uploaded_at, false);
            request["is_new"] = json!(is_new);
            request["overwrite_shipped"] = json!(form.get(OVERWRITE) == Some("true"));
            let items = self.send_stock(&request).await?.items;
            let differences = items.iter().filter_map(|item| batch.difference(item));
            differences
                .filter(Difference::is_held)
                .for_each(|difference| held.add(difference));
        }
        held.check()
    }

    async fn stock_file(&self) -> Result<StockFile, Refused> {
        let mut file = StockFile::default();
        let first = format!("{}?limit={PAGE_SIZE}", stock_file::UNITS);
        let mut next = Some(first.clone());
        while let Some(path) = next {
            let page: BTreeMap<String, Imported> = self.read(&path).await?;
            let last = page.keys().next_back().filter(|_| page.len() == PAGE_SIZE);
            next = last.map(|sku| {
                format!(
                    "{first}&after={}",
                    utf8_percent_encode(sku, NON_ALPHANUMERIC)
                )
            });
            file.add(page);
        }
        Ok(file)
    }

    async fn send_stock(&self, request: &Value) -> Result<Answer, Refused> {
        let answer = self.command(&Method::POST, stock_file::PATH, None, None, request);
        Ok(answer.await?.parse()?)
    }

    /// A total must not be set at one location while others have units. That suggests a wrong choice of
    /// the location, so nothing is set. Removes the numbers of our own export that have not changed.
    async fn check_totals(
        &self,
        file: &StockFile,
        batches: &mut Vec<Batch<'_>>,
        uploaded_at: &str,
    ) -> Result<(), Refused> {
        let mut spread = BTreeSet::new();
        for batch in batches.iter_mut().filter(|batch| batch.is_total) {
            let answer = self.send_stock(&batch.request(uploaded_at, true)).await?;
            for item in answer.items {
                if file.is_as_exported(&item) {
                    batch.shelf.remove(item.sku.as_str());
                } else if item.outcome == Outcome::Elsewhere && spread.len() < MAX_NAMED {
                    spread.insert(item.sku);
                }
            }
        }
        batches.retain(|batch| !batch.shelf.is_empty());
        if spread.is_empty() {
            return Ok(());
        }
        let skus = Vec::from_iter(spread).join(", ");
        let reason = t!("refused-sum-of-locations", skus = skus);
        Err(Refused::new(ProblemType::CommandRefused, reason))
    }
}
