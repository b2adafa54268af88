//! The shop itself: its name, look, languages and own pages.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storefront_types::Currency;
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::block::Block;

/// The name of a shop that has none yet, not even by `SHOP_NAME`. The API promises it.
pub const UNNAMED: &str = "Common Goods";

/// Texts by language, such as `{"en": "Gifts", "de": "Geschenke"}`. A missing language uses the
/// shop's first one.
pub type Texts = BTreeMap<String, String>;

/// `GET /v1/shop`. `PATCH /admin/v1/shop` takes a JSON merge patch (RFC 7396) of these fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ShopProfile {
    #[schema(min_length = 1, max_length = 100)]
    pub name: String,
    /// Languages of the pages, such as `en`. The first one is the default.
    #[schema(min_items = 1, max_items = 20)]
    pub languages: Vec<String>,
    /// Currency of the pages in each language. Products without a price in it keep their own.
    #[schema(value_type = BTreeMap<String, String>)]
    pub currencies: BTreeMap<String, Currency>,
    /// Address of a picture that replaces the name in the header.
    #[schema(max_length = 500)]
    pub logo: Option<String>,
    /// Color of buttons and links, such as `#a03020`. The pages adapt it if it is hard to read.
    #[schema(pattern = "^#[0-9a-f]{6}$")]
    pub color: Option<String>,
    /// The headline of the home page.
    #[schema(value_type = BTreeMap<String, String>)]
    pub headline: Texts,
    /// One sentence about the shop, for the home page and for search engines.
    #[schema(value_type = BTreeMap<String, String>)]
    pub description: Texts,
    /// The single links of the footer menu.
    #[schema(max_items = 20)]
    pub menu: Vec<MenuLink>,
    /// The blocks of the home page, without its banners, categories and products.
    #[schema(max_items = 20)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub blocks: Vec<Block>,
    /// Whether each page has the form for the newsletter in its footer.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub newsletter_in_footer: bool,
    /// Pages by their name in the address: `/pages/imprint`. The checkout refers to `terms`,
    /// `privacy` and `returns`.
    pub pages: BTreeMap<String, OwnPage>,
    /// Names of categories in other languages, by the category's slug.
    #[schema(value_type = BTreeMap<String, BTreeMap<String, String>>)]
    pub categories: BTreeMap<String, Texts>,
    /// Names of options and of their values in other languages, such as
    /// `{"Moss": {"de": "Moos"}}`. The most common ones need no entry. At most 1,000 names.
    #[schema(value_type = BTreeMap<String, BTreeMap<String, String>>)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub options: BTreeMap<String, Texts>,
    /// Positions of categories, by slug. Lower ones come first, and the others have 0.
    pub category_order: BTreeMap<String, i32>,
    /// Current slugs of categories by their former ones. Pages lead from these addresses to the
    /// current ones.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub moved_categories: BTreeMap<String, String>,
    /// Ignored, so that a client can send the setting back as it has read it.
    #[serde(default, skip_serializing)]
    pub version: Option<i64>,
}

impl ShopProfile {
    /// Gives a shop that has no name yet the one of `--shop-name`.
    #[must_use]
    pub fn or_named(mut self, first_name: Option<&str>) -> Self {
        let first_name = first_name.map(str::trim).filter(|name| !name.is_empty());
        if let Some(name) = first_name.filter(|_| self.name == UNNAMED) {
            name.clone_into(&mut self.name);
        }
        self
    }

    /// The current slug of a category, or of one below it, that has moved.
    pub fn moved_category(&self, slug: &str) -> Option<String> {
        let mut ends: Vec<usize> = slug.match_indices('/').map(|(at, _)| at).collect();
        ends.push(slug.len());
        let moved = |end: &usize| {
            let (start, rest) = slug.split_at(*end);
            let current = self.moved_categories.get(start)?;
            Some(format!("{current}{rest}"))
        };
        ends.iter().rev().find_map(moved)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MenuLink {
    #[schema(value_type = BTreeMap<String, String>)]
    pub title: Texts,
    /// A path of the shop, such as `/products?category=garden`, or an `https://` address.
    #[schema(max_length = 500)]
    pub link: String,
}

/// A page that the merchant writes, such as the imprint.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OwnPage {
    #[schema(value_type = BTreeMap<String, String>)]
    pub title: Texts,
    /// HTML. The catalog removes scripts and other active content.
    #[schema(value_type = BTreeMap<String, String>)]
    pub text: Texts,
}

impl Default for ShopProfile {
    fn default() -> Self {
        Self {
            name: UNNAMED.to_owned(),
            languages: vec!["en".to_owned(), "de".to_owned()],
            currencies: BTreeMap::new(),
            logo: None,
            color: None,
            headline: Texts::new(),
            description: Texts::new(),
            menu: Vec::new(),
            blocks: Vec::new(),
            newsletter_in_footer: false,
            pages: BTreeMap::new(),
            categories: BTreeMap::new(),
            options: BTreeMap::new(),
            category_order: BTreeMap::new(),
            moved_categories: BTreeMap::new(),
            version: None,
        }
    }
}

/// `GET /internal/v1/sitemaps/{number}`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SitemapPart {
    /// The number of parts. They are numbered from 0.
    pub parts: u32,
    pub products: Vec<SitemapProduct>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SitemapProduct {
    pub handle: String,
    /// The handles in other languages, if they differ.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub handles: BTreeMap<String, String>,
    #[serde(with = "time::serde::rfc3339")]
    pub updated_at: OffsetDateTime,
}
