#!/usr/bin/env python3
"""Takes a generated graph through a migration, or through the routine work on a database.

Run the same command again to continue after an interruption or a failure.
Exit status: 0 if every check passes, 1 if one fails, 2 for wrong arguments or too little space.
"""

import argparse
import contextlib
import fcntl
import functools
import shutil
import signal
import sys
from pathlib import Path
from typing import Any, Iterator

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from database import WAIT_SECONDS_MAX  # noqa: E402
from meter import Meter, disk_bytes  # noqa: E402
from plan import GIB, OWNERS, RUNS, STEPS, Impossible, Progress, Step, disk_estimate  # noqa: E402
from plot import plot  # noqa: E402
from prod.testing.launcher.nodes import Failure  # noqa: E402
from report import compare, peak_memory_mib, print_results, problems_of  # noqa: E402
from steps import ACTIONS  # noqa: E402
from trial import Trial  # noqa: E402

PROGRAMS = ("graphdb", "graphdb-cli", "graphdb-write-proxy")
NODES_MAX = 10**10
EXIT_INTERRUPTED = 130


@contextlib.contextmanager
def exclusive(folder: Path) -> Iterator[Meter]:
    """Locks the folder. After an exception, the servers are killed rather than stopped."""
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "lock", "w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Impossible(f"another campaign is using {folder}; stop it first") from None
        shutil.rmtree(folder / "tmp", ignore_errors=True)
        meter = Meter(folder)
        try:
            yield meter
            meter.stop_all()
        finally:
            meter.stop_all(how=signal.SIGKILL)


def check_space(options: argparse.Namespace, folder: Path, steps: list[Step]) -> None:
    needed = disk_estimate(options.nodes, steps)
    available = shutil.disk_usage(folder).free + disk_bytes(folder, [])
    summary = f"about {needed / GIB:.1f} GiB of disk needed, {available / GIB:.1f} available"
    if needed > available and not options.ignore_space:
        raise Impossible(f"{summary}; use fewer nodes or another --work, or pass --ignore-space")
    print(f"{options.nodes:,} nodes in {folder}: {summary}")


def run_step(options: argparse.Namespace, meter: Meter, step: Step) -> dict[str, Any]:
    print(f"{step.name} ...", end=" ", flush=True)
    trial = Trial(options, meter)
    ACTIONS[step.name](trial)
    if "background_seconds" not in trial.result:
        trial.measure_background()
    result = trial.conclude()
    print(f"{result['seconds']:.1f} s, {result['cpu_seconds']:.1f} s of CPU, "
          f"{peak_memory_mib(result):.0f} MiB of memory, {result['disk_mib']:.0f} MiB of disk",
          *result["problems"], sep="\n  FAILED: ", flush=True)
    return result


def run_steps(options: argparse.Namespace, meter: Meter, progress: Progress) -> bool:
    def release(name: str) -> None:
        meter.stop_all(f"{name}/", signal.SIGKILL)

    skipped = {step.name for step in STEPS} - set(RUNS[options.run])
    if not options.reference:
        skipped.add("reference-restore")
    steps = progress.only(options.only) if options.only else progress.remaining(skipped)
    if steps:
        check_space(options, meter.folder, steps)
    for step in steps:
        progress.run(step, functools.partial(run_step, options, meter, step), release)
    print()
    print_results(progress.results)
    print(f"The results are in {progress.file}.")
    return not problems_of(progress.results)


def serve(options: argparse.Namespace, meter: Meter, progress: Progress) -> None:
    if "cluster" not in progress.assets:
        raise Impossible(f"{meter.folder} has no final cluster; run the campaign first")
    cluster = Trial(options, meter).database("cluster").start()
    print(f"graphdb-cli --no-tls --address {cluster.address}\nneo4j://{cluster.bolt[0]}\n"
          "The cluster runs until this command is interrupted.", flush=True)
    with contextlib.suppress(KeyboardInterrupt):
        while True:
            meter.sleep(WAIT_SECONDS_MAX)


def campaign(options: argparse.Namespace) -> bool:
    with exclusive(options.work.resolve() / f"{options.run}-{options.nodes}") as meter:
        if options.restart:
            (meter.folder / "results.json").unlink(missing_ok=True)
            for name in OWNERS:
                shutil.rmtree(meter.folder / name, ignore_errors=True)
        progress = Progress(meter.folder, options.nodes, options.seed)
        if not options.serve:
            return run_steps(options, meter, progress)
        serve(options, meter, progress)
        return True


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/dev campaign scale", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("nodes", type=int, nargs="?", metavar="NODES")
    add("--run", choices=RUNS, default="cluster",
        help="the standard or the live migration; or builds and a backup under load, on a single "
             "node or on the cluster that a live migration has filled (default: %(default)s)")
    add("--work", type=Path, default=Path("/var/tmp/graphdb-scale"), metavar="DIR",
        help="the campaign uses the folder DIR/RUN-NODES (default: %(default)s)")
    add("--programs", type=Path, metavar="DIR", help=f"has {', '.join(PROGRAMS)}")
    add("--reference", type=Path, metavar="PROGRAM",
        help="the graphdb of another release, whose restore is the unit of the backfill")
    add("--seed", type=int, default=1, help="of the graph and the clients (default: 1)")
    add("--alone-seconds", type=float, default=20, metavar="S",
        help="for how long the clients run alone before a step (default: 20)")
    add("--ignore-space", action="store_true", help="begins although the disk seems too small")
    mode = parser.add_mutually_exclusive_group().add_argument
    mode("--only", nargs="+", choices=[step.name for step in STEPS], metavar="STEP",
         help="runs these steps, even if they have finished before: %(choices)s")
    mode("--restart", action="store_true", help="deletes the progress and the databases first")
    mode("--serve", action="store_true", help="starts the final cluster, until interrupted")
    mode("--compare", nargs=2, type=Path, metavar=("SMALL.json", "LARGE.json"),
         help="prints the ratios between two results, and their limits")
    mode("--plot", nargs=2, type=Path, metavar=("RESULTS.json", "PICTURE.svg"),
         help="draws the latency of the clients during each step")
    options = parser.parse_args()
    if options.compare or options.plot:
        return options
    if options.nodes is None or not 1 <= options.nodes <= NODES_MAX:
        parser.error(f"expected NODES, from 1 to {NODES_MAX}")
    if not options.alone_seconds >= 1:
        parser.error("--alone-seconds must be at least 1")
    if "reference-restore" in (options.only or []) and not options.reference:
        parser.error("the step reference-restore needs --reference")
    if options.programs is None:
        parser.error("expected --programs")
    options.programs = options.programs.resolve()
    for program in [*(options.programs / name for name in PROGRAMS), options.reference]:
        if program and not shutil.which(program):
            parser.error(f"{program} is not a program")
    return options


def main() -> int:
    options = parse_options()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)
    try:
        if options.plot:
            plot(*options.plot)
            return 0
        passed = compare(*options.compare) if options.compare else campaign(options)
    except Impossible as error:
        print(f"scale: {error}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        return EXIT_INTERRUPTED
    except (Failure, OSError) as error:
        print(f"FAILED: {error}")
        passed = False
    note = ("compare" if options.compare else "serve" if options.serve
            else f"{options.run};nodes:{options.nodes}")
    print(f"campaign: result={'clean' if passed else 'failed'} "
          f"seeds={options.seed}..{options.seed} note={note}{';only' if options.only else ''}")
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
