"""GraphDB beside a real Neo4j: the servers, Neo4j's warm-up, and the figures of the workloads."""

import contextlib
import dataclasses
import itertools
import statistics
import time
from pathlib import Path
from typing import Iterator

from bench import contestants
from bench.contest import Client, Contest, Server, client
from bench.context import Bench, Figures, Suite
from bench.figures import Bar, Figure, compare, ratio, standard_error, text
from bench.processes import note, resident_mib
from bench.suites import neo4j_workloads as groups
from bench.suites.neo4j_workloads import GROUPS, Data, Group, Kind, Workload

OURS, NEO4J_PLACE, OLDER = range(3)  # the places of the servers
COUNTED = (Kind.BULK_WRITE, Kind.OTHER, Kind.QUESTION)
WORKLOADS, BULK_WRITES = 66, 17
_WARM_UP_SECONDS = 200
_WARM_UP_SCALE_MAX = 0.02
_SLOWDOWN_MAX = 1.1
# Another group has the same statements.
_WARMED_BY: dict[Group, Group] = {
    groups.cluster: groups.csv, groups.large_text: groups.full_text,
    groups.large_vectors: groups.vectors, groups.restart: groups.vectors}


def _clear(contest: Contest) -> None:
    for kind, plural in (("CONSTRAINT", "CONSTRAINTS"), ("INDEX", "INDEXES")):
        names = contest.execute(f"SHOW {plural} YIELD name, type WHERE type <> 'LOOKUP'")[0]["rows"]
        contest.execute(*(f"DROP {kind} {name}" for name, _ in names))
    contest.execute("MATCH (n) CALL (n) { DETACH DELETE n } IN TRANSACTIONS")


def _warm_up(bench: Bench, driver: Client, neo4j: contestants.Neo4j, chosen: list[Group]) -> None:
    """Neo4j repeats the chosen groups on little data, which is deleted after each pass. Only
    --smoke ends within the first pass."""
    wanted = {_WARMED_BY.get(group, group) for group in chosen}
    begin = time.monotonic()
    deadline = begin + _WARM_UP_SECONDS * min(bench.scale, 1)
    for number in itertools.count():
        data = Data(Contest(driver, [neo4j], min(bench.scale, _WARM_UP_SCALE_MAX),
                            is_brief=bench.smoke, waits_for_idle=False))
        for group in filter(wanted.__contains__, GROUPS.values()):
            if time.monotonic() < deadline or (number == 0 and not bench.smoke):
                list(group(data))
        _clear(data.contest)
        if time.monotonic() >= deadline:
            break
    note(f"Neo4j's warm-up took {time.monotonic() - begin:.0f} s and ended with pass {number + 1};"
         f" its compiler has used {neo4j.compiler_seconds():.0f} s")


@contextlib.contextmanager
def _servers(bench: Bench, neo4j: Server, folder: Path, nodes: int) -> Iterator[list[Server]]:
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(contestants.graphdb(bench, "GraphDB", folder, nodes)), neo4j]
        if bench.options.baseline:
            servers.append(stack.enter_context(contestants.graphdb(
                bench, "the older GraphDB", folder, nodes, bench.baseline(bench.options.baseline))))
        yield servers


def _ratio(workload: Workload, place: int = NEO4J_PLACE, field: str = "seconds") -> float:
    return compare("", workload.result.mean(OURS, field), workload.result.mean(place, field),
                   "").value


def _figure(workload: Workload) -> Figure:
    result = workload.result
    recall = "" if workload.recall is None else f" (Neo4j's recall: {workload.recall:.2f})"
    cells = {"CPU ratio": text(_ratio(workload, field="cpu_seconds"))}
    if len(result.turns) > OLDER:
        cells |= {"Against the older build": text(_ratio(workload, OLDER)),
                  **standard_error([ours.seconds / older.seconds for ours, older in
                                    zip(result.turns[OURS], result.turns[OLDER])]),
                  "CPU against it": text(_ratio(workload, OLDER, "cpu_seconds"))}
    figure = compare(workload.title + recall, 1000 * result.mean(OURS),
                     1000 * result.mean(NEO4J_PLACE), "ms").also(cells)
    retries = [sum(turn.retries for turn in turns) for turns in result.turns]
    shown = "; ".join(f"{column.lower()} {cell}" for column, cell in figure.cells.items())
    note(f"  {figure.title}: {shown};"
         f" client's cpu {text(1000 * result.mean(OURS, 'client_seconds'), 'ms')}"
         + (f"; retries of each server: {retries}" if any(retries) else ""))
    return figure


def _mean(title: str, workloads: list[Workload], complete: int, bar: Bar) -> Figure:
    """The bar applies only to the mean of all."""
    if len(workloads) < complete:
        title, bar = f"{title}, only {len(workloads)} of {complete}", Bar()
    wall, cpu = (statistics.geometric_mean(_ratio(each, field=field) for each in workloads)
                 for field in ("seconds", "cpu_seconds"))
    return ratio(title, wall, bar).also({"CPU ratio": text(cpu)})


def _worst(title: str, workloads: list[Workload], bar: Bar, place: int = NEO4J_PLACE) -> Figure:
    worst = max(workloads, key=lambda each: _ratio(each, place))
    return ratio(f"{title} ({worst.title})", _ratio(worst, place), bar).also(
        {"CPU ratio": text(_ratio(worst, place, "cpu_seconds"))})


def summaries(workloads: list[Workload]) -> Figures:
    """Yields the figures for which some workload has run."""
    def of(*kinds: Kind) -> list[Workload]:
        return [workload for workload in workloads if workload.kind in kinds]

    if counted := of(*COUNTED):
        yield _mean("**Geometric mean of the workloads**", counted, WORKLOADS, Bar(0.8, 0.5))
    if bulk := of(Kind.BULK_WRITE):
        yield _mean("**Geometric mean of the bulk writes**", bulk, BULK_WRITES, Bar(1.2, 0.7))
    for title, some, bar in (
            ("**Full-text search for eight words, at the worse size**",
             of(Kind.QUESTION, Kind.LARGE_QUESTION), Bar(3, 1)),
            ("**The worst other workload**", of(Kind.BULK_WRITE, Kind.OTHER), Bar(3, 1)),
            ("**Three nodes against Neo4j's one**", of(Kind.CLUSTER_LOAD), Bar(4, 2))):
        if some:
            yield _worst(title, some, bar)
    if len(workloads[0].result.turns) > OLDER:
        yield _worst("**The worst workload against the older build**", workloads,
                     Bar(_SLOWDOWN_MAX), OLDER)


def _space(servers: list[Server]) -> Figures:
    pair, when = servers[:OLDER], f"after the {WORKLOADS} workloads"
    ours, theirs = (resident_mib(*server.pids) for server in pair)
    yield compare(f"Memory {when}", ours, theirs, "MiB")
    ours, theirs = (server.disk_bytes() / 2 ** 20 for server in pair)
    yield compare(f"Disk without logs {when}", ours, theirs, "MiB")


def _run(name: str, data: Data, workloads: list[Workload]) -> Figures:
    note(f"running {name}")
    begin = time.monotonic()
    for workload in GROUPS[name](data):
        workloads.append(workload)
        yield _figure(workload)
    note(f"{name} took {time.monotonic() - begin:.0f} s")


def measure(bench: Bench, cases: dict[str, Group]) -> Figures:
    workloads: list[Workload] = []
    with (bench.folder() as folder, client(bench, folder) as driver,
          contestants.neo4j(bench, folder) as neo4j, _servers(bench, neo4j, folder, 1) as servers):
        _warm_up(bench, driver, neo4j, list(cases.values()))
        data = Data(Contest(driver, servers, bench.scale, is_brief=bench.smoke,
                            waits_for_idle=not bench.smoke))
        for name, group in cases.items():
            if group is groups.cluster:
                with _servers(bench, neo4j, folder, 3) as clusters:
                    # Neo4j already has the other groups' graph.
                    members = Data(dataclasses.replace(data.contest, servers=clusters),
                                   "Member", "FOLLOWS")
                    yield from _run(name, members, workloads)
                    members.check()
            else:
                yield from _run(name, data, workloads)
            if group is groups.vectors and len(workloads) == WORKLOADS:
                yield from _space(servers)
        data.check()
    yield from summaries(workloads)


NEO4J = Suite(
    "neo4j", "One node with default settings and Neo4j Community, with 2 GB of heap and 1 GB of"
    " page cache, take turns after Neo4j has warmed up. The baseline is Neo4j. A time is that of a"
    " whole load, or the elapsed time per call. The CPU ratio leaves out Java's compiler. The means"
    " cover the 66 workloads up to the vectors, and the 17 bulk writes among them.",
    GROUPS, measure)
