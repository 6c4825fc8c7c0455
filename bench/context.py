"""What a suite is, and what the runner gives it: sizes, programs, servers, inputs and a client."""

import argparse
import contextlib
import json
import os
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Callable, Iterable, Iterator, Mapping

from bench.database import Database
from bench.figures import Figure
from bench.processes import WAIT_SECONDS_MAX, Failure, Word, busy_share, launcher, note, run

ROOT = Path(__file__).absolute().parents[1]
_BUILT = {"graphdb": "prod/server", "graphdb-cli": "prod/cli", "graphdb-write-proxy": "prod/proxy",
          "graphdb-sim": "sim/tool"}
_SMOKE_SCALE = 0.01
_SMOKE_SECONDS = 0.3
_COMPACTION_DELAY_SECONDS = 2  # An idle node has begun to compact after this time.

Figures = Iterator[Figure]


def _existing(program: Path) -> Path:
    if not program.exists():
        raise Failure(f"{program} does not exist; bench/run --help says how to build it")
    return program.absolute()


def stamp_of(server: Path) -> str:
    """Returns "commit HASH" for an installed or packaged program. Others do not know theirs."""
    return launcher.attempt(server, "--version").stderr.strip()


class Bench:
    """One run of one suite."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.smoke: bool = options.smoke
        self.scale: float = options.scale * (_SMOKE_SCALE if self.smoke else 1)
        self.work: Path = options.work.resolve()
        self.work.mkdir(parents=True, exist_ok=True)
        self.others: set[str] = set()  # The versions of the peers and clients, for the caption.

    def count(self, full: int, least: int = 1) -> int:
        """Returns a size of data at the chosen scale."""
        return max(round(full * self.scale), least)

    def rounds(self, full: int) -> int:
        return 1 if self.smoke else full

    def seconds(self, full: float) -> float:
        return min(full, _SMOKE_SECONDS) if self.smoke else full

    def program(self, name: str) -> Path:
        if name not in _BUILT:
            return _existing(self.options.tools / name)
        return _existing((self.options.programs or ROOT / "bazel-bin" / _BUILT[name]) / name)

    def programs(self) -> launcher.Programs:
        return launcher.Programs(self.program("graphdb"), self.program("graphdb-cli"))

    def baseline(self, release: str) -> launcher.Programs:
        """Returns the programs that --baseline names, or else those of the release."""
        folder = Path(self.options.baseline or release)
        if not folder.is_dir():
            note(f"{folder} is not a folder, so it is taken as a commit and built if necessary")
            folder = Path(run(ROOT / "prod/testing/compat/release_programs.sh", folder,
                              cwd=ROOT).output.strip())
        programs = launcher.Programs(_existing(folder / "graphdb"),
                                     _existing(folder / "graphdb-cli"))
        self.others.add(f"the baseline {stamp_of(programs.server) or folder.name}")
        return programs

    def shared(self, name: str) -> Path:
        """Returns a folder of third-party material, which is not in the repository."""
        folder = Path(os.environ.get("GRAPHDB_SHARED") or ROOT.parent / "shared", name).resolve()
        if not folder.is_dir():
            raise Failure(f"{folder} does not exist; set GRAPHDB_SHARED to a folder with {name}")
        return folder

    @contextlib.contextmanager
    def folder(self) -> Iterator[Path]:
        with tempfile.TemporaryDirectory(dir=self.work) as folder:
            yield Path(folder)

    @contextlib.contextmanager
    def graphdb(self, nodes: int = 1, shards: int = 9, config: launcher.Sections | None = None,
                programs: launcher.Programs | None = None,
                start: bool = True) -> Iterator[Database]:
        with (self.folder() as folder,
              launcher.Cluster(folder, programs or self.programs(), nodes, shards) as cluster):
            database = Database(cluster, config or {})
            if start:
                database.start()
            yield database

    def settle(self, pids: list[int], compact: bool = False, period: float = 1,
               busy_max: float = 0.2) -> None:
        """Returns after a period in which the servers have used almost no processor time. With
        `compact`, it first gives them the time to begin the compactions that follow writes."""
        time.sleep(self.seconds(_COMPACTION_DELAY_SECONDS) if compact else 0)
        launcher.eventually("the servers are idle", lambda: busy_share(
            pids, self.seconds(period)) < busy_max, WAIT_SECONDS_MAX)

    def packages(self, *names: str) -> Path:
        """Returns a folder in which the npm packages are installed. Later runs reuse it."""
        folder = self.work / "packages"
        if missing := [name for name in names if not (folder / "node_modules" / name).exists()]:
            note(f"installing {' '.join(missing)} into {folder}")
            run("npm", "install", "--prefix", folder, "--no-audit", "--no-fund", *missing)
        for name in names:
            manifest = json.loads((folder / "node_modules" / name / "package.json").read_text())
            self.others.add(f"{name} {manifest['version']}")
        return folder

    def client_command(self, workload: str, *databases: Database, **job: object) -> list[Word]:
        job["clusters"] = [{"addresses": one.bolt, "pids": one.pids} for one in databases]
        return ["node", ROOT / "bench/client/main.mjs", workload, json.dumps(job, default=str)]

    def client(self, workload: str, *databases: Database, needs: Iterable[str] = (),
               **job: Any) -> Any:
        """Runs a workload of client/main.mjs. `needs` names packages besides Neo4j's driver."""
        result = run(*self.client_command(workload, *databases, **job),
                     cwd=self.packages("neo4j-driver", *needs))
        return json.loads(result.output.splitlines()[-1])

    def persons(self, factor: int = 1) -> Path:
        """Returns a folder with persons.csv, knows.csv and samples.json. Later runs reuse it."""
        nodes = self.count(100_000 * factor)
        folder = self.work / f"persons-{nodes}"
        if not (folder / "samples.json").exists():
            note(f"generating {folder}")
            run(sys.executable, self.shared("bench-peers") / "gen.py", folder,
                "--nodes", str(nodes), "--edges", str(10 * nodes))
        return folder

    def persons_snapshot(self, factor: int = 1) -> Path:
        folder = self.persons(factor)
        if not (folder / "graph.json").exists():
            with open(folder / "graph.partial", "w") as out:
                subprocess.run([self.program("csv_to_snapshot"), folder / "persons.csv",
                                folder / "knows.csv"], stdout=out, check=True)
                os.fsync(out.fileno())
            (folder / "graph.partial").rename(folder / "graph.json")
        return folder / "graph.json"


def each_alone(bench: Bench, cases: dict[str, Callable[[Bench], Iterable[Figure]]]) -> Figures:
    for name, case in cases.items():
        note(f"running {name}")
        yield from case(bench)


@dataclass
class Suite:
    """One table of figures. By default, a case is a function from a `Bench` to figures.
    Cases that share servers are plain data, and `measure` gets the chosen ones."""
    name: str
    method: str
    cases: Mapping[str, Any]
    measure: Callable[[Bench, dict[str, Any]], Iterable[Figure]] = each_alone
