//! The stock of one seller. The inventory lists SKUs by name, so it is one range.

use inventory_api::Stock;
use orders_http::inventory_refused;
use storefront_service::{ProblemResponse, background_context};
use storefront_types::SellerId;

use crate::history::StockHistory;

/// SKUs that show where a seller has its stock.
const SAMPLE: u32 = 200;

impl StockHistory {
    /// Returns a page of a seller's goods, and where the next one begins.
    pub(crate) async fn page_of_seller(
        &self,
        seller: &SellerId,
        cursor: Option<String>,
        limit: u32,
    ) -> Result<(Vec<Stock>, Option<String>), ProblemResponse> {
        let prefix = seller.sku_prefix();
        let after = cursor.filter(|cursor| cursor.starts_with(&prefix));
        let after = after.as_deref().unwrap_or(&prefix);
        let context = background_context();
        let page = self.inventory.stock_page(&context, limit, Some(after));
        let page = page.await.map_err(inventory_refused)?;
        let mut goods = page.items;
        goods.retain(|stock| stock.sku.as_str().starts_with(&prefix));
        let next = page.next_cursor.filter(|last| last.starts_with(&prefix));
        Ok((goods, next))
    }

    /// Returns the locations of a seller's first goods, or none if the inventory does not answer.
    pub(crate) async fn locations_of(&self, seller: &SellerId) -> Vec<String> {
        let page = self.page_of_seller(seller, None, SAMPLE).await;
        let (goods, _) = page.unwrap_or_default();
        let levels = goods.into_iter().flat_map(|stock| stock.locations);
        let mut names: Vec<String> = levels.map(|at| at.location.as_str().to_owned()).collect();
        names.sort_unstable();
        names.dedup();
        names
    }
}
