// Starts the diagram, and has the actions that change the view or the selection.

const root = document.getElementById("diagram");
const ui = {}; // the elements of diagram.html, by their last class without "d-"
for (const e of root.querySelectorAll("[class]")) ui[e.classList[e.classList.length - 1].slice(2)] = e;

let pendingFrame = 0;

function redraw() {
  ui.tip.hidden = true;
  pendingFrame ||= requestAnimationFrame(draw);
}

function draw() {
  cancelAnimationFrame(pendingFrame);
  pendingFrame = 0;
  if (L.width <= L.left) return; // the diagram is in a closed part of the page
  paint();
  paintOverview();
  const count = `${numeral(rowsInWindow())} of ${plural(V.shown.length, "event")} in view`;
  ui.count.textContent = lastFrame.dense ? count + "; zoom in for arrows" : count;
}

// update applies a change of the switches or filters, and refreshes all that depends on them.
function update(change) {
  changeView(change);
  layOut();
  showControls();
  showLegend();
  redraw();
}

function refilter(change) {
  V.followed.clear();
  update(change);
}

function fit() {
  setWindow(...wholeRange());
  redraw();
}

// reveal brings a row into the window. It zooms in if the window has more than perPixel events in each pixel.
function reveal(r, perPixel) {
  const width = L.width - L.left, span = V.to - V.from, position = positionOf(r);
  if (position < V.from + span * 0.03 || position > V.to - span * 0.03) {
    pan(position - V.from - span * (position < V.from + span / 2 ? 0.7 : 0.3));
  }
  if (rowsInWindow() > width * perPixel) windowAround(V.index[r], Math.max(12, width * perPixel / 3));
}

// select selects a row, and shows it even if the filters hide it.
function select(r, {step = T.stepOf.get(r) ?? -1, move = true} = {}) {
  if (!(r >= 0 && r < T.rows)) return;
  V.selected = r;
  V.step = step;
  const hidden = [r, ...T.steps[step]?.rows ?? []].filter(row => V.index[row] < 0);
  if (hidden.length) update(() => hidden.forEach(row => V.followed.add(T.origin[row])));
  if (move) reveal(r, 0.15);
  showSelection();
  redraw();
}

// stepEvent selects the next shown event in a direction, which is 1 or -1.
function stepEvent(direction) {
  if (V.selected < 0) return select(V.shown[firstFrom(V.from)]);
  const next = search(V.shown.length, i => V.shown[i] >= V.selected + (direction > 0));
  select(V.shown[direction > 0 ? next : next - 1]);
}

function stepStory(direction) {
  const step = V.step >= 0 ? V.step + direction
    : direction > 0 ? T.steps.findIndex(s => s.row > V.selected) : T.steps.findLastIndex(s => s.row < V.selected);
  if (T.steps[step]) select(T.steps[step].row, {step});
}

// open shows the whole slice. Without a slice it shows the events around the first fault, or else the first operation.
function open() {
  const hasSlice = T.sliceRows.length > 0;
  ui.scope.hidden = !hasSlice;
  ui.steps.hidden = !T.steps.length;
  ui.heartbeats.parentNode.hidden = !T.routine.includes(1);
  ui.notes.textContent = T.notes.join(" ");
  update(() => Object.assign(V, {sliceOnly: hasSlice, trueTime: !T.kind.includes(SEND) && !hasSlice}));
  const start = hasSlice ? T.steps[0]?.row : [FAULT, INVOKE].map(kind => T.kind.indexOf(kind)).find(r => r >= 0);
  showSelection();
  select(start ?? V.shown[0], {step: T.steps.length ? 0 : -1, move: !hasSlice && !V.trueTime});
}

// inspect describes the current frame to tests, which cannot read a canvas. Points are in the viewport.
root.inspect = () => {
  draw();
  const bounds = ui.canvas.getBoundingClientRect();
  return {
    from: timeAt(V.from), to: timeAt(V.to), dense: lastFrame.dense, selected: T.id[V.selected], step: V.step,
    lanes: V.lanes.map(laneName), texts: lastFrame.texts, count: V.shown.length,
    shown: Array.from(V.shown.subarray(0, 1000), r => T.id[r]).filter(Boolean),
    shapes: lastFrame.hits.map(hit => ({
      id: T.id[hit.row], point: hit.x1 === hit.x2 && hit.y1 === hit.y2,
      x: bounds.left + (hit.x1 + hit.x2) / 2, y: bounds.top + (hit.y1 + hit.y2) / 2,
    })),
  };
};

async function start() {
  buildModel(unpack(await inflate(document.getElementById("diagram-data").textContent)));
  root.dataset.ready = "";
  readTheme();
  open();
  draw();
  listenToFilters();
  listenToPointer();
  listenToKeys();
  listenToButtons();
  listenToPage();
  new ResizeObserver(() => {
    if (ui.canvas.clientWidth === L.width) return;
    layOut();
    redraw();
  }).observe(root);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => {
    readTheme();
    showLegend();
    redraw();
  });
}

root.hidden = false;
start().catch(error => {
  delete root.dataset.ready;
  ui.loading.textContent = `The diagram cannot be shown in this browser: ${error.message}`;
  console.error(error);
});
