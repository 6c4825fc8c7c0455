"""Timed commands, and the CPU time and memory of running processes."""

import os
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

from prod.testing.launcher import nodes as launcher

HOST = "127.0.0.1"
WAIT_SECONDS_MAX = 1800

Word = str | Path
Failure = launcher.Failure


@dataclass
class Measurement:
    seconds: float
    cpu_seconds: float
    memory_mib: float
    output: str


def note(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def free_address() -> str:
    return launcher.free_address(HOST)


def run(*command: Word, cwd: Path | None = None, **env: str) -> Measurement:
    """Runs a command that must succeed, with the further variables of `env`."""
    with tempfile.TemporaryFile("w+") as out, tempfile.TemporaryFile("w+") as err:
        begin = time.monotonic()
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=err,
                                   cwd=cwd, env=os.environ | env)
        try:
            _, status, usage = os.wait4(process.pid, 0)
        except KeyboardInterrupt:
            process.kill()
            raise
        seconds = time.monotonic() - begin
        process.returncode = os.waitstatus_to_exitcode(status)
        out.seek(0)
        err.seek(0)
        if process.returncode != 0:
            raise Failure(f"{' '.join(map(str, command)):.300}: {err.read().strip()}")
        return Measurement(seconds, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024,
                           out.read())


def cpu_seconds(*pids: int) -> float:
    """Reads the processes' CPU clocks, because /proc counts in steps of 10 ms."""
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)


def busy_share(pids: list[int], seconds: float) -> float:
    """Returns how many processors the processes use during the next seconds."""
    before = cpu_seconds(*pids)
    time.sleep(seconds)
    return (cpu_seconds(*pids) - before) / seconds


def _status_mib(pid: int, key: str) -> float:
    return int(Path(f"/proc/{pid}/status").read_text().partition(key)[2].split()[0]) / 1024


def peak_mib(*pids: int) -> float:
    """Returns the peak memory of the largest process."""
    return max(_status_mib(pid, "VmHWM:") for pid in pids)


def resident_mib(*pids: int) -> float:
    return sum(_status_mib(pid, "VmRSS:") for pid in pids)
