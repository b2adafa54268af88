//! Gets a PostgreSQL that this release of Debian no longer has, to read old data once. It stays in
//! a folder of its own, so the system does not change, and no root is needed.

use std::{
    fs, io,
    path::Path,
    process::{Command, Stdio},
};

use super::programs::{PostgresPrograms, debian_libraries};

/// A version, the Debian release that has it, and packages with the server and with libraries that
/// a later release can lack or have under another name.
const RELEASES: [(u32, &str, &[&str]); 1] = [(
    15,
    "bookworm",
    &[
        "postgresql-15",
        "libicu72",
        "libldap-2.5-0",
        // libldap needs the others.
        "libffi8",
        "libgmp10",
        "libgnutls30",
        "libhogweed6",
        "libidn2-0",
        "libnettle8",
        "libp11-kit0",
        "libsasl2-2",
        "libtasn1-6",
        "libunistring2",
    ],
)];

const KEYRING: &str = "/usr/share/keyrings/debian-archive-keyring.gpg";

/// Unpacks the server into `folder`. `None` if no release of Debian has this version.
pub(super) fn unpack(version: u32, folder: &Path) -> io::Result<Option<PostgresPrograms>> {
    let release = RELEASES.iter().find(|(known, ..)| *known == version);
    let Some((_, release, packages)) = release else {
        return Ok(None);
    };
    let Some(mirror) = mirror() else {
        return Ok(None);
    };
    fs::create_dir_all(folder.join("lists/partial"))?;
    let sources = format!("deb [signed-by={KEYRING}] {mirror} {release} main\n");
    fs::write(folder.join("sources.list"), sources)?;
    fs::write(folder.join("status"), "")?;
    apt_get(folder, &["update"])?;
    apt_get(folder, &[&["download"], *packages].concat())?;
    for entry in fs::read_dir(folder)? {
        let package = entry?.path();
        if package
            .extension()
            .is_some_and(|extension| extension == "deb")
        {
            let mut unpack = Command::new("dpkg-deb");
            unpack.arg("--extract").arg(package).arg(folder);
            run(unpack)?;
        }
    }
    Ok(Some(PostgresPrograms {
        version,
        folder: folder.join(format!("usr/lib/postgresql/{version}/bin")),
        libraries: Some(debian_libraries(folder)),
    }))
}

/// The mirror from which this machine gets Debian's packages. `None` on other systems.
fn mirror() -> Option<String> {
    let output = Command::new("apt-get")
        .args(["indextargets", "--format", "$(REPO_URI)"])
        .args(["Created-By: Packages", "Origin: Debian", "Label: Debian"])
        .output()
        .ok()?;
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    text.lines().next().map(str::to_owned)
}

/// Runs apt-get with lists and sources of its own.
fn apt_get(folder: &Path, arguments: &[&str]) -> io::Result<()> {
    let mut command = Command::new("apt-get");
    let set = |name: &str, value: &Path| format!("{name}={}", value.display());
    let settings = [
        set("Dir::Etc::SourceList", &folder.join("sources.list")),
        set("Dir::Etc::SourceParts", Path::new("/dev/null")),
        set("Dir::State::Lists", &folder.join("lists")),
        // Otherwise, apt-get would look for the newer versions that are installed.
        set("Dir::State::Status", &folder.join("status")),
        set("Dir::Cache", folder),
    ];
    for setting in &settings {
        command.args(["-o", setting]);
    }
    command.args(arguments).current_dir(folder);
    run(command)
}

fn run(mut command: Command) -> io::Result<()> {
    let output = command.stdin(Stdio::null()).output()?;
    if output.status.success() {
        return Ok(());
    }
    let text = String::from_utf8_lossy(&output.stderr).into_owned();
    Err(io::Error::other(text.trim().to_owned()))
}
