"""Clusters of etcd or of GraphDB on loopback, and the clients that drive the latter over Bolt."""

import argparse
import contextlib
import json
import shutil
import subprocess
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Iterator

from harness import (Node, StepFailed, free_address, launcher, make_cluster, note, npm_folder, run,
                     running_cluster, usage_of, wait_for_cluster)

ETCD_START_SECONDS_MAX = 60


@dataclass
class Servers:
    addresses: list[str]
    pids: list[int]

    def cpu_seconds(self) -> float:
        return sum(usage_of(pid)[0] for pid in self.pids)


def find_etcd(work: Path) -> Path:
    """Unpacking the package needs no privileges and, unlike installing it, starts no service."""
    if installed := shutil.which("etcd"):
        return Path(installed)
    folder = work / "etcd-package"
    if not (folder / "usr/bin/etcd").exists():
        note(f"unpacking etcd-server into {folder}")
        folder.mkdir(exist_ok=True)
        run("apt-get", "download", "etcd-server", cwd=folder)
        run("dpkg-deb", "--extract", max(folder.glob("*.deb")), folder)
    return folder / "usr/bin/etcd"


@contextlib.contextmanager
def running_etcd(program: Path, folder: Path) -> Iterator[Servers]:
    addresses = [free_address() for _ in range(6)]
    clients, peers = addresses[:3], addresses[3:]
    members = ",".join(f"etcd{i}=http://{peer}" for i, peer in enumerate(peers))
    logs = [folder / f"etcd{i}.log" for i in range(3)]
    with contextlib.ExitStack() as stack:
        processes = []
        for i, (client, peer) in enumerate(zip(clients, peers)):
            log = stack.enter_context(open(logs[i], "w"))
            processes.append(stack.enter_context(subprocess.Popen(
                [program, "--name", f"etcd{i}", "--data-dir", folder / f"etcd{i}",
                 "--listen-client-urls", f"http://{client}",
                 "--advertise-client-urls", f"http://{client}",
                 "--listen-peer-urls", f"http://{peer}",
                 "--initial-advertise-peer-urls", f"http://{peer}", "--initial-cluster", members],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env={"LANG": "C"})))
            stack.callback(processes[-1].kill)
        deadline = time.monotonic() + ETCD_START_SECONDS_MAX
        for path, process in zip(logs, processes):
            while "ready to serve client requests" not in path.read_text():
                if time.monotonic() > deadline or process.poll() is not None:
                    raise StepFailed(f"etcd did not start: {path.read_text()[-500:]}")
                time.sleep(0.1)
        yield Servers(clients, [process.pid for process in processes])


@contextlib.contextmanager
def running_graphdb(options: argparse.Namespace, folder: Path) -> Iterator[Servers]:
    nodes = make_cluster(options, folder)
    with running_cluster(nodes):
        wait_for_cluster(nodes)
        yield Servers([node.address for node in nodes], [node.server.pid() for node in nodes])


@dataclass
class Running:
    nodes: list[Node]
    bolt: list[str]


@contextlib.contextmanager
def started(options: argparse.Namespace, size: int = 3, shards: int = 9) -> Iterator[Running]:
    """Runs GraphDB with Bolt. A single node has one shard."""
    programs = launcher.Programs(options.graphdb, options.cli)
    with tempfile.TemporaryDirectory(dir=options.work) as folder:
        with launcher.Cluster(Path(folder), programs, size, shards) as cluster:
            nodes = [Node(options, cluster, index) for index in range(size)]
            bolt = {node.server: free_address() for node in nodes}
            cluster.more = lambda server: {"bolt": {"listen_addr": bolt[server]}}
            cluster.start()
            if size > 1:
                cluster.settle()
            wait_for_cluster(nodes)
            yield Running(nodes, list(bolt.values()))


def drive(options: argparse.Namespace, runner: str, part: str, clusters: list[Running],
          **more: Any) -> Any:
    """Runs a part of RUNNER_runner.mjs, and returns the JSON that it prints."""
    described = [{"addresses": one.bolt, "pids": [node.server.pid() for node in one.nodes]}
                 for one in clusters]
    return json.loads(run("node", Path(__file__).resolve().with_name(f"{runner}_runner.mjs"), part,
                          json.dumps({"clusters": described, **more}),
                          cwd=npm_folder(options, "bolt", "neo4j-driver", "pg")).output)
