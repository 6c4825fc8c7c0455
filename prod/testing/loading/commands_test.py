#!/usr/bin/env python3
"""Runs the CSV import, scripts and the load test against a real node, and kills either side.

    commands_test.py GRAPHDB GRAPHDB-CLI
"""

import gzip
import json
import os
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from prod.testing.launcher.nodes import Cluster, Programs, expect_equal, retry  # noqa: E402

PEOPLE = 3_000
LINKS = 60_000
NO_LIMITS = ["--read-limit", "1000000", "--write-limit", "1000000"]


class NodeTest(unittest.TestCase):
    def setUp(self) -> None:
        self.programs = Programs(*(Path(argument).resolve() for argument in sys.argv[1:3]))
        self.folder = Path(self.enterContext(
            tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))))
        self.node = self.enterContext(Cluster(self.folder, self.programs, size=1))
        self.node.start()

    def start(self, *arguments: str) -> "subprocess.Popen[str]":
        process = self.enterContext(subprocess.Popen(
            [self.programs.cli, "--no-tls", "--address", self.node.addresses(), *arguments],
            cwd=self.folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            text=True))
        self.addCleanup(process.kill)
        return process

    def finish(self, process: "subprocess.Popen[str]", status: int, stdin: str = "") -> str:
        output = "".join(process.communicate(stdin))
        self.assertEqual(process.returncode, status, output)
        return output

    def cli(self, status: int, *arguments: str, stdin: str = "") -> str:
        return self.finish(self.start(*arguments), status, stdin)

    def row(self, query: str) -> object:
        return self.node.rows(query)[0]

    def counts(self) -> list[int]:
        stats = self.node.json("stats")
        return [stats["nodes"], stats["edges"]]


class LargeResultTest(NodeTest):
    # Half of the result must exceed the CLI's buffers, which reach about 100 MB in some runs.
    ROWS = 3_000
    VALUE = "x" * 100_000
    STATEMENT = f"UNWIND range(1, {ROWS}) AS i RETURN i, '{VALUE}' AS s;"

    def measure(self, statement: str, *arguments: str) -> tuple[int, int]:
        """Returns the number of rows that the command prints, and its peak memory in bytes."""
        with mock.patch.dict(os.environ, TMPDIR=str(self.folder),
                             ASAN_OPTIONS="quarantine_size_mb=1"):
            process = self.start(*arguments)
        process.stdin.write(statement)
        process.stdin.close()
        rows = sum(self.VALUE in line for line in process.stdout)
        _, status, usage = os.wait4(process.pid, 0)
        self.assertEqual(status, 0, process.stderr.read())
        return rows, usage.ru_maxrss * 1024

    def test_the_cli_needs_less_memory_than_the_result(self) -> None:
        _, idle = self.measure("RETURN 1;", "query")
        for arguments in (["query"], ["query", "--format=json"], ["exec", "--format=csv"],
                          ["shell"]):
            with self.subTest(arguments):
                rows, peak = self.measure(self.STATEMENT, *arguments)
                self.assertEqual(rows, self.ROWS)
                self.assertLess(peak - idle, self.ROWS * len(self.VALUE) // 2)

    def test_a_statement_ends_while_nobody_reads_its_result(self) -> None:
        with mock.patch.dict(os.environ, TMPDIR=str(self.folder)):
            process = self.start("query", "--format=csv", self.STATEMENT)
        self.assertEqual(process.stdout.readline(), "i,s\n")
        retry(60, lambda: expect_equal(
            "statements", len(self.node.rows("SHOW TRANSACTIONS")), 1))
        self.assertEqual([int(line.partition(",")[0]) for line in process.stdout],
                         list(range(1, self.ROWS + 1)))
        self.assertEqual(process.wait(), 0)


class ImportTest(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        (self.folder / "people.csv").write_text("id\n" + "".join(f"{i}\n" for i in range(PEOPLE)))
        (self.folder / "links.csv.gz").write_bytes(gzip.compress(("src,dst,n\n" + "".join(
            f"{i % PEOPLE},{i * 7 % PEOPLE},{i}\n" for i in range(LINKS))).encode(), 1))
        self.command = ["import", "--format=csv", "--nodes", "Person=people.csv",
                        "--relationships", "LINK=links.csv.gz"]

    def start_import(self, *flags: str) -> "subprocess.Popen[str]":
        """Returns at the first line of progress, which follows 20,000 rows."""
        process = self.start(*self.command, *flags)
        assert process.stderr is not None
        self.assertTrue(any(line.startswith("Importing") for line in process.stderr))
        return process

    def expect_whole_graph(self) -> None:
        self.assertEqual(self.counts(), [PEOPLE, LINKS])
        self.assertEqual(self.row(f"MATCH (a)-[r]->(b) WHERE a.id = r.n % {PEOPLE} AND "
                                  f"b.id = r.n * 7 % {PEOPLE} RETURN count(DISTINCT r.n)"), [LINKS])

    def test_resumes_after_kills_of_the_client_and_the_server(self) -> None:
        self.start_import().kill()
        process = self.start_import("--timeout=2")
        self.node.kill()
        self.assertIn("Run the same command again", self.finish(process, 3))
        self.node.start()
        self.assertIn("resumed after", self.cli(0, *self.command))
        self.assertIn("already been imported", self.cli(0, *self.command))
        self.expect_whole_graph()

    def test_two_processes_write_each_row_once(self) -> None:
        for process in [self.start_import(), self.start(*self.command)]:
            self.finish(process, 0)
        self.expect_whole_graph()

    def test_abort_removes_only_the_import_and_stops_its_process(self) -> None:
        self.cli(0, "exec", "CREATE (:Person {id: 1})-[:LINK]->(:Person)")
        process = self.start_import()
        process.send_signal(signal.SIGSTOP)
        (self.folder / "new").mkdir()
        (self.folder / "new" / "people.csv").write_text("id\n1\n")
        corrected = ["import", "--format=csv", "--nodes", "new/people.csv"]
        self.assertIn("began with other rows", self.cli(1, *corrected))
        self.assertIn("was removed", self.cli(0, "import", "--format=csv", "--abort"))
        process.send_signal(signal.SIGCONT)
        self.assertIn("another command has removed", self.finish(process, 1))
        self.assertEqual(self.counts(), [2, 1])
        self.cli(0, *corrected)

    def test_a_bad_row_stops_the_import_before_it_writes(self) -> None:
        output = self.cli(1, *self.command, "LINK=-", stdin="src,dst\n1,2\n1,\x1bx\n")
        self.assertIn("standard input: line 3, column 2 (dst): got '\\u001bx'", output)
        self.assertEqual(self.counts(), [0, 0])

    def test_a_violated_constraint_names_its_row(self) -> None:
        self.cli(0, "exec", stdin="CREATE CONSTRAINT FOR (p:Person) REQUIRE p.id IS UNIQUE;"
                 "CREATE (:Person {id: 2500})")
        people = self.command[:4]
        self.assertRegex(self.cli(1, *people),
                         "people.csv: line 2502: Node.* already exists with label.*; uniqueness")
        self.cli(0, "exec", "MATCH (p:Person {id: 2500}) DELETE p")
        self.assertIn("resumed after 2000 rows", self.cli(0, *people))
        self.assertEqual(self.counts(), [PEOPLE, 0])

    def test_another_copy_needs_a_name(self) -> None:
        command = ["import", "--format=json", "--nodes", "-"]
        for flags, outcome in [(["--dry-run"], "checked"), ([], "imported"), ([], "unneeded"),
                               (["--name", "again"], "imported")]:
            output = self.cli(0, *command, *flags, stdin="k:ID\na\nb\n")
            self.assertEqual(json.loads(output)["outcome"], outcome)
        self.assertEqual(self.counts(), [4, 0])
        self.cli(0, "exec", "MATCH (n {k: 'a'}) DELETE n")
        self.assertIn("some of their nodes", self.cli(1, *command, stdin="k:ID\na\nb\n"))


class ScriptTest(NodeTest):
    def test_standard_input_runs_until_the_first_error(self) -> None:
        output = self.cli(1, "exec", stdin="CREATE ({s: ';'});\n\nCREATE (a)\n RETURN b;CREATE ()")
        self.assertIn("standard input: line 4, column 9: ", output)
        self.assertEqual(self.cli(0, "query", "--format=csv", stdin="MATCH (n) RETURN n.s;"),
                         'n.s\n";"\n')
        self.cli(2, "exec")


class LoadTest(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        self.cli(0, "exec", "CREATE (:Person {value: 1})-[:KNOWS]->(:Person {run: 1})")
        self.content = self.node.content()

    def tearDown(self) -> None:
        self.assertEqual(self.node.content(), self.content)

    def start_load(self) -> "subprocess.Popen[str]":
        process = self.start("load", "--clients=1", "--rate=10", "--duration=10m", *NO_LIMITS)
        retry(60, lambda: expect_equal("the test has data", self.counts() != [2, 1], True))
        return process

    def test_the_limits_decide_the_exit_status(self) -> None:
        flags = ["load", "--clients=4", "--duration=1", "--format=json"]
        report = json.loads(self.cli(0, *flags, "--mix=read,write,traverse,create", *NO_LIMITS))
        self.assertEqual([entry["result"] for entry in report["operations"].values()], ["ok"] * 4)
        report = json.loads(self.cli(1, *flags, "--mix=write", "--write-limit=0.001"))
        self.assertEqual(report["operations"]["write"]["result"], "too slow")

    def test_an_interrupted_test_removes_its_data(self) -> None:
        process = self.start_load()
        process.terminate()
        self.assertIn("was interrupted", self.finish(process, 1))

    def test_cleanup_removes_the_data_of_a_killed_test(self) -> None:
        self.start_load().kill()
        self.assertIn("removed 1024 nodes", self.cli(0, "load", "--cleanup"))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
