"""The standard migration: restore, snapshots and the downtime."""

import json
import statistics
import subprocess
from pathlib import Path
from typing import Callable

from bench.context import Bench, Figures, Suite
from bench.database import Database
from bench.figures import Bar, Figure, amount, compare, ratio, text
from bench.processes import Failure, Measurement, launcher, run

# The limits in units of Kuzu's load.
_BARS = {"`restore`": Bar(6, 2), "`snapshot create`": Bar(4, 1.5), "`snapshot verify`": Bar(2, 0.7)}


def _kuzu_load_seconds(bench: Bench) -> float:
    with bench.folder() as folder, subprocess.Popen(
            ["node", bench.shared("bench-peers") / "kuzu.mjs", bench.persons(), folder / "db"],
            cwd=bench.packages("kuzu"), stdout=subprocess.PIPE, text=True) as runner:
        assert runner.stdout is not None
        line = runner.stdout.readline()
        runner.kill()  # Its queries follow, and they are not needed.
    if not line.startswith("bulk load"):
        raise Failure(f"the Kuzu runner printed {line!r} instead of the time of its load")
    return float(line.split()[2])


def _downtime_seconds(bench: Bench, old: Database, snapshot: Path) -> float:
    """Starts a cluster from the snapshot, changes the old node, and times the switch."""
    unit = min(bench.count(1000), 1000)
    with bench.graphdb(3, start=False) as new:
        new.restore(snapshot)
        new.start()
        new.wait_until("--format", "json", "stats", "--digest", expect='"replicas_equal": true')
        new.wait_until("readonly", "enable")
        old.execute(f"MATCH (n:Person) WITH n LIMIT {3 * unit} SET n.age = n.age + 1",
                    f"MATCH ()-[r:KNOWS]->() WITH r LIMIT {unit} DELETE r",
                    f"UNWIND range(1, {2 * unit}) AS i"
                    " CREATE (:Person {id: -i})-[:KNOWS]->(:Person {id: -2000 - i})")
        delta = old.folder / "delta.json"
        steps = [old.cli("readonly", "enable"),
                 old.cli("--format", "json", "snapshot", "create", "--incremental", delta),
                 new.cli("import", "--format=jsonl", delta), new.cli("readonly", "disable"),
                 new.cli("exec", "CREATE (:Person {id: -10000})")]
    counts = json.loads(steps[1].output)
    launcher.expect_equal("changes in the delta",
                          counts["nodes"] + counts["edges"] + counts["deletes"], 10 * unit)
    return sum(step.seconds for step in steps)


def _measure(bench: Bench, factor: int, runs: int) -> tuple[list[tuple[float, float]], float]:
    """Returns the seconds and the peak memory of each command, and the downtime."""
    def repeat(step: Callable[[], Measurement]) -> tuple[float, float]:
        results = [step() for _ in range(runs)]
        return (statistics.median(one.seconds for one in results),
                max(one.memory_mib for one in results))

    graph = bench.persons_snapshot(factor)
    with bench.graphdb(start=False) as old:
        snapshot = old.folder / "snapshot.json"
        restore = repeat(lambda: old.restore(graph))
        old.start()
        old.wait_until("readonly", "disable")  # It succeeds once the node can keep holds.
        create = repeat(lambda: old.create_snapshot(snapshot))
        verify = repeat(lambda: run(bench.program("graphdb-cli"), "snapshot", "verify", snapshot))
        return [restore, create, verify], _downtime_seconds(bench, old, snapshot)


def _rows(figure: Figure, memory_mib: float) -> Figures:
    yield figure.also({"Peak memory": text(memory_mib, "MiB")})
    yield amount(f"Peak memory of {figure.title}", memory_mib, "MiB", Bar(1024)).detail()


def migration(bench: Bench, cases: dict[str, int]) -> Figures:
    """The small graph is measured in any case, because it is the baseline of the large one."""
    kuzu = statistics.median(_kuzu_load_seconds(bench) for _ in range(bench.rounds(3)))
    small, downtime = _measure(bench, 1, bench.rounds(3))
    for (title, bar), (seconds, memory) in zip(_BARS.items(), small):
        yield from _rows(amount(title, seconds, "s"), memory)
        yield compare(f"{title} against Kuzu's load", seconds, kuzu, "s", bar).detail()
    yield amount("Downtime", downtime, "s")
    if factor := cases.get("large"):
        large, longer = _measure(bench, factor, 1)
        for title, (base, _), (seconds, memory) in zip(_BARS, small, large):
            yield from _rows(ratio(f"{title}, large graph", seconds / base, Bar(1.3 * factor)).also(
                {"Measured": text(seconds, "s")}), memory)
        yield ratio("Downtime, large graph", longer / downtime, Bar(1.5)).also(
            {"Measured": text(longer, "s")})


MIGRATION = Suite(
    "migration", "The times of the commands on the small graph are medians of three runs. A ratio"
    " compares the large graph with the small one.", {"small": 1, "large": 10}, migration)
