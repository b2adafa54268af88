//! Formats postal addresses by the conventions of their country.

use icu_properties::{CodePointMapData, props::Script};

use crate::Formats;

/// The file's header explains the notation.
const LAYOUTS: &str = include_str!("../data/address-layouts.tsv");

const DEFAULT_LAYOUT: &str = "%N|%A|%Z %C|%S";

/// An address to format. Empty fields are omitted with their punctuation; no other field is.
#[derive(Clone, Copy, Debug, Default)]
pub struct PostalAddress<'a> {
    pub name: &'a str,
    pub line1: &'a str,
    pub line2: &'a str,
    pub city: &'a str,
    pub region: &'a str,
    pub postal_code: &'a str,
    /// An ISO 3166-1 code, such as `DE`.
    pub country: &'a str,
}

impl PostalAddress<'_> {
    /// The lines of the address. The last one names the country in the language of `formats`.
    pub fn lines(&self, formats: &Formats) -> Vec<String> {
        let mut lines = self.domestic_lines();
        if !self.country.is_empty() {
            lines.push(formats.country(self.country).to_owned());
        }
        lines
    }

    /// The lines without the country.
    pub fn domestic_lines(&self) -> Vec<String> {
        self.fill(self.layout())
    }

    /// City, region and postcode on one line: `Austin, TX 78701`.
    pub fn locality(&self) -> String {
        let locality = Self {
            name: "",
            line1: "",
            line2: "",
            ..*self
        };
        locality.fill(self.layout()).join(", ")
    }

    fn layout(&self) -> &'static str {
        // Without a city, the address is free text that its author has laid out.
        if self.city.is_empty() {
            return DEFAULT_LAYOUT;
        }
        let is_own = |code: &str| code.eq_ignore_ascii_case(self.country);
        let Some((_, layouts)) = rows().find(|(countries, _)| countries.split(' ').any(is_own))
        else {
            return DEFAULT_LAYOUT;
        };
        match layouts.split_once('\t') {
            Some((latin, _)) if is_latin(self.city) => latin,
            Some((_, local)) => local,
            None => layouts,
        }
    }

    fn fill(&self, layout: &str) -> Vec<String> {
        let street = [self.line1, self.line2].join("\n");
        let mut lines = Vec::new();
        for pattern in layout.split('|') {
            let mut line = String::new();
            let mut pieces = pattern.split('%');
            let mut separator = pieces.next().unwrap_or_default();
            for (field, after) in pieces.filter_map(|piece| piece.split_at_checked(1)) {
                let value = match field {
                    "N" => self.name,
                    "A" => &street,
                    "C" => self.city,
                    "S" => self.region,
                    "Z" => self.postal_code,
                    _ => "",
                };
                if !value.trim().is_empty() {
                    // Local scripts join region and city, but the checkout may store `Tokyo`.
                    if separator.is_empty() && is_latin(&line) {
                        separator = " ";
                    }
                    line.extend([separator, value.trim()]);
                }
                separator = if line.is_empty() { "" } else { after };
            }
            lines.extend(line.lines().map(str::to_owned));
        }
        lines
    }
}

/// Countries and their layouts.
fn rows() -> impl Iterator<Item = (&'static str, &'static str)> {
    LAYOUTS.lines().filter_map(|row| row.split_once('\t'))
}

fn is_latin(text: &str) -> bool {
    let scripts = CodePointMapData::<Script>::new();
    text.chars()
        .any(|letter| scripts.get(letter) == Script::Latin)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses `country|city|region|postcode`.
    fn address(fields: &str) -> PostalAddress<'_> {
        let fields: Vec<&str> = fields.split('|').collect();
        PostalAddress {
            name: "Ada",
            line1: "Street",
            line2: "",
            country: fields[0],
            city: fields[1],
            region: fields[2],
            postal_code: fields[3],
        }
    }

    #[test]
    fn follows_the_conventions_of_the_country() {
        for (fields, expected) in [
            ("US|Austin|TX|78701", "Ada|Street|Austin, TX 78701"),
            ("us|Austin||78701", "Ada|Street|Austin 78701"),
            ("DE|Berlin||10115", "Ada|Street|10115 Berlin"),
            ("GB|London||SW1A 1AA", "Ada|Street|London|SW1A 1AA"),
            ("GB|Dover|Kent|CT16 1JA", "Ada|Street|Dover|Kent|CT16 1JA"),
            ("JP|Chūō|Tokyo|104-0061", "Ada|Street|Chūō, Tokyo|104-0061"),
            (
                "JP|港区|東京都|105-0011",
                "〒105-0011|東京都港区|Street|Ada",
            ),
            ("JP|港区|Tokyo|", "Tokyo 港区|Street|Ada"),
            ("JP|港区||", "港区|Street|Ada"),
            ("ZZ|Town||", "Ada|Street|Town"),
        ] {
            assert_eq!(address(fields).domestic_lines().join("|"), expected);
        }
    }

    #[test]
    fn names_the_country_in_the_language_of_the_reader() {
        let to = PostalAddress {
            line2: "%C|2",
            ..address("US|Austin|TX|78701")
        };
        let lines = to.lines(&Formats::of("de"));
        assert_eq!(
            lines[2..],
            ["%C|2", "Austin, TX 78701", "Vereinigte Staaten"]
        );
        assert_eq!(to.locality(), "Austin, TX 78701");
    }

    #[test]
    fn free_text_keeps_its_lines() {
        let to = PostalAddress {
            line1: "Street\r\nTown",
            ..address("JP|||")
        };
        assert_eq!(to.domestic_lines(), ["Ada", "Street", "Town"]);
    }

    #[test]
    fn every_layout_has_each_field_once() {
        for layout in rows().flat_map(|(_, layouts)| layouts.split('\t')) {
            let mut fields: Vec<&str> = layout.split('%').skip(1).map(|rest| &rest[..1]).collect();
            fields.sort_unstable();
            assert_eq!(fields, ["A", "C", "N", "S", "Z"], "{layout}");
        }
    }
}
