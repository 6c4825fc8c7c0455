#!/usr/bin/env python3
"""A node gives the answers that were recorded from Neo4j. The client is answers.mjs."""

from driver_test_case import DRIVERS, DriverTestCase, main


class AnswersTest(DriverTestCase):
    script = "answers.mjs"

    def play(self, case, size):
        cluster = self.with_bolt(size)
        cluster.start()
        self.end(self.begin(DRIVERS[-1], case, f"bolt://{cluster.nodes[0].bolt}"))

    def test_the_recorded_answers(self):
        self.play("compare", size=1)

    def test_warnings_ids_and_metadata(self):
        self.play("own", size=3)


if __name__ == "__main__":
    main()
