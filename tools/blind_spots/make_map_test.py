#!/usr/bin/env python3
"""Checks the decisions of the map and of the reach table on a survey that is written by hand."""

import sys
import unittest

sys.dont_write_bytecode = True

from make_map import NEVER_TAKEN, NOTICED, UNNOTICED, Slip, force, slips_of  # noqa: E402
from reach import reach_table  # noqa: E402
from survey import Record, Run, Survey  # noqa: E402

COMMON = Record(0, "core/txn/a.cc", 1, 1, "if1", "Common")
RARE = Record(1, "core/txn/a.cc", 2, 1, "if1", "Rare")
UNUSED = Record(2, "core/txn/a.cc", 3, 0, "entry", "Unused")
LOOP = Record(3, "core/migrate/b.cc", 1, 1, "loop1", "Loop")
QUERY = Record(4, "core/cypher/c.cc", 1, 1, "if1", "Query")
RECORDS = [COMMON, RARE, UNUSED, LOOP, QUERY]
# Only the last ten seeds, which have crashes, make RARE true.
SURVEY = Survey([Run(seed, "ok", 10, ("bank",), b"21002") for seed in range(90)]
                + [Run(seed, "ok", 10, ("crashes", "bank"), b"23002") for seed in range(90, 100)],
                RECORDS)


class FakeRunner:
    def __init__(self, failing):
        self.failing = failing
        self.seeds = []

    def run(self, seed, cpu_ms_max, record, value):
        self.seeds.append(seed)
        return Run(seed, "check" if seed in self.failing else "ok", 10, (), b"")


class MapTest(unittest.TestCase):
    def test_only_runs_that_took_the_other_side_are_repeated(self):
        runner = FakeRunner({91})
        self.assertEqual(force(SURVEY, 6, runner, Slip(RARE, False)), (NOTICED, "seed 91, check"))
        self.assertEqual(runner.seeds, [90, 91])

    def test_runs_come_from_different_features(self):
        runner = FakeRunner(set())
        self.assertEqual(force(SURVEY, 2, runner, Slip(COMMON, False)),
                         (UNNOTICED, "2 of 100 runs"))
        self.assertEqual(runner.seeds, [0, 90])

    def test_the_run_that_exercises_the_file_best_is_chosen_despite_its_cost(self):
        runs = [Run(seed, "ok", 10, ("bank",), b"21002") for seed in range(20)]
        survey = Survey([*runs, Run(20, "ok", 900, ("bank",), b"23202")], RECORDS)
        self.assertEqual(force(survey, 3, FakeRunner({20}), Slip(COMMON, False))[0], NOTICED)

    def test_a_side_that_no_run_takes_is_reported(self):
        self.assertEqual(force(SURVEY, 6, FakeRunner(set()), Slip(COMMON, True))[0], NEVER_TAKEN)

    def test_migration_comes_first_and_queries_only_on_request(self):
        self.assertEqual(slips_of(RECORDS, [])[:2], [Slip(LOOP, False), Slip(COMMON, False)])
        self.assertEqual(len(slips_of(RECORDS, [])), 5)
        self.assertEqual({slip.record for slip in slips_of(RECORDS, ["core/cypher"])}, {QUERY})

    def test_the_table_names_the_feature_of_a_rare_path(self):
        self.assertEqual(reach_table(SURVEY, RECORDS).splitlines()[1:],
                         ["core/cypher/c.cc", "core/migrate/b.cc -", "core/txn/a.cc crashes",
                          " Unused -"])


if __name__ == "__main__":
    unittest.main()
