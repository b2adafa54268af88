"""Follows bucket.md: the shop archives itself, and returns from the bucket and the recovery file alone."""

import json
import re
import time
from datetime import UTC, datetime
from functools import partial

import traffic
import world
from guide_commands import (
    edit,
    install,
    is_healthy,
    join,
    machines,
    primary,
    quote,
    reopen,
)
from lab import AP, EU, REGIONS, SHARED, US, WORLD, Machine, eventually, expect, run
from runbooks import begin_with_primary_in_eu, release, until_held
from users import Shop, staff

MAX_LOSS_S = 90
# A backup, and then a trial restore
ARCHIVE_LIMIT_S = 600
EXAMPLE_TIME = "2027-01-31T14:05:00Z"


def is_archived(machine: Machine) -> None:
    eventually(lambda: expect("ok      bucket: the loss of all" in (said := machine.attempt("storefront doctor")[1]), said), ARCHIVE_LIMIT_S)


def archive() -> None:
    """A running shop gets a bucket. It sells while that is gone, says so, and archives again after a failover."""
    world.start_bucket()
    begin_with_primary_in_eu()
    edit(EU, BACKUP_BUCKET=world.BUCKET)
    EU.refuses("storefront apply", "recovery-file")
    EU.run(quote("bucket", "storefront recovery-file"))
    run("cp", EU.file("/root/shop.recovery"), SHARED / "shop.recovery")
    EU.run(f"storefront apply; {join('us')}; {join('ap')}")
    is_archived(AP)
    WORLD.run("systemctl kill --signal STOP bucket")
    AP.refuses("storefront doctor", "cannot read the bucket")
    Shop.load().sells(*REGIONS)
    EU.run("storefront region return us --with-primary")
    WORLD.run("systemctl kill --signal CONT bucket")
    expect(primary() is US, "the primary has not moved")
    eventually(lambda: US.run("journalctl --unit storefront-archive | grep Archived"), ARCHIVE_LIMIT_S)
    is_archived(AP)
    is_healthy(US)


def restore(command: str) -> None:
    """On three empty machines, one of which has another address."""
    world.rent(US, AP)
    world.rent(EU, is_replacement=EU.address.endswith(".1"))
    world.point_dns_to(EU)
    install(*REGIONS)
    orders = WORLD.run("journalctl --output cat | grep --count 'Issued certificate'")
    EU.run("cp /lab/shop.recovery .")
    world.will_edit(MACHINES=machines())
    EU.run(quote("bucket", "init --from"))
    EU.run(command)
    EU.run(f"{join('us')}; {join('ap')}")
    reopen(EU)
    until_held(EU)
    Shop.load().sells(*REGIONS)
    expect(WORLD.run("journalctl --output cat | grep --count 'Issued certificate'") == orders, "the restore has ordered a certificate")


def refund_lost_orders() -> None:
    """As the runbook says: the operator refunds the payments that have no order."""
    key = world.SETTINGS["STRIPE_SECRET_KEY"]
    provider = f"curl --silent --fail --header 'Authorization: Bearer {key}' http://{WORLD.address}:4242/v1"
    while lost := re.findall(r"charge_without_order:([0-9a-f-]+)", EU.attempt("storefront chaos audit")[1]):
        for order in lost:
            found = WORLD.run(f"""{provider}/payment_intents/search --get --data-urlencode "query=metadata['order_id']:'{order}'" """)
            WORLD.run(f"{provider}/refunds --data payment_intent={json.loads(found)['data'][0]['id']}")


def all_destroyed() -> None:
    """All machines are destroyed under load. The restored shop lacks at most 90 s, and the audit agrees."""
    with traffic.running(US) as users:
        began_s = time.time()
        while time.time() < began_s + MAX_LOSS_S + 30:
            users.goes_on(*REGIONS)
        for machine in REGIONS:
            machine.power_off()
    ended_s = max(users.sold_s.values())
    restore(quote("bucket", "storefront restore").strip())
    lost = {order for order in users.sold if staff(EU).send(f"/admin/v1/orders/{order}")[0] == 404}
    loss_s = ended_s - min((users.sold_s[order] for order in lost), default=ended_s)
    print(f"{len(lost)} of {len(users.sold)} orders are lost, of the last {loss_s:.0f} s")
    expect(loss_s <= MAX_LOSS_S, "the shop has lost too much")
    refund_lost_orders()
    users.forget(lost)
    release(users, EU)
    is_archived(AP)
    is_healthy(AP)


def wrong_edit() -> None:
    """The shop returns to the time before staff tagged all orders."""
    shop = Shop.load()
    before = datetime.fromtimestamp(time.time() + 1, UTC)
    time.sleep(3)
    batch = {"action": "tag", "values": {"add": ["wrong"]}, "items": [{"id": order} for order in shop.orders]}
    staff(EU).ask("/admin/v1/order-batches", batch)

    def all_are_tagged(is_tagged: bool) -> None:
        for order in shop.orders:
            expect(("wrong" in staff(EU).ask(f"/admin/v1/orders/{order}")["tags"]) == is_tagged, f"the tags of {order}")

    eventually(partial(all_are_tagged, True))
    is_archived(EU)
    EU.run("psql --host /run/storefront-postgres --username postgres --command 'select pg_switch_wal()'")
    for machine in (AP, US, EU):
        machine.run(quote("machines-lost", "disable --now"))
    restore(quote("bucket", "--time").replace(EXAMPLE_TIME, before.strftime("%FT%TZ")))
    all_are_tagged(False)
    shop.is_whole(AP, has_sessions=False)
    is_archived(AP)
    is_healthy(AP)


STEPS = [archive, all_destroyed, wrong_edit]
