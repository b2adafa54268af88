//! Parses a time in a query string.

use storefront_types::messages;
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

use crate::{ProblemResponse, invalid_field};

/// PostgreSQL and `time` can both compute with these years, in any offset.
const YEARS: std::ops::RangeInclusive<i32> = 1..=9_998;

/// Reads a time in RFC 3339. An unescaped `+` before its offset arrives as a space.
pub fn time_parameter(
    name: &str,
    text: Option<&str>,
) -> Result<Option<OffsetDateTime>, ProblemResponse> {
    let parse = |text: &str| {
        let parsed = OffsetDateTime::parse(text, &Rfc3339)
            .or_else(|_| OffsetDateTime::parse(&text.replace(' ', "+"), &Rfc3339));
        let time = parsed.ok().filter(|time| YEARS.contains(&time.year()));
        time.ok_or_else(|| invalid_field(name, messages::invalid_timestamp()))
    };
    text.map(parse).transpose()
}
