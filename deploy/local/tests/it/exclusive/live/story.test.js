// What the live page says in states that a real shop shows only for a moment.

import assert from "node:assert/strict";
import { test } from "node:test";
import { explanation, headline, healthOf } from "../../../../../../chaos/assets/story.js";

const NOW = 1_800_000_000_000;
const at = (second) => NOW + 1000 * second;

const shop = (health, more) => ({
  at_ms: NOW,
  regions: ["eu", "us", "ap"].map((name) => ({ name, health: health[name] ?? "sells" })),
  leader: "us",
  is_leader_known: true,
  faults: [],
  problems: [],
  primaries: [{ region: "eu" }],
  ...more,
});
const kill = (from, to) => ({
  name: "process.kill",
  target: "region eu",
  began_ms: at(from),
  healed_ms: to ? at(to) : null,
  takeover: { region: "us", at_ms: at(from) + 1400 },
});
const run = (from, to, lost) => ({
  kind: "load",
  began_ms: at(from),
  ended_ms: to ? at(to) : null,
  outcome: lost ? { lost, acknowledged: 862 } : null,
});
const problem = (code, more) => ["", { code, regions: [], ...more }];

test("only the verdict of a run that saw the fault counts lost orders", () => {
  const says = (...tasks) => headline(shop({}, { faults: [kill(-60, -15)] }), tasks).text;
  const fault = "eu was down for 45 s. us took over after 1.4 s.";
  assert.equal(says(run(-70, -5, "0")), `${fault} 0 of 862 orders lost.`);
  assert.equal(says(run(-70, -5, "at least 2")), `${fault} at least 2 of 862 orders lost.`);
  assert.equal(says(run(-70, -5, "unknown")), `${fault} Whether orders were lost is unknown.`);
  assert.equal(says(run(-70, -5)), `${fault} The run ended without a verdict.`);
  assert.equal(says(run(-70)), `${fault} Orders are checked at the end.`);
  assert.equal(says(run(-90, -70, "0")), `${fault} This page has not checked the orders.`);
  assert.equal(says(run(-10, -5, "0")), "The shop is selling. 0 of 862 orders lost.");
});

test("old news leave the headline", () => {
  assert.equal(headline(shop({}, { faults: [kill(-2000, -1900)] }), [run(-2100, -1800, "0")]).text, "The shop is selling.");
  const evacuated = shop({ ap: "drained" }, { faults: [kill(-60, -15)] });
  assert.equal(headline(evacuated, [run(-70, -10, "0"), { kind: "move", began_ms: at(-5) }]).text, "ap is evacuated.");
});

test("a failover under way differs from a lack of reserve, and from a lost majority", () => {
  const says = (health, more) => explanation(shop(health, more), []);
  assert.match(says({ eu: "down" }, { leader: null }), /^Failing over/);
  assert.match(says({ eu: "down" }, { problems: [problem("failing_over")] }), /^The database is failing over/);
  assert.doesNotMatch(says({ eu: "down" }), /failing over/i);
  assert.equal(says({ ap: "down" }), "The shop could not survive the loss of another region.");
  assert.match(says({ eu: "down", us: "cut_off" }, { leader: null }), /^Checkouts wait until most regions are back/);
});

test("a region is not green while its checkouts fail", () => {
  const eu = { name: "eu", health: "sells" };
  const stopsIn = (region) => ({ problems: [problem("no_leader", { stops_sales: true, regions: [region] })] });
  assert.equal(healthOf(shop({}, stopsIn("us")), eu, false), "sells");
  assert.equal(healthOf(shop({}, stopsIn("eu")), eu, false), "cannot_sell");
  assert.equal(healthOf(shop({}, { leader: null }), eu, false), "cannot_sell");
  assert.equal(healthOf(shop({}), eu, true), "failing");
});
