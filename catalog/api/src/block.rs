//! Blocks that the merchant arranges on the home page. Their texts are by language, as in the rest of
//! the shop's profile.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A part of the home page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Block {
    pub kind: BlockKind,
    /// The headline.
    #[serde(default)]
    pub title: BTreeMap<String, String>,
    /// Plain text below the headline.
    #[serde(default)]
    pub text: BTreeMap<String, String>,
    /// What the block shows. A form for the newsletter has none.
    #[serde(default)]
    #[schema(max_items = 6)]
    pub parts: Vec<BlockPart>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum BlockKind {
    /// Each image stands beside its text.
    ImageWithText,
    Columns,
    /// A large image beside smaller ones.
    Collage,
    /// The link of each part leads to a video. The image shows before it plays.
    Video,
    /// A form for an e-mail address.
    Newsletter,
}

/// A column, a picture or a video.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct BlockPart {
    /// Also the text of the link.
    pub title: BTreeMap<String, String>,
    /// Plain text.
    pub text: BTreeMap<String, String>,
    /// Address of a picture.
    #[schema(max_length = 500)]
    pub image: Option<String>,
    /// A path of the shop, such as `/products?category=garden`, or an `https://` address.
    #[schema(max_length = 500)]
    pub link: Option<String>,
}
