//! Turns the archive at some time into an ordinary backup, which any shop can restore.

use std::{
    fs::{self, File},
    io::Seek,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::{Child, Command},
    thread,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use anyhow::{Context, bail, ensure};
use local_servers::{PostgresPrograms, share_with_postgres};
use rustix::process::{Pid, Signal, kill_process};

use super::{
    contents::{Snapshot, own_files},
    pgbackrest::{self, Backup, Stanza, finish, variable},
    recovery_file,
};
use crate::{
    config::{
        repository::{PGBACKREST, Repository},
        secrets::DATABASES,
    },
    launcher::show::{say, step},
    operate::{
        backup::{
            self, IMAGE_ARCHIVE, SHOP, SNAPSHOT, TIME,
            encryption::{self, Opened, Plaintext},
        },
        disk,
    },
};

/// In the repository. It has the id of the shop.
pub(super) const SHOP_ID: &str = "shop/id";

/// In the folder of [`own_files`].
pub(super) const SETTINGS: &str = "shop.env";
pub(super) const OTHER_SETTINGS: &str = "settings.tar";
pub(super) const CERTIFICATE_ARCHIVE: &str = "certificates.tar";

/// A fetched backup has the edge's public certificates in this folder.
pub(crate) const CERTIFICATES: &str = "certificates";

/// The databases, and their dumps.
const COPIES: u64 = 2;

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// What `restore` begins with.
pub(crate) struct Wanted {
    /// The folder of a backup, or a recovery file.
    pub(crate) source: PathBuf,
    pub(crate) age_identity: Option<PathBuf>,
    pub(crate) time: Option<SystemTime>,
}

impl Wanted {
    pub(crate) fn is_in_bucket(&self) -> bool {
        self.source.is_file()
    }

    /// What it fetches or decrypts is below `scratch`, until the result is dropped.
    pub(crate) fn open(&self, scratch: &Path) -> anyhow::Result<Opened> {
        if !self.is_in_bucket() {
            ensure!(
                self.time.is_none(),
                "--time needs a recovery file, and {} is none",
                self.source.display()
            );
            return encryption::open(&self.source, self.age_identity.as_deref(), scratch);
        }
        let repository = recovery_file::read(&self.source)?;
        pgbackrest::install()?;
        step(
            "Fetching",
            format_args!("the shop from {}", repository.0.host),
        );
        let scratch = scratch.join("storefront-fetched");
        let (copy, reached) = fetch(&repository, None, self.time, &scratch)?;
        let reached = humantime::format_rfc3339_seconds(reached);
        say(format_args!("The databases are those of {reached}"));
        Ok(Opened::from(copy))
    }
}

fn time_of(unix_s: u64) -> SystemTime {
    UNIX_EPOCH + Duration::from_secs(unix_s)
}

/// The newest backup that had ended by that time.
fn choose(stanzas: &[Stanza], time: Option<SystemTime>) -> anyhow::Result<(&Stanza, &Backup)> {
    let all = stanzas.iter();
    let all = all.flat_map(|stanza| stanza.backups.iter().map(move |backup| (stanza, backup)));
    // pgBackRest rounds the end down.
    let end = |backup: &Backup| time_of(backup.timestamp.stop + 1);
    let oldest = all.clone().map(|(_, backup)| end(backup)).min().context(
        "the bucket has no backup for this key. Check that this is the shop's newest recovery file",
    )?;
    let before = all.filter(|(_, backup)| time.is_none_or(|time| end(backup) <= time));
    before
        .max_by_key(|(_, backup)| end(backup))
        .with_context(|| {
            let oldest = humantime::format_rfc3339_seconds(oldest);
            format!("the archive begins at {oldest}; choose a later --time")
        })
}

/// Each restore begins a history, and the latest one may lack what an earlier one has.
fn tell_other_histories(stanzas: &[Stanza], chosen: &Stanza) {
    let range = |stanza: &Stanza| {
        let [first, last] = [stanza.backups.first()?, stanza.backups.last()?]
            .map(|backup| humantime::format_rfc3339_seconds(time_of(backup.timestamp.stop)));
        Some(format!("from {first} until after {last}"))
    };
    let others = stanzas.iter().filter(|other| other.name != chosen.name);
    for other in others.filter_map(range) {
        let own = range(chosen).unwrap_or_default();
        let what =
            format!("this is the shop that ran {own}. For the one {other}, name such a --time");
        step("Note", what);
    }
}

/// Returns the backup, and the time of its last commit. It is in `scratch`.
pub(super) fn fetch(
    repository: &Repository,
    stanza: Option<&str>,
    time: Option<SystemTime>,
    scratch: &Path,
) -> anyhow::Result<(Plaintext, SystemTime)> {
    let mut stanzas = repository.stanzas()?;
    stanzas.retain(|found| stanza.is_none_or(|name| found.name == name));
    let (stanza, base) = choose(&stanzas, time)?;
    tell_other_histories(&stanzas, stanza);
    let copy = Plaintext::named(scratch)?;
    let folder = &copy.folder;
    disk::check(folder, COPIES * base.info.bytes).context("no room for the databases")?;
    let reached = dump_databases(repository, (stanza, base), time, scratch, folder)?;

    let own = own_files(&stanza.name);
    let files = repository.list(&own)?;
    let mut snapshots = Snapshot::all_in(&files).into_iter();
    let snapshot = snapshots.rfind(|snapshot| time_of(snapshot.ended_s) <= reached);
    let snapshot = snapshot.context("the bucket has no inventory from before that time")?;
    let into = File::create(folder.join(SNAPSHOT))?;
    repository.get(&format!("{own}/{}", snapshot.name()), into)?;
    let began = humantime::format_rfc3339_seconds(time_of(snapshot.began_s));
    fs::write(folder.join(TIME), format!("{began}\n"))?;
    fs::write(folder.join(SHOP), repository.get_text(SHOP_ID)?)?;
    // The databases have the images. This is an archive without files.
    fs::write(folder.join(IMAGE_ARCHIVE), [0; 10_240])?;
    if files.contains_key(CERTIFICATE_ARCHIVE) {
        let archive = format!("{own}/{CERTIFICATE_ARCHIVE}");
        unpack(repository, &archive, &folder.join(CERTIFICATES))?;
    }
    Ok((copy, reached))
}

fn unpack(repository: &Repository, archive: &str, folder: &Path) -> anyhow::Result<()> {
    let mut file = tempfile::tempfile()?;
    repository.get(archive, file.try_clone()?)?;
    file.rewind()?;
    fs::create_dir_all(folder)?;
    let mut tar = Command::new("tar");
    tar.args(["--extract", "--skip-old-files", "--directory"]);
    let status = tar.arg(folder).stdin(file).status()?;
    ensure!(status.success(), "cannot unpack {archive}");
    Ok(())
}

/// Returns the text of the newest settings. With `folder`, it first unpacks the files beside them.
pub(crate) fn fetch_settings(recovery: &Path, folder: Option<&Path>) -> anyhow::Result<String> {
    let repository = recovery_file::read(recovery)?;
    pgbackrest::install()?;
    let stanzas = repository.stanzas()?;
    let own = own_files(&choose(&stanzas, None)?.0.name);
    let text = repository.get_text(&format!("{own}/{SETTINGS}"))?;
    if let Some(folder) = folder
        && repository.list(&own)?.contains_key(OTHER_SETTINGS)
    {
        unpack(&repository, &format!("{own}/{OTHER_SETTINGS}"), folder)?;
    }
    Ok(text)
}

/// A PostgreSQL that only its owner reaches, until this is dropped.
struct Recovering(Child);

impl Drop for Recovering {
    fn drop(&mut self) {
        let _ = kill_process(Pid::from_child(&self.0), Signal::QUIT);
        let _ = self.0.wait();
    }
}

fn failure_in(log: &Path) -> String {
    let text = fs::read_to_string(log).unwrap_or_default();
    // Each connection during the replay has left such a line.
    let mut lines = text
        .lines()
        .filter(|line| !line.contains("the database system is"));
    if !text.contains("before configured recovery target") {
        let error = lines.find(|line| line.contains("ERROR") || line.contains("FATAL"));
        return format!(
            "PostgreSQL cannot replay the archive: {}",
            error.unwrap_or(&text)
        );
    }
    let last = text.rsplit_once("last completed transaction was at log time ");
    let last = last.and_then(|(_, rest)| rest.lines().next());
    format!(
        "the archive ends before that time, or has a gap there. Choose a --time before {}",
        last.unwrap_or("it")
    )
}

/// Returns the time of the last commit in the dumps.
fn dump_databases(
    repository: &Repository,
    (stanza, base): (&Stanza, &Backup),
    time: Option<SystemTime>,
    scratch: &Path,
    into: &Path,
) -> anyhow::Result<SystemTime> {
    let mut databases = stanza.databases.iter();
    let database = databases.find(|database| database.id == base.database.id);
    let version = &database.context("the backup has no database")?.version;
    let mut installed = PostgresPrograms::installed().into_iter();
    let programs = installed.find(|programs| programs.version.to_string() == *version);
    let programs = programs
        .with_context(|| format!("the archive needs PostgreSQL {version}; install it here"))?;

    let work = Plaintext::named(&scratch.with_extension("postgres"))?;
    fs::write(work.folder.join("hba.conf"), "local all all trust\n")?;
    fs::write(work.folder.join("empty.conf"), "")?;
    let log = work.folder.join("log");
    let server = share_with_postgres(&work.folder)?;
    // The path of a socket must be short.
    let private = fs::Permissions::from_mode(0o700);
    let sockets = tempfile::Builder::new().permissions(private).tempdir()?;
    share_with_postgres(sockets.path())?;
    let data = server.join("data");
    let of_stanza = [
        (variable("stanza"), PathBuf::from(&stanza.name)),
        (variable("pg1-path"), data.clone()),
        (variable("lock-path"), server.join("pgbackrest")),
        (variable("spool-path"), server.join("pgbackrest")),
    ];
    let mut restore = repository.command(&["restore", "--set", &base.label, "--process-max=4"]);
    finish(restore.envs(of_stanza.clone()))?;

    // PostgreSQL takes any exit code below 126 for the end of the archive, but pgBackRest means that
    // only by 1.
    let get = format!(
        "{} --no-config archive-get %f %p; code=$?; test $code -le 1 || code=126; exit $code",
        PGBACKREST.program
    );
    let mut settings = vec![
        format!("config_file={}", server.join("empty.conf").display()),
        format!("ident_file={}", server.join("empty.conf").display()),
        format!("hba_file={}", server.join("hba.conf").display()),
        format!("unix_socket_directories={}", sockets.path().display()),
        format!("restore_command={get}"),
    ];
    let fixed = [
        "listen_addresses=",
        "hot_standby=off",
        "fsync=off",
        "autovacuum=off",
    ];
    settings.extend(fixed.map(str::to_owned));
    if let Some(time) = time {
        let time = humantime::format_rfc3339(time).to_string();
        settings.push(format!("recovery_target_time={}", time.replace('Z', "+00")));
        settings.push("recovery_target_action=promote".to_owned());
    }
    let mut postgres = repository.with_options(&programs.path("postgres"));
    postgres.envs(of_stanza).arg("-D").arg(&data);
    postgres.args(settings.iter().flat_map(|setting| ["-c", setting]));
    let output = File::create(&log)?;
    let mut postgres = Recovering(
        postgres
            .stdout(output.try_clone()?)
            .stderr(output)
            .spawn()?,
    );

    let client = |program: &str, database: &str| {
        let mut client = Command::new(programs.path(program));
        client.arg("--host").arg(sockets.path());
        client.args(["--port=5432", "--username=postgres", "--dbname", database]);
        client
    };
    let last_commit = "select floor(extract(epoch from pg_last_xact_replay_timestamp()))";
    // The server accepts connections when it has replayed all WAL. Each of its downloads has a timeout.
    let last_commit = loop {
        match backup::run(client("psql", "postgres").args(["-XAtc", last_commit]), 0) {
            Ok(printed) => break printed,
            Err(_) if postgres.0.try_wait()?.is_none() => thread::sleep(POLL_INTERVAL),
            Err(_) => bail!(failure_in(&log)),
        }
    };
    for name in DATABASES {
        let mut dump = client("pg_dump", name);
        dump.args(["--format=custom", "--file"]);
        backup::run(dump.arg(into.join(format!("{name}.dump"))), 0)?;
    }
    let last_commit_s = last_commit.trim().parse().unwrap_or(0);
    Ok(time_of(base.timestamp.stop.max(last_commit_s)))
}

#[cfg(test)]
mod tests {
    use super::{super::pgbackrest::Span, *};

    #[test]
    fn a_time_before_a_restore_takes_the_earlier_stanza() {
        let stanza = |name: &str, ends: &[u64]| {
            let mut stanza = Stanza::default();
            stanza.name = name.to_owned();
            stanza.backups.extend(ends.iter().map(|&stop| Backup {
                timestamp: Span { start: 0, stop },
                ..Backup::default()
            }));
            stanza
        };
        let stanzas = [stanza("later", &[300]), stanza("first", &[100, 200])];
        let chosen = |time_s: Option<u64>| {
            let found = choose(&stanzas, time_s.map(time_of));
            found.map_or_else(
                |error| error.to_string(),
                |(stanza, backup)| format!("{} {}", stanza.name, backup.timestamp.stop),
            )
        };
        assert_eq!(chosen(None), "later 300");
        assert_eq!(chosen(Some(299)), "first 200");
        assert_eq!(chosen(Some(200)), "first 100");
        assert!(chosen(Some(100)).contains("begins at 1970-01-01T00:01:41Z"));
    }
}
