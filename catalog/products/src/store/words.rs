//! The column `words` of a product, as PostgreSQL's `set_product_words` computes it. Pure.

use std::fmt::Write;

use crate::record::ProductRecord;

/// PostgreSQL takes these for spaces, wherever they stand.
const SEPARATORS: &[u8] = b" -+./@_<&,'():;!?#%";

/// Below PostgreSQL's limits for the length of a word, and for its number of positions.
const MAX_WORD_BYTES: usize = 100;
const MAX_WORDS: usize = 250;

/// Returns the text form of a `tsvector`, or `None` if only PostgreSQL's parser knows the words.
pub(super) fn words(record: &ProductRecord) -> Option<String> {
    let vendor = record.vendor.as_deref().unwrap_or_default();
    let skus = record.variants.iter().map(|variant| variant.sku.as_str());
    let texts = [&record.title, &record.handle, vendor]
        .into_iter()
        .chain(skus);
    let is_separator = |c: char| u8::try_from(c).is_ok_and(|byte| SEPARATORS.contains(&byte));
    let words = texts.flat_map(|text| text.split(is_separator));
    let mut vector = String::new();
    for (position, word) in (1..).zip(words.filter(|word| !word.is_empty())) {
        if position > MAX_WORDS || !is_plain(word) {
            return None;
        }
        write!(vector, "{word}:{position} ").ok()?;
    }
    vector.make_ascii_lowercase();
    Some(vector)
}

/// PostgreSQL reads `1e5x` as a number and a word.
fn is_plain(word: &str) -> bool {
    let after_digits = word.trim_start_matches(|c: char| c.is_ascii_digit());
    let has_exponent = after_digits.len() < word.len() && after_digits.starts_with(['e', 'E']);
    word.len() <= MAX_WORD_BYTES
        && word.bytes().all(|byte| byte.is_ascii_alphanumeric())
        && !has_exponent
}
