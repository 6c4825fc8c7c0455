"""The orders of a shop, against PostgreSQL."""

import contextlib
import dataclasses
import json
import random
from functools import partial
from typing import Any

from bench import peers
from bench.context import Bench, Figures, Suite
from bench.database import Database
from bench.figures import Bar, amount, paired, quantile
from bench.processes import Failure
from prod.testing.shop import model

_POSTGRES_SETTINGS = {
    "fsync": "on", "synchronous_commit": "on", "shared_buffers": "512MB", "max_wal_size": "4GB",
    # A sequential scan would take a predicate lock on its whole table.
    "enable_seqscan": "off", "jit": "off", "max_pred_locks_per_page": "64"}


class Orders:
    """What one system has done in its turns. Creating it checks the system's tables."""

    def __init__(self, system: str, result: Any) -> None:
        placements, payments = ([model.Effect(**each, acknowledged=True) for each in
                                 result["ledger"][name]] for name in ("placements", "payments"))
        ledger = model.Ledger(placements, payments, present=set(), settled=set())
        if anomalies := list(model.check(result["tables"], ledger)):
            raise Failure("\n".join([f"the shop on {system} has {len(anomalies)} anomalies:",
                                     *anomalies[:10]]))
        self.system = system
        self.turns: list[dict[str, Any]] = result["turns"]
        if not all(turn["latencies"] for turn in self.turns):
            raise Failure(f"{system} has completed no order in one of its turns")

    def rates(self) -> list[float]:
        return [1000 * len(turn["latencies"]) / turn["ms"] for turn in self.turns]

    def per_order(self, field: str) -> list[float]:
        """`field` is cpu_ms for all threads of the servers, or busiest_ms for the busiest."""
        return [turn[field] / len(turn["latencies"]) for turn in self.turns]

    def details(self) -> Figures:
        total = {name: sum(turn[name] for turn in self.turns)
                 for name in ("attempts", "commits", "failed")}
        latencies = [ms for turn in self.turns for ms in turn["latencies"]]
        for title, value, unit in (
                ("p50", quantile(latencies, 0.5), "ms"), ("p99", quantile(latencies, 0.99), "ms"),
                ("failed attempts", 100 - 100 * total["commits"] / total["attempts"], "%"),
                ("failed orders", total["failed"], "")):
            yield amount(f"{self.system}: {title}", value, unit).detail()


def run_shop(bench: Bench, databases: dict[str, Database],
             postgres: peers.Peer | None = None) -> list[Orders]:
    """The systems take turns. PostgreSQL's result is the last."""
    chance = random.Random(bench.options.seed)
    with bench.folder() as folder:
        file = folder / "shop.json"
        file.write_text(json.dumps(
            {"setup": model.SETUP, "archive": model.ARCHIVE, "steps": model.STEPS,
             "tables": model.TABLES, "baskets": [model.draw_basket(chance) for _ in range(20_000)]},
            default=dataclasses.asdict))
        # Without past orders, PostgreSQL's locks on the pages of their index cause false conflicts.
        results = bench.client(
            "shop", *databases.values(), needs=["pg"] if postgres else [], model=file, clients=32,
            postgres=postgres and dataclasses.asdict(postgres), rounds=bench.rounds(5),
            archives=[bench.count(5000)] * 4, seconds=3)
    return [Orders(*each) for each in zip([*databases, "PostgreSQL"], results)]


def against_postgres(nodes: int, shapes: dict[str, tuple[int, Bar]], bench: Bench) -> Figures:
    """A shape has the number of shards, and the limits for the CPU time of an order."""
    with contextlib.ExitStack() as stack:
        postgres = stack.enter_context(peers.postgres(bench, _POSTGRES_SETTINGS, nodes - 1))
        *clusters, theirs = run_shop(
            bench, {name: stack.enter_context(bench.graphdb(nodes, shards))
                    for name, (shards, _) in shapes.items()}, postgres)
    for ours, (_, bar) in zip(clusters, shapes.values()):
        yield paired(f"{ours.system}: orders", ours.rates(), theirs.rates(), "/s")
        for title, field, limits in (("CPU per order", "cpu_ms", bar),
                                     ("the same on the busiest thread", "busiest_ms", Bar())):
            yield paired(f"{ours.system}: {title}", ours.per_order(field), theirs.per_order(field),
                         "ms", limits)
        yield from ours.details()
    yield from theirs.details()


SHOP = Suite(
    "shop", "The systems of a case run at the same time, and take turns for five rounds of 3 s. The"
    " baseline is PostgreSQL with as many servers. A ratio is the median of the ratios within each"
    " round.",
    {"one-node": partial(against_postgres, 1, {"One node": (1, Bar())}),
     "three-nodes": partial(against_postgres, 3, {"Three nodes, nine shards": (9, Bar(3, 2)),
                                                  "Three nodes, one shard": (1, Bar(1.7, 1))})})
