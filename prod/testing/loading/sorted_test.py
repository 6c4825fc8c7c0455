#!/usr/bin/env python3
"""Imports CSV files and exports into empty databases as sorted tables, and interrupts that.

    sorted_test.py GRAPHDB GRAPHDB-CLI
"""

import os
import resource
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from prod.testing.launcher.cases import run_unit_tests  # noqa: E402
from prod.testing.launcher.nodes import Cluster, Programs  # noqa: E402

PEOPLE = 21_000
LINKS = 20_000
SORTED_ROWS_MIN = 100_000
UNIQUE = "CREATE CONSTRAINT FOR (p:Person) REQUIRE p.id IS UNIQUE"
SLOWER = "importing by transactions"


class SortedImportTest(unittest.TestCase):
    def setUp(self) -> None:
        self.programs = Programs(*(Path(argument).resolve() for argument in sys.argv[1:3]))
        self.folder = Path(self.enterContext(
            tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))))
        links = self.folder / "links.csv"
        links.write_text("src,dst,n\n" + "".join(f"{i},{i * 7 % PEOPLE},{i}\n"
                                                 for i in range(LINKS)))
        self.command = [*self.import_of("people.csv", range(PEOPLE)), "--relationships",
                        f"LINK={links}"]

    def import_of(self, name: str, ids, column: str = "id") -> list[str]:
        (self.folder / name).write_text(f"{column}\n" + "".join(f"{i}\n" for i in ids))
        return ["import", "--format=csv", "--method=sorted", "--nodes",
                f"Person={self.folder / name}"]

    def cluster(self, size: int) -> Cluster:
        cluster = self.enterContext(
            Cluster(Path(tempfile.mkdtemp(dir=self.folder)), self.programs, size=size))
        cluster.env["TMPDIR"] = str(self.folder)
        cluster.start()
        return cluster

    def expect(self, result, status: int, text: str) -> str:
        output = result.stdout + result.stderr
        self.assertEqual(result.returncode, status, output)
        self.assertIn(text, output)
        return output

    def spawn(self, cluster: Cluster, *words: str, **options) -> subprocess.Popen:
        cli = self.enterContext(subprocess.Popen(
            [self.programs.cli, *cluster.flags, "--address", cluster.addresses(), *words],
            env={**os.environ, **cluster.env}, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE, text=True, **options))
        self.addCleanup(cli.kill)
        return cli

    def interrupt(self, cluster: Cluster, by: int = signal.SIGKILL) -> subprocess.Popen:
        """Signals the import at its first line of progress, when the nodes are missing."""
        cli = self.spawn(cluster, *self.command)
        self.assertTrue(any(line.startswith("Importing") for line in cli.stderr))
        cli.send_signal(by)
        return cli

    def use_default_method(self) -> None:
        """Adds relationships up to the number of rows from which the default method sorts."""
        more = self.folder / "more.csv"
        more.write_text("src,dst\n" + "1,2\n" * (SORTED_ROWS_MIN - PEOPLE - LINKS))
        self.command.remove("--method=sorted")
        self.command += ["--relationships", f"MORE={more}"]

    def expect_whole_graph(self, cluster: Cluster) -> None:
        self.assertEqual(cluster.value("MATCH (p:Person) RETURN count(p)"), PEOPLE)
        self.assertEqual(cluster.value(f"MATCH (b)<-[r]-(a) WHERE a.id = r.n AND b.id = r.n * 7 % "
                                       f"{PEOPLE} RETURN count(DISTINCT id(r))"), LINKS)
        self.assertEqual(cluster.value("MATCH (:Person {id: 5})-->(b) RETURN b.id"), 35)
        self.expect(cluster.attempt("exec", "CREATE (:Person {id: 5})"), 1, "already exists")

    def test_a_load_is_hidden_and_resumes_with_a_node_down(self) -> None:
        cluster = self.cluster(3)
        cluster.cli("exec", UNIQUE)
        self.interrupt(cluster).wait()
        self.assertEqual(cluster.value("MATCH (n) RETURN count(n)"), 0)
        self.expect(cluster.attempt("exec", "CREATE ()"), 1, "import")
        cluster.nodes[2].kill()
        self.expect(cluster.attempt(*self.command), 0, "resumed after")
        cluster.nodes[2].start()
        cluster.wait_healthy(cluster.nodes[2])
        self.expect_whole_graph(cluster)
        self.expect(cluster.attempt(*self.command), 0, "already been imported")
        cluster.cli("exec", "UNWIND range(1, 100) AS i CREATE ()-[:NEW]->()")
        stats = cluster.digest()
        self.assertEqual([stats["nodes"], stats["edges"]], [PEOPLE + 200, LINKS + 100])
        cluster.cli("shard", "validate")

    def test_failures_leave_nothing_and_an_export_has_the_same_graph(self) -> None:
        node = self.cluster(1)
        node.cli("exec", UNIQUE.replace("p.id", "p.code"))
        node.cli("exec", UNIQUE)
        output = self.expect(node.attempt(*self.import_of("twice.csv", [7, 8, 7], "code")), 1,
                             "twice.csv: line 4: Node(")
        self.assertIn("Nothing was written", output)
        self.interrupt(node).wait()
        self.expect(node.attempt(*self.command[:5]), 1, "began with other rows")
        self.expect(node.attempt("import", "--format=csv", "--abort"), 0, "was removed")
        self.assertEqual(node.digest()["nodes"], 0)
        output = self.expect(node.attempt(*self.command), 0, f"imported {PEOPLE} nodes")
        self.assertNotIn(SLOWER, output)
        self.assertNotIn("resumed", output)
        self.expect_whole_graph(node)

        copy = self.cluster(1)
        export = node.cli("export", "--format=jsonl")
        cut = "".join(export.splitlines(keepends=True)[:-20])
        self.expect(copy.attempt("import", stdin=cut), 1, "unfinished")
        self.expect(copy.attempt("import", stdin=export), 0, f"resumed after {PEOPLE} records")
        self.assertEqual(copy.digest(), node.digest())
        self.expect_whole_graph(copy)
        self.expect(node.attempt(*self.import_of("more.csv", [-1])), 0, SLOWER)

    def test_a_default_load_yields_to_a_transaction_and_continues(self) -> None:
        self.use_default_method()
        node = self.cluster(1)
        shell = self.spawn(node, "shell")
        cli = self.interrupt(node, signal.SIGSTOP)
        self.assertEqual(node.value("MATCH (n) RETURN count(n)"), 0)
        _, errors = shell.communicate(":begin\nCREATE (:Guest);\n:commit\n")
        self.assertEqual(shell.returncode, 0, errors)
        cli.send_signal(signal.SIGCONT)
        self.assertIn(f"{SLOWER}, which is slower: another client writes", cli.stderr.read())
        self.assertEqual(cli.wait(), 0)
        stats = node.digest()
        self.assertEqual([stats["nodes"], stats["edges"]], [PEOPLE + 1, SORTED_ROWS_MIN - PEOPLE])

    def test_an_interrupted_default_load_yields_but_an_abort_ends_it(self) -> None:
        self.use_default_method()
        node = self.cluster(1)
        cli = self.interrupt(node, signal.SIGSTOP)
        self.expect(node.attempt("import", "--format=csv", "--abort"), 0, "was removed")
        cli.send_signal(signal.SIGCONT)
        self.assertNotIn(SLOWER, cli.stderr.read())
        self.assertEqual(cli.wait(), 1)
        self.interrupt(node).wait()
        node.cli("exec", UNIQUE)
        self.interrupt(node).wait()
        node.cli("exec", "MERGE (:Guest)")
        self.assertEqual(node.digest()["nodes"], 1)
        self.expect(node.attempt("import", "--format=csv", "--abort"), 0, "no unfinished")

    def test_a_piped_import_without_temporary_space_continues_in_batches(self) -> None:
        source = self.cluster(1)
        source.cli("exec", "UNWIND range(1, 4000) AS i CREATE ()-[:R {noise: "
                           "reduce(s = '', j IN range(1, 55) | s + toString(rand()))}]->()")
        export = source.cli("export", "--format=jsonl")
        # The first limit stops the copy of the pipe, and the second lets the sorter fail.
        for file_bytes_max in (256 << 10, 1400 << 10):
            def limit_files(size: int = file_bytes_max) -> None:
                signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
                resource.setrlimit(resource.RLIMIT_FSIZE, (size, size))
            copy = self.cluster(1)
            cli = self.spawn(copy, "import", preexec_fn=limit_files)
            _, errors = cli.communicate(export)
            self.assertEqual(cli.returncode, 0, errors)
            self.assertIn("starting over without sorting", errors)
            self.assertEqual(copy.digest(), source.digest())

    def test_a_hold_is_kept(self) -> None:
        node = self.cluster(1)
        node.cli("snapshot", "create", self.folder / "empty.json")
        self.expect(node.attempt(*self.import_of("few.csv", [1, 2])), 0, SLOWER)
        node.cli("snapshot", "create", "--incremental", self.folder / "delta.json")
        self.assertEqual((self.folder / "delta.json").read_text().count('"Person"'), 2)


if __name__ == "__main__":
    run_unit_tests(sys.argv[3:])
