#!/usr/bin/env python3
"""Versions, routing, discards and notifications of Bolt. The clients are in sessions.mjs."""

import socket

from driver_test_case import DRIVERS, OLD_DRIVER, DriverTestCase, main

HANDSHAKE = bytes.fromhex("6060b017" "00000805" + "00" * 12)
HELLO = bytes.fromhex("0003" "b101a0" "0000")


class SessionsTest(DriverTestCase):
    script = "sessions.mjs"

    def test_statements(self):
        files = self.folder()
        (files / "titled.csv").write_text("Customers\nid,name\n1,Ann\n")
        cluster = self.with_bolt(size=1, more=lambda node: {"query": {"import_dir": str(files)}})
        cluster.start()
        url = f"bolt://{cluster.nodes[0].bolt}"
        runs = [(driver, case) for driver in DRIVERS for case in ("discard", "notifications")]
        runs += [(OLD_DRIVER, "bolt44"), (OLD_DRIVER, "notifications")]
        runs += [(DRIVERS[-1], "lostCommit"), (DRIVERS[-1], "summaries")]
        for driver, case in runs:
            with self.subTest(driver=driver, case=case):
                self.end(self.begin(driver, case, url))

        host, port = cluster.nodes[0].bolt.split(":")
        with socket.create_connection((host, int(port))) as raw, raw.makefile("rb") as answers:
            raw.sendall(HANDSHAKE + HELLO)
            answers.read(4)
            success = answers.read(int.from_bytes(answers.read(2), "big"))
        self.assertIn(b"connection.recv_timeout_seconds\x1e", success)
        self.assertIn(b"ssr.enabled\xc3", success)

    def test_routing(self):
        cluster = self.with_bolt()
        cluster.start()
        url = f"neo4j://{cluster.nodes[0].bolt}"
        self.end(self.begin(OLD_DRIVER, "bolt44", url))
        clients = [self.begin(driver, "stoppedNode", url) for driver in DRIVERS]
        for client in clients:
            self.await_ready(client)
        cluster.nodes[2].kill()
        for client in clients:
            self.end(client)
        cluster.cli("exec", "CREATE ()")
        self.end(self.begin(DRIVERS[-1], "nodeDown", url))
        client = self.begin(DRIVERS[-1], "cutOff", url)
        self.await_ready(client)
        cluster.nodes[1].kill()
        self.end(client)


if __name__ == "__main__":
    main()
