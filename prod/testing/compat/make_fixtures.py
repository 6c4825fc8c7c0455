#!/usr/bin/env python3
"""Writes the stored folders and snapshots of a release, using that release's programs.

    make_fixtures.py --bin DIR --out prod/testing/compat/COMMIT

DIR holds graphdb and graphdb-cli of the release. The script also needs protoc and curl,
because only the gRPC API can write a bytes value. All data is invented.
docs/formats/README.md describes the files.
"""

import argparse
import json
import lzma
import shutil
import struct
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path
from typing import Any, Callable

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from prod.testing.compat import features  # noqa: E402
from prod.testing.launcher.nodes import Cluster, Programs, eventually, expect_equal  # noqa: E402

_ROOT = Path(__file__).resolve().parents[3]
# A node may try the addresses in its folders before it learns the new ones. No test listens here.
_HOST = "127.93.59.90"
_BACKFILL_KEYS_PER_SECOND = 20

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
    features.execute(cluster, features.TEMPORAL_WRITES + features.FIRST_DEFINITIONS)


def write_second_half(cluster: Cluster) -> None:
    features.execute(cluster, _LATER_WRITES + features.LATER_DEFINITIONS)


def describe(cluster: Cluster) -> dict[str, Any]:
    return {**features.definitions(cluster), **cluster.content()}


def new_cluster(folder: Path, programs: Programs, size: int, shards: int = 3) -> Cluster:
    cluster = Cluster(folder, programs, size, shards)
    for node in cluster.nodes:
        node.move(_HOST)
    return cluster


def pack(folder: Path, archive: Path) -> None:
    def without_machine_details(member: tarfile.TarInfo) -> tarfile.TarInfo | None:
        name = Path(member.name).name
        if name in ("config.yaml", "stderr.log", "LOG") or name.startswith("LOG.old"):
            return None
        member.uid = member.gid = member.mtime = 0
        member.uname = member.gname = ""
        return member

    with tarfile.open(archive, "w:xz") as tar:
        for home in sorted(folder.iterdir()):
            tar.add(home, home.name, filter=without_machine_details)


def make_single(programs: Programs, scratch: Path, out: Path) -> dict[str, Any]:
    """A node that stopped in order, its snapshot, a chain of deltas, and a restored folder."""
    snapshot, chain = scratch / "snapshot.jsonl", scratch / "chain"
    chain.mkdir()
    files: list[Path] = []
    states = []
    with new_cluster(scratch / "single", programs, size=1) as cluster:
        def extend_chain() -> None:
            base = ["--incremental", "--base", str(files[-1])] if files else []
            files.append(chain / f"{len(files)}.jsonl")
            cluster.cli("snapshot", "create", files[-1], *base)
            states.append(describe(cluster))

        cluster.start()
        write_first_graph(cluster)
        eventually("the node can keep holds",
                   lambda: cluster.attempt("readonly", "disable").returncode == 0)
        extend_chain()
        for statements in (features.TEMPORAL_WRITES, features.FIRST_DEFINITIONS + _LATER_WRITES,
                           features.LATER_DEFINITIONS):
            features.execute(cluster, statements)
            extend_chain()
        features.create_users(cluster)
        cluster.cli("snapshot", "create", snapshot)
        cluster.stop()
    pack(cluster.folder, out / "single.tar.xz")
    pack(chain, out / "chain.tar.xz")
    (out / "snapshot.jsonl.xz").write_bytes(lzma.compress(snapshot.read_bytes()))
    restored = Cluster(scratch / "restored", programs, size=1)
    restored.nodes[0].restore(files[0])
    for delta in files[1:]:
        restored.nodes[0].restore(delta, "--incremental")
    pack(restored.folder, out / "restored.tar.xz")
    return {"single": states[-1], "chain": states}


def make_cluster(programs: Programs, scratch: Path, out: Path) -> dict[str, Any]:
    """Three nodes whose engines hold the first writes; the later ones are only in the logs."""
    with new_cluster(scratch / "cluster", programs, size=3) as cluster:
        cluster.start()
        write_first_half(cluster)
        features.create_users(cluster)
        cluster.stop()
        cluster.start()
        flushed = sorted(cluster.folder.rglob("*.sst"))
        write_second_half(cluster)
        state = describe(cluster)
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
        state = {"placement": features.placement(cluster), "members": describe(cluster)}
    pack(cluster.folder, out / "members.tar.xz")
    return state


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
        state = {"migration_id": status["migration_id"], "graph": describe(source)}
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


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin", type=Path, required=True)
    parser.add_argument("--out", type=Path, required=True)
    options = parser.parse_args()
    options.out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as scratch:
        where = Programs.in_folder(options.bin), Path(scratch), options.out
        expected = {**make_single(*where), **make_cluster(*where), **make_members(*where),
                    **make_migration("backfilling", copy_a_part, *where),
                    **make_migration("streaming", copy_and_follow, *where)}
    (options.out / "expected.json.xz").write_bytes(lzma.compress(json.dumps(expected).encode()))
    for name in ("single", "cluster", "members"):
        content = expected[name]
        print(f"{name}: {content['nodes']} nodes, {content['edges']} edges, {content['digest']}")


if __name__ == "__main__":
    main()
