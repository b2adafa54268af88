//! The tools run in a checkout or as parts of the installed program `storefront`. This module
//! knows what differs: where shops keep their data, and what a person types.

use std::{
    env,
    ffi::OsString,
    fs,
    path::{Path, PathBuf},
    sync::OnceLock,
};

/// What the installed program brings instead of a compiler.
#[derive(Clone, Copy, Debug)]
pub struct Installed {
    /// The content of the library that gives a process a faulty disk.
    pub disk_faults_library: &'static [u8],
}

/// On one of a shop's machines, the folder with its configuration and its data.
pub const FOLDER_OF_MACHINE: &str = "/var/lib/storefront-machine";

pub const SITE_OF_MACHINE: &str = "/etc/storefront/site.toml";

static INSTALLED: OnceLock<Installed> = OnceLock::new();

/// `storefront` calls this first.
pub fn declare(installed: Installed) {
    INSTALLED.get_or_init(|| installed);
}

/// `None` in a checkout.
pub fn installed() -> Option<Installed> {
    INSTALLED.get().copied()
}

/// What a person types to run the launcher, for messages.
pub fn launcher() -> &'static str {
    match installed() {
        Some(_) => "storefront",
        None => "cargo deploy",
    }
}

/// What a person types to run `chaos` or `inventoryctl`, for messages.
pub fn tool(name: &str) -> String {
    match installed() {
        Some(_) => format!("storefront {name}"),
        None => format!("cargo {name}"),
    }
}

/// The folder for shops and for the reports of drills. In a checkout, it is cargo's target
/// directory.
pub fn home() -> PathBuf {
    let variable = |name: &str| env::var_os(name).filter(|value| !value.is_empty());
    let path = match installed() {
        Some(_) => home_of_user(variable),
        None => variable("CARGO_TARGET_DIR").map_or_else(
            || Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target"),
            PathBuf::from,
        ),
    };
    // Absolute and without `..`, because processes of other users read it.
    fs::create_dir_all(&path)
        .and_then(|()| path.canonicalize())
        .unwrap_or(path)
}

/// Follows the XDG Base Directory Specification, which ignores a relative path.
fn home_of_user(variable: impl Fn(&str) -> Option<OsString>) -> PathBuf {
    let path = |name| variable(name).map(PathBuf::from);
    let data = path("XDG_DATA_HOME")
        .filter(|data| data.is_absolute())
        .or_else(|| Some(path("HOME")?.join(".local/share")))
        .unwrap_or_else(|| PathBuf::from("/var/lib"));
    path("STOREFRONT_HOME").unwrap_or_else(|| data.join("storefront"))
}

/// The folder with the data, the logs and `topology.json` of a shop.
pub fn folder_of_shop(name: &str) -> PathBuf {
    home().join("deploy").join(name)
}

/// The site file that `storefront apply` has written, if this is one of a shop's machines.
pub fn site_of_machine() -> Option<PathBuf> {
    let is_applied = Path::new(FOLDER_OF_MACHINE).join("state.json").exists();
    (installed().is_some() && is_applied).then(|| PathBuf::from(SITE_OF_MACHINE))
}

/// The folder for the reports of drills.
pub fn folder_of_drills() -> PathBuf {
    home().join("chaos")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_data_is_in_a_folder_of_the_user() {
        let home = |variables: &[(&str, &str)]| {
            home_of_user(|wanted| {
                let found = variables.iter().find(|(name, _)| *name == wanted);
                found.map(|(_, value)| value.into())
            })
        };
        let user = ("HOME", "/home/a");
        let usual = Path::new("/home/a/.local/share/storefront");
        assert_eq!(home(&[user]), usual);
        assert_eq!(home(&[user, ("XDG_DATA_HOME", "relative")]), usual);
        assert_eq!(
            home(&[user, ("XDG_DATA_HOME", "/data")]),
            Path::new("/data/storefront")
        );
        assert_eq!(
            home(&[user, ("STOREFRONT_HOME", "/shop")]),
            Path::new("/shop")
        );
        assert_eq!(home(&[]), Path::new("/var/lib/storefront"));
    }
}
