//! What the releases promise to Rust programs: docs/develop/compatibility.md.

use std::{collections::BTreeSet, path::Path};

use crate::{
    facts::{self, EXHAUSTIVE},
    listing::Listing,
};

/// In these, struct literals and matches keep compiling too.
const LIBRARIES: [&str; 11] = [
    "accounts_api::",
    "catalog_api::",
    "http_cache::",
    "http_cache_policy::",
    "inventory_api::",
    "notifications_api::",
    "orders::pricing::",
    "orders_api::",
    "orders_pricing::",
    "storefront_edge_api::",
    "storefront_types::",
];

/// What a release of this workspace would promise.
pub(crate) fn of_workspace(root: &Path) -> Listing {
    let is_library = |path: &str| LIBRARIES.iter().any(|library| path.starts_with(library));
    facts::of_workspace(root).filter(|path, fact| is_library(path) || !fact.starts_with(EXHAUSTIVE))
}

/// The unreleased library types that could never get another field or variant.
pub(crate) fn new_exhaustive_types(today: &Listing, released: &[Listing]) -> Listing {
    // By their facts, because a released type can get a second path.
    let released = released.iter().flat_map(Listing::paths);
    let released: BTreeSet<_> = released.map(|path| today.facts(path)).collect();
    today.filter(|path, fact| {
        fact.starts_with(&format!("{EXHAUSTIVE}{{")) && !released.contains(&today.facts(path))
    })
}
