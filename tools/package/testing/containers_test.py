#!/usr/bin/python3 -B
"""Runs the image of `tools/dev package` with the settings of its Compose file and its Helm chart.

    containers_test.py FOLDER [UNITTEST-OPTION...]

It needs root. The chart needs `helm`, and the driver needs $GRAPHDB_DRIVERS.
"""

import base64
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

import yaml

from container_host import Container, Host, Spec, enter_namespaces, shell, wait_until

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
        container = Container(host, spec)
        self.addCleanup(container.stop, signal.SIGKILL)
        return container

    def await_ready(self, *nodes):
        def is_ready(node):
            self.assertTrue(node.pid() or not node.log(), node.log())
            return node.execute(*self.probe).returncode == 0

        wait_until(lambda: all(map(is_ready, nodes)), lambda: "\n".join(n.log() for n in nodes))

    def cli(self, node, *arguments):
        result = node.execute("env", "GRAPHDB_USER=admin", f"GRAPHDB_PASSWORD={self.password}",
                              "graphdb-cli", "--timeout", "100", *arguments)
        self.assertEqual(result.returncode, 0, result.stdout + node.log())
        return result.stdout

    def number(self, node, statement):
        return int(self.cli(node, "query", statement).splitlines()[1])

    def check_cluster(self, specs, while_one_is_down=lambda nodes: None):
        nodes = [self.start(spec) for spec in reversed(specs)][::-1]
        self.await_ready(*nodes)
        for node in nodes:
            self.assertIn("requires a user", node.execute("graphdb-cli", "stats").stdout)
        self.cli(nodes[0], "exec", "UNWIND range(1, 20) AS i CREATE (:Item {i: i})")
        # Each node returns at a new address: after a crash, and after an orderly stop.
        for i, how in enumerate([signal.SIGKILL, signal.SIGTERM]):
            self.assertEqual(nodes[i].stop(how) == 0, how == signal.SIGTERM, nodes[i].log())
            self.cli(nodes[2], "exec", "CREATE (:Item)")
            while_one_is_down(nodes)
            nodes[i] = self.start(specs[i])
            self.await_ready(*nodes)
            self.cli(nodes[i], "cluster", "status", "--wait-healthy")
        for node in nodes:
            node.stop(signal.SIGKILL)
        nodes = [self.start(spec) for spec in specs]
        self.await_ready(*nodes)
        self.assertEqual(self.number(nodes[1], "MATCH (n:Item) RETURN count(n)"), 22)
        self.assertIn("Replicas: equal", self.cli(nodes[0], "stats", "--digest"))
        return nodes


class ImageTest(Case):
    def single(self, volume, **environment):
        return self.start(Spec("a1b2c3", "single", environment, {STATE: host.volume(volume)}))

    def test_a_single_node_needs_no_settings(self):
        node = self.single("single", GRAPHDB__QUERY__READ_CACHE="32MiB")
        self.await_ready(node)
        self.assertRegex(Path(f"/proc/{node.pid()}/status").read_text(), r"Uid:\t10001\t")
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

    def test_a_node_without_its_peers_is_alive_but_not_ready(self):
        node = self.single("alone", GRAPHDB_PEERS="x, a1b2c3.example ,y\r\n")
        wait_until(lambda: node.execute("graphdb-probe", "live").returncode == 0, node.log)
        self.assertEqual(node.execute(*self.probe).returncode, 1)

    def test_wrong_settings_are_named(self):
        for name, value, message in [
                ("GRAPHDB_PEERS", "a,b", "does not list this node, 'a1b2c3'"),
                ("GRAPHDB_PEERS", "a1b2c3:7000", "is not a host name"),
                ("GRAPHDB__QUERY__READ_CASH", "1GiB", "did you mean 'query.read_cache'"),
                ("GRAPHDB__QUERY__READ_CACHE", "1GiB\nnode_id: x", "must be one line"),
                ("GRAPHDB__QUERY__READ_CACHE", "it's: #", r"got 'it\'s: #'"),
                ("GRAPHDB_ADMIN_PASSWORD_FILE", "/none", "cannot read '/none'")]:
            node = self.single("wrong", **{name: value})
            self.assertEqual(node.wait(), 2, node.log())
            self.assertIn(message, node.log())
        node = self.start(Spec("a", "a", {}, {}))
        self.assertEqual(node.wait(), 2)
        self.assertIn("is not writable", node.log())


class ComposeTest(Case):
    def test_three_nodes(self):
        specs = []
        services = yaml.safe_load((dist / "compose.yaml").read_text())["services"]
        for name, service in services.items():
            self.assertEqual(service["healthcheck"]["test"], ["CMD", *self.probe])
            environment = {key: re.sub(r"\$\{GRAPHDB_ADMIN_PASSWORD:\?.*\}", PASSWORD, value)
                           for key, value in service["environment"].items()}
            volumes = (volume.split(":") for volume in service["volumes"])
            specs.append(Spec(service["hostname"], name, environment,
                              {path: host.volume(volume) for volume, path in volumes}))
        self.check_cluster(specs)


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

    def render(self, release, *values):
        """Returns the pods. A Secret keeps the values of its first rendering."""
        text = subprocess.check_output(["helm", "template", release, *dist.glob("*.tgz"),
                                        "--namespace=db", *(f"--set={one}" for one in values)])
        objects = {item["kind"]: item for item in yaml.safe_load_all(text)}
        name, stateful = objects["StatefulSet"]["metadata"]["name"], objects["StatefulSet"]["spec"]
        pod = stateful["template"]["spec"]
        (container,) = pod["containers"]
        self.assertEqual(pod["securityContext"]["runAsUser"], host.user)
        selected = objects["PodDisruptionBudget"]["spec"]["selector"]["matchLabels"]
        self.assertLessEqual(selected.items(), stateful["template"]["metadata"]["labels"].items())
        data = {key: base64.b64decode(value) for key, value in objects["Secret"]["data"].items()}
        self.password = (self.secret(objects["Secret"]["metadata"]["name"], data)
                         / "admin-password").read_text()
        self.probe = container["readinessProbe"]["exec"]["command"]
        self.container = container
        secrets = {one["name"]: host.folder / "secrets" / one["secret"]["secretName"]
                   for one in pod["volumes"]}
        # A variable that refers to a label which the pod lacks is empty.
        environment = {one["name"]: one.get("value", "").replace("$$", "$")
                       for one in container["env"]}
        return [Spec(f"{name}-{i}", f"{name}-{i}.{stateful['serviceName']}.db.svc.cluster.local",
                     environment,
                     {one["mountPath"]: secrets.get(one["name"]) or host.volume(f"{name}-{i}")
                      for one in container["volumeMounts"]}, container["args"])
                for i in range(stateful["replicas"])]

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
        specs = self.render("shop", "tls.existingSecret=tls", "config.query.read_cache=32MiB")
        certs = host.volume("certs")
        for words in [["ca"], *(["node", one.host_name, "--host", one.dns_name] for one in specs)]:
            command = ["graphdb-cli", "cert", *words]
            tool = self.start(Spec("tool", "tool", {}, {STATE: certs}, command))
            self.assertEqual(tool.wait(), 0, tool.log())
        self.secret("tls", {path.name: path.read_bytes() for path in certs.iterdir()})
        shell(f"mount --bind {host.root}/etc/resolv.conf /etc/resolv.conf")
        nodes = self.check_cluster(specs, self.count_with_driver)
        self.assertIn("33554432B", self.cli(nodes[0], "query", "SHOW SETTINGS 'query.read_cache'"))
        ports = {one["name"]: one["containerPort"] for one in self.container["ports"]}
        for kind in "startupProbe", "livenessProbe":
            get = self.container[kind]["httpGet"]
            direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            direct.open(f"http://{nodes[0].address}:{ports[get['port']]}{get['path']}").close()

    def test_adding_and_replacing_a_node(self):
        nodes = [self.start(spec) for spec in self.render("graphdb")]
        self.await_ready(*nodes)
        self.cli(nodes[0], "exec", "UNWIND range(1, 20) AS i CREATE (:Item {i: i})")
        specs = self.render("graphdb", "nodes=4")
        self.cli(nodes[0], "node", "add", specs[3].host_name, "--raft-address",
                 f"{specs[3].dns_name}:7000", "--client-address", f"{specs[3].dns_name}:9000")
        nodes.append(self.start(specs[3]))
        self.await_ready(*nodes)
        for i in 2, 1, 0:
            self.assertEqual(nodes[i].stop(), 0, nodes[i].log())
            nodes[i] = self.start(specs[i])
            self.await_ready(*nodes)
        self.cli(nodes[0], "shard", "balance")
        # The first pod is the founder, and must not found another cluster on its new volume.
        nodes[0].stop(signal.SIGKILL)
        self.cli(nodes[1], "node", "replace", specs[0].host_name)
        specs[0].mounts[STATE] = host.volume("new")
        nodes[0] = self.start(specs[0])
        self.await_ready(*nodes)
        self.cli(nodes[0], "node", "list", "--wait")
        self.assertEqual(self.number(nodes[0], "MATCH (n:Item) RETURN count(n)"), 20)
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
