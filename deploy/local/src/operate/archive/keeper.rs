//! Fills the archive, beside PostgreSQL's primary, and checks it.

use std::{
    fs::{self, File},
    io::{Seek, Write},
    path::{Path, PathBuf},
    process::Command,
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use deploy_api::Topology;
use local_servers::postgres_client;

use super::{
    PROBLEM_FILE,
    contents::{CHECKED, Contents, DAY_S, ERRORS, Snapshot, Task, now_s, own_files},
    fetch::{self, CERTIFICATE_ARCHIVE, OTHER_SETTINGS, SETTINGS, SHOP_ID},
    pgbackrest::{finish, variable},
};
use crate::{
    config::{packaged, repository::Repository, secrets::write_private, settings::Settings},
    launcher::{build::Programs, parallel::rethrow, show::step},
    operate::backup::{self, INVENTORYCTL, encryption::Plaintext},
};

pub(crate) const PASS_INTERVAL: Duration = Duration::from_secs(10);

/// For an archive that needs nothing. A look costs about seven requests.
const LOOK_INTERVAL: Duration = Duration::from_secs(60);

/// After a backup or a trial has failed twice. Each can transfer the whole database. A failover explains
/// a first failure.
const RETRY_PAUSE: Duration = Duration::from_secs(15 * 60);

/// The shop beside its primary.
#[derive(Clone)]
pub(crate) struct Primary {
    /// The id in its backups.
    pub(crate) shop: String,
    pub(crate) stanza: String,
    pub(crate) topology: Topology,
    /// The folder of the server, by the path that PostgreSQL has for it.
    pub(crate) server: PathBuf,
    /// An address, or the folder of the socket.
    pub(crate) host: String,
    pub(crate) port: u16,
    pub(crate) password: String,
    /// Where the edge keeps its public certificates.
    pub(crate) certificates: PathBuf,
}

pub(crate) struct Keeper {
    settings: Settings,
    repository: Repository,
    /// For its finding, and for temporary files.
    folder: PathBuf,
    /// The stanza fits the database.
    is_set_up: bool,
    /// The bucket has the current ones.
    has_settings: bool,
    next_look: Instant,
    running: Option<JoinHandle<anyhow::Result<()>>>,
    /// The time of the next attempt, and the error of the last one.
    failure: Option<(Instant, String)>,
}

impl Keeper {
    /// `None` for a shop without a bucket.
    pub(crate) fn new(settings: &Settings, folder: &Path) -> Option<Self> {
        Some(Self {
            repository: Repository(settings.backups.off_site.bucket()?.clone()),
            settings: settings.clone(),
            folder: folder.to_owned(),
            is_set_up: false,
            has_settings: false,
            next_look: Instant::now(),
            running: None,
            failure: None,
        })
    }

    /// Does what is due, and records what is wrong. Call it every [`PASS_INTERVAL`].
    pub(crate) fn pass(&mut self, primary: &Primary) -> anyhow::Result<()> {
        if let Some(ended) = self.running.take_if(|task| task.is_finished()) {
            let error = rethrow(ended.join()).err();
            let pause = self.failure.as_ref().map_or(PASS_INTERVAL, |_| RETRY_PAUSE);
            self.failure = error.map(|error| (Instant::now() + pause, format!("{error:#}")));
            // A new shop has its certificates by now.
            self.has_settings = false;
        } else if Instant::now() < self.next_look {
            return Ok(());
        }
        let problem = self.look(primary).err().map(|error| format!("{error:#}"));
        self.next_look = Instant::now() + LOOK_INTERVAL;
        let file = self.folder.join(PROBLEM_FILE);
        write_private(&file, problem.unwrap_or_default().as_bytes())
    }

    /// No part that fails keeps another from running.
    fn look(&mut self, primary: &Primary) -> anyhow::Result<()> {
        if !self.is_set_up {
            self.set_up(primary)?;
        }
        let mut contents = Contents::read(&self.repository, &primary.stanza, &primary.topology)?;
        let mut errors = Vec::new();
        // The first backup needs an earlier snapshot.
        if contents.needs_snapshot() {
            self.has_settings = false;
            let saved = self.save_snapshot(primary);
            errors.extend(saved.context("cannot archive the inventory").err());
            errors.extend(self.delete_outdated(primary, &contents).err());
        }
        if !self.has_settings {
            let saved = self.save_settings(primary);
            self.has_settings = saved.is_ok();
            errors.extend(saved.context("cannot archive the settings").err());
        }
        let may_begin = self.running.is_none()
            && (self.failure.as_ref()).is_none_or(|(at, _)| *at <= Instant::now());
        match contents.due() {
            Some(task) if may_begin => self.begin(task, primary),
            Some(_) => {}
            None => self.failure = None,
        }
        let failure = self.failure.iter().map(|(_, error)| error.clone());
        let errors = failure.chain(errors.iter().map(|error| format!("{error:#}")));
        let errors = Vec::from_iter(errors).join("; ");
        if errors != contents.errors {
            let path = format!("{}/{ERRORS}", own_files(&primary.stanza));
            match errors.is_empty() {
                true => self.repository.remove(&path)?,
                false => self.repository.put(&path, file_with(&errors)?)?,
            }
            contents.errors = errors;
        }
        contents.judge().map(drop)
    }

    fn set_up(&mut self, primary: &Primary) -> anyhow::Result<()> {
        let repository = &self.repository;
        repository.stanzas()?;
        let (folder, name) = SHOP_ID.split_once('/').unwrap_or_default();
        if repository.list(folder)?.contains_key(name) {
            ensure!(
                repository.get_text(SHOP_ID)? == primary.shop,
                "the bucket has the archive of another shop with this BACKUP_KEY. Restore that one, or delete BACKUP_KEY from the settings, and run `recovery-file` again"
            );
        } else {
            repository.put(SHOP_ID, file_with(&primary.shop)?)?;
        }
        let of_stanza = |action| finish(&mut with_server(repository, primary, action));
        of_stanza("stanza-create").or_else(|error| of_stanza("stanza-upgrade").or(Err(error)))?;
        self.is_set_up = true;
        Ok(())
    }

    fn save_snapshot(&self, primary: &Primary) -> anyhow::Result<()> {
        let own = own_files(&primary.stanza);
        let scratch = Plaintext::named(&self.folder.join("snapshot-for-archive"))?;
        let file = scratch.folder.join(backup::SNAPSHOT);
        let began_s = now_s();
        let programs = Programs::build(&[INVENTORYCTL], false)?;
        let mut save = backup::as_operator(&programs.path(INVENTORYCTL), &primary.topology)?;
        backup::run(save.args(["snapshot", "save"]).arg(&file), 0)?;
        let ended_s = now_s();
        let name = Snapshot { ended_s, began_s }.name();
        (self.repository).put(&format!("{own}/{name}"), File::open(file)?)
    }

    fn delete_outdated(&self, primary: &Primary, contents: &Contents) -> anyhow::Result<()> {
        let own = own_files(&primary.stanza);
        for snapshot in contents.outdated_snapshots() {
            (self.repository).remove(&format!("{own}/{}", snapshot.name()))?;
        }
        for stanza in contents.outdated_stanzas(self.settings.backups.keep as u64 * DAY_S) {
            // After an interruption, pgBackRest lists a stanza without backups, which is outdated again.
            // It would fail for one that has its backups, but no WAL.
            for path in [
                format!("backup/{stanza}/backup.info"),
                format!("backup/{stanza}/backup.info.copy"),
                own_files(stanza),
                format!("archive/{stanza}"),
                format!("backup/{stanza}"),
            ] {
                self.repository.remove(&path)?;
            }
        }
        Ok(())
    }

    fn save_settings(&self, primary: &Primary) -> anyhow::Result<()> {
        let own = own_files(&primary.stanza);
        let put = |name: &str, file| self.repository.put(&format!("{own}/{name}"), file);
        let path = &self.settings.path;
        let text = fs::read_to_string(path).with_context(|| path.display().to_string())?;
        // Otherwise, whoever has the old key would find its replacement.
        ensure!(
            text.contains(&self.repository.0.cipher_key),
            "they have a new BACKUP_KEY. Restart the shop, or apply them"
        );
        put(SETTINGS, file_with(&text)?)?;
        if let Some(folder) = path
            .parent()
            .filter(|_| path == Path::new(packaged::SETTINGS))
        {
            put(OTHER_SETTINGS, packed(folder)?)?;
        }
        if primary.certificates.exists() {
            put(CERTIFICATE_ARCHIVE, packed(&primary.certificates)?)?;
        }
        Ok(())
    }

    fn begin(&mut self, task: Task, primary: &Primary) {
        let repository = self.repository.clone();
        let primary = primary.clone();
        let folder = self.folder.clone();
        let keep_days = self.settings.backups.keep;
        self.running = Some(thread::spawn(move || {
            let done = match task {
                Task::FullBackup => back_up(&repository, &primary, "full", keep_days),
                Task::IncrementalBackup => back_up(&repository, &primary, "incr", keep_days),
                Task::TrialRestore => try_restore(&repository, &primary.stanza, &folder),
            };
            done.inspect_err(|error| step("Error", command_line::explain(error)))
        }));
    }
}

fn file_with(text: &str) -> anyhow::Result<File> {
    let mut file = tempfile::tempfile()?;
    file.write_all(text.as_bytes())?;
    file.rewind()?;
    Ok(file)
}

/// Without the settings file, which is stored by itself, and the file that `apply` renders.
fn packed(folder: &Path) -> anyhow::Result<File> {
    let mut file = tempfile::tempfile()?;
    let mut tar = Command::new("tar");
    tar.args([
        "--create",
        "--dereference",
        "--exclude=./site.toml",
        "--exclude=./shop.env",
        "--directory",
    ]);
    backup::run(tar.arg(folder).arg(".").stdout(file.try_clone()?), 0)?;
    file.rewind()?;
    Ok(file)
}

/// A command of pgBackRest that connects to PostgreSQL.
fn with_server(repository: &Repository, primary: &Primary, action: &str) -> Command {
    let mut command = repository.command(&[action]);
    command
        .env(variable("stanza"), &primary.stanza)
        .env(variable("pg1-path"), primary.server.join("data"))
        .env(variable("pg1-port"), primary.port.to_string())
        .env(variable("pg1-user"), "postgres")
        .env(variable("lock-path"), primary.server.join("pgbackrest"))
        .env("PGHOST", &primary.host)
        .env("PGPASSWORD", &primary.password);
    command
}

/// A checkpoint writes all changed pages, which takes minutes on a slow disk.
const CHECKPOINT_TIMEOUTS: [(&str, &str); 2] = [
    ("PGCONNECT_TIMEOUT", "30"),
    ("PGOPTIONS", "-c statement_timeout=10min"),
];

fn back_up(
    repository: &Repository,
    primary: &Primary,
    kind: &str,
    keep_days: usize,
) -> anyhow::Result<()> {
    // pgBackRest refuses a new primary until its first checkpoint, which takes minutes unless it is asked for.
    let mut psql = Command::new(postgres_client("psql"));
    psql.args([
        "-X",
        "--username=postgres",
        "--command=checkpoint",
        "--host",
        &primary.host,
    ]);
    psql.env("PGPORT", primary.port.to_string())
        .env("PGPASSWORD", &primary.password)
        .envs(CHECKPOINT_TIMEOUTS);
    backup::run(psql.env("PGDATABASE", "postgres"), 0).context("the backup cannot begin")?;
    let mut backup = with_server(repository, primary, "backup");
    backup.arg(format!("--type={kind}"));
    backup.args([
        "--start-fast",
        "--repo1-bundle",
        "--repo1-retention-full-type=time",
    ]);
    // The WAL of the backup can wait behind a queue.
    backup.arg("--archive-timeout=600");
    backup.arg(format!("--repo1-retention-full={keep_days}"));
    finish(&mut backup).context("the backup into the bucket failed")?;
    step("Archived", format_args!("a backup of the type {kind}"));
    Ok(())
}

/// Does all that a restore does with the bucket, and so reads every row.
fn try_restore(repository: &Repository, stanza: &str, folder: &Path) -> anyhow::Result<()> {
    let scratch = folder.join("trial-restore");
    let tried = fetch::fetch(repository, Some(stanza), None, &scratch).and_then(|(copy, _)| {
        let programs = Programs::build(&[INVENTORYCTL], false)?;
        let mut inspect = Command::new(programs.path(INVENTORYCTL));
        inspect.args(["snapshot", "inspect"]);
        backup::run(inspect.arg(copy.folder.join(backup::SNAPSHOT)), 0)
    });
    tried.context("the trial restore failed")?;
    let mark = format!("{}/{CHECKED}", own_files(stanza));
    repository.put(&mark, file_with("passed")?)
}
