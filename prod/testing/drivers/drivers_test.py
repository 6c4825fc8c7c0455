#!/usr/bin/env python3
"""The official JavaScript drivers 5 and 6 against real processes. The clients are in cases.mjs."""

import time

from driver_test_case import DRIVERS, DriverTestCase, main

VALUES = ("{d: date('2024-02-29'), t: datetime('2023-10-29T02:30+01:00[Europe/Berlin]'), "
          "l: [duration('P1M-2DT0.5S')], p: point({latitude: 52.5, longitude: 13.4})}")


class DriversTest(DriverTestCase):
    script = "cases.mjs"

    def test_applications(self):
        cluster = self.with_bolt()
        cluster.start()
        urls = [f"neo4j://{cluster.nodes[0].bolt}"] + [f"bolt://{n.bolt}" for n in cluster.nodes]
        for driver in DRIVERS:
            for case in ("types", "summaries", "errors", "transactions", "streaming",
                         "cancellation", "bookmarks"):
                with self.subTest(driver=driver, case=case):
                    self.end(self.begin(driver, case, *urls))
        self.end(self.begin(DRIVERS[-1], "neogma", *urls))

    def test_writes_while_leaders_are_killed(self):
        cluster = self.with_bolt()
        cluster.start()
        for driver, gateway in zip(DRIVERS, cluster.nodes):
            client = self.begin(driver, "writes", f"bolt://{gateway.bolt}")
            self.await_ready(client)
            for node in cluster.nodes:
                if node is not gateway:
                    time.sleep(0.5)
                    node.kill()
                    time.sleep(1.5)
                    node.start()
                    cluster.wait_healthy()
            self.end(client)

    def test_writes_while_every_node_restarts(self):
        cluster = self.with_bolt()
        cluster.start()
        clients = [self.begin(d, "writes", f"neo4j://{cluster.nodes[0].bolt}") for d in DRIVERS]
        for client in clients:
            self.await_ready(client)
        for node in cluster.nodes:
            node.stop()
            node.start()
            cluster.wait_healthy()
        for client in clients:
            self.end(client)

    def test_drivers_follow_a_cutover(self):
        old, new = self.with_bolt(size=1), self.with_bolt()
        old.start()
        new.start()
        old.cli("exec", f"CREATE (:Copied {VALUES})")
        clients = [self.begin(d, "writes", f"neo4j://{old.nodes[0].bolt}") for d in DRIVERS]
        for client in clients:
            self.await_ready(client)
        new.cli("migrate", "start", "--source", old.addresses())
        new.cli("--timeout", 90, "migrate", "status", "--wait-synced")
        old.cli("exec", f"CREATE (:Streamed {VALUES})")
        new.cli("migrate", "verify")
        new.cli("migrate", "cutover")
        before = new.value("MATCH (w:W) RETURN count(w)")
        for client in clients:
            self.end(client)
        self.assertGreater(new.value("MATCH (w:W) RETURN count(w)"), before)
        self.assertEqual(new.value(f"MATCH (n) WHERE properties(n) = {VALUES} RETURN count(n)"), 2)

    def test_tls_and_roles(self):
        certs = self.folder()
        tls = {"enabled": True, "cert_file": f"{certs}/node1.crt", "key_file": f"{certs}/node1.key",
               "ca_file": f"{certs}/ca.crt"}
        cluster = self.with_bolt(size=1, more=lambda node: {"grpc": {"tls": tls}})
        node = cluster.nodes[0]
        cluster.cli("cert", "ca", "--dir", certs)
        cluster.cli("cert", "node", "node1", "--host", node.host, "--host", node.bolt.split(":")[0],
                    "--dir", certs)
        cluster.env["GRAPHDB_CA_FILE"] = f"{certs}/ca.crt"
        cluster.start()
        add = ("user", "add", "--password-stdin", "--role")
        cluster.cli(*add, "admin", "ada", stdin="correct horse \u00e9")
        cluster.cli(*add, "reader", "bo", stdin="a reader", GRAPHDB_USER="ada",
                    GRAPHDB_PASSWORD="correct horse \u00e9")
        for driver in DRIVERS:
            self.end(self.begin(driver, "security", f"bolt://{node.bolt}", CERTIFICATES=str(certs)))


if __name__ == "__main__":
    main()
