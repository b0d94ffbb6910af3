// Decides which rows and lanes are shown, and where each row is on the time axis. A position on that axis is a time in
// nanoseconds under "true time". Otherwise consecutive rows are about one unit apart.

const V = {
  sliceOnly: false, heartbeats: false, trueTime: false,
  filter: {lanes: new Set(), keys: new Set(), types: new Set(), kinds: new Set(), text: ""},
  followed: new Set(), // origins that the reader went to although the filters hide them
  shown: new Int32Array(0), // rows
  index: null, // by row: its index in shown, or -1
  position: null, // by index in shown
  reach: null, // by index in shown: the last position that an arrow or a bar from this row or an earlier one reaches
  lanes: [], bands: [],
  from: 0, to: 1, // the positions at the edges of the canvas
  selected: -1, step: -1,
};

const filtering = () => Object.values(V.filter).some(part => part.size || part.length);

// inScope reports whether the switches allow a row. The heartbeats of the slice are always shown.
const inScope = r => T.inSlice[r] || !V.sliceOnly && (V.heartbeats || !T.routine[r]);

// stringTest returns a test of the strings of the table that looks at each string once.
function stringTest(test) {
  const known = new Uint8Array(T.strings);
  return s => (known[s] ||= test(s) ? 2 : 1) === 2;
}

function filterTest() {
  const {lanes, keys, types, kinds, text} = V.filter;
  const pattern = new RegExp(text.replace(/[^\w\s]/g, "\\$&"), "i");
  const hasText = stringTest(s => pattern.test(T.string(s)));
  const hasKey = stringTest(s => T.keysIn(s).some(key => keys.has(key)));
  return r => {
    if (lanes.size && !lanes.has(T.lane[r]) && !lanes.has(T.peer[r])) return false;
    if (types.size + kinds.size && !(T.kind[r] === SEND && types.has(T.type[r])) && !kinds.has(T.kind[r])) return false;
    if (keys.size && !hasKey(T.keys[r]) && !hasKey(T.group[r])) return false;
    return !text || hasText(T.type[r]) || hasText(T.name[r]) || hasText(T.detail[r]) || hasText(T.text[r]) || hasText(T.body[r]);
  };
}

// chooseRows shows a message or an operation as a whole if one of its rows passes the filters.
function chooseRows() {
  const passes = filtering() ? filterTest() : () => true;
  const chosen = new Uint8Array(T.rows), shown = new Int32Array(T.rows);
  for (const origin of V.followed) chosen[origin] = 1;
  for (let r = 0; r < T.rows; r++) if (!chosen[T.origin[r]] && inScope(r) && passes(r)) chosen[T.origin[r]] = 1;
  let n = 0;
  V.index = new Int32Array(T.rows).fill(-1);
  for (let r = 0; r < T.rows; r++) if (chosen[T.origin[r]]) shown[V.index[r] = n++] = r;
  V.shown = shown.subarray(0, n);
}

function chooseLanes() {
  const used = new Uint8Array(T.lanes.length);
  for (const r of V.shown) {
    if (T.lane[r] >= 0) used[T.lane[r]] = 1;
    if (T.kind[r] === SEND && T.peer[r] >= 0) used[T.peer[r]] = 1;
  }
  const order = new Set([...V.sliceOnly ? T.order : [], ...T.lanes.keys()]);
  const allNodes = !V.sliceOnly && !filtering();
  V.lanes = [...order].filter(i => used[i] || V.filter.lanes.has(i) || allNodes && !T.lanes[i].client);
}

// chooseBands merges the leaderships of each lane. The slice and a filter by key show only the leaders of their groups.
function chooseBands() {
  const groups = new Set();
  if (V.sliceOnly || V.filter.keys.size) for (const r of V.shown) if (T.group[r]) groups.add(field("group", r));
  V.bands = T.bands.filter(band => band.kind !== "leader");
  for (const lane of V.lanes) {
    const terms = T.bands.filter(b => b.kind === "leader" && b.lanes[0] === lane && (!groups.size || !b.group || groups.has(b.group)));
    const edges = [...new Set(terms.flatMap(b => [b.fromRow, b.toRow]))].sort((a, b) => a - b);
    for (let i = 1; i < edges.length; i++) {
      const led = terms.filter(b => b.fromRow <= edges[i - 1] && edges[i] <= b.toRow).map(b => b.group).sort();
      if (led.length) V.bands.push({kind: "leader", lanes: [lane], fromRow: edges[i - 1], toRow: edges[i], label: leaderOf(led)});
    }
  }
  const [first, last] = wholeRange();
  V.bands = V.bands.filter(band => positionOf(band.toRow) >= first && positionOf(band.fromRow) <= last &&
    (band.kind === "fault" || V.lanes.includes(band.lanes[0])));
}

const leaderOf = groups => groups.some(Boolean) ? (groups.length > 1 ? "leader of groups " : "leader of group ") + groups.join(", ") : "leader";

const FAULT_EFFECTS = new Set([CRASH, LOST, BOOT, PAUSE, RESUME, SKEW]);

// spacing grows with the logarithm of the time between two rows. The rows of a burst, such as a broadcast, are closer,
// and the effects of one fault on several nodes are almost in one column. In the slice, their labels get room.
function spacing(before, r) {
  const gap = T.at[r] - T.at[before];
  if (gap) return (V.sliceOnly && FAULT_EFFECTS.has(T.kind[before]) ? 4 : 1) + Math.min(2, 0.4 * Math.log10(1 + gap / 1e5));
  if (T.kind[r] === T.kind[before] && T.lane[r] === T.lane[before]) return 0.4;
  return FAULT_EFFECTS.has(T.kind[r]) && FAULT_EFFECTS.has(T.kind[before]) ? 0.03 : 1;
}

function placeRows() {
  const n = V.shown.length, position = V.position = new Float64Array(n);
  for (let i = 0; i < n; i++) position[i] = V.trueTime ? shownAt(i) : i && position[i - 1] + spacing(V.shown[i - 1], V.shown[i]);
  const reach = V.reach = position.slice();
  for (let i = 0; i < n; i++) {
    const r = V.shown[i], start = V.index[T.origin[r]];
    reach[start] = Math.max(reach[start], position[i]);
    if (T.kind[r] === WRITE || T.kind[r] === INVOKE) reach[i] = positionOf(T.until[r]);
  }
  for (let i = 1; i < n; i++) reach[i] = Math.max(reach[i], reach[i - 1]);
}

// positionOf also places a hidden row, between its shown neighbours. Row T.rows is the end of the run.
function positionOf(r) {
  if (V.trueTime) return T.at[r] ?? T.end;
  if (V.index[r] >= 0) return V.position[V.index[r]];
  const next = search(V.shown.length, i => V.shown[i] > r);
  if (next === 0) return -Infinity;
  if (next === V.shown.length) return Infinity;
  return between(next, clamp(shareOfGap(next, T.at[r]), 0.2, 0.8));
}

const shownAt = i => T.at[V.shown[i]];
const gapBefore = i => shownAt(i) - shownAt(i - 1);
const shareOfGap = (next, time) => gapBefore(next) ? (time - shownAt(next - 1)) / gapBefore(next) : 0.5;
const between = (next, share) => V.position[next - 1] + share * (V.position[next] - V.position[next - 1]);
const firstFrom = position => search(V.shown.length, i => V.position[i] >= position);

function positionAt(time) {
  if (V.trueTime) return time;
  const n = V.shown.length, next = search(n, i => shownAt(i) >= time);
  return next === 0 ? 0 : next === n ? V.position[n - 1] : between(next, shareOfGap(next, time));
}

function timeAt(position) {
  if (V.trueTime || !V.shown.length) return clamp(position, 0, T.end);
  const n = V.shown.length, next = firstFrom(position);
  if (next === 0 || next === n) return shownAt(Math.min(next, n - 1));
  const share = (position - V.position[next - 1]) / (V.position[next] - V.position[next - 1]);
  return shownAt(next - 1) + share * gapBefore(next);
}

const leastSpan = () => V.trueTime ? 1000 : 6;

// padded returns a range of positions with room at both ends.
function padded(from, to) {
  const room = Math.max((to - from) * 0.04, (leastSpan() - (to - from)) / 2, V.trueTime ? 0 : 1);
  return [from - room, to + room];
}

const wholeRange = () => padded(V.position[0] ?? 0, V.position.at(-1) ?? (V.trueTime ? T.end : 0));

// setWindow moves the edges of the canvas, within the shown rows.
function setWindow(from, to) {
  const [first, last] = wholeRange(), span = clamp(to - from, leastSpan(), last - first);
  V.from = clamp((from + to - span) / 2, first, last - span);
  V.to = V.from + span;
}

function zoom(factor, centre) {
  const [first, last] = wholeRange(), span = V.to - V.from;
  const ratio = clamp(span / factor, leastSpan(), last - first) / span;
  setWindow(centre - (centre - V.from) * ratio, centre + (V.to - centre) * ratio);
}

const pan = distance => setWindow(V.from + distance, V.to + distance);
const rowsInWindow = () => search(V.shown.length, i => V.position[i] > V.to) - firstFrom(V.from);

// windowAround shows about count rows around the row with that index in V.shown.
function windowAround(i, count) {
  const last = V.shown.length - 1, from = clamp(i - Math.floor(count * 0.4), 0, Math.max(0, last - count));
  setWindow(...padded(V.position[from], V.position[Math.min(last, from + Math.floor(count))]));
}

// changeView applies a change of the switches or filters. It keeps the times at the edges if any row is left between them.
function changeView(change) {
  const times = V.position && [timeAt(V.from), timeAt(V.to)];
  change();
  chooseRows();
  chooseLanes();
  placeRows();
  chooseBands();
  const first = times ? search(V.shown.length, i => shownAt(i) >= times[0]) : 0;
  const last = times ? search(V.shown.length, i => shownAt(i) > times[1]) - 1 : -1;
  setWindow(...first < last ? padded(V.position[first], V.position[last]) : wholeRange());
}
