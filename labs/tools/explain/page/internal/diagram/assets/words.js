// Puts rows, times and bodies into words.

const join = (...parts) => parts.filter(Boolean).join(" ");
const shorten = (text, most) => text.length > most ? text.slice(0, most - 1) + "…" : text;
const numeral = n => n.toLocaleString("en-US");
const plural = (n, noun) => `${numeral(n)} ${noun}${n === 1 ? "" : "s"}`;
const seconds = (ns, digits = 6) => (ns / 1e9).toFixed(digits) + " s";

function duration(ns) {
  const [unit, name] = ns >= 0.9995e9 ? [1e9, "s"] : ns >= 0.9995e6 ? [1e6, "ms"] : [1e3, "µs"];
  return `${+(ns / unit).toPrecision(3)} ${name}`;
}

const laneName = i => i < 0 ? "" : T.lanes[i].title;
const field = (column, r) => T.string(T[column][r]);

// subject returns the type and the group of a row, and gist adds its text.
const subject = r => join(field("type", contentOf(r)), field("group", contentOf(r)));
const gist = r => [subject(r), field("text", contentOf(r))].filter(Boolean).join(": ");

// headline says what happens in a row, without the text of its body.
function headline(r) {
  const node = laneName(T.lane[r]), peer = laneName(T.peer[r]), name = field("name", r), detail = field("detail", r);
  const message = field("type", contentOf(r)) || "a message", aside = detail && `(${detail})`;
  switch (T.kind[r]) {
  case SEND: return `${node} sends ${message} to ${peer}`;
  case RECEIVE: return join(`${node} receives ${message} from ${peer}`, aside);
  case DROP: return join(`${message} from ${peer} to ${node} is lost`, aside);
  case CONNECTION: return `${node}, connection with ${peer}: ${detail}`;
  case WRITE: return join(node, "writes", name && "to " + name);
  case SYNC: return join(node, "requests an fsync", name && "of " + name);
  case SYNCED: return join(node, "completes an fsync", name && "of " + name, aside);
  case LOST: return join(node, "loses a write", name && "to " + name, aside);
  case FILE: return join(`${node}, file ${name}:`, detail);
  case TIMER: return join(`${node}: timer`, name, "fires");
  case BOOT: return join(node, "starts", aside);
  case CRASH: return join(node, "goes down", aside);
  case PAUSE: return `${node} is paused`;
  case RESUME: return `${node} resumes`;
  case SKEW: return `the clock of ${node} is ${detail || "correct again"}`;
  case CLOCK: return join(node, "reads its clock", aside);
  case INVOKE: return join(node, "starts", field("type", r) || "an operation");
  case RETURN: return join(`${node}:`, field("type", T.origin[r]) || "the operation", "ends", aside);
  case LOG: return `${node} logs`;
  case PROBE: return `${node} reaches a probe`;
  case EMIT: return join(node, "emits", field("type", r) || "an event");
  case LEADER: return join(node, "is now the leader", T.group[r] && "of " + field("group", r));
  case FAULT: return `the fault ${name} starts`;
  case HEALED: return `the fault ${name} ends`;
  case STEP: return "step";
  default: return join(node, field("kindName", r), name, aside);
  }
}

function sentence(r) {
  const group = T.kind[r] === LEADER || T.group[contentOf(r)] === T.name[r] ? "" : field("group", contentOf(r));
  return [headline(r), join(group && `[${group}]`, field("text", contentOf(r)))].filter(Boolean).join(": ");
}

// markLabel returns the words next to the mark of a row.
function markLabel(r) {
  const name = field("name", r), detail = field("detail", r);
  switch (T.kind[r]) {
  case WRITE: return join("write", gist(r) || name);
  case SYNCED: return "fsync done";
  case LOST: return join("lost write", gist(r));
  case TIMER: return join("timer", name);
  case CLOCK: return join("reads clock", detail);
  case BOOT: return "starts";
  case FILE: case CONNECTION: return join(name, detail);
  case LOG: case PROBE: case EMIT: case CRASH: return gist(r);
  default: return ""; // a band has the words
  }
}

// pretty indents JSON. It works on tokens, so that large integers keep their digits and a cut body is still readable.
function pretty(text) {
  if (!/^\s*(\{\s*"|\[\s*[-\d"{[])/.test(text)) return text;
  const tokens = text.match(/"(?:[^"\\]|\\.)*"?|[{}[\],:]|[^"{}[\],:\s][^"{}[\],]*/gs);
  const short = new Set(), open = []; // short has the indexes of the brackets whose content fits on one line
  let length = 0;
  tokens.forEach((token, i) => {
    length += token.length;
    if (token === "{" || token === "[") open.push([i, length]);
    if ((token === "}" || token === "]") && open.length) {
      const [start, before] = open.pop();
      if (length - before < 44) short.add(start).add(i);
    }
  });
  let depth = 0, inline = 0;
  const newline = () => "\n" + "  ".repeat(clamp(depth, 0, 16));
  return tokens.map((token, i) => {
    switch (token) {
    case "{": case "[": return short.has(i) ? (inline++, token) : (depth++, token + newline());
    case "}": case "]": return short.has(i) ? (inline--, token) : (depth--, newline() + token);
    case ",": return inline ? ", " : "," + newline();
    case ":": return ": ";
    default: return token;
    }
  }).join("");
}
