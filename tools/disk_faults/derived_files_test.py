#!/usr/bin/env python3
"""Faults in the files that a node derives and keeps without a name never change an answer.

    derived_files_test.py GRAPHDB GRAPHDB-CLI

A single node runs with bad_disk.c. The expected values are computed here.
"""

import http.server
import os
import resource
import signal
import sys
import tempfile
import threading
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from prod.testing.launcher.cases import run_unit_tests  # noqa: E402
from prod.testing.launcher.nodes import Cluster, Programs, blocked_output, eventually  # noqa: E402
from damage import make_wrapper  # noqa: E402

NODES = 20_000
SUM = "MATCH (n:Item) RETURN sum(n.cents)"
CENTS = sum(3 * i for i in range(NODES))
CSV = "".join(f"{number}\n" for number in range(100_000, 120_000)).encode()
DAMAGED = "the file of the read cache is damaged"


def is_complete(saved):
    """The file grows by frames, and the image ends with a marked one (saved_records.cc)."""
    content, offset = saved.read_bytes() if saved.exists() else b"", 0
    while offset + 8 <= len(content):
        size = int.from_bytes(content[offset:offset + 4], "little")
        if size >> 31:
            return True
        offset += 8 + size
    return False


class CsvHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Length", str(len(CSV)))
        self.end_headers()
        self.wfile.write(CSV)

    def log_message(self, *arguments):
        pass


class DerivedFilesTest(unittest.TestCase):
    def start(self, **query):
        folder = Path(self.enterContext(
            tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")))).resolve()
        programs = Programs(*(Path(argument).resolve() for argument in sys.argv[1:3]))
        self.cluster = self.enterContext(Cluster(folder, programs, size=1))
        self.cluster.more = lambda _: {"query": {"read_cache": "2MiB", **query}}
        self.node = self.cluster.nodes[0]
        self.node.server = make_wrapper(programs.server, folder)
        self.plan, self.hit = folder / "plan", folder / "plan.hit"
        self.cluster.start()

    def start_with_items(self):
        """Their properties exceed the memory of the cache, and the rest does not."""
        self.start()
        self.cluster.cli("exec", f"UNWIND range(0, {NODES - 1}) AS i "
                         f"CREATE (:Item {{cents: 3 * i, text: '{'x' * 150}'}})")

    def arm(self, fault, prefix):
        """The fault hits once."""
        self.hit.unlink(missing_ok=True)
        draft = self.plan.with_suffix(".new")
        draft.write_text(f"{fault} {self.node.home}/data/{prefix}")
        draft.rename(self.plan)

    def await_cache(self, cents=CENTS):
        def is_cached():
            self.assertEqual(self.cluster.value(SUM), cents)
            return "CachedScan" in self.cluster.cli("query", "PROFILE " + SUM)
        eventually("the cache is used", is_cached)
        self.assertEqual(self.cluster.value(SUM), cents)

    def block_file(self):
        """Waits until the image is saved, because that would also find the damage."""
        self.await_cache()
        saved = self.node.home / "data/read-cache"
        eventually("the cache is saved", lambda: is_complete(saved))
        links = Path(f"/proc/{self.node.pid()}/fd").iterdir()
        return next(link for link in links if "read-cache.tmp" in os.path.realpath(link))

    def change_a_mapped_value(self):
        with open(self.block_file(), "r+b") as file:
            offset = file.read().index((3 * 777).to_bytes(8, "little"))
            os.pwrite(file.fileno(), b"\1", offset + 4)
        self.assertEqual(self.cluster.value(SUM), CENTS + 2 ** 32, "the fault has missed")

    def test_a_failed_write_back_of_the_cache(self):
        self.start_with_items()
        self.arm("lose first 0", "read-cache.tmp")
        self.await_cache()
        self.assertRegex(self.node.log(), DAMAGED + ".*read-cache.tmp cannot be written")

    def test_the_scrub_finds_a_changed_block(self):
        self.start_with_items()
        self.change_a_mapped_value()
        self.cluster.cli("cluster", "scrub", "start")
        self.assertEqual(self.cluster.value(SUM), CENTS)
        eventually("the damage is logged", lambda: DAMAGED in self.node.log())
        self.await_cache()

    def test_a_changed_block_is_not_copied(self):
        self.start_with_items()
        self.change_a_mapped_value()
        self.cluster.cli("exec", "MATCH (n:Item) WHERE n.cents % 150 = 0 SET n.cents = n.cents + 1")
        self.await_cache(CENTS + NODES // 50)
        eventually("the damage is logged", lambda: DAMAGED in self.node.log())

    def test_an_unreadable_block_is_logged(self):
        self.start_with_items()
        os.truncate(self.block_file(), 0)
        self.cluster.attempt("--timeout", 1, "query", SUM)
        self.assertEqual(self.node.wait(), -signal.SIGBUS)
        self.assertRegex(self.node.log().splitlines()[-1],
                         r"^20\d\d-\d\d-\d\dT[\d:.]{12}Z error node1 server: .*SIGBUS.*data_dir")

    def test_an_unreadable_block_ends_a_node_whose_standard_error_is_blocked(self):
        self.start_with_items()
        self.node.stop()
        self.node.start(self.enterContext(blocked_output()))
        self.cluster.wait_healthy(self.node)
        os.truncate(self.block_file(), 0)
        self.cluster.attempt("--timeout", 1, "query", SUM)
        self.assertEqual(self.node.wait(), -signal.SIGBUS)

    def test_a_damaged_sorter_file_of_an_index_build(self):
        self.start_with_items()
        lookups = (f"UNWIND range(0, {NODES - 1}) AS i "
                   "MATCH (n:Item {cents: 3 * i}) USING INDEX n:Item(cents) RETURN count(n)")

        def build_meets_fault():
            self.cluster.cli("exec", "DROP INDEX by_cents IF EXISTS")
            self.cluster.cli("exec", "CREATE INDEX by_cents FOR (n:Item) ON (n.cents)")
            self.cluster.cli("exec", "CALL db.awaitIndexes()")
            return self.hit.exists()

        for faults, fault in enumerate(("flip last 12", "truncate middle 0"), 1):
            self.arm(fault, "engine/load-")
            eventually("the new cluster has the version that sorts", build_meets_fault)
            self.assertEqual(self.cluster.value(lookups), NODES)
            self.assertEqual(self.node.log().count("the temporary file is damaged"), faults)

    def test_a_damaged_download(self):
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), CsvHandler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        site = f"http://127.0.0.1:{server.server_port}/"
        self.start(import_urls=[site])
        load = f"LOAD CSV FROM '{site}a.csv' AS row RETURN sum(toInteger(row[0]))"
        for fault in ("flip first 8", "truncate middle 0"):
            self.arm(fault, "#")
            result = self.cluster.attempt("query", load)
            self.assertRegex(result.stderr, "a.csv.*the temporary file is damaged", result.stdout)
            self.assertEqual(self.cluster.value(load), sum(range(100_000, 120_000)))


if __name__ == "__main__":
    os.environ["no_proxy"] = "127.0.0.1"
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    run_unit_tests(sys.argv[3:])
