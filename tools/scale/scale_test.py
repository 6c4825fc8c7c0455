#!/usr/bin/env python3
"""The scale campaign's generator, resumption, meter and check of writes, without servers."""

import csv
import os
import sys
import tempfile
import unittest
import unittest.mock
from pathlib import Path

sys.dont_write_bytecode = True
from clients import (OK, UNKNOWN, Request, overlapping, p99_ms, read_log, timeline,  # noqa: E402
                     violations)
from graph import KNOWS_FILE, PEOPLE_FILE, Graph  # noqa: E402
from meter import CommandFailed, Meter  # noqa: E402
from plan import OWNERS, RUNS, STEPS, Impossible, Progress, disk_estimate  # noqa: E402

NAMES = [step.name for step in STEPS]


class FolderTest(unittest.TestCase):
    def folder(self):
        folder = tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))
        self.addCleanup(folder.cleanup)
        return Path(folder.name)


class GraphTest(FolderTest):
    def files(self, graph):
        folder = self.folder()
        graph.write(folder)
        return [list(csv.reader((folder / name).read_text().splitlines()))[1:]
                for name in (PEOPLE_FILE, KNOWS_FILE)]

    def test_the_files_hold_a_graph_that_the_model_describes(self):
        for nodes in (1, 2, 5, 20_001):
            graph = Graph(nodes, seed=7)
            people, knows = self.files(graph)
            self.assertEqual([int(row[0]) for row in people], list(range(nodes)))
            self.assertEqual(len({row[1] for row in people}), nodes)
            self.assertEqual(people[-1], list(map(str, graph.person(nodes - 1))))
            found = sorted(tuple(map(int, row)) for row in knows)
            self.assertEqual(len(found), nodes)
            self.assertTrue(all(0 <= end < nodes for _, end, _ in found))
            self.assertEqual(found, [(person, *known) for person in range(nodes)
                                     for known in graph.known_by(person)])

    def test_the_seed_alone_decides_the_content(self):
        self.assertEqual(self.files(Graph(100, 1)), self.files(Graph(100, 1)))
        for one, other in zip(self.files(Graph(100, 1)), self.files(Graph(100, 2))):
            self.assertNotEqual(one, other)


class Killed(Exception):
    pass


class ProgressTest(FolderTest):
    def setUp(self):
        self.enterContext(unittest.mock.patch("os.fsync"))  # There are a thousand saves.

    def sitting(self, folder, killed_in=None, only=None):
        """Runs steps that only make their folders, and returns the names of those that began."""
        progress, began = Progress(folder, 10, 1), []

        def act(step):
            began.append(step.name)
            for name, owners in OWNERS.items():
                if owners & set(f"{step.needs} {step.changes}".split()):
                    self.assertTrue((folder / name).exists(), f"{step.name} lacks {name}")
                if step.makes in owners:
                    (folder / name).mkdir(exist_ok=True)
                    self.assertFalse((folder / name / step.name).exists(), "an attempt is left")
                    (folder / name / step.name).touch()
            if step.name == killed_in:
                raise Killed()
            return {}

        try:
            for step in progress.only(only) if only else progress.remaining(set()):
                progress.run(step, lambda: act(step), lambda name: None)
        except Killed:
            pass
        return began

    def test_a_whole_run_keeps_only_the_cluster(self):
        folder = self.folder()
        self.assertEqual(self.sitting(folder), NAMES)
        self.assertEqual(sorted(os.listdir(folder)), ["clients", "cluster", "results.json"])
        self.assertEqual(self.sitting(folder), [])

    def test_a_killed_step_runs_again_after_those_whose_product_it_has_changed(self):
        again_from = {"start": "restore", "switch": "restore"}
        # These two work in the folders of earlier steps, and deal with a killed attempt themselves.
        for name in set(NAMES) - {"cutover", "finalize"}:
            with self.subTest(name):
                folder = self.folder()
                self.sitting(folder, killed_in=name)
                self.assertEqual(self.sitting(folder),
                                 NAMES[NAMES.index(again_from.get(name, name)):])
                self.assertEqual(list(Progress(folder, 10, 1).results), NAMES)

    def test_a_killed_cutover_keeps_the_backfill(self):
        for name in ("cutover", "finalize"):
            folder = self.folder()
            self.sitting(folder, killed_in=name)
            self.assertEqual([step.name for step in Progress(folder, 10, 1).remaining(set())],
                             NAMES[NAMES.index(name):])

    def test_only_skips_and_repeats_steps_but_refuses_one_without_its_input(self):
        folder = self.folder()
        with self.assertRaisesRegex(Impossible, "load needs what generate makes"):
            self.sitting(folder, only=["load"])
        live = ["generate", "load", "source-constraint", "backfill"]
        self.assertEqual(self.sitting(folder, only=live[::-1]), live)
        self.assertEqual(self.sitting(folder), NAMES[NAMES.index("check-live"):])
        self.assertEqual(self.sitting(folder, only=["index"]), ["index"])
        with self.assertRaisesRegex(Impossible, "backfill needs what load makes"):
            self.sitting(folder, only=["backfill"])
        self.assertTrue((folder / "cluster").exists())

    def test_each_run_makes_what_it_needs_and_together_they_have_every_step(self):
        for names in RUNS.values():
            steps = Progress(self.folder(), 10, 1).remaining(set(NAMES) - set(names))
            self.assertEqual([step.name for step in steps], names)
        self.assertEqual(set().union(*RUNS.values()), set(NAMES))

    def test_the_progress_of_another_graph_is_refused(self):
        folder = self.folder()
        self.sitting(folder, killed_in="load")
        with self.assertRaisesRegex(Impossible, "--restart"):
            Progress(folder, 10, 2)

    def test_the_estimate_covers_only_the_steps_that_will_run(self):
        self.assertLess(disk_estimate(10**7, STEPS[:1]), disk_estimate(10**7, STEPS))
        self.assertLess(disk_estimate(10**6, STEPS), disk_estimate(10**7, STEPS))


class ClientsTest(FolderTest):
    def test_each_kind_of_wrong_write_is_found(self):
        outcomes = [(0, OK), (1, OK), (2, UNKNOWN), (3, "Neo.TransientError.Transaction.Outdated"),
                    (4, "Neo.DatabaseError.Transaction.TransactionCommitFailed")]
        requests = [Request(serial, 0, 0, 0, outcome) for serial, outcome in outcomes]
        self.assertEqual(violations(requests, [1]), [])
        self.assertEqual(violations(requests, [1, 2, 4, 5]), [])
        for stored, text in (([], "are lost"), ([1, 3], "refused"), ([1, 2, 2], "twice")):
            (found,) = violations(requests, stored)
            self.assertIn(text, found)

    def test_latencies_cover_the_requests_that_overlap_an_interval(self):
        log = self.folder() / "log"
        log.write_text("1 8 1 0 ok\n2 9 2 0 ok\n0 10 0.5 0 ok\n3 12 0.25 3 ok\n4 13 1 0 ok\n5 10")
        requests = list(read_log(log))
        writes = overlapping(requests, 10, 12.5, writes=True)
        self.assertEqual([write.serial for write in writes], [2, 3])
        self.assertEqual(p99_ms(writes), 3250)
        self.assertEqual(p99_ms(overlapping(requests, 10, 12.5, writes=False)), 500)

    def test_the_timeline_has_the_slowest_read_and_write_of_each_period(self):
        requests = [Request(serial, begin, seconds, late, OK) for serial, begin, seconds, late in (
            (0, 9, 9, 0), (0, 10, 0.5, 0), (0, 11, 0.25, 0.5), (1, 11, 2, 0), (0, 12, 1, 0),
            (0, 14, 1, 0), (2, 15, 3, 0))]
        self.assertEqual(timeline(requests, 10, 16, zero=12, points=3),
                         [(-2, 750, 2000), (2, 1000, 3000)])


class MeterTest(FolderTest):
    def test_a_command_gives_its_output_its_status_and_its_memory(self):
        meter = Meter(self.folder())
        self.assertEqual(meter.run("/bin/sh", "-c", "echo done"), "done\n")
        self.assertGreater(meter.peak_memory["sh"], 0)
        with self.assertRaises(CommandFailed) as caught:
            meter.run("/bin/sh", "-c", "exit 3")
        self.assertEqual(caught.exception.status, 3)


if __name__ == "__main__":
    unittest.main()
