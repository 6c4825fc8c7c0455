#!/usr/bin/env python3
"""The move from Neo4j: check-queries, and files in the forms that APOC exports.

    neo4j_test.py GRAPHDB GRAPHDB-CLI
"""

import gzip
import json
import os
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from prod.testing.launcher.nodes import Cluster, Programs, attempt  # noqa: E402

PROGRAMS = Programs(*(Path(argument).resolve() for argument in sys.argv[1:3]))
GOOD = "MATCH (n {s: 'a - {b}'})\n// it's a comment\nRETURN n.x - 1 // last"
BAD = "CALL gds.pageRank.stream('g')"
BOLT = "bolt-session\tbolt\tdriver/5\t\tclient/127.0.0.1:1\tserver/127.0.0.1:2>\t"
KEY = "`UNIQUE IMPORT LABEL`{`UNIQUE IMPORT ID`: %s}"
EXPORT = f""":begin
CREATE RANGE INDEX FOR (n:City) ON (n.founded);
CREATE CONSTRAINT login FOR (node:User) REQUIRE (node.login) IS UNIQUE;
CREATE CONSTRAINT UNIQUE_IMPORT_NAME FOR (node:`UNIQUE IMPORT LABEL`)
REQUIRE (node.`UNIQUE IMPORT ID`) IS UNIQUE;
:commit
CALL db.awaitIndexes(300);
:begin
UNWIND [{{_id:7, properties:{{name:"Bern; \\"BE\\"", founded:date('1191-01-01')}}}}] AS row
CREATE (n:{KEY % "row._id"}) SET n += row.properties SET n:City;
UNWIND [{{login:"ann", properties:{{tags:["a"]}}}}] AS row
CREATE (n:User{{login: row.login}}) SET n += row.properties;
:commit
:begin
UNWIND [{{start: {{login:"ann"}}, end: {{_id:7}}, properties:{{since:2020}}}}] AS row
MATCH (start:User{{login: row.start.login}})
MATCH (end:{KEY % "row.end._id"})
CREATE (start)-[r:LIVES_IN]->(end) SET r += row.properties;
:commit
:begin
MATCH (n:`UNIQUE IMPORT LABEL`)  WITH n LIMIT 20000
REMOVE n:`UNIQUE IMPORT LABEL` REMOVE n.`UNIQUE IMPORT ID`;
:commit
:begin
DROP CONSTRAINT UNIQUE_IMPORT_NAME;
:commit
"""


def entry(text, level="INFO ", event="", connection=BOLT + "neo4j - ann"):
    return (f"2024-05-01 10:00:00.000+0000 {level} {event}id:1 - 3 ms: 0 B - {connection} - {text}"
            " - {p: 'x'} - runtime=slotted - {}\n")


class MoveTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(
            tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))))

    def check(self, content, *flags):
        file = self.folder / "queries"
        file.write_bytes(content if isinstance(content, bytes) else content.encode())
        return attempt(PROGRAMS.cli, "check-queries", file, *flags)

    def summary(self, content):
        result = self.check(content, "--format", "json")
        report = json.loads(result.stdout)
        self.assertEqual(result.returncode, 1 if report["refused"] else 0)
        return (report["statements"], report["distinct"], report["unreadable_entries"],
                [(each["line"], each["count"], each["statement"]) for each in report["refused"]])

    def test_a_script(self):
        self.assertEqual(self.summary(f":begin\n{GOOD}\n;\n{BAD};\n{BAD}"),
                         (3, 2, 0, [(6, 2, BAD)]))
        self.assertEqual(self.summary(EXPORT), (9, 9, 0, []))
        output = self.check(f"{BAD};\nRETURN `\x1b[2J`").stdout
        self.assertIn("line 1: ", output)
        self.assertIn("Graph Data Science", output)
        self.assertNotIn("\x1b", output)

    def test_a_log_in_the_standard_format(self):
        log = "".join([
            entry(GOOD, event="Query started: "), entry(GOOD),
            entry(BAD, connection=BOLT + "neo4j - "), entry(BAD, connection=BOLT + "ann"),
            entry(BAD, connection="embedded-session\tneo4j - "),
            entry("RETRUN 1", event="Query started: "), entry("RETRUN 1", level="ERROR"),
            entry(BAD)[:60]])
        for content in (log, log.replace("\n", "\r\n"), log.replace("\n", "\r"),
                        log.encode("utf-16"), gzip.compress(log.encode())):
            self.assertEqual(self.summary(content), (4, 2, 1, [(7, 3, BAD)]))
        self.assertEqual(self.summary(entry(GOOD) * 30000 + entry(BAD)),
                         (30001, 2, 0, [(90001, 1, BAD)]))

    def test_a_log_in_json(self):
        events = [("start", BAD), ("success", BAD), ("success", GOOD), ("fail", "RETRUN 1")]
        log = "".join(json.dumps({"level": "INFO", "event": event, "query": text}) + "\n"
                      for event, text in events)
        self.assertEqual(self.summary(log), (2, 2, 0, [(1, 1, BAD)]))

    def test_an_export_loads_with_its_schema(self):
        node = self.enterContext(Cluster(self.folder, PROGRAMS, size=1))
        node.start()
        node.cli("shell", stdin=EXPORT)
        self.assertEqual(
            node.rows("MATCH (u:User)-[r]->(c) RETURN u.tags, r.since, labels(c), properties(c)"),
            [[["a"], 2020, ["City"], {"name": 'Bern; "BE"', "founded": "1191-01-01"}]])
        self.assertEqual(
            node.rows("SHOW RANGE INDEXES YIELD properties AS p RETURN p[0] ORDER BY p[0]"),
            [["founded"], ["login"]])

    def test_a_json_export_loads_whole_or_not_at_all(self):
        node = self.enterContext(Cluster(self.folder, PROGRAMS, size=1))
        node.more = lambda _: {"query": {"import_dir": str(self.folder)}}
        node.start()
        place = {"crs": "wgs-84", "latitude": 46.9, "longitude": 7.4, "height": None}
        items = [{"type": "relationship", "id": "0", "label": "IN", "properties": {"since": 2020},
                  "start": {"id": "0"}, "end": {"id": "1"}},
                 {"type": "node", "id": "0"},
                 {"type": "node", "id": "1", "labels": ["City"], "properties": {"at": place}}]
        for count in (2, 3):
            (self.folder / "g.json").write_text("\n".join(map(json.dumps, items[:count])))
            result = node.attempt("exec", "CALL apoc.import.json('g.json', {cleanup: true})")
            self.assertEqual("lacks a node" in result.stderr, count == 2, result.stderr)
        self.assertEqual(node.rows("MATCH (a)-[r:IN]->(c:City) RETURN keys(a), r.since, c.at.x"),
                         [[[], 2020, 7.4]])
        self.assertEqual(node.value("MATCH (n) RETURN count(n)"), 2)
        chain = [{"type": "node", "id": i} for i in range(5000)] + [
            {"type": "relationship", "label": "R", "start": {"id": i}, "end": {"id": i + 1}}
            for i in range(4999)]
        (self.folder / "g.json").write_text("\n".join(map(json.dumps, chain)))
        self.assertEqual(node.json("exec", "CALL apoc.import.json('g.json')")["rows"],
                         [["g.json", 5000, 4999]])
        ends = [{"id": 7, "labels": [label]} for label in ("From", "To")]
        twins = [{"type": "node", **end} for end in ends] + [
            {"type": "relationship", "label": "TWIN", "start": ends[0], "end": ends[1]}]
        (self.folder / "g.json").write_text("\n".join(map(json.dumps, twins)))
        node.cli("exec", "CALL apoc.import.json('g.json')")
        self.assertEqual(node.value("MATCH (:From)-[r:TWIN]->(:To) RETURN count(r)"), 1)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
