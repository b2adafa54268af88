//! Finds locations that the inventory does not know. It would add them, and a misspelt one would
//! open a second warehouse.

use std::collections::BTreeSet;

use anyhow::bail;
use inventory_api::InventoryClient;
use storefront_types::{LocationId, MAX_PAGE_LIMIT};
use texts::lookup::{self, Found};

use crate::cluster::context;

/// Pages of SKUs that show where there is stock. A location without any of these 10,000 SKUs counts
/// as new, which only costs a sentence.
const MAX_PAGES: usize = 50;

/// The locations with stock. Stops reading when it has seen all wanted ones.
pub(crate) async fn known(
    client: &InventoryClient,
    wanted: impl Iterator<Item = &LocationId>,
) -> anyhow::Result<BTreeSet<LocationId>> {
    let mut missing: BTreeSet<&LocationId> = wanted.collect();
    let mut known = BTreeSet::new();
    let mut cursor = None;
    for _ in 0..MAX_PAGES {
        let page = client
            .stock_page(&context(), MAX_PAGE_LIMIT, cursor.as_deref())
            .await?;
        let places = page.items.into_iter().flat_map(|stock| stock.locations);
        known.extend(places.map(|at| at.location));
        missing.retain(|location| !known.contains(*location));
        cursor = page.next_cursor;
        if missing.is_empty() || cursor.is_none() {
            break;
        }
    }
    Ok(known)
}

/// Names each new location on stderr, or fails if `only_known`.
pub(crate) async fn report(
    client: &InventoryClient,
    wanted: impl Iterator<Item = &LocationId>,
    only_known: bool,
) -> anyhow::Result<()> {
    let mut missing: BTreeSet<&LocationId> = wanted.collect();
    let known = known(client, missing.iter().copied()).await?;
    missing.retain(|location| !known.contains(*location));
    let known: Vec<&str> = known.iter().map(LocationId::as_str).collect();
    // A new inventory has none yet.
    if known.is_empty() || missing.is_empty() {
        return Ok(());
    }
    let told: Vec<String> = missing
        .iter()
        .map(|location| sentence(location.as_str(), &known))
        .collect();
    let told = told.join("\n");
    if only_known {
        bail!("{told}\nNothing has changed.");
    }
    eprintln!("{told}");
    Ok(())
}

fn sentence(location: &str, known: &[&str]) -> String {
    let like = match lookup::find(location, known.iter().copied()) {
        Found::Known(name) => vec![name],
        Found::Like(like) => like,
    };
    match like[..] {
        [] => format!(
            "{location} is a new location. The inventory knows {}.",
            known.join(", ")
        ),
        _ => format!("{location} is a new location.{}", lookup::question(&like)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_what_the_location_may_be() {
        let known = ["eu-1", "main-street"];
        assert_eq!(
            sentence("eu1", &known),
            "eu1 is a new location. Did you mean eu-1?"
        );
        assert_eq!(
            sentence("warehouse", &known),
            "warehouse is a new location. The inventory knows eu-1, main-street."
        );
    }
}
