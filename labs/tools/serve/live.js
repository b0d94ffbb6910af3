// The pages work without this script. It updates the pages of runs in progress, submits button presses without
// reloading the page, opens the menus of a cluster's picture, and adds a Copy button to each command.
"use strict";

let editing = null; // the field whose input has not been submitted
if (document.body.matches("[data-changes]")) {
  const from = new URL(location.href);
  from.searchParams.set("live", "1");
  const updates = new EventSource(from);
  updates.onmessage = m => {
    const { part, html } = JSON.parse(m.data);
    const e = document.querySelector(`[data-live="${part}"]`);
    if (!e) return;
    const fresh = document.createElement("template");
    fresh.innerHTML = html;
    patch(e, fresh.content);
    addCopyButtons(e);
  };
  updates.addEventListener("end", () => updates.close());
}

// patch gives an element the children of fresh. It reuses elements, so that an update does not disturb a click, the focus,
// a scroll position or an open menu.
function patch(element, fresh) {
  const children = Array.from(fresh.childNodes);
  children.forEach((want, i) => {
    const have = element.childNodes[i];
    if (!have) return element.append(want);
    if (have.isEqualNode(want) || have === editing) return;
    if (!have.tagName || have.tagName !== want.tagName || have.id !== want.id) return have.replaceWith(want);
    for (const name of have.getAttributeNames()) if (!want.hasAttribute(name) && name !== "open") have.removeAttribute(name);
    for (const { name, value } of want.attributes) have.setAttribute(name, value);
    if (have.tagName === "INPUT") have.value = want.value;
    patch(have, want);
  });
  while (element.childNodes.length > children.length) element.lastChild.remove();
}

// Commands run in the order of the clicks: each request waits for the response to the previous request.
let answered = Promise.resolve();
document.addEventListener("submit", event => {
  const form = event.target;
  if (!form.matches("[data-quiet]")) return;
  event.preventDefault();
  const request = { method: "POST", headers: { Accept: "text/plain" }, body: new URLSearchParams(new FormData(form, event.submitter)) };
  editing = null;
  form.querySelector(":popover-open")?.hidePopover();
  document.getElementById(event.submitter?.dataset.shows)?.click();
  answered = answered.then(async () => {
    const answer = await fetch(form.action, request).then(r => r.text()).catch(() => "The server is not responding.");
    const said = form.querySelector("[data-said]");
    said.textContent = answer;
    said.hidden = answer === "";
  });
});

// press presses the button that a field names.
const press = field => field.form.querySelector(`button[value="${field.dataset.presses}"]`).click();

document.addEventListener("keydown", event => {
  const step = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 }[event.key];
  if (event.key === "Enter" && event.target.matches("[data-presses]")) {
    event.preventDefault();
    press(event.target);
  } else if (step && event.target.matches(".cluster a, .menu button")) {
    event.preventDefault();
    const all = Array.from(event.target.closest(".cluster, .menu").querySelectorAll("a[href], button"));
    all.at((all.indexOf(event.target) + step) % all.length).focus();
  }
});

// The time slider shows its value while it is dragged, and moves the cluster when it is released.
for (const type of ["input", "change"]) document.addEventListener(type, ({ target }) => {
  if (type === "input") editing = target;
  if (target.type !== "range") return;
  target.form.elements.time.value = target.value;
  if (type === "change") press(target);
});
// A field keeps its input while the focus moves to its button.
document.addEventListener("focusout", ({ relatedTarget }) => {
  if (relatedTarget?.value !== editing?.dataset.presses) editing = null;
});

document.addEventListener("click", ({ target }) => {
  if (target.matches("[data-example]")) target.form.elements.request.value = target.textContent;
});

// A link to a menu opens that menu at the pointer or, for the keyboard, at the link.
document.addEventListener("click", event => {
  const link = event.target.closest("a[href^='#menu-']");
  const menu = link && document.getElementById(link.getAttribute("href").slice(1));
  if (!menu) return;
  event.preventDefault();
  const r = link.getBoundingClientRect();
  const [x, y] = event.detail ? [event.clientX, event.clientY] : [r.x + r.width / 2, r.y + r.height / 2];
  menu.showPopover();
  document.body.style.setProperty("--x", Math.max(8, Math.min(x + 12, innerWidth - menu.offsetWidth - 8)) + "px");
  document.body.style.setProperty("--y", Math.max(8, Math.min(y + 12, innerHeight - menu.offsetHeight - 8)) + "px");
  menu.querySelector("button")?.focus();
});

function addCopyButtons(within) {
  for (const code of within.querySelectorAll(".repeat code")) {
    if (!navigator.clipboard || code.nextElementSibling) continue;
    const button = document.createElement("button");
    button.type = "button";
    button.className = "copy small";
    button.textContent = "Copy";
    button.onclick = async () => {
      await navigator.clipboard.writeText(code.textContent);
      button.textContent = "Copied";
      setTimeout(() => { button.textContent = "Copy"; }, 1500);
    };
    code.after(button);
  }
}
addCopyButtons(document);
