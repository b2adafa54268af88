//! The installed versions of PostgreSQL.

use std::{
    env, fs,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    sync::OnceLock,
};

use crate::programs::{folders, is_reachable_for_all};

/// The migrations of the shop need functions in standard SQL, which version 13 lacks.
const OLDEST: u32 = 14;

/// This variable names the folder with the programs. No other version is used then.
const CHOSEN: &str = "STOREFRONT_POSTGRES_BIN";

/// A server needs all of them, and some systems package them separately.
const PROGRAMS: [&str; 5] = ["postgres", "initdb", "psql", "pg_dump", "pg_dumpall"];

/// Folders in which each version has a folder of its own, and the beginning of its name.
const VERSIONED: [(&str, &str); 6] = [
    // Debian and Ubuntu
    ("/usr/lib/postgresql", ""),
    // PostgreSQL's own packages for Fedora
    ("/usr", "pgsql-"),
    // The previous version on Fedora
    ("/usr/lib64/pgsql", "postgresql-"),
    // Homebrew
    ("/opt/homebrew/opt", "postgresql"),
    ("/usr/local/opt", "postgresql"),
    ("/home/linuxbrew/.linuxbrew/opt", "postgresql"),
];

/// The programs of one version of PostgreSQL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PostgresPrograms {
    /// The major version, such as 17.
    pub version: u32,
    pub(super) folder: PathBuf,
    /// A folder with shared libraries that the system lacks.
    pub(super) libraries: Option<PathBuf>,
}

impl PostgresPrograms {
    /// All usable versions, the newest first.
    pub fn installed() -> Vec<Self> {
        let mut found: Vec<Self> = Vec::new();
        for folder in candidates() {
            let Some(version) = version_in(&folder) else {
                continue;
            };
            if version >= OLDEST && found.iter().all(|other| other.version != version) {
                found.push(Self {
                    version,
                    folder,
                    libraries: None,
                });
            }
        }
        found.sort_by_key(|programs| std::cmp::Reverse(programs.version));
        found
    }

    pub fn newest() -> Option<Self> {
        // Tools ask for each query. So remember the answer, but look again after an installation.
        static FOUND: OnceLock<PostgresPrograms> = OnceLock::new();
        if let Some(found) = FOUND.get() {
            return Some(found.clone());
        }
        let newest = Self::installed().into_iter().next()?;
        Some(FOUND.get_or_init(|| newest).clone())
    }

    pub(crate) fn folder(&self) -> &Path {
        &self.folder
    }

    /// The path of a program, such as `pg_dump`.
    pub fn path(&self, program: &str) -> PathBuf {
        self.folder.join(program)
    }
}

/// The path of a client program of the newest version. Without PostgreSQL, its start fails.
pub fn postgres_client(program: &str) -> PathBuf {
    PostgresPrograms::newest()
        .map_or_else(|| PathBuf::from(program), |programs| programs.path(program))
}

fn candidates() -> Vec<PathBuf> {
    if let Some(chosen) = env::var_os(CHOSEN) {
        return vec![PathBuf::from(chosen)];
    }
    let mut candidates = Vec::new();
    let configured = Command::new("pg_config")
        .arg("--bindir")
        .stderr(Stdio::null())
        .output();
    if let Ok(output) = configured {
        let folder = String::from_utf8_lossy(&output.stdout).trim().to_owned();
        candidates.push(PathBuf::from(folder));
    }
    candidates.extend(folders());
    for (parent, prefix) in VERSIONED {
        let Ok(entries) = fs::read_dir(parent) else {
            continue;
        };
        let versions = entries
            .flatten()
            .filter(|entry| entry.file_name().to_string_lossy().starts_with(prefix));
        candidates.extend(versions.map(|entry| entry.path().join("bin")));
    }
    candidates
}

/// The version of the programs in a folder, or `None` if it does not have them all.
fn version_in(folder: &Path) -> Option<u32> {
    if !PROGRAMS.iter().all(|name| folder.join(name).is_file()) {
        return None;
    }
    // As root, the server runs as another user.
    let program = folder.join("postgres");
    if rustix::process::geteuid().is_root() && !is_reachable_for_all(&program) {
        return None;
    }
    let output = Command::new(program).arg("--version").output().ok()?;
    parse_version(&String::from_utf8_lossy(&output.stdout))
}

/// Reads texts such as `postgres (PostgreSQL) 17.6 (Debian 17.6-0+deb13u1)`.
fn parse_version(text: &str) -> Option<u32> {
    let number = text.split_once("(PostgreSQL) ")?.1;
    let end = number.find(|character: char| !character.is_ascii_digit());
    number[..end.unwrap_or(number.len())].parse().ok()
}

/// The version that made a data folder. `None` if there is no data.
pub(super) fn version_of_data(data: &Path) -> Option<u32> {
    let text = fs::read_to_string(data.join("PG_VERSION")).ok()?;
    text.trim().parse().ok()
}

/// The name of this machine's libraries folder on Debian.
pub(super) fn debian_libraries(root: &Path) -> PathBuf {
    root.join("usr/lib")
        .join(format!("{}-linux-gnu", env::consts::ARCH))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_versions_of_releases_and_previews() {
        let debian = "postgres (PostgreSQL) 17.6 (Debian 17.6-0+deb13u1)\n";
        assert_eq!(parse_version(debian), Some(17));
        assert_eq!(parse_version("postgres (PostgreSQL) 19beta1\n"), Some(19));
        assert_eq!(parse_version("postgres (PostgreSQL) 18"), Some(18));
        assert_eq!(parse_version("redis 8"), None);
    }
}
