//! Runs a private Redis on the loopback interface.

use std::{
    env, fs,
    path::Path,
    process::{Child, Stdio},
    time::Duration,
};

use crate::{
    programs,
    spawn::{Environment, ServerError, guarded, log_file, serve, write_private},
};

/// A POSIX shell script that repairs the append-only file of a stopped Redis. Its only argument is
/// the data directory. It lives in the chart, because Helm reads no file outside of it.
pub const REPAIR_REDIS: &str = include_str!("../../../deploy/helm/files/repair-redis.sh");

/// Checking and copying the data of a full Redis takes seconds.
const REPAIR_TIMEOUT: Duration = Duration::from_secs(30);

/// Whatever the result, Redis gets its turn, and the log has the messages of both.
fn repair(directory: &Path, log: &Path) -> Result<(), ServerError> {
    let exists = |name: &&str| directory.join(name).exists();
    if !["appendonlydir", "appendonly.aof"].iter().any(exists) {
        return Ok(());
    }
    let mut command = guarded(Path::new("timeout"), None, "TERM");
    command
        .arg(REPAIR_TIMEOUT.as_secs().to_string())
        .args(["sh", "-c", REPAIR_REDIS, "repair-redis"])
        .arg(directory)
        .stdin(Stdio::null())
        .stderr(log_file(log)?);
    if let Ok(path) = env::join_paths(programs::folders()) {
        command.env("PATH", path);
    }
    command.status().map_err(|source| ServerError::Run {
        program: "repair-redis".to_owned(),
        source,
    })?;
    Ok(())
}

/// A running instance.
#[derive(Debug)]
pub struct Redis {
    pub port: u16,
    pub child: Child,
}

impl Redis {
    /// Without a password, for tests.
    pub fn start(directory: &Path, port: u16, log: &Path) -> Result<Self, ServerError> {
        Self::start_with(directory, port, None, &[], log)
    }

    pub fn start_with(
        directory: &Path,
        port: u16,
        password: Option<&str>,
        environment: &Environment,
        log: &Path,
    ) -> Result<Self, ServerError> {
        fs::create_dir_all(directory).map_err(|source| ServerError::File {
            path: directory.to_owned(),
            source,
        })?;
        repair(directory, log)?;
        let mut command = guarded(&programs::redis(), None, "TERM");
        command.envs(environment.iter().cloned());
        if let Some(password) = password {
            // All users can read command lines.
            let path = directory.join("password.conf");
            command.arg(&path);
            write_private(&path, format!("requirepass {password}\n").as_bytes())
                .map_err(|source| ServerError::File { path, source })?;
        }
        command.args([
            "--port",
            &port.to_string(),
            "--bind",
            "127.0.0.1",
            "--save",
            "",
            "--appendonly",
            "yes",
        ]);
        // Redis may evict only keys that expire. The others hold changes that PostgreSQL does not
        // have yet.
        command
            .args([
                "--maxmemory",
                "256mb",
                "--maxmemory-policy",
                "volatile-lru",
                "--dir",
            ])
            .arg(directory);
        Ok(Self {
            port,
            child: serve(command, "redis-server", port, log)?,
        })
    }

    pub fn url(&self) -> String {
        format!("redis://127.0.0.1:{}", self.port)
    }
}

#[cfg(test)]
mod tests {
    use std::{
        io::{BufRead, BufReader, Write},
        net::TcpStream,
        path::PathBuf,
    };

    use tempfile::TempDir;
    use test_support::eventually_blocking;

    use super::*;
    use crate::spawn::free_port;

    /// Returns the first line of the reply.
    fn ask(redis: &Redis, command: &str) -> Option<String> {
        let mut stream = TcpStream::connect(("127.0.0.1", redis.port)).ok()?;
        stream.write_all(format!("{command}\r\n").as_bytes()).ok()?;
        BufReader::new(stream).lines().next()?.ok()
    }

    /// Starts Redis for one command.
    fn run(folder: &TempDir, command: &str) -> String {
        let data = folder.path().join("data");
        let log = folder.path().join("log");
        let mut redis = Redis::start(&data, free_port().unwrap(), &log).unwrap();
        eventually_blocking("Redis to load its data", || {
            ask(&redis, "PING").filter(|reply| reply == "+PONG")
        });
        let reply = ask(&redis, command).unwrap();
        ask(&redis, "SHUTDOWN");
        redis.child.wait().unwrap();
        reply
    }

    fn find(folder: &Path, part_of_name: &str) -> Vec<PathBuf> {
        let entries = fs::read_dir(folder).unwrap().map(Result::unwrap);
        entries
            .filter(|entry| entry.file_name().to_string_lossy().contains(part_of_name))
            .map(|entry| entry.path())
            .collect()
    }

    fn file(data: &Path, kind: &str) -> PathBuf {
        find(&data.join("appendonlydir"), kind).remove(0)
    }

    #[test]
    fn a_password_protects_the_keys_from_before_it() {
        let folder = tempfile::tempdir().unwrap();
        run(&folder, "SET cart 1");
        let data = folder.path().join("data");
        let log = folder.path().join("log");
        let port = free_port().unwrap();
        let mut redis = Redis::start_with(&data, port, Some("secret"), &[], &log).unwrap();
        let refusal = ask(&redis, "KEYS *").unwrap();
        assert!(refusal.starts_with("-NOAUTH"), "{refusal}");
        eventually_blocking("the key to be readable with the password", || {
            let mut stream = TcpStream::connect(("127.0.0.1", port)).ok()?;
            stream.write_all(b"AUTH secret\r\nEXISTS cart\r\n").ok()?;
            let reply = BufReader::new(stream).lines().nth(1)?.ok();
            reply.filter(|reply| reply == ":1")
        });
        redis.child.kill().unwrap();
        redis.child.wait().unwrap();
    }

    #[test]
    fn zeros_at_the_end_keep_the_earlier_keys_and_few_copies() {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path().join("data");
        run(&folder, "SET cart 1");
        assert_eq!(run(&folder, "EXISTS cart"), ":1");
        assert!(find(&data, "damaged-").is_empty());
        for copies in [1, 2, 3, 3] {
            let changes = file(&data, ".incr.");
            let mut bytes = fs::read(&changes).unwrap();
            bytes.extend([0; 4096]);
            fs::write(changes, bytes).unwrap();
            assert_eq!(run(&folder, "EXISTS cart"), ":1");
            assert_eq!(find(&data, "damaged-").len(), copies);
        }
    }

    #[test]
    fn a_file_beyond_repair_is_kept_and_redis_starts_empty() {
        for kind in [".base.", ".manifest"] {
            let folder = tempfile::tempdir().unwrap();
            let data = folder.path().join("data");
            run(&folder, "SET cart 1");
            fs::write(file(&data, kind), "garbage").unwrap();
            assert_eq!(run(&folder, "DBSIZE"), ":0");
            let copy = find(&data, "damaged-").remove(0);
            assert_eq!(fs::read_to_string(file(&copy, kind)).unwrap(), "garbage");
            let log = fs::read_to_string(folder.path().join("log")).unwrap();
            assert!(log.contains("Redis starts empty"), "{log}");
        }
    }
}
