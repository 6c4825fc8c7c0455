#!/usr/bin/env python3
"""Restores an invented Milestone 2 folder with the real programs and queries the result.

    restore_test.py GRAPHDB GRAPHDB-CLI
"""

import json
import os
import struct
import subprocess
import sys
import tempfile
import zlib
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from prod.testing.launcher.nodes import Cluster, Programs, expect_equal  # noqa: E402

_SNAPSHOT = {
    "Nodes": {"1": {"ID": 1, "Labels": ["Pier", ""], "CreatedAt": 1700000000},
              "2": {"ID": 2, "TenantID": "other", "Labels": ["Pier"]}},
    "Edges": {"1": {"ID": 1, "FromNodeID": 1, "ToNodeID": 2, "Type": "FERRY", "Weight": 0.5},
              "2": {"ID": 2, "FromNodeID": 1, "ToNodeID": 7, "Type": "FERRY", "Weight": 1}},
    "NextNodeID": 5000, "NextEdgeID": 3,
}
_UPDATE = {"NodeID": 2, "Properties": {"name": {"Type": 0, "Data": "TG9n"}}}
_FLAGS = ["--drop-dangling-edges", "--drop-invalid-names", "--merge-tenants"]


def write_source(folder):
    (folder / "wal").mkdir(parents=True)
    (folder / "snapshot.json").write_text(json.dumps(_SNAPSHOT))
    payload = json.dumps(_UPDATE).encode()
    (folder / "wal" / "wal.log").write_bytes(
        struct.pack("<QBI", 1, 1, len(payload)) + payload
        + struct.pack("<Iq", zlib.crc32(payload), 0))


def check(programs, folder, cluster):
    def restore(status, texts, source, *flags):
        result = subprocess.run(
            [programs.server, "restore", "--snapshot", source, "--data-dir", home / "data", *flags],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        expect_equal(result.stdout, result.returncode, status)
        expect_equal(result.stdout, [text for text in texts if text not in result.stdout], [])

    source, home = folder / "source", cluster.nodes[0].home
    write_source(source)
    restore(2, _FLAGS, source)
    restore(2, ["is not a delta"], source, "--incremental")
    restore(2, ["--key-file", "cannot open"], source, "--key-file", folder / "absent")
    restore(2, ["--temp-dir"], source, "--temp-dir", folder / "absent")
    (folder / "empty.json").touch()
    restore(1, ["the file is empty"], folder / "empty.json", *_FLAGS)
    expect_equal("files after refusals", os.listdir(home), [])
    for path in (source, source / "snapshot.json"):  # The second run repeats the first.
        restore(0, ["1 record applied", "restored 2 nodes and 1 edge"], path, *_FLAGS,
                "--property-prefix", "old_")
    expect_equal("files after the restore", os.listdir(home), ["data"])

    cluster.start()
    expect_equal("the graph", cluster.rows(
        "MATCH (a:Pier)-[r:FERRY]->(b) "
        "RETURN id(a), a.old_created_at, id(r), r.old_weight, id(b), b.name"),
        [[1, 1700000000, 1, 0.5, 2, "Log"]])
    created = cluster.json("exec", "CREATE (n) RETURN id(n)")["rows"][0][0]
    expect_equal(f"the new id {created} was never used before", created >= 5000, True)
    cluster.cli("snapshot", "create", folder / "own.jsonl")
    restore(2, ["remove the flags"], folder / "own.jsonl", "--merge-tenants")


def main():
    with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as name:
        programs = Programs(*map(Path, sys.argv[1:]))
        with Cluster(Path(name), programs, size=1) as cluster:
            check(programs, Path(name), cluster)
    print("ok")


if __name__ == "__main__":
    main()
