"""The step of the guide that moves a shop from one region into three."""

import json
import re
import shutil
from pathlib import Path

import installation
from commands import eventually, expect, shell
from installation import quote
from shoppers import Shop, visitor

# The guide has a cluster for each region, and this test a namespace.
IN_ONE_CLUSTER = {
    "--context $1 ": "",
    "--kube-context $region ": "",
    "clusterset.local": "cluster.local",
    "-f deploy/helm/regions/all.yaml": "-f deploy/helm/k3s.yaml -f deploy/helm/regions/all.yaml",
    "-f deploy/helm/regions/standby.yaml": "-f deploy/helm/regions/one-cluster.yaml -f deploy/helm/regions/standby.yaml",
}


def saved_backup() -> Path:
    shell("kubectl delete job first-backup --ignore-not-found")
    installation.follow("backup", "backup.enabled=true")
    shell("sed -n '1,/^---/p' deploy/helm/restore.yaml | kubectl apply -f -; kubectl wait --for=condition=Ready pod/backups --timeout=5m")
    shutil.rmtree("moved", ignore_errors=True)
    shell("kubectl cp backups:/data/$(kubectl exec backups -- ls /data | tail -n 1) moved")
    return Path("moved")


def move(shop: Shop) -> None:
    browser = visitor("eu")
    order = shop.buy(browser)
    shop.has_every_order()
    backup = saved_backup()
    shop.regions = tuple(installation.NODE_OF_REGION)
    installation.begin_regions(keeps_secrets=True)
    commands = ["inventory.bootstrap=false\n", "pg_restore --no-owner", "snapshot restore", "orders reconcile"]
    script = "\n".join(quote("kubernetes", words) for words in commands)
    for printed, here in IN_ONE_CLUSTER.items():
        expect(printed in script, f"the guide no longer has `{printed}`")
        script = script.replace(printed, here)
    shell(re.sub(r"backup=/backups/.*", f"backup={backup}", script))
    installation.reopen()
    installation.recovery(shop)
    abroad = visitor("ap")
    abroad.headers = browser.headers
    eventually(lambda: expect(json.loads(abroad.send(f"/v1/orders/{order['id']}"))["number"] == order["number"], "the old session lost its order"))
