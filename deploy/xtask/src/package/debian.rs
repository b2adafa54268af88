//! Builds the Debian package.

use std::{
    fs,
    path::Path,
    process::{Command, Stdio},
};

use anyhow::Context;
use deploy::WORKSPACE;

use super::{VERSION, architecture, run_to_end};

const CONTROL: &str = include_str!("../../../storefront/debian/control");

/// Lays the files out as Debian wants them, in the working directory.
const LAYOUT: &str = r#"
debian=$WORKSPACE/deploy/storefront/debian
mkdir -p usr/lib/systemd/system usr/share/doc/storefront usr/share/storefront DEBIAN
cp -al "$FILES/programs" usr/lib/storefront
cp -a "$FILES/commands" usr/bin
cp -a "$FILES/share/." usr/share
cp "$debian"/*.service usr/lib/systemd/system
cp -r "$WORKSPACE/docs/operate" "$WORKSPACE/docs/runbooks" usr/share/doc/storefront
observability=$WORKSPACE/deploy/observability
cp -r "$observability/rules" "$observability/dashboards" usr/share/storefront
sed -e 's, \[rules/, [/usr/share/storefront/rules/,' -e 's, \[targets.json, [/var/lib/storefront-machine/targets.json,' \
    "$observability/prometheus.yml" >usr/share/storefront/prometheus.yml
cp "$WORKSPACE/LICENSE" usr/share/doc/storefront/copyright
install -m 755 "$debian/postinst" "$debian/prerm" DEBIAN
find usr -type f -exec md5sum {} + >DEBIAN/md5sums
chmod -R u=rwX,go=rX .
"#;

/// `files` has the programs, commands and manual pages.
pub(super) fn build(files: &Path, package: &Path, is_compressed: bool) -> anyhow::Result<()> {
    let work = tempfile::tempdir_in(files)?;
    let root = work.path().join("root");
    fs::create_dir(&root)?;
    let mut layout = Command::new("sh");
    layout.args(["-ec", LAYOUT]).current_dir(&root);
    run_to_end(layout.env("FILES", files).env("WORKSPACE", WORKSPACE))?;

    // dpkg-shlibdeps wants to run in a source package.
    fs::create_dir(work.path().join("debian"))?;
    fs::write(work.path().join("debian/control"), "")?;
    let program = root.join("usr/lib/storefront/storefront");
    let mut libraries = Command::new("dpkg-shlibdeps");
    libraries.arg("-O").arg(&program).current_dir(work.path());
    let libraries = libraries.stderr(Stdio::inherit()).output();
    let libraries = String::from_utf8(libraries.context("cannot run dpkg-shlibdeps")?.stdout)?;
    let libraries = libraries.trim().strip_prefix("shlibs:Depends=");
    let control = CONTROL
        .replace("{version}", VERSION)
        .replace("{architecture}", architecture())
        .replace("{size}", &(program.metadata()?.len() / 1024).to_string())
        .replace(
            "{libraries}",
            libraries.context("dpkg-shlibdeps named no library")?,
        );
    fs::write(root.join("DEBIAN/control"), control)?;

    let compression = if is_compressed { "-Zgzip" } else { "-Znone" };
    let mut pack = Command::new("dpkg-deb");
    pack.args(["--root-owner-group", compression, "--build"]);
    run_to_end(pack.arg(root).arg(package))
}
