// Keeps the stock on an open product page current. The page itself has all words; "#" stands for a number or a time.
(() => {
  const form = document.querySelector("[data-stock]");
  if (!form || !("EventSource" in window)) return;
  const words = form.dataset;
  // A short loss is not worth a message: the browser connects again by itself.
  const NOTICE_DELAY_MS = 5000;
  const note = document.createElement("p");
  note.setAttribute("role", "status");
  form.prepend(note);
  let source = null, since = null, saying = null;
  const time = (at) => new Date(at).toLocaleString(document.documentElement.lang, { dateStyle: "medium", timeStyle: "short" });
  const text = (stock) => {
    if (!stock) return words.unknown;
    if (stock.available > Number(words.most)) return words.plenty;
    return stock.available === 0 ? words.out : words.left.replace("#", stock.available);
  };
  const show = (event) => {
    const { current, variants } = JSON.parse(event.data);
    for (const { sku, stock } of variants) {
      const place = form.querySelector(`[data-sku="${CSS.escape(sku)}"]`);
      if (!place) continue;
      if (place.textContent !== text(stock)) {
        place.textContent = text(stock);
        place.classList.add("changed");
      }
      place.nextElementSibling.textContent = stock && !current ? words.asOf.replace("#", time(stock.as_of)) : "";
      place.parentElement.classList.toggle("low", Boolean(stock) && stock.available <= 3);
      // The chosen variant stays chosen, so that the shopper sees that it is sold out.
      const choice = form.querySelector(`input[type=radio][value="${CSS.escape(sku)}"]`);
      if (choice && !choice.checked) choice.disabled = Boolean(stock) && stock.available === 0;
    }
  };
  const lost = () => {
    since = since || new Date();
    saying = saying || setTimeout(() => {
      note.className = "note";
      note.textContent = words.lost.replace("#", time(since));
    }, NOTICE_DELAY_MS);
  };
  const found = () => {
    clearTimeout(saying);
    since = saying = null;
    note.className = note.textContent = "";
  };
  const open = () => {
    if (source) return;
    source = new EventSource(words.stock);
    source.addEventListener("stock", show);
    source.addEventListener("open", found);
    // After a refusal, pages ask again at different times, so that they do not all come at once.
    source.addEventListener("error", () => {
      lost();
      if (source && source.readyState === EventSource.CLOSED) {
        close();
        setTimeout(() => document.hidden || open(), 10000 + Math.random() * 20000);
      }
    });
  };
  const close = () => {
    if (source) source.close();
    source = null;
  };
  // A browser has few connections to a shop, so a hidden page closes its own.
  document.addEventListener("visibilitychange", () => (document.hidden ? close() : open()));
  // A lost network ends no connection by itself.
  addEventListener("offline", () => { close(); lost(); });
  addEventListener("online", () => document.hidden || open());
  addEventListener("pagehide", close);
  addEventListener("pageshow", () => document.hidden || open());
  form.addEventListener("animationend", (event) => event.target.classList.remove("changed"));
  if (!document.hidden) open();
})();
// The products that this browser showed last. The list never leaves the browser.
(() => {
  const place = document.querySelector("[data-recent]");
  if (!place) return;
  const MOST = 12, SHOWN = 4, KEY = "recent-products";
  let recent = [];
  try { recent = JSON.parse(localStorage.getItem(KEY)) || []; } catch { return; }
  const current = JSON.parse(place.dataset.recent);
  const others = recent.filter(({ handle }) => handle !== current.handle);
  for (const { handle, title, image, price } of others.slice(0, SHOWN)) {
    const [card, anchor, name, cost] = ["li", "a", "span", "p"].map((kind) => document.createElement(kind));
    const picture = document.createElement(image ? "img" : "span");
    if (image) Object.assign(picture, { src: image, width: 400, height: 400, alt: "", loading: "lazy" });
    card.className = "card";
    picture.className = "pic";
    cost.className = "price";
    [name.textContent, cost.textContent] = [title, price];
    anchor.href = `${document.documentElement.dataset.base}/products/${encodeURIComponent(handle)}`;
    anchor.append(picture, name);
    card.append(anchor, cost);
    place.querySelector("ul").append(card);
  }
  place.hidden = others.length === 0;
  try { localStorage.setItem(KEY, JSON.stringify([current, ...others].slice(0, MOST))); } catch { /* The storage is full or forbidden. */ }
})();
