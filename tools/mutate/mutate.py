#!/usr/bin/env python3
"""Plants a seeded sample of changes in core, and reports how many the default explore finds.

tools/campaigns/mutate calls it; tools/campaigns/README.md describes the method.
Exit status: 0 the required share was found, 1 it was not or a step failed, 2 usage.
"""

import argparse
import contextlib
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True

from sites import Site, find_sites, overlap, plant  # noqa: E402

ROOT = Path(__file__).resolve().parents[2]
SIMULATOR = "sim/tool:graphdb-sim"
REQUIRED_PERCENT = 85
NOT_PRODUCT = re.compile(r"_test\.cc$|_test_main\.cc$|_testing\.|/(?:harness|testing)/|/test_")


def tracked_files() -> list[str]:
    listing = subprocess.check_output(["git", "ls-files", "-z"], cwd=ROOT, text=True)
    return [path for path in listing.split("\0") if (ROOT / path).is_file()]


def shuffled_sites(prefix: str, seed: int) -> list[Site]:
    paths = [path for path in tracked_files() if path.startswith(prefix) and path.endswith(".cc")]
    sites = [site for path in paths if not NOT_PRODUCT.search(path)
             for site in find_sites(path, (ROOT / path).read_text())]
    random.Random(seed).shuffle(sites)
    return sites


def refused_by(log: str, site: Site) -> bool:
    lines = re.findall(rf"{re.escape(site.path)}:(\d+):\d+: error", log)
    return any(0 <= int(line) - site.line <= site.old.count("\n") for line in lines)


def build_sample(tree: Path, candidates: list[Site], size: int) -> dict[int, Site]:
    """A change that does not compile is replaced with the next candidate."""
    sample: dict[int, Site] = {}
    numbered = enumerate(candidates, 1)
    while True:
        for number, site in numbered:
            if not any(overlap(site, other) for other in sample.values()):
                sample[number] = site
            if len(sample) == size:
                break
        for path in tracked_files():
            (tree / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(ROOT / path, tree / path)
            if own := {number: site for number, site in sample.items() if site.path == path}:
                (tree / path).write_text(plant((ROOT / path).read_text(), own))
        build = subprocess.run(
            ["bash", "-c", f". tools/setup && bazel_do build --keep_going //{SIMULATOR}"],
            cwd=tree, stderr=subprocess.PIPE, text=True, check=False)
        if build.returncode == 0:
            return sample
        kept = {n: site for n, site in sample.items() if not refused_by(build.stderr, site)}
        if kept == sample:
            sys.exit(f"{build.stderr}\nmutate: the build failed outside the changed lines")
        sample = kept


def prepare(args: argparse.Namespace) -> dict[int, Site]:
    """Leaves the changed simulator in the state folder."""
    candidates = shuffled_sites(args.only, args.seed)
    if not candidates:
        sys.exit(f"mutate: no source whose path begins with '{args.only}' has a place to change")
    print(f"{len(candidates)} possible changes in {args.only}", flush=True)
    numbers = args.state / "sample"
    if not numbers.exists():
        tree = Path(tempfile.mkdtemp(prefix="graphdb-mutate-"))
        try:
            sample = build_sample(tree, candidates, args.samples)
            shutil.copyfile(tree / "bazel-bin" / SIMULATOR.replace(":", "/"), args.state / "sim")
        finally:
            subprocess.run(["bazel", "clean", "--expunge"], cwd=tree, capture_output=True)
            shutil.rmtree(tree)
        (args.state / "sim").chmod(0o755)
        numbers.write_text(" ".join(map(str, sample)))
    return {int(word): candidates[int(word) - 1] for word in numbers.read_text().split()}


def cpu_seconds(session: int) -> float:
    """Of the processes of a session, including the children that they have waited for."""
    ticks = 0
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            fields = stat.read_text(errors="replace").rpartition(")")[2].split()
            ticks += sum(map(int, fields[11:15])) if int(fields[3]) == session else 0
    return ticks / os.sysconf("SC_CLK_TCK")


def explore(args: argparse.Namespace, number: int) -> str:
    """Returns `found in ...`, `survived` or `not reached`. Number 0 selects no change."""
    log, reached = args.out / f"{number}.log", args.state / f"{number}.reached"
    env = {**os.environ, "GRAPHDB_SAMPLE": str(number), "GRAPHDB_REACHED": str(reached)}
    with log.open("w") as output, subprocess.Popen(
            [args.state / "sim", "explore", "--seconds", "86400", "--shrink", "0"],
            env=env, stdout=output, stderr=output, start_new_session=True) as search:
        try:
            while (used := cpu_seconds(search.pid)) < args.seconds:
                ended = search.poll() is not None
                if failure := re.search(r"FAILED (\S+):", log.read_text(errors="replace")):
                    return f"found in {used:.0f} s by {failure[1]}"
                if ended:
                    return f"found in {used:.0f} s by exit status {search.returncode}"
                time.sleep(0.25)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(search.pid, signal.SIGKILL)
    return "survived" if reached.exists() else "not reached"


def result_of(args: argparse.Namespace, number: int) -> str:
    saved = args.state / f"{number}.result"
    if not saved.exists():
        saved.write_text(explore(args, number))
    return saved.read_text()


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/dev campaign mutate")
    parser.add_argument("--seed", type=int, default=1, help="of the sample (default: 1)")
    parser.add_argument("--samples", type=int, default=40, help="changes to try (default: 40)")
    parser.add_argument("--seconds", type=int, default=60, help="CPU time for each (default: 60)")
    parser.add_argument("--only", default="core/", metavar="PREFIX", help="of the paths to change")
    parser.add_argument("--state", type=Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--out", type=Path, required=True, help=argparse.SUPPRESS)
    args = parser.parse_args()
    if args.samples < 1 or args.seconds < 1:
        parser.error("--samples and --seconds must be positive")
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda received, frame: sys.exit(128 + received))
    sample = prepare(args)
    if result_of(args, 0).startswith("found"):
        sys.exit(f"mutate: explore fails without a change; see {args.out / '0.log'}")
    found = 0
    for key, site in sample.items():
        result = result_of(args, key)
        found += result.startswith("found")
        print(f"{key:3} {result}: {site.describe()}", flush=True)
    print(f"found {found} of {len(sample)} changes ({100 * found // len(sample)} %)")
    (args.state / "summary").write_text(f"{args.seed} found:{found}/{len(sample)}\n")
    return 0 if 100 * found >= REQUIRED_PERCENT * len(sample) else 1


if __name__ == "__main__":
    sys.exit(main())
