//! The verdicts on what the audit found in the stored orders and at the payment provider.

use audit::{Guarantee, SaleReport};

use super::{LIMITS, MONEY, Outcome, RESTOCKS, Verdict, Violation};

/// The error of `sale` says why the audit could not read the shop.
pub(crate) fn audited(sale: Result<&SaleReport, &String>) -> [Verdict; 3] {
    let verdict = |check, guarantees: &[Guarantee], holds: &str| {
        let sale = match sale {
            Ok(sale) => sale,
            Err(why) => return Verdict::skipped(check, why),
        };
        let found = guarantees.iter().flat_map(|guarantee| sale.of(*guarantee));
        let violations = found.map(|found| Violation {
            what: found.to_string(),
            operations: Vec::new(),
        });
        let violations: Vec<_> = violations.collect();
        let summary = match violations.len() {
            0 => holds.to_owned(),
            found => format!("the audit found {found} differences"),
        };
        Verdict::new(check, Outcome::Pass, summary, violations)
    };
    let paid = match sale.ok().and_then(|sale| sale.payments) {
        Some(payments) => format!("the orders agree with {payments} payments at the provider"),
        None => "the orders agree with their prices and refunds; the shop has no provider".into(),
    };
    [
        verdict(MONEY, &[Guarantee::Order, Guarantee::Money], &paid),
        verdict(
            LIMITS,
            &[Guarantee::Limits],
            "no coupon, gift card or licence key is used beyond its limit",
        ),
        verdict(
            RESTOCKS,
            &[Guarantee::Restocks],
            "cancelled and returned units are restocked once",
        ),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_guarantee_fails_its_own_check() {
        use Outcome::{Fail, Pass};
        for (guarantee, expected) in [
            (Guarantee::Order, [Fail, Pass, Pass]),
            (Guarantee::Money, [Fail, Pass, Pass]),
            (Guarantee::Limits, [Pass, Fail, Pass]),
            (Guarantee::Restocks, [Pass, Pass, Fail]),
        ] {
            let mut sale = SaleReport::default();
            let found = guarantees::Violation::new("wrong", "order", "it differs");
            sale.violations.push((guarantee, found));
            assert_eq!(audited(Ok(&sale)).map(|of| of.outcome), expected);
        }
    }

    #[test]
    fn an_unread_shop_proves_nothing() {
        let verdicts = audited(Err(&"no route".to_owned()));
        assert_eq!(verdicts.map(|of| of.outcome), [Outcome::Skipped; 3]);
    }
}
