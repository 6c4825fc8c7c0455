#!/usr/bin/env python3
"""The browser build of the JavaScript driver in headless Chromium, on browser_page.html."""

import base64
import hashlib
import http.server
import json
import os
import queue
import shutil
import signal
import subprocess
import sys
import threading
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "operations"))
from cluster import ClusterTest, main  # noqa: E402
from prod.testing.drivers.bolt_node import start_bolt_node  # noqa: E402
from prod.testing.launcher.nodes import run  # noqa: E402

PASSWORD = "correct horse"
PATIENCE_SECONDS = 240


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        kind, body = {
            "/driver.js": ("text/javascript", self.server.driver.read_bytes()),
            "/plan": ("application/json", json.dumps(self.server.plan).encode()),
        }.get(self.path, ("text/html", (HERE / "browser_page.html").read_bytes()))
        self.send_response(200)
        self.send_header("Content-Type", kind)
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        self.server.results.put(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self.send_response(204)
        self.end_headers()


def key_hash(certificate):
    pem = run("openssl", "x509", "-in", certificate, "-noout", "-pubkey")
    key = base64.b64decode("".join(pem.splitlines()[1:-1]))
    return base64.b64encode(hashlib.sha256(key).digest()).decode()


class BrowserTest(ClusterTest):
    def setUp(self):
        if "GRAPHDB_DRIVERS" not in os.environ:
            self.skipTest("skipped: the drivers are installed by tools/test")

    def site(self, driver):
        site = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        site.origin = f"http://127.0.0.1:{site.server_port}"
        site.driver = Path(os.environ["GRAPHDB_DRIVERS"], "node_modules", driver,
                           "lib/browser/neo4j-web.esm.min.js")
        site.results = queue.Queue()
        threading.Thread(target=site.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(site.server_close)
        self.addCleanup(site.shutdown)
        return site

    def open(self, url, trusted_certificate):
        chromium = shutil.which("chromium")
        self.assertIsNotNone(chromium, "no chromium: apt-get install chromium")
        home = self.folder()
        browser = subprocess.Popen(
            [chromium, "--headless", "--disable-gpu", "--disable-quic", "--no-first-run",
             "--disable-background-networking", "--disable-component-update", "--disable-sync",
             "--disable-dev-shm-usage", "--no-proxy-server", f"--user-data-dir={home}/profile",
             "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*",
             f"--ignore-certificate-errors-spki-list={key_hash(trusted_certificate)}",
             *(["--no-sandbox"] if os.geteuid() == 0 else []), url],
            env={"PATH": os.environ["PATH"], "HOME": str(home)}, start_new_session=True)
        self.addCleanup(browser.wait)
        self.addCleanup(os.killpg, browser.pid, signal.SIGKILL)

    def test_only_pages_of_allowed_origins_connect(self):
        allowed = [self.site("neo4j-driver"), self.site("neo4j-driver-5")]
        foreign = self.site("neo4j-driver")
        clusters, urls = [], []
        for tls, suffix in ((False, ""), (True, "+s")):
            clusters.append(self.cluster(size=1, shards=1))
            address, ca_file = start_bolt_node(clusters[-1], tls, [site.origin for site in allowed])
            clusters[-1].cli("user", "add", "--password-stdin", "--role", "admin", "ada",
                             stdin=PASSWORD)
            urls += [f"{scheme}{suffix}://{address}" for scheme in ("bolt", "neo4j")]
        sites = [*allowed, foreign]
        for site, following in zip(sites, [*sites[1:], None]):
            site.plan = {"urls": urls, "password": PASSWORD, "next": following and following.origin}
        self.open(sites[0].origin, Path(ca_file).with_name("node1.crt"))

        for site in allowed:
            results = site.results.get(timeout=PATIENCE_SECONDS)
            for url in urls:
                result = results[url]
                self.assertIsInstance(result, dict, url)
                self.assertEqual(result.pop("large"), 9 << 20)
                self.assertIn("Neo.ClientError.Security.Unauthorized", result.pop("stranger"))
                self.assertEqual(
                    result, {"written": True, "echoed": True, "rows": 2500, "afterwards": 1})
        self.assertEqual(foreign.results.get(timeout=PATIENCE_SECONDS),
                         dict.fromkeys(urls, "ServiceUnavailable"))
        for cluster in clusters:
            visitors = cluster.value("MATCH (v:Visit) RETURN collect(v.origin)",
                                     GRAPHDB_USER="ada", GRAPHDB_PASSWORD=PASSWORD)
            self.assertCountEqual(visitors, [site.origin for site in allowed] * 2)


if __name__ == "__main__":
    main()
