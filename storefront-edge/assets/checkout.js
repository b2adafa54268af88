// Keeps what the shopper types, and shows the price and the address fields of the chosen country. Without this script, the shopper presses buttons.
(() => {
  const form = document.querySelector("[data-prices]");
  const PARTS = ["delivery", "payment", "sum", "total-now", "total-above", "order-above"];
  const KEPT = ["contact", "name", "line1", "line2", "postal_code", "city", "region", "region_of", "country", "shipping_method", "way_to_pay", "save_address", "wants_news"];
  // The price follows the postcode after this pause, while the focus is still in the field.
  const PAUSE_MS = 400;
  const isSellerMethod = (name) => name.startsWith("method.");
  // The regions that the shopper chose, by country.
  const chosen = {};
  let asked = 0, isTyped = false, pause;

  // The shop fills the next checkout with this cookie: after a look at the cart, a sign-in or the end of the session.
  const keep = () => {
    const typed = [...new FormData(form)].filter(([name, value]) => value && (KEPT.includes(name) || name.startsWith("billing_") || isSellerMethod(name)));
    const bytes = new TextEncoder().encode(JSON.stringify(Object.fromEntries(typed)));
    const secure = location.protocol === "https:" ? "; Secure" : "";
    // biome-ignore lint/suspicious/noDocumentCookie: The cookie must be there before the browser leaves the page, and without HTTPS, too.
    document.cookie = `typed=${btoa(String.fromCharCode(...bytes))}; Path=/; SameSite=Lax; Max-Age=10800${secure}`;
    isTyped = true;
  };

  // Only some countries need a postcode or a region. Nobody knows it until the answer for a new country is here.
  const need = (isKnown) => {
    for (const field of form.querySelectorAll("[data-needed]")) field.required = isKnown;
  };

  const countryOf = (root) => root.querySelector("[name=region_of]")?.value;

  // Returns the shopper's own field with the label of the new one. The text, the focus and an open keyboard stay, because they belong to the element.
  const adopt = (fresh) => {
    const control = fresh.matches("[name]") ? fresh : fresh.querySelector("[name]");
    const own = control && document.querySelector(`#address [name="${control.name}"]`);
    if (!own || own.type === "hidden") return fresh;
    const isList = control.tagName === "SELECT";
    if (own.tagName !== control.tagName || (isList && countryOf(document) !== countryOf(fresh.parentElement))) {
      const before = chosen[countryOf(fresh.parentElement)];
      if (own.tagName === "SELECT") chosen[countryOf(document)] = own.value;
      else if (own.value && !control.value) control.add(new Option(own.value, own.value, true, true));
      if (before && !control.value) control.value = before;
      return fresh;
    }
    const label = own.parentElement, nodes = [...fresh.childNodes], at = nodes.indexOf(control);
    if (at < 0) return own.closest("#address > *");
    for (const node of [...label.childNodes]) if (node !== own) node.remove();
    own.before(...nodes.slice(0, at));
    own.after(...nodes.slice(at + 1));
    label.className = fresh.className;
    for (const name of own.getAttributeNames()) if (name !== "value" && !control.hasAttribute(name)) own.removeAttribute(name);
    for (const { name, value } of control.attributes) if (name !== "value") own.setAttribute(name, value);
    return label;
  };

  const arrange = (page) => {
    const address = document.getElementById("address"), next = page.getElementById("address");
    if (!address || !next) return;
    const fields = [...next.children].map(adopt);
    const at = fields.findIndex((field) => field.contains(document.activeElement));
    if (at < 0) return address.replaceChildren(...fields);
    // The browser takes the focus from a field that moves, so the others move around it.
    for (const field of [...address.children]) if (!fields.includes(field)) field.remove();
    fields[at].before(...fields.slice(0, at));
    fields[at].after(...fields.slice(at + 1));
  };

  // The consent holds as long as it names the same goods.
  const consent = (root) => {
    const box = root.querySelector("[name=no_withdrawal]");
    return { box, goods: box?.closest("label").nextElementSibling?.textContent };
  };

  // A digest of the lines and codes on a page. A merchant's own page may have none.
  const contents = (root) => root.querySelector("[name=seen]")?.value.split("~")[1];

  // The texts with numbers that an update leaves as they are, without messages and the address. A merchant's own page may have a total among them.
  const figures = (root) => {
    const skipped = [...PARTS.map((id) => `#${id}`), "#address, .known summary, .alert, [role=alert], [role=status], select, script, noscript"].join();
    const elements = [...root.querySelectorAll("main *, [data-prices] *")].filter((element) => !element.closest(skipped));
    const texts = elements.flatMap((element) => [...element.childNodes]).filter((node) => node.nodeType === Node.TEXT_NODE);
    return texts.map((node) => node.data.trim()).filter((text) => /\p{Nd}/u.test(text)).sort().join("\n");
  };

  // As the shop wrote them, before the browser translates the page.
  const ownFigures = figures(document);

  // The cookie fills the new page.
  const reload = (query = "") => {
    keep();
    location.assign(form.getAttribute("action") + query);
  };

  // The note above the form ends with the last marked field. A refused code has its own message.
  const dropNote = () => {
    if (!form.querySelector("[aria-invalid]:not([name=code])")) document.getElementById("mistakes")?.remove();
  };

  // The shop checks the field again with the next request.
  const unmark = (field) => {
    if (!field.matches("[aria-invalid]:not([name=code])")) return;
    document.getElementById(`wrong-${field.name}`)?.remove();
    field.removeAttribute("aria-invalid");
    field.removeAttribute("aria-describedby");
    dropNote();
  };

  const update = async (isAfterPause) => {
    const own = ++asked;
    clearTimeout(pause);
    const body = new URLSearchParams(new FormData(form));
    // The shopper may not have finished it, and wrong codes count against a limit.
    body.delete("code");
    let answer, page;
    try {
      answer = await fetch(form.dataset.prices, { method: "POST", body });
      page = new DOMParser().parseFromString(await answer.text(), "text/html");
    } catch {
      // The shop compares the price again before it sells.
      return;
    }
    if (own !== asked) return;
    if (answer.redirected) return location.assign(answer.url);
    // A merchant's own page may lack a part.
    const shown = PARTS.filter((id) => document.getElementById(id));
    if (shown.some((id) => !page.getElementById(id))) return;
    // The new quote may join only a page that shows nothing of another one.
    if (!contents(document) || !contents(page)) return reload();
    if (contents(document) !== contents(page)) return reload("?changed");
    if (ownFigures !== figures(page)) return reload();
    const focused = document.activeElement, before = consent(document), after = consent(page);
    if (before.box?.checked && after.box && before.goods === after.goods) after.box.checked = true;
    arrange(page);
    dropNote();
    need(true);
    for (const id of shown) {
      const part = document.getElementById(id), next = page.getElementById(id);
      // Its nonce differs on each page, and alone is no reason to replace the part.
      const seen = next.querySelector("[name=seen]");
      if (seen) part.querySelector("[name=seen]")?.replaceWith(seen.cloneNode());
      // A click on "Buy now" is lost if the button changes under the pointer.
      if (!(isAfterPause && id === "sum" && part.isEqualNode(next))) part.replaceChildren(...next.childNodes);
    }
    if (!focused.isConnected && focused.name) (form.querySelector(`[name="${focused.name}"]:checked`) || form.querySelector(`[name="${focused.name}"]`))?.focus();
  };

  // A quote hook also reads the street, and should get no half-typed field.
  const hasHook = () => form.querySelector("[data-hook]");

  const updateSoon = () => {
    clearTimeout(pause);
    pause = setTimeout(() => update(true), PAUSE_MS);
  };

  form.addEventListener("input", ({ target }) => {
    keep();
    unmark(target);
    if (target.name === "postal_code" && !hasHook()) updateSoon();
  });
  // The page that follows has the price.
  form.addEventListener("submit", () => {
    clearTimeout(pause);
    asked++;
  });
  form.addEventListener("change", ({ target: { name } }) => {
    if (name === "country") need(false);
    if (["line1", "line2", "postal_code", "city"].includes(name) && hasHook()) updateSoon();
    if (["country", "region", "shipping_method", "way_to_pay"].includes(name) || isSellerMethod(name)) update();
  });
  // The browser cannot show what is wrong in a closed part.
  form.addEventListener("invalid", ({ target }) => {
    const fold = target.closest("details");
    if (fold) fold.open = true;
  }, true);
  // The other tabs have the same cookie. It follows the tab that the shopper looks at.
  document.addEventListener("visibilitychange", () => {
    if (isTyped && !document.hidden) keep();
  });

  // The shopper may have begun before this script was here.
  const { country, billing_country: billed } = form.elements;
  const isNewCountry = country && country.value !== ([...country.options].find((option) => option.defaultSelected)?.value ?? "");
  const isNewText = [...form.querySelectorAll("input:not([type=hidden])")].some((field) => field.value !== field.defaultValue);
  if (isNewCountry || isNewText) keep();
  if (isNewCountry) update();
  else need(true);

  // The page has the countries only once.
  if (country && billed?.length === 1) billed.append(...[...country.options].slice(1).map(({ text, value }) => new Option(text, value)));
})();
