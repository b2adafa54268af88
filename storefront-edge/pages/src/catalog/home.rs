//! The home page: its blocks, with the categories and products that they show.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::collections::{BTreeMap, BTreeSet};

use catalog_api::{Category, HomeBlockKind, Image, Layout, ListItem, ProductPage};
use minijinja::{Value, context, value::Serde};
use serde::Serialize;

use super::blocks::{self, ShownBlock};
use crate::{
    categories::{Categories, TOP},
    navigation::ShopContent,
    site::{self, Site},
    view::{self, Language},
};

/// Products of one block.
pub(super) const ROW: usize = 4;

/// The image of each category needs a search. A link leads to further ones.
const MAX_AISLES: usize = 12;

/// A category with the image of its newest product.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Aisle {
    pub(super) category: Category,
    pub(super) image: Option<Image>,
}

#[derive(Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
enum Section<'a> {
    Banner {
        /// What the first banner lacks is the shop's own headline, description and banner.
        is_first: bool,
        title: &'a str,
        text: &'a str,
        image: Option<&'a str>,
        link: Option<&'a str>,
        button: &'a str,
    },
    Categories {
        title: &'a str,
        text: &'a str,
        aisles: &'a [Aisle],
        has_more: bool,
    },
    Products {
        title: &'a str,
        text: &'a str,
        link: String,
        total: u64,
        products: &'a [ListItem],
    },
    /// Neighbors that `blocks.html` shows. A merchant's copy of it knows only their kinds.
    Blocks { blocks: Vec<ShownBlock<'a>> },
}

pub(super) fn categories(all: &Categories) -> std::slice::Iter<'_, Category> {
    all.roots[..all.roots.len().min(MAX_AISLES)].iter()
}

pub(super) fn shows_categories(layout: &Layout) -> bool {
    let mut blocks = layout.home.iter();
    blocks.any(|block| block.kind == HomeBlockKind::Categories)
}

/// The ids of the collections whose products the page shows.
pub(super) fn collections(layout: &Layout, content: &ShopContent) -> BTreeSet<String> {
    let blocks = layout.home.iter();
    blocks
        .filter(|block| block.kind == HomeBlockKind::Products)
        .filter_map(|block| block.collection.clone())
        .filter(|id| content.collection(id).is_some())
        .collect()
}

/// The variables of `home.html`. `rows` has the first products of each collection.
pub(super) fn content(
    site: &Site,
    language: Language,
    newest: &ProductPage,
    aisles: &[Aisle],
    rows: &BTreeMap<String, ProductPage>,
) -> Value {
    let brand = site.brand();
    let shop_content = site.content.get();
    let all = site.categories.get();
    let targets = brand.targets(&shop_content, &all);
    let layout = shop_content.layout(&brand.profile);
    let first = site.first_language();
    let own = |texts| site::text(texts, language, first).unwrap_or_default();
    let mut sections: Vec<Section<'_>> = Vec::new();
    let mut plain_blocks = Vec::new();
    let mut has_banner = false;
    for (number, block) in layout.home.iter().enumerate() {
        let title = own(&block.title);
        let text = own(&block.text);
        match block.kind {
            HomeBlockKind::Banner => {
                let part = block.parts.first();
                let link = part.and_then(|part| part.link.as_deref());
                if !has_banner || !title.is_empty() || !text.is_empty() || part.is_some() {
                    sections.push(Section::Banner {
                        is_first: !has_banner,
                        title,
                        text,
                        image: part.and_then(|part| part.image.as_deref()),
                        link: link.filter(|link| targets.exists(link)),
                        button: part.map_or("", |part| own(&part.title)),
                    });
                }
                has_banner = true;
            }
            HomeBlockKind::Categories if aisles.is_empty() => {}
            HomeBlockKind::Categories => sections.push(Section::Categories {
                title,
                text,
                aisles,
                has_more: all.roots.len() > aisles.len(),
            }),
            HomeBlockKind::Products => {
                let (page, name, link) = match &block.collection {
                    None => (newest, "", "/products?sort=newest".to_owned()),
                    Some(id) => {
                        let Some((page, shown)) = rows.get(id).zip(shop_content.collection(id))
                        else {
                            continue;
                        };
                        (page, own(&shown.title), view::collection_page(id))
                    }
                };
                if !page.items.is_empty() {
                    sections.push(Section::Products {
                        title: if title.is_empty() { name } else { title },
                        text,
                        link,
                        total: page.facets.total,
                        products: &page.items,
                    });
                }
            }
            _ => {
                let exists = |link: &str| targets.exists(link);
                let Some(shown) = blocks::shown(block, number, own, exists) else {
                    continue;
                };
                plain_blocks.push(shown.clone());
                match sections.last_mut() {
                    Some(Section::Blocks { blocks }) => blocks.push(shown),
                    _ => sections.push(Section::Blocks {
                        blocks: vec![shown],
                    }),
                }
            }
        }
    }
    // A merchant's `home.html` may have fixed sections, and leave out the one whose list is empty.
    let aisles = match shows_categories(&layout) {
        true => &aisles[..aisles.len().min(TOP)],
        false => &aisles[..0],
    };
    context! {
        sections => Serde(&sections), page => Serde(newest),
        aisles => Serde(aisles), blocks => Serde(&plain_blocks), small => Serde(Vec::<ListItem>::new()),
    }
}
