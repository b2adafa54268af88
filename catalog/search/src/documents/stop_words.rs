//! Words such as `with` and `for`, which only connect others.

use std::{collections::HashMap, sync::LazyLock};

use tantivy::tokenizer::{
    Language, RawTokenizer, StopWordFilter, TokenFilter, TokenStream, Tokenizer,
};

const LANGUAGES: [(&str, Language); 13] = [
    ("da", Language::Danish),
    ("de", Language::German),
    ("en", Language::English),
    ("es", Language::Spanish),
    ("fi", Language::Finnish),
    ("fr", Language::French),
    ("hu", Language::Hungarian),
    ("it", Language::Italian),
    ("nl", Language::Dutch),
    ("no", Language::Norwegian),
    ("pt", Language::Portuguese),
    ("ru", Language::Russian),
    ("sv", Language::Swedish),
];

static FILTERS: LazyLock<HashMap<&'static str, StopWordFilter>> = LazyLock::new(|| {
    let filter = |(code, language)| Some((code, StopWordFilter::new(language)?));
    LANGUAGES.into_iter().filter_map(filter).collect()
});

/// Returns whether a word in lower case says nothing about a product. `language` is a tag such as
/// `de` or `de-CH`.
pub(crate) fn is_stop_word(language: &str, word: &str) -> bool {
    let code = language.split(['-', '_']).next().unwrap_or_default();
    FILTERS.get(code).is_some_and(|filter| {
        let mut others = filter.clone().transform(RawTokenizer::default());
        !others.token_stream(word).advance()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_language_has_its_own_words() {
        assert!(is_stop_word("en", "with"));
        assert!(is_stop_word("de-CH", "für"));
        assert!(!is_stop_word("en", "für"));
        assert!(!is_stop_word("de", "lampe"));
        assert!(!is_stop_word("ja", "の"));
    }
}
