//! Finds the stock and the names of the SKUs on a page.

use std::collections::BTreeMap;

use catalog_api::ListedVariant;
use futures_util::future::join_all;
use inventory_api::Stock;
use minijinja::Value;
use serde::de::DeserializeOwned;
use serde_json::json;
use storefront_service::ProblemResponse;
use storefront_types::Sku;

use crate::{
    reader::{CONCURRENT_READS, Reader},
    resource::Resource,
};

/// The services return this many SKUs at once.
const MAX_SKUS: usize = 100;

/// The services accept queries of 2 KiB. A long SKU has 384 bytes there.
const MAX_QUERY_BYTES: usize = 2_000;

/// The items of a list by SKU, so that a template finds each at once.
pub(super) type BySku = BTreeMap<String, Value>;

/// An item of a list that can be filtered by SKU.
pub(super) trait Listed: DeserializeOwned {
    const PATH: &str;

    fn sku(&self) -> &Sku;
}

impl Listed for Stock {
    const PATH: &str = "stock";

    fn sku(&self) -> &Sku {
        &self.sku
    }
}

impl Listed for ListedVariant {
    const PATH: &str = "products/variants";

    fn sku(&self) -> &Sku {
        &self.sku
    }
}

/// Returns the queries that name all SKUs, such as `sku=A&sku=B`.
fn queries(skus: &[&str]) -> Vec<String> {
    let mut queries: Vec<String> = Vec::new();
    let mut count = 0;
    for sku in skus {
        let pair = form_urlencoded::Serializer::new(String::new())
            .append_pair("sku", sku)
            .finish();
        let fits = |query: &&mut String| query.len() + pair.len() < MAX_QUERY_BYTES;
        match queries.last_mut().filter(fits).filter(|_| count < MAX_SKUS) {
            Some(query) => {
                query.push('&');
                query.push_str(&pair);
                count += 1;
            }
            None => {
                queries.push(pair);
                count = 1;
            }
        }
    }
    queries
}

pub(super) fn index<T: Listed>(list: &Resource) -> Result<BySku, ProblemResponse> {
    let entry = |item: &Resource| Ok((item.parse::<T>()?.sku().to_string(), item.to_value()));
    list.items()?.iter().map(entry).collect()
}

/// `None` if a chunk is missing, because its SKUs would look like new ones.
pub(super) async fn look_up<T: Listed>(reader: &Reader<'_>, skus: Vec<&String>) -> Option<BySku> {
    let skus: Vec<&str> = skus.into_iter().map(String::as_str).collect();
    let paths: Vec<String> = queries(&skus)
        .iter()
        .map(|query| format!("{}?{query}", T::PATH))
        .collect();
    let mut items = BySku::new();
    for paths in paths.chunks(CONCURRENT_READS) {
        for found in join_all(paths.iter().map(|path| reader.optional(path))).await {
            items.extend(index::<T>(&found?).ok()?);
        }
    }
    Some(items)
}

/// Returns the stock of the first variant in a list, for an SKU that `orders` does not know: it
/// never had units, and is not on sale. Every new product begins so.
pub(super) fn unstocked(variants: &[ListedVariant]) -> Option<Resource> {
    let ListedVariant { sku, supply, .. } = variants.first()?;
    let stock = json!({"sku": sku, "supply": supply, "locations": []});
    Some(Resource::like("stock/{sku}", stock))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_sku_is_in_one_query_that_the_services_accept() {
        let many: Vec<String> = (0..250).map(|nth| format!("S{nth}")).collect();
        let long: Vec<String> = (0..20)
            .map(|nth| format!("{nth}{}", "\u{e4}".repeat(60)))
            .collect();
        for (skus, expected) in [(many, 3), (long, 4)] {
            let skus: Vec<&str> = skus.iter().map(String::as_str).collect();
            let queries = queries(&skus);
            assert_eq!(queries.len(), expected);
            let mut named = Vec::new();
            for query in &queries {
                assert!(query.len() <= MAX_QUERY_BYTES, "{}", query.len());
                let pairs = form_urlencoded::parse(query.as_bytes());
                named.extend(pairs.map(|(_, sku)| sku.into_owned()));
            }
            assert_eq!(named, skus);
        }
        assert_eq!(queries(&[]), Vec::<String>::new());
    }

    #[test]
    fn a_list_is_indexed_by_sku() {
        let list = |item| Resource::like("stock", json!({"items": [item]}));
        let stock = Stock::none(Sku::parse("A").unwrap());
        let found = index::<Stock>(&list(json!(stock))).unwrap();
        assert_eq!(found["A"].get_attr("sku").unwrap(), Value::from("A"));
        assert!(index::<Stock>(&list(json!({"id": 7}))).is_err());
    }
}
