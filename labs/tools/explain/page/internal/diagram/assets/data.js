// Reads the data that pack.go writes.

const ROUTINE_FLAG = 1, BODY_DROPPED_FLAG = 2;

// printable replaces the characters that could hide or reorder text with escapes.
const printable = text => text.replace(/[\0-\x08\x0b-\x1e\x7f-\x9f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/g,
  c => "\\u" + c.charCodeAt(0).toString(16).padStart(4, "0"));

async function inflate(base64) {
  let packed = Uint8Array.fromBase64?.(base64);
  if (!packed) {
    const text = atob(base64);
    packed = new Uint8Array(text.length);
    for (let i = 0; i < text.length; i++) packed[i] = text.charCodeAt(i);
  }
  const stream = new Response(packed).body.pipeThrough(new DecompressionStream("gzip"));
  return new Uint8Array(await new Response(stream).arrayBuffer());
}

// unpack returns the header with a typed array for each column. Lanes and related rows are indexes, or -1 for none.
// Columns of text have numbers for the function string, which decodes a string when it is first needed.
function unpack(bytes) {
  let offset = 0;
  const number = () => { // times exceed 32 bits, so shifts do not work
    let value = 0, unit = 1, byte;
    while ((byte = bytes[offset++]) > 127) {
      value += (byte - 128) * unit;
      unit *= 128;
    }
    return value + byte * unit;
  };
  const utf8 = new TextDecoder();
  const size = number();
  const header = utf8.decode(bytes.subarray(offset, offset += size));
  const data = {order: [], slice: [], steps: [], bands: [], notes: [],
    ...JSON.parse(header, (_, value) => typeof value === "string" ? printable(value) : value)};
  const n = data.rows;
  const column = (Type, decode) => {
    const values = new Type(n);
    for (let r = 0; r < n; r++) values[r] = decode(number(), r);
    return values;
  };

  let id = 0, at = 0, strings = 0;
  data.id = column(Int32Array, step => step && (id += step));
  const rowById = new Int32Array(id + 1).fill(-1);
  for (let r = 0; r < n; r++) if (data.id[r]) rowById[data.id[r]] = r;
  data.rowOf = id => rowById[id] ?? -1;
  data.at = column(Float64Array, step => at += step);
  data.held = column(Float64Array, time => time); // how long a send waited for an fsync
  data.lane = column(Int32Array, i => i - 1);
  data.peer = column(Int32Array, i => i - 1);
  const related = (zigzag, r) => zigzag ? data.id[r] - (zigzag >>> 1 ^ -(zigzag & 1)) : 0;
  data.cause = column(Int32Array, (zigzag, r) => data.rowOf(related(zigzag, r)));
  data.refId = column(Int32Array, related);
  data.op = column(Int32Array, i => i - 1);
  data.flags = column(Uint8Array, flags => flags);
  for (const name of ["kindName", "type", "group", "name", "detail", "site", "keys", "text", "body"]) {
    data[name] = column(Int32Array, code => code === 1 ? ++strings : code && code - 1);
  }

  data.strings = number() + 1;
  const ends = new Uint32Array(data.strings), decoded = new Array(data.strings);
  for (let s = 1; s < data.strings; s++) ends[s] = ends[s - 1] + number();
  decoded[0] = "";
  data.string = s => decoded[s] ??= printable(utf8.decode(bytes.subarray(offset + ends[s - 1], offset + ends[s])));
  data.keysIn = s => s ? data.string(s).split("\x1f") : [];
  return data;
}
