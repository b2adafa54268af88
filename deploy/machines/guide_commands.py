"""The commands that the docs print, and what an operator does in several steps."""

import json
import re
import textwrap
from functools import partial
from pathlib import Path

import world
from lab import REGIONS, SHARED, US, Failure, Machine, eventually, expect, run

DOCS = Path(__file__).parents[2] / "docs"
SETTINGS = "/etc/storefront/shop.env"
SURVIVES = "survives the loss of any one machine"


def quote(page: str, words: str) -> str:
    """The first code on a page that contains the words."""
    paths = (DOCS / folder / f"{page}.md" for folder in ("operate", "runbooks"))
    text = next(path for path in paths if path.exists()).read_text()
    if page == "machines":
        # The lab begins in eu, as the runbooks do.
        text = re.sub(r"\b(eu|us)\b", lambda region: "us" if region[0] == "eu" else "eu", text)
    for block, line in re.findall(r"```\w*\n(.*?)```|`(.*?)`", text, re.DOTALL):
        if words in block + line:
            return textwrap.dedent(block + line)
    raise Failure(f"{page}.md has no command with `{words}`")


def machines(**changes: str) -> str:
    return ",".join(f"{machine.name}={changes.get(machine.name, machine.address)}" for machine in REGIONS)


def edit(machine: Machine, **settings: str) -> None:
    world.will_edit(**settings)
    machine.run(f"sudoedit {SETTINGS}")


def join(region: str) -> str:
    return quote("machines", "ssh REGION").strip().replace("REGION", region)


def install(*empty: Machine) -> None:
    for machine in empty:
        machine.run(quote("machines", "apt-get install"))


def is_healthy(*each: Machine) -> None:
    for machine in each:
        eventually(partial(machine.run, "sudo storefront doctor"))
    each[-1].run("sudo storefront chaos audit")


def primary() -> Machine:
    _, status = US.attempt("storefront status --output json")
    found = [process["region"] for process in json.loads(status)["processes"] if (process["note"] or "").startswith("primary")]
    expect(len(found) == 1, status)
    return next(machine for machine in REGIONS if machine.name == found[0])


def copy_backup(source: Machine) -> None:
    newest = source.run("sudo storefront backup").split()[-1]
    run("rm", "-rf", SHARED / "backup")
    run("cp", "--archive", source.file(newest), SHARED / "backup")
    run("cp", source.file(SETTINGS), SHARED / "shop.env")


def bring_backup(machine: Machine) -> None:
    """As `scp` leaves it: only root can read it."""
    world.add_files(machine)
    machine.run("cp -r /lab/backup BACKUP; chown -R root: BACKUP; chmod -R go= BACKUP; cp /lab/shop.env .")
    machine.run(quote("open-your-shop", "-g storefront shop.env"))


def reopen(machine: Machine) -> None:
    """after-a-restore.md: nothing opens until the operator has named it."""
    eventually(lambda: machine.refuses("sudo storefront resume --skip-numbers 1000", "--checked stock"), 400)
    machine.refuses("sudo " + quote("after-a-restore", "--checked staff"), "--checked erasures")
    machine.run("sudo " + quote("after-a-restore", "--skip-numbers 1000"))
