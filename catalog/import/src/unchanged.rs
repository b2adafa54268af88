//! Recognizes the products whose rows an earlier import has merged, and that nobody has changed since.

use std::{collections::VecDeque, sync::Arc, time::SystemTime};

use catalog_products::{database::query_failed, store};
use storefront_service::database::Pool;
use tokio::runtime::Handle;

use crate::{
    file::Products,
    listing::{Listing, Origin},
    memo::Memo,
    parser::{Parser, RawProduct},
};

/// The products of one query. Large ones end it earlier.
const BATCH_SIZE: usize = 500;
const BATCH_BYTES: usize = 4 * 1024 * 1024;

pub(crate) enum Read {
    Parsed(Box<Listing>),
    Unchanged(Box<Unchanged>),
}

pub(crate) struct Unchanged {
    pub(crate) handle: String,
    pub(crate) memo: Memo,
    pub(crate) origin: Origin,
    raw: RawProduct,
    parser: Arc<Parser>,
}

impl Unchanged {
    /// For a product that other rows of the same import have changed.
    pub(crate) fn parse(self) -> std::io::Result<Listing> {
        Ok(Listing {
            origin: Some(self.origin),
            ..self.parser.parse(&self.raw)?
        })
    }
}

impl Read {
    /// Estimated memory.
    pub(crate) fn bytes(&self) -> usize {
        match self {
            Self::Parsed(listing) => listing.bytes,
            Self::Unchanged(unchanged) => unchanged.raw.parsed_bytes(),
        }
    }
}

/// The products of a file. Blocks while PostgreSQL answers.
pub(crate) struct Recognizer {
    products: Products,
    pool: Pool,
    /// The hash of all that decides what the rows mean.
    context: [u8; 32],
    /// Each with the handle in its first row, and the memo of that product.
    ahead: VecDeque<(RawProduct, Option<String>, Option<Vec<u8>>)>,
}

impl Recognizer {
    pub(crate) async fn new(products: Products, pool: Pool) -> anyhow::Result<Self> {
        let mut sql = pool.acquire().await.map_err(query_failed)?;
        let profile = store::profile(&mut sql).await.map_err(query_failed)?;
        let context = format!("{:?} {profile:?} {}", build(), products.parser.describe());
        Ok(Self {
            products,
            pool,
            context: *blake3::hash(context.as_bytes()).as_bytes(),
            ahead: VecDeque::new(),
        })
    }

    pub(crate) fn next(&mut self) -> anyhow::Result<Option<Read>> {
        if self.ahead.is_empty() {
            self.look_ahead()?;
        }
        let Some((raw, handle, memo)) = self.ahead.pop_front() else {
            return Ok(None);
        };
        let origin = raw.origin(&self.context);
        let memo = memo.and_then(|memo| Memo::decode(&memo, &origin));
        if let (Some(handle), Some(memo)) = (&handle, memo)
            && self.products.claim(handle)
        {
            let unchanged = Unchanged {
                handle: handle.clone(),
                memo,
                origin,
                raw,
                parser: self.products.parser.clone(),
            };
            return Ok(Some(Read::Unchanged(Box::new(unchanged))));
        }
        let mut listing = self.products.parse(&raw)?;
        // Other products find their handles by what the shop has.
        let is_named = handle.is_some() && listing.handle == handle && listing.title.is_some();
        listing.origin = is_named.then_some(origin);
        Ok(Some(Read::Parsed(Box::new(listing))))
    }

    fn look_ahead(&mut self) -> anyhow::Result<()> {
        let mut bytes = 0;
        while self.ahead.len() < BATCH_SIZE
            && bytes < BATCH_BYTES
            && let Some(raw) = self.products.next_raw()?
        {
            bytes += raw.parsed_bytes();
            let handle = self.products.parser.handle(&raw)?;
            self.ahead.push_back((raw, handle, None));
        }
        let handles = self
            .ahead
            .iter()
            .filter_map(|(_, handle, _)| handle.as_deref());
        let handles: Vec<&str> = handles.collect();
        if handles.is_empty() {
            return Ok(());
        }
        let memos = Handle::current().block_on(store::import_memos(&self.pool, &handles));
        let mut memos = memos.map_err(query_failed)?;
        for (_, handle, memo) in &mut self.ahead {
            *memo = handle.as_ref().and_then(|handle| memos.remove(handle));
        }
        Ok(())
    }
}

/// Identifies this program's file, because another version may read the same rows differently.
fn build() -> (u64, SystemTime) {
    let file = std::env::current_exe().and_then(std::fs::metadata);
    let build = file.and_then(|file| Ok((file.len(), file.modified()?)));
    build.unwrap_or_else(|_| (0, SystemTime::now()))
}
