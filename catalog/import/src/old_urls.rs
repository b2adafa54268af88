//! Gives the old URLs of imported products their redirects. Those that exist stay as they are.

use std::collections::HashSet;

use catalog_products::{
    database::query_failed,
    redirects::{self, Existing, NewRedirect, Outcome},
};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use storefront_service::database::Pool;

use crate::{
    key::{Key, key},
    listing::Listing,
    row::OldUrl,
};

/// All characters except the unreserved ones (RFC 3986 section 2.3).
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

#[derive(Default)]
pub(crate) struct OldUrls {
    /// The sources of the whole import. The first product with one gets it.
    seen: HashSet<Key>,
    waiting: Vec<NewRedirect>,
}

impl OldUrls {
    pub(crate) fn add(&mut self, listing: &Listing, handle: &str) {
        let encoded = || utf8_percent_encode(handle, RESERVED);
        let page = || format!("/products/{}", encoded());
        for url in listing.rows.iter().flat_map(|row| &row.old_urls) {
            let (from, to) = match url {
                OldUrl::Product(from) => (from.clone(), page()),
                OldUrl::BeforeHandle(start) => (format!("{start}{}", encoded()), page()),
                OldUrl::Page(from, to) => (from.clone(), to.clone()),
            };
            if let (Ok(source), Ok(target)) = (redirects::source(&from), redirects::target(&to, ""))
                && self.seen.insert(key(&source))
            {
                self.waiting.push(NewRedirect { source, target });
            }
        }
    }

    /// Returns the number of new redirects. A URL that stays the same needs none.
    ///
    /// Call it before their products are stored: after a crash, the next attempt skips those. It has
    /// its own transaction, because that of the products may wait for the one before.
    pub(crate) async fn save(&mut self, pool: &Pool, dry_run: bool) -> anyhow::Result<u64> {
        let new = std::mem::take(&mut self.waiting);
        if new.is_empty() {
            return Ok(0);
        }
        let mut sql = pool.begin().await.map_err(query_failed)?;
        let outcomes = match dry_run {
            true => redirects::plan(&mut sql, &new, Existing::Keep).await,
            false => redirects::save(&mut sql, &new, Existing::Keep).await,
        };
        let outcomes = outcomes.map_err(query_failed)?;
        sql.commit().await.map_err(query_failed)?;
        let is_new = |outcome: &&Outcome| matches!(outcome, Outcome::Created(_));
        Ok(outcomes.iter().filter(is_new).count() as u64)
    }
}
