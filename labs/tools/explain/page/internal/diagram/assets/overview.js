// Draws the strip that shows the whole run in true time: its activity, its faults, the slice and the diagram's window.

const OVERVIEW_HEIGHT = 48;

let activity = []; // events in each column of two pixels

function paintOverview() {
  const width = L.width, g = surface(ui.overview, width, OVERVIEW_HEIGHT), floor = 33, x = time => time / T.end * width;
  const columns = Math.ceil(width / 2), rowsBefore = column => search(T.rows, r => T.at[r] >= column * 2 / width * T.end);
  if (activity.length !== columns) activity = Array.from({length: columns}, (_, i) => rowsBefore(i + 1) - rowsBefore(i));
  const most = Math.max(1, ...activity);
  box(g, 0, 0, width, floor, C.faint);
  activity.forEach((count, i) => {
    const height = Math.ceil(Math.sqrt(count / most) * 18);
    box(g, i * 2, floor - height, 2, height, C.area);
  });
  const faults = T.bands.filter(band => band.kind === "fault");
  for (const band of T.bands) {
    const x1 = x(band.from), x2 = Math.max(x(band.to), x1 + 2);
    if (band.kind === "down") box(g, x1, 13, x2 - x1, 2, C.fail);
    if (band.kind !== "fault") continue;
    tint(g, x1, x2, 0, 13, C.unknown, 0.3);
    box(g, x1, 13, x2 - x1, floor - 13, C.shade);
  }
  faults.forEach((band, i) => {
    write(g, fitText(g, band.label, C.font, x((faults[i + 1]?.from ?? T.end) - band.from) - 4), x(band.from) + 2, 7, C.ink);
  });
  const ticks = new Set(T.sliceRows.map(r => Math.min(Math.floor(x(T.at[r])), width - 2)));
  for (const tick of ticks) box(g, tick, floor - 7, 2, 7, C.ink);

  const step = roundStep(T.end * 70 / width);
  for (let t = 0; x(t) < width - 30; t += step) {
    box(g, Math.round(x(t)), floor, 1, 5, C.dim);
    write(g, seconds(t, digitsFor(step)), x(t) + 4, floor + 8, C.dim);
  }
  const left = Math.min(x(timeAt(V.from)), width - 4), right = Math.max(x(timeAt(V.to)), left + 4);
  tint(g, left, right, 0, floor, C.accent, 0.12);
  g.strokeStyle = C.accent;
  g.lineWidth = 1.5;
  g.strokeRect(left, 0.75, right - left, floor - 1.5);
}

// centreOverviewAt moves the window to the time under a point of the strip.
function centreOverviewAt(x) {
  pan(positionAt(x / L.width * T.end) - (V.from + V.to) / 2);
}
