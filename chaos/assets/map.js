// Draws the regions and their links. A dot is a checkout on its way to a region, and then to the leader.

import { HEALTH } from "./story.js";
import { svg } from "./svg.js";

const RADIUS = 118;
const SHOPPER_RADIUS = 230;
const TRIP_MS = 1600;
// For each region, outcome and second.
const MAX_DOTS = 6;

function place({ regions }, name, radius = regions.length > 1 ? RADIUS : 0) {
  const angle = (2 * Math.PI * regions.findIndex((region) => region.name === name)) / regions.length;
  return { x: 220 + radius * Math.sin(angle), y: (regions.length === 3 ? 205 : 175) - radius * Math.cos(angle) };
}

export function roles(shop, { name, standby }) {
  return [shop.leader === name && "leader", shop.primary === name && "database", standby && "standby"].filter(Boolean);
}

export function drawMap(shop) {
  const isDown = (name) => shop.regions.some((region) => region.name === name && region.health === "down");
  const link = ({ regions, round_trip_ms, has_fault }) => {
    const [from, to] = regions.map((name) => place(shop, name));
    return svg(
      "g",
      { class: has_fault || regions.some(isDown) ? "link bad" : "link" },
      svg("line", { x1: from.x, y1: from.y, x2: to.x, y2: to.y }),
      svg("text", { x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 + 4 }, has_fault ? "fault" : `${round_trip_ms} ms`),
    );
  };
  const node = (region) => {
    const { x, y } = place(shop, region.name);
    return svg(
      "g",
      { "data-health": region.health, transform: `translate(${x} ${y})` },
      svg("circle", { r: 52 }),
      svg("text", { class: "name", y: -14 }, region.name),
      svg("text", { class: "health", y: 4 }, HEALTH[region.health]),
      ...roles(shop, region).map((role, nth) => svg("text", { y: 21 + 14 * nth }, role)),
    );
  };
  document.getElementById("links").replaceChildren(...shop.links.map(link));
  document.getElementById("nodes").replaceChildren(...shop.regions.map(node));
}

export function sendDots(shop, name, counts) {
  // A hidden tab would collect them.
  if (document.hidden || matchMedia("(prefers-reduced-motion: reduce)").matches) return;
  for (const [outcome, count] of Object.entries(counts)) {
    const stops = [place(shop, name, SHOPPER_RADIUS), place(shop, name)];
    stops.push(place(shop, (["stored", "accepted"].includes(outcome) && shop.leader) || name));
    const path = stops.map(({ x, y }) => ({ translate: `${x}px ${y}px`, opacity: 1 }));
    for (let nth = 0; nth < Math.min(count, MAX_DOTS); nth++) {
      const dot = document.getElementById("traffic").appendChild(svg("circle", { class: outcome, r: 5, opacity: 0 }));
      dot.animate(path, { duration: TRIP_MS, delay: 1000 * Math.random() }).onfinish = () => dot.remove();
    }
  }
}
