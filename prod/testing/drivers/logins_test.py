#!/usr/bin/env python3
"""Logins wait for their turn, and a connection that has not logged in costs little memory.

The clients are in logins.mjs. The cost of one is the growth of the server's peak resident size.
"""

import contextlib
import os
import re
import socket
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "operations"))
from cluster import PROXY, ClusterTest, eventually, get, main  # noqa: E402
from prod.testing.launcher.nodes import free_address  # noqa: E402

MIB = 1 << 20
COST_MAX = 16 * MIB
STRANGERS = ["oversized", "anonymous", "wrong", "compressed", "concurrent", "crowd", "health",
             "reflection"]
HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"


def frame(kind, flags, stream, payload):
    return len(payload).to_bytes(3) + bytes([kind, flags]) + stream.to_bytes(4) + payload


def send(address, *parts):
    """Returns the start of the answer, which is empty if the server has closed the connection."""
    host, port = address.split(":")
    with socket.create_connection((host, int(port)), timeout=60) as connection:
        with contextlib.suppress(ConnectionError):
            for part in parts:
                connection.sendall(part)
            return connection.recv(4096)
    return b""


class LoginsTest(ClusterTest):
    def setUp(self):
        if "GRAPHDB_DRIVERS" not in os.environ:
            self.skipTest("skipped: the drivers are installed by tools/test")
        # With these settings, the resident size follows the allocations closely.
        os.environ["MALLOC_CONF"] = "thp:never,dirty_decay_ms:0"

    def with_users(self, cluster, *names):
        cluster.start()
        for name in ("ada", *names):
            cluster.cli("user", "add", name, "--role", "admin", "--password-stdin",
                        stdin=f"password of {name}")
            cluster.env.update(GRAPHDB_USER="ada", GRAPHDB_PASSWORD="password of ada")
        cluster.cli("query", "RETURN 1")
        self.refused(cluster.attempt("query", "RETURN 1", GRAPHDB_PASSWORD="wrong"), 1, "wrong")
        return cluster.nodes[0]

    def client(self, case, address, **env):
        result = subprocess.run(
            [os.environ["GRAPHDB_DRIVERS"] + "/node", HERE / "logins.mjs", case, address],
            env={**os.environ, **env}, capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(result.returncode, 0, result.stderr[:3000])

    @contextlib.contextmanager
    def cheap(self, what, pid):
        def peak():
            status = Path(f"/proc/{pid}/status").read_text()
            return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) << 10

        with self.subTest(what):
            Path(f"/proc/{pid}/clear_refs").write_text("5")  # resets the peak
            before = peak()
            try:
                yield
            finally:
                cost = peak() - before
                print(f"{self.id()}: {what}: {cost / MIB:.1f} MiB", file=sys.__stderr__)
            # AddressSanitizer pads every block, and holds back those that are freed.
            if "GRAPHDB_SANITIZED" not in os.environ:
                self.assertLessEqual(cost, COST_MAX)

    def check_client_port(self, pid, address, cases, **env):
        for case in cases:
            with self.cheap(case, pid):
                self.client(case, address, **env)
        self.client("welcome", address, **env)

    def test_many_users_log_in_at_once(self):
        cluster = self.cluster(size=1)
        bolt = free_address()
        cluster.more = lambda node: {"bolt": {"listen_addr": bolt}}
        node = self.with_users(cluster, *(f"user{i}" for i in range(20)))
        before = node.audit()
        self.client("storm", bolt)
        self.assertEqual(node.audit(), before)

    def test_the_ports_of_a_node(self):
        node = self.with_users(self.cluster(shards=1))
        self.check_client_port(node.pid(), node.client, STRANGERS)
        with self.cheap("peer", node.pid()):
            self.client("peer", node.raft)
        # One header, whose value claims 256 MiB, in frames that never end the block.
        start = frame(4, 0, 0, b"") + frame(1, 0, 1, b"\x00\x01x\x7f\xff\xff\xff\x7f")
        for what, address in (("client header", node.client), ("peer header", node.raft)):
            with self.cheap(what, node.pid()):
                send(address, HTTP2_PREFACE, start, *[frame(9, 0, 1, b"x" * 16384)] * 4000)

    def test_gateway_loops(self):
        cluster = self.cluster(size=1)
        cluster.more = lambda node: {"node": {"processors": 8}}
        node = self.with_users(cluster)
        self.check_client_port(node.pid(), node.client, ["crowd"])

    def test_a_node_that_does_not_know_its_users_yet(self):
        cluster = self.cluster(shards=1)
        self.with_users(cluster)
        snapshot = self.folder() / "full"
        cluster.cli("snapshot", "create", snapshot)
        cluster.kill()
        # While a node of the old cluster answers, no cluster is founded with the restored users.
        node, survivor, _ = cluster.nodes
        survivor.start()
        eventually("the survivor listens", lambda: survivor.log().count("listening for") == 2)
        node.wipe()
        node.restore(snapshot)
        node.start()
        eventually("the node listens", lambda: "catching up" in cluster.attempt(
            "--timeout", 1, "query", "RETURN 1", at=node.client).stderr)
        for case in ("early", "oversized"):
            with self.cheap(case, node.pid()):
                self.client(case, node.client)

    def test_tls(self):
        certs = self.folder()
        cluster = self.cluster(size=1)
        cluster.more = lambda node: {"grpc": {"tls": {
            "enabled": True, "cert_file": f"{certs}/node1.crt", "key_file": f"{certs}/node1.key"}}}
        cluster.cli("cert", "ca", "--dir", certs)
        cluster.cli("cert", "node", "node1", "--host", cluster.nodes[0].host, "--dir", certs)
        cluster.env["GRAPHDB_CA_FILE"] = f"{certs}/ca.crt"
        node = self.with_users(cluster)
        self.check_client_port(node.pid(), node.client, ["oversized", "anonymous", "crowd"],
                               CA_FILE=f"{certs}/ca.crt")

    def test_the_write_proxy(self):
        cluster = self.cluster(size=1)
        node = self.with_users(cluster)
        address = free_address()
        proxy = self.spawn(PROXY, "--listen", address, "--primary", node.client, "--shadow",
                           free_address(), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        eventually("the proxy serves",
                   lambda: cluster.attempt("query", "RETURN 1", at=address).returncode == 0)
        self.check_client_port(proxy.pid, address, ["oversized", "anonymous", "wrong", "crowd"])

    def test_the_http_port(self):
        node = self.with_users(self.cluster(size=1))
        self.assertEqual(get(node, "/metrics")[0], 200)
        start = b"GET /metrics HTTP/1.1\r\n"
        chunk = b"100000\r\n" + b"x" * MIB + b"\r\n"
        for what, parts in {
            "line": [b"GET /", *[b"x" * MIB] * 32],
            "headers": [start, *[b"a: b\r\n" * 100_000] * 10],
            "chunks": [b"POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n", *[chunk] * 32],
            "ranges": [start, b"Range: bytes=0-" + b",0-" * 2000 + b"\r\n\r\n"],
        }.items():
            with self.cheap(what, node.pid()):
                send(node.metrics, *parts)
        self.assertIn(b" 405 ", send(node.metrics, b"POST /metrics HTTP/1.1\r\n\r\n"))
        self.assertEqual(get(node, "/healthz")[0], 200)


if __name__ == "__main__":
    main(at_once=1)
