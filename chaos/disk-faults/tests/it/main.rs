//! Tests which changes survive a simulated power failure.

#![allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]

use std::{fs, path::PathBuf, process::Command};

use disk_faults::{DiskFaults, Switch, Undone};

struct Disk {
    _folder: tempfile::TempDir,
    data: PathBuf,
    faults: DiskFaults,
}

fn disk() -> Disk {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    let faults = DiskFaults::new(&data, &folder.path().join("state")).unwrap();
    Disk {
        data,
        faults,
        _folder: folder,
    }
}

impl Disk {
    /// Runs a script in the data directory, and returns whether it succeeded.
    fn run(&self, script: &str) -> bool {
        let mut shell = Command::new("sh");
        self.faults.apply(&mut shell).unwrap();
        // Some scripts fail on purpose, so hide their errors.
        shell
            .args(["-c", script])
            .current_dir(&self.data)
            .stderr(std::process::Stdio::null())
            .status()
            .unwrap()
            .success()
    }

    fn read(&self, name: &str) -> Option<String> {
        fs::read_to_string(self.data.join(name)).ok()
    }
}

#[test]
fn only_synced_data_survives_a_power_failure() {
    let disk = disk();
    let file = disk.data.join("kept").display().to_string();
    assert!(disk.run(&format!(
        "echo one > {file}; sync {file}; echo two >> {file}"
    )));
    assert_eq!(
        disk.read("kept").as_deref(),
        Some("one\ntwo\n"),
        "before the power failure, the page cache has both lines"
    );
    assert_eq!(
        disk.faults.undo_unsynced().unwrap(),
        Undone {
            writes: 1,
            names: 0
        }
    );
    assert_eq!(disk.read("kept").as_deref(), Some("one\n"));

    let lost = disk.data.join("lost").display().to_string();
    assert!(disk.run(&format!("echo one > {lost}; echo three > {file}")));
    disk.faults.undo_unsynced().unwrap();
    assert_eq!(disk.read("lost"), None, "an unsynced file survived");
    assert_eq!(
        disk.read("kept").as_deref(),
        Some("one\n"),
        "a truncated file lost its synced content"
    );
}

#[test]
fn renames_survive_only_if_the_directory_was_synced() {
    let disk = disk();
    let at = |name: &str| disk.data.join(name).display().to_string();
    let old = at("old");
    let new = at("new");
    let all = disk.data.display().to_string();
    assert!(disk.run(&format!("echo one > {old}; sync {old} {all}")));
    let rename = format!("perl -e 'rename \"{old}\", \"{new}\"'"); // the library wraps rename(2), and mv calls renameat2
    assert!(disk.run(&rename));
    disk.faults.undo_unsynced().unwrap();
    assert!(disk.read("old").is_some());
    assert!(disk.read("new").is_none());
    assert!(disk.run(&format!("{rename}; sync {all}")));
    disk.faults.undo_unsynced().unwrap();
    assert!(disk.read("old").is_none());
    assert!(disk.read("new").is_some());
}

#[test]
fn after_a_failed_sync_only_data_that_is_written_again_survives() {
    let disk = disk();
    let file = disk.data.join("file").display().to_string();
    let write = format!("echo one > {file}");
    let sync = format!("sync {file}");
    for (next, survivor) in [
        (sync.clone(), None),
        (format!("{write}; {sync}"), Some("one\n")),
    ] {
        assert!(disk.run(&write));
        disk.faults.switch(Switch::SyncFails, true).unwrap();
        assert!(!disk.run(&sync));
        disk.faults.switch(Switch::SyncFails, false).unwrap();
        assert!(disk.run(&next));
        assert_eq!(
            disk.read("file").as_deref(),
            Some("one\n"),
            "before the power failure, the page cache has the line"
        );
        disk.faults.undo_unsynced().unwrap();
        assert_eq!(disk.read("file").as_deref(), survivor, "after {next:?}");
    }
}

#[test]
fn a_full_disk_and_ignored_syncs_can_be_simulated() {
    let disk = disk();
    let file = disk.data.join("file").display().to_string();
    disk.faults.switch(Switch::Full, true).unwrap();
    assert!(!disk.run(&format!("echo one > {file}")));
    disk.faults.switch(Switch::Full, false).unwrap();
    assert!(disk.run(&format!("echo one > {file}; sync {file}")));
    disk.faults.switch(Switch::SyncLies, true).unwrap();
    assert!(disk.run(&format!("echo two >> {file}; sync {file}")));
    disk.faults.undo_unsynced().unwrap();
    assert_eq!(
        disk.read("file").as_deref(),
        Some("one\n"),
        "an ignored sync saved data"
    );
}
