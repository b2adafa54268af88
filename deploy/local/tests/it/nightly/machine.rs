//! An empty Debian in a folder, in which a person who is not root starts a shop. It gets its
//! packages from the mirrors of this machine.

use std::{
    fs,
    io::{BufRead, BufReader, Write},
    path::Path,
    process::{Child, ChildStdin, ChildStdout, Command, Stdio},
};

use deploy_api::Topology;
use local_servers::{Packaged, ensure_packages};
use tempfile::TempDir;

use crate::buyer::Buyer;

const DEBOOTSTRAP: Packaged = Packaged {
    program: "/usr/sbin/debootstrap",
    name: "debootstrap",
    package: "debootstrap",
};

/// Runs as root of the new machine. All its processes and mounts end with it.
const MACHINE: &str = r#"set -e
mount -t proc proc "$ROOT/proc"
mount --rbind /dev "$ROOT/dev"
mkdir -p "$ROOT/brought" "$ROOT/data"
mount --bind "$BROUGHT" "$ROOT/brought"
mount --bind "$DATA" "$ROOT/data"
exec chroot "$ROOT" /usr/bin/env --ignore-environment PATH="$PATH" sh -ec "$VISIT"
"#;

/// The person, and what the installation may use.
const ARRIVAL: &str = r#"
id merchant >/dev/null 2>&1 || useradd --uid 4000 --create-home merchant
chown -R merchant /data
as_merchant() { setpriv --reuid merchant --regid merchant --init-groups env HOME=/home/merchant "$@"; }
keep_data_in() { as_merchant mkdir -p "$1" && mount --bind /data "$1"; }
# Otherwise, packages would start servers on the ports of the real machine.
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
export DEBIAN_FRONTEND=noninteractive
"#;

/// What the person does then. The launcher names the command that installs the missing servers, and
/// the person runs it.
const VISIT: &str = r#"
if said=$(deploy up --detach 2>&1); then
    echo "$said"
else
    echo "$said"
    install=$(echo "$said" | sed -n 's/.*Run: sudo //p')
    test -n "$install"
    apt-get update
    $install --yes
    deploy up --detach
fi
echo OPEN
read -r _
deploy down
"#;

/// A machine with a running shop.
pub(super) struct Machine {
    process: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
    pub(super) buyer: Buyer,
}

pub(super) fn create(release: &str) -> TempDir {
    ensure_packages(&[DEBOOTSTRAP], |text| eprintln!("{text}")).unwrap();
    let root = tempfile::tempdir().unwrap();
    let created = Command::new(DEBOOTSTRAP.program)
        .args(["--variant=minbase", release])
        .arg(root.path())
        .stdout(Stdio::null())
        .status()
        .unwrap();
    assert!(created.success());
    root
}

impl Machine {
    /// Starts the shop with the data in `data`. The script `installation` finds the folder `brought`
    /// at `/brought`, and defines the function `deploy`, which runs the launcher.
    pub(super) fn start(root: &Path, data: &Path, brought: &Path, installation: &str) -> Self {
        let mut process = Command::new("unshare")
            .args(["--mount", "--pid", "--fork", "--kill-child", "sh", "-c"])
            .arg(MACHINE)
            .env("ROOT", root)
            .env("DATA", data)
            .env("BROUGHT", brought)
            .env("VISIT", [ARRIVAL, installation, VISIT].concat())
            .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let input = process.stdin.take().unwrap();
        let mut output = BufReader::new(process.stdout.take().unwrap());
        let mut line = String::new();
        while line != "OPEN\n" {
            line.clear();
            let read = output.read_line(&mut line).unwrap();
            assert!(read > 0, "the shop did not start");
            eprint!("{line}");
        }
        let topology = fs::read(data.join("default/topology.json")).unwrap();
        let topology: Topology = serde_json::from_slice(&topology).unwrap();
        Self {
            process,
            input,
            output,
            buyer: Buyer::at(&topology),
        }
    }

    pub(super) fn stop(mut self) {
        writeln!(self.input).unwrap();
        for line in self.output.lines() {
            eprintln!("{}", line.unwrap());
        }
        assert!(self.process.wait().unwrap().success());
    }
}
