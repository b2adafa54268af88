//! Reads what format 1 (`820097d2`) stored in another form than today. Pure.

/// The slug of a category in format 1, which left out all signs, so `R&D` was `r-d`. Links, discounts
/// and settings have it. It leads to the category as long as no other one has it.
pub fn former_slug(path: &[&str]) -> String {
    let plain = |name: &&str| {
        let words = name.split(|c: char| !c.is_alphanumeric());
        let words = words.filter(|word| !word.is_empty());
        words.map(str::to_lowercase).collect::<Vec<_>>().join("-")
    };
    path.iter().map(plain).collect::<Vec<_>>().join("/")
}

/// Returns whether an import stored `sku` with the apostrophe that spreadsheets put before numbers.
pub fn is_quoted_sku(stored: &str, sku: &str) -> bool {
    stored.strip_prefix('\'') == Some(sku)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_former_slug_has_no_signs() {
        assert_eq!(former_slug(&["Books", "C++"]), "books/c");
    }
}
