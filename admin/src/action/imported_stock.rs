//! Sets the stock from the last imported file.

use std::collections::{BTreeMap, BTreeSet};

use http::Method;
use serde::Deserialize;
use serde_json::json;
use storefront_service::ProblemResponse;
use storefront_types::{Page, Problem, ProblemType};

use super::{IMPORTED_STOCK, Refused, Sender};
use crate::{
    form::Form,
    i18n::t,
    input,
    pages::sku_queries,
    stock_counts::{self, MAX_COUNTS},
};

/// SKUs that a refusal names.
const MAX_NAMED: usize = 5;

/// The units of one SKU in the file.
#[derive(Deserialize)]
struct Imported {
    locations: BTreeMap<String, u64>,
    excludes_sold: bool,
}

#[derive(Deserialize)]
struct Known {
    locations: Vec<String>,
}

#[derive(Deserialize)]
struct Stock {
    sku: String,
    locations: Vec<Level>,
}

#[derive(Deserialize)]
struct Level {
    location: String,
    available: u64,
    /// Includes committed units. Missing if `orders` cannot read them now.
    shelf: Option<u64>,
}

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

fn refused(kind: ProblemType, detail: String) -> Refused {
    ProblemResponse::from(Problem::new(kind).detail(detail)).into()
}

fn location_id(name: &str) -> Option<String> {
    let id = input::value("short", name, None).ok()?;
    id.as_str().map(str::to_owned)
}

impl Sender<'_> {
    /// Each location of the file goes to the one of its name. The form names the location for a file
    /// with none, or with a single one that the shop does not know.
    pub(super) async fn import_stock(&self, form: &Form) -> Result<(), Refused> {
        let [import, chosen] =
            ["_import", "location"].map(|name| form.get(name).unwrap_or_default());
        let mut file: BTreeMap<String, Imported> =
            self.read(&format!("{IMPORTED_STOCK}/locations")).await?;
        let known: Known = self.read("stock?limit=1").await?;
        let names: BTreeSet<String> = file
            .values()
            .flat_map(|of| of.locations.keys().cloned())
            .collect();
        let mut ids = BTreeMap::new();
        for name in &names {
            let id = match location_id(name) {
                Some(id) if names.len() > 1 || known.locations.contains(&id) => id,
                None if names.len() > 1 && !name.is_empty() => {
                    return Err(refused(
                        ProblemType::InvalidRequest,
                        t!("refused-file-location", name = name.as_str()),
                    ));
                }
                _ if chosen.is_empty() => {
                    return Err(refused(
                        ProblemType::InvalidRequest,
                        t!("refused-no-location"),
                    ));
                }
                _ => chosen.to_owned(),
            };
            ids.insert(name.as_str(), id);
        }
        for (name, id) in &ids {
            if location_id(name).as_ref() != Some(id) {
                self.check_sums(&mut file, name, chosen).await?;
            }
        }
        let mut shelves: BTreeMap<&str, BTreeMap<&str, u64>> = BTreeMap::new();
        for (sku, imported) in &file {
            for (name, units) in &imported.locations {
                *shelves
                    .entry(&ids[name.as_str()])
                    .or_default()
                    .entry(sku)
                    .or_default() += units;
            }
        }
        // The answer to the question about an unknown location. The first ones of a shop need none.
        let is_new = form.get("is_new:flag") == Some("true")
            || (known.locations.is_empty() && shelves.len() > 1);
        if !is_new && names.len() > 1 && !known.locations.is_empty() {
            check_locations(&Vec::from_iter(shelves.keys().copied()), &known.locations)?;
        }
        for (location, shelf) in shelves {
            let shelf: Vec<_> = shelf.into_iter().collect();
            for (nth, part) in shelf.chunks(MAX_COUNTS).enumerate() {
                // Staff can press the button again after a failure. With the same key, a count does not
                // overwrite later changes.
                let key = format!("import-{import}-{location}-{nth}");
                let shelf: BTreeMap<_, _> = part.iter().copied().collect();
                let counts = json!({"location": location, "shelf": shelf, "reason": "Import", "is_new": is_new});
                self.command(&Method::POST, stock_counts::PATH, Some(&key), None, &counts)
                    .await?;
            }
        }
        Ok(())
    }

    /// A number without a known location may be the sum of all, so it must not be set at one while others have
    /// units. Removes the numbers of our own export that have not changed.
    async fn check_sums(
        &self,
        file: &mut BTreeMap<String, Imported>,
        name: &str,
        chosen: &str,
    ) -> Result<(), Refused> {
        let sums = file
            .iter()
            .filter(|(_, of)| of.locations.contains_key(name));
        let sums: Vec<&str> = sums.map(|(sku, _)| sku.as_str()).collect();
        let mut spread = Vec::new();
        for query in sku_queries(&sums) {
            let page: Page<Stock> = self.read(&format!("stock?{query}")).await?;
            for stock in page.items {
                let sku = stock.sku.as_str();
                let available: u64 = stock.locations.iter().map(|at| at.available).sum();
                let is_unchanged =
                    |of: &Imported| of.excludes_sold && of.locations.get("") == Some(&available);
                if file.get(sku).is_some_and(is_unchanged) {
                    file.remove(sku);
                } else if stock
                    .locations
                    .iter()
                    .any(|at| at.shelf != Some(0) && at.location != chosen)
                {
                    spread.push(sku.to_owned());
                }
            }
        }
        spread.truncate(MAX_NAMED);
        match spread.is_empty() {
            true => Ok(()),
            false => Err(refused(
                ProblemType::CommandRefused,
                t!("refused-sum-of-locations", skus = spread.join(", ")),
            )),
        }
    }
}
