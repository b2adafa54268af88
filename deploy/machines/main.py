"""The commands of `run`."""

import os
import shutil
import subprocess
import sys
import time
from pathlib import Path

import bucket
import evidence
import lab
import steps
import upkeep
import world
from bad_luck import bad_luck
from lab import SHARED, STATE, WORLD, Failure
from latency import latency

WORKSPACE = Path(__file__).parents[2]
TOOLS = {"systemd-nspawn": "systemd-container", "debootstrap": "debootstrap", "ip": "iproute2", "ssh": "openssh-client", "dpkg-shlibdeps": "dpkg-dev"}
IN_WORLD = ["nsenter", f"--net=/run/netns/{WORLD.namespace}"]
STEPS = [*steps.STEPS, *upkeep.STEPS, *bucket.STEPS]
KNOWN = {step.__name__: step for step in (*STEPS, bad_luck, latency)}


def build_package() -> None:
    programs = os.environ.get("PROGRAMS")
    launcher = [f"{programs}/deploy", "package", "--programs", programs] if programs else ["cargo", "deploy", "package"]
    subprocess.run([*launcher, "deb", "--unoptimised", "--out", SHARED / "package"], cwd=WORKSPACE, check=True)


def run_steps(names: list[str]) -> None:
    """This process is in the network of the machine `world`."""
    if not (WORLD.folder / "pid").exists():
        world.point_dns_to(lab.EU)
        world.start()
    for name in names or [step.__name__ for step in STEPS]:
        began = time.monotonic()
        print(f"── {name}: {KNOWN[name].__doc__}")
        with evidence.of_step(name):
            KNOWN[name]()
        print(f"── {name} passed after {time.monotonic() - began:.0f} s")


def follow_guide(names: list[str]) -> int:
    lab.expect(set(names) <= set(KNOWN), f"the steps are {', '.join(KNOWN)}")
    if missing := [package for tool, package in TOOLS.items() if not shutil.which(tool)]:
        lab.run("apt-get", "update")
        lab.run("apt-get", "install", "--yes", "--no-install-recommends", *missing)
    if not names:
        lab.down()
    build_package()
    if not lab.is_up():
        lab.up()
    if (not names or "archive" in names) and not (SHARED / "seaweedfs").exists():
        lab.run("micromamba", "create", "--yes", "--always-copy", "--override-channels", "--channel=conda-forge", "--prefix", SHARED / "seaweedfs", "seaweedfs")
    code = subprocess.run([*IN_WORLD, sys.executable, "-Bu", __file__, "steps", *names], check=False).returncode
    if code == 0 and not names:
        lab.down()
    return code


def main() -> int:
    lab.expect(os.geteuid() == 0, "the lab needs root")
    match sys.argv[1:]:
        case ["guide", *names]:
            return follow_guide(names)
        case ["steps", *names]:
            run_steps(names)
        case ["ssh", name, *command]:
            return subprocess.run([*IN_WORLD, *lab.Machine(name).ssh(), *command], check=False).returncode
        case ["down"]:
            lab.down()
        case _:
            raise Failure("usage: run guide [STEP...] | run ssh MACHINE [COMMAND] | run down")
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failure as failure:
        sys.exit(f"FAILED: {failure}\n{STATE}/commands.log has all commands and their output")
