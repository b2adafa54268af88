//! Refunds of returned units.

use crate::rounding::fraction;

/// Returns the refund for `returning` more units of a line that cost `total` for `quantity` units.
///
/// Call it with the line's stored total, and again with its stored tax. The refunds of all units
/// add up to `total`, in any steps. `None` means that the line has fewer units left.
pub fn refund(total: i64, quantity: u32, returned_before: u32, returning: u32) -> Option<i64> {
    let returned = returned_before
        .checked_add(returning)
        .filter(|returned| quantity > 0 && *returned <= quantity)?;
    Some(fraction(total, returned, quantity) - fraction(total, returned_before, quantity))
}
