//! Time zones, by their names in the IANA database.
//!
//! A zone turns the time on a clock into a moment and back. Its days have 23 or 25 hours when the
//! clocks change.

use std::{fmt, str::FromStr};

use jiff::{
    Timestamp,
    civil::DateTime,
    tz::{self, TimeZone},
};
use storefront_types::{Message, messages};
use time::{Date, OffsetDateTime, PrimitiveDateTime, UtcOffset, macros::datetime};

/// Country and zone, the largest place of a country first. From `zone.tab` of the IANA database
/// (release 2025b, public domain): `awk -F'\t' '!/^#/ {print $1 "\t" $3}' /usr/share/zoneinfo/zone.tab`.
const ZONES: &str = include_str!("../data/zones.tsv");

/// Countries with several zones, of which one counts as their own (`primaryZones` of Unicode's CLDR,
/// version 49).
const MAIN_ZONES: [(&str, &str); 11] = [
    ("CL", "America/Santiago"),
    ("CN", "Asia/Shanghai"),
    ("DE", "Europe/Berlin"),
    ("EC", "America/Guayaquil"),
    ("ES", "Europe/Madrid"),
    ("MH", "Pacific/Majuro"),
    ("MY", "Asia/Kuala_Lumpur"),
    ("NZ", "Pacific/Auckland"),
    ("PT", "Europe/Lisbon"),
    ("UA", "Europe/Kyiv"),
    ("UZ", "Asia/Tashkent"),
];

/// Zones with the same time at both moments count as one.
const SEASONS: [OffsetDateTime; 2] = [
    datetime!(2026-01-15 12:00 UTC),
    datetime!(2026-07-15 12:00 UTC),
];

const UTC: &str = "UTC";

/// Cheap to clone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Zone(TimeZone);

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.message())]
pub struct UnknownZone(pub String);

impl UnknownZone {
    pub fn message(&self) -> Message {
        messages::unknown_time_zone(&self.0)
    }
}

impl FromStr for Zone {
    type Err = UnknownZone;

    /// Takes a name such as `Europe/Berlin` or `UTC`, also one of an older database.
    fn from_str(name: &str) -> Result<Self, Self::Err> {
        if name == UTC {
            return Ok(Self::utc());
        }
        let found = tz::db().get(name).ok().filter(|zone| !zone.is_unknown());
        found.map(Self).ok_or_else(|| UnknownZone(name.to_owned()))
    }
}

impl fmt::Display for Zone {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.iana_name().unwrap_or(UTC))
    }
}

impl Default for Zone {
    fn default() -> Self {
        Self::utc()
    }
}

impl Zone {
    pub const fn utc() -> Self {
        Self(TimeZone::UTC)
    }

    /// The zone of a country, such as `DE`. `None` if its clocks show several times, as in the United
    /// States.
    pub fn of_country(country: &str) -> Option<Self> {
        if let Some((_, name)) = MAIN_ZONES.iter().find(|(of, _)| *of == country) {
            return name.parse().ok();
        }
        let zones = list().filter(|(of, _)| *of == country);
        let zones: Vec<Self> = zones.filter_map(|(_, name)| name.parse().ok()).collect();
        let first = zones.first()?;
        let offsets = |zone: &Self| SEASONS.map(|at| zone.local(at).offset());
        let is_one = zones.iter().all(|zone| offsets(zone) == offsets(first));
        is_one.then(|| first.clone())
    }

    /// The same moment, as the clocks of the zone show it.
    pub fn local(&self, at: OffsetDateTime) -> OffsetDateTime {
        let offset = Timestamp::from_second(at.unix_timestamp())
            .ok()
            .and_then(|at| UtcOffset::from_whole_seconds(self.0.to_offset(at).seconds()).ok());
        offset
            .and_then(|offset| at.checked_to_offset(offset))
            .unwrap_or(at)
    }

    /// The moment at which the clocks show this time. If they show it twice, the first one counts.
    /// If they leave it out, the result is as much later as the clocks were set forward.
    pub fn moment(&self, clock: PrimitiveDateTime) -> OffsetDateTime {
        let number = |value: u8| i8::try_from(value).unwrap_or_default();
        let written = DateTime::new(
            i16::try_from(clock.year()).unwrap_or_default(),
            number(clock.month().into()),
            number(clock.day()),
            number(clock.hour()),
            number(clock.minute()),
            number(clock.second()),
            i32::try_from(clock.nanosecond()).unwrap_or_default(),
        );
        let at = written
            .ok()
            .and_then(|written| self.0.to_timestamp(written).ok());
        let at =
            at.and_then(|at| OffsetDateTime::from_unix_timestamp_nanos(at.as_nanosecond()).ok());
        at.map_or_else(|| clock.assume_utc(), |at| self.local(at))
    }

    /// The first moment of a day.
    pub fn start_of(&self, day: Date) -> OffsetDateTime {
        self.moment(day.midnight())
    }
}

/// All zones with their countries, by country.
pub fn list() -> impl Iterator<Item = (&'static str, &'static str)> {
    ZONES.lines().filter_map(|line| line.split_once('\t'))
}

#[cfg(test)]
mod tests {
    use time::macros::{date, time};

    use super::*;

    fn zone(name: &str) -> Zone {
        name.parse().unwrap()
    }

    #[test]
    fn the_database_knows_every_zone_of_the_list() {
        assert!(list().count() > 400);
        for (country, name) in list().chain(MAIN_ZONES) {
            assert_eq!(zone(name).to_string(), name, "{country}");
        }
        assert!("Europe/Atlantis".parse::<Zone>().is_err());
        assert!("".parse::<Zone>().is_err());
    }

    #[test]
    fn a_country_with_one_time_has_a_zone() {
        let of = |country| Zone::of_country(country).map(|zone| zone.to_string());
        assert_eq!(of("DE").unwrap(), "Europe/Berlin");
        assert_eq!(of("IN").unwrap(), "Asia/Kolkata");
        assert_eq!(of("ES").unwrap(), "Europe/Madrid");
        assert_eq!(of("CY").unwrap(), "Asia/Nicosia");
        assert_eq!(of("US"), None);
        assert_eq!(of("XX"), None);
    }

    #[test]
    fn days_have_23_or_25_hours_when_the_clocks_change() {
        for (name, day, hours) in [
            ("Europe/Berlin", date!(2026 - 03 - 29), 23),
            ("Europe/Berlin", date!(2026 - 10 - 25), 25),
            ("Europe/Berlin", date!(2026 - 12 - 24), 24),
            // The clocks go from midnight to one o'clock.
            ("Africa/Cairo", date!(2026 - 04 - 24), 23),
        ] {
            let zone = zone(name);
            let length = zone.start_of(day.next_day().unwrap()) - zone.start_of(day);
            assert_eq!(length.whole_hours(), hours, "{name} {day}");
        }
    }

    #[test]
    fn a_time_on_the_clock_is_one_moment() {
        let berlin = zone("Europe/Berlin");
        for (clock, moment) in [
            (datetime!(2026-12-27 23:59), datetime!(2026-12-27 22:59 UTC)),
            (datetime!(2026-07-05 23:59), datetime!(2026-07-05 21:59 UTC)),
            // Left out, and shown twice.
            (datetime!(2026-03-29 02:30), datetime!(2026-03-29 01:30 UTC)),
            (datetime!(2026-10-25 02:30), datetime!(2026-10-25 00:30 UTC)),
        ] {
            assert_eq!(berlin.moment(clock), moment);
        }
        let shown = berlin.local(datetime!(2026-12-31 23:30 UTC));
        assert_eq!(shown.date(), date!(2027 - 01 - 01));
        assert_eq!(
            zone("Asia/Kolkata")
                .local(datetime!(2026-12-31 23:30 UTC))
                .time(),
            time!(05:00)
        );
    }
}
