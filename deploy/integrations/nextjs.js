// Starts examples/nextjs with its documented command, and buys in Chromium. SCREENSHOTS names a folder for an image of each page.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, request as send } from "node:http";
import { setTimeout } from "node:timers/promises";
import { chromium } from "playwright-core";
import ts from "typescript";

const { SHOP_URL, ADMIN_URL, API_KEY, TEST_SHOP, SCREENSHOTS } = process.env;
const EXAMPLE = "examples/nextjs";
const MAX_LINES = 400;
/** Installing and building take minutes on a loaded machine. */
const START_DEADLINE_MS = 900_000;
const DEADLINE_MS = 90_000;

function checkSources() {
  const files = ts.sys.readDirectory(EXAMPLE, [".ts", ".tsx"]);
  assert(files.length > 0);
  let lines = 0;
  for (const file of files) {
    const text = readFileSync(file, "utf8");
    lines += text.trimEnd().split("\n").length;
    assert.doesNotMatch(text, /@ts-/, file);
    const visit = (node) => {
      const isCast = ts.isAssertionExpression(node) || ts.isNonNullExpression(node) || node.kind === ts.SyntaxKind.AnyKeyword;
      assert(!isCast, `${file} has a cast: ${node.getText()}`);
      node.forEachChild(visit);
    };
    visit(ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true));
  }
  assert(lines < MAX_LINES, `the example has ${lines} lines`);
}

async function until(what, isTrue, deadlineMs = DEADLINE_MS) {
  const deadline = Date.now() + deadlineMs;
  while (!(await isTrue())) {
    assert(Date.now() < deadline, `timeout: ${what}`);
    await setTimeout(250);
  }
}

async function admin(method, path, body, headers) {
  const all = { Authorization: `Bearer ${API_KEY}`, "Content-Type": "application/json", ...headers };
  const response = await fetch(`${ADMIN_URL}/admin/v1/${path}`, { method, headers: all, body: JSON.stringify(body) });
  const text = await response.text();
  assert(response.ok, `${method} ${path}: ${text}`);
  return JSON.parse(text);
}

async function listen(server) {
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return server.address().port;
}

async function freePort() {
  const server = createServer();
  const port = await listen(server);
  await once(server.close(), "close");
  return port;
}

/** Runs a server in a process group of its own, which ends with this script. */
async function serve(port, [program, ...args], env) {
  const child = spawn(program, args, { env: { ...process.env, PORT: port, ...env }, stdio: ["ignore", "inherit", "inherit"], detached: true });
  process.on("exit", () => child.exitCode === null && process.kill(-child.pid));
  const answers = () => {
    assert.equal(child.exitCode, null, `${program} has ended`);
    return fetch(`http://localhost:${port}/`).catch(() => false);
  };
  await until(`${program} answers`, answers, START_DEADLINE_MS);
}

async function startHook() {
  const port = await freePort();
  const { secret } = await admin("POST", "quote-hook/secret");
  await serve(port, ["python3", "examples/quote-hook/hook.py", String(port)], { HOOK_SECRET: secret });
  const { version } = await admin("GET", "quote-hook");
  const settings = { url: `http://127.0.0.1:${port}/`, timeout_ms: 5000, on_failure: "refuse" };
  await admin("PATCH", "quote-hook", settings, { "Content-Type": "application/merge-patch+json", "If-Match": `"${version}"` });
}

/** The headers of the checkouts that the example has sent. */
const checkouts = [];
/** Each answers one checkout in place of the edge. `forward` returns the edge's response. */
const faults = [];

function waitingLine(response) {
  const problem = { type: "https://storefront.example/problems/waiting-line", title: "Wait", status: 429, position: 7, ticket: "17-abc" };
  response.writeHead(429, { "Content-Type": "application/problem+json", "Retry-After": "1" }).end(JSON.stringify(problem));
}

async function lostResponse(response, forward) {
  (await forward()).resume();
  response.destroy();
}

const proxy = createServer(async (request, response) => {
  const forward = async () => {
    const sent = send(SHOP_URL + request.url, { method: request.method, headers: request.headers });
    return (await once(request.pipe(sent), "response"))[0];
  };
  if (request.url === "/v1/orders/checkout") {
    checkouts.push(request.headers);
    if (faults.length > 0) return faults[0](response, forward);
  }
  const answer = await forward();
  answer.pipe(response.writeHead(answer.statusCode, answer.headers));
});

async function look(page, name) {
  for (const width of [360, 1440]) {
    await page.setViewportSize({ width, height: 900 });
    assert(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} overflows at ${width} px`);
    if (SCREENSHOTS) await page.screenshot({ path: `${SCREENSHOTS}/${name}-${width}.png` });
  }
}

const press = (page, name) => page.getByRole("button", { name }).click();
const follow = (page, name) => page.getByRole("link", { name, exact: typeof name === "string" }).click();
const sees = (page, text) => page.getByText(text).first().waitFor();

async function fillCart(page) {
  await page.goto("/");
  await page.waitForFunction(() => document.images[0].naturalWidth > 0);
  await look(page, "list");
  await follow(page, /Field Cotton Overshirt/);
  for (const value of ["Ink", "L"]) {
    await follow(page, value);
    await page.locator(`[aria-current=true]:text-is("${value}")`).waitFor();
  }
  await look(page, "product");
  await press(page, "Add to cart");
  await sees(page, "Ink / L");
  await look(page, "cart");
  const session = (await page.context().cookies()).find(({ name }) => name === "shop-session");
  assert(session.httpOnly);
  assert(!(await page.content()).includes(session.value));
}

async function anErrorKeepsTheAddress(page) {
  await follow(page, "Check out");
  const typed = { Email: "ada@example.org", "Full name": "Ada Lovelace", "Street and number": "1 Main St", City: "New York", "Postal code": "10001" };
  for (const [label, text] of Object.entries(typed)) await page.getByLabel(label, { exact: true }).fill(text);
  await page.getByLabel("State or region").fill("Atlantis");
  await page.getByLabel("Country").selectOption("CA");
  await press(page, "Continue");
  await page.locator("p[role=alert]").waitFor();
  await look(page, "address");
  for (const [label, text] of Object.entries(typed)) assert.equal(await page.getByLabel(label, { exact: true }).inputValue(), text);
  assert.equal(await page.getByLabel("Country").inputValue(), "CA");
  await page.getByLabel("State or region").fill("NY");
  await page.getByLabel("Country").selectOption("US");
  await press(page, "Continue");
  await press(page, /Express/);
  await page.getByRole("button", { name: /Express/, pressed: true }).waitFor();
}

async function anotherTabChangesThePrice(page) {
  const other = await page.context().newPage();
  await other.goto("/cart");
  await press(other, /^More/);
  await other.locator("output:text-is('2')").waitFor();
  await other.close();
  await press(page, /^Pay/);
  await sees(page, "The price has changed");
  await sees(page, "2 × Field Cotton Overshirt");
  await look(page, "review");
}

async function payDespiteFaults(page) {
  await press(page, /^Pay/);
  await follow(page, "Back to the shop");
  await sees(page, "Review your order");
  await page.goto(page.url().replace("/checkout/review", "/thanks"));
  await sees(page, "The payment is not complete");

  checkouts.length = 0;
  faults.push(waitingLine);
  await press(page, /^Pay/);
  await sees(page, "You are number 7 in line");
  faults.pop();
  await page.getByLabel("The bank asks you to confirm the payment").check();
  assert.equal(checkouts.at(-1)["waiting-ticket"], "17-abc");
  await press(page, "Continue");

  await page.getByLabel("Yes").check();
  faults.push(lostResponse);
  await press(page, "Continue");
  await sees(page, "Confirming your order");
  faults.pop();
  await sees(page, "Thank you, Ada Lovelace");
  await look(page, "order");
  assert.equal(new Set(checkouts.map((headers) => headers["idempotency-key"])).size, 1);
  assert(checkouts.every((headers) => headers["front-end-key"] && headers["x-forwarded-for"]));
}

async function theShopHasOneOrderWithTheRateOfTheHook(page) {
  const id = page.url().split("/").at(-1);
  const listed = async () => (await admin("GET", "orders?q=ada@example.org")).items.map((order) => order.id);
  await until("the order is listed", async () => (await listed()).includes(id));
  assert.deepEqual(await listed(), [id]);
  await until("the order is paid", async () => (await admin("GET", `orders/${id}`)).is_paid);
  const { order, rates_source } = await admin("GET", `orders/${id}`);
  assert.equal(rates_source, "hook");
  assert.equal(order.shipping_method, "express");
  const lines = order.lines.map(({ sku, quantity, tax_ppm }) => ({ sku, quantity, tax_ppm }));
  assert.deepEqual(lines, [{ sku: "field-cotton-overshirt:ink:l", quantity: 2, tax_ppm: 88_750 }]);
  assert.equal(await page.locator("dd").last().textContent(), `$${(order.total.amount / 100).toFixed(2)}`);
}

for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
checkSources();
await startHook();
const port = await freePort();
const demo = ["npm", "--prefix", EXAMPLE, "run", "demo", "--", "--name", TEST_SHOP];
await serve(port, demo, { SHOP_URL: `http://127.0.0.1:${await listen(proxy)}` });
const browser = await chromium.launch({
  executablePath: execFileSync("sh", ["-c", "command -v chromium"], { encoding: "utf8" }).trim(),
  args: ["--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1"],
});
const context = await browser.newContext({ baseURL: `http://localhost:${port}` });
context.setDefaultTimeout(DEADLINE_MS);
const page = await context.newPage();
try {
  await fillCart(page);
  await anErrorKeepsTheAddress(page);
  await anotherTabChangesThePrice(page);
  await payDespiteFaults(page);
  await theShopHasOneOrderWithTheRateOfTheHook(page);
} catch (error) {
  console.error(`${page.url()} shows:\n${await page.locator("body").innerText()}`);
  throw error;
} finally {
  await browser.close();
}
console.log("The example has sold with 3-D Secure and the rates of the hook");
process.exit(0);
