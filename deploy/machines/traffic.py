"""Shoppers who buy and staff who work while an operator follows a runbook."""

import contextlib
import itertools
import queue
import random
import re
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

from lab import REGIONS, Failure, Machine, eventually, expect
from users import SKU, Browser, check_out, staff

SHOPPER_PAUSE_S = 2
STAFF_PAUSE_S = 0.5
STOCK = 1000
# Orders that a check reads at once
READERS = 8

# An order gets at most one of these.
COMMANDS: dict[str, dict[str, object]] = {
    "ship": {"carrier": "DHL"},
    "cancel": {},
    "refund": {"amount": {"amount": 100, "currency": "USD"}},
}


def times_done(command: str, order: dict[str, Any]) -> int:
    return {"ship": len(order.get("parcels", [])), "cancel": int(order["status"] == "cancelled"), "refund": len(order.get("refunds", []))}[command]


class Traffic:
    """Remembers what the shop has confirmed. A request can fail at any time, because machines do."""

    def __init__(self, desk: Machine) -> None:
        self.desk = desk
        # The machine that has sold each order
        self.sold: dict[str, Machine] = {}
        self.sold_s: dict[str, float] = {}
        # Those of them that PostgreSQL did not have yet
        self.only_accepted: set[str] = set()
        # The command that staff have sent for an order, and the orders for which they got a confirmation
        self.sent: dict[str, str] = {}
        self.done: set[str] = set()
        # Each number that an invoice has shown, with its order
        self.invoices: set[tuple[bytes, str]] = set()
        self.waiting: queue.SimpleQueue[str] = queue.SimpleQueue()
        self.turns = itertools.cycle(COMMANDS)

    def buy(self, machine: Machine) -> None:
        order = check_out(Browser(machine))
        self.sold[order["id"]] = machine
        self.sold_s[order["id"]] = time.time()
        if order["status"] == "accepted":
            self.only_accepted.add(order["id"])
        # The others stay open.
        if random.random() < 0.7:
            self.waiting.put(order["id"])

    def forget(self, lost: set[str]) -> None:
        for order in lost:
            del self.sold[order]
            self.sent.pop(order, None)
        self.done -= lost

    def read(self, order: str) -> dict[str, Any]:
        return staff(self.desk).ask(f"/admin/v1/orders/{order}")

    def read_all(self, orders: list[str]) -> dict[str, dict[str, Any]]:
        with ThreadPoolExecutor(READERS) as readers:
            return dict(zip(orders, readers.map(self.read, orders), strict=True))

    def print_invoice(self, order: str) -> None:
        status, page = staff(self.desk).send(f"/admin/v1/orders/{order}/documents/invoice")
        numbers = re.findall(rb"INV-\d+", page) if status == 200 else []
        expect(numbers, f"{order} has no invoice: {status} {page!r:.300}")
        self.invoices.add((numbers[0], order))

    def send(self, order: str) -> None:
        command = self.sent[order]
        staff(self.desk).ask(f"/admin/v1/orders/{order}/{command}", COMMANDS[command])
        self.done.add(order)

    def repeat(self, order: str) -> None:
        """An order that the shop has recorded again is paid when it has read the payment again."""

        def is_refunded() -> bool:
            return bool(self.read(order)["balance"].get("refunded_at_provider", {}).get("amount"))

        eventually(lambda: expect(self.read(order)["is_paid"] or is_refunded(), f"{order} is not paid"))
        if is_refunded():
            staff(self.desk).ask(f"/admin/v1/orders/{order}/provider-refund", {"purpose": "advance"})
        self.send(order)

    def work(self) -> None:
        if self.waiting.empty():
            return
        order = self.waiting.get()
        detail = self.read(order)
        if not detail["is_paid"]:
            self.waiting.put(order)
        elif not detail["tags"]:
            # Numbers are on hold after a loss.
            with contextlib.suppress(Failure):
                self.print_invoice(order)
            self.sent[order] = next(self.turns)
            self.send(order)

    def goes_on(self, *machines: Machine) -> None:
        """Waits until each machine has sold again, and staff have given each command again."""
        sold, done = set(self.sold), set(self.done)

        def check() -> None:
            sellers = {self.sold[order] for order in set(self.sold) - sold}
            expect(sellers >= set(machines), f"only {[machine.name for machine in sellers]} sell")
            commands = {self.sent[order] for order in self.done - done}
            expect(commands == set(COMMANDS), f"staff can only {commands}")

        eventually(check)

    def is_kept(self, may_lose_accepted: bool = False) -> None:
        """The shop has each confirmed order, and each confirmed command once. No two orders have had the same invoice number."""

        def check(order: str) -> None:
            status, detail = staff(self.desk).send(f"/admin/v1/orders/{order}")
            if status == 404 and may_lose_accepted and order in self.only_accepted - self.done:
                lost.add(order)
                return
            expect(status == 200, f"{order}: {status} {detail}")
            if command := self.sent.get(order):
                times = times_done(command, detail["order"])
                expect(times == 1 or (times == 0 and order not in self.done), f"{order} has `{command}` {times} times")
            if detail["order"]["status"] != "cancelled":
                self.print_invoice(order)

        lost: set[str] = set()
        with ThreadPoolExecutor(READERS) as readers:
            list(readers.map(lambda order: eventually(partial(check, order), 60), self.sold))
        expect(len(dict(self.invoices)) == len(self.invoices), f"an invoice number is repeated: {sorted(self.invoices)}")
        print(f"{len(self.sold)} orders, {len(self.only_accepted)} of them with 202, {len(lost)} of these lost; {len(self.done)} commands of staff")


@contextlib.contextmanager
def running(desk: Machine) -> Iterator[Traffic]:
    """Staff use the machine `desk`, and one shopper after the other uses each machine."""
    traffic = Traffic(desk)
    staff(desk).ask("/admin/v1/stock/receive", {"sku": SKU, "location": "eu-1", "quantity": STOCK})
    stop = threading.Event()

    def repeat(action: Callable[[], None], pause_s: float) -> None:
        while not stop.wait(pause_s):
            with contextlib.suppress(Failure):
                action()

    threads = [threading.Thread(target=repeat, args=(partial(traffic.buy, machine), SHOPPER_PAUSE_S)) for machine in REGIONS]
    threads.append(threading.Thread(target=repeat, args=(traffic.work, STAFF_PAUSE_S)))
    for thread in threads:
        thread.start()
    try:
        traffic.goes_on(*REGIONS)
        yield traffic
    finally:
        stop.set()
        for thread in threads:
            thread.join()
