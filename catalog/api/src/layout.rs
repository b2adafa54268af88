//! The menus and the blocks of the home page.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{
    block::{Block, BlockKind, BlockPart},
    shop::{MenuLink, ShopProfile, Texts},
};

/// `GET /v1/layout`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Layout {
    /// If it is empty, pages list the top-level categories.
    pub header: Vec<MenuItem>,
    pub footer: Vec<MenuItem>,
    pub home: Vec<HomeBlock>,
}

/// A link, or a group of links.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct MenuItem {
    pub title: BTreeMap<String, String>,
    /// A path of the shop, or an `https://` URL. A group needs none.
    #[schema(max_length = 500)]
    pub link: Option<String>,
    /// The second level: a submenu in the header, and a column in the footer.
    #[schema(max_items = 20)]
    pub links: Vec<MenuLink>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HomeBlock {
    pub kind: HomeBlockKind,
    #[serde(default)]
    pub title: BTreeMap<String, String>,
    /// Plain text.
    #[serde(default)]
    pub text: BTreeMap<String, String>,
    /// The first part of a banner has its image and its button.
    #[serde(default)]
    #[schema(max_items = 6)]
    pub parts: Vec<BlockPart>,
    /// The id of the collection that `products` shows. Without one, it shows the newest products.
    #[serde(default)]
    pub collection: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum HomeBlockKind {
    Banner,
    Categories,
    Products,
    ImageWithText,
    Columns,
    Collage,
    Video,
    Newsletter,
}

impl HomeBlock {
    fn empty(kind: HomeBlockKind) -> Self {
        Self {
            kind,
            title: Texts::new(),
            text: Texts::new(),
            parts: Vec::new(),
            collection: None,
        }
    }

    fn of_profile(block: &Block) -> Self {
        let kind = match block.kind {
            BlockKind::ImageWithText => HomeBlockKind::ImageWithText,
            BlockKind::Columns => HomeBlockKind::Columns,
            BlockKind::Collage => HomeBlockKind::Collage,
            BlockKind::Video => HomeBlockKind::Video,
            BlockKind::Newsletter => HomeBlockKind::Newsletter,
        };
        Self {
            kind,
            title: block.title.clone(),
            text: block.text.clone(),
            parts: block.parts.clone(),
            collection: None,
        }
    }

    /// `None` if the profile lacks its kind.
    fn for_profile(&self) -> Option<Block> {
        let kind = match self.kind {
            HomeBlockKind::Banner | HomeBlockKind::Categories | HomeBlockKind::Products => {
                return None;
            }
            HomeBlockKind::ImageWithText => BlockKind::ImageWithText,
            HomeBlockKind::Columns => BlockKind::Columns,
            HomeBlockKind::Collage => BlockKind::Collage,
            HomeBlockKind::Video => BlockKind::Video,
            HomeBlockKind::Newsletter => BlockKind::Newsletter,
        };
        Some(Block {
            kind,
            title: self.title.clone(),
            text: self.text.clone(),
            parts: self.parts.clone(),
        })
    }
}

/// What a [`ShopProfile`] cannot hold of a [`Layout`]. Its `menu` and `blocks` keep the rest, so
/// clients of the profile read and change that too.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StoredLayout {
    header: Vec<MenuItem>,
    footer_columns: Vec<MenuItem>,
    /// `None` stands for the profile's next block. Its remaining ones come last.
    home: Vec<Option<HomeBlock>>,
}

impl Default for StoredLayout {
    fn default() -> Self {
        let kinds = [
            HomeBlockKind::Banner,
            HomeBlockKind::Categories,
            HomeBlockKind::Products,
        ];
        Self {
            header: Vec::new(),
            footer_columns: Vec::new(),
            home: kinds.map(|kind| Some(HomeBlock::empty(kind))).into(),
        }
    }
}

impl StoredLayout {
    pub fn with(&self, profile: &ShopProfile) -> Layout {
        let links = profile.menu.iter().map(|link| MenuItem {
            title: link.title.clone(),
            link: Some(link.link.clone()),
            links: Vec::new(),
        });
        let mut others = profile.blocks.iter().map(HomeBlock::of_profile);
        let slots = self.home.iter().cloned();
        let mut home: Vec<HomeBlock> = slots
            .filter_map(|slot| slot.or_else(|| others.next()))
            .collect();
        home.extend(others);
        Layout {
            header: self.header.clone(),
            footer: links.chain(self.footer_columns.clone()).collect(),
            home,
        }
    }

    pub fn set_menus(
        &mut self,
        profile: &mut ShopProfile,
        header: Vec<MenuItem>,
        footer: Vec<MenuItem>,
    ) {
        let (links, columns): (Vec<MenuItem>, Vec<MenuItem>) =
            footer.into_iter().partition(|item| item.links.is_empty());
        let link = |item: MenuItem| {
            Some(MenuLink {
                link: item.link?,
                title: item.title,
            })
        };
        profile.menu = links.into_iter().filter_map(link).collect();
        self.header = header;
        self.footer_columns = columns;
    }

    pub fn set_home(&mut self, profile: &mut ShopProfile, blocks: Vec<HomeBlock>) {
        profile.blocks = blocks.iter().filter_map(HomeBlock::for_profile).collect();
        let slot = |block: HomeBlock| block.for_profile().is_none().then_some(block);
        self.home = blocks.into_iter().map(slot).collect();
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::{
        HomeBlockKind::{Banner, Categories, Collage, Newsletter, Products, Video},
        *,
    };

    fn kinds(stored: &StoredLayout, profile: &ShopProfile) -> Vec<HomeBlockKind> {
        let home = stored.with(profile).home;
        home.iter().map(|block| block.kind).collect()
    }

    #[test]
    fn the_profile_keeps_the_blocks_that_released_versions_know() {
        let mut profile: ShopProfile = from_value(json!({"blocks": [{"kind": "video"}]})).unwrap();
        let mut stored = StoredLayout::default();
        assert_eq!(
            kinds(&stored, &profile),
            [Banner, Categories, Products, Video]
        );

        let arranged = [Collage, Products, Newsletter, Banner];
        stored.set_home(&mut profile, arranged.map(HomeBlock::empty).into());
        assert_eq!(kinds(&stored, &profile), arranged);
        assert_eq!(profile.blocks.len(), 2);

        profile.blocks.push(profile.blocks[0].clone());
        assert_eq!(
            kinds(&stored, &profile),
            [Collage, Products, Newsletter, Banner, Collage]
        );
        profile.blocks.clear();
        assert_eq!(kinds(&stored, &profile), [Products, Banner]);
    }

    #[test]
    fn the_profile_keeps_the_single_links_of_the_footer() {
        let link = json!({"title": {"en": "Gifts"}, "link": "/collections/gifts"});
        let footer = json!([link, {"title": {"en": "Help"}, "links": [link]}]);
        let footer: Vec<MenuItem> = from_value(footer).unwrap();
        let mut profile = ShopProfile::default();
        let mut stored = StoredLayout::default();
        stored.set_menus(&mut profile, Vec::new(), footer.clone());
        assert_eq!(json!(profile.menu), json!([link]));
        assert_eq!(stored.with(&profile).footer, footer);
    }
}
