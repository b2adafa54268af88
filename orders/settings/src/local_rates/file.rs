//! Reads a state's rate table, as Avalara publishes it or as a spreadsheet has saved it. One wrong row
//! refuses the file, because its ZIP code would silently get the state's rate.

use std::{collections::BTreeMap, io::Cursor};

use orders_api::messages;
use orders_pricing::{LocalRate, LocalTable};
use storefront_types::Message;
use tables::{Limits, StringRecord, Table, cell};
use texts::{clean, region};

/// Texas has the most ZIP codes, fewer than 3,000.
const MAX_ROWS: usize = 10_000;

/// A small workbook can unpack to far more, and this process sells.
const LIMITS: Limits = Limits {
    row_bytes: 256 * 1024,
    workbook_bytes: 16 * 1024 * 1024,
};

/// Characters of a jurisdiction's name. Each order keeps it.
const MAX_NAME: usize = 100;

/// No combined rate comes near 25%, and none is below 0.25%. So a number tells whether it is a
/// fraction or a percentage.
const MAX_FRACTION: f64 = 0.25;

/// Where ZIP codes begin with a zero, which a spreadsheet drops.
const LEADING_ZEROS: [&str; 11] = [
    "AE", "CT", "MA", "ME", "NH", "NJ", "NY", "PR", "RI", "VI", "VT",
];

/// Names of columns, without case and signs, in order of preference.
const STATE: [&str; 2] = ["state", "statecode"];
const ZIP: [&str; 4] = ["zipcode", "zip", "zip5", "postalcode"];
const RATE: [&str; 4] = ["estimatedcombinedrate", "combinedrate", "taxrate", "rate"];
const NAME: [&str; 3] = ["taxregionname", "jurisdiction", "city"];

struct Columns {
    state: usize,
    zip: usize,
    rate: usize,
    name: Option<usize>,
}

impl Columns {
    fn of(header: &StringRecord) -> Option<Self> {
        let plain = |name: &str| {
            let mut name = name.to_ascii_lowercase();
            name.retain(|c| c.is_ascii_alphanumeric());
            name
        };
        let known: Vec<String> = header.iter().map(plain).collect();
        let find = |names: &[&str]| {
            let mut names = names.iter();
            names.find_map(|name| known.iter().position(|known| known == name))
        };
        Some(Self {
            state: find(&STATE)?,
            zip: find(&ZIP)?,
            rate: find(&RATE)?,
            name: find(&NAME),
        })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Scale {
    Fraction,
    Percent,
}

/// Also reads `="02108"` and `'02108`, with which people protect the zeros.
fn zip_code(text: &str, state: &str) -> Option<String> {
    let digits = text.trim_matches(['=', '"', '\'']);
    let digits = digits.strip_suffix(".0").unwrap_or(digits);
    let shortest = if LEADING_ZEROS.contains(&state) { 3 } else { 5 };
    let is_zip =
        (shortest..=5).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_zip.then(|| format!("{digits:0>5}"))
}

/// Parts per million, and the scale of a number without a percent sign. A workbook stores a rate as a
/// float, such as `8.2500000000000004E-2`.
fn rate(text: &str) -> Option<(u32, Option<Scale>)> {
    let number = text.trim_end_matches('%').trim_end().replace(',', ".");
    let number: f64 = number.parse().ok()?;
    let (fraction, scale) = if text.ends_with('%') || number == 0.0 {
        (number / 100.0, None)
    } else if number < MAX_FRACTION {
        (number, Some(Scale::Fraction))
    } else {
        (number / 100.0, Some(Scale::Percent))
    };
    #[allow(clippy::cast_possible_truncation, reason = "only a small one is used")]
    let ppm = (fraction * 1e6).round() as u32;
    let is_rate = (0.0..MAX_FRACTION).contains(&fraction);
    is_rate.then_some((ppm, scale))
}

/// A part of a cell, for a message.
fn quoted(text: &str) -> String {
    clean::line(text).chars().take(MAX_NAME).collect()
}

/// `state` is a code such as `TX`.
pub(crate) fn read(bytes: &[u8], state: &str) -> Result<LocalTable, Message> {
    let known_names = |header: &StringRecord| Columns::of(header).map_or(0, |_| 3);
    let table = Table::open_within(Cursor::new(bytes), known_names, LIMITS);
    let mut table = table.map_err(|error| error.message())?;
    let columns = Columns::of(table.header()).ok_or_else(messages::not_a_rate_table)?;
    let mut rates: BTreeMap<String, (u64, LocalRate)> = BTreeMap::new();
    let mut first_scale = None;
    let mut rows = 0;
    while let Some(row) = table.next_row().map_err(|error| error.message())? {
        rows += 1;
        if rows > MAX_ROWS {
            return Err(messages::too_many_rate_rows(messages::Grouped(MAX_ROWS)));
        }
        let at = row.number;
        let text = |column: usize| cell::written(row.cells.get(column));
        let named = quoted(text(columns.state));
        if named != state && region::compared("US", &named) != state {
            return Err(messages::rate_of_other_state(at, named, state));
        }
        let zip = zip_code(text(columns.zip), state)
            .ok_or_else(|| messages::invalid_rate_zip(at, quoted(text(columns.zip))))?;
        let (ppm, scale) = rate(text(columns.rate))
            .ok_or_else(|| messages::invalid_local_rate(at, quoted(text(columns.rate))))?;
        if let Some(scale) = scale {
            let (first, expected) = *first_scale.get_or_insert((at, scale));
            if scale != expected {
                return Err(messages::mixed_rate_scales(first, at));
            }
        }
        let name = columns.name.map(text).map(quoted).unwrap_or_default();
        let entry = rates.entry(zip.clone());
        let (first, known) = entry.or_insert((at, LocalRate::new(ppm, name)));
        if known.ppm != ppm {
            return Err(messages::conflicting_local_rates(*first, at, zip));
        }
    }
    if rates.is_empty() {
        return Err(messages::no_local_rates());
    }
    let rates = rates.into_iter();
    Ok(rates.map(|(zip, (_, rate))| (zip, rate)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEADER: &str = "State,ZipCode,TaxRegionName,EstimatedCombinedRate";

    fn rates(file: &str, state: &str) -> Vec<String> {
        let table = read(file.as_bytes(), state).unwrap().into_iter();
        table
            .map(|(zip, rate)| format!("{zip} {} {}", rate.ppm, rate.name))
            .collect()
    }

    #[test]
    fn a_table_is_read_as_people_save_it() {
        let expected = ["00501 86250 SUFFOLK", "10001 88750 NEW YORK CITY"];
        for file in [
            "State,ZipCode,TaxRegionName,StateRate,EstimatedCombinedRate,RiskLevel\r\n\
             NY,00501,SUFFOLK,0.040000,0.086250,1\r\nNY,10001,\"NEW YORK CITY\",0.040000,0.088750,1\r\n",
            "\u{feff}State;Zip Code;Tax Region Name;Estimated Combined Rate\n\
             ny;501;SUFFOLK;8,625%\nNew York;10001;NEW YORK CITY;8,875 %\n",
            "ZIP\tState\tJurisdiction\tRate\n501.0\tNY\tSUFFOLK\t8.625\n\n\
             '10001\tNY\t NEW YORK CITY \t8.875\n10001\tNY\tMANHATTAN\t8.875\n",
            "State,ZipCode,TaxRegionName,EstimatedCombinedRate\n\
             NY,\"=\"\"00501\"\"\",SUFFOLK,8.6249999999999993E-2\nNY,10001,NEW YORK CITY,.08875\n",
        ] {
            assert_eq!(rates(file, "NY"), expected, "{file}");
        }
        let alaska = "State,Zip,Rate\nAK,99501,0\nAK,99801,5\nAK,99901,1\n";
        let expected = ["99501 0 ", "99801 50000 ", "99901 10000 "];
        assert_eq!(rates(alaska, "AK"), expected);
    }

    #[test]
    fn a_wrong_row_refuses_the_file() {
        let refusal = |rows: &str| {
            let file = format!("{HEADER}\nTX,78701,AUSTIN,0.0825\n{rows}\n");
            read(file.as_bytes(), "TX").unwrap_err().text
        };
        for (row, expected) in [
            ("OK,73301,X,0.08", "row 3 has the state \"OK\", not TX"),
            ("TX,787,X,0.08", "row 3 has the ZIP code \"787\""),
            ("TX,78702-1234,X,0.08", "row 3 has the ZIP code"),
            ("TX,78702,X,", "row 3 has the rate \"\""),
            ("TX,78702,X,82.5", "row 3 has the rate \"82.5\""),
            ("TX,78702,X,-0.08", "row 3 has the rate"),
            ("TX,78702,X,NaN%", "row 3 has the rate"),
            ("TX,78702,X,8.25", "rows 2 and 3 mix"),
            ("TX,78701,X,0.08", "rows 2 and 3 have different rates"),
        ] {
            let text = refusal(row);
            assert!(text.starts_with(expected), "{row}: {text}");
        }
        let long = refusal(&"TX,78701,AUSTIN,0.0825\n".repeat(MAX_ROWS));
        assert!(long.contains("10,000"), "{long}");
        for (file, expected) in [
            (HEADER, messages::no_local_rates()),
            ("SKU,Price\nLAMP,5\n", messages::not_a_rate_table()),
        ] {
            assert_eq!(read(file.as_bytes(), "TX").unwrap_err().text, expected.text);
        }
    }
}
