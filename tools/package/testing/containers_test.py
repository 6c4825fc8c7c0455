#!/usr/bin/python3 -B
"""Runs the image of `tools/dev package` with the settings of its Compose file and its Helm chart.

    containers_test.py FOLDER [UNITTEST-OPTION...]

It needs root. The chart needs `helm`, and the driver needs $GRAPHDB_DRIVERS.
"""

import base64
import dataclasses
import http.server
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest
import urllib.request
from pathlib import Path

import yaml

import chart
from container_host import (GATEWAY, Container, Host, Spec, enter_namespaces, shell, unpack,
                            wait_until)

STATE = "/var/lib/graphdb"
PASSWORD = "it's a $ecret: #1"
DRIVER = """
const driver = require('neo4j-driver').driver(process.argv[1],
  require('neo4j-driver').auth.basic('admin', process.argv[2]));
const count = () => driver.executeQuery('MERGE (c:Counter {id: 1}) SET c.n = coalesce(c.n, 0) + 1');
Promise.all(Array.from({ length: 12 }, count)).then(() => driver.close());
"""


class Case(unittest.TestCase):
    password = PASSWORD
    probe = ["graphdb-probe", "ready"]

    def start(self, spec):
        for step in spec.before:
            self.run_to_end(step)
        container = Container(host, spec)
        self.addCleanup(container.stop, signal.SIGKILL)
        return container

    def start_all(self, specs):
        """The first node comes last, because its restore waits for the others."""
        nodes = [self.start(spec) for spec in reversed(specs)][::-1]
        self.await_ready(*nodes)
        return nodes

    def run_to_end(self, spec, status=0, message=""):
        container = self.start(spec)
        self.assertEqual(container.wait(), status, container.log())
        self.assertIn(message, container.log())

    def await_log(self, container, message):
        wait_until(lambda: message in container.log(), container.log)

    def expect_statement_checks(self, node):
        query = "SHOW SETTINGS 'txn.check_constraints' YIELD value"
        self.assertIn("statement", self.cli(node, "query", query))

    def items(self, node):
        return self.number(node, "MATCH (n:Item) RETURN count(n)")

    def write_backup_files(self, node, folder):
        """A snapshot with 20 items, and a delta with one more."""
        self.cli(node, "exec", "UNWIND range(1, 20) AS i CREATE (:Item {i: i})")
        self.cli(node, "snapshot", "create", f"{folder}/full 1.json")
        self.cli(node, "exec", "CREATE (:Item)")
        self.cli(node, "snapshot", "create", "--incremental", f"{folder}/delta.json")
        return [f"{folder}/full 1.json", f"{folder}/delta.json"]

    def await_ready(self, *nodes):
        def is_ready(node):
            self.assertTrue(node.pid() or not node.log(), node.log())
            return node.execute(*self.probe).returncode == 0

        wait_until(lambda: all(map(is_ready, nodes)), lambda: "\n".join(n.log() for n in nodes))

    def cli(self, node, *arguments):
        result = node.execute("env", "GRAPHDB_USER=admin", f"GRAPHDB_PASSWORD={self.password}",
                              "graphdb-cli", "--timeout", "100", *arguments, stderr=subprocess.PIPE)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr + node.log())
        return result.stdout

    def number(self, node, statement):
        return int(self.cli(node, "query", statement).splitlines()[1])

    def check_scratch_folder(self, node):
        result = node.execute("sh", "-ec", 'echo kept >"${TMPDIR:?}/file"; cat /var/tmp/file')
        self.assertEqual(result.stdout, "kept\n")

    def check_cluster(self, specs, while_one_is_down=lambda nodes: None):
        nodes = self.start_all(specs)
        for node in nodes:
            self.check_scratch_folder(node)
            self.assertIn("requires a user", node.execute("graphdb-cli", "stats").stdout)
        self.cli(nodes[0], "exec", "UNWIND range(1, 20) AS i CREATE (:Item {i: i})")
        # Each node returns at a new address: after a crash, and after an orderly stop.
        for i, how in enumerate([signal.SIGKILL, signal.SIGTERM]):
            self.assertEqual(nodes[i].stop(how) == 0, how == signal.SIGTERM, nodes[i].log())
            self.cli(nodes[2], "exec", "CREATE (:Item)")
            while_one_is_down(nodes)
            if how == signal.SIGTERM:
                host.cached[specs[i].dns_name] = nodes[i].address
            nodes[i] = self.start(specs[i])
            self.await_ready(*nodes)
            self.cli(nodes[i], "cluster", "status", "--wait-healthy")
            host.cached.clear()
        for node in nodes:
            node.stop(signal.SIGKILL)
        nodes = self.start_all(specs)
        self.assertEqual(self.items(nodes[1]), 22)
        self.assertIn("Replicas: equal", self.cli(nodes[0], "stats", "--digest"))
        return nodes


class ImageTest(Case):
    def single(self, volume, **environment):
        return self.start(Spec("a1b2c3", "single", environment, {STATE: host.volume(volume)}))

    def test_a_single_node_needs_no_settings(self):
        node = self.single("single", GRAPHDB__QUERY__READ_CACHE="32MiB")
        self.await_ready(node)
        self.assertRegex(Path(f"/proc/{node.pid()}/status").read_text(), r"Uid:\t10001\t")
        self.assertEqual(node.execute("sh", "-c", "echo $TMPDIR").stdout, "/var/tmp\n")
        self.assertEqual((host.root / "var/tmp").stat().st_mode & 0o7777, 0o1777)
        if commit := os.environ.get("PACKAGED_COMMIT"):
            for program in "graphdb", "graphdb-cli", "graphdb-write-proxy":
                self.assertIn(f"commit {commit}\n", node.execute(program, "--version").stdout)
        self.assertIn("33554432B", self.cli(node, "query", "SHOW SETTINGS 'query.read_cache'"))
        self.cli(node, "exec", "CREATE (:Item {at: datetime('2020-06-01T00:00[Europe/Zurich]')})")
        self.assertEqual(node.stop(), 0, node.log())
        node = self.single("single", GRAPHDB_ADMIN_PASSWORD=PASSWORD)
        self.await_ready(node)
        self.assertIn("requires a user", node.execute("graphdb-cli", "stats").stdout)
        self.assertEqual(self.number(node, "MATCH (n) RETURN n.at.offsetMinutes"), 120)
        self.assertEqual(Path(f"/proc/{node.pid()}/task/{node.pid()}/children").read_text(), "")

    def test_options_go_to_the_server(self):
        for option, message in ("--help", "GraphDB server."), ("--version", "graphdb v"):
            self.run_to_end(Spec("a", "a", {}, {}, [option]), 0, message)

    def test_the_image_has_terminals_and_the_files_for_monitoring(self):
        for path in ("etc/terminfo/x/xterm", "etc/terminfo/x/xterm-256color",
                     "usr/local/share/graphdb/alerts.yaml",
                     "usr/local/share/graphdb/dashboard.json"):
            self.assertTrue((host.root / path).read_bytes())

    def test_the_image_of_the_simulator(self):
        root = host.folder / "simulator"
        settings = unpack(next(dist.glob("graphdb-sim-image-*.tar")), root)
        subprocess.run(["mount", "-t", "proc", "proc", root / "proc"], check=True)
        self.addCleanup(subprocess.run, ["umount", root / "proc"])
        result = subprocess.run(
            ["chroot", f"--userspec={settings['User']}", root, "/bin/env", "-i", *settings["Env"],
             *settings["Entrypoint"], "test", "--", "sh", "-c", "echo $NEO4J_URI; exit 3"],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=150)
        self.assertRegex(result.stdout, r"status 3\n.*\n +\| bolt://127.0.0.1:")

    def test_a_node_without_its_peers_is_alive_but_not_ready(self):
        node = self.single("alone", GRAPHDB_PEERS="x, a1b2c3.example ,y\r\n",
                           GRAPHDB_ADMIN_PASSWORD=PASSWORD)
        wait_until(lambda: node.execute("graphdb-probe", "live").returncode == 0, node.log)
        result = node.execute(*self.probe)
        self.assertEqual(result.returncode, 1)
        self.assertNotIn("first user", result.stdout)
        wait_until(lambda: host.queries["x"] >= 40, node.log)
        self.assertEqual(node.log().count("cannot reach x "), 1, node.log())

    def test_wrong_settings_are_named(self):
        for name, value, message in [
                ("GRAPHDB_PEERS", "a,b", "does not list this node, 'a1b2c3'"),
                ("GRAPHDB_PEERS", "a1b2c3:7000", "is not a host name"),
                ("GRAPHDB__QUERY__READ_CASH", "1GiB", "did you mean 'query.read_cache'"),
                ("GRAPHDB__QUERY__READ_CACHE", "1GiB\nnode_id: x", "must be one line"),
                ("GRAPHDB__QUERY__READ_CACHE", "it's: #", r"got 'it\'s: #'"),
                ("GRAPHDB_ZONE_FILE", "/none", "cannot read '/none'"),
                ("GRAPHDB_RESTORE_AT", "5", "needs GRAPHDB_RESTORE_FROM"),
                ("GRAPHDB_RESTORE_FILE", "/a", "GRAPHDB_RESTORE_FILE is unknown"),
                ("GRAPHDB_RESTORE_WITHOUT_USERS", "yes", "expected true or false"),
                ("GRAPHDB_ADMIN_PASSWORD", "a\nb", "GRAPHDB_ADMIN_PASSWORD has more than one line"),
                ("GRAPHDB_ADMIN_PASSWORD_FILE", "/none", "PASSWORD_FILE: cannot read /none")]:
            node = self.single("wrong", **{name: value})
            self.assertEqual(node.wait(), 2, node.log())
            self.assertIn(message, node.log())
        node = self.start(Spec("a", "a", {}, {}))
        self.assertEqual(node.wait(), 2)
        self.assertIn("is not writable", node.log())


class RestoreTest(Case):
    @classmethod
    def setUpClass(cls):
        case = cls()
        cls.addClassCleanup(case.doCleanups)
        source = case.start(case.spec("source", GRAPHDB_ADMIN_PASSWORD=PASSWORD))
        case.await_ready(source)
        cls.files = case.write_backup_files(source, "/backup")
        source.stop()

    def spec(self, name, *files, volume=None, **environment):
        return Spec(name, name, {"GRAPHDB_RESTORE_FILES": ",".join(files), **environment},
                    {STATE: host.volume(volume or name), "/backup": host.volume("files")})

    def test_a_failed_restore_starts_no_node_and_a_finished_one_is_not_repeated(self):
        full, delta = self.files
        (host.volume("files") / "cut.json").write_bytes(
            (host.volume("files") / "delta.json").read_bytes()[:-20])
        self.run_to_end(self.spec("copy", full, "/none"), 2, "cannot read '/none'")
        self.run_to_end(self.spec("copy", full, "/backup/cut.json"), 1, "the restore has failed")
        self.run_to_end(self.spec("copy"), 2, "has not finished")
        waiting = self.start(self.spec("copy", "/none", GRAPHDB_RESTORE_WAIT_FOR_FILES="true"))
        self.await_log(waiting, "waits for '/none'")
        self.assertEqual(waiting.stop(), 143)
        for items in 21, 22:
            (node,) = self.start_all([self.spec("copy", full, delta)])
            self.assertIn("requires a user", node.execute("graphdb-cli", "stats").stdout)
            self.assertEqual(self.items(node), items)
            self.cli(node, "exec", "CREATE (:Item)")
            node.stop(signal.SIGKILL)

    def test_a_database_is_not_overwritten(self):
        (node,) = self.start_all([self.spec("source", self.files[0])])
        self.assertIn("nothing is restored", node.log())
        self.assertEqual(self.items(node), 21)

    def test_a_founder_that_has_lost_its_volume_rejoins_instead_of_restoring(self):
        def spec(name, volume=None):
            return self.spec(name, *self.files, volume=volume, GRAPHDB_PEERS="r1,r2,r3")

        nodes = [self.start(spec("r1"))]
        self.await_log(nodes[0], "waits for a majority")
        nodes += [self.start(spec(name)) for name in ("r2", "r3")]
        self.await_ready(*nodes)
        self.cli(nodes[0], "cluster", "status", "--wait-healthy")
        self.cli(nodes[1], "exec", "CREATE (:Item)")
        nodes[0].stop()
        self.cli(nodes[1], "node", "replace", "r1")
        (node,) = self.start_all([spec("r1", "r1-new")])
        self.assertIn("belongs to a cluster", node.log())
        self.assertIn("raft.bootstrap: false", (host.volume("r1-new") / "config.yaml").read_text())
        self.assertEqual(self.items(node), 22)


class KubernetesApi(http.server.BaseHTTPRequestHandler):
    """Has the machines machine-N in the zones zone-N, and the machine `bare` without a zone."""

    def do_GET(self):
        if self.headers["Authorization"] != "Bearer secret-token":
            return self.send_error(403)
        name = self.path.removeprefix("/api/v1/nodes/")
        label = "topology.kubernetes.io/zone"
        zone = {} if name == "bare" else {label: name.replace("machine", "zone")}
        metadata = {"name": name, "labels": {"kubernetes.io/hostname": name, **zone},
                    "annotations": {label: "wrong", "old": json.dumps({"labels": {label: "old"}})}}
        body = json.dumps({"kind": "Node", "metadata": metadata}, indent=2).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments):
        pass


class ComposeTest(Case):
    def test_three_nodes(self):
        specs = []
        given = {"GRAPHDB_ADMIN_PASSWORD": PASSWORD, "GRAPHDB__TXN__CHECK_CONSTRAINTS": "statement"}
        services = yaml.safe_load((dist / "compose.yaml").read_text())["services"]
        for name, service in services.items():
            self.assertEqual(service["healthcheck"]["test"], ["CMD", *self.probe])
            environment = {key: re.sub(r"\$\{(\w+):-\w*}", lambda name: given[name[1]], value)
                           for key, value in service["environment"].items()}
            volumes = (volume.split(":") for volume in service["volumes"])
            specs.append(Spec(service["hostname"], name, environment,
                              {path: host.volume(volume) for volume, path in volumes}))
        # Compose fills in the variables for `ps` and `down` as well, so the nodes have to refuse.
        self.assertNotRegex((dist / "compose.yaml").read_text(), r"\$\{\w+:?\?")
        unset = {**specs[0].environment, "GRAPHDB_ADMIN_PASSWORD": ""}
        self.run_to_end(dataclasses.replace(specs[0], environment=unset), 2,
                        "set GRAPHDB_ADMIN_PASSWORD")
        self.expect_statement_checks(self.check_cluster(specs)[0])


@unittest.skipUnless(shutil.which("helm"), "helm is not installed")
class ChartTest(Case):
    def secret(self, name, files):
        folder = host.folder / "secrets" / name
        if not folder.exists():
            folder.mkdir(parents=True)
            for key, content in files.items():
                (folder / key).write_bytes(content)
                os.chown(folder / key, 0, host.group)
                (folder / key).chmod(0o440)
        return folder

    def render(self, release, **values):
        """Returns the pods. A Secret keeps the values of its first rendering."""
        objects = chart.render(next(dist.glob("*.tgz")), release, values)
        name, stateful = objects["StatefulSet"]["metadata"]["name"], objects["StatefulSet"]["spec"]
        pod = stateful["template"]["spec"]
        (self.container,) = pod["containers"]
        self.assertEqual(pod["securityContext"]["runAsUser"], host.user)
        selected = objects["PodDisruptionBudget"]["spec"]["selector"]["matchLabels"]
        self.assertLessEqual(selected.items(), stateful["template"]["metadata"]["labels"].items())
        data = {key: base64.b64decode(value) for key, value in objects["Secret"]["data"].items()}
        self.password = (self.secret(objects["Secret"]["metadata"]["name"], data)
                         / "admin-password").read_text()
        self.probe = self.container["readinessProbe"]["exec"]["command"]
        return [self.pod(name, i, stateful) for i in range(stateful["replicas"])]

    def pod(self, name, i, stateful):
        pod = stateful["template"]["spec"]
        volumes = {"data": host.volume(f"{name}-{i}")}
        for one in pod["volumes"]:
            if "emptyDir" in one:
                folder = host.volume(f"{name}-{i}-{one['name']}")
            elif "persistentVolumeClaim" in one:
                folder = host.volume(one["persistentVolumeClaim"]["claimName"])
            else:
                folder = host.folder / "secrets" / one.get("secret", {}).get("secretName", "api")
            volumes[one["name"]] = folder

        def value(variable):
            if "value" in variable:
                return variable["value"].replace("$$", "$")
            # A variable that refers to a label which the pod lacks is empty.
            field = variable["valueFrom"]["fieldRef"]["fieldPath"]
            return f"machine-{i}" if field == "spec.nodeName" else ""

        def spec(container, before=()):
            return Spec(
                f"{name}-{i}", f"{name}-{i}.{stateful['serviceName']}.db.svc.cluster.local",
                {"KUBERNETES_SERVICE_HOST": GATEWAY,
                 **{one["name"]: value(one) for one in container["env"]}},
                {one["mountPath"]: volumes[one["name"]] for one in container["volumeMounts"]},
                container["args"], list(before))

        return spec(self.container, map(spec, pod.get("initContainers", [])))

    def certificates(self, name, hosts):
        """Returns the files of a new CA, and of a certificate for each name and host."""
        folder = host.volume(f"certificates-{name}")
        for words in [["ca"], *(["node", node, "--host", at] for node, at in hosts.items())]:
            self.run_to_end(Spec("tool", "tool", {}, {STATE: folder},
                                 ["graphdb-cli", "cert", *words]))
        return {path.name: path.read_bytes() for path in folder.iterdir()}

    def tls_secret(self, name, specs):
        self.secret(name, self.certificates(name, {one.host_name: one.dns_name for one in specs}))

    def is_alive(self, node, kind="livenessProbe"):
        ports = {one["name"]: one["containerPort"] for one in self.container["ports"]}
        get = self.container[kind]["httpGet"]
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            direct.open(f"http://{node.address}:{ports[get['port']]}{get['path']}").close()
        except OSError:
            return False
        return True

    def count_with_driver(self, nodes):
        if "GRAPHDB_DRIVERS" not in os.environ:
            print("skipped: the driver")
            return
        before = self.number(nodes[2], "MATCH (c:Counter) RETURN sum(c.n)")
        trust = {"NODE_EXTRA_CA_CERTS": str(host.folder / "secrets/tls/ca.crt")}
        subprocess.run(["node", "-e", DRIVER, f"neo4j+s://{nodes[2].spec.dns_name}", self.password],
                       cwd=os.environ["GRAPHDB_DRIVERS"], check=True, timeout=100,
                       env={**os.environ, **trust})
        self.assertEqual(self.number(nodes[2], "MATCH (c:Counter) RETURN sum(c.n)"), before + 12)

    def test_three_nodes_with_tls(self):
        specs = self.render("shop", tls={"existingSecret": "tls"},
                            config={"query": {"read_cache": "32MiB"},
                                    "txn.check_constraints": "statement"})
        self.tls_secret("tls", specs)
        shell(f"mount --bind {host.root}/etc/resolv.conf /etc/resolv.conf")
        nodes = self.check_cluster(specs, self.count_with_driver)
        self.assertIn("33554432B", self.cli(nodes[0], "query", "SHOW SETTINGS 'query.read_cache'"))
        self.expect_statement_checks(nodes[0])
        for kind in "startupProbe", "livenessProbe":
            self.assertTrue(self.is_alive(nodes[0], kind))

    def grow(self, nodes, specs):
        """The manual's `node add`, and the rolling update that follows `helm upgrade`."""
        old = len(nodes)
        for spec in specs[old:]:
            self.cli(nodes[0], "node", "add", spec.host_name, "--raft-address",
                     f"{spec.dns_name}:7000", "--client-address", f"{spec.dns_name}:9000")
        nodes += self.start_all(specs[old:])
        for i in reversed(range(old)):
            self.assertEqual(nodes[i].stop(), 0, nodes[i].log())
            nodes[i] = self.start(specs[i])
            self.await_ready(*nodes)

    def test_one_node_grows_to_the_configured_factor(self):
        nodes = self.start_all(self.render("small", nodes=1))
        self.cli(nodes[0], "exec", "UNWIND range(1, 20) AS i CREATE (:Item {i: i})")
        self.grow(nodes, self.render("small"))
        self.assertIn("Replication factor: 3; 9 of 9 shards in place",
                      self.cli(nodes[0], "shard", "balance", "--replication-factor", "3"))
        nodes[0].stop(signal.SIGKILL)
        self.assertEqual(self.items(nodes[1]), 20)

    def test_restoring_a_moment_in_place_with_tls(self):
        values = {"tls": {"existingSecret": "back"},
                  "extraVolumes": [{"name": "b", "persistentVolumeClaim": {"claimName": "target"}}],
                  "extraVolumeMounts": [{"name": "b", "mountPath": "/backup"}],
                  "backup": {"existingSecret": "keys"},
                  "config": {"backup.key_file": "/run/secrets/backup/key"}}
        self.secret("keys", {"key": b"5a" * 32 + b"\n"})
        specs = self.render("back", **values)
        self.tls_secret("back", specs)
        nodes = self.start_all(specs)
        self.cli(nodes[0], "backup", "start", "--to", "file:/backup/graph", "--flush-every=250ms")
        self.cli(nodes[0], "exec", "UNWIND range(1, 20) AS i CREATE (:Item {i: i})")
        current = self.cli(nodes[0], "backup", "status", "--wait-current")
        moment = int(re.search(r"Newest moment: .*timestamp (\d+)", current)[1])
        self.cli(nodes[0], "exec", "MATCH (n:Item) DELETE n")
        self.cli(nodes[0], "backup", "status", "--wait-current")
        self.assertEqual(self.render("back", nodes=0, **values), [])
        for node in nodes:
            node.stop()
            shutil.rmtree(node.spec.mounts[STATE])

        specs = self.render("back", restore={"from": "file:/backup/graph", "at": 10**12}, **values)
        others = [self.start(spec) for spec in specs[1:]]
        self.run_to_end(specs[0].before[0], 2, "the restore has failed")
        for node in others:
            wait_until(lambda: self.is_alive(node), node.log)
            self.assertEqual(node.execute(*self.probe).returncode, 1)
            node.stop()
        specs = self.render("back", restore={"from": "file:/backup/graph", "at": moment}, **values)
        for items in 20, 21:
            nodes = self.start_all(specs)
            self.assertEqual(self.items(nodes[2]), items)
            self.cli(nodes[2], "exec", "CREATE (:Item)")
            self.cli(nodes[2], "cluster", "status", "--wait-healthy")
            for node in nodes:
                node.stop(signal.SIGKILL)

    def test_restoring_files_that_are_copied_into_the_first_pod(self):
        (source,) = self.start_all(self.render("old", nodes=1))
        files = self.write_backup_files(source, "/var/tmp")
        specs = self.render("new", restore={"files": files, "waitForFiles": True,
                                            "withoutUsers": True})
        others = [self.start(spec) for spec in specs[1:]]
        restore = self.start(specs[0].before[0])
        self.await_log(restore, "waits for '/var/tmp/full 1.json'")
        for file in source.spec.mounts["/var/tmp"].iterdir():
            file.rename(specs[0].mounts["/var/tmp"] / file.name)
        self.assertEqual(restore.wait(), 0, restore.log())
        self.await_ready(self.start(specs[0]), *others)
        self.assertIn("requires a user", others[0].execute("graphdb-cli", "stats").stdout)
        self.assertEqual(self.items(others[0]), 21)

    def test_each_pod_gets_the_zone_of_its_machine(self):
        files = self.certificates("api", {"api": GATEWAY})
        folder = self.secret("api", {**files, "token": b"secret-token"})
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(folder / "api.crt", folder / "api.key")
        api = http.server.HTTPServer((GATEWAY, 443), KubernetesApi)
        api.socket = tls.wrap_socket(api.socket, server_side=True)
        threading.Thread(target=api.serve_forever, daemon=True).start()
        self.addCleanup(api.server_close)
        self.addCleanup(api.shutdown)
        specs = self.render("zoned", zone={"source": "machine"})
        for i, node in enumerate(self.start_all(specs)):
            self.assertIn(f"zone-{i}", self.cli(node, "cluster", "status", "--wait-healthy"))
        (ask,) = specs[0].before
        ask.environment["GRAPHDB_MACHINE"] = "bare"
        self.run_to_end(ask, 1, "bare has no label")
        (folder / "token").write_text("other")
        self.run_to_end(ask, 1, "needs the right to get nodes")

    def test_adding_and_replacing_a_node(self):
        nodes = self.start_all(self.render("graphdb"))
        self.cli(nodes[0], "exec", "UNWIND range(1, 20) AS i CREATE (:Item {i: i})")
        specs = self.render("graphdb", nodes=4)
        self.grow(nodes, specs)
        self.cli(nodes[0], "shard", "balance")
        # The first pod is the founder, and must not found another cluster on its new volume.
        nodes[0].stop(signal.SIGKILL)
        self.cli(nodes[1], "node", "replace", specs[0].host_name)
        specs[0].mounts[STATE] = host.volume("new")
        nodes[0] = self.start(specs[0])
        self.await_ready(*nodes)
        self.cli(nodes[0], "node", "list", "--wait")
        self.assertEqual(self.items(nodes[0]), 20)
        status = self.cli(nodes[0], "cluster", "status", "--wait-healthy", "--format=json")
        self.assertEqual(len(json.loads(status)["nodes"]), 4)


if __name__ == "__main__":
    if not enter_namespaces():
        print("skipped: containers need root and network namespaces")
        sys.exit(0)
    dist = Path(sys.argv.pop(1)).resolve()
    with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as scratch:
        host = Host(next(dist.glob("graphdb-image-*.tar")), Path(scratch))
        unittest.main(verbosity=2)
