#!/usr/bin/env python3
"""graphdb-sim serve with the JavaScript driver: faults, replays and bad input.

The clients are in serve.mjs. The act tools/demo.d/70-serve runs the example of the manual.
"""

import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
SIM = sys.argv[1]


def serve(*words):
    return subprocess.run([SIM, "serve", *words], capture_output=True, text=True, timeout=200)


class ServeTest(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")))
        self.recording = Path(folder) / "run.rec"

    def start(self, *words):
        self.server = self.enterContext(subprocess.Popen(
            [SIM, "serve", "--bolt", "0", "--record", self.recording, *words],
            stdout=subprocess.PIPE, text=True))
        self.addCleanup(self.server.kill)
        self.port = re.search(r"bolt://127\.0\.0\.1:(\d+)", self.server.stdout.readline())[1]

    def drive(self, case, scheme="neo4j"):
        if "GRAPHDB_DRIVERS" not in os.environ:
            self.skipTest("skipped: the drivers are installed by tools/test")
        subprocess.run([os.environ["GRAPHDB_DRIVERS"] + "/node", HERE / "serve.mjs", case,
                        f"{scheme}://127.0.0.1:{self.port}"], check=True, timeout=280)

    def stop_and_replay(self, *words):
        self.server.send_signal(signal.SIGINT)
        log = self.server.stdout.read()
        self.assertEqual(self.server.wait(), 0, log)
        replay = serve("--replay", self.recording, *words)
        self.assertEqual((replay.returncode, replay.stderr), (0, ""))
        self.assertEqual(replay.stdout, log.rpartition("replay: ")[0])
        return log

    def speak_http(self):
        with socket.create_connection(("127.0.0.1", int(self.port)), timeout=60) as client:
            client.sendall(b"GET /index.html HTTP/1.1\r\n\r\n")
            with client.makefile("rb") as answer:
                self.assertEqual(answer.read(), bytes(4))

    def refused(self, status, text, *words):
        result = serve(*words)
        self.assertEqual(result.returncode, status, result.stderr)
        self.assertIn(text, result.stderr)

    def test_concurrent_clients_under_harsh_faults(self):
        self.start("--faults", "harsh", "--seed", "5")
        self.drive("concurrent")
        self.assertIn("lost-answer=", self.stop_and_replay())
        self.assertEqual(self.recording.stat().st_mode & 0o77, 0)

    def test_large_requests_and_the_clock(self):
        self.start("--faults", "none", "--verbose")
        self.drive("clock", "bolt")
        self.drive("large")
        log = self.stop_and_replay("--verbose")
        self.assertIn('RETURN "\\u001b[2J" +', log)
        self.assertNotIn("\x1b", log)

    def test_a_changed_recording_is_noticed(self):
        self.start()
        self.speak_http()
        self.assertIn("connection 1 was refused", self.stop_and_replay())
        self.refused(2, "--seed '2': expected the value", "--replay", self.recording, "--seed", "2")
        self.recording.write_text(self.recording.read_text().replace("data 1 R0", "data 1 R1"))
        self.refused(4, "run.rec:9: the replay differs", "--replay", self.recording)

    def test_the_recording_of_a_killed_program_is_replayed(self):
        self.start()
        self.speak_http()
        self.server.kill()
        self.server.wait()
        replay = serve("--replay", self.recording)
        self.assertIn("has no line 'end'", replay.stderr)
        self.assertIn("connection 1 was refused", replay.stdout)

    def test_bad_options(self):
        self.start()
        self.refused(2, "already in use", "--bolt", self.port, "--record", self.recording)
        self.stop_and_replay()  # the second program has not touched the recording
        self.refused(2, "expected HOST:PORT", "--bolt", "127.0.0.1:65536")
        self.refused(2, "expected none, mild or harsh", "--bolt", "0", "--faults", "wild")
        self.refused(2, "No space left", "--bolt", "0", "--record", "/dev/full")
        self.refused(2, "serve.mjs:1: expected", "--replay", HERE / "serve.mjs")

    def test_the_manual_shows_the_example(self):
        page = Path("docs/simulator/test.md").read_text()
        for name in ("pay-naive", "pay-idempotent", "pay-once"):
            self.assertIn(Path(f"examples/payments/{name}.mjs").read_text(), page)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2)
