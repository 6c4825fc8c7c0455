#!/usr/bin/env python3
"""docs/operating/s3.md on real nodes. Every request goes to a mock that the test runs."""

import os
import threading
import time

from cluster import CLI, SERVER, ClusterTest, eventually, main
from prod.testing.launcher.nodes import attempt
from s3_servers import PASSING_FAULTS, ROLE, FaultyS3, endpoints, s3_settings

URL = "s3://bucket/graph"
OUTAGE_SECONDS = 5
os.environ["no_proxy"] = "127.0.0.1"


def write_and_wait(cluster):
    cluster.cli("exec", "CREATE ()")
    cluster.cli("--timeout", 90, "backup", "status", "--wait-current")


def replace(file, text):
    file.with_suffix(".new").write_text(text)
    file.with_suffix(".new").replace(file)


class S3Test(ClusterTest):
    def mock(self, *modes):
        server = FaultyS3(*modes)
        self.addCleanup(server.stop)
        return server

    def backed_up(self, size, settings):
        """Returns a cluster whose backup has one node of the graph."""
        cluster = self.cluster(size)
        cluster.more = lambda node: {"backup": {"s3": settings}}
        cluster.start()
        cluster.cli("backup", "start", "--to", URL, "--flush-every", "300ms")
        write_and_wait(cluster)
        return cluster

    def expect_restored(self, text, config_file, **env):
        result = self.restore(config_file, **env)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn(text, result.stdout)

    def restore(self, config_file, **env):
        return attempt(SERVER, "restore", "--from", URL, "--data-dir", self.folder() / "data",
                       "--config", config_file, **env)

    def test_a_locked_bucket_that_limits_writes_takes_the_backup_of_a_cluster(self):
        server = self.mock("locked", "hot-key")
        cluster = self.backed_up(3, s3_settings(self.folder(), server.address))
        self.expect_restored("restored 1 node ", cluster.nodes[0].config_file)
        self.assertEqual(server.faults["InvalidRequest"] + server.faults["BadDigest"], 0)

    def test_passing_failures_end_no_command_and_a_lasting_one_is_named(self):
        server = self.mock("flaky")
        cluster = self.backed_up(1, s3_settings(self.folder(), server.address))
        config_file = cluster.nodes[0].config_file
        cluster.cli("backup", "stop")
        self.assertEqual(cluster.json("backup", "verify")["problems"], [])
        self.expect_restored("restored 1 node ", config_file)
        self.assertGreater(server.faults["flaky"], len(PASSING_FAULTS))

        def recover():
            eventually("a request has failed", lambda: server.faults["down"])
            time.sleep(OUTAGE_SECONDS)
            server.modes = set()
        server.modes = {"down"}
        threading.Thread(target=recover, daemon=True).start()
        self.expect_restored("restored 1 node ", config_file)
        self.assertGreater(server.faults["down"], 1)

        server.modes = {"no-list"}
        self.refused(attempt(CLI, "--config", config_file, "backup", "list", "--from", URL), 1,
                     "status 403 (AccessDenied")

    def test_a_server_with_large_pages(self):
        server = self.mock("large-pages")
        cluster = self.backed_up(1, s3_settings(self.folder(), server.address))
        config_file = cluster.nodes[0].config_file
        with server.lock:
            server.objects.update({f"graph/0-filler/{i}": b"" for i in range(5000)})
        self.expect_restored("restored 1 node ", config_file)
        self.assertEqual(server.largest_page, 1000)
        server.modes.add("no-max-keys")
        self.expect_restored("restored 1 node ", config_file)
        server.modes = {"cut-list"}
        for result in (self.restore(config_file),
                       cluster.attempt("--timeout", 2, "backup", "verify")):
            self.assertIn("list of objects that is incomplete", result.stderr)
            self.assertNotIn("majority", result.stderr)

    def test_a_web_identity_is_renewed_with_the_current_token(self):
        server, token = self.mock(), self.folder() / "token"
        token.write_text(server.identity_token + "\n")
        server.session_seconds = 2
        cluster = self.backed_up(1, {**endpoints(server.address), "role_arn": ROLE,
                                     "web_identity_token_file": str(token)})

        def renewed_early():
            write_and_wait(cluster)
            sessions = list(server.sessions.values())
            return any(new.issued_at < old.expires_at for old, new in zip(sessions, sessions[1:]))
        eventually("a session is renewed before it expires", renewed_early)

        def refusal_is_reported():
            cluster.cli("exec", "CREATE ()")
            return "InvalidIdentityToken" in str(cluster.json("backup", "status")["problem"])
        with server.lock:
            server.identity_token, server.session_seconds = "hush.second.token", 3600
        eventually("the refusal of the old token is reported", refusal_is_reported)
        replace(token, server.identity_token)
        write_and_wait(cluster)
        issued = len(server.sessions)
        write_and_wait(cluster)
        self.assertEqual(len(server.sessions), issued)
        for session in list(server.sessions.values()):
            session.revoked = True
        write_and_wait(cluster)
        self.assertEqual(len(server.sessions), issued + 1)
        cluster.cli("backup", "stop")
        self.assertNotIn("hush", cluster.nodes[0].log())

        cluster.more = lambda node: {}
        cluster.configure(cluster.nodes[0])
        env = {"AWS_ENDPOINT_URL_S3": f"http://{server.address}", "AWS_ACCESS_KEY_ID": "",
               "AWS_ENDPOINT_URL_STS": f"http://{server.address}", "AWS_ROLE_ARN": ROLE,
               "AWS_WEB_IDENTITY_TOKEN_FILE": str(token)}
        server.modes = {"flaky"}
        self.expect_restored(cluster.digest()["digest"], cluster.nodes[0].config_file, **env)
        server.modes = set()
        replace(token, "hush.wrong.token")
        result = self.restore(cluster.nodes[0].config_file, **env)
        self.refused(result, 1, "InvalidIdentityToken: cannot verify ...")
        self.assertNotIn("hush", result.stderr)


if __name__ == "__main__":
    main()
