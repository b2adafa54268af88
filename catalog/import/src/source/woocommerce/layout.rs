//! A complete export of WooCommerce has its columns in the same order in every language.

use std::collections::HashMap;

use tables::StringRecord;
use texts::clean;

use crate::header::plain;

const BARCODE: &str = "gtin upc ean or isbn";
const LOW_STOCK: &str = "low stock amount";

/// The columns before the weight. The shop does not use those without a name.
const FIRST: [&str; 19] = [
    "id",
    "type",
    "sku",
    BARCODE,
    "name",
    "published",
    "",
    "visibility in catalog",
    "short description",
    "description",
    "date sale price starts",
    "date sale price ends",
    "tax status",
    "tax class",
    "in stock",
    "stock",
    LOW_STOCK,
    "backorders allowed",
    "",
];

/// The columns that each generation lacks.
const GENERATIONS: [&[&str]; 3] = [&[], &[BARCODE], &[BARCODE, LOW_STOCK]];

/// The columns after the weight and the three sizes.
const LAST: [&str; 11] = [
    "",
    "",
    "sale price",
    "regular price",
    "categories",
    "tags",
    "",
    "images",
    "",
    "",
    "parent",
];

/// Length, width and height.
const SIZES: usize = 3;

/// Name, values, and whether it is visible and global.
const ATTRIBUTE_COLUMNS: usize = 4;

const WEIGHTS: [(&str, &str); 8] = [
    ("kg", "kg"),
    ("g", "g"),
    ("lbs", "lbs"),
    ("oz", "oz"),
    ("кг", "kg"),
    ("г", "g"),
    ("公斤", "kg"),
    ("千克", "kg"),
];

/// The last word of a name, such as `cm` in `Length (cm)`.
fn unit(name: &str) -> Option<&str> {
    let (_, unit) = name.rsplit_once(' ')?;
    number(name).is_none().then_some(unit)
}

fn number(name: &str) -> Option<u32> {
    name.split(' ').find_map(|word| word.parse().ok())
}

/// The unit of the weight, if the names begin with a weight and three sizes.
fn weight_unit(names: &[String]) -> Option<&'static str> {
    let [weight, length, width, height, ..] = names else {
        return None;
    };
    let size = unit(length)?;
    let has_sizes = unit(width) == Some(size) && unit(height) == Some(size);
    let weight = unit(weight).filter(|weight| has_sizes && *weight != size)?;
    let known = WEIGHTS.iter().find(|(written, _)| *written == weight);
    known.map(|(_, english)| *english)
}

/// English names for the columns behind the fixed ones. Downloads have numbers, too.
fn attributes(names: &[String]) -> Vec<String> {
    let mut english = Vec::new();
    for columns in names.chunk_by(|one, next| number(one) == number(next)) {
        let download = columns.iter().take(3).position(|name| name.contains("url"));
        let start = download.map_or(0, |last| last + 1);
        let mut named = vec![String::new(); columns.len()];
        if let Some(nth) = number(&columns[0])
            && columns.len() >= start + ATTRIBUTE_COLUMNS
            && !columns[0].starts_with("meta")
        {
            named[start] = format!("attribute {nth} name");
            named[start + 1] = format!("attribute {nth} value s");
        }
        english.append(&mut named);
    }
    english
}

/// The English name of each column, in the order of the file.
fn in_english(names: &[String], lacks: &[&str]) -> Option<Vec<String>> {
    let first = FIRST.into_iter().filter(|name| !lacks.contains(name));
    let mut english: Vec<String> = first.map(str::to_owned).collect();
    let unit = weight_unit(names.get(english.len()..)?)?;
    english.push(format!("weight {unit}"));
    english.extend([""; SIZES].into_iter().chain(LAST).map(str::to_owned));
    let mut rest = attributes(names.get(english.len()..)?);
    english.append(&mut rest);
    Some(english)
}

/// English names by those in the file, if the header is that of a complete export. `known`: the
/// English name for a plain one. Those must stand in their places.
pub(crate) fn names(
    header: &StringRecord,
    known: impl Fn(&str) -> Option<String>,
) -> Option<HashMap<String, String>> {
    let names: Vec<String> = header.iter().map(plain).collect();
    let mut generations = GENERATIONS.iter();
    let english = generations.find_map(|lacks| in_english(&names, lacks))?;
    let is_in_place = |(name, english): (&String, &String)| {
        english.is_empty() || known(name).is_none_or(|known| known == *english)
    };
    let fits = names.iter().zip(&english).all(is_in_place);
    let used = header.iter().map(clean::line).zip(english);
    fits.then(|| used.filter(|(_, english)| !english.is_empty()).collect())
}
