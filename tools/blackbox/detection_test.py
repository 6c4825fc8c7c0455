#!/usr/bin/env python3
"""The campaign notices a server that lies about commits, and accepts the same server without lies.

The real clients and checks run against one real node. A relay makes the node look faulty.
"""

import functools
import os
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

import workload  # noqa: E402
from checks import check_bank, check_lists, check_merges  # noqa: E402
from clients import AUTO_COMMIT, EXPLICIT, MANAGED, Clients, Driver, Route  # noqa: E402
from cuts import COMMIT, BoltLink, Cutter  # noqa: E402
from history import UNKNOWN, History  # noqa: E402
from prod.testing.launcher.cases import run_unit_tests  # noqa: E402
from prod.testing.launcher.nodes import Cluster, Failure, Programs  # noqa: E402
from prod.testing.launcher.relay import Relay  # noqa: E402
from shopping import check_shop  # noqa: E402

SERVER, CLI, SIMULATOR = (Path(word).resolve() for word in sys.argv[1:4])
SEED = 1
CLIENTS = 3
ATTEMPTS = 240
DELAY_SECONDS = 0.1


def message(tag, entries=None):
    """Returns a Bolt message without fields, or with a dictionary of short strings."""
    body = bytes([0xB0, tag])
    if entries is not None:
        words = [word.encode() for entry in entries.items() for word in entry]
        body = bytes([0xB1, tag, 0xA0 + len(entries)])
        body += b"".join(bytes([0xD0, len(word)]) + word for word in words)
    return len(body).to_bytes(2, "big") + body + b"\0\0"


def failure(code):
    return message(0x7F, {"neo4j_code": code, "message": "made up", "gql_status": "50N42",
                          "description": "made up"})


ROLLBACK = message(0x13)
SUCCESS = message(0x70, {})


class NeverCommits(BoltLink):
    def on_request(self, request):
        return super().on_request(ROLLBACK if request == COMMIT else request)


class CommitsLate(BoltLink):
    """Answers COMMIT itself, forwards it later, and hides the server's answer."""

    hides_answer = False

    def on_request(self, request):
        if request == COMMIT:
            self.client.sendall(SUCCESS)
            time.sleep(DELAY_SECONDS)
            self.hides_answer = True
        return super().on_request(request)

    def on_response(self, response):
        if not self.hides_answer:
            return super().on_response(response)
        self.hides_answer = False
        # After a failure, the server would ignore the requests of the unsuspecting driver.
        return response[3] == SUCCESS[3]


class DeniesCommits(BoltLink):
    """Reports a conflict for a transaction that has committed."""

    def on_response(self, response):
        denial = failure("Neo.TransientError.Transaction.Outdated")
        return super().on_response(denial if self.committing else response)


class LosesSomeAnswers(BoltLink):
    """Is not faulty, but makes the driver apply managed transactions twice."""

    commits = 0

    def on_response(self, response):
        LosesSomeAnswers.commits += self.committing
        lost = self.committing and LosesSomeAnswers.commits % 3 == 0
        return not lost and super().on_response(response)


class DetectionTest(unittest.TestCase):
    def setUp(self):
        if "GRAPHDB_DRIVERS" not in os.environ:
            self.skipTest("skipped: the drivers are installed by tools/test")
        self.folder = Path(self.enterContext(
            tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))))
        self.history = History()

    def run_through(self, link, modes=(AUTO_COMMIT, EXPLICIT), seamless=False):
        """Returns the anomalies of the lists, of the bank, of MERGE and of the shop."""
        relay = Relay(functools.partial(link, cutter=Cutter(self.history, SEED)))
        self.addCleanup(relay.close)
        with (Cluster(self.folder, Programs(SERVER, CLI), size=1) as node,
              Clients([Driver.javascript()] * CLIENTS, self.history, self.folder, SEED) as clients):
            node.more = lambda _: {"bolt": {"listen_addr": relay.target}}
            node.start()
            for statement in workload.SETUP:
                node.cli("exec", statement)
            clients.use([Route("relay", f"bolt://{relay.address}", modes, seamless)])
            clients.wait_until("enough has run", lambda: len(self.history.attempts) >= ATTEMPTS)
            clients.finish(Route("direct", f"bolt://{relay.target}"), workload.FINAL_READ)
        attempts, final = self.history.attempts, self.history.attempts[-1]
        return ["\n".join(anomalies) for anomalies in (
            check_lists(attempts, final, SIMULATOR, self.folder / "lists.edn"),
            check_bank(attempts, final), check_merges(attempts, final),
            check_shop(attempts, final))]

    def test_an_acknowledged_commit_that_never_happens_is_noticed(self):
        lists, bank, merges, shop = self.run_through(NeverCommits, modes=(EXPLICIT,))
        self.assertIn("linearizable=false", lists)
        self.assertIn("an acknowledged transfer is lost", bank)
        self.assertIn("MERGE returned a user whose creator is None", merges)
        self.assertIn("an acknowledged order is lost", shop)

    def test_a_commit_after_its_acknowledgement_is_noticed(self):
        lists, *_ = self.run_through(CommitsLate)
        self.assertIn("linearizable=false", lists)

    def test_a_failure_that_had_an_effect_is_noticed(self):
        lists, bank, merges, shop = self.run_through(DeniesCommits, modes=(EXPLICIT,))
        self.assertIn("list-append.G1a", lists)
        self.assertIn("a refused transfer was applied", bank)
        self.assertIn("has a creator that cannot have created it", merges)
        self.assertIn("a refused order was applied", shop)

    def test_lost_answers_are_no_anomaly(self):
        anomalies = self.run_through(LosesSomeAnswers, modes=(AUTO_COMMIT, EXPLICIT, MANAGED))
        self.assertEqual(anomalies, ["", "", "", ""])
        unknown = {each.labels["mode"] for each in self.history.attempts if each.outcome == UNKNOWN}
        self.assertLessEqual({EXPLICIT, MANAGED}, unknown)

    def test_a_seamless_route_may_not_lose_answers(self):
        with self.assertRaisesRegex(Failure, "an outcome is unknown although nothing has failed"):
            self.run_through(LosesSomeAnswers, modes=(MANAGED,), seamless=True)


if __name__ == "__main__":
    run_unit_tests(sys.argv[4:])
