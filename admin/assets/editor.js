// The editor for descriptions and pages.
(() => {
  const t = (id) => globalThis.texts?.[id] ?? id;
  const make = (name, fields) => Object.assign(document.createElement(name), fields);

  // People leave out the scheme. Then `example.org` would lead to a page of the shop.
  const link = (typed) => {
    if (/^(https?:|mailto:|tel:|[/#])/i.test(typed)) return typed;
    return /^[^/]+@/.test(typed) ? `mailto:${typed}` : `https://${typed}`;
  };

  const BULLET = /^\s*(?:[-*\u2022\u2013\u25e6\u25aa]|(\d{1,3})[.)])\s+/;

  // An empty line ends a paragraph, and a line with a bullet or a number is an item of a list.
  const fromPlain = (text) => {
    const all = make("div");
    let open = null;
    for (const line of text.split(/\r\n?|\n/)) {
      const mark = BULLET.exec(line);
      if (!line.trim()) {
        open = null;
      } else if (mark) {
        const kind = mark[1] ? "OL" : "UL";
        open = all.lastElementChild?.tagName === kind ? all.lastElementChild : all.appendChild(make(kind));
        // Paragraphs can interrupt a numbered list.
        if (!open.hasChildNodes() && mark[1] > 1) open.start = mark[1];
        open.append(make("li", { textContent: line.slice(mark[0].length) }));
      } else if (open?.tagName === "P") {
        open.append(make("br"), line.trim());
      } else if (open && /^\s/.test(line)) {
        open.lastElementChild.append(` ${line.trim()}`);
      } else {
        open = all.appendChild(make("p", { textContent: line.trim() }));
      }
    }
    return all.innerHTML;
  };

  // Returns nothing if the browser pastes it well by itself.
  const pasted = (data) => {
    const { body } = new DOMParser().parseFromString(data.getData("text/html"), "text/html");
    // Google Docs wraps a text in a bold element, and undoes that with a style that the shop removes.
    const wrapper = body.querySelector("b[id^=docs-internal-guid]");
    if (wrapper) return wrapper.innerHTML;
    const text = data.getData("text/plain").trim();
    const hasStructure = body.querySelector("p, li, h1, h2, h3, h4, table, img, a");
    return !hasStructure && text.includes("\n") && fromPlain(text);
  };

  // Without this script, the field takes plain text with marks, or HTML.
  const addEditor = (field) => {
    const label = document.querySelector(`label[for="${field.id}"]`);
    const editor = make("div", { className: "rich", contentEditable: "true" });
    if (field.lang) editor.lang = field.lang;
    editor.setAttribute("role", "textbox");
    editor.setAttribute("aria-multiline", "true");
    editor.setAttribute("aria-label", label.textContent);
    label.addEventListener("click", () => editor.focus());
    const show = () => {
      // This parser runs no scripts.
      const page = new DOMParser().parseFromString(field.value, "text/html");
      editor.replaceChildren(...page.body.childNodes);
      if (!editor.hasChildNodes()) editor.appendChild(make("p")).append(make("br"));
    };
    // A text that nobody edits stays as it is.
    const keep = () => {
      // The browser puts a new list into its paragraph, which would leave two empty ones in the shop.
      const { body } = new DOMParser().parseFromString(editor.innerHTML, "text/html");
      for (const empty of body.querySelectorAll(":scope > p:empty")) empty.remove();
      field.value = editor.textContent.trim() || editor.querySelector("img") ? body.innerHTML : "";
      field.dispatchEvent(new Event("input", { bubbles: true }));
    };
    editor.addEventListener("input", keep);
    editor.addEventListener("paste", (event) => {
      const html = pasted(event.clipboardData);
      if (!html) return;
      event.preventDefault();
      document.execCommand("insertHTML", false, html);
    });

    const bar = make("div", { className: "rich-bar" });
    bar.setAttribute("role", "group");
    bar.setAttribute("aria-label", t("script-format"));
    const add = (textContent, act) => {
      const button = bar.appendChild(make("button", { type: "button", textContent }));
      // The selection stays in the text.
      button.addEventListener("mousedown", (event) => event.preventDefault());
      button.addEventListener("click", () => act(button));
    };
    const format = (command, value) => () => {
      editor.focus();
      document.execCommand(command, false, value);
      keep();
    };
    add(t("script-heading"), format("formatBlock", "h2"));
    add(t("script-text"), format("formatBlock", "p"));
    add(t("script-bold"), format("bold"));
    add(t("script-list"), format("insertUnorderedList"));
    add(t("script-numbers"), format("insertOrderedList"));
    const address = make("input", { inputMode: "url", placeholder: t("script-link-example"), hidden: true });
    address.setAttribute("aria-label", t("script-link-address"));
    let selected = null;
    add(t("script-link"), () => {
      const selection = getSelection();
      if (!selection.rangeCount || !editor.contains(selection.anchorNode)) return editor.focus();
      selected = selection.getRangeAt(0);
      address.hidden = false;
      address.focus();
    });
    address.addEventListener("keydown", (event) => {
      if (event.key !== "Enter") return;
      event.preventDefault();
      editor.focus();
      getSelection().removeAllRanges();
      getSelection().addRange(selected);
      const typed = address.value.trim();
      format(typed ? "createLink" : "unlink", link(typed))();
      address.value = "";
      address.hidden = true;
    });
    add("HTML", (button) => {
      field.hidden = !field.hidden;
      editor.hidden = !field.hidden;
      button.textContent = field.hidden ? "HTML" : t("script-done");
      if (field.hidden) show();
    });
    bar.append(address);
    show();
    field.hidden = true;
    // A paragraph cannot contain the editor.
    field.closest("p").after(bar, editor);
  };
  document.execCommand("defaultParagraphSeparator", false, "p");
  for (const field of document.querySelectorAll("textarea[data-rich]")) addEditor(field);
})();
