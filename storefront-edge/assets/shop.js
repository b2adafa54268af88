// On every page: the number of items in the cart, pictures that failed, menus, suggestions for a search, and the worker for a lost connection.
(() => {
  const { lang, dataset: { base } } = document.documentElement;
  const count = document.querySelector(".count");
  const showCount = () => {
    const items = Number(/(?:^|; )items=(\d+)/.exec(document.cookie)?.[1] || 0);
    count.firstElementChild.textContent = items;
    count.hidden = items === 0;
  };
  showCount();
  addEventListener("pageshow", showCount);
  addEventListener("cart", showCount);
  navigator.serviceWorker?.register("/worker.js").catch(() => {});

  // Browsers never ask again for a picture that failed. Its shelf stays empty until it arrives.
  const AGAIN_MS = 1000;
  const askAgain = (picture) => {
    if (picture.closest(".brand")) return;
    const shelf = document.createElement("span");
    shelf.className = picture.className;
    if (picture.alt) {
      shelf.setAttribute("role", "img");
      shelf.setAttribute("aria-label", picture.alt);
    }
    picture.replaceWith(shelf);
    setTimeout(() => {
      const again = picture.cloneNode();
      again.loading = "eager";
      again.addEventListener("load", () => shelf.replaceWith(again));
    }, AGAIN_MS);
  };
  document.addEventListener("error", ({ target }) => target instanceof HTMLImageElement && askAgain(target), true);
  // These failed before this script ran. Drawings without a size have no width, but can be decoded.
  for (const picture of [...document.images]) {
    if (picture.complete && !picture.naturalWidth) picture.decode().catch(() => picture.isConnected && askAgain(picture));
  }

  // A click beside an open menu closes it, and so does Escape.
  const openMenus = () => document.querySelectorAll(".submenu[open],.phone-menu[open]");
  document.addEventListener("click", ({ target }) => {
    for (const menu of openMenus()) if (!menu.contains(target)) menu.open = false;
  });
  document.addEventListener("keydown", ({ key }) => {
    for (const menu of key === "Escape" ? openMenus() : []) {
      menu.open = false;
      menu.firstElementChild.focus();
    }
  });

  const form = document.querySelector(".find");
  if (!form) return;
  const field = form.elements.q;
  const list = document.createElement("div");
  const status = document.createElement("p");
  list.className = "suggestions";
  list.hidden = true;
  status.className = "hidden";
  status.setAttribute("role", "status");
  form.append(list, status);
  let asked = 0, timer;
  const link = ({ handle, title, image }) => {
    const anchor = document.createElement("a");
    const picture = document.createElement(image ? "img" : "span");
    if (image) Object.assign(picture, { src: image.src.replace(/-1600\.jpg$/, "-320.jpg"), width: 40, height: 40, alt: "" });
    anchor.href = `${base}/products/${encodeURIComponent(handle)}`;
    anchor.append(picture, title);
    return anchor;
  };
  const suggest = async () => {
    const own = ++asked, words = field.value.trim();
    let items = [];
    if (words.length > 1) {
      const query = new URLSearchParams({ q: words, typing: true, limit: 6, language: lang });
      try {
        items = (await (await fetch(`/v1/products?${query}`)).json()).items || [];
      } catch {
        // The shopper can search without suggestions.
      }
    }
    if (own !== asked) return;
    list.replaceChildren(...items.map(link));
    list.hidden = items.length === 0;
    status.textContent = items.length ? `${form.dataset.suggest}: ${items.length}` : "";
  };
  field.addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(suggest, 120);
  });
  form.addEventListener("keydown", (event) => {
    const links = [...list.children], at = links.indexOf(document.activeElement);
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.key === "Escape") {
      field.focus();
      list.hidden = true;
    }
    if (!step || list.hidden) return;
    event.preventDefault();
    (links[at + step] || field).focus();
  });
  form.addEventListener("focusout", ({ relatedTarget }) => {
    if (!form.contains(relatedTarget)) list.hidden = true;
  });
})();
