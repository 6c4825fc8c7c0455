#!/usr/bin/env python3
"""`import --from` and `diff` with a real node, and a stand-in for Neo4j on real sockets.

    import_from_test.py GRAPHDB GRAPHDB-CLI [CASE...]
"""

import os
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from prod.testing.launcher import cases  # noqa: E402
from prod.testing.launcher.nodes import (  # noqa: E402
    Cluster, Programs, eventually, free_address, run)
from prod.testing.launcher.packstream import Structure  # noqa: E402
from prod.testing.loading.neo4j_stand_in import Neo4jStandIn  # noqa: E402

PROGRAMS = Programs(*(Path(argument).resolve() for argument in sys.argv[1:3]))
ZERO = 2**48 - 1


def definition(name, kind, properties, labels=("P",), **more):
    return {"name": name, "type": kind, "entityType": "NODE", "labelsOrTypes": list(labels),
            "properties": properties, **more}


class ImportFromTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(
            tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))))
        self.cluster = self.enterContext(Cluster(self.folder, PROGRAMS, size=1))
        self.cluster.env["XDG_CACHE_HOME"] = str(self.folder)
        self.cluster.start()
        self.neo4j = Neo4jStandIn()
        self.addCleanup(self.neo4j.close)
        self.url = f"neo4j://{self.neo4j.address}"
        self.neo4j.nodes = [[0, ["Q", "P"], {"k": 1, "day": Structure(ord("D"), [1])}],
                            [70_000, ["P"], {"k": 2.5}]]
        self.neo4j.relationships = [[0, "R", 0, 70_000, {}], [9, "R", 70_000, 70_000, {"a": b"1"}]]

    def expect(self, status, text, *words, **env):
        result = self.cluster.attempt(*words, **env)
        self.assertEqual(result.returncode, status, result.stderr + result.stdout)
        self.assertIn(text, result.stderr + result.stdout)
        self.assertNotIn("\x1b", result.stderr + result.stdout)
        return result.stderr + result.stdout

    def diff(self, status, text, *more):
        self.expect(status, text, "diff", "--old", self.url, "--new", self.cluster.addresses(),
                    *more)

    def expect_untouched(self):
        self.assertEqual(self.work_files(), [])
        self.cluster.cli("exec", "CREATE ()")
        self.assertEqual(self.cluster.value("MATCH (n) RETURN count(n)"), 1)

    def work_files(self):
        return list((self.folder / "graphdb" / "import").glob("*"))

    def test_passes_copy_changes_until_the_copy_has_writes_of_its_own(self):
        id_map = self.folder / "ids.csv"
        self.expect(0, "The copy is final", "import", "--from", self.url, "--id-map", id_map)
        self.assertEqual(id_map.read_text(), "kind,neo4j_id,graphdb_id\n"
                         f"node,0,{ZERO}\nrelationship,0,{ZERO}\n")
        self.assertEqual(
            self.cluster.rows("MATCH (a:Q)-[r]->(b) RETURN id(a), toString(a.day), id(r), id(b)"),
            [[ZERO, "1970-01-02", ZERO, 70_000]])
        self.diff(0, "both sides are equal")
        self.neo4j.nodes[0][2]["k"] = 1.0
        self.neo4j.relationships[1] = [9, "S", 70_000, 0, {}]
        self.diff(1, "1 only in old, 1 only in new, 1 changed")
        self.neo4j.on_statement = lambda text: setattr(self.neo4j, "bookmark", text)
        self.neo4j.nodes.append([5, [], {}])
        self.neo4j.relationships.append([10, "R", 5, 6, {}])
        report = self.cluster.json("import", "--from", self.url)
        self.assertEqual([report[name] for name in ("final", "written", "deleted", "left_out")],
                         [False, 3, 1, 1])
        self.diff(1, "proves nothing")
        self.assertEqual(self.cluster.rows("MATCH ()-[r:S]->(b) RETURN id(r), id(b)"), [[9, ZERO]])
        self.assertGreater(self.cluster.json("exec", "CREATE (n) RETURN id(n)")["rows"][0][0],
                           70_000)
        self.expect(1, "writes of its own", "import", "--from", self.url)

    def test_the_sparse_ids_of_the_block_format_are_kept(self):
        ids = [2**60 + (number << 40) + 3 for number in range(2000)] + [2**63 - 2]
        self.neo4j.relationships = [[number, "R", 0, 70_000, {}] for number in ids]
        texts = []
        self.neo4j.on_statement = texts.append
        self.expect(0, "The copy is final", "import", "--from", self.url)
        self.assertLess(len(texts), 40)
        del self.neo4j.relationships[5], ids[5]
        self.expect(0, "0 written, 1 deleted", "import", "--from", self.url)
        self.assertEqual(self.cluster.value(
            "MATCH ()-[r]->() WITH id(r) AS i ORDER BY i RETURN collect(toString(i))"),
            list(map(str, ids)))
        self.assertLess(self.cluster.json("exec", "CREATE ()-[r:R]->() RETURN id(r)")["rows"][0][0],
                        2**32)

    def test_definitions_keep_their_names_and_settings(self):
        self.neo4j.nodes[1][2]["k"] = 2
        self.neo4j.constraints = [
            definition("key", "NODE_KEY", ["k"]),
            definition("typed", "NODE_PROPERTY_TYPE", ["k"],
                       propertyType="INTEGER | LIST<STRING NOT NULL>"),
            definition("implied", "NODE_LABEL_EXISTENCE", None)]
        self.neo4j.indexes = [
            definition("key", "RANGE", ["k"]), definition("index_1", "LOOKUP", None, []),
            definition("old", "BTREE", ["a", "b"]),
            definition("words", "FULLTEXT", ["a"], ["P", "Q"],
                       options={"indexConfig": {"fulltext.analyzer": "cjk"}})]
        self.expect(1, "`implied`: GraphDB has no constraint of type NODE_LABEL_EXISTENCE",
                    "import", "--from", self.url)
        self.assertEqual(self.cluster.value("MATCH (n) RETURN count(n)"), 0)
        self.expect(0, "copied key constraint `key`", "import", "--from", self.url,
                    "--skip", "implied")
        self.assertEqual(self.cluster.rows("SHOW CONSTRAINTS YIELD name, propertyType"),
                         [["key", None], ["typed", "INTEGER | LIST<STRING NOT NULL>"]])
        self.assertEqual(self.cluster.rows(
            "SHOW INDEXES YIELD name, type, options WHERE name IN ['old', 'words']"
            " RETURN type, options.indexConfig.`fulltext.analyzer` ORDER BY type"),
            [["FULLTEXT", "cjk"], ["RANGE", None]])
        self.diff(1, "cannot copy the definition `implied`")
        self.diff(0, "both sides are equal", "--skip", "implied")

    def test_a_dry_run_lists_what_an_import_refuses(self):
        self.expect(0, "can copy 2 nodes, 2 relationships", "import", "--from", self.url,
                    "--dry-run")
        self.neo4j.nodes += [
            [300, [], {"e\x1b": {"originalType": "VECTOR(2, INTEGER64)",
                                 "reason": "UNKNOWN_TYPE"}}],
            [301, [], {"at": Structure(ord("i"), [0, 0, "Mars/Olympus"])}],
            [302, ["L" * 1025], {}], [303, [], {"text": "x" * (9 << 20)}]]
        self.neo4j.statements = ["RETURN 1", "CALL gds.pageRank.stream('g')", "RETURN 1",
                                 "RETURN '" + "x" * 10_000]
        text = self.expect(1, "GraphDB refuses 1 of the 2 distinct statements", "import", "--from",
                           self.url, "--dry-run", at=free_address())
        self.assertRegex(text, r"node 300: .*VECTOR.*\n.*node 301: .*Mars/Olympus.*\n"
                         r".*node 302: .*1024.*\n.*node 303: .*txn.commit_bytes_max")
        self.expect(1, "cannot copy node 300", "import", "--from", self.url)
        self.expect_untouched()

    def test_a_killed_import_continues_or_is_aborted(self):
        for words, text in ((["--abort"], "no unfinished"),
                            (["--from", self.url], "resumed after 2")):
            release = threading.Event()
            self.neo4j.on_statement = lambda text: "type(r)" in text and release.wait()
            with subprocess.Popen([PROGRAMS.cli, "--no-tls", "import", "--from", self.url],
                                  env={**self.cluster.env,
                                       "GRAPHDB_ADDRESS": self.cluster.addresses()}) as command:
                try:
                    eventually("the nodes are in the work file", lambda: any(
                        b"\x04\x40" in file.read_bytes() for file in self.work_files()))  # 2.5
                    self.expect(1, "is running on this machine", "import", "--from", self.url)
                finally:
                    command.kill()
                    release.set()
            self.assertEqual(self.work_files()[0].stat().st_mode & 0o777, 0o600)
            self.expect(0, text, "import", *words)
            self.assertEqual([b"day" in file.read_bytes() for file in self.work_files()],
                             [False] * (len(words) - 1))

    def test_a_login_and_a_certificate_are_checked(self):
        certificate, key, password = (self.folder / name for name in ("crt", "key", "password"))
        run("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=test",
            "-addext", "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key)
        self.neo4j.password = "pass wörd"
        check = ("import", "--dry-run", "--from")
        self.expect(1, "the login was refused", *check, self.url, NEO4J_PASSWORD="wrong")
        self.expect(1, "no password was given; use --from-password-file", *check, self.url)
        self.expect(0, "can copy", *check, self.url, NEO4J_PASSWORD="pass wörd")
        password.write_text("\ufeffpass wörd\r\n\r\n")
        check = ("import", "--dry-run", "--from-password-file", password, "--from")
        secure = f"bolt+s://{self.neo4j.address}"
        self.expect(3, "TLS handshake failed", *check, secure)
        self.neo4j.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.neo4j.tls.load_cert_chain(certificate, key)
        self.expect(3, "if the server requires TLS", *check, self.url)
        self.expect(1, "not trusted: self-signed", *check, secure)
        self.expect(1, "not trusted: hostname mismatch", *check,
                    secure.replace("127.0.0.1", "localhost"), "--from-ca-file", certificate)
        self.expect(0, "can copy", *check, secure, "--from-ca-file", certificate)
        self.expect(0, "can copy", *check, secure.replace("+s", "+ssc"))

    def test_mistakes_are_named(self):
        self.expect(3, "cannot connect", "import", "--from", f"bolt://{free_address()}")
        for url in ("http://h", "h:7687", "neo4j://", "neo4j://h:0", "neo4j://h/db", "bolt://::1"):
            self.expect(2, "expected a URL such as", "import", "--from", url)
        self.assertNotIn("hunter", self.expect(2, "must not contain a login", "import", "--from",
                                               f"neo4j://neo4j:hunter2@{self.neo4j.address}"))
        self.expect(2, "needs --from URL", "import", self.url)
        self.expect(2, "no password for user", "import", "--from", self.url, "--from-user", "ann")
        self.expect(2, "takes no file", "import", "--from", self.url, "--method", "batches")
        self.expect(1, "--work-dir", "import", "--from", self.url, "--work-dir", "/dev/null/x")
        self.diff(2, "has no --sample", "--sample", 5)
        self.neo4j.nodes.append([ZERO, [], {}])
        self.expect(1, "in the place of 0", "import", "--from", self.url)
        for answer, text in ((b"HTTP/1.1 400", "answers with HTTP"), (bytes(4), "neither Bolt"),
                             (bytes([0, 0, 4, 4]), "latest release of 4.4")):
            self.neo4j.handshake = answer
            self.expect(1, text, "import", "--from", self.url)
        self.expect_untouched()

    def test_a_cluster_with_data_is_refused_before_the_source_is_read(self):
        self.cluster.cli("exec", "CREATE ()")
        texts = []
        self.neo4j.on_statement = texts.append
        self.expect(1, "has data of its own", "import", "--from", self.url)
        self.assertFalse([text for text in texts if "MATCH" in text])
        self.assertEqual(self.cluster.value("MATCH (n) RETURN count(n)"), 1)


if __name__ == "__main__":
    cases.run_unit_tests(sys.argv[3:])
