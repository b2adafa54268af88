//! Runs pgBackRest, and reads what it prints.

use std::{
    collections::BTreeMap,
    env,
    fs::File,
    path::Path,
    process::{Command, Stdio},
};

use anyhow::{Context, bail, ensure};
use local_servers::{ensure_packages, guarded};
use serde::Deserialize;

use crate::config::repository::{PGBACKREST, Repository};

/// pgBackRest gives up after about four times this long.
const LISTING_TIMEOUT_S: &str = "4";
const TRANSFER_TIMEOUT_S: &str = "30";

/// `info` has this status if it cannot read the repository.
const UNREADABLE: u32 = 99;

/// One cluster of PostgreSQL in the repository.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Stanza {
    pub(super) name: String,
    /// The oldest first.
    #[serde(rename = "backup")]
    pub(super) backups: Vec<Backup>,
    /// A restore of only the databases, and a new version of PostgreSQL, each add one.
    #[serde(rename = "db")]
    pub(super) databases: Vec<Database>,
    repo: Vec<Repo>,
}

#[derive(Debug, Default, Deserialize)]
pub(super) struct Database {
    pub(super) id: u32,
    #[serde(default)]
    pub(super) version: String,
}

#[derive(Debug, Default, Deserialize)]
pub(super) struct Backup {
    pub(super) label: String,
    #[serde(rename = "type")]
    pub(super) kind: String,
    pub(super) database: Database,
    /// Names of WAL segments.
    pub(super) archive: Span<String>,
    /// Unix times.
    pub(super) timestamp: Span<u64>,
    pub(super) info: Size,
}

#[derive(Debug, Default, Deserialize)]
pub(super) struct Span<T> {
    pub(super) start: T,
    pub(super) stop: T,
}

#[derive(Debug, Default, Deserialize)]
pub(super) struct Size {
    #[serde(rename = "size")]
    pub(super) bytes: u64,
}

#[derive(Debug, Deserialize)]
struct Repo {
    status: Status,
}

#[derive(Debug, Deserialize)]
struct Status {
    code: u32,
    message: String,
}

/// Files by their names, with the Unix time of their upload.
pub(super) type Listing = BTreeMap<String, u64>;

pub(super) fn install() -> anyhow::Result<()> {
    Ok(ensure_packages(&[PGBACKREST], |text| {
        eprintln!("  {text}")
    })?)
}

/// Leaves out the headers of a failed request.
fn gist(message: &str) -> String {
    let mut lines = message.lines().map(str::trim);
    let first = lines.clone().find(|line| line.contains("ERROR:"));
    let first = first.or_else(|| lines.next()).unwrap_or_default();
    let reason = message.split_once("<Message>").map(|(_, rest)| rest);
    let reason = reason.and_then(|rest| rest.split('<').next());
    let gist = format!("{first} {}", reason.unwrap_or_default());
    gist.trim_end_matches([' ', ':']).to_owned()
}

pub(super) fn finish(command: &mut Command) -> anyhow::Result<String> {
    let output = command.output().context("cannot run pgBackRest")?;
    let printed = String::from_utf8_lossy(&output.stdout);
    let said = String::from_utf8_lossy(&output.stderr);
    ensure!(
        output.status.success(),
        "pgBackRest: {}",
        gist(&format!("{said}{printed}"))
    );
    Ok(printed.into_owned())
}

/// An option as pgBackRest reads it from the environment, which no other user can see.
pub(super) fn variable(option: &str) -> String {
    format!("PGBACKREST_{}", option.to_uppercase().replace('-', "_"))
}

impl Repository {
    /// A program that has the repository's options in its environment, and runs as PostgreSQL's user.
    pub(super) fn with_options(&self, program: &Path) -> Command {
        let mut command = guarded(program, Some("postgres"), "INT");
        command.current_dir("/").stdin(Stdio::null()).env_clear();
        let kept = ["PATH", "SSL_CERT_FILE", "SSL_CERT_DIR"];
        command.envs(
            kept.iter()
                .filter_map(|name| Some((name, env::var_os(name)?))),
        );
        let options = self.options().into_iter();
        command.envs(options.map(|(name, value)| (variable(name), value)));
        command.env(variable("io-timeout"), TRANSFER_TIMEOUT_S);
        command
    }

    pub(super) fn command(&self, arguments: &[&str]) -> Command {
        let mut command = self.with_options(Path::new(PGBACKREST.program));
        command.arg("--no-config").args(arguments);
        command
    }

    fn read<T: for<'a> Deserialize<'a>>(&self, arguments: &[&str]) -> anyhow::Result<T> {
        let mut command = self.command(arguments);
        command.env(variable("io-timeout"), LISTING_TIMEOUT_S);
        let printed = finish(command.arg("--output=json"))?;
        serde_json::from_str(&printed).context("this version of pgBackRest is unknown")
    }

    pub(super) fn stanzas(&self) -> anyhow::Result<Vec<Stanza>> {
        let stanzas: Vec<Stanza> = self.read(&["info"])?;
        let mut repos = stanzas.iter().flat_map(|stanza| &stanza.repo);
        if let Some(repo) = repos.find(|repo| repo.status.code == UNREADABLE) {
            bail!("cannot read the bucket: {}", gist(&repo.status.message));
        }
        Ok(stanzas)
    }

    pub(super) fn list(&self, folder: &str) -> anyhow::Result<Listing> {
        #[derive(Deserialize)]
        struct Entry {
            time: Option<u64>,
        }
        let entries: BTreeMap<String, Entry> = self.read(&["repo-ls", folder])?;
        let entries = entries.into_iter().filter(|(name, _)| name != ".");
        Ok(entries
            .map(|(name, entry)| (name, entry.time.unwrap_or_default()))
            .collect())
    }

    pub(super) fn put(&self, path: &str, content: File) -> anyhow::Result<()> {
        finish(self.command(&["repo-put", path]).stdin(content)).map(drop)
    }

    fn getting(&self, path: &str) -> Command {
        let mut command = self.command(&["repo-get", path]);
        command.env(variable("cipher-pass"), &self.0.cipher_key);
        command
    }

    pub(super) fn get(&self, path: &str, into: File) -> anyhow::Result<()> {
        finish(self.getting(path).stdout(into)).map(drop)
    }

    pub(super) fn get_text(&self, path: &str) -> anyhow::Result<String> {
        finish(&mut self.getting(path))
    }

    pub(super) fn remove(&self, path: &str) -> anyhow::Result<()> {
        finish(&mut self.command(&["repo-rm", "--recurse", path])).map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_keeps_the_reason_of_the_store() {
        let said = "WARN: retry\nERROR: [039]: HTTP request failed with 403 (Forbidden):\n  *** Path/Query ***:\n  \
            <Error><Code>InvalidAccessKeyId</Code><Message>No such key.</Message></Error>\n";
        let expected = "ERROR: [039]: HTTP request failed with 403 (Forbidden): No such key.";
        assert_eq!(gist(said), expected);
    }
}
