// Extras for menus and blocks: a title that follows from the chosen link, and an upload beside each image.
(() => {
  const t = (id) => globalThis.texts?.[id] ?? id;
  const make = (name, fields) => Object.assign(document.createElement(name), fields);

  document.addEventListener("change", ({ target }) => {
    if (!target.matches("[data-target]") || !target.value) return;
    const title = target.closest("[data-link]").querySelector("input[lang]");
    if (title.value && title.value !== title.dataset.suggested) return;
    title.value = target.selectedOptions[0].text.split(" > ").pop();
    title.dataset.suggested = title.value;
  });

  const upload = async (file) => {
    const body = new FormData();
    body.append("picture", file);
    const answer = await fetch("/do/shop/pictures", { method: "POST", body, headers: { Accept: "application/json" } });
    const told = await answer.json();
    return answer.ok ? { src: new URL(told.next, location).searchParams.get("picture") } : told;
  };

  for (const field of document.querySelectorAll("[data-image]")) {
    const preview = make("img", { className: "pic", alt: "" });
    const show = () => {
      preview.hidden = !field.value;
      if (field.value) preview.src = field.value;
    };
    const file = make("input", { type: "file", accept: "image/jpeg,image/png,image/webp" });
    file.setAttribute("aria-label", t("script-upload-image"));
    const status = make("small", { role: "status" });
    file.addEventListener("change", async () => {
      if (!file.files.length) return;
      // A save in between would lack the image.
      const buttons = [...field.form.querySelectorAll("button")];
      for (const button of buttons) button.disabled = true;
      const { src, detail } = await upload(file.files[0]).catch(() => ({}));
      for (const button of buttons) button.disabled = false;
      status.textContent = src ? "" : detail || t("script-not-taken");
      if (src) field.value = src;
      file.value = "";
      show();
    });
    field.addEventListener("change", show);
    const row = make("span", { className: "row" });
    row.append(preview, file, status);
    field.after(row);
    show();
  }
})();
