"""Follows the guides open-your-shop.md and machines.md. Their commands run as printed."""

import contextlib
import json
import os
import re
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import runbooks
import world
from guide_commands import (
    SETTINGS,
    SURVIVES,
    bring_backup,
    copy_backup,
    edit,
    install,
    is_healthy,
    join,
    machines,
    primary,
    quote,
    reopen,
)
from lab import (
    AP,
    EU,
    REGIONS,
    SHARED,
    US,
    WORLD,
    Failure,
    Machine,
    eventually,
    expect,
    run,
)
from users import Browser, Shop

# The drills run at their own rate, unless the machines share a few cores with debug binaries. At one shopper a second, an edge has one
# checkout at a time, so a slow one counts as an outage.
SHOPPERS = os.environ.get("RATE", "1" if Path(os.environ.get("PROGRAMS") or "debug").name == "debug" else "")
RATE = SHOPPERS and f"--rate {SHOPPERS}"

DATA = "/var/lib/storefront-machine"
# The reserve that `apply` wants, and less than a backup or a database takes.
SMALL_DISK_BYTES = 2_001_000_000


def one_machine() -> None:
    """From the demo to one's own shop."""
    world.rent(EU)
    world.new_provider_account()
    world.point_dns_to(EU)
    install(EU)
    EU.run("systemctl start storefront")
    eventually(lambda: EU.run("journalctl -u storefront | grep 'The shop is open'"), 400)
    world.add_files(EU)
    world.will_edit(**world.SETTINGS)
    EU.run(quote("open-your-shop", "apt-get install"))
    eventually(lambda: EU.run(quote("open-your-shop", "storefront doctor")), 400)
    expect("Keeping the demo's data" in EU.run("journalctl -u storefront"), "the start does not say where the demo is")
    shop = Shop()
    databases = json.loads(EU.file("/var/lib/storefront/deploy/default/topology.json").read_text())["databases"]
    shop.fill(EU, f"psql {databases['accounts']}")
    shop.sells(EU)
    shop.is_whole(EU)
    is_healthy(EU)


def one_machine_restore() -> None:
    """A backup opens on an empty machine."""
    copy_backup(EU)
    world.rent(US)
    world.point_dns_to(US)
    install(US)
    bring_backup(US)
    US.run(quote("open-your-shop", "storefront restore"))
    reopen(US)
    Shop.load().is_whole(US, has_sessions=False)
    is_healthy(US)
    US.wipe()
    world.point_dns_to(EU)


def grow() -> None:
    """The shop moves onto three machines with its orders, sessions and images."""
    world.rent(US, AP)
    install(US, AP)
    AP.run("systemctl start postgresql redis-server etcd haproxy")
    edit(EU, MACHINES=machines())
    expect("nothing was changed" in EU.run("storefront apply --region eu --first --dry-run"), "no dry run")
    shop = Shop.load()
    shop.buy(EU)
    expect(SURVIVES in EU.run(quote("machines", "--first")), "the last join does not say that the shop is redundant")
    AP.run("systemctl is-active postgresql redis-server etcd haproxy; systemctl stop postgresql redis-server etcd haproxy")
    shop.sells(*REGIONS)
    shop.upload(US)
    shop.is_whole(*REGIONS)
    EU.run("systemctl start storefront; until systemctl is-failed storefront; do sleep 1; done; journalctl -u storefront | grep 'data here is stale'")
    is_healthy(EU, AP)


def drills() -> None:
    """The drills pass from any machine, also from the one that they break."""
    EU.run(f"{quote('machines', 'chaos run region-loss')} {RATE}")
    eventually(lambda: AP.run("storefront doctor"))
    AP.run(quote("machines", "region return eu --with-primary"))
    AP.run(f"storefront chaos run region-partition {RATE}")
    is_healthy(AP)


def replace() -> None:
    """The primary's machine is wiped, and its replacement has another address."""
    if primary() is not EU:
        US.run(quote("machines", "region return eu --with-primary"))
    eventually(lambda: expect(SURVIVES in US.run("storefront doctor"), "no standby"))
    shop = Shop.load()
    shop.upload(EU)
    shop.buy(EU)
    stale = "/root/stale"
    US.run(f"storefront join-file >{stale}")
    world.rent(EU, is_replacement=True)
    world.point_dns_to(US)
    shop.sells(US, AP)
    install(EU)
    EU.run(f"ssh us cat {stale} >{stale}")
    eventually(lambda: expect(primary() is US, "no failover"))
    US.refuses(join("eu"), "but this machine has")
    world.will_edit(MACHINES=machines())
    expect(SURVIVES in US.run(quote("machines", "region forget eu")), "the replacement does not say that the shop is redundant")
    EU.refuses(f"storefront apply --join {stale}", "MACHINES gives eu")
    AP.refuses(f"ssh us cat {stale} | storefront apply --join -", "the join file is stale")
    shop.sells(*REGIONS)
    shop.is_whole(*REGIONS)
    is_healthy(AP)


def power_cut() -> None:
    """All machines crash and return without help, one with a damaged file of Redis."""
    for machine in REGIONS:
        machine.power_off()
    for log in (AP.folder / "changes/var/lib/storefront-machine/data/redis").glob("appendonlydir/*.incr.aof"):
        with log.open("ab") as file:
            file.write(bytes(4096))
    for machine in REGIONS:
        machine.power_on()
    shop = Shop.load()
    shop.sells(*REGIONS)
    shop.is_whole(AP)
    AP.run("journalctl -u storefront-redis | grep -i repair")
    is_healthy(AP)


def newer_package() -> None:
    """The same code with another fingerprint and a higher version."""
    script = """
        rm -rf newer unpacked; mkdir newer
        dpkg-deb --raw-extract package/*.deb unpacked
        echo "$(date +%s)" >>unpacked/usr/lib/storefront/storefront
        sed -i "s/^Version: .*/&.$(date +%s)/" unpacked/DEBIAN/control
        dpkg-deb -Znone --build unpacked newer/storefront_newer.deb
        rm -r unpacked
    """
    run("sh", "-ec", f"cd {SHARED}\n{script}")


def builds(machine: Machine) -> set[str]:
    units = "storefront@inventory-raft storefront@orders storefront@storefront-edge"
    return set(machine.run(f"for pid in $(systemctl show --value --property MainPID {units}); do readlink /proc/$pid/exe; done").split())


def upgrade() -> None:
    """A rolling upgrade fails no checkout."""
    newer_package()
    before = builds(EU)
    for machine in REGIONS:
        machine.run("rm storefront_*.deb; ln -s /lab/newer/*.deb .")
    install(*REGIONS)
    EU.run("systemctl restart storefront@inventory-raft")
    eventually(lambda: EU.run("storefront status"))
    expect(builds(EU) == before, "a restart has upgraded a process")
    AP.run("systemctl stop storefront@inventory-raft")
    eventually(lambda: EU.refuses("storefront apply --inventory --dry-run", "the one in ap is down"))
    AP.run("systemctl start storefront@inventory-raft")
    eventually(lambda: AP.run("storefront status"))
    watch = f"storefront chaos watch {RATE} --checkout-success 100"
    US.run(f"systemd-run --unit watch --property User=root --property RemainAfterExit=yes {watch}")
    try:
        eventually(lambda: US.run("journalctl _SYSTEMD_INVOCATION_ID=$(systemctl show --value --property InvocationID watch) | grep watching"), 300)
        # `set -e` ignores a failure inside of a list with `&&`.
        for line in quote("machines", "apply --inventory").splitlines():
            EU.run(line)
        US.run("systemctl kill --kill-whom main watch; while test $(systemctl show --value --property MainPID watch) != 0; do sleep 1; done")
        US.run("journalctl -u watch -o cat -n 60; systemctl is-active watch")
    finally:
        US.attempt("systemctl stop watch; systemctl reset-failed watch")
    for machine in REGIONS:
        after = builds(machine)
        expect(len(after) == 1 and after != before, f"{machine.name} runs {after}")
    is_healthy(AP)


def interrupt(machine: Machine, command: str, *lines: str) -> None:
    """Kills `apply` on this machine when it prints each of the lines, and repeats it."""
    for line in lines:
        with subprocess.Popen([*machine.ssh(), command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            printed = []
            for text in process.stdout or []:
                printed.append(text)
                if line in text:
                    time.sleep(1)
                    machine.attempt("pkill --signal KILL --full '^storefront (apply|restore)'")
                    break
            else:
                raise Failure(f"`{command}` did not print {line!r}:\n{''.join(printed)}")
    machine.run(command)


def change() -> None:
    """A setting and a theme reach all machines. An interrupted `apply` goes on, and a further one restarts nothing."""
    US.run("mkdir -p /etc/storefront/theme; echo '.lab{color:red}' >/etc/storefront/theme/shop.css")
    US.run("echo THEME=/root/theme >>/etc/storefront/storefront.env")
    US.refuses("storefront apply", "which the other machines lack")
    US.run("sed -i s,/root/theme,/etc/storefront/theme, /etc/storefront/storefront.env")
    edit(US, MAIL_FROM="orders@shop.example")
    US.refuses("storefront join-file >/dev/null", "not applied")
    US.refuses("ssh -tt us storefront join-file", "is not printed")
    interrupt(US, "storefront apply", "storefront@orders", "second edge")
    # A second operator, who has not heard of that change.
    edit(AP, BACKUP_KEEP="3")
    AP.refuses("storefront apply", "settings are stale")
    US.refuses("storefront doctor", "ap has the settings with serial")
    expect("own changes in" in US.run(f"{join('eu')}; {join('ap')}"), "the other operator's change is lost")
    page = Browser(AP).send("/")[1].decode()
    styles = re.findall(r'href="([^"]+\.css[^"]*)"', page.replace("&#x2f;", "/"))
    expect(".lab{" in page + "".join(Browser(AP).send(style)[1].decode() for style in styles), "ap lacks the theme")
    # Without the services that timers start.
    started = "systemctl show --value --property InvocationID 'storefront@*' storefront-{etcd,haproxy,redis} wg-quick@storefront | sort"
    before = AP.run(started)
    expect("nothing had to restart" in AP.run("storefront apply"), "a further apply has a plan")
    expect(AP.run(started) == before, "a further apply has restarted a unit")
    is_healthy(AP)


def ports() -> None:
    """Only SSH, HTTP, HTTPS and WireGuard listen publicly, no log has a secret, all callers of the services use TLS, and other users reach no etcd."""
    for machine in REGIONS:
        sockets = [line.split() for line in machine.run("ss --no-header --listening --numeric --tcp --udp").splitlines()]
        public = {(kind, address.rsplit(":", 1)[1]) for kind, _, _, _, address, *_ in sockets if not address.startswith(("10.213.", "127.", "[::1]"))}
        expect(public == {("tcp", "22"), ("tcp", "80"), ("tcp", "443"), ("udp", "51820")}, f"{machine.name} listens on {public}")
        shared = json.loads(machine.file(f"{DATA}/shared.json").read_text())
        secrets = [*shared["secrets"]["passwords"].values(), *(region["key"]["private"] for region in shared["regions"])]
        log = run(*machine.ssh(), "journalctl --output cat; ps -ewwo args")
        expect(not any(secret in log for secret in secrets), f"the journal or a command line of {machine.name} has a secret")
        expect('"reason":"not_tls"' not in log, f"a tool asks a service of {machine.name} without TLS")
        etcd_is_private(machine)


def etcd_is_private(machine: Machine) -> None:
    for number in range(1, len(REGIONS) + 1):
        for port in (2379, 2380):
            connect = f"bash -c ': </dev/tcp/10.213.0.{number}/{port}'"
            machine.run(f"runuser -u storefront -- {connect}")
            machine.refuses(f"runuser -u nobody -- {connect}", "Connection refused")


def new_secrets() -> None:
    """All keys and passwords change, and the former ones stop working."""
    machine = primary()
    stolen = machine.file(f"{DATA}/shared.json").read_text()
    machine.run(quote("machines", "--new-secrets"))
    for other in REGIONS:
        if other is not machine:
            machine.run(join(other.name))
    shop = Shop.load()
    shop.sells(*REGIONS)
    shop.is_whole(AP, has_sessions=False)
    order, session = next(iter(shop.orders.items()))
    expect(Browser(AP, session).send(f"/v1/orders/{order}")[0] in (401, 404), "an earlier session works")
    before = json.loads(stolen)
    after = AP.file(f"{DATA}/shared.json").read_text()
    secrets = [*before["secrets"]["passwords"].values(), *before["secrets"]["files"].values(), *(region["key"]["private"] for region in before["regions"])]
    expect(not any(json.dumps(secret) in after for secret in secrets), "a secret has stayed")
    is_healthy(AP)
    AP.refuses(f"psql postgres://orders:{before['secrets']['passwords']['orders']}@10.213.0.3:5000/orders -c select", "authentication failed")


def maintenance() -> None:
    """The shop sells without an evacuated machine, and does not count on it meanwhile."""
    runbooks.begin_with_primary_in_eu()
    US.run(quote("machines", "region evacuate"))
    US.refuses("storefront doctor", "eu is drained")
    Shop.load().sells(US, AP)
    runbooks.has_standby(US)
    US.run(quote("machines", "region return eu --with-primary"))
    is_healthy(US)


@contextlib.contextmanager
def small_disk(empty: Machine) -> Iterator[None]:
    empty.run(f"mkdir {DATA}; mount -t tmpfs -o size={SMALL_DISK_BYTES} tmpfs {DATA}")
    try:
        yield
    finally:
        empty.run(f"umount {DATA}; rmdir {DATA}")


def all_lost() -> None:
    """An encrypted backup opens on three machines, once they have room and run no earlier shop."""
    WORLD.run("rm -f age.key; age-keygen -o age.key")
    edit(US, BACKUP_AGE_KEY=WORLD.run("age-keygen -y age.key").strip())
    US.run("storefront apply")
    copy_backup(US)
    expect(not list((SHARED / "backup").glob("*.dump")), "the backup is not encrypted")
    world.rent(*REGIONS)
    world.point_dns_to(EU)
    install(*REGIONS)
    bring_backup(EU)
    edit(EU, MACHINES=machines())
    EU.run("scp world:age.key .")
    EU.refuses("storefront restore BACKUP", "--age-identity")
    EU.refuses("storefront restore /etc", "is no backup")
    with small_disk(EU):
        EU.refuses("storefront restore BACKUP --dry-run", "Enlarge the disk")
    # It needs no key, because it decrypts nothing.
    EU.run(f"storefront restore BACKUP --dry-run; test ! -e {DATA}")
    interrupt(EU, quote("machines", "storefront restore").splitlines()[0], "the database catalog")
    with small_disk(US):
        EU.refuses(join("us"), "for a copy of PostgreSQL")
    target = "/etc/systemd/system/storefront.target"
    AP.run(f"""
        printf '[Unit]\\nDescription=An earlier shop\\n' >{target}
        mkdir {target}.wants; ln -s ../storefront-postgres.service {target}.wants
        systemctl daemon-reload; systemctl start storefront.target
    """)
    EU.refuses(join("ap"), "the units of an earlier shop")
    AP.run("systemctl stop storefront.target")
    EU.run(quote("machines", "storefront restore").split("\n", 1)[1])
    reopen(EU)
    AP.run(f"test ! -L {target}.wants/storefront-postgres.service")
    shop = Shop.load()
    shop.is_whole(*REGIONS, has_sessions=False)
    shop.sells(*REGIONS)
    is_healthy(AP)


def create() -> None:
    """From three empty machines to a paid order on each, with the mistakes of a new user."""
    world.rent(*REGIONS)
    world.new_provider_account()
    world.point_dns_to(EU)
    install(*REGIONS)
    world.add_files(EU)
    world.will_edit(**world.SETTINGS, MACHINES=machines(eu="203.0.113.11", us="198.51.100.22"))
    EU.run(quote("machines", "storefront init"))
    first, *_ = quote("machines", "--first").splitlines()
    EU.refuses(first, "but this machine has 203.0.113.1.")
    edit(EU, MACHINES=machines(us="198.51.100.22"))
    expect("cannot survive" in EU.run(first), "one machine does not say that it is alone")
    EU.refuses(join("us"), "but this machine has 198.51.100.2.")
    EU.run("storefront join-file >stale")
    edit(EU, MACHINES=machines())
    EU.run("storefront apply")
    EU.refuses("ssh ap storefront apply --region ap --join - <stale", "the join file is stale")
    EU.refuses("storefront join-file | ssh ap storefront apply --region us --join -", "to ap, and not to us")

    world.add_files(US)
    US.run(f"scp eu:{SETTINGS} {SETTINGS}")
    US.refuses("storefront apply --region us --first", "--first is only for eu")
    edit(US, MACHINES=",".join(f"{machine.name}={machine.address}" for machine in (US, EU, AP)))
    US.refuses("storefront apply --region us --first", "eu serves HTTPS")

    US.run("nft 'add table ip wall; add chain ip wall input { type filter hook input priority 0; }; add rule ip wall input udp dport 51820 drop'")
    EU.refuses(join("us"), "Open UDP port 51820")
    US.run(f"nft delete table ip wall; test ! -e {DATA}; ! ip link show storefront")
    interrupt(US, "ssh eu storefront join-file | storefront apply --region us --join -", "Starting storefront-etcd", "Joining the inventory")
    expect(SURVIVES in EU.run(join("ap")), "the last join does not say that the shop is redundant")

    shop = Shop()
    shop.fill(EU, "psql --host /run/storefront-postgres --username postgres accounts")
    shop.sells(*REGIONS)
    shop.is_whole(*REGIONS)
    is_healthy(EU, AP)


# Each continues the shop of the one before, except `one_machine` and `create`.
STEPS: list[Callable[[], None]] = [
    *(one_machine, one_machine_restore, grow, drills, replace, power_cut, upgrade, change, ports, new_secrets, maintenance, all_lost),
    *(create, runbooks.region_loss, runbooks.no_problem_stays, runbooks.postgres_rewind, runbooks.quorum_loss),
]
