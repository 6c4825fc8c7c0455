"""The intact files that trials copy. Each is made once."""

from pathlib import Path
from typing import Iterable

from prod.testing.launcher.nodes import Cluster, Failure, Programs, eventually, run
from damage import BLOCK_BYTES, written_bytes
from model import Model

# A restore begins a table file for every 24 MiB, before compression. So this graph has three in
# one level, and a backup of several parts, although it takes little space.
WIDE = Model(padding=32_000)
NARROW = Model(padding=40)
_LOG_MARK = b"GRLB\x01\x00\x02"  # docs/formats/raft-log.md


def copy(source: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    run("cp", "-rT", "--sparse=always", source, target)


def log_segments(home: Path) -> list[Path]:
    """Oldest first, and without spare ones."""
    return [path for path in sorted(home.glob("data/raft/log/raft-*.log")) if written_bytes(path)]


def await_log_mark(home: Path) -> None:
    """Until a mark follows it, damage to the last write cannot be told from a torn write."""
    def marked() -> bool:
        content = written_bytes(log_segments(home)[-1])
        return content.startswith(_LOG_MARK, (len(content) - 1) // BLOCK_BYTES * BLOCK_BYTES)
    eventually("the log ends with a mark", marked)


def _execute(cluster: Cluster, statements: Iterable[str]) -> None:
    for statement in statements:
        cluster.cli("exec", statement)


class Originals:
    def __init__(self, folder: Path, programs: Programs, model: Model) -> None:
        self.folder = folder
        self.programs = programs
        self.model = model
        # Has `full` and `full.zst` from before the first change, and `delta` and `backup` after it.
        self.files = self._make_files()
        # A data folder on which no node has run.
        self.restored = self._make_restored()
        # A data folder with the first change in a table file, and the second only in the log.
        self.used = self._make_used()

    def _make_files(self) -> Path:
        files = self.folder / "files"
        files.mkdir(parents=True)
        with Cluster(self.folder / "source", self.programs, size=1) as cluster:
            cluster.start()
            _execute(cluster, self.model.creation())
            cluster.cli("snapshot", "create", files / "full.zst")
            if self.model == NARROW:
                cluster.cli("snapshot", "create", files / "full")
            cluster.cli("backup", "start", "--to", f"file://{files}/backup",
                        "--flush-every", "300ms")
            cluster.cli("backup", "status", "--wait-current")
            _execute(cluster, self.model.after(1).last_change())
            cluster.cli("snapshot", "create", "--incremental", "--base", files / "full.zst",
                        files / "delta")
            cluster.cli("backup", "status", "--wait-current")
        return files

    def _make_restored(self) -> Path:
        data = self.folder / "restored"
        run(self.programs.server, "restore", "--snapshot", self.files / "full.zst",
            "--data-dir", data)
        return data

    def _make_used(self) -> Path:
        with Cluster(self.folder / "used", self.programs, size=1) as cluster:
            home = cluster.nodes[0].home
            copy(self.restored, home / "data")
            cluster.start()
            _execute(cluster, self.model.after(1).last_change())
            cluster.stop()
            cluster.start()
            _execute(cluster, self.model.after(2).last_change())
            await_log_mark(home)
        return home / "data"

    def later_tables(self, data: Path) -> list[Path]:
        """The files of the restored graph that follow another one in their level."""
        ingested = [data / "engine" / path.name
                    for path in sorted(self.restored.glob("engine/*.sst"))
                    if path.stat().st_size > 4 * BLOCK_BYTES][1:]
        if len(ingested) < 2 or not all(path.exists() for path in ingested):
            raise Failure("the graph no longer has three table files in one level")
        return ingested
