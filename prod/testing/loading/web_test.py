#!/usr/bin/env python3
"""LOAD CSV and apoc.load.json on a real node, with a web server that the test runs on loopback.

    web_test.py GRAPHDB GRAPHDB-CLI
"""

import contextlib
import gzip
import http.server
import os
import select
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from prod.testing.launcher.nodes import Cluster, Programs, eventually  # noqa: E402

STACK = contextlib.ExitStack()
FILES = {"/open/a.csv": b"name\r\nAnn\r\n", "/open/a.json": b'{"items": [{"n": 1}, {"n": 2}]}',
         "/closed/a.csv": b"name\nsecret\n", "/open/a%2Fb.csv": b"name\nAnn\n",
         "/open/a%20b.csv?x=%20": b"name\nAnn\n"}
REDIRECTS = {"/open/inside": "/open/a.csv", "/open/outside": "/closed/a.csv",
             "/open/loop": "/open/loop"}
REQUESTED = []
ENDLESS = []  # the downloads of /open/endless that are running
WORKERS = 2


class Handler(http.server.BaseHTTPRequestHandler):
    def send_until_closed(self):
        ENDLESS.append(self)
        self.send_response(200)
        self.end_headers()
        with contextlib.suppress(OSError):
            while not select.select([self.connection], [], [], 0.1)[0]:
                self.wfile.write(b"row\n")
        ENDLESS.remove(self)

    def do_GET(self):
        REQUESTED.append(self.path)
        if self.path == "/open/endless":
            return self.send_until_closed()
        body = FILES.get(self.path, b"")
        self.send_response(302 if self.path in REDIRECTS else 200 if body else 404)
        if self.path in REDIRECTS:
            self.send_header("Location", REDIRECTS[self.path])
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments):
        pass


def setUpModule():
    global FOLDER, NODE, SITE
    unittest.addModuleCleanup(STACK.close)
    os.environ["no_proxy"] = "127.0.0.1"
    server = STACK.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    STACK.callback(server.shutdown)
    SITE = f"http://127.0.0.1:{server.server_port}"
    root = Path(STACK.enter_context(tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))))
    FOLDER = root / "import"
    FOLDER.mkdir()
    programs = Programs(*(Path(argument).resolve() for argument in sys.argv[1:3]))
    NODE = STACK.enter_context(Cluster(root, programs, size=1))
    NODE.more = lambda node: {
        "query": {"import_dir": str(FOLDER), "import_urls": [SITE + "/open/"],
                  "worker_threads": WORKERS}}
    NODE.start()


def load_csv(path):
    return f"LOAD CSV WITH HEADERS FROM '{SITE}{path}' AS row RETURN row.name"


class LoadTest(unittest.TestCase):
    def assert_refused(self, text, cause):
        result = NODE.attempt("query", text)
        self.assertEqual(result.returncode, 1, result.stdout + result.stderr)
        self.assertIn(cause, result.stderr)

    def test_an_allowed_address_is_read(self):
        for path in ("/open/a.csv", "/open/inside", "/open/a%2Fb.csv", "/open/a b.csv?x= "):
            self.assertEqual(NODE.rows(load_csv(path)), [["Ann"]])
        self.assertEqual(NODE.rows(f"CALL apoc.load.json('{SITE}/open/a.json', '$.items')"),
                         [[{"n": 1}], [{"n": 2}]])

    def test_no_other_address_is_requested(self):
        for path in ("/closed/a.csv", "/open/../closed/a.csv", "/open/%2E%2e/closed/a.csv",
                     "/open/..%2fclosed/a.csv", "/open/outside", "/opener",
                     "/open/a%2F..%2F..%2Fclosed/a.csv", "/open/..%5Cclosed/a.csv",
                     "/open/%252e%252e/closed/a.csv", "/open/.. /closed/a.csv"):
            self.assert_refused(load_csv(path), "query.import_urls")
            self.assert_refused(f"CALL apoc.load.json('{SITE}{path}')", "query.import_urls")
        self.assertEqual([path for path in REQUESTED if "closed" in path or "opener" in path], [])

    def test_a_failed_download_names_its_cause(self):
        self.assert_refused(load_csv("/open/missing"), "404")
        self.assert_refused(load_csv("/open/loop"), "redirects too often")
        self.assert_refused(load_csv("/open/a%2F../a.csv"), "'..' segment")
        self.assert_refused(load_csv("/open/a.csv\\n"), "control character")

    def test_a_download_ends_with_its_statement(self):
        for text in (load_csv("/open/endless"), f"CALL apoc.load.json('{SITE}/open/endless')"):
            self.assertIn("timed out", NODE.attempt("--timeout", 1, "query", text).stderr)
        self.assertIn("/open/endless", REQUESTED)
        eventually("the downloads have ended", lambda: not ENDLESS, 30)

    def test_downloads_occupy_no_worker_and_end_with_their_client(self):
        command = [NODE.programs.cli, *NODE.flags, "--address", NODE.addresses(), "--timeout",
                   "100", "query", load_csv("/open/endless")]
        with contextlib.ExitStack() as clients:
            for _ in range(WORKERS + 1):
                clients.callback(clients.enter_context(subprocess.Popen(command)).kill)
            eventually("all are running", lambda: len(ENDLESS) == WORKERS + 1, 30)
            self.assertEqual(NODE.rows(load_csv("/open/a.csv")), [["Ann"]])
        eventually("the downloads have ended", lambda: not ENDLESS, 30)

    def test_spellings_of_a_json_file(self):
        lines = '{"city": "Zürich"}\r\n\r\n{"city": "Bern"}\r\n'
        for content in (lines.encode(), lines.encode("utf-8-sig"), lines.encode("utf-16"),
                        gzip.compress(lines.encode()),
                        '[{"city": "Z\\u00fcrich"},\n {"city": "Bern"}]'.encode()):
            (FOLDER / "f.json").write_bytes(content)
            self.assertEqual(NODE.rows("CALL apoc.load.json('file:///f.json')"),
                             [[{"city": "Zürich"}], [{"city": "Bern"}]], content)

    def test_a_json_file_outside_the_folder_is_refused(self):
        (FOLDER.parent / "outside.json").write_text("{}")
        for name in ("file:///../outside.json", "../outside.json"):
            self.assert_refused(f"CALL apoc.load.json('{name}')", "query.import_dir")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
