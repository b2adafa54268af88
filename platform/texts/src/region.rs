//! States, provinces and prefectures by their ISO 3166-2 code, in the spellings that people use.

use std::{
    collections::{BTreeMap, HashMap},
    sync::{LazyLock, OnceLock},
};

use icu_normalizer::DecomposingNormalizerBorrowed;
use storefront_types::{Message, messages};

use crate::{clean, code};

/// Names from Unicode's CLDR, version 41. `examples/write-regions.rs` writes them, and has the
/// format: country, code, and names after their languages.
const NAMES: &str = include_str!("../data/regions.tsv");

/// A shorter part of a name is no clear sign of it.
const MIN_PART: usize = 3;

/// More than these would be no help.
const MOST_SUGGESTIONS: usize = 5;

/// From this likeness on, a name is worth a question. 1 means equal.
const LEAST_LIKENESS: f64 = 0.7;

/// Codes that ISO 3166-2 has replaced, or had before CLDR's version: country, code, and the code in
/// the names' file. Shops have stored both. Some are former names or usual abbreviations.
const OTHER_CODES: [(&str, &str, &str); 38] = [
    ("CA", "NF", "NL"),
    ("CA", "NFLD", "NL"),
    ("CA", "NWT", "NT"),
    ("CA", "PEI", "PE"),
    ("CA", "PQ", "QC"),
    ("CN", "71", "TW"),
    ("CN", "91", "HK"),
    ("CN", "92", "MO"),
    ("DE", "NDS", "NI"),
    ("DE", "NRW", "NW"),
    ("DE", "RLP", "RP"),
    ("IN", "CG", "CT"),
    ("IN", "DD", "DH"),
    ("IN", "DN", "DH"),
    ("IN", "OD", "OR"),
    ("IN", "ORISSA", "OR"),
    ("IN", "TS", "TG"),
    ("IN", "UK", "UT"),
    ("IN", "UTTARANCHAL", "UT"),
    ("IT", "23", "AO"),
    // Four provinces of Sardinia ended in 2016.
    ("IT", "CI", "SU"),
    ("IT", "OG", "NU"),
    ("IT", "OT", "SS"),
    ("IT", "SD", "SU"),
    ("IT", "VS", "SU"),
    ("MX", "CDMX", "CMX"),
    ("MX", "DF", "CMX"),
    ("MX", "DIF", "CMX"),
    ("TR", "ICEL", "33"),
    ("US", "FLA", "FL"),
    ("US", "MISS", "MS"),
    ("US", "NCAROLINA", "NC"),
    ("US", "NDAK", "ND"),
    ("US", "NMEX", "NM"),
    ("US", "SCAROLINA", "SC"),
    ("US", "SDAK", "SD"),
    ("US", "WASH", "WA"),
    ("US", "WVA", "WV"),
];

/// Words that say what a region is, and not which one.
const KINDS: &str = "STATE PROVINCE PREFECTURE EMIRATE REGION OF ESTADO PROVINCIA DE DI DO \
    PRAFEKTUR PROVINZ KANTON CANTON FREISTAAT KEN FU TO";

/// Countries whose carriers need the state, province or prefecture.
const NEEDED_IN: &str = "AE AU BR CA CN ES IN IT JP MX MY US";

/// Countries where people write the code on a parcel, and not the name.
const WRITTEN_AS_CODE_IN: &str = "AU BR CA IT US";

struct Region {
    code: &'static str,
    /// The languages of each name, and the name.
    names: Vec<(&'static str, &'static str)>,
    /// The names in the form in which they are compared.
    keys: Vec<String>,
    /// The same without the words for their kind.
    bare_keys: Vec<String>,
    other_codes: Vec<&'static str>,
}

/// A text that is not clearly one region of its country.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.message())]
pub struct UnknownRegion {
    pub text: String,
    pub country: String,
    /// Names of regions that are like it.
    pub like: Vec<&'static str>,
}

impl UnknownRegion {
    pub fn message(&self) -> Message {
        let message = messages::unknown_region(&self.text, &self.country);
        crate::lookup::suggest(message, &self.like)
    }
}

/// A line of the names' file.
struct Line {
    country: &'static str,
    code: &'static str,
    names: Vec<(&'static str, &'static str)>,
}

impl Line {
    fn parse(line: &'static str) -> Option<Self> {
        let mut parts = line.split('\t');
        Some(Self {
            country: parts.next()?,
            code: parts.next()?,
            names: parts.filter_map(|name| name.split_once(':')).collect(),
        })
    }

    fn current_code(&self) -> &'static str {
        let mut others = OTHER_CODES.iter();
        let replaced =
            others.find(|(country, other, _)| *country == self.country && *other == self.code);
        replaced.map_or(self.code, |(.., current)| *current)
    }
}

/// Most processes see few countries, so each one is indexed at its first use.
#[derive(Default)]
struct LazyRegions {
    lines: Vec<&'static str>,
    regions: OnceLock<Vec<Region>>,
}

static REGIONS: LazyLock<HashMap<&'static str, LazyRegions>> = LazyLock::new(|| {
    let mut countries: HashMap<&str, LazyRegions> = HashMap::new();
    for line in NAMES.lines() {
        if let Some((country, _)) = line.split_once('\t') {
            countries.entry(country).or_default().lines.push(line);
        }
    }
    countries
});

fn index(lines: &[&'static str]) -> Vec<Region> {
    let mut regions: BTreeMap<&str, Region> = BTreeMap::new();
    let mut lines: Vec<Line> = lines.iter().copied().filter_map(Line::parse).collect();
    // People also use the names of regions that ended, but lists show the current ones.
    lines.sort_by_key(|line| line.current_code() != line.code);
    for line in lines {
        let code = line.current_code();
        let Line { country, names, .. } = line;
        let others = OTHER_CODES.iter().filter(|(of, ..)| *of == country);
        let region = regions.entry(code).or_insert_with(|| Region {
            code,
            names: Vec::new(),
            keys: Vec::new(),
            bare_keys: Vec::new(),
            other_codes: others
                .filter(|(.., current)| *current == code)
                .map(|(_, other, _)| *other)
                .collect(),
        });
        let mut keys: Vec<String> = names.iter().map(|(_, name)| key(name)).collect();
        keys.extend(names.iter().filter_map(|(_, name)| spelled_out(name)));
        region
            .bare_keys
            .extend(keys.iter().map(|key| without_kind(key)));
        region.keys.extend(keys);
        if region.names.is_empty() || line.code == code {
            region.names.extend(names);
        }
    }
    regions.into_values().collect()
}

/// The key of `Thueringen` for `Thüringen`. `None` for a name without umlauts.
fn spelled_out(name: &str) -> Option<String> {
    let long = || {
        name.replace('ä', "ae")
            .replace('ö', "oe")
            .replace('ü', "ue")
    };
    name.contains(['ä', 'ö', 'ü']).then(|| key(&long()))
}

/// Words without accents, dots and dashes, separated by one space.
fn key(text: &str) -> String {
    let folded = code::fold(text).replace('&', " AND ");
    let letters = DecomposingNormalizerBorrowed::new_nfd().normalize(&folded);
    let is_accent = |c: char| matches!(c, '\u{300}'..='\u{36f}');
    let plain: String = letters
        .chars()
        .filter(|c| !is_accent(*c) && !matches!(c, '.' | '\'' | '\u{2019}'))
        .map(|c| {
            if matches!(c, '-' | ',' | '/' | '(' | ')') {
                ' '
            } else {
                c
            }
        })
        .collect();
    plain.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// A name without the words for its kind: `Tokyo` for `Tokyo-to`.
fn without_kind(key: &str) -> String {
    let is_kind = |word: &&str| KINDS.split_whitespace().any(|kind| kind == *word);
    key.split(' ')
        .filter(|word| !is_kind(word))
        .collect::<Vec<_>>()
        .join(" ")
}

fn is_among(countries: &str, country: &str) -> bool {
    countries.split(' ').any(|known| known == country)
}

/// Returns whether addresses of a country need the region.
pub fn is_needed(country: &str) -> bool {
    is_among(NEEDED_IN, country)
}

fn of(country: &str) -> Option<&'static [Region]> {
    let LazyRegions { lines, regions } = REGIONS.get(country)?;
    Some(regions.get_or_init(|| index(lines)))
}

/// The codes and names of a country's regions, in the order of the names. Empty for countries whose
/// addresses need none.
pub fn list(country: &str, language: &str) -> Vec<(&'static str, &'static str)> {
    let language = language.split(['-', '_']).next().unwrap_or_default();
    let name = |region: &Region| {
        let in_language = region
            .names
            .iter()
            .find(|(languages, _)| languages.split(',').any(|known| known == language));
        in_language
            .or(region.names.first())
            .map_or("", |(_, name)| *name)
    };
    let mut regions: Vec<_> = of(country)
        .unwrap_or_default()
        .iter()
        .map(|region| (region.code, name(region)))
        .collect();
    regions.sort_by_cached_key(|(_, name)| key(name));
    regions
}

/// Returns the region that a text clearly names. Otherwise, returns those of which it is a part.
fn find<'a>(
    regions: &'a [Region],
    country: &str,
    wanted: &str,
) -> Result<&'a Region, Vec<&'a Region>> {
    let short = wanted.replace(' ', "");
    let bare = short.strip_prefix(country).unwrap_or(&short);
    let is_code = |region: &&Region| {
        let is_one = |code: &str| code == short || code == bare;
        is_one(region.code) || region.other_codes.iter().any(|code| is_one(code))
    };
    // Some languages call Washington, D.C. like the state of Washington.
    let is_english = |region: &&Region| region.keys.first().is_some_and(|key| key == wanted);
    let mut all = regions.iter();
    if let Some(region) = all.clone().find(is_code).or_else(|| all.find(is_english)) {
        return Ok(region);
    }
    let matching = |test: &dyn Fn(&String) -> bool| -> Vec<&Region> {
        regions
            .iter()
            .filter(|region| region.keys.iter().any(test))
            .collect()
    };
    if let [region] = matching(&|key| key == wanted)[..] {
        return Ok(region);
    }
    let named = without_kind(wanted);
    let has_name = |region: &&Region| !named.is_empty() && region.bare_keys.contains(&named);
    let mut same = regions.iter().filter(has_name);
    if let (Some(region), None) = (same.next(), same.next()) {
        return Ok(region);
    }
    // `California (CA)`, `CA - California` and `California, USA`.
    let has_both = |region: &&Region| {
        let is_added = |word: &str| word == region.code || word == country || word == "USA";
        let first = wanted.split_once(' ').filter(|(word, _)| is_added(word));
        let last = wanted.rsplit_once(' ').filter(|(_, word)| is_added(word));
        let rests = [first.map(|(_, rest)| rest), last.map(|(rest, _)| rest)];
        let is_name = |rest: &str| rest == region.code || region.keys.iter().any(|key| key == rest);
        rests.into_iter().flatten().any(is_name)
    };
    let mut same = regions.iter().filter(has_both);
    if let (Some(region), None) = (same.next(), same.next()) {
        return Ok(region);
    }
    // `Torino` is a word of `provincia di Torino`, and `Calif` begins `California`.
    let is_part = |key: &String| {
        let ends = |rest: &str| rest.is_empty() || rest.starts_with(' ');
        let mut places = key.match_indices(wanted);
        places.any(|(at, _)| at == 0 || key[..at].ends_with(' ') && ends(&key[at + wanted.len()..]))
    };
    let parts = match wanted.chars().count() >= MIN_PART || !wanted.is_ascii() {
        true => matching(&is_part),
        false => Vec::new(),
    };
    match parts[..] {
        [region] => Ok(region),
        _ => Err(parts),
    }
}

/// Regions with a similar name, the most similar first.
fn like<'a>(regions: &'a [Region], wanted: &str) -> Vec<&'a Region> {
    let likeness = |region: &Region| {
        let of_key = |key: &String| strsim::normalized_damerau_levenshtein(key, wanted);
        region.keys.iter().map(of_key).fold(0.0, f64::max)
    };
    let mut like: Vec<_> = regions
        .iter()
        .map(|region| (likeness(region), region))
        .filter(|(likeness, _)| *likeness >= LEAST_LIKENESS)
        .collect();
    like.sort_by(|(one, _), (other, _)| other.total_cmp(one));
    like.into_iter().map(|(_, region)| region).collect()
}

/// Returns the code for a typed region: `CA` for `California`, `ca`, `US-CA` or `Calif.`. In a
/// country without a list, the text stays as it is.
pub fn code(country: &str, text: &str) -> Result<String, UnknownRegion> {
    let text = clean::line(text);
    let Some(regions) = of(country).filter(|_| !text.is_empty()) else {
        return Ok(text);
    };
    let wanted = key(&text);
    let parts = match find(regions, country, &wanted) {
        Ok(region) => return Ok(region.code.to_owned()),
        Err(parts) => parts,
    };
    let candidates = if parts.is_empty() {
        like(regions, &wanted)
    } else {
        parts
    };
    Err(UnknownRegion {
        text,
        country: country.to_owned(),
        like: candidates
            .iter()
            .take(MOST_SUGGESTIONS)
            .filter_map(|region| Some(region.names.first()?.1))
            .collect(),
    })
}

/// The form in which regions are compared: the code, or the folded text if it is no clear region.
pub fn compared(country: &str, text: &str) -> String {
    let wanted = key(text);
    let known = of(country).and_then(|regions| find(regions, country, &wanted).ok());
    known.map_or(wanted, |region| region.code.to_owned())
}

/// The region as a parcel to the country has it: `CA` for `California`, but `Tokyo` for `13`.
///
/// An unknown region is a question where addresses need one, or if it is like a known one. Elsewhere
/// people also write counties and islands, which stay as they are.
pub fn written(country: &str, text: &str) -> Result<String, UnknownRegion> {
    let code = match code(country, text) {
        Err(unknown) if unknown.like.is_empty() && !is_needed(country) => return Ok(unknown.text),
        found => found?,
    };
    let region = of(country)
        .unwrap_or_default()
        .iter()
        .find(|region| region.code == code);
    let Some(region) = region.filter(|_| !is_among(WRITTEN_AS_CODE_IN, country)) else {
        return Ok(code);
    };
    let text = clean::line(text);
    let typed = key(&text);
    let is_code = typed == code || region.other_codes.contains(&typed.as_str());
    let is_name = !is_code && region.keys.iter().any(|key| key.contains(&typed));
    Ok(match region.names.first() {
        Some((_, name)) if !is_name => (*name).to_owned(),
        _ => text,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_spelling_has_one_code() {
        for (country, typed, expected) in [
            ("US", "CA", "CA"),
            ("US", "ca", "CA"),
            ("US", "CA ", "CA"),
            ("US", "California", "CA"),
            ("US", "US-CA", "CA"),
            ("US", "Calif.", "CA"),
            ("US", "Kalifornien", "CA"),
            ("US", "N.Y.", "NY"),
            ("US", "Washington", "WA"),
            ("US", "Washington, D.C.", "DC"),
            ("US", "Virginia", "VA"),
            ("CA", "Qu\u{e9}bec", "QC"),
            ("CA", "quebec", "QC"),
            ("CA", "Ontario", "ON"),
            ("DE", "Bayern", "BY"),
            ("DE", "Bavaria", "BY"),
            ("IT", "Torino", "TO"),
            ("IT", "TO", "TO"),
            ("ES", "Las Palmas", "GC"),
            ("JP", "\u{6771}\u{4eac}\u{90fd}", "13"),
            ("JP", "Tokyo", "13"),
            ("JP", "JP-13", "13"),
            ("AU", "New South Wales", "NSW"),
            ("BR", "Sao Paulo", "SP"),
            ("JP", "Tokyo-to", "13"),
            ("JP", "Kanagawa-ken", "14"),
            ("JP", "Osaka Prefecture", "27"),
            ("US", "State of New York", "NY"),
            ("CN", "Guangdong Province", "GD"),
            ("IN", "TS", "TG"),
            ("IN", "UK", "UT"),
            ("MX", "CDMX", "CMX"),
            ("MX", "Mexico City", "CMX"),
            ("MX", "Ciudad de M\u{e9}xico", "CMX"),
            ("MX", "Estado de M\u{e9}xico", "MEX"),
            ("IT", "Olbia-Tempio", "SS"),
            ("IT", "OG", "NU"),
            ("IN", "Orissa", "OR"),
            ("TR", "\u{130}\u{e7}el", "33"),
            ("US", "Fla.", "FL"),
            ("US", "W. Va.", "WV"),
            ("US", "California (CA)", "CA"),
            ("US", "NY - New York", "NY"),
            ("US", "Texas, USA", "TX"),
            ("CA", "P.E.I.", "PE"),
            ("CA", "Newfoundland & Labrador", "NL"),
            ("DE", "NRW", "NW"),
            ("DE", "Baden-Wuerttemberg", "BW"),
            (
                "IN",
                "\u{92e}\u{939}\u{93e}\u{930}\u{93e}\u{937}\u{94d}\u{91f}\u{94d}\u{930}",
                "MH",
            ),
            ("AE", "\u{62f}\u{628}\u{64a}", "DU"),
            ("GB", "Kent", "Kent"),
        ] {
            assert_eq!(
                code(country, typed).as_deref(),
                Ok(expected),
                "{country} {typed:?}"
            );
        }
    }

    #[test]
    fn unclear_regions_are_questions() {
        assert_eq!(code("US", "Califronia").unwrap_err().like, ["California"]);
        assert!(code("US", "New").unwrap_err().like.contains(&"New York"));
        assert!(code("US", "Atlantis").unwrap_err().like.is_empty());
    }

    #[test]
    fn lists_are_sorted_and_translated() {
        let states = list("US", "de");
        assert!(states.contains(&("CA", "Kalifornien")));
        assert!(states.is_sorted_by_key(|(_, name)| key(name)));
        assert!(list("GB", "en").is_empty());
        let provinces = list("IT", "en");
        assert_eq!(provinces.len(), 107);
        assert!(provinces.contains(&("SS", "Sassari")));
    }

    #[test]
    fn a_parcel_has_what_its_carriers_read() {
        for (country, typed, expected) in [
            ("US", "california", "CA"),
            ("AU", "Victoria", "VIC"),
            ("IT", "Torino", "TO"),
            ("JP", "13", "Tokyo"),
            ("JP", "Tokyo", "Tokyo"),
            ("JP", "\u{6771}\u{4eac}\u{90fd}", "\u{6771}\u{4eac}\u{90fd}"),
            ("ES", "M", "Madrid Province"),
            ("ES", "Madrid", "Madrid"),
            ("DE", "Helgoland", "Helgoland"),
            ("GB", "Kent", "Kent"),
        ] {
            assert_eq!(
                written(country, typed).as_deref(),
                Ok(expected),
                "{country} {typed:?}"
            );
        }
        assert!(written("US", "Atlantis").is_err());
        assert!(written("DE", "Bayren").is_err());
    }

    #[test]
    fn unknown_regions_are_compared_as_texts() {
        assert_eq!(compared("US", "calif."), "CA");
        assert_eq!(compared("US", "atlantis "), "ATLANTIS");
        assert_eq!(compared("GB", "kent"), compared("GB", "Kent"));
    }
}
