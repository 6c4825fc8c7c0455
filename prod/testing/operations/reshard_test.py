#!/usr/bin/env python3
"""Resharding: a live migration from three nodes with two shards to three nodes with five.

The test follows docs/operating/resharding.md while a client writes through the proxy, and checks
each row of that page's table of what moves. Both sides have users.
"""

import json
import subprocess

from cluster import PROXY, ClusterTest, main
from prod.testing.launcher.nodes import eventually, free_address

PASSWORD = "correct horse"
PEOPLE = 60
ELEMENTS = ("MATCH (a:Person)-[r:KNOWS]->(b) "
            "RETURN a.n AS n, elementId(a), elementId(r), elementId(b), b.n ORDER BY n")
DEFINITIONS = "SHOW INDEXES YIELD name, type, state RETURN name, type, state ORDER BY name"


def add_user(cluster, name, role):
    cluster.cli("user", "add", name, "--role", role, "--password-stdin", stdin=PASSWORD)


def changes(cluster, cursor):
    output = cluster.cli("--format", "jsonl", "changes", "--from", cursor, "--until-now")
    return [json.loads(line) for line in output.splitlines()]


def backup_status(cluster, *flags):
    return cluster.json("--timeout", 90, "backup", "status", *flags)


class ReshardTest(ClusterTest):
    def setUp(self):
        self.old, self.new = self.cluster(shards=2), self.cluster(shards=5)
        password = self.new.folder / "password"
        password.write_text(PASSWORD)
        login = {"user": "ada", "password_file": str(password)}
        self.new.more = lambda node: {"migration": login}
        for side in (self.old, self.new):
            side.launch()
        for side in (self.old, self.new):
            side.wait_healthy(*side.members)
            eventually("the cluster version that continues the feed",
                       lambda: side.json("cluster", "status")["cluster_version"] >= 10)
            add_user(side, "ada", "admin")
            side.env.update(GRAPHDB_USER="ada", GRAPHDB_PASSWORD=PASSWORD)
        self.proxy = free_address()
        (self.new.folder / "proxy.yaml").write_text(json.dumps({
            "listen_addr": self.proxy,
            "primary": {"addresses": self.old.addresses().split(","), **login},
            "shadow": {"addresses": self.new.addresses().split(","), **login}}))
        self.spawn(PROXY, "--config", self.new.folder / "proxy.yaml")
        eventually("the proxy serves",
                   lambda: self.old.attempt("stats", at=self.proxy).returncode == 0)

    def fill_source(self):
        add_user(self.old, "forgotten", "reader")
        self.old.cli("exec", stdin=f"""
            CREATE CONSTRAINT number FOR (p:Person) REQUIRE p.n IS UNIQUE;
            CREATE INDEX age FOR (p:Person) ON (p.age);
            CREATE FULLTEXT INDEX about FOR (p:Person) ON EACH [p.about];
            UNWIND range(1, {PEOPLE}) AS n CREATE (:Person {{n: n, age: n % 10, about: 'w' + n}});
            MATCH (a:Person), (b:Person {{n: a.n % {PEOPLE} + 1}}) CREATE (a)-[:KNOWS]->(b);""")

    def switch(self, step):
        self.refused(self.old.attempt("exec", "CREATE ()", at=self.proxy, GRAPHDB_USER=""), 1,
                     "requires")
        self.new.cli("--timeout", 90, "migrate", "status", "--wait-synced")
        eventually(step, lambda: self.new.attempt("migrate", step).returncode == 0)

    def check_primary(self, primary, elements, definitions):
        self.assertEqual(primary.rows(ELEMENTS), elements)
        self.assertEqual(primary.rows(DEFINITIONS), definitions)
        self.assertEqual(primary.value("MATCH (p:Person {age: 3}) RETURN count(p)"), PEOPLE // 10)
        self.assertEqual(primary.rows("CALL db.index.fulltext.queryNodes('about', 'w7') "
                                      "YIELD node RETURN node.n"), [[7]])
        duplicate = ("exec", "CREATE (:Person {n: 7})")
        self.refused(primary.attempt(*duplicate), 1, "number")
        eventually("the unique keys are placed on the shards of this side",
                   lambda: primary.value("SHOW CONSTRAINTS YIELD keyState") == "ONLINE")
        self.refused(primary.attempt(*duplicate), 1, "number")
        self.assertEqual(primary.value(f"UNWIND range(1, {PEOPLE}) AS n "
                                       "MATCH (p:Person {n: n}) RETURN count(p)"), PEOPLE)

    def replace_relationships(self, primary, every, used_ids):
        """The record of an old id can lie on another shard here than on the side that issued it."""
        primary.cli("exec", f"MATCH (a:Person)-[r:KNOWS]->(b) WHERE a.n % {every} = 0 "
                            "DELETE r CREATE (a)-[:KNOWS]->(b)")
        elements = primary.rows(ELEMENTS)
        ids = {row[2] for row in elements}
        self.assertEqual((len(ids), len(ids - used_ids)), (PEOPLE, PEOPLE // every))
        used_ids |= ids
        return elements

    def test_a_cluster_moves_to_more_shards_and_back(self):
        old, new = self.old, self.new
        self.fill_source()
        elements, definitions = old.rows(ELEMENTS), old.rows(DEFINITIONS)
        used_ids = {row[2] for row in elements}
        before, target = old.folder / "before.json", f"file:{self.folder()}"
        old.cli("snapshot", "create", before)
        old.cli("backup", "start", "--to", f"file:{self.folder()}")
        new.cli("backup", "start", "--to", target, "--flush-every", "250ms")
        changes(old, "now")
        writer = self.writer(new, self.proxy)

        new.cli("migrate", "start", "--source", old.addresses())
        new.cli("--timeout", 90, "migrate", "status", "--wait-synced")
        new.cli("migrate", "verify")
        self.assertEqual(backup_status(new)["state"], "waiting")
        first_write = len(writer.acknowledged) + 2
        eventually("writes after the copy", lambda: len(writer.acknowledged) > first_write)
        cursor = changes(old, "oldest")[-1]["cursor"]

        self.switch("cutover")
        # The status is a node's own view, and its replicas apply the switch a moment later.
        eventually("the new role in the status",
                   lambda: "Migration: primary" in new.cli("cluster", "status"))
        self.check_primary(new, elements, definitions)
        elements = self.replace_relationships(new, 2, used_ids)
        self.switch("rollback")
        self.check_primary(old, elements, definitions)
        elements = self.replace_relationships(old, 3, used_ids)
        feed = changes(old, cursor)
        old.nodes[0].kill()
        self.switch("cutover")
        new.cli("migrate", "finalize")
        old.kill()
        self.check_primary(new, elements, definitions)
        writer.finish(self)

        self.assertIn("ada", new.cli("migrate", "audit"))
        continued = changes(new, cursor)
        self.assertEqual(continued[:len(feed)], feed)
        written = [change["node"]["properties"]["n"] for commit in continued
                   for change in commit["changes"] if change.get("node", {}).get("labels") == ["W"]]
        self.assertEqual(written, writer.acknowledged[written[0]:])
        self.assertEqual([user["name"] for user in new.json("user", "list")["users"]], ["ada"])
        shards = new.json("shard", "validate")["shards"]
        self.assertEqual([shard["nodes"] > 0 for shard in shards], [True] * 5)
        self.check_backups(before, target)

    def check_backups(self, before, target):
        new = self.new
        delta = new.attempt("snapshot", "create", "--incremental", new.folder / "delta.json",
                            "--base", before)
        self.refused(delta, 1, "create a full snapshot")
        backup_status(new, "--wait-current")
        restored = subprocess.run(
            [new.programs.server, "restore", "--from", target, "--data-dir", new.folder / "copy"],
            capture_output=True, text=True, check=True)
        self.assertIn(f"digest {new.digest()['digest']}", restored.stdout)


if __name__ == "__main__":
    main()
