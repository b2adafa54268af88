// Counts the checkouts of each region by outcome, and draws them with the faults.

import { describe } from "./story.js";
import { svg } from "./svg.js";

const WINDOW_S = 120;
const TICKS_S = [120, 90, 60, 30, 0];
// The edges of the plot in pixels. The labels are outside.
const PLOT = { left: 42, top: 14, bottom: 62 };

const sum = (numbers) => numbers.reduce((all, one) => all + one, 0);
const rate = (bar, count) => (1000 * count) / (bar.to - bar.from);
const histories = new Map();

function outcome(status) {
  if (status >= 500) return "failed";
  if (status >= 400) return "unfinished";
  return status === 202 ? "accepted" : "stored";
}

// Returns the checkouts since the region's last counters.
export function record({ name, checkouts }, at) {
  const last = histories.get(name) ?? { bars: [] };
  const bars = last.bars.filter(({ from }) => from > at - 1000 * WINDOW_S);
  const counts = {};
  if (last.checkouts && checkouts && at > last.at) {
    for (const [status, count] of Object.entries(checkouts)) {
      const kind = outcome(Number(status));
      // The counters of a restarted edge begin at zero.
      counts[kind] = (counts[kind] ?? 0) + Math.max(0, count - (last.checkouts[status] ?? 0));
    }
    bars.push({ from: last.at, to: at, counts });
  }
  histories.set(name, checkouts ? { bars, checkouts, at } : { ...last, bars });
  return counts;
}

export function countSince(name, kind, since = 0) {
  const bars = histories.get(name).bars.filter(({ to }) => to > since);
  return sum(bars.map(({ counts }) => counts[kind] ?? 0));
}

export function drawChart(chart, name, { at_ms, faults }) {
  const { left, top, bottom } = PLOT;
  const right = chart.clientWidth;
  const all = [...histories.values()].flatMap(({ bars }) => bars);
  const highest = Math.ceil(Math.max(1, ...all.map((bar) => rate(bar, sum(Object.values(bar.counts))))));
  const x = (at) => Math.max(left, right - ((right - left) * (at_ms - at)) / (1000 * WINDOW_S));
  const mark = (fault) => [
    svg("path", { class: "fault", d: `M${x(fault.began_ms)} 0V${bottom}H${x(fault.healed_ms ?? at_ms)}V0` }),
    svg("text", { class: "failed end", x: x(fault.began_ms) - 4, y: top - 4 }, describe(fault, "")),
  ];
  const stack = (bar) => {
    let y = bottom;
    return Object.entries(bar.counts).map(([kind, count]) => {
      const height = ((bottom - top) * rate(bar, count)) / highest;
      y -= height;
      return svg("rect", { class: kind, x: x(bar.from), y, width: 0.85 * (x(bar.to) - x(bar.from)), height });
    });
  };
  const tick = (ago) => svg("text", { class: "end", x: x(at_ms - 1000 * ago), y: bottom + 13 }, ago ? `−${ago} s` : "now");
  chart.replaceChildren(
    ...faults.filter(({ healed_ms }) => x(healed_ms ?? at_ms) > left).flatMap(mark),
    ...histories.get(name).bars.flatMap(stack),
    svg("path", { class: "axis", d: `M${left} ${top}V${bottom}H${right}` }),
    svg("text", { class: "end", x: left - 4, y: top + 6 }, `${highest}/s`),
    svg("text", { class: "end", x: left - 4, y: bottom }, "0"),
    ...TICKS_S.map(tick),
  );
}
