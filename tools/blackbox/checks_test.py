#!/usr/bin/env python3
"""Each check of a round accepts a small correct history, and rejects it after one change."""

import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from checks import check_history  # noqa: E402
from clients import MODES  # noqa: E402
from history import COMMITTED, FAILED, UNKNOWN, Attempt, History  # noqa: E402
from prod.testing.launcher.nodes import Failure  # noqa: E402
from relay import CUTS  # noqa: E402
from run_round import check_coverage  # noqa: E402
from schedule import EVENTS  # noqa: E402
from workload import KINDS  # noqa: E402

SIMULATOR = Path(sys.argv[1]).resolve()


class ChecksTest(unittest.TestCase):
    def setUp(self):
        self.attempts = []
        self.append = self.add("list", steps=[["append", 7, 1]])
        self.read = self.add("list", steps=[["r", 7, [1]]])
        self.transfer = self.add("transfer", payer=0, payee=1, amount=5, paid=True)
        self.audit = self.add("audit", balances=[95, 105] + [100] * 8)
        self.merge = self.add("merge", name=3, creator=4)
        self.final = self.add("final", balances=[95, 105] + [100] * 8, lists=[[7, [1]]],
                              users=[[3, 4]], payments=[[2, 0, 1, 5]])

    def add(self, kind, **facts):
        number = len(self.attempts)
        self.attempts.append(Attempt(number, kind, invoked=number, labels={},
                                     completed=number + 0.5, outcome=COMMITTED, facts=facts))
        return self.attempts[-1]

    def check(self):
        with tempfile.TemporaryDirectory() as folder:
            check_history(self.attempts, SIMULATOR, Path(folder))

    def expect(self, anomaly):
        self.assertRaisesRegex(Failure, anomaly, self.check)

    def test_an_unknown_outcome_may_go_either_way(self):
        self.check()
        self.append.outcome = self.transfer.outcome = self.merge.outcome = UNKNOWN
        self.check()
        self.read.facts["steps"] = [["r", 7, []]]
        self.final.facts.update(balances=[100] * 10, lists=[], users=[], payments=[])
        self.check()

    def test_a_read_may_be_stale_only_if_it_began_before_the_acknowledgement(self):
        self.read.facts["steps"] = [["r", 7, []]]
        self.expect("G-single-realtime")
        self.read.invoked = self.append.completed - 0.1
        self.check()

    def test_a_list_that_only_the_final_read_misses(self):
        self.read.outcome = FAILED
        self.final.facts["lists"] = []
        self.expect("G-single-realtime")

    def test_duplicates(self):
        for name, anomaly in (("lists", "list 7 exists more"), ("users", "user 3 exists more"),
                              ("payments", "applied more than once")):
            self.final.facts[name] *= 2
            self.expect(anomaly)

    def test_impossible_balances(self):
        self.audit.outcome = FAILED
        for balances in ([95] + [100] * 9, [-5, 205] + [100] * 8, [200] + [100] * 8):
            self.audit.facts["balances"] = balances
            self.expect("impossible state")

    def test_balances_that_the_payments_do_not_explain(self):
        self.final.facts["balances"] = [100] * 10
        self.expect("the payments add up to")

    def test_a_failed_final_read(self):
        self.final.outcome = FAILED
        self.expect("the final read has failed")

    def test_a_round_needs_every_fault_and_enough_commits(self):
        history = History()
        history.counts.update([*EVENTS, *CUTS, *KINDS, *MODES, *[COMMITTED] * 2])
        check_coverage(history, [], seconds=1)
        self.assertRaisesRegex(Failure, "only 2 transactions", check_coverage, history, [], 2)
        del history.counts["replace"]
        self.assertRaisesRegex(Failure, "never .*: replace", check_coverage, history, [], 1)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2)
