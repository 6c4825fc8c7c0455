#!/usr/bin/env python3
"""Runs the cases of a range of seeds on Neo4j and GraphDB, and prints their differences.

tools/campaigns/neo4j describes the options. Expressions and the cases with a graph run side by
side, so that Neo4j can plan on two processors.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import functools
import json
import shlex
import signal
import sys
import tempfile
import threading
import time
from pathlib import Path
from typing import Any, Iterator

sys.dont_write_bytecode = True
sys.path[0] = str(Path(__file__).absolute().parents[2])

from prod.testing.launcher.nodes import Cluster, Failure, Programs, free_address  # noqa: E402
from tools.neo4j_judge import report  # noqa: E402
from tools.neo4j_judge.cases import CASES_PER_SEED, FAMILIES, case_of  # noqa: E402
from tools.neo4j_judge.compare import Aspect  # noqa: E402
from tools.neo4j_judge.judge import Judge  # noqa: E402
from tools.neo4j_judge.neo4j_server import Neo4jServer, jars  # noqa: E402
from tools.neo4j_judge.recorded import Recorded, Stuck  # noqa: E402
from tools.neo4j_judge.servers import Server, run_on_both  # noqa: E402

_CLUSTER_SHARDS = 9
_SHORT_RUN_CASES_MAX = 5000


@contextlib.contextmanager
def _started(options: argparse.Namespace) -> Iterator[tuple[str, str]]:
    """Yields the Bolt addresses of Neo4j and of one node of GraphDB."""
    programs = Programs(options.graphdb, options.cli)
    with (tempfile.TemporaryDirectory(prefix="graphdb-neo4j-") as folder,
          Neo4jServer(Path(folder) / "neo4j") as neo4j,
          Cluster(Path(folder), programs, options.nodes, _CLUSTER_SHARDS) as cluster):
        if len(options.seeds) * len(options.numbers) > _SHORT_RUN_CASES_MAX:
            neo4j.java_options.append("-XX:TieredStopAtLevel=4")
        neo4j.settings.update({"dbms.cypher.min_replan_interval": "1000h",
                               "server.memory.query_cache.per_db_cache_num_entries": "200",
                               "internal.cypher.use_parameter_size": "false",
                               "db.memory.transaction.max": "32m",
                               "db.transaction.timeout": "20s"})
        neo4j.launch()
        bolt = {node: free_address(node.host) for node in cluster.nodes}
        cluster.more = lambda node: {"bolt": {"listen_addr": bolt[node]}}
        cluster.start()
        neo4j.wait_ready()
        yield neo4j.address, bolt[cluster.nodes[0]]


class Lane:
    """Runs some cases of each seed, and keeps the result of each seed in the state folder."""

    def __init__(self, name: str, numbers: list[int], options: argparse.Namespace) -> None:
        self._name, self._numbers, self._options = name, numbers, options
        self.counts: collections.Counter[str] = collections.Counter()
        self.findings: list[dict[str, Any]] = []

    def run(self, addresses: tuple[str, str], stop: threading.Event) -> None:
        self.counts.clear()
        self.findings.clear()
        neo4j, graphdb = map(Server, addresses)
        if self._name == "graph":
            neo4j.prepare()
            graphdb.prepare()
        recorded = Recorded(jars().parent / "outcomes.sqlite", neo4j.run)
        judge = Judge(functools.partial(run_on_both, recorded.run, graphdb.run))
        for seed in self._options.seeds:
            file = self._options.state / f"{self._name}-{seed}.json"
            if not file.exists():
                judge.counts.clear()
                findings = []
                for number in self._numbers:
                    if stop.is_set():
                        return
                    findings += self._examine(judge, seed, number)
                partial = file.with_suffix(".partial")
                partial.write_text(json.dumps({"counts": judge.counts, "findings": findings}))
                partial.rename(file)
                print(f"seed {seed}, {self._name}: {judge.counts['statements']} statements, "
                      f"{len(findings)} differences", flush=True)
            result = json.loads(file.read_text())
            self.counts.update(result["counts"])
            self.findings += result["findings"]

    def _examine(self, judge: Judge, seed: int, number: int) -> list[dict[str, Any]]:
        try:
            finding = judge.examine(case_of(seed, number))
            if not finding:
                return []
            shrunk = judge.shrink_if_new(finding)
        except TimeoutError as error:
            raise Failure("GraphDB has stopped answering\n"
                          f"replay: {self._replay(seed, number)}") from error
        except (OSError, Failure) as error:
            raise Failure(f"{error}\nreplay: {self._replay(seed, number)}") from error
        return [{"harm": list(Aspect).index(finding.difference.aspect), "shrunk": bool(shrunk),
                 "group": report.group_of(shrunk) if shrunk else repr(finding.symptom),
                 "title": report.title(finding), "text": report.describe(shrunk or finding),
                 "scenario": report.scenario(shrunk or finding),
                 "replay": self._replay(seed, number)}]

    def _replay(self, seed: int, number: int) -> str:
        words = ["--seed", str(seed), "--case", str(number)]
        words += ["--cluster"] * (self._options.nodes > 1)
        words += ["--programs", self._options.programs] * bool(self._options.programs)
        return f"tools/dev campaign neo4j {shlex.join(words)}"


def _print_findings(findings: list[dict[str, Any]], out: Path) -> None:
    groups = collections.defaultdict(list)
    for finding in sorted(findings, key=lambda each: (not each["shrunk"], each["harm"])):
        groups[finding["group"]].append(finding)
    texts = []
    for first, *others in groups.values():
        note = "" if first["shrunk"] else ", not shrunk because it resembles one above"
        texts.append(f"== {first['title']} ({1 + len(others)} cases{note})\n{first['text']}\n"
                     f"replay: {first['replay']}\n" +
                     f"\n{first['scenario']}\n" * first["shrunk"])
    (out / "differences.txt").write_text("\n".join(texts))
    print("", *texts, sep="\n")


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("graphdb", type=Path)
    parser.add_argument("cli", type=Path)
    parser.add_argument("first", type=int)
    parser.add_argument("last", type=int)
    parser.add_argument("--state", type=Path, required=True)
    parser.add_argument("--out", type=Path, required=True)
    parser.add_argument("--cluster", dest="nodes", action="store_const", const=3, default=1)
    parser.add_argument("--only", choices=FAMILIES)
    parser.add_argument("--case", type=int)
    parser.add_argument("--programs", help="only for the replay command")
    options = parser.parse_args()
    options.seeds = range(options.first, options.last + 1)
    options.numbers = ([options.case] if options.case is not None else
                       FAMILIES.get(options.only, range(CASES_PER_SEED)))
    return options


def _run_lanes(lanes: list[Lane], options: argparse.Namespace) -> bool:
    """Returns False if it has to be called again. The lanes then continue with their last seed."""
    stop = threading.Event()
    # The servers end before the threads are awaited, which interrupts a long statement.
    with concurrent.futures.ThreadPoolExecutor() as threads, _started(options) as addresses:
        try:
            runs = [threads.submit(lane.run, addresses, stop) for lane in lanes]
            for run in concurrent.futures.as_completed(runs):
                run.result()
        except Stuck:
            return False
        finally:
            stop.set()
    return True


def main() -> int:
    options = _options()
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda received, frame: sys.exit(128 + received))
    numbers = collections.defaultdict(list)
    for case in options.numbers:
        numbers["expressions" if case in FAMILIES["expressions"] else "graph"].append(case)
    lanes = [Lane(name, cases, options) for name, cases in numbers.items()]
    began, status = time.monotonic(), 0
    try:
        while not _run_lanes(lanes, options):
            print("Neo4j has stopped answering; both servers start anew", flush=True)
    except (OSError, Failure) as error:
        print(f"FAILED: {error}")
        status = 1
    findings = [finding for lane in lanes for finding in lane.findings]
    _print_findings(findings, options.out)
    counts = sum((lane.counts for lane in lanes), collections.Counter[str]())
    for name, count in sorted(counts.items()):
        print(f"{count:8}  {name}")
    print(f"{len(findings):8}  cases with a difference that the manual does not list")
    print(f"{time.monotonic() - began:8.0f}  seconds")
    (options.out / "note").write_text(
        f"statements:{counts['statements']};differences:{len(findings)};nodes:{options.nodes}")
    return status or int(bool(findings))


if __name__ == "__main__":
    sys.exit(main())
