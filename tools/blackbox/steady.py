"""The schedule `steady`, under which the rate, the memory and the disk space must level off.

Clients keep a queue of constant length, and each statement has a session of its own. Once a minute
a node is paused until others lead its shards. A restart would hide a leak of memory.
"""

import contextlib
import dataclasses
import re
import statistics
import threading
import time

from prod.testing.launcher.nodes import (Cluster, Failure, Node, Sections, eventually,
                                         expect_equal, get)

CLIENTS = 3
BATCH = 100  # jobs
QUEUE_BATCHES = 50  # of each client
INTERVAL_SECONDS = 60
PAUSE_SECONDS = 3
DRAIN_SECONDS = 420
MIB = 1 << 20
# The last third of the run is compared with the third before it.
RATE_RATIO_MIN = 0.8
SIZE_RATIO_MAX = 1.2
SIZE_SLACK_MIB = 16  # the write buffers fill and are flushed
EMPTY_TABLES_MIB_MAX = 4

# The caches are small, so that they are full after the first minutes.
CONFIG: Sections = {
    "txn": {"version_retention": "40s", "dedupe_retention": "40s", "session_retention": "80s",
            "expired_sessions_max": 100},
    "history": {"retention": "30s", "changes_retention": "60s"},
    "storage": {"block_cache": "16MiB", "node_cache": "8MiB", "write_buffer": "8MiB"},
    "query": {"read_cache": "16MiB"}}


@dataclasses.dataclass(frozen=True)
class Interval:
    jobs_per_second: float
    memory_mib: float  # like the others, of the node that has most
    disk_mib: float
    backlog: float  # of all shards


class Client(threading.Thread):
    def __init__(self, cluster: Cluster, number: int) -> None:
        super().__init__(daemon=True)
        self.cluster = cluster
        self.number = number
        self.rounds = 0
        self.error = ""
        self.done = threading.Event()

    def run(self) -> None:
        try:
            while not self.done.is_set():
                self.run_round()
                self.rounds += 1
        except Failure as error:
            self.error = str(error)

    def run_round(self) -> None:
        batch = self.rounds * CLIENTS + self.number
        old = batch - QUEUE_BATCHES * CLIENTS
        for statement in (
                f"UNWIND range({batch * BATCH}, {(batch + 1) * BATCH - 1}) AS id "
                f"CREATE (:Job {{id: id, batch: {batch}}})-[:HAS]->(:Payload {{text: "
                "randomUUID()})",
                f"MATCH (j:Job {{batch: {batch}}}) SET j.taken = true",
                f"MATCH (j:Job {{batch: {old}}})-[:HAS]->(p) DETACH DELETE j, p"):
            self.cluster.cli("--timeout", 120, "exec", statement)


def metric(node: Node, name: str) -> float:
    """The sum over all labels."""
    found = re.findall(rf"^{name}(?:\{{.*\}})? (\S+)$", get(node, "/metrics")[1], re.M)
    if not found:
        raise Failure(f"{node.name} has no metric {name}")
    return sum(map(float, found))


def disk_bytes(node: Node) -> int:
    """Of the data folder. The Raft log has a fixed limit, which it approaches slowly."""
    total = 0
    for path in (node.home / "data").rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_size
    return total


def backlog(cluster: Cluster) -> float:
    return sum(metric(node, "graphdb_collection_backlog") for node in cluster.nodes)


def measure(cluster: Cluster, clients: list[Client], victim: Node) -> Interval:
    """Takes the peaks of the sizes, which rise and fall with flushes and compactions."""
    began, rounds = time.monotonic(), sum(client.rounds for client in clients)
    with victim.paused():
        time.sleep(PAUSE_SECONDS)
    memory = disk = 0.0
    while time.monotonic() - began < INTERVAL_SECONDS:
        time.sleep(3)
        for node in cluster.nodes:
            memory = max(memory, metric(node, "process_resident_memory_bytes"))
            disk = max(disk, disk_bytes(node))
    expect_equal("errors of clients", [client.error for client in clients if client.error], [])
    jobs = (sum(client.rounds for client in clients) - rounds) * BATCH
    return Interval(jobs / (time.monotonic() - began), memory / MIB, disk / MIB, backlog(cluster))


def trends(intervals: list[Interval]) -> list[str]:
    """Says what has not levelled off."""
    third = len(intervals) // 3
    earlier, later = intervals[-2 * third:-third], intervals[-third:]
    found = []
    before, after = (statistics.mean(one.jobs_per_second for one in part)
                     for part in (earlier, later))
    if after <= RATE_RATIO_MIN * before:
        found.append(f"the rate fell from {before:.0f} to {after:.0f} jobs per second")
    for name, slack in (("memory_mib", SIZE_SLACK_MIB), ("disk_mib", SIZE_SLACK_MIB),
                        ("backlog", before * INTERVAL_SECONDS)):
        low, high = (max(getattr(one, name) for one in part) for part in (earlier, later))
        if high > SIZE_RATIO_MAX * low + slack:
            found.append(f"{name} grew from {low:.0f} to {high:.0f}")
    return found


def check_space_returns(cluster: Cluster) -> None:
    cluster.cli("exec", "MATCH (n) CALL { WITH n DETACH DELETE n } IN TRANSACTIONS")

    def tables_mib() -> float:
        return max(metric(node, "graphdb_rocksdb_table_bytes") for node in cluster.nodes) / MIB
    eventually(f"without a graph, no backlog and at most {EMPTY_TABLES_MIB_MAX} MiB of tables",
               lambda: backlog(cluster) == 0 and tables_mib() <= EMPTY_TABLES_MIB_MAX,
               DRAIN_SECONDS)
    print(f"without a graph: {tables_mib():.1f} MiB of tables")


def run(cluster: Cluster, minutes: int) -> None:
    cluster.serves_metrics = True
    cluster.more = lambda node: CONFIG
    cluster.start()
    cluster.cli("exec", "CREATE CONSTRAINT FOR (j:Job) REQUIRE j.id IS UNIQUE")
    cluster.cli("exec", "CREATE INDEX FOR (j:Job) ON (j.batch)")
    clients = [Client(cluster, number) for number in range(CLIENTS)]
    for client in clients:
        client.start()
    intervals = []
    print("minute  jobs/s  memory MiB  disk MiB   backlog")
    for minute in range(minutes):
        one = measure(cluster, clients, cluster.nodes[minute % len(cluster.nodes)])
        intervals.append(one)
        print(f"{minute + 1:6}  {one.jobs_per_second:6.0f}  {one.memory_mib:10.0f}  "
              f"{one.disk_mib:8.1f}  {one.backlog:8.0f}", flush=True)
    for client in clients:
        client.done.set()
    for client in clients:
        client.join()
        expect_equal("error of a client", client.error, "")
    jobs = BATCH * sum(min(client.rounds, QUEUE_BATCHES) for client in clients)
    totals = cluster.digest()
    expect_equal("nodes and relationships", (totals["nodes"], totals["edges"]), (2 * jobs, jobs))
    if found := trends(intervals):
        raise Failure("; ".join(found))
    check_space_returns(cluster)
