#!/usr/bin/env -S python3 -Bu
"""Follows the guides to Kubernetes, upgrades and backups while shoppers buy."""

import contextlib
import json
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterator

import drills
import installation
import standby
from commands import Failure, eventually, expect, resources, shell
from installation import follow, quote, recovery, reopen
from move import move
from shoppers import Browser, Shop, visitor

# As in the test of Compose
MAX_PAUSE_S = 20
# Longer than the pause. Otherwise, no outage could exceed it.
OUTAGE_S = 25
# Of the purchases during the loss of a node or region. Those fail that are under way there, or that an edge sends to a dead `orders`: up to nine of about 60.
MIN_SHARE = 0.8


@contextlib.contextmanager
def port_forward(service: str) -> Iterator[None]:
    line = next(line for line in quote("kubernetes", f"port-forward -n shop-eu service/{service}").splitlines() if f"service/{service}" in line)
    with subprocess.Popen(line.split(), stdout=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.terminate()


def refused(script: str, reason: str) -> None:
    answer = shell(f"if ({script}) 2>&1; then exit 1; fi")
    expect(reason in answer, f"{script} failed for another reason: {answer}")


def node_without_postgres() -> str:
    """Returns the name of a node, with an edge if possible, and makes its inventory the leader. Without both Redis and PostgreSQL, nobody could buy."""
    pods = {pod["metadata"]["name"]: pod for pod in resources("api/v1/namespaces/shop-eu/pods")}
    ids = shell("kubectl get configmap inventory-members -o jsonpath={.data.NODE_IDS}").split()
    nodes = {str(pods[f"inventory-{nth}"]["spec"]["nodeName"]): id for nth, id in enumerate(ids)}
    candidates = nodes.keys() - {pods["postgres-0"]["spec"]["nodeName"]}
    with_edge = {pod["spec"].get("nodeName") for name, pod in pods.items() if name.startswith("edge-")}
    node = min(candidates & with_edge or candidates)
    shell(f"kubectl exec inventory-0 -- inventoryctl transfer-leader --to {nodes[node]}")
    return node


def first_order(shop: Shop) -> None:
    with port_forward("edge"), port_forward("mailbox"), port_forward("admin"):
        eventually(lambda: Browser("localhost:8080").send("/products"))
        number = shop.buy(Browser("localhost:8080"))["number"]
        eventually(lambda: expect(number in Browser("localhost:8025").send("/v1/messages"), "the mailbox has no confirmation"))
        invitation = shell(quote("kubernetes", "create-owner").splitlines()[0])
        Browser("localhost:8081").send(re.findall(r"http://localhost:8081(\S+)", invitation)[0])


def policies(_shop: Shop) -> None:
    probe = "for to in edge/80 admin/8000 edge-admin/9000 orders/8000 catalog/8000 accounts/8000 redis/6379 postgres-rw/5432 inventory-0/7000; do"
    probe += " if (: </dev/tcp/$to) 2>/dev/null; then echo $to; fi; done"
    shell("kubectl run stranger --image=storefront:OLD -- sleep infinity; kubectl wait --for=condition=Ready pod/stranger --timeout=5m")
    reached = shell("kubectl exec -i stranger -- bash; kubectl delete pod stranger --now >/dev/null", probe).split()
    expect(reached == ["edge/80", "admin/8000"], f"a pod that does not belong to the shop reaches {reached}")


def upgrade(shop: Shop) -> None:
    with shop.load(may_fail=False):
        # The inventory, the services, their rollback, and the services again
        for tag in ["OLD", "NEW", "OLD", "NEW"]:
            follow("upgrades", f"image.tag={tag}")


def drain(shop: Shop) -> None:
    node = node_without_postgres()
    with shop.load(max_pause_s=MAX_PAUSE_S):
        shell(quote("kubernetes", "kubectl drain").replace("NAME", node))
        shell(quote("kubernetes", "kubectl uncordon").replace("NAME", node))
        recovery(shop)
    nodes = shell("kubectl get pods -l app.kubernetes.io/component=inventory -o 'jsonpath={.items[*].spec.nodeName}'").split()
    expect(len(set(nodes)) == len(nodes), f"voters of the inventory share a node: {nodes}")


def lost_node(shop: Shop) -> None:
    number = node_without_postgres().removeprefix("node-")
    with shop.load(max_pause_s=MAX_PAUSE_S, min_share=MIN_SHARE):
        shell(f"machine crash {number}")
        shell("kubectl wait statefulset/inventory --for=jsonpath={.status.readyReplicas}=2 --timeout=5m")
        refused("helm upgrade shop deploy/helm --reset-then-reuse-values --set inventory.heartbeatMs=90", "only 2 of 3 inventory nodes are ready")
        shell(f"machine boot {number}")
        recovery(shop)


def lost_volume(shop: Shop) -> None:
    with shop.load(max_pause_s=MAX_PAUSE_S):
        follow("kubernetes", "members remove")
        recovery(shop)


def restore(shop: Shop) -> None:
    follow("backup", "backup.enabled=true")
    saved = set(shop.accepted)
    later = shop.buy(visitor("eu"))["id"]
    script = "\n".join(quote("backup", words) for words in ["restore.yaml", "currentPrimary", "snapshot restore", "add-learner"])
    shell(re.sub(r"backup=/data/.*", "backup=/data/$(kubectl exec backups -- ls /data | tail -n 1)", script))
    reopen()
    shop.accepted = saved
    expect(later not in shell("kubectl exec postgres-0 -- pg_dump --data-only orders"), "the database is not that of the backup")
    recovery(shop)


def orders_shown_in(region: str) -> int:
    metrics = shell(f"kubectl exec -i -n shop-{region} deployment/orders -- bash", r"exec 3<>/dev/tcp/127.0.0.1/9000; printf 'GET /metrics HTTP/1.0\r\n\r\n' >&3; cat <&3")
    return sum(map(int, re.findall(r'http_request_duration_seconds_count.*route="/v1/orders/\{id\}".* (\d+)', metrics)))


def database_region(shop: Shop) -> None:
    browser = visitor("ap")
    order = shop.buy(browser)
    eventually(lambda: expect(json.loads(browser.send(f"/v1/orders/{order['id']}"))["number"] == order["number"], "the edge shows another order"))
    expect(orders_shown_in("eu") and not orders_shown_in("ap"), "the edge of ap did not ask the `orders` beside PostgreSQL")


def lost_region(shop: Shop) -> None:
    with shop.load("us", "ap", max_pause_s=MAX_PAUSE_S, min_share=MIN_SHARE):
        shell("machine crash 1")
        time.sleep(OUTAGE_S)
        shell("kubectl rollout restart -n shop-us deployment/orders; kubectl rollout status -n shop-us deployment/orders --timeout=5m")
        time.sleep(OUTAGE_S)
        shell("machine boot 1")
        recovery(shop)
    shell("for region in eu us ap; do helm test shop -n shop-$region; done")


# The restore follows the lost volume, because it must cope with the new id of that node.
STEPS: dict[Callable[[], Shop], list[Callable[[Shop], None]]] = {
    installation.one_region: [first_order, policies, upgrade, drain, lost_node, lost_volume, restore, move],
    installation.three_regions: [database_region, lost_region],
    installation.with_standby: [drills.pod_deletion, drills.leader_pause, standby.evacuation, drills.region_partition, drills.region_loss, standby.lost_for_good],
}


def main() -> None:
    names = [step.__name__ for steps in STEPS.values() for step in steps]
    chosen = sys.argv[1:] or names
    if unknown := set(chosen) - set(names):
        raise Failure(f"there is no step {', '.join(unknown)}. Choose from {', '.join(names)}")
    for install, steps in STEPS.items():
        if wanted := [step for step in steps if step.__name__ in chosen]:
            with installation.installed(install) as shop:
                for step in wanted:
                    print(time.strftime("%T"), step.__name__)
                    step(shop)
                    shop.has_every_order()


if __name__ == "__main__":
    installation.explain_failure(main)
