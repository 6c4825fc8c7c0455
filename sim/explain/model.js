// Model: the run as the page's other parts see it. Times are microseconds.
const raw = JSON.parse(document.getElementById("data").textContent);
const run = raw.run;

// The numbers of TraceEvent::Kind and RecordedMessage::Fate.
const MARK_KINDS = [
  "phase",
  "fault",
  "start",
  "crash",
  "leads",
  "follows",
  "log",
  "probe",
  "halt",
  "install",
];
const FATES = [
  "in flight at the end",
  "arrived",
  "dropped",
  "lost: the link was cut",
  "lost: the queue was full",
  "lost: the receiver was down",
  "lost: the connection was reset",
];
const ARRIVED = 1;
const OF_MESSAGE = [
  ["snapshot", /[Ss]napshot/],
  ["vote", /Vote|TimeoutNow/],
  ["entries", / Append .*\[/],
  ["call", /request|response/],
  ["hello", /hello|admit/],
  ["answer", /Reply/],
  ["beat", /./],
];
// What tells no news most of the time. That it is lost may be news.
const QUIET = ["answer", "beat"];
const kindOf = (kind, fate) => (fate > ARRIVED && QUIET.includes(kind) ? "lost" : kind);

function kindOfMessage(text) {
  const found = OF_MESSAGE.find(([, pattern]) => pattern.test(text));
  return found ? found[0] : "beat";
}

function actorName(actor) {
  if (actor < 0) return "world";
  return actor >= 1000 ? `client${actor - 1000}` : (raw.names[actor] ?? `node${actor + 1}`);
}

function seconds(us) {
  return `${Math.floor(us / 1e6)}.${String(Math.floor(us % 1e6)).padStart(6, "0")}s`;
}

const groups = raw.groups.map(([name, slots, touched], id) => ({
  id,
  name,
  slots,
  touched: touched === 1,
}));

const kindOfString = raw.strings.map(kindOfMessage);
const messages = raw.messages.map(([id, from, to, sent, until, fate, text]) => ({
  type: "message",
  id,
  from,
  to,
  at: sent,
  until,
  fate,
  string: text,
  text: raw.strings[text],
  kind: kindOf(kindOfString[text], fate),
}));

const marks = raw.marks.map(([kind, at, actor, group, term, text], id) => ({
  type: "mark",
  id,
  kind: MARK_KINDS[kind],
  at,
  until: at,
  actor,
  group,
  term,
  text,
}));

// The crash that follows a halt has the halt's reason.
marks.forEach((mark, i) => {
  if (mark.kind !== "halt") return;
  const crash = marks.find(
    (other, j) => j > i && other.kind === "crash" && other.actor === mark.actor,
  );
  if (crash) crash.halt = mark;
});

const ops = raw.ops.map(
  ([client, at, until, text, result, attempts, witness, brief, session, sequence, keyWrite], id) => ({
    type: "op",
    id,
    client,
    at,
    until: until < 0 ? run.end : until,
    answered: until >= 0,
    text,
    brief,
    result,
    attempts,
    session,
    sequence,
    witness: witness === 1,
    keyWrite: keyWrite === 1,
    outcome: until < 0 ? "none" : result.split(" ")[0],
  }),
);

// Each from its first step in a shard's log to its last.
const txns = raw.txns.map(([start, commit, outcome, op, named, steps]) => ({
  type: "txn",
  id: start,
  start,
  commit,
  outcome,
  op: op < 0 ? null : ops[op],
  named: named === 1,
  steps: steps.map(([at, group, what, index, term]) => ({ at, group, what, index, term })),
  at: steps[0][0],
  until: steps[steps.length - 1][0],
}));

const story = raw.story.map(([at, actor, named, text]) => ({
  at,
  actor,
  named: named === 1,
  text,
}));

// From one mark of a state to the mark that ends it: who leads, who is up.
function spans(begins, endsIt, keyOf) {
  const open = new Map();
  const out = [];
  const close = (key, at) => {
    const span = open.get(key);
    if (!span) return;
    open.delete(key);
    span.until = at;
    out.push(span);
  };
  for (const mark of marks) {
    for (const key of [...open.keys()]) if (endsIt(mark, key, open.get(key))) close(key, mark.at);
    if (mark.kind === begins) open.set(keyOf(mark), { ...mark, type: "span" });
  }
  for (const key of [...open.keys()]) close(key, run.end);
  return out;
}

const leaderships = spans(
  "leads",
  (mark, key, span) =>
    (mark.kind === "crash" && mark.actor === span.actor) ||
    ((mark.kind === "follows" || mark.kind === "leads") &&
      mark.actor === span.actor &&
      mark.group === span.group),
  (mark) => `${mark.actor}/${mark.group}`,
);
// Who still takes itself for the leader when a newer term has another.
for (const span of leaderships) {
  const newer = leaderships.filter(
    (other) => other.group === span.group && other.term > span.term && other.at < span.until,
  );
  span.deposed = Math.min(span.until, ...newer.map((other) => Math.max(span.at, other.at)));
}
const lives = spans(
  "start",
  (mark, key, span) => mark.kind === "crash" && mark.actor === span.actor,
  (mark) => mark.actor,
);
// The phases of a live migration; other runs have no source.
const phases = raw.names.includes("source1")
  ? spans(
      "phase",
      (mark) => mark.kind === "phase",
      () => 0,
    )
  : [];

function describeMark(mark) {
  const group = mark.group < 0 ? "" : groups[mark.group].name;
  switch (mark.kind) {
    case "leads":
      return `becomes leader of ${group} in term ${mark.term}`;
    case "follows":
      return `steps down as leader of ${group}`;
    case "start":
      return "starts";
    case "crash":
      return mark.halt ? `exits after halting: ${mark.halt.text}` : `crashes: ${mark.text}`;
    case "halt":
      return `halts: ${mark.text}`;
    case "install":
      return `installs a snapshot of ${group} at index ${mark.text}`;
    case "phase":
      return `phase: ${mark.text}`;
    case "probe":
      return `reaches ${mark.text}`;
    default:
      return mark.text;
  }
}

function describe(item) {
  if (item.type === "message") return `to ${actorName(item.to)}: ${item.text}`;
  if (item.type === "op") {
    const answer = item.answered ? item.result : "no answer";
    return `${item.witness ? "◆ " : ""}${item.brief} -> ${answer}`;
  }
  if (item.type === "txn") {
    const shards = new Set(item.steps.map((step) => groups[step.group].name));
    return `transaction ${item.start} ${item.outcome} on ${[...shards].join(", ")}`;
  }
  if (item.type === "span") return describeMark({ ...item, kind: "leads" });
  if (item.type === "verdict") return run.message;
  return describeMark(item);
}

function actorOf(item) {
  if (item.type === "message") return item.from;
  if (item.type === "op") return 1000 + item.client;
  if (item.type === "txn") return item.op ? 1000 + item.op.client : -1;
  return item.actor;
}

const everything = [...messages, ...marks, ...ops, ...txns].sort((a, b) => a.at - b.at);
