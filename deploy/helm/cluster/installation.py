"""Installs the shop with the commands that the guides print, so that a wrong guide fails the test."""

import contextlib
import pickle
import re
import shutil
import sys
import textwrap
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import drills
from commands import Failure, eventually, expect, resources, shell
from shoppers import Shop

GUIDES = Path(__file__).parents[3] / "docs/operate"
NODE_OF_REGION = {"eu": 1, "us": 2, "ap": 3}
# The kind of the installed shop, and the orders that it has accepted
LAST_SHOP = Path("shop.pickle")


def quote(page: str, words: str) -> str:
    """Returns the first code on a page that contains the words."""
    for block, line in re.findall(r"```\w*\n(.*?)```|`(.*?)`", (GUIDES / f"{page}.md").read_text(), re.DOTALL):
        if words in block + line:
            return textwrap.dedent(block + line)
    raise Failure(f"docs/operate/{page}.md has no command with `{words}`")


def follow(page: str, *commands: str) -> str:
    return shell("\n".join(quote(page, words) for words in commands))


def begin(keeps_secrets: bool = False) -> None:
    """Deletes the shop of an earlier step, and creates the secrets. The cluster has no Docker, so `deploy` runs outside of its image."""
    LAST_SHOP.unlink(missing_ok=True)
    shell("kubectl delete namespace shop-eu shop-us shop-ap --ignore-not-found")
    script = quote("kubernetes", "deploy secrets")
    if keeps_secrets:
        shell(script[script.index("kubectl create namespace") :])
    else:
        shutil.rmtree("secrets", ignore_errors=True)
        shell(re.sub(r"docker run .* deploy secrets /secrets", '"$STATE/programs/deploy" secrets secrets', script))
    shell("kubectl config set-context --current --namespace shop-eu")


def one_region() -> Shop:
    begin()
    follow("kubernetes", "helm install shop deploy/helm -n shop-eu -f deploy/helm/k3s.yaml")
    # With one pod of each service, as in k3s.yaml, the shop could not outlive a node.
    shell("helm upgrade shop deploy/helm --reset-then-reuse-values --wait --set services.edge.replicas=2,services.orders.replicas=2,services.catalog.replicas=2")
    eventually(lambda: shell("kubectl wait deployment/{edge,orders,catalog} --for=jsonpath={.status.readyReplicas}=2"))
    return Shop("eu")


def begin_regions(keeps_secrets: bool = False) -> None:
    """Each region gets a node of its own, so it fails with that node."""
    begin(keeps_secrets)
    follow("kubernetes", "for region in us ap; do\n    kubectl create namespace")
    for region, node in NODE_OF_REGION.items():
        shell(f"kubectl annotate namespace shop-{region} scheduler.alpha.kubernetes.io/node-selector=kubernetes.io/hostname=node-{node}")


def three_regions() -> Shop:
    begin_regions()
    follow("kubernetes", "region eu --set")
    return Shop(*NODE_OF_REGION)


def with_standby() -> Shop:
    begin_regions()
    shell("kubectl apply -n shop-eu -f -", f"---\n{drills.REPORTS}")
    shell(quote("kubernetes-standby", "region eu --set").replace('"${@:2}"', f'{drills.VALUES} "${{@:2}}"'))
    return Shop(*NODE_OF_REGION)


def recovery(shop: Shop) -> None:
    """Kubernetes calls the pods of a crashed node ready for 50 s, so the shop itself is asked, too."""

    def is_whole() -> None:
        for pod in resources("api/v1/pods?fieldSelector=status.phase!=Succeeded,status.phase!=Failed"):
            conditions = {condition["type"]: condition["status"] for condition in pod["status"].get("conditions", [])}
            expect(conditions.get("Ready") == "True", f"{pod['metadata']['name']} is not ready")
        shell("kubectl exec inventory-0 -- inventoryctl status")

    eventually(is_whole)
    shop.sells_everywhere()


@contextlib.contextmanager
def installed(install: Callable[[], Shop]) -> Iterator[Shop]:
    """Goes on with the shop of an earlier command in this cluster if it is of the same kind. A failed step may have left a node down."""
    shell("for number in 1 2 3; do machine boot $number; done")
    last: dict[str, Shop] = pickle.loads(LAST_SHOP.read_bytes()) if LAST_SHOP.exists() else {}
    if shop := last.get(install.__name__):
        recovery(shop)
    else:
        print(time.strftime("%T"), install.__name__)
        shop = install()
    regions = shop.regions
    try:
        yield shop
    finally:
        # With other regions, it is no longer of this kind.
        LAST_SHOP.write_bytes(pickle.dumps({install.__name__: shop} if shop.regions == regions else {}))


def explain_failure(test: Callable[[], None]) -> None:
    try:
        test()
    except Failure as failure:
        sys.exit(f"{shell('kubectl get pods -A -o wide; kubectl events -A --types=Warning | tail -n 30')}\nFailed: {failure}")


def reopen() -> None:
    """after-a-restore.md, for an operator who has checked everything."""
    for service, flags in [("orders", "--skip-numbers 1000"), ("accounts", ""), ("notifications", "")]:
        shell(f"kubectl rollout status -n shop-eu deployment/{service}")
        shell(f"kubectl exec -n shop-eu deployment/{service} -- {service} resume {flags} --checked all")
