// Lists: what led to the failure, the events in view, and what was clicked in full.
const EVENTS_MAX = 400; // rows of the list

function element(tag, text, className) {
  const made = document.createElement(tag);
  if (text !== undefined) made.textContent = text;
  if (className) made.className = className;
  return made;
}

function facts(pairs) {
  const list = element("dl");
  for (const [name, value] of pairs) list.append(element("dt", name), element("dd", value));
  return list;
}

function link(text, item) {
  const button = element("button", text);
  button.type = "button";
  button.addEventListener("click", () => goTo(item.at, item));
  return button;
}

function messageDetail(item) {
  return [
    element("h3", `Message ${item.id}: ${actorName(item.from)} to ${actorName(item.to)}`),
    facts([
      ["kind", item.kind],
      ["sent", seconds(item.at)],
      [FATES[item.fate], seconds(item.until)],
    ]),
    element("pre", item.text.replace(/; /g, "\n")),
  ];
}

function opDetail(item) {
  const asked = item.attempts.map(([at, node]) => `${actorName(node)} at ${seconds(at)}`);
  const links = txns
    .filter((txn) => txn.op === item)
    .map((txn) => link(`transaction ${txn.start}: ${txn.outcome}`, txn));
  return [
    element("h3", `client${item.client}${item.witness ? ": named by the oracle" : ""}`),
    facts([
      ["invoked", seconds(item.at)],
      ["answered", item.answered ? seconds(item.until) : "never"],
      ["sent to", asked.join(", ")],
    ]),
    element("pre", item.text),
    element("pre", item.answered ? item.result : "no answer"),
    ...links,
  ];
}

function txnDetail(item) {
  const steps = item.steps.map((step) => [
    seconds(step.at),
    `${step.what} on ${groups[step.group].name}, entry ${step.index} of term ${step.term}`,
  ]);
  const links = item.op ? [link(`client${item.op.client}: ${item.op.brief}`, item.op)] : [];
  const commit = item.commit > 0 ? ` at timestamp ${item.commit}` : "";
  return [
    element("h3", `Transaction ${item.start}: ${item.outcome}${commit}`),
    facts(steps),
    ...links,
  ];
}

function stateDetail(item) {
  const span = item.type === "span";
  const what = describeMark(span ? { ...item, kind: "leads" } : item);
  const times = span
    ? [
        ["from", seconds(item.at)],
        ["to", seconds(item.until)],
        ["slots", groups[item.group].slots || "none"],
      ]
    : [["at", seconds(item.at)]];
  return [element("h3", `${actorName(item.actor)} ${what}`), facts(times)];
}

const DETAILS = {
  message: messageDetail,
  op: opDetail,
  txn: txnDetail,
  verdict: () => [element("h3", `Oracle ${run.oracle} failed`), element("pre", run.message)],
};

function showDetail(item) {
  const detail = byId("detail");
  detail.hidden = !item;
  detail.replaceChildren(...(item ? (DETAILS[item.type] || stateDetail)(item) : []));
}

function classOf(item) {
  if (item.type === "op") return item.witness ? "witness" : "";
  if (item.type === "txn") return item.named ? "witness" : "";
  if (item.type === "message") return item.fate > ARRIVED ? "bad" : "";
  return item.kind;
}

function listEvents() {
  const rows = everything.filter(
    (item) =>
      item.at <= view.to &&
      (item.at >= view.from || (item.witness && inView(item))) &&
      shown(item) &&
      !faded(item),
  );
  byId("count").textContent = `(${rows.length})`;
  const list = byId("events");
  if (list.hidden) return;
  // What the oracle names is never among those that are left out.
  const listed = rows.filter((item, place) => place < EVENTS_MAX || item.witness);
  list.replaceChildren();
  for (const item of listed) {
    const button = element("button", undefined, classOf(item));
    button.type = "button";
    button.append(
      element("span", seconds(item.at)),
      element("span", actorName(actorOf(item))),
      element("span", describe(item)),
    );
    button.title = describe(item);
    if (item === view.selected) button.setAttribute("aria-current", "true");
    button.addEventListener("click", () => select(item));
    const row = element("li");
    row.append(button);
    list.append(row);
  }
  if (rows.length > listed.length) {
    list.append(element("li", `${rows.length - listed.length} more: zoom in or filter`, "more"));
  }
}

// What a step of the story tells of.
function itemOf(step) {
  const near = (item) => item.at === step.at && actorOf(item) === step.actor;
  const during = (op) => actorOf(op) === step.actor && step.at >= op.at && step.at <= op.until;
  return (
    ops.find((op) => op.witness && during(op)) ||
    ops.find(near) ||
    (step.named && txns.find((txn) => txn.named && txn.steps.some((s) => s.at === step.at))) ||
    marks.find(near) ||
    messages.find(near) ||
    null
  );
}

let told = -1; // the step that is looked at

function showStep(place) {
  if (story.length === 0) return;
  told = Math.max(0, Math.min(story.length - 1, place));
  goTo(story[told].at, itemOf(story[told]));
  byId("story")
    .querySelectorAll("li button")
    .forEach((button, i) => {
      button.setAttribute("aria-current", String(i === told));
      if (i === told) button.scrollIntoView({ block: "nearest" });
    });
}

function listStory() {
  const steps = element("ol");
  story.forEach((step, place) => {
    const button = element("button", undefined, step.named ? "witness" : "");
    button.type = "button";
    button.title = seconds(step.at);
    button.append(
      element("span", `${(step.at / 1e6).toFixed(3)} s`, "time"),
      element("span", step.text),
    );
    button.addEventListener("click", () => showStep(place));
    const row = element("li");
    row.append(button);
    steps.append(row);
  });
  const standing = raw.standing.map((text) => element("p", text));
  byId("story").replaceChildren(
    ...(run.failed ? [] : [element("p", "No oracle failed.")]),
    steps,
    element("h2", `State at ${seconds(raw.noticed)}`),
    ...standing,
  );
}

function openTab(name) {
  for (const tab of ["story", "events"]) {
    byId(tab).hidden = tab !== name;
    byId(`${tab}Tab`).setAttribute("aria-selected", String(tab === name));
  }
  listEvents();
}
