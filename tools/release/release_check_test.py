#!/usr/bin/env python3
"""The bookkeeping of the release check, in a repository whose commands only note their calls."""

import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROGRAM = Path(__file__).resolve().with_name("release_check.py")


class ReleaseCheckTest(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.tree = self.top / "tree"
        (self.tree / "tools/release").mkdir(parents=True)
        for name in "tools/dev", "tools/release/cold_test":
            (self.tree / name).write_text('#!/bin/sh\necho "$*" >>../calls; eval "$BEHAVIOR"\n')
            (self.tree / name).chmod(0o755)
        self.commit()

    def commit(self):
        subprocess.run("git init -q && git add . && git -c user.name=x -c user.email=x@localhost "
                       "commit -q --allow-empty -m x", shell=True, cwd=self.tree, check=True)

    def check(self, status, pattern, *words, behavior=""):
        (self.top / "calls").write_text("")
        result = subprocess.run(
            [sys.executable, PROGRAM, *words], cwd=self.tree, capture_output=True, text=True,
            env={**os.environ, "XDG_CACHE_HOME": self.top, "BEHAVIOR": behavior})
        self.assertRegex(result.stdout + result.stderr, pattern)
        self.assertEqual(result.returncode, status)
        return (self.top / "calls").read_text().splitlines()

    def test_only_what_has_not_passed_runs_again(self):
        self.check(1, "parity +skipped.*\nrocks +failed",
                   behavior="case $2 in parity) echo skipped: no root ;; rocks) exit 1 ;; esac")
        self.check(2, "no pass to keep", "--unaffected", "parity")
        self.assertEqual(self.check(0, "10,000 of 10,000"), ["campaign parity", "campaign rocks"])

    def test_a_new_commit_outdates_the_passes_but_keeps_the_seeds(self):
        calls = self.check(1, "plans +passed", "plans", "rocks")
        (self.tree / "new").touch()
        self.check(2, "uncommitted changes")
        self.commit()
        self.assertEqual(self.check(1, "rocks +outdated", "--table"), [])
        self.check(1, "rocks +passed", "--unaffected", "rocks")
        self.assertEqual(self.check(1, "plans +passed", "plans", "rocks"), calls[:-1])
        self.assertNotEqual(self.check(1, "rocks +not run", "--restart", "plans"), calls[:-1])

    def test_a_count_continues_and_stops_after_its_time(self):
        stop = '[ "$(wc -l <../calls)" != 4 ] || { sleep 1; kill $PPID; sleep 50; }'
        first = self.check(1, "seeds +interrupted", "seeds", behavior=stop)
        self.assertEqual(self.check(1, "seeds +interrupted", "seeds", behavior=stop)[1], first[3])
        file = self.top / "graphdb/release-check/results.json"
        results = json.loads(file.read_text())
        results["seeds"]["seconds"] = 1800
        file.write_text(json.dumps(results))
        self.check(1, "seeds +passed .* 1,000 of 10,000", "seeds")

    def test_an_unaffected_count_continues_with_its_failed_chunk(self):
        file = self.top / "graphdb/release-check/results.json"
        fail = f'[ "$(wc -l <../calls)" != 4 ] || {{ cp {file} ../before; exit 1; }}'
        calls = self.check(1, "neo4j +failed .* 20 of 100", "neo4j", behavior=fail)
        before, after = (json.loads(each.read_text()) for each in (self.top / "before", file))
        self.assertEqual(before["neo4j"]["seconds"], after["neo4j"]["seconds"])
        self.commit()
        self.check(1, "neo4j +interrupted", "--unaffected", "neo4j")
        self.assertEqual(self.check(1, "neo4j +passed .* 100 of 100", "neo4j")[1], calls[-1])

    def test_the_comparison_with_neo4j_takes_consecutive_seeds(self):
        calls = self.check(1, "neo4j +passed .* 100 of 100", "neo4j")[1:]
        seeds = [int(call.removeprefix("campaign neo4j 10000 --seed ")) for call in calls]
        self.assertEqual(seeds, list(range(seeds[0], seeds[0] + 100, 10)))


if __name__ == "__main__":
    unittest.main(verbosity=2)
