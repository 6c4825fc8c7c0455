"""Real GraphDB processes on loopback, for the compatibility tests and the upgrade campaign."""

import contextlib
import dataclasses
import errno
import json
import os
import random
import signal
import socket
import subprocess
import time
from pathlib import Path
from typing import Any, Callable, Iterator

# The peer addresses are part of a node's identity, so stored folders open only under the
# addresses that they were written with. No other test uses these loopback hosts.
STORED_PEERS = ["127.93.59.81:17933", "127.93.59.82:17933", "127.93.59.83:17933"]

_START_SECONDS = 90


class Failure(Exception):
    """A check failed, or a program did not do what it was asked to."""


@dataclasses.dataclass(frozen=True)
class Programs:
    server: Path
    cli: Path


def expect_equal(what: str, actual: object, expected: object) -> None:
    if actual != expected:
        raise Failure(f"{what}: got {actual!r}, expected {expected!r}")


def run(*command: object) -> str:
    """Returns the standard output of a command that must succeed."""
    words = [str(word) for word in command]
    environment = {name: value for name, value in os.environ.items()
                   if not name.startswith("GRAPHDB_")}
    result = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                            env=environment, check=False)
    if result.returncode != 0:
        raise Failure(f"{' '.join(words)}: exit status {result.returncode}: "
                      f"{result.stderr.strip() or result.stdout.strip()}")
    return result.stdout


def retry(seconds: float, action: Callable[[], Any]) -> Any:
    """Repeats the action until it raises no Failure, and returns its result."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return action()
        except Failure:
            if time.monotonic() > deadline:
                raise
        time.sleep(0.1)


def _free_address(host: str, taken: str = "") -> str:
    with socket.socket() as first, socket.socket() as second:
        first.bind((host, 0))
        second.bind((host, 0))
        addresses = [f"{host}:{each.getsockname()[1]}" for each in (first, second)]
    return next(address for address in addresses if address != taken)


def free_addresses(count: int) -> list[str]:
    """Free ports on random loopback hosts, so that no other test takes them during a restart."""
    draw = random.SystemRandom()
    network = f"127.{draw.randrange(100, 250)}.{draw.randrange(256)}"
    return [_free_address(f"{network}.{host}") for host in draw.sample(range(2, 250), count)]


@contextlib.contextmanager
def stored_peers() -> Iterator[list[str]]:
    """Reserves STORED_PEERS; concurrent runs on one machine take turns.

    The lock is an abstract socket. Like the addresses, it belongs to the network namespace
    and is released when the process ends.
    """
    with socket.socket(socket.AF_UNIX) as lock:
        def acquire() -> None:
            try:
                lock.bind("\0graphdb-compat-stored-peers")
            except OSError as error:
                if error.errno != errno.EADDRINUSE:
                    raise
                raise Failure("another compatibility test holds the peer addresses") from error
        retry(240, acquire)
        yield STORED_PEERS


class Nodes:
    """A cluster with the given peer addresses, or, given one, a node in Milestone 2 mode.

    Node i keeps its folders, config and log in FOLDER/node{i+1}. Leaving the `with` block
    kills the processes that still run.
    """

    def __init__(self, folder: Path, peers: list[str], shards: int = 3) -> None:
        self.folder = folder
        self.shards = shards
        self.peers = peers
        self.indexes = range(len(peers))
        # A single node has no peer port; its client address is the one in its identity.
        self.addresses = peers if len(peers) == 1 else [
            _free_address(peer.split(":")[0], taken=peer) for peer in peers]
        self._processes: dict[int, subprocess.Popen[bytes]] = {}

    def __enter__(self) -> "Nodes":
        return self

    def __exit__(self, kind: object, error: object, traceback: object) -> None:
        self.kill_all()
        for index in self.indexes if error else []:
            log = self.home(index) / "stderr.log"
            if log.exists():
                lines = log.read_text(errors="replace").splitlines()[-15:]
                print(f"end of {log}:", *lines, sep="\n  ")

    def home(self, index: int) -> Path:
        return self.folder / f"node{index + 1}"

    def _config(self, index: int) -> dict[str, Any]:
        config: dict[str, Any] = {
            "node_id": f"node{index + 1}",
            "grpc": {"listen_addr": self.addresses[index]},
            "storage": {"data_dir": str(self.home(index) / "data")},
            "metrics": {"listen_addr": "off"},
        }
        if len(self.peers) > 1:
            config["raft"] = {
                "raft_addr": self.peers[index],
                "data_dir": str(self.home(index) / "raft"),
                "bootstrap": index == 0,
                "peers": [{f"node{i + 1}": peer} for i, peer in enumerate(self.peers)],
            }
            config["sharding"] = {"num_shards": self.shards, "cluster_nodes": self.addresses}
        return config

    def start(self, programs: Programs, index: int) -> None:
        home = self.home(index)
        home.mkdir(parents=True, exist_ok=True)
        (home / "config.yaml").write_text(json.dumps(self._config(index), indent=2))
        with open(home / "stderr.log", "ab") as log:
            self._processes[index] = subprocess.Popen(
                [programs.server, "--config", home / "config.yaml"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def start_all(self, programs: Programs) -> None:
        for index in self.indexes:
            self.start(programs, index)
        self.wait_healthy(programs)

    def wait_healthy(self, programs: Programs) -> None:
        def probe() -> None:
            for index, process in self._processes.items():
                if process.poll() is not None:
                    raise RuntimeError(f"node{index + 1} ended with status {process.returncode}")
            self.cli(programs, "--timeout", 3, "cluster", "status", "--wait-healthy")
        retry(_START_SECONDS, probe)

    def stop(self, index: int) -> None:
        """Stops a node in order, which flushes its engine."""
        self._processes[index].send_signal(signal.SIGTERM)
        status = self._processes[index].wait(timeout=60)
        del self._processes[index]
        expect_equal(f"exit status of node{index + 1}", status, 0)

    def stop_all(self) -> None:
        for index in list(self._processes):
            self.stop(index)

    def kill_all(self) -> None:
        for process in self._processes.values():
            process.kill()
        for process in self._processes.values():
            process.wait()
        self._processes.clear()

    def cli(self, programs: Programs, *arguments: object, node: int | None = None) -> str:
        address = ",".join(self.addresses) if node is None else self.addresses[node]
        return run(programs.cli, "--no-tls", "--address", address, *arguments)

    def json(self, programs: Programs, *arguments: object, node: int | None = None) -> Any:
        return json.loads(self.cli(programs, "--format", "json", *arguments, node=node))

    def rows(self, programs: Programs, query: str, node: int | None = None) -> Any:
        return self.json(programs, "query", query, node=node)["rows"]

    def digest(self, programs: Programs) -> dict[str, Any]:
        """Returns the counts and the digest, and requires equal replicas."""
        stats = self.json(programs, "stats", "--digest")
        expect_equal("replicas_equal", stats["replicas_equal"], True)
        return {name: stats[name] for name in ("nodes", "edges", "digest")}

    def content(self, programs: Programs) -> dict[str, Any]:
        """Returns the digest and every element as queries see it."""
        return {
            **self.digest(programs),
            "node_rows": self.rows(
                programs, "MATCH (n) RETURN id(n) AS id, labels(n), properties(n) ORDER BY id"),
            "edge_rows": self.rows(
                programs, "MATCH (b)<-[r]-(a) "
                "RETURN id(r) AS id, id(a), type(r), id(b), properties(r) ORDER BY id"),
        }
