#!/usr/bin/env python3
"""Tests bench/run: its verdicts, its tables, and tiny cases on the real programs.

Usage: run_test.py GRAPHDB GRAPHDB_CLI POINT_LOAD
"""

import argparse
import math
import os
import re
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).absolute().parents[1]
sys.path[0] = str(ROOT)
from bench import agreement, contestants, page  # noqa: E402
from bench.contest import Contest, Result, Turn, Work, client  # noqa: E402
from bench.context import Bench  # noqa: E402
from bench.figures import Bar, compare, paired, ratio, take_turns  # noqa: E402
from bench.processes import Failure, launcher  # noqa: E402
from bench.suites import PUBLISHED, neo4j_speed  # noqa: E402
from bench.suites.neo4j_workloads import GROUPS, Data, Kind, Workload  # noqa: E402

PAGE = "before\n<!-- bench/run spill -->\n{}<!-- end -->\n<!-- bench/run aged -->\n<!-- end -->\n"


class RunTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.page = self.folder / "page.md"
        self.page.write_text(PAGE.format("old\n"))
        for program in sys.argv[1:]:
            (self.folder / Path(program).name).symlink_to(Path(program).absolute())

    def bench(self, status, *words):
        result = launcher.attempt(sys.executable, ROOT / "bench/run", *words, *(
            f"--{flag}={self.folder}" for flag in ("programs", "baseline", "tools", "work")))
        self.assertIn(result.returncode, status, result.stderr)
        return result.stdout + result.stderr

    def use_drivers(self):
        if "GRAPHDB_DRIVERS" not in os.environ:
            self.skipTest("GRAPHDB_DRIVERS is not set")
        (self.folder / "packages").symlink_to(os.environ["GRAPHDB_DRIVERS"])
        os.environ["PATH"] += os.pathsep + os.environ["GRAPHDB_DRIVERS"]  # It has a link to node.

    def test_limits_apply_to_the_ratios_of_alternating_turns(self):
        clock = iter(range(6))
        self.assertEqual(take_turns("ab", 3, lambda _: next(clock)), [[0, 3, 4], [1, 2, 5]])
        self.assertEqual(paired("", [2, 3, 40], [1, 9, 10], "s").value, 2)
        self.assertTrue(compare("", 1, math.inf, "s", Bar(2)).missed())
        for at_least, missed in ((False, [False, True, True]), (True, [True, False, True])):
            self.assertEqual([ratio("", value, Bar(2, 1, at_least)).missed()
                              for value in (1, 3, math.inf)], missed)

    def test_a_table_replaces_only_its_predecessor_and_shows_missed_details(self):
        page.write(self.page, "spill", [compare("a", 1500, 0.5, "ms"), ratio("b", 1).detail(),
                                        ratio("c", 3.0, Bar(2)).detail()], "how")
        self.assertEqual(self.page.read_text(), PAGE.format(
            "| Figure | Measured | Baseline | Ratio |\n|---|--:|--:|--:|\n"
            "| a | 1.50 s | 500 µs | 3,000 |\n| c |  |  | 3.00 |\n\nhow\n"))

    def test_the_manual_has_a_table_for_each_published_suite(self):
        text = (ROOT / "docs/performance.md").read_text()
        self.assertEqual(re.findall(r"<!-- bench/run (\S+) -->", text), list(PUBLISHED))
        for name in PUBLISHED:
            page.find_table(text, name)

    def test_bad_arguments_change_nothing(self):
        for name, message in (("spil", "no suite"), ("spill/sort", "all cases"), ("cpu", "lacks")):
            self.assertIn(message, self.bench([2], name, "--write", self.page))
        self.assertEqual(self.page.read_text(), PAGE.format("old\n"))

    def test_a_run_writes_its_method_commit_and_machine(self):
        self.page.write_text("<!-- bench/run small-work -->\n<!-- end -->\n")
        self.bench([0, 1], "small-work", "--scale=0.001", "--write", self.page)
        self.assertRegex(self.page.read_text(), r"(?s)\| `OR` of three keys \| \d.*"
                         r"--scale 0.001`: A row .*Measured with commit .* cores of ")

    def test_two_builds_are_compared(self):
        self.assertRegex(self.bench([0], "--smoke", "cpu"), r"`SET` \| [\d,.]+ µs \| [\d,.]+ µs")

    def test_the_javascript_client_runs(self):
        self.use_drivers()
        self.assertIn("commits/s", self.bench([0], "--smoke", "contention/counter"))

    def test_the_shop_runs_on_two_builds(self):
        self.use_drivers()
        self.assertRegex(self.bench([0], "--smoke", "loops/orders"),
                         r"busiest thread \| [\d,.]+ [mµ]s \| [\d,.]+ [mµ]s")

    def test_rankings_may_differ_only_in_ties(self):
        ours = {"rows": [[1, 3.0], [2, 3.0], [3, 2.0], [4, 1.0]]}
        for agrees, rows in ((True, [[2, 3.0], [1, 3.000001], [3, 2.0], [9, 1.0]]),
                             (False, [[1, 3.0], [2, 3.0], [9, 2.0], [4, 1.0]]),
                             (False, [[1, 3.0], [3, 3.0], [2, 2.0], [4, 1.0]]),
                             (False, [[1, 3.0], [2, 3.0], [4, 1.0], [3, 2.0]]),
                             (False, [[1, 3.0], [2, 3.0], [3, 2.0], [4, 1.001]]),
                             (False, [[1, 3.0], [2, 3.0], [3, 2.0]])):
            self.assertEqual(agreement.same_ranking(ours, {"rows": rows}), agrees, rows)

    def test_the_summaries_beside_neo4j_count_their_own_workloads(self):
        def workload(kind, ours, older):
            return Workload("", Result([[Turn(each, each)] for each in (ours, 1, older)]), kind)

        workloads = [*[workload(Kind.BULK_WRITE, 2, 2)] * 17, *[workload(Kind.OTHER, 1, 1)] * 48,
                     workload(Kind.QUESTION, 2 ** 5, 40), workload(Kind.LARGE_QUESTION, 50, 50),
                     workload(Kind.CLUSTER_LOAD, 3, 3), workload(Kind.UNCOUNTED, 120, 100)]
        self.assertEqual([(round(figure.value, 2), figure.missed())
                          for figure in neo4j_speed.summaries(workloads)],
                         [(1.26, True), (2, True), (50, True), (2, False), (3, False), (1.2, True)])
        self.assertFalse(any(figure.missed() for figure in neo4j_speed.summaries(workloads[:3])))

    def test_the_neo4j_workloads_run_and_differences_are_noticed(self):
        """A second GraphDB takes the place of Neo4j."""
        self.use_drivers()
        bench = Bench(argparse.Namespace(smoke=True, scale=0.1, work=self.folder,
                                         programs=self.folder))
        with (client(bench, self.folder) as driver,
              contestants.graphdb(bench, "one", self.folder) as one,
              contestants.graphdb(bench, "other", self.folder) as other):
            contest = Contest(driver, [one, other], bench.scale, True, waits_for_idle=False)
            data = Data(contest)
            kinds = [workload.kind for name, group in GROUPS.items() if name != "cluster"
                     for workload in group(data)]
            self.assertEqual(sum(map(kinds.count, neo4j_speed.COUNTED)), neo4j_speed.WORKLOADS)
            self.assertEqual(kinds.count(Kind.BULK_WRITE), neo4j_speed.BULK_WRITES)
            data.check()
            other.database.execute("MATCH (p:Person {id: 50}) SET p.age = 0")
            self.assertRaisesRegex(Failure, "differ", data.check)
            self.assertRaisesRegex(Failure, "differ", contest.each,
                                   Work(["MATCH (p:Person {age: 0}) SET p.age = 1"]), 1)
            self.assertRaisesRegex(Failure, "neither found nor changed", contest.repeated,
                                   Work(["MATCH (n:Missing) RETURN n"]))
            self.assertRaisesRegex(Failure, "one: RETURN x: .*SyntaxError", contest.execute,
                                   "RETURN x")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
