"""PostgreSQL on loopback: one server, or a primary and standbys with quorum commit."""

import contextlib
import os
import shutil
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Iterator

from harness import StepFailed, Word, free_address, launcher

_DEBIAN = Path("/usr/lib/postgresql")


@dataclass
class Postgres:
    address: str  # of the primary, where the user `bench` needs no password
    pids: list[int]


def newest_debian_postgres() -> Path:
    versions = [int(folder.name) for folder in _DEBIAN.glob("*") if folder.name.isdigit()]
    return _DEBIAN / str(max(versions, default="VERSION")) / "bin"


class _Installation:
    """PostgreSQL refuses to run as root, so it then runs as nobody."""

    def __init__(self, programs: Path, folder: Path) -> None:
        self._programs = programs.resolve()
        self._folder = folder
        self._user = "nobody" if os.geteuid() == 0 else None
        if self._user:
            shutil.chown(folder, self._user)

    def call(self, program: str, *arguments: Word) -> str:
        result = subprocess.run([self._programs / program, *arguments], user=self._user,
                                cwd=self._folder, env={"LANG": "C.UTF-8"}, text=True,
                                capture_output=True, check=False)
        if result.returncode != 0:
            raise StepFailed(f"{program} failed in {self._folder}: {result.stderr.strip()}")
        return result.stdout.strip()

    @contextlib.contextmanager
    def serving(self, name: str, address: str, settings: dict[str, str]) -> Iterator[int]:
        host, port = address.split(":")
        data = self._folder / name
        settings = {**settings, "listen_addresses": host, "port": port, "cluster_name": name,
                    "unix_socket_directories": ""}
        with open(data / "postgresql.conf", "a") as config:
            config.writelines(f"{key} = '{value}'\n" for key, value in settings.items())
        self.call("pg_ctl", "start", "--wait", "-D", data, "--log", f"{data}.log")
        try:
            yield int((data / "postmaster.pid").read_text().split()[0])
        finally:
            self.call("pg_ctl", "stop", "-D", data, "--mode", "immediate")


@contextlib.contextmanager
def running_postgres(programs: Path, work: Path, settings: dict[str, str],
                     standbys: int = 0) -> Iterator[Postgres]:
    """A commit returns when a majority of the servers have synced it. The data is in `work`."""
    names = [f"standby{i + 1}" for i in range(standbys)]
    if names:
        quorum = f"ANY {(standbys + 1) // 2} ({', '.join(names)})"
        settings = {**settings, "synchronous_standby_names": quorum}
    address = free_address()
    url = f"postgresql://bench@{address}/postgres"
    with tempfile.TemporaryDirectory(dir=work) as folder, contextlib.ExitStack() as stack:
        installation = _Installation(programs, Path(folder))
        installation.call("initdb", "-D", "primary", "--username", "bench", "--auth", "trust",
                          "--encoding", "UTF8")
        pids = [stack.enter_context(installation.serving("primary", address, settings))]
        for name in names:
            installation.call("pg_basebackup", "-D", name, "--dbname", url, "--checkpoint", "fast",
                              "--write-recovery-conf")
            pids.append(stack.enter_context(installation.serving(name, free_address(), {})))
        launcher.eventually("every standby takes part in commits", lambda: installation.call(
            "psql", "-XAtc", "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'",
            url) == str(standbys))
        yield Postgres(address, pids)
