"""Shoppers who buy at the edges, and the proof that the shop has their orders."""

import collections
import contextlib
import http.client
import itertools
import json
import os
import random
import threading
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from commands import Failure, eventually, expect, resources, shell

ADDRESS = {"name": "Ada", "line1": "Main St 1", "city": "Berlin", "postal_code": "10115", "country": "DE"}
# A shopper arrives at each edge this often.
PACE_S = 1
RESPONSE_TIMEOUT_S = 20
# An ingress tries another edge if it gets no connection in this time, as values.yaml asks of ingress-nginx. It repeats no request that it has sent.
CONNECT_S = 2
CONNECT_TRIES = 3
# For three edges, whose shoppers all wait in vain for both of their requests
MAX_SHOPPERS = 3 * 2 * (CONNECT_TRIES * CONNECT_S + RESPONSE_TIMEOUT_S) // PACE_S


def record(line: str) -> None:
    with Path(os.environ["STATE"], "log/purchases.log").open("a") as log:
        log.write(f"{time.strftime('%T')} {line}\n")


class Browser:
    """With the namespace of an edge, it connects as an ingress would."""

    def __init__(self, host: str, namespace: str | None = None) -> None:
        self.host = host
        self.namespace = namespace
        self.failed_connections = 0
        # Shoppers with one address would share one limit.
        self.headers = {"Content-Type": "application/json", "X-Forwarded-For": f"198.18.{random.randrange(256)}.{random.randrange(256)}"}

    def addresses(self) -> Iterator[str]:
        """Yields the service, and then the pods that Kubernetes calls ready. For 50 s, those include the pods of a lost node."""
        yield self.host
        if self.namespace:
            for part in resources(f"apis/discovery.k8s.io/v1/namespaces/{self.namespace}/endpointslices?labelSelector=kubernetes.io/service-name=edge"):
                ready = [pod["addresses"][0] for pod in part.get("endpoints") or [] if pod["conditions"].get("ready")]
                yield from (f"{address}:{part['ports'][0]['port']}" for address in random.sample(ready, len(ready)))

    def connect(self) -> http.client.HTTPConnection:
        for address in itertools.islice(self.addresses(), CONNECT_TRIES):
            connection = http.client.HTTPConnection(address, timeout=CONNECT_S)
            try:
                connection.connect()
            except OSError:
                self.failed_connections += 1
            else:
                connection.sock.settimeout(RESPONSE_TIMEOUT_S)
                return connection
        raise Failure("no edge accepts a connection")

    def send(self, path: str, body: object = None) -> str:
        headers = self.headers | {"Host": self.host, "Idempotency-Key": str(uuid.uuid4())}
        try:
            with contextlib.closing(self.connect()) as connection:
                connection.request("POST" if body else "GET", path, json.dumps(body) if body else None, headers)
                response = connection.getresponse()
                text = response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            raise Failure(f"{path}: {type(error).__name__}") from error
        expect(response.status in (200, 201, 202), f"{path}: {response.status}")
        if token := response.headers["Session-Token"]:
            self.headers["Authorization"] = f"Bearer {token}"
        return text


def visitor(region: str) -> Browser:
    return Browser(f"edge.shop-{region}.svc.cluster.local", f"shop-{region}")


class Shop:
    """A shop that was just installed. It remembers each order that got 201 or 202."""

    def __init__(self, *regions: str) -> None:
        self.regions = regions
        self.accepted: set[str] = set()
        stock = json.loads(shell("kubectl exec -n shop-eu inventory-0 -- inventoryctl --output json stock"))
        self.sku = max(stock, key=lambda item: sum(place["available"] for place in item["locations"]))["sku"]
        sheet = f"SKU,Location,On hand (new)\n{self.sku},eu-1,1000000\n"
        shell("kubectl exec -i -n shop-eu deployment/orders -- sh -c 'cat >/tmp/stock.csv && inventoryctl --endpoints $INVENTORY import /tmp/stock.csv'", sheet)
        self.sells_everywhere()

    def buy(self, browser: Browser) -> dict[str, Any]:
        browser.send("/v1/cart/add", {"sku": self.sku, "quantity": 1})
        # The shop sends only a few e-mails a day to one address.
        contact = {"email": f"{uuid.uuid4().hex}@example.org"}
        order: dict[str, Any] = json.loads(browser.send("/v1/orders/checkout", {"contact": contact, "delivery_address": ADDRESS}))
        self.accepted.add(order["id"])
        return order

    def sells_everywhere(self) -> None:
        eventually(lambda: [self.buy(visitor(region)) for region in self.regions])

    @contextlib.contextmanager
    def load(self, *regions: str, max_pause_s: float = float("inf"), min_share: float = 0, may_fail: bool = True) -> Iterator[None]:
        """Buys during the block. A pause is the time between two accepted orders of a region. Unless it `may_fail`, every connection must open."""
        began = time.monotonic()
        successes: dict[str, list[float]] = {region: [] for region in regions or self.regions}
        failures: dict[str, list[str]] = {region: [] for region in successes}
        detours: list[str] = []
        closed = threading.Event()

        def visit(region: str) -> None:
            browser = visitor(region)
            arrived = time.monotonic()
            try:
                outcome = self.buy(browser)["id"]
                successes[region].append(time.monotonic())
                if browser.failed_connections:
                    detours.append(region)
            except Failure as failure:
                outcome = str(failure)
                failures[region].append(outcome)
            record(f"{region} {time.monotonic() - arrived:.2f} s, {browser.failed_connections} failed connections: {outcome}")

        def arrive() -> None:
            with ThreadPoolExecutor(MAX_SHOPPERS) as pool:
                visits = []
                while not closed.wait(PACE_S):
                    visits += [pool.submit(visit, region) for region in successes]
            for finished in visits:
                finished.result()

        with ThreadPoolExecutor(1) as background:
            arrivals = background.submit(arrive)
            try:
                yield
            finally:
                closed.set()
            ended = time.monotonic()
            arrivals.result()
        for region, times in successes.items():
            pause = max(after - before for before, after in itertools.pairwise(sorted([began, *times, ended])))
            reasons = "".join(f", {count} x {reason}" for reason, count in collections.Counter(failures[region]).items())
            visits = len(times) + len(failures[region])
            print(f"  {region}: {len(times)} of {visits} accepted, {detours.count(region)} of them after a failed connection, longest pause {pause:.1f} s{reasons}")
            expect(times and pause <= max_pause_s, f"{region} sold nothing for {pause:.0f} s")
            expect(len(times) >= min_share * visits, f"{region} accepted less than {min_share:.0%} of the purchases")
            expect(may_fail or not (failures[region] or region in detours), f"purchases or connections failed in {region}")

    def has_every_order(self) -> None:
        """Orders that got 202 reach PostgreSQL some time after it is back."""

        def compare() -> None:
            recorded = shell(f"kubectl exec -n shop-{self.regions[0]} postgres-0 -- psql --dbname=orders -At --command='select id from shop_order'")
            lost = self.accepted - set(recorded.split())
            expect(not lost, f"PostgreSQL lacks {len(lost)} accepted orders: {sorted(lost)}")
            shell(f"kubectl exec -n shop-{self.regions[0]} deployment/orders -- chaos audit")

        eventually(compare)
        print(f"  PostgreSQL has all {len(self.accepted)} accepted orders, and agrees with the inventory")
