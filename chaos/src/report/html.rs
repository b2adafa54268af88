//! The report of a run as a single HTML page.

use askama::Template;

use super::{
    chart, downtime,
    figure::{MS, recovery_times, seconds},
    headlines::{Headline, Phase, headlines, phases},
    regions::Regions,
    story,
};
use crate::{
    check::{Outcome, Verdict},
    run::{Fault, Run, Waiver},
};

#[derive(Template)]
#[template(path = "report.html")]
struct Page<'a> {
    run: &'a Run,
    word: &'static str,
    verdict: String,
    sentences: Vec<String>,
    headlines: Vec<Headline>,
    timeline: String,
    kinds: Vec<(usize, String)>,
    phases: Vec<Phase>,
    checks: Vec<Row<'a>>,
    /// Each fault, with the times of its recovery.
    recoveries: Vec<(String, [String; 10])>,
    downtime_header: [&'static str; 6],
    downtime_rows: Vec<[String; 6]>,
    downtime_legend: &'static str,
    faults: &'a [Fault],
}

impl Page<'_> {
    fn time(&self, ms: &u64) -> String {
        seconds(*ms)
    }

    fn end(&self, ms: &Option<u64>) -> String {
        ms.map_or("the end".to_owned(), seconds)
    }
}

/// A row in the table of checks.
struct Row<'a> {
    check: &'a Verdict,
    name: String,
    word: &'static str,
    summary: String,
}

pub fn html(run: &Run) -> Result<String, askama::Error> {
    html_with(run, &Regions::default())
}

pub(crate) fn html_with(run: &Run, regions: &Regions) -> Result<String, askama::Error> {
    let mut checks: Vec<Row<'_>> = run.checks.iter().map(row).collect();
    checks.sort_by_key(|row| match row.check.outcome {
        Outcome::Fail => 0,
        Outcome::Undecided => 1,
        Outcome::Pass => 2,
        Outcome::Skipped => 3,
    });
    checks.extend(run.waived.iter().map(waived_row));
    let recoveries = recovery_times(run).into_iter().map(|of| {
        let times = [
            of.detected,
            of.elected,
            of.rto,
            of.normal_latency,
            of.backlog,
            of.in_sync,
            of.alarm,
            of.primary,
            of.sign_in,
            of.ship,
        ];
        times.map(|time| time.with_unit(MS))
    });
    let kinds = chart::kinds(run)
        .into_iter()
        .enumerate()
        .map(|(at, kind)| (at.min(chart::SHADES - 1), kind))
        .collect();
    let page = Page {
        run,
        word: story::word(run.grade()),
        verdict: story::verdict(run),
        sentences: story::sentences(run),
        headlines: headlines(run),
        timeline: chart::timeline(run, regions),
        kinds,
        phases: phases(run),
        checks,
        recoveries: run
            .faults
            .iter()
            .map(Fault::label)
            .zip(recoveries)
            .collect(),
        downtime_header: downtime::HEADER,
        downtime_rows: run.downtime.iter().map(downtime::row).collect(),
        downtime_legend: downtime::LEGEND,
        faults: &run.faults,
    };
    page.render()
}

fn row(check: &Verdict) -> Row<'_> {
    let word = match check.outcome {
        Outcome::Pass => "pass",
        Outcome::Fail => "fail",
        Outcome::Undecided => "undecided",
        Outcome::Skipped => "skipped",
    };
    Row {
        check,
        name: check.check.replace('_', " "),
        word,
        summary: check.summary.clone(),
    }
}

fn waived_row(waiver: &Waiver) -> Row<'_> {
    Row {
        word: "waived",
        summary: waiver.summary(),
        ..row(&waiver.verdict)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        check::Violation,
        run::{Outage, Recovered, Recovery},
    };

    #[test]
    fn the_page_loads_nothing_and_escapes_text() {
        let violation = Violation {
            what: "<script>alert(1)</script>".to_owned(),
            operations: vec!["a & b".to_owned()],
        };
        let checks = vec![Verdict::new(
            "linearizable",
            Outcome::Pass,
            "1 of 2".to_owned(),
            vec![violation],
        )];
        let faults = vec![Fault {
            name: "<kill>".to_owned(),
            target: "a\"b".to_owned(),
            from_ms: 1_000,
            ..Fault::default()
        }];
        let phases = Recovered {
            backlog_ms: Some(4_321),
            in_sync_ms: Some(1_234),
            ..Recovered::default()
        };
        let outages = vec![Outage {
            region: "eu".to_owned(),
            ..Outage::default()
        }];
        let recovery = Some(Recovery {
            faults: vec![phases],
            outages,
            ..Recovery::default()
        });
        let run = Run {
            name: "<drill>".to_owned(),
            length_ms: 5_000,
            checks,
            faults,
            recovery,
            ..Run::default()
        };
        let page = html(&run).unwrap();
        let tight: String = page.split_whitespace().collect();
        assert!(
            tight.contains(">unknown</td><tdclass=\"n\">4.3s</td><tdclass=\"n\">1.2s</td>"),
            "{page}"
        );
        assert!(
            page.contains("FAIL")
                && page.contains("Failed checks: linearizable.")
                && page.contains("at the edges of eu,")
        );
        assert!(
            !page.contains("<script>alert")
                && !page.contains("<drill>")
                && !page.contains("<kill>"),
            "{page}"
        );
        for outside in ["http://", "https://", "src=", "@import", "url("] {
            assert!(!page.contains(outside), "the page loads {outside}");
        }
    }
}
