// Puts the status into words. It claims only what the server has seen, or a run has checked. Pure.

const MAX_EVENTS = 8;
// An older fault or verdict leaves the headline, as it does when an evacuation begins.
const NEWS_MS = 15 * 60 * 1000;
const REGION_FAULTS = { "process.kill": "down", "partition.isolate": "cut off" };

export const HEALTH = {
  sells: "selling",
  failing: "failing checkouts",
  drained: "evacuated",
  cannot_sell: "not selling",
  cut_off: "cut off",
  silent: "not responding",
  down: "down",
  voter_only: "only voting",
};

const isWell = ({ health }) => health === "sells" || health === "voter_only";
const seconds = (ms) => `${Math.round(ms / 1000)} s`;
const tookOver = ({ takeover, began_ms }) =>
  `${takeover.region} took over after ${((takeover.at_ms - began_ms) / 1000).toFixed(1)} s.`;

export const activeFaults = (shop) => shop.faults.filter(({ healed_ms }) => !healed_ms);
export const lastRun = (tasks) => tasks.findLast(({ kind }) => ["story", "load", "drill"].includes(kind));

// "eu is down", or "eu was down".
export function describe({ name, target }, verb = "is") {
  const region = target.match(/^region (.+)/)?.[1];
  return `${region ?? target} ${verb} ${(region && REGION_FAULTS[name]) ?? `hit by ${name}`}`;
}

export function countdown(fault, now) {
  if (!fault.ends_ms) return describe(fault);
  return `${describe(fault)}: ${fault.ends_ms > now ? `heals in ${seconds(fault.ends_ms - now)}` : "healing"}`;
}

// An edge may call its region healthy while checkouts fail.
export function healthOf(shop, { name, health }, hasFailures) {
  const isolates = (fault) => fault.name === "partition.isolate" && fault.target === `region ${name}`;
  if (health !== "down" && activeFaults(shop).some(isolates)) return "cut_off";
  if (health !== "sells") return health;
  const stops = ([, { stops_sales, regions }]) => stops_sales && (regions.length === 0 || regions.includes(name));
  if (shop.problems.some(stops) || (shop.is_leader_known && !shop.leader)) return "cannot_sell";
  return hasFailures ? "failing" : health;
}

export function lostOrders({ lost, acknowledged }) {
  if (lost === "unknown") return "Whether orders were lost is unknown.";
  return `${lost}${acknowledged ? ` of ${acknowledged}` : ""} orders lost.`;
}

// Returns the headline, and the run whose verdict it tells, if any.
export function headline(shop, tasks) {
  const run = lastRun(tasks);
  const active = activeFaults(shop);
  const since = Math.max(shop.at_ms - NEWS_MS, tasks.findLast(({ kind }) => kind === "move")?.began_ms ?? 0);
  // A run says nothing about a fault that began after it, or healed before it.
  const isCurrent = run && (!run.ended_ms || run.ended_ms > Math.max(since, shop.faults[0]?.began_ms ?? 0));
  const fault = active[0] ?? shop.faults.find(({ healed_ms }) => healed_ms > (isCurrent ? run.began_ms : since));
  const all = active.map((one) => `${describe(one)}.`);
  if (!active.length) {
    if (fault) all.push(`${describe(fault, "was")} for ${seconds(fault.healed_ms - fault.began_ms)}.`);
    else if (shop.regions.every(isWell)) all.push("The shop is selling.");
    all.push(...shop.regions.filter((one) => !isWell(one)).map(({ name, health }) => `${name} is ${HEALTH[health]}.`));
  }
  if (fault?.takeover) all.splice(active.length || 1, 0, tookOver(fault));
  if (isCurrent && !run.ended_ms) all.push("Orders are checked at the end.");
  else if (isCurrent) all.push(run.outcome ? lostOrders(run.outcome) : "The run ended without a verdict.");
  else if (fault) all.push("This page has not checked the orders.");
  return { text: all.join(" "), run: isCurrent ? run : undefined };
}

// Tells a failover that is under way from one that could not happen.
export function explanation(shop, tasks) {
  const { regions } = shop;
  const left = regions.filter(({ health }) => health !== "down" && health !== "cut_off");
  if (2 * left.length <= regions.length) return "Checkouts wait until most regions are back. That prevents overselling.";
  const all = [];
  if (shop.is_leader_known && !left.some(({ name }) => name === shop.leader)) {
    all.push("Failing over: the regions are electing a new leader.");
  }
  const primary = shop.primaries[0]?.region;
  if (primary && !left.some(({ name }) => name === primary)) {
    const isFailingOver = shop.problems.some(([, { code }]) => code === "failing_over");
    all.push(isFailingOver ? "The database is failing over to its standby." : `The database was in ${primary}.`);
    all.push("The other regions keep new orders until it is back.");
  }
  if (left.length < regions.length && 2 * (left.length - 1) <= regions.length) {
    all.push("The shop could not survive the loss of another region.");
  }
  const run = lastRun(tasks);
  if (run?.kind === "story" && !run.ended_ms && !activeFaults(shop).length) {
    const isOver = shop.faults[0]?.began_ms > run.began_ms;
    all.push(isOver ? "Next, every order is looked up." : "Test shoppers arrive. Next, the leader's region is killed.");
  }
  return all.join(" ");
}

// Newest first. The oldest leader and primary are no change.
export function events({ faults, leaders, primaries }) {
  const takeover = (at) => faults.find((fault) => fault.takeover?.at_ms === at);
  const leads = ({ at_ms, region }) => (takeover(at_ms) ? tookOver(takeover(at_ms)) : `${region} is the leader.`);
  const all = [
    ...faults.map((fault) => [fault.began_ms, `${describe(fault)}.`]),
    ...faults.map((fault) => [fault.healed_ms, `${describe(fault, "is no longer")}.`]),
    ...leaders.slice(0, -1).map((change) => [change.at_ms, leads(change)]),
    ...primaries.slice(0, -1).map(({ at_ms, region }) => [at_ms, `The database is now in ${region}.`]),
  ];
  return all.filter(([at]) => at).sort(([a], [b]) => b - a).slice(0, MAX_EVENTS);
}
