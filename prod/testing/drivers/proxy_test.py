#!/usr/bin/env python3
"""Drivers behind the write proxy during a live migration. The clients are in proxy.mjs."""

import json
import time

from driver_test_case import DRIVERS, OLD_DRIVER, DriverTestCase, main
from cluster import PROXY
from prod.testing.launcher.nodes import eventually, free_address, is_listening


class ProxyTest(DriverTestCase):
    script = "proxy.mjs"

    def start_proxy(self, bolt, primary, shadow, *flags):
        proxy = self.spawn(PROXY, "--listen", free_address(), "--bolt-listen", bolt,
                           "--primary", primary, "--shadow", shadow, *flags)
        eventually("the proxy listens", lambda: is_listening(bolt))
        return proxy

    def test_cutover_and_rollback(self):
        old, new, bolt = self.cluster(1), self.cluster(), free_address()  # neither side has Bolt
        old.start()
        new.start()
        self.start_proxy(bolt, old.addresses(), new.addresses())
        old.cli("exec", "CREATE INDEX FOR (w:W) ON (w.n)")
        urls = [f"neo4j://{bolt}", f"bolt://{bolt}"]
        clients = [self.begin(driver, "writes", *urls) for driver in (OLD_DRIVER, DRIVERS[-1])]
        for client in clients:
            self.await_ready(client)
        old.nodes[0].stop()
        old.start()
        new.cli("migrate", "start", "--source", old.addresses())
        new.cli("--timeout", 90, "migrate", "status", "--wait-synced")
        new.cli("migrate", "shift-reads", "50")
        for step in ("cutover", "rollback", "cutover"):
            interrupted = self.begin(DRIVERS[-1], "openTransaction", urls[0])
            self.await_ready(interrupted)
            eventually(step, lambda: new.attempt("migrate", step).returncode == 0)
            self.end(interrupted)
            time.sleep(0.5)
        new.cli("migrate", "finalize")
        old.nodes[0].stop()
        for client in clients:
            self.end(client)

    def test_restart_of_the_proxy(self):
        old, bolt, nowhere = self.cluster(1), free_address(), free_address()
        old.start()
        proxy = self.start_proxy(bolt, old.addresses(), nowhere)
        client = self.begin(DRIVERS[-1], "managedWrites", f"neo4j://{bolt}")
        self.await_ready(client)
        time.sleep(0.3)
        proxy.terminate()
        self.assertEqual(proxy.wait(), 0)
        self.start_proxy(bolt, old.addresses(), nowhere)
        self.end(client)

    def test_logins(self):
        old, bolt, folder = self.cluster(1), free_address(), self.folder()
        old.start()
        add = ("user", "add", "--password-stdin", "--role")
        old.cli(*add, "admin", "ada", stdin="correct horse")
        old.cli(*add, "reader", "bo", stdin="only a reader", GRAPHDB_USER="ada",
                GRAPHDB_PASSWORD="correct horse")
        (folder / "password").write_text("correct horse")
        (folder / "password").chmod(0o600)
        (folder / "proxy.yaml").write_text(json.dumps(
            {"primary": {"user": "ada", "password_file": str(folder / "password")}}))
        self.start_proxy(bolt, old.addresses(), free_address(), "--config", folder / "proxy.yaml")
        self.end(self.begin(DRIVERS[-1], "logins", f"bolt://{bolt}"))


if __name__ == "__main__":
    main()
