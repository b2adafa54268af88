//! How a label names its packages in the column `Order Number`. Pure.
//!
//! `7KQ2M-4XD9R` is a whole order, `7KQ2M-4XD9R-east` its units at the location `east`, and
//! `7KQ2M-4XD9R+9Z3TB-11PQX` are two orders in one package. So a label ships only what it was bought
//! for, and the export has to store nothing.

use orders_api::labels::{LabelOrder, LabelPackage};
use storefront_types::OrderId;
use texts::code;

pub(super) const JOINT: &str = "+";

/// Characters of an order number, without its hyphen.
const NUMBER_LENGTH: usize = 10;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Reference {
    /// A number or an id.
    pub(super) order: String,
    pub(super) location: Option<String>,
}

pub(super) fn written(order: &LabelOrder, package: &LabelPackage) -> String {
    match package
        .location
        .as_ref()
        .filter(|_| order.packages.len() > 1)
    {
        Some(location) => format!("{}-{location}", order.number),
        None => order.number.clone(),
    }
}

fn one(text: &str) -> Option<Reference> {
    let text = text.trim().trim_start_matches('#').trim_start();
    if let Ok(id) = text.to_lowercase().parse::<OrderId>() {
        return Some(Reference {
            order: id.to_string(),
            location: None,
        });
    }
    let digits = text.char_indices().filter(|(_, c)| !matches!(c, '-' | ' '));
    let digits: Vec<(usize, char)> = digits.take(NUMBER_LENGTH).collect();
    let (last, _) = digits.get(NUMBER_LENGTH - 1)?;
    if !digits.iter().all(|(_, c)| c.is_ascii_alphanumeric()) {
        return None;
    }
    let location = match &text[last + 1..] {
        "" => None,
        rest => Some(rest.strip_prefix('-')?.to_owned()),
    };
    Some(Reference {
        order: digits.iter().map(|(_, c)| *c).collect(),
        location,
    })
}

/// `None` if a part of the text is no order number.
pub(super) fn parse(text: &str) -> Option<Vec<Reference>> {
    code::fold(text).split(JOINT).map(one).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_may_be_written_in_many_ways() {
        let whole = Reference {
            order: "7KQ2M4XD9R".to_owned(),
            location: None,
        };
        for text in [
            "7KQ2M-4XD9R",
            " #7kq2m-4xd9r",
            "# 7KQ2M 4XD9R",
            "7KQ2M\u{2013}4XD9R",
        ] {
            assert_eq!(parse(text), Some(vec![whole.clone()]), "{text}");
        }
        let part = Reference {
            location: Some("EU-1".to_owned()),
            ..whole.clone()
        };
        assert_eq!(
            parse("7KQ2M-4XD9R-eu-1 + 7KQ2M4XD9R"),
            Some(vec![part, whole])
        );
        for text in [
            "",
            "1001",
            "7KQ2M-4XD9RR",
            "7KQ2M-4XD9\u{e9}",
            "7KQ2M-4XD9R+",
        ] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
