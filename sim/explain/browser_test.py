"""The pages of failed runs in headless Chromium: what the oracle names is seen at
once, without scrolling, at a laptop's and a wide screen's size; what is drawn can be
clicked, filtered, zoomed and found; nothing is fetched and nothing is logged as an error.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
sys.dont_write_bytecode = True
from tools.browser.webdriver import Browser  # noqa: E402

SIZES = [(1366, 768), (1920, 1080), (2560, 1300)]
# An oracle that names operations, and one that names a node and its shard.
OPERATIONS = "rule-T1.validate-reads"
PROTOCOL = "raft.no-check-quorum"
# A bug that makes a node halt again after each restart.
HALT = "rule-L5.keep-until-durable"
SCENARIOS = {
    OPERATIONS: ["shards 3", "duration 3s", "think 20ms", "workload skew clients=6"],
    PROTOCOL: ["shards 1", "duration 6s", "workload bank clients=2",
               "at 1s cut node2 -> node1", "at 1s cut node3 -> node1"],
    HALT: ["shards 1", "duration 3s", "node log-kept=16", "think 5ms", "workload bank clients=2",
           "at 2s crash node3", "at 2500ms restart node3"],
}
BYTES_MAX = 2_000_000


def expect(good, what):
    if not good:
        raise AssertionError(what)


def make_page(sim, folder, mutant, *wanted):
    """A page of the first seed that fails with the planted bug as is wanted of its text."""
    path = os.path.join(folder, f"{mutant}.html")
    scenario = pathlib.Path(folder, f"{mutant}.txt")
    lines = ["# name: page", "nodes 3", *SCENARIOS[mutant], ""]
    scenario.write_text("\n".join(lines), encoding="utf-8")
    for seed in range(1, 200):
        done = subprocess.run(
            [sim, "explain", "--scenario", str(scenario), "--mutate", mutant, "--seed", str(seed),
             "--html", path],
            capture_output=True, text=True, check=False)
        expect(done.returncode in (0, 1), f"exit {done.returncode}: {done.stdout}{done.stderr}")
        if done.returncode == 1 and all(text in done.stdout for text in wanted):
            size = os.path.getsize(path)
            expect(size <= BYTES_MAX, f"{size} bytes")
            return path
    raise AssertionError(f"no seed failed with {mutant}")


# A mouse is on whole points of the screen: what is there counts, not what is near.
POINT_OF = """
const pointOn = (x, y) => {
  const box = canvas.getBoundingClientRect();
  return [Math.round(box.left + x), Math.round(box.top + y)];
};
const isThere = (item, x, y) => {
  const box = canvas.getBoundingClientRect();
  const [left, top] = pointOn(x, y);
  return itemAt(left - box.left, top - box.top) === item;
};
"""
A_MESSAGE = POINT_OF + """
const middle = (m) => {
  const [x1, y1, x2, y2] = endsOf(m);
  return [(x1 + x2) / 2, (y1 + y2) / 2];
};
const m = drawnMessages().drawn.find((m) => m.fate === 1 && m.at > view.from && m.until < view.to &&
  isThere(m, ...middle(m)));
return m ? [m.id, m.text, ...pointOn(...middle(m))] : null;
"""
A_HIT = POINT_OF + """
const middle = ([x, y, wide, high]) => [x + wide / 2, y + high / 2];
const hit = hits.find((h) => h.box && h.box[0] > LABEL_WIDTH && WANTED &&
  isThere(h.item, ...middle(h.box)));
return hit ? [...pointOn(...middle(hit.box)), hit.item.text || String(hit.item.start)] : null;
"""
A_WITNESS = A_HIT.replace("WANTED", "h.item.type === 'op' && h.item.witness")
A_TRANSACTION = A_HIT.replace(
    "WANTED", "h.item.type === 'txn' && h.item.named && h.item.op && h.item.commit > 0")
# What is marked as the witness, and whether it lies in what is seen of the lanes.
MARKED = """
const pane = byId('scroller').getBoundingClientRect();
const box = canvas.getBoundingClientRect();
return hits.filter((h) => h.box && (h.item.witness || h.item.type === 'verdict')).map((h) => {
  const [x, y, wide, high] = h.box;
  return box.top + y >= pane.top && box.top + y + high <= pane.bottom &&
    box.left + x + wide > pane.left + LABEL_WIDTH && box.left + x < pane.right;
});
"""
DETAIL = "return document.getElementById('detail').innerText"
COUNT = "return everything.filter((item) => inView(item) && shown(item)).length"


def any_message(browser):
    """One that can be clicked: at the failure, or where the run is looked at closer and closer."""
    message = browser.run(A_MESSAGE)
    browser.run("canvas.focus()")
    if message is None:
        browser.press("0")
    for _ in range(20):
        message = message or browser.run(A_MESSAGE)
        if message is not None:
            return message
        browser.press("+")
    raise AssertionError("no message is drawn, however close one looks")


def check_clicks(browser):
    number, text, x, y = any_message(browser)
    browser.click(x, y)
    detail = browser.run(DETAIL)
    expect(f"Message {number}" in detail, f"a click on message {number} shows: {detail}")
    expect(text.split("; ")[0] in detail, f"the message says {text!r}, the page {detail!r}")
    browser.run("canvas.focus()")
    browser.press("f")
    witness = browser.run(A_WITNESS)
    expect(witness is not None, "no witness can be clicked")
    x, y, text = witness
    browser.click(x, y)
    detail = browser.run(DETAIL)
    expect(": named by the oracle" in detail and text in detail, detail)
    expect("transaction " in detail, f"the operation is tied to no transaction: {detail}")
    browser.run("byId('eventsTab').click()")
    listed = browser.run("return document.querySelectorAll('#events button.witness').length")
    expect(listed >= 1, "no row of the list is marked as a witness")
    browser.run("byId('storyTab').click()")


def check_transaction(browser):
    """From its bar on a shard to its steps, and on to the client's operation."""
    browser.run("const first = txns.find((t) => t.named && t.op && t.commit > 0);"
                "show(first.at - 3000, first.until + 3000)")
    browser.settle()
    transaction = browser.run(A_TRANSACTION)
    expect(transaction is not None, "no transaction of the witness can be clicked")
    x, y, start = transaction
    browser.click(x, y)
    detail = browser.run(DETAIL)
    expect(f"Transaction {start}: committed" in detail and "prepare on shard=" in detail, detail)
    browser.run("document.querySelector('#detail button').click()")
    expect(": named by the oracle" in browser.run(DETAIL), "it does not lead to its operation")


def check_first_sight(browser, size):
    """What a person sees before they touch anything."""
    marked = browser.run(MARKED)
    expect(len(marked) >= 2, f"{size}: {len(marked)} marks of the witness")
    expect(all(marked), f"{size}: one has to scroll to the witness: {marked}")
    lines = browser.run("return drawnMessages().drawn.length")
    expect(lines <= 400, f"{size}: {lines} messages are drawn in full at first: a thicket")
    named = browser.run("return document.querySelectorAll('#story button.witness').length")
    steps = browser.run("return document.querySelectorAll('#story button').length")
    expect(steps >= 3, f"{size}: the story has {steps} steps, {named} of them named")
    browser.run("canvas.focus()")
    browser.press("n")
    expect(browser.run("return view.cursor === story[0].at"), "n does not begin the story")
    browser.press("f")


def check_halt(browser):
    """The reason of a halt is the headline, and the view opens at the halt."""
    reason = browser.run("return byId('reason').innerText")
    expect(" halted: DATA_LOSS: " in reason and "\n" not in reason, f"the headline is {reason!r}")
    expect(not browser.run("return byId('more').open"), "the cluster state is not folded away")
    expect(browser.run("return halted !== undefined && inView(halted) && view.to < run.end / 1.1"),
           "the view does not open at the halt")
    first = browser.run("return document.querySelector('#story button.witness').innerText")
    expect(" halts: DATA_LOSS: " in first, f"the story opens with {first!r}")


def find(browser, text):
    browser.run("byId('find').value = arguments[0];"
                "byId('find').dispatchEvent(new Event('input'))", text)
    browser.settle()


def check_filters(browser):
    before = browser.run(COUNT)
    browser.run("document.querySelector('[data-kind=beat]').click()")
    expect(browser.run(COUNT) >= before, "more kinds, fewer events")
    browser.run("for (const box of document.querySelectorAll('#kinds input:checked')) box.click()")
    browser.settle()
    kinds = browser.run(
        "return [...new Set(everything.filter((i) => inView(i) && shown(i)).map((i) => i.type))]")
    expect("message" not in kinds, f"all kinds are off, there are {kinds}")
    browser.run("for (const box of document.querySelectorAll('#kinds input')) "
                "if (!box.checked) box.click()")
    find(browser, "no such text anywhere")
    expect(browser.run(COUNT) == 0, "what nothing contains is found")
    find(browser, "")


def check_moves(browser):
    browser.run("canvas.focus()")
    span = "return view.to - view.from"
    before = browser.run(span)
    browser.press("+")
    expect(browser.run(span) < before, "+ does not zoom in")
    browser.press("0")
    expect(browser.run(span) >= browser.run("return run.end"), "0 does not show the whole run")
    expect(browser.run("return leaderships.length > 0 && lives.length >= raw.nodes"),
           "no leader or life")
    browser.press("f")
    expect(browser.run("return view.from <= raw.focus[0] && view.to >= raw.focus[1]"),
           "f does not show the failure")


def check_fits(browser, size):
    expect(browser.run("return document.documentElement.scrollWidth <= window.innerWidth"),
           f"{size}: wider than the screen")
    bottom = browser.run("return byId('events').getBoundingClientRect().bottom")
    expect(bottom <= size[1] + 1, f"{size}: the list ends at {bottom}, below the screen")
    rows = browser.run("return layout.rows.map((row) => [row.top, row.height])")
    for (top, height), (following, _) in zip(rows, rows[1:]):
        expect(top + height <= following, f"{size}: lanes lie over each other at {following}")
    inked = browser.run(
        "const all = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data;"
        "let n = 0; for (let i = 3; i < all.length; i += 4) if (all[i]) n++; return n")
    expect(inked > 10_000, f"{size}: {inked} points of the lanes are drawn")


def main(sim):
    if shutil.which("chromedriver") is None:
        print("no chromedriver: apt-get install chromium chromium-driver")
        return 1
    out = os.environ.get("TEST_UNDECLARED_OUTPUTS_DIR")
    with tempfile.TemporaryDirectory(prefix="page") as folder:
        pages = [make_page(sim, folder, OPERATIONS, "write-skew", "is prepared here"),
                 make_page(sim, folder, PROTOCOL, "FAILED leadership")]
        halt = make_page(sim, folder, HALT, " halted: DATA_LOSS: ", "times, restarted",
                         "State at the end of the run:")
        browser = Browser(folder)
        try:
            browser.open(pathlib.Path(halt).as_uri(), *SIZES[0])
            check_fits(browser, SIZES[0])
            check_halt(browser)
            for page in pages:
                for size in SIZES:
                    browser.open(pathlib.Path(page).as_uri(), *size)
                    check_fits(browser, size)
                    if out:
                        name = f"{pathlib.Path(page).stem}-{size[0]}.png"
                        browser.picture(os.path.join(out, name))
                    check_first_sight(browser, size)
                    check_filters(browser)
                    check_moves(browser)
                    if page == pages[0]:
                        check_clicks(browser)
                        check_transaction(browser)
            fetched = browser.run(
                "return performance.getEntriesByType('resource').map((e) => e.name)")
            expect(fetched == [], f"the page fetches {fetched}")
            errors = browser.errors()
            expect(errors == [], f"the browser complains: {errors}")
        finally:
            browser.close()
    print(f"{len(pages)} pages at {len(SIZES)} sizes: good")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
