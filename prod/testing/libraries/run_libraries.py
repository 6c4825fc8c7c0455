#!/usr/bin/env python3
"""Runs libraries for Neo4j against three nodes, and again with one node killed.

Each check gets a new cluster. With --neo4j, the checks run against a real Neo4j instead, which
confirms what they expect.
"""

import argparse
import dataclasses
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Iterator

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from prod.testing.launcher.nodes import Cluster, Failure, Programs, free_address  # noqa: E402
from prod.testing.libraries.checks import CHECKS, Check  # noqa: E402
from prod.testing.libraries.target import Target  # noqa: E402
from tools.neo4j_judge.neo4j_server import Neo4jServer  # noqa: E402

_SIZE_MIN = 20
_ERRORS = (Failure, subprocess.TimeoutExpired)

# The name of a run, and "passed", "FAILED: ..." or "skipped: ...".
Outcome = tuple[str, str]


def _attempt(name: str, check: Check, target: Target, cluster: Cluster | None = None) -> Outcome:
    print(f"== {name}", flush=True)
    try:
        target.empty()
        check.run(target)
    except _ERRORS as error:
        print(error, flush=True)
        if cluster:
            cluster.print_logs()
        return name, f"FAILED: {error}"
    return name, "passed"


def _on_neo4j(options: argparse.Namespace) -> Iterator[Outcome]:
    with tempfile.TemporaryDirectory() as folder, Neo4jServer(Path(folder, "neo4j")) as server:
        # Neo4j holds a statement's embeddings several times over.
        server.java_options.append("-Xmx4g")
        server.start()
        for name in options.only:
            check = CHECKS[name]
            if check.needs_apoc:
                yield name, "skipped: the server has no APOC"
            else:
                yield _attempt(name, check, Target(server.address, Path(folder, name), options.size,
                                                   True, check.statement_checks))


def _on_three_nodes(name: str, options: argparse.Namespace) -> Iterator[Outcome]:
    check = CHECKS[name]
    settings = {"txn": {"check_constraints": "statement"}} if check.statement_checks else {}
    with tempfile.TemporaryDirectory() as folder, \
            Cluster(Path(folder), Programs.in_folder(options.programs)) as cluster:
        bolts = {node.name: free_address() for node in cluster.nodes}
        cluster.more = lambda node: {"bolt": {"listen_addr": bolts[node.name]}, **settings}
        cluster.start()
        target = Target(bolts[cluster.nodes[0].name], Path(folder, "home"), options.size, False,
                        check.statement_checks)
        yield _attempt(name, check, target, cluster)
        if check.with_a_node_down and not options.no_kill:
            target.empty()
            cluster.nodes[2].kill()
            cluster.cli("exec", "CREATE (:Marker)")
            yield _attempt(f"{name}, one node down", check,
                           dataclasses.replace(target, size=_SIZE_MIN), cluster)


def _on_graphdb(options: argparse.Namespace) -> Iterator[Outcome]:
    for name in options.only:
        try:
            yield from _on_three_nodes(name, options)
        except _ERRORS as error:
            yield f"{name}, its cluster", f"FAILED: {error}"


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/dev campaign libraries", description=__doc__)
    server = parser.add_mutually_exclusive_group(required=True)
    server.add_argument("--programs", metavar="DIR", type=lambda text: Path(text).resolve(),
                        help="use graphdb and graphdb-cli from this folder instead of a build")
    server.add_argument("--neo4j", action="store_true", help="use a real Neo4j, without APOC")
    parser.add_argument("--only", nargs="+", metavar="CHECK", choices=CHECKS, default=list(CHECKS),
                        help=f"run only these of {', '.join(CHECKS)}")
    parser.add_argument("--size", type=int, default=5000, metavar="N",
                        help="store N embeddings, and create about N indexes at most (5000)")
    parser.add_argument("--no-kill", action="store_true", help="omit the runs with a node killed")
    options = parser.parse_args()
    if options.size < _SIZE_MIN:
        parser.error(f"--size is {options.size}; expected at least {_SIZE_MIN}")
    if options.programs:
        for program in dataclasses.astuple(Programs.in_folder(options.programs)):
            if not program.is_file():
                parser.error(f"--programs: there is no file {program}")
    return options


def main() -> int:
    options = _options()
    # Leaving the `with` blocks ends the servers.
    for number in (signal.SIGHUP, signal.SIGTERM):
        signal.signal(number, lambda received, frame: sys.exit(128 + received))
    try:
        outcomes = list(_on_neo4j(options) if options.neo4j else _on_graphdb(options))
    except Failure as error:
        print(error, file=sys.stderr)
        return 1
    print()
    for name, outcome in outcomes:
        print(f"{name:35} {outcome.splitlines()[0][:200]}")
    return int(any(outcome.startswith("FAILED") for _, outcome in outcomes))


if __name__ == "__main__":
    sys.exit(main())
