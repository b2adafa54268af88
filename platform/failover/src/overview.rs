//! Sums up the reports of `orders` for operators. Pure.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{Report, Standby, primary_region};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Overview {
    /// The region of PostgreSQL's primary, if it is known.
    pub primary: Option<String>,
    /// At least one instance reaches the primary.
    pub has_database: bool,
    pub standbys: Vec<Standby>,
    /// The regions in which an instance reports.
    pub regions: BTreeMap<String, RegionOverview>,
    /// The certificate of `orders` that expires first.
    pub certificate: Option<Expiry>,
    pub ca: Option<Expiry>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct RegionOverview {
    /// `None` if at least one of its instances sells.
    pub cannot_sell: Option<String>,
    pub is_drained: bool,
    /// To the primary.
    pub round_trip_ms: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Expiry {
    /// Seconds since 1970.
    pub not_after: u64,
    pub region: String,
}

impl Overview {
    pub fn of(reports: &[Report]) -> Self {
        let mut regions = BTreeMap::new();
        for report in reports {
            let region = regions
                .entry(report.region.clone())
                .or_insert_with(|| RegionOverview {
                    cannot_sell: report.cannot_sell.clone(),
                    is_drained: is_drained(reports, &report.region),
                    round_trip_ms: None,
                });
            region.cannot_sell.take_if(|_| report.cannot_sell.is_none());
            let measured = report.database.iter().map(|at| at.round_trip_us / 1_000);
            region.round_trip_ms = measured.chain(region.round_trip_ms).min();
        }
        let first_expiry = |not_after: fn(&Report) -> Option<u64>| {
            let expiry = |report: &Report| {
                Some(Expiry {
                    not_after: not_after(report)?,
                    region: report.region.clone(),
                })
            };
            reports.iter().filter_map(expiry).min()
        };
        let databases = reports.iter().filter_map(|report| report.database.as_ref());
        let nearest = databases.min_by_key(|database| database.round_trip_us);
        Self {
            primary: primary_region(reports).map(str::to_owned),
            has_database: nearest.is_some(),
            standbys: nearest.map(|at| at.standbys.clone()).unwrap_or_default(),
            regions,
            certificate: first_expiry(|report| report.certificate_not_after),
            ca: first_expiry(|report| report.ca_not_after),
        }
    }
}

/// An instance that cannot sell may not have heard of the region's return.
pub fn is_drained(reports: &[Report], region: &str) -> bool {
    let mut current = reports.iter().filter(|report| report.cannot_sell.is_none());
    current.any(|report| report.drained.contains(region))
}
