#!/usr/bin/env python3
"""Writes the stored folders and snapshots of a release, using that release's programs.

    make_fixtures.py --bin DIR --out prod/testing/compat/COMMIT

DIR holds graphdb, graphdb-cli and graphdb-sim of the release. The script also needs protoc and
curl, because only the gRPC API can write a bytes value. All data is invented.
README.md in this folder describes the files.
"""

import argparse
import functools
import json
import lzma
import shutil
import struct
import subprocess
import sys
import time
from pathlib import Path
from typing import Any, Callable

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from prod.testing.compat import (analyzers, archives, features, history, kinds,  # noqa: E402
                                 operations)
from prod.testing.compat.archives import pack  # noqa: E402
from prod.testing.drivers import wire_client as wire  # noqa: E402
from prod.testing.launcher.nodes import (PATIENCE_SECONDS, Cluster, Failure, Node,  # noqa: E402
                                         Programs, eventually, expect_equal)

_ROOT = Path(__file__).resolve().parents[3]
# A node may try the addresses in its folders before it learns the new ones. No test listens here.
_HOST = "127.93.59.90"
_BACKFILL_KEYS_PER_SECOND = 20
_FLUSHES_UNTIL_COMPACTION = 4
_INSTALL_DELAYS = [0.02, 0.05, 0.01, 0.1, 0.005, 0.2]  # seconds from the staged file to the kill
_START_SECONDS = 5
_ZSTANDARD_MAGIC = bytes.fromhex("28b52ffd")
# The held upgrade begins with the cluster of this release, which has a lower cluster version.
_EARLIER_RELEASE = _ROOT / "prod/testing/compat/a48dfe6"

_FIRST_WRITES = [
    "CREATE (:Values:Sample {yes: true, no: false, zero: 0, max: 9223372036854775807,"
    " min: -9223372036854775807 - 1, half: 0.5, negative_zero: -0.0, huge: 1e300,"
    " nan: 0.0 / 0.0, infinity: 1.0 / 0.0, empty: '', text: 'Zoë \"北\"\\n🙂',"
    " integers: [1, -2], floats: [1.0, 2.5], flags: [true, false], words: ['a', ''],"
    " mixed: [1, 'x', 2.5], none: []})",
    "CREATE ()",
    "UNWIND range(1, 16) AS i CREATE (:Stop {number: i, name: 'stop ' + toString(i)})",
    "MATCH (a:Stop), (b:Stop) WHERE b.number = a.number + 1"
    " CREATE (a)-[:ROAD {km: a.number * 1.5, lanes: [1, 2]}]->(b)",
    "MATCH (a:Stop {number: 1}), (b:Stop {number: 2}) CREATE (a)-[:LOOP]->(a), (a)-[:ROAD]->(b)",
    "MATCH (a:Stop {number: 3}) SET a.name = 'renamed', a:Hub",
    "MATCH (a:Stop {number: 5}) DETACH DELETE a",
]
_LATER_WRITES = [
    "UNWIND range(17, 22) AS i MATCH (a:Stop {number: 1})"
    " CREATE (a)-[:FERRY {open: true}]->(:Stop {number: i})",
    "MATCH (a:Stop) WHERE a.number % 2 = 0 SET a.even = true REMOVE a.name",
    "MATCH (:Stop {number: 8})-[r:ROAD]->() SET r.km = 99",
    "MATCH (:Stop {number: 10})-[r:ROAD]->() DELETE r",
    "MATCH (a:Stop {number: 3}) REMOVE a:Hub",
    "MATCH (a:Stop) WHERE a.number IN [13, 20] DETACH DELETE a",
]
_BYTES_REQUEST = r"""timeout_ms: 10000 batch { ops { create_node {
  labels: "Bytes" properties { entries { key: "raw" value { bytes_value: "\000\377\020" } } }
} } }"""


def write_bytes_value(address: str) -> None:
    message = subprocess.run(
        ["protoc", "--encode=graphdb.v1.ClientRequest", "proto/client.proto"], cwd=_ROOT,
        input=_BYTES_REQUEST.encode(), capture_output=True, check=True).stdout
    subprocess.run(
        ["curl", "--silent", "--show-error", "--noproxy", "*", "--http2-prior-knowledge",
         "--header", "content-type: application/grpc", "--header", "te: trailers",
         "--data-binary", "@-", f"http://{address}/graphdb.v1.GraphService/Batch"],
        input=struct.pack(">BI", 0, len(message)) + message, capture_output=True, check=True)


def write_first_graph(cluster: Cluster) -> None:
    features.execute(cluster, _FIRST_WRITES)
    write_bytes_value(cluster.nodes[0].client)
    expect_equal("nodes with bytes", cluster.value("MATCH (n:Bytes) RETURN count(n)"), 1)


def write_first_half(cluster: Cluster) -> None:
    write_first_graph(cluster)
    features.execute(cluster, features.TEMPORAL_WRITES + features.FIRST_DEFINITIONS
                     + kinds.FIRST_STATEMENTS)
    features.wait_for_unique_keys(cluster)


def write_second_half(cluster: Cluster) -> None:
    features.execute(cluster, _LATER_WRITES + features.LATER_DEFINITIONS + kinds.LATER_STATEMENTS)
    features.wait_for_unique_keys(cluster)


def describe(cluster: Cluster, *parts: str) -> dict[str, Any]:
    """`parts` tells compat_test.py which of users, kinds and analyzers the database has."""
    return {"parts": parts, **features.definitions(cluster), **cluster.content()}


def new_cluster(folder: Path, programs: Programs, size: int, shards: int = 3) -> Cluster:
    cluster = Cluster(folder, programs, size, shards)
    for node in cluster.nodes:
        node.move(_HOST)
    return cluster


def make_single(programs: Programs, scratch: Path, out: Path) -> dict[str, Any]:
    """A node that stopped in order, its snapshot, a chain of deltas, and restored folders."""
    snapshot, chain = scratch / "snapshot.jsonl", scratch / "chain"
    chain.mkdir()
    files: list[Path] = []
    states = []
    with new_cluster(scratch / "single", programs, size=1) as cluster:
        def extend_chain(*parts: str) -> None:
            base = ["--incremental", "--base", str(files[-1])] if files else []
            files.append(chain / f"{len(files)}.jsonl")
            cluster.cli("snapshot", "create", files[-1], *base)
            states.append(describe(cluster, *parts))

        cluster.start()
        write_first_graph(cluster)
        eventually("the node can keep holds",
                   lambda: cluster.attempt("readonly", "disable").returncode == 0)
        extend_chain()
        for statements in (features.TEMPORAL_WRITES, features.FIRST_DEFINITIONS + _LATER_WRITES):
            features.execute(cluster, statements)
            extend_chain()
        features.execute(cluster, features.LATER_DEFINITIONS)
        features.create_users(cluster)
        extend_chain("users")
        features.execute(cluster, kinds.FIRST_STATEMENTS + kinds.LATER_STATEMENTS)
        expect_equal("the analyzers", sorted(name for name, in cluster.rows(
            "CALL db.index.fulltext.listAvailableAnalyzers() YIELD analyzer RETURN analyzer")),
            sorted(analyzers.SAMPLES_2))
        analyzers.create(cluster, analyzers.SAMPLES_2)
        features.wait_for_unique_keys(cluster)
        extend_chain("users", "kinds", "analyzers_2")
        cluster.cli("snapshot", "create", snapshot)
        cluster.stop()
    pack(cluster.folder, out / "single.tar.xz")
    pack(chain, out / "chain.tar.xz")
    archives.compress(snapshot, out)
    restored = Cluster(scratch / "restored", programs, size=1)
    restored.nodes[0].restore(files[0])
    for delta in files[1:-1]:
        restored.nodes[0].restore(delta, "--incremental")
    pack(restored.folder, out / "restored_users.tar.xz")  # restore marker 4
    restored.nodes[0].restore(files[-1], "--incremental")
    pack(restored.folder, out / "restored.tar.xz")  # restore marker 6
    return {"single": states[-1], "restored_users": states[-2], "chain": states}


def make_cluster(programs: Programs, scratch: Path, out: Path) -> dict[str, Any]:
    """Three nodes whose engines hold the first writes; the later ones are only in the logs."""
    with new_cluster(scratch / "cluster", programs, size=3) as cluster:
        cluster.start()
        write_first_half(cluster)
        analyzers.create(cluster, analyzers.SAMPLES_2)
        features.create_users(cluster)
        cluster.stop()
        cluster.start()
        flushed = sorted(cluster.folder.rglob("*.sst"))
        write_second_half(cluster)
        state = describe(cluster, "users", "kinds", "analyzers_2")
    # The engine has no write-ahead log: without a new table file it has lost the later writes.
    expect_equal("table files after the kill", sorted(cluster.folder.rglob("*.sst")), flushed)
    expect_equal("engines with table files", len({path.parent for path in flushed}), 3)
    pack(cluster.folder, out / "cluster.tar.xz")
    return {"cluster": state}


def make_members(programs: Programs, scratch: Path, out: Path) -> dict[str, Any]:
    """Two nodes were added, one was removed and one was replaced. No node has every shard."""
    with new_cluster(scratch / "members", programs, size=3, shards=4) as cluster:
        cluster.start()
        write_first_half(cluster)
        for _ in range(2):
            cluster.add(_HOST)
        cluster.settle()
        _, removed, replaced = cluster.nodes[:3]
        cluster.members.remove(removed)
        cluster.cli("node", "remove", removed.name)
        removed.wait()
        shutil.rmtree(removed.home)
        replaced.kill()
        replaced.wipe()
        cluster.cli("node", "replace", replaced.name)
        cluster.configure(replaced)
        replaced.start()
        cluster.settle()
        cluster.cli("shard", "balance")
        write_second_half(cluster)
        state = {"placement": features.placement(cluster), "members": describe(cluster, "kinds")}
    pack(cluster.folder, out / "members.tar.xz")
    return state


def kill_during_install(cluster: Cluster, node: Node, delay: float) -> bool:
    """Returns whether the node must continue to install a compressed snapshot at its next start."""
    def staged() -> list[Path]:
        return list((node.home / "raft").rglob("stage-*"))

    node.start()
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not staged() and time.monotonic() < deadline:
        time.sleep(0.001)
    time.sleep(delay)
    cluster.kill()
    if not any(_ZSTANDARD_MAGIC in file.read_bytes() for file in staged()):
        return False
    kept = shutil.copytree(node.home, node.home.with_name("kept"))
    node.log_file.unlink()
    node.start()
    time.sleep(_START_SECONDS)
    node.kill()
    continues = "redoing the install" in node.log()
    shutil.rmtree(node.home)
    kept.rename(node.home)
    return continues


def make_installing(programs: Programs, scratch: Path, out: Path) -> dict[str, Any]:
    """All nodes were killed while the third one installed a Raft snapshot."""
    for delay in _INSTALL_DELAYS:
        shutil.rmtree(scratch / "installing", ignore_errors=True)
        with new_cluster(scratch / "installing", programs, size=3) as cluster:
            cluster.start()
            write_first_half(cluster)
            write_second_half(cluster)
            state = describe(cluster, "kinds")
            cluster.nodes[2].stop()
            features.execute(cluster, ["UNWIND range(1, 30) AS i CREATE (:Missed)",
                                       "MATCH (n:Missed) DELETE n"])
            features.expect_refused(cluster.attempt("raft", "snapshot"), "node3 was not compacted",
                                    status=3)
            if kill_during_install(cluster, cluster.nodes[2], delay):
                pack(cluster.folder, out / "installing.tar.xz")
                return {"installing": state}
    raise Failure("no kill fell into the installation of a snapshot")


def make_migration(name: str, begin: Callable[[Cluster, Cluster], None], programs: Programs,
                   scratch: Path, out: Path) -> dict[str, Any]:
    """Both sides of a live migration. The source took more writes after the cluster was killed."""
    with (new_cluster(scratch / name / "source", programs, size=1) as source,
          new_cluster(scratch / name / "target", programs, size=3) as target):
        source.start()
        target.start()
        write_first_half(source)
        begin(source, target)
        status = target.json("migrate", "status")
        expect_equal("the phase", status["phase"], name)
        target.kill()
        write_second_half(source)
        state = {"migration_id": status["migration_id"], "graph": describe(source, "kinds")}
    pack(scratch / name, out / f"{name}.tar.xz")
    return {name: state}


def copy_a_part(source: Cluster, target: Cluster) -> None:
    target.cli("migrate", "throttle", _BACKFILL_KEYS_PER_SECOND)
    target.cli("migrate", "start", "--source", source.addresses())
    eventually("some keys are copied", lambda: target.json("migrate", "status")["keys_copied"] > 30)
    target.cli("migrate", "pause")


def copy_and_follow(source: Cluster, target: Cluster) -> None:
    target.cli("migrate", "start", "--source", source.addresses())
    target.cli("migrate", "status", "--wait-synced")
    source.cli("exec", "CREATE (:Streamed)")
    target.cli("migrate", "verify")


def make_held(programs: Programs, scratch: Path, out: Path) -> dict[str, Any]:
    """All nodes of an earlier release were upgraded, and a command holds the cluster version."""
    archives.unpack(_EARLIER_RELEASE / "cluster.tar.xz", scratch / "held")
    with new_cluster(scratch / "held", programs, size=3) as cluster:
        inherited = list(cluster.folder.rglob("*.sst"))
        cluster.env.update(features.ADMIN)
        cluster.more = lambda _: {"upgrade": {"hold": True}}
        cluster.start()
        cluster.cli("cluster", "upgrade", "hold")
        history.write(cluster, history.BEFORE_MOMENT)
        # The inherited table files name their host. Each stop adds a file, until all are merged.
        for _ in range(_FLUSHES_UNTIL_COMPACTION):
            cluster.stop()
            cluster.start()
        eventually("the table files are merged", lambda: not any(map(Path.exists, inherited)))
        state = describe(cluster, "users")
        cluster.stop()
    pack(cluster.folder, out / "held.tar.xz")
    return {"held": state}


def write_until_moment(cluster: Cluster, target: Path) -> dict[str, Any]:
    """The first half is in the backup's full snapshot, and the rest is only in its log."""
    write_first_half(cluster)
    operations.start_backup(cluster, target)
    write_second_half(cluster)
    return {**history.write_until_moment(cluster), "graph": describe(cluster, "kinds")}


def make_operations(programs: Programs, scratch: Path, out: Path) -> dict[str, Any]:
    """A cluster in zones that was killed with a running backup and feed, and its bundle."""
    with new_cluster(scratch / "operations", programs, len(operations.ZONES),
                     operations.SHARDS) as cluster:
        cluster.more = operations.zone_config
        cluster.start()
        operations.wait_for_zones(cluster)
        cluster.settle()
        operations.change_settings(cluster)
        moment = write_until_moment(cluster, scratch / "backup")
        operations.wait_for_backup(cluster)
        restarted, = (node for node in cluster.nodes if node.name == operations.RESTARTED_NODE)
        restarted.kill()
        history.write(cluster, history.AFTER_MOMENT)
        restarted.start()
        cluster.wait_healthy(restarted)
        state = {"moment": moment, "graph": describe(cluster, "kinds")}
        operations.wait_for_backup(cluster)
        cluster.cli("debug", "bundle", scratch / "bundle.json")
    pack(cluster.folder, out / "operations.tar.xz")
    pack(scratch / "backup", out / "backup.tar.xz")
    archives.compress(scratch / "bundle.json", out)
    return {"backup": state}


def make_encrypted_backup(programs: Programs, scratch: Path, out: Path) -> dict[str, Any]:
    """After the moment, the key was changed and users were added."""
    keys, target = scratch / "keys", scratch / "encrypted_backup"
    keys.write_text(operations.BACKUP_KEYS[0])
    with new_cluster(scratch / "encrypting", programs, size=1) as cluster:
        cluster.more = lambda _: {"backup": {"key_file": str(keys)}}
        cluster.start()
        moment = write_until_moment(cluster, target)
        keys.write_text("\n".join(reversed(operations.BACKUP_KEYS)))
        history.write(cluster, history.AFTER_MOMENT)
        features.create_users(cluster)
        state = {"moment": moment, "graph": describe(cluster, "users", "kinds")}
        operations.wait_for_backup(cluster)
        cluster.cli("backup", "stop")
    pack(target, out / "encrypted_backup.tar.xz")
    return {"encrypted_backup": state}


def make_recording(programs: Programs, scratch: Path, out: Path) -> dict[str, Any]:
    """A served run in which one client wrote once."""
    file = scratch / "recording.txt"
    with subprocess.Popen([programs.server.with_name("graphdb-sim"), "serve", "--faults", "none",
                           "--bolt", "127.0.0.1:0", "--seed", "7", "--record", file],
                          stdout=subprocess.PIPE, text=True) as simulator:
        try:
            ready = next(line for line in simulator.stdout or () if "listening on" in line)
            client = wire.WireClient(ready.split("bolt://")[1].split()[0])
            client.shake_hands()
            client.send(wire.hello() + wire.logon("", "") + wire.run(operations.RECORDED_STATEMENT)
                        + wire.PULL)
            expect_equal("answers", client.tags(4), [wire.SUCCESS] * 4)
            client.close()
        finally:
            simulator.terminate()
            output = simulator.communicate()[0]
    expect_equal(output, simulator.returncode, 0)
    archives.compress(file, out)
    return {}


_MAKERS: list[Callable[[Programs, Path, Path], dict[str, Any]]] = [
    make_single, make_cluster, make_members, make_installing,
    functools.partial(make_migration, "backfilling", copy_a_part),
    functools.partial(make_migration, "streaming", copy_and_follow),
    make_held, make_operations, make_encrypted_backup, make_recording,
]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin", type=Path, required=True)
    parser.add_argument("--out", type=Path, required=True)
    options = parser.parse_args()
    for name in ("graphdb", "graphdb-cli", "graphdb-sim"):
        if not (options.bin / name).is_file():
            parser.error(f"--bin: {options.bin} does not hold {name}")
    archives.hide_host_and_user()
    programs, out = Programs.in_folder(options.bin.absolute()), options.out.absolute()
    out.mkdir(parents=True, exist_ok=True)
    expected = {}
    for make in _MAKERS:
        with archives.scratch_folder() as scratch:
            expected.update(make(programs, scratch, out))
    (out / "expected.json.xz").write_bytes(lzma.compress(json.dumps(expected).encode()))
    for name in ("single", "cluster", "members"):
        content = expected[name]
        print(f"{name}: {content['nodes']} nodes, {content['edges']} edges, {content['digest']}")


if __name__ == "__main__":
    main()
