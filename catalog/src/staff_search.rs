//! Finds the products of a page for staff, who also see those that are not in the search index.
//!
//! The newest products have enough of a common word, and the index of words finds a rare one.
//! PostgreSQL cannot estimate the beginnings of words, and reads all products when it guesses
//! wrongly, so this module tries one way after the other.

use catalog_api::ProductState;
use sqlx::{PgPool, Postgres, QueryBuilder};
use storefront_types::SellerId;

/// Products that are read in the order of the list. If they lack a page, about 5,000 of a million
/// products have the words, and sorting those takes as long.
const MAX_READ: i64 = 10_000;

/// Returns the query for the column `words`: each word of the text begins a word of the product.
pub(crate) fn words(search: &str) -> String {
    query(search, |_| ":*")
}

/// Returns the same query for the index of `with_initials(words)`, where a letter is a whole word.
pub(crate) fn indexed_words(search: &str) -> String {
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

/// The page that a list wants.
pub(crate) struct Wanted<'a> {
    pub(crate) search: Option<&'a str>,
    pub(crate) state: Option<ProductState>,
    pub(crate) owner: Option<&'a SellerId>,
    /// Only products with a lower number.
    pub(crate) before: Option<i64>,
    pub(crate) needs_variants: bool,
    pub(crate) products: u32,
}

/// Where a query looks for the words.
#[derive(Clone, Copy)]
enum Way {
    Newest,
    Index,
}

impl Wanted<'_> {
    /// Returns the numbers of the products, the newest first.
    pub(crate) async fn numbers(&self, pool: &PgPool) -> Result<Vec<i64>, sqlx::Error> {
        let newest = self.find(pool, Way::Newest).await?;
        if self.search.is_none() || newest.len() == self.products as usize {
            return Ok(newest);
        }
        self.find(pool, Way::Index).await
    }

    async fn find(&self, pool: &PgPool, way: Way) -> Result<Vec<i64>, sqlx::Error> {
        let mut query = QueryBuilder::<Postgres>::new(
            "select number from (select number, words, content from product where true",
        );
        if let Some(before) = self.before {
            query.push(" and number < ").push_bind(before);
        }
        if let Some(state) = self.state {
            query.push(" and state = ").push_bind(state.as_str());
        }
        if let Some(owner) = self.owner {
            query.push(" and owner = ").push_bind(owner.as_str());
        }
        match (self.search, way) {
            (None, _) => query.push(") product where true"),
            (Some(search), Way::Newest) => query
                .push(format_args!(
                    " order by number desc limit {MAX_READ}) product"
                ))
                .push(" where words @@ to_tsquery('simple', ")
                .push_bind(words(search))
                .push(")"),
            (Some(search), Way::Index) => query
                .push(" and with_initials(words) @@ to_tsquery('simple', ")
                .push_bind(indexed_words(search))
                .push(") offset 0) product where true"),
        };
        if self.needs_variants {
            query.push(" and content -> 'variants' <> '[]'");
        }
        query.push(format_args!(
            " order by number desc limit {}",
            self.products
        ));
        // A kept plan would not know how many products have the state.
        let find = query.build_query_scalar::<i64>().persistent(false);
        find.fetch_all(pool).await
    }
}
