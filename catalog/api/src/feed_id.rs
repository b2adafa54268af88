//! The ids in the feed for Google Merchant Center. Google sends them back in links and carts.

use storefront_types::Sku;

/// Google's limit, in characters.
const MAX_ID: usize = 50;

/// A longer id ends with this many digits of its hash. They keep a billion ids apart.
const HASH_DIGITS: usize = 16;

/// Shortens a SKU or a handle that is too long for Google. Different ids stay different.
pub fn feed_id(id: &str) -> String {
    if id.chars().count() <= MAX_ID {
        return id.to_owned();
    }
    let start: String = id.chars().take(MAX_ID - HASH_DIGITS - 1).collect();
    let hash = blake3::hash(id.as_bytes()).to_hex();
    format!("{start}-{}", &hash[..HASH_DIGITS])
}

/// The SKU that an id names: as it is, or else as the feed writes it.
pub fn named_sku<'a>(id: &str, skus: impl IntoIterator<Item = &'a Sku>) -> Option<&'a Sku> {
    let mut shortened = None;
    for sku in skus {
        if sku.as_str() == id {
            return Some(sku);
        }
        if feed_id(sku.as_str()) == id {
            shortened = Some(sku);
        }
    }
    shortened
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_ids_stay_different() {
        let long = "x".repeat(60);
        let one = feed_id(&format!("{long}1"));
        let other = feed_id(&format!("{long}2"));
        assert_eq!(one.chars().count(), MAX_ID);
        assert_ne!(one, other);
        let just_right = "ü".repeat(MAX_ID);
        assert_eq!(feed_id(&just_right), just_right);
    }

    #[test]
    fn a_sku_wins_over_a_shortened_one_with_the_same_letters() {
        let long = Sku::parse(&"ü".repeat(64)).unwrap();
        let short = Sku::parse(&feed_id(long.as_str())).unwrap();
        assert_eq!(named_sku(short.as_str(), [&long]), Some(&long));
        assert_eq!(named_sku(short.as_str(), [&long, &short]), Some(&short));
        assert_eq!(named_sku(long.as_str(), [&short]), None);
    }
}
