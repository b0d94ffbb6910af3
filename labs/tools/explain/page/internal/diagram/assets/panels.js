// Fills the caption, the panel of the selected event, the panel of the nodes' state, and the legend.

const MOST_LINKS = 12;

// element makes an element. A string among the children becomes a text node, never markup.
function element(tag, className, ...children) {
  const e = document.createElement(tag);
  if (className) e.className = className;
  e.append(...children.flat(2).filter(Boolean));
  return e;
}

// link returns a button that selects a row.
function link(r, text = sentence(r)) {
  const button = element("button", "d-link", text);
  button.type = "button";
  button.title = text;
  button.onclick = () => {
    select(r);
    ui.canvas.focus({preventScroll: true}); // the button is gone
  };
  return button;
}

function links(rows) {
  const more = rows.length - MOST_LINKS;
  return [...rows.slice(0, MOST_LINKS).map(r => link(r)), ...more > 0 ? [`and ${numeral(more)} more`] : []];
}

function showSelection() {
  const r = V.selected, step = T.steps[V.step];
  ui.caption.replaceChildren(...step ? [element("b", "", `Step ${V.step + 1} of ${T.steps.length}`), step.text]
    : r >= 0 ? [shorten(sentence(r), 240)] : ["Click an event, or step through the events."]);
  ui.event.replaceChildren(...r < 0 ? [] : [element("h3", "", headline(r)), factsOf(r)]);
  ui.state.replaceChildren(...r < 0 ? [] : statesAt(r));
  ui.event.scrollTop = 0;
  const here = ui.state.querySelector(".d-here");
  if (here) ui.state.scrollTop = here.offsetTop + here.offsetHeight - ui.state.clientHeight;
}

function factsOf(r) {
  const content = contentOf(r), origin = T.origin[r], list = element("dl");
  const fact = (name, ...values) => {
    if (values.flat().some(Boolean)) list.append(element("dt", "", name), element("dd", "", ...values));
  };
  const later = row => `${seconds(T.at[row])}, after ${duration(T.at[row] - T.at[origin])}`;
  const outcome = row => link(row, [later(row), field("detail", row)].filter(Boolean).join(": "));
  const end = T.until[origin], ref = T.rowOf(T.refId[origin]);
  fact("Summary", T.kind[content] === WRITE ? gist(r) : field("text", content));
  switch (T.kind[origin]) {
  case SEND:
    fact("Sent", r === origin ? seconds(T.at[r]) : link(origin, seconds(T.at[origin])));
    if (T.held[origin]) {
      const text = `${seconds(T.at[origin] + T.held[origin])}, after it waited ${duration(T.held[origin])} for an fsync`;
      fact("Left", ref >= 0 ? link(ref, text) : text);
    }
    for (const arrival of arrivalsOf(origin)) fact(T.kind[arrival] === DROP ? "Lost" : "Received", outcome(arrival));
    if (!arrivalsOf(origin).length) fact("Received", "not on this page");
    break;
  case WRITE:
    fact("Written", r === origin ? seconds(T.at[r]) : link(origin, seconds(T.at[origin])));
    fact(T.kind[end] === LOST ? "Lost" : "Durable", end < T.rows ? outcome(end) : "no fsync on this page covers it");
    break;
  case INVOKE:
    fact("Started", r === origin ? seconds(T.at[r]) : link(origin, `${seconds(T.at[origin])}: ${gist(origin)}`));
    fact("Ended", end < T.rows ? [outcome(end), r === origin && gist(end)] : "not on this page");
    fact("Sent to", end < T.rows && laneName(T.peer[end]));
    break;
  default:
    fact("Time", seconds(T.at[r]));
    if (T.kind[r] === SYNCED) fact("Covers", links(T.lanes[T.lane[r]].writes.filter(w => T.until[w] === r)));
  }
  fact("Group", field("group", content));
  fact("Keys", T.keysIn(T.keys[content]).join(", "));
  fact("Operation", T.op[r] >= 0 && "#" + T.op[r]);
  fact(T.source === "simulator" ? "Cause" : "Likely cause", T.cause[content] >= 0 && link(T.cause[content]));
  const handled = T.kind[r] === SEND ? arrivalsOf(r) : [r];
  fact("Effects", links(handled.flatMap(effectsOf)));
  fact("Body", T.body[content] ? element("pre", "d-body", pretty(field("body", content)))
    : T.flags[content] & BODY_DROPPED_FLAG && "left out to limit the size of this page");
  fact("Source", T.site[content] && field("site", content).split("\n").map(frame => {
    const [place, name] = frame.split("  ");
    return element("div", "d-frame", place + " ", element("span", "d-quiet", name));
  }));
  return list;
}

// statesAt lists the shown nodes, the shown clients that are busy, and then the remaining nodes.
function statesAt(r) {
  const bands = bandsAt(r), faults = bands.filter(band => band.kind === "fault").map(band => band.label);
  const isNode = i => !T.lanes[i].client;
  const lanes = new Set([...V.lanes.filter(isNode), ...V.lanes, ...[...T.lanes.keys()].filter(isNode)]);
  return [
    element("h3", "", `State at ${seconds(T.at[r])} `, faults.length && element("span", "d-warn", "during " + faults.join(", "))),
    ...[...lanes].map(i => laneState(i, r, bands)).filter(Boolean),
  ];
}

function laneState(i, r, bands) {
  const lane = T.lanes[i], state = stateOf(i, r, bands), here = i === T.lane[r];
  const fact = (tone, text) => [element("span", "d-fact " + tone, text), " "];
  const words = row => T.kind[row] === LEADER ? headline(row) : T.kind[row] === WRITE ? "unsynced " + markLabel(row) : gist(row);
  const entry = row => link(row, `${seconds(T.at[row], 3)} ${words(row)}`);
  let parts;
  if (lane.client) {
    if (state.operation === undefined && !here) return null;
    parts = state.operation === undefined ? ["idle"] : [fact("", "waits for"), entry(state.operation)];
  } else {
    const both = state.cutTo.filter(name => state.cutFrom.includes(name));
    const cut = (words, names) => names.length && fact("d-fail", `${words} ${names.join(", ")}`);
    parts = [
      state.down ? fact("d-fail", `down (${state.down.label})`) : state.paused ? fact("d-warn", "paused") : fact("", "up"),
      state.leads.length && fact("d-good", leaderOf(state.leads)),
      state.skew && fact("d-warn", state.skew.label),
      state.unsynced.length && fact("d-warn", plural(state.unsynced.length, "unsynced write")),
      cut("cut off from", both),
      cut("cannot send to", state.cutTo.filter(name => !both.includes(name))),
      cut("cannot receive from", state.cutFrom.filter(name => !both.includes(name))),
      ...[...here ? state.unsynced.slice(-2) : [], ...upTo(lane.lines, r, here ? 5 : 1)].sort((a, b) => a - b).map(entry),
    ];
  }
  const name = element(lane.client ? "span" : "b", "", laneName(i));
  return element("div", here ? "d-node d-here" : "d-node", name, element("div", "", parts));
}

// showLegend explains the shapes that the shown rows and bands use.
function showLegend() {
  const kinds = new Set(), fates = new Set(), outcomes = new Set();
  let held = false;
  for (const r of V.shown) {
    const kind = T.kind[r];
    kinds.add(kind);
    if (kind === RETURN) outcomes.add(field("detail", r));
    else if (kind === DROP || kind === RECEIVE) fates.add(fateOf(r));
    else held ||= T.held[r] > 0;
  }
  const items = [];
  const item = (name, width, draw) => {
    const canvas = element("canvas");
    canvas.style.width = width + "px";
    draw(surface(canvas, width, 18));
    items.push(element("li", "", canvas, name));
  };
  for (const fate of ["", "lost", "delayed", "duplicate"].filter(fate => fates.has(fate))) {
    item(fate || "message", 36, g => arrow(g, 1, 9, 31, 9, fate, C.line, 1.3, 7));
  }
  if (held) item("send waits for an fsync", 20, g => heldLine(g, 1, 19, 9));
  for (const outcome of [...outcomes].sort()) item("operation: " + outcome, 26, g => bar(g, 1.5, 21.5, 9, 11, outcome));
  for (const [kind, [name, draw]] of MARKS) {
    if (kinds.has(kind)) item(name, 14, g => draw(g, 7, 9));
    if (kinds.has(kind) && kind === WRITE) item("not yet durable", 20, g => unsyncedLine(g, 1, 19, 9));
  }
  for (const [kind, [name, , draw]] of BANDS) {
    if (V.bands.some(band => band.kind === kind)) item(name, 24, g => draw(g, 1, 23, kind === "skew" ? 16 : 9, 14));
  }
  if (!V.trueTime) item("compressed idle time", 8, g => { for (const x of [2, 5]) box(g, x, 1, 1, 16, C.dim); });
  ui.legend.replaceChildren(...items);
}
