"""Boots Debian systems with systemd-nspawn. Each has its own disk and network, and no route out of the lab."""

import contextlib
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

import wan

STATE = Path(os.environ.get("STATE", "/var/cache/storefront-lab"))
RELEASE = os.environ.get("RELEASE", "trixie")
IMAGE = STATE / f"image-{RELEASE}"
# Each machine sees it at /lab.
SHARED = STATE / "shared"
KEY = STATE / "key"

# What the package recommends and suggests, because the machines reach no mirror.
PACKAGES = ["systemd-sysv", "dbus", "openssh-server", "sudo", "ca-certificates", "procps", "openssl", "pebble", "wireguard-go", "age", "postgresql", "redis-server", "patroni", "python3-etcd", "etcd-server", "etcd-client", "haproxy", "wireguard-tools", "nftables", "iproute2", "pgbackrest", "prometheus", "curl"]

# A command that has not ended by then hangs.
COMMAND_LIMIT_S = 900


class Failure(Exception):
    pass


def expect(condition: object, what: str) -> None:
    if not condition:
        raise Failure(what)


def eventually(attempt: Callable[[], object], limit_s: float = 180) -> None:
    """Repeats the attempt until it raises no `Failure`."""
    deadline = time.monotonic() + limit_s
    while True:
        try:
            attempt()
        except Failure:
            if time.monotonic() > deadline:
                raise
            time.sleep(1)
        else:
            return


def run(*words: str | Path) -> str:
    done = subprocess.run(words, check=False, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    expect(done.returncode == 0, f"{' '.join(map(str, words))}: {done.stdout[-3000:]}")
    return done.stdout


def build_image() -> None:
    mark = IMAGE / "complete"
    if mark.exists() and mark.read_text().split() == PACKAGES:
        return
    print(f"building the image of Debian {RELEASE}")
    shutil.rmtree(IMAGE, ignore_errors=True)
    STATE.mkdir(parents=True, exist_ok=True)
    run("debootstrap", "--variant=minbase", RELEASE, IMAGE, os.environ.get("MIRROR", "http://deb.debian.org/debian"))
    shutil.copy("/etc/hosts", IMAGE / "etc/hosts")
    script = f"""
        export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
        printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d
        apt-get install --yes --no-install-recommends -o Dpkg::Options::=--force-unsafe-io {" ".join(PACKAGES)}
        apt-get clean
        # Nine idle servers would take their share of two cores. The machine `ap` starts its own.
        systemctl disable postgresql redis-server etcd haproxy patroni prometheus apt-daily.timer apt-daily-upgrade.timer
        rm -f /usr/sbin/policy-rc.d /etc/hostname /etc/hosts
        ln -s /lab/hosts /etc/hosts
        truncate --size 0 /etc/machine-id /etc/resolv.conf
    """
    run("unshare", "--mount", "--pid", "--fork", f"--mount-proc={IMAGE}/proc", "chroot", IMAGE, "sh", "-ec", script)
    mark.write_text(" ".join(PACKAGES))


def control_groups() -> list[Path]:
    """The hierarchies in which systemd tracks its units."""
    mounts = (line.split() for line in Path("/proc/mounts").read_text().splitlines())
    return [Path(mount[1]) for mount in mounts if mount[2] == "cgroup2" or "name=systemd" in mount[3]]


def ssh_config() -> str:
    hosts = "".join(f"Host {machine.name}\n  HostName {machine.address}\n" for machine in MACHINES)
    return f"{hosts}Host *\n  User root\n  BatchMode yes\n  ConnectTimeout 5\n  StrictHostKeyChecking no\n  UserKnownHostsFile /dev/null\n  LogLevel error\n"


class Machine:
    def __init__(self, name: str) -> None:
        self.name = name
        self.folder = STATE / name
        self.root = self.folder / "root"
        self.namespace = wan.namespace(name)

    @property
    def address(self) -> str:
        return wan.ADDRESSES[self.name][-1 if (self.folder / "replacement").exists() else 0]

    def file(self, path: str) -> Path:
        return self.root / path.lstrip("/")

    def ssh(self) -> list[str]:
        return ["ssh", "-F", str(SHARED / "ssh_config"), "-i", str(KEY), self.name]

    def attempt(self, script: str) -> tuple[int, str]:
        """Runs a script in root's shell. Returns its exit code and all that it has printed."""
        whole = f"set -eo pipefail\nexport SUDO_EDITOR=/lab/edit\n{{\n{script}\n}} </dev/null\n"
        began = time.strftime("%T")
        done = subprocess.run(
            [*self.ssh(), "bash"], input=whole, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=COMMAND_LIMIT_S
        )
        with (STATE / "commands.log").open("a") as log:
            log.write(f"{began} {self.name}# {script}\n{done.stdout}exit {done.returncode} at {time.strftime('%T')}\n")
        return done.returncode, done.stdout

    def run(self, script: str) -> str:
        code, output = self.attempt(script)
        expect(code == 0, f"on {self.name}, exit code {code} of: {script}\n{output[-6000:]}")
        return output

    def refuses(self, script: str, reason: str) -> None:
        code, output = self.attempt(script)
        expect(code != 0 and reason in output, f"on {self.name}, `{script}` should fail with {reason!r}, but ended with {code}:\n{output}")

    def ip(self, *words: str) -> None:
        run("ip", "-n", self.namespace, *words)

    def power_on(self) -> None:
        for part in ("changes", "work", "root"):
            (self.folder / part).mkdir(parents=True, exist_ok=True)
        run("mount", "-t", "overlay", "overlay", "-o", f"lowerdir={IMAGE},upperdir={self.folder}/changes,workdir={self.folder}/work", self.root)
        (SHARED / "ssh_config").write_text(ssh_config())
        ssh = self.file("/root/.ssh")
        ssh.mkdir(mode=0o700, exist_ok=True)
        shutil.copy(KEY, ssh / "id_ed25519")
        shutil.copy(f"{KEY}.pub", ssh / "authorized_keys")
        (ssh / "config").write_text("Include /lab/ssh_config\n")
        if self is not WORLD:
            self.plug_in()
        # Otherwise, each systemd would take the units of the others for its own.
        groups = [hierarchy / self.namespace for hierarchy in control_groups()]
        enter = "".join(f"mkdir -p {group}; echo 0 >{group}/cgroup.procs; " for group in groups)
        flags = f"""--boot --quiet --keep-unit --register=no --console=passive --link-journal=no --resolv-conf=off --capability=CAP_NET_ADMIN
            --machine={self.namespace} --hostname={self.name} --directory={self.root} --network-namespace-path=/run/netns/{self.namespace}
            --bind-ro={SHARED}:/lab --rlimit=NOFILE={run("sh", "-c", "ulimit -Hn").strip()}"""
        with (self.folder / "boot.log").open("a") as log:
            process = subprocess.Popen(
                ["sh", "-ec", f'{enter}exec systemd-nspawn "$@"', "sh", *flags.split()],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
                env=os.environ | {"SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1"},
            )
        (self.folder / "pid").write_text(str(process.pid))

    def plug_in(self) -> None:
        self.ip("address", "flush", wan.DEVICE)
        self.ip("address", "add", self.address, "dev", wan.DEVICE)
        self.ip("link", "set", wan.DEVICE, "up")
        self.ip("route", "replace", "default", "dev", wan.DEVICE)

    def wait(self) -> None:
        eventually(lambda: self.run("true"))

    def power_off(self) -> None:
        """No peer gets a reset. Unlike a real power cut, it keeps what was written without fsync."""
        pid = self.folder / "pid"
        if not pid.exists():
            return
        subprocess.run(["ip", "-n", self.namespace, "link", "set", wan.DEVICE, "down"], check=False)
        for hierarchy in control_groups():
            eventually(partial(remove_group, hierarchy / self.namespace))
        # The network namespace outlives the machine.
        for words in (["ip", "link", "delete", "storefront"], ["chroot", str(IMAGE), "nft", "flush", "ruleset"]):
            subprocess.run(["nsenter", f"--net=/run/netns/{self.namespace}", *words], check=False, capture_output=True)
        if self.root.is_mount():
            run("umount", self.root)
        pid.unlink()

    def shut_down(self) -> None:
        self.attempt("systemctl poweroff")
        groups = [hierarchy / self.namespace for hierarchy in control_groups()]
        eventually(lambda: expect(not any(procs.read_text() for group in groups for procs in group.rglob("cgroup.procs")), f"{self.name} still runs"))
        self.power_off()

    def wipe(self) -> None:
        self.power_off()
        shutil.rmtree(self.folder, ignore_errors=True)


def remove_group(group: Path) -> None:
    """Kills all processes of a machine's control group."""
    if not group.exists():
        return
    folders = sorted((path for path in group.rglob("*") if path.is_dir()), reverse=True) + [group]
    try:
        for pid in [pid for folder in reversed(folders) for pid in (folder / "cgroup.procs").read_text().split()]:
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(pid), signal.SIGKILL)
        for folder in folders:
            folder.rmdir()
    except OSError as error:
        raise Failure(f"{group}: {error}") from error


EU, US, AP, WORLD = MACHINES = [Machine(name) for name in wan.ADDRESSES]
REGIONS = [EU, US, AP]


def is_up() -> bool:
    return (STATE / "wan.pid").exists()


def up() -> None:
    """Creates the network. No machine runs yet."""
    build_image()
    SHARED.mkdir(exist_ok=True)
    if not KEY.exists():
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "lab", "-f", KEY)
    for machine in MACHINES:
        run("ip", "netns", "add", machine.namespace)
        machine.ip("link", "set", "lo", "up")
    network = subprocess.Popen([sys.executable, "-B", wan.__file__], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, start_new_session=True)
    (STATE / "wan.pid").write_text(str(network.pid))
    expect(network.stdout and network.stdout.readline(), "the lab needs /dev/net/tun")
    WORLD.plug_in()


def down() -> None:
    for machine in MACHINES:
        machine.wipe()
    if is_up():
        with contextlib.suppress(OSError):
            pid = int((STATE / "wan.pid").read_text())
            if wan.__file__ in Path(f"/proc/{pid}/cmdline").read_text():
                os.kill(pid, signal.SIGTERM)
        (STATE / "wan.pid").unlink()
    for machine in MACHINES:
        subprocess.run(["ip", "netns", "delete", machine.namespace], check=False, capture_output=True)
