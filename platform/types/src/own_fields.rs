//! The fields in which an integration keeps its own data about an order or a product.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{FieldError, Problem, ProblemType, messages};

/// In characters.
const MAX_EXTERNAL_ID: usize = 255;

/// Stripe has the same limits, so an integration can copy its pairs.
const MAX_PAIRS: usize = 50;
const MAX_KEY: usize = 40;
const MAX_VALUE: usize = 500;

/// What an integration stores with an object. Shoppers never see it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OwnFields {
    /// The object's id in another system. No two orders, and no two products, have the same one.
    #[serde(default)]
    #[schema(min_length = 1, max_length = 255)]
    pub external_id: Option<String>,
    /// At most 50 pairs. A key has 1 to 40 characters, and a value at most 500. In a patch, `null`
    /// removes a key.
    #[serde(default)]
    pub metadata: BTreeMap<String, String>,
}

impl OwnFields {
    pub fn new(external_id: Option<String>, metadata: BTreeMap<String, String>) -> Self {
        Self {
            external_id,
            metadata,
        }
    }

    pub fn is_empty(&self) -> bool {
        self.external_id.is_none() && self.metadata.is_empty()
    }

    /// The id, and the metadata as JSON, for an export. Absent ones are empty.
    pub fn cells(&self) -> [String; 2] {
        let metadata = if self.metadata.is_empty() {
            String::new()
        } else {
            serde_json::to_string(&self.metadata).unwrap_or_default()
        };
        [self.external_id.clone().unwrap_or_default(), metadata]
    }

    /// Checks an id in a body or in a filter.
    pub fn external_id_error(id: &str) -> Option<FieldError> {
        let reason = || messages::invalid_line(MAX_EXTERNAL_ID);
        (!is_line(id, MAX_EXTERNAL_ID)).then(|| FieldError::new("external_id", reason()))
    }

    /// Names each wrong field. Texts are never cleaned, because another system compares them.
    pub fn errors(&self) -> Vec<FieldError> {
        let id = self.external_id.as_deref();
        let mut errors = Vec::from_iter(id.and_then(Self::external_id_error));
        if self.metadata.len() > MAX_PAIRS {
            errors.push(FieldError::new("metadata", messages::too_many(MAX_PAIRS)));
            return errors;
        }
        for (key, value) in &self.metadata {
            let reason = if !is_line(key, MAX_KEY) {
                messages::invalid_metadata_key(MAX_KEY)
            } else if value.chars().count() > MAX_VALUE {
                messages::too_long(MAX_VALUE)
            } else if value.contains('\0') {
                // PostgreSQL cannot store it.
                messages::invalid_value()
            } else {
                continue;
            };
            errors.push(FieldError::new(format!("metadata.{key}"), reason));
        }
        errors
    }

    /// The refusal if another object of the same kind has the `external_id`.
    pub fn taken() -> Problem {
        Problem::new(ProblemType::AlreadyTaken)
            .detail(messages::external_id_taken())
            .invalid_param("external_id", messages::external_id_taken())
    }
}

fn is_line(text: &str, max: usize) -> bool {
    (1..=max).contains(&text.chars().count()) && !text.contains(char::is_control)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wrong(id: &str, pairs: impl IntoIterator<Item = (String, String)>) -> Vec<String> {
        let fields = OwnFields::new(Some(id.to_owned()), pairs.into_iter().collect());
        let errors = fields.errors().into_iter();
        errors.map(|error| error.name).collect()
    }

    #[test]
    fn limits_count_characters() {
        let text = |length| "\u{6771}".repeat(length);
        let pairs = |count| (0..count).map(|nth: usize| (nth.to_string(), String::new()));
        assert!(wrong(&text(255), [(text(40), text(500))]).is_empty());
        assert!(wrong("1", pairs(50)).is_empty());
        assert_eq!(wrong(&text(256), pairs(51)), ["external_id", "metadata"]);
        assert_eq!(wrong("1", [(text(41), text(1))]).len(), 1);
        assert_eq!(wrong("1", [("a".to_owned(), text(501))]), ["metadata.a"]);
        assert_eq!(
            wrong("", [("a".to_owned(), "\0".to_owned())]),
            ["external_id", "metadata.a"]
        );
    }
}
