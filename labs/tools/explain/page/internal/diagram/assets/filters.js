// Runs the switches, the search box and the menus that filter by node, key and type.

const MOST_CHOICES = 100; // in one section of a menu; its search box finds the others

const kindChoice = kind => MARKS.get(kind)?.[0] ?? {[INVOKE]: "operation", [DROP]: "lost message", [FAULT]: "fault"}[kind];

// tally counts the rows that the switches allow, by the value that valueOf gives them. A negative value is not counted.
function tally(valueOf) {
  const counts = new Map();
  for (let r = 0; r < T.rows; r++) {
    const value = inScope(r) ? valueOf(r) : -1;
    if (value >= 0) counts.set(value, (counts.get(value) ?? 0) + 1);
  }
  return counts;
}

function tallyKeys(column) {
  const counts = new Map();
  for (const [s, n] of tally(r => column[r] || -1)) for (const key of T.keysIn(s)) counts.set(key, (counts.get(key) ?? 0) + n);
  return byCount(counts);
}

const byCount = counts => [...counts].sort((a, b) => b[1] - a[1]);

// MENUS returns, by menu, its sections. A section has a title, a set of the filter, values with counts, and their names.
const MENUS = {
  lanes() {
    const counts = tally(r => T.lane[r]);
    const lanes = client => [...counts].filter(([i]) => !!T.lanes[i].client === client).sort((a, b) => a[0] - b[0]);
    return [["Nodes", V.filter.lanes, lanes(false), laneName], ["Clients", V.filter.lanes, lanes(true), laneName]];
  },
  keys: () => [["Groups", V.filter.keys, tallyKeys(T.group), String], ["Keys", V.filter.keys, tallyKeys(T.keys), String]],
  types: () => [
    ["Messages", V.filter.types, byCount(tally(r => T.kind[r] === SEND ? T.type[r] : -1)), s => T.string(s) || "(no type)"],
    ["Other events", V.filter.kinds, byCount(tally(r => T.kind[r])).filter(([kind]) => kindChoice(kind)), kindChoice],
  ],
};

function toggle(set, value) {
  refilter(() => set.delete(value) || set.add(value));
}

function fillMenu(name) {
  const sections = MENUS[name](), list = element("div"), find = element("input");
  const choice = (set, value, count, text) => {
    const input = Object.assign(element("input"), {type: "checkbox", checked: set.has(value), onchange: () => toggle(set, value)});
    return element("label", "", input, element("span", "", text), element("small", "", numeral(count)));
  };
  const fill = () => {
    list.replaceChildren(...sections.flatMap(([title, set, counts, nameOf]) => {
      const found = counts.filter(([value]) => nameOf(value).toLowerCase().includes(find.value.toLowerCase()));
      const listed = found.filter(([value], i) => i < MOST_CHOICES || set.has(value));
      const heading = listed.length < found.length ? `${title} (${listed.length} of ${numeral(found.length)})` : title;
      return found.length ? [element("p", "", heading), ...listed.map(([value, n]) => choice(set, value, n, nameOf(value)))] : [];
    }));
    if (!list.children.length) list.append(element("p", "", "None in these events."));
  };
  Object.assign(find, {type: "search", placeholder: "Find", ariaLabel: "Find in this list", oninput: fill});
  find.hidden = sections.every(([, , counts]) => counts.length <= 15);
  fill();
  ui[name].lastElementChild.replaceChildren(find, list);
}

function showControls() {
  const {lanes, keys, types, kinds} = V.filter;
  ui.slice.ariaPressed = V.sliceOnly;
  ui.all.ariaPressed = !V.sliceOnly;
  ui.heartbeats.checked = V.heartbeats;
  ui.heartbeats.disabled = V.sliceOnly;
  ui.true.checked = V.trueTime;
  ui.clear.hidden = !filtering();
  const menus = [["lanes", "Nodes", lanes.size], ["keys", "Keys", keys.size], ["types", "Types", types.size + kinds.size]];
  for (const [name, title, n] of menus) {
    ui[name].classList.toggle("d-active", n > 0);
    ui[name].firstElementChild.textContent = n ? `${title}: ${n}` : title;
  }
}

function listenToFilters() {
  ui.slice.onclick = () => {
    refilter(() => V.sliceOnly = true);
    fit();
  };
  ui.all.onclick = () => {
    refilter(() => V.sliceOnly = false);
    if (V.index[V.selected] >= 0) reveal(V.selected, WORDS_PER_PIXEL);
  };
  ui.heartbeats.onchange = () => refilter(() => V.heartbeats = ui.heartbeats.checked);
  ui.true.onchange = () => update(() => V.trueTime = ui.true.checked);
  let typing;
  ui.search.oninput = () => {
    clearTimeout(typing);
    typing = setTimeout(() => {
      refilter(() => V.filter.text = ui.search.value.trim());
      if (V.filter.text) fit();
    }, 150);
  };
  ui.clear.onclick = () => {
    ui.search.value = "";
    refilter(() => V.filter = {lanes: new Set(), keys: new Set(), types: new Set(), kinds: new Set(), text: ""});
    ui.canvas.focus({preventScroll: true}); // the button is hidden now
  };
  for (const name of Object.keys(MENUS)) {
    const menu = ui[name], summary = menu.firstElementChild;
    summary.onclick = () => { if (!menu.open) fillMenu(name); };
    menu.onkeydown = event => {
      if (event.key !== "Escape") return;
      menu.open = false;
      summary.focus();
    };
    for (const type of ["pointerdown", "focusin"]) {
      document.addEventListener(type, event => menu.open &&= menu.contains(event.target));
    }
  }
}
