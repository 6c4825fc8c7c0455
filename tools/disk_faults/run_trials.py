#!/usr/bin/env python3
"""Damages stored files, and requires the exact graph or an error that names the file.

A case is KIND/FAULT/PLACE/MOMENT. The trials go through all cases in an order that the seed
chooses. The seed and the number of a trial also choose the file, the byte and the bit.
"""

import argparse
import collections
import concurrent.futures
import itertools
import os
import random
import re
import shlex
import shutil
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from prod.testing.launcher.nodes import Failure, Programs  # noqa: E402
import trials  # noqa: E402
from damage import FAULTS, PLACES, Damage, make_wrapper  # noqa: E402
from model import Model  # noqa: E402
from originals import NARROW, WIDE, Originals  # noqa: E402
from trials import matching, node_file, restore_input  # noqa: E402

# A trial mostly waits for elections.
CONCURRENT_TRIALS = 4
REST, RUNNING, BOTH = ("rest",), ("running",), ("rest", "running")
# The graph, the moments of the damage, and the steps.
KINDS = {
    "table": (WIDE, BOTH, node_file(matching("engine/*.sst"))),
    "later-table": (WIDE, BOTH, node_file(trials.later_tables)),
    "manifest": (NARROW, BOTH, node_file(matching("engine/MANIFEST-*"))),
    "current": (NARROW, BOTH, node_file(matching("engine/CURRENT"))),
    "options": (NARROW, REST, node_file(matching("engine/OPTIONS-*"))),
    "engine-identity": (NARROW, REST, node_file(matching("engine/IDENTITY"))),
    "engine-marker": (NARROW, REST, node_file(matching("engine/GRAPHDB-E*"))),
    "folder-marker": (NARROW, REST, node_file(matching("**/GRAPHDB-FOLDER"))),
    "identity": (NARROW, BOTH, node_file(matching("raft/log/identity"))),
    "segment": (NARROW, BOTH, node_file(trials.any_segment)),
    "newest-segment": (NARROW, REST, node_file(trials.newest_segment)),
    "restored-table": (WIDE, REST, node_file(matching("engine/*.sst"), used=False)),
    "restored-manifest": (NARROW, REST, node_file(matching("engine/MANIFEST-*"), used=False)),
    "restored-marker": (NARROW, REST, node_file(matching("GRAPHDB-FOLDER"), used=False)),
    "staged-snapshot": (NARROW, RUNNING, trials.staged_snapshot),
    "snapshot": (NARROW, REST, restore_input("full")),
    "zstd-snapshot": (NARROW, REST, restore_input("full.zst")),
    "delta": (NARROW, REST, restore_input("delta")),
    "backup-full": (NARROW, REST, restore_input("backup", "*/*/full-*")),
    "backup-log": (NARROW, REST, restore_input("backup", "*/*/log-*")),
    "backup-part": (WIDE, REST, restore_input("backup", "*/*/full-*.*")),
    "backup-marker": (NARROW, REST, restore_input("backup", "target-*")),
}
CASES = ["/".join((kind, *rest)) for kind, (_, moments, _) in KINDS.items()
         for rest in itertools.product(FAULTS, PLACES, moments)]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("graphdb", type=Path)
    parser.add_argument("cli", type=Path)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--trials", type=int, help="default: one for each case")
    parser.add_argument("--first", type=int, default=0, help="the number of the first trial")
    parser.add_argument("--only", action="append", default=[],
                        help="a regular expression for the start of the cases to run")
    parser.add_argument("--out", type=Path, help="keeps the folders of failed trials")
    parser.add_argument("--state", type=Path, help="lists the trials that need not run again")
    arguments = parser.parse_args()
    only = "|".join(arguments.only)
    try:
        arguments.cases = [case for case in CASES if re.match(only, case)]
    except re.error as error:
        parser.error(f"--only '{only}': {error}")
    if not arguments.cases:
        parser.error(f"--only '{only}' matches no case, such as {CASES[0]}")
    if arguments.trials is None:
        arguments.trials = len(arguments.cases)
    if arguments.trials < 1 or arguments.first < 0:
        parser.error("--trials must be positive, and --first must not be negative")
    random.Random(arguments.seed).shuffle(arguments.cases)
    return arguments


class Campaign:
    def __init__(self, arguments: argparse.Namespace, folder: Path) -> None:
        self.arguments = arguments
        self.folder = folder
        self.programs = Programs(arguments.graphdb.resolve(), arguments.cli.resolve())
        self.wrapper = make_wrapper(self.programs.server, folder)
        self.originals: dict[Model, Originals] = {}

    def prepare(self, model: Model) -> None:
        self.originals[model] = Originals(self.folder / f"originals{model.padding}", self.programs,
                                          model)

    def case(self, number: int) -> str:
        return str(self.arguments.cases[number % len(self.arguments.cases)])

    def run(self, number: int) -> str:
        arguments, case = self.arguments, self.case(number)
        kind, fault, place, moment = case.split("/")
        model, _, steps = KINDS[kind]
        folder = self.folder / f"trial{number}"
        folder.mkdir()
        (folder / self.wrapper.name).symlink_to(self.wrapper)
        damage = Damage(fault, place, random.Random(f"{arguments.seed}/{number}"), folder / "plan")
        trial = trials.Trial(folder, self.programs, damage, self.originals[model],
                             while_running=moment == "running")
        try:
            outcome = report = trial.run(steps)
        except Failure as failure:
            outcome = "failed"
            report = (f"FAILED: {str(failure)[-3000:]}\n"
                      f"replay: tools/dev campaign disk-faults --seed {arguments.seed} "
                      f"--only {shlex.quote(case)} --first {number} --trials 1")
            if arguments.out:
                shutil.copytree(folder, arguments.out / folder.name, dirs_exist_ok=True)
        print(f"{number} {case}, {damage.description}: {report}\n", end="", flush=True)
        shutil.rmtree(folder)
        return outcome


def main() -> int:
    arguments = parse_arguments()
    print(f"seed {arguments.seed}", flush=True)
    state = arguments.state
    passed = state.read_text().split() if state and state.exists() else []
    outcomes: collections.Counter[str] = collections.Counter()
    numbers = [number for number in range(arguments.first, arguments.first + arguments.trials)
               if str(number) not in passed]
    with (tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as folder,
          concurrent.futures.ThreadPoolExecutor(CONCURRENT_TRIALS) as pool):
        campaign = Campaign(arguments, Path(folder).resolve())
        list(pool.map(campaign.prepare,
                      {KINDS[campaign.case(number).split("/")[0]][0] for number in numbers}))
        for number, outcome in zip(numbers, pool.map(campaign.run, numbers)):
            outcomes[outcome] += 1
            if state and outcome != "failed":
                with open(state, "a") as file:
                    print(number, file=file)
    print(", ".join(f"{count} {outcome}" for outcome, count in sorted(outcomes.items())))
    return 1 if outcomes["failed"] else 0


if __name__ == "__main__":
    sys.exit(main())
