"""Steps whose shoppers and checks are those of `chaos`, in the chart's Job."""

import contextlib
import json
import os
import time
from collections.abc import Iterator

from commands import eventually, expect, shell
from shoppers import Shop

# The Job runs in eu, and may break all regions.
VALUES = "--set drills.allowFaults=true,drills.namespace=shop-eu,drills.reports=reports,drills.enabled=$(test $1 = eu && echo true || echo false)"
REPORTS = "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: reports}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
RATE = ["--rate", os.environ["RATE"]] if os.environ.get("RATE") else []


def start(*arguments: str) -> str:
    """Returns the name of a new Job."""
    name = f"drill-{time.time_ns()}"
    job = json.loads(shell(f"kubectl create job {name} -n shop-eu --from=cronjob/drill --dry-run=client --output json"))
    job["spec"]["template"]["spec"]["containers"][0]["args"] = arguments
    shell("kubectl create -f -", json.dumps(job))
    return name


def log(job: str) -> str:
    return shell(f"kubectl logs -n shop-eu job/{job}")


def passes(job: str) -> None:
    """Waits for the verdict, and prints it."""
    shell(f"kubectl wait -n shop-eu job/{job} --for='jsonpath={{.status.conditions[0].status}}=True' --timeout=15m")
    print(log(job))
    expect(shell(f"kubectl get -n shop-eu job/{job} -o jsonpath={{.status.succeeded}}") == "1", "the verdict is not PASS")


@contextlib.contextmanager
def watched(*options: str) -> Iterator[None]:
    """Runs `chaos watch` during the block, which must leave the shop whole."""
    job = start("watch", "--rate", "3", *options)
    eventually(lambda: expect("steady; watching" in log(job), f"the watch has not begun:\n{log(job)}"))
    try:
        yield
    finally:
        shell(f"kubectl exec -n shop-eu job/{job} -- sh -c 'for file in $(grep -lx chaos /proc/[0-9]*/comm); do kill $(echo $file | cut -d/ -f3); done'")
    passes(job)


def pod_deletion(_shop: Shop) -> None:
    with watched():
        shell("kubectl delete pod -n shop-eu inventory-0")
        eventually(lambda: shell("kubectl exec -n shop-eu inventory-0 -- inventoryctl status"))


def region_loss(_shop: Shop) -> None:
    passes(start("run", "region-loss", *RATE))
    # It refuses until eu has caught up.
    eventually(lambda: shell("kubectl exec -n shop-us deployment/toolbox -- region return eu --with-primary"))


def region_partition(_shop: Shop) -> None:
    passes(start("run", "region-partition", *RATE))


def leader_pause(_shop: Shop) -> None:
    passes(start("run", "leader-pause", *RATE))
