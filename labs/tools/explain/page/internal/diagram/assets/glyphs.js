// Draws the shapes that the diagram and its legend share. No two kinds differ by colour alone.

const C = {}; // the colours and fonts of the page

function readTheme() {
  const style = getComputedStyle(root);
  for (const name of ["page", "ink", "dim", "rule", "faint", "accent", "pass", "fail", "unknown", "area", "line", "shade", "sans"]) {
    C[name] = style.getPropertyValue("--" + name).trim();
  }
  C.font = `11px ${C.sans}`;
  C.bold = `600 11px ${C.sans}`;
}

// surface sizes a canvas for the screen's pixels, clears it, and returns its context.
function surface(canvas, width, height) {
  const ratio = Math.min(devicePixelRatio, 2), g = canvas.getContext("2d");
  if (canvas.width !== Math.round(width * ratio) || canvas.height !== Math.round(height * ratio)) {
    canvas.width = Math.round(width * ratio);
    canvas.height = Math.round(height * ratio);
  }
  canvas.style.height = height + "px";
  g.setTransform(ratio, 0, 0, ratio, 0, 0);
  box(g, 0, 0, width, height, C.page);
  g.font = C.font;
  g.textBaseline = "middle";
  return g;
}

const SOLID = [], DASHED = [5, 3], DOTTED = [2, 2], DASH_DOT = [9, 3, 2, 3];

function box(g, x, y, width, height, colour) {
  g.fillStyle = colour;
  g.fillRect(x, y, width, height);
}

function line(g, x1, y1, x2, y2, colour, width = 1, dash = SOLID) {
  g.strokeStyle = colour;
  g.lineWidth = width;
  if (dash !== SOLID) g.setLineDash(dash);
  g.beginPath();
  g.moveTo(x1, y1);
  g.lineTo(x2, y2);
  g.stroke();
  if (dash !== SOLID) g.setLineDash(SOLID);
}

function write(g, text, x, y, colour, font = C.font) {
  g.font = font;
  g.fillStyle = colour;
  g.fillText(text, x, y);
}

function finish(g, fill, stroke) {
  if (fill) {
    g.fillStyle = fill;
    g.fill();
  }
  if (stroke) {
    g.strokeStyle = stroke;
    g.lineWidth = 1.25;
    g.stroke();
  }
}

// polygon takes the offsets of the corners from x and y, in pairs.
function polygon(g, x, y, corners, fill, stroke) {
  g.beginPath();
  for (let i = 0; i < corners.length; i += 2) g.lineTo(x + corners[i], y + corners[i + 1]);
  g.closePath();
  finish(g, fill, stroke);
}

function circle(g, x, y, radius, fill, stroke) {
  g.beginPath();
  g.arc(x, y, radius, 0, 2 * Math.PI);
  finish(g, fill, stroke);
}

function cross(g, x, y, size, colour) {
  line(g, x - size, y - size, x + size, y + size, colour, 2);
  line(g, x - size, y + size, x + size, y - size, colour, 2);
}

const SQUARE = [-4, -4, 4, -4, 4, 4, -4, 4], DIAMOND = [0, -5, 5, 0, 0, 5, -5, 0], PLAY = [-4, -5, 5, 0, -4, 5];
const HOURGLASS = [-4, -5, 4, -5, -4, 5, 4, 5];

// MARKS has, by kind, the name in the legend and the function that draws the mark.
const MARKS = new Map([
  [WRITE, ["write", (g, x, y) => polygon(g, x, y, SQUARE, C.page, C.ink)]],
  [SYNC, ["fsync requested", (g, x, y) => polygon(g, x, y, [-4, -3, 4, -3, 0, 4], C.page, C.dim)]],
  [SYNCED, ["fsync done", (g, x, y) => polygon(g, x, y, SQUARE, C.pass, C.pass)]],
  [LOST, ["lost write", (g, x, y) => { box(g, x - 6, y - 6, 12, 12, C.fail); cross(g, x, y, 3, C.page); }]],
  [FILE, ["file operation", (g, x, y) => polygon(g, x, y, [-4, -5, 1, -5, 4, -2, 4, 5, -4, 5], C.area, C.ink)]],
  [CONNECTION, ["connection", (g, x, y) => { circle(g, x - 2, y, 3, C.page, C.line); circle(g, x + 2, y, 3, null, C.line); }]],
  [TIMER, ["timer", (g, x, y) => circle(g, x, y, 3.5, C.page, C.dim)]],
  [CLOCK, ["wall clock read", (g, x, y) => {
    circle(g, x, y, 5, C.page, C.unknown);
    polygon(g, x, y, [0, -3.5, 0, 0, 3, 0, 0, 0], null, C.unknown);
  }]],
  [LOG, ["log line", (g, x, y) => { for (const dy of [-4, -1, 2]) box(g, x - 3, y + dy, 7, 1.5, C.ink); }]],
  [PROBE, ["probe", (g, x, y) => polygon(g, x, y, DIAMOND, C.page, C.accent)]],
  [EMIT, ["emitted event", (g, x, y) => polygon(g, x, y, DIAMOND, C.accent)]],
  [LEADER, ["new leader", (g, x, y) => polygon(g, x, y, [-6, 4, -6, -5, -3, -1, 0, -6, 3, -1, 6, -5, 6, 4], C.pass)]],
  [BOOT, ["start", (g, x, y) => polygon(g, x, y, PLAY, C.ink)]],
  [CRASH, ["crash", (g, x, y) => polygon(g, x, y, [2, -9, -5, 1, -1, 1, -2, 9, 5, -2, 1, -2], C.fail, C.fail)]],
  [PAUSE, ["pause", (g, x, y) => { box(g, x - 4, y - 5, 3, 10, C.unknown); box(g, x + 1, y - 5, 3, 10, C.unknown); }]],
  [RESUME, ["resume", (g, x, y) => polygon(g, x, y, PLAY, C.page, C.unknown)]],
  [SKEW, ["clock is set", (g, x, y) => polygon(g, x, y, [-5, 4, 5, 4, 0, -5], C.unknown)]],
]);

const dot = (g, x, y) => circle(g, x, y, 2.5, C.dim);

function arrowhead(g, x1, y1, x2, y2, back, size, colour) {
  const length = Math.hypot(x2 - x1, y2 - y1) || 1, dx = (x2 - x1) / length, dy = (y2 - y1) / length, side = size * 0.42;
  const corners = [0, 0, -dx * size - dy * side, -dy * size + dx * side, -dx * size + dy * side, -dy * size - dx * side];
  polygon(g, x2 - dx * back, y2 - dy * back, corners, colour);
}

// arrow draws a message with the fate "", "lost", "delayed", "duplicate" or "pending". A head of 0 omits the arrowhead.
function arrow(g, x1, y1, x2, y2, fate, colour, width, head) {
  switch (fate) {
  case "lost":
    line(g, x1, y1, x2, y2, C.fail, width, DASHED);
    return cross(g, x2, y2, 3.5, C.fail);
  case "pending":
    return line(g, x1, y1, x2, y2, colour, width, DOTTED);
  case "delayed":
    line(g, x1, y1, x2, y2, colour = C.unknown, width, DASH_DOT);
    if (head) polygon(g, (x1 + x2) / 2, (y1 + y2) / 2, HOURGLASS, C.page, colour);
    break;
  case "duplicate":
    line(g, x1, y1, x2, y2, colour = C.unknown, width, DOTTED);
    if (head) arrowhead(g, x1, y1, x2, y2, head, head, colour);
    break;
  default:
    line(g, x1, y1, x2, y2, colour, width);
  }
  if (head) arrowhead(g, x1, y1, x2, y2, 0, head, colour);
}

// bar draws an operation with the outcome "ok", "failed" or any other, which means that the outcome is unknown.
function bar(g, x1, x2, y, height, outcome) {
  const width = Math.max(x2 - x1, 2), top = y - height / 2;
  box(g, x1, top, width, height, outcome === "ok" ? C.area : C.page);
  g.strokeStyle = outcome === "ok" ? C.line : outcome === "failed" ? C.dim : C.unknown;
  g.lineWidth = 1;
  if (outcome !== "ok" && outcome !== "failed") g.setLineDash(DASHED);
  g.strokeRect(x1, top, width, height);
  g.setLineDash(SOLID);
  if (outcome === "failed") cross(g, x1 + width, y, 3, C.dim);
}

const unsyncedLine = (g, x1, x2, y) => line(g, x1, y, x2, y, C.unknown, 2, DOTTED);
const heldLine = (g, x1, x2, y) => line(g, x1, y, x2, y, C.line, 3);

function tint(g, x1, x2, top, height, colour, alpha) {
  g.globalAlpha = alpha;
  box(g, x1, top, Math.max(x2 - x1, 1), height, colour);
  g.globalAlpha = 1;
}

// hatch fills a band with stripes that lean by slant pixels.
function hatch(g, x1, x2, y, height, colour, slant) {
  tint(g, x1, x2, y - height / 2, height, colour, 0.12);
  g.globalAlpha = 0.45;
  for (let x = x1; x + slant <= x2; x += 7) line(g, x, y + height / 2, x + slant, y - height / 2, colour);
  g.globalAlpha = 1;
}

// BANDS has, by kind, the name in the legend, the colour of the label, and the function that draws the band on a lane.
const BANDS = new Map([
  ["fault", ["fault", "unknown", (g, x1, x2, y, height) => box(g, x1, y - height / 2, Math.max(x2 - x1, 1), height, C.shade)]],
  ["leader", ["leader", "pass", (g, x1, x2, y) => tint(g, x1, x2, y - 3, 6, C.pass, 0.3)]],
  ["down", ["down", "fail", (g, x1, x2, y) => hatch(g, x1, x2, y, 14, C.fail, 7)]],
  ["paused", ["paused", "unknown", (g, x1, x2, y) => hatch(g, x1, x2, y, 14, C.unknown, 0)]],
  ["skew", ["wrong clock", "unknown", (g, x1, x2, y) => {
    g.beginPath();
    for (let x = x1, up = 1; x < x2; x += 4, up = -up) g.lineTo(x, y - 7 + 1.5 * up);
    finish(g, null, C.unknown);
  }]],
]);
