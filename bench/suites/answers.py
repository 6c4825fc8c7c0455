"""Random queries on random graphs, whose answers are compared with those of Kuzu and Grafeo."""

import json
import subprocess
import time
from typing import Any

from bench.context import Bench, Figures, Suite
from bench.database import Database
from bench.figures import amount
from bench.processes import Failure

_SECONDS_PER_SEED_MAX = 30
_AGREED, _ONE, _NONE = "All three agree", "One peer agrees with GraphDB", "No two agree"
_WRONG, _FAILED = "Both peers agree against GraphDB", "GraphDB fails"


def _answers(bench: Bench, database: Database, seed: int, engine: str) -> list[Any]:
    """Returns fewer entries if the engine crashes or hangs."""
    command = bench.client_command("answers", database, seed=seed, engine=engine,
                                   driver={"disableLosslessIntegers": False, "useBigInt": True})
    with open(database.folder / "answers", "w+") as out:
        subprocess.run(["timeout", "-s", "KILL", str(_SECONDS_PER_SEED_MAX), *command], stdout=out,
                       cwd=bench.packages("neo4j-driver", "kuzu", "@grafeo-db/js"),
                       stderr=subprocess.DEVNULL, check=False)
        out.seek(0)
        return [json.loads(line) for line in out if line.startswith("{")]


def _verdict(ours: Any, kuzu: Any, grafeo: Any) -> str:
    if "rows" in kuzu and kuzu == grafeo:
        return _AGREED if ours == kuzu else _WRONG
    if "error" in ours:
        return _FAILED
    return _ONE if ours in (kuzu, grafeo) else _NONE


def random_queries(bench: Bench) -> Figures:
    counts = dict.fromkeys([_AGREED, _ONE, _NONE, _WRONG, _FAILED], 0)
    seed = bench.options.seed
    with bench.graphdb() as database:
        end = time.monotonic() + bench.seconds(1800 * bench.scale)
        while seed == bench.options.seed or time.monotonic() < end:
            runs = [_answers(bench, database, seed, each) for each in ("graphdb", "kuzu", "grafeo")]
            if len(runs[0]) < max(1, *map(len, runs)):
                raise Failure(f"GraphDB did not answer all queries of seed {seed}")
            for ours, kuzu, grafeo in zip(*runs):
                counts[verdict := _verdict(ours, kuzu, grafeo)] += 1
                if verdict in (_WRONG, _FAILED):
                    print(json.dumps({"seed": seed, **ours, "kuzu": kuzu.get("rows")}), flush=True)
            seed += 1
    yield from (amount(verdict, count) for verdict, count in counts.items())
    if counts[_WRONG] or counts[_FAILED] or not counts[_AGREED]:
        raise Failure(f"the answers of seeds {bench.options.seed} to {seed - 1} do not agree")


ANSWERS = Suite("answers", "GraphDB, Kuzu and Grafeo answer random queries on random graphs for 30"
                " minutes. A row counts queries.", {"random": random_queries})
