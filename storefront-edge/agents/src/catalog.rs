//! Search, lookup and the details of a product.

use catalog_api::{Category, Product, named_sku};
use storefront_edge_pages::ShopVoice;
use storefront_types::Sku;
use ucp::{
    Call, Failure, Reply,
    catalog::{Query, Shelf},
};

use crate::identity::Caller;

/// A query with what its filters need.
struct SearchRequest {
    query: Query,
    categories: Vec<Category>,
    voice: ShopVoice,
}

impl SearchRequest {
    async fn new(caller: &Caller<'_>, mut query: Query) -> Result<Self, Failure> {
        let voice = caller.voice(&query.context);
        if query.has_price_range() {
            query.expect_currency(caller.currency(&voice).await?);
        }
        let categories = match query.has_categories() {
            true => caller.categories().await?,
            false => Vec::new(),
        };
        Ok(Self {
            query,
            categories,
            voice,
        })
    }

    fn shelf<'a>(&'a self, caller: &'a Caller<'_>) -> Shelf<'a> {
        Shelf {
            query: &self.query,
            categories: &self.categories,
            capabilities: &caller.capabilities,
            voice: &self.voice,
        }
    }

    /// The product of each id. A SKU wins over a handle with the same letters.
    async fn resolve(&self, caller: &Caller<'_>) -> Result<Vec<Option<Product>>, Failure> {
        let ids = self.query.ids();
        let skus = ids.iter().filter_map(|id| Sku::parse(id).ok()).collect();
        let goods = caller.goods(skus, &self.voice).await?;
        let name = |id: &String| {
            let sku = named_sku(id, goods.iter().map(|good| &good.sku));
            let good = goods.iter().find(|good| Some(&good.sku) == sku);
            good.map_or_else(|| id.clone(), |good| good.product.to_string())
        };
        let names = ids.iter().map(name).collect();
        Ok(caller.products(names, &self.voice).await?)
    }
}

pub(crate) async fn search(caller: &Caller<'_>, call: &Call) -> Result<Reply, Failure> {
    let asked = SearchRequest::new(caller, Query::search(call)?).await?;
    let parameters = asked.query.parameters(&asked.categories);
    let page = caller.list(parameters, &asked.voice).await?;
    let ids = page.items.iter().map(|item| item.id.to_string()).collect();
    let products = caller.products(ids, &asked.voice).await?;
    let products: Vec<Product> = products.into_iter().flatten().collect();
    let is_complete = caller.settings.hidden_tags.is_empty();
    let found = asked.shelf(caller).found(&page, &products, is_complete);
    Ok(Reply::ok(found))
}

pub(crate) async fn lookup(caller: &Caller<'_>, call: &Call) -> Result<Reply, Failure> {
    let asked = SearchRequest::new(caller, Query::lookup(call)?).await?;
    let found = asked.resolve(caller).await?;
    Ok(Reply::ok(asked.shelf(caller).looked_up(&found)))
}

pub(crate) async fn product(caller: &Caller<'_>, call: &Call) -> Result<Reply, Failure> {
    let asked = SearchRequest::new(caller, Query::product(call)?).await?;
    let found = asked.resolve(caller).await?.pop().flatten();
    Ok(Reply::ok(asked.shelf(caller).product(found.as_ref())))
}
