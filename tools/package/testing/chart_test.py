#!/usr/bin/python3 -B
"""Goal: the objects of the Helm chart follow from its values, and fit the rules of Kubernetes.

Method: renders the chart of `tools/dev package`; containers_test.py runs the pods. It needs `helm`.

    chart_test.py FOLDER [UNITTEST-OPTION...]
"""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import yaml

from chart import Refused, render

SELECTOR = {"matchLabels": {"app.kubernetes.io/name": "graphdb",
                            "app.kubernetes.io/instance": "graphdb"}}
MACHINE, ZONE = "kubernetes.io/hostname", "topology.kubernetes.io/zone"
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
# What a StatefulSet of the first chart has, apart from the fields that an update may change.
IMMUTABLE = {
    "serviceName": "graphdb-peers", "podManagementPolicy": "Parallel", "selector": SELECTOR,
    "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {
        "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "20Gi"}}}}]}
MUTABLE = {"replicas", "template", "updateStrategy", "minReadySeconds"}
FIRST_VALUES = """image nodes shards replicationFactor config storage resources existingSecret tls
    backup spread service clusterDomain podAnnotations nodeSelector tolerations""".split()
POD_FIELDS = {"priorityClassName": "high", "runtimeClassName": "runc", "schedulerName": "other",
              "dnsConfig": {"searches": ["example"]}, "terminationGracePeriodSeconds": 90,
              "hostAliases": [{"ip": "10.0.0.1", "hostnames": ["s3"]}]}
EVERYTHING = {
    **POD_FIELDS, "podLabels": {"team": "1"}, "updateStrategy": {"type": "OnDelete"},
    "restore": {"from": "s3://b/$(x)", "at": 123456789012}, "zone": {"source": "machine"},
    "serviceAccount": {"annotations": {"eks.amazonaws.com/role-arn": "arn:role"}},
    "extraEnv": [{"name": "AWS_REGION", "value": "eu-west-1"}],
    "extraEnvFrom": [{"secretRef": {"name": "keys"}}],
    "extraVolumes": [{"name": "shared", "nfs": {"server": "files", "path": "/"}}],
    "extraVolumeMounts": [{"name": "shared", "mountPath": "/shared"}],
    "initContainers": [{"name": "fetch", "image": "tool"}],
    "extraContainers": [{"name": "agent", "image": "tool"}],
    "scratchVolume": {"emptyDir": {"sizeLimit": "9Gi"}},
    "podSecurityContext": {"runAsUser": 7}, "securityContext": {"readOnlyRootFilesystem": False},
    "startupProbe": {"failureThreshold": 5000}}


def objects(**values):
    return render(chart, "graphdb", values)


def pod(**values):
    return objects(**values)["StatefulSet"]["spec"]["template"]["spec"]


def named(items):
    result = {one["name"]: one for one in items}
    assert len(result) == len(items), items
    return result


class ChartTest(unittest.TestCase):
    def test_no_new_value_changes_an_immutable_field(self):
        for values in {}, {"nodes": 0}, EVERYTHING:
            spec = objects(**values)["StatefulSet"]["spec"]
            self.assertEqual({key: spec[key] for key in spec.keys() - MUTABLE}, IMMUTABLE)
            self.assertEqual(spec["replicas"], values.get("nodes", 3))

    def test_an_upgrade_may_reuse_the_values_of_the_first_chart(self):
        with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as folder:
            subprocess.run(["tar", "-xf", chart, "-C", folder], check=True)
            file = Path(folder, "graphdb/values.yaml")
            defaults = yaml.safe_load(file.read_text())
            del defaults["spread"]["minZones"]
            file.write_text(yaml.safe_dump({key: defaults[key] for key in FIRST_VALUES}))
            for values in {}, {"spread": {"zones": "DoNotSchedule"}}, EVERYTHING:
                values = {**values, "existingSecret": "fixed"}
                self.assertEqual(render(file.parent, "graphdb", values), objects(**values))

    def test_the_usual_values_reach_the_pod(self):
        stateful = objects(**EVERYTHING)["StatefulSet"]["spec"]
        self.assertEqual(stateful["updateStrategy"], {"type": "OnDelete"})
        self.assertLessEqual({**SELECTOR["matchLabels"], "team": "1"}.items(),
                             stateful["template"]["metadata"]["labels"].items())
        spec = stateful["template"]["spec"]
        self.assertEqual({key: spec[key] for key in POD_FIELDS}, POD_FIELDS)
        self.assertLessEqual({"runAsUser": 7, "runAsNonRoot": True}.items(),
                             spec["securityContext"].items())
        self.assertEqual(list(named(spec["initContainers"])), ["fetch", "zone", "restore"])
        self.assertEqual(list(named(spec["containers"])), ["graphdb", "agent"])
        self.assertEqual(spec["containers"][0]["startupProbe"]["failureThreshold"], 5000)
        volumes = named(spec["volumes"])
        self.assertEqual(volumes["scratch"]["emptyDir"], {"sizeLimit": "9Gi"})
        for container in spec["containers"][0], spec["initContainers"][-1]:
            variables = named(container["env"])
            self.assertEqual(variables["AWS_REGION"]["value"], "eu-west-1")
            self.assertEqual(variables["GRAPHDB_RESTORE_FROM"]["value"], "s3://b/$$(x)")
            self.assertEqual(variables["GRAPHDB_RESTORE_AT"]["value"], "123456789012")
            self.assertEqual(container["envFrom"], EVERYTHING["extraEnvFrom"])
            self.assertIs(container["securityContext"]["readOnlyRootFilesystem"], False)
            # Only the container that asks for the zone gets a token for the Kubernetes API.
            self.assertEqual(named(container["volumeMounts"]).keys() ^ volumes.keys(),
                             {"data", "kubernetes"})

    def test_an_account_is_created_only_if_it_is_needed_or_wanted(self):
        role = {"annotations": {"role": "r"}}
        for account, source, created, used in [
                ({}, "pod", False, None), ({"name": "own"}, "machine", False, "own"),
                ({"create": True}, "pod", True, "graphdb"), ({}, "machine", True, "graphdb"),
                (role, "pod", True, "graphdb"), ({**role, "name": "own"}, "pod", True, "own")]:
            found = objects(serviceAccount=account, zone={"source": source})
            spec = found["StatefulSet"]["spec"]["template"]["spec"]
            self.assertEqual(spec.get("serviceAccountName"), used)
            self.assertEqual("ServiceAccount" in found, created)
            if created:
                metadata = found["ServiceAccount"]["metadata"]
                self.assertEqual((metadata["name"], metadata["annotations"]),
                                 (used, account.get("annotations", {})))
            self.assertEqual("ClusterRole" in found, source == "machine")
            if source == "machine":
                binding = found["ClusterRoleBinding"]
                self.assertEqual(binding["roleRef"]["name"],
                                 found["ClusterRole"]["metadata"]["name"])
                self.assertEqual(binding["subjects"],
                                 [{"kind": "ServiceAccount", "name": used, "namespace": "db"}])
        self.assertNotIn("ClusterRole", objects(zone={"source": "machine"}, rbac={"create": False}))

    def test_hard_spreading_keeps_pods_apart(self):
        apart = {"topologyKey": MACHINE, "labelSelector": SELECTOR}
        other = {"topologyKey": ZONE, "labelSelector": {"matchLabels": {"app": "other"}}}
        self.assertEqual(pod()["affinity"], {"podAntiAffinity": {REQUIRED: [apart]}})
        given = {"podAffinity": {REQUIRED: [other]}, "podAntiAffinity": {REQUIRED: [other]}}
        self.assertEqual(pod(affinity=given)["affinity"],
                         {**given, "podAntiAffinity": {REQUIRED: [other, apart]}})
        self.assertEqual(pod(spread={"machines": "ScheduleAnyway"})["affinity"], {})
        # Kubernetes allows minDomains only with DoNotSchedule, and only above 0.
        for rule, nodes, zones in [("ScheduleAnyway", 3, None), ("DoNotSchedule", 0, 1),
                                   ("DoNotSchedule", 2, 2), ("DoNotSchedule", 6, 3)]:
            constraints = pod(nodes=nodes, spread={"zones": rule})["topologySpreadConstraints"]
            self.assertEqual({one["topologyKey"]: one.get("minDomains") for one in constraints},
                             {MACHINE: None, ZONE: zones})
        own = {"maxSkew": 2, "topologyKey": ZONE, "whenUnsatisfiable": "ScheduleAnyway"}
        constraints = pod(topologySpreadConstraints=[own])["topologySpreadConstraints"]
        self.assertEqual([one for one in constraints if one["topologyKey"] == ZONE], [own])

    def test_a_pod_that_is_not_ready_is_reached_by_its_peers_and_is_not_restarted(self):
        found = objects()
        self.assertIs(found["peers"]["spec"]["publishNotReadyAddresses"], True)
        self.assertNotIn("publishNotReadyAddresses", found["Service"]["spec"])
        (node,) = found["StatefulSet"]["spec"]["template"]["spec"]["containers"]
        for probe in "startupProbe", "livenessProbe":
            self.assertEqual(node[probe]["httpGet"]["path"], "/healthz")

    def test_an_update_pauses_between_pods_without_min_ready_seconds(self):
        probe = pod()["containers"][0]["readinessProbe"]
        self.assertGreaterEqual((probe.get("successThreshold", 1) - 1) * probe["periodSeconds"], 10)

    def test_wrong_values_are_named(self):
        for values, message in [
                ({"nodes": -1}, "nodes"), ({"extraEnv": [{"value": "x"}]}, "extraEnv"),
                ({"restore": {"form": "file:/b"}}, "form"), ({"restore": {"from": "/b"}}, "from"),
                ({"restore": {"files": ["a.json"]}}, "files"),
                ({"restore": {"from": "file:/b", "files": ["/a"]}}, "only one of"),
                ({"restore": {"at": 5}}, "set restore.from"),
                ({"restore": {"waitForFiles": True}}, "needs restore.files"),
                ({"podLabels": {"app.kubernetes.io/name": "x"}}, "must not set"),
                ({"serviceAccount": {"create": False, "annotations": {"a": "b"}}}, "is false")]:
            with self.assertRaisesRegex(Refused, message):
                objects(**values)


if __name__ == "__main__":
    if not shutil.which("helm"):
        print("skipped: the chart needs helm")
        sys.exit(0)
    chart = next(Path(sys.argv.pop(1)).resolve().glob("graphdb-chart-*.tgz"))
    unittest.main(verbosity=2)
