//! Moves data to a newer PostgreSQL, which cannot read the files of an older one.
//!
//! The new server gets a complete copy in a folder of its own. Only then do the two folders change
//! places, in one step. So an interruption at any moment loses nothing.

use std::{
    fs,
    io::{self, BufRead, BufReader, Write},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use rustix::fs::{CWD, RenameFlags, renameat_with};
use tempfile::TempDir;

use super::{
    Postgres, USER, create_cluster, file_error, old_release, path_for_postgres,
    programs::{PostgresPrograms, version_of_data},
    run, through_parent,
};
use crate::spawn::{ServerError, free_port, guarded, log_file};

const OLD_PROGRAMS: &str = "old-programs";

/// If the data in `directory` needs a version of PostgreSQL that is not installed, moves it to the
/// newest one. Keeps the old data beside the new data. Calls `report` before each long step.
pub fn move_old_data(
    directory: &Path,
    password: &str,
    log: &Path,
    report: impl Fn(&str),
) -> Result<(), ServerError> {
    let data = directory.join("data");
    let Some(version) = version_of_data(&data) else {
        return Ok(());
    };
    let installed = PostgresPrograms::installed();
    if installed.iter().any(|found| found.version == version) {
        return Ok(());
    }
    let missing = |reason: String| ServerError::OtherVersion {
        data: data.clone(),
        version,
        reason,
    };
    let Some(new) = installed.first().filter(|found| found.version > version) else {
        return Err(missing("no newer version is installed".to_owned()));
    };
    report(&format!(
        "Moving the data of PostgreSQL {version} to version {}",
        new.version
    ));
    // An interrupted move can leave it.
    remove(&directory.join(OLD_PROGRAMS))?;
    let unpacked = folder_for_programs(directory)?;
    let old = old_release::unpack(version, unpacked.path())
        .map_err(|error| missing(error.to_string()))?
        .ok_or_else(|| missing("Debian's releases do not have it".to_owned()))?;
    let copy = directory.join(format!("data-for-{}", new.version));
    remove(&copy)?;
    create_cluster(new, directory, &copy, password, log)?;
    let old_server = Postgres::run(
        super::DURABLE,
        &[],
        &old,
        &data,
        port(&data)?,
        password,
        log,
    )?;
    let copied = copy_into(new, &copy, &old_server, password, log);
    old_server.stop(log)?;
    copied?;
    // The old data must never have the name of the copy, which the next attempt deletes.
    let kept = unused(directory.join(format!("data-of-{version}")));
    fs::rename(&copy, &kept).map_err(|source| file_error(&kept, source))?;
    renameat_with(CWD, &kept, CWD, &data, RenameFlags::EXCHANGE)
        .map_err(|error| file_error(&data, error.into()))?;
    report(&format!(
        "The old data stays in {}. Delete it when the shop has everything",
        kept.display()
    ));
    Ok(())
}

/// PostgreSQL finds its libraries by the real path of its binary, so its user must reach that.
fn folder_for_programs(directory: &Path) -> Result<TempDir, ServerError> {
    let mut builder = tempfile::Builder::new();
    builder
        .prefix(OLD_PROGRAMS)
        .permissions(fs::Permissions::from_mode(0o755));
    let folder = match path_for_postgres(directory)? == directory {
        true => builder.rand_bytes(0).tempdir_in(directory),
        false => builder.tempdir_in("/var/tmp"),
    };
    folder.map_err(|source| file_error(directory, source))
}

fn unused(mut path: PathBuf) -> PathBuf {
    while path.exists() {
        path.as_mut_os_string().push("-again");
    }
    path
}

/// Copies everything from a running server into the new cluster in `data`.
fn copy_into(
    new: &PostgresPrograms,
    data: &Path,
    old: &Postgres,
    password: &str,
    log: &Path,
) -> Result<(), ServerError> {
    // The shop stores transaction ids and compares them with new ones. A new cluster would begin
    // with low ones again. The epoch is their upper half, which PostgreSQL does not use itself.
    let sql = "select pg_snapshot_xmax(pg_current_snapshot())::text::bigint >> 32";
    let epoch: u32 = Postgres::query(old.port, password, sql)?
        .parse()
        .unwrap_or_default();
    let mut reset = guarded(&new.path("pg_resetwal"), Some(USER), "KILL");
    reset.args(["--epoch", &(epoch + 1).to_string()]);
    reset.arg(through_parent(data)?);
    run(reset, "pg_resetwal", log)?;
    let server = Postgres::run(super::DURABLE, &[], new, data, port(data)?, password, log)?;
    let copied = dump(new, old.port, server.port, password, log);
    server.stop(log)?;
    copied
}

fn dump(
    programs: &PostgresPrograms,
    from: u16,
    to: u16,
    password: &str,
    log: &Path,
) -> Result<(), ServerError> {
    let client = |program: &str, port: u16| {
        let mut command = Command::new(programs.path(program));
        command.env("PGPASSWORD", password).args([
            "--host=127.0.0.1",
            &format!("--port={port}"),
            &format!("--username={USER}"),
        ]);
        command
    };
    let failed = |program: &str, source: io::Error| ServerError::Run {
        program: program.to_owned(),
        source,
    };
    let mut dump = client("pg_dumpall", from)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(log_file(log)?)
        .spawn()
        .map_err(|error| failed("pg_dumpall", error))?;
    let mut load = client("psql", to)
        .args(["--no-psqlrc", "--quiet", "--set=ON_ERROR_STOP=1"])
        .arg("--dbname=postgres")
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(log_file(log)?)
        .spawn()
        .map_err(|error| failed("psql", error))?;
    let piped = match (dump.stdout.take(), load.stdin.take()) {
        (Some(output), Some(input)) => without_superuser(BufReader::new(output), input),
        _ => Ok(()),
    };
    let loaded = load.wait().map_err(|error| failed("psql", error))?;
    let dumped = dump.wait().map_err(|error| failed("pg_dumpall", error))?;
    for (program, is_done) in [("psql", loaded.success()), ("pg_dumpall", dumped.success())] {
        if !is_done {
            return Err(ServerError::Failed {
                program: program.to_owned(),
                log: log.to_owned(),
            });
        }
    }
    piped.map_err(|error| failed("psql", error))
}

/// Copies a dump without the statement that creates the superuser, whom each cluster already has.
/// The roles come before the first database.
fn without_superuser(mut dump: impl BufRead, mut load: impl Write) -> io::Result<()> {
    let superuser = format!("CREATE ROLE {USER};\n");
    let mut line = Vec::new();
    while dump.read_until(b'\n', &mut line)? > 0 {
        if line != superuser.as_bytes() {
            load.write_all(&line)?;
        }
        if line.starts_with(b"\\connect") {
            break;
        }
        line.clear();
    }
    io::copy(&mut dump, &mut load).map(drop)
}

fn port(data: &Path) -> Result<u16, ServerError> {
    free_port().map_err(|source| file_error(data, source))
}

fn remove(folder: &Path) -> Result<(), ServerError> {
    match fs::remove_dir_all(folder) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(file_error(folder, error)),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_new_cluster_keeps_its_superuser() {
        let dump = "CREATE ROLE orders;\nCREATE ROLE postgres;\nALTER ROLE postgres WITH LOGIN;\n\
            \\connect template1\nCREATE ROLE postgres;\n";
        let mut loaded = Vec::new();
        without_superuser(dump.as_bytes(), &mut loaded).unwrap();
        let expected = "CREATE ROLE orders;\nALTER ROLE postgres WITH LOGIN;\n\
            \\connect template1\nCREATE ROLE postgres;\n";
        assert_eq!(String::from_utf8(loaded).unwrap(), expected);
    }
}
