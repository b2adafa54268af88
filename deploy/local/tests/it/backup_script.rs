//! `deploy/backup save`, with small programs in the place of the containers. `nightly::backup`
//! restores a real shop.

use std::{
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::{Command, Output},
    thread,
};

use tempfile::TempDir;
use test_support::eventually_blocking;

use super::running::text;

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../backup");

/// A complete backup.
const FILES: [&str; 7] = [
    "accounts.dump",
    "catalog.dump",
    "inventory",
    "notifications.dump",
    "orders.dump",
    "pictures.tar",
    "time",
];

/// Programs that the script runs. `compose` gets `exec -T SERVICE COMMAND...`, or the like with `run`.
const PROGRAMS: [(&str, &str); 6] = [
    (
        "compose",
        "case $1 in exec) shift 3 ;; run) shift 5 ;; *) exit 9 ;; esac; exec \"$@\"",
    ),
    ("psql", "echo 7001"),
    ("find", "echo /data/identity.json"),
    ("inventoryctl", "echo snapshot"),
    (
        "pg_dump",
        "test \"$3\" != \"$BROKEN\" || exit 1; until test -z \"$WAIT_FOR\" || test -e \"$WAIT_FOR\"; do sleep 0.02; done; echo \"$3\"",
    ),
    // Somebody uploads an image during the backup.
    (
        "tar",
        "echo pictures; echo 'tar: .: file changed as we read it' >&2; exit 1",
    ),
];

struct Disk {
    folder: TempDir,
}

impl Disk {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let programs = folder.path().join("programs");
        fs::create_dir(&programs).unwrap();
        fs::create_dir(folder.path().join("backups")).unwrap();
        for (name, line) in PROGRAMS {
            let file = programs.join(name);
            fs::write(&file, format!("#!/bin/sh\n{line}\n")).unwrap();
            fs::set_permissions(&file, fs::Permissions::from_mode(0o755)).unwrap();
        }
        Self { folder }
    }

    fn backups(&self) -> PathBuf {
        self.folder.path().join("backups")
    }

    /// `deploy/backup save` for a path below `backups`.
    fn save(&self, name: &str) -> Command {
        self.command("save", name)
    }

    fn daily(&self, keep: &str) -> Output {
        let settings = self.folder.path().join("shop.env");
        let folder = self.backups().display().to_string();
        fs::write(
            &settings,
            format!("BACKUP_DIR='{folder}'\r\nBACKUP_KEEP={keep}\r\n"),
        )
        .unwrap();
        let save = self.save("");
        let variables = save
            .get_envs()
            .filter_map(|(name, value)| Some((name, value?)));
        run(Command::new(SCRIPT)
            .arg("daily")
            .envs(variables)
            .env("SETTINGS", settings))
    }

    fn command(&self, action: &str, name: &str) -> Command {
        let programs = self.folder.path().join("programs");
        let path = std::env::var("PATH").unwrap();
        let mut command = Command::new(SCRIPT);
        command
            .arg(action)
            .arg(format!("{}/{name}", self.backups().display()))
            .env("COMPOSE", programs.join("compose"))
            .env("PATH", format!("{}:{path}", programs.display()))
            .env("BROKEN", "")
            .env("WAIT_FOR", "");
        command
    }
}

fn run(command: &mut Command) -> Output {
    command.output().unwrap()
}

/// The sorted names in a folder.
fn names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap();
    let mut names: Vec<String> = entries
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    names.sort();
    names
}

#[test]
fn an_image_or_a_slash_does_not_end_a_backup() {
    let disk = Disk::new();
    fs::create_dir(disk.backups().join("today")).unwrap();
    let saved = run(&mut disk.save("today//"));
    assert!(saved.status.success(), "{}", text(&saved));
    assert!(text(&saved).contains("backups/today\n"), "{}", text(&saved));
    assert_eq!(names(&disk.backups()), ["today"]);
    assert_eq!(names(&disk.backups().join("today")), FILES);
}

#[test]
fn a_failed_backup_leaves_nothing() {
    let disk = Disk::new();
    let failed = run(disk.save("today").env("BROKEN", "catalog"));
    assert!(!failed.status.success());
    assert!(text(&failed).contains("Nothing is saved"));
    assert!(names(&disk.backups()).is_empty());
}

#[test]
fn a_restore_first_looks_for_all_files() {
    let disk = Disk::new();
    assert!(run(&mut disk.save("today")).status.success());
    fs::remove_file(disk.backups().join("today/orders.dump")).unwrap();
    // Nothing starts: the small program in the place of Compose would fail.
    let refused = run(&mut disk.command("restore", "today"));
    assert_eq!(refused.status.code(), Some(1));
    assert!(text(&refused).contains("orders.dump is missing"));
}

#[test]
fn a_restore_leaves_an_existing_inventory_alone() {
    let disk = Disk::new();
    assert!(run(&mut disk.save("today")).status.success());
    let refused = text(&run(&mut disk.command("restore", "today")));
    assert!(refused.contains("overwrites nothing"), "{refused}");
}

#[test]
fn retention_keeps_the_new_backup_and_those_of_another_database() {
    let disk = Disk::new();
    let other = "2020-01-01T000000Z";
    for (name, id) in [(other, "7000\n"), ("2999-01-01T000000Z", "7001\n")] {
        fs::create_dir(disk.backups().join(name)).unwrap();
        fs::write(disk.backups().join(name).join("database-id"), id).unwrap();
    }
    assert!(text(&disk.daily("0")).contains("BACKUP_KEEP must be"));
    let done = disk.daily("1");
    assert!(done.status.success(), "{}", text(&done));
    let left = names(&disk.backups());
    assert_eq!(left.len(), 2, "{left:?}");
    assert_eq!(left[0], other);
    assert!(disk.backups().join(&left[1]).join("orders.dump").exists());
}

#[test]
fn two_backups_with_one_name_do_not_disturb_each_other() {
    let disk = Disk::new();
    let signal = disk.folder.path().join("continue");
    let mut slow = disk.save("today");
    slow.env("WAIT_FOR", &signal);
    let slow = thread::spawn(move || run(&mut slow));
    eventually_blocking("the first backup to begin", || names(&disk.backups()).pop());
    let quick = run(&mut disk.save("today"));
    assert!(quick.status.success(), "{}", text(&quick));
    fs::write(&signal, "").unwrap();
    let slow = slow.join().unwrap();
    assert!(!slow.status.success(), "{}", text(&slow));
    assert_eq!(names(&disk.backups()), ["today"]);
    assert_eq!(names(&disk.backups().join("today")), FILES);

    let refused = run(&mut disk.save("today"));
    assert!(text(&refused).contains("already exists"));
    assert_eq!(names(&disk.backups().join("today")), FILES);
}

#[test]
fn a_daily_backup_follows_the_settings() {
    let disk = Disk::new();
    for old in ["2020-01-01T000000Z", "2020-01-02T000000Z", "mine"] {
        fs::create_dir(disk.backups().join(old)).unwrap();
    }
    let done = disk.daily("2");
    assert!(done.status.success(), "{}", text(&done));
    assert_eq!(fs::read_dir(disk.backups()).unwrap().count(), 3);
    assert!(!disk.backups().join("2020-01-01T000000Z").exists());
    assert!(disk.backups().join("mine").exists());
}
