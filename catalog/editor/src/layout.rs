//! The menus and the home page. The shop's profile stores a part of both, so they have its version.

use axum::{extract::State, response::Response};
use catalog_api::{
    HomeBlock, HomeBlockKind, Layout, MenuItem, ShopProfile, StoredLayout, messages,
    paths::admin as paths,
};
use catalog_products::{
    response::{Answer, OutdatedVersion, database_error, versioned},
    settings::{notify, read, update, write},
    store::{LAYOUT, SHOP},
};
use http::HeaderMap;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sqlx::PgConnection;
use storefront_service::{ProblemResponse, StrictJson, database::Pool};
use utoipa::ToSchema;

use crate::{
    content_rules::{Mistakes, is_handle},
    shop::{self, MAX_BYTES, MAX_LINKS},
};

/// More do not fit into two rows of a header.
const MAX_HEADER_ITEMS: usize = 12;

/// Every visitor loads the home page, and each collection on it is a search.
const MAX_BLOCKS: usize = 30;

#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub(crate) struct Menus {
    /// If it is empty, pages list the top-level categories.
    #[schema(max_items = 12)]
    header: Vec<MenuItem>,
    /// Single links come first, and then the groups.
    #[schema(max_items = 40)]
    footer: Vec<MenuItem>,
}

impl From<Layout> for Menus {
    fn from(layout: Layout) -> Self {
        Self {
            header: layout.header,
            footer: layout.footer,
        }
    }
}

#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub(crate) struct HomePage {
    #[schema(max_items = 30)]
    blocks: Vec<HomeBlock>,
}

/// The profile comes first, so that a change between the two reads leaves an outdated version.
async fn load(sql: &mut PgConnection) -> Result<(i64, ShopProfile, StoredLayout), ProblemResponse> {
    let (version, profile) = read(sql, SHOP).await.map_err(database_error)?;
    let (_, layout) = read(sql, LAYOUT).await.map_err(database_error)?;
    Ok((version, profile, layout))
}

async fn show(pool: &Pool) -> Result<(i64, Layout), ProblemResponse> {
    let mut sql = pool.acquire().await.map_err(database_error)?;
    let (version, profile, layout) = load(&mut sql).await?;
    Ok((version, layout.with(&profile)))
}

async fn save(
    pool: &Pool,
    headers: &HeaderMap,
    change: impl FnOnce(&mut StoredLayout, &mut ShopProfile) + Send,
) -> axum::response::Result<(i64, Layout)> {
    let mut sql = pool.begin().await.map_err(database_error)?;
    let (_, mut profile, mut layout) = load(&mut sql).await?;
    change(&mut layout, &mut profile);
    let profile = shop::parse(json!(profile)).map_err(ProblemResponse::from)?;
    let (_, version) = write(&mut sql, SHOP, headers, &profile).await?;
    let shown = layout.with(&profile);
    let replace = |stored: &mut StoredLayout| *stored = layout;
    update(&mut sql, LAYOUT, replace).await?;
    notify(&mut sql).await.map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    Ok((version, shown))
}

fn check_menu(mistakes: &mut Mistakes, menu: &str, items: &mut [MenuItem], most: usize) {
    mistakes.require(items.len() <= most, menu, messages::too_many_links(most));
    for (nth, item) in items.iter_mut().enumerate() {
        let name = |field: &str| format!("{menu}[{nth}].{field}");
        mistakes.title(&name("title"), &mut item.title);
        mistakes.link(&name("link"), item.link.as_deref());
        mistakes.require(
            item.link.is_some() || !item.links.is_empty(),
            &name("link"),
            messages::menu_target_required(),
        );
        mistakes.require(
            item.links.len() <= MAX_LINKS,
            &name("links"),
            messages::too_many_links(MAX_LINKS),
        );
        for (nth, link) in item.links.iter_mut().enumerate() {
            mistakes.title(&name(&format!("links[{nth}].title")), &mut link.title);
            mistakes.link(&name(&format!("links[{nth}].link")), Some(&link.link));
        }
    }
}

fn check_blocks(mistakes: &mut Mistakes, blocks: &mut [HomeBlock]) {
    let reason = messages::too_many_blocks(MAX_BLOCKS);
    mistakes.require(blocks.len() <= MAX_BLOCKS, "blocks", reason);
    for (nth, block) in blocks.iter_mut().enumerate() {
        let name = format!("blocks[{nth}]");
        mistakes.line(&format!("{name}.title"), &mut block.title);
        mistakes.paragraphs(&format!("{name}.text"), &mut block.text);
        mistakes.parts(&name, &mut block.parts, block.kind == HomeBlockKind::Video);
        // A block can outlive its collection, and must not prevent other changes then.
        mistakes.require(
            block.collection.as_deref().is_none_or(is_handle),
            &format!("{name}.collection"),
            messages::unknown_collection(),
        );
    }
}

/// Returns the menus of the header and the footer.
#[utoipa::path(get, path = paths::MENUS, extensions(("x-permission" = json!("any"))), responses((status = 200, body = Menus)))]
pub(crate) async fn show_menus(State(pool): State<Pool>) -> Answer {
    let (version, layout) = show(&pool).await?;
    Ok(versioned(&Menus::from(layout), version))
}

/// Replaces both menus. Pages hide a link to a page, collection or category that does not exist.
#[utoipa::path(put, path = paths::MENUS, params(("If-Match" = String, Header, description = "The ETag of the shop", pattern = r#"^"[0-9]{1,18}"$"#)),
    request_body = Menus, extensions(("x-permission" = json!("content"))), responses((status = 200, body = Menus), OutdatedVersion))]
pub(crate) async fn replace_menus(
    State(pool): State<Pool>,
    headers: HeaderMap,
    StrictJson(body): StrictJson<Value, MAX_BYTES>,
) -> axum::response::Result<Response> {
    let mut menus: Menus = Mistakes::parse(&body).map_err(ProblemResponse::from)?;
    let mut mistakes = Mistakes::default();
    check_menu(&mut mistakes, "header", &mut menus.header, MAX_HEADER_ITEMS);
    check_menu(&mut mistakes, "footer", &mut menus.footer, 2 * MAX_LINKS);
    mistakes.finish().map_err(ProblemResponse::from)?;
    let change = move |layout: &mut StoredLayout, profile: &mut ShopProfile| {
        layout.set_menus(profile, menus.header, menus.footer);
    };
    let (version, layout) = save(&pool, &headers, change).await?;
    Ok(versioned(&Menus::from(layout), version))
}

/// Returns the blocks of the home page.
#[utoipa::path(get, path = paths::HOME_PAGE, extensions(("x-permission" = json!("any"))), responses((status = 200, body = HomePage)))]
pub(crate) async fn show_home_page(State(pool): State<Pool>) -> Answer {
    let (version, layout) = show(&pool).await?;
    let blocks = layout.home;
    Ok(versioned(&HomePage { blocks }, version))
}

/// Replaces the blocks of the home page.
#[utoipa::path(put, path = paths::HOME_PAGE, params(("If-Match" = String, Header, description = "The ETag of the shop", pattern = r#"^"[0-9]{1,18}"$"#)),
    request_body = HomePage, extensions(("x-permission" = json!("content"))), responses((status = 200, body = HomePage), OutdatedVersion))]
pub(crate) async fn replace_home_page(
    State(pool): State<Pool>,
    headers: HeaderMap,
    StrictJson(body): StrictJson<Value, MAX_BYTES>,
) -> axum::response::Result<Response> {
    let mut page: HomePage = Mistakes::parse(&body).map_err(ProblemResponse::from)?;
    let mut mistakes = Mistakes::default();
    check_blocks(&mut mistakes, &mut page.blocks);
    mistakes.finish().map_err(ProblemResponse::from)?;
    let change = move |layout: &mut StoredLayout, profile: &mut ShopProfile| {
        layout.set_home(profile, page.blocks);
    };
    let (version, layout) = save(&pool, &headers, change).await?;
    let blocks = layout.home;
    Ok(versioned(&HomePage { blocks }, version))
}
