// The pages work without this script. It updates the pages of runs in progress, submits button presses without
// reloading the page, and adds a Copy button to each command.
"use strict";

const parts = new Map(Array.from(document.querySelectorAll("[data-live]"), e => [e.dataset.live, e]));
if (document.body.matches("[data-changes]")) {
  const from = new URL(location.href);
  from.searchParams.set("live", "1");
  const updates = new EventSource(from);
  updates.onmessage = m => {
    const { part, html } = JSON.parse(m.data);
    const e = parts.get(part);
    if (e && e.innerHTML !== html) {
      const at = e.contains(document.activeElement) ? document.activeElement.value : "";
      e.innerHTML = html;
      if (at) Array.from(e.querySelectorAll("button")).find(b => b.value === at)?.focus();
      addCopyButtons(e);
    }
  };
  updates.addEventListener("end", () => updates.close());
}

// Commands run in the order of the clicks: each request waits for the response to the previous request.
let answered = Promise.resolve();
document.addEventListener("submit", event => {
  const form = event.target;
  if (!form.matches("[data-quiet]")) return;
  event.preventDefault();
  const request = { method: "POST", headers: { Accept: "text/plain" }, body: new URLSearchParams(new FormData(form, event.submitter)) };
  answered = answered.then(async () => {
    const answer = await fetch(form.action, request).then(r => r.text()).catch(() => "The server is not responding.");
    const said = form.querySelector("[data-said]");
    said.textContent = answer;
    said.hidden = answer === "";
  });
});

// Enter in a text field presses the button that the field names, or none.
document.addEventListener("keydown", event => {
  const name = event.target.dataset?.presses;
  if (event.key !== "Enter" || name === undefined) return;
  event.preventDefault();
  Array.from(event.target.form.querySelectorAll("button")).find(b => b.value === name)?.click();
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
