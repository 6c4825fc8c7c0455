// View: the reader's hand: filters, zoom, selection.
const SPAN_MIN = 200; // microseconds
const DETAILS_OPEN_MAX = 3; // lines of the verdict; more are folded away
const WRITE_BEFORE = 2e5; // a write that began this shortly before the witness is shown with it
const BEFORE = 2e6; // shown before a failure that names no operation

function show(from, to) {
  const span = Math.min(Math.max(to - from, SPAN_MIN), run.end * 1.02 + SPAN_MIN);
  view.from = Math.min(Math.max(from, -run.end * 0.01), Math.max(0, run.end * 1.01 - span));
  view.to = view.from + span;
  redraw();
}

function zoom(factor, around) {
  const span = (view.to - view.from) * factor;
  const share = (around - view.from) / (view.to - view.from);
  show(around - span * share, around + span * (1 - share));
}

function pan(share) {
  const by = (view.to - view.from) * share;
  show(view.from + by, view.to + by);
}

// The witness's operations; where there are none, what the story marks just before the end.
function showFailure() {
  let [from, to] = raw.focus;
  if (run.failed && witnessClients.length === 0) {
    const named = story.filter((step) => step.named && step.at >= to - BEFORE);
    from = named.length > 0 && named[0].at < to ? named[0].at : to - BEFORE;
  }
  const writes = ops.filter((op) => op.keyWrite && op.at >= from - WRITE_BEFORE && op.at <= to);
  from = Math.min(from, ...writes.map((op) => op.at));
  if (!run.failed) from = 0;
  const margin = Math.max(5000, (to - from) * 0.08);
  byId("scroller").scrollTop = 0;
  show(from - margin, to + margin);
}

function select(item) {
  view.selected = item;
  showDetail(item);
  redraw();
}

// Brings the moment into view, and selects the item, if any.
function goTo(at, item) {
  view.cursor = at;
  select(item);
  const span = view.to - view.from;
  if (at < view.from || at > view.to) show(at - span / 2, at + span / 2);
}

let pending = false;
function redraw() {
  if (pending) return;
  pending = true;
  requestAnimationFrame(() => {
    pending = false;
    const left = drawLanes();
    drawOverview();
    listEvents();
    const covered = `Messages cover ${seconds(raw.covered[0])} to ${seconds(raw.covered[1])}. `;
    byId("hint").textContent =
      (left > 0 ? `${left} messages in view; zoom in to see all. ` : "") +
      (raw.left_out > 0 ? `Up to ${raw.left_out} distant items are omitted. ` : "") +
      `${raw.omitted > 0 ? covered : ""}Zoom: wheel, + or -. Move: drag or arrows. Story: n, p. Deselect: Esc.`;
  });
}

function setUpHead() {
  document.title = `${run.failed ? run.oracle : "ok"}: ${run.name} seed ${run.seed}`;
  byId("badge").textContent = run.failed ? `FAILED ${run.oracle}` : "ok";
  byId("badge").classList.toggle("failed", run.failed);
  byId("title").textContent = `${run.name}, seed ${run.seed}`;
  byId("facts").textContent =
    `${raw.nodes} nodes, ${groups.filter((g) => g.slots !== "").length} shards, ` +
    `${clientCount} clients, ${(run.end / 1e6).toFixed(1)} s`;
  byId("facts").title = `${run.events} events, trace ${run.trace}\n${run.options}`;
  byId("oracle").hidden = !run.failed;
  const [reason, ...details] = run.message.split("\n");
  byId("reason").textContent = reason;
  byId("cause").textContent = run.cause;
  byId("cause").hidden = run.cause === "";
  byId("details").textContent = details.map((line) => line.replace(/^ {4}/, "")).join("\n");
  byId("more").hidden = details.length === 0;
  byId("more").open = details.length <= DETAILS_OPEN_MAX;
  byId("more").addEventListener("toggle", redraw);
  byId("replay").textContent = byId("replay").title = run.replay;
  byId("copy").addEventListener("click", () =>
    navigator.clipboard.writeText(run.replay).then(() => {
      byId("copy").textContent = "Copied";
    }),
  );
}

function setUpLegend() {
  const signs = [
    ["◆", "--bad", "named by the oracle"],
    ["✕", "--bad", "crash or halt"],
    ["■", MESSAGE_COLOURS.snapshot, "snapshot install"],
    ["▶", "--good", "start"],
    ["- - ✕", "--bad", "message lost"],
    ["◆", "--accent", "probe"],
    ...Object.entries(OUTCOME_COLOURS).map(([name, c], i) => [
      "▬",
      c,
      i === 0 ? `transaction ${name}` : name,
    ]),
  ];
  for (const [sign, colour, text] of signs) {
    const entry = element("span");
    const mark = element("b", sign);
    mark.style.color = colour.startsWith("--") ? `var(${colour})` : colour;
    entry.append(mark, text);
    byId("legend").append(entry);
  }
}

const KIND_TITLES = {
  entries: "Raft messages that carry log entries",
  call: "Requests from gateways to shards, and their responses",
  answer: "Raft replies",
  beat: "Raft heartbeats",
  lost: "Replies and heartbeats that were lost",
  probe: "Rarely taken code paths that the run reached",
};

function setUpKinds() {
  for (const [kind, on] of filter.kinds) {
    const box = element("input");
    box.type = "checkbox";
    box.checked = on;
    box.dataset.kind = kind;
    box.addEventListener("change", () => {
      filter.kinds.set(kind, box.checked);
      redraw();
    });
    const swatch = element("span", undefined, "swatch");
    swatch.style.background = MESSAGE_COLOURS[kind] || "var(--accent)";
    const label = element("label");
    label.title = KIND_TITLES[kind] || "";
    label.append(box, swatch, kind);
    byId("kinds").append(label);
  }
}

function setUpFilters() {
  setUpKinds();
  byId("fadeLabel").hidden = !filter.fade;
  byId("fade").checked = filter.fade;
  byId("fade").addEventListener("change", () => {
    filter.fade = byId("fade").checked;
    redraw();
  });
  const group = byId("group");
  group.append(new Option("all shards", "-1"));
  groups.forEach(({ name, id }) => group.append(new Option(name, String(id))));
  group.addEventListener("change", () => {
    filter.group = Number(group.value);
    redraw();
  });
  byId("find").addEventListener("input", () => {
    filter.find = byId("find").value.trim().toLowerCase();
    const found = filter.find === "" ? [] : everything.filter(shown);
    byId("found").textContent = filter.find === "" ? "" : `${found.length} found`;
    if (found.length > 0 && !found.some(inView)) show(found[0].at - 20000, found[0].at + 20000);
    redraw();
  });
}

function setUpKeys() {
  const middle = () => (view.from + view.to) / 2;
  const keys = {
    "+": () => zoom(0.6, middle()),
    "=": () => zoom(0.6, middle()),
    "-": () => zoom(1 / 0.6, middle()),
    0: () => show(0, run.end),
    f: showFailure,
    n: () => showStep(told + 1),
    p: () => showStep(told - 1),
    "/": () => byId("find").focus(),
    ArrowLeft: () => pan(-0.3),
    ArrowRight: () => pan(0.3),
    Escape: () => select(null),
  };
  byId("in").addEventListener("click", keys["+"]);
  byId("out").addEventListener("click", keys["-"]);
  byId("earlier").addEventListener("click", keys.ArrowLeft);
  byId("later").addEventListener("click", keys.ArrowRight);
  byId("whole").addEventListener("click", keys["0"]);
  byId("failure").addEventListener("click", showFailure);
  for (const tab of ["story", "events"]) {
    byId(`${tab}Tab`).addEventListener("click", () => openTab(tab));
  }
  document.addEventListener("keydown", (event) => {
    const typing = /SELECT/.test(event.target.tagName) || event.target.type === "search";
    if (event.key === "Escape") event.target.blur();
    if (typing || event.ctrlKey || event.metaKey || event.altKey || !keys[event.key]) return;
    keys[event.key]();
    event.preventDefault();
  });
}

// Says what lies below the mouse.
function tell(event) {
  const item = itemAt(event.offsetX, event.offsetY);
  const tip = byId("tip");
  tip.hidden = !item;
  canvas.style.cursor = item ? "pointer" : "";
  if (!item) return;
  const fate = item.type === "message" ? ` (${FATES[item.fate]})` : "";
  const who = actorOf(item) >= 0 ? `${actorName(actorOf(item))} ` : "";
  tip.textContent = `${who}${describe(item).slice(0, 200)}${fate}`;
  tip.style.left = `${Math.min(event.clientX + 14, window.innerWidth - 430)}px`;
  const below = event.clientY < window.innerHeight - 120;
  tip.style.top = below ? `${event.clientY + 16}px` : "";
  tip.style.bottom = below ? "" : `${window.innerHeight - event.clientY + 10}px`;
}

function setUpMouse() {
  canvas.addEventListener(
    "wheel",
    (event) => {
      if (event.shiftKey) return;
      event.preventDefault();
      zoom(event.deltaY > 0 ? 1.25 : 0.8, timeAt(event.offsetX));
    },
    { passive: false },
  );
  let drag = null;
  canvas.addEventListener("pointerdown", (event) => {
    drag = { x: event.offsetX, from: view.from, to: view.to, moved: false };
    canvas.setPointerCapture(event.pointerId);
  });
  canvas.addEventListener("pointermove", (event) => {
    if (!drag) return tell(event);
    if (Math.abs(event.offsetX - drag.x) < 4) return;
    drag.moved = true;
    canvas.classList.add("dragging");
    const by = ((drag.x - event.offsetX) / (width() - LABEL_WIDTH)) * (drag.to - drag.from);
    show(drag.from + by, drag.to + by);
  });
  canvas.addEventListener("pointerup", (event) => {
    if (drag && !drag.moved) select(itemAt(event.offsetX, event.offsetY));
    drag = null;
    canvas.classList.remove("dragging");
  });
  canvas.addEventListener("pointerleave", () => {
    byId("tip").hidden = true;
  });
  overview.addEventListener("click", (event) => {
    const at = (event.offsetX / overview.clientWidth) * run.end;
    const half = (view.to - view.from) / 2;
    show(at - half, at + half);
  });
  window.addEventListener("resize", redraw);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", redraw);
}

setUpHead();
setUpLegend();
setUpFilters();
setUpKeys();
setUpMouse();
listStory();
openTab("story");
document.querySelector("#story button.witness")?.scrollIntoView({ block: "start" });
showFailure();
