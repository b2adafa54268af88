//! Each `chaos` announces its active faults in a folder of the shop. So a run also reports the faults
//! of others, and the live page shows them.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    time::SystemTime,
};

use deploy_api::{ProcessKind, started};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::snapshot::Snapshot;
use crate::run::Fault;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Announcement {
    pub id: String,
    /// Without its times.
    pub fault: Fault,
    pub began: SystemTime,
    /// When it should heal.
    pub ends: Option<SystemTime>,
    /// The id and the start time of the program that holds it.
    holder: (u32, Option<u64>),
}

/// An announcement of this program, until it is dropped.
pub(super) struct Announced {
    pub(super) announcement: Announcement,
    file: PathBuf,
}

impl Announcement {
    pub(crate) fn is_own(&self) -> bool {
        self.holder.0 == std::process::id()
    }

    /// Oldest first. Deletes those of programs that were killed, because their faults heal.
    pub(super) fn all_in(folder: &Path) -> Vec<Self> {
        let read = |file: PathBuf| {
            file.extension().filter(|ending| *ending == "json")?;
            let read: Self = serde_json::from_slice(&fs::read(&file).ok()?).ok()?;
            if started(read.holder.0) != read.holder.1 {
                let _ = fs::remove_file(file);
                return None;
            }
            Some(read)
        };
        let files = fs::read_dir(folder).into_iter().flatten().flatten();
        let mut all = Vec::from_iter(files.filter_map(|entry| read(entry.path())));
        all.sort_by_key(|announcement| announcement.began);
        all
    }
}

impl Announced {
    pub(super) fn new(folder: &Path, id: &str, fault: Fault, began: SystemTime) -> Self {
        let pid = std::process::id();
        Self {
            announcement: Announcement {
                id: id.to_owned(),
                fault,
                began,
                ends: None,
                holder: (pid, started(pid)),
            },
            file: folder.join(format!("{}.json", Uuid::new_v4().simple())),
        }
    }

    /// A failure is only a warning, because the fault works without its announcement.
    pub(super) fn publish(&self) {
        let write = || {
            let new = self.file.with_extension("new");
            self.file.parent().map_or(Ok(()), fs::create_dir_all)?;
            fs::write(&new, serde_json::to_vec(&self.announcement)?)?;
            fs::rename(new, &self.file)
        };
        if let Err(error) = write() {
            let file = self.file.display();
            eprintln!("Other runs will not know this fault: cannot write {file}: {error}");
        }
    }
}

impl Drop for Announced {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.file);
    }
}

/// A fault for the report, with the regions that it hits. It has no times yet.
pub(crate) fn describe(name: &str, targets: &[String], snapshot: &Snapshot) -> Fault {
    let processes = || targets.iter().filter_map(|name| snapshot.process(name));
    let regions_of = |is_meant: fn(ProcessKind) -> bool| {
        let meant = processes().filter(|process| is_meant(process.kind));
        Vec::from_iter(BTreeSet::from_iter(meant.map(|of| of.region.clone())))
    };
    let hit = |node: &&String| targets.contains(node) || snapshot.faulty.contains(*node);
    let hits_node = processes().any(|process| process.kind == ProcessKind::Inventory);
    // Without a leader or its quorum, the stock of every region gets older.
    let is_global = name == "leader.transfer"
        || snapshot
            .leader
            .iter()
            .any(|leader| targets.contains(leader))
        || hits_node && snapshot.voters.iter().filter(hit).count() > 1
        || hits_node && snapshot.voters.len() < 3;
    Fault {
        name: name.to_owned(),
        target: targets.join(", "),
        without: regions_of(|kind| kind == ProcessKind::Edge),
        regions: match is_global {
            true => Vec::new(),
            false => regions_of(|_| true),
        },
        ..Fault::default()
    }
}
