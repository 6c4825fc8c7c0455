"""What the tests with real drivers share: clusters that serve Bolt, and clients in JavaScript."""

import os
import subprocess
import sys
from pathlib import Path
from typing import Callable

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "operations"))
from cluster import ClusterTest, main  # noqa: E402, F401
from prod.testing.launcher.nodes import Cluster, Node, Sections, free_address  # noqa: E402

DRIVERS = ["neo4j-driver-5", "neo4j-driver"]
OLD_DRIVER = "neo4j-driver-4"


class DriverTestCase(ClusterTest):
    script = ""  # the file of this folder that holds the clients

    def setUp(self) -> None:
        if "GRAPHDB_DRIVERS" not in os.environ:
            self.skipTest("skipped: the drivers are installed by tools/test")

    def with_bolt(self, size: int = 3,
                  more: Callable[[Node], Sections] = lambda node: {}) -> Cluster:
        cluster = self.cluster(size)
        for node in cluster.nodes:
            node.bolt = free_address()
        cluster.more = lambda node: {"bolt": {"listen_addr": node.bolt}, **more(node)}
        return cluster

    def begin(self, driver: str, case: str, *urls: str, **env: str) -> subprocess.Popen[str]:
        client = subprocess.Popen(
            [os.environ["GRAPHDB_DRIVERS"] + "/node", HERE / self.script, case, *urls],
            env={**os.environ, "DRIVER": driver, **env}, text=True, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(client.wait)
        self.addCleanup(client.kill)
        return client

    def await_ready(self, client: subprocess.Popen[str]) -> None:
        assert client.stdout is not None
        line = client.stdout.readline()
        if line != "ready\n":
            client.kill()
            self.fail(line + client.stdout.read()[:3000])

    def end(self, client: subprocess.Popen[str]) -> None:
        output = client.communicate(timeout=120)[0]
        self.assertEqual(client.returncode, 0, output[:3000])
