#!/usr/bin/env python3
"""Statements under small limits of memory. The clients are in memory.mjs."""

from driver_test_case import DRIVERS, DriverTestCase, main


class MemoryTest(DriverTestCase):
    script = "memory.mjs"

    def run_case(self, case, **query):
        cluster = self.with_bolt(size=1, more=lambda node: {"query": query})
        cluster.start()
        self.end(self.begin(DRIVERS[-1], case, f"bolt://{cluster.nodes[0].bolt}"))

    def test_statements_that_fit_alone_take_turns(self):
        self.run_case("overlapping", memory_budget="128MiB")

    def test_operators_spill_when_a_page_of_the_shards_would_fill_the_memory(self):
        self.run_case("spills", statement_memory="16MiB", read_cache="0B")


if __name__ == "__main__":
    main(at_once=1)
