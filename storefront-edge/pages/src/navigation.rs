//! The merchant's menus, collections and home page, and the links in them that lead somewhere.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::{
    borrow::Cow,
    sync::{
        Arc, PoisonError, RwLock,
        atomic::{AtomicU64, Ordering},
    },
};

use catalog_api::{Collection, Layout, MenuItem, ShopProfile, StoredLayout, Texts};
use serde::Serialize;
use storefront_types::Page;

use crate::{categories::Categories, view};

/// The page that the shop makes from the business details.
pub(crate) const CONTACT: &str = "contact";

/// Shopify has these below `/collections/`, and their links lead to lists of this shop.
const SHOPIFY_LISTS: [&str; 4] = ["all", "frontpage", "types", "vendors"];

/// Entries that fit into one row of the header. Further categories are in its last one.
const MAX_IN_ROW: usize = 7;

/// Every page has the header twice. The list of all products has the other categories.
const MAX_HEADER_CATEGORIES: usize = 100;

#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct ShopContent {
    /// `None` until a catalog has sent one.
    layout: Option<Layout>,
    pub(crate) collections: Vec<Collection>,
}

impl ShopContent {
    pub(crate) fn parse(layout: &[u8], collections: &[u8]) -> Self {
        let collections = serde_json::from_slice::<Page<Collection>>(collections);
        Self {
            layout: serde_json::from_slice(layout).ok(),
            collections: collections.map(|page| page.items).unwrap_or_default(),
        }
    }

    pub(crate) fn layout(&self, profile: &ShopProfile) -> Cow<'_, Layout> {
        match &self.layout {
            Some(layout) => Cow::Borrowed(layout),
            None => Cow::Owned(StoredLayout::default().with(profile)),
        }
    }

    pub(crate) fn collection(&self, id: &str) -> Option<&Collection> {
        self.collections.iter().find(|known| known.id == id)
    }
}

/// The last content from the catalog.
#[derive(Debug, Default)]
pub(crate) struct LastContent {
    content: RwLock<Arc<ShopContent>>,
    changes: AtomicU64,
}

impl LastContent {
    pub(crate) fn get(&self) -> Arc<ShopContent> {
        let content = self.content.read().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(&content)
    }

    pub(crate) fn put(&self, content: ShopContent) {
        if *self.get() != content {
            *self.content.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(content);
            self.changes.fetch_add(1, Ordering::Release);
        }
    }

    pub(crate) fn changes(&self) -> u64 {
        self.changes.load(Ordering::Acquire)
    }
}

/// A link or a group of links, in the language of a page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Entry {
    pub(crate) title: String,
    /// Without the prefix of the language.
    pub(crate) link: Option<String>,
    /// The slug of the category that it leads to.
    category: Option<String>,
    pub(crate) links: Vec<Entry>,
}

impl Entry {
    fn new(title: &str, link: Option<&str>, links: Vec<Self>) -> Self {
        Self {
            title: title.to_owned(),
            link: link.map(str::to_owned),
            category: link.and_then(category_of),
            links,
        }
    }

    pub(crate) fn leads_to(&self, link: &str) -> bool {
        self.link.as_deref() == Some(link) || self.links.iter().any(|below| below.leads_to(link))
    }
}

fn category_of(link: &str) -> Option<String> {
    let query = link.strip_prefix("/products?")?.split('#').next()?;
    let pairs: Vec<(String, String)> = serde_urlencoded::from_str(query).ok()?;
    let (_, slug) = pairs.into_iter().find(|(name, _)| name == "category")?;
    Some(slug).filter(|slug| !slug.is_empty())
}

/// What links can lead to.
pub(crate) struct Targets<'a> {
    pub(crate) profile: &'a ShopProfile,
    pub(crate) content: &'a ShopContent,
    pub(crate) categories: &'a Categories,
    pub(crate) has_contact_page: bool,
}

impl Targets<'_> {
    /// False for a page, a collection or a category that the shop lacks.
    pub(crate) fn exists(&self, link: &str) -> bool {
        let path = link.split(['?', '#']).next().unwrap_or_default();
        match path.split_terminator('/').collect::<Vec<_>>()[..] {
            ["", "pages", name] => {
                self.profile.pages.contains_key(name) || name == CONTACT && self.has_contact_page
            }
            ["", "collections", id] => {
                self.content.collection(id).is_some()
                    || SHOPIFY_LISTS.contains(&id)
                    || self
                        .categories
                        .slugs()
                        .any(|slug| slug.rsplit('/').next() == Some(id))
            }
            _ => category_of(link).is_none_or(|slug| {
                let moved = self.profile.moved_category(&slug);
                self.categories.may_have(&slug)
                    || moved.is_some_and(|moved| self.categories.may_have(&moved))
            }),
        }
    }

    /// Leaves out the links without a target, and the groups that this empties.
    pub(crate) fn menu<'a>(
        &self,
        items: &'a [MenuItem],
        text: impl Fn(&'a Texts) -> &'a str,
    ) -> Vec<Entry> {
        let mut entries = Vec::new();
        for item in items {
            let links = item.links.iter().filter(|below| self.exists(&below.link));
            let links: Vec<Entry> = links
                .map(|below| Entry::new(text(&below.title), Some(below.link.as_str()), Vec::new()))
                .collect();
            let link = item.link.as_deref().filter(|link| self.exists(link));
            if link.is_some() || !links.is_empty() {
                entries.push(Entry::new(text(&item.title), link, links));
            }
        }
        entries
    }

    /// The header of a shop without a menu: its top-level categories, and those beyond one row.
    pub(crate) fn category_menu(&self, language: &str) -> (Vec<Entry>, Vec<Entry>) {
        let mut row = Vec::new();
        for category in self.categories.roots.iter().take(MAX_HEADER_CATEGORIES) {
            let names = self.profile.categories.get(&category.slug);
            let name = names.and_then(|names| names.get(language));
            let link = format!("/products?category={}", view::encode(&category.slug));
            let name = name.unwrap_or(&category.name);
            row.push(Entry::new(name, Some(link.as_str()), Vec::new()));
        }
        let more = match row.len() > MAX_IN_ROW {
            true => row.split_off(MAX_IN_ROW - 1),
            false => Vec::new(),
        };
        (row, more)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;
    use crate::categories::LastCategories;

    fn categories(slugs: &[&str]) -> Arc<Categories> {
        let category =
            |slug: &&str| json!({"slug": slug, "name": slug, "path": [slug], "products": 1});
        let all = json!(slugs.iter().map(category).collect::<Vec<_>>());
        let last = LastCategories::default();
        last.put(all.to_string().into());
        last.get()
    }

    #[test]
    fn only_links_to_what_the_shop_lacks_disappear() {
        let page = json!({"title": {"en": "About"}, "text": {"en": "Us"}});
        let profile = json!({"pages": {"about": page}, "moved_categories": {"yard": "garden"}});
        let sale = json!({"items": [{"id": "sale", "title": {}, "text": {}}]}).to_string();
        let targets = Targets {
            profile: &from_value(profile).unwrap(),
            content: &ShopContent::parse(b"", sale.as_bytes()),
            categories: &categories(&["garden"]),
            has_contact_page: false,
        };
        for (link, exists) in [
            ("/pages/about#team", true),
            ("/pages/contact", false),
            ("/collections/sale?sort=title", true),
            ("/collections/winter", false),
            ("/collections/all", true),
            ("/collections/garden", true),
            ("/products?sort=title&category=garden", true),
            ("/products?category=yard", true),
            ("/products?category=toys", false),
            ("/", true),
            ("https://other.example/pages/gone", true),
        ] {
            assert_eq!(targets.exists(link), exists, "{link}");
        }
    }

    #[test]
    fn a_header_without_a_menu_has_every_category() {
        let slugs = ["a", "b", "c", "d", "e", "f", "g", "h"];
        for (count, in_row) in [(7, 7), (8, 6)] {
            let targets = Targets {
                profile: &ShopProfile::default(),
                content: &ShopContent::default(),
                categories: &categories(&slugs[..count]),
                has_contact_page: false,
            };
            let (row, more) = targets.category_menu("en");
            assert_eq!(row.len(), in_row);
            assert_eq!(more.len(), count - in_row);
        }
    }
}
