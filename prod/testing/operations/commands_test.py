#!/usr/bin/env python3
"""The operating commands of graphdb-cli and their effect."""

import concurrent.futures
import json

from cluster import CLI, ClusterTest, eventually, get, main
from prod.testing.launcher.nodes import attempt, free_address, run


class CommandsTest(ClusterTest):
    def test_forming_and_missing_nodes_are_named(self):
        cluster = self.cluster()
        first, second, third = cluster.nodes
        for node in cluster.nodes:
            cluster.configure(node)
        first.start()
        eventually("the node leads", lambda: "meta: leads" in first.log())
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(4))

        def unavailable(*commands):
            """The commands wait until their timeouts, so they run at the same time."""
            results = list(pool.map(lambda words: cluster.attempt(*words.split()), commands))
            self.assertEqual({result.returncode for result in results}, {3}, results)
            return results
        for result in unavailable("--timeout=2 stats --digest", "--timeout=2 stats",
                                  f"--timeout=2 snapshot create {cluster.folder}/snapshot.json"):
            self.assertIn("the cluster is forming (1 of 3 configured peers vote)", result.stderr)
        second.start()
        third.start()
        cluster.wait_healthy(*cluster.nodes)
        cluster.digest()
        cluster.cli("exec", "UNWIND range(1, 20) AS i CREATE (:A)-[:R]->(:B)")
        valid = cluster.json("shard", "validate")
        self.assertEqual((valid["valid"], valid["edges"]), (True, 20))
        self.assertEqual([shard["equal_replicas"] for shard in valid["shards"]], [3] * 3)
        self.assertEqual(len(cluster.json("shard", "map", "validate")["nodes_checked"]), 3)
        self.assertIn("Slots", cluster.cli("shard", "map"))

        third.kill()
        # During an election, `shard map validate` reports a problem, with another exit status.
        eventually("the survivors lead all shards", lambda: all(
            shard["leader"] in (first.name, second.name)
            for shard in cluster.json("shard", "map")["shards"]))
        stats, shards, shard_map, snapshot = unavailable(
            "stats --digest", "shard validate", "shard map validate", "raft snapshot")
        self.assertIn("Replicas: equal as far as compared\n"
                      "Not compared: shard 0 on node3: the node does not answer\n"
                      "Not compared: shard 1 on node3", stats.stdout)
        self.assertIn("Not checked: shard 0 on node3", shards.stdout)
        self.assertIn("Not checked: node3", shard_map.stdout)
        self.assertIn("log of node3 was not compacted", snapshot.stderr)

    def test_raft_snapshot_shortens_the_log_and_loses_nothing(self):
        cluster = self.cluster(1)
        cluster.start()
        cluster.cli("exec", stdin="CREATE ();" * 1200)

        def entries():
            return sum(group["last_index"] - group["first_index"]
                       for group in cluster.json("raft", "stats")["groups"])
        before = entries()
        cluster.cli("raft", "snapshot")
        self.assertLess(entries(), before)
        cluster.kill()
        cluster.start()
        self.assertEqual(cluster.json("stats")["nodes"], 1200)

    def test_metrics_count_requests_and_elections(self):
        cluster = self.cluster()
        cluster.start()

        def since_start(status=0):
            result = cluster.attempt("metrics", "--interval=0.1", "--format=json")
            self.assertEqual(result.returncode, status, result.stderr)
            return json.loads(result.stdout)["since_start"]
        cluster.cli("exec", "CREATE (:A)-[:R]->(:B)")
        cluster.cli("exec", "RETURN 1")
        cluster.cli("query", "MATCH (:A)-->(b) RETURN b")
        before = since_start()["total"]
        self.assertEqual((before["writes"]["count"], before["reads"]["count"]), (1, 2))
        self.assertGreater(before["writes"]["p99_ms"], 0)
        idle = cluster.json("metrics", "--watch", "--count=1", "--interval=0.1")
        self.assertEqual(idle["interval"]["total"]["writes"]["count"], 0)
        cluster.nodes[1].kill()
        cluster.cli("stats")  # It returns when every shard has a leader again.
        self.assertGreater(since_start(3)["total"]["elections"], before["elections"])
        cluster.nodes[1].start()
        cluster.wait_healthy()
        lasting, restarted, _ = since_start()["nodes"]
        self.assertLess(restarted["elections"], lasting["elections"])

    def test_logs_are_merged_and_followed_across_a_restart(self):
        cluster = self.cluster()
        cluster.start()
        lines = cluster.json("logs", "--since=1h")
        self.assertEqual(len({line["node"] for line in lines}), 3)
        self.assertEqual(lines, sorted(lines, key=lambda line: line["time"]))
        self.assertNotIn("Z info ", cluster.cli("logs", "--level=warning"))
        self.assertEqual(cluster.cli("logs", "--since=2999-01-01T00:00:00Z"), "")

        first, file = cluster.nodes[0], cluster.folder / "followed"
        self.spawn_cli(cluster, first, "logs", "--follow", stdout=self.enterContext(file.open("w")))

        def count(text):
            return file.read_text().count(text)
        eventually("old lines arrive", lambda: count("node1 server: listening") == 1)
        first.kill()
        eventually("new lines arrive", lambda: count("node2 rpc: lost the connection to node1"))
        first.start()
        eventually("the restart arrives", lambda: count("node1 server: listening") == 2)
        self.assertEqual(count("node2 server: listening"), 1)

    def test_connectivity_works_before_the_cluster_has_formed(self):
        cluster = self.cluster()
        cluster.more = lambda node: {"raft": {"bootstrap": False}}
        first, second, _ = cluster.nodes
        cluster.configure(first)
        # node2 cannot reach the Raft port of node1, so its answers do not reach node1 either.
        first.raft = free_address(first.host)
        cluster.configure(second)
        for node in (first, second):
            node.start()
        eventually("both listen", lambda: all("listening" in n.log() for n in (first, second)))
        result = cluster.attempt("cluster", "connectivity", "--format=json", at=first.client)
        self.assertEqual(result.returncode, 1, result.stderr)
        report = json.loads(result.stdout)
        self.assertCountEqual(
            [f"{link['from']}>{link['to']} {link['port']}" for link in report["links"]
             if link["ok"]], ["node1>node2 client", "node1>node2 raft", "node2>node1 client"])
        self.assertEqual((len(report["links"]), report["not_checked"][0]["node"]), (8, "node3"))

    def test_connectivity_reports_latency_and_certificates(self):
        cluster = self.cluster(shards=1)
        crt, key = f"{cluster.folder}/node.crt", f"{cluster.folder}/node.key"
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", 10, "-subj",
            "/CN=test", "-keyout", key, "-out", crt, "-addext",
            "subjectAltName=" + ",".join(f"IP:{node.host}" for node in cluster.nodes))
        tls = {"enabled": True, "cert_file": crt, "key_file": key}
        cluster.more = lambda node: {"grpc": {"tls": tls}, "raft": {"tls": {**tls, "ca_file": crt}}}
        cluster.flags = ["--ca-file", crt]
        cluster.start()
        report = cluster.json("cluster", "connectivity")
        self.assertEqual([link["latency_ms"] > 0 for link in report["links"]], [True] * 12)
        self.assertEqual([each["days_left"] for each in report["certificates"]], [9] * 9)
        cluster.cli("context", "set", "new", "--address", cluster.nodes[0].client)
        self.assertIn("expires soon", attempt(CLI, "cluster", "connectivity", "--cluster=new",
                                              **cluster.env).stdout)

    def test_a_write_with_an_unknown_outcome_is_applied_exactly_once(self):
        cluster = self.cluster()
        cluster.start()
        gateway, second, third = cluster.nodes
        cluster.cli("exec", "CREATE (:Tally {v: 0})")
        with second.paused(), third.paused():
            cli = self.spawn_cli(
                cluster, gateway, "exec", "--timeout=5", "--param", "by=1",
                "MATCH (t:Tally)\nSET t.v = t.v + $by, t.s = 'x'\n"
                "RETURN t.v, reduce(m = 1, j IN range(1, 40) | {a: m}) AS deep")
            # The gateway would report that the write had no effect, so it must fall silent too.
            eventually("the statement runs",
                       lambda: "\ngraphdb_requests_running 1" in get(gateway, "/metrics")[1])
            with gateway.paused():
                errors = cli.communicate()[1]
        self.assertEqual(cli.returncode, 4, errors)
        _, advice = errors.rsplit("  graphdb-cli ", 1)
        for _ in range(2):
            self.assertIn("properties set: 2", run("bash", "-c", f"{CLI} {advice}"))
        self.assertEqual(cluster.value("MATCH (t:Tally) RETURN t.v"), 1)

    def test_deep_values_arrive_and_nothing_reaches_the_terminal_raw(self):
        cluster = self.cluster()
        cluster.members = cluster.nodes[:1]
        cluster.start()
        rows = cluster.rows("UNWIND range(1, 1000) AS i RETURN i, CASE i WHEN 999 THEN "
                            "reduce(m = 7, j IN range(1, 490) | {a: m}) END")
        self.assertEqual(len(rows), 1000)
        self.assertEqual(json.dumps(rows[998][1]), '{"a": ' * 490 + "7" + "}" * 490)
        nested = "[" * 48 + "1" + "]" * 48
        cluster.cli("query", "RETURN $p", "--param", f"p={nested}")
        self.refused(cluster.attempt("query", "RETURN $p", "--param", f"p=[{nested}]"), 2,
                     "--param p: the value is nested too deeply")

        self.assertIn("it may be the Raft port",
                      cluster.attempt("stats", at=cluster.nodes[0].raft).stderr)
        for text in ("bytes omitted", "UndefinedVariable"):
            self.refused(cluster.attempt("query", f"RETURN `{'é' * 1500}`"), 1, text)
        table = cluster.cli("exec", "CREATE (n:`L\x1b[2J` {`k\n`: '\x9b'}) RETURN n AS `c\x1b\n`")
        self.assertIn("c\\u001b\\n\n", table)
        self.assertIn(":`L\\u001b[2J` {`k\\n`: '\\u009b'})", table)
        result = cluster.attempt("query", "RETURN `a\x1b`")
        self.assertEqual((result.returncode, "\x1b" in result.stderr), (1, False))


if __name__ == "__main__":
    main()
