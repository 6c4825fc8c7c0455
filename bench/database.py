"""GraphDB as the benchmarks use it: the launcher's cluster with Bolt, metrics and timed steps."""

import json
import shutil
import time
import urllib.request
from pathlib import Path
from typing import Any

from bench.processes import (HOST, WAIT_SECONDS_MAX, Failure, Measurement, Word, cpu_seconds,
                             free_address, launcher, peak_mib, run)


class Database:
    """One node with one shard, or a cluster. `Bench.graphdb` creates and removes it."""

    def __init__(self, cluster: launcher.Cluster, config: launcher.Sections) -> None:
        self.cluster = cluster
        self.config = config
        self.folder = cluster.folder
        self.nodes = cluster.nodes
        for node in self.nodes:
            node.move(HOST)
        self.addresses = [node.client for node in self.nodes]
        self.bolt = [free_address() for _ in self.nodes]
        cluster.serves_metrics = True
        cluster.more = lambda node: {
            **self.config, "bolt": {"listen_addr": self.bolt[self.nodes.index(node)]}}

    @property
    def pids(self) -> list[int]:
        return [node.pid() for node in self.nodes if node.running()]

    def start(self) -> None:
        self.cluster.launch()
        self.wait_ready()

    def wait_ready(self) -> None:
        """Returns when no replica, leader or cluster version will change in a measurement."""
        self.wait_until("cluster", "status", "--wait-healthy")
        launcher.eventually("the cluster version is the newest", self._is_upgraded)
        if len(self.nodes) > 1:
            self.wait_until("node", "list", "--wait")
            self.wait_until("--format", "json", "cluster", "status",
                            expect='"preferred_leaders": true')
        for place in range(len(self.nodes)):
            self.wait_until("stats", at=place)

    def _is_upgraded(self) -> bool:
        status = self.json("cluster", "upgrade", "status")
        return all(node["newest_version"] == status["cluster_version"] for node in status["nodes"])

    def restart(self, **query: str) -> None:
        """Changes keys of the section `query`, and returns as soon as the first node answers."""
        self.cluster.stop()
        if query:
            self.config = {**self.config, "query": self.config.get("query", {}) | query}
        self.cluster.launch()
        self.wait_until("query", "RETURN 1")

    def cli(self, *words: Word, at: int = 0) -> Measurement:
        return run(self.cluster.programs.cli, "--config", self.nodes[at].config_file, *words)

    def json(self, *words: Word) -> Any:
        return json.loads(self.cli("--format", "json", *words).output)

    def execute(self, *statements: str) -> None:
        for statement in statements:
            self.cli("exec", statement)

    def expect(self, query: str, expected: object) -> None:
        launcher.expect_equal(query, self.json("query", query)["rows"], [[expected]])

    def wait_until(self, *words: Word, expect: str = "", at: int = 0) -> None:
        """Repeats a command until it succeeds and prints `expect`."""
        deadline = time.monotonic() + WAIT_SECONDS_MAX
        last = ""
        while time.monotonic() < deadline and self.nodes[at].running():
            try:
                if expect in (last := self.cli(*words, at=at).output):
                    return
            except Failure as error:
                last = str(error)
            time.sleep(0.5)
        raise Failure(f"{self.nodes[at].name} is not ready: {last}")

    def constrain(self, label: str, key: str) -> None:
        self.execute(f"CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.{key} IS UNIQUE")
        launcher.eventually("the constraint is ready", lambda: "POPULATING" not in self.cli(
            "query", "SHOW CONSTRAINTS YIELD *").output, WAIT_SECONDS_MAX)

    def metric(self, name: str) -> float:
        with urllib.request.urlopen(f"http://{self.nodes[0].metrics}/metrics") as page:
            return next(float(line.split()[1]) for line in page if line.startswith(name.encode()))

    def restore(self, source: Word, flag: str = "--snapshot") -> Measurement:
        """Replaces the data of the first node, which must not be running."""
        data = self.nodes[0].home / "data"
        shutil.rmtree(data, ignore_errors=True)
        return run(self.cluster.programs.server, "restore", flag, source, "--data-dir", data)

    def create_snapshot(self, file: Path) -> Measurement:
        """The CPU time is that of the CLI and the server, and the memory that of the larger one."""
        file.unlink(missing_ok=True)
        before = cpu_seconds(*self.pids)
        result = self.cli("snapshot", "create", file)
        result.cpu_seconds += cpu_seconds(*self.pids) - before
        result.memory_mib = max(result.memory_mib, peak_mib(*self.pids))
        return result
