#!/usr/bin/env python3
"""Garbage and expired sessions on running nodes. The campaign `steady` watches their removal."""

import itertools
import re
import time

from cluster import ClusterTest, eventually, get, main
from prod.testing.launcher.relay import Link, Relay, pump


def values(cluster, name, labels=""):
    """The values of a metric on all running nodes."""
    return [float(value) for node in cluster.nodes if node.running() for value in re.findall(
        rf"^graphdb_collection_{name}\{{.*{labels}.*\}} (\S+)$", get(node, "/metrics")[1], re.M)]


class LosesAnswers(Link):
    """Drops the answers once the client has sent `marker`."""

    marker = b"SET a.cents"
    sent = b""

    def forward_requests(self):
        def record(data):
            self.sent += data
            return True
        pump(self.client, self.server, record)

    def forward_responses(self):
        pump(self.server, self.client, lambda data: self.marker not in self.sent)


def id_of_earlier_release(session, issued, statement):
    """The request id that releases 775458e and cfc64e6 print."""
    crc = 0xffffffff
    for byte in f"{session} {issued} {len(statement)} {statement}".encode():
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82f63b78 if crc & 1 else 0)
    return f"{session:016x}{issued:08x}{crc ^ 0xffffffff:08x}"


class CollectionTest(ClusterTest):
    def lose_answer(self, cluster, statement):
        """Returns the request id that `exec` prints when it gets no answer."""
        def only_link(client, server):
            relay.close()
            return LosesAnswers(client, server)
        relay = Relay(only_link, target=cluster.nodes[0].client)
        result = cluster.attempt("exec", "--timeout=3", statement, at=relay.address)
        self.refused(result, 4, "Request id: ")
        return re.search(r"Request id: (\w+)", result.stderr)[1]

    def test_a_retry_does_not_run_again_after_its_session_is_forgotten(self):
        cluster = self.cluster(size=1, shards=1)
        cluster.more = lambda node: {"txn": {
            "dedupe_retention": "30s", "session_retention": "30s", "expired_sessions_max": 0}}
        cluster.start()
        cluster.cli("exec", "CREATE (:Account {cents: 0})")
        pay = "MATCH (a:Account) SET a.cents = a.cents + 100"
        printed = self.lose_answer(cluster, pay)
        eventually("the first attempt commits",
                   lambda: cluster.value("MATCH (a:Account) RETURN a.cents") == 100)
        earlier = id_of_earlier_release(int(printed[:16], 16), int(printed[16:24], 16), pay)
        sessions = itertools.count(1)

        def retry(request_id, statement, timeout):
            """The command keeps asking about an unknown outcome until its timeout."""
            return cluster.attempt("exec", f"--timeout={timeout}", "--request-id", request_id,
                                   statement).returncode

        def retry_all(timeout):
            # A lost request without a time of issue runs until the shard has forgotten a session.
            lost = id_of_earlier_release(next(sessions), int(time.time()), "CREATE ()")
            statuses = [retry(printed, pay, timeout), retry(earlier, pay, timeout),
                        retry(lost, "CREATE ()", timeout)]
            self.assertEqual(cluster.value("MATCH (a:Account) RETURN a.cents"), 100)
            return statuses

        self.assertEqual(retry_all(timeout=20), [0, 0, 0])
        unknown_rounds = 0
        for _ in range(100):
            time.sleep(1)
            cluster.cli("exec", "CREATE ()")
            unknown_rounds = unknown_rounds + 1 if retry_all(timeout=1) == [4, 4, 4] else 0
            if unknown_rounds == 3:  # The shard removes marks every four seconds.
                break
        self.assertEqual(unknown_rounds, 3)

    def test_the_backlog_counts_updates_and_survives_a_node(self):
        cluster = self.cluster()
        cluster.more = lambda node: {"txn": {"version_retention": "1h"}}
        cluster.start()
        eventually("the shards have their version",
                   lambda: cluster.json("cluster", "status")["cluster_version"] >= 10)
        writer = self.writer(cluster)  # It only creates.
        cluster.cli("exec", "UNWIND range(1, 300) AS i CREATE (:Job {i: i})")
        cluster.cli("exec", "MATCH (j:Job) SET j.done = true")
        eventually("the updates are counted", lambda: sum(values(cluster, "backlog")) >= 300)
        cluster.nodes[0].kill()
        eventually("the new leaders report the backlog and why it waits",
                   lambda: sum(values(cluster, "backlog")) >= 300
                   and sum(values(cluster, "waiting", 'cause="retention"')) == 3
                   and sum(age > 0 for age in values(cluster, "age_seconds")) == 3)
        self.assertEqual(sum(values(cluster, "versions_total")), 0)
        writer.finish(self)


if __name__ == "__main__":
    main()
