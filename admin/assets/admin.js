// Extras for the dashboard. Every page and form also works without this script.
(() => {
  const t = (id) => globalThis.texts?.[id] ?? id;
  const all = (selector, root = document) => [...root.querySelectorAll(selector)];

  const sums = (rows) => {
    const table = document.createElement("table");
    table.className = "sums";
    for (const [name, amount] of rows) {
      const row = table.insertRow();
      row.appendChild(Object.assign(document.createElement("th"), { scope: "row", textContent: name }));
      row.insertCell().textContent = amount;
    }
    return table;
  };

  // Shows why a form was refused, or what it would refund, beside what the person typed.
  const explain = (form, problem) => {
    form.querySelector("[data-problem]")?.remove();
    const notice = document.createElement("div");
    notice.className = "notice warn conflict";
    notice.dataset.problem = "";
    notice.setAttribute("role", "alert");
    notice.tabIndex = -1;
    const add = (name, text) => notice.appendChild(document.createElement(name)).append(text);
    add("h2", problem.title || t("script-failed"));
    add("p", problem.detail || t("script-try-again"));
    if (problem.rows?.length) notice.append(sums(problem.rows));
    for (const text of problem.facts || []) add("p", text);
    for (const text of problem.news || []) add("p", `${text} ${t("script-keep-yours")}`);
    const version = form.elements._version;
    if (problem.version && version) version.value = problem.version;
    // The next attempt is a new command. After a lost connection, it stays the same command, so that nothing happens twice.
    const key = form.elements._key;
    if (key && problem.status < 500) key.value = [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
    for (const wrong of problem.wrong || []) {
      const field = [...form.elements].find((field) => field.name === wrong.field && field.type !== "hidden");
      field?.setAttribute("aria-invalid", "true");
      // A wrong field can be in a part that is closed.
      field?.closest("details")?.setAttribute("open", "");
    }
    // Each answer to a question repeats the form with one other value.
    const choices = notice.appendChild(document.createElement("p"));
    choices.className = "row";
    for (const { label, name, value } of problem.choices || []) {
      choices.append(Object.assign(document.createElement("button"), { name, value, textContent: label }));
    }
    if (problem.reload) {
      const { url, label } = problem.reload;
      choices.append(Object.assign(document.createElement("a"), { className: "button", href: url, textContent: label }));
    }
    form.prepend(notice);
    notice.focus();
  };

  // Fields such as `_key` belong to the form itself. `_units/LAMP/eu-1/5` is one that people change.
  const isForAdmin = (name) => name.startsWith("_") && !name.includes("/");

  // A merge patch needs only the changed fields. Then a colleague's change of another field is no conflict.
  const changed = (form) => {
    const isChanged = (field) =>
      field.type === "checkbox" || field.type === "radio" ? field.checked !== field.defaultChecked
        : field.options ? [...field.options].some((option) => option.selected !== option.defaultSelected)
          : field.value !== field.defaultValue;
    const list = (name) => name.split(/\/#|[:@]/)[0].replace(/\/\$.*/, "/$");
    const fields = [...form.elements].filter((field) => field.name);
    const names = new Set(fields.filter(isChanged).map((field) => list(field.name)));
    // The type of a variant depends on its backorder limit.
    return (name) => isForAdmin(name) || names.has(list(name).replace(/\/in_advance$/, "/supply")) || names.has(list(name));
  };

  const showQuote = (form, { rows, reasons }) => {
    const list = document.createElement("ul");
    for (const reason of reasons || []) list.appendChild(document.createElement("li")).textContent = reason;
    form.querySelector("#quote").replaceChildren(sums(rows), list);
  };

  const answers = new WeakMap();
  document.addEventListener("submit", async (event) => {
    const form = event.target;
    const button = event.submitter;
    // A field with the id `method` hides `form.method`.
    if (form.getAttribute("method") !== "post" || !form.getAttribute("action")?.startsWith("/do/")) return;
    // The result opens in another tab, and this form stays as it is.
    if (button?.formTarget) return;
    if ("plain" in form.dataset) return setTimeout(() => button && (button.disabled = true));
    event.preventDefault();
    all("[aria-invalid]", form).forEach((field) => field.removeAttribute("aria-invalid"));
    const isUpload = form.enctype === "multipart/form-data";
    let body = new FormData(form, button);
    // Answers replace what the person typed. They also count when another question follows.
    const given = button?.closest("[data-problem]") ? answers.get(form) : new Map();
    if (button?.name) given.set(button.name, button.value);
    answers.set(form, given);
    for (const [name, value] of given) {
      body.delete(name);
      body.append(name, value);
    }
    form.querySelector("[data-problem]")?.remove();
    if ("quote" in form.dataset) {
      for (const [name, value] of new FormData(document.getElementById("rule"))) {
        if (name === "_for") body.append(name, value);
        else if (!name.startsWith("_")) body.append(`draft/${name}`, value);
      }
    }
    if (!isUpload) {
      const isWanted = "changes" in form.dataset ? changed(form) : () => true;
      body = new URLSearchParams([...body].filter(([name]) => isWanted(name)));
    }
    all("button", form).forEach((button) => (button.disabled = true));
    try {
      const send = (body) => fetch(form.getAttribute("action"), { method: "POST", body, headers: { Accept: "application/json" } });
      let answer;
      if (isUpload) {
        // One request for each picture, because a request has a size limit.
        for (const file of body.getAll("picture")) {
          const part = new FormData();
          part.append("picture", file);
          answer = await send(part);
          if (!answer.ok) break;
        }
      } else {
        answer = await send(body);
      }
      if (answer.status === 401) return location.assign("/sign-in");
      const told = await answer.json();
      if (!answer.ok) return explain(form, told);
      if (told.confirm) return explain(form, told.confirm);
      if (told.quote?.sentence) {
        form.querySelector("#quote").textContent = told.quote.sentence;
        const list = form.elements.shipping_method;
        const offered = told.quote.methods?.map(({ id, name }) => new Option(name || id, id, false, id === list.value));
        if (offered) list.replaceChildren(list.options[0], ...offered);
        return;
      }
      if (told.quote) return showQuote(form, told.quote);
      isLeaving = "changes" in form.dataset;
      location.assign(told.next);
      if (new URL(told.next, location).pathname === location.pathname && location.hash) location.reload();
    } catch {
      explain(form, { title: t("script-no-answer"), detail: t("script-check-connection") });
    } finally {
      all("button", form).forEach((button) => (button.disabled = false));
    }
  });

  // Unsaved changes.
  let isLeaving = false;
  const hasChanges = (form) => {
    const isChanged = changed(form);
    return [...form.elements].some((field) => field.name && !isForAdmin(field.name) && isChanged(field.name));
  };
  for (const form of all("form[data-changes]")) {
    const bar = document.querySelector(".toast.save");
    bar?.classList.add("live");
    const show = () => bar && (bar.hidden = !hasChanges(form));
    show();
    document.addEventListener("input", show);
    // This also restores the order of the pictures.
    form.addEventListener("reset", () => {
      isLeaving = true;
      location.reload();
    });
    addEventListener("beforeunload", (event) => !isLeaving && hasChanges(form) && event.preventDefault());
  }

  // Pictures: drop files, and move a picture to the front.
  const drop = document.getElementById("drop");
  if (drop) {
    const input = drop.querySelector("input");
    document.getElementById("upload").hidden = true;
    const send = () => input.files.length && input.form.requestSubmit();
    input.addEventListener("change", send);
    drop.addEventListener("dragover", (event) => event.preventDefault());
    drop.addEventListener("drop", (event) => {
      event.preventDefault();
      input.files = event.dataTransfer.files;
      send();
    });
  }
  for (const button of all("[data-move]")) {
    const picture = button.closest("[data-picture]");
    button.hidden = false;
    button.addEventListener("click", () => {
      const before = picture.previousElementSibling;
      if (!before) return;
      before.before(picture);
      all("[data-picture]").forEach((item, at) =>
        all("[name]", item).forEach((field) => (field.name = field.name.replace(/#\d+/, `#${at}`))));
      const first = picture.querySelector("[name$='/alt']");
      first.defaultValue = `${first.value}\n`;
      document.dispatchEvent(new Event("input"));
      button.focus();
    });
  }
  all("form[data-quote], button[data-quote]").forEach((item) => (item.hidden = false));
  document.querySelector(".views [aria-current]")?.scrollIntoView({ block: "nearest", inline: "center" });
  document.querySelector("[data-print]")?.addEventListener("click", () => print());
  setTimeout(() => document.getElementById("done")?.remove(), 20000);

  // Without HTTPS, browsers have no clipboard for scripts. The text is then only selected.
  for (const button of all("[data-copy]")) {
    const field = document.getElementById(button.dataset.copy);
    button.hidden = false;
    button.addEventListener("click", async () => {
      field.select();
      if (!navigator.clipboard) return;
      await navigator.clipboard.writeText(field.value);
      button.textContent = t("script-copied");
    });
  }

  // Selects all rows of a page.
  for (const box of all("[data-all]")) {
    const rows = all("tbody .pick input", box.form);
    const show = () => {
      const chosen = rows.filter((row) => row.checked).length;
      box.checked = chosen > 0 && chosen === rows.length;
      box.indeterminate = chosen > 0 && chosen < rows.length;
    };
    box.hidden = !rows.length;
    box.addEventListener("change", () => {
      for (const row of rows) row.checked = box.checked;
    });
    box.form.addEventListener("change", show);
    box.form.addEventListener("reset", () => setTimeout(show));
    show();
  }

  // A scanner presses Enter after each number. The next one belongs to the next parcel.
  const scans = all("[data-scan]");
  for (const [at, field] of scans.entries()) {
    field.addEventListener("keydown", (event) => {
      if (event.key !== "Enter") return;
      event.preventDefault();
      (scans[at + 1] ?? field.form.querySelector(".primary")).focus();
    });
  }
  scans[0]?.focus();

  // Most shops have one carrier, so the browser suggests the last one.
  const carrier = document.getElementById("carrier");
  if (carrier) {
    carrier.defaultValue = localStorage.carrier || carrier.defaultValue;
    carrier.addEventListener("change", () => localStorage.setItem("carrier", carrier.value));
  }

  // Enter in a field below a list presses the button beside it, and not the first of the form.
  for (const field of all(".bulk input")) {
    field.addEventListener("keydown", (event) => {
      if (event.key !== "Enter") return;
      event.preventDefault();
      field.parentElement.querySelector(`#${field.id} ~ button`).click();
    });
  }

  // Counts the seconds in which staff can stop a shipment or a refund, and then shows its result.
  let hasTyped = false;
  document.addEventListener("input", () => {
    hasTyped = true;
  });
  for (const bar of all("[data-work]")) {
    const { work, page } = bar.dataset;
    const end = performance.now() + bar.dataset.in * 1000;
    const show = (state) => {
      for (const text of all("[data-state]", bar)) text.hidden = text.dataset.state !== state;
    };
    const look = async () => {
      const seconds = Math.ceil((end - performance.now()) / 1000);
      if (seconds > 0) {
        bar.querySelector("[data-seconds]").textContent = seconds;
        return setTimeout(look, 250);
      }
      show("runs");
      if (page === "progress") return setTimeout(() => location.reload(), 1500);
      const answer = await fetch(`/admin/v1/order-batches/${work}`).catch(() => null);
      // A packer may not see the result of a refund, but the page of the order shows it.
      if (answer?.status === 403) return setTimeout(() => hasTyped || location.reload(), 2000);
      if (answer?.status === 401) return;
      const told = answer?.ok && (await answer.json());
      if (!told || told.done < told.orders) return setTimeout(look, 1000);
      if (page && !hasTyped) return location.reload();
      // The bar keeps its height, so that nothing moves under the pointer.
      bar.classList.add("over");
      if (told.refused) bar.classList.replace("info", "warn");
      show(told.refused ? "refused" : told.stopped ? "stopped" : "done");
    };
    look();
  }

  // New orders wait behind a button, so that no row moves under the pointer.
  const news = document.querySelector("[data-newest]");
  if (news) {
    const look = async () => {
      const answer = document.hidden ? null : await fetch("/admin/v1/orders?sort=-placed_at&limit=1").catch(() => null);
      const newest = answer?.ok && (await answer.json()).items[0]?.id;
      if (newest && newest !== news.dataset.newest) news.hidden = false;
    };
    setInterval(look, 20000);
    document.addEventListener("visibilitychange", look);
  }

  // Keyboard shortcuts. Single keys do nothing while someone types.
  const single = document.getElementById("single-keys");
  if (!single) return;
  single.checked = localStorage.singleKeys !== "off";
  single.addEventListener("change", () => (localStorage.singleKeys = single.checked ? "on" : "off"));
  const places = { h: "/", o: "/orders", p: "/products", s: "/stock", d: "/discounts" };
  let isGoing = false;
  let row = -1;
  document.addEventListener("keydown", (event) => {
    const save = document.querySelector(".toast.save:not([hidden]) .primary");
    if ((event.ctrlKey || event.metaKey) && event.key === "s" && save) {
      event.preventDefault();
      return save.click();
    }
    if (event.ctrlKey || event.metaKey || event.altKey || !single.checked || event.target.matches("input, select, textarea, [contenteditable]")) return;
    const rows = all(".list tbody tr");
    if (isGoing && places[event.key]) location.assign(places[event.key]);
    isGoing = event.key === "g";
    if (event.key === "/") {
      event.preventDefault();
      document.getElementById("find").focus();
    } else if ((event.key === "j" || event.key === "k") && rows.length) {
      row = Math.min(Math.max(row + (event.key === "j" ? 1 : -1), 0), rows.length - 1);
      rows[row].querySelector("th a")?.focus();
    } else if (event.key === "x") {
      rows[row]?.querySelector(".pick input")?.click();
    } else if (event.key === "r" && !isGoing) {
      location.assign("/stock");
    } else if (event.key === "n") {
      document.querySelector('a[href="/orders/new"]')?.click();
    } else if (event.key === "?") {
      document.getElementById("account").showPopover();
    }
  });
})();
