// Lays out the canvas, and draws the parts behind and around the events: lanes, bands and the time axis.

const AXIS_HEIGHT = 20, FAULT_HEIGHT = 16, MOST_FAULT_ROWS = 3;

// L is the layout in CSS pixels. The events are to the right of left and below top. y and heights are by lane.
const L = {width: 0, height: 0, left: 0, top: 0, y: [], heights: []};

function layOut() {
  L.width = ui.canvas.clientWidth;
  const g = ui.canvas.getContext("2d"), narrow = L.width < 600;
  const widest = V.lanes.reduce((most, i) => Math.max(most, textWidth(g, laneName(i), C.bold)), 0);
  L.left = Math.round(clamp(widest + 18, 44, narrow ? 76 : 140));

  const ends = []; // overlapping faults get rows of their own
  for (const band of V.bands.filter(band => band.kind === "fault")) {
    const free = ends.findIndex(end => end <= band.fromRow);
    band.level = free >= 0 ? free : Math.min(ends.length, MOST_FAULT_ROWS - 1);
    ends[band.level] = band.toRow;
  }
  L.top = AXIS_HEIGHT + ends.length * FAULT_HEIGHT;

  const clients = V.lanes.filter(i => T.lanes[i].client).length, nodes = V.lanes.length - clients;
  const unit = (V.sliceOnly ? 460 : 420) / (nodes + clients * 0.8 || 1);
  const nodeHeight = Math.min(clamp(unit, 32, 88), 2000 / nodes), clientHeight = Math.min(clamp(unit * 0.8, 14, 56), 900 / clients);
  let y = L.top;
  L.y = [];
  for (const i of V.lanes) {
    L.heights[i] = T.lanes[i].client ? clientHeight : nodeHeight;
    L.y[i] = Math.floor(y + L.heights[i] / 2) + 0.5;
    y += L.heights[i];
  }
  L.height = Math.max(Math.ceil(y) + 6, 120);
  ui.canvas.style.height = L.height + "px"; // now, so that the buttons below do not move with the next frame
  ui.foot.classList.toggle("d-tall", L.height > innerHeight - 200); // the buttons and the caption stay in sight
}

const xOf = position => L.left + (position - V.from) / (V.to - V.from) * (L.width - L.left);
const positionUnder = x => V.from + (x - L.left) / (L.width - L.left) * (V.to - V.from);
const clipX = x => clamp(x, L.left - 8, L.width + 8);
const laneUnder = y => V.lanes.find(i => Math.abs(L.y[i] - y) <= L.heights[i] / 2 + 0.5);

function paintLanes({g}) {
  for (const i of V.lanes) {
    if (T.lanes[i].client) box(g, 0, Math.floor(L.y[i] - L.heights[i] / 2), L.width, Math.ceil(L.heights[i]), C.faint);
  }
  for (const i of V.lanes) {
    if (T.lanes[i].client) line(g, L.left, L.y[i], L.width, L.y[i], C.rule, 1, DASHED);
    else tint(g, L.left, L.width, L.y[i] - 0.5, 1, C.dim, 0.7);
  }
}

// paintNames draws a node's name in a box, and a client's name after the word "client".
function paintNames(frame) {
  const g = frame.g;
  for (const i of V.lanes.filter(i => L.heights[i] >= 11)) {
    const chosen = V.filter.lanes.has(i), client = T.lanes[i].client, font = client && !chosen ? C.font : C.bold;
    const name = fitText(g, laneName(i), font, L.left - 16);
    if (!client) {
      g.beginPath();
      g.roundRect(4.5, L.y[i] - 9, L.left - 8, 18, 3);
      finish(g, chosen ? C.accent : C.page, chosen ? C.accent : C.ink);
    }
    const colour = client ? chosen ? C.accent : C.dim : chosen ? C.page : C.ink;
    write(g, name, (L.left - textWidth(g, name, font)) / 2, L.y[i] + 0.5, colour, font);
    frame.texts.push(name);
  }
}

function paintBands(frame) {
  const g = frame.g;
  for (const band of V.bands) {
    const x1 = clipX(xOf(positionOf(band.fromRow))), x2 = clipX(xOf(positionOf(band.toRow)));
    if (x2 < L.left || x1 > L.width) continue;
    const [, colour, paint] = BANDS.get(band.kind);
    const lanes = (band.lanes.length ? band.lanes : V.lanes).filter(i => L.y[i]);
    for (const i of lanes) paint(g, x1, x2, L.y[i], L.heights[i]);
    if (band.kind === "fault") {
      paintFault(frame, band, x1, x2);
    } else if (lanes.length && x2 - x1 > 12 && !namedByStep(band)) {
      const y = L.y[lanes[0]], left = Math.max(x1, L.left) + 6, dy = band.kind === "skew" ? -16 : 14;
      const text = band.kind === "down" && band.label !== "down" ? "down: " + band.label : band.label;
      const spots = width => [dy, -dy].flatMap(dy => [0, 0.2, 0.4, 0.6, 0.8, 1]
        .map(share => [left + share * Math.max(0, x2 - left - width - 10), y + dy]));
      const room = x2 - left + 40, short = band.kind === "down" ? "down" : fitText(g, text, C.font, room);
      const texts = [textWidth(g, text, C.font) <= room ? text : "", short];
      frame.labels.push({rank: RANK.band, texts, colour: C[colour], spots, row: band.fromRow});
    }
  }
}

// namedByStep reports whether a leadership starts with a step in the window, whose label already names it.
const namedByStep = band => band.kind === "leader" && T.kind[band.fromRow] === LEADER && T.stepOf.has(band.fromRow) &&
  V.index[band.fromRow] >= 0 && onCanvas(xOfRow(band.fromRow));

function paintFault(frame, band, x1, x2) {
  const g = frame.g, top = AXIS_HEIGHT + band.level * FAULT_HEIGHT, y = top + FAULT_HEIGHT / 2, left = Math.max(x1, L.left) + 4;
  tint(g, x1, x2, top + 1, FAULT_HEIGHT - 2, C.unknown, 0.25);
  for (const x of [x1, x2]) line(g, Math.round(x) + 0.5, top + 1, Math.round(x) + 0.5, L.height, C.unknown, 1, DOTTED);
  const lanes = band.lanes.map(i => T.lanes[i]), onlyNodes = lanes.length > 1 && !lanes.some(lane => lane.client);
  const nodes = onlyNodes ? "nodes " + lanes.map(lane => lane.name).join(", ") : band.lanes.map(laneName).join(", ");
  const next = V.bands.find(other => other.level === band.level && other.fromRow > band.fromRow);
  const room = Math.min(L.width, next ? xOfRow(next.fromRow) : Infinity) - left - 2, long = join(band.label, nodes && "on " + nodes);
  const text = textWidth(g, long, C.bold) <= Math.min(room, x2 - left) ? long : fitText(g, band.label, C.bold, room);
  write(g, text, left, y + 0.5, C.ink, C.bold);
  frame.texts.push(text);
  frame.hits.push({row: band.fromRow, x1, x2, y1: y, y2: y, bias: 1});
}

// roundStep returns the least of 1, 2 and 5 times a power of ten that is at least x.
function roundStep(x) {
  const power = 10 ** Math.floor(Math.log10(x));
  return power * [1, 2, 5, 10].find(m => m * power >= x);
}

const digitsFor = step => clamp(9 - Math.floor(Math.log10(step)), 0, 9);

function paintAxis(frame) {
  const g = frame.g, room = 96;
  const tick = (x, text) => {
    if (x + 4 + textWidth(g, text, C.font) > L.width) return;
    line(g, Math.round(x) + 0.5, 4, Math.round(x) + 0.5, AXIS_HEIGHT, C.rule);
    write(g, text, x + 4, 11, C.dim);
  };
  line(g, L.left, AXIS_HEIGHT - 0.5, L.width, AXIS_HEIGHT - 0.5, C.rule);
  if (V.trueTime) {
    const step = roundStep((V.to - V.from) * room / (L.width - L.left));
    for (let t = Math.max(0, Math.ceil(V.from / step) * step); t <= V.to; t += step) tick(xOf(t), seconds(t, digitsFor(step)));
    return;
  }
  const span = timeAt(V.to) - timeAt(V.from), gaps = paintGaps(frame, span), digits = span > 2e7 ? 3 : 6;
  for (let i = firstFrom(V.from), last; i < V.shown.length && V.position[i] <= V.to;) {
    const x = xOf(V.position[i]), text = seconds(shownAt(i), digits), end = x + textWidth(g, text, C.font) + 8;
    const gap = gaps.find(([from, to]) => x < to && from < end);
    if (!gap && text !== last) tick(x, last = text);
    i = Math.max(i + 1, firstFrom(positionUnder(gap ? gap[1] : x + room)));
  }
}

// paintGaps marks the longest idle times that the axis compresses, and returns the ranges of x that their labels take.
function paintGaps(frame, span) {
  const g = frame.g, taken = [], gaps = [], count = rowsInWindow();
  if (count > L.width) return taken;
  for (let i = Math.max(1, firstFrom(V.from)); i < V.shown.length && V.position[i] <= V.to; i++) {
    if (gapBefore(i) >= 1e6 && gapBefore(i) > span * Math.min(0.3, 4 / count)) gaps.push(i);
  }
  for (const i of gaps.sort((a, b) => gapBefore(b) - gapBefore(a))) {
    const x = xOf(between(i, 0.5)), text = "+" + duration(gapBefore(i)), half = textWidth(g, text, C.bold) / 2 + 4;
    if (x - half < L.left || taken.some(([from, to]) => x - half < to && from < x + half)) continue;
    taken.push([x - half, x + half]);
    write(g, text, x - half + 4, 11, C.ink, C.bold);
    frame.texts.push(text);
    for (const dx of [-1.5, 1.5]) tint(g, Math.round(x + dx), 0, AXIS_HEIGHT, L.height, C.rule, 0.7);
  }
  return taken;
}
