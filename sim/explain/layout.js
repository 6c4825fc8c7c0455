// Layout: which lane is where. What the oracle names comes first, so that it is seen
// without scrolling; then faults and nodes; the rest below.
const LABEL_WIDTH = 118;
const AXIS = 20;
const FAULTS = 24;
const HEADING = 20;
const GROUP = 38; // who leads, and its transactions below
const WITNESS = 28;
const CLIENT = 16;
const NODE_MIN = 40;
const NODE_MAX = 120;

const clients = [...new Set(ops.map((op) => op.client))].sort((a, b) => a - b);
const clientCount = clients.length;
const witnessClients = [...new Set(ops.filter((op) => op.witness).map((op) => op.client))];
// Below them come the clients that last wrote to the element.
const firstClients = [
  ...new Set([...witnessClients, ...ops.filter((op) => op.keyWrite).map((op) => op.client)]),
];
const otherClients = clients.filter((c) => !firstClients.includes(c));
const anyTouched = groups.some((group) => group.touched);
const firstGroups = groups.filter((group) => group.touched || !anyTouched);
const otherGroups = groups.filter((group) => group.touched === false && anyTouched);

// As high as there is room, and never too low to read.
function layoutFor(room) {
  const rows = [];
  let top = AXIS;
  const add = (kind, id, height) => {
    rows.push({ kind, id, top, height });
    top += height;
  };
  for (const client of firstClients) add("client", client, WITNESS);
  for (const group of firstGroups) add("group", group.id, GROUP);
  if (phases.length > 0) add("phases", 0, FAULTS);
  add("faults", 0, FAULTS);
  const node = Math.floor((room - top - 4) / raw.nodes);
  for (let n = 0; n < raw.nodes; n++) {
    add("node", n, Math.min(NODE_MAX, Math.max(NODE_MIN, node)));
  }
  if (otherGroups.length > 0) add("heading", "Other shards", HEADING);
  for (const group of otherGroups) add("group", group.id, GROUP);
  if (otherClients.length > 0) add("heading", "Other clients", HEADING);
  for (const client of otherClients) add("client", client, CLIENT);
  const byName = new Map(rows.map((row) => [`${row.kind}${row.id}`, row]));
  return {
    rows,
    height: top + 6,
    row: (kind, id) => byName.get(`${kind}${id}`),
    // The line that messages leave from and come to.
    nodeLine: (n) => {
      const row = byName.get(`node${n}`);
      return row.top + Math.round(row.height / 2);
    },
    nodesEnd: byName.get(`node${raw.nodes - 1}`).top + byName.get(`node${raw.nodes - 1}`).height,
  };
}

// Transactions of a shard that lie over each other go side by side: 0, 1, 2, and again.
const TXN_LANES = 3;
const laneOf = new Map();
(() => {
  const ends = groups.map(() => Array(TXN_LANES).fill(-Infinity));
  for (const txn of [...txns].sort((a, b) => a.at - b.at)) {
    if (txn.steps.length < 2) continue;
    const touched = [...new Set(txn.steps.map((step) => step.group))];
    const free = (lane) => touched.every((group) => ends[group][lane] < txn.at);
    const lane = [...Array(TXN_LANES).keys()].find(free) ?? txn.start % TXN_LANES;
    laneOf.set(txn, lane);
    for (const group of touched) ends[group][lane] = txn.until;
  }
})();
