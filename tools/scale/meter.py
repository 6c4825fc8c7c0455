"""Starts the campaign's processes, and measures their time, memory and disk space.

Everything runs on the main thread, which takes samples whenever it waits. The kernel kills each
process when that thread ends, so none outlives a campaign that is killed.
"""

import collections
import contextlib
import ctypes
import os
import select
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any, Iterator

from plan import GIB, MIB
from prod.testing.launcher.nodes import Failure

_SAMPLE_SECONDS = 0.2
_DISK_SAMPLING_SHARE = 0.02  # of a processor; a sample visits every file
_FREE_BYTES_MIN = GIB // 2
_STOP_SECONDS_MAX = 120
_IDLE_SECONDS = 3  # longer than an idle node waits before it compacts
_IDLE_PROCESSORS = 0.2
_PR_SET_PDEATHSIG = 1
_SYS_PIDFD_OPEN = 434  # on every architecture
_BLOCK_BYTES = 512
_libc = ctypes.CDLL(None, use_errno=True)

Process = subprocess.Popen[bytes]


class CommandFailed(Failure):
    def __init__(self, words: list[str], status: int, output: str) -> None:
        super().__init__(f"{' '.join(words)}: exit status {status}: {output.strip()}")
        self.status = status


def _cpu_seconds(pid: int) -> float:
    ticks = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:13]
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")


def _peak_bytes(pid: int) -> int:
    """A process that has ended has none."""
    after = Path(f"/proc/{pid}/status").read_text().partition("VmHWM:")[2]
    return int(after.split()[0]) * 1024 if after else 0


def _open_pidfd(pid: int) -> int:
    """A Python that was built against old kernel headers has no os.pidfd_open."""
    descriptor: int = _libc.syscall(_SYS_PIDFD_OPEN, pid, 0)
    if descriptor < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return descriptor


def disk_bytes(folder: Path, pids: list[int]) -> int:
    """Includes the deleted files that the processes keep open, and counts hard links once."""
    blocks = {}
    for parent, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                status = os.lstat(f"{parent}/{name}")
                blocks[status.st_ino] = status.st_blocks
    for pid in pids:
        for link in Path(f"/proc/{pid}/fd").glob("*"):
            with contextlib.suppress(OSError):
                status = link.stat()
                if status.st_nlink == 0 and status.st_blocks:
                    blocks[status.st_ino] = status.st_blocks
    return sum(blocks.values()) * _BLOCK_BYTES


class Meter:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._temporary = folder / "tmp"
        self._services: dict[str, tuple[Process, Path]] = {}  # with their logs
        self._commands: dict[str, Process] = {}
        self._ended_cpu_seconds = 0.0
        self.peak_memory: dict[str, int] = {}
        self.peak_disk = 0
        self._disk_sample_due = 0.0
        self.watched: tuple[Path, str] | None = None  # a service whose disk is measured apart
        self.peak_watched_disk = 0
        self.spent: collections.Counter[str] = collections.Counter()  # milliseconds, by purpose
        self._purpose: str | None = None

    @contextlib.contextmanager
    def spending(self, purpose: str) -> Iterator[None]:
        """Counts the time of a block. A block within another one counts only for the outer."""
        if self._purpose is not None:
            yield
            return
        self._purpose, begin = purpose, time.monotonic()
        try:
            yield
        finally:
            self._purpose = None
            self.spent[purpose] += round((time.monotonic() - begin) * 1e3)

    def reset(self) -> None:
        self.spent.clear()
        self.peak_memory, self.peak_disk, self.peak_watched_disk, self.watched = {}, 0, 0, None
        self._disk_sample_due = 0.0
        for process, _ in self._services.values():
            Path(f"/proc/{process.pid}/clear_refs").write_text("5")

    def cpu_seconds(self) -> float:
        """Of all servers and commands so far. The clients are left out."""
        return self._ended_cpu_seconds + sum(
            _cpu_seconds(process.pid) for name, (process, _) in self._services.items()
            if name != "clients")

    def running(self, name: str) -> bool:
        return name in self._services

    def start(self, name: str, log: Path, *command: object) -> Process:
        """Starts a process that must keep running until `stop`."""
        with open(log, "ab") as output:
            process = self._spawn(command, stdin=subprocess.PIPE, stdout=output, stderr=output)
        self._services[name] = process, log
        return process

    def stop(self, name: str, how: signal.Signals | None = signal.SIGTERM) -> None:
        """Without a signal, the end of its input stops the process."""
        if name not in self._services:
            return
        process, _ = self._services.pop(name)
        if process.poll() is None and name != "clients":
            self._note_memory(name, _peak_bytes(process.pid))
            self._ended_cpu_seconds += _cpu_seconds(process.pid)
        if how is not None:
            process.send_signal(how)
        try:
            process.communicate(timeout=_STOP_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()

    def stop_all(self, prefix: str = "", how: signal.Signals = signal.SIGTERM) -> None:
        for name in reversed(list(self._services)):
            if name.startswith(prefix):
                self.stop(name, how)

    def run(self, *command: object) -> str:
        """Returns the output of a command, or raises CommandFailed."""
        words = [str(word) for word in command]
        name = Path(words[0]).name
        with tempfile.TemporaryFile("w+") as out, tempfile.TemporaryFile("w+") as err:
            process = self._spawn(command, stdin=subprocess.DEVNULL, stdout=out, stderr=err)
            with self._sampling(name, process) as ended:
                while not select.select([ended], [], [], _SAMPLE_SECONDS)[0]:
                    self.sample()
            out.seek(0)
            err.seek(0)
            if process.returncode != 0:
                raise CommandFailed(words, process.returncode, err.read() + out.read())
            return out.read()

    def sleep(self, seconds: float) -> None:
        deadline = time.monotonic() + seconds
        while (left := deadline - time.monotonic()) > 0:
            time.sleep(min(left, _SAMPLE_SECONDS))
            self.sample()

    def wait_until_idle(self, seconds_max: float) -> float:
        """Returns for how long the servers remained busy."""
        begin = busy_until = time.monotonic()
        while self._services and time.monotonic() - begin < seconds_max:
            before = self.cpu_seconds()
            self.sleep(1)
            if self.cpu_seconds() - before >= _IDLE_PROCESSORS:
                busy_until = time.monotonic()
            elif time.monotonic() - busy_until >= _IDLE_SECONDS:
                break
        return busy_until - begin

    def sample(self) -> None:
        """Fails if a service has ended or the disk is almost full."""
        pids = {name: process.pid for name, process in self._commands.items()}
        for name, (process, log) in self._services.items():
            if process.poll() is not None:
                raise Failure(f"{name} ended with status {process.returncode}; see {log}")
            if name != "clients":
                pids[name] = process.pid
        for name, pid in pids.items():
            self._note_memory(name, _peak_bytes(pid))
        if time.monotonic() >= self._disk_sample_due:
            cpu_before = time.process_time()
            self._sample_disk(pids)
            cost = time.process_time() - cpu_before
            self._disk_sample_due = time.monotonic() + cost / _DISK_SAMPLING_SHARE

    def _sample_disk(self, pids: dict[str, int]) -> None:
        self.peak_disk = max(self.peak_disk, disk_bytes(self.folder, list(pids.values())))
        if self.watched and self.watched[1] in pids:
            used = disk_bytes(self.watched[0], [pids[self.watched[1]]])
            self.peak_watched_disk = max(self.peak_watched_disk, used)
        if shutil.disk_usage(self.folder).free < _FREE_BYTES_MIN:
            raise Failure(f"the disk is almost full, with {self.peak_disk // MIB} MiB in "
                          f"{self.folder}; free some space, or use fewer nodes")

    def _note_memory(self, name: str, peak: int) -> None:
        self.peak_memory[name] = max(self.peak_memory.get(name, 0), peak)

    @contextlib.contextmanager
    def _sampling(self, name: str, process: Process) -> Iterator[int]:
        """Yields a descriptor that becomes readable when the command ends, and reaps it."""
        self._commands[name] = process
        ended = _open_pidfd(process.pid)
        try:
            yield ended
        finally:
            os.kill(process.pid, signal.SIGKILL)  # It has not been reaped, so the id is its own.
            _, status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)
            os.close(ended)
            del self._commands[name]
            self._ended_cpu_seconds += usage.ru_utime + usage.ru_stime
            self._note_memory(name, usage.ru_maxrss * 1024)

    def _spawn(self, command: tuple[object, ...], **streams: Any) -> Process:
        parent = os.getpid()

        def end_with_parent() -> None:
            _libc.prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
            if os.getppid() != parent:
                os._exit(1)

        self._temporary.mkdir(exist_ok=True)
        inherited = {name: value for name, value in os.environ.items()
                     if not name.startswith("GRAPHDB_")}
        return subprocess.Popen(
            [str(word) for word in command], preexec_fn=end_with_parent, process_group=0,
            env={**inherited, "TMPDIR": str(self._temporary)}, **streams)
