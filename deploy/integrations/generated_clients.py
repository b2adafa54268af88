"""Uses the clients that openapi-python-client generates. It has no casts, so it passes mypy only if the documents are usable."""

import os
import time
import uuid
from typing import TypeVar

import admin_client
import edge_client
import httpx
import inventory_client
from admin_client import models as admin
from admin_client.api.default import (
    get_admin_events,
    get_admin_orders_id,
    patch_admin_products_id,
    post_admin_orders_id_ship,
    post_admin_products,
)
from edge_client import models as edge
from edge_client.api.cart_routes import post_cart_add
from edge_client.api.checkout_routes import post_orders_checkout
from edge_client.api.coupon_routes import post_checkout_quote
from inventory_client import models as inventory
from inventory_client.api.command_routes import (
    post_reservations,
    post_reservations_acknowledge,
    post_reservations_id_confirm,
    post_stock_receive,
)
from inventory_client.api.query_routes import get_stock_sku

DEADLINE_S = 60
SKU = "field-cotton-overshirt:moss:s"

T = TypeVar("T")


def expect(kind: type[T], response: object) -> T:
    assert isinstance(response, kind), response
    return response


def renaming_keeps_the_other_fields() -> None:
    client = admin_client.AuthenticatedClient(os.environ["ADMIN_URL"], os.environ["API_KEY"])
    fields = admin.ProductFields(title="Lamp", handle="python-lamp", description="<p>Brass</p>", tax_category="books", discountable=False)
    before = expect(admin.AdminProduct, post_admin_products.sync(client=client, body=fields))
    renamed = patch_admin_products_id.sync(before.id, client=client, body=admin.ProductFieldsPatch(title="Desk lamp"), if_match=f'"{before.version}"')
    after = expect(admin.AdminProduct, renamed).to_dict()
    assert after == before.to_dict() | {"title": "Desk lamp", "version": before.version + 1, "updated_at": after["updated_at"]}, after


def buy() -> uuid.UUID:
    # The generator knows no optional token, and the first addition has none.
    guest = edge_client.AuthenticatedClient("", "").set_httpx_client(httpx.Client(base_url=os.environ["SHOP_URL"]))
    added = post_cart_add.sync_detailed(client=guest, body=edge.CartRequest(sku=SKU, quantity=1))
    client = edge_client.AuthenticatedClient(os.environ["SHOP_URL"], added.headers["Session-Token"])
    quote = post_checkout_quote.sync(client=client, body=edge.QuoteRequest(edge.Destination(edge.Country.DE)))
    checkout = edge.CheckoutRequest(
        quote_id=expect(edge.QuoteResponse, quote).quote_id,
        delivery_address=edge.Address(name="Ada", line1="1 Main St", city="Berlin", postal_code="10115", country=edge.Country.DE),
        contact=edge.ContactType0(email="ada@example.org"),
        payment_method="pm_card_visa",
    )
    bought: uuid.UUID = expect(edge.Order, post_orders_checkout.sync(client=client, body=checkout)).id
    return bought


def a_warehouse_ships_without_seeing_amounts() -> None:
    client = admin_client.AuthenticatedClient(os.environ["ADMIN_URL"], os.environ["WAREHOUSE_KEY"])

    def events(cursor: str) -> admin.EventPage:
        return expect(admin.EventPage, get_admin_events.sync(client=client, cursor=cursor, type_=["orders.order-paid.v1"]))

    page = events("now")
    bought = buy()
    deadline = time.monotonic() + DEADLINE_S
    while bought not in [event.data.order_id for event in page.items]:
        assert time.monotonic() < deadline, "the feed lacks the paid order"
        time.sleep(0.2)
        page = events(page.next_cursor)
    order = expect(admin.OrderDetail, get_admin_orders_id.sync(bought, client=client)).order
    assert "total" not in order.to_dict(), order
    parcel = admin.ShipCommand(carrier="DHL", lines=[admin.UnitsOf(sku=line.sku, quantity=line.quantity) for line in order.lines])
    shipped = post_admin_orders_id_ship.sync(bought, client=client, body=parcel, idempotency_key=f"ship-{bought}")
    assert expect(admin.OrderDetail, shipped).order.status == admin.OrderStatus.SHIPPED, shipped


def the_inventory_sells_no_more_than_it_has() -> None:
    client = inventory_client.Client(os.environ["INVENTORY_URL"])
    receipt = inventory.ReceiveRequest(id=uuid.uuid4(), sku="PYTHON", location="main", quantity=5)
    expect(inventory.Outcome, post_stock_receive.sync(client=client, body=receipt))
    lines = [inventory.LineRequest(sku="PYTHON", quantity=3)]
    first = inventory.ReserveRequest(id=uuid.uuid4(), lines=lines, ttl_ms=900_000)
    expect(inventory.Outcome, post_reservations.sync(client=client, body=first))
    second = post_reservations.sync(client=client, body=inventory.ReserveRequest(id=uuid.uuid4(), lines=lines, ttl_ms=900_000))
    assert expect(inventory.Refusal, second).outcome == inventory.OutcomeCode.INSUFFICIENT_STOCK, second
    expect(inventory.Outcome, post_reservations_id_confirm.sync(first.id, client=client))
    expect(inventory.Outcome, post_reservations_acknowledge.sync(client=client, body=inventory.AcknowledgeRequest(ids=[first.id])))
    assert expect(inventory.Stock, get_stock_sku.sync("PYTHON", client=client)).totals.sold == 3


if __name__ == "__main__":
    renaming_keeps_the_other_fields()
    a_warehouse_ships_without_seeing_amounts()
    the_inventory_sells_no_more_than_it_has()
    print("The Python clients work")
