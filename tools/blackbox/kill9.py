"""The schedule `kill9`: in each round, one of three nodes is killed while clients write.

Every acknowledged write must be read back through every node, and every shard that the victim led
must acknowledge a new write in time.
"""

import concurrent.futures
import contextlib
import dataclasses
import itertools
import json
import math
import random
import threading
import time
from pathlib import Path
from typing import Any

from prod.testing.launcher.nodes import Cluster, Failure, Node, free_address
from tools.scale.bolt import Connection, Refused

SHARDS = 9
WRITERS = 24
PAIR_SHARE = 0.3
SECONDS_BEFORE_KILL, SECONDS_AFTER_KILL = 1.5, 3
READ_BATCH = 200
ACKS_PER_SECOND_MIN = 100
TAKEOVER_SECONDS_MAX = 2
# The bars are of 20 rounds; a shorter run is held to its share.
SHARD_VICTIMS_SHARE_MIN, META_VICTIMS_SHARE_MIN = 15 / 20, 3 / 20

# A node lies on the shard of its unique key, so most pairs span two shards.
_UNIQUE = "CREATE CONSTRAINT FOR (k:Kill9) REQUIRE k.key IS UNIQUE"
_CREATE_ONE = "CREATE (a:Kill9 {key: $key}) RETURN id(a), null AS r, null AS b"
_CREATE_PAIR = ("CREATE (a:Kill9 {key: $key})-[r:PAIR]->(b:Kill9 {key: -$key}) "
                "RETURN id(a), id(r), id(b)")
_READ = ("UNWIND {} AS i MATCH (a) WHERE id(a) = i OPTIONAL MATCH (a)-[r]->(b) "
         "RETURN id(a), id(r), id(b), a.key, b.key")


@dataclasses.dataclass(frozen=True)
class Write:
    row: tuple[Any, ...]  # the result of _READ that it must cause
    shards: set[int]
    invoked: float
    acknowledged: float


def slot_of(element_id: int) -> int:
    """The function of docs/formats/keys.md."""
    for shift, multiplier in ((30, 0xbf58476d1ce4e5b9), (27, 0x94d049bb133111eb)):
        element_id = (element_id ^ element_id >> shift) * multiplier % 2**64
    return element_id >> 50


class Kill9:
    def __init__(self, cluster: Cluster, seed: int) -> None:
        self._cluster = cluster
        self._seed = seed
        self._bolt = {node: free_address() for node in cluster.nodes}
        cluster.shards = SHARDS
        cluster.more = lambda node: {"bolt": {"listen_addr": self._bolt[node]}}
        cluster.start()
        cluster.cli("exec", _UNIQUE)
        self._shard_of = {slot: shard["shard"] for shard in cluster.json("shard", "map")["shards"]
                          for span in shard["slots"]
                          for slot in range(span["first"], span["last"] + 1)}

    def run_round(self, number: int) -> dict[str, Any]:
        """Every fifth victim is the leader of the meta group; otherwise the nodes take turns."""
        nodes = self._cluster.nodes
        status = self._cluster.json("cluster", "status")["nodes"]
        meta_leader = [line["role"] for line in status].index("Leader")
        victim = number % len(nodes) if number % 5 else meta_leader
        led = set(status[victim]["shards"])
        writes, killed = self._kill_under_load(nodes[victim], number)
        nodes[victim].start()
        self._cluster.wait_healthy(*nodes)
        before = [write for write in writes if write.acknowledged < killed]
        return {
            "victim": nodes[victim].name, "led_meta": victim == meta_leader,
            "led_written_shard": any(write.shards & led for write in before),
            "acknowledged": len(writes), "two_shard": sum(len(w.shards) > 1 for w in writes),
            "shards": sorted({shard for write in writes for shard in write.shards}),
            "acks_per_second": round(len(before) / SECONDS_BEFORE_KILL, 1),
            "takeover_seconds": round(max((min(
                (write.acknowledged - killed for write in writes
                 if shard in write.shards and write.invoked > killed), default=math.inf)
                for shard in led), default=0), 3),
            "lost": sum(self._count_lost(node, writes) for node in nodes)}

    def _kill_under_load(self, victim: Node, number: int) -> tuple[list[Write], float]:
        stop = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(WRITERS) as pool:
            try:
                writers = [pool.submit(self._write, number * WRITERS + i, stop)
                           for i in range(WRITERS)]
                time.sleep(SECONDS_BEFORE_KILL)
                killed = time.monotonic()
                victim.kill()
                time.sleep(SECONDS_AFTER_KILL)
            finally:
                stop.set()
        return [write for writer in writers for write in writer.result()], killed

    def _write(self, writer: int, stop: threading.Event) -> list[Write]:
        """Turns to the next node after an error. Such a write may or may not have an effect."""
        chance = random.Random(f"{self._seed} {writer}")
        writes = []
        for address in itertools.islice(itertools.cycle(self._bolt.values()), writer, None):
            with contextlib.suppress(OSError, Refused):
                connection = Connection(address)
                while not stop.is_set():
                    key, pair = chance.randrange(1, 2**62), chance.random() < PAIR_SHARE
                    invoked = time.monotonic()
                    (ids,) = connection.run(_CREATE_PAIR if pair else _CREATE_ONE, key=key)
                    shards = {self._shard_of[slot_of(node)] for node in ids[::2] if node}
                    writes.append(Write((*ids, key, -key if pair else None), shards, invoked,
                                        time.monotonic()))
            if stop.is_set():
                break
        return writes

    def _count_lost(self, node: Node, writes: list[Write]) -> int:
        missing = {write.row for write in writes}
        for first in range(0, len(writes), READ_BATCH):
            ids = [write.row[0] for write in writes[first:first + READ_BATCH]]
            missing -= set(map(tuple, self._cluster.rows(_READ.format(ids), at=node.client)))
        return len(missing)


def judge(rounds: list[dict[str, Any]], seed: int) -> bool:
    """Prints the bars and the result line of the campaign."""
    total = {name: sum(each[name] for each in rounds) for name in
             ("acknowledged", "two_shard", "led_written_shard", "led_meta", "lost")}
    takeover = max(each["takeover_seconds"] for each in rounds)
    rate = min(each["acks_per_second"] for each in rounds)
    bars = {
        f"lost {total['lost']} | bar 0": total["lost"] == 0,
        f"takeover {takeover:.2f} s | bar {TAKEOVER_SECONDS_MAX} s":
            takeover <= TAKEOVER_SECONDS_MAX,
        f"acks {rate:.0f}/s | bar {ACKS_PER_SECOND_MIN}/s": rate >= ACKS_PER_SECOND_MIN}
    for bar, passed in bars.items():
        print(f"kill9 | {bar} | {'PASS' if passed else 'FAIL'}")
    clean = (all(bars.values()) and total["two_shard"] > 0
             and total["led_written_shard"] >= int(len(rounds) * SHARD_VICTIMS_SHARE_MIN)
             and total["led_meta"] >= int(len(rounds) * META_VICTIMS_SHARE_MIN)
             and len({shard for each in rounds for shard in each["shards"]}) == SHARDS)
    print(f"campaign: result={'clean' if clean else 'failed'} seeds={seed}..{seed} "
          f"note=rounds:{len(rounds)},acknowledged:{total['acknowledged']},"
          f"two_shard:{total['two_shard']},shard_victims:{total['led_written_shard']},"
          f"meta_victims:{total['led_meta']},lost:{total['lost']},takeover_s:{takeover:.2f}")
    return clean


def run(cluster: Cluster, count: int, seed: int, state: Path) -> bool:
    """Continues after the rounds that the file `state` records, with their seed."""
    seed, rounds = json.loads(state.read_text()) if state.exists() else (seed, [])
    print(f"seed {seed}, {len(rounds)} of {count} rounds done", flush=True)
    try:
        schedule = Kill9(cluster, seed)
        for number in range(len(rounds), count):
            rounds.append(schedule.run_round(number))
            print(f"round {number + 1}: {json.dumps(rounds[-1])}", flush=True)
            state.with_suffix(".new").write_text(json.dumps([seed, rounds]))
            state.with_suffix(".new").replace(state)
    except Failure:
        print("kill9 | a round did not end | bar: all rounds | FAIL")
        raise
    return judge(rounds, seed)
