"""What each step does. A step starts the servers that it needs, and may follow a killed attempt."""

import contextlib
import shutil
import signal
import sys
import time
from pathlib import Path
from typing import Callable

import clients
from checks import check_graph, check_writes, expected_reports
from database import Database
from graph import KNOWS_FILE, PEOPLE_FILE
from meter import CommandFailed, disk_bytes
from plan import MIB
from prod.testing.launcher.nodes import Failure, expect_equal
from trial import HERE, Trial

_CUTOVERS = 3
_SWITCH_ATTEMPTS_MAX = 5
_AFTER_SWITCH_SECONDS = 1.0  # a write that begins this late still counts for the pause
_STATEMENT_SECONDS_MAX = 600  # the most that a server allows
_READ_ONLY = "Neo.ClientError.General.WriteOnReadOnlyAccessDatabase"
_TRANSIENT = "Neo.TransientError."


def _snapshot_file(trial: Trial) -> Path:
    return trial.folder("snapshot") / "snapshot.json.zst"


def _writable_source(trial: Trial) -> Database:
    source = trial.database("source").start()
    migration = source.json("cluster", "status").get("migration")
    if migration and not (trial.meter.folder / "cluster").exists():
        source.wait("readonly", "disable", "--arbiter-lost", "--migration-id",
                    migration["migration_id"])
    source.wait("readonly", "disable")
    return source


def _release_holds(source: Database) -> None:
    for hold in source.json("hold", "list")["holds"]:
        if hold["kind"] in ("snapshot", "delta"):
            source.cli("hold", "release", hold["id"])


def _build(trial: Trial, database: Database, kind: str, name: str, definition: str) -> None:
    """A statement that times out leaves its build running, and the next one waits for it."""
    def create() -> bool:
        begin = time.monotonic()
        try:
            database.cli("exec", f"CREATE {kind} {name} IF NOT EXISTS FOR (p:Person) {definition}")
        except CommandFailed:
            if time.monotonic() - begin < 0.9 * _STATEMENT_SECONDS_MAX:
                raise
            return False
        return True

    with trial.timed():
        database.until(f"{name} is built", create)
        database.wait_for_indexes()
        database.wait_for_keys()
    if [name] not in database.rows(f"SHOW {kind} YIELD name"):
        raise Failure(f"{database.name} does not list {name} after its build")


def _drop(trial: Trial, database: Database, kind: str, name: str) -> None:
    with trial.meter.spending("drops"):
        database.wait("exec", f"DROP {kind} {name} IF EXISTS")
        trial.settle()


def generate(trial: Trial) -> None:
    with trial.timed():
        trial.meter.run(sys.executable, HERE / "graph.py", trial.graph.nodes, trial.graph.seed,
                        trial.folder("csv"))


def load(trial: Trial) -> None:
    source, csv = _writable_source(trial), trial.folder("csv")
    with trial.timed():
        counts = source.json("import", "--id-type", "integer",
                             "--nodes", f"Person={csv / PEOPLE_FILE}",
                             "--relationships", f"KNOWS={csv / KNOWS_FILE}")
        source.wait_for_indexes()
    expect_equal("imported nodes and relationships", (counts["nodes"], counts["relationships"]),
                 (trial.graph.nodes, trial.graph.nodes))


def source_constraint(trial: Trial) -> None:
    source = _writable_source(trial)
    _drop(trial, source, "CONSTRAINT", "person_id")
    _build(trial, source, "CONSTRAINT", "person_id", "REQUIRE p.id IS UNIQUE")


def source_index(trial: Trial) -> None:
    source = _writable_source(trial)
    _drop(trial, source, "INDEX", "person_city")
    _build(trial, source, "INDEX", "person_city", "ON (p.city)")


def snapshot(trial: Trial) -> None:
    source = _writable_source(trial)
    _release_holds(source)
    with trial.load(source.bolt), trial.timed():
        source.cli("snapshot", "create", _snapshot_file(trial))
    trial.record_latency()
    trial.result["file_mib"] = _snapshot_file(trial).stat().st_size / MIB


def verify(trial: Trial) -> None:
    with trial.timed():
        trial.meter.run(trial.programs.cli, "snapshot", "verify", _snapshot_file(trial))


def _restore(trial: Trial, program: Path, data: Path) -> None:
    with trial.timed():
        trial.meter.run(program, "restore", "--snapshot", _snapshot_file(trial), "--data-dir", data)
    trial.result["data_mib"] = disk_bytes(data, []) / MIB


def reference_restore(trial: Trial) -> None:
    _restore(trial, trial.options.reference, trial.folder("scratch") / "data")


def restore(trial: Trial) -> None:
    _restore(trial, trial.programs.server, trial.database("standard").data_folder(0))


def _delta(source: Database, file: Path, base: Path) -> Path:
    source.cli("snapshot", "create", "--incremental", file, "--base", base)
    return file


def start(trial: Trial) -> None:
    """Way A of the runbook, as in the guide. Then the source accepts writes again, for way B."""
    source, cluster = _writable_source(trial), trial.database("standard")
    with trial.load(source.bolt, tolerated=(_READ_ONLY,)), trial.timed():
        source.cli("readonly", "enable")
        delta = _delta(source, cluster.folder / "delta-1.json", _snapshot_file(trial))
        trial.meter.run(trial.programs.server, "restore", "--snapshot", delta,
                        "--data-dir", cluster.data_folder(0), "--incremental")
        cluster.start()
        cluster.wait_for_indexes()
    trial.result["downtime_seconds"] = trial.result["seconds"]
    check_writes(trial, cluster)
    source.cli("readonly", "disable")


def switch(trial: Trial) -> None:
    """Way B. Its downtime ends with a write that the constraint has to check."""
    source, cluster = _writable_source(trial), trial.database("standard").start()
    cluster.wait("readonly", "enable")
    with trial.load(source.bolt, tolerated=(_READ_ONLY,)):
        with trial.timed():
            base = _delta(source, cluster.folder / "delta-2.json", cluster.folder / "delta-1.json")
            cluster.cli("import", "--format=jsonl", base)
        with trial.meter.spending("alone"):
            trial.meter.sleep(trial.options.alone_seconds)
        with trial.timed():
            begin = time.monotonic()
            source.cli("readonly", "enable")
            delta = _delta(source, cluster.folder / "delta-3.json", base)
            cluster.cli("import", "--format=jsonl", delta)
            cluster.cli("readonly", "disable")
            cluster.cli("exec", "CREATE (:Person {id: -1})")
            trial.result["downtime_seconds"] = time.monotonic() - begin
    cluster.cli("exec", "MATCH (p:Person {id: -1}) DELETE p")


def check_standard(trial: Trial) -> None:
    check_graph(trial, trial.database("standard").start(), trial.database("source").start())


def backfill(trial: Trial) -> None:
    source = _writable_source(trial)
    _release_holds(source)
    cluster = trial.database("cluster").start()
    with trial.proxy(source, cluster) as proxy, trial.load(proxy), trial.timed():
        cluster.wait("migrate", "start", "--source", source.address)
        cluster.wait("migrate", "status", "--wait-synced")
    trial.record_latency()


def _both_sides(trial: Trial) -> tuple[Database, Database]:
    """Returns the source as the primary, and the cluster that follows it."""
    source, cluster = trial.database("source").start(), trial.database("cluster").start()
    cluster.wait("migrate", "status", "--wait-synced")
    if cluster.json("migrate", "status")["primary"] != "source":
        _exchange_roles(trial, cluster, "rollback")
        cluster.wait("migrate", "status", "--wait-synced")
    return source, cluster


def _exchange_roles(trial: Trial, cluster: Database, command: str) -> tuple[float, float]:
    """Returns the interval from the first attempt until shortly after the successful one."""
    cluster.wait("migrate", "status", "--wait-synced")
    begin = time.monotonic()
    for _ in range(_SWITCH_ATTEMPTS_MAX - 1):
        try:
            cluster.cli("migrate", command)
            break
        except CommandFailed as error:
            trial.result.setdefault("repeated", []).append(str(error))
            trial.meter.sleep(_AFTER_SWITCH_SECONDS)
            cluster.wait("migrate", "status", "--wait-synced")
    else:
        cluster.cli("migrate", command)
    trial.meter.sleep(_AFTER_SWITCH_SECONDS)
    return begin, time.monotonic()


def check_live(trial: Trial) -> None:
    source, cluster = _both_sides(trial)
    check_graph(trial, cluster, source)


def cutover(trial: Trial) -> None:
    source, cluster = _both_sides(trial)
    intervals: dict[str, list[tuple[float, float]]] = {"cutover": [], "rollback": []}
    with trial.proxy(source, cluster) as proxy, trial.load(proxy), trial.timed():
        for command in ["cutover"] + ["rollback", "cutover"] * (_CUTOVERS - 1):
            intervals[command].append(_exchange_roles(trial, cluster, command))
            trial.meter.sleep(_AFTER_SWITCH_SECONDS)  # No write counts for two switches.
    for command, found in intervals.items():
        held = [clients.overlapping(trial.requests, *interval, writes=True) for interval in found]
        trial.result[f"{command}_pauses_ms"] = [max(write.seconds for write in writes) * 1e3
                                                for writes in held]
    check_writes(trial, cluster)


def finalize(trial: Trial) -> None:
    source, cluster = trial.database("source"), trial.database("cluster")
    source.launch(source.nodes)
    cluster.start()
    with trial.timed():
        cluster.wait("migrate", "finalize")
        cluster.wait_for_keys()


def _build_under_load(trial: Trial, database: Database, kind: str) -> None:
    """Both builds cover the same property, so that their times can be compared."""
    builds = {"CONSTRAINT": ("unique_code", "REQUIRE p.code IS UNIQUE"),
              "INDEX": ("person_code", "ON (p.code)")}
    for earlier, (name, _) in builds.items():
        _drop(trial, database, earlier, name)
    with trial.load(database.bolt):
        _build(trial, database, kind, *builds[kind])
    trial.record_latency()
    number, code, _, _ = trial.graph.person(trial.graph.nodes // 2)
    expect_equal(f"the person with the code {code}",
                 database.rows(f"MATCH (p:Person {{code: '{code}'}}) RETURN p.id"), [[number]])


def _back_up_under_load(trial: Trial, database: Database) -> None:
    """The first full snapshot of a continuous backup. The target is deleted afterwards."""
    database.wait("backup", "stop")
    # A killed attempt has left its backup running, which may have written to the folder again.
    target = trial.folder("scratch") / f"backup-{time.time_ns()}"
    with trial.load(database.bolt), trial.timed():
        database.cli("backup", "start", "--to", f"file:{target}")
        database.wait("backup", "status", "--wait-current")
    trial.record_latency()
    trial.result["file_mib"] = disk_bytes(target, []) / MIB
    database.wait("backup", "verify")
    database.wait("backup", "stop")


def single_index(trial: Trial) -> None:
    _build_under_load(trial, _writable_source(trial), "INDEX")


def single_constraint(trial: Trial) -> None:
    _build_under_load(trial, _writable_source(trial), "CONSTRAINT")


def single_backup(trial: Trial) -> None:
    _back_up_under_load(trial, _writable_source(trial))


def index(trial: Trial) -> None:
    _build_under_load(trial, trial.database("cluster").start(), "INDEX")


def constraint(trial: Trial) -> None:
    _build_under_load(trial, trial.database("cluster").start(), "CONSTRAINT")


def backup(trial: Trial) -> None:
    _back_up_under_load(trial, trial.database("cluster").start())


def replace(trial: Trial) -> None:
    """The last node loses its disk. After a killed attempt, it cannot be started as it is."""
    cluster = trial.database("cluster")
    *survivors, lost = cluster.nodes
    cluster.launch(survivors)
    trial.meter.stop(cluster.service(lost), signal.SIGKILL)
    for name in ("data", "raft"):
        with contextlib.suppress(FileNotFoundError):
            shutil.rmtree(lost.home / name)
    cluster.wait("stats")
    trial.meter.watched = lost.home, cluster.service(lost)
    with trial.load(cluster.bolt[:-1], tolerated=(_TRANSIENT,)), trial.timed():
        cluster.wait("node", "replace", lost.name)
        cluster.start()
    trial.record_latency()
    trial.measure_background()
    trial.result["joining_peak_mib"] = trial.meter.peak_watched_disk / MIB
    trial.result["data_mib"] = disk_bytes(cluster.data_folder(-1), []) / MIB


def _run_reports(trial: Trial, name: str) -> None:
    """Queries of the whole graph on one node: cold, with its read cache, and after a restart."""
    cluster = trial.database(name)
    node = cluster.nodes[0]
    cluster.address = node.client
    expected = expected_reports(trial.graph)
    trial.meter.stop(cluster.service(node))
    (cluster.data_folder(0) / "read-cache").unlink(missing_ok=True)
    seconds: dict[str, list[float]] = {report: [] for report in expected}
    trial.result["report_seconds"] = seconds
    for restart in (False, False, True):
        if restart:
            trial.settle()
            trial.meter.stop(cluster.service(node), signal.SIGKILL)
        cluster.start()
        for report, (query, rows) in expected.items():
            begin = time.monotonic()
            with trial.timed():
                expect_equal(query, cluster.rows(query), rows)
            seconds[report].append(time.monotonic() - begin)


def single_reports(trial: Trial) -> None:
    _run_reports(trial, "source")


def reports(trial: Trial) -> None:
    _run_reports(trial, "cluster")


def check(trial: Trial) -> None:
    check_graph(trial, trial.database("cluster").start())


ACTIONS: dict[str, Callable[[Trial], None]] = {
    action.__name__.replace("_", "-"): action for action in (
        generate, load, source_constraint, source_index, single_index, single_constraint,
        single_backup, single_reports, snapshot, verify, reference_restore, restore, start, switch,
        check_standard, backfill, check_live, cutover, finalize, index, constraint, backup, replace,
        reports, check)}
