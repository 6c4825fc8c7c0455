#!/usr/bin/env python3
"""Runs one round of the black-box campaign, which tools/campaigns/README.md describes.

The JavaScript driver comes from the folder that GRAPHDB_DRIVERS names.
Exit status: 0 if the round is clean, 1 if it is not, 2 for wrong usage, 130 after a signal.
"""

import argparse
import os
import random
import shutil
import signal
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

import aging  # noqa: E402
import shopping  # noqa: E402
import workload  # noqa: E402
from checks import check_history  # noqa: E402
from clients import MODES, Clients, Driver  # noqa: E402
from cuts import CUTS, Cutter  # noqa: E402
from deployment import Deployment  # noqa: E402
from history import COMMITTED, FAILED, UNKNOWN, History  # noqa: E402
from prod.testing.launcher.nodes import Failure, Programs, Sections  # noqa: E402
from schedule import EVENTS, LONG_ROUND_FAULTS, Schedule  # noqa: E402

_CLIENTS = 7
_COMMITS_PER_SECOND_MIN = 2  # even an overloaded machine reaches this
_GRAY_FROM_SECONDS = 60  # of a round
_EXIT_INTERRUPTED = 130


def check_coverage(history: History, drivers: list[Driver], seconds: int,
                   aged: bool = False) -> None:
    """A round in which little has happened proves nothing."""
    required = (*EVENTS, *CUTS, *workload.KINDS, *MODES, *(driver.name for driver in drivers),
                *((aging.CHURN, aging.SCRUB) if aged else ()),
                *(LONG_ROUND_FAULTS if seconds >= _GRAY_FROM_SECONDS else ()))
    if missing := [name for name in required if not history.counts[name]]:
        raise Failure(f"never happened or never committed: {', '.join(missing)}")
    if history.counts[COMMITTED] < _COMMITS_PER_SECOND_MIN * seconds:
        raise Failure(f"only {history.counts[COMMITTED]} transactions committed; "
                      f"expected at least {_COMMITS_PER_SECOND_MIN * seconds}")


def run_round(options: argparse.Namespace, folder: Path, history: History) -> None:
    drivers = [Driver.javascript(), *([Driver.python(options.python)] if options.python else [])]
    chance = random.Random(options.seed)
    # Clients keep to their routes, so the seed decides which driver gets which route.
    seats = chance.sample([drivers[i % len(drivers)] for i in range(_CLIENTS)], _CLIENTS)
    cutter = Cutter(history, options.seed)
    programs = Programs(options.graphdb, options.cli)
    settings: Sections = dict(aging.SETTINGS) if options.aged else {}
    if options.gateway_loops is not None:
        settings["node"] = {"gateway_loops": options.gateway_loops}
    with (Deployment(folder, programs, options.proxy, cutter, settings) as deployment,
          Clients(seats, history, folder, options.seed, options.aged) as clients):
        deployment.start()
        for statement in workload.SETUP:
            deployment.old.cli("exec", statement)
        schedule = Schedule(deployment, clients, cutter, history, chance,
                            gray=options.seconds >= _GRAY_FROM_SECONDS)
        scrubs = aging.Scrubs(deployment.new, history)
        if options.aged:
            aging.fill(deployment.old)
            # The migration copies only the live data, so the cluster is worn again.
            schedule.after_migration = lambda: aging.wear(deployment.new)
            schedule.before_step = scrubs.observe
        route = schedule.run(options.seconds)
        clients.finish(route, workload.FINAL_READ)
        check_history(history.attempts, options.simulator, folder)
        if options.aged:
            aging.check_ring(deployment.new)
            scrubs.conclude(deployment.old)
        deployment.new.digest()
        deployment.check()
    check_coverage(history, drivers, options.seconds, options.aged)


def keep_evidence(folder: Path, history: History, destination: Path) -> None:
    """Copies the history, the configs and the logs, but not the nodes' data."""
    history.write(folder / "history.jsonl")
    shutil.copytree(folder, destination, ignore=shutil.ignore_patterns("data", "raft"),
                    dirs_exist_ok=True)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    for program in ("graphdb", "cli", "proxy", "simulator"):
        parser.add_argument(program, type=Path)
    parser.add_argument("--seconds", type=int, default=20)
    parser.add_argument("--seed", type=int, default=os.environ.get("GRAPHDB_SEED", "1"))
    parser.add_argument("--aged", action="store_true",
                        help="use churned data, small caches and frequent scrubs")
    parser.add_argument("--gateway-loops", type=int,
                        help="of every node; by default, one node has none and the others four")
    parser.add_argument("--python", type=Path, help="an interpreter that has the package neo4j")
    parser.add_argument("--out", type=Path, help="receives the history and logs of a failure",
                        default=os.environ.get("TEST_UNDECLARED_OUTPUTS_DIR", "out/blackbox"))
    return parser.parse_args()


def main() -> int:
    options = parse_arguments()
    if "GRAPHDB_DRIVERS" not in os.environ:
        print("skipped: the drivers are installed by tools/test")
        return 0
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # the processes must be ended
    print(f"seed {options.seed}, {options.seconds} s", flush=True)
    history = History()
    with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as folder:
        try:
            run_round(options, Path(folder), history)
        except KeyboardInterrupt:
            return _EXIT_INTERRUPTED
        except Failure as failure:
            loops = options.gateway_loops
            kept = options.out / f"seed-{options.seed}"
            keep_evidence(Path(folder), history, kept)
            print(f"FAILED: {failure}".replace(folder, str(kept)), f"history and logs: {kept}",
                  f"repeat: tools/dev campaign blackbox {options.seconds} --seed {options.seed}"
                  + ("" if loops is None else f" --gateway-loops {loops}")
                  + " --aged" * options.aged, sep="\n")
            return 1
    counts = history.counts
    print(f"clean after {history.now():.0f} s: {counts[COMMITTED]} committed, {counts[FAILED]} "
          f"failed, {counts[UNKNOWN]} unknown;",
          ", ".join(f"{name}: {counts[name]}" for name in
                    (*EVENTS, *LONG_ROUND_FAULTS, *CUTS, *shopping.KINDS, aging.CHURN, aging.SCRUB)
                    if counts[name]))
    return 0


if __name__ == "__main__":
    sys.exit(main())
