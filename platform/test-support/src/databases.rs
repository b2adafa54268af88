//! Gives each test its own database: an empty one, or the copy of a template.

use std::{
    env, fs,
    hash::{DefaultHasher, Hash, Hasher},
    process::Command,
};

use ring::rand::{SystemRandom, generate};
use tokio::task::spawn_blocking;

use crate::postgres_url;
use local_servers::postgres_client;

/// Creates a database with a name that begins with `kind`, and returns its URL.
///
/// # Panics
/// If the server does not start, or refuses the database.
pub fn new_database(kind: &str) -> String {
    url(&copy(kind, "template1").unwrap_or_else(|error| panic!("{error}")))
}

/// [`new_database`] for async tests.
pub async fn database(kind: &'static str) -> String {
    blocking(move || new_database(kind)).await
}

/// Like [`database`], with the content that `fill` writes to a URL. All processes of one test binary
/// share the template of a `kind`, so only the first tests call `fill`.
///
/// # Panics
/// If the server does not start, or refuses the database.
pub async fn database_from_template(kind: &'static str, fill: impl AsyncFnOnce(&str)) -> String {
    if let Ok(name) = blocking(move || copy(kind, &template(kind))).await {
        return url(&name);
    }
    let draft = blocking(move || copy(kind, "template1")).await;
    let draft = draft.unwrap_or_else(|error| panic!("{error}"));
    fill(&url(&draft)).await;
    let copied = blocking(move || {
        // PostgreSQL copies and renames only a database without sessions.
        psql(&format!("alter database {draft} allow_connections false"))?;
        psql(&format!(
            "select pg_terminate_backend(pid) from pg_stat_activity where datname = '{draft}'"
        ))?;
        // This fails if a parallel test has published the same template first.
        let _ = psql(&format!(
            "alter database {draft} rename to {}",
            template(kind)
        ));
        copy(kind, &template(kind))
    });
    url(&copied.await.unwrap_or_else(|error| panic!("{error}")))
}

/// A rebuilt test binary may have other migrations, so it gets another template.
fn template(kind: &str) -> String {
    let built_at = env::current_exe()
        .and_then(fs::metadata)
        .and_then(|file| file.modified());
    let mut hash = DefaultHasher::new();
    built_at.ok().hash(&mut hash);
    format!("template_{kind}_{:x}", hash.finish())
}

/// Returns the name of the copy.
fn copy(kind: &str, template: &str) -> Result<String, String> {
    let random = generate::<[u8; 8]>(&SystemRandom::new())
        .map_or(0, |bytes| u64::from_ne_bytes(bytes.expose()));
    let name = format!("{kind}_{random:x}");
    psql(&format!("create database {name} template {template}")).map(|()| name)
}

fn psql(statement: &str) -> Result<(), String> {
    let server = postgres_url();
    let done = Command::new(postgres_client("psql"))
        .args(["-qc", statement, &server])
        .output()
        .map_err(|error| format!("cannot run psql: {error}"))?;
    match done.status.success() {
        true => Ok(()),
        false => Err(format!(
            "{statement}: {}",
            String::from_utf8_lossy(&done.stderr)
        )),
    }
}

fn url(name: &str) -> String {
    let server = postgres_url();
    server
        .rsplit_once('/')
        .map_or_else(|| server.clone(), |(base, _)| format!("{base}/{name}"))
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    spawn_blocking(work)
        .await
        .unwrap_or_else(|error| panic!("{error}"))
}
