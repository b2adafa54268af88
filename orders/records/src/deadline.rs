//! When the time to pay ends, and when an unpaid order is cancelled. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use orders_api::PaymentMethod;
use texts::zone::Zone;
use time::{Duration, OffsetDateTime, UtcOffset, Weekday};

/// A transfer of the last day arrives on the next working day, and staff need another to record it.
const TRANSFER_DAYS: usize = 2;

/// The last second of the day that is `days` after that of `since`. Without a zone, whole days count.
pub(crate) fn end(since: OffsetDateTime, days: u16, zone: Option<&str>) -> Option<OffsetDateTime> {
    let days = Duration::days(days.into());
    let Some(zone) = zone.and_then(|name| name.parse::<Zone>().ok()) else {
        return since.checked_add(days);
    };
    let next = zone.local(since).date().checked_add(days)?.next_day()?;
    (zone.start_of(next) - Duration::SECOND).checked_to_offset(UtcOffset::UTC)
}

/// A cancelled order has lost its units, so the shop waits for a transfer that may be on its way.
pub(crate) fn cancellation(
    end: OffsetDateTime,
    way: PaymentMethod,
    zone: Option<&str>,
) -> OffsetDateTime {
    if way != PaymentMethod::BankTransfer {
        return end;
    }
    let zone: Zone = zone.and_then(|name| name.parse().ok()).unwrap_or_default();
    let later = (1..=7).map(|days| zone.local(end).saturating_add(Duration::days(days)));
    let mut working =
        later.filter(|at| !matches!(at.weekday(), Weekday::Saturday | Weekday::Sunday));
    working.nth(TRANSFER_DAYS - 1).unwrap_or(end)
}

#[cfg(test)]
mod tests {
    use time::macros::datetime;

    use super::*;

    const BERLIN: Option<&str> = Some("Europe/Berlin");

    #[test]
    fn the_time_to_pay_ends_with_a_day_of_the_shop() {
        // It is already the 23rd in Berlin, and summer time begins on the 28th.
        let since = datetime!(2027-03-22 23:30 UTC);
        assert_eq!(
            end(since, 7, BERLIN),
            Some(datetime!(2027-03-30 21:59:59 UTC))
        );
        assert_eq!(end(since, 7, None), Some(datetime!(2027-03-29 23:30 UTC)));
    }

    #[test]
    fn a_transfer_of_friday_has_until_tuesday() {
        let friday = datetime!(2027-01-08 22:59:59 UTC);
        let cancelled = |way| cancellation(friday, way, BERLIN);
        assert_eq!(
            cancelled(PaymentMethod::BankTransfer),
            datetime!(2027-01-12 22:59:59 UTC)
        );
        assert_eq!(cancelled(PaymentMethod::AtPickUp), friday);
    }
}
