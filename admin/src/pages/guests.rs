//! Finds the buyers who have no account.

use std::collections::BTreeSet;

use accounts_api::Profile;
use futures_util::future::join_all;
use orders_api::Buyer;
use serde_json::json;
use storefront_types::Page;

use crate::{reader::Reader, resource::Resource};

/// `accounts` finds this many customers at once.
const MAX_CUSTOMERS: usize = 50;

/// `None` if `accounts` does not say who has an account.
pub(super) async fn among(reader: &Reader<'_>, buyers: Option<&Resource>) -> Option<Resource> {
    let mut buyers: Page<Buyer> = buyers?.parse().ok()?;
    let ids: BTreeSet<_> = buyers.items.iter().map(|buyer| buyer.shopper_id).collect();
    let ids: Vec<String> = ids.into_iter().map(|id| format!("&id={id}")).collect();
    let paths: Vec<String> = ids
        .chunks(MAX_CUSTOMERS)
        .map(|ids| format!("customers?limit={MAX_CUSTOMERS}{}", ids.concat()))
        .collect();
    let mut accounts = BTreeSet::new();
    for found in join_all(paths.iter().map(|path| reader.optional(path))).await {
        let found: Page<Profile> = found?.parse().ok()?;
        accounts.extend(found.items.iter().map(|account| account.id));
    }
    buyers
        .items
        .retain(|buyer| !accounts.contains(&buyer.shopper_id));
    Some(Resource::like("buyers", json!(buyers)))
}
