//! Search, lookup and the details of a product.

mod product;
mod selection;

use catalog_api::{Category, Product, ProductPage, Variant, named_sku};
use serde::Deserialize;
use serde_json::{Value, json};
use storefront_types::{Currency, Money, Sku};
use texts::{clean, code::fold};

use crate::{
    call::Call,
    capability::Capabilities,
    failure::Failure,
    message::Message,
    request::{Hints, or_default},
    voice::Voice,
};
use selection::Selected;

/// Products of one page, and ids of one lookup. Each costs a request to the catalog.
const MAX_PRODUCTS: usize = 50;
const DEFAULT_PRODUCTS: usize = 10;

/// Variants of a product in a search. `get_product` has all.
const MAX_LISTED_VARIANTS: usize = 20;

/// The catalog takes no more in one search.
const MAX_CATEGORIES: usize = 20;

/// The catalog reads no more of a search.
const MAX_QUERY_CHARACTERS: usize = 200;

/// Minor units.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
struct PriceRange {
    min: Option<i64>,
    max: Option<i64>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Filters {
    #[serde(deserialize_with = "or_default")]
    categories: Vec<String>,
    #[serde(deserialize_with = "or_default")]
    price: PriceRange,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Pagination {
    cursor: Option<String>,
    limit: Option<usize>,
}

/// The request of any of the three operations.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct Query {
    #[serde(deserialize_with = "or_default")]
    pub context: Hints,
    #[serde(deserialize_with = "or_default")]
    query: String,
    #[serde(deserialize_with = "or_default")]
    filters: Filters,
    #[serde(deserialize_with = "or_default")]
    pagination: Pagination,
    #[serde(deserialize_with = "or_default")]
    ids: Vec<String>,
    #[serde(deserialize_with = "or_default")]
    id: String,
    #[serde(deserialize_with = "or_default")]
    selected: Vec<Selected>,
    #[serde(deserialize_with = "or_default")]
    preferences: Vec<String>,
    #[serde(skip)]
    notes: Vec<Message>,
}

fn invalid<T>(why: &str) -> Result<T, Failure> {
    Err(Failure::InvalidRequest(why.to_owned()))
}

/// Returns whether a platform means this category: by its slug, its name, or its whole path.
fn is_meant(category: &Category, named: &str) -> bool {
    let names = [&category.slug, &category.name, &category.path.join(" > ")];
    names.into_iter().any(|name| fold(name) == fold(named))
}

/// The variant that an id names. `None` for the id of the whole product.
fn variant_sku<'a>(product: &'a Product, id: &str) -> Option<&'a Sku> {
    named_sku(id, product.variants.iter().map(|variant| &variant.sku))
}

impl Query {
    fn read(call: &Call) -> Result<Self, Failure> {
        let query: Self = call.read()?;
        if query.filters.categories.len() > MAX_CATEGORIES {
            return invalid("filters.categories: send at most 20");
        }
        Ok(query)
    }

    pub fn search(call: &Call) -> Result<Self, Failure> {
        let query = Self::read(call)?;
        if query.query.trim().is_empty() && !query.has_categories() && !query.has_price_range() {
            return invalid("Send a query or a filter. The query * finds everything.");
        }
        if query.pagination.limit == Some(0) {
            return invalid("pagination.limit: use at least 1");
        }
        Ok(query)
    }

    pub fn lookup(call: &Call) -> Result<Self, Failure> {
        let mut query = Self::read(call)?;
        if query.ids.len() > MAX_PRODUCTS {
            return Err(Failure::TooLarge(format!(
                "Send at most {MAX_PRODUCTS} ids."
            )));
        }
        for id in std::mem::take(&mut query.ids) {
            if !query.ids.contains(&id) {
                query.ids.push(id);
            }
        }
        if query.ids.is_empty() {
            return invalid("ids: send ids of products or variants");
        }
        Ok(query)
    }

    pub fn product(call: &Call) -> Result<Self, Failure> {
        let mut query = Self::read(call)?;
        if query.id.is_empty() {
            return invalid("id: send the id of a product or a variant");
        }
        query.ids = vec![query.id.clone()];
        Ok(query)
    }

    /// Ids of products, their handles, or SKUs, also as the feed shortens them.
    pub fn ids(&self) -> &[String] {
        &self.ids
    }

    pub fn has_categories(&self) -> bool {
        !self.filters.categories.is_empty()
    }

    pub fn has_price_range(&self) -> bool {
        self.filters.price != PriceRange::default()
    }

    /// Drops a range of prices in another currency than the shop's, and says so.
    pub fn expect_currency(&mut self, currency: Currency) {
        let wanted = fold(&self.context.currency);
        if self.has_price_range() && !wanted.is_empty() && wanted != currency.as_str() {
            self.filters.price = PriceRange::default();
            let note =
                format!("The prices are in {currency}, so the filter for them has no effect.");
            self.notes
                .push(Message::warning("price_filter_ignored", note));
        }
    }

    /// The slugs of the wanted categories. An unknown one finds nothing.
    fn slugs<'a>(&'a self, categories: &'a [Category]) -> Vec<&'a str> {
        let slugs = self.filters.categories.iter().flat_map(|named| {
            let meant = categories
                .iter()
                .filter(|category| is_meant(category, named));
            let slugs: Vec<&str> = meant.map(|category| category.slug.as_str()).collect();
            if slugs.is_empty() {
                vec![named.as_str()]
            } else {
                slugs
            }
        });
        slugs.collect()
    }

    /// The parameters of the catalog's search.
    pub fn parameters(&self, categories: &[Category]) -> Vec<(&'static str, String)> {
        let limit = self.pagination.limit.unwrap_or(DEFAULT_PRODUCTS);
        let mut parameters = vec![("limit", limit.min(MAX_PRODUCTS).to_string())];
        let words = clean::line(&self.query);
        if !matches!(words.as_str(), "" | "*") {
            parameters.push(("q", words.chars().take(MAX_QUERY_CHARACTERS).collect()));
        }
        let slugs = self.slugs(categories).into_iter().take(MAX_CATEGORIES);
        parameters.extend(slugs.map(|slug| ("category", slug.to_owned())));
        let PriceRange { min, max } = self.filters.price;
        parameters.extend(min.map(|min| ("min_price", min.to_string())));
        parameters.extend(max.map(|max| ("max_price", max.to_string())));
        let cursor = self.pagination.cursor.clone();
        parameters.extend(cursor.map(|cursor| ("cursor", cursor)));
        parameters
    }

    fn allows_price(&self, price: Money) -> bool {
        let PriceRange { min, max } = self.filters.price;
        min.is_none_or(|min| price.amount() >= min) && max.is_none_or(|max| price.amount() <= max)
    }

    fn allows_category(&self, product: &Product, categories: &[Category]) -> bool {
        let own = product.category.as_deref().unwrap_or_default();
        let slugs = self.slugs(categories);
        let contains = |category: &Category| {
            let path = category.path.join(" > ");
            own == path || own.starts_with(&format!("{path} > "))
        };
        let mut wanted = categories
            .iter()
            .filter(|one| slugs.contains(&one.slug.as_str()));
        !self.has_categories() || wanted.any(contains)
    }

    /// The variants that fit the filter, those in stock first. The first one is the featured one.
    fn variants<'a>(&self, product: &'a Product) -> Vec<&'a Variant> {
        let variants = product.variants.iter();
        let mut variants: Vec<_> = variants
            .filter(|one| self.allows_price(one.price))
            .collect();
        variants.sort_by_key(|variant| !selection::is_available(variant));
        variants
    }
}

/// Writes the responses. The products have the current stock.
pub struct Shelf<'a> {
    pub query: &'a Query,
    /// Only needed if the query names some.
    pub categories: &'a [Category],
    pub capabilities: &'a Capabilities,
    pub voice: &'a dyn Voice,
}

impl Shelf<'_> {
    /// `is_complete`: the merchant hides no products, so the count of `page` is right.
    pub fn found(&self, page: &ProductPage, products: &[Product], is_complete: bool) -> Value {
        let shown = |product: &Product| {
            let variants = self
                .query
                .variants(product)
                .into_iter()
                .take(MAX_LISTED_VARIANTS);
            let variants = variants.map(|variant| product::variant(product, variant, self.voice));
            product::shown(product, variants.collect(), self.voice)
        };
        let mut pagination = json!({"has_next_page": page.next_cursor.is_some()});
        if let Some(cursor) = &page.next_cursor {
            pagination["cursor"] = json!(cursor);
        }
        if is_complete && !page.facets.is_estimate {
            pagination["total_count"] = json!(page.facets.total);
        }
        let products: Vec<Value> = products.iter().filter_map(shown).collect();
        let body = json!({"products": products, "pagination": pagination});
        self.capabilities.success(body, &self.query.notes)
    }

    /// Only the variants that an id leads to, each with these ids.
    fn resolved(&self, product: &Product, ids: &[&str]) -> Option<Value> {
        let named: Vec<_> = ids
            .iter()
            .map(|id| (id, variant_sku(product, id)))
            .collect();
        let mut variants = Vec::new();
        for (nth, variant) in self.query.variants(product).into_iter().enumerate() {
            let inputs = named.iter().filter_map(|(id, sku)| match sku {
                Some(sku) => (**sku == variant.sku).then(|| json!({"id": id, "match": "exact"})),
                None => (nth == 0).then(|| json!({"id": id, "match": "featured"})),
            });
            let inputs: Vec<Value> = inputs.collect();
            if !inputs.is_empty() {
                let mut shown = product::variant(product, variant, self.voice);
                shown["inputs"] = json!(inputs);
                variants.push(shown);
            }
        }
        product::shown(product, variants, self.voice)
    }

    /// `found` has the product of each id of the query, in their order.
    pub fn looked_up(&self, found: &[Option<Product>]) -> Value {
        let mut messages = self.query.notes.clone();
        let mut products: Vec<(&Product, Vec<&str>)> = Vec::new();
        for (id, product) in self.query.ids.iter().zip(found) {
            let Some(product) = product else {
                messages.push(Message::info("not_found", id.clone()));
                continue;
            };
            match products
                .iter_mut()
                .find(|(known, _)| known.id == product.id)
            {
                Some((_, ids)) => ids.push(id),
                None => products.push((product, vec![id.as_str()])),
            }
        }
        products.retain(|(product, _)| self.query.allows_category(product, self.categories));
        let products = products.iter();
        let products = products.filter_map(|(product, ids)| self.resolved(product, ids));
        let body = json!({"products": products.collect::<Vec<_>>()});
        self.capabilities.success(body, &messages)
    }

    fn details(&self, product: &Product) -> Option<Value> {
        let query = self.query;
        let allowed = query.variants(product);
        let sku = variant_sku(product, &query.id);
        let named = product.variants.iter().find(|one| Some(&one.sku) == sku);
        let selected = match named {
            Some(variant) => selection::of(variant),
            None => selection::relaxed(&query.selected, &query.preferences, &allowed),
        };
        let mut variants = allowed;
        variants.retain(|variant| selection::fits(variant, &selected));
        variants.sort_by_key(|variant| Some(&variant.sku) != sku);
        let featured = *variants.first()?;
        let selected = match selected.is_empty() && query.selected.is_empty() {
            true => selection::of(featured),
            false => selected,
        };
        let variants = variants.into_iter();
        let variants = variants.map(|variant| product::variant(product, variant, self.voice));
        let mut shown = product::shown(product, variants.collect(), self.voice)?;
        shown["options"] = selection::options(product, &selected);
        shown["selected"] = json!(selected);
        Some(shown)
    }

    pub fn product(&self, product: Option<&Product>) -> Value {
        let product =
            product.filter(|product| self.query.allows_category(product, self.categories));
        let Some((product, shown)) = product.and_then(|one| Some((one, self.details(one)?))) else {
            let why = "The shop sells no product with this id that fits the filters.";
            let messages = [Message::unrecoverable("not_found", why.to_owned())];
            return self
                .capabilities
                .error(&messages, &self.voice.page("/products"));
        };
        let mut messages = self.query.notes.clone();
        if let Some(warnings) = &product.warnings {
            messages.push(Message::disclosure("safety", warnings.clone()).at("$.product"));
        }
        self.capabilities
            .success(json!({"product": shown}), &messages)
    }
}
