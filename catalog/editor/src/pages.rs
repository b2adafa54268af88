//! Adds a page to the shop. A merge patch of the profile would replace one with the same handle.

use std::collections::BTreeMap;

use axum::extract::State;
use catalog_api::{OwnPage, ShopProfile, Texts, messages, paths::admin as paths};
use catalog_products::{
    response::{Answer, database_error},
    settings::{lock, notify, read, update},
    store::SHOP,
};
use http::StatusCode;
use serde::{Deserialize, Serialize};
use serde_json::json;
use storefront_service::{StrictJson, database::Pool, private};
use storefront_types::Problem;
use utoipa::ToSchema;

use crate::{
    content_rules::{Mistakes, new_handle, taken},
    shop::{self, MAX_BYTES},
};

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewPage {
    /// The handle: the page is `/pages/ID`. By default, it follows from the title.
    id: Option<String>,
    #[serde(default)]
    title: BTreeMap<String, String>,
    /// HTML by language. The catalog removes scripts and other active content.
    #[serde(default)]
    text: BTreeMap<String, String>,
}

#[derive(Serialize, ToSchema)]
pub(crate) struct CreatedPage {
    id: String,
}

/// Adds a page. `PATCH /admin/v1/shop` changes and deletes it.
#[utoipa::path(post, path = paths::PAGES, request_body = NewPage, extensions(("x-permission" = json!("content"))),
    responses((status = 201, body = CreatedPage), (status = 409, body = Problem, description = "Another page has the handle")))]
pub(crate) async fn create_page(
    State(pool): State<Pool>,
    StrictJson(mut new): StrictJson<NewPage, MAX_BYTES>,
) -> Answer {
    let mut mistakes = Mistakes::default();
    mistakes.title("title", &mut new.title);
    mistakes.require(!new.text.is_empty(), "text", messages::text_required());
    mistakes.finish()?;
    let id = new_handle(new.id.as_deref(), &new.title)?;
    let mut mistakes = Mistakes::default();
    mistakes.placeholders("text", &id, &new.text, &Texts::new());
    mistakes.finish()?;

    let mut sql = pool.begin().await.map_err(database_error)?;
    lock(&mut sql).await.map_err(database_error)?;
    let (_, mut profile) = read::<ShopProfile>(&mut sql, SHOP)
        .await
        .map_err(database_error)?;
    let page = OwnPage {
        title: new.title,
        text: new.text,
    };
    if profile.pages.insert(id.clone(), page).is_some() {
        return Err(taken(&id).into());
    }
    let profile = shop::parse(json!(profile))?;
    let replace = |stored: &mut ShopProfile| *stored = profile;
    update(&mut sql, SHOP, replace).await?;
    notify(&mut sql).await.map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    Ok(private(StatusCode::CREATED, &CreatedPage { id }))
}
