// Shows pages that the shopper has seen while there is no connection, and messages about orders.
const OFFLINE = "/offline";
// The oldest leave first.
const CACHES = { pages: 40, files: 200 };
const keep = async (name, request, answer) => {
  const cache = await caches.open(name);
  await cache.put(request, answer);
  const known = await cache.keys();
  await Promise.all(known.slice(0, Math.max(0, known.length - CACHES[name])).map((old) => cache.delete(old)));
};
// Each language has a page that says that there is no connection. It needs its style sheet too.
const prefixOf = (pathname) => /^\/[a-z]{2}(?=\/|$)/.exec(pathname)?.[0] || "";
const prepared = new Set();
const prepare = async (prefix) => {
  if (prepared.has(prefix)) return;
  prepared.add(prefix);
  const cache = await caches.open("offline");
  const answer = await fetch(prefix + OFFLINE);
  const files = (await answer.clone().text()).match(/(?<=")\/assets\/[^"]+/g) || [];
  await Promise.all([cache.put(prefix + OFFLINE, answer), cache.addAll([...new Set(files)])]);
};
self.addEventListener("install", (event) => {
  event.waitUntil(prepare(""));
  self.skipWaiting();
});
self.addEventListener("activate", (event) => event.waitUntil(self.clients.claim()));
const load = async (request, prefix) => {
  const isPage = request.mode === "navigate";
  try {
    const answer = await fetch(request);
    // Pages for one shopper are private, so they stay out of the cache.
    const isPublic = (answer.headers.get("Cache-Control") || "").includes("public");
    if (answer.ok && isPublic && !answer.redirected) keep(isPage ? "pages" : "files", request, answer.clone()).catch(() => {});
    if (isPage) prepare(prefix).catch(() => prepared.delete(prefix));
    return answer;
  } catch (error) {
    const known = (await caches.match(request)) || (isPage && (await caches.match(prefix + OFFLINE)));
    if (known) return known;
    throw error;
  }
};
self.addEventListener("fetch", (event) => {
  const { request } = event;
  const { origin, pathname } = new URL(request.url);
  if (request.method !== "GET" || origin !== location.origin || pathname.startsWith("/v1/")) return;
  const isFile = /^\/(assets|images)\//.test(pathname);
  if (request.mode === "navigate" || isFile) event.respondWith(load(request, prefixOf(pathname)));
});
self.addEventListener("push", (event) => {
  const { title, body, url, tag } = event.data.json();
  event.waitUntil(self.registration.showNotification(title, { body, data: url, tag }));
});
self.addEventListener("notificationclick", (event) => {
  event.notification.close();
  if (event.notification.data) event.waitUntil(self.clients.openWindow(event.notification.data));
});
