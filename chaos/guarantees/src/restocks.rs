//! Cancelled and returned units are restocked at most once, and no restock is forgotten.

use crate::Violation;

/// The units of one SKU, in one order or in all of them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Restock {
    /// Units that were cancelled, or returned for sale.
    pub due: u64,
    /// Units that went back into stock.
    pub restocked: u64,
}

/// Call this when the shop has had the time to restock. `subject` names the order or the SKU.
pub fn check(subject: &str, sku: &str, Restock { due, restocked }: Restock) -> Option<Violation> {
    let kind = match restocked < due {
        true => "restock_forgotten",
        false => "restock_in_excess",
    };
    (restocked != due).then(|| {
        let what = format!("{due} x {sku} had to return to stock, but {restocked} did");
        Violation::new(kind, subject, what)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_unit_returns_once() {
        let kind = |due, restocked| Some(check("a", "CUP", Restock { due, restocked })?.kind);
        assert_eq!(kind(0, 0), None);
        assert_eq!(kind(2, 2), None);
        assert_eq!(kind(2, 1), Some("restock_forgotten"));
        assert_eq!(kind(2, 4), Some("restock_in_excess"));
        assert_eq!(kind(0, 1), Some("restock_in_excess"));
    }
}
