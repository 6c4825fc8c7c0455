#!/usr/bin/env python3
"""Backups carry the users and the history of their database, and a chain keeps few holds."""

import json
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent))

from cluster import SERVER, ClusterTest, main  # noqa: E402
from prod.testing.launcher.nodes import attempt, eventually, retry  # noqa: E402

NAMES = "MATCH (n) RETURN n.name AS name ORDER BY name"
RECOVER = ("cluster", "recover", "--lost", "node1,node2", "--accept-data-loss")


def login(name, password=""):
    return {"GRAPHDB_USER": name, "GRAPHDB_PASSWORD": password or f"secret of {name}"}


def add_user(cluster, name, role):
    cluster.cli("user", "add", name, "--role", role, "--password-stdin", stdin=f"secret of {name}")


def backup(cluster, name, base=None):
    flags = ("--incremental", "--base", base) if base else ()
    cluster.cli("snapshot", "create", cluster.folder / name, *flags)
    return cluster.folder / name


def restore(cluster, file, *flags):
    return attempt(SERVER, "restore", "--snapshot", file, "--data-dir",
                   cluster.nodes[0].home / "data", *flags)


def header(file):
    return json.loads(file.read_text().splitlines()[0])


class IdsTest(ClusterTest):
    def test_a_copy_with_a_very_large_id_can_create_elements(self):
        file = Path("core/snapshot/testdata/golden.gsnap.jsonl").resolve()
        restored, imported = self.cluster(size=1), self.cluster(size=1)
        restored.nodes[0].restore(file)
        restored.start()
        imported.start()
        imported.cli("import", "--format=jsonl", file)
        for cluster in (restored, imported):
            cluster.cli("exec", "CREATE ()-[:NEAR]->()")
            self.assertEqual(cluster.value("MATCH ()-[r:NEAR]->() RETURN count(r)"), 2)


class UsersTest(ClusterTest):
    def source(self):
        source = self.cluster(size=1)
        source.start()
        source.cli("exec", "CREATE ({name: 'secret'})")
        add_user(source, "ada", "admin")
        source.env.update(login("ada"))
        return source

    def check_closed_from_the_start(self, cluster):
        """Asks every node without credentials while the cluster forms."""
        cluster.launch()
        waiting = list(cluster.nodes)

        def all_refuse():
            for node in list(waiting):
                result = cluster.attempt("--timeout", 1, "query", NAMES, at=node.client)
                self.assertNotEqual(result.returncode, 0, result.stdout)
                if "requires a user name" in result.stderr:
                    waiting.remove(node)
            return not waiting
        eventually("every node asks for credentials", all_refuse)

    def test_a_restored_cluster_has_the_users_of_the_last_delta(self):
        source = self.source()
        for name in ("gone", "changed", "demoted"):
            add_user(source, name, "writer")
        full = backup(source, "full")
        for name in ("gone", "demoted"):
            source.cli("user", "remove", name)
        for name in ("added", "demoted"):
            add_user(source, name, "reader")
        source.cli("user", "passwd", "changed", "--password-stdin", stdin="another secret")
        delta = backup(source, "delta", full)
        self.assertEqual(header(delta)["required_features"], ["delta", "users"])
        self.assertEqual(delta.stat().st_mode & 0o777, 0o600)
        described = source.cli("--format", "json", "snapshot", "verify", full, delta)
        self.assertIn("demoted", described)
        self.assertNotIn("scrypt", described)
        self.refused(source.attempt("snapshot", "create", source.folder / "no",
                                    **login("added")), 1, "needs the role admin")

        target = self.cluster()
        self.assertIn("restored 4 users", target.nodes[0].restore(full))
        target.nodes[0].restore(delta, "--incremental")
        target.nodes[0].restore(full, "--force-consistency")  # must not bring back older users
        self.assertEqual((target.nodes[0].home / "data").stat().st_mode & 0o077, 0)
        self.check_closed_from_the_start(target)
        target.env.update(login("ada"))
        target.wait_healthy()
        self.assertEqual(target.json("user", "list"), source.json("user", "list"))
        self.assertEqual(target.rows(NAMES, **login("changed", "another secret")), [["secret"]])
        for name in ("gone", "changed"):
            self.assertNotEqual(target.attempt("query", NAMES, **login(name)).returncode, 0)
        self.refused(target.attempt("exec", "CREATE ()", **login("demoted")), 1, "role reader")
        self.assertEqual(header(backup(target, "own"))["history"]["parent"],
                         header(delta)["history"]["id"])
        self.refused(target.attempt("snapshot", "create", "--incremental", target.folder / "no",
                                    "--base", delta), 1, "create a full snapshot")

    def test_only_the_flag_opens_a_restored_node(self):
        source = self.source()
        full = backup(source, "full")
        export = source.folder / "export"
        source.cli("export", "--output", export)
        self.assertNotIn("scrypt", export.read_text())
        self.assertIn("open to everyone", restore(self.cluster(size=1), export).stderr)

        closed = self.cluster(size=1)
        self.assertNotIn("user", closed.nodes[0].restore(full, "--without-users"))
        self.assertIn("restored 1 user", closed.nodes[0].restore(full))
        self.assertIn("keeps the users", restore(closed, export, "--force-consistency").stderr)
        self.check_closed_from_the_start(closed)
        self.assertEqual(closed.rows(NAMES, **login("ada")), [["secret"]])

        opened = self.cluster(size=1)
        opened.nodes[0].restore(full)
        self.assertIn("open to everyone", restore(opened, full, "--without-users").stderr)
        opened.start()
        self.assertEqual(opened.rows(NAMES), [["secret"]])

    def test_an_import_keeps_the_users_of_its_target(self):
        full = backup(self.source(), "full")
        target = self.cluster(size=1)
        target.start()
        add_user(target, "own", "admin")
        target.env.update(login("own"))
        before = target.json("user", "list")
        target.cli("import", "--format=jsonl", full)
        self.assertEqual(target.rows(NAMES), [["secret"]])
        self.assertEqual(target.json("user", "list"), before)


class HistoryTest(ClusterTest):
    def test_no_chain_continues_across_a_recovery(self):
        cluster = self.cluster()
        cluster.start()
        cluster.settle()
        cluster.cli("exec", "CREATE ({name: 'first'})")
        full = backup(cluster, "full")
        retry(30, cluster.digest)
        cluster.nodes[2].stop()
        retry(30, lambda: cluster.cli("exec", "MERGE ({name: 'lost'})"))
        lost = retry(30, lambda: backup(cluster, "lost", full))
        cluster.kill()
        cluster.nodes[2].start()
        retry(30, lambda: cluster.cli(*RECOVER))
        retry(30, lambda: cluster.cli("exec", "MERGE ({name: 'after'})"))

        create = ("snapshot", "create", "--incremental", cluster.folder / "no")
        for base in (full, lost, header(lost)["to_seq"]):
            self.refused(cluster.attempt(*create, "--base", base), 1, "`cluster recover` began")
        for flags in ((), ("--base", header(full)["snapshot_id"])):
            self.refused(cluster.attempt(*create, *flags), 1, "create a full snapshot")
        self.assertNotIn(header(full)["snapshot_id"], cluster.cli("hold", "list"))
        again = backup(cluster, "again")
        delta = backup(cluster, "delta", again)
        self.assertEqual(header(delta)["history"]["parent"], header(full)["history"]["id"])
        self.refused(cluster.attempt("snapshot", "verify", full, lost, delta), 1, "history")
        cluster.cli("snapshot", "verify", delta, full, lost, again)

        copy = self.cluster(size=1)
        copy.nodes[0].restore(full)
        copy.nodes[0].restore(lost, "--incremental")
        self.refused(restore(copy, delta, "--incremental"), 2, "history")
        copy.start()
        for file in (again, delta):
            self.refused(copy.attempt("import", "--format=jsonl", file), 1, "history")
        copy.cli("import", "--format=jsonl", again, "--force-consistency")
        copy.cli("import", "--format=jsonl", delta)
        self.assertEqual(copy.rows(NAMES), [["after"], ["first"]])

    def test_a_chain_keeps_few_holds(self):
        source = self.cluster(size=1)
        source.start()
        chain = [backup(source, "full")]
        for number in range(40):
            source.cli("exec", "CREATE ()")
            chain.append(backup(source, f"delta{number}", chain[-1]))
        self.assertEqual(source.cli("hold", "list").count(" delta "), 32)
        for number in range(1, 12):  # Most of these have lost their own hold.
            summary = source.json("snapshot", "create", "--incremental", "--base", chain[number],
                                  source.folder / f"branch{number}")
            self.assertEqual((summary["nodes"], summary.get("warning")), (40 - number, None))


if __name__ == "__main__":
    main()
