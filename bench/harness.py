"""What the benchmarks share: the generated graph, servers, and timed commands."""

import argparse
import contextlib
import math
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request
from dataclasses import dataclass
from pathlib import Path
from typing import Callable, Iterator

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT))
from prod.testing.launcher import nodes as launcher  # noqa: E402

NODES = 100_000
RELATIONSHIPS = 1_000_000
WAIT_SECONDS_MAX = 1800
COMPACTION_DELAY_SECONDS = 2  # after which an idle GraphDB node has begun to compact
IDLE_CPU_MAX = 0.2  # processors, for all servers together
BUILT = ROOT / "bazel-bin"
HOST = "127.0.0.1"

Word = str | Path
Config = launcher.Sections | Callable[[launcher.Node], launcher.Sections]
StepFailed = launcher.Failure


@dataclass
class Measurement:
    seconds: float
    cpu_seconds: float
    memory_mib: float
    output: str


@dataclass
class Figure:
    title: str
    measured: float  # infinite if the work has failed
    required: float | None
    target: float | None
    at_least: bool = False  # otherwise the limits are upper ones

    def reaches(self, limit: float) -> bool:
        return limit <= self.measured < math.inf if self.at_least else self.measured <= limit

    def missed(self) -> bool:
        return self.required is not None and not self.reaches(self.required)

    def row(self) -> list[str]:
        verdict = "" if self.required is None else "MISSED" if self.missed() else "required"
        if self.target is not None and self.reaches(self.target):
            verdict = "target"
        return [self.title, f"{self.measured:.2f}" if math.isfinite(self.measured) else "failed",
                *("" if limit is None else f"{limit:g}" for limit in (self.required, self.target)),
                verdict]


def note(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def run(*command: Word, cwd: Path | None = None) -> Measurement:
    with tempfile.TemporaryFile("w+") as out, tempfile.TemporaryFile("w+") as err:
        begin = time.monotonic()
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=err,
                                   cwd=cwd)
        _, status, usage = os.wait4(process.pid, 0)
        seconds = time.monotonic() - begin
        process.returncode = os.waitstatus_to_exitcode(status)
        out.seek(0)
        err.seek(0)
        if process.returncode != 0:
            raise StepFailed(f"{' '.join(map(str, command))}: {err.read().strip()}")
        return Measurement(seconds, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024,
                           out.read())


def median_of(runs: int, step: Callable[[], Measurement]) -> Measurement:
    """Returns the run with the median time, with the highest peak memory of all runs."""
    results = sorted((step() for _ in range(runs)), key=lambda result: result.seconds)
    median = results[len(results) // 2]
    median.memory_mib = max(result.memory_mib for result in results)
    return median


def free_address(host: str = HOST) -> str:
    return launcher.free_address(host)


def usage_of(pid: int) -> tuple[float, float]:
    """Returns the CPU seconds and the peak memory in MiB of a process so far."""
    proc = Path(f"/proc/{pid}")
    ticks = (proc / "stat").read_text().rpartition(")")[2].split()[11:13]
    peak_kib = (proc / "status").read_text().partition("VmHWM:")[2].split()[0]
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK"), int(peak_kib) / 1024


class Node:
    """A node of the launcher, with timed commands."""

    def __init__(self, options: argparse.Namespace, cluster: launcher.Cluster, index: int) -> None:
        self.options = options
        self.cluster = cluster
        self.server = cluster.nodes[index]
        self.server.move(HOST)
        self.folder = self.server.home
        self.address = self.server.client

    def restore(self, snapshot: Path) -> Measurement:
        shutil.rmtree(self.folder / "data", ignore_errors=True)
        return run(self.options.graphdb, "restore", "--snapshot", snapshot,
                   "--data-dir", self.folder / "data")

    def cli(self, *arguments: Word) -> Measurement:
        return run(self.options.cli, "--config", self.server.config_file, *arguments)

    def wait_until(self, *arguments: Word, expect: str = "") -> None:
        """Repeats a command until it succeeds and prints `expect`."""
        deadline = time.monotonic() + WAIT_SECONDS_MAX
        last = ""
        while time.monotonic() < deadline and self.server.running():
            try:
                last = self.cli(*arguments).output
                if expect in last:
                    return
            except StepFailed as error:
                last = str(error)
            time.sleep(0.5)
        raise StepFailed(f"the node is not ready: {last}; see {self.server.log_file}")

    def usage(self) -> tuple[float, float]:
        return usage_of(self.server.pid())

    def metric(self, name: str) -> float:
        with urllib.request.urlopen(f"http://{self.server.metrics}/metrics") as page:
            return next(float(line.split()[1]) for line in page if line.startswith(name.encode()))

    def create_snapshot(self, file: Path) -> Measurement:
        """The CPU time is that of both programs, and the memory is that of the larger one."""
        file.unlink(missing_ok=True)
        cpu_before, _ = self.usage()
        result = self.cli("snapshot", "create", file)
        cpu_after, memory_mib = self.usage()
        result.cpu_seconds += cpu_after - cpu_before
        result.memory_mib = max(result.memory_mib, memory_mib)
        return result


def make_cluster(options: argparse.Namespace, folder: Path, size: int = 3) -> list[Node]:
    """Several nodes form a cluster of nine shards, which the first one founds."""
    cluster = launcher.Cluster(folder, launcher.Programs(options.graphdb, options.cli), size, 9)
    return [Node(options, cluster, index) for index in range(size)]


@contextlib.contextmanager
def running_cluster(nodes: list[Node], config: Config | None = None) -> Iterator[None]:
    cluster = nodes[0].cluster
    cluster.more = lambda node: config(node) if callable(config) else config or {}
    try:
        cluster.launch()
        yield
    finally:
        cluster.kill()


@contextlib.contextmanager
def one_node(options: argparse.Namespace, config: launcher.Sections) -> Iterator[Node]:
    with tempfile.TemporaryDirectory(dir=options.work) as folder:
        [node] = make_cluster(options, Path(folder), size=1)
        with running_cluster([node], config):
            node.wait_until("stats")
            yield node


def wait_for_cluster(nodes: list[Node]) -> None:
    """Returns when the leaders are spread over the nodes, so that none moves in a measurement."""
    nodes[0].wait_until("--format", "json", "cluster", "status", expect='"preferred_leaders": true')
    for node in nodes:
        node.wait_until("stats")


def wait_until_idle(cpu_seconds: Callable[[], float], period: float = 1.0,
                    cpu_max: float = IDLE_CPU_MAX) -> None:
    """Returns after a period in which the servers have used almost no processor time."""
    for _ in range(int(WAIT_SECONDS_MAX / period)):
        before = cpu_seconds()
        time.sleep(period)
        if cpu_seconds() - before < cpu_max * period:
            return
    raise StepFailed("the servers did not become idle")


def npm_folder(options: argparse.Namespace, name: str, *packages: str) -> Path:
    """Returns a folder in which the packages are installed. Later runs reuse it."""
    folder: Path = options.work / name
    if not all((folder / "node_modules" / package).exists() for package in packages):
        note(f"installing {' '.join(packages)} into {folder}")
        folder.mkdir(exist_ok=True)
        run("npm", "init", "-y", cwd=folder)
        run("npm", "install", "--no-audit", "--no-fund", *packages, cwd=folder)
    return folder


def print_markdown(titles: list[str], rows: list[list[str]]) -> None:
    """Prints a table whose first column is aligned left, and the others right."""
    print(f"| {' | '.join(titles)} |\n|---|{'--:|' * (len(titles) - 1)}")
    for row in rows:
        print(f"| {' | '.join(row)} |")
    print(flush=True)


def report(figures: list[Figure]) -> bool:
    """Prints the figures, and returns whether all requirements are met."""
    print_markdown(["Figure", "Measured", "Required", "Target", "Reached"],
                   [figure.row() for figure in figures])
    return not any(figure.missed() for figure in figures)


def add_common_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("work", type=Path, nargs="?", default=Path("/var/tmp/graphdb-bench"),
                        help="folder for downloads, generated files and the nodes' data"
                        " (default: %(default)s)")
    parser.add_argument("--graphdb", type=Path, default=BUILT / "prod/server/graphdb")
    parser.add_argument("--cli", type=Path, default=BUILT / "prod/cli/graphdb-cli")


def exit_status(benchmark: Callable[[argparse.Namespace], bool], options: argparse.Namespace,
                *programs: Path) -> int:
    """Runs a benchmark: 0 if it meets its requirements, 1 if it does not, 2 if a step fails."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # the servers must be stopped
    try:
        for program in (options.graphdb, options.cli, *programs):
            if not program.exists():
                raise StepFailed(f"{program} does not exist; --help says how to build it")
        options.work = options.work.resolve()
        options.work.mkdir(parents=True, exist_ok=True)
        return 0 if benchmark(options) else 1
    except (StepFailed, OSError, subprocess.CalledProcessError, KeyboardInterrupt) as error:
        note(f"{Path(sys.argv[0]).name}: {str(error) or 'interrupted'}")
        return 2


def make_csv_files(options: argparse.Namespace, scale: float) -> Path:
    """Returns a folder with the CSV files and the samples. Later runs reuse it."""
    folder: Path = options.work / f"graph-x{scale:g}"
    if not (folder / "samples.json").exists():
        note(f"generating {folder}")
        run(sys.executable, options.peers / "gen.py", folder, "--nodes", str(round(NODES * scale)),
            "--edges", str(round(RELATIONSHIPS * scale)))
    return folder


def make_inputs(options: argparse.Namespace, scale: float) -> Path:
    """Returns a folder with the CSV files and graph.json. Later runs reuse it."""
    folder = make_csv_files(options, scale)
    if not (folder / "graph.json").exists():
        with open(folder / "graph.partial", "w") as out:
            subprocess.run([options.converter, folder / "persons.csv", folder / "knows.csv"],
                           stdout=out, check=True)
            os.fsync(out.fileno())
        (folder / "graph.partial").rename(folder / "graph.json")
    return folder
