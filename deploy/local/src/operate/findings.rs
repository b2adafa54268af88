//! Collects and prints the findings of checks.

use std::thread;

use crate::launcher::{parallel::rethrow, show::say};

/// Exit code if a check fails.
pub(crate) const FAILED: u8 = 4;

/// The result of a check that has not failed.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Seen {
    Fine(String),
    /// It works, with a risk that the operator may have chosen.
    Warning(String),
    /// The check could not look at everything.
    Unknown(String),
}

impl From<String> for Seen {
    fn from(text: String) -> Self {
        Self::Fine(text)
    }
}

/// What a check has seen, or what is wrong and what to do.
pub(crate) type Finding<T = String> = anyhow::Result<T>;

/// Prints findings, and keeps those that have failed.
#[derive(Default)]
pub(crate) struct Report {
    is_quiet: bool,
    lines: Vec<String>,
    /// The name of each check, and what is wrong.
    pub(crate) failures: Vec<(String, String)>,
}

impl Report {
    pub(crate) fn quiet() -> Self {
        Self {
            is_quiet: true,
            ..Self::default()
        }
    }

    fn print(&mut self, line: String) {
        if !self.is_quiet {
            say(&line);
        }
        self.lines.push(line);
    }

    pub(super) fn note(&mut self, name: &str, advice: &str) {
        self.print(format!("note    {name}: {advice}"));
    }

    pub(crate) fn add(&mut self, name: &str, finding: Finding<impl Into<Seen>>) {
        let (verdict, text) = match finding.map(Into::into) {
            Ok(Seen::Fine(text)) => ("ok", text),
            Ok(Seen::Warning(text)) => ("warning", text),
            Ok(Seen::Unknown(text)) => ("unknown", text),
            Err(error) => {
                let text = command_line::explain(&error).to_string();
                self.failures.push((name.to_owned(), text.clone()));
                ("FAILED", text)
            }
        };
        self.print(format!("{verdict:<7} {name}: {text}"));
    }

    pub(crate) fn fail(&mut self, name: &str, error: anyhow::Error) {
        self.add(name, Finding::<Seen>::Err(error));
    }

    /// Runs the checks at once, because each can wait for a timeout. Their findings keep this order.
    pub(crate) fn side_by_side(&mut self, checks: &[&(dyn Fn(&mut Self) + Sync)]) {
        thread::scope(|scope| {
            let running = Vec::from_iter(checks.iter().map(|check| {
                scope.spawn(move || {
                    let mut part = Self::quiet();
                    check(&mut part);
                    part
                })
            }));
            for check in running {
                let part = rethrow(check.join());
                part.lines.into_iter().for_each(|line| self.print(line));
                self.failures.extend(part.failures);
            }
        });
    }

    pub(crate) fn exit_code(&self) -> u8 {
        if self.failures.is_empty() { 0 } else { FAILED }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;

    use super::*;

    #[test]
    fn checks_run_at_once_keep_their_order_and_only_a_failure_fails() {
        let both = Barrier::new(2);
        let mut report = Report::quiet();
        report.side_by_side(&[
            &|report| {
                both.wait();
                report.add("a", Ok(Seen::Unknown("no answer".to_owned())));
            },
            &|report| {
                report.add("b", Ok(Seen::Warning("plaintext".to_owned())));
                both.wait();
            },
        ]);
        assert_eq!(
            report.lines,
            ["unknown a: no answer", "warning b: plaintext"]
        );
        assert_eq!(report.exit_code(), 0);

        report.side_by_side(&[&|report| report.fail("c", anyhow::anyhow!("full"))]);
        assert_eq!(report.exit_code(), FAILED);
    }
}
