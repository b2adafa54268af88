//! Runs a private PostgreSQL on the loopback interface.

mod move_data;
mod old_release;
mod programs;
mod reach;

use std::{
    fs,
    io::{self, Write},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use base64::{Engine, engine::general_purpose::STANDARD as BASE64};
use ring::{digest, hmac};
use rustix::process::{Pid, Signal, kill_process};

pub use move_data::move_old_data;
pub use programs::{PostgresPrograms, postgres_client};
pub use reach::path_for_postgres;

use crate::spawn::{Environment, ServerError, guarded, log_to, serve, write_private};
use programs::version_of_data;

/// The system user that Debian's package creates. PostgreSQL refuses to run as root.
pub(crate) const USER: &str = "postgres";

/// Time limit for the server to accept queries.
const READY_LIMIT: Duration = Duration::from_secs(30);

/// Time limit for the server to write its memory to disk and end.
const STOP_LIMIT: Duration = Duration::from_secs(60);

/// Settings of every server whose data must survive a power failure.
const DURABLE: &[&str] = &["fsync=on"];

/// Settings of a server whose data ends with the tests. Each test leaves a database behind, and
/// autovacuum would start a worker for each of them every minute. Parallel tests run more services
/// than a shop does.
const DISPOSABLE: &[&str] = &[
    "fsync=off",
    "full_page_writes=off",
    "autovacuum=off",
    "max_connections=500",
];

/// A running server. Its superuser is `postgres`.
#[derive(Debug)]
pub struct Postgres {
    pub port: u16,
    pub child: Child,
}

impl Postgres {
    /// Starts a server with its data in `directory`. If there is no data yet, creates it with
    /// `password` for the superuser, and with the newest version of PostgreSQL. Later starts need
    /// the same version; [`move_old_data`] changes it.
    pub fn start(
        directory: &Path,
        port: u16,
        password: &str,
        log: &Path,
    ) -> Result<Self, ServerError> {
        Self::start_in(&[], &[], directory, port, password, log)
    }

    /// Like [`Postgres::start`], with more environment variables and `NAME=VALUE` parameters.
    pub fn start_in(
        environment: &Environment,
        parameters: &[String],
        directory: &Path,
        port: u16,
        password: &str,
        log: &Path,
    ) -> Result<Self, ServerError> {
        let more = parameters.iter().map(String::as_str);
        let all = Vec::from_iter(DURABLE.iter().copied().chain(more));
        Self::start_with(&all, environment, directory, port, password, log)
    }

    /// Like [`Postgres::start`], but a power failure corrupts the data. Only for tests.
    pub fn start_disposable(
        directory: &Path,
        port: u16,
        password: &str,
        log: &Path,
    ) -> Result<Self, ServerError> {
        Self::start_with(DISPOSABLE, &[], directory, port, password, log)
    }

    fn start_with(
        parameters: &[&str],
        environment: &Environment,
        directory: &Path,
        port: u16,
        password: &str,
        log: &Path,
    ) -> Result<Self, ServerError> {
        let data = directory.join("data");
        let programs = programs_for(&data)?;
        if version_of_data(&data).is_none() {
            let unfinished = directory.join("data.new");
            if unfinished.exists() {
                fs::remove_dir_all(&unfinished)
                    .map_err(|source| file_error(&unfinished, source))?;
            }
            create_cluster(&programs, directory, &unfinished, password, log)?;
            fs::rename(&unfinished, &data).map_err(|source| file_error(&data, source))?;
        }
        remove_stale_lock(&data).map_err(|source| file_error(&data, source))?;
        Self::run(
            parameters,
            environment,
            &programs,
            &data,
            port,
            password,
            log,
        )
    }

    /// Starts a server with existing data.
    fn run(
        parameters: &[&str],
        environment: &Environment,
        programs: &PostgresPrograms,
        data: &Path,
        port: u16,
        password: &str,
        log: &Path,
    ) -> Result<Self, ServerError> {
        let mut command = guarded(&programs.path("postgres"), Some(USER), "INT");
        if let Some(libraries) = &programs.libraries {
            command.env("LD_LIBRARY_PATH", libraries);
        }
        command.envs(environment.iter().cloned());
        command.arg("-D").arg(through_parent(data)?);
        command.args(["-p", &port.to_string()]);
        let settings = [
            "listen_addresses=127.0.0.1",
            "unix_socket_directories=",
            // Three regions with two instances of `orders` each need more than 200 under load.
            "max_connections=300",
            "shared_buffers=128MB",
            "synchronous_commit=on",
            "log_line_prefix=%m [%p] %q%u@%d/%a ",
            "log_min_duration_statement=1000",
        ];
        for setting in settings.iter().chain(parameters) {
            command.args(["-c", setting]);
        }
        let child = serve(command, "postgres", port, log)?;
        let mut server = Self { port, child };
        if let Err(error) = server.wait_ready(data, password, log) {
            let _ = server.child.kill();
            let _ = server.child.wait();
            return Err(error);
        }
        Ok(server)
    }

    /// Stops the server, and waits until all its data is on disk.
    fn stop(mut self, log: &Path) -> Result<(), ServerError> {
        let began = Instant::now();
        let pid = i32::try_from(self.child.id()).ok().and_then(Pid::from_raw);
        // This fails only if the server has already ended.
        let _ = pid.map(|pid| kill_process(pid, Signal::INT));
        while matches!(self.child.try_wait(), Ok(None)) {
            if began.elapsed() > STOP_LIMIT {
                return Err(ServerError::TooSlow {
                    program: "postgres".to_owned(),
                    log: log.to_owned(),
                });
            }
            thread::sleep(Duration::from_millis(10));
        }
        Ok(())
    }

    /// Waits for a successful query, because a server in recovery accepts connections but rejects
    /// queries. The query replaces initdb's hash of the password.
    fn wait_ready(&self, data: &Path, password: &str, log: &Path) -> Result<(), ServerError> {
        let began = Instant::now();
        let sql = format!("alter role {USER} password '{}'", password_hash(password));
        while let Err(error) = Self::query(self.port, password, &sql) {
            if error.to_string().contains("password authentication failed") {
                let reason = "PostgreSQL refuses the shop's password, so this is the data of another \
                    shop. Put the shop's own data back";
                return Err(file_error(data, io::Error::other(reason)));
            }
            if began.elapsed() > READY_LIMIT {
                return Err(ServerError::TooSlow {
                    program: "postgres".to_owned(),
                    log: log.to_owned(),
                });
            }
            thread::sleep(Duration::from_millis(20));
        }
        Ok(())
    }

    /// Runs SQL as the superuser of the server on `port`, and returns the output of psql.
    pub fn query(port: u16, password: &str, sql: &str) -> Result<String, ServerError> {
        let failed = |source: io::Error| ServerError::Run {
            program: "psql".to_owned(),
            source,
        };
        let mut command = Command::new(postgres_client("psql"));
        command.env("PGPASSWORD", password).args([
            "-h",
            "127.0.0.1",
            "-p",
            &port.to_string(),
            "-U",
            USER,
            "-d",
            "postgres",
        ]);
        command.args(["-X", "-A", "-t", "-v", "ON_ERROR_STOP=1"]);
        // The SQL may contain passwords, and every user can read command lines. So psql reads the
        // SQL from its standard input.
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut psql = command.spawn().map_err(failed)?;
        if let Some(mut input) = psql.stdin.take() {
            // If psql exits before it reads the SQL, the code below reports its error.
            let _ = input.write_all(sql.as_bytes());
        }
        let output = psql.wait_with_output().map_err(failed)?;
        match output.status.success() {
            true => Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned()),
            false => Err(failed(io::Error::other(
                String::from_utf8_lossy(&output.stderr).trim().to_owned(),
            ))),
        }
    }

    /// URL of a database, for the superuser.
    pub fn url(&self, password: &str, database: &str) -> String {
        format!(
            "postgres://{USER}:{password}@127.0.0.1:{}/{database}",
            self.port
        )
    }
}

/// Hashes a password as PostgreSQL stores it (SCRAM-SHA-256, RFC 5802), but with one iteration.
/// PostgreSQL's 4,096 iterations slow down guesses. They do not protect a random password of 256
/// bits, and an unoptimized client would repeat them for each connection.
pub fn password_hash(password: &str) -> String {
    // A salt matters only for passwords that others use too.
    const SALT: &[u8] = b"storefront";
    let mac = |key: &[u8], text: &[u8]| hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), text);
    let salted = mac(password.as_bytes(), &[SALT, &1_u32.to_be_bytes()].concat());
    let stored = digest::digest(
        &digest::SHA256,
        mac(salted.as_ref(), b"Client Key").as_ref(),
    );
    let server = mac(salted.as_ref(), b"Server Key");
    format!(
        "SCRAM-SHA-256$1:{}${}:{}",
        BASE64.encode(SALT),
        BASE64.encode(stored),
        BASE64.encode(server)
    )
}

/// The programs that can open `data`: those of its own version, or the newest if there is no data.
pub(crate) fn programs_for(data: &Path) -> Result<PostgresPrograms, ServerError> {
    let missing = |version, reason: &str| ServerError::OtherVersion {
        data: data.to_owned(),
        version,
        reason: reason.to_owned(),
    };
    match version_of_data(data) {
        None => PostgresPrograms::newest().ok_or(ServerError::NoPostgres),
        Some(version) => PostgresPrograms::installed()
            .into_iter()
            .find(|programs| programs.version == version)
            .ok_or_else(|| missing(version, "this version is not installed")),
    }
}

fn file_error(path: &Path, source: io::Error) -> ServerError {
    ServerError::File {
        path: path.to_owned(),
        source,
    }
}

/// The path for PostgreSQL's programs to a file in a server's directory. The file need not exist.
fn through_parent(file: &Path) -> Result<PathBuf, ServerError> {
    match file.parent().zip(file.file_name()) {
        Some((directory, name)) => Ok(path_for_postgres(directory)?.join(name)),
        None => Ok(file.to_owned()),
    }
}

/// Creates an empty database cluster in `data`, a new folder below `directory`.
fn create_cluster(
    programs: &PostgresPrograms,
    directory: &Path,
    data: &Path,
    password: &str,
    log: &Path,
) -> Result<(), ServerError> {
    fs::create_dir_all(directory).map_err(|source| file_error(directory, source))?;
    let password_file = directory.join("initial-password");
    write_private(&password_file, password.as_bytes())
        .map_err(|source| file_error(&password_file, source))?;
    give_to_postgres(directory)?;
    let mut command = guarded(&programs.path("initdb"), Some(USER), "KILL");
    command.args([
        "--auth",
        "scram-sha-256",
        "--username",
        USER,
        "--encoding",
        "UTF8",
        "--locale",
        "C.UTF-8",
        "--no-instructions",
    ]);
    command
        .arg("--pwfile")
        .arg(through_parent(&password_file)?)
        .arg("--pgdata")
        .arg(through_parent(data)?);
    let initialized = run(command, "initdb", log);
    fs::remove_file(&password_file).map_err(|source| file_error(&password_file, source))?;
    initialized
}

/// Removes the lock file of a server that crashed. After a reboot or in a new container, another
/// process can have the id in it, and PostgreSQL would refuse to start.
fn remove_stale_lock(data: &Path) -> io::Result<()> {
    let lock = data.join("postmaster.pid");
    if !lock.exists() {
        return Ok(());
    }
    let data = data.canonicalize()?;
    // All processes of a server work in its data directory.
    let is_used = fs::read_dir("/proc")?
        .flatten()
        .any(|process| fs::read_link(process.path().join("cwd")).is_ok_and(|cwd| cwd == data));
    if is_used {
        return Ok(());
    }
    fs::remove_file(lock)
}

/// The id of PostgreSQL's main process, if a server runs in `directory`.
pub fn postmaster(directory: &Path) -> Option<u32> {
    let data = directory.join("data");
    let text = fs::read_to_string(data.join("postmaster.pid")).ok()?;
    let pid = text.lines().next()?.trim().parse().ok()?;
    // After a crash, the file stays and another process may get the same id. So check the working
    // directory, which is PostgreSQL's data directory.
    let works_in = fs::read_link(format!("/proc/{pid}/cwd")).ok()?;
    (works_in == data.canonicalize().ok()?).then_some(pid)
}

/// Gives a directory and its contents to the system user `postgres`, if this process is root.
pub(crate) fn give_to_postgres(directory: &Path) -> Result<(), ServerError> {
    if !rustix::process::geteuid().is_root() {
        return Ok(());
    }
    let mut command = Command::new("chown");
    command
        .arg("-R")
        .arg(format!("{USER}:{USER}"))
        .arg(directory);
    run(command, "chown", &PathBuf::from("/dev/null"))
}

/// Gives a directory to PostgreSQL's user, and returns the path by which that user reaches it.
pub fn share_with_postgres(directory: &Path) -> Result<PathBuf, ServerError> {
    give_to_postgres(directory)?;
    path_for_postgres(directory)
}

fn run(mut command: Command, program: &str, log: &Path) -> Result<(), ServerError> {
    log_to(&mut command, log)?;
    let status = command.status().map_err(|source| ServerError::Run {
        program: program.to_owned(),
        source,
    })?;
    if status.success() {
        Ok(())
    } else {
        Err(ServerError::Failed {
            program: program.to_owned(),
            log: log.to_owned(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ensure_installed, free_port};

    #[test]
    fn a_new_connection_hashes_the_password_once() {
        let sql = "select rolpassword from pg_authid where rolname = 'postgres'";
        let output = Command::new(postgres_client("psql"))
            .arg(test_support::postgres_url())
            .args(["-Atc", sql])
            .output()
            .unwrap();
        let hash = String::from_utf8_lossy(&output.stdout);
        assert!(hash.starts_with("SCRAM-SHA-256$1:"), "{hash}");
    }

    #[test]
    fn only_a_disposable_server_skips_fsync() {
        ensure_installed(|text| eprintln!("{text}")).unwrap();
        let folder = test_support::tools::open_folder();
        let directory = folder.path().join("postgres");
        let log = directory.with_extension("log");
        let port = free_port().unwrap();
        let fsync = |server: Result<Postgres, ServerError>| {
            let setting = Postgres::query(port, "test", "show fsync");
            server.unwrap().stop(&log).unwrap();
            setting.unwrap()
        };
        assert_eq!(
            fsync(Postgres::start_disposable(&directory, port, "test", &log)),
            "off"
        );
        assert_eq!(fsync(Postgres::start(&directory, port, "test", &log)), "on");
    }

    #[test]
    fn a_server_runs_below_a_private_folder_and_refuses_the_data_of_others() {
        ensure_installed(|text| eprintln!("{text}")).unwrap();
        let home = tempfile::tempdir().unwrap();
        let private = std::os::unix::fs::PermissionsExt::from_mode(0o700);
        fs::set_permissions(home.path(), private).unwrap();
        let directory = home.path().join("postgres");
        let log = directory.with_extension("log");
        let port = free_port().unwrap();
        let server = Postgres::start_disposable(&directory, port, "test", &log).unwrap();
        assert_eq!(postmaster(&directory), Some(server.child.id()));
        server.stop(&log).unwrap();
        let refused = Postgres::start_disposable(&directory, port, "other", &log).unwrap_err();
        assert!(refused.to_string().contains("another shop"), "{refused}");
    }

    #[test]
    fn a_lock_with_the_id_of_another_process_is_stale() {
        let data = std::env::temp_dir().join(format!("storefront-lock-{}", std::process::id()));
        fs::create_dir_all(&data).unwrap();
        let lock = data.join("postmaster.pid");
        fs::write(&lock, std::process::id().to_string()).unwrap();
        let mut server = Command::new("sleep")
            .arg("60")
            .current_dir(&data)
            .spawn()
            .unwrap();
        remove_stale_lock(&data).unwrap();
        let is_kept = lock.exists();
        server.kill().unwrap();
        server.wait().unwrap();
        remove_stale_lock(&data).unwrap();
        let is_left = lock.exists();
        fs::remove_dir_all(&data).unwrap();
        assert!(is_kept);
        assert!(!is_left);
    }

    #[test]
    fn a_failed_start_leaves_no_password_behind() {
        ensure_installed(|text| eprintln!("{text}")).unwrap();
        let directory =
            std::env::temp_dir().join(format!("storefront-failed-start-{}", std::process::id()));
        // initdb refuses an empty password.
        let failed = Postgres::start(
            &directory,
            free_port().unwrap(),
            "",
            &directory.with_extension("log"),
        );
        let left = directory.join("initial-password").exists();
        fs::remove_dir_all(&directory).unwrap();
        fs::remove_file(directory.with_extension("log")).unwrap();
        assert!(
            matches!(failed, Err(ServerError::Failed { .. })),
            "{failed:?}"
        );
        assert!(!left);
    }
}
