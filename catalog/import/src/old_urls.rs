//! Gives the old URLs of imported products their redirects.

use std::collections::HashMap;

use catalog_api::messages;
use catalog_products::{
    database::query_failed,
    redirects::{self, Existing, NewRedirect, Outcome},
};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use storefront_service::database::Pool;

use crate::{
    key::{Key, key},
    listing::{Listing, Remark},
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
    /// The target of each source in the whole import. The first product with a source gets it.
    targets: HashMap<Key, Key>,
    /// How many products so far have each URL that the old shop numbers.
    times: HashMap<Key, u32>,
    stated: Vec<NewRedirect>,
    derived: Vec<NewRedirect>,
}

impl OldUrls {
    fn numbered(&mut self, url: &str) -> String {
        let times = self.times.entry(key(url)).or_default();
        *times += 1;
        match *times {
            1 => url.to_owned(),
            nth => format!("{url}-{nth}"),
        }
    }

    /// Returns a remark for each URL that the file also states for another product.
    pub(crate) fn add(&mut self, listing: &Listing, handle: &str) -> Vec<Remark> {
        let page = || format!("/products/{}", utf8_percent_encode(handle, RESERVED));
        let mut remarks = Vec::new();
        for row in &listing.rows {
            for url in &row.old_urls {
                let (from, target) = match url {
                    OldUrl::Stated(from) | OldUrl::Derived(from) => (from.clone(), page()),
                    OldUrl::Numbered(from) => (self.numbered(from), page()),
                    OldUrl::Page(from, to) => (from.clone(), to.clone()),
                };
                let (Ok(source), Ok(target)) =
                    (redirects::source(&from), redirects::target(&target, ""))
                else {
                    continue;
                };
                let is_stated = matches!(url, OldUrl::Stated(_));
                match self.targets.get(&key(&source)) {
                    Some(first) if is_stated && *first != key(&target) => {
                        remarks.push(row.remark(messages::old_url_repeated(&from)));
                    }
                    Some(_) => {}
                    None => {
                        self.targets.insert(key(&source), key(&target));
                        let waiting = if is_stated {
                            &mut self.stated
                        } else {
                            &mut self.derived
                        };
                        waiting.push(NewRedirect { source, target });
                    }
                }
            }
        }
        remarks
    }

    /// Returns the number of new and changed redirects. A URL that stays the same needs none.
    ///
    /// Call it before their products are stored: after a crash, the next attempt skips those. It has
    /// its own transaction, because that of the products may wait for the one before.
    pub(crate) async fn save(&mut self, pool: &Pool, dry_run: bool) -> anyhow::Result<u64> {
        let mut count = 0;
        for (new, existing) in [
            (std::mem::take(&mut self.stated), Existing::Replace),
            (std::mem::take(&mut self.derived), Existing::Keep),
        ] {
            if new.is_empty() {
                continue;
            }
            let mut sql = pool.begin().await.map_err(query_failed)?;
            let outcomes = match dry_run {
                true => redirects::plan(&mut sql, &new, existing).await,
                false => redirects::save(&mut sql, &new, existing).await,
            };
            for outcome in outcomes.map_err(query_failed)? {
                count += u64::from(matches!(outcome, Outcome::Created(_) | Outcome::Changed(_)));
            }
            sql.commit().await.map_err(query_failed)?;
        }
        Ok(count)
    }
}
