#!/usr/bin/env python3
"""Opens what a release wrote with the current programs.

    compat_test.py --bin DIR [--bin DIR]... FIXTURE-FOLDER [CASE]...

The folders DIR hold graphdb, graphdb-cli and graphdb-sim. FIXTURE-FOLDER is any output of
make_fixtures.py, and by default every case runs for which it has a file.

A case requires the digest and the elements that the release reported, then writes, kills the
nodes and requires the same graph after a restart. Indexes, constraints, users, feeds and backups
must give the answers that follow from what was written.
"""

import argparse
import contextlib
import errno
import functools
import io
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import traceback
from pathlib import Path
from typing import Any, Callable

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from prod.testing.compat import (analyzers, archives, features, history, kinds,  # noqa: E402
                                 operations)
from prod.testing.launcher.cases import Outcome, run_all  # noqa: E402
from prod.testing.launcher.nodes import (Cluster, Failure, Programs, attempt,  # noqa: E402
                                         eventually, expect_equal, retry, run)

# Before cluster version 4, the peer addresses are part of a node's identity, so the cluster of
# da933b8 opens only under the addresses that it was written with. No other test uses these hosts.
_FIRST_RELEASE_PEERS = ["127.93.59.81:17933", "127.93.59.82:17933", "127.93.59.83:17933"]
_HELD_CLUSTER_VERSION = 5
_EXIT_REPLAY_DIFFERS = 4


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


def has(expected: dict[str, Any], part: str) -> bool:
    return part in expected.get("parts", [])


def start(cluster: Cluster, expected: dict[str, Any]) -> None:
    cluster.env.update(features.ADMIN if has(expected, "users") else {})
    cluster.start()


def expect_match(text: str, pattern: str) -> None:
    if not re.search(pattern, text):
        raise Failure(f"got {text!r}, expected a match of {pattern!r}")


def expect_state(cluster, expected):
    state = cluster.content()
    if "indexes" in expected:
        state.update(features.definitions(cluster))
    for name, value in expected.items():
        if name == "parts":
            continue
        # As text, so that 1 differs from 1.0 and 0.0 from -0.0.
        expect_equal(name, json.dumps(state[name]), json.dumps(value))


def check(cluster, expected):
    expect_state(cluster, expected)
    if "indexes" in expected:
        features.check_indexes_and_values(cluster)
    if has(expected, "kinds"):
        kinds.check(cluster)
    if has(expected, "analyzers"):
        analyzers.check(cluster, analyzers.SAMPLES)
    if has(expected, "analyzers_2"):
        analyzers.check(cluster, analyzers.SAMPLES_2)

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
    if has(expected, "users"):
        features.check_users(cluster)


def lasting_parts(snapshot):
    """Returns what two snapshots of one graph have in common, with the records as they are."""
    header, *lines = snapshot.split("\n")
    fields = json.loads(header)
    return ([fields.get(name)
             for name in ("ver", "min_reader", "required_features", "indexes", "users")],
            [line for line in lines if line.startswith(('{"r":"n"', '{"r":"e"'))])


class Cases:
    """Each public method opens the file of its name."""

    def __init__(self, fixtures: Path, find_program: Callable[[str], Path], folder: Path) -> None:
        self.fixtures = fixtures
        self.programs = Programs(find_program("graphdb"), find_program("graphdb-cli"))
        self.find_program = find_program
        self.folder = folder
        self.expected = archives.read_expected(fixtures)

    def _unpack(self, name: str, below: str = "") -> None:
        archives.unpack(self.fixtures / f"{name}.tar.xz", self.folder / below)

    def _reopen(self, name, size):
        self._unpack(name)
        cluster = Cluster(self.folder, self.programs, size)
        first = "indexes" not in self.expected[name]
        # The first two releases list no parts.
        expected = {"parts": [] if first else ["users"], **self.expected[name]}
        with stored_addresses(cluster) if first and size > 1 else contextlib.nullcontext(), cluster:
            start(cluster, expected)
            if has(expected, "kinds"):
                features.expect_unique_keys(cluster, "ONLINE")
            check(cluster, expected)

    def single(self):
        self._reopen("single", size=1)
        self._expect_extent_is_read()

    def _expect_extent_is_read(self) -> None:
        """A node would ignore an extent that it cannot read, and open a shortened manifest."""
        self._unpack("single", below="shortened")
        for extent in (self.folder / "shortened").rglob("GRAPHDB-EXTENT"):
            manifest = extent.with_name(extent.with_name("CURRENT").read_text().strip())
            synced = int.from_bytes(extent.read_bytes()[12:20], "little")
            os.truncate(manifest, synced - 1)
            with Cluster(self.folder / "shortened", self.programs, size=1) as cluster:
                cluster.launch()
                expect_equal("the node refuses to start", cluster.nodes[0].wait() != 0, True)
                expect_match(cluster.nodes[0].log(), manifest.name)

    def cluster(self):
        self._reopen("cluster", size=3)

    def _found(self, name: str, expected: dict[str, Any], size: int) -> None:
        self._unpack(name)
        with Cluster(self.folder, self.programs, size) as cluster:
            start(cluster, expected)
            check(cluster, expected)

    def restored(self) -> None:
        self._found("restored", self.expected["single"], size=3)

    def restored_users(self) -> None:
        self._found("restored_users", self.expected["restored_users"], size=1)

    def snapshot(self):
        file = archives.decompress(self.fixtures / "snapshot.jsonl.xz", self.folder)
        again, expected = self.folder / "again.jsonl", self.expected["single"]
        run(self.programs.cli, "snapshot", "verify", file)
        with Cluster(self.folder, self.programs, size=1) as cluster:
            cluster.nodes[0].restore(file)
            start(cluster, expected)
            features.definitions(cluster)
            if has(expected, "users"):
                expect_match(file.read_text(), r'"required_features":\["index_kinds","users"\]')
                cluster.cli("snapshot", "create", again)
            else:
                again.write_text(cluster.cli("export"))
            expect_equal("the snapshot written again", lasting_parts(again.read_text()),
                         lasting_parts(file.read_text()))
            check(cluster, expected)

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
                start(cluster, expected)
                (check if file == files[-1] else expect_state)(cluster, expected)

    def members(self):
        self._unpack("members")
        placement = self.expected["placement"]
        with Cluster(self.folder, self.programs, size=5, shards=4) as cluster:
            cluster.members = [node for node in cluster.nodes if node.name in placement["members"]]
            cluster.start()
            expect_equal("members and placement", features.placement(cluster), placement)
            check(cluster, self.expected["members"])

    def installing(self) -> None:
        """The third node must read the staged file, so the others start only afterwards."""
        self._unpack("installing")
        with Cluster(self.folder, self.programs) as cluster:
            *others, node = cluster.nodes
            cluster.configure(node)
            node.start()
            eventually("the node finishes the installation", lambda: re.search(
                "(?s)redoing the install.*installed a snapshot", node.log()))
            for other in others:
                cluster.configure(other)
                other.start()
            cluster.wait_healthy(*cluster.nodes)
            check(cluster, self.expected["installing"])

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

    def held(self) -> None:
        """No config key holds the version here, so the stored hold must."""
        self._unpack("held")
        newer = "CREATE TEXT INDEX newer FOR (e:Entry) ON (e.text)"
        with Cluster(self.folder, self.programs) as cluster:
            start(cluster, self.expected["held"])
            expect_state(cluster, self.expected["held"])
            history.expect_entries(cluster, history.BEFORE_MOMENT)
            features.expect_unique_keys(cluster, "UNAVAILABLE")
            for command in (("exec", newer),
                            ("exec", "CREATE FULLTEXT INDEX f FOR (e:Entry) ON EACH [e.text]"),
                            ("backup", "status"), ("changes", "--until-now"),
                            ("query", "--at", 1, "MATCH (n) RETURN n")):
                features.expect_refused(cluster.attempt(*command), "cluster upgrade finalize")
            status = cluster.json("cluster", "upgrade", "status")
            expect_equal("the held version", (status["cluster_version"], status["held"]),
                         (_HELD_CLUSTER_VERSION, True))
            cluster.cli("--timeout", 90, "cluster", "upgrade", "finalize")
            features.wait_for_unique_keys(cluster)
            check(cluster, self.expected["held"])
            cluster.cli("exec", newer)

    def _restore_backup(self, name: str, *flags: object) -> subprocess.CompletedProcess[str]:
        """Fills the first node of the cluster `name`, without the config of this machine."""
        cluster = Cluster(self.folder / name, self.programs, size=1)
        node, = cluster.nodes
        cluster.configure(node)
        return attempt(self.programs.server, "restore", "--from", f"file:{self.folder}/backup",
                       "--config", node.config_file, "--data-dir", node.home / "data", *flags)

    def _expect_restored(self, name: str, graph: dict[str, Any], *flags: object) -> None:
        result = self._restore_backup(name, *flags)
        expect_equal(result.stderr, result.returncode, 0)
        expect_match(result.stdout, f"digest {graph['digest']}")

    def operations(self) -> None:
        """The feed, the readable past and the backup continue where the release left them."""
        self._unpack("operations")
        self._unpack("backup", below="backup")
        moment = self.expected["backup"]["moment"]
        with Cluster(self.folder, self.programs, len(operations.ZONES),
                     operations.SHARDS) as cluster:
            operations.start_and_check_settings(cluster)
            expect_state(cluster, self.expected["backup"]["graph"])
            history.write(cluster, history.AFTER_UPGRADE)
            status = operations.wait_for_backup(cluster)
            expect_equal("gaps of the backup", status["gaps"], 0)
            expect_equal("the full snapshot is that of the release",
                         status["last_full"]["timestamp"] < moment["timestamp"], True)
            history.expect_feed(cluster, moment, history.AFTER_MOMENT + history.AFTER_UPGRADE)
            for at in ("timestamp", "time"):
                history.expect_entries(cluster, history.BEFORE_MOMENT, "--at", moment[at])
            cluster.cli("backup", "verify")
            self._expect_restored("continued", cluster.digest())

    def _check_backup(self, expected: dict[str, Any], *flags: object) -> None:
        moment, graph = expected["moment"], expected["graph"]
        for at in ("timestamp", "time"):
            self._expect_restored(at, moment["graph"], "--at", moment[at], *flags)
        with Cluster(self.folder / "time", self.programs, size=1) as cluster:
            cluster.start()
            history.expect_entries(cluster, history.BEFORE_MOMENT)
        self._expect_restored("newest", graph, *flags)
        with Cluster(self.folder / "newest", self.programs, size=1) as cluster:
            start(cluster, graph)
            history.expect_entries(cluster, history.BEFORE_MOMENT + history.AFTER_MOMENT)
            check(cluster, graph)

    def backup(self) -> None:
        self._unpack("backup", below="backup")
        self._check_backup(self.expected["backup"])

    def encrypted_backup(self) -> None:
        self._unpack("encrypted_backup", below="backup")
        keys = self.folder / "keys"
        features.expect_refused(self._restore_backup("refused"), "no key was given", status=2)
        for key in operations.BACKUP_KEYS:
            keys.write_text(key)
            features.expect_refused(self._restore_backup("refused", "--key-file", keys),
                                    "a key that is not in", status=2)
        keys.write_text("\n".join(operations.BACKUP_KEYS))
        self._check_backup(self.expected["encrypted_backup"], "--key-file", keys)

    def bundle(self) -> None:
        file = archives.decompress(self.fixtures / "bundle.json.xz", self.folder)
        report = run(self.find_program("graphdb-sim"), "rehearse", "--bundle", file, "--seed", 1)
        expect_match(report, f"on {len(operations.ZONES)} nodes with {operations.SHARDS} shards")
        for name, zone in operations.ZONES.items():
            expect_match(report, f"{name} is {name} in {zone}")
        expect_match(report, f"{operations.RESTARTED_NODE} (is killed|loses power)")

    def recording(self) -> None:
        """Another build must read the whole file, but may refuse to repeat the run."""
        file = archives.decompress(self.fixtures / "recording.txt.xz", self.folder)
        result = attempt(self.find_program("graphdb-sim"), "serve", "--replay", file, "--verbose")
        if result.returncode == 0:
            expect_match(result.stdout, re.escape(operations.RECORDED_STATEMENT))
        else:
            features.expect_refused(result, "another version of graphdb-sim wrote it",
                                    status=_EXIT_REPLAY_DIFFERS)


def run_case(fixtures: Path, folders: list[str], case: str) -> Outcome:
    def find(program: str) -> Path:
        if path := shutil.which(program, path=os.pathsep.join(folders)):
            return Path(path)
        raise Failure(f"--bin: no folder holds {program}")

    with contextlib.redirect_stdout(io.StringIO()) as logs, archives.scratch_folder() as folder:
        try:
            getattr(Cases(fixtures, find, folder), case)()
        except Exception:
            return False, logs.getvalue() + traceback.format_exc()
    return True, ""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin", type=os.path.abspath, action="append", required=True)
    parser.add_argument("fixtures", type=lambda path: Path(path).absolute())
    parser.add_argument("cases", nargs="*", default=[])
    options = parser.parse_args()
    fixtures = options.fixtures
    if not (fixtures / "expected.json.xz").is_file():
        parser.error(f"{fixtures} has no expected.json.xz; expected the output of make_fixtures.py")
    stored = sorted({file.name.split(".")[0] for file in fixtures.glob("*.xz")} - {"expected"})
    cases = options.cases or stored
    if not cases or not set(cases) <= set(stored) & vars(Cases).keys():
        parser.error(f"cannot run the cases {cases}; {fixtures} has files for {stored}")
    run_all(functools.partial(run_case, fixtures, options.bin), cases)


if __name__ == "__main__":
    main()
