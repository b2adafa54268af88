//! Parses the query string of a page, and derives the placeholders of its API requests.

use std::collections::BTreeMap;

use axum::extract::RawPathParams;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

use super::routes::ORDERS;
use crate::period::Days;

pub(super) struct PageQuery {
    /// Filters, sort order and cursor.
    pub(super) pairs: Vec<(String, String)>,
    /// Names the confirmation of the last form.
    pub(super) done: Option<String>,
    /// Stock counts that the page offers to revert.
    pub(super) undo: Vec<String>,
    pub(super) selects_all: bool,
}

impl PageQuery {
    pub(super) fn parse(page: &str, query: &str) -> Self {
        let pairs = form_urlencoded::parse(query.as_bytes()).into_owned();
        let (undo, query): (Vec<_>, Vec<_>) = pairs.partition(|(name, _)| name == "undo");
        let (done, query): (Vec<_>, Vec<_>) =
            query.into_iter().partition(|(name, _)| name == "done");
        // An empty field of a filter means that it does not filter.
        let mut query: Vec<_> = query
            .into_iter()
            .filter(|(_, value)| !value.is_empty())
            .collect();
        let mut selects_all = false;
        if page == ORDERS {
            selects_all = query
                .iter()
                .any(|(name, value)| name == "select" && value == "all");
            query.retain(|(name, _)| {
                let begins_elsewhere = selects_all && ["cursor", "limit"].contains(&name.as_str());
                name != "select" && !begins_elsewhere
            });
            if !query.iter().any(|(name, _)| name == "sort") {
                query.push(("sort".to_owned(), "-placed_at".to_owned()));
            }
        }
        Self {
            pairs: query,
            done: done.into_iter().next().map(|(_, value)| value),
            undo: undo.into_iter().map(|(_, value)| value).collect(),
            selects_all,
        }
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        let found = self.pairs.iter().rfind(|(known, _)| known == name);
        found.map(|(_, value)| value.as_str())
    }

    pub(super) fn days(&self) -> Option<Days> {
        Days::parse(self.get("from")?, self.get("to")?)
    }

    /// The values for paths such as `orders/{id}` in the route table.
    pub(super) fn placeholders(&self, parameters: &RawPathParams) -> BTreeMap<String, String> {
        let query = &self.pairs;
        let encoded = |text: &str| utf8_percent_encode(text, NON_ALPHANUMERIC).to_string();
        let mut values: BTreeMap<_, _> = parameters
            .iter()
            .map(|(name, value)| (name.to_owned(), encoded(value)))
            .collect();
        // These also stand for themselves, such as `{from}`.
        for (name, value) in query {
            values.entry(name.clone()).or_insert_with(|| encoded(value));
        }
        let now = OffsetDateTime::now_utc();
        // The same day of last week begins earlier east of Greenwich.
        let last_week = now - time::Duration::days(8);
        for (name, time) in [("now", now), ("last_week", last_week)] {
            values.insert(
                name.to_owned(),
                encoded(&time.format(&Rfc3339).unwrap_or_default()),
            );
        }
        let search = query
            .iter()
            .find(|(name, _)| name == "q")
            .map(|(_, text)| encoded(text));
        values.insert("q".to_owned(), search.unwrap_or_default());
        values.insert(
            "query".to_owned(),
            form_urlencoded::Serializer::new(String::new())
                .extend_pairs(query)
                .finish(),
        );
        // For a page whose query also has parameters of another request.
        let cursor = self.get("cursor").map(encoded);
        let paging = cursor.map(|cursor| format!("&cursor={cursor}"));
        values.insert("paging".to_owned(), paging.unwrap_or_default());
        // Programs can choose times instead of days, which have no time before.
        values.insert("compared".to_owned(), String::new());
        if let Some(days) = self.days() {
            values.insert("before_from".to_owned(), days.before_from.to_string());
            values.insert("before_to".to_owned(), days.before_to.to_string());
            values.insert("compared".to_owned(), days.compared());
        }
        values
    }
}
