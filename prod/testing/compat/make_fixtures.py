#!/usr/bin/env python3
"""Writes the stored folders and the snapshot of a release, using that release's programs.

    make_fixtures.py --bin DIR --out prod/testing/compat/COMMIT

DIR holds graphdb and graphdb-cli of the release. The script also needs protoc and curl,
because only the gRPC API can write a bytes value. All data is invented.
"""

import argparse
import json
import lzma
import struct
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "launcher"))

from nodes import Nodes, Programs, expect_equal, run, stored_peers  # noqa: E402

_ROOT = Path(__file__).resolve().parents[3]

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


def write_first_half(nodes: Nodes, programs: Programs) -> None:
    nodes.start_all(programs)
    for statement in _FIRST_WRITES:
        nodes.cli(programs, "exec", statement)
    write_bytes_value(nodes.addresses[0])
    expect_equal("nodes with bytes", nodes.rows(programs, "MATCH (n:Bytes) RETURN count(n)"), [[1]])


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
    """A node that stopped in order, its snapshot, and a folder restored from that snapshot."""
    snapshot = scratch / "snapshot.jsonl"
    with stored_peers() as peers, Nodes(scratch / "single", peers[:1]) as nodes:
        write_first_half(nodes, programs)
        for statement in _LATER_WRITES:
            nodes.cli(programs, "exec", statement)
        content = nodes.content(programs)
        nodes.cli(programs, "snapshot", "create", snapshot)
        nodes.stop_all()
    pack(nodes.folder, out / "single.tar.xz")
    (out / "snapshot.jsonl.xz").write_bytes(lzma.compress(snapshot.read_bytes()))
    home = scratch / "restored" / "node1"
    home.mkdir(parents=True)
    run(programs.server, "restore", "--snapshot", snapshot, "--data-dir", home / "data")
    pack(home.parent, out / "restored.tar.xz")
    return content


def make_cluster(programs: Programs, scratch: Path, out: Path) -> dict[str, Any]:
    """Three nodes whose engines hold the first writes; the later ones are only in the logs."""
    with stored_peers() as peers, Nodes(scratch / "cluster", peers) as nodes:
        write_first_half(nodes, programs)
        nodes.stop_all()
        nodes.start_all(programs)
        flushed = sorted(nodes.folder.rglob("*.sst"))
        for statement in _LATER_WRITES:
            nodes.cli(programs, "exec", statement)
        content = nodes.content(programs)
        nodes.kill_all()
    # The engine has no write-ahead log: without a new table file it has lost the later writes.
    expect_equal("table files after the kill", sorted(nodes.folder.rglob("*.sst")), flushed)
    expect_equal("engines with table files", len({path.parent for path in flushed}), 3)
    pack(nodes.folder, out / "cluster.tar.xz")
    return content


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin", type=Path, required=True)
    parser.add_argument("--out", type=Path, required=True)
    options = parser.parse_args()
    programs = Programs(options.bin / "graphdb", options.bin / "graphdb-cli")
    options.out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as scratch:
        expected = {"single": make_single(programs, Path(scratch), options.out),
                    "cluster": make_cluster(programs, Path(scratch), options.out)}
    (options.out / "expected.json.xz").write_bytes(lzma.compress(json.dumps(expected).encode()))
    for name, content in expected.items():
        print(f"{name}: {content['nodes']} nodes, {content['edges']} edges, {content['digest']}")


if __name__ == "__main__":
    main()
