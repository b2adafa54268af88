//! Product search for the admin API. It uses PostgreSQL, because the search index has only
//! published products.
//!
//! The newest products have enough of a common word, and the index of words finds a rare one.
//! PostgreSQL cannot estimate the beginnings of words, and reads all products when it guesses
//! wrongly, so this module tries one way after the other.
//!
//! A list is sorted by rank, the highest first. The rank of a product is its number, plus
//! [`HEAD_START`] if the search is one of its SKUs.

use catalog_api::ProductState;
use sqlx::{Postgres, QueryBuilder};
use storefront_service::database::Pool;
use storefront_types::SellerId;
use time::OffsetDateTime;

use crate::record::whole_sku;

/// Higher than the number of any product.
pub const HEAD_START: i64 = 1 << 52;

/// Products with one SKU that come first. Only one of them can be on sale.
const MAX_WITH_SKU: i64 = 100;

/// Products that are read in the order of the list. If they lack a page, about 5,000 of a million
/// products have the words, and sorting those takes as long.
const MAX_READ: i64 = 10_000;

/// Returns the query for the column `words`: each word of the text begins a word of the product.
pub fn words(search: &str) -> String {
    query(search, |_| ":*")
}

/// Returns the same query for the index of `with_initials(words)`, where a letter is a whole word.
pub fn indexed_words(search: &str) -> String {
    query(search, |word| match word.chars().count() {
        1 => "",
        _ => ":*",
    })
}

fn query(search: &str, suffix: impl Fn(&str) -> &'static str) -> String {
    let words = search
        .split(|c: char| c.is_whitespace() || c.is_ascii_punctuation())
        .filter(|word| !word.is_empty());
    words
        .map(|word| format!("'{word}'{}", suffix(word)))
        .collect::<Vec<_>>()
        .join(" & ")
}

/// Returns the SKUs that a text can be. A seller may leave out its prefix.
pub fn spellings(typed: &str, owner: Option<&SellerId>) -> Vec<String> {
    let typed = typed.trim();
    let mut skus = vec![typed.to_owned(), typed.to_lowercase(), typed.to_uppercase()];
    if let Some(owner) = owner {
        let whole = skus.iter().map(|sku| whole_sku(owner, sku));
        skus = whole.collect();
    }
    skus.sort_unstable();
    skus.dedup();
    skus
}

/// The page that a list wants.
pub struct ProductFilter<'a> {
    pub search: Option<&'a str>,
    pub state: Option<ProductState>,
    pub owner: Option<&'a SellerId>,
    pub updated_since: Option<OffsetDateTime>,
    pub external_id: Option<&'a str>,
    /// Only products with a lower rank.
    pub before: Option<i64>,
    pub needs_variants: bool,
    pub with_test_products: bool,
    pub products: u32,
}

/// Where a query looks for the search.
#[derive(Clone, Copy)]
enum Strategy {
    Sku,
    Newest,
    Index,
}

impl ProductFilter<'_> {
    /// Returns the ranks of the products, the highest first.
    pub async fn ranks(&self, pool: &Pool) -> Result<Vec<i64>, sqlx::Error> {
        if self.search.is_none() {
            return self.find(pool, Strategy::Newest, &[]).await;
        }
        let with_sku = self.find(pool, Strategy::Sku, &[]).await?;
        let mut others = self.find(pool, Strategy::Newest, &with_sku).await?;
        if others.len() < self.products as usize {
            others = self.find(pool, Strategy::Index, &with_sku).await?;
        }
        let first = with_sku.iter().map(|number| number + HEAD_START);
        let first = first.filter(|rank| self.before.is_none_or(|before| *rank < before));
        Ok(first.chain(others).take(self.products as usize).collect())
    }

    /// Returns the numbers of products, the newest first.
    async fn find(
        &self,
        pool: &Pool,
        strategy: Strategy,
        except: &[i64],
    ) -> Result<Vec<i64>, sqlx::Error> {
        // Each page needs all products with the SKU, so that none of them appears a second time.
        let (before, limit) = match strategy {
            Strategy::Sku => (None, MAX_WITH_SKU),
            Strategy::Newest | Strategy::Index => (self.before, i64::from(self.products)),
        };
        // Dynamic SQL: each filter adds its own condition.
        let mut query = QueryBuilder::<Postgres>::new(
            "select number from (select number, words, content from product where true",
        );
        if let Some(before) = before {
            query.push(" and number < ").push_bind(before);
        }
        if !except.is_empty() {
            query.push(" and number <> all(");
            query.push_bind(except.to_vec()).push(")");
        }
        if !self.with_test_products {
            query.push(" and not is_test");
        }
        if let Some(state) = self.state {
            query.push(" and state = ").push_bind(state.as_str());
        }
        if let Some(owner) = self.owner {
            query.push(" and owner = ").push_bind(owner.as_str());
        }
        if let Some(since) = self.updated_since {
            query.push(" and updated_at >= ").push_bind(since);
        }
        if let Some(external_id) = self.external_id {
            query.push(" and id = (select product_id from product_own_fields where external_id = ");
            query.push_bind(external_id).push(")");
        }
        match (self.search, strategy) {
            (None, _) => query.push(") product where true"),
            (Some(search), Strategy::Sku) => query
                .push(" and product_skus(content) && ")
                .push_bind(spellings(search, self.owner))
                .push(" offset 0) product where true"),
            (Some(search), Strategy::Newest) => query
                .push(format_args!(
                    " order by number desc limit {MAX_READ}) product"
                ))
                .push(" where words @@ to_tsquery('simple', ")
                .push_bind(words(search))
                .push(")"),
            (Some(search), Strategy::Index) => query
                .push(" and with_initials(words) @@ to_tsquery('simple', ")
                .push_bind(indexed_words(search))
                .push(") offset 0) product where true"),
        };
        if self.needs_variants {
            query.push(" and content -> 'variants' <> '[]'");
        }
        query.push(format_args!(" order by number desc limit {limit}"));
        // A kept plan would not know how many products have the state.
        let find = query.build_query_scalar::<i64>().persistent(false);
        find.fetch_all(pool).await
    }
}
