"""GraphDB and Neo4j as the servers of a contest."""

import contextlib
import dataclasses
from pathlib import Path
from typing import Iterator

from bench.context import Bench
from bench.database import Database
from bench.processes import WAIT_SECONDS_MAX, cpu_seconds, launcher
from tools.neo4j_judge.neo4j_server import NEWEST_VERSION, Neo4jServer

_JAVA_OPTIONS = ["-Xms2g", "-Xmx2g", "-XX:+UseG1GC", "--add-modules=jdk.incubator.vector",
                 # A compiler thread that ended would take its CPU time with it.
                 "-XX:-UseDynamicNumberOfCompilerThreads"]


def _bytes_in(folder: Path, without: str = "") -> int:
    """Leaves out the subfolder `without`, and RocksDB's write-ahead log."""
    total = 0
    for file in folder.rglob("*"):
        with contextlib.suppress(FileNotFoundError):  # A compaction has removed it.
            if without not in file.relative_to(folder).parts and file.suffix != ".log":
                total += file.stat().st_size
    return total


@dataclasses.dataclass
class GraphDb:
    """Clients use the first node."""
    name: str
    database: Database

    @property
    def address(self) -> str:
        return self.database.bolt[0]

    @property
    def pids(self) -> list[int]:
        return self.database.pids

    def cpu_seconds(self) -> float:
        return cpu_seconds(*self.pids)

    def disk_bytes(self) -> int:
        return sum(_bytes_in(node.home / "data", without="raft") for node in self.database.nodes)

    def stop(self) -> None:
        self.database.cluster.stop()

    def start(self) -> None:
        self.database.cluster.launch()
        launcher.eventually("the Bolt port is open", lambda: launcher.is_listening(self.address))


@dataclasses.dataclass
class Neo4j:
    server: Neo4jServer
    name: str = "Neo4j"

    @property
    def address(self) -> str:
        return self.server.address

    @property
    def pids(self) -> list[int]:
        assert self.server.process
        return [self.server.process.pid]

    def compiler_seconds(self) -> float:
        nanoseconds = 0
        for thread in Path(f"/proc/{self.pids[0]}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # It has ended.
                if "CompilerThre" in (thread / "comm").read_text():
                    nanoseconds += int((thread / "schedstat").read_text().split()[0])
        return nanoseconds / 1e9

    def cpu_seconds(self) -> float:
        """Leaves out the JIT compiler, which a server that has run for days no longer needs."""
        return cpu_seconds(*self.pids) - self.compiler_seconds()

    def disk_bytes(self) -> int:
        return _bytes_in(self.server.home / "data" / "databases")

    def stop(self) -> None:
        assert self.server.process
        self.server.process.terminate()
        self.server.process.wait(WAIT_SECONDS_MAX)

    def start(self) -> None:
        self.server.start()


@contextlib.contextmanager
def graphdb(bench: Bench, name: str, import_folder: Path, nodes: int = 1,
            programs: launcher.Programs | None = None) -> Iterator[GraphDb]:
    config = {"query": {"import_dir": str(import_folder)}}
    with bench.graphdb(nodes, config=config, programs=programs) as database:
        yield GraphDb(name, database)


@contextlib.contextmanager
def neo4j(bench: Bench, import_folder: Path) -> Iterator[Neo4j]:
    with bench.folder() as folder, Neo4jServer(folder, NEWEST_VERSION) as server:
        bench.others.add(f"Neo4j {NEWEST_VERSION}")
        server.java_options = _JAVA_OPTIONS
        server.settings |= {"server.memory.pagecache.size": "1g",
                            "db.tx_log.preallocate": "true",  # the default, which syncs faster
                            "server.directories.import": str(import_folder)}
        server.start()
        yield Neo4j(server)
