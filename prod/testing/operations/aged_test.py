#!/usr/bin/env python3
"""Queues on three nodes equal a model while jobs are written among dead ones and a node is lost."""

from cluster import ClusterTest, main

PASSED = 600
READS = [
    "MATCH (j:Job) WHERE j.seq >= 0 WITH j ORDER BY j.seq",
    "MATCH (j:Job {state: 'ready'})",
    "MATCH (j:Job)",
    "MATCH (j:Job) WHERE j.state CONTAINS 'ead'",
    "MATCH (:Queue)-[:HAS]->(j)",
]


class AgedTest(ClusterTest):
    def test_searches_find_jobs_that_are_written_into_dead_spans(self):
        cluster = self.cluster()
        cluster.start()
        cluster.cli("exec", "CREATE INDEX FOR (j:Job) ON (j.seq)")
        cluster.cli("exec", "CREATE TEXT INDEX FOR (j:Job) ON (j.state)")
        cluster.cli("exec", "CREATE (:Queue)")
        writer = self.writer(cluster, at=cluster.nodes[0].client)
        model = set()

        def add(numbers):
            cluster.cli("exec", f"MATCH (q:Queue) UNWIND {list(numbers)} AS i"
                        " CREATE (q)-[:HAS]->(:Job {seq: i, state: 'ready'})")
            model.update(numbers)

        def remove_below(limit):
            cluster.cli("exec", f"MATCH (j:Job) WHERE j.seq < {limit} DETACH DELETE j")
            model.difference_update(range(limit))

        def check():
            for read in READS:
                # A statement that writes reads the shards, and not the read cache.
                result = cluster.json("exec", f"{read} SET j.seen = true RETURN collect(j.seq)")
                self.assertEqual(sorted(result["rows"][0][0]), sorted(model), read)

        add(range(PASSED + 5))
        remove_below(PASSED)
        for step in range(2):
            if step == 1:
                cluster.nodes[2].kill()
            check()
            add([step, 300 + step, PASSED - 1 - step])
            check()
            remove_below(400)
        writer.finish(self)

    def test_a_text_search_tests_the_texts_that_follow_a_run_of_matches(self):
        cluster = self.cluster()
        cluster.start()
        cluster.cli("exec", "CREATE TEXT INDEX FOR (d:Doc) ON (d.text)")
        cluster.cli("exec", "CALL db.awaitIndexes()")
        texts = ["urgent", "an urgent one", "urge", "urgently", "gent urg", "insurgent", "agent"]
        cluster.cli("exec", f"UNWIND range(0, {PASSED - 1}) AS i"
                    f" CREATE (:Doc {{id: i, text: {texts}[i % {len(texts)}]}})")
        cluster.cli("exec", "MATCH (d:Doc) WHERE d.id % 3 = 0 SET d.text = 'purged'")
        result = cluster.json("exec", "MATCH (d:Doc) WHERE d.text CONTAINS 'urgent'"
                              " SET d.seen = true RETURN collect(d.id)")
        self.assertEqual(sorted(result["rows"][0][0]),
                         [i for i in range(PASSED) if i % 3 and "urgent" in texts[i % len(texts)]])


if __name__ == "__main__":
    main()
