//! The table of the time without checkouts, for the terminal and for the page. Pure.

use super::figure::Figure;
use crate::run::Downtime;

/// 0.01 % of 365 days.
const YEARLY_BUDGET_MS: u64 = 365 * 24 * 3_600 * 1_000 / 10_000;

pub(crate) const HEADER: [&str; 6] = [
    "kind of fault",
    "faults",
    "worst region",
    "a year",
    "whole shop",
    "a year",
];

pub(crate) const LEGEND: &str = "Seconds without checkouts, for the worst fault of each kind. \
    In a pause, a shopper waits and no checkout gets a response: none of a region's shoppers, at \
    any edge, or none in the whole shop. Pauses over 2 s add up until the next fault; without one, \
    the longest counts. \"A year\" is how many such faults fit into 99.99 % availability, which \
    allows 3,153.6 s.";

fn per_year(ms: u64) -> String {
    let faults = YEARLY_BUDGET_MS.checked_div(ms);
    faults.map_or("no limit".to_owned(), |faults| faults.to_string())
}

pub(crate) fn row(of: &Downtime) -> [String; 6] {
    let cells = |ms: Option<u64>, place: &str| match ms {
        Some(ms) => [format!("{place}{:.1} s", ms as f64 / 1e3), per_year(ms)],
        None => [Figure::Unknown; 2].map(|figure| figure.to_string()),
    };
    let [region, region_year] = cells(of.region_ms, &format!("{} ", of.region));
    let [shop, shop_year] = cells(of.shop_ms, "");
    [
        of.kind.clone(),
        of.faults.to_string(),
        region,
        region_year,
        shop,
        shop_year,
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_faults_fit_into_a_year() {
        let downtime = Downtime {
            kind: "process.kill leader".to_owned(),
            faults: 2,
            region: "ap".to_owned(),
            region_ms: Some(2_000),
            shop_ms: Some(0),
        };
        assert_eq!(
            row(&downtime),
            [
                "process.kill leader",
                "2",
                "ap 2.0 s",
                "1576",
                "0.0 s",
                "no limit"
            ]
        );
        assert_eq!(row(&Downtime::default())[2..], ["unknown"; 4]);
    }
}
