//! Countries by their ISO 3166-1 alpha-2 code.

use std::{fmt, str::FromStr};

use utoipa::{
    PartialSchema, ToSchema,
    openapi::{ObjectBuilder, RefOr, Schema, Type},
};

use crate::{Message, messages, text::serde_as_text};

/// The officially assigned codes.
const CODES: &str = "AD AE AF AG AI AL AM AO AQ AR AS AT AU AW AX AZ BA BB BD BE BF BG BH BI BJ BL BM BN BO BQ BR BS BT BV BW BY BZ \
    CA CC CD CF CG CH CI CK CL CM CN CO CR CU CV CW CX CY CZ DE DJ DK DM DO DZ EC EE EG EH ER ES ET FI FJ FK FM FO FR GA GB GD GE GF GG GH \
    GI GL GM GN GP GQ GR GS GT GU GW GY HK HM HN HR HT HU ID IE IL IM IN IO IQ IR IS IT JE JM JO JP KE KG KH KI KM KN KP KR KW KY KZ LA LB \
    LC LI LK LR LS LT LU LV LY MA MC MD ME MF MG MH MK ML MM MN MO MP MQ MR MS MT MU MV MW MX MY MZ NA NC NE NF NG NI NL NO NP NR NU NZ OM \
    PA PE PF PG PH PK PL PM PN PR PS PT PW PY QA RE RO RS RU RW SA SB SC SD SE SG SH SI SJ SK SL SM SN SO SR SS ST SV SX SY SZ TC TD TF TG \
    TH TJ TK TL TM TN TO TR TT TV TW TZ UA UG UM US UY UZ VA VC VE VG VI VN VU WF WS YE YT ZA ZM ZW";

/// The member states of the European Union.
const EU: &str = "AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK";

/// An officially assigned ISO 3166-1 alpha-2 code, such as `DE`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Country([u8; 2]);

serde_as_text!(Country);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.message())]
pub struct InvalidCountry;

impl InvalidCountry {
    pub fn message(&self) -> Message {
        messages::invalid_country_code()
    }
}

impl PartialSchema for Country {
    fn schema() -> RefOr<Schema> {
        ObjectBuilder::new()
            .schema_type(Type::String)
            .enum_values(Some(CODES.split(' ')))
            .into()
    }
}

impl ToSchema for Country {}

impl Country {
    /// The member states of the European Union.
    pub fn of_eu() -> impl Iterator<Item = Self> {
        EU.split(' ').filter_map(|code| code.parse().ok())
    }

    pub fn is_in_eu(&self) -> bool {
        EU.split(' ').any(|code| code == self.as_str())
    }

    pub fn as_str(&self) -> &str {
        // The parser accepts only ASCII letters, so the fallback is unreachable.
        str::from_utf8(&self.0).unwrap_or("ZZ")
    }
}

impl FromStr for Country {
    type Err = InvalidCountry;

    fn from_str(text: &str) -> Result<Self, InvalidCountry> {
        let code = <[u8; 2]>::try_from(text.as_bytes()).map_err(|_| InvalidCountry)?;
        if CODES.split(' ').any(|known| known == text) {
            Ok(Self(code))
        } else {
            Err(InvalidCountry)
        }
    }
}

impl fmt::Display for Country {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_assigned_codes_are_countries() {
        assert_eq!("DE".parse::<Country>().unwrap().as_str(), "DE");
        for wrong in ["", "D", "de", "UK", "DEU", "E ", " D", "ZZ"] {
            assert_eq!(wrong.parse::<Country>(), Err(InvalidCountry), "{wrong:?}");
        }
    }
}
