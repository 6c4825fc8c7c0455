#!/usr/bin/env python3
"""Forces each condition of core, and reports whether the simulator notices.

tools/campaigns/blind-spots calls it; tools/campaigns/README.md describes the method.
Exit status: 0 the map is written, 1 a run failed although nothing was forced, 2 usage.
"""

import argparse
import collections
import contextlib
import functools
import random
import shelve
import signal
import statistics
import sys
from dataclasses import dataclass
from pathlib import Path

sys.dont_write_bytecode = True

from reach import reach_table  # noqa: E402
from survey import Record, Run, Runner, Runners, Survey, take_survey  # noqa: E402

NOTICED, UNNOTICED, NEVER_TAKEN = RESULTS = ("noticed", "unnoticed", "never taken")
# The order of the work. The other packages follow by name.
FIRST_PACKAGES = ["core/cluster/live", "core/migrate", "core/cluster/backup", "core/cluster/admin",
                  "core/txn", "core/shard"]


@dataclass(frozen=True)
class Slip:
    """A condition that always has one value."""
    record: Record
    value: bool

    @property
    def name(self) -> str:
        return f"{self.record.name}={str(self.value).lower()}"

    @property
    def package(self) -> str:
        parts = self.record.file.split("/")
        return "/".join(parts[:3] if parts[1] == "cluster" else parts[:2])


def slips_of(records: list[Record], prefixes: list[str]) -> list[Slip]:
    def chosen(file: str) -> bool:
        return file.startswith(tuple(prefixes)) if prefixes else not file.startswith("core/cypher/")

    def order(slip: Slip) -> tuple[int, str, int, int]:
        rank = [*FIRST_PACKAGES, slip.package].index(slip.package)
        return rank, slip.record.file, slip.record.line, slip.record.column

    # A loop that never ends is always noticed.
    return sorted((Slip(record, value) for record in records for value in (False, True)
                   if chosen(record.file) and record.kind != "entry"
                   and not (value and record.kind.startswith("loop"))), key=order)


def choose_runs(candidates: list[Run], most: int, breadths: dict[int, int]) -> list[Run]:
    """A third are the runs that exercise the file best, which are those of its trial if it has one.

    The others are cheap, and spread over the features that lead them. The cheapest comes first.
    """
    broadest = sorted(candidates, key=lambda run: -breadths[run.seed])[:most // 3]
    candidates = [run for run in candidates if run not in broadest]
    if len(candidates) > 2 * most:
        # A few long runs would take most of the time.
        median = statistics.median(run.cpu_ms for run in candidates)
        candidates = [run for run in candidates if run.cpu_ms <= median]
    turns: collections.Counter[str] = collections.Counter()
    ranked = []
    for run in candidates:
        turns[run.features[0]] += 1
        ranked.append((turns[run.features[0]], run))
    ranked.sort(key=lambda entry: entry[0])
    others = [run for _, run in ranked[:most - len(broadest)]]
    return sorted(broadest + others, key=lambda run: run.cpu_ms)


def force(survey: Survey, most: int, runner: Runner, slip: Slip) -> tuple[str, str]:
    """Returns the result and its evidence. Only a run that took the other side can differ."""
    candidates = survey.runs_with(slip.record, not slip.value)
    if not candidates:
        return NEVER_TAKEN, "in no run"
    runs = choose_runs(candidates, most, survey.breadths(slip.record.file))
    for run in runs:
        forced = runner.run(run.seed, 500 + 10 * run.cpu_ms, slip.record.number, slip.value)
        if forced.oracle != "ok":
            return NOTICED, f"seed {run.seed}, {forced.oracle}"
    return UNNOTICED, f"{len(runs)} of {len(candidates)} runs"


@functools.cache
def source_lines(file: str) -> list[str]:
    return Path(file).read_text().split("\n")


def write_map(results: dict[Slip, tuple[str, str]], path: Path) -> None:
    with path.open("w") as out:
        for slip, (result, evidence) in results.items():
            text = source_lines(slip.record.file)[slip.record.line - 1].strip()
            print(slip.name, result, evidence, slip.record.scope, text, sep="\t", file=out)


def make_map(args: argparse.Namespace, runners: Runners, survey: Survey) -> str:
    """Prints a row for each package, and returns the totals."""
    slips = slips_of(runners.records, args.only)
    if args.sample is not None and args.sample < len(slips):
        drawn = set(random.Random(args.seed_base).sample(slips, args.sample))
        slips = [slip for slip in slips if slip in drawn]
    results: dict[Slip, tuple[str, str]] = {}
    print(f"{'package':28}" + "".join(f"{result:>13}" for result in RESULTS))
    with shelve.open(str(args.state / "forced")) as saved:
        for package in dict.fromkeys(slip.package for slip in slips):
            own = [slip for slip in slips if slip.package == package]
            missing = [slip for slip in own if slip.name not in saved]
            answers = runners.map(functools.partial(force, survey, args.runs), missing)
            for slip, answer in zip(missing, answers):
                saved[slip.name] = answer
            results.update((slip, saved[slip.name]) for slip in own)
            write_map(results, args.out / "map.tsv")
            counts = collections.Counter(results[slip][0] for slip in own)
            print(f"{package:28}" + "".join(f"{counts[name]:13}" for name in RESULTS), flush=True)
    print(f"The conditions are listed in {args.out / 'map.tsv'}")
    totals = collections.Counter(result for result, _ in results.values())
    return ";".join(f"{name}:{totals[name]}" for name in RESULTS)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/dev campaign blind-spots")
    parser.add_argument("--only", nargs="+", default=[], metavar="PREFIX",
                        help="force conditions in these paths (default: core without core/cypher)")
    parser.add_argument("--sample", type=int, metavar="N", help="force a random sample of them")
    parser.add_argument("--seeds", type=int, default=4000, metavar="N",
                        help="seeds of the survey (default: 4000)")
    parser.add_argument("--seed-base", type=int, default=1, metavar="B",
                        help="the first of them, which also draws the sample (default: 1)")
    parser.add_argument("--runs", type=int, default=6, metavar="N",
                        help="most runs for each forced condition (default: 6)")
    parser.add_argument("--write-reach", action="store_true",
                        help="write sim/explore/reach.txt from the survey, and force nothing")
    for name in ("--program", "--state", "--out"):
        parser.add_argument(name, type=Path, required=True, help=argparse.SUPPRESS)
    args = parser.parse_args()
    if min(args.seeds, args.runs, 1 if args.sample is None else args.sample) < 1:
        parser.error("--seeds, --runs and --sample must be positive")
    for prefix in args.only:
        if not prefix.startswith("core/") or not any(Path().glob(prefix.rstrip("/") + "*")):
            parser.error(f"--only '{prefix}': expected the beginning of a path in core/")
    return args


def main() -> int:
    args = parse_arguments()
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda received, frame: sys.exit(128 + received))
    seeds = range(args.seed_base, args.seed_base + args.seeds)
    with contextlib.closing(Runners(args.program)) as runners:
        survey = take_survey(runners, seeds, args.state)
        for run in survey.failed:
            print(f"seed {run.seed} fails ({run.oracle}) although nothing is forced")
        if args.write_reach:
            Path("sim/explore/reach.txt").write_text(reach_table(survey, runners.records))
            summary = "reach.txt"
        else:
            summary = make_map(args, runners, survey)
    (args.state / "summary").write_text(f"{seeds[0]}..{seeds[-1]} {summary}\n")
    return 1 if survey.failed else 0


if __name__ == "__main__":
    sys.exit(main())
