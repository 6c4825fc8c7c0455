"""The servers that GraphDB is compared with, on loopback: etcd and PostgreSQL."""

import contextlib
import os
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Iterator

from bench.context import Bench
from bench.processes import Failure, Word, free_address, launcher, note, run


@dataclass
class Peer:
    addresses: list[str]
    pids: list[int]


def _etcd_program(work: Path) -> Path:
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
def etcd(bench: Bench) -> Iterator[Peer]:
    """Three nodes with default settings."""
    program = _etcd_program(bench.work)
    bench.others.add(f"etcd {launcher.run(program, '--version').split()[2]}")
    peer = Peer([free_address() for _ in range(3)], [])
    members = {f"etcd{i}": f"http://{free_address()}" for i in range(3)}
    with bench.folder() as folder, contextlib.ExitStack() as stack:
        for (name, url), client in zip(members.items(), peer.addresses):
            log = stack.enter_context(open(folder / f"{name}.log", "w"))
            process = stack.enter_context(subprocess.Popen(
                [program, "--name", name, "--data-dir", folder / name,
                 "--listen-client-urls", f"http://{client}",
                 "--advertise-client-urls", f"http://{client}",
                 "--listen-peer-urls", url, "--initial-advertise-peer-urls", url,
                 "--initial-cluster", ",".join(map("=".join, members.items()))],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env={"LANG": "C"}))
            stack.callback(process.kill)
            peer.pids.append(process.pid)
        launcher.eventually("etcd has started", lambda: all(
            "ready to serve client requests" in log.read_text() for log in folder.glob("*.log")))
        yield peer


def _postgres_programs(bench: Bench) -> Path:
    if bench.options.postgres:
        return Path(bench.options.postgres).resolve()
    if found := list(Path("/usr/lib/postgresql").glob("[0-9][0-9]/bin/initdb")):
        return max(found).parent
    raise Failure("PostgreSQL is not installed; install it, or name its folder with --postgres")


@contextlib.contextmanager
def postgres(bench: Bench, settings: dict[str, str], standbys: int = 0) -> Iterator[Peer]:
    """A commit returns when a majority of the servers have synced it. The first address is the
    primary's, where the user `bench` needs no password."""
    programs = _postgres_programs(bench)
    bench.others.add(f"PostgreSQL {launcher.run(programs / 'postgres', '--version').split()[2]}")
    user = "nobody" if os.geteuid() == 0 else None  # PostgreSQL refuses to run as root.
    names = [f"standby{i + 1}" for i in range(standbys)]
    quorum = f"ANY {(standbys + 1) // 2} ({', '.join(names)})" if names else ""
    peer = Peer([], [])

    def call(program: str, *words: Word) -> str:
        result = subprocess.run([programs / program, *words], user=user, cwd=folder, text=True,
                                env={"LANG": "C.UTF-8"}, capture_output=True, check=False)
        if result.returncode != 0:
            raise Failure(f"{program} failed in {folder}: {result.stderr.strip()}")
        return result.stdout.strip()

    def serve(name: str, keys: dict[str, str]) -> None:
        peer.addresses.append(free_address())
        host, port = peer.addresses[-1].split(":")
        keys = {**keys, "listen_addresses": host, "port": port, "cluster_name": name,
                "unix_socket_directories": ""}
        with open(folder / name / "postgresql.conf", "a") as config:
            config.writelines(f"{key} = '{value}'\n" for key, value in keys.items())
        call("pg_ctl", "start", "--wait", "-D", name, "--log", f"{name}.log")
        stack.callback(call, "pg_ctl", "stop", "-D", name, "--mode", "immediate")
        peer.pids.append(int((folder / name / "postmaster.pid").read_text().split()[0]))

    with bench.folder() as folder, contextlib.ExitStack() as stack:
        if user:
            shutil.chown(folder, user)
        call("initdb", "-D", "primary", "--username", "bench", "--auth", "trust", "-E", "UTF8")
        serve("primary", {**settings, "synchronous_standby_names": quorum})
        url = f"postgresql://bench@{peer.addresses[0]}/postgres"
        for name in names:
            call("pg_basebackup", "-D", name, "--dbname", url, "--checkpoint", "fast",
                 "--write-recovery-conf")
            serve(name, {})
        launcher.eventually("every standby takes part in commits", lambda: call(
            "psql", "-XAtc", "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'",
            url) == str(standbys))
        yield peer
