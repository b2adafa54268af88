//! Watches a shop that has no Prometheus: audits it daily, and e-mails its owners when a problem begins
//! and when it ends. It keeps its state in files, because PostgreSQL may be the problem.

use std::{
    collections::BTreeMap,
    fs,
    path::Path,
    process::{Command, Stdio},
    time::{Duration, UNIX_EPOCH},
};

use anyhow::{Context, ensure};
use deploy_api::{Topology, installation::tool};
use lettre::Address;
use serde::{Deserialize, Serialize};

use super::mail;
use crate::{
    config::{secrets::write_private, settings::Settings, topology_dir::without_other_shop},
    launcher::build::Programs,
    operate::{
        backup,
        findings::{Finding, Seen},
    },
};

pub(crate) const INTERVAL: Duration = Duration::from_secs(20);

/// A problem begins or ends when it has lasted this long, so that a failover or a restart sends no mail.
const STEADY_S: u64 = 30;

/// A new shop needs longer for its certificate and its first backup.
const SLOW_CHECKS: [&str; 3] = ["https", "backup", "bucket"];
const SLOW_STEADY_S: u64 = 10 * 60;

const OWNERS_INTERVAL_S: u64 = 10 * 60;
const AUDIT_INTERVAL: Duration = Duration::from_secs(24 * 60 * 60);

const STATE_FILE: &str = "monitor.json";

/// Has the first findings of the last audit, or nothing.
const AUDIT_FILE: &str = "last-audit";
/// Exists while audits do not finish, since the first of them.
const UNFINISHED_FILE: &str = "unfinished-audit";
const MAX_AUDIT_LINES: usize = 10;

/// The exit code of `chaos audit` if the stores differ.
const VIOLATION: i32 = 4;

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct State {
    owners: Vec<String>,
    owners_read_s: u64,
    /// By the name of the check.
    problems: BTreeMap<String, Problem>,
}

#[derive(Clone, Serialize, Deserialize)]
struct Problem {
    text: String,
    first_s: u64,
    last_s: u64,
    is_told: bool,
    /// This machine reported its begin, so it reports its end.
    is_own: bool,
}

/// Names and texts.
#[derive(Debug, Default, PartialEq, Eq)]
struct News {
    begun: Vec<(String, String)>,
    ended: Vec<(String, String)>,
}

impl State {
    fn observe(&mut self, failures: Vec<(String, String)>, now_s: u64) -> News {
        for (name, text) in failures {
            let seen = self.problems.entry(name).or_insert(Problem {
                text: String::new(),
                first_s: now_s,
                last_s: now_s,
                is_told: false,
                is_own: false,
            });
            seen.text = text;
            seen.last_s = now_s;
        }
        let is_over = |seen: &Problem| now_s.saturating_sub(seen.last_s) >= STEADY_S;
        self.problems
            .retain(|_, seen| seen.is_told || !is_over(seen));
        let mut news = News::default();
        for (name, seen) in &self.problems {
            let steady_s = match SLOW_CHECKS.contains(&name.as_str()) {
                true => SLOW_STEADY_S,
                false => STEADY_S,
            };
            let entry = (name.clone(), seen.text.clone());
            if is_over(seen) {
                news.ended.push(entry);
            } else if !seen.is_told && seen.last_s.saturating_sub(seen.first_s) >= steady_s {
                news.begun.push(entry);
            }
        }
        news
    }

    fn mark_told(&mut self, news: &News, is_own: impl Fn(&str) -> bool) {
        for (name, _) in &news.begun {
            self.problems.entry(name.clone()).and_modify(|seen| {
                seen.is_told = true;
                seen.is_own = is_own(name);
            });
        }
        for (name, _) in &news.ended {
            self.problems.remove(name);
        }
    }
}

/// Compares the `failures` of the checks with those of earlier calls. `is_own` says whether this machine
/// reports a problem; another one may. A mail that fails is sent by a later call.
pub(crate) fn tell_owners(
    folder: &Path,
    (topology, settings): (&Topology, &Settings),
    failures: Vec<(String, String)>,
    is_own: impl Fn(&str) -> bool,
) -> anyhow::Result<()> {
    let file = folder.join(STATE_FILE);
    let stored = fs::read(&file).unwrap_or_default();
    let mut state: State = serde_json::from_slice(&stored).unwrap_or_default();
    let now_s = UNIX_EPOCH.elapsed()?.as_secs();
    if (state.owners.is_empty() || now_s.abs_diff(state.owners_read_s) >= OWNERS_INTERVAL_S)
        && let Ok(owners) = owners(topology)
    {
        state.owners = owners;
        state.owners_read_s = now_s;
    }
    let news = state.observe(failures, now_s);
    let is_mailed = |name: &str| match state.problems.get(name) {
        Some(seen) if seen.is_told => seen.is_own,
        _ => is_own(name),
    };
    let sent = send(settings, &state.owners, &news, is_mailed);
    if sent.is_ok() {
        state.mark_told(&news, is_own);
    }
    let changed = serde_json::to_vec(&state)?;
    // A full disk is one of the problems, and a mail without its mark would come again and again.
    if changed != stored && write_private(&file, &changed).is_err() {
        fs::write(&file, &changed).with_context(|| file.display().to_string())?;
    }
    sent.context("cannot e-mail the shop's problems to its owners")
}

fn owners(topology: &Topology) -> anyhow::Result<Vec<String>> {
    let url = topology.databases.get("accounts");
    let mut psql = backup::postgres("psql", url.context("no database for the accounts")?)?;
    psql.env("PGCONNECT_TIMEOUT", "5");
    // The first invitation gives its owner a placeholder.
    let real = "select email from staff where role = 'owner' and email not like '%@localhost'";
    psql.args(["-XAtc", real]);
    let printed = backup::run(&mut psql, 0)?;
    Ok(printed.lines().map(str::to_owned).collect())
}

fn send(
    settings: &Settings,
    owners: &[String],
    news: &News,
    is_own: impl Fn(&str) -> bool,
) -> anyhow::Result<()> {
    let list = |heading: &str, problems: &[(String, String)]| {
        let own = problems.iter().filter(|(name, _)| is_own(name));
        let items: String = own.map(|(_, text)| format!("- {text}\n")).collect();
        (!items.is_empty()).then(|| format!("{heading}\n\n{items}\n"))
    };
    let begun = list("These problems have begun:", &news.begun);
    let ended = list("These problems have ended:", &news.ended);
    let domain = &settings.shop.domain;
    let subject = match (&begun, &ended) {
        (Some(_), _) => format!("Problem at {domain}"),
        (None, Some(_)) => format!("Resolved at {domain}"),
        (None, None) => return Ok(()),
    };
    let mut recipients: Vec<Address> = owners.iter().filter_map(|at| at.parse().ok()).collect();
    if recipients.is_empty() {
        recipients.push(settings.mail_from.email.clone());
    }
    let mut text: String = begun.into_iter().chain(ended).collect();
    text.push_str("`storefront doctor` lists all current problems.\n");
    mail::send(settings, &recipients, &subject, text)
}

/// Audits the shop, unless an audit has agreed within a day. Call it hourly.
pub(crate) fn audit_if_due(
    folder: &Path,
    topology: &Topology,
    settings: &Settings,
) -> anyhow::Result<()> {
    let file = folder.join(AUDIT_FILE);
    let agreed = fs::metadata(&file).ok().filter(|found| found.len() == 0);
    if agreed.and_then(age).is_some_and(|age| age < AUDIT_INTERVAL) {
        return Ok(());
    }
    let unfinished = folder.join(UNFINISHED_FILE);
    if !unfinished.exists() {
        write_private(&unfinished, b"")?;
    }
    let mut chaos = Command::new(Programs::build(&["chaos"], false)?.path("chaos"));
    let secrets = tempfile::tempdir()?;
    settings.write_secrets(secrets.path())?;
    without_other_shop(&mut chaos)
        .arg("audit")
        .env_remove("PAYMENT_URL")
        .envs(settings.payment_variables(secrets.path()));
    // On a shop's machines, `chaos` finds the site file.
    if topology.site.is_none() {
        chaos.args(["--name", &topology.name]);
    }
    let done = chaos.stdin(Stdio::null()).output()?;
    let mut findings = String::new();
    if !done.status.success() {
        // The other checks report a store that does not answer.
        ensure!(
            done.status.code() == Some(VIOLATION),
            "the audit did not finish: {}",
            String::from_utf8_lossy(&done.stderr).trim()
        );
        let printed = String::from_utf8_lossy(&done.stdout);
        let lines = printed.lines().take(MAX_AUDIT_LINES);
        findings = format!("\n{}", Vec::from_iter(lines).join("\n"));
    }
    write_private(&file, findings.as_bytes())?;
    Ok(fs::remove_file(unfinished)?)
}

fn age(file: fs::Metadata) -> Option<Duration> {
    file.modified().ok()?.elapsed().ok()
}

pub(crate) fn last_audit(folder: &Path) -> Finding<Seen> {
    let unfinished = fs::metadata(folder.join(UNFINISHED_FILE)).ok();
    ensure!(
        unfinished
            .and_then(age)
            .is_none_or(|age| age < AUDIT_INTERVAL),
        "no audit has finished for a day. Run `{} audit`, which says what fails",
        tool("chaos")
    );
    let Ok(findings) = fs::read_to_string(folder.join(AUDIT_FILE)) else {
        let when = "none has run here yet. The first one runs an hour after the start";
        return Ok(Seen::Unknown(when.to_owned()));
    };
    ensure!(
        findings.is_empty(),
        "the stores disagreed at the last audit, which is repeated hourly. Run `{} audit`, and see docs/operate/audit.md{findings}",
        tool("chaos")
    );
    Ok(Seen::Fine("the last one agreed".to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The times of the mails, when the check fails at the times in `failing`.
    fn mails(
        name: &str,
        failing: impl Fn(u64) -> bool,
        can_send: impl Fn(u64) -> bool,
    ) -> Vec<u64> {
        let mut state = State::default();
        let mut sent = Vec::new();
        for now_s in (0..1_000).step_by(20) {
            let failures = failing(now_s).then(|| (name.to_owned(), now_s.to_string()));
            let news = state.observe(Vec::from_iter(failures), now_s);
            if news != News::default() && can_send(now_s) {
                state.mark_told(&news, |_| true);
                sent.push(now_s);
            }
        }
        sent
    }

    #[test]
    fn a_day_without_a_finished_audit_is_a_problem() {
        let folder = tempfile::tempdir().unwrap();
        let marker = fs::File::create(folder.path().join(UNFINISHED_FILE)).unwrap();
        last_audit(folder.path()).unwrap();
        marker.set_modified(UNIX_EPOCH).unwrap();
        last_audit(folder.path()).unwrap_err();
    }

    #[test]
    fn a_problem_is_told_once_when_it_begins_and_once_when_it_ends() {
        let flapping = |now_s| (100..=400).contains(&now_s) && now_s != 200;
        assert_eq!(mails("disk", flapping, |_| true), [140, 440]);
        assert_eq!(mails("disk", flapping, |now_s| now_s >= 300), [300, 440]);
        assert!(mails("disk", |now_s| now_s == 100, |_| true).is_empty());
        assert!(mails("backup", flapping, |_| true).is_empty());
    }
}
