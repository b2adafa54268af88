//! The language in which a colleague reads the dashboard, and types numbers.

use std::sync::Arc;

use axum::{extract::Request, middleware::Next, response::Response};
use http::{HeaderMap, header};
use texts::Formats;

use crate::cookie;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Language {
    #[default]
    English,
    German,
}

tokio::task_local! {
    /// The language of the request that this task answers. Macros of templates do not see the
    /// values of their page, so it cannot be one of them.
    static CURRENT: Language;
}

impl Language {
    pub(crate) const ALL: [Self; 2] = [Self::English, Self::German];

    /// Outside of a request, it is English.
    pub(crate) fn current() -> Self {
        CURRENT.try_with(|language| *language).unwrap_or_default()
    }

    pub(crate) fn tag(self) -> &'static str {
        match self {
            Self::English => "en",
            Self::German => "de",
        }
    }

    /// Reads `de` or `de-AT`.
    pub(crate) fn parse(tag: &str) -> Option<Self> {
        let first = tag.trim().split('-').next()?;
        let is_meant = |language: &Self| first.eq_ignore_ascii_case(language.tag());
        Self::ALL.into_iter().find(is_meant)
    }

    /// Makes this the current language while `work` runs.
    #[cfg(test)]
    pub(crate) fn scope<T>(self, work: impl FnOnce() -> T) -> T {
        CURRENT.sync_scope(self, work)
    }

    /// The language that a browser likes most, of those that the dashboard has.
    fn of_browser(headers: &HeaderMap) -> Option<Self> {
        let preferences = headers.get(header::ACCEPT_LANGUAGE)?.to_str().ok()?;
        let known = preferences.split(',').filter_map(|preference| {
            let (tag, weight) = preference.split_once(';').unwrap_or((preference, "q=1"));
            let weight: f32 = weight.trim().strip_prefix("q=")?.parse().ok()?;
            (weight > 0.0).then_some((Self::parse(tag)?, weight))
        });
        let best = known.reduce(|best, other| if other.1 > best.1 { other } else { best });
        best.map(|(language, _)| language)
    }
}

/// How the current language writes amounts, numbers, dates and countries.
pub(crate) fn formats() -> Arc<Formats> {
    Formats::of(Language::current().tag())
}

/// Writes a number such as `1204.95` with the sign of the current language.
pub(crate) fn with_decimal_sign(number: &str) -> String {
    number.replace('.', &formats().decimal_sign().to_string())
}

/// Answers a request in the language that the colleague chose, or else in that of the browser.
pub(crate) async fn choose(request: Request, next: Next) -> Response {
    let language = cookie::language(request.headers())
        .and_then(Language::parse)
        .or_else(|| Language::of_browser(request.headers()))
        .unwrap_or_default();
    CURRENT.scope(language, next.run(request)).await
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;

    use super::*;

    #[test]
    fn the_best_known_preference_of_the_browser_counts() {
        for (preferences, expected) in [
            ("de-AT,de;q=0.9,en;q=0.8", Some(Language::German)),
            ("en-GB, de", Some(Language::English)),
            ("fr, en;q=0.5, DE; q=0.7", Some(Language::German)),
            ("de;q=0", None),
            ("den, *", None),
        ] {
            let preference = (
                header::ACCEPT_LANGUAGE,
                HeaderValue::from_static(preferences),
            );
            let headers = HeaderMap::from_iter([preference]);
            assert_eq!(Language::of_browser(&headers), expected, "{preferences}");
        }
    }
}
