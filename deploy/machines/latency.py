"""Times "Buy now" and the return from payment at each machine, on the shop of the step `create`."""

import contextlib
import html
import http.client
import re
import statistics
import time
from urllib.parse import urlencode

from guide_commands import is_healthy
from lab import REGIONS, US, WORLD, Machine, expect
from users import ADDRESS, SKU, connect

ROUNDS = 9
# The leader follows the primary, and `orders` trusts it a little later.
SETTLING_S = 20
# A person needs far longer.
PAYING_S = 0.5
FORM = {"Content-Type": "application/x-www-form-urlencoded", "Sec-Fetch-Site": "same-origin"}


class Tab:
    """Keeps its connection and its cookies."""

    def __init__(self, connection: http.client.HTTPConnection) -> None:
        self.connection = connection
        self.cookies: dict[str, str] = {}

    def open(self, path: str, form: dict[str, str] | None = None) -> str:
        """Returns the page after the shop's redirects."""
        headers = FORM | {"Cookie": "; ".join(self.cookies.values())}
        self.connection.request("GET" if form is None else "POST", path, urlencode(form) if form else None, headers)
        response = self.connection.getresponse()
        page = response.read().decode()
        for cookie in response.headers.get_all("Set-Cookie", []):
            self.cookies[cookie.split("=")[0]] = cookie.split(";")[0]
        expect(response.status < 400, f"{path}: {response.status} {page[-1500:]}")
        location = response.headers["Location"] or ""
        return self.open(location) if location.startswith("/") else location + page

    def timed(self, path: str, form: dict[str, str] | None, expected: str) -> tuple[float, str]:
        began_s = time.monotonic()
        page = self.open(path, form)
        taken_ms = (time.monotonic() - began_s) * 1000
        expect(expected in page, f"{path} lacks {expected}: {page[-3000:]}")
        return taken_ms, page


def buy(machine: Machine) -> tuple[float, float]:
    with contextlib.closing(connect(machine, "shop.example")) as connection:
        tab = Tab(connection)
        tab.open("/cart/add", {"sku": SKU, "quantity": "1"})
        form = ADDRESS | {"contact": "ada@example.org"}
        fields = dict(re.findall(r'name="(\w+)" value="([^"]*)"', tab.open("/checkout/update", form)))
        form |= {name: html.unescape(fields[name]) for name in ("cart_id", "quote_id", "quoted_method", "seen")}
        buy_ms, page = tab.timed("/checkout", form | {"shipping_method": form["quoted_method"]}, "cs_")
        time.sleep(PAYING_S)
        with contextlib.closing(http.client.HTTPConnection(WORLD.address, 4242)) as provider:
            session = re.findall(r"cs_[\w-]+", page)[0]
            Tab(provider).open(f"/pay/{session}", {"choice": "pm_card_visa"})
        return buy_ms, tab.timed("/checkout/return", None, "/cancel")[0]


def latency() -> None:
    """Prints the medians of the two clicks, with the primary in us."""
    US.run("storefront region return us --with-primary")
    time.sleep(SETTLING_S)
    for machine in REGIONS:
        buy_ms, back_ms = map(statistics.median, zip(*(buy(machine) for _ in range(ROUNDS)), strict=True))
        print(f'{machine.name}: "Buy now" {buy_ms:.0f} ms, back from payment {back_ms:.0f} ms')
    is_healthy(US)
