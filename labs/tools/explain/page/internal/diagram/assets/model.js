// Derives the relations between rows that do not depend on the view, and the state of a lane at a row.

const KINDS = ["other", "send", "receive", "drop", "connection", "write", "sync", "synced", "lost", "file", "timer", "boot",
  "crash", "pause", "resume", "skew", "clock", "invoke", "return", "log", "probe", "event", "leader", "fault", "healed", "step"];
const [, SEND, RECEIVE, DROP, CONNECTION, WRITE, SYNC, SYNCED, LOST, FILE, TIMER, BOOT,
  CRASH, PAUSE, RESUME, SKEW, CLOCK, INVOKE, RETURN, LOG, PROBE, EMIT, LEADER, FAULT, HEALED, STEP] = KINDS.keys();

let T; // the trace

// search returns the first index below n for which the test is true, or n. The test must be false and then true.
function search(n, test) {
  let low = 0;
  while (low < n) {
    const middle = low + n >>> 1;
    if (test(middle)) n = middle; else low = middle + 1;
  }
  return low;
}

const clamp = (x, low, high) => Math.max(low, Math.min(high, x));

function buildModel(data) {
  T = data;
  const kinds = [];
  T.kind = new Uint8Array(T.rows);
  for (let r = 0; r < T.rows; r++) T.kind[r] = kinds[T.kindName[r]] ??= Math.max(0, KINDS.indexOf(T.string(T.kindName[r])));
  T.end = Math.max(T.end, T.at[T.rows - 1] ?? 0, 1);
  nameLanes();
  linkRows();
  indexLanes();
  markRoutine();
  markSlice();
  for (const band of T.bands) placeBand(band);
}

// nameLanes gives each node's lane a title. The title has the word "node" if a client has the node's name as its id.
function nameLanes() {
  const clients = new Set(T.lanes.filter(lane => lane.client).map(lane => lane.name));
  for (const lane of T.lanes) lane.title ??= (clients.has(lane.name) ? "node " : "") + lane.name;
}

// linkRows sets T.origin, the row that a row belongs to: the send of a receive or a drop, the write of a lost write, the
// start of an operation, or the row itself. It also lists the effects of each row.
function linkRows() {
  const n = T.rows;
  T.origin = new Int32Array(n);
  T.firstEffect = new Int32Array(n).fill(-1);
  T.nextEffect = new Int32Array(n).fill(-1);
  for (let r = n - 1; r >= 0; r--) {
    const kind = T.kind[r], cause = T.cause[r];
    const origin = kind === RECEIVE || kind === DROP || kind === LOST ? cause : kind === RETURN ? T.rowOf(T.refId[r]) : -1;
    T.origin[r] = origin < 0 ? r : origin;
    if (cause >= 0) {
      T.nextEffect[r] = T.firstEffect[cause];
      T.firstEffect[cause] = r;
    }
  }
}

function effectsOf(r) {
  const effects = [];
  for (let e = T.firstEffect[r]; e >= 0; e = T.nextEffect[e]) effects.push(e);
  return effects;
}

const isArrival = r => T.kind[r] === RECEIVE || T.kind[r] === DROP;
const arrivalsOf = send => effectsOf(send).filter(isArrival);

// contentOf returns the row that has the type, the text and the body of a row.
const contentOf = r => T.kind[r] === RETURN ? r : T.origin[r];

// indexLanes lists the writes, operations and log lines of each lane. It sets T.until, the row at which an operation
// returns, or at which a write becomes durable or is lost. T.until is T.rows if that never happens.
function indexLanes() {
  T.until = new Int32Array(T.rows).fill(T.rows);
  for (const lane of T.lanes) Object.assign(lane, {writes: [], operations: [], lines: []});
  const disks = T.lanes.map(() => ({files: new Map(), powerLost: false}));
  for (let r = 0; r < T.rows; r++) {
    if (T.lane[r] < 0) continue;
    const lane = T.lanes[T.lane[r]], disk = disks[T.lane[r]];
    switch (T.kind[r]) {
    case INVOKE: lane.operations.push(r); break;
    case LOG: case PROBE: case EMIT: case LEADER: lane.lines.push(r); break;
    case RETURN: case LOST: T.until[T.origin[r]] = r; break;
    case WRITE:
      lane.writes.push(r);
      if (disk.files.has(T.name[r])) disk.files.get(T.name[r]).push(r); else disk.files.set(T.name[r], [r]);
      break;
    case SYNCED: settle(disk, r, T.refId[r], T.name[r]); break;
    case CRASH: disk.powerLost ||= T.string(T.detail[r]) === "power loss"; break;
    case BOOT: // a write that survived a power loss is on the disk
      if (disk.powerLost) settle(disk, r, T.id[r], 0);
      disk.powerLost = false;
    }
  }
}

// settle ends the unsynced time of the writes to a file up to an id. File 0 stands for all files.
function settle(disk, row, lastId, file) {
  for (const name of file ? [file] : disk.files.keys()) {
    const unsynced = disk.files.get(name) ?? [];
    const covered = unsynced.splice(0, search(unsynced.length, i => T.id[unsynced[i]] > lastId));
    for (const w of covered) T.until[w] = Math.min(T.until[w], row);
    if (!unsynced.length) disk.files.delete(name);
  }
}

// markRoutine marks heartbeats, and the timers and clock reads that lead to nothing else.
function markRoutine() {
  T.routine = T.flags.map(flags => flags & ROUTINE_FLAG);
  for (let r = T.rows - 1; r >= 0; r--) {
    if (T.kind[r] === TIMER && effectsOf(r).every(e => T.routine[e] || T.kind[e] === CLOCK)) T.routine[r] = 1;
  }
  for (let r = 0; r < T.rows; r++) {
    if (T.origin[r] !== r) T.routine[r] = T.routine[T.origin[r]];
    else if (T.kind[r] === CLOCK && T.cause[r] >= 0) T.routine[r] = T.routine[T.cause[r]];
  }
}

// rowAt returns the first row of an instant that passes a test and is not before the row from, or T.rows.
function rowAt(time, from, test) {
  for (let r = Math.max(from, search(T.rows, r => T.at[r] >= time)); T.at[r] === time; r++) if (test(r)) return r;
  return T.rows;
}

// markSlice sets T.inSlice, which includes both ends of each message and operation, and finds the rows of each step.
function markSlice() {
  T.inSlice = new Uint8Array(T.rows);
  T.stepOf = new Map();
  for (const id of T.slice) T.inSlice[T.origin[T.rowOf(id)]] = 1;
  T.steps.forEach((step, i) => {
    step.rows = step.events.map(T.rowOf).sort((a, b) => a - b);
    if (!step.rows.length) {
      const unused = rowAt(step.at, 0, r => !T.id[r] && !T.stepOf.has(r));
      step.rows = [unused < T.rows ? unused : rowAt(step.at, 0, r => !T.id[r])];
    }
    step.row = step.rows.find(r => T.at[r] === step.at) ?? step.rows[0];
    for (const r of step.rows) {
      T.inSlice[T.origin[r]] = 1;
      if (r === step.row || !T.stepOf.has(r)) T.stepOf.set(r, i);
    }
  });
  T.sliceRows = [];
  for (let r = 0; r < T.rows; r++) if (T.inSlice[r] = T.inSlice[T.origin[r]]) T.sliceRows.push(r);
}

// placeBand finds the rows at which a band starts and ends, because several rows can have the same time.
function placeBand(band) {
  const own = (...kinds) => r => T.lane[r] === band.lanes[0] && kinds.includes(T.kind[r]);
  const moment = kind => r => T.kind[r] === kind && T.string(T.name[r]) === band.label;
  const elected = r => T.kind[r] === LEADER && T.string(T.group[r]) === band.group;
  const [starts, ends] = {
    fault: [moment(FAULT), moment(HEALED)],
    down: [own(CRASH), own(BOOT, CRASH)],
    paused: [own(PAUSE), own(RESUME, PAUSE, CRASH)],
    skew: [own(SKEW), own(SKEW)],
    leader: [r => elected(r) && own(LEADER)(r), r => elected(r) || own(CRASH)(r)],
  }[band.kind];
  band.fromRow = rowAt(band.from, 0, starts);
  band.toRow = rowAt(band.to, band.fromRow + 1, ends);
}

const bandsAt = r => T.bands.filter(band => band.fromRow <= r && r < band.toRow);

// upTo returns the rows of a sorted list that are not after row r.
const upTo = (rows, r, most = Infinity) => {
  const n = search(rows.length, i => rows[i] > r);
  return rows.slice(Math.max(0, n - most), n);
};

// stateOf returns the state of a lane just after row r, given the bands of that row.
function stateOf(index, r, bands) {
  const lane = T.lanes[index];
  const own = kind => bands.filter(band => band.kind === kind && band.lanes[0] === index);
  const cuts = lane.client ? [] : bands.flatMap(band => band.cuts ?? []);
  return {
    down: own("down")[0], paused: own("paused")[0], skew: own("skew")[0],
    leads: own("leader").map(band => band.group).sort(),
    unsynced: upTo(lane.writes, r).filter(w => T.until[w] > r),
    cutTo: [...new Set(cuts.filter(link => link.from === lane.name).map(link => link.to))],
    cutFrom: [...new Set(cuts.filter(link => link.to === lane.name).map(link => link.from))],
    operation: upTo(lane.operations, r, 1).find(op => T.until[op] > r),
  };
}
