"""What happens to machines that are left alone: reloads, updates, reboots, a long absence and a full disk."""

import json
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import traffic
from guide_commands import is_healthy, primary, quote
from lab import AP, EU, REGIONS, US, Machine, eventually, expect
from runbooks import begin_with_primary_in_eu, has_standby
from steps import DATA, etcd_is_private
from users import Shop

PSQL = "psql --host /run/storefront-postgres --username postgres --no-align --tuples-only"
SERVERS = "storefront-{etcd,redis,haproxy,postgres}"
# Segments of 16 MiB
GIGABYTE_OF_WAL = 64
# Above the reserve that `doctor` wants
FREE_BYTES = 2_600_000_000


def firewall_reload() -> None:
    """The firewall, the routing rule and the MTU return, and `doctor` notices a path that drops large packets."""
    for verb in ("start", "reload", "restart", "stop"):
        EU.run(f"systemctl stop storefront-monitor.timer; systemctl {verb} nftables")
        etcd_is_private(EU)
    EU.run("nft flush ruleset; ip rule flush priority 213")
    EU.refuses("storefront doctor", "other users of this machine reach etcd")
    # TCP takes the smaller size of its two ends.
    for machine in (EU, AP):
        machine.run("systemctl stop storefront-monitor.timer storefront-monitor; ip link set storefront mtu 8920")
    EU.refuses("storefront doctor", "the tunnel to ap carries small packets, but")
    for machine in (EU, AP):
        machine.run("systemctl start storefront-monitor.timer")
    eventually(partial(EU.run, "ip rule list | grep 'lookup 213'; ip link show storefront | grep 'mtu 1280'"))
    etcd_is_private(EU)
    is_healthy(EU)


def invocations(machine: Machine) -> set[str]:
    return set(machine.run(f"systemctl show --value --property InvocationID {SERVERS}").split())


def updates() -> None:
    """All machines get an update of OpenSSL, etcd and Redis at once. The shop sells, and keeps its primary."""
    begin_with_primary_in_eu()
    before = {machine: invocations(machine) for machine in REGIONS}
    files = "/usr/lib/*/libssl.so.3 /usr/bin/etcd $(realpath /usr/bin/redis-server)"
    for machine in REGIONS:
        # As dpkg does it
        machine.run(f'for file in {files}; do cp -p "$file" "$file.dpkg-new"; mv "$file.dpkg-new" "$file"; done')
    expect("warning updates: Debian has updated" in US.run("storefront doctor"), "`doctor` misses the update")
    AP.run("systemctl stop storefront@inventory-raft")
    eventually(lambda: US.refuses("storefront upkeep", "updates wait until the shop could lose a machine"))
    expect(invocations(US) == before[US], "a server has restarted without a reserve")
    AP.run("systemctl start storefront@inventory-raft")
    is_healthy(US)
    with traffic.running(US) as users, ThreadPoolExecutor() as pool:
        list(pool.map(lambda machine: machine.run("systemctl start storefront-upkeep"), REGIONS))
        users.goes_on(*REGIONS)
    users.is_kept()
    for machine in REGIONS:
        expect(not invocations(machine) & before[machine], f"a server of {machine.name} has not restarted")
        expect("ok      updates" in machine.attempt("storefront doctor")[1], f"{machine.name} runs an old version")
    expect(primary() is EU, "the primary has not returned")
    is_healthy(EU)


def monitoring() -> None:
    """Debian's Prometheus reads all targets and rules, the journal has priorities, and `logs` has all machines."""
    AP.run(quote("machines", "apt-get install --yes prometheus"))

    def ask(path: str) -> dict[str, list[dict[str, object]]]:
        data: dict[str, list[dict[str, object]]] = json.loads(AP.run(f"curl --silent --fail localhost:9090/api/v1/{path}"))["data"]
        return data

    def scrapes_all() -> None:
        targets = ask("targets")["activeTargets"]
        listed = json.loads(AP.file(f"{DATA}/targets.json").read_text())
        expect([target["health"] for target in targets] == ["up"] * len(listed), f"{targets}")

    eventually(scrapes_all)
    expect(ask("rules")["groups"], "Prometheus has no rules")
    AP.run("systemctl disable --now prometheus; ls /usr/share/storefront/dashboards/orders.json /usr/share/doc/storefront/runbooks/standby.md")

    AP.run("systemctl stop storefront-redis; sleep 5; systemctl start storefront-redis")
    warnings = AP.run("journalctl --priority warning --output cat --unit 'storefront@*'")
    expect('"level":"WARN"' in warnings and '"level":"INFO"' not in warnings and "<4>" not in warnings, warnings[-2000:])
    lines = US.run(quote("machines", "storefront logs")).splitlines()
    expect({line.split()[1] for line in lines} == {"eu", "us", "ap"}, "the log lacks a machine")
    times = [line.split()[0] for line in lines]
    expect(times == sorted(times), "the log is not in order")
    for server in ("postgres", "redis", "etcd", "haproxy"):
        US.run(f"storefront logs {server}-eu | grep --invert-match --count 'systemd\\[1\\]'")
    is_healthy(US)


def machine_down() -> None:
    """`doctor` begins with the machine that is down, and calls nothing ok that it cannot know."""
    begin_with_primary_in_eu()
    EU.power_off()
    eventually(lambda: expect(primary() is US, "no failover"))
    Shop.load().sells(US, AP)
    began_s = time.monotonic()
    code, said = AP.attempt("storefront doctor")
    print(f"`doctor` took {time.monotonic() - began_s:.1f} s:\n{said}")
    expect(code == 4 and said.startswith("FAILED  machines: machine eu is down; us and ap sell"), said)
    for check in ("settings", "network", "processes", "failover"):
        expect(f"unknown {check}:" in said, said)
    expect("no-leader.md" not in said, said)
    AP.refuses("storefront logs orders --tail 1", "the log of eu is missing")
    EU.power_on()
    is_healthy(US)


def reboot() -> None:
    """All machines shut down at once, and return without help."""
    with ThreadPoolExecutor() as pool:
        list(pool.map(Machine.shut_down, REGIONS))
    for machine in REGIONS:
        machine.power_on()
    shop = Shop.load()
    shop.sells(*REGIONS)
    shop.is_whole(AP, has_sessions=False)
    for machine in REGIONS:
        etcd_is_private(machine)
    is_healthy(AP)


def standby_away() -> None:
    """The standby misses a gigabyte of WAL, which the primary no longer has, and returns without help."""
    begin_with_primary_in_eu()
    US.run("systemctl stop storefront-postgres")
    write = f"""{PSQL} --command "select pg_logical_emit_message(true, 'lab', '')" --command 'select pg_switch_wal()'"""
    # Patroni drops the slot of an absent member within half an hour.
    forget = f"{PSQL} --command 'select pg_drop_replication_slot(slot_name) from pg_replication_slots' --command checkpoint"
    EU.run(f"for segment in $(seq {GIGABYTE_OF_WAL}); do {write}; done >/dev/null; {forget}")
    Shop.load().sells(*REGIONS)
    US.run("systemctl start storefront-postgres")
    has_standby(US)
    US.run("journalctl --unit storefront-postgres | grep renew-standby:")
    is_healthy(US)


def move_data(machine: Machine, change: str) -> None:
    """`change` gives the folder of the data another file system."""
    machine.run(f"""
        systemctl stop storefront.target wg-quick@storefront; systemctl stop storefront-monitor storefront-upkeep
        cp --archive {DATA} /root/data; {change}; cp --archive /root/data/. {DATA}; rm -r /root/data
        systemctl start storefront.target
    """)


def full_disk() -> None:
    """The disk of the primary's machine fills up. The others sell, and it recovers when there is room."""
    size = f"$(($(du --summarize --block-size=1 {DATA} | cut -f1) + {FREE_BYTES}))"
    move_data(EU, f"size={size}; rm -r {DATA}/*; mount -t tmpfs -o size=$size,mode=755 tmpfs {DATA}")
    is_healthy(EU)
    begin_with_primary_in_eu()
    with traffic.running(US) as users:
        EU.run(f"cat /dev/zero >{DATA}/filler || true")
        eventually(lambda: EU.refuses("storefront doctor", "Enlarge the disk"))
        for _ in range(3):
            EU.attempt(f"cat /dev/zero >>{DATA}/filler; {PSQL} --command 'select pg_switch_wal()' --command checkpoint")
            users.goes_on(US, AP)
        EU.run(f"rm {DATA}/filler")
        users.goes_on(*REGIONS)
    users.is_kept()
    is_healthy(EU)
    move_data(EU, f"umount {DATA}")
    is_healthy(EU)


STEPS = [firewall_reload, monitoring, updates, machine_down, reboot, standby_away, full_disk]
