//! Gives a new shop the language and the currency of its country.

use std::collections::BTreeMap;

use catalog_api::ShopProfile;
use sqlx::{PgConnection, types::Json};
use storefront_types::Country;
use texts::country::Profile;

use crate::{settings, store};

fn preset(country: Option<Country>) -> ShopProfile {
    let Some(home) = country.map(Profile::of) else {
        return ShopProfile::default();
    };
    let language = home.shop_language().to_owned();
    ShopProfile {
        languages: vec![language.clone()],
        currencies: BTreeMap::from([(language, home.currency)]),
        ..ShopProfile::default()
    }
}

/// Replaces the languages and the currencies, each unless staff have changed them. `sql` is in a
/// transaction.
pub(crate) async fn apply(
    sql: &mut PgConnection,
    former: Option<Country>,
    country: Country,
) -> Result<(), sqlx::Error> {
    settings::lock(sql).await?;
    let before = store::profile(sql).await?;
    let former = preset(former);
    let new = preset(Some(country));
    let mut shop = before.clone();
    // Texts that staff wrote in a language keep it.
    let has_texts = |language: &String| {
        let mut pages = shop.pages.values();
        pages.any(|page| page.text.contains_key(language)) || shop.headline.contains_key(language)
    };
    let mut dropped = former
        .languages
        .iter()
        .filter(|code| !new.languages.contains(code));
    if shop.languages == former.languages && !dropped.any(has_texts) {
        shop.languages = new.languages;
    }
    if shop.currencies == former.currencies {
        let currency = Profile::of(country).currency;
        let languages = shop.languages.iter().cloned();
        shop.currencies = languages.map(|language| (language, currency)).collect();
    }
    if shop == before {
        return Ok(());
    }
    sqlx::query(
        "insert into search_setting (name, content) values ($1, $2)
         on conflict (name) do update set content = $2, version = search_setting.version + 1",
    )
    .bind(store::SHOP)
    .bind(Json(&shop))
    .execute(sql)
    .await
    .map(drop)
}
