#!/usr/bin/env python3
"""The alert rules, the dashboard and the status page against running nodes."""

import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

from cluster import PROXY, ClusterTest, eventually, get, main
from prod.testing.drivers import wire_client as wire
from prod.testing.launcher.nodes import (PATIENCE_SECONDS, blocked_output, expect_equal,
                                         free_address, retry)

FILES = Path("prod/metrics/monitoring").resolve()


def panel_queries():
    panels = json.loads((FILES / "dashboard.json").read_text())["panels"]
    return [target["expr"] for panel in panels for target in panel.get("targets", [])]


def metric(node, series):
    return float(re.search(rf"^{re.escape(series)} (.+)", get(node, "/metrics")[1], re.M)[1])


class MonitoringTest(ClusterTest):
    def promtool(self, *words, stdin=""):
        if shutil.which("promtool") is None:
            self.skipTest("skipped: promtool is not installed")
        result = subprocess.run(["promtool", *words], input=stdin, capture_output=True, text=True,
                                check=False)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)

    def test_promtool_accepts_the_rules_and_the_queries(self):
        self.promtool("check", "rules", FILES / "alerts.yaml")
        self.promtool("test", "rules", FILES / "alerts_test.yaml")
        rules = [{"record": f"panel:q{i}", "expr": query.replace("$__rate_interval", "1m")}
                 for i, query in enumerate(panel_queries())]
        path = self.folder() / "panels.yaml"
        path.write_text(json.dumps({"groups": [{"name": "panels", "rules": rules}]}))
        self.promtool("check", "rules", path)

    def browse(self, node, name):
        folder = self.folder()
        picture = Path(os.environ.get("TEST_UNDECLARED_OUTPUTS_DIR", folder)) / f"{name}.png"
        return subprocess.run(
            ["chromium", "--headless=new", "--no-sandbox", "--disable-gpu", "--no-proxy-server",
             "--disable-dev-shm-usage", "--disable-background-networking",
             f"--user-data-dir={folder}", "--window-size=1200,1300", f"--screenshot={picture}",
             "--dump-dom", f"http://{node.metrics}/"],
            env={**os.environ, "HOME": str(folder), "TMPDIR": "/tmp"},
            capture_output=True, text=True, check=True, timeout=120).stdout

    def test_metrics_and_the_page_during_a_move_and_a_migration(self):
        old, new = self.cluster(size=1), self.cluster(shards=6)
        certs = new.folder / "certs"
        new.cli("cert", "ca", "--dir", certs)
        for node in new.nodes:
            new.cli("cert", "node", node.name, "--host", node.host, "--dir", certs)
        new.more = lambda node: {"raft": {"tls": {
            "enabled": True, "cert_file": f"{certs}/{node.name}.crt",
            "key_file": f"{certs}/{node.name}.key", "ca_file": f"{certs}/ca.crt"}}}
        old.start()
        new.start()
        old.cli("exec", "UNWIND range(1, 3000) AS i CREATE (:P {i: i})")
        new.cli("migrate", "start", "--source", old.addresses())
        new.cli("--timeout", 90, "migrate", "status", "--wait-synced")
        new.cli("backup", "start", "--to", f"file:{self.folder()}")  # waits for the cutover
        node = new.nodes[0]
        queries = " ".join([(FILES / "alerts.yaml").read_text(), *panel_queries()])
        used = set(re.findall(r"\b(?:graphdb|process)_\w+", queries))

        # A scrape and the page leave out whatever the cluster has not answered in time.
        def whole_scrape():
            text = get(node, "/metrics")[1]
            expect_equal("missing metrics", used - set(re.findall(r"^\w+", text, re.M)), set())
            return text

        text = retry(PATIENCE_SECONDS, whole_scrape)
        self.assertNotIn("graphdb_fsync_seconds_count 0\n", text)

        new.nodes[2].kill()
        new.cli("node", "replace", "node3")
        self.writer(old)

        def whole_page():
            page = self.browse(node, "status")
            expect_equal("leaders, with the meta group's", page.count('class="leader"'), 6 + 1)
            parts = ("unreachable", "replacing", 'id="moves"', "<b>streaming</b>", "<polyline",
                     "not the primary")
            expect_equal("missing parts", [part for part in parts if part not in page], [])
            return page

        page = retry(PATIENCE_SECONDS, whole_page)
        self.assertNotRegex(page, r"<script|\bsrc=|https?://")
        self.promtool("check", "metrics", stdin=text)

    def test_the_page_shows_zones_and_the_backup(self):
        cluster = self.cluster(shards=6)
        cluster.more = lambda node: {"node": {"zone": f"zone-{node.name[-1]}"}}
        cluster.start()
        cluster.cli("backup", "start", "--to", f"file:{self.folder()}/<b>")
        self.writer(cluster)
        cluster.cli("--timeout", 90, "backup", "status", "--wait-current")
        node = cluster.nodes[1]
        eventually("each zone may fail", lambda: get(node, "/")[1].count("keeps serving") == 3)
        page = self.browse(node, "backup")
        for part in ("zone-3", ">Running<", "/&lt;b&gt;", "newest restorable moment is <time>20"):
            self.assertIn(part, page)
        cluster.nodes[2].kill()
        eventually("no other zone may", lambda: get(node, "/")[1].count("no majority in") == 2)


class SingleNodeTest(ClusterTest):
    def start(self, stderr=None, **sections):
        self.nodes, address = self.cluster(size=1), free_address()
        self.nodes.more = lambda node: {"bolt": {"listen_addr": address}, **sections}
        (node,) = self.nodes.nodes
        self.nodes.configure(node)
        node.start(stderr)
        self.nodes.wait_healthy(node)
        self.client = wire.WireClient(address)
        self.addCleanup(self.client.close)
        self.client.shake_hands()
        self.ask(wire.hello(), wire.logon("", ""))
        return node

    def ask(self, *messages):
        self.client.send(b"".join(messages))
        for _ in messages:
            while (answer := self.client.answer())[1] == wire.RECORD:
                pass
            self.assertEqual(answer[1], wire.SUCCESS, answer)

    def test_commits_of_writes_count_as_write_latency(self):
        node = self.start()
        begin, commit = wire.message(0x11, {}), wire.message(0x12)
        writes = 'graphdb_operation_seconds_count{kind="write"}'
        self.ask(begin, wire.run("CREATE (:L)"), wire.PULL, commit)
        self.assertAlmostEqual(
            metric(node, 'graphdb_operation_seconds_sum{kind="write"}'),
            sum(metric(node, f'graphdb_request_seconds_sum{{method="{method}"}}')
                for method in ("BoltRun", "BoltCommit")))
        self.ask(begin, wire.run("MATCH (n) RETURN n"), wire.PULL, commit)
        self.assertEqual(metric(node, writes), 2)
        for statement in "MATCH (n) RETURN n", "CREATE (:L)":
            self.nodes.cli("shell", stdin=f":begin\n{statement};\n:commit\n")
        eventually("both commits have ended", lambda: 2 == metric(
            node, 'graphdb_request_seconds_count{method="Commit"}'))
        self.assertEqual(metric(node, writes), 4)
        self.assertEqual(metric(node, 'graphdb_operation_seconds_count{kind="read"}'), 2)

    def overflow_the_log(self, node):
        dropped = metric(node, "graphdb_log_lines_dropped_total")
        statement = wire.run("UNWIND range(1, 10000) AS i RETURN sum(i % 7) //" + "\1" * 1000)

        def drops():
            self.ask(*[statement, wire.PULL] * 100)
            return metric(node, "graphdb_log_lines_dropped_total") > dropped
        eventually("lines are dropped", drops)

    def test_a_blocked_standard_error_stops_neither_the_node_nor_its_shutdown(self):
        output = self.folder() / "output"
        with open(output, "wb") as file:
            reader = subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=file)
        self.addCleanup(reader.communicate)
        self.addCleanup(reader.kill)
        node = self.start(reader.stdin.fileno(), query={"slow_threshold": "1ms"})
        reader.send_signal(signal.SIGSTOP)
        self.overflow_the_log(node)
        self.assertEqual(get(node, "/healthz")[0], 200)
        reader.send_signal(signal.SIGCONT)
        dropped = metric(node, "graphdb_log_lines_dropped_total")
        slow = metric(node, "graphdb_slow_statements_total")
        # The node logs other events too, so more lines than these may have been dropped.
        eventually("each line is written or counted",
                   lambda: output.read_text().count("slow statement") + dropped >= slow)
        self.assertRegex(output.read_text(), f"Z warning node1 log: dropped {dropped:.0f} line")
        reader.send_signal(signal.SIGSTOP)
        self.overflow_the_log(node)
        node.stop()

    def test_a_blocked_standard_error_stops_neither_the_proxy_nor_its_shutdown(self):
        node, address = self.start(), free_address()
        proxy = self.spawn(PROXY, "--listen", address, "--primary", node.client,
                           "--shadow", free_address(), stderr=self.enterContext(blocked_output()))
        eventually("the proxy serves", lambda: self.nodes.attempt(
            "--timeout", 3, "exec", "CREATE ()", at=address).returncode == 0)
        proxy.terminate()
        self.assertEqual(proxy.wait(PATIENCE_SECONDS), 0)


if __name__ == "__main__":
    main()
