//! Gives tests a PostgreSQL and a Redis: those that the environment names, or private ones that end
//! with the test process.

use std::{
    env, fs, io,
    path::{Path, PathBuf},
    sync::{OnceLock, mpsc},
    thread,
};

use local_servers::{Postgres, Redis, ensure_installed, free_port};

/// Password of the private PostgreSQL. It need not be secret: the server listens only on the
/// loopback interface, and ends with the tests.
const PASSWORD: &str = "test";

/// URL of a PostgreSQL superuser, from `STOREFRONT_TEST_POSTGRES`. Without the variable, starts one
/// private server for this process.
///
/// # Panics
/// If the server does not start.
pub fn postgres_url() -> String {
    static URL: OnceLock<String> = OnceLock::new();
    let start = || {
        start_on_permanent_thread(|| {
            let directory = create_data_directory(&env::temp_dir()).ok()?;
            let server = Postgres::start_disposable(
                &directory.join("postgres"),
                free_port().ok()?,
                PASSWORD,
                &directory.join("postgres.log"),
            )
            .ok()?;
            Some(server.url(PASSWORD, "postgres"))
        })
    };
    URL.get_or_init(|| env::var("STOREFRONT_TEST_POSTGRES").unwrap_or_else(|_| start()))
        .clone()
}

/// URL of a Redis, from `STOREFRONT_TEST_REDIS`. Without the variable, starts one private server
/// for this process.
///
/// # Panics
/// If the server does not start.
pub fn redis_url() -> String {
    static URL: OnceLock<String> = OnceLock::new();
    let start = || {
        start_on_permanent_thread(|| {
            let directory = create_data_directory(&env::temp_dir()).ok()?;
            let server = Redis::start(
                &directory.join("redis"),
                free_port().ok()?,
                &directory.join("redis.log"),
            )
            .ok()?;
            Some(server.url())
        })
    };
    URL.get_or_init(|| env::var("STOREFRONT_TEST_REDIS").unwrap_or_else(|_| start()))
        .clone()
}

/// Creates the data directory of this process. The servers run until the process ends, so only a
/// later test process can delete their data.
fn create_data_directory(base: &Path) -> io::Result<PathBuf> {
    const PREFIX: &str = "storefront-test-";
    for found in fs::read_dir(base)?.flatten() {
        let name = found.file_name().to_string_lossy().into_owned();
        let owner = name
            .strip_prefix(PREFIX)
            .and_then(|id| id.parse::<u32>().ok());
        if owner.is_some_and(|owner| !Path::new("/proc").join(owner.to_string()).exists()) {
            // Another test process may delete the same directory at this moment.
            let _ = fs::remove_dir_all(found.path());
        }
    }
    let own = base.join(format!("{PREFIX}{}", std::process::id()));
    fs::create_dir_all(&own)?;
    Ok(own)
}

/// Starts a server on a thread that never ends, because a server ends with the thread that started
/// it.
fn start_on_permanent_thread(start: impl FnOnce() -> Option<String> + Send + 'static) -> String {
    let (sender, started) = mpsc::channel();
    thread::spawn(move || {
        let ready = ensure_installed(|text| eprintln!("{text}")).map_err(|error| error.to_string());
        let url = ready.and_then(|()| {
            start().ok_or_else(|| {
                "a test server did not start; its log is in a storefront-test-* directory in $TMPDIR or /tmp".to_owned()
            })
        });
        let _ = sender.send(url);
        loop {
            thread::park();
        }
    });
    match started.recv() {
        Ok(Ok(url)) => url,
        Ok(Err(error)) => panic!("{error}"),
        Err(error) => panic!("{error}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deletes_the_data_of_ended_test_processes() {
        let base = env::temp_dir().join(format!("storefront-cleanup-{}", std::process::id()));
        // No Linux process has this id.
        let ended = base.join(format!("storefront-test-{}", u32::MAX));
        let other = base.join("storefront-test-notes");
        fs::create_dir_all(ended.join("postgres")).unwrap();
        fs::create_dir_all(&other).unwrap();
        let own = create_data_directory(&base).unwrap();
        let left = (
            own.exists(),
            create_data_directory(&base).is_ok_and(|again| again == own),
            ended.exists(),
            other.exists(),
        );
        fs::remove_dir_all(&base).unwrap();
        assert_eq!(left, (true, true, false, true));
    }
}
