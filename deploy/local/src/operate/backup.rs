//! Saves a running shop. A backup has the files of `deploy/backup`, so Compose and Kubernetes can
//! restore it too.

pub(crate) mod encryption;

use std::{
    fs::{self, File},
    io,
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    thread,
    time::{Duration, SystemTime},
};

use anyhow::{Context, ensure};
use deploy_api::{ProcessKind, TlsFiles, Topology};
use local_servers::postgres_client;
use url::Url;

use crate::{
    config::{
        secrets::{DATABASES, Secrets, write_private},
        settings::Backups,
        topology_dir::{TopologyDir, without_other_shop},
    },
    launcher::{
        build::Programs,
        stores::{self, IMAGES},
    },
};

/// A real shop needs this program beside the services.
pub(crate) const INVENTORYCTL: &str = "inventoryctl";

pub(crate) const TIME: &str = "time";
pub(crate) const SNAPSHOT: &str = "inventory";
pub(crate) const IMAGE_ARCHIVE: &str = "pictures.tar";

/// Has the id of the shop. Absent in older backups.
pub(crate) const SHOP: &str = "shop";

/// In the data of a restored shop, it has the id with which the shop continues its backups.
const RESTORED_SHOP: &str = "restored-shop";

/// The shop saves a backup when the newest one has this age.
pub(crate) const INTERVAL: Duration = Duration::from_secs(24 * 60 * 60);

fn name_of(time: SystemTime) -> String {
    let time = humantime::format_rfc3339_seconds(time);
    time.to_string().replace(':', "")
}

/// The backups in a folder, the oldest first. Others' files and renamed backups do not count.
pub(crate) fn list(folder: &Path) -> Vec<(SystemTime, PathBuf)> {
    let backup = |entry: fs::DirEntry| {
        let time = fs::read_to_string(entry.path().join(TIME)).ok()?;
        let time = humantime::parse_rfc3339(time.trim()).ok()?;
        (entry.file_name() == *name_of(time)).then(|| (time, entry.path()))
    };
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let mut all: Vec<_> = entries.filter_map(backup).collect();
    all.sort();
    all
}

/// The id in the backups of a shop. `None` before its first start.
pub(crate) fn id_of(dir: &TopologyDir) -> Option<String> {
    let own = || Some(Secrets::load(&dir.data_of("")).ok()??.topology_id);
    fs::read_to_string(dir.data_of(RESTORED_SHOP))
        .ok()
        .or_else(own)
}

pub(crate) fn is_of_other_shop(backup: &Path, shop: Option<&str>) -> bool {
    fs::read_to_string(backup.join(SHOP)).is_ok_and(|id| Some(id.as_str()) != shop)
}

fn check_complete(backup: &Path) -> anyhow::Result<()> {
    let dumps = DATABASES.map(|name| format!("{name}.dump"));
    let dumps = dumps.iter().map(String::as_str);
    for name in dumps.chain([TIME, SNAPSHOT, IMAGE_ARCHIVE]) {
        let file = backup.join(name);
        File::open(&file)
            .with_context(|| format!("this is no complete backup: {}", file.display()))?;
    }
    Ok(())
}

/// Makes the earlier backups of a restored shop its own.
pub(crate) fn adopt(backup: &Path, dir: &TopologyDir) -> anyhow::Result<()> {
    match fs::read(backup.join(SHOP)) {
        Ok(id) => write_private(&dir.data_of(RESTORED_SHOP), &id),
        Err(_) => Ok(()),
    }
}

/// Two shops may share a folder.
fn list_own(shop: Option<&str>, folder: &Path) -> Vec<(SystemTime, PathBuf)> {
    let mut all = list(folder);
    all.retain(|(_, backup)| !is_of_other_shop(backup, shop));
    all
}

/// The age of the shop's newest backup. One from the future does not count: the clock was wrong.
pub(crate) fn age(shop: Option<&str>, folder: &Path) -> Option<Duration> {
    let all = list_own(shop, folder).into_iter();
    all.filter_map(|(time, _)| time.elapsed().ok()).min()
}

/// Runs a program, which may also end with the exit code `tolerated`. Returns its output.
pub(crate) fn run(command: &mut Command, tolerated: i32) -> anyhow::Result<String> {
    let name = Path::new(command.get_program()).display().to_string();
    let output = command.stdin(Stdio::null()).output();
    let output = output.with_context(|| format!("cannot run {name}"))?;
    ensure!(
        output.status.success() || output.status.code() == Some(tolerated),
        "{name} failed: {}",
        String::from_utf8_lossy(&output.stderr).trim()
    );
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// A client of PostgreSQL, connected to `url`. All users can read command lines, so the password is
/// in the environment.
pub(crate) fn postgres(program: &str, url: &str) -> anyhow::Result<Command> {
    let mut url = Url::parse(url)?;
    let mut command = Command::new(postgres_client(program));
    command.env("PGPASSWORD", url.password().unwrap_or_default());
    url.set_password(None).ok().context("no database URL")?;
    command.arg(format!("--dbname={url}"));
    Ok(command)
}

/// A program that calls the inventory as an operator.
pub(crate) fn as_operator(program: &Path, topology: &Topology) -> anyhow::Result<Command> {
    let files = topology.inventory_tls.as_ref();
    let TlsFiles { ca, cert, key } = files.context("the inventory has no certificates")?;
    let nodes = topology.http_of(ProcessKind::Inventory).join(",");
    let mut command = Command::new(program);
    without_other_shop(&mut command)
        .env("INVENTORY", &nodes)
        .env("INVENTORY_ENDPOINTS", &nodes)
        .env("INVENTORY_TLS_CA", ca)
        .env("INVENTORY_TLS_CERT", cert)
        .env("INVENTORY_TLS_KEY", key);
    Ok(command)
}

/// A running shop, on one machine or on several.
pub(crate) struct Source<'a> {
    /// The id in its backups.
    pub(crate) shop: String,
    pub(crate) images: PathBuf,
    /// A folder of the shop, in which files wait for their encryption.
    pub(crate) scratch: PathBuf,
    pub(crate) topology: &'a Topology,
    pub(crate) programs: &'a Programs,
}

impl<'a> Source<'a> {
    /// The shop of a launcher.
    pub(crate) fn of(
        dir: &TopologyDir,
        topology: &'a Topology,
        programs: &'a Programs,
    ) -> anyhow::Result<Self> {
        // Otherwise, backups without the data would displace those that have it.
        let found = stores::check(dir, true).context("nothing is saved")?;
        ensure!(
            found.is_created,
            "{} has no shop; name its data with --data",
            dir.data_of("").display()
        );
        Ok(Self {
            shop: id_of(dir).context("the shop has no id")?,
            images: dir.data_of(IMAGES),
            scratch: dir.root().to_owned(),
            topology,
            programs,
        })
    }

    /// Saves a backup, and then deletes the shop's oldest ones. Returns its folder.
    pub(crate) fn save(&self, backups: &Backups) -> anyhow::Result<PathBuf> {
        let folder = &backups.folder;
        let unwritable = || format!("cannot write to {}", folder.display());
        // The daily backup may be running.
        let turn = File::open(folder).with_context(unwritable)?;
        turn.lock().with_context(unwritable)?;
        if folder.join(name_of(SystemTime::now())).exists() {
            thread::sleep(Duration::from_secs(1));
        }
        let time = SystemTime::now();
        let unfinished = folder.join("unfinished-backup");
        // A crash can leave it.
        let _ = fs::remove_dir_all(&unfinished);
        let created = fs::DirBuilder::new().mode(0o700).create(&unfinished);
        created.with_context(unwritable)?;
        if let Err(error) = self.write(&unfinished, time, &backups.recipients) {
            let _ = fs::remove_dir_all(&unfinished);
            return Err(error.context("the backup failed, and nothing is saved"));
        }
        let saved = folder.join(name_of(time));
        fs::rename(&unfinished, &saved).with_context(unwritable)?;
        turn.sync_all().with_context(unwritable)?;
        let earlier = list_own(Some(&self.shop), folder).into_iter();
        let earlier = earlier.filter(|(_, at)| *at != saved);
        for (_, old) in earlier.rev().skip(backups.keep - 1) {
            fs::remove_dir_all(&old).with_context(|| format!("cannot delete {}", old.display()))?;
        }
        Ok(saved)
    }

    fn write(&self, backup: &Path, time: SystemTime, recipients: &[String]) -> anyhow::Result<()> {
        if recipients.is_empty() {
            self.fill(backup, time)?;
        } else {
            // The folder of the backups may be on another machine.
            let plain = encryption::Plaintext::below(&self.scratch)?;
            self.fill(&plain.folder, time)?;
            encryption::encrypt(&plain.folder, backup, recipients)?;
        }
        let sync = |file: io::Result<fs::DirEntry>| File::open(file?.path())?.sync_all();
        fs::read_dir(backup)?.try_for_each(sync)?;
        Ok(File::open(backup)?.sync_all()?)
    }

    fn fill(&self, backup: &Path, time: SystemTime) -> anyhow::Result<()> {
        let time = humantime::format_rfc3339_seconds(time);
        fs::write(backup.join(TIME), format!("{time}\n"))?;
        fs::write(backup.join(SHOP), &self.shop)?;
        // The inventory first. `orders reconcile --since` then repeats what only PostgreSQL has.
        let mut snapshot = as_operator(&self.programs.path(INVENTORYCTL), self.topology)?;
        snapshot.args(["snapshot", "save"]);
        run(snapshot.arg(backup.join(SNAPSHOT)), 0)?;
        for (name, url) in &self.topology.databases {
            let mut dump = postgres("pg_dump", url)?;
            dump.args(["--format=custom", "--lock-wait-timeout=60s", "--file"]);
            run(dump.arg(backup.join(format!("{name}.dump"))), 0)?;
        }
        fs::create_dir_all(&self.images)?;
        let mut tar = Command::new("tar");
        tar.args(["--create", "--file"])
            .arg(backup.join(IMAGE_ARCHIVE));
        // tar ends with 1 if somebody uploads an image meanwhile. The archive is complete nevertheless.
        run(tar.arg("--directory").arg(&self.images).arg("."), 1).map(drop)
    }
}
