// Places the words of one frame so that none overlaps another. A label that finds no room is left out.

const RANK = {selected: 0, keyStep: 1, band: 2, step: 3, trouble: 4, operation: 5, message: 6, mark: 7};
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

// claim returns the first free rectangle of that width at one of the spots, and reserves it. A spot is a left edge and a
// vertical centre.
function claim(frame, width, spots) {
  for (const [left, y] of spots) {
    const x = clamp(left, L.left + 2, L.width - width - 2);
    if (x + width > L.width || y < L.top + 4 || y > L.height - LABEL_HEIGHT / 2) continue;
    if (frame.taken.some(o => x < o.x + o.width + 3 && o.x < x + width + 3 && Math.abs(o.y - y) < LABEL_HEIGHT)) continue;
    frame.taken.push({x, y, width});
    return frame.taken.at(-1);
  }
}

// paintLabels draws the labels by rank. A label has texts from the longest to the shortest, and the function spots, which
// lists the places for a width. The label of a step starts with its number, which all steps get before any gets words.
function paintLabels(frame) {
  const g = frame.g, labels = frame.labels.sort((a, b) => a.rank - b.rank).slice(0, MOST_LABELS);
  const badgeWidth = label => label.step === undefined ? 0 : Math.max(15, textWidth(g, String(label.step + 1), C.bold) + 8);
  const reserve = label => label.place = claim(frame, badgeWidth(label), label.spots(badgeWidth(label)));
  const steps = labels.filter(label => label.step !== undefined);
  const numbersFirst = steps.length * 40 < L.width - L.left;
  for (const label of steps) if (numbersFirst || label.rank <= RANK.keyStep) reserve(label);
  for (const label of labels) {
    const font = label.rank <= RANK.keyStep ? C.bold : C.font, badge = badgeWidth(label);
    if (label.place) frame.taken.splice(frame.taken.indexOf(label.place), 1);
    let text, place;
    for (text of badge ? [...label.texts, ""] : label.texts.filter(Boolean)) {
      const width = badge + (text ? textWidth(g, text, font) + 4 : 0);
      if (place = claim(frame, width, label.spots(width))) break;
    }
    if (!place) continue;
    if (text) {
      tint(g, place.x + badge, place.x + place.width, place.y - 6.5, 13, C.page, 0.82);
      write(g, text, place.x + badge + 2, place.y + 0.5, label.colour, font);
      frame.texts.push(text);
    }
    if (badge) paintBadge(g, label, place, badge);
    if (label.row !== undefined) frame.hits.push({row: label.row, step: label.step, x1: place.x + 4, x2: place.x + place.width - 4, y1: place.y, y2: place.y, bias: 1});
  }
}

function paintBadge(g, label, {x, y}, width) {
  const number = String(label.step + 1), filled = label.rank <= RANK.keyStep;
  g.beginPath();
  g.roundRect(x, y - 7, width, 14, 7);
  finish(g, label.rank === RANK.selected ? C.accent : filled ? C.ink : C.page, filled ? null : C.dim);
  write(g, number, x + (width - textWidth(g, number, C.bold)) / 2, y + 0.5, filled ? C.page : C.dim, C.bold);
}
