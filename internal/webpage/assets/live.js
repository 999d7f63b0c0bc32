"use strict";

// Keeps the page up to date: it asks for the same page again and takes over what has
// changed, part by part (elements with data-live and an id). Without this script the
// page is reloaded by the browser.
(function () {
  const every = Number(document.body.dataset.every) || 5000;
  let asking = false;
  let pressing = false; // a button that is replaced under the pointer or the space bar would not be pressed
  let composing = false; // an input method has text that is not in the field yet
  const parts = () => document.querySelectorAll("[data-live]");
  const htmlOf = (part) => part.className + ">" + part.innerHTML;
  const served = new Map([...parts()].map((part) => [part.id, htmlOf(part)])); // as the server has last sent each part
  const unsent = new WeakSet(); // fields that were edited since their form was sent

  const fieldsIn = (part) => [...part.querySelectorAll("input[name]:not([type=hidden]), textarea[name]")];
  const isBox = (field) => field.type === "checkbox" || field.type === "radio";
  const presetOf = (field) => (isBox(field) ? field.defaultChecked : field.defaultValue);

  // keyOf is the same for the same question. A form with another name or other hidden values asks another one.
  function keyOf(field) {
    const hidden = [...(field.form?.querySelectorAll("[type=hidden]") ?? [])].map((h) => h.value);
    const form = ["action", "name"].map((attribute) => field.form?.getAttribute(attribute));
    return JSON.stringify([form, hidden, field.name, isBox(field) ? field.value : ""]);
  }

  // carry gives a new field what was typed into the old one, unless the server has answered that with another value.
  function carry(from, to) {
    if (unsent.has(from) || presetOf(from) === presetOf(to)) {
      if (isBox(to)) to.checked = from.checked;
      else to.value = from.value;
    }
    if (unsent.has(from)) unsent.add(to);
    if (from.style.length) to.style.cssText = from.style.cssText; // its size, if that was dragged
  }

  // replace renews one part, and keeps what somebody has opened, typed or selected in it.
  function replace(old, now) {
    const open = new Set([...old.querySelectorAll("details[open][id]")].map((d) => d.id));
    for (const d of now.querySelectorAll("details[id]")) if (open.has(d.id)) d.open = true;
    const fields = new Map(fieldsIn(old).map((field) => [keyOf(field), field]));
    const pairs = fieldsIn(now).map((field) => [fields.get(keyOf(field)), field]).filter(([from]) => from);
    const focused = old.contains(document.activeElement) ? document.activeElement : null;
    const selection = [focused?.selectionStart, focused?.selectionEnd];
    old.className = now.className;
    old.replaceChildren(...now.childNodes);
    for (const [from, to] of pairs) carry(from, to);
    const successor = pairs.find(([from]) => from === focused)?.[1] ?? document.getElementById(focused?.id);
    successor?.focus({ preventScroll: true });
    if (typeof selection[0] === "number") successor?.setSelectionRange?.(...selection);
  }

  // take replaces the parts that the server has changed.
  function take(fresh) {
    if (pressing || composing) return;
    document.title = fresh.title;
    for (const old of parts()) {
      const now = fresh.getElementById(old.id);
      if (!now || served.get(old.id) === htmlOf(now)) continue;
      served.set(old.id, htmlOf(now));
      replace(old, now);
    }
    document.body.classList.remove("stale");
  }

  async function refresh() {
    if (asking) return;
    asking = true;
    const asked = location.href;
    try {
      const answer = await fetch(asked, { cache: "no-store" });
      if (!answer.ok) throw new Error(String(answer.status));
      const text = await answer.text();
      if (asked === location.href) take(new DOMParser().parseFromString(text, "text/html"));
    } catch {
      document.body.classList.add("stale");
    } finally {
      asking = false;
    }
    if (asked !== location.href) await refresh();
  }

  // A choice in a form with data-choose becomes part of the address, and shows at once.
  document.addEventListener("change", ({ target: { form } }) => {
    if (!form?.hasAttribute("data-choose")) return;
    history.replaceState(null, "", "?" + new URLSearchParams(new FormData(form)));
    refresh();
  });

  // Buttons work without leaving the page, except in a form with data-leave.
  document.addEventListener("submit", async (event) => {
    const form = event.target;
    if (form.hasAttribute("data-leave")) return;
    event.preventDefault();
    for (const field of fieldsIn(form)) unsent.delete(field);
    try {
      await fetch(form.action, { method: "POST", body: new URLSearchParams(new FormData(form, event.submitter)) });
    } catch {
      document.body.classList.add("stale");
    }
    for (const menu of form.querySelectorAll("details")) menu.open = false;
    await refresh();
  });

  // Enter presses a form's chief button, and not its first, except in a field that has a button of its own.
  document.addEventListener("keydown", (event) => {
    const field = event.target;
    if (event.key !== "Enter" || event.isComposing || !field.matches("input") || field.closest(".search")) return;
    const chief = field.form?.querySelector("button.chief");
    if (!chief) return;
    event.preventDefault();
    chief.click();
  });

  for (const [event, now] of [["pointerdown", true], ["pointerup", false], ["pointercancel", false]])
    document.addEventListener(event, () => { pressing = now; }, { capture: true });
  for (const [event, now] of [["keydown", true], ["keyup", false]])
    document.addEventListener(event, ({ key }) => { if (key === " ") pressing = now; }, { capture: true });
  for (const [event, now] of [["compositionstart", true], ["compositionend", false]])
    document.addEventListener(event, () => { composing = now; }, { capture: true });
  document.addEventListener("input", ({ target }) => unsent.add(target));
  window.addEventListener("blur", () => { pressing = composing = false; });

  setInterval(() => { if (!document.hidden) refresh(); }, every);
  document.addEventListener("visibilitychange", () => { if (!document.hidden) refresh(); });
})();
