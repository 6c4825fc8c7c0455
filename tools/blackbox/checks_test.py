#!/usr/bin/env python3
"""Each check of a round accepts a small correct history, and rejects it after one change."""

import sys
import tempfile
import unittest
from pathlib import Path
from types import SimpleNamespace

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

import aging  # noqa: E402
from checks import check_history  # noqa: E402
from clients import MODES  # noqa: E402
from cuts import CUTS  # noqa: E402
from history import COMMITTED, FAILED, UNKNOWN, Attempt, History  # noqa: E402
from prod.testing.launcher.nodes import Failure  # noqa: E402
from prod.testing.shop import model  # noqa: E402
from run_round import check_coverage  # noqa: E402
from schedule import EVENTS  # noqa: E402
from workload import KINDS  # noqa: E402

SIMULATOR = Path(sys.argv[1]).resolve()


def empty_shop():
    return {**{name: [] for name in model.TABLES},
            "products": [[each, model.opening_stock(each)] for each in range(model.PRODUCTS)]}


class ChecksTest(unittest.TestCase):
    def setUp(self):
        self.attempts = []
        self.append = self.add("list", steps=[["append", 7, 1]])
        self.read = self.add("list", steps=[["r", 7, [1]]])
        self.transfer = self.add("transfer", payer=0, payee=1, amount=5, paid=True)
        self.audit = self.add("audit", balances=[95, 105] + [100] * 8)
        self.merge = self.add("merge", name=3, creator=4)
        self.order = self.add("order", order="A", wrote=True, lines=[[5, 3]])
        self.payment = self.add("payment", order="A", wrote=True)
        self.stocktaking = self.add("stocktaking", stock=[5, 1, 3])
        self.shop = {**empty_shop(), "orders": [["A", "paid", 315, 5]], "lines": [["A", 5, 3]],
                     "payments": [["A", 315, 6]], "outbox": [["A", 315]]}
        self.shop["products"][5] = [5, 1]
        self.final = self.add("final", balances=[95, 105] + [100] * 8, lists=[[7, [1]]],
                              users=[[3, 4]], payments=[[2, 0, 1, 5]], shop=self.shop)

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

    def test_an_order_and_its_payment_with_unknown_outcomes(self):
        self.order.outcome = self.payment.outcome = UNKNOWN
        self.check()
        self.shop.update(orders=[["A", "open", 315, 5]], payments=[])
        self.check()
        self.shop.update(empty_shop())
        self.check()

    def test_each_invariant_of_the_shop(self):
        products = self.shop["products"]
        for table, rows, anomaly in (
                ("products", products[1:], "lost or gained a product"),
                ("products", [*products[:5], [5, 2], *products[6:]], "5 is not conserved"),
                ("products", [*products[:5], [5, -1], *products[6:]], "5 is negative"),
                ("orders", [], "an acknowledged order is lost"),
                ("orders", [], "order A does not exist, but has"),
                ("orders", self.shop["orders"] * 2, "order A exists more than once"),
                ("orders", [["A", "paid", 314, 5]], "its lines add up to 315"),
                ("orders", [["A", "open", 315, 5]], "is open, but has the payments"),
                ("lines", [["A", 5, 1], ["A", 5, 2]], "which its client did not write"),
                ("payments", [], "an acknowledged payment is lost"),
                ("payments", [["A", 315, 6]] * 2, r"has the payments \[315, 315\]"),
                ("payments", [["A", 1, 6]], r"has the payments \[1\]"),
                ("outbox", [], r"has the outbox entries \[\]"),
                ("outbox", [["A", 315]] * 2, "has the outbox entries")):
            with self.subTest(anomaly):
                self.final.facts["shop"] = {**self.shop, table: rows}
                self.expect(anomaly)

    def test_a_refused_order_or_payment_that_was_applied(self):
        self.payment.outcome = FAILED
        self.expect("a refused payment was applied")
        self.order.outcome = FAILED
        self.expect("a refused order was applied")

    def test_a_repetition_that_found_an_order_that_is_not_there(self):
        self.order.facts.update(wrote=False, lines=[])
        self.payment.outcome = FAILED
        self.shop.update(empty_shop())
        self.expect("a client found order A, but")

    def test_a_payment_may_miss_its_order_only_if_it_began_before_the_acknowledgement(self):
        self.payment.facts["wrote"] = False
        self.shop.update(orders=[["A", "open", 315, 5]], payments=[])
        self.expect("found order A paid, but it is not")
        self.payment.invoked = self.order.completed - 0.1
        self.check()

    def test_a_stocktaking_that_saw_half_an_order(self):
        self.stocktaking.outcome = FAILED
        self.stocktaking.facts["stock"] = [5, 4, 3]
        self.expect("a read saw that the stock of product 5 is not conserved")

    def test_a_broken_ring_of_old_nodes(self):
        ring = [[each, (each + 1) % aging.NODES, aging.TEXT_BYTES] for each in range(aging.NODES)]
        cluster = SimpleNamespace(rows=lambda query: ring)
        aging.check_ring(cluster)
        ring.pop()
        self.assertRaisesRegex(Failure, "has None instead of", aging.check_ring, cluster)
        script = aging.churn(7, self.final)
        next(script)
        self.assertRaisesRegex(Failure, "old node 7", script.send, [[6, 9, aging.TEXT_BYTES]])

    def test_a_finding_of_a_scrub_that_has_ended(self):
        lines = ["2026-12-26T00:52:32.813Z info node1 scrub: node1: no damage is found any more"]
        node = SimpleNamespace(log=lambda: "\n".join(lines), log_file="stderr.log")
        aging.check_scrub_log(node)
        lines.append("2026-12-26T00:52:40.100Z error node1 scrub: node1: a replica differs")
        self.assertRaisesRegex(Failure, "a replica differs", aging.check_scrub_log, node)

    def test_a_failed_final_read(self):
        self.final.outcome = FAILED
        self.expect("the final read has failed")

    def test_a_round_needs_every_fault_and_enough_commits(self):
        history = History()
        history.counts.update([*EVENTS, *CUTS, *KINDS, *MODES, *[COMMITTED] * 2])
        check_coverage(history, [], seconds=1)
        self.assertRaisesRegex(Failure, "only 2 transactions", check_coverage, history, [], 2)
        self.assertRaisesRegex(Failure, "never .*: churn, scrub",
                               check_coverage, history, [], seconds=1, aged=True)
        del history.counts["replace"]
        self.assertRaisesRegex(Failure, "never .*: replace", check_coverage, history, [], 1)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2)
