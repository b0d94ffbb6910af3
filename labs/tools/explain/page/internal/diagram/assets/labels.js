// Places the words of one frame so that none overlaps another. A label that finds no room is left out.

const RANK = {selected: 0, keyStep: 1, band: 2, trouble: 3, step: 4, message: 5, mark: 6};
const LABEL_HEIGHT = 14, MOST_LABELS = 400;

const widths = new Map();

function textWidth(g, text, font) {
  const key = font + text;
  if (!widths.has(key)) {
    if (widths.size > 20000) widths.clear();
    g.font = font;
    widths.set(key, g.measureText(text).width);
  }
  return widths.get(key);
}

// fitText shortens a text to a width. It returns "" if too little is left.
function fitText(g, text, font, width) {
  const full = textWidth(g, text, font);
  if (full <= width) return text;
  let most = Math.floor(text.length * width / full);
  while (most >= 4 && textWidth(g, shorten(text, most), font) > width) most -= Math.ceil(most / 16);
  return most < 4 ? "" : shorten(text, most);
}

const sameLine = (place, y) => Math.abs(place.y - y) < LABEL_HEIGHT;

// claim returns the first free rectangle of that width at one of the spots, and reserves it. A spot is a left edge and a
// vertical centre.
function claim(frame, width, spots) {
  for (const [x, y] of spots) {
    if (x < L.left || x + width > L.width || y < L.top + 4 || y > L.height - LABEL_HEIGHT / 2) continue;
    if (frame.taken.some(o => x < o.x + o.width + 1 && o.x < x + width + 1 && sameLine(o, y))) continue;
    frame.taken.push({x, y, width});
    return frame.taken.at(-1);
  }
}

// paintLabels draws the labels by rank. A label has texts from the longest to the shortest, and the function spots, which
// lists the places for a width. The label of a step has one text and a number. All numbers are placed before any words.
function paintLabels(frame) {
  const g = frame.g, labels = frame.labels.sort((a, b) => a.rank - b.rank).slice(0, MOST_LABELS);
  for (const label of labels.filter(label => label.step !== undefined)) {
    const width = Math.max(15, textWidth(g, String(label.step + 1), C.bold) + 7);
    label.badge = claim(frame, width, label.spots(width));
    if (label.badge) line(g, ...label.point, label.point[0], label.badge.y, C.dim, 0.5);
  }
  for (const label of labels) {
    const font = label.rank <= RANK.keyStep ? C.bold : C.font;
    const [text, place] = (label.step === undefined ? placeWords : placeBesideBadge)(frame, label, font) ?? [];
    if (place) {
      tint(g, place.x, place.x + place.width, place.y - 6.5, 13, C.page, 0.82);
      write(g, text, place.x + 2, place.y + 0.5, label.colour, font);
      frame.texts.push(text);
    }
    if (label.badge) paintBadge(g, label);
    for (const {x, y, width} of [place, label.badge].filter(Boolean)) {
      frame.hits.push({row: label.row, step: label.step, x1: x + 4, x2: x + width - 4, y1: y, y2: y, bias: 1});
    }
  }
}

function placeWords(frame, label, font) {
  for (const text of label.texts.filter(Boolean)) {
    const width = textWidth(frame.g, text, font) + 4, place = claim(frame, width, label.spots(width));
    if (place) return [text, place];
  }
}

// placeBesideBadge puts as much of the text as fits to the right of a step's number, or to the left if that has far more room.
function placeBesideBadge(frame, {badge, text: whole}, font) {
  if (!badge || !whole) return;
  const others = frame.taken.filter(o => o !== badge && sameLine(o, badge.y)), end = badge.x + badge.width;
  const right = Math.min(L.width, ...others.filter(o => o.x > badge.x).map(o => o.x - 8)) - end;
  const left = badge.x - Math.max(L.left, ...others.filter(o => o.x < badge.x).map(o => o.x + o.width + 16));
  const toRight = right >= Math.min(textWidth(frame.g, whole, font) + 6, left / 2);
  const text = fitText(frame.g, whole, font, (toRight ? right : left) - 6), width = textWidth(frame.g, text, font) + 4;
  if (text !== whole && text.length < 10) return;
  frame.taken.push({x: toRight ? end + 1 : badge.x - width - 1, y: badge.y, width});
  return [text, frame.taken.at(-1)];
}

function paintBadge(g, {step, rank, badge: {x, y, width}}) {
  const number = String(step + 1), filled = rank <= RANK.keyStep;
  g.beginPath();
  g.roundRect(x, y - 6.5, width, 13, 7);
  finish(g, rank === RANK.selected ? C.accent : filled ? C.ink : C.page, filled ? null : C.dim);
  write(g, number, x + (width - textWidth(g, number, C.bold)) / 2, y + 0.5, filled ? C.page : C.dim, C.bold);
}
