"""Shoppers and staff, who reach a machine by HTTPS with the shop's domains."""

import contextlib
import http.client
import json
import socket
import ssl
import struct
import uuid
import zlib
from dataclasses import asdict, dataclass, field
from functools import partial
from typing import Any

from lab import STATE, WORLD, Failure, Machine, eventually, expect
from world import BROWSER_ROOT

ADDRESS = {"name": "Ada", "line1": "1 Main St", "city": "Austin", "region": "TX", "postal_code": "78701", "country": "US"}
SKU = "COFFEE"
API_KEY = "shopkey_" + "5" * 64
TIMEOUT_S = 30


def connect(machine: Machine, host: str) -> http.client.HTTPConnection:
    connection = http.client.HTTPConnection(host)
    plain = socket.create_connection((machine.address, 443), TIMEOUT_S)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    connection.sock = ssl.create_default_context(cafile=BROWSER_ROOT).wrap_socket(plain, server_hostname=host)
    return connection


class Browser:
    def __init__(self, machine: Machine, token: str = "", host: str = "shop.example") -> None:
        self.machine = machine
        self.token = token
        self.host = host

    def send(self, path: str, body: object = None) -> tuple[int, Any]:
        headers = {"Idempotency-Key": str(uuid.uuid4()), "Content-Type": "image/png" if isinstance(body, bytes) else "application/json"}
        if self.token:
            headers["Authorization"] = f"Bearer {self.token}"
        try:
            with contextlib.closing(connect(self.machine, self.host)) as connection:
                content = body if body is None or isinstance(body, bytes) else json.dumps(body)
                connection.request("GET" if body is None else "POST", path, content, headers)
                response = connection.getresponse()
                data = response.read()
        except (OSError, http.client.HTTPException) as error:
            raise Failure(f"{self.machine.name}{path}: {error!r}") from error
        self.token = response.headers["Session-Token"] or self.token
        return response.status, json.loads(data) if data.startswith(b"{") else data

    def ask(self, path: str, body: object = None) -> dict[str, Any]:
        status, answer = self.send(path, body)
        expect(200 <= status < 300, f"{self.machine.name}{path}: {status} {answer!r:.600}")
        return answer if isinstance(answer, dict) else {}


def staff(machine: Machine) -> Browser:
    return Browser(machine, API_KEY, "admin.shop.example")


def check_out(shopper: Browser) -> dict[str, Any]:
    shopper.ask("/v1/cart/add", {"sku": SKU, "quantity": 1})
    contact = {"email": f"{uuid.uuid4().hex}@example.org"}
    return shopper.ask("/v1/orders/checkout", {"contact": contact, "delivery_address": ADDRESS, "payment_method": "pm_card_visa"})


def noise() -> bytes:
    """A PNG that no shop has yet."""
    rows = b"".join(b"\0" + uuid.uuid4().bytes * 4 for _ in range(64))
    chunks = [b"IHDR" + struct.pack(">IIBxxxx", 64, 64, 8), b"IDAT" + zlib.compress(rows), b"IEND"]
    return b"\x89PNG\r\n\x1a\n" + b"".join(struct.pack(">I", len(chunk) - 4) + chunk + struct.pack(">I", zlib.crc32(chunk)) for chunk in chunks)


@dataclass
class Shop:
    """What the shop has confirmed. It is saved, so that steps can run one by one."""

    # The session of each order
    orders: dict[str, str] = field(default_factory=dict)
    images: list[str] = field(default_factory=list)

    @staticmethod
    def load() -> "Shop":
        return Shop(**json.loads((STATE / "shop.json").read_text()))

    def save(self) -> None:
        (STATE / "shop.json").write_text(json.dumps(asdict(self)))

    def fill(self, machine: Machine, psql: str) -> None:
        """`psql` opens the database `accounts`. Only a person with a passkey can create an API key otherwise."""
        row = f"gen_random_uuid(), sha256('{API_KEY}'), 'lab', '{{products,prices,stock,orders,content,sales,sell,ship,refunds,holds}}', now() + interval '1 day'"
        machine.run(f'{psql} --command "insert into api_key (id, hash, name, permissions, expires_at) values ({row})"')
        merchant = staff(machine)
        eventually(lambda: merchant.ask("/admin/v1/products"))
        variants = {SKU: {"price": {"amount": 1200, "currency": "USD"}}}
        merchant.ask("/admin/v1/products", {"state": "published", "title": "Coffee", "handle": "coffee", "variants": variants})
        merchant.ask("/admin/v1/stock/receive", {"sku": SKU, "location": "eu-1", "quantity": 1000})
        self.upload(machine)

    def upload(self, machine: Machine) -> None:
        self.images.append(staff(machine).ask("/admin/v1/shop/pictures", noise())["src"])
        self.save()

    def buy(self, machine: Machine) -> None:
        shopper = Browser(machine)
        order = check_out(shopper)
        self.orders[order["id"]] = shopper.token
        self.save()

    def sells(self, *machines: Machine) -> None:
        for machine in machines:
            eventually(partial(self.buy, machine))

    def is_whole(self, *machines: Machine, has_sessions: bool = True) -> None:
        """Each machine has every order, paid by card, and every image."""

        def check() -> None:
            for machine in machines:
                for order, session in self.orders.items():
                    if has_sessions:
                        Browser(machine, session).ask(f"/v1/orders/{order}")
                    expect(staff(machine).ask(f"/admin/v1/orders/{order}")["is_paid"], f"{order} is not paid")
                    expect(order in WORLD.file("/root/payments.jsonl").read_text(), f"the provider has no payment for {order}")
                for image in self.images:
                    Browser(machine).ask(image)

        eventually(check)
