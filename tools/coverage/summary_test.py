#!/usr/bin/env python3
"""Checks the coverage summary on a small LCOV file."""

import os
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True

import summary  # noqa: E402

LCOV = """\
SF:/proc/self/cwd/core/raft/a.cc
DA:1,5
DA:2,0
DA:3,0
BRDA:1,0,0,5
BRDA:1,0,1,0
BRDA:3,0,0,-
SF:./out/core/raft/joined.cc
DA:3,1
SF:sim/run/b.cc
DA:1,0
"""


class SummaryTest(unittest.TestCase):
    def setUp(self):
        root = Path(tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR")))
        (root / "core/raft").mkdir(parents=True)
        (root / "core/raft/a.cc").write_text("if (x)\nRare();\nGRAPHDB_CHECK(y);\n")
        (root / "out/core/raft").mkdir(parents=True)
        (root / "out/core/raft/joined.cc").write_text(
            '#include <map>\n#line 3 "core/raft/a.cc"\nGRAPHDB_CHECK(y);\n')
        self.sources = summary.parse(LCOV, root)

    def test_records_of_a_file_are_merged_and_checks_have_no_branches(self):
        total = summary.table(self.sources).splitlines()[-1].split()
        self.assertEqual(total, ["all", "3", "66.7", "%", "2", "50.0", "%"])

    def test_listing_shows_the_unreached_lines(self):
        self.assertEqual(summary.listing(self.sources),
                         "core/raft/a.cc: 1 of 3 lines unreached\n     2 Rare();\n")


if __name__ == "__main__":
    unittest.main()
