"""One trial: a file is damaged, and the outcome is compared with the model.

A trial returns "exact" or "named", and raises Failure for any other outcome.
"""

import dataclasses
import json
import subprocess
from pathlib import Path
from typing import Any, Callable

from prod.testing.launcher.nodes import (Cluster, Failure, Node, Programs, attempt, eventually,
                                         expect_equal)
from damage import Damage
from model import Model
from originals import Originals, await_log_mark, copy, log_segments

_ERROR_STATUSES = (1, 2)
_EXIT_UNAVAILABLE = 3
_PATIENCE_SECONDS = 60


class _QuietCluster(Cluster):
    def print_logs(self) -> None:
        """Most trials end with an expected exception."""


class Refusal(Exception):
    """A program has failed in an orderly way. The argument is what it said."""


@dataclasses.dataclass
class Trial:
    folder: Path
    programs: Programs
    damage: Damage
    originals: Originals
    while_running: bool
    names: tuple[str, ...] = ()  # an error must contain one of them

    def run(self, steps: Callable[["Trial"], None]) -> str:
        try:
            steps(self)
        except Refusal as refusal:
            if any(name in str(refusal) for name in self.names):
                return "named"
            raise Failure(f"the error does not name {self.names}: {refusal}") from None
        return "exact"

    def cluster(self, size: int = 1) -> Cluster:
        """Its last node has the bad disk."""
        cluster = _QuietCluster(self.folder, self.programs, size, shards=2)
        cluster.nodes[-1].server = self.folder / "on_bad_disk"
        return cluster

    def hit(self, paths: list[Path]) -> None:
        if not paths:
            raise Failure("there is no file of this kind")
        path = self.damage.random.choice(sorted(paths))
        self.names = (path.name,)
        self.damage.apply(path)


def _refusal_of(node: Node, said: str = "") -> Refusal:
    if not node.running() and node.wait() not in _ERROR_STATUSES:
        raise Failure(f"{node.name} ended with status {node.wait()}: {node.log()[-2000:]}")
    errors = [line for line in node.log().splitlines() if f" info {node.name} " not in line]
    return Refusal("\n".join([said, *errors]))


def _start(cluster: Cluster) -> None:
    """Starts the nodes that are not running."""
    node = cluster.nodes[-1]
    for each in cluster.nodes:
        if not each.running():
            each.log_file.unlink(missing_ok=True)
            cluster.configure(each)
            each.start()
    eventually("the node is ready or ends",
               lambda: not node.running() or "server: ready" in node.log(), _PATIENCE_SECONDS)
    if not node.running():
        raise _refusal_of(node)


def _rows(cluster: Cluster, query: str) -> Any:
    """The timeout begins short, because the CLI waits that long for a node that has stopped."""
    node = cluster.nodes[-1]
    for seconds in (1, 2, 8, _PATIENCE_SECONDS):
        result = cluster.attempt("--format", "json", "--timeout", seconds, "query", query,
                                 at=node.client)
        if result.returncode == 0:
            return json.loads(result.stdout)["rows"]
        if result.returncode != _EXIT_UNAVAILABLE or not node.running():
            break
    raise _refusal_of(node, result.stderr[-2000:])


def _compare(cluster: Cluster, model: Model) -> None:
    for query, expected in model.answers().items():
        rows = _rows(cluster, query)
        if rows != expected:
            raise Failure(f"SILENT DAMAGE: {query[:60]}... returns {len(rows)} rows that differ "
                          f"from the {len(expected)} of the model")


def _require_success(result: subprocess.CompletedProcess[str]) -> None:
    if result.returncode in _ERROR_STATUSES:
        raise Refusal(result.stderr)
    expect_equal(f"exit status after '{result.stderr}'", result.returncode, 0)


Finder = Callable[[Trial, Path], list[Path]]


def matching(pattern: str) -> Finder:
    return lambda trial, folder: list(folder.glob(pattern))


def later_tables(trial: Trial, data: Path) -> list[Path]:
    return trial.originals.later_tables(data)


def newest_segment(trial: Trial, data: Path) -> list[Path]:
    return log_segments(data.parent)[-1:]


def any_segment(trial: Trial, data: Path) -> list[Path]:
    return log_segments(data.parent)


def node_file(find: Finder, used: bool = True) -> Callable[[Trial], None]:
    """Damages a file of a node, or of a restored folder before the first start."""
    def steps(trial: Trial) -> None:
        model = trial.originals.model.after(2 if used else 0)
        with trial.cluster() as cluster:
            data = cluster.nodes[0].home / "data"
            copy(trial.originals.used if used else trial.originals.restored, data)
            if trial.while_running:
                _start(cluster)
                await_log_mark(data.parent)
            trial.hit(find(trial, data))
            if trial.while_running:
                _compare(cluster, model)
                cluster.kill()
            _start(cluster)
            _compare(cluster, model)
    return steps


def restore_input(source: str, pattern: str = "") -> Callable[[Trial], None]:
    """Damages one of `Originals.files`, or the objects in it that match, and restores it."""
    def steps(trial: Trial) -> None:
        with trial.cluster() as cluster:
            node, path = cluster.nodes[0], trial.folder / f"input-{source}"
            copy(trial.originals.files / source, path)
            trial.hit(list(path.glob(pattern)) if pattern else [path])
            flags = ["--from", f"file://{path}"] if pattern else ["--snapshot", str(path)]
            if source == "delta":
                copy(trial.originals.restored, node.home / "data")
                flags.append("--incremental")
            _require_success(attempt(node.server, "restore", *flags, "--data-dir",
                                     node.home / "data"))
            _start(cluster)
            _compare(cluster, trial.originals.model.after(0 if "full" in source else 1))
    return steps


def staged_snapshot(trial: Trial) -> None:
    """The founder of a cluster sends its restored shards to the other nodes."""
    with trial.cluster(size=3) as cluster:
        node = cluster.nodes[-1]
        copy(trial.originals.restored, cluster.nodes[0].home / "data")
        trial.names = ("stage-",)
        trial.damage.apply_when_read(node.home / "raft/log/stage-")
        cluster.launch()
        eventually("a staged snapshot is read", trial.damage.was_read, _PATIENCE_SECONDS)
        eventually("the node refuses or installs the snapshot",
                   lambda: not node.running() or "stage-" in node.log() or
                   node.log().count("installed a snapshot") > cluster.shards, _PATIENCE_SECONDS)
        if trial.damage.fault == "fail":
            trial.damage.plan.unlink()  # so that the next transfer can succeed
        if not node.running():
            raise _refusal_of(node)
        cluster.wait_healthy(*cluster.nodes)
        cluster.digest()
        _compare(cluster, trial.originals.model)
