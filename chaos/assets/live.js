// Polls the status once a second, and fills the page. Cards stay in place, so that buttons keep their focus.

import { countSince, drawChart, record } from "./chart.js";
import { drawMap, roles, sendDots } from "./map.js";
import { activeFaults, countdown, events, explanation, HEALTH, headline, healthOf, lastRun, lostOrders } from "./story.js";

const POLL_INTERVAL_MS = 1000;
const TIMEOUT_MS = 10000;
// Healing waits for processes to start.
const ACTION_TIMEOUT_MS = 120000;
// A region is not green for this long after a failed checkout.
const FAILING_MS = 3000;
// These problems stop nothing now.
const OF_RESERVE = /^(bucket|etcd|no_standby|patroni_paused|inventory_node:|standby_lags:)/;

const byId = (id) => document.getElementById(id);
let last;

// Unchanged text keeps its selection, and screen readers do not repeat it.
function write(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

async function request(path, options, timeout = TIMEOUT_MS) {
  const headers = { authorization: `Bearer ${location.hash.slice(1)}`, "content-type": "application/json" };
  const response = await fetch(path, { ...options, headers, signal: AbortSignal.timeout(timeout) }).catch(() => {
    throw new Error("No connection. If the shop was restarted, open the new URL that it printed.");
  });
  const body = await response.json();
  if (!response.ok) throw new Error(body.detail ?? body.title);
  return body;
}

// Returns one card for each key, in this order.
function cards(template, keys) {
  const list = byId(`${template}s`);
  for (const card of [...list.children]) if (!keys.includes(card.dataset.key)) card.remove();
  return keys.map((key, nth) => {
    const known = [...list.children].find((card) => card.dataset.key === key);
    if (known) return known;
    const card = byId(template).content.firstElementChild.cloneNode(true);
    card.dataset.key = key;
    return list.insertBefore(card, list.children[nth] ?? null);
  });
}

function drawVerdict(link, task) {
  link.hidden = !task?.outcome;
  if (link.hidden) return;
  link.href = `/?report=${task.id}${location.hash}`;
  link.dataset.grade = task.outcome.grade;
  write(link, `${task.outcome.grade}: read the report`);
}

function drawStory(shop, tasks) {
  const { text, run } = headline(shop, tasks);
  write(byId("headline"), text);
  drawVerdict(byId("report"), run);
  write(byId("explanation"), explanation(shop, tasks) || (run?.outcome?.verdict ?? ""));
  const lines = events(shop).map(([at, text]) => `${new Date(at).toLocaleTimeString()}  ${text}`);
  write(byId("events"), lines.join("\n") || "None yet.");
}

function drawTiles(shop) {
  const { leader, is_leader_known, primary, waiting_orders: waiting } = shop;
  const tile = (id, text, isBad) => {
    write(byId(id), text || "none");
    byId(id).classList.toggle("bad", isBad);
  };
  const list = (id, lines) => tile(id, lines.join("\n"), lines.length > 0);
  tile("leader", leader ?? (is_leader_known ? "none" : "unknown"), !leader);
  tile("primary", primary ?? "unreachable", !primary);
  tile("waiting", waiting ? `${waiting.count}${waiting.has_more ? "+" : ""}` : "unknown", waiting?.count > 0);
  list("faults", activeFaults(shop).map((fault) => countdown(fault, shop.at_ms)));
  const problems = Object.groupBy(shop.problems, ([, { code }]) => (OF_RESERVE.test(code) ? "reserve" : "problems"));
  for (const id of ["problems", "reserve"]) list(id, problems[id]?.map(([text]) => text) ?? []);
}

function facts(shop, region) {
  const { standby, round_trip_ms, stopped, health } = region;
  if (health === "down") return "All processes are stopped";
  // PostgreSQL measures no time for an idle standby that has replayed everything.
  const lag_ms = standby?.lag_ms ?? (standby?.lag_bytes === 0 ? 0 : null);
  const lag = lag_ms === null ? "lag unknown" : `${lag_ms} ms behind`;
  const all = [
    ...roles(shop, region),
    standby && `${standby.is_synchronous ? "synchronous" : "asynchronous"}, ${lag}`,
    round_trip_ms !== null && `${round_trip_ms} ms to the database`,
    round_trip_ms === null && health !== "voter_only" && "database unreachable",
    stopped.length > 0 && `stopped: ${stopped.join(", ")}`,
  ];
  return all.filter(Boolean).join(" · ");
}

// Only a standby can become the primary.
function destination(from) {
  const others = last.regions.filter(({ name, health }) => name !== from && health === "sells");
  return others.find(({ name, standby }) => (from === last.primary ? standby : name === last.primary))?.name;
}

function offers({ name, health }) {
  const isUp = health !== "down" && health !== "cut_off";
  const isWhole = last.regions.every((region) => ["sells", "failing", "voter_only"].includes(region.health));
  return {
    "kill-region": isUp,
    isolate: isUp && last.links.length > 0,
    evacuate: isWhole && destination(name),
    return: health === "drained",
  };
}

function drawRegions(shop) {
  for (const [nth, card] of cards("region", shop.regions.map(({ name }) => name)).entries()) {
    const region = shop.regions[nth];
    card.dataset.health = region.health;
    write(card.querySelector(".name"), region.name);
    write(card.querySelector(".health"), HEALTH[region.health]);
    write(card.querySelector(".facts"), facts(shop, region));
    drawChart(card.querySelector(".chart"), region.name, shop);
    for (const count of card.querySelectorAll("b")) write(count, `${countSince(region.name, count.parentNode.className)}`);
    for (const button of card.querySelectorAll("button")) button.hidden = !offers(region)[button.dataset.action];
  }
}

function drawControls({ drills, tasks }) {
  document.body.classList.add("has-controls");
  if (!byId("drill").length) byId("drill").append(...drills.map(({ name }) => new Option(name)));
  write(byId("expects"), `It expects that ${drills[byId("drill").selectedIndex].expects}.`);
  const isRunning = lastRun(tasks)?.ended_ms === null;
  for (const button of document.querySelectorAll(".starts-run")) button.disabled = isRunning;
  byId("stop").hidden = !isRunning;
  byId("heal").hidden = activeFaults(last).length === 0;
  const newest = tasks.toReversed();
  for (const [nth, card] of cards("task", newest.map(({ id }) => String(id))).entries()) {
    const { title, output, ended_ms, has_failed, outcome } = newest[nth];
    const result = card.querySelector(".result");
    if (result.textContent === "running" && has_failed && !outcome) {
      card.querySelector("details").open = true;
      card.scrollIntoView({ block: "nearest" });
    }
    const end = has_failed ? "failed" : "done";
    write(result, outcome ? lostOrders(outcome) : ended_ms ? end : "running");
    write(card.querySelector("code"), title);
    write(card.querySelector("pre"), output.join(""));
    drawVerdict(card.querySelector("a"), newest[nth]);
  }
}

function parameters(action, region) {
  if (action === "drill") return { name: byId("drill").value };
  return action === "evacuate" ? { region, to: destination(region) } : { region };
}

document.addEventListener("click", async ({ target }) => {
  const { action } = target.dataset;
  if (!action) return;
  write(byId("refused"), "");
  try {
    const body = JSON.stringify({ action, ...parameters(action, target.closest(".card")?.dataset.key) });
    await request("/actions", { method: "POST", body }, ACTION_TIMEOUT_MS);
  } catch (error) {
    write(byId("refused"), error.message);
  }
});

async function update() {
  const began = performance.now();
  let problem = "";
  try {
    const { shop, controls } = await request("/status");
    for (const region of shop.regions) {
      sendDots(shop, region.name, record(region, shop.at_ms));
      region.health = healthOf(shop, region, countSince(region.name, "failed", shop.at_ms - FAILING_MS) > 0);
    }
    last = shop;
    document.title = `Live regions: ${shop.name}`;
    drawStory(shop, controls?.tasks ?? []);
    drawTiles(shop);
    drawMap(shop);
    drawRegions(shop);
    if (controls) drawControls(controls);
  } catch (error) {
    problem = error.message;
  }
  write(byId("offline"), problem);
  document.body.classList.toggle("offline", problem !== "");
  setTimeout(update, POLL_INTERVAL_MS - (performance.now() - began));
}

// A link cannot send the token as a header, so this page fetches the report and gives way to it.
async function showReport(task) {
  const report = new DOMParser().parseFromString(await request(`/reports/${task}`), "text/html");
  document.documentElement.replaceWith(report.documentElement);
}

const task = location.search.match(/^\?report=(\d+)$/)?.[1];
if (task) showReport(task).catch((error) => write(document.body, error.message));
else update();
