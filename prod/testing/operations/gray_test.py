#!/usr/bin/env python3
"""What the operator's commands say about a node that runs, but does not work well."""

import json

from cluster import ClusterTest, eventually, get, main
from prod.testing.launcher.gray import GrayFaults


def large_frames_lost(cluster, node):
    result = cluster.attempt("cluster", "connectivity", "--format=json", at=node.client)
    return {(link["from"], link["to"]) for link in json.loads(result.stdout)["links"]
            if "large ones do not" in (link.get("error") or "")}


class GrayTest(ClusterTest):
    def test_a_node_that_loses_large_frames_is_named_and_not_counted_on(self):
        cluster = self.cluster(shards=1)
        faults = GrayFaults(cluster)
        cluster.start()
        victim, first, second = cluster.nodes
        write = ("--timeout=2", "exec", f"MERGE (v:Value) SET v.text = '{'x' * 3000}' + rand()")
        eventually("a node may stop",
                   lambda: cluster.attempt("node", "can-stop", second.name).returncode == 0)
        with faults.lost_frames(victim):
            expected = {link for node in (first, second)
                        for link in ((victim.name, node.name), (node.name, victim.name))}
            eventually("the probes name exactly the victim's links",
                       lambda: large_frames_lost(cluster, first) == expected)
            eventually("the others take writes, and the victim says why it is not ready",
                       lambda: cluster.attempt(*write, at=first.client).returncode == 0 and
                       "check the MTU" in get(victim, "/readyz")[1])
            verdict = cluster.attempt("node", "can-stop", second.name, at=first.client)
            self.assertEqual(verdict.returncode, 1, verdict.stdout)
        eventually("the victim is ready again", lambda: get(victim, "/readyz")[0] == 200)


if __name__ == "__main__":
    main()
