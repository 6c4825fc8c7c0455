"""What the tests of this folder share: clusters that end with the test, and a writing client."""

import os
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[3]))
from prod.testing.launcher.cases import CONCURRENT_CASES, run_unit_tests  # noqa: E402
from prod.testing.launcher.nodes import Cluster, Node, Programs, eventually, get  # noqa: E402, F401

SERVER, CLI, PROXY = (Path(word).resolve() for word in sys.argv[1:4])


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
        while not self.done.wait(0.1):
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
        cluster = Cluster(self.folder(), Programs(SERVER, CLI), size, shards)
        cluster.serves_metrics = True
        cluster.flags = []  # Some tests use TLS.
        self.addCleanup(cluster.print_logs)
        self.addCleanup(cluster.kill)
        return cluster

    def writer(self, cluster: Cluster, at: str = "") -> Writer:
        writer = Writer(cluster, at)
        self.addCleanup(writer.done.set)
        return writer

    def spawn(self, *command: object, **options: Any) -> subprocess.Popen[str]:
        """Starts a program that ends with the test at the latest."""
        process = self.enterContext(subprocess.Popen(list(map(str, command)), text=True, **options))
        self.addCleanup(process.kill)
        return process

    def spawn_cli(self, cluster: Cluster, node: Node, *words: object,
                  stdout: Any = subprocess.PIPE) -> subprocess.Popen[str]:
        return self.spawn(CLI, "--address", node.client, *words, stdout=stdout,
                          stderr=subprocess.PIPE, env={**os.environ, **cluster.env})

    def refused(self, result: subprocess.CompletedProcess[str], status: int, text: str) -> None:
        self.assertEqual(result.returncode, status, result.stderr)
        self.assertIn(text, result.stderr)


def main(at_once: int = CONCURRENT_CASES) -> None:
    run_unit_tests(sys.argv[4:], at_once)
