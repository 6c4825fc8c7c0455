"""One of the campaign's databases: a single node or a cluster, at addresses that it keeps."""

import json
import time
from pathlib import Path
from typing import Any, Callable

from meter import CommandFailed, Meter
from plan import GIB, write_atomically
from prod.testing.launcher import nodes as launcher

NODE_MEMORY_BYTES = 3 * GIB
SHARDS = 9
WAIT_SECONDS_MAX = 6 * 3600
EXIT_UNAVAILABLE = 3
_POLL_SECONDS_MIN = 0.05
_POLL_SECONDS_MAX = 2.0


def _share(divisor: int) -> str:
    return f"{NODE_MEMORY_BYTES // divisor}B"


# The defaults of a machine with that much memory.
_SIZES = {"storage": {"block_cache": _share(8), "node_cache": _share(32),
                      "write_buffer": _share(64)},
          "query": {"memory_budget": _share(4), "read_cache": _share(8)}}


class Database:
    def __init__(self, meter: Meter, programs: launcher.Programs, name: str, size: int) -> None:
        self.meter = meter
        self.name = name
        self.folder = meter.folder / name
        self._programs = programs
        cluster = launcher.Cluster(self.folder, programs, size, SHARDS)
        self.nodes = cluster.nodes
        file = self.folder / "addresses.json"
        if not file.exists():
            write_atomically(file, [[node.raft, node.client, launcher.free_address(node.host)]
                                    for node in self.nodes])
        self.bolt: list[str] = []
        for node, addresses in zip(self.nodes, json.loads(file.read_text())):
            node.raft, node.client, bolt = addresses
            self.bolt.append(bolt)
        self.address = ",".join(node.client for node in self.nodes)
        cluster.more = lambda node: {
            **_SIZES, "bolt": {"listen_addr": self.bolt[self.nodes.index(node)]}}
        self._configure = cluster.configure

    def service(self, node: launcher.Node) -> str:
        return f"{self.name}/{node.name}"

    def launch(self, nodes: list[launcher.Node]) -> None:
        for node in nodes:
            if not self.meter.running(self.service(node)):
                self._configure(node)
                self.meter.start(self.service(node), node.log_file,
                                 self._programs.server, "--config", node.config_file)

    def start(self) -> "Database":
        """Starts the nodes that are not running, and waits until all replicas are in place."""
        with self.meter.spending("starts"):
            self.launch(self.nodes)
            self.wait("cluster", "status", "--wait-healthy")
            if len(self.nodes) > 1:
                self.wait("node", "list", "--wait")
        return self

    def cli(self, *words: object) -> str:
        return self.meter.run(self._programs.cli, "--no-tls", "--address", self.address, *words)

    def json(self, *words: object) -> Any:
        return json.loads(self.cli("--format", "json", *words))

    def rows(self, query: str) -> list[list[Any]]:
        rows: list[list[Any]] = self.json("--timeout", 600, "query", query)["rows"]
        return rows

    def wait(self, *words: object) -> None:
        """Repeats a command for as long as the database is unavailable."""
        self.until(" ".join(map(str, words)),
                   lambda: self.cli("--timeout", WAIT_SECONDS_MAX, *words) is not None)

    def until(self, what: str, holds: Callable[[], bool]) -> None:
        """The interval between polls adds at most 2 % to a measured time."""
        begin = time.monotonic()
        while (waited := time.monotonic() - begin) < WAIT_SECONDS_MAX:
            try:
                if holds():
                    return
            except CommandFailed as error:
                if error.status != EXIT_UNAVAILABLE:
                    raise
            self.meter.sleep(min(max(waited / 50, _POLL_SECONDS_MIN), _POLL_SECONDS_MAX))
        raise launcher.Failure(f"{self.name}: gave up waiting for: {what}")

    def wait_for_indexes(self) -> None:
        self.until("all indexes are online", lambda: all(
            state == "ONLINE" for (state,) in self.rows("SHOW INDEXES YIELD state")))

    def wait_for_keys(self) -> None:
        """Unique keys are built only while the database accepts writes."""
        self.until("all unique keys are online", lambda: all(
            state != "POPULATING" for (state,) in self.rows("SHOW CONSTRAINTS YIELD keyState")))

    def definitions(self) -> list[str]:
        return sorted(name for kind in ("INDEXES", "CONSTRAINTS")
                      for (name,) in self.rows(f"SHOW {kind} YIELD name"))

    def digest(self) -> dict[str, Any]:
        """Scans every replica. The command fails unless they are equal."""
        stats = self.json("--timeout", WAIT_SECONDS_MAX, "stats", "--digest")
        launcher.expect_equal(f"{self.name}: replicas_equal", stats["replicas_equal"], True)
        return {name: stats[name] for name in ("nodes", "edges", "digest")}

    def data_folder(self, index: int) -> Path:
        return self.nodes[index].home / "data"
