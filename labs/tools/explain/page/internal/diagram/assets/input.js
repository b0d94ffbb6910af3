// Turns the mouse, fingers, keys and buttons into moves of the window and of the selection.

function pointIn(canvas, event) {
  const bounds = canvas.getBoundingClientRect();
  return {x: event.clientX - bounds.left, y: event.clientY - bounds.top};
}

function panPixels(dx) {
  pan(dx / (L.width - L.left) * (V.to - V.from));
  redraw();
}

// zoomBy keeps the point under x in place. Without x it keeps the selection, or else the centre.
function zoomBy(factor, x) {
  const selected = V.index[V.selected] >= 0 && onCanvas(xOfRow(V.selected));
  zoom(factor, x !== undefined ? positionUnder(x) : selected ? positionOf(V.selected) : (V.from + V.to) / 2);
  redraw();
}

function clickAt({x, y}, tolerance) {
  if (x < L.left) {
    if (laneUnder(y) !== undefined) toggle(V.filter.lanes, laneUnder(y));
    return;
  }
  const hit = hitAt(x, y, tolerance);
  if (hit) select(hit.row, {step: hit.step, move: lastFrame.dense});
}

function hoverAt({x, y}) {
  const hit = x >= L.left && hitAt(x, y, 8);
  ui.canvas.style.cursor = hit || x < L.left ? "pointer" : "";
  ui.tip.hidden = !hit;
  if (!hit) return;
  ui.tip.textContent = shorten(T.steps[hit.step]?.text ?? `${seconds(T.at[hit.row])}: ${sentence(hit.row)}`, 240);
  ui.tip.style.left = clamp(x + 12, 0, L.width - ui.tip.offsetWidth) + "px";
  ui.tip.style.top = y + 18 + "px";
}

function listenToPointer() {
  const canvas = ui.canvas, pointers = new Map();
  let dragging = false, clicked = false;
  canvas.onpointerdown = event => {
    if (event.button) return;
    canvas.setPointerCapture(event.pointerId);
    pointers.set(event.pointerId, pointIn(canvas, event));
    dragging = pointers.size > 1;
    clicked = true;
  };
  canvas.onpointermove = event => {
    const now = pointIn(canvas, event), before = pointers.get(event.pointerId);
    if (!before) return hoverAt(now);
    if (!(dragging ||= Math.hypot(now.x - before.x, now.y - before.y) > 4)) return;
    pointers.set(event.pointerId, now);
    const other = [...pointers.values()].find(point => point !== now);
    const apart = point => Math.max(20, Math.hypot(point.x - other.x, point.y - other.y));
    if (other) zoomBy(apart(now) / apart(before), other.x); else panPixels(before.x - now.x);
  };
  canvas.onpointerup = event => {
    if (pointers.delete(event.pointerId) && !dragging) clickAt(pointIn(canvas, event), event.pointerType === "touch" ? 18 : 8);
  };
  canvas.onpointercancel = event => pointers.delete(event.pointerId);
  canvas.onpointerleave = () => {
    ui.tip.hidden = true;
    clicked = false;
  };
  canvas.ondblclick = event => zoomBy(3, pointIn(canvas, event).x);

  // The wheel scrolls the page unless the pointer has stayed on the diagram since a click. A pinch
  // on a touchpad arrives as a wheel with Ctrl.
  canvas.addEventListener("wheel", event => {
    const unit = event.deltaMode ? 30 : 1, dx = event.deltaX * unit, dy = event.deltaY * unit;
    if (event.shiftKey || Math.abs(dx) > Math.abs(dy)) panPixels(dx || dy);
    else if (event.ctrlKey || clicked) {
      zoomBy(Math.exp(-clamp(dy * (event.ctrlKey ? 0.01 : 0.003), -0.5, 0.5)), pointIn(canvas, event).x);
    } else return;
    event.preventDefault();
  }, {passive: false});

  ui.overview.onpointerdown = ui.overview.onpointermove = event => {
    if (event.type === "pointerdown") ui.overview.setPointerCapture(event.pointerId);
    if (!ui.overview.hasPointerCapture(event.pointerId)) return;
    centreOverviewAt(pointIn(ui.overview, event).x);
    redraw();
  };
}

function listenToKeys() {
  const anywhere = {
    "ArrowLeft": () => stepEvent(-1), "ArrowRight": () => stepEvent(1),
    "+": () => zoomBy(2), "=": () => zoomBy(2), "-": () => zoomBy(0.5), "0": fit,
    "a": () => panPixels(-L.width / 4), "d": () => panPixels(L.width / 4),
    "c": () => select(T.cause[V.selected]),
  };
  const onDiagram = { // elsewhere these keys scroll
    "ArrowUp": () => stepStory(-1), "ArrowDown": () => stepStory(1),
    "Home": () => select(V.shown[0]), "End": () => select(V.shown.at(-1)),
  };
  root.onkeydown = event => {
    if (event.ctrlKey || event.metaKey || event.altKey || event.target.matches("[type=search], .d-menu *")) return;
    const action = anywhere[event.key] ?? (event.target === ui.canvas && onDiagram[event.key]);
    if (!action) return;
    event.preventDefault();
    if (event.target.matches(".d-link")) ui.canvas.focus({preventScroll: true});
    action();
  };
}

function listenToButtons() {
  ui.back.onclick = () => stepEvent(-1);
  ui.on.onclick = () => stepEvent(1);
  ui["step-back"].onclick = () => stepStory(-1);
  ui["step-on"].onclick = () => stepStory(1);
  ui.in.onclick = () => zoomBy(2);
  ui.out.onclick = () => zoomBy(0.5);
  ui.fit.onclick = fit;
}

// listenToPage handles the elements of the page that name a step or an event.
function listenToPage() {
  document.addEventListener("click", event => {
    const target = event.target.closest("[data-step], [data-event]"), control = event.target.closest("a, button, summary");
    if (!target || control && control !== target && target.contains(control) && !control.matches("[href='#diagram']")) return;
    if (!getSelection().isCollapsed && target.contains(getSelection().anchorNode)) return; // the reader selects text
    const step = T.steps[target.dataset.step], row = step?.row ?? T.rowOf(Number(target.dataset.event));
    if (row < 0) return;
    event.preventDefault();
    select(row, {step: step && Number(target.dataset.step)});
    const top = root.getBoundingClientRect().top, bottom = ui.canvas.getBoundingClientRect().bottom + ui.foot.offsetHeight;
    if (top < 0 || bottom > innerHeight) root.scrollIntoView();
    ui.canvas.focus({preventScroll: true});
  });
}
