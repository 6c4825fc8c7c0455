// Draw messages: the lanes of the nodes, with what they send each other, and the signs
// on them: crashes, starts, rare paths, logs and what the oracle names.
const LINES_MAX = 4000; // messages drawn at once
const FAINT_MAX = 500; // of those that have nothing to do with the witness

function drawable(message) {
  return message.from !== message.to && inView(message) && shown(message);
}

// Of a list that is too long, some from everywhere.
function thinned(list, most) {
  const every = Math.ceil(list.length / most);
  return every <= 1 ? list : list.filter((_, i) => i % every === 0);
}

// Of the messages in view that the filter lets through.
function drawnMessages() {
  const all = messages.filter(drawable);
  const strong = all.filter((message) => !faded(message));
  const drawn = thinned(strong, LINES_MAX);
  const faint = thinned(all.filter(faded), Math.min(FAINT_MAX, LINES_MAX - drawn.length));
  return { drawn, faint, left: drawn.length < strong.length ? strong.length : 0 };
}

function endsOf(message) {
  const x1 = xOf(message.at);
  const y1 = layout.nodeLine(message.from);
  const x2 = xOf(message.until);
  const y2 = layout.nodeLine(message.to);
  // What never left ends beside its sender.
  if (message.fate > ARRIVED && message.until === message.at) {
    return [x1, y1, x1 + 5, y1 + Math.sign(y2 - y1) * 14];
  }
  return [x1, y1, x2, y2];
}

function arrow(c, [x1, y1, x2, y2]) {
  const angle = Math.atan2(y2 - y1, x2 - x1);
  for (const turn of [-0.4, 0.4]) {
    line(c, x2, y2, x2 - 7 * Math.cos(angle + turn), y2 - 7 * Math.sin(angle + turn));
  }
}

function drawMessage(c, message, many) {
  const lost = message.fate > ARRIVED;
  const selected = message === view.selected;
  const ends = endsOf(message);
  c.strokeStyle = selected ? ink.accent : lost ? ink.bad : MESSAGE_COLOURS[message.kind];
  c.globalAlpha = selected ? 1 : many ? 0.4 : 0.85;
  c.lineWidth = selected ? 3 : many ? 1 : 1.4;
  c.setLineDash(lost ? [4, 3] : []);
  line(c, ...ends);
  c.setLineDash([]);
  if (lost) cross(c, ends[2], ends[3], 3);
  else if (!many) arrow(c, ends);
  hits.push({ item: message, line: ends });
}

// Returns how many there are in view where not all are drawn, else 0.
function drawMessages(c) {
  const { drawn, faint, left } = drawnMessages();
  c.strokeStyle = ink.soft;
  c.globalAlpha = 0.1;
  for (const message of faint) line(c, ...endsOf(message));
  for (const message of drawn) drawMessage(c, message, drawn.length > 400);
  if (view.selected && view.selected.type === "message") drawMessage(c, view.selected, false);
  c.globalAlpha = 1;
  c.lineWidth = 1;
  return left;
}

const SIGNS = {
  install: (c, x, y) => {
    c.fillStyle = MESSAGE_COLOURS.snapshot;
    c.fillRect(x - 5, y - 5, 10, 10);
  },
  crash: (c, x, y) => {
    c.strokeStyle = ink.bad;
    c.lineWidth = 3;
    cross(c, x, y, 6);
    c.lineWidth = 1;
  },
  start: (c, x, y) => {
    c.fillStyle = ink.good;
    shape(c, [
      [x, y - 7],
      [x + 9, y],
      [x, y + 7],
    ]);
  },
  probe: (c, x, y) => {
    c.fillStyle = ink.accent;
    diamond(c, x, y + 12, 3);
  },
  log: (c, x, y, mark) => {
    c.fillStyle = /ERROR/.test(mark.text) ? ink.bad : ink.soft;
    c.fillRect(x, y + 9, 2, 6);
  },
};

function drawNodes(c) {
  for (let n = 0; n < raw.nodes; n++) {
    const y = layout.nodeLine(n);
    c.strokeStyle = ink.soft;
    c.setLineDash([2, 6]);
    line(c, LABEL_WIDTH, y, width(), y);
    c.setLineDash([]);
    const up = lives.some((life) => life.actor === n && inView(life));
    c.fillStyle = ink.soft;
    if (!up) c.fillText("down", LABEL_WIDTH + 8, y - 9);
  }
  c.strokeStyle = ink.text;
  c.lineWidth = 2.5;
  for (const life of lives) {
    if (!inView(life)) continue;
    const y = layout.nodeLine(life.actor);
    line(c, Math.max(LABEL_WIDTH, xOf(life.at)), y, xOf(life.until), y);
  }
  c.lineWidth = 1;
  for (const mark of marks) {
    const ofNode = mark.actor >= 0 && mark.actor < raw.nodes;
    if (!SIGNS[mark.kind] || !ofNode || !inView(mark) || !shown(mark)) continue;
    const x = xOf(mark.at);
    const y = layout.nodeLine(mark.actor);
    SIGNS[mark.kind](c, x, y, mark);
    const below = mark.kind === "probe" || mark.kind === "log";
    hits.push({ item: mark, box: below ? [x - 4, y + 8, 8, 9] : [x - 7, y - 7, 16, 14] });
  }
}

// The halt that the verdict leads with, if any.
const halted = marks.find(
  (mark) =>
    mark.kind === "halt" && mark.at === raw.focus[1] && raw.clue.nodes.includes(mark.actor),
);
const verdict = { type: "verdict", at: raw.focus[1], until: raw.focus[1] };

// Where no operation is the witness: the nodes and shards that the oracle names, at its moment.
function drawVerdict(c) {
  if (!run.failed || witnessClients.length > 0 || !inView(verdict)) return;
  const x = xOf(verdict.at);
  const places = [
    ...raw.clue.nodes.map((n) => layout.nodeLine(n)),
    ...raw.clue.groups.filter((group) => group >= 0).map((g) => layout.row("group", g).top + 10),
  ];
  c.fillStyle = ink.bad;
  for (const y of places) {
    diamond(c, x, y, 8);
    hits.push({ item: verdict, box: [x - 9, y - 9, 18, 18] });
  }
  c.font = `bold 12px ${FONT}`;
  const text = halted ? `${actorName(halted.actor)} halts` : `${run.oracle} fails`;
  const wide = c.measureText(text).width;
  c.fillStyle = ink.back;
  c.fillRect(x - wide - 12, 1, wide + 12, AXIS - 2);
  c.fillStyle = ink.bad;
  c.fillText(text, x - wide - 6, 10);
  c.font = `12px ${FONT}`;
}
