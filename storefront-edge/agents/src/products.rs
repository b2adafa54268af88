//! Reads products for a platform, from the same cache as the pages.

use std::time::Instant;

use catalog_api::{Category, Good, Product, ProductPage, paths};
use futures_util::{StreamExt, TryStreamExt, stream};
use serde::de::DeserializeOwned;
use storefront_edge_pages::{ShopVoice, encode};
use storefront_types::{Currency, Problem, Sku};
use texts::code::fold;

use crate::identity::Caller;

/// Products that one request asks the catalog for at the same time.
const MAX_CONCURRENCY: usize = 8;

impl Caller<'_> {
    async fn read<T: DeserializeOwned>(&self, path: &str) -> Result<T, Problem> {
        self.shop.fetch_goods(self.context, path).await?.read()
    }

    pub(crate) async fn list(
        &self,
        mut parameters: Vec<(&'static str, String)>,
        voice: &ShopVoice,
    ) -> Result<ProductPage, Problem> {
        parameters.push(("language", voice.language().to_owned()));
        let query = serde_urlencoded::to_string(parameters).unwrap_or_default();
        self.read(&format!("{}?{query}", paths::PRODUCTS)).await
    }

    /// The currency of the pages. A shop without products has none of its own yet.
    pub(crate) async fn currency(&self, voice: &ShopVoice) -> Result<Currency, Problem> {
        let page = self.list(vec![("limit", "1".to_owned())], voice).await?;
        let listed = page.items.first().map(|item| item.price.currency());
        Ok(listed.or(voice.currency()).unwrap_or(Currency::USD))
    }

    pub(crate) async fn categories(&self) -> Result<Vec<Category>, Problem> {
        self.read(paths::CATEGORIES).await
    }

    fn hides(&self, product: &Product) -> bool {
        let mut hidden = self.settings.hidden_tags.iter();
        hidden.any(|hidden| product.tags.iter().any(|tag| fold(tag) == fold(hidden)))
    }

    /// With the current stock. `None` if there is no such product, or if the merchant hides it.
    async fn product(&self, name: String, voice: &ShopVoice) -> Result<Option<Product>, Problem> {
        if name.trim_matches('.').is_empty() {
            return Ok(None);
        }
        let language = voice.language();
        let path = format!("{}/{}?language={language}", paths::PRODUCTS, encode(&name));
        let mut product: Product = match self.read(&path).await {
            Ok(product) => product,
            Err(problem) if matches!(problem.status, 400 | 404 | 414) => return Ok(None),
            Err(problem) => return Err(problem),
        };
        let now = Instant::now();
        for variant in &mut product.variants {
            let stock = &self.shop.stock;
            variant.stock = stock.get(variant.sku.as_str(), variant.stock.as_ref(), now);
        }
        Ok(Some(product).filter(|product| !self.hides(product)))
    }

    /// The product of each id or handle, in their order.
    pub(crate) async fn products(
        &self,
        names: Vec<String>,
        voice: &ShopVoice,
    ) -> Result<Vec<Option<Product>>, Problem> {
        let reads: Vec<_> = names
            .into_iter()
            .map(|name| self.product(name, voice))
            .collect();
        stream::iter(reads)
            .buffered(MAX_CONCURRENCY)
            .try_collect()
            .await
    }

    /// Without the SKUs that the shop does not sell.
    pub(crate) async fn goods(
        &self,
        skus: Vec<Sku>,
        voice: &ShopVoice,
    ) -> Result<Vec<Good>, Problem> {
        self.shop
            .goods(self.context, skus, Some(voice.language()))
            .await
    }
}
