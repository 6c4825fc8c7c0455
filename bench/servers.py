"""Three nodes of etcd or of GraphDB on loopback."""

import argparse
import contextlib
import shutil
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Iterator

from harness import (StepFailed, free_address, make_cluster, note, run, running_cluster, usage_of,
                     wait_for_cluster)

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
