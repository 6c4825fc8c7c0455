#!/usr/bin/env python3
"""The default `graphdb-sim test` reports each application's bug, and passes its correction.

    bugs_test.py GRAPHDB-SIM

GRAPHDB_PYTHON names an interpreter that has the Python driver.
"""

import os
import re
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
SIM = sys.argv[1]

JAVASCRIPT = {
    "order": r"FAILED applied-twice: .* creates \(:Order\)$",
    "vote": r"FAILED applied-twice: .* changes \(:Post\).votes$",
    "withdrawal": r"FAILED applied-twice: .* changes \(:Account\).cents$",
    "queue": r"FAILED applied-twice: .* changes \(:Job\).claim$",
    "follow": r"FAILED applied-twice: .* deletes \[:FOLLOWS\]$",
    "audit": r"FAILED applied-twice: .* creates \(:Audit\)$",
    "seat": r"warning check-then-write: ",
    "signup": r"lost-answer, seed 1: FAILED",
    "profile": r"conflict, seed 1: FAILED",
    "total": r"leader-crash, seed 1: FAILED",
    "basket": r"FAILED surviving-state: .* \$values.cents is 200.0 instead of 100.0,",
    "stock": r"warning overwrite: .* \(:Product\).stock,",
}
PYTHON = {
    "mail": r"conflict, seed 1: FAILED",
    "comment": r"FAILED applied-twice: .* changes \(:Page\).comments$",
    "refund": r"lost-answer, seed 1: FAILED",
    "visit": r"warning dropped-write: ",
}


class BugsTest(unittest.TestCase):
    def check(self, command, reports):
        def run(case):
            return subprocess.run([SIM, "test", "--", *command, *case], text=True, timeout=800,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

        cases = [(name, version) for name in reports for version in ("wrong", "right")]
        with ThreadPoolExecutor(4) as pool:  # the drivers mostly wait for their retries
            results = list(pool.map(run, cases))
        for (name, version), result in zip(cases, results):
            with self.subTest(f"{name} {version}"):
                fails = version == "wrong" and "FAILED" in reports[name]
                self.assertEqual(result.returncode, int(fails), result.stdout)
                if version == "wrong":
                    self.assertTrue(re.search(reports[name], result.stdout, re.M), result.stdout)
                else:
                    self.assertNotRegex(result.stdout, r"\nwarning (?!unknown-outcome)")

    @unittest.skipUnless("GRAPHDB_DRIVERS" in os.environ, "tools/test installs the driver")
    def test_javascript(self):
        self.check([os.environ["GRAPHDB_DRIVERS"] + "/node", HERE / "applications.mjs"], JAVASCRIPT)

    @unittest.skipUnless(os.environ.get("GRAPHDB_PYTHON"), "the campaign installs the driver")
    def test_python(self):
        self.check([os.environ["GRAPHDB_PYTHON"], "-B", HERE / "applications.py"], PYTHON)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2)
