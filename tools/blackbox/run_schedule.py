#!/usr/bin/env python3
"""Runs a schedule that needs only a cluster of three nodes: kill9.py or steady.py.

Exit status: 0 if the run is clean, 1 if it is not, 2 for wrong usage, 130 after a signal.
"""

import argparse
import random
import shutil
import signal
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

import kill9  # noqa: E402
import steady  # noqa: E402
from prod.testing.launcher.nodes import Cluster, Failure, Programs  # noqa: E402

_EXIT_INTERRUPTED = 130


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("graphdb", type=Path)
    parser.add_argument("cli", type=Path)
    parser.add_argument("folder", type=Path, help="of the nodes; it is kept after a failure")
    schedules = parser.add_subparsers(dest="schedule", required=True)
    schedules.add_parser("steady").add_argument("minutes", type=int)
    kills = schedules.add_parser("kill9")
    kills.add_argument("state", type=Path, help="a file that outlives an interruption")
    kills.add_argument("--rounds", type=int, default=20, choices=range(1, 1001), metavar="1..1000")
    kills.add_argument("--seed", type=int, default=random.getrandbits(32))
    return parser.parse_args()


def main() -> int:
    options = parse_arguments()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # the processes must be ended
    shutil.rmtree(options.folder, ignore_errors=True)
    try:
        with Cluster(options.folder.resolve(), Programs(options.graphdb, options.cli)) as cluster:
            if options.schedule == "steady":
                steady.run(cluster, options.minutes)
            elif not kill9.run(cluster, options.rounds, options.seed, options.state):
                return 1
    except KeyboardInterrupt:
        return _EXIT_INTERRUPTED
    except (Failure, OSError) as error:
        print(f"{options.schedule}: {error}")
        return 1
    shutil.rmtree(options.folder)
    return 0


if __name__ == "__main__":
    sys.exit(main())
