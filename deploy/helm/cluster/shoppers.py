"""Shoppers who buy at the edges, and the proof that the shop has their orders."""

import collections
import contextlib
import http.client
import itertools
import json
import random
import threading
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from commands import Failure, eventually, expect, shell

ADDRESS = {"name": "Ada", "line1": "Main St 1", "city": "Berlin", "postal_code": "10115", "country": "DE"}
# A shopper arrives at each edge this often.
PACE_S = 1
PATIENCE_S = 20
# For three edges, whose shoppers all wait in vain
MAX_SHOPPERS = 3 * PATIENCE_S // PACE_S


def edge_of(region: str) -> str:
    return f"edge.shop-{region}.svc.cluster.local"


class Browser:
    def __init__(self, host: str) -> None:
        self.host = host
        # Shoppers with one address would share one limit.
        self.headers = {"Content-Type": "application/json", "X-Forwarded-For": f"198.18.{random.randrange(256)}.{random.randrange(256)}"}

    def send(self, path: str, body: object = None) -> str:
        headers = self.headers | {"Idempotency-Key": str(uuid.uuid4())}
        try:
            with contextlib.closing(http.client.HTTPConnection(self.host, timeout=PATIENCE_S)) as connection:
                connection.request("POST" if body else "GET", path, json.dumps(body) if body else None, headers)
                response = connection.getresponse()
                text = response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            raise Failure(f"{path}: {type(error).__name__}") from error
        expect(response.status in (200, 201, 202), f"{path}: {response.status}")
        if token := response.headers["Session-Token"]:
            self.headers["Authorization"] = f"Bearer {token}"
        return text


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
        order: dict[str, Any] = json.loads(browser.send("/v1/orders/checkout", {"contact": {"email": "ada@example.org"}, "delivery_address": ADDRESS}))
        self.accepted.add(order["id"])
        return order

    def sells_everywhere(self) -> None:
        eventually(lambda: [self.buy(Browser(edge_of(region))) for region in self.regions])

    @contextlib.contextmanager
    def load(self, *regions: str, max_pause_s: float = float("inf"), may_fail: bool = True) -> Iterator[None]:
        """Buys during the block. A pause is the time between two accepted orders of a region."""
        began = time.monotonic()
        successes: dict[str, list[float]] = {region: [] for region in regions or self.regions}
        failures: dict[str, list[str]] = {region: [] for region in successes}
        closed = threading.Event()

        def visit(region: str) -> None:
            try:
                self.buy(Browser(edge_of(region)))
                successes[region].append(time.monotonic())
            except Failure as failure:
                failures[region].append(str(failure))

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
            print(f"  {region}: {len(times)} of {len(times) + len(failures[region])} accepted, longest pause {pause:.1f} s{reasons}")
            expect(times and pause <= max_pause_s, f"{region} sold nothing for {pause:.0f} s")
            expect(may_fail or not failures[region], f"purchases failed in {region}")

    def has_every_order(self) -> None:
        """Orders that got 202 reach PostgreSQL some time after it is back."""

        def compare() -> None:
            recorded = shell("kubectl exec -n shop-eu postgres-0 -- psql --dbname=orders -At --command='select id from shop_order'")
            lost = self.accepted - set(recorded.split())
            expect(not lost, f"PostgreSQL lacks {len(lost)} accepted orders: {sorted(lost)}")
            shell("kubectl exec -n shop-eu deployment/orders -- chaos audit")

        eventually(compare)
        print(f"  PostgreSQL has all {len(self.accepted)} accepted orders, and agrees with the inventory")
