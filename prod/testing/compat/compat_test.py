#!/usr/bin/env python3
"""Opens what a release wrote with the current programs.

    compat_test.py CASE FIXTURE-FOLDER GRAPHDB GRAPHDB-CLI

Each case requires the digest and the elements that the release reported, then writes,
kills the nodes and requires the same graph after a restart.
"""

import json
import lzma
import os
import sys
import tarfile
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "launcher"))

from nodes import Nodes, Programs, expect_equal, free_addresses, run, stored_peers  # noqa: E402


def unpack(archive, folder):
    with tarfile.open(archive) as tar:
        tar.extractall(folder)


def check(nodes, programs, expected):
    nodes.start_all(programs)
    content = nodes.content(programs)
    for name, value in expected.items():
        # As text, so that 1 differs from 1.0 and 0.0 from -0.0.
        expect_equal(name, json.dumps(content[name]), json.dumps(value))

    nodes.cli(programs, "exec", "MATCH (a:Stop {number: 2}) SET a.seen = true "
              "CREATE (a)-[:AFTER]->(:Upgraded {number: 100})")
    written = nodes.content(programs)
    expect_equal("counts after a write", (written["nodes"], written["edges"]),
                 (expected["nodes"] + 1, expected["edges"] + 1))
    nodes.kill_all()
    nodes.start_all(programs)
    expect_equal("graph after a restart", nodes.content(programs), written)
    expect_equal("the new relationship", nodes.rows(
        programs, "MATCH (a)-[:AFTER]->(b:Upgraded) RETURN a.seen, b.number"), [[True, 100]])


def single(fixtures, programs, folder, expected):
    unpack(fixtures / "single.tar.xz", folder)
    with stored_peers() as peers, Nodes(folder, peers[:1]) as nodes:
        check(nodes, programs, expected["single"])


def cluster(fixtures, programs, folder, expected):
    unpack(fixtures / "cluster.tar.xz", folder)
    with stored_peers() as peers, Nodes(folder, peers) as nodes:
        check(nodes, programs, expected["cluster"])


def restored(fixtures, programs, folder, expected):
    unpack(fixtures / "restored.tar.xz", folder)
    with Nodes(folder, free_addresses(3)) as nodes:
        check(nodes, programs, expected["single"])


def snapshot(fixtures, programs, folder, expected):
    file = folder / "snapshot.jsonl"
    file.write_bytes(lzma.decompress((fixtures / "snapshot.jsonl.xz").read_bytes()))
    run(programs.cli, "snapshot", "verify", file)
    with Nodes(folder, free_addresses(1)) as nodes:
        nodes.home(0).mkdir()
        run(programs.server, "restore", "--snapshot", file, "--data-dir", nodes.home(0) / "data")
        check(nodes, programs, expected["single"])


def main():
    case, fixtures, server, cli = sys.argv[1], *map(Path, sys.argv[2:])
    expected = json.loads(lzma.decompress((fixtures / "expected.json.xz").read_bytes()))
    cases = {test.__name__: test for test in (single, cluster, restored, snapshot)}
    with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as folder:
        cases[case](fixtures, Programs(server, cli), Path(folder), expected)
    print(f"{case} of {fixtures.name}: ok")


if __name__ == "__main__":
    main()
