#!/usr/bin/env python3
"""Opens what a release wrote with the current programs.

    compat_test.py CASE FIXTURE-FOLDER GRAPHDB GRAPHDB-CLI

Each case requires the digest and the elements that the release reported, then writes,
kills the nodes and requires the same graph after a restart. If the release had indexes,
constraints and users, they must still work.
"""

import contextlib
import errno
import json
import lzma
import os
import shutil
import socket
import sys
import tarfile
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from prod.testing.compat import features  # noqa: E402
from prod.testing.launcher.nodes import (Cluster, Failure, Programs, attempt,  # noqa: E402
                                         expect_equal, retry, run)

# Before cluster version 4, the peer addresses are part of a node's identity, so the cluster of
# da933b8 opens only under the addresses that it was written with. No other test uses these hosts.
_FIRST_RELEASE = "da933b8"
_FIRST_RELEASE_PEERS = ["127.93.59.81:17933", "127.93.59.82:17933", "127.93.59.83:17933"]


@contextlib.contextmanager
def stored_addresses(cluster):
    """Gives the nodes the addresses of da933b8; concurrent runs on one machine take turns.

    The lock is an abstract socket. Like the addresses, it belongs to the network namespace
    and is released when the process ends.
    """
    with socket.socket(socket.AF_UNIX) as lock:
        def acquire():
            try:
                lock.bind("\0graphdb-compat-stored-peers")
            except OSError as error:
                if error.errno != errno.EADDRINUSE:
                    raise
                raise Failure("another compatibility test holds the peer addresses") from error
        retry(240, acquire)
        for node, peer in zip(cluster.nodes, _FIRST_RELEASE_PEERS):
            node.move(peer.split(":")[0])
            node.raft = peer
        yield


def expect_state(cluster, expected):
    state = cluster.content()
    if "indexes" in expected:
        state.update(features.definitions(cluster))
    for name, value in expected.items():
        # As text, so that 1 differs from 1.0 and 0.0 from -0.0.
        expect_equal(name, json.dumps(state[name]), json.dumps(value))


def check(cluster, expected):
    expect_state(cluster, expected)
    if "indexes" in expected:
        features.check_indexes_and_values(cluster)

    cluster.cli("exec", "MATCH (a:Stop {number: 2}) SET a.seen = true "
                "CREATE (a)-[:AFTER]->(:Upgraded {number: 100})")
    written = cluster.content()
    expect_equal("counts after a write", (written["nodes"], written["edges"]),
                 (expected["nodes"] + 1, expected["edges"] + 1))
    cluster.kill()
    cluster.start()
    expect_equal("graph after a restart", cluster.content(), written)
    expect_equal("the new relationship", cluster.rows(
        "MATCH (a)-[:AFTER]->(b:Upgraded) RETURN a.seen, b.number"), [[True, 100]])


def lasting_parts(snapshot):
    """Returns what two snapshots of one graph have in common, with the records as they are."""
    header, *lines = snapshot.split("\n")
    fields = json.loads(header)
    return ([fields.get(name) for name in ("ver", "min_reader", "required_features", "indexes")],
            [line for line in lines if line.startswith(('{"r":"n"', '{"r":"e"'))])


class Cases:
    def __init__(self, fixtures, programs, folder):
        self.fixtures = fixtures
        self.programs = programs
        self.folder = folder
        self.expected = json.loads(lzma.decompress((fixtures / "expected.json.xz").read_bytes()))

    def _unpack(self, name):
        with tarfile.open(self.fixtures / f"{name}.tar.xz") as tar:
            tar.extractall(self.folder)

    def _reopen(self, name, size):
        self._unpack(name)
        cluster = Cluster(self.folder, self.programs, size)
        first = self.fixtures.name == _FIRST_RELEASE
        with stored_addresses(cluster) if first and size > 1 else contextlib.nullcontext(), cluster:
            cluster.env.update({} if first else features.ADMIN)
            cluster.start()
            check(cluster, self.expected[name])
            if not first:
                features.check_users(cluster)

    def single(self):
        self._reopen("single", size=1)

    def cluster(self):
        self._reopen("cluster", size=3)

    def restored(self):
        self._unpack("restored")
        with Cluster(self.folder, self.programs) as cluster:
            cluster.start()
            check(cluster, self.expected["single"])

    def snapshot(self):
        file = self.folder / "snapshot.jsonl"
        file.write_bytes(lzma.decompress((self.fixtures / "snapshot.jsonl.xz").read_bytes()))
        run(self.programs.cli, "snapshot", "verify", file)
        with Cluster(self.folder, self.programs, size=1) as cluster:
            cluster.nodes[0].restore(file)
            cluster.start()
            features.definitions(cluster)
            expect_equal("the snapshot written again", lasting_parts(cluster.cli("export")),
                         lasting_parts(file.read_text()))
            check(cluster, self.expected["single"])

    def chain(self):
        """Each file leads to the state in which it was written, and none can be left out."""
        self._unpack("chain")
        files = sorted(self.folder.glob("*.jsonl"))
        run(self.programs.cli, "snapshot", "verify", *files)
        restoring = Cluster(self.folder / "restoring", self.programs, size=1).nodes[0]
        for file, expected in zip(files, self.expected["chain"], strict=True):
            restoring.restore(file, *([] if file == files[0] else ["--incremental"]))
            if file == files[0]:
                gap = attempt(self.programs.server, "restore", "--incremental", "--snapshot",
                              files[2], "--data-dir", restoring.home / "data")
                expect_equal(gap.stderr, "snapshot create --incremental" in gap.stderr, True)
            with Cluster(self.folder / file.stem, self.programs, size=1) as cluster:
                shutil.copytree(restoring.home / "data", cluster.nodes[0].home / "data")
                cluster.start()
                (check if file == files[-1] else expect_state)(cluster, expected)

    def members(self):
        self._unpack("members")
        placement = self.expected["placement"]
        with Cluster(self.folder, self.programs, size=5, shards=4) as cluster:
            cluster.members = [node for node in cluster.nodes if node.name in placement["members"]]
            cluster.start()
            expect_equal("members and placement", features.placement(cluster), placement)
            check(cluster, self.expected["members"])

    def _finish_migration(self, phase, *commands):
        self._unpack(phase)
        graph = self.expected[phase]["graph"]
        with (Cluster(self.folder / "source", self.programs, size=1) as source,
              Cluster(self.folder / "target", self.programs) as target):
            source.launch()
            target.start()
            status = target.json("migrate", "status")
            expect_equal("the migration", (status["migration_id"], status["phase"]),
                         (self.expected[phase]["migration_id"], phase))
            features.expect_refused(target.attempt("exec", "CREATE ()"), "is a shadow")
            expect_state(source, graph)
            for command in (*commands, f"start --source {source.addresses()}",
                            "status --wait-synced", "verify", "cutover"):
                target.cli("--timeout", 90, "migrate", *command.split())
            features.expect_refused(source.attempt("exec", "CREATE ()"), "has been migrated")
            check(target, graph)
            for command in ("status --wait-synced", "verify", "finalize", "audit"):
                target.cli("--timeout", 90, "migrate", *command.split())

    def backfilling(self):
        self._finish_migration("backfilling", "throttle 0", "resume")

    def streaming(self):
        self._finish_migration("streaming")


def main():
    case, fixtures, server, cli = sys.argv[1], *map(Path, sys.argv[2:])
    with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as folder:
        getattr(Cases(fixtures, Programs(server, cli), Path(folder)), case)()
    print(f"{case} of {fixtures.name}: ok")


if __name__ == "__main__":
    main()
