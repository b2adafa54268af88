//! What the bucket has of a shop, how much it lacks, and what is due.
//!
//! Only the bucket's own listing counts: PostgreSQL also takes dropped WAL for archived.

use std::{
    collections::BTreeMap,
    time::{Duration, UNIX_EPOCH},
};

use anyhow::{Context, bail, ensure};
use deploy_api::Topology;

use super::pgbackrest::{Backup, Listing, Stanza};
use crate::{
    config::repository::Repository,
    operate::{
        backup,
        findings::{Finding, Seen},
    },
};

const HOUR_S: u64 = 60 * 60;
pub(super) const DAY_S: u64 = 24 * HOUR_S;

/// A restore repeats the later changes of stock from PostgreSQL.
const SNAPSHOT_INTERVAL_S: u64 = HOUR_S;

/// A restore replays the WAL since the last backup: a segment for each minute, or more.
const BACKUP_INTERVAL_S: u64 = 4 * HOUR_S;

/// For a full backup, and for a trial restore.
const WEEK_S: u64 = 7 * DAY_S;

/// A backup or a trial that is this late is a problem.
const SLACK_S: u64 = DAY_S;

/// Segments of 16 MiB in 4 GiB, which share a folder.
const SEGMENTS_IN_FOLDER: u64 = 256;

/// One can be on its way, and one can have ended since.
const MAX_WAITING_SEGMENTS: u64 = 2;

/// In the folder of [`own_files`]. It is empty, and has the time of the last trial restore.
pub(super) const CHECKED: &str = "checked";

/// In the same folder, while the keeper fails at something. So each machine knows that.
pub(super) const ERRORS: &str = "errors";

/// The folder with the shop's files that are not PostgreSQL's.
pub(super) fn own_files(stanza: &str) -> String {
    format!("shop/{stanza}")
}

pub(super) fn now_s() -> u64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_secs()
}

/// A snapshot of the inventory. Its state is from between the two Unix times.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Snapshot {
    pub(super) ended_s: u64,
    pub(super) began_s: u64,
}

impl Snapshot {
    pub(super) fn name(self) -> String {
        format!("inventory-{}-{}", self.began_s, self.ended_s)
    }

    /// The oldest first.
    pub(super) fn all_in(files: &Listing) -> Vec<Self> {
        let parse = |name: &String| {
            let (began, ended) = name.strip_prefix("inventory-")?.split_once('-')?;
            Some(Self {
                began_s: began.parse().ok()?,
                ended_s: ended.parse().ok()?,
            })
        };
        let mut all = Vec::from_iter(files.keys().filter_map(parse));
        all.sort();
        all
    }
}

/// The timeline and the number in the name of a WAL segment.
fn position(name: &str) -> Option<(u64, u64)> {
    let part = |at: usize| u64::from_str_radix(name.get(at..at + 8)?, 16).ok();
    Some((part(0)?, part(8)? * SEGMENTS_IN_FOLDER + part(16)?))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Task {
    FullBackup,
    IncrementalBackup,
    TrialRestore,
}

#[derive(Default)]
pub(super) struct Contents {
    now_s: u64,
    /// The timeline and the number of the segment that the primary writes.
    current: (u64, u64),
    /// Of the running database, the oldest first.
    backups: Vec<Backup>,
    /// The time of the oldest backup of any database in the stanza.
    oldest_s: Option<u64>,
    /// The time of the upload of each segment since the newest backup, by its number.
    segments: BTreeMap<u64, u64>,
    files: Listing,
    /// The text of [`ERRORS`].
    pub(super) errors: String,
    /// The name of each other stanza, and the time of its newest backup.
    others: Vec<(String, Option<u64>)>,
}

fn current_segment(topology: &Topology) -> anyhow::Result<(u64, u64)> {
    let url = topology.databases.get("orders");
    let mut psql = backup::postgres("psql", url.context("no database for the orders")?)?;
    psql.env("PGCONNECT_TIMEOUT", "5");
    psql.args(["-XAtc", "select pg_walfile_name(pg_current_wal_lsn())"]);
    position(&backup::run(&mut psql, 0)?).context("PostgreSQL names no segment")
}

fn newest_s(stanza: &Stanza) -> Option<u64> {
    stanza.backups.last().map(|backup| backup.timestamp.stop)
}

impl Contents {
    pub(super) fn read(
        repository: &Repository,
        stanza: &str,
        topology: &Topology,
    ) -> anyhow::Result<Self> {
        let mut contents = Self {
            current: current_segment(topology)?,
            ..Self::default()
        };
        for found in repository.stanzas()? {
            if found.name != stanza {
                contents.others.push((found.name.clone(), newest_s(&found)));
                continue;
            }
            let Some(database) = found.databases.iter().max_by_key(|database| database.id) else {
                continue;
            };
            contents.oldest_s = found.backups.first().map(|first| first.timestamp.start);
            contents.backups = found.backups;
            contents
                .backups
                .retain(|backup| backup.database.id == database.id);
            let wal = format!("archive/{stanza}/{}-{}", database.version, database.id);
            contents.read_segments(repository, &wal)?;
        }
        let own = own_files(stanza);
        contents.files = repository.list(&own)?;
        if contents.files.contains_key(ERRORS) {
            contents.errors = repository.get_text(&format!("{own}/{ERRORS}"))?;
        }
        contents.now_s = now_s();
        Ok(contents)
    }

    fn read_segments(&mut self, repository: &Repository, wal: &str) -> anyhow::Result<()> {
        let Some((first_timeline, first)) = self.start() else {
            return Ok(());
        };
        let (last_timeline, last) = self.current;
        for timeline in first_timeline..=last_timeline {
            for folder in first / SEGMENTS_IN_FOLDER..=last / SEGMENTS_IN_FOLDER {
                let listing = repository.list(&format!("{wal}/{timeline:08X}{folder:08X}"))?;
                // Whole segments have their checksum after the name.
                let whole = listing
                    .iter()
                    .filter(|(name, _)| name.find('-') == Some(24));
                let numbered = whole.filter_map(|(name, at_s)| Some((position(name)?.1, *at_s)));
                self.segments.extend(numbered);
            }
        }
        Ok(())
    }

    /// Where the WAL of the newest backup begins.
    fn start(&self) -> Option<(u64, u64)> {
        position(&self.backups.last()?.archive.start)
    }

    /// The first segment since the newest backup that the bucket lacks.
    fn first_missing(&self) -> Option<u64> {
        (self.start()?.1..).find(|number| !self.segments.contains_key(number))
    }

    fn has_gap(&self) -> bool {
        let later = |missing| self.segments.range(missing..).next();
        self.first_missing().and_then(later).is_some()
    }

    fn is_older(&self, time_s: Option<u64>, age_s: u64) -> bool {
        time_s.is_none_or(|time_s| self.now_s.saturating_sub(time_s) >= age_s)
    }

    fn last_backup_s(&self, kinds: &[&str]) -> Option<u64> {
        let mut backups = self.backups.iter();
        let found = backups.rfind(|backup| kinds.contains(&backup.kind.as_str()));
        found.map(|backup| backup.timestamp.stop)
    }

    fn newest_backup_s(&self) -> Option<u64> {
        self.backups.last().map(|backup| backup.timestamp.stop)
    }

    fn newest_snapshot_s(&self) -> Option<u64> {
        Snapshot::all_in(&self.files).pop().map(|at| at.ended_s)
    }

    fn has_newer_copy(&self) -> bool {
        let own_s = self.newest_backup_s();
        self.others.iter().any(|(_, at_s)| *at_s > own_s)
    }

    pub(super) fn has_backup(&self) -> bool {
        !self.backups.is_empty()
    }

    pub(super) fn needs_snapshot(&self) -> bool {
        self.is_older(self.newest_snapshot_s(), SNAPSHOT_INTERVAL_S)
    }

    pub(super) fn due(&self) -> Option<Task> {
        // A failover can skip segments that the former primary had not archived yet.
        let has_failed_over = self.start().is_some_and(|start| start.0 != self.current.0);
        if self.has_gap() || self.is_older(self.last_backup_s(&["full"]), WEEK_S) {
            Some(Task::FullBackup)
        } else if has_failed_over
            || self.has_newer_copy()
            || self.is_older(self.newest_backup_s(), BACKUP_INTERVAL_S)
        {
            Some(Task::IncrementalBackup)
        } else {
            let is_due = self.is_older(self.files.get(CHECKED).copied(), WEEK_S);
            is_due.then_some(Task::TrialRestore)
        }
    }

    /// The snapshots that no restore can need, because the next one is also before all backups.
    pub(super) fn outdated_snapshots(&self) -> Vec<Snapshot> {
        let mut all = Snapshot::all_in(&self.files);
        all.retain(|snapshot| Some(snapshot.ended_s) <= self.oldest_s);
        all.pop();
        all
    }

    /// The stanzas from before a restore, once this one has replaced them for `keep_s`.
    pub(super) fn outdated_stanzas(&self, keep_s: u64) -> impl Iterator<Item = &str> {
        let is_replaced = !self.is_older(self.newest_backup_s(), SLACK_S)
            && self.oldest_s.is_some()
            && self.is_older(self.oldest_s, keep_s);
        let others = self.others.iter();
        others
            .filter(move |(_, newest_s)| is_replaced && self.is_older(*newest_s, keep_s))
            .map(|(name, _)| name.as_str())
    }

    pub(super) fn judge(&self) -> Finding<Seen> {
        let age = |time_s: u64| {
            humantime::format_duration(Duration::from_secs(self.now_s.saturating_sub(time_s)))
        };
        ensure!(self.errors.is_empty(), self.errors.clone());
        let (Some(backup_s), Some(missing)) = (self.newest_backup_s(), self.first_missing()) else {
            bail!("the bucket has no backup of this shop yet");
        };
        let reached = self.segments.range(..missing).next_back();
        let lost = age(reached.map_or(backup_s, |(_, at_s)| *at_s));
        ensure!(
            !self.has_gap(),
            "the archive has a gap, so it lacks at least the last {lost}. The shop saves a new full backup"
        );
        let waiting = self.current.1.saturating_sub(missing);
        ensure!(
            waiting <= MAX_WAITING_SEGMENTS,
            "{waiting} segments of WAL wait for the bucket, so it lacks at least the last {lost}"
        );
        ensure!(
            !self.has_newer_copy(),
            "a restored copy of this shop has saved a newer backup, which a restore would take. Set BACKUP_BUCKET=none in that copy"
        );
        ensure!(
            !self.is_older(self.newest_snapshot_s(), 2 * SNAPSHOT_INTERVAL_S),
            "the bucket has no snapshot of the inventory from the last two hours"
        );
        ensure!(
            !self.is_older(Some(backup_s), SLACK_S),
            "the newest backup in the bucket is {} old",
            age(backup_s)
        );
        let checked_s = self.files.get(CHECKED).copied();
        let allowed_s = checked_s.map_or(0, |_| WEEK_S) + SLACK_S;
        ensure!(
            !self.is_older(checked_s.or(self.oldest_s), allowed_s),
            "the trial restore is overdue"
        );
        let seen = format!("the loss of all machines would now lose at most the last {lost}");
        Ok(match checked_s {
            Some(at_s) => Seen::Fine(format!("{seen}. A trial restore passed {} ago", age(at_s))),
            None => Seen::Unknown(format!(
                "no trial restore has run yet. If it passes, {seen}"
            )),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{super::pgbackrest::Span, *};

    const NOW_S: u64 = 100 * DAY_S;

    /// The backup began in segment 255, and the primary writes 258.
    fn whole() -> Contents {
        let snapshot = |age_s| Snapshot {
            began_s: NOW_S - age_s - 1,
            ended_s: NOW_S - age_s,
        };
        let files = [900, 800, 700, 100].map(|age_s| (snapshot(age_s).name(), 0));
        Contents {
            now_s: NOW_S,
            current: (1, 258),
            backups: vec![Backup {
                kind: "full".to_owned(),
                archive: Span {
                    start: "0000000100000000000000FF".to_owned(),
                    stop: String::new(),
                },
                timestamp: Span {
                    start: NOW_S - 600,
                    stop: NOW_S - 500,
                },
                ..Backup::default()
            }],
            oldest_s: Some(NOW_S - 600),
            segments: [(255, NOW_S - 160), (256, NOW_S - 100), (257, NOW_S - 40)].into(),
            files: Listing::from_iter(files.into_iter().chain([(CHECKED.to_owned(), NOW_S)])),
            errors: String::new(),
            others: vec![("earlier".to_owned(), Some(NOW_S - 30 * DAY_S))],
        }
    }

    #[test]
    fn a_whole_archive_says_how_much_it_lacks() {
        let contents = whole();
        let Seen::Fine(seen) = contents.judge().unwrap() else {
            panic!("not fine");
        };
        assert!(seen.contains("at most the last 40s"), "{seen}");
        assert_eq!(contents.due(), None);
        assert!(!contents.needs_snapshot());
    }

    #[test]
    fn each_fault_is_named_and_gets_its_remedy() {
        type Fault = fn(&mut Contents);
        let faults: [(Fault, &str, Option<Task>); 6] = [
            (|at| at.backups.clear(), "no backup", Some(Task::FullBackup)),
            (
                |at| at.segments.retain(|number, _| *number != 256),
                "a gap, so it lacks at least the last 2m 40s",
                Some(Task::FullBackup),
            ),
            (|at| at.current.1 += 3, "3 segments of WAL wait", None),
            (
                |at| at.others[0].1 = Some(NOW_S),
                "a restored copy",
                Some(Task::IncrementalBackup),
            ),
            (
                |at| at.errors = "the trial failed".to_owned(),
                "the trial failed",
                None,
            ),
            (
                |at| at.files.extend([(CHECKED.to_owned(), NOW_S - 9 * DAY_S)]),
                "trial restore is overdue",
                Some(Task::TrialRestore),
            ),
        ];
        for (fault, message, task) in faults {
            let mut contents = whole();
            fault(&mut contents);
            let said = contents.judge().unwrap_err().to_string();
            assert!(said.contains(message), "{said}");
            assert_eq!(contents.due(), task, "{message}");
        }
    }

    #[test]
    fn a_failover_gets_a_backup() {
        let mut contents = whole();
        contents.current.0 = 2;
        assert_eq!(contents.due(), Some(Task::IncrementalBackup));
    }

    #[test]
    fn only_what_no_restore_needs_is_deleted() {
        let mut contents = whole();
        let ages = contents.outdated_snapshots().into_iter();
        assert_eq!(
            Vec::from_iter(ages.map(|at| NOW_S - at.ended_s)),
            [900, 800]
        );
        // A shop that was restored to an early time keeps the way back.
        assert_eq!(contents.outdated_stanzas(14 * DAY_S).count(), 0);
        contents.oldest_s = Some(NOW_S - 15 * DAY_S);
        assert_eq!(contents.outdated_stanzas(14 * DAY_S).count(), 1);
        contents.backups.clear();
        contents.oldest_s = None;
        assert_eq!(contents.outdated_stanzas(14 * DAY_S).count(), 0);
        assert_eq!(contents.outdated_snapshots(), []);
    }
}
