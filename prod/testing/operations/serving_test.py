#!/usr/bin/env python3
"""A cluster serves while a node is killed, damaged or draining, and with TLS on both ports."""

import json

from cluster import CLI, ClusterTest, eventually, get, main
from prod.testing.launcher.nodes import attempt, run

TABLE = """\
Node          Role      Status    Shards
node1         Leader    Healthy   0,3,6
node2         Follower  Healthy   1,4,7
node3         Follower  Healthy   2,5,8
"""
NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", 2)


class ServingTest(ClusterTest):
    def test_it_forms_as_the_guide_says_survives_a_leader_and_drains(self):
        cluster = self.cluster(shards=9)
        cluster.start()
        first, second, third = cluster.nodes
        everyone = cluster.addresses()
        self.assertEqual(cluster.cli("cluster", "status", at=second.client), TABLE)
        cluster.cli("exec", "CREATE (:Thing)")
        first.kill()
        cluster.cli("exec", stdin="CREATE (:Thing);" * 30, at=everyone)
        first.start()
        cluster.wait_healthy(first)
        self.assertIn("Total         31        0", cluster.cli("stats", "--digest"))

        # A running request keeps the node for a while, in which leadership would come back.
        self.spawn_cli(cluster, third, "query", "CALL apoc.util.sleep(3000)")
        eventually("the statement runs",
                   lambda: "\ngraphdb_requests_running 1" in get(third, "/metrics")[1])
        third.stop()
        _, draining = third.log().split("draining", 1)
        self.assertNotIn(": leads term", draining)
        first.stop()
        second.stop()

    def test_a_node_with_a_damaged_engine_stops_and_reads_continue(self):
        cluster = self.cluster(shards=1)
        cluster.start()
        node, everyone = cluster.nodes[0], cluster.addresses()
        cluster.cli("exec", "UNWIND range(1, 3000) AS x CREATE (:Thing {value: x * 7919})")
        node.stop()
        table = max(node.home.glob("data/engine/*.sst"), key=lambda file: file.stat().st_size)
        data = bytearray(table.read_bytes())
        data[len(data) // 2] ^= 0x40
        table.write_bytes(data)
        node.start()

        # The node soon leads the shard again. A plain plan keeps the read cache from answering.
        def has_stopped():
            query = "/*+ plain */ MATCH (n:Thing) RETURN count(n.value)"
            result = cluster.attempt("query", "--format=csv", query, at=everyone)
            self.assertEqual(result.stdout.split()[-1:], ["3000"], result.stderr)
            return not node.running()
        eventually("the node meets the damage", has_stopped)
        self.assertEqual(node.wait(), 1)
        self.assertIn("halted: DATA_LOSS: the engine can't be read: ", node.log())
        self.assertIn(f"engine in {node.home}/data/engine", node.log())
        cluster.cli("query", "MATCH (n:Thing) RETURN count(n)", at=everyone)

    def test_tls_is_on_both_ports_and_trust_is_exact(self):
        cluster = self.cluster(shards=9)
        certs, first = cluster.folder, cluster.nodes[0]
        hosts = ",".join(f"IP:{node.host}" for node in cluster.nodes)
        for name, more in (("ca", ()), ("other", ()), ("node", (
                "-CA", certs / "ca.crt", "-CAkey", certs / "ca.key", "-addext",
                f"subjectAltName={hosts}", "-addext", "basicConstraints=CA:FALSE"))):
            run("openssl", "req", "-x509", *NEW_KEY, "-subj", f"/CN={name}", *more,
                "-keyout", certs / f"{name}.key", "-out", certs / f"{name}.crt")

        def tls(name, **more):
            return {"tls": {"enabled": True, "cert_file": f"{certs}/{name}.crt",
                            "key_file": f"{certs}/{name}.key", **more}}
        cluster.more = lambda node: {"grpc": tls("node"),
                                     "raft": tls("node", ca_file=f"{certs}/ca.crt")}
        cluster.launch()

        # With only the node's config, exactly the certificate in it is trusted.
        def on_the_node(config, *flags):
            return attempt(CLI, "--config", config, "cluster", "status", *flags)
        eventually("the node listens", lambda: "listening for clients" in first.log())
        local = on_the_node(first.config_file, "--wait-healthy", "--timeout", 90)
        self.assertEqual((local.returncode, local.stdout), (0, TABLE), local.stderr)
        (certs / "pin.yaml").write_text(json.dumps({
            "node_id": "x", "storage": {"data_dir": "/d"},
            "grpc": {"listen_addr": first.client, **tls("other")}}))
        self.assertEqual(on_the_node(certs / "pin.yaml", "--timeout", 3).returncode, 3)

        ca = (certs / "ca.crt").read_text()
        (certs / "two.crt").write_text(ca + (certs / "other.crt").read_text())
        (certs / "damaged.crt").write_text(
            ca + "-----BEGIN CERTIFICATE-----\nxx\n-----END CERTIFICATE-----\n")
        for file, status in {"ca.crt": 0, "two.crt": 0, "other.crt": 3, "none.crt": 2,
                             "node.key": 2, "damaged.crt": 2}.items():
            result = cluster.attempt("--timeout", 3 if status else 30, "--ca-file", certs / file,
                                     "cluster", "status", at=first.client)
            self.assertEqual(result.returncode, status, (file, result.stderr))
        plain = cluster.attempt("--timeout", 3, "cluster", "status", at=first.client)
        self.assertEqual(plain.returncode, 3)
        self.assertRegex(plain.stderr, "^graphdb-cli: ")
        # gRPC's reports of the failed handshakes are lines like all others.
        self.assertIn(" grpc: ", first.log())
        for line in first.log().splitlines():
            self.assertRegex(line, "^20[0-9-]+T[0-9:.]+Z [a-z]+ node1 [a-z]+: ")


if __name__ == "__main__":
    main()
