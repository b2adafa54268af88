// The images of a product, whose upload survives a reload.
(() => {
  const t = (id) => globalThis.texts?.[id] ?? id;
  const make = (name, fields) => Object.assign(document.createElement(name), fields);

  const drop = document.getElementById("drop");
  if (!drop) return;
  const form = drop.closest("form");
  const input = drop.querySelector("input");
  const start = `${drop.dataset.product}/`;

  // Attempts for a picture while the shop does not answer. Afterwards, it waits until someone opens the page again.
  const MAX_ATTEMPTS = 5;
  const PAUSE_MS = 3000;

  // The browser keeps the pictures until the shop has them.
  const stored = (mode, act) =>
    new Promise((done, failed) => {
      const open = indexedDB.open("pictures", 1);
      open.onupgradeneeded = () => open.result.createObjectStore("waiting");
      open.onerror = () => failed(open.error);
      open.onsuccess = () => {
        const transaction = open.result.transaction("waiting", mode);
        const request = act(transaction.objectStore("waiting"));
        transaction.oncomplete = () => {
          open.result.close();
          done(request.result);
        };
        transaction.onabort = () => failed(transaction.error);
      };
    });
  const forget = (key) => stored("readwrite", (waiting) => waiting.delete(key)).catch(() => {});

  const queue = [];
  const list = form.appendChild(make("ul", { className: "uploads" }));
  list.setAttribute("aria-live", "polite");
  const enqueue = (key, file) => {
    const row = list.appendChild(make("li", { textContent: file.name }));
    const bar = row.appendChild(make("progress", { max: 1, value: 0 }));
    bar.setAttribute("aria-label", file.name);
    queue.push({ key, file, row, bar });
  };

  const send = (file, bar) =>
    new Promise((done) => {
      const request = new XMLHttpRequest();
      request.upload.addEventListener("progress", (event) => {
        bar.value = event.loaded / event.total;
      });
      request.addEventListener("loadend", () => done(request));
      request.open("POST", form.getAttribute("action"));
      request.setRequestHeader("Accept", "application/json");
      const body = new FormData();
      body.append("picture", file);
      request.send(body);
    });

  const reasonOf = (answer) => {
    try {
      return JSON.parse(answer.responseText).detail;
    } catch {
      return t("script-not-taken");
    }
  };

  let isSending = false;
  const sendAll = async () => {
    if (isSending || !queue.length) return;
    isSending = true;
    let isComplete = true;
    while (queue.length) {
      const { key, file, row, bar } = queue.shift();
      let answer = await send(file, bar);
      for (let attempt = 1; attempt < MAX_ATTEMPTS && (answer.status === 0 || answer.status >= 500); attempt++) {
        await new Promise((done) => setTimeout(done, PAUSE_MS));
        answer = await send(file, bar);
      }
      if (answer.status === 401) return location.assign("/sign-in");
      if (answer.status >= 200 && answer.status < 300) {
        await forget(key);
        row.remove();
        continue;
      }
      isComplete = false;
      bar.remove();
      const isLater = answer.status === 0 || answer.status >= 500;
      row.textContent = `${file.name}: ${isLater ? t("script-upload-later") : reasonOf(answer)}`;
      if (!isLater) await forget(key);
    }
    isSending = false;
    if (!isComplete) return;
    // Unsaved changes stay on the page.
    if (document.querySelector(".toast.save.live:not([hidden])")) {
      list.appendChild(make("li", { textContent: t("script-uploaded") }));
    } else {
      location.assign(`${location.pathname}?done=saved`);
    }
  };

  let count = 0;
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    event.stopPropagation();
    const files = [...input.files];
    input.value = "";
    for (const file of files) {
      count += 1;
      const key = `${start}${Date.now()}-${count}`;
      enqueue(key, file);
      // Without space in the browser, the picture waits only in this tab.
      await stored("readwrite", (waiting) => waiting.put(file, key)).catch(() => {});
    }
    sendAll();
  });

  const resume = async () => {
    const range = IDBKeyRange.bound(start, `${start}\uffff`);
    const keys = await stored("readonly", (waiting) => waiting.getAllKeys(range));
    for (const key of keys) {
      const file = await stored("readonly", (waiting) => waiting.get(key));
      if (file && !queue.some((waiting) => waiting.key === key)) enqueue(key, file);
    }
    sendAll();
  };
  resume().catch(() => {});
})();
