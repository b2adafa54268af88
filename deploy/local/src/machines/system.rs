//! Writes files, runs commands and waits, on this machine.

use std::{
    fs::{self, File},
    io::{self, Read, Write},
    os::unix::fs::{DirBuilderExt, PermissionsExt, chown, fchown},
    path::Path,
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use ring::digest;

use crate::{config::packaged, launcher::show::step, operate::backup};

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// A wait says this often what it waits for.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(15);

/// Who may read a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reader {
    Root,
    Services,
    Postgres,
    Everybody,
}

impl Reader {
    fn user(self) -> Option<&'static str> {
        match self {
            Self::Services => Some(packaged::USER),
            Self::Postgres => Some("postgres"),
            Self::Root | Self::Everybody => None,
        }
    }
}

fn id(flag: &str, reader: Reader) -> anyhow::Result<Option<u32>> {
    let of = |user| Ok(run("id", &[flag, user])?.trim().parse()?);
    reader.user().map(of).transpose()
}

pub(super) fn run(program: &str, arguments: &[&str]) -> anyhow::Result<String> {
    backup::run(Command::new(program).args(arguments), 0)
}

/// For secrets, which must not be in a command line.
pub(super) fn run_with_input(command: &mut Command, input: &str) -> anyhow::Result<String> {
    let name = command.get_program().display().to_string();
    command.stdin(Stdio::piped());
    let child = command
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn();
    let mut child = child.with_context(|| format!("cannot run {name}"))?;
    if let Some(mut pipe) = child.stdin.take() {
        // If the program ends before it has read everything, its own error says more.
        let _ = pipe.write_all(input.as_bytes());
    }
    let output = child.wait_with_output()?;
    let said = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{name} failed: {}", said.trim());
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

pub(super) fn systemctl(arguments: &[&str]) -> anyhow::Result<()> {
    run("systemctl", arguments).map(drop)
}

pub(super) fn is_active(unit: &str) -> bool {
    systemctl(&["is-active", "--quiet", unit]).is_ok()
}

/// The folders above it are root's, and all can enter them, whatever the umask.
fn make_folder(folder: &Path) -> io::Result<()> {
    if folder.exists() {
        return Ok(());
    }
    folder.parent().map_or(Ok(()), make_folder)?;
    fs::create_dir(folder)?;
    fs::set_permissions(folder, fs::Permissions::from_mode(0o755))
}

/// A folder that only its owner can enter.
pub(super) fn make_private_folder(folder: &Path, owner: Reader) -> anyhow::Result<()> {
    let failed = || format!("cannot create {}", folder.display());
    folder
        .parent()
        .map_or(Ok(()), make_folder)
        .with_context(failed)?;
    let made = fs::DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(folder);
    made.with_context(failed)?;
    chown(folder, id("-u", owner)?, id("-g", owner)?).with_context(failed)
}

pub(super) fn give_to_services(folder: &Path) -> anyhow::Result<()> {
    let owner = format!("{0}:{0}", packaged::USER);
    run("chown", &["-hR", &owner, &folder.to_string_lossy()]).map(drop)
}

pub(super) fn has(path: &Path, content: &[u8]) -> bool {
    fs::read(path).is_ok_and(|found| found == content)
}

/// After a crash, the file has the old content or the new one. Only root can change it.
pub(super) fn put(path: &Path, content: &[u8], reader: Reader) -> anyhow::Result<()> {
    if has(path, content) {
        return Ok(());
    }
    let group = id("-g", reader)?;
    let mode = match reader {
        Reader::Root => 0o600,
        Reader::Services | Reader::Postgres => 0o640,
        Reader::Everybody => 0o644,
    };
    let write = || {
        let folder = path.parent().ok_or(io::ErrorKind::IsADirectory)?;
        make_folder(folder)?;
        let mut new = tempfile::NamedTempFile::new_in(folder)?;
        new.write_all(content)?;
        fchown(new.as_file(), None, group)?;
        new.as_file()
            .set_permissions(fs::Permissions::from_mode(mode))?;
        new.as_file().sync_all()?;
        new.persist(path)?;
        File::open(folder)?.sync_all()
    };
    write().with_context(|| format!("cannot write {}", path.display()))
}

/// Keeps a binary under another name. A package replaces its file, and leaves a hard link as it is.
pub(super) fn keep_program(from: &Path, to: &Path) -> anyhow::Result<()> {
    let keep = || {
        let folder = to.parent().ok_or(io::ErrorKind::IsADirectory)?;
        make_folder(folder)?;
        if to.exists() || fs::hard_link(from, to).is_ok() {
            return File::open(folder)?.sync_all();
        }
        let unfinished = to.with_extension("new");
        fs::copy(from, &unfinished)?;
        File::open(&unfinished)?.sync_all()?;
        fs::rename(unfinished, to)
    };
    keep().with_context(|| format!("cannot write {}", to.display()))
}

/// 64 bits of a SHA-256, which tell versions of trusted files apart.
pub(super) fn fingerprint(mut content: impl Read) -> io::Result<String> {
    let mut hash = digest::Context::new(&digest::SHA256);
    let mut buffer = vec![0; 1 << 20];
    loop {
        match content.read(&mut buffer)? {
            0 => break,
            read => hash.update(&buffer[..read]),
        }
    }
    let hash = hash.finish();
    Ok(hash.as_ref()[..8]
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect())
}

/// Repeats the attempt until it succeeds. After the limit, returns its last error.
pub(super) fn wait<T>(
    limit: Duration,
    mut attempt: impl FnMut() -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let began = Instant::now();
    let mut reported = began;
    loop {
        match attempt() {
            Err(error) if began.elapsed() < limit => {
                if reported.elapsed() > PROGRESS_INTERVAL {
                    step("Waiting", format_args!("{error:#}"));
                    reported = Instant::now();
                }
                thread::sleep(POLL_INTERVAL);
            }
            done => return done,
        }
    }
}
