//! The goods in a link that fills a cart: `/buy/LAMP:2,CUP:1`. The protocol calls it a permalink.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use orders_api::{MAX_CART_LINES, MAX_LINE_QUANTITY};
use storefront_types::Sku;

/// A SKU with other characters than letters, digits, `.`, `_` and `-` follows it in base64url.
const ENCODED: char = '~';

/// A program may name a SKU once for each unit.
const MAX_ITEMS: usize = 1_000;

/// Programs such as Google's insert a SKU as it is, and it can have a colon itself.
fn split_quantity(item: &str) -> Option<(&str, &str)> {
    let (name, digits) = item.rsplit_once(':')?;
    let is_number = digits.bytes().all(|byte| byte.is_ascii_digit());
    is_number.then_some((name, digits))
}

fn ends_with_quantity(items: &str) -> bool {
    split_quantity(items).is_some_and(|(_, digits)| !digits.is_empty())
}

fn line(item: &str) -> Option<(Sku, u32)> {
    let (name, digits) = split_quantity(item).unwrap_or((item, "1"));
    let quantity: u32 = digits.parse().ok()?;
    let sku = match name.strip_prefix(ENCODED) {
        Some(encoded) => {
            let bytes = URL_SAFE_NO_PAD.decode(encoded).ok()?;
            Sku::parse(std::str::from_utf8(&bytes).ok()?)
        }
        None => Sku::parse(name),
    };
    (quantity > 0).then_some((sku.ok()?, quantity))
}

/// Each SKU once, with all its units.
pub fn added_up(all: impl IntoIterator<Item = (Sku, u32)>) -> Vec<(Sku, u32)> {
    let mut lines: Vec<(Sku, u32)> = Vec::new();
    for (sku, quantity) in all {
        match lines.iter_mut().find(|(known, _)| *known == sku) {
            Some((_, units)) => *units = units.saturating_add(quantity),
            None => lines.push((sku, quantity)),
        }
    }
    lines
}

/// `None` if the text is damaged, or has more than a cart takes. Units of the same SKU add up.
pub fn read(items: &str) -> Option<Vec<(Sku, u32)>> {
    // Mail programs take the end of a sentence into the link.
    let bare = items
        .strip_suffix('.')
        .filter(|bare| ends_with_quantity(bare));
    let mut items = bare.unwrap_or(items).split(',').map(str::trim);
    let named = items.by_ref().take(MAX_ITEMS).map(line);
    let lines = added_up(named.collect::<Option<Vec<_>>>()?);
    let fits = items.next().is_none()
        && lines.len() <= MAX_CART_LINES
        && lines.iter().all(|(_, units)| *units <= MAX_LINE_QUANTITY);
    fits.then_some(lines)
}

/// Reads the text as one SKU with its quantity, because Google also inserts one that has a comma or
/// begins with `~` as it is. This counts only if the shop sells that SKU.
pub fn read_verbatim(items: &str) -> Option<(Sku, u32)> {
    let (name, digits) = split_quantity(items)?;
    let quantity: u32 = digits.parse().ok()?;
    let fits = (1..=MAX_LINE_QUANTITY).contains(&quantity);
    fits.then_some((Sku::parse(name).ok()?, quantity))
}

/// The text that follows `/buy/`.
pub fn write(lines: &[(Sku, u32)]) -> String {
    let item = |(sku, quantity): &(Sku, u32)| {
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
        if sku.as_str().bytes().all(is_plain) {
            format!("{sku}:{quantity}")
        } else {
            let encoded = URL_SAFE_NO_PAD.encode(sku.as_str());
            format!("{ENCODED}{encoded}:{quantity}")
        }
    };
    lines.iter().map(item).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn reads_what_people_and_programs_write() {
        let plain = |text: &str| read(text).map(|lines| write(&lines));
        assert_eq!(plain("A:2,B,A:1").as_deref(), Some("A:3,B:1"));
        assert_eq!(plain("a:b:2").as_deref(), Some("~YTpi:2"));
        assert_eq!(plain("A:1, B:2.").as_deref(), Some("A:1,B:2"));
        assert_eq!(plain("No.").as_deref(), Some("No.:1"));
        for damaged in [
            "", "A:", "A:0", "A:10001", "A:1,", "~_w:1", "~YR:1", "~Cg:1",
        ] {
            assert_eq!(read(damaged), None, "{damaged}");
        }
    }

    proptest! {
        #[test]
        fn every_sku_survives_a_link(name in "[a-zé東~:,. 0-9]{1,20}", quantity in 1_u32..=10_000) {
            if let Ok(sku) = Sku::parse(&name) {
                let lines = vec![(sku, quantity)];
                prop_assert_eq!(read(&write(&lines)), Some(lines));
            }
        }
    }
}
