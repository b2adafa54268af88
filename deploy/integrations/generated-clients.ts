// Uses the types that openapi-typescript generates. It has no casts, so it compiles only if the documents are usable.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import createClient from "openapi-fetch";
import type { paths as Admin } from "./admin.js";
import type { paths as Edge } from "./edge.js";
import type { paths as Inventory } from "./inventory.js";

const { SHOP_URL, ADMIN_URL, INVENTORY_URL, API_KEY, WAREHOUSE_KEY } = process.env;
const DEADLINE_MS = 60_000;
const SKU = "field-cotton-overshirt:moss:m";

const bearer = (token: unknown) => ({ Authorization: `Bearer ${token}` });

function ok<T>({ data, error }: { data?: T; error?: unknown }): T {
  return data ?? assert.fail(JSON.stringify(error));
}

async function renamingKeepsTheOtherFields() {
  const admin = createClient<Admin>({ baseUrl: ADMIN_URL, headers: bearer(API_KEY) });
  const body = { title: "Lamp", handle: "typescript-lamp", description: "<p>Brass</p>", tax_category: "books", discountable: false };
  const before = ok(await admin.POST("/admin/v1/products", { body }));
  const after = ok(
    await admin.PATCH("/admin/v1/products/{id}", {
      params: { path: { id: before.id }, header: { "If-Match": `"${before.version}"` } },
      headers: { "Content-Type": "application/merge-patch+json" },
      body: { title: "Desk lamp" },
    }),
  );
  assert.deepEqual(after, { ...before, title: "Desk lamp", version: before.version + 1, updated_at: after.updated_at });
}

async function buy() {
  const added = await createClient<Edge>({ baseUrl: SHOP_URL }).POST("/v1/cart/add", { body: { sku: SKU, quantity: 1 } });
  const shop = createClient<Edge>({ baseUrl: SHOP_URL, headers: bearer(added.response.headers.get("Session-Token")) });
  const { quote_id } = ok(await shop.POST("/v1/checkout/quote", { body: { delivery_address: { country: "DE" } } }));
  const checkout = () =>
    shop.POST("/v1/orders/checkout", {
      body: {
        quote_id,
        delivery_address: { name: "Ada", line1: "1 Main St", city: "Berlin", postal_code: "10115", country: "DE" },
        contact: { email: "ada@example.org" },
      },
    });
  const { error } = await checkout();
  assert(error?.next_action, JSON.stringify(error));
  await fetch(error.next_action.url, { method: "POST", body: new URLSearchParams({ choice: "pm_card_visa" }), redirect: "manual" });
  return ok(await checkout()).id;
}

async function aWarehouseShipsWithoutSeeingAmounts() {
  const warehouse = createClient<Admin>({ baseUrl: ADMIN_URL, headers: bearer(WAREHOUSE_KEY) });
  const events = async (cursor: string) =>
    ok(await warehouse.GET("/admin/v1/events", { params: { query: { cursor, type: ["orders.order-paid.v1"] } } }));
  let page = await events("now");
  const bought = await buy();
  const deadline = Date.now() + DEADLINE_MS;
  while (!page.items.some((event) => event.data.order_id === bought)) {
    assert(Date.now() < deadline, "the feed lacks the paid order");
    await setTimeout(200);
    page = await events(page.next_cursor);
  }
  const path = { id: bought };
  const { order } = ok(await warehouse.GET("/admin/v1/orders/{id}", { params: { path } }));
  assert.equal(order.total, undefined);
  const lines = order.lines.map(({ sku, quantity }) => ({ sku, quantity }));
  const header = { "Idempotency-Key": `ship-${bought}` };
  ok(await warehouse.POST("/admin/v1/orders/{id}/ship", { params: { path, header }, body: { carrier: "DHL", lines } }));
  assert.equal(ok(await warehouse.GET("/admin/v1/orders/{id}", { params: { path } })).order.status, "shipped");
}

async function theInventorySellsNoMoreThanItHas() {
  const inventory = createClient<Inventory>({ baseUrl: INVENTORY_URL });
  const sku = "TYPESCRIPT";
  ok(await inventory.POST("/v1/stock/receive", { body: { id: randomUUID(), sku, location: "main", quantity: 5 } }));
  const reserve = (id: string) => inventory.POST("/v1/reservations", { body: { id, lines: [{ sku, quantity: 3 }], ttl_ms: 900_000 } });
  const id = randomUUID();
  ok(await reserve(id));
  const { error } = await reserve(randomUUID());
  assert(error && "outcome" in error);
  assert.equal(error.outcome, "insufficient_stock");
  ok(await inventory.POST("/v1/reservations/{id}/confirm", { params: { path: { id } } }));
  ok(await inventory.POST("/v1/reservations/acknowledge", { body: { ids: [id] } }));
  assert.equal(ok(await inventory.GET("/v1/stock/{sku}", { params: { path: { sku } } })).totals.sold, 3);
}

await renamingKeepsTheOtherFields();
await aWarehouseShipsWithoutSeeingAmounts();
await theInventorySellsNoMoreThanItHas();
console.log("The TypeScript clients work");
