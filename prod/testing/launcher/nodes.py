"""Real GraphDB processes on loopback, for the tests, campaigns and benchmarks written in Python.

    with Cluster(folder, Programs(graphdb, graphdb_cli), size=3) as cluster:
        cluster.start()
        cluster.cli("exec", "CREATE ()")
        cluster.nodes[0].kill()
        cluster.nodes[0].start()

Nodes listen on free ports, and each is ended through its own process id. A script puts the root
of the repository on `sys.path` and imports `prod.testing.launcher.nodes`.
"""

import contextlib
import dataclasses
import json
import os
import random
import shutil
import signal
import socket
import subprocess
import time
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any, Callable, Iterator, TypeVar

PATIENCE_SECONDS = 90
# Below the range of outgoing connections, so that a port stays free while its node is down.
_PORTS = range(20_000, 32_000)
_PORT_PROBES_MAX = 1000
_EXIT_UNAVAILABLE = 3
_POLL_SECONDS_MIN, _POLL_SECONDS_MAX = 0.05, 0.5

_random = random.SystemRandom()
_handed_out: set[str] = set()

Result = TypeVar("Result")
Sections = dict[str, dict[str, Any]]


class Failure(Exception):
    """A check failed, or a program did not do what it was asked to."""


@dataclasses.dataclass(frozen=True)
class Programs:
    server: Path
    cli: Path

    @staticmethod
    def in_folder(folder: Path) -> "Programs":
        return Programs(folder / "graphdb", folder / "graphdb-cli")


def expect_equal(what: str, actual: object, expected: object) -> None:
    if actual != expected:
        raise Failure(f"{what}: got {actual!r}, expected {expected!r}")


def retry(seconds: float, action: Callable[[], Result]) -> Result:
    """Repeats the action until it raises no Failure, and returns its result."""
    began = time.monotonic()
    while True:
        try:
            return action()
        except Failure:
            if (waited := time.monotonic() - began) > seconds:
                raise
        # Most actions start a program, so a long wait must not repeat them often.
        time.sleep(min(max(waited / 10, _POLL_SECONDS_MIN), _POLL_SECONDS_MAX))


def eventually(what: str, holds: Callable[[], object], seconds: float = PATIENCE_SECONDS) -> None:
    def check() -> None:
        if not holds():
            raise Failure(f"still false after {seconds} s: {what}")
    retry(seconds, check)


def attempt(*command: object, stdin: str = "", **env: str) -> subprocess.CompletedProcess[str]:
    """Runs a command without the caller's GRAPHDB_ variables, and with those of `env`."""
    inherited = {name: value for name, value in os.environ.items()
                 if not name.startswith("GRAPHDB_")}
    return subprocess.run([str(word) for word in command], input=stdin, capture_output=True,
                          text=True, env={**inherited, **env}, check=False)


def _output_of(result: subprocess.CompletedProcess[str]) -> str:
    if result.returncode != 0:
        raise Failure(f"{' '.join(result.args)}: exit status {result.returncode}: "
                      f"{result.stderr}{result.stdout}".strip())
    return result.stdout


def run(*command: object) -> str:
    """Returns the standard output of a command that must succeed."""
    return _output_of(attempt(*command))


def _random_host() -> str:
    return f"127.{_random.randrange(100, 250)}.{_random.randrange(256)}.{_random.randrange(2, 250)}"


def free_address(host: str = "") -> str:
    """Returns an address that nothing listens on and that this process has not been given before.

    The default host is a random loopback address, so that concurrent tests do not compete.
    """
    host = host or _random_host()
    for port in _random.sample(_PORTS, _PORT_PROBES_MAX):
        address = f"{host}:{port}"
        if address not in _handed_out:
            with socket.socket() as probe, contextlib.suppress(OSError):
                probe.bind((host, port))
                _handed_out.add(address)
                return address
    raise Failure(f"no free port on {host}")


def is_listening(address: str) -> bool:
    host, port = address.split(":")
    with socket.socket() as probe:
        return probe.connect_ex((host, int(port))) == 0


@contextlib.contextmanager
def blocked_output() -> Iterator[int]:
    """Yields the descriptor of a full pipe that nobody reads."""
    reader, writer = os.pipe()
    os.set_blocking(writer, False)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(writer, bytes(4096))
    os.set_blocking(writer, True)
    try:
        yield writer
    finally:
        os.close(reader)
        os.close(writer)


class Node:
    """One server, which keeps its folders, config and log in FOLDER/NAME."""

    def __init__(self, folder: Path, name: str, server: Path, host: str = "") -> None:
        self.name = name
        self.server = server  # the program of the next start
        self.home = folder / name
        self.home.mkdir(parents=True, exist_ok=True)
        self.config_file = self.home / "config.yaml"
        self.log_file = self.home / "stderr.log"
        self.process: subprocess.Popen[bytes] | None = None
        self.env: dict[str, str] = {}  # further variables of the next start
        self.move(host)

    def move(self, host: str = "") -> None:
        """Chooses new addresses, which take effect when the node is configured again."""
        self.host = host or _random_host()
        self.raft, self.client, self.metrics = (free_address(self.host) for _ in range(3))

    def start(self, stderr: int | None = None) -> None:
        """`stderr` is a descriptor that gets the log instead of the file."""
        assert not self.running()
        with open(self.log_file, "ab") as log:
            self.process = subprocess.Popen([self.server, "--config", self.config_file],
                                            stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=stderr or log, env={**os.environ, **self.env})

    def running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def pid(self) -> int:
        assert self.process is not None
        return self.process.pid

    def wait(self) -> int:
        """Returns the exit status."""
        assert self.process is not None
        return self.process.wait(timeout=PATIENCE_SECONDS)

    def stop(self) -> None:
        """Stops the node in order, which flushes its engine."""
        assert self.process is not None
        self.process.terminate()
        expect_equal(f"exit status of {self.name}", self.wait(), 0)

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.wait()

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        assert self.process is not None
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)

    def wipe(self) -> None:
        for name in ("data", "raft"):
            shutil.rmtree(self.home / name)

    def restore(self, file: Path, *flags: str) -> str:
        return run(self.server, "restore", "--snapshot", file, "--data-dir", self.home / "data",
                   *flags)

    def log(self) -> str:
        return self.log_file.read_text(errors="replace") if self.log_file.exists() else ""

    def audit(self) -> list[Any]:
        return [json.loads(line) for line in
                (self.home / "data" / "audit.log").read_text().splitlines()]


def get(node: Node, path: str) -> tuple[int, str]:
    """Asks the metrics port. The status is 0 if the node does not answer."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(f"http://{node.metrics}{path}", timeout=20) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError as error:
        return 0, str(error)


class Cluster:
    """The nodes node1, node2 and so on. A single node runs in Milestone 2 mode.

    Leaving the `with` block kills the nodes, and after an exception prints the end of their logs.
    """

    def __init__(self, folder: Path, programs: Programs, size: int = 3, shards: int = 3) -> None:
        self.folder = folder
        self.programs = programs
        self.shards = shards
        self.single = size == 1
        self.nodes = [Node(folder, f"node{i + 1}", programs.server) for i in range(size)]
        self.members = list(self.nodes)  # the nodes that config files name
        self.serves_metrics = False
        self.more: Callable[[Node], Sections] = lambda node: {}  # further keys of a config
        self.flags = ["--no-tls"]  # of every CLI command
        self.env = {"XDG_CONFIG_HOME": str(folder)}  # of every CLI command

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, kind: object, error: object, traceback: object) -> None:
        self.kill()
        if error:
            self.print_logs()

    def print_logs(self) -> None:
        for node in self.nodes:
            print(f"end of {node.log_file}:", *node.log().splitlines()[-15:], sep="\n  ")

    def configure(self, node: Node) -> None:
        config: dict[str, Any] = {
            "node_id": node.name, "grpc": {"listen_addr": node.client},
            "storage": {"data_dir": str(node.home / "data")},
            "metrics": {"listen_addr": node.metrics if self.serves_metrics else "off"}}
        if not self.single:
            config["raft"] = {"raft_addr": node.raft, "data_dir": str(node.home / "raft"),
                              "bootstrap": node.name == "node1",
                              "peers": [{each.name: each.raft} for each in self.members]}
            config["sharding"] = {"num_shards": self.shards,
                                  "cluster_nodes": [each.client for each in self.members]}
        for section, keys in self.more(node).items():
            config.setdefault(section, {}).update(keys)
        node.config_file.write_text(json.dumps(config, indent=2))

    def launch(self) -> None:
        """Configures and starts the members, and does not wait for them."""
        for node in self.members:
            self.configure(node)
            node.start()

    def start(self) -> None:
        self.launch()
        self.wait_healthy(*self.members)

    def add(self, host: str = "") -> Node:
        node = Node(self.folder, f"node{len(self.nodes) + 1}", self.programs.server, host)
        self.nodes.append(node)
        self.cli("node", "add", node.name, "--raft-address", node.raft,
                 "--client-address", node.client)
        self.members.append(node)
        self.configure(node)
        node.start()
        return node

    def stop(self) -> None:
        for node in self.members:
            node.stop()

    def kill(self) -> None:
        """Signals all nodes before it waits for any, so that none outlives the others for long."""
        for node in self.nodes:
            if node.process is not None:
                node.process.kill()
        for node in self.nodes:
            node.kill()

    def wait_healthy(self, *started: Node) -> None:
        """Fails early if one of the `started` nodes ends."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            for node in started:
                if not node.running():
                    raise Failure(f"{node.name} ended with status {node.wait()}")
            result = self.attempt("--timeout", 3, "cluster", "status", "--wait-healthy")
            if result.returncode != _EXIT_UNAVAILABLE or time.monotonic() > deadline:
                _output_of(result)
                return
            time.sleep(0.1)

    def settle(self) -> Any:
        """Waits until no replica is moving, and returns the members and the placement."""
        state = self.json("--timeout", PATIENCE_SECONDS, "node", "list", "--wait")
        self.wait_healthy()
        return state

    def addresses(self) -> str:
        """Never empty, because the CLI would then connect to its default address."""
        running = [node for node in self.members if node.running()]
        return ",".join(node.client for node in running or self.members)

    def attempt(self, *words: object, at: str = "", stdin: str = "",
                **env: str) -> subprocess.CompletedProcess[str]:
        """Runs the CLI against the addresses `at`, or else against the running members."""
        return attempt(self.programs.cli, *self.flags, *words, stdin=stdin,
                       **{"GRAPHDB_ADDRESS": at or self.addresses(), **self.env, **env})

    def cli(self, *words: object, **more: str) -> str:
        """Like `attempt`, for a command that must succeed."""
        return _output_of(self.attempt(*words, **more))

    def json(self, *words: object, **more: str) -> Any:
        return json.loads(self.cli("--format", "json", *words, **more))

    def rows(self, query: str, **more: str) -> Any:
        return self.json("query", query, **more)["rows"]

    def value(self, query: str, **more: str) -> Any:
        return self.rows(query, **more)[0][0]

    def digest(self) -> dict[str, Any]:
        """Returns the counts and the digest, and requires equal replicas."""
        stats = self.json("stats", "--digest")
        expect_equal("replicas_equal", stats["replicas_equal"], True)
        return {name: stats[name] for name in ("nodes", "edges", "digest")}

    def content(self) -> dict[str, Any]:
        """Returns the digest and every element as queries see it."""
        return {
            **self.digest(),
            "node_rows": self.rows(
                "MATCH (n) RETURN id(n) AS id, labels(n), properties(n) ORDER BY id"),
            "edge_rows": self.rows(
                "MATCH (b)<-[r]-(a) "
                "RETURN id(r) AS id, id(a), type(r), id(b), properties(r) ORDER BY id"),
        }
