//! JUnit XML for CI servers. Each check is a test case.

use std::fmt::Write;

use texts::xml::escape;

use super::story::verdict;
use crate::{
    check::Outcome,
    run::{Grade, Run},
};

pub fn junit(run: &Run) -> String {
    let count = |outcome| {
        run.checks
            .iter()
            .filter(|check| check.outcome == outcome)
            .count()
    };
    let failed = count(Outcome::Fail);
    let mut open = Vec::from_iter(run.invalid.iter().chain(&run.aborted).cloned());
    // A CI server takes skipped test cases for a success.
    if run.grade() == Grade::Invalid && open.is_empty() && count(Outcome::Undecided) == 0 {
        open.push(verdict(run));
    }
    let errors = count(Outcome::Undecided) + open.len();
    let tests = run.checks.len() + run.waived.len() + open.len();
    let seconds = run.length_ms as f64 / 1e3;
    let name = escape(&run.name);
    let mut xml = format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n<testsuite name=\"{name}\" tests=\"{tests}\" failures=\"{failed}\" \
         errors=\"{errors}\" skipped=\"{}\" time=\"{seconds:.3}\" timestamp=\"{}\">\n",
        count(Outcome::Skipped) + run.waived.len(),
        escape(&run.began_at),
    );
    for why in &open {
        let _ = writeln!(
            xml,
            "<testcase classname=\"{name}\" name=\"valid\"><error message=\"{}\"/></testcase>",
            escape(why)
        );
    }
    for check in &run.checks {
        let _ = write!(
            xml,
            "<testcase classname=\"{name}\" name=\"{}\">",
            escape(&check.check)
        );
        let summary = escape(&check.summary);
        let _ = match check.outcome {
            Outcome::Pass => Ok(()),
            Outcome::Skipped => write!(xml, "<skipped message=\"{summary}\"/>"),
            Outcome::Undecided => write!(xml, "<error message=\"{summary}\"/>"),
            Outcome::Fail => {
                let details = check.violations.iter().map(|violation| {
                    format!("{}\n{}", violation.what, violation.operations.join("\n"))
                });
                let details: Vec<String> = details.collect();
                write!(
                    xml,
                    "<failure message=\"{summary}\">{}</failure>",
                    escape(&details.join("\n\n"))
                )
            }
        };
        xml.push_str("</testcase>\n");
    }
    for waiver in &run.waived {
        let _ = writeln!(
            xml,
            "<testcase classname=\"{name}\" name=\"{}\"><skipped message=\"waived: {}\"/></testcase>",
            escape(&waiver.verdict.check),
            escape(&waiver.summary())
        );
    }
    xml.push_str("</testsuite>\n</testsuites>\n");
    xml
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::{Verdict, Violation};

    #[test]
    fn every_check_is_a_test_case() {
        let violation = Violation {
            what: "a < b".to_owned(),
            operations: vec!["purchase".to_owned()],
        };
        let checks = vec![
            Verdict::new("no_oversell", Outcome::Pass, "fine".to_owned(), Vec::new()),
            Verdict::new(
                "linearizable",
                Outcome::Pass,
                "1 \"wrong\"".to_owned(),
                vec![violation],
            ),
            Verdict::skipped("bounded_staleness", "no data"),
        ];
        let xml = junit(&Run {
            name: "dr\u{ffff}i\u{1b}ll".to_owned(),
            checks,
            invalid: Some("no effect".to_owned()),
            ..Run::default()
        });
        assert!(xml.contains("<testsuite name=\"drill\""), "{xml}");
        assert!(
            xml.contains("tests=\"4\" failures=\"1\" errors=\"1\" skipped=\"1\""),
            "{xml}"
        );
        assert!(
            xml.contains("<failure message=\"1 &quot;wrong&quot;\">a &lt; b\npurchase</failure>"),
            "{xml}"
        );
    }
}
