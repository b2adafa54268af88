//! Prepares the data of a PostgreSQL server for its start.

use std::{
    fs,
    path::Path,
    thread,
    time::{Duration, Instant},
};

use anyhow::ensure;
use local_servers::{move_old_data, postmaster, share_with_postgres};

use crate::{
    config::{
        repository::{CONFIGURATION, Repository, postgres_parameters},
        secrets::{Secrets, write_private},
        settings::Bucket,
        topology_dir::remove,
    },
    launcher::{process_runner::STOP_LIMIT, show::step},
};

/// Waits until no server of an earlier run uses the data. After a failed start, it may still write
/// its memory to disk.
pub(crate) fn wait_until_unused(server: &Path) -> anyhow::Result<()> {
    let began = Instant::now();
    while let Some(pid) = postmaster(server) {
        ensure!(
            began.elapsed() < STOP_LIMIT,
            "the PostgreSQL of an earlier run still uses {}; stop the process {pid}",
            server.display()
        );
        thread::sleep(Duration::from_millis(50));
    }
    Ok(())
}

/// Moves the data of a server to the installed PostgreSQL, if its own version is gone.
pub(crate) fn move_to_installed(
    server: &Path,
    secrets: &Secrets,
    log: &Path,
) -> anyhow::Result<()> {
    let report = |text: &str| step("PostgreSQL", text);
    Ok(move_old_data(server, &secrets.postgres, log, report)?)
}

/// Configures pgBackRest for the server, and returns the parameters with which that archives its WAL.
pub(crate) fn archive(
    server: &Path,
    secrets: &Secrets,
    bucket: Option<&Bucket>,
) -> anyhow::Result<Vec<String>> {
    let file = server.join(CONFIGURATION);
    let Some(bucket) = bucket else {
        return remove(&file).map(|()| Vec::new());
    };
    fs::create_dir_all(server)?;
    let stanza = secrets.stanza();
    let seen = share_with_postgres(server)?;
    let text = Repository(bucket.clone()).configuration(&stanza, &seen);
    write_private(&file, text.as_bytes())?;
    share_with_postgres(server)?;
    let parameters = postgres_parameters(&stanza, &seen.join(CONFIGURATION));
    Ok(parameters
        .map(|(name, value)| format!("{name}={value}"))
        .into())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn a_start_waits_for_the_server_of_an_earlier_run() {
        let folder = tempfile::tempdir().unwrap();
        let log = folder.path().join("log");
        let server = folder.path().join("postgres");
        // Its user must reach the data.
        let open = fs::Permissions::from_mode(0o755);
        fs::set_permissions(folder.path(), open).unwrap();
        local_servers::ensure_installed(|text| eprintln!("{text}")).unwrap();
        let port = local_servers::free_port().unwrap();
        let mut running = local_servers::Postgres::start(&server, port, "test", &log).unwrap();
        assert!(postmaster(&server).is_some());
        let pid = rustix::process::Pid::from_child(&running.child);
        rustix::process::kill_process(pid, rustix::process::Signal::INT).unwrap();
        wait_until_unused(&server).unwrap();
        assert!(!server.join("data/postmaster.pid").exists());
        running.child.wait().unwrap();
    }
}
