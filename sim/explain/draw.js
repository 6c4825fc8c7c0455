// Draw: the lanes of faults, shards, transactions and clients, the overview, and what
// lies where. draw_messages.js has the nodes' lanes.
const byId = (id) => document.getElementById(id);
const canvas = byId("lanes");
const overview = byId("overview");
const view = { from: 0, to: run.end, selected: null };
const FONT = 'system-ui, "DejaVu Sans", sans-serif';

// Okabe and Ito's colours, which the colour-blind tell apart; red alone is for failures.
const NODE_COLOURS = ["#0072b2", "#e69f00", "#009e73", "#cc79a7", "#56b4e9", "#b5a800", "#8c8c8c"];
const MESSAGE_COLOURS = {
  entries: "#0072b2",
  vote: "#cc79a7",
  call: "#009e73",
  snapshot: "#e69f00",
  hello: "#8c8c8c",
  answer: "#56b4e9",
  beat: "#a0a0a0",
  lost: "#c4320a",
};
const PHASE_COLOURS = [
  [/^(cutover|rollback)/, "#e69f00"],
  [/^backfilling/, "#cc79a7"],
  [/^streaming to the cluster/, "#56b4e9"],
  [/^streaming to the source/, "#009e73"],
];
const OUTCOME_COLOURS = { committed: "#009e73", aborted: "#e69f00", undecided: "#cc79a7" };

// The theme's colours, read once for each picture.
let ink = {};
function readInk() {
  const style = getComputedStyle(document.documentElement);
  for (const name of ["back", "panel", "line", "text", "soft", "good", "bad", "warn", "accent"]) {
    ink[name] = style.getPropertyValue(`--${name}`).trim();
  }
}

let layout = layoutFor(0);
// What was drawn, in order: { item, box: [x, y, width, height] } or
// { item, line: [x1, y1, x2, y2] }.
let hits = [];

function width() {
  return canvas.clientWidth;
}
function xOf(us) {
  return LABEL_WIDTH + ((us - view.from) / (view.to - view.from)) * (width() - LABEL_WIDTH - 8);
}
function timeAt(x) {
  return view.from + ((x - LABEL_WIDTH) / (width() - LABEL_WIDTH - 8)) * (view.to - view.from);
}
function inView(item) {
  return item.until >= view.from && item.at <= view.to;
}

function fit(target, height) {
  const ratio = window.devicePixelRatio || 1;
  target.style.height = `${height}px`;
  target.width = Math.round(target.clientWidth * ratio);
  target.height = Math.round(height * ratio);
  const context = target.getContext("2d");
  context.setTransform(ratio, 0, 0, ratio, 0, 0);
  context.clearRect(0, 0, target.clientWidth, height);
  context.font = `12px ${FONT}`;
  context.textBaseline = "middle";
  return context;
}

function line(c, x1, y1, x2, y2) {
  c.beginPath();
  c.moveTo(x1, y1);
  c.lineTo(x2, y2);
  c.stroke();
}

function cross(c, x, y, r) {
  line(c, x - r, y - r, x + r, y + r);
  line(c, x - r, y + r, x + r, y - r);
}

function shape(c, points) {
  c.beginPath();
  points.forEach(([x, y], i) => (i === 0 ? c.moveTo(x, y) : c.lineTo(x, y)));
  c.closePath();
  c.fill();
}

function diamond(c, x, y, r) {
  shape(c, [
    [x, y - r],
    [x + r, y],
    [x, y + r],
    [x - r, y],
  ]);
}

// Writes as much of the text as there is room for; nothing where that says nothing.
function label(c, text, x, y, room) {
  const wide = c.measureText(text).width;
  if (wide <= room) return c.fillText(text, x, y);
  const size = Math.floor((text.length * (room - 10)) / wide);
  if (size >= 4) c.fillText(`${text.slice(0, size)}…`, x, y);
}

function drawAxis(c) {
  const span = view.to - view.from;
  const rough = span / Math.max(2, (width() - LABEL_WIDTH) / 130);
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = [1, 2, 5, 10].map((m) => m * power).find((s) => s >= rough);
  const digits = Math.max(0, Math.min(6, 6 - Math.floor(Math.log10(step))));
  c.strokeStyle = ink.line;
  c.fillStyle = ink.soft;
  for (let t = Math.ceil(view.from / step) * step; t <= view.to; t += step) {
    const x = xOf(t);
    c.globalAlpha = 0.6;
    line(c, x, AXIS - 2, x, layout.height);
    c.globalAlpha = 1;
    const text = `${(t / 1e6).toFixed(digits)} s`;
    if (x + c.measureText(text).width < width()) c.fillText(text, x + 3, 10);
  }
}

function drawRows(c) {
  for (const row of layout.rows) {
    const named =
      (row.kind === "node" && raw.clue.nodes.includes(row.id)) ||
      (row.kind === "client" && row.height === WITNESS);
    if (named) {
      c.fillStyle = ink.bad;
      c.globalAlpha = 0.07;
      c.fillRect(0, row.top, width(), row.height);
      c.globalAlpha = 1;
    }
    c.strokeStyle = ink.line;
    if (row.height > CLIENT) line(c, 0, row.top + 0.5, width(), row.top + 0.5);
  }
}

function drawFocus(c) {
  if (!run.failed || raw.focus[1] < view.from || raw.focus[0] > view.to) return;
  const right = xOf(raw.focus[1]);
  if (witnessClients.length > 0) {
    const left = Math.max(LABEL_WIDTH, xOf(raw.focus[0]));
    c.fillStyle = ink.bad;
    c.globalAlpha = 0.05;
    c.fillRect(left, AXIS, Math.max(3, right - left), layout.nodesEnd - AXIS);
    c.globalAlpha = 1;
    return;
  }
  c.strokeStyle = ink.bad;
  c.lineWidth = 2;
  line(c, right, AXIS, right, layout.nodesEnd);
  c.lineWidth = 1;
}

// Who leads the shard, in the leader's colour; a thin line below, where it is deposed and
// does not know.
function drawLeader(c, span) {
  const row = layout.row("group", span.group);
  const left = Math.max(LABEL_WIDTH, xOf(span.at));
  const wide = Math.max(2, xOf(span.deposed) - left);
  const box = [left, row.top + 3, wide, 15];
  c.fillStyle = NODE_COLOURS[span.actor % NODE_COLOURS.length];
  if (span.until > span.deposed) {
    const begin = Math.max(LABEL_WIDTH, xOf(span.deposed));
    const rest = [begin, row.top + 18, xOf(span.until) - begin, 3];
    c.fillRect(...rest);
    hits.push({ item: span, box: rest });
  }
  if (xOf(span.deposed) < LABEL_WIDTH) return;
  c.globalAlpha = view.selected === span ? 0.8 : 0.4;
  c.fillRect(...box);
  c.globalAlpha = 1;
  c.fillRect(left, row.top + 3, 2, 15);
  c.fillStyle = ink.text;
  label(c, `${actorName(span.actor)} leads, term ${span.term}`, left + 6, row.top + 11, wide - 10);
  hits.push({ item: span, box });
}

function drawLeaders(c) {
  for (const span of leaderships) {
    if (inView(span) && layout.row("group", span.group)) drawLeader(c, span);
  }
}

function txnTop(txn, group) {
  return layout.row("group", group).top + 21 + (laneOf.get(txn) ?? 0) * 5;
}

// On each shard a bar from the first step to the last, and a line that ties them together.
function drawTransaction(c, txn) {
  const strong = txn.named || txn === view.selected || (view.selected && txn.op === view.selected);
  c.fillStyle = c.strokeStyle = OUTCOME_COLOURS[txn.outcome];
  c.globalAlpha = strong ? 1 : filter.fade ? 0.3 : 0.7;
  const tops = [];
  for (const group of new Set(txn.steps.map((step) => step.group))) {
    const steps = txn.steps.filter((step) => step.group === group);
    const left = xOf(steps[0].at);
    if (left > width() || xOf(steps[steps.length - 1].at) < LABEL_WIDTH) continue;
    const wide = Math.max(steps.length > 1 ? 4 : 3, xOf(steps[steps.length - 1].at) - left);
    const top = txnTop(txn, group);
    c.fillRect(left, top, wide, strong ? 5 : 4);
    if (strong) diamond(c, xOf(steps[steps.length - 1].at), top + 2.5, 4.5);
    tops.push(top);
    hits.push({ item: txn, box: [left - 2, top - 1, wide + 4, 6] });
  }
  if (tops.length > 1) {
    const x = xOf(txn.at) + 0.5;
    c.globalAlpha *= 0.6;
    line(c, x, Math.min(...tops), x, Math.max(...tops) + 4);
  }
  c.globalAlpha = 1;
}

function drawTransactions(c) {
  const all = txns.filter((txn) => inView(txn) && ofGroup(txn));
  for (const txn of all) if (!txn.named) drawTransaction(c, txn);
  for (const txn of all) if (txn.named) drawTransaction(c, txn);
}

function drawPhases(c) {
  const row = layout.row("phases", 0);
  for (const phase of phases.filter(inView)) {
    const left = Math.max(LABEL_WIDTH, xOf(phase.at));
    const wide = Math.max(2, Math.min(width(), xOf(phase.until)) - left);
    const known = PHASE_COLOURS.find(([pattern]) => pattern.test(phase.text));
    c.fillStyle = known ? known[1] : ink.soft;
    c.globalAlpha = 0.4;
    c.fillRect(left, row.top + 2, wide, row.height - 4);
    c.globalAlpha = 1;
    c.fillStyle = ink.text;
    label(c, phase.text, left + 4, row.top + row.height / 2, wide - 8);
    hits.push({ item: marks[phase.id], box: [left, row.top, wide, row.height] });
  }
}

function drawFaults(c) {
  const row = layout.row("faults", 0);
  let end = -Infinity;
  for (const mark of marks) {
    if ((mark.kind !== "fault" && mark.kind !== "phase") || !inView(mark) || !shown(mark)) continue;
    const x = xOf(mark.at);
    c.strokeStyle = c.fillStyle = mark.kind === "fault" ? ink.warn : ink.accent;
    c.globalAlpha = mark === view.selected ? 1 : 0.35;
    line(c, x, row.top + 3, x, layout.nodesEnd);
    c.globalAlpha = 1;
    c.fillRect(x - 1, row.top + 1, 3, 6);
    hits.push({ item: mark, box: [x - 4, row.top, 8, row.height] });
    if (x < end) continue;
    // Below the signs of those that follow at once.
    const text = mark.text.replace(/^at \S+ /, "");
    const room = Math.min(230, width() - x - 6);
    label(c, text, x - 1, row.top + 16, room);
    end = x + 10 + Math.min(room, c.measureText(text).width);
  }
}

// From the client down to the nodes that it asked, one after the other.
function drawAttempts(c, op, row) {
  c.strokeStyle = c.fillStyle = op === view.selected ? ink.accent : ink.bad;
  c.setLineDash([1, 4]);
  for (const [at, node] of op.attempts) {
    const x = xOf(at);
    if (x < LABEL_WIDTH || node < 0) continue;
    line(c, x, row.top + row.height, x, layout.nodeLine(node));
    c.fillRect(x - 2.5, layout.nodeLine(node) - 2.5, 5, 5);
  }
  c.setLineDash([]);
}

function drawOp(c, op) {
  const row = layout.row("client", op.client);
  const left = Math.max(LABEL_WIDTH, xOf(op.at));
  const wide = Math.max(3, xOf(op.until) - left);
  const box = [left, row.top + 2, wide, row.height - 4];
  const colour = op.outcome === "ok" ? ink.good : op.outcome === "failed" ? ink.soft : ink.warn;
  c.fillStyle = colour;
  c.globalAlpha = op.witness || op === view.selected ? 0.35 : 0.25;
  c.fillRect(...box);
  c.globalAlpha = 1;
  c.fillRect(left, row.top + 2, 2, row.height - 4);
  hits.push({ item: op, box });
  if (op.witness || op.keyWrite || op === view.selected) {
    c.strokeStyle = op.witness ? ink.bad : ink.accent;
    c.lineWidth = 2;
    c.strokeRect(left, row.top + 2, wide, row.height - 4);
    c.lineWidth = 1;
    drawAttempts(c, op, row);
  }
  c.fillStyle = ink.text;
  const text = op.witness ? `◆ ${op.brief}` : op.brief;
  label(c, text, left + 6, row.top + row.height / 2 + 0.5, wide - 10);
}

function drawOps(c) {
  const all = ops.filter((op) => inView(op) && shown(op));
  for (const op of all) if (!op.witness) drawOp(c, op);
  for (const op of all) if (op.witness) drawOp(c, op);
}

// The moment of the step of the story that is looked at.
function drawCursor(c) {
  if (view.cursor === undefined || view.cursor < view.from || view.cursor > view.to) return;
  c.strokeStyle = ink.accent;
  line(c, xOf(view.cursor), 0, xOf(view.cursor), layout.height);
}

function ledBy(node) {
  const at = Math.min(view.to, run.end);
  const led = leaderships.filter((s) => s.actor === node && s.at <= at && s.deposed >= at);
  const names = led.map((span) => groups[span.group].name.replace("shard=", ""));
  return names.length === 0 ? "" : `leads ${names.join(" ")}`;
}

const ROW_LABELS = {
  client: (id) => [`client${id}`, ""],
  group: (id) => [groups[id].name, groups[id].slots === "" ? "" : `slots ${groups[id].slots}`],
  phases: () => ["migration", ""],
  faults: () => ["faults", ""],
  node: (id) => [actorName(id), ledBy(id)],
  heading: (id) => [id, ""],
};

function drawLabels(c) {
  c.fillStyle = ink.back;
  c.fillRect(0, AXIS, LABEL_WIDTH - 2, layout.height);
  for (const row of layout.rows) {
    const [name, below] = ROW_LABELS[row.kind](row.id);
    const middle = row.top + row.height / 2 + 0.5;
    const named =
      (row.kind === "client" && row.height === WITNESS) ||
      (row.kind === "node" && raw.clue.nodes.includes(row.id)) ||
      (row.kind === "group" && raw.clue.groups.includes(row.id));
    c.font = `${named || row.kind === "node" ? "bold " : ""}12px ${FONT}`;
    const minor = row.height === CLIENT || row.kind === "heading";
    c.fillStyle = named ? ink.bad : minor ? ink.soft : ink.text;
    c.fillText(named ? `◆ ${name}` : name, 10, below === "" ? middle : middle - 8);
    c.font = `11px ${FONT}`;
    c.fillStyle = ink.soft;
    if (below !== "") label(c, below, 10, middle + 8, LABEL_WIDTH - 14);
    if (row.kind !== "node") continue;
    c.fillStyle = NODE_COLOURS[row.id % NODE_COLOURS.length];
    c.fillRect(0, row.top + 4, 4, row.height - 8);
  }
  c.font = `12px ${FONT}`;
}

function drawOverview() {
  const c = fit(overview, 40);
  const wide = overview.clientWidth;
  const at = (us) => (us / run.end) * wide;
  c.fillStyle = ink.panel;
  c.fillRect(0, 0, wide, 40);
  const rows = { fault: [ink.warn, 4, 9], crash: [ink.bad, 15, 8], leads: [ink.soft, 25, 8] };
  for (const mark of marks) {
    if (!rows[mark.kind]) continue;
    const [colour, top, high] = rows[mark.kind];
    c.fillStyle = mark.kind === "leads" ? NODE_COLOURS[mark.actor % NODE_COLOURS.length] : colour;
    c.fillRect(at(mark.at), top, 2, high);
  }
  if (run.failed) {
    c.fillStyle = ink.bad;
    c.globalAlpha = 0.25;
    c.fillRect(at(raw.focus[0]), 0, Math.max(3, at(raw.focus[1]) - at(raw.focus[0])), 40);
    c.globalAlpha = 1;
  }
  c.strokeStyle = ink.accent;
  c.lineWidth = 2;
  c.strokeRect(at(view.from) + 1, 1, Math.max(4, at(view.to) - at(view.from) - 2), 38);
}

// Returns how many messages there are in view where not all are drawn, else 0.
function drawLanes() {
  readInk();
  hits = [];
  layout = layoutFor(byId("scroller").clientHeight);
  const c = fit(canvas, layout.height);
  drawRows(c);
  drawAxis(c);
  drawFocus(c);
  const left = drawMessages(c);
  drawPhases(c);
  drawFaults(c);
  drawNodes(c);
  drawLeaders(c);
  drawTransactions(c);
  drawOps(c);
  drawVerdict(c);
  drawCursor(c);
  drawLabels(c);
  return left;
}

function distanceToLine(px, py, [x1, y1, x2, y2]) {
  const dx = x2 - x1;
  const dy = y2 - y1;
  const along = ((px - x1) * dx + (py - y1) * dy) / (dx * dx + dy * dy || 1);
  const part = Math.max(0, Math.min(1, along));
  return Math.hypot(px - x1 - part * dx, py - y1 - part * dy);
}

// What is drawn at a point of the canvas, the uppermost first; null where nothing is near.
function itemAt(x, y) {
  let best = null;
  let nearest = 6;
  for (const hit of hits) {
    if (hit.box) {
      const [left, top, wide, high] = hit.box;
      if (x >= left && x <= left + wide && y >= top && y <= top + high) {
        best = hit.item;
        nearest = 0;
      }
      continue;
    }
    const distance = distanceToLine(x, y, hit.line);
    if (distance >= nearest) continue;
    best = hit.item;
    nearest = distance;
  }
  return best;
}
