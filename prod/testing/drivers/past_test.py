#!/usr/bin/env python3
"""Reads of the past over Bolt on three nodes, one of them down. The clients are in past.mjs."""

from driver_test_case import DRIVERS, DriverTestCase, main


class PastTest(DriverTestCase):
    script = "past.mjs"

    def test_with_a_node_down(self):
        cluster = self.with_bolt()
        cluster.start()
        cluster.cli("backup", "status")  # waits for the cluster version
        urls = [f"bolt://{node.bolt}" for node in cluster.nodes]
        self.end(self.begin(DRIVERS[0], "besideWrites", *urls))
        cluster.nodes[0].kill()
        cluster.cli("exec", "UNWIND range(1, 50) AS i CREATE (:Marker)")
        self.end(self.begin(DRIVERS[-1], "besideWrites", *urls[1:]))


if __name__ == "__main__":
    main()
