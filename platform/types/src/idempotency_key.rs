//! The `Idempotency-Key` request header (draft-ietf-httpapi-idempotency-key-header).

use std::{fmt, str::FromStr};

use utoipa::ToSchema;

use crate::{Message, messages, text::serde_as_text};

/// Size limit of a key: four times a UUID, which has 36 characters.
const MAX_BYTES: usize = 144;

/// Identifies one checkout, so that the client can repeat its request safely. Has 1 to 144 visible
/// ASCII characters (`!` to `~`) except `/`. The parser removes the quotes of a structured-field
/// string.
#[derive(Clone, Debug, PartialEq, Eq, Hash, ToSchema)]
#[schema(value_type = String, min_length = 1, max_length = 144, pattern = r#"^"*[!#-.0-~][!-.0-~]*$"#)]
pub struct IdempotencyKey(String);

serde_as_text!(IdempotencyKey);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.message())]
pub struct InvalidIdempotencyKey;

impl InvalidIdempotencyKey {
    pub fn message(&self) -> Message {
        messages::invalid_idempotency_key(MAX_BYTES)
    }
}

impl IdempotencyKey {
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for IdempotencyKey {
    type Err = InvalidIdempotencyKey;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let quoted = text
            .strip_prefix('"')
            .and_then(|rest| rest.strip_suffix('"'));
        let key = quoted.unwrap_or(text);
        let visible = key.bytes().all(|b| b.is_ascii_graphic() && b != b'/');
        if key.is_empty() || key.len() > MAX_BYTES || !visible {
            return Err(InvalidIdempotencyKey);
        }
        Ok(Self(key.to_owned()))
    }
}

impl fmt::Display for IdempotencyKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn takes_plain_and_quoted_keys() {
        assert_eq!(
            "abc-1".parse::<IdempotencyKey>().unwrap(),
            "\"abc-1\"".parse().unwrap()
        );
        for bad in ["", "\"\"", "a b", "a/b", "é", &"x".repeat(145)] {
            assert_eq!(
                bad.parse::<IdempotencyKey>(),
                Err(InvalidIdempotencyKey),
                "{bad:?}"
            );
        }
    }
}
