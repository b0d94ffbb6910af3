// Draws one frame of the diagram. The level of detail depends on the number of events per pixel of width: words, then
// shapes without words, then only the density of events on each lane.

const WORDS_PER_PIXEL = 0.3, HEADS_PER_PIXEL = 0.8, SHAPES_PER_PIXEL = 2.5;

let lastFrame; // its hits tell which row is under the pointer

function paint() {
  const g = surface(ui.canvas, L.width, L.height), perPixel = rowsInWindow() / (L.width - L.left);
  const frame = lastFrame = {
    g, hits: [], labels: [], taken: [], texts: [], unsyncedTo: [],
    words: perPixel <= WORDS_PER_PIXEL, heads: perPixel <= HEADS_PER_PIXEL, dense: perPixel > SHAPES_PER_PIXEL,
    chosen: new Set((T.steps[V.step]?.rows ?? [V.selected]).map(r => T.origin[r])),
  };
  paintLanes(frame);
  paintNames(frame);
  g.save();
  g.beginPath();
  g.rect(L.left, 0, L.width, L.height);
  g.clip();
  paintAxis(frame);
  paintBands(frame);
  if (V.index[V.selected] >= 0) tint(g, xOfRow(V.selected) - 1, xOfRow(V.selected) + 1, AXIS_HEIGHT, L.height, C.accent, 0.35);
  if (frame.dense) paintDensity(frame);
  const rows = rowsToPaint(frame), opacities = rows.map(r => opacityOf(frame, r));
  for (const layer of [paintSpan, paintMessage, paintMark]) {
    rows.forEach((r, i) => {
      g.globalAlpha = opacities[i];
      layer(frame, r);
    });
  }
  g.globalAlpha = 1;
  labelSteps(frame);
  paintLabels(frame);
  if (V.index[V.selected] >= 0 && L.y[T.lane[V.selected]]) circle(g, ...pointOf(V.selected), 9, null, C.accent);
  const absence = filtering() ? "No event passes the filters." : "The trace has no events.";
  if (!V.shown.length) write(g, absence, L.left + 12, L.height / 2, C.dim);
  g.restore();
}

// opacityOf fades the events outside the slice, and the messages that only pass through the window.
function opacityOf(frame, r) {
  if (T.inSlice[r] || frame.chosen.has(T.origin[r])) return 1;
  if (T.kind[r] === SEND && positionOf(r) < V.from && lastPosition(r) > V.to) return 0.2;
  return T.sliceRows.length && !V.sliceOnly ? 0.55 : 1;
}

const xOfRow = r => xOf(positionOf(r));
const onCanvas = x => x >= L.left - 6 && x <= L.width + 6;

const barHeight = lane => Math.min(16, L.heights[lane] - 3);

// pointOf returns where a row is drawn. A lost message ends before the lane of its receiver, and a client's message ends
// at the edge of the operation's bar. A lost write is beside the mark of the crash.
function pointOf(r) {
  const lane = T.lane[r], y = L.y[lane] ?? L.top + 8, towardsPeer = Math.sign(L.y[T.peer[r]] - y) || 0;
  const atBar = T.lanes[lane]?.client && (T.kind[r] === SEND || T.kind[r] === RECEIVE);
  const offset = T.kind[r] === DROP ? Math.min(L.heights[lane] * 0.4, 16) : atBar ? barHeight(lane) / 2 : 0;
  return [xOfRow(r) + (T.kind[r] === LOST ? 12 : 0), y + towardsPeer * offset];
}

// rowsToPaint returns the rows in the window, and the earlier rows whose arrow or bar reaches into it.
function rowsToPaint(frame) {
  const most = (L.width - L.left) * SHAPES_PER_PIXEL, first = firstFrom(V.from), rows = [];
  const visible = r => V.index[r] >= 0 && positionOf(r) <= V.to && lastPosition(r) >= V.from;
  if (frame.dense) {
    const slice = T.sliceRows.filter(visible);
    return [...slice.length <= most ? slice : [], ...[...frame.chosen].filter(visible)];
  }
  const unsyncedTo = []; // by lane; one line stands for all earlier writes that it covers
  for (let i = first - 1; i >= 0 && V.reach[i] >= V.from && rows.length < most; i--) {
    const r = V.shown[i], last = lastPosition(r);
    if (last < V.from || T.kind[r] === WRITE && last <= unsyncedTo[T.lane[r]]) continue;
    if (T.kind[r] === WRITE) unsyncedTo[T.lane[r]] = last < V.to ? last : Infinity;
    rows.push(r);
  }
  rows.reverse();
  for (let i = first; i < V.shown.length && V.position[i] <= V.to; i++) rows.push(V.shown[i]);
  return rows;
}

function lastPosition(r) {
  if (T.kind[r] === WRITE || T.kind[r] === INVOKE) return positionOf(T.until[r]);
  let last = r;
  if (T.kind[r] === SEND) for (let e = T.firstEffect[r]; e >= 0; e = T.nextEffect[e]) if (isArrival(e)) last = e;
  return positionOf(last);
}

// paintDensity draws a histogram of the events on each lane. Losses are a second histogram that points down.
function paintDensity({g}) {
  const binWidth = 3, bins = Math.ceil((L.width - L.left) / binWidth) + 1, scale = (L.width - L.left) / binWidth / (V.to - V.from);
  const events = new Uint32Array(bins * T.lanes.length), losses = new Uint32Array(events.length);
  const {shown, position, from} = V, {lane, kind} = T;
  let most = 1;
  for (let i = firstFrom(from), end = i + rowsInWindow(); i < end; i++) {
    const r = shown[i];
    if (lane[r] < 0) continue;
    const bin = lane[r] * bins + ((position[i] - from) * scale | 0);
    const count = kind[r] === DROP || kind[r] === LOST ? ++losses[bin] : ++events[bin];
    if (count > most) most = count;
  }
  for (const [counts, colour, up] of [[events, C.line, true], [losses, C.fail, false]]) {
    g.fillStyle = colour;
    for (const i of V.lanes) {
      const y = Math.floor(L.y[i]), room = Math.min(L.heights[i] / 2, 22) - 2;
      for (let bin = 0; bin < bins; bin++) {
        const count = counts[i * bins + bin], height = 1 + Math.round(Math.sqrt(count / most) * room);
        if (count) g.fillRect(L.left + bin * binWidth, up ? y - height : y + 1, binWidth - 1, height);
      }
    }
  }
}

// around lists places for a label near a point, first on one side of the lane: -1 is above and 1 is below.
const around = (x, y, side) => width => [14, -14].flatMap(dy => [[x - 5, y + side * dy], [x - width + 5, y + side * dy]]);

function addLabel(frame, r, rank, colour, texts, spots) {
  frame.labels.push({row: r, rank: r === V.selected ? RANK.selected : rank + (T.inSlice[r] ? 0 : 10), colour, texts, spots});
}

// paintSpan draws the bar of an operation, or the time for which a write is not durable.
function paintSpan(frame, r) {
  if (T.kind[r] !== WRITE && T.kind[r] !== INVOKE) return;
  const g = frame.g, y = L.y[T.lane[r]], end = T.until[r], x1 = clipX(xOfRow(r)), x2 = clipX(xOfRow(end));
  if (T.kind[r] === WRITE) {
    const from = Math.max(x1, frame.unsyncedTo[T.lane[r]] ?? x1);
    if (!frame.heads || x2 <= from) return;
    unsyncedLine(g, from, frame.unsyncedTo[T.lane[r]] = x2, y + 6.5);
    return;
  }
  const height = barHeight(T.lane[r]), outcome = end < T.rows ? field("detail", end) : "";
  bar(g, x1, x2, y, height, outcome);
  frame.hits.push({row: r, x1, x2, y1: y, y2: y, bias: 3});
  const left = Math.max(x1, L.left) + 4, room = Math.min(x2, L.width) - left - 4;
  if (room < 24 || height < 11) return;
  const result = end < T.rows ? "→ " + join(outcome === "ok" && T.text[end] ? "" : outcome, field("text", end)) : "";
  const asked = fitText(g, gist(r), C.font, Math.max(room * 0.6, room - textWidth(g, result, C.font) - 5)) || field("type", r);
  const text = fitText(g, join(asked, result), C.font, room);
  const colour = g.globalAlpha < 1 ? C.dim : C.ink;
  g.globalAlpha = 1;
  write(g, text, left, y + 0.5, colour);
  frame.texts.push(text);
  frame.taken.push({x: left, y, width: room});
}

function fateOf(arrival) {
  if (T.kind[arrival] === DROP) return "lost";
  return !T.detail[arrival] ? "" : field("detail", arrival) === "duplicate" ? "duplicate" : "delayed";
}

function paintMessage(frame, r) {
  if (T.kind[r] !== SEND) return;
  const g = frame.g, [sent, y1] = pointOf(r), target = L.y[T.peer[r]] ?? y1, arrivals = arrivalsOf(r);
  const chosen = frame.chosen.has(r), width = chosen ? 2.5 : T.inSlice[r] && frame.words ? 1.3 : 1;
  const colour = chosen ? C.accent : T.routine[r] ? C.dim : C.line, head = chosen ? 10 : frame.heads ? 7 : 0;
  let x1 = sent;
  if (T.held[r]) {
    const fsync = T.rowOf(T.refId[r]), left = fsync >= 0 ? xOfRow(fsync) : xOf(positionAt(T.at[r] + T.held[r]));
    x1 = clamp(left, sent, arrivals.length ? xOfRow(arrivals[0]) : L.width);
    heldLine(g, clipX(sent), clipX(x1), y1);
  }
  if (head) circle(g, sent, y1, 2, colour);
  frame.hits.push({row: r, x1: sent, x2: sent, y1, y2: y1, bias: 0});
  if (!arrivals.length) arrow(g, x1, y1, x1 + 8, y1 + (Math.sign(target - y1) || -1) * 14, "pending", colour, width, 0);
  for (const arrival of arrivals) {
    const [x2, y2] = pointOf(arrival), fate = fateOf(arrival);
    const start = target === y1 ? [(x1 + x2) / 2, y1 - 12] : [x1, y1]; // a message to its own sender makes a detour
    if (target === y1) line(g, ...clipLine(x1, y1, ...start), colour, width);
    const ends = clipLine(...start, x2, y2);
    arrow(g, ...ends, fate, colour, width, head);
    frame.hits.push({row: fate ? arrival : r, x1: ends[0], y1: ends[1], x2: ends[2], y2: ends[3], bias: 2});
    frame.hits.push({row: arrival, x1: x2, x2, y1: y2, y2, bias: 0});
    if (fate && frame.words && onCanvas(x2)) {
      const why = field("detail", arrival), text = why && why !== fate ? `${fate}: ${why}` : fate;
      const spots = width => [[x2 + 6, y2], [x2 - width - 6, y2], ...around(x2, y2, y2 > y1 ? -1 : 1)(width)];
      addLabel(frame, arrival, RANK.trouble, fate === "lost" ? C.fail : C.unknown, [shorten(text, 48), fate], spots);
    }
  }
  if (frame.words && onCanvas(sent) && !T.stepOf.has(r) && !repeatsSend(r)) {
    addLabel(frame, r, RANK.message, colour, wordings(gist(r), subject(r)), around(sent, y1, target > y1 ? -1 : 1));
  }
}

// repeatsSend reports whether a send is a further copy of a broadcast, which needs only one label.
function repeatsSend(r) {
  const last = V.shown[V.index[r] - 1];
  return T.kind[last] === SEND && T.lane[last] === T.lane[r] && T.type[last] === T.type[r] && T.text[last] === T.text[r];
}

// wordings offers the long form of a label only if the window has few events.
const wordings = (long, short) => [rowsInWindow() * 16 < L.width ? shorten(long, 44) : "", shorten(short, 24)];

// clipLine cuts a line that goes to the right just outside the canvas. A long dashed line is slow to draw.
function clipLine(x1, y1, x2, y2) {
  const left = clamp(x1, L.left - 30, L.width + 30), right = clamp(x2, L.left - 30, L.width + 30);
  const yAt = x => y1 + (y2 - y1) * (x - x1) / (x2 - x1);
  return x1 === x2 ? [left, y1, right, y2] : [left, yAt(left), right, yAt(right)];
}

function paintMark(frame, r) {
  const kind = T.kind[r], [x, y] = pointOf(r);
  if (T.lane[r] < 0 || !onCanvas(x) || kind === SEND || kind === INVOKE || isArrival(r) && T.origin[r] !== r) return;
  frame.hits.push({row: r, x1: x, x2: x, y1: y, y2: y, bias: 0});
  if (kind === RETURN) return;
  const notable = kind === LOST || kind === CRASH || kind === BOOT || kind === LEADER || T.inSlice[r];
  if (frame.words) frame.taken.push({x: x - 4, y, width: 8});
  if (frame.heads || notable) (MARKS.get(kind)?.[1] ?? dot)(frame.g, x, y);
  else box(frame.g, x - 0.5, y - 3, 1, 6, C.dim);
  const text = frame.words && !T.stepOf.has(r) && markLabel(r);
  const [rank, colour] = kind === LOST || kind === CRASH ? [RANK.trouble, C.fail] : [RANK.mark, C.dim];
  if (text) addLabel(frame, r, rank, colour, wordings(text, text), around(x, y, -1));
}

function labelSteps(frame) {
  T.steps.forEach((step, i) => {
    const r = step.row;
    if (V.index[r] < 0 || !onCanvas(xOfRow(r))) return;
    const [x, y] = pointOf(r), side = T.kind[r] === SEND && L.y[T.peer[r]] < y ? 1 : -1;
    const text = step.label || (T.kind[r] === SEND ? gist(r) : markLabel(r));
    const rank = i === V.step ? RANK.selected : step.key ? RANK.keyStep : RANK.step;
    if (!frame.words && rank === RANK.step) return;
    const worded = rank === RANK.selected || (step.key ? frame.words : rowsInWindow() * 18 < L.width);
    const offsets = T.lane[r] < 0 ? [0, 14] : [16, -16, 30, -30].map(dy => dy * side);
    frame.labels.push({
      row: r, step: i, rank, point: [x, y], text: worded ? shorten(text, 48) : "",
      colour: T.kind[r] === LOST || T.kind[r] === DROP ? C.fail : step.key || i === V.step ? C.ink : C.dim,
      spots: width => offsets.map(dy => [clamp(x - width / 2, L.left, L.width - width), y + dy]),
    });
  });
}

// hitAt returns the shape nearest to a point, if one is within the tolerance. In a dense frame it is the lane's nearest row.
function hitAt(x, y, tolerance) {
  let best, least = tolerance;
  for (const hit of lastFrame.hits) {
    const dx = hit.x2 - hit.x1, dy = hit.y2 - hit.y1;
    const share = clamp(((x - hit.x1) * dx + (y - hit.y1) * dy) / (dx * dx + dy * dy || 1), 0, 1);
    const distance = Math.hypot(hit.x1 + share * dx - x, hit.y1 + share * dy - y) + hit.bias;
    if (distance <= least) [best, least] = [hit, distance];
  }
  if (best || !lastFrame.dense) return best;
  const lane = laneUnder(y), centre = firstFrom(positionUnder(x)), most = firstFrom(positionUnder(x + tolerance)) - centre;
  for (let d = 0; d <= most; d++) {
    for (const row of [V.shown[centre + d], V.shown[centre - d]]) if (lane !== undefined && T.lane[row] === lane) return {row};
  }
}
