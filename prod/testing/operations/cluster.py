"""Nodes whose configs, members and credentials a test changes while they run."""

import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "launcher"))
from nodes import Failure, free_addresses, retry  # noqa: E402

SERVER, CLI, PROXY = (str(Path(word).resolve()) for word in sys.argv[1:4])
PATIENCE = 90


def eventually(what: str, holds: Any, seconds: float = PATIENCE) -> None:
    def check() -> None:
        if not holds():
            raise Failure(f"still false after {seconds} s: {what}")
    retry(seconds, check)


class Node:
    def __init__(self, folder: Path, name: str) -> None:
        self.name = name
        self.home = folder / name
        self.home.mkdir(parents=True)
        self.process: subprocess.Popen[bytes] | None = None
        self.move()

    def move(self) -> None:
        self.host = free_addresses(1)[0].split(":")[0]
        sockets = [socket.create_server((self.host, 0)) for _ in range(3)]
        self.raft, self.client, self.metrics = (
            f"{self.host}:{each.getsockname()[1]}" for each in sockets)
        for each in sockets:
            each.close()

    def start(self) -> None:
        with open(self.home / "stderr.log", "ab") as log:
            self.process = subprocess.Popen([SERVER, "--config", self.home / "config.yaml"],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def wait(self) -> int:
        assert self.process is not None
        return self.process.wait(timeout=PATIENCE)

    def running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.wait()

    def stop(self) -> None:
        assert self.process is not None
        self.process.terminate()
        if self.wait() != 0:
            raise Failure(f"{self.name} did not stop in order")

    def wipe(self) -> None:
        for name in ("data", "raft"):
            shutil.rmtree(self.home / name)

    def log(self) -> str:
        path = self.home / "stderr.log"
        return path.read_text(errors="replace") if path.exists() else ""

    def audit(self) -> list[Any]:
        return [json.loads(line) for line in
                (self.home / "data" / "audit.log").read_text().splitlines()]

    def get(self, path: str) -> tuple[int, str]:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(f"http://{self.metrics}{path}", timeout=20) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()
        except OSError as error:
            return 0, str(error)


class Cluster:
    """With a single node, it runs in Milestone 2 mode."""

    def __init__(self, folder: Path, size: int, shards: int) -> None:
        self.folder = folder
        self.shards = shards
        self.single = size == 1
        self.nodes = [Node(folder, f"node{i + 1}") for i in range(size)]
        self.members = list(self.nodes)
        self.env: dict[str, str] = {"XDG_CONFIG_HOME": str(folder)}
        self.more: Any = lambda node: {}

    def configure(self, node: Node) -> None:
        config: dict[str, Any] = {
            "node_id": node.name, "grpc": {"listen_addr": node.client},
            "storage": {"data_dir": str(node.home / "data")},
            "metrics": {"listen_addr": node.metrics}}
        if not self.single:
            config["raft"] = {"raft_addr": node.raft, "data_dir": str(node.home / "raft"),
                              "bootstrap": node.name == "node1",
                              "peers": [{each.name: each.raft} for each in self.members]}
            config["sharding"] = {"num_shards": self.shards,
                                  "cluster_nodes": [each.client for each in self.members]}
        for section, keys in self.more(node).items():
            config.setdefault(section, {}).update(keys)
        (node.home / "config.yaml").write_text(json.dumps(config, indent=2))

    def start(self) -> None:
        for node in self.members:
            self.configure(node)
            node.start()
        self.wait_healthy()

    def add(self) -> Node:
        node = Node(self.folder, f"node{len(self.nodes) + 1}")
        self.nodes.append(node)
        self.cli("node", "add", node.name, "--raft-address", node.raft,
                 "--client-address", node.client)
        self.members.append(node)
        self.configure(node)
        node.start()
        return node

    def addresses(self) -> str:
        return ",".join(node.client for node in self.members if node.running())

    def attempt(self, *words: object, at: str = "", stdin: str = "",
                **env: str) -> subprocess.CompletedProcess[str]:
        inherited = {key: value for key, value in os.environ.items()
                     if not key.startswith("GRAPHDB_")}
        return subprocess.run(
            [CLI, *map(str, words)], input=stdin, capture_output=True, text=True, check=False,
            env={**inherited, "GRAPHDB_ADDRESS": at or self.addresses(), **self.env, **env})

    def cli(self, *words: object, **more: str) -> str:
        result = self.attempt(*words, **more)
        if result.returncode != 0:
            raise Failure(f"{words}: exit status {result.returncode}: "
                          f"{result.stderr}{result.stdout}")
        return result.stdout

    def json(self, *words: object, **more: str) -> Any:
        return json.loads(self.cli("--format", "json", *words, **more))

    def value(self, query: str, **more: str) -> Any:
        return self.json("query", query, **more)["rows"][0][0]

    def wait_healthy(self) -> None:
        self.cli("--timeout", PATIENCE, "cluster", "status", "--wait-healthy")

    def settle(self) -> Any:
        state = self.json("--timeout", PATIENCE, "node", "list", "--wait")
        self.wait_healthy()
        return state


class Writer(threading.Thread):
    """Writes numbered pairs of nodes, which usually lie on different shards."""

    def __init__(self, cluster: Cluster, at: str = "") -> None:
        super().__init__(daemon=True)
        self.cluster = cluster
        self.at = at
        self.acknowledged: list[int] = []
        self.errors: list[str] = []
        self.done = threading.Event()
        self.start()

    def run(self) -> None:
        while not self.done.wait(0.02):
            number = len(self.acknowledged) + len(self.errors)
            result = self.cluster.attempt(
                "exec", f"CREATE (:W {{n: {number}}})-[:R]->(:V)", at=self.at)
            if result.returncode == 0:
                self.acknowledged.append(number)
            else:
                self.errors.append(result.stderr)

    def finish(self, test: unittest.TestCase) -> None:
        """No write has failed, and each has taken effect exactly once."""
        more = len(self.acknowledged) + 3
        eventually("writes go on", lambda: len(self.acknowledged) >= more or self.errors)
        self.done.set()
        self.join()
        test.assertEqual(self.errors, [])
        found = self.cluster.value("MATCH (w:W)-[:R]->(:V) RETURN collect(w.n)", at=self.at)
        test.assertEqual(sorted(found), self.acknowledged)


class ClusterTest(unittest.TestCase):
    def folder(self) -> Path:
        folder = Path(tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR")))
        # Every node preallocates tens of megabytes. This runs after the nodes have been killed.
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        return folder

    def cluster(self, size: int = 3, shards: int = 3) -> Cluster:
        cluster = Cluster(self.folder(), size, shards)

        def end() -> None:
            for node in cluster.nodes:
                node.kill()
                print(f"{self.id()}, {node.name}:", *node.log().splitlines()[-12:], sep="\n  ")
        self.addCleanup(end)
        return cluster

    def writer(self, cluster: Cluster, at: str = "") -> Writer:
        writer = Writer(cluster, at)
        self.addCleanup(writer.done.set)
        return writer

    def refused(self, result: subprocess.CompletedProcess[str], status: int, text: str) -> None:
        self.assertEqual(result.returncode, status, result.stderr)
        self.assertIn(text, result.stderr)


def main() -> None:
    unittest.main(argv=[sys.argv[0], *sys.argv[4:]], buffer=True, verbosity=2)
