//! The texts that belong to each contract, for `notifications`.

use std::sync::Arc;

use axum::extract::{Path, State};
use catalog_api::{OwnPage, ShopProfile, Texts};
use http::StatusCode;
use orders_api::{ContractText, ContractTexts};
use orders_http::{Answer, unavailable};
use storefront_service::{Context, private};

use crate::app::App;

/// The pages that the e-mail about an order contains. A shop without the second one may have
/// explained withdrawal on the third.
const TERMS: &str = "terms";
const WITHDRAWAL: &str = "withdrawal";
const RETURNS: &str = "returns";

fn in_language<'a>(texts: &'a Texts, language: &str, shop: &ShopProfile) -> Option<&'a String> {
    let first = shop.languages.first();
    texts
        .get(language)
        .or_else(|| texts.get(first?))
        .or_else(|| texts.values().next())
}

fn texts(shop: &ShopProfile, language: &str) -> ContractTexts {
    let page = |name: &str| shop.pages.get(name);
    let pages = [page(TERMS), page(WITHDRAWAL).or_else(|| page(RETURNS))];
    let text = |page: &OwnPage| {
        Some(ContractText {
            title: in_language(&page.title, language, shop)?.clone(),
            text: in_language(&page.text, language, shop)?.clone(),
        })
    };
    ContractTexts {
        texts: pages.into_iter().flatten().filter_map(text).collect(),
    }
}

pub(super) async fn show(
    State(app): State<Arc<App>>,
    Context(context): Context,
    Path(language): Path<String>,
) -> Answer {
    let profile = app.catalog.shop(&context).await.map_err(|error| {
        tracing::info!(%error, "no catalog sends the texts of the shop");
        unavailable("no catalog answers; try again in a few seconds")
    })?;
    Ok(private(StatusCode::OK, &texts(&profile, &language)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_texts_have_the_language_of_the_message() {
        let page =
            |title: &str| json!({"title": {"en": title, "de": "Seite"}, "text": {"en": title}});
        let profile = |pages: serde_json::Value| -> ShopProfile {
            serde_json::from_value(json!({"pages": pages})).unwrap()
        };
        let titles = |shop: &ShopProfile, language: &str| -> Vec<String> {
            let texts = texts(shop, language).texts.into_iter();
            texts.map(|text| text.title).collect()
        };
        let all = json!({"imprint": page("Imprint"), "returns": page("Returns"), "terms": page("Terms"), "withdrawal": page("Withdrawal")});
        let all = profile(all);
        assert_eq!(titles(&all, "en"), ["Terms", "Withdrawal"]);
        assert_eq!(titles(&all, "de"), ["Seite", "Seite"]);
        assert_eq!(titles(&all, "fr"), ["Terms", "Withdrawal"]);
        let old = profile(json!({"returns": page("Returns")}));
        assert_eq!(titles(&old, "en"), ["Returns"]);
        assert!(titles(&ShopProfile::default(), "en").is_empty());
    }
}
