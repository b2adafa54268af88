//! The merchant's categories, for the header of every page and the path to a product.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::sync::{
    Arc, PoisonError, RwLock,
    atomic::{AtomicU64, Ordering},
};

use bytes::Bytes;
use catalog_api::Category;

/// Categories that the header and the home page of a theme without menus have room for.
pub(crate) const TOP: usize = 5;

/// Separates the names in a product's category.
const SEPARATOR: &str = " > ";

#[derive(Debug, Default)]
pub(crate) struct Categories {
    /// The catalog's response. An equal one need not be parsed again.
    source: Bytes,
    all: Vec<Category>,
    /// The top-level categories in the merchant's order. If positions are equal, the category with
    /// more products comes first.
    pub(crate) roots: Vec<Category>,
}

impl Categories {
    fn parse(source: Bytes) -> Option<Self> {
        let all: Vec<Category> = serde_json::from_slice(&source).ok()?;
        let mut roots: Vec<Category> = all
            .iter()
            .filter(|category| category.parent.is_none())
            .cloned()
            .collect();
        roots.sort_by_key(|category| (category.position, std::cmp::Reverse(category.products)));
        Some(Self { source, all, roots })
    }

    pub(crate) fn top(&self) -> &[Category] {
        &self.roots[..self.roots.len().min(TOP)]
    }

    /// True for every slug until a catalog has answered.
    pub(crate) fn may_have(&self, slug: &str) -> bool {
        self.source.is_empty() || self.slugs().any(|known| known == slug)
    }

    /// Whether menus are the same with both. Most changes are only those of the counts.
    fn is_like(&self, other: &Self) -> bool {
        let roots = self.roots.iter().map(|root| &root.name);
        self.slugs().eq(other.slugs()) && roots.eq(other.roots.iter().map(|root| &root.name))
    }

    /// Returns the path from the top-level category to the one with this slug.
    pub(crate) fn path_to(&self, slug: &str) -> Vec<&Category> {
        let mut path = Vec::new();
        let mut wanted = Some(slug);
        while let Some(category) =
            wanted.and_then(|slug| self.all.iter().find(|category| category.slug == slug))
        {
            path.insert(0, category);
            wanted = category.parent.as_deref();
        }
        path
    }

    /// Like [`Self::path_to`], for the category names of a product, such as `Home > Lighting`.
    pub(crate) fn path_of(&self, names: &str) -> Vec<&Category> {
        let found = self.all.iter().find(|category| {
            category
                .path
                .iter()
                .map(String::as_str)
                .eq(names.split(SEPARATOR))
        });
        found
            .map(|category| self.path_to(&category.slug))
            .unwrap_or_default()
    }

    pub(crate) fn slugs(&self) -> impl Iterator<Item = &str> {
        self.all.iter().map(|category| category.slug.as_str())
    }

    pub(crate) fn below(&self, slug: &str) -> Vec<&Category> {
        self.all
            .iter()
            .filter(|category| category.parent.as_deref() == Some(slug))
            .collect()
    }
}

/// The last categories from the catalog. Personal pages use them, and so never wait for the
/// catalog.
#[derive(Debug, Default)]
pub(crate) struct LastCategories {
    categories: RwLock<Arc<Categories>>,
    menu_changes: AtomicU64,
}

impl LastCategories {
    pub(crate) fn get(&self) -> Arc<Categories> {
        self.categories
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }

    pub(crate) fn put(&self, source: Bytes) {
        let before = self.get();
        if before.source == source {
            return;
        }
        if let Some(categories) = Categories::parse(source) {
            let is_changed = !categories.is_like(&before);
            *self
                .categories
                .write()
                .unwrap_or_else(PoisonError::into_inner) = Arc::new(categories);
            self.menu_changes
                .fetch_add(u64::from(is_changed), Ordering::Release);
        }
    }

    pub(crate) fn menu_changes(&self) -> u64 {
        self.menu_changes.load(Ordering::Acquire)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_menu_has_the_order_of_the_merchant() {
        let category = |(slug, position, products)| serde_json::json!({"slug": slug, "name": slug, "path": [slug], "position": position, "products": products});
        let all = [
            ("toys", 1, 9),
            ("art", 0, 2),
            ("books", 0, 5),
            ("sale", -1, 1),
        ]
        .map(category);
        let categories = Categories::parse(serde_json::to_vec(&all).unwrap().into()).unwrap();
        let menu: Vec<_> = categories
            .roots
            .iter()
            .map(|category| category.slug.as_str())
            .collect();
        assert_eq!(menu, ["sale", "books", "art", "toys"]);
    }
}
