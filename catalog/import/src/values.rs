//! Parses cells: booleans, statuses, amounts, quantities, weights and lists. Pure.

use catalog_api::{ProductState, Supply, messages};
use catalog_products::rules::{MAX_BACKORDER_DAYS, MAX_WEIGHT_G};
use percent_encoding::percent_decode_str;
use storefront_types::{Currency, Message, Money};
pub(crate) use tables::cell::flag;
use texts::{
    clean, code, currency, number,
    number::{NumberError, Separators},
};
use url::Url;

/// Reads `on_order 100`: the kind of goods, and how many of them the shop may sell on backorder.
pub(crate) fn supply(text: &str) -> Result<(Supply, Option<u32>), Message> {
    let (kind, limit) = text.split_once(' ').unwrap_or((text, ""));
    let kind = serde_json::from_value(kind.into());
    let limit = (!limit.is_empty()).then(|| limit.parse()).transpose();
    match (kind, limit) {
        (Ok(kind), Ok(limit)) => Ok((kind, limit)),
        _ => Err(messages::unknown_supply(text)),
    }
}

pub(crate) fn backorder_days(text: &str) -> Result<u32, Message> {
    let days = text.parse().ok();
    days.filter(|days| (1..=MAX_BACKORDER_DAYS).contains(days))
        .ok_or_else(|| messages::out_of_range(MAX_BACKORDER_DAYS))
}

/// Whether the old shop can deliver a variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Availability {
    InStock,
    SoldOut,
    Backorder,
}

/// Reads a status such as `out_of_stock`, `Sold out` or `https://schema.org/BackOrder`.
pub(crate) fn availability(text: &str) -> Option<Availability> {
    let name = text.rsplit('/').next().unwrap_or_default().to_lowercase();
    let letters: String = name.chars().filter(|c| c.is_alphabetic()).collect();
    Some(match letters.as_str() {
        "instock" | "available" | "limitedavailability" | "auflager" | "vorrätig" | "lieferbar" => {
            Availability::InStock
        }
        "outofstock" | "soldout" | "unavailable" | "notavailable" | "ausverkauft"
        | "nichtauflager" | "nichtvorrätig" | "nichtlieferbar" | "épuisé" | "rupturedestock"
        | "agotado" | "esaurito" | "uitverkocht" => Availability::SoldOut,
        "backorder" | "onbackorder" | "preorder" | "availablefororder" => Availability::Backorder,
        _ => return None,
    })
}

/// The same for a column such as "In stock?", which can also have yes or no.
pub(crate) fn in_stock(text: &str) -> Option<Availability> {
    match flag(text) {
        Some(true) => Some(Availability::InStock),
        Some(false) => Some(Availability::SoldOut),
        None => availability(text),
    }
}

/// What a word for the status of a product means here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    Known(ProductState),
    /// Only who knows the link can buy the product. The shop has no such status.
    Unlisted,
}

const ACTIVE: [&str; 17] = [
    "active",
    "published",
    "publish",
    "enabled",
    "visible",
    "aktiv",
    "veröffentlicht",
    "actif",
    "publié",
    "activo",
    "publicado",
    "attivo",
    "pubblicato",
    "ativo",
    "actief",
    "aktywny",
    "активный",
];

const DRAFT: [&str; 17] = [
    "draft",
    "unpublished",
    "hidden",
    "disabled",
    "inactive",
    "entwurf",
    "inaktiv",
    "brouillon",
    "borrador",
    "bozza",
    "rascunho",
    "concept",
    "szkic",
    "черновик",
    "private",
    "pending",
    "scheduled",
];

const ARCHIVED: [&str; 10] = [
    "archived",
    "archiviert",
    "archivé",
    "archivado",
    "archiviato",
    "arquivado",
    "gearchiveerd",
    "zarchiwizowany",
    "discontinued",
    "архивный",
];

pub(crate) fn status(text: &str) -> Option<Status> {
    let text = text.trim_end_matches('.').to_lowercase();
    let text = text.as_str();
    let known = [
        (&ACTIVE[..], ProductState::Published),
        (&DRAFT[..], ProductState::Draft),
        (&ARCHIVED[..], ProductState::Archived),
    ];
    if let Some((_, state)) = known.iter().find(|(words, _)| words.contains(&text)) {
        return Some(Status::Known(*state));
    }
    if text == "unlisted" {
        return Some(Status::Unlisted);
    }
    let is_active = flag(text)?;
    Some(Status::Known(match is_active {
        true => ProductState::Published,
        false => ProductState::Draft,
    }))
}

/// Reads a handle, which can also be the whole address of the product in another shop.
pub(crate) fn handle(text: &str) -> String {
    let Some(address) = Url::parse(text).ok().filter(Url::has_host) else {
        return text.to_owned();
    };
    let name = address.path().rsplit('/').find(|name| !name.is_empty());
    let name = percent_decode_str(name.unwrap_or_default()).decode_utf8_lossy();
    name.trim_end_matches(".html").to_owned()
}

/// Reads a SKU.
pub(crate) fn sku(text: &str) -> Result<String, Message> {
    code::of_cell(text).map_err(|error| error.message())
}

/// Shortest number on a product: EAN-8.
const MIN_BARCODE: usize = 8;

/// Reads a barcode, which spreadsheets and programs take for a number: `4,006,381,333,931` or
/// `4006381333931.0`.
pub(crate) fn barcode(text: &str) -> Result<String, Message> {
    let text = sku(text)?;
    let whole = text.strip_suffix(".0").unwrap_or(&text);
    let digits: String = whole.chars().filter(char::is_ascii_digit).collect();
    let has_thousands = digits.len() < whole.len() && digits.len() >= MIN_BARCODE;
    let is_number = number::whole(whole, Separators::UNKNOWN).is_ok();
    let is_plain = digits.len() == whole.len() && !digits.is_empty();
    Ok(match is_plain || has_thousands && is_number {
        true => digits,
        false => text,
    })
}

/// Reads the cell for the currency, such as `eur` or `€`.
pub(crate) fn currency(unit: &str, usual: Currency) -> Result<Currency, Message> {
    if currency::can_mean(unit, usual) {
        return Ok(usual);
    }
    let named = currency::named(unit);
    named.ok_or_else(|| messages::ambiguous_currency(unit, usual))
}

/// The currency in the name of a column such as `Price (EUR)` or `Preis in €`.
pub(crate) fn currency_of_column(name: &str, usual: Currency) -> Option<Currency> {
    let mut words = name.split([' ', '(', ')', '[', ']', '/', '_', ',']);
    let last = words.rfind(|word| !word.is_empty())?;
    // `Price per pound` and `Price / ft` name no money.
    let is_word = last.bytes().all(|byte| byte.is_ascii_alphabetic());
    let is_money = !is_word || last.len() == 3 || last.eq_ignore_ascii_case("euro");
    is_money.then(|| currency(last, usual).ok())?
}

/// Reads a price such as `19.95`, `1.250,00 €` or `250.00 USD`. `currency`: if it names none.
pub(crate) fn amount(
    text: &str,
    currency: Currency,
    separators: Separators,
) -> Result<Money, Message> {
    let currency = number::currency_of(text, currency);
    let amount = number::amount(text, currency, separators).map_err(|error| match error {
        NumberError::OtherCurrency(text, currency) => {
            messages::ambiguous_currency_sign(text, currency)
        }
        _ => error.message(),
    })?;
    match amount.amount() < 0 {
        true => Err(messages::negative_amount(text)),
        false => Ok(amount),
    }
}

/// Words for single units. A pack or a box may have several.
const PIECES: &str = "pc pcs piece pieces unit units ea stk st stück stuks pièces uds pz szt шт";

/// An export has a negative number if the other shop sold more than it had. Then there is no stock.
pub(crate) fn units(text: &str, separators: Separators) -> Result<Option<u32>, Message> {
    if text.eq_ignore_ascii_case("not stocked") {
        return Ok(None);
    }
    if text.starts_with(char::is_alphabetic) && availability(text) == Some(Availability::SoldOut) {
        return Ok(Some(0));
    }
    let number = text.trim_end_matches(|c: char| c.is_alphabetic() || matches!(c, '.' | ' '));
    let word = text[number.len()..].trim_matches(['.', ' ']).to_lowercase();
    let has_word = PIECES.split(' ').any(|known| known == word);
    let units = number::whole(if has_word { number } else { text }, separators);
    let units = units.map_err(|error| error.message())?;
    u32::try_from(units.max(0))
        .map(Some)
        .map_err(|_| messages::stock_too_large(text))
}

/// Units of weight in grams.
const WEIGHTS: [(&str, f64); 15] = [
    ("kilograms", 1_000.0),
    ("grams", 1.0),
    ("gramm", 1.0),
    ("pounds", 453.592_37),
    ("ounces", 28.349_523_125),
    ("kg", 1_000.0),
    ("mg", 0.001),
    ("g", 1.0),
    ("gr", 1.0),
    ("lbs", 453.592_37),
    ("lb", 453.592_37),
    ("oz", 28.349_523_125),
    ("t", 1_000_000.0),
    ("кг", 1_000.0),
    ("г", 1.0),
];

/// Reads a weight such as `450`, `0.45 kg` or `16 oz`. A whole number without a unit is in grams.
pub(crate) fn grams(text: &str, separators: Separators) -> Result<u32, Message> {
    let wrong = || messages::invalid_weight(text, MAX_WEIGHT_G);
    let amount = text.trim_end_matches(|c: char| c.is_alphabetic() || c == '.' || c == ' ');
    let unit = text[amount.len()..].trim().trim_matches('.').to_lowercase();
    let factor = match unit.as_str() {
        "" => 1.0,
        unit => {
            let known = WEIGHTS.iter().find(|(name, _)| *name == unit);
            known.ok_or_else(wrong)?.1
        }
    };
    let amount = number::decimal(amount, "", separators).map_err(|error| error.message())?;
    if unit.is_empty() && amount.contains('.') {
        return Err(messages::weight_unit_required(text));
    }
    let grams = amount
        .parse::<f64>()
        .ok()
        .map(|amount| (amount * factor).round());
    let grams = grams
        .filter(|grams| (0.0..=f64::from(MAX_WEIGHT_G)).contains(grams))
        .ok_or_else(wrong)?;
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "it is between 0 and the limit"
    )]
    let grams = grams as u32;
    Ok(grams)
}

/// Reads a list such as `men, "oak, oiled"` or `men, oak\, oiled`.
pub(crate) fn list(text: &str) -> Vec<String> {
    let mut items = Vec::new();
    let mut item = String::new();
    let mut is_quoted = false;
    let mut characters = text.chars().peekable();
    while let Some(c) = characters.next() {
        match c {
            '\\' if characters.peek() == Some(&',') => item.extend(characters.next()),
            '"' if is_quoted && characters.peek() == Some(&'"') => item.extend(characters.next()),
            '"' if is_quoted => is_quoted = false,
            '"' if item.trim().is_empty() => is_quoted = true,
            ',' if !is_quoted => items.push(std::mem::take(&mut item)),
            c => item.push(c),
        }
    }
    items.push(item);
    let items = items.iter().map(|item| item.trim().to_owned());
    items.filter(|item| !item.is_empty()).collect()
}

/// Writes a list that [`list`] reads.
pub fn written(items: &[String]) -> String {
    let item = |item: &String| {
        let needs_quotes = item.contains(',') || item.starts_with('"') || item.contains('\\');
        match needs_quotes {
            true => format!("\"{}\"", item.replace('"', "\"\"")),
            false => item.clone(),
        }
    };
    items.iter().map(item).collect::<Vec<_>>().join(", ")
}

/// The text of a name that another shop wrote as HTML, such as `Mug &amp; Saucer`.
pub(crate) fn plain(name: &str) -> String {
    let has_signs = name.contains('&') && name.contains(';');
    let has_tags = name.contains("</") || name.contains("<br");
    if !has_signs && !has_tags {
        return name.to_owned();
    }
    let Ok(text) = catalog_products::html::strip_tags(&name.replace("<br", " <br")) else {
        // The length limit of the field refuses it.
        return name.to_owned();
    };
    // Only these are left of all names of signs.
    let signs = [
        ("&lt;", "<"),
        ("&gt;", ">"),
        ("&nbsp;", " "),
        ("&amp;", "&"),
    ];
    let text = signs
        .iter()
        .fold(text, |text, (name, sign)| text.replace(name, sign));
    clean::line(&text)
}

/// Makes paragraphs of a plain text.
pub(crate) fn html(text: &str) -> String {
    if text.contains("</") || text.contains("<br") {
        return text.to_owned();
    }
    paragraphs(&text.replace('<', "&lt;"))
}

fn paragraphs(text: &str) -> String {
    let paragraphs = text.split("\n\n").map(str::trim);
    let paragraph = |text: &str| format!("<p>{}</p>", text.replace('\n', "<br>"));
    paragraphs
        .filter(|text| !text.is_empty())
        .map(paragraph)
        .collect()
}

/// Tags that give a text its lines.
const BLOCKS: [&str; 7] = ["<p", "<br", "<div", "<ul", "<ol", "<table", "<h"];

/// Makes paragraphs of the lines of a text that can also have tags such as `<b>`.
pub(crate) fn with_lines(text: &str) -> String {
    if !text.contains('\n') || BLOCKS.iter().any(|tag| text.contains(tag)) {
        return text.to_owned();
    }
    paragraphs(text)
}

/// Reads one or several URLs of images. A URL itself can have commas and spaces.
pub(crate) fn addresses(text: &str) -> Vec<&str> {
    let is_between = |c: char| matches!(c, ',' | ';' | '|' | ' ');
    let starts = text.match_indices("http").map(|(at, _)| at).filter(|at| {
        let (before, rest) = text.split_at(*at);
        before.ends_with(is_between)
            && (rest.starts_with("http://") || rest.starts_with("https://"))
    });
    let mut addresses = Vec::new();
    let mut start = 0;
    for end in starts.chain([text.len()]) {
        addresses.push(text[start..end].trim_matches(is_between));
        start = end;
    }
    addresses.retain(|address| !address.is_empty());
    addresses
}

/// `Frame colour` for `frame_colour`.
pub(crate) fn title_case(code: &str) -> String {
    let words = code.replace('_', " ");
    let mut letters = words.chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(letters).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_survive_spreadsheets_or_ask_for_their_digits() {
        for (text, code) in [
            ("4006381333931", "4006381333931"),
            ("4,006,381,333,931", "4006381333931"),
            ("4.006.381.333.931", "4006381333931"),
            ("4 006 381 333 931", "4006381333931"),
            ("4006381333931.0", "4006381333931"),
            ("4.006381333931E+12", "4006381333931"),
            ("978-3-16-148410-0", "978-3-16-148410-0"),
            ("0012345678905", "0012345678905"),
            ("12.50", "12.50"),
            ("A-1.0", "A-1.0"),
        ] {
            assert_eq!(barcode(text).as_deref(), Ok(code), "{text}");
        }
        for text in ["4.00638E+12", "4,00638E+12", "4E+12"] {
            assert!(
                barcode(text).unwrap_err().text.contains("lost digits"),
                "{text}"
            );
        }
    }

    #[test]
    fn weights_are_read_as_programs_write_them() {
        let english = Separators::OF_PROGRAMS;
        for (text, weight) in [
            ("3.5E-01 kg", 350),
            ("9E-01 kg", 900),
            ("2.5E+02", 250),
            ("0.35 kg", 350),
            ("1 lb", 454),
        ] {
            assert_eq!(grams(text, english), Ok(weight), "{text}");
        }
        assert!(grams("-5", english).is_err());
    }

    #[test]
    fn names_of_other_shops_can_be_html() {
        for (name, text) in [
            ("Mug &amp; Saucer", "Mug & Saucer"),
            ("Men&#039;s Shirt", "Men's Shirt"),
            ("Home &amp; Garden > Lamps", "Home & Garden > Lamps"),
            ("Linen<br>Shirt", "Linen Shirt"),
            ("<b>Linen</b> Shirt", "Linen Shirt"),
            ("R&D; AT&T", "R&D; AT&T"),
            ("Size < 10", "Size < 10"),
        ] {
            assert_eq!(plain(name), text);
        }
    }
}
