// Polls the status once a second, and draws it. Cards stay in place, so that buttons keep their focus.

const POLL_INTERVAL_MS = 1000;
const TIMEOUT_MS = 10000;
// Healing waits for processes to start.
const ACTION_TIMEOUT_MS = 120000;
const BARS = 60;
// The figures below a chart are the mean of this many bars.
const MEAN_OF = 5;
const OUTCOMES = { recorded: "201", accepted: "202", other: "4xx", failed: "5xx" };
// By the exit codes of `chaos`.
const RESULTS = { 0: "done", 5: "invalid", 6: "aborted" };
const HEALTH = {
  sells: "selling",
  drained: "drained",
  cannot_sell: "cannot sell",
  silent: "no response",
  down: "down",
  voter_only: "voter only",
};

const byId = (id) => document.getElementById(id);
const sum = (numbers) => numbers.reduce((all, one) => all + one, 0);
const histories = new Map();
let last;

// Unchanged text keeps its selection, and screen readers do not repeat it.
function write(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

function svg(name, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  element.append(...children);
  return element;
}

async function request(path, timeout, options) {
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

function drawTiles({ leader, term, is_leader_known, primary, waiting_orders: waiting, faults, problems }) {
  const tile = (id, text, isBad) => {
    write(byId(id), text);
    byId(id).classList.toggle("bad", isBad);
  };
  const noLeader = is_leader_known ? "none" : "unknown";
  tile("leader", leader ? `${leader}, term ${term}` : noLeader, !leader);
  tile("primary", primary ?? "unreachable", !primary);
  tile("waiting", waiting ? `${waiting.count}${waiting.has_more ? "+" : ""}` : "unknown", waiting?.count > 0);
  tile("faults", faults.join("\n") || "none", faults.length > 0);
  tile("problems", problems.join("\n") || "none", problems.length > 0);
}

function roles(shop, { name, standby }) {
  return [shop.leader === name && "leader", shop.primary === name && "primary", standby && "standby"].filter(Boolean);
}

function drawMap(shop) {
  const place = (name) => {
    const count = shop.regions.length;
    const angle = (2 * Math.PI * shop.regions.findIndex((region) => region.name === name)) / count;
    const radius = count > 1 ? 132 : 0;
    return { x: 200 + radius * Math.sin(angle), y: (count === 3 ? 220 : 190) - radius * Math.cos(angle) };
  };
  const isDown = (name) => shop.regions.some((region) => region.name === name && region.health === "down");
  const link = ({ regions, round_trip_ms, has_fault }) => {
    const [from, to] = regions.map(place);
    return svg(
      "g",
      { class: has_fault || regions.some(isDown) ? "link bad" : "link" },
      svg("line", { x1: from.x, y1: from.y, x2: to.x, y2: to.y }),
      svg("text", { x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 + 4 }, has_fault ? "fault" : `${round_trip_ms} ms`),
    );
  };
  const node = (region) => {
    const { x, y } = place(region.name);
    return svg(
      "g",
      { "data-health": region.health, transform: `translate(${x} ${y})` },
      svg("circle", { r: 55 }),
      svg("text", { class: "name", y: -14 }, region.name),
      svg("text", { class: "health", y: 4 }, HEALTH[region.health]),
      ...roles(shop, region).map((role, nth) => svg("text", { y: 21 + 14 * nth }, role)),
    );
  };
  byId("map").replaceChildren(...shop.links.map(link), ...shop.regions.map(node));
}

function outcome(status) {
  if (status >= 500) return "failed";
  if (status >= 400) return "other";
  return status === 202 ? "accepted" : "recorded";
}

// Adds a bar with the checkouts a second since the region's last counters.
function record({ name, checkouts }, at) {
  const history = histories.get(name) ?? { bars: [] };
  histories.set(name, history);
  if (at === history.at) return;
  const counters = history.checkouts && checkouts;
  // A rate needs two readings. Without them, the bar has no outcomes.
  const bar = counters ? { recorded: 0, accepted: 0, other: 0, failed: 0 } : {};
  for (const [status, count] of Object.entries(counters ?? {})) {
    // The counters of a restarted edge begin at zero.
    const added = Math.max(0, count - (history.checkouts[status] ?? 0));
    bar[outcome(Number(status))] += (added * 1000) / (at - history.at);
  }
  history.bars = [...history.bars, bar].slice(-BARS);
  if (checkouts) Object.assign(history, { checkouts, at });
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
    round_trip_ms !== null && `${round_trip_ms} ms to the primary`,
    round_trip_ms === null && health !== "voter_only" && "primary unreachable",
    stopped.length > 0 && `stopped: ${stopped.join(", ")}`,
  ];
  return all.filter(Boolean).join(" · ");
}

function drawChart(card, bars, highest) {
  const rects = bars.flatMap((bar, nth) => {
    let y = 1;
    return Object.entries(bar).map(([name, rate]) => {
      y -= rate / highest;
      return svg("rect", { class: name, x: BARS - bars.length + nth, y, width: 0.85, height: rate / highest });
    });
  });
  card.querySelector(".chart").replaceChildren(...rects);
  const recent = bars.slice(-MEAN_OF);
  for (const [name, label] of Object.entries(OUTCOMES)) {
    const rates = recent.filter((bar) => name in bar).map((bar) => bar[name]);
    const mean = sum(rates) / rates.length;
    write(card.querySelector(`.rates .${name}`), `${label}: ${Number.isNaN(mean) ? "unknown" : mean.toFixed(1)}`);
  }
}

function drawRegions(shop) {
  for (const region of shop.regions) record(region, shop.at_ms);
  const totals = [...histories.values()].flatMap(({ bars }) => bars.map((bar) => sum(Object.values(bar))));
  const names = shop.regions.map(({ name }) => name);
  for (const [nth, card] of cards("region", names).entries()) {
    const region = shop.regions[nth];
    card.dataset.health = region.health;
    write(card.querySelector(".name"), region.name);
    write(card.querySelector(".health"), HEALTH[region.health]);
    write(card.querySelector(".facts"), facts(shop, region));
    drawChart(card, histories.get(region.name).bars, Math.max(1, ...totals));
  }
}

function drawControls({ drills, tasks }) {
  document.body.classList.add("has-controls");
  if (!byId("drill").length) byId("drill").append(...drills.map((name) => new Option(name)));
  const newest = tasks.toReversed();
  const keys = newest.map(({ id }) => String(id));
  for (const [nth, card] of cards("task", keys).entries()) {
    const { title, output, succeeded, exit_code } = newest[nth];
    const result = card.querySelector(".result");
    if (result.textContent === "running" && succeeded === false) card.scrollIntoView({ block: "nearest" });
    write(result, succeeded === null ? "running" : (RESULTS[exit_code] ?? "failed"));
    write(card.querySelector("code"), title);
    write(card.querySelector("pre"), output.join(""));
    card.querySelector("button").hidden = succeeded !== null;
  }
}

// The leader follows the primary, and only a standby can become the primary.
function destination(from) {
  const others = last.regions.filter(({ name, health }) => name !== from && health === "sells");
  const best = others.find(({ name }) => name === last.primary) ?? others.find(({ standby }) => standby) ?? others[0];
  if (!best) throw new Error(`No other region sells, so ${from} cannot be evacuated.`);
  return best.name;
}

function parameters(action, key) {
  if (action === "drill") return { name: byId("drill").value };
  if (action === "stop") return { task: Number(key) };
  return action === "evacuate" ? { region: key, to: destination(key) } : { region: key };
}

document.addEventListener("click", async ({ target }) => {
  const { action } = target.dataset;
  if (!action) return;
  write(byId("refused"), "");
  try {
    const body = JSON.stringify({ action, ...parameters(action, target.closest(".card")?.dataset.key) });
    await request("/actions", ACTION_TIMEOUT_MS, { method: "POST", body });
  } catch (error) {
    write(byId("refused"), error.message);
  }
});

async function update() {
  const began = performance.now();
  let problem = "";
  try {
    const { shop, controls } = await request("/status", TIMEOUT_MS);
    last = shop;
    write(byId("name"), shop.name);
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

update();
