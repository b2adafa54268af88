//! Delivery addresses.

use crate::messages;

use serde::{Deserialize, Serialize};
use storefront_types::{Country, Message};
use texts::{address::PostalAddress, clean, code, postcode, region};
use utoipa::ToSchema;

/// Longest text of one field in characters.
pub(crate) const MAX_FIELD: usize = 120;

/// Countries without postcodes.
const NO_POSTCODES: &str = "AE AG AO AW BF BI BJ BO BS BW BZ CD CF CG CI CK CM DJ DM ER FJ GA GD GH GM GQ GY HK IE JM KI KM KN KP LY ML MO MR \
    MW NR NU PA QA RW SB SC SL SR ST SX SY TD TF TG TK TL TO TV UG VU YE ZW";

/// Countries where the state can decide about tax and shipping. Elsewhere the postcode is enough,
/// also if forms ask for the region.
const PRICED_BY_REGION: &str = "AU CA IN US";

/// The digits of a ZIP code, and those of a ZIP+4 code.
const ZIP_DIGITS: usize = 5;
const ZIP_PLUS_4_DIGITS: usize = 9;

/// A line of an address, which is not blank. The shop also accepts invisible marks and control
/// characters, as copied from an address book, and removes them.
#[derive(ToSchema)]
#[schema(
    value_type = String, max_length = 120,
    pattern = r"^[^\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]*[^\s\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069][^\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]*$"
)]
#[expect(dead_code, reason = "only the OpenAPI document uses it")]
struct AddressText(String);

/// Where the parcel goes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Address {
    #[schema(value_type = AddressText)]
    pub name: String,
    #[schema(value_type = AddressText)]
    pub line1: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 120)]
    pub line2: Option<String>,
    #[schema(value_type = AddressText)]
    pub city: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 120)]
    pub region: Option<String>,
    /// Empty or missing only in a country without postcodes.
    #[serde(default)]
    #[schema(max_length = 120)]
    pub postal_code: String,
    #[schema(value_type = Country)]
    pub country: String,
}

/// Returns false for countries whose addresses have no postcode.
pub fn has_postcodes(country: &str) -> bool {
    !NO_POSTCODES.split(' ').any(|code| code == country)
}

impl Address {
    /// Borrows the address for formatting.
    pub fn postal(&self) -> PostalAddress<'_> {
        let Self {
            name,
            line1,
            line2,
            city,
            region,
            postal_code,
            country,
        } = self;
        PostalAddress {
            name,
            line1,
            line2: line2.as_deref().unwrap_or_default(),
            city,
            region: region.as_deref().unwrap_or_default(),
            postal_code,
            country,
        }
    }

    /// Returns whether somebody knows the postcode, or the city in a country without postcodes.
    /// People write `sw1a 1aa` for `SW1A 1AA`, and `78701` for `78701-1234`.
    pub fn is_known_by(&self, guess: &str) -> bool {
        let plain = |text: &str| {
            let mut plain = code::fold(text);
            plain.retain(char::is_alphanumeric);
            if postcode::has_zip_codes(&self.country)
                && plain.len() == ZIP_PLUS_4_DIGITS
                && plain.bytes().all(|byte| byte.is_ascii_digit())
            {
                plain.truncate(ZIP_DIGITS);
            }
            plain
        };
        let postcode = plain(&self.postal_code);
        let secret = if postcode.is_empty() {
            plain(&self.city)
        } else {
            postcode
        };
        !secret.is_empty() && plain(guess) == secret
    }

    /// Cleans each field, and writes the region as parcels have it. An error names the wrong fields
    /// with the reasons.
    pub fn checked(self) -> Result<Self, Vec<(&'static str, String)>> {
        let plain = |(field, reason): (_, Message)| (field, reason.text);
        self.validated()
            .map_err(|errors| errors.into_iter().map(plain).collect())
    }

    /// Like [`Self::checked`], with the codes of the errors.
    pub fn validated(self) -> Result<Self, Vec<(&'static str, Message)>> {
        let optional = |text: Option<String>| {
            text.map(|text| clean::line(&text))
                .filter(|text| !text.is_empty())
        };
        let country = code::fold(&self.country);
        let mut mistakes = Vec::new();
        let typed = optional(self.region);
        let region = typed.map(|typed| {
            region::written(&country, &typed).unwrap_or_else(|unknown| {
                mistakes.push(("region", unknown.message()));
                typed
            })
        });
        let address = Self {
            name: clean::line(&self.name),
            line1: clean::line(&self.line1),
            line2: optional(self.line2),
            city: clean::line(&self.city),
            region,
            postal_code: postcode::written(&country, &self.postal_code),
            country,
        };
        mistakes.extend(address.wrong_fields());
        if mistakes.is_empty() {
            Ok(address)
        } else {
            Err(mistakes)
        }
    }

    /// Like [`Self::validated`], for a new delivery address: it must also be without
    /// [`Self::place_mistakes`].
    pub fn deliverable(self) -> Result<Self, Vec<(&'static str, Message)>> {
        let of_place = self.place_mistakes();
        let mut mistakes = match self.validated() {
            Ok(address) if of_place.is_empty() => return Ok(address),
            Ok(_) => Vec::new(),
            Err(mistakes) => mistakes,
        };
        for (field, reason) in of_place {
            if mistakes.iter().all(|(named, _)| *named != field) {
                mistakes.push((field, reason));
            }
        }
        Err(mistakes)
    }

    /// Fills in a missing region of a validated address, if its postcode names one.
    #[must_use]
    pub fn with_derived_region(mut self) -> Self {
        if self.region.is_none() {
            self.region = postcode::region_of(&self.country, &self.postal_code).map(str::to_owned);
        }
        self
    }

    /// Like [`Self::postcode_mistakes`], and also names a missing region that can decide about the
    /// price.
    pub fn place_mistakes(&self) -> Vec<(&'static str, Message)> {
        let folded = code::fold(&self.country);
        let country = folded.as_str();
        let region = region::compared(country, self.region.as_deref().unwrap_or_default());
        let mut mistakes = Vec::new();
        if region.is_empty() && PRICED_BY_REGION.split(' ').any(|code| code == country) {
            mistakes.push(("region", messages::region_required(country)));
        }
        mistakes.extend(self.postcode_mistakes());
        mistakes
    }

    /// Says why the postcode cannot be one of the country, or of the region if the address has one.
    ///
    /// [`Self::validated`] does not ask this, because stored and imported addresses, billing addresses
    /// and repeated requests must stay valid.
    pub fn postcode_mistakes(&self) -> Vec<(&'static str, Message)> {
        let folded = code::fold(&self.country);
        let country = folded.as_str();
        let postal_code = postcode::written(country, &self.postal_code);
        let region = region::compared(country, self.region.as_deref().unwrap_or_default());
        let mut mistakes = Vec::new();
        if !postcode::is_well_formed(country, &postal_code) {
            let example = postcode::example(country).unwrap_or_default();
            mistakes.push(("postal_code", messages::invalid_postal_code(example)));
        } else if !postcode::fits_region(country, &region, &postal_code) {
            let reason = messages::postal_code_outside_region(&postal_code, &region);
            mistakes.push(("postal_code", reason));
        }
        mistakes
    }

    fn wrong_fields(&self) -> Vec<(&'static str, Message)> {
        let needed = [
            ("name", &self.name),
            ("line1", &self.line1),
            ("city", &self.city),
            ("postal_code", &self.postal_code),
        ];
        let is_missing = |(name, text): &&(&str, &String)| {
            text.is_empty() && (*name != "postal_code" || has_postcodes(&self.country))
        };
        let mut mistakes: Vec<_> = needed
            .iter()
            .filter(is_missing)
            .map(|(name, _)| (*name, messages::empty()))
            .collect();
        let optional = [("line2", &self.line2), ("region", &self.region)];
        let given = optional
            .into_iter()
            .filter_map(|(name, text)| Some((name, text.as_ref()?)));
        let long = needed
            .into_iter()
            .chain(given)
            .filter(|(_, text)| clean::length(text) > MAX_FIELD);
        mistakes.extend(long.map(|(name, _)| (name, messages::address_field_too_long(MAX_FIELD))));
        if self.country.parse::<Country>().is_err() {
            mistakes.push(("country", messages::invalid_address_country()));
        }
        mistakes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(country: &str, postal_code: &str) -> Address {
        Address {
            name: "Ada".to_owned(),
            line1: "1 Main St".to_owned(),
            line2: None,
            city: "Town".to_owned(),
            region: None,
            postal_code: postal_code.to_owned(),
            country: country.to_owned(),
        }
    }

    fn wrong(address: Address) -> Vec<&'static str> {
        let mistakes = address.checked().err().unwrap_or_default();
        mistakes.into_iter().map(|(field, _)| field).collect()
    }

    #[test]
    fn only_some_countries_have_no_postcode() {
        let blank = |country: &str, postal_code: &str| Address {
            city: " \u{200b}".to_owned(),
            ..address(country, postal_code)
        };
        assert_eq!(wrong(blank("DE", "")), ["city", "postal_code"]);
        assert_eq!(wrong(blank("HK", "")), ["city"]);
        assert_eq!(wrong(blank("XX", "1")), ["city", "country"]);
    }

    #[test]
    fn a_field_holds_a_text_of_any_script_as_it_was_copied() {
        for (typed, kept) in [
            (
                "\u{202b}\u{5d3}\u{5e0}\u{5d4}\u{202c}",
                "\u{5d3}\u{5e0}\u{5d4}",
            ),
            ("Ada\tLovelace", "Ada Lovelace"),
            ("Ada\u{a0}Lovelace\r\n", "Ada Lovelace"),
            ("Ada\0", "Ada"),
            (
                "\u{e01}".repeat(120).as_str(),
                "\u{e01}".repeat(120).as_str(),
            ),
            (
                "\u{6771}".repeat(120).as_str(),
                "\u{6771}".repeat(120).as_str(),
            ),
        ] {
            let text = typed.to_owned();
            let given = Address {
                name: text.clone(),
                line1: text.clone(),
                line2: Some(text.clone()),
                city: text.clone(),
                region: Some(text),
                ..address("GB", "SW1A 1AA")
            };
            let cleaned = given.checked().unwrap();
            assert_eq!(cleaned.name, kept);
            assert_eq!(cleaned.line1, kept);
            assert_eq!(cleaned.line2.as_deref(), Some(kept));
            assert_eq!(cleaned.city, kept);
            assert_eq!(cleaned.region.as_deref(), Some(kept));
        }
        let long = Address {
            name: "\u{e01}".repeat(121),
            ..address("TH", "10110")
        };
        assert_eq!(wrong(long), ["name"]);
    }

    #[test]
    fn regions_have_one_spelling_and_unknown_ones_are_questions() {
        let within = |region: &str| Address {
            region: Some(region.to_owned()),
            ..address("us", "94016")
        };
        for typed in ["CA", "ca", "CA ", "California", "US-CA", "Calif."] {
            let checked = within(typed).checked().unwrap();
            assert_eq!(checked.region.as_deref(), Some("CA"), "{typed}");
            assert_eq!(checked.country, "US");
        }
        assert_eq!(within(" ").checked().unwrap().region, None);
        let mistakes = within("Califronia").checked().unwrap_err();
        assert_eq!(mistakes.len(), 1);
        assert!(mistakes[0].1.ends_with("Did you mean California?"));
    }

    #[test]
    fn a_new_address_names_a_place_that_can_be_delivered_to_and_taxed() {
        for (country, region, postal_code, expected) in [
            ("US", "TX", "78701", ""),
            ("us", " texas", "78701 1234", ""),
            ("US", "TX", "787011234", ""),
            ("US", "OR", "78701", "postal_code"),
            ("US", "OK", "78701", "postal_code"),
            ("US", "TX", "ABC", "postal_code"),
            ("US", "MA", "2134", "postal_code"),
            ("US", "", "78701", "region"),
            ("US", "", "7870", "region postal_code"),
            // These cross a state line.
            ("US", "KY", "42223", ""),
            ("US", "TN", "42223", ""),
            ("US", "CA", "97635", ""),
            ("US", "NY", "06390", ""),
            // Armed forces and territories.
            ("US", "AE", "09012", ""),
            ("US", "AP", "96349", ""),
            ("US", "Puerto Rico", "00901", ""),
            ("US", "GU", "96910", ""),
            ("PR", "", "00901-1234", ""),
            ("CA", "Ontario", "k1a0b1", ""),
            ("CA", "BC", "K1A 0B1", "postal_code"),
            ("CA", "", "K1A 0B1", "region"),
            ("AU", "", "2000", "region"),
            ("AU", "NSW", "4383", ""),
            ("IN", "", "110034", "region"),
            ("IN", "Delhi", "110 034", ""),
            ("JP", "", "1050011", ""),
            ("IT", "", "00144", ""),
            ("DE", "", "D-10 115", ""),
            ("DE", "", "1011", "postal_code"),
            ("GB", "", "sw1a1aa", ""),
            ("GB", "", "BFPO 61", ""),
            ("GB", "", "SW1A", "postal_code"),
            ("LV", "", "1010", ""),
            ("LT", "", "LT-01100", ""),
            ("LI", "", "FL-9490", ""),
            // Mail arrives there without a postcode.
            ("IE", "", "Dublin 2", ""),
            ("HK", "", "", ""),
        ] {
            let typed = Address {
                region: Some(region.to_owned()),
                ..address(country, postal_code)
            };
            assert!(typed.clone().validated().is_ok(), "{typed:?}");
            let has_wrong_postcode = !typed.postcode_mistakes().is_empty();
            assert_eq!(has_wrong_postcode, expected.contains("postal_code"));
            let mistakes = typed.clone().deliverable().err().unwrap_or_default();
            let fields: Vec<&str> = mistakes.iter().map(|(field, _)| *field).collect();
            assert_eq!(fields.join(" "), expected, "{typed:?}");
        }
    }

    #[test]
    fn five_digits_of_a_zip_code_are_enough() {
        assert!(address("US", "78701-1234").is_known_by("78701"));
        assert!(address("US", "78701").is_known_by("78701-1234"));
        assert!(!address("US", "78701-1234").is_known_by("78702"));
        assert!(!address("US", "78701-1234").is_known_by("7870"));
        assert!(!address("BR", "01310-100").is_known_by("01310"));
    }

    #[test]
    fn a_postcode_may_be_typed_in_any_way() {
        for (stored, guesses) in [
            (
                "SW1A 1AA",
                ["sw1a1aa", "SW1A\u{a0}1AA", "\u{ff33}\u{ff37}1A 1AA"],
            ),
            (
                "100-0001",
                ["1000001", "100\u{2013}0001", "\u{ff11}00\u{30fc}0001"],
            ),
            (
                "11564",
                ["\u{661}\u{661}\u{665}\u{666}\u{664}", " 11564\t", "115 64"],
            ),
        ] {
            for guess in guesses {
                assert!(address("GB", stored).is_known_by(guess), "{guess:?}");
            }
        }
        assert!(!address("GB", "SW1A 1AA").is_known_by("SW1A 1AB"));
        assert!(address("HK", "").is_known_by("town"));
    }
}
