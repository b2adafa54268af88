"""Follows the runbooks for a lost region, lost commits and a lost quorum, while shoppers buy and staff work."""

import re
from functools import partial

import traffic
import world
from guide_commands import install, is_healthy, primary, quote, reopen
from lab import AP, EU, REGIONS, US, Machine, eventually, expect
from users import Browser, staff

REPEAT_TAG = "repeat-after-restore"
HOLD_TAG = "held-after-restore"
# More than the invoices of any step
SKIPPED_NUMBERS = 1000
LIST_HELD = "storefront resume --list-orders"
ORDER_ID = r"(?m)^[0-9a-f-]{36}$"


def printed(page: str, words: str) -> str:
    """A runbook's command, changed as their README says for machines."""
    return quote(page, words).replace("cargo deploy", "storefront").replace("cargo ", "storefront ").replace("NAME", "eu")


def has_standby(machine: Machine) -> None:
    eventually(lambda: expect(": synchronous" in machine.attempt("storefront region status")[1], "no synchronous standby"))


def begin_with_primary_in_eu() -> None:
    has_standby(US)
    if primary() is not EU:
        US.run(printed("region-loss", "region return"))
        has_standby(US)


def region_loss() -> None:
    """region-loss.md: the machine with the leader and the primary loses power, and returns."""
    begin_with_primary_in_eu()
    with traffic.running(US) as users:
        EU.power_off()
        US.refuses(printed("region-loss", "deploy status"), "orders-eu")
        eventually(lambda: expect(primary() is US, "no failover"))
        US.attempt(printed("region-loss", "region status"))
        world.point_dns_to(US)
        users.goes_on(US, AP)
        EU.power_on()
        has_standby(US)
        US.run(printed("region-loss", "region return"))
        expect(primary() is EU, "the primary has not returned")
        world.point_dns_to(EU)
        users.goes_on(*REGIONS)
        for words in ("inventoryctl status", "inventoryctl hash", "chaos journeys", "chaos audit"):
            US.run(printed("region-loss", words))
    users.is_kept()


def no_problem_stays() -> None:
    """After a failover, all problems end without a restart."""
    is_healthy(US)


def release(users: traffic.Traffic, machine: Machine) -> int:
    """Steps 2 to 4 of postgres-rewind.md. Returns the number of confirmed commands that were lost."""
    held = re.findall(ORDER_ID, machine.attempt(LIST_HELD)[1])
    worked = users.read_all(sorted(users.done))
    lost = [order for order, detail in worked.items() if traffic.times_done(users.sent[order], detail["order"]) == 0]
    expect(set(lost) <= set(held), f"these orders have lost a command, and are not held: {set(lost) - set(held)}")
    noted = [order for order, detail in users.read_all(held).items() if detail.get("hold") == "repeat_change"]
    expect(set(noted) <= set(users.sent), f"staff are told to repeat what is not lost: {set(noted) - set(users.sent)}")
    for order in noted:
        users.repeat(order)
    if held:
        batch = {"action": "tag", "values": {"remove": [REPEAT_TAG, HOLD_TAG]}, "items": [{"id": order} for order in held]}
        staff(users.desk).ask("/admin/v1/order-batches", batch)
        eventually(partial(verify_rewind, machine))
    for order in set(lost) - set(noted):
        users.repeat(order)
    print(f"{len(held)} orders were held, {len(noted)} had a note of what to repeat, and {len(lost)} had lost a confirmed command")
    return len(lost)


def until_held(machine: Machine) -> None:
    """The shop tags the orders in the background."""
    query = "psql --host /run/storefront-postgres --username postgres orders --no-align --tuples-only --command 'select count(*) from order_to_hold'"
    eventually(lambda: expect(machine.run(query).strip() == "0", "orders wait for their hold"))


def verify_rewind(machine: Machine) -> None:
    listed = machine.run(LIST_HELD)
    expect(not re.findall(ORDER_ID, listed), f"orders are still held:\n{listed}")


def postgres_rewind() -> None:
    """postgres-rewind.md: the standby stops, the shop goes on, the primary's machine is lost, and the operator promotes the standby."""
    begin_with_primary_in_eu()
    with traffic.running(US) as users:
        US.run("systemctl stop storefront-postgres")
        for _ in range(2):
            users.goes_on(*REGIONS)
        EU.power_off()
        world.point_dns_to(US)
        US.run("systemctl start storefront-postgres")
        eventually(lambda: expect("Leader" not in US.run(quote("machines-lost", "patroni.json list")), "the lease has not expired"))
        promote = quote("machines-lost", "--candidate").strip().replace("REGION", "us")
        confirm = "printf 'y\\ny\\n'"
        expect("Successfully" in US.run(f"{confirm} | {promote}"), "the standby is not promoted")
        eventually(lambda: US.refuses(quote("postgres-rewind", "storefront resume"), "Use --skip-numbers"))
        US.run(quote("postgres-rewind", "--skip-numbers N").replace(" N", f" {SKIPPED_NUMBERS}"))
        users.goes_on(US, AP)
        until_held(US)
        expect(release(users, US) > 0, "PostgreSQL has lost no work of staff")
        verify_rewind(US)
        EU.power_on()
        has_standby(US)
        world.point_dns_to(EU)
        users.goes_on(*REGIONS)
    users.is_kept()
    US.run(quote("postgres-rewind", "chaos audit"))


def quorum_loss() -> None:
    """quorum-loss.md, which leads to machines-lost.md: two machines are lost for good, some sales after the last backup."""
    begin_with_primary_in_eu()
    with traffic.running(EU) as users:
        backup = EU.run("storefront backup").split()[-1]
        users.goes_on(*REGIONS)
        US.power_off()
        AP.power_off()
        world.rent(US, AP)
        install(US, AP)
        EU.refuses("storefront region forget us", "machines-lost.md")
        EU.run(f"rm -rf COPY; cp --archive {backup} COPY")
        EU.run(quote("machines-lost", "pg_dump"))
        EU.run(quote("machines-lost", "disable --now"))
        EU.run("mv /var/lib/storefront-machine /var/lib/storefront-machine.lost")
        EU.run(quote("machines", "storefront restore").replace("BACKUP --age-identity age.key", "COPY"))
        reopen(EU)
        until_held(EU)
        release(users, EU)
        verify_rewind(EU)
        users.goes_on(*REGIONS)
    users.is_kept(may_lose_accepted=True)
    for words in ("inventoryctl status", "chaos audit"):
        EU.run(printed("quorum-loss", words))
    for machine in REGIONS:
        eventually(partial(Browser(machine).ask, "/health/region"))
    is_healthy(EU)
