//! Current prices from the catalog. Concurrent calls share a request.

mod recent;

use std::{
    collections::{BTreeSet, HashMap},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use async_trait::async_trait;
use catalog_api::{CatalogClient, ClientError, MAX_PRICE_SKUS, PriceQuote};
use orders_db::{Batcher, Timing};
use storefront_types::{CallContext, Sku};

use self::recent::RecentPrices;
use crate::ports::Prices;

/// Calls that share a request. If they name more SKUs than one request may have, they need several
/// requests.
const MAX_BATCH: usize = 128;

const TIMING: Timing = Timing {
    // A request that takes longer holds up no further calls.
    overlap_after: Duration::from_millis(100),
    spacing: Duration::ZERO,
};

/// Enough requests at once for the 2 s in which the client gives up a catalog.
const LANES: usize = 24;

/// If no catalog answers, shoppers can buy at the prices in their carts for this time.
pub(crate) const PRICES_VALID_WITHOUT_CATALOG: Duration = Duration::from_secs(24 * 60 * 60);

#[derive(Clone)]
struct Call {
    context: CallContext,
    skus: Vec<Sku>,
}

/// Cheap to clone.
#[derive(Clone)]
pub struct Catalog {
    calls: Batcher<Call, Result<Vec<PriceQuote>, String>>,
    recent: Arc<Mutex<RecentPrices>>,
}

impl Catalog {
    pub fn new(client: CatalogClient) -> Self {
        let ask = move |asked: Arc<Vec<Call>>| {
            let client = client.clone();
            async move {
                let heard = ask(&client, &asked)
                    .await
                    .map_err(|error| error.to_string());
                let heard = heard.map(by_sku);
                let each = |asked: &Call| {
                    Ok(heard
                        .as_ref()
                        .map(|quotes| of(asked, quotes))
                        .map_err(Clone::clone))
                };
                asked.iter().map(each).collect()
            }
        };
        Self {
            calls: Batcher::timed("prices", MAX_BATCH, LANES, TIMING, ask),
            recent: Arc::new(Mutex::new(RecentPrices::new(Instant::now()))),
        }
    }

    fn recent(&self) -> MutexGuard<'_, RecentPrices> {
        self.recent.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[async_trait]
impl Prices for Catalog {
    async fn recent_price(
        &self,
        context: &CallContext,
        sku: &Sku,
    ) -> Result<Option<PriceQuote>, ClientError> {
        let asked = Instant::now();
        let known = self.recent().find(sku, asked);
        if known.is_some() {
            return Ok(known);
        }
        let mut prices = self.prices(context, std::slice::from_ref(sku)).await?;
        let quote = prices.pop();
        Ok(quote.inspect(|quote| self.recent().keep(quote, asked)))
    }

    async fn prices(
        &self,
        context: &CallContext,
        skus: &[Sku],
    ) -> Result<Vec<PriceQuote>, ClientError> {
        let call = Call {
            context: context.clone(),
            skus: skus.to_vec(),
        };
        let prices = self.calls.load(call).await.map_err(|_| {
            ClientError::Unavailable("too many calls wait for the catalog".to_owned())
        })?;
        prices.map_err(ClientError::Unavailable)
    }
}

async fn ask(client: &CatalogClient, asked: &[Call]) -> Result<Vec<PriceQuote>, ClientError> {
    let skus: BTreeSet<&Sku> = asked.iter().flat_map(|one| &one.skus).collect();
    let skus: Vec<Sku> = skus.into_iter().cloned().collect();
    let mut quotes = Vec::with_capacity(skus.len());
    let Some(first) = asked.first() else {
        return Ok(quotes);
    };
    for some in skus.chunks(MAX_PRICE_SKUS) {
        let heard = client.prices(&first.context, some).await?;
        quotes.extend(heard.quotes);
    }
    Ok(quotes)
}

fn by_sku(quotes: Vec<PriceQuote>) -> HashMap<Sku, PriceQuote> {
    quotes
        .into_iter()
        .map(|quote| (quote.sku.clone(), quote))
        .collect()
}

fn of(asked: &Call, quotes: &HashMap<Sku, PriceQuote>) -> Vec<PriceQuote> {
    let quote = |sku| quotes.get(sku).cloned();
    asked.skus.iter().filter_map(quote).collect()
}
