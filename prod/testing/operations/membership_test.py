#!/usr/bin/env python3
"""The runbooks of docs/operating/nodes.md."""

import json
import shutil
import subprocess

from cluster import ClusterTest, eventually, main

PAIRS, MANY_PAIRS = 2000, 20000
FILL = "UNWIND range(1, %d) AS i CREATE (:P {i: i})-[:K]->(:Q {text: toString(i) + 'abcdefgh'})"


def lose_writes_of_shard_zero(cluster, *statements):
    """Returns the surviving holder of the shard, which has missed the writes, and the others."""
    holders = cluster.settle()["shards"][0]["target"]
    behind, *lost = [node for node in cluster.nodes if node.name in holders]
    behind.stop()
    for statement in statements:
        cluster.cli("exec", statement)
    # A commit is acknowledged once its home shard has decided it. If that shard lost the decision
    # now, the others would abort their parts. A read of everything waits until they have committed.
    cluster.cli("exec", "MATCH (n) OPTIONAL MATCH (n)-[r]-() RETURN count(n.i), count(r.i)")
    for node in lost:
        node.kill()
    behind.start()
    recover = ("cluster", "recover", "--lost", ",".join(node.name for node in lost))
    eventually("the survivor answers",
               lambda: cluster.attempt(*recover, "--dry-run").returncode == 0)
    cluster.cli(*recover, "--accept-data-loss")
    return behind, lost


def restore_loops(cluster, nodes, loops):
    """Relationships of the original Milestone 2 keep their ids, which may hash to any shard."""
    graph = {"Nodes": {n: {"ID": n, "Labels": ["N"]} for n in range(1, nodes + 1)},
             "Edges": {n: {"ID": n, "Type": "LOOP", "FromNodeID": n % nodes + 1,
                           "ToNodeID": n % nodes + 1} for n in range(1, loops + 1)},
             "NextNodeID": nodes + 1, "NextEdgeID": loops + 1}
    file = cluster.folder / "loops.json"
    file.write_text(json.dumps(graph))
    cluster.nodes[0].restore(file)


class MembershipTest(ClusterTest):
    def expect_whole(self, cluster, pairs=PAIRS):
        cluster.settle()
        self.assertEqual(cluster.value("MATCH (:P)-[:K]->(:Q) RETURN count(*)"), pairs)
        self.assertTrue(cluster.json("stats", "--digest")["replicas_equal"])
        cluster.cli("shard", "validate")

    def filled(self, pairs=PAIRS, **shape):
        cluster = self.cluster(**shape)
        cluster.start()
        cluster.cli("exec", FILL % pairs)
        return cluster

    def test_grow_balance_replace_and_shrink_under_writes(self):
        cluster = self.filled(MANY_PAIRS, shards=10)
        cluster.cli("exec", "CREATE INDEX FOR (p:P) ON (p.i)")
        writer = self.writer(cluster, at=cluster.addresses())
        added = [cluster.add(), cluster.add()]
        cluster.settle()
        self.assertEqual(len(cluster.json("shard", "balance", "--dry-run")["moves"]), 12)
        self.assertEqual([n["replicas"] for n in cluster.settle()["nodes"]], [10, 10, 10, 0, 0])
        state = cluster.json("shard", "balance")
        self.assertEqual([(n["replicas"], n["preferred_leaders"]) for n in state["nodes"]],
                         [(6, 2)] * 5)
        self.assertFalse(cluster.json("shard", "balance")["changed"])

        holders = state["shards"][0]["target"]
        other = next(node.name for node in cluster.nodes if node.name not in holders)
        moved = cluster.json("shard", "move", 0, "--from", holders[0], "--to", other)
        self.assertEqual(moved["shards"][0]["voters"], sorted([other, *holders[1:]]))

        lost = cluster.nodes[1]
        lost.kill()
        lost.wipe()
        cluster.cli("node", "replace", lost.name)
        lost.start()
        cluster.settle()

        cluster.cli("node", "remove", added[0].name, at=added[0].client)
        self.assertEqual(added[0].wait(), 2)
        self.assertIn("removed", added[0].log())
        added[1].kill()
        cluster.cli("node", "remove", added[1].name)
        self.refused(cluster.attempt("node", "remove", "node3"), 1, "replication factor is 3")
        writer.finish(self)
        self.assertEqual([n["replicas"] for n in cluster.settle()["nodes"]], [10, 10, 10])
        self.expect_whole(cluster, MANY_PAIRS)
        self.assertEqual(cluster.value("MATCH (p:P {i: 777}) RETURN count(p)"), 1)
        # The config files still name the nodes that have left.
        for node in cluster.nodes[:3]:
            node.stop()
            cluster.configure(node)
            node.start()
        self.expect_whole(cluster, MANY_PAIRS)

    def test_a_follower_catches_up_with_one_copy_under_steady_writes(self):
        cluster = self.cluster(shards=1)
        cluster.more = lambda node: {"raft": {"transfer_rate": "1MiB"}}
        cluster.start()
        leader, _, follower = cluster.nodes

        def index(node, which="applied"):
            groups = cluster.json("raft", "stats", at=node.client)["groups"]
            return next(group[which] for group in groups if group["group"] != "meta")
        follower.stop()
        # Random digits hardly compress, so the copy takes several seconds at that rate.
        cluster.cli("exec", "UNWIND range(1, 800) AS i CREATE (:R {noise: "
                            "reduce(s = '', j IN range(1, 500) | s + toString(rand()))})")
        load = self.spawn_cli(cluster, leader, "load", "--mix", "write=1", "--clients", 4,
                              "--duration", "10m", stdout=subprocess.DEVNULL)
        left_at = index(leader)
        eventually("the follower is far behind", lambda: index(leader) > left_at + 2000)
        cluster.attempt("--timeout", 2, "raft", "snapshot")  # it waits for the follower in vain
        eventually("the log has been cut", lambda: index(leader, "first_index") > left_at)
        follower.log_file.unlink()
        follower.start()
        eventually("the copy is installed", lambda: "shard 0: installed" in follower.log())
        # Followers apply in batches, so one that keeps pace is still a little behind.
        eventually("the follower has caught up", lambda: index(leader) - index(follower) < 200)
        self.assertIsNone(load.poll())
        self.assertEqual(follower.log().count("shard 0: installed"), 1)
        load.terminate()
        load.communicate()
        self.assertTrue(cluster.json("stats", "--digest")["replicas_equal"])

    def test_a_wiped_founder_waits_for_replace(self):
        cluster = self.filled()
        founder = cluster.nodes[0]
        self.refused(cluster.attempt("node", "replace", "node1"), 1, "stop it first")
        founder.kill()
        founder.wipe()
        founder.start()
        self.assertEqual(founder.wait(), 2)
        self.assertIn("graphdb-cli node replace node1", founder.log())
        cluster.cli("node", "replace", "node1")
        founder.start()
        self.expect_whole(cluster)

    def test_damage_names_the_repair_and_old_files_are_kept(self):
        cluster = self.filled()
        node = cluster.nodes[2]

        def flip(pattern):
            path = max(node.home.glob(pattern), key=lambda each: each.stat().st_size)
            data = bytearray(path.read_bytes())
            data[-20 if path.suffix == ".sst" else 20] ^= 0xff
            data[-3] ^= 0xff
            path.write_bytes(data)
        for count, damage in enumerate([lambda: flip("raft/log/*"),
                                        lambda: flip("data/engine/*.sst"),
                                        lambda: shutil.rmtree(node.home / "raft" / "log")], 1):
            cluster.cli("raft", "snapshot")
            node.stop()
            damage()
            node.log_file.unlink()
            node.start()
            self.assertNotEqual(node.wait(), 0)
            self.assertIn("graphdb-cli node replace node3", node.log())
            cluster.cli("node", "replace", "node3")
            node.start()
            self.expect_whole(cluster)
            self.assertEqual(len(list(node.home.glob("data/replaced-*/engine"))), count)

    def test_an_older_copy_is_detected_and_rebuilt(self):
        cluster = self.filled()
        node = cluster.nodes[1]
        node.stop()
        for name in ("data", "raft"):
            shutil.copytree(node.home / name, node.home / "copy" / name)
        node.start()
        cluster.wait_healthy()
        cluster.cli("exec", FILL % PAIRS)
        cluster.settle()
        node.stop()
        node.wipe()
        for name in ("data", "raft"):
            shutil.copytree(node.home / "copy" / name, node.home / name)
        node.start()
        self.assertNotEqual(node.wait(), 0)
        self.assertIn("older copy", node.log())
        self.assertIn("node replace node2", cluster.cli("cluster", "status"))
        cluster.cli("node", "replace", "node2")
        node.start()
        self.expect_whole(cluster, 2 * PAIRS)

    def test_addresses_change_by_command_or_in_the_config_files(self):
        cluster = self.filled()
        node = cluster.nodes[2]
        node.stop()
        node.move()
        cluster.cli("node", "set-address", node.name, "--raft-address", node.raft,
                    "--client-address", node.client)
        cluster.configure(node)
        node.start()
        self.expect_whole(cluster)
        for node in cluster.nodes:
            node.stop()
            node.move()
        cluster.start()
        eventually("the members have the new addresses", lambda: [
            (n["raft_address"], n["client_address"]) for n in cluster.settle()["nodes"]
        ] == [(n.raft, n.client) for n in cluster.nodes])
        self.expect_whole(cluster)

    def test_recovery_from_a_single_survivor(self):
        cluster = self.filled()
        self.expect_whole(cluster)
        recover = ("cluster", "recover", "--lost", "node1,node2")
        self.refused(cluster.attempt(*recover), 1, "it is running")
        wiped, returning, survivor = cluster.nodes
        wiped.kill()
        returning.kill()
        self.refused(cluster.attempt(*recover), 2, "even if it was acknowledged")
        self.assertTrue(cluster.json(*recover, "--accept-data-loss")["applied"])
        cluster.cli("exec", "CREATE (:P)-[:K]->(:Q)")
        self.assertEqual([line["outcome"] for line in survivor.audit()
                          if "recover" in line["action"]], ["started", "done"])
        self.assertIn("nothing was changed", cluster.cli("shard", "repair"))
        wiped.wipe()
        wiped.start()
        returning.start()
        self.expect_whole(cluster, PAIRS + 1)

    def test_repair_after_one_shard_has_lost_writes(self):
        cluster = self.filled(size=5, shards=5)
        self.expect_whole(cluster)
        behind, lost = lose_writes_of_shard_zero(
            cluster, "UNWIND range(1, 1000) AS i CREATE (:A)-[:TORN]->(:B)",
            "MATCH (a:A), (p:P {i: 1}) CREATE (a)-[:TORN]->(p)")
        self.assertIn("shard repair", cluster.attempt("shard", "validate").stdout)
        planned = cluster.json("shard", "repair", "--dry-run")
        self.assertGreater(planned["deleted"], 100)
        self.assertEqual([one["type"] for one in planned["examples"]], ["TORN"] * 100)
        self.assertIn(f"and deleted {planned['deleted']}.",
                      cluster.cli("shard", "repair", at=behind.client))
        self.assertIn("repair { apply: true }", [line["action"] for line in behind.audit()])
        self.assertGreater(cluster.value("MATCH (:A)-[:TORN]->(:B) RETURN count(*)"), 0)
        for node in lost:
            node.start()
        self.expect_whole(cluster)

    def test_repair_of_ids_that_lie_on_another_shard_than_their_relationships(self):
        cluster = self.cluster(size=5, shards=5)
        restore_loops(cluster, nodes=30, loops=600)
        cluster.start()
        cluster.settle()
        self.assertTrue(cluster.json("stats", "--digest")["replicas_equal"])
        lose_writes_of_shard_zero(cluster, "MATCH ()-[r]->() DELETE r")
        # Both halves of a loop are on one shard, so only the key of its id can disagree with them.
        repaired = cluster.json("shard", "repair")
        self.assertGreater(repaired["completed"], 0)
        self.assertGreater(repaired["deleted"], 0)
        self.assertIn("nothing was changed", cluster.cli("shard", "repair"))
        # The nodes of shard 0 keep all their loops, and the others have none.
        self.assertEqual(cluster.value(
            "MATCH (n:N)-[r]->() WITH n, count(r) AS loops RETURN collect(DISTINCT loops)"), [20])


if __name__ == "__main__":
    main()
