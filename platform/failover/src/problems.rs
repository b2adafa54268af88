//! The one list of a shop's problems, for `doctor`, `region status`, Operations and the live page. Pure.

use super::{Expiry, Overview, Report, ShopProblem, problem::NO_LEADER};

/// The same as for the alerts `CertificateExpires` and `CertificateAuthorityExpires`.
const CERTIFICATE_WARNING_S: u64 = 7 * DAY_S;
const CA_WARNING_S: u64 = 30 * DAY_S;
const DAY_S: u64 = 24 * 60 * 60;

const NO_DATABASE: &str = "no_database";

/// Lists each problem once, those that stop sales first. `others` are the reports of the services beside
/// `orders`.
pub fn problems(orders: &[Report], others: &[Report], now_s: u64) -> Vec<ShopProblem> {
    let mut found: Vec<ShopProblem> = Vec::new();
    let mut add = |problem: &ShopProblem, region: Option<&String>| {
        let known = found.iter().position(|known| known.code == problem.code);
        let at = known.unwrap_or_else(|| {
            found.push(problem.clone());
            found.len() - 1
        });
        found[at].regions.extend(region.cloned());
    };
    if orders.is_empty() {
        let detail = "no instance of `orders` reports";
        add(
            &ShopProblem::stopping_sales("no_orders", detail, "service-down"),
            None,
        );
    }
    for report in orders.iter().chain(others) {
        let region = Some(&report.region);
        report.problems.iter().for_each(|one| add(one, region));
    }
    for report in orders.iter().filter(|report| report.database.is_none()) {
        let effect = "new orders wait to be recorded, and sign-in and shipping fail";
        let detail = "PostgreSQL's primary does not answer";
        let problem = ShopProblem::new(NO_DATABASE, effect, detail, "postgres-loss");
        add(&problem, Some(&report.region));
    }
    let overview = Overview::of(orders);
    for standby in overview.standbys.iter().filter(|standby| standby.lags()) {
        let code = format!("standby_lags:{}", standby.name);
        let detail = format!(
            "{} has not replayed {} B, and is {} ms behind",
            standby.name,
            standby.lag_bytes.unwrap_or(0),
            standby.lag_ms.unwrap_or(0)
        );
        let effect = "a failover of PostgreSQL would stall";
        add(&ShopProblem::new(&code, effect, detail, "standby"), None);
    }
    for (code, what, expiry, warning_s) in [
        (
            "certificate",
            "the certificate of `orders`",
            overview.certificate,
            CERTIFICATE_WARNING_S,
        ),
        ("ca", "the internal CA", overview.ca, CA_WARNING_S),
    ] {
        if let Some(Expiry { not_after, region }) = expiry
            && not_after < now_s + warning_s
        {
            let days = not_after.saturating_sub(now_s) / DAY_S;
            let detail = format!("{what} expires in {days} days");
            let problem = ShopProblem::new(code, "checkouts will fail", detail, "certificate");
            add(&problem, Some(&region));
        }
    }
    // Most jobs fail without a store, and each would repeat that.
    let lacks_store = |problem: &ShopProblem| [NO_LEADER, NO_DATABASE].contains(&&*problem.code);
    if found.iter().any(lacks_store) {
        found.retain(|problem| !problem.is_job());
    }
    found.sort_by_key(|problem| !problem.stops_sales);
    found
}

#[cfg(test)]
mod tests {
    use super::{
        super::{DatabaseReport, Standby},
        *,
    };

    fn report(region: &str, problems: Vec<ShopProblem>) -> Report {
        Report {
            region: region.to_owned(),
            database: Some(DatabaseReport::default()),
            problems,
            ..Report::default()
        }
    }

    fn codes(orders: &[Report], now_s: u64) -> Vec<String> {
        let found = problems(orders, &[], now_s).into_iter();
        found.map(|problem| problem.code).collect()
    }

    #[test]
    fn a_problem_of_several_regions_is_listed_once_and_hides_the_jobs_that_it_fails() {
        let job = || ShopProblem::failing_job("effects", "refunds are late", "", "job-failing");
        let full = || ShopProblem::inventory_full("no memory");
        let mut reports = [
            report("eu", vec![job(), full()]),
            report("us", vec![full()]),
        ];
        let found = problems(&reports, &[], 0);
        let line = "checkouts fail in eu, us: no memory. See docs/runbooks/disk-full.md";
        assert_eq!(found[0].to_string(), line);
        assert_eq!(codes(&reports, 0), ["inventory_full", "job:effects"]);
        reports[0].database = None;
        assert_eq!(codes(&reports, 0), ["inventory_full", NO_DATABASE]);
        assert_eq!(codes(&[], 0), ["no_orders"]);
    }

    #[test]
    fn a_stalled_replay_and_an_ending_certificate_are_problems() {
        let mut reports = [report("eu", Vec::new())];
        reports[0].certificate_not_after = Some(365 * DAY_S);
        assert!(codes(&reports, 300 * DAY_S).is_empty());
        reports[0].database.as_mut().unwrap().standbys = vec![Standby {
            name: "us".to_owned(),
            is_synchronous: true,
            lag_bytes: Some(100),
            lag_ms: Some(60_000),
        }];
        let found = codes(&reports, 360 * DAY_S);
        assert_eq!(found, ["standby_lags:us", "certificate"]);
    }
}
