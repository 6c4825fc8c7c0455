#!/usr/bin/env python3
"""docs/operating/security.md. The roles of each RPC are in prod/testing/access_test.cc."""

import contextlib
import json
import os
import resource
import shutil
import signal
import socket
import ssl
import subprocess
import threading
import time
import types

from cluster import PROXY, SERVER, ClusterTest, eventually, get, main
from prod.testing.drivers import wire_client as wire
from prod.testing.launcher.nodes import Node, attempt, free_address

PASSWORD = "correct horse \u00e9"
ADA = {"GRAPHDB_USER": "ada", "GRAPHDB_PASSWORD": PASSWORD}


def add_admin(cluster):
    cluster.cli("user", "add", "ada", "--role", "admin", "--password-stdin", stdin=PASSWORD + "\n")
    cluster.env.update(ADA)


def make_certificates(cluster):
    folder = cluster.folder / "certs"
    cluster.cli("cert", "ca", "--dir", folder)
    for node in cluster.nodes:
        cluster.cli("cert", "node", node.name, "--host", node.host, "--dir", folder)
    cluster.env["GRAPHDB_CA_FILE"] = str(folder / "ca.crt")
    return folder


def tls_of(folder, name, **more):
    return {"tls": {"enabled": True, "cert_file": f"{folder}/{name}.crt",
                    "key_file": f"{folder}/{name}.key", "ca_file": f"{folder}/ca.crt", **more}}


def begin_connecting(address):
    host, port = address.split(":")
    connection = socket.socket()
    connection.setblocking(False)
    connection.connect_ex((host, int(port)))
    return connection


def count_sockets(node):
    count = 0
    for entry in os.scandir(f"/proc/{node.pid()}/fd"):
        with contextlib.suppress(FileNotFoundError):
            count += os.readlink(entry).startswith("socket:")
    return count


class SecurityTest(ClusterTest):
    def test_users_passwords_and_the_audit_log(self):
        cluster = self.cluster()
        cluster.start()
        first = cluster.nodes[0]
        add = ("user", "add", "app", "--role", "writer", "--password-stdin")
        self.refused(cluster.attempt(*add, stdin="x"), 1, "must have the role admin")
        add_admin(cluster)
        for node in cluster.nodes:
            self.refused(cluster.attempt("stats", at=node.client, GRAPHDB_USER=""), 1, "requires")
        cluster.cli(*add, stdin="\ufeffapp secret\r\n")
        app = {"GRAPHDB_USER": "app", "GRAPHDB_PASSWORD": "app secret"}
        cluster.cli("exec", "CREATE (:A)", **app)
        self.refused(cluster.attempt("user", "list", **app), 1, "needs the role admin")
        cluster.cli("user", "passwd", "app", "--password-stdin", stdin="second secret", **app)
        self.refused(cluster.attempt("stats", **app), 1, "wrong user name or password")

        (cluster.folder / "password").write_text("second secret\n")
        cluster.cli("context", "set", "prod", "--address", first.client, "--user", "app",
                    "--password-file", cluster.folder / "password")
        self.refused(cluster.attempt("--cluster", "prod", "user", "list"), 1, "user app has")
        # A lockout can end between two guesses, and the next one is then twice as long.
        for guess in range(9):
            last = cluster.attempt("stats", GRAPHDB_USER="app", GRAPHDB_PASSWORD=f"guess{guess}")
            if "too many" in last.stderr:
                break
        self.refused(last, 1, "too many failed logins")
        self.refused(cluster.attempt("user", "remove", "ada"), 1, "last admin")
        cluster.cli("user", "remove", "app")

        lines = first.audit()
        self.assertEqual({line["event"] for line in lines}, {"admin", "denied", "login_failed"})
        self.assertEqual((lines[-1]["user"], lines[-1]["action"], lines[-1]["outcome"]),
                         ("ada", 'user { remove: "app" }', "done"))
        self.assertNotRegex(json.dumps(lines) + first.log(), "horse|secret|guess|scrypt")

        # Without a quorum, a restarted node still lets nobody in.
        for node in cluster.nodes:
            node.kill()
        first.start()
        self.refused(cluster.attempt("cluster", "status", GRAPHDB_USER=""), 1, "requires")

    def test_a_lost_admin_password_is_regained(self):
        cluster = self.cluster(size=1)
        cluster.start()
        add_admin(cluster)
        node = cluster.nodes[0]
        node.stop()
        (node.home / "recovery").write_text("a long recovery password")
        cluster.more = lambda node: {
            "security": {"recovery_password_file": str(node.home / "recovery")}}
        cluster.start()
        cluster.cli("user", "passwd", "ada", "--password-stdin", stdin="new one",
                    GRAPHDB_USER="recovery", GRAPHDB_PASSWORD="a long recovery password")
        cluster.cli("stats", GRAPHDB_PASSWORD="new one")
        self.assertIn("recovery_password_file", node.log())

    def test_a_recovery_password_can_recover_from_a_lost_majority(self):
        cluster = self.cluster()
        cluster.start()
        add_admin(cluster)
        cluster.cli("exec", "CREATE (:P)")
        self.assertTrue(cluster.json("stats", "--digest")["replicas_equal"])
        for node in cluster.nodes:
            node.stop()
        survivor = cluster.nodes[2]
        (survivor.home / "recovery").write_text("a long recovery password")
        cluster.more = lambda node: {
            "security": {"recovery_password_file": str(node.home / "recovery")}}
        cluster.configure(survivor)
        survivor.start()
        recover = ("cluster", "recover", "--lost", "node1,node2")
        login = {"GRAPHDB_USER": "recovery", "GRAPHDB_PASSWORD": "a long recovery password"}
        eventually("the survivor answers",
                   lambda: cluster.attempt(*recover, "--dry-run", **login).returncode == 0)
        cluster.cli(*recover, "--accept-data-loss", **login)
        self.assertEqual(cluster.value("MATCH (p:P) RETURN count(p)"), 1)

    def test_check_config_warns_beyond_loopback(self):
        cluster = self.cluster(size=1)
        node = cluster.nodes[0]

        def warnings(listen):
            cluster.more = lambda node: {"grpc": {"listen_addr": listen}}
            cluster.configure(node)
            return subprocess.run([SERVER, "--check-config", "--config", node.config_file],
                                  capture_output=True, text=True, check=True).stderr
        self.assertRegex(warnings("0.0.0.0:9000"), "(?s)graphdb-cli cert.*graphdb-cli user add")
        self.assertEqual(warnings(node.client), "")
        cluster.start()
        add_admin(cluster)
        eventually("no warning about users", lambda: "user add" not in warnings("0.0.0.0:9000"))

    def test_a_burst_of_connections_cannot_use_up_the_file_descriptors(self):
        cluster = self.cluster()
        cluster.start()
        node = cluster.nodes[0]
        resource.prlimit(node.pid(), resource.RLIMIT_NOFILE, (300, 300))
        for address, limit in [(node.client, 150), (node.raft, 75)]:
            with contextlib.ExitStack() as idle:
                # A stopped server finds all connections waiting at once.
                node.process.send_signal(signal.SIGSTOP)
                for _ in range(400):
                    idle.enter_context(begin_connecting(address))
                node.process.send_signal(signal.SIGCONT)
                eventually("the limit is logged",
                           lambda: f"{address} has reached its limit of {limit}" in node.log(), 20)
                self.assertEqual(get(node, "/healthz")[0], 200)
            cluster.cli("exec", "CREATE ()", at=node.client)
        self.assertNotIn("Too many open files", node.log())

    def test_the_metrics_port_limits_its_connections(self):
        cluster = self.cluster(size=1)
        cluster.start()
        node = cluster.nodes[0]
        before = count_sockets(node)
        with contextlib.ExitStack() as idle:
            for _ in range(100):
                idle.enter_context(begin_connecting(node.metrics))
                time.sleep(0.005)
            self.assertLessEqual(count_sockets(node) - before, 32)
        eventually("the port answers", lambda: get(node, "/healthz")[0] == 200)

    def test_certificates(self):
        cluster = self.cluster()
        certs = make_certificates(cluster)
        cluster.more = lambda node: {
            "raft": tls_of(certs, node.name),
            "grpc": tls_of(certs, node.name, client_ca_file=f"{certs}/ca.crt")}
        cluster.start()
        add_admin(cluster)
        cluster.cli("user", "add", "bot", "--role", "reader", "--no-password")
        cluster.cli("cert", "client", "bot", "--dir", certs)
        bot = ("--cert-file", certs / "bot.crt", "--key-file", certs / "bot.key")
        cluster.cli(*bot, "stats")
        self.refused(cluster.attempt(*bot, "exec", "CREATE ()"), 1, "user bot has the role reader")

        cluster.cli("cert", "ca", "--dir", certs / "other")
        for flags, reason in [(("--no-tls",), "TLS"),
                              (("--ca-file", certs / "other/ca.crt"), "certificate")]:
            result = cluster.attempt("--timeout", 600, *flags, "stats")
            self.refused(result, 3, reason)
            self.assertNotIn("still trying", result.stderr)

        node = cluster.nodes[0]
        renew = ("cert", "node", "node1", "--host", node.host, "--dir", certs, "--days", 5)
        self.refused(cluster.attempt(*renew), 2, "--overwrite")
        before = get(node, "/metrics")[1]
        cluster.cli(*renew, "--overwrite")
        host, port = node.client.split(":")
        eventually("the new certificate is served", lambda: ssl.get_server_certificate(
            (host, int(port))) == (certs / "node1.crt").read_text())

        def expiry(text):
            return float(text.split('seconds{key="grpc.tls.cert_file"} ')[1].split()[0])
        self.assertLess(expiry(get(node, "/metrics")[1]), expiry(before) - 800 * 86400)
        (certs / "node1.key").write_text("half a file")
        eventually("the error is logged", lambda: get(node, "/metrics") and "keeping" in node.log())
        cluster.cli("stats", at=node.client)

        # A certificate of the same CA does not let a node claim another name.
        third = cluster.nodes[2]
        third.stop()
        cluster.more = lambda node: {"raft": tls_of(certs, "node2")}
        cluster.configure(third)
        third.start()
        eventually("refused", lambda: "does not belong to node3" in node.log())

    def test_a_stranger_changes_nothing_and_a_join_needs_the_secret(self):
        cluster = self.cluster()
        secret = cluster.folder / "join"
        secret.write_text("sixteen characters or more\n")
        protected = {"raft": {"join_secret_file": str(secret)}}
        cluster.more = lambda node: protected
        cluster.start()
        writer = self.writer(cluster, at=cluster.addresses())
        cluster.more = lambda node: {}
        new = cluster.add()
        eventually("refused", lambda: "join secret" in cluster.nodes[0].log()
                   or "join_secret" in cluster.nodes[0].log())
        self.assertEqual(cluster.json("node", "list")["nodes"][3]["state"], "joining")
        new.kill()
        cluster.more = lambda node: protected
        cluster.configure(new)
        new.start()
        cluster.settle()

        impostor = Node(cluster.folder / "elsewhere", "node1", SERVER)
        cluster.nodes.append(impostor)
        cluster.members[0], real = impostor, cluster.members[0]
        cluster.configure(impostor)
        cluster.members[0] = real
        impostor.start()
        eventually("it has tried", lambda: "listening" in impostor.log() or not impostor.running())
        writer.finish(self)
        cluster.wait_healthy()
        self.assertTrue(all(node.running() for node in cluster.members))

    def test_the_proxy_follows_a_change_of_ca_on_both_sides(self):
        sides = {"primary": self.cluster(size=1), "shadow": self.cluster(size=1)}
        proxy = types.SimpleNamespace(metrics=free_address())
        config = {"listen_addr": free_address(), "metrics": {"listen_addr": proxy.metrics}}

        def start_with_new_ca(side):
            shutil.rmtree(side.folder / "certs", ignore_errors=True)
            certs = make_certificates(side)
            side.more = lambda node: {"grpc": tls_of(certs, node.name)}
            side.start()

        def await_sides_up(count):
            eventually(f"{count} sides answer the proxy", lambda: count == sum(
                line.startswith("graphdb_proxy_side_up") and line.endswith(" 1")
                for line in get(proxy, "/metrics")[1].splitlines()))

        for name, side in sides.items():
            start_with_new_ca(side)
            trusted = shutil.copy(side.folder / "certs/ca.crt", side.folder / "trusted.crt")
            config[name] = {"addresses": [side.addresses()],
                            "tls": {"enabled": True, "ca_file": str(trusted)}}
        file = self.folder() / "proxy.yaml"
        file.write_text(json.dumps(config))
        self.spawn(PROXY, "--config", file, stderr=subprocess.DEVNULL)
        await_sides_up(2)
        for side in sides.values():
            side.kill()
            start_with_new_ca(side)
            await_sides_up(1)
            shutil.copy(side.folder / "certs/ca.crt", side.folder / "trusted.crt")
            await_sides_up(2)


class FirstUserTest(ClusterTest):
    def with_password(self, size, **variables):
        cluster = self.cluster(size)
        self.bolt = {node.name: free_address(node.host) for node in cluster.nodes}
        cluster.more = lambda node: {"bolt": {"listen_addr": self.bolt[node.name]}}
        cluster.env.update(GRAPHDB_USER="admin", GRAPHDB_PASSWORD=PASSWORD)
        for node in cluster.nodes:
            node.env = variables or {"GRAPHDB_ADMIN_PASSWORD": PASSWORD}
            cluster.configure(node)
        return cluster

    def await_ready(self, *nodes):
        eventually("ready", lambda: all(get(node, "/readyz")[0] == 200 for node in nodes))

    def bolt_admits_anonymous(self, node):
        with contextlib.suppress(OSError, EOFError), \
                contextlib.closing(wire.WireClient(self.bolt[node.name])) as client:
            client.shake_hands()
            client.send(wire.hello() + wire.message(0x6a, {"scheme": "none"}))
            return client.tags(2)[1] == wire.SUCCESS
        return False

    def test_no_anonymous_request_is_accepted_while_a_cluster_forms(self):
        cluster = self.with_password(3)
        admitted, done = [], threading.Event()
        self.addCleanup(done.set)

        def knock():
            while not done.wait(0.01):
                admitted.extend(filter(self.bolt_admits_anonymous, cluster.nodes))
        threading.Thread(target=knock, daemon=True).start()
        alone = cluster.nodes[1]
        alone.start()
        eventually("the node listens", lambda: "listening for clients" in alone.log())
        for command in ("cluster", "status"), ("exec", "CREATE (:Early)"):
            self.refused(cluster.attempt(*command, GRAPHDB_USER=""), 1, "belongs to no cluster yet")
        self.assertNotIn("first user", get(alone, "/readyz")[1])
        # The admin can find out why it waits. Others may be users of the cluster that it will join.
        self.assertIn('"cluster_id": ""', cluster.attempt(
            "--format=json", "cluster", "status").stdout)
        for other in {"GRAPHDB_USER": "ada"}, {"GRAPHDB_PASSWORD": "another"}:
            def is_told_to_wait():
                """On a busy machine, the timeout can end before the first answer."""
                result = cluster.attempt("--timeout", 2, "cluster", "status", **other)
                self.assertEqual(result.returncode, 3, result.stderr)
                return "no users yet" in result.stderr
            eventually("the node says that it has no users yet", is_told_to_wait)
        for node in cluster.nodes[::2]:
            node.start()
        self.await_ready(*cluster.nodes)
        done.set()
        self.assertEqual(admitted, [])
        for node in cluster.nodes:
            self.assertEqual(cluster.value("MATCH (n) RETURN count(n)", at=node.client), 0)
            self.assertNotRegex(node.log(), "security: (cannot|there are no users)")
        eventually("one node has added the user", lambda: 1 == sum(
            node.log().count("added the user admin") for node in cluster.nodes))

    def test_a_restart_changes_no_user(self):
        file = self.folder() / "password"
        file.write_bytes(f"\ufeff{PASSWORD}\r\n\r\n".encode())
        cluster = self.with_password(1, GRAPHDB_ADMIN_PASSWORD="",
                                     GRAPHDB_ADMIN_PASSWORD_FILE=str(file))
        (node,) = cluster.nodes

        def restart():
            node.stop()
            node.start()
            self.await_ready(node)
            self.assertFalse(self.bolt_admits_anonymous(node))

        node.start()
        self.await_ready(node)
        self.refused(cluster.attempt("stats", GRAPHDB_USER=""), 1, "requires a user name")
        self.assertRegex(node.log(), r"graphdb 0.2.9 \(release \d")
        self.refused(cluster.attempt("user", "remove", "admin"), 1, "is the last user")
        self.assertEqual([record["outcome"] for record in node.audit()
                          if 'add { name: "admin"' in record["action"]], ["done"])
        cluster.cli("user", "passwd", "admin", "--password-stdin", stdin="changed")
        restart()
        self.refused(cluster.attempt("stats"), 1, "wrong user name or password")
        cluster.env["GRAPHDB_PASSWORD"] = "changed"
        add_admin(cluster)
        cluster.cli("user", "remove", "admin")
        restart()
        self.assertEqual([user["name"] for user in cluster.json("user", "list")["users"]], ["ada"])
        node.env = {"GRAPHDB_ADMIN_PASSWORD": "", "GRAPHDB_ADMIN_PASSWORD_REQUIRED": "true"}
        restart()

    def test_an_unusable_password_ends_the_server_before_it_listens(self):
        (node,) = self.with_password(1).nodes
        folder = self.folder()
        texts = ["hush\nhush", "hush" * 257, " \r\n"]
        for i, content in enumerate([*map(str.encode, texts), b"", "hush".encode("utf-16")]):
            (folder / str(i)).write_bytes(content)
        for variables in [
                *({"GRAPHDB_ADMIN_PASSWORD": text} for text in texts),
                *({"GRAPHDB_ADMIN_PASSWORD_FILE": str(path)}
                  for path in [*folder.iterdir(), folder, folder / "none"]),
                {"GRAPHDB_ADMIN_PASSWORD": "hush", "GRAPHDB_ADMIN_PASSWORD_FILE": "file"},
                {"GRAPHDB_ADMIN_PASSWORD": "", "GRAPHDB_ADMIN_PASSWORD_REQUIRED": "true"},
                {"GRAPHDB_ADMIN_PASSWORD_REQUIRED": "hush"}]:
            for flags in ["--check-config"], []:
                result = attempt(SERVER, "--config", node.config_file, *flags, **variables)
                for name in variables:
                    self.refused(result, 2, name)
                self.assertNotRegex(result.stderr, "hush|listening")
        result = attempt(SERVER, "--config", node.config_file, "--check-config",
                         GRAPHDB_ADMIN_PASSWORD="")
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("GRAPHDB_ADMIN_PASSWORD is empty", result.stderr)


if __name__ == "__main__":
    main()
