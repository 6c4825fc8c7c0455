"""Runs point_load, the gRPC client for point reads and writes, and reads the servers' clocks."""

import base64
import json
import subprocess
from dataclasses import dataclass
from typing import Callable

from bench.context import Bench
from bench.database import Database
from bench.peers import Peer
from bench.processes import Failure, Word, cpu_seconds, run

TITLES = {"write": "`Update`", "cypher-write": "Cypher `SET`",
          "read": "`GetNode`", "cypher-read": "Cypher `MATCH`"}

Clocks = dict[int, float]  # CPU seconds by the id of a process or thread


@dataclass
class Turn:
    rate: float
    p50_ms: float
    p99_ms: float
    cpu_us_by_id: Clocks  # for each call

    @property
    def cpu_us(self) -> float:
        return sum(self.cpu_us_by_id.values())


def _process_clocks(pids: list[int]) -> Clocks:
    return {pid: cpu_seconds(pid) for pid in pids}


class PointLoad:
    """Creating it fills the servers with keys. A failed call fails the benchmark."""

    def __init__(self, bench: Bench, servers: Database | Peer, keys: int = 10_000,
                 connections: int = 1) -> None:
        self.bench = bench
        self.servers = servers
        self.command: list[Word] = [bench.program("point_load"), "--address", *servers.addresses,
                                    "--keys", str(bench.count(keys, least=1000)),
                                    "--connections", str(connections)]
        run(*self.command, "--clients", "64",
            "--operation", "fill" if isinstance(servers, Database) else "etcd-fill")

    def turn(self, operation: str, seconds: float, clients: int = 64, warmup: float = 0.7,
             login: bytes = b"", clocks: Callable[[list[int]], Clocks] = _process_clocks) -> Turn:
        """`login` is USER:PASSWORD."""
        seconds, pids = self.bench.seconds(seconds), self.servers.pids
        header = f"Basic {base64.b64encode(login).decode()}"
        env: dict[str, str] = {"POINT_LOAD_AUTHORIZATION": header} if login else {}
        with subprocess.Popen([*self.command, "--operation", operation, "--clients", str(clients),
                               "--warmup", str(self.bench.seconds(warmup)),
                               "--duration", str(seconds)],
                              stdout=subprocess.PIPE, text=True, env=env) as load:
            assert load.stdout is not None
            load.stdout.readline()
            before = clocks(pids)
            line = load.stdout.readline()
            after = clocks(pids)
        if load.returncode != 0 or (result := json.loads(line))["failed"]:
            raise Failure(f"calls of {operation} failed: {line.strip()}")
        if not result["calls"] and not self.bench.smoke:
            raise Failure(f"no call of {operation} was answered in {seconds} s")
        calls = max(result["calls"], 1)
        return Turn(calls / seconds, result["p50_ms"], result["p99_ms"],
                    {key: (after[key] - before.get(key, 0)) * 1e6 / calls for key in after})
