"""The campaign's clients, which run as a process of their own, and what is derived from their log.

    clients.py NODES SEED LOG FIRST_SERIAL BOLT_ADDRESS...

The load is open: requests begin at random times at a fixed mean rate, however long earlier ones
take, and each uses an idle connection or a new one. Two thirds of the requests read a random person
by its unique key. The others update one and create a `Visit` with a new serial number.

Each request is appended to LOG when it ends, so the log survives a kill, and a write that it lacks
has an unknown outcome. The clients stop when their input ends.
"""

import collections
import concurrent.futures
import dataclasses
import itertools
import os
import random
import sys
import threading
import time
import traceback
from pathlib import Path
from typing import Iterable, Iterator

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from bolt import Connection, Refused  # noqa: E402
from graph import Graph  # noqa: E402

READS_PER_SECOND = 100
WRITES_PER_SECOND = 50
CONNECTIONS_MAX = 512  # Further requests wait, which counts for their latency.
SERIALS_PER_RUN = 10**8
OK = "ok"
UNKNOWN = "unknown"
WRONG = "wrong-answer"
READ = "MATCH (p:Person {id: $id}) RETURN p.id, p.code, p.age, p.city"
WRITE = ("MATCH (p:Person {id: $id}) SET p.seen = $serial CREATE (:Visit {serial: $serial}) "
         "RETURN p.id, p.code, p.age, p.city")
# These errors say that the statement has had no effect.
_DEFINITE = ("Neo.ClientError.", "Neo.TransientError.")


@dataclasses.dataclass(frozen=True)
class Request:
    serial: int  # 0 for a read
    begin: float  # on the monotonic clock
    seconds: float
    late_seconds: float  # by which it began after it was due
    outcome: str  # OK, UNKNOWN, WRONG or the code of an error


def read_log(log: Path) -> Iterator[Request]:
    with open(log) as lines:
        for serial, *times, outcome in (line.split() for line in lines if line.endswith("\n")):
            begin, seconds, late_seconds = map(float, times)
            yield Request(int(serial), begin, seconds, late_seconds, outcome)


def overlapping(requests: list[Request], begin: float, end: float, writes: bool) -> list[Request]:
    """Returns the reads or writes that ran at some time in the interval."""
    return [each for each in requests if bool(each.serial) == writes
            and each.begin <= end and each.begin + each.seconds >= begin]


def p99_ms(requests: list[Request]) -> float:
    """A request counts from when it was due, so a stall weighs as much as it lasts."""
    latencies = sorted(each.late_seconds + each.seconds for each in requests)
    return latencies[len(latencies) * 99 // 100] * 1e3


def timeline(requests: list[Request], begin: float, end: float, zero: float,
             points: int) -> list[tuple[float, float, float]]:
    """Divides the interval into periods, and returns the start of each, counted from `zero`, with
    the milliseconds of its slowest read and write. A period that lacks either is left out."""
    period = max((end - begin) / points, 0.5)
    slowest: dict[int, list[float]] = collections.defaultdict(lambda: [0.0, 0.0])
    for each in requests:
        if begin <= each.begin < end:
            pair = slowest[int((each.begin - begin) / period)]
            write = bool(each.serial)
            pair[write] = max(pair[write], (each.late_seconds + each.seconds) * 1e3)
    return [(begin + number * period - zero, read, write)
            for number, (read, write) in sorted(slowest.items()) if read and write]


def violations(requests: Iterable[Request], stored: Iterable[int]) -> list[str]:
    """Compares the outcomes of all writes with the serial numbers in a database."""
    counts = collections.Counter(stored)
    wrong: dict[str, list[int]] = collections.defaultdict(list)
    for request in requests:
        if request.serial and request.outcome == OK and request.serial not in counts:
            wrong["acknowledged writes are lost"].append(request.serial)
        if request.outcome.startswith(_DEFINITE) and request.serial in counts:
            wrong["refused writes have taken effect"].append(request.serial)
    wrong["writes have taken effect twice"] = [serial for serial, n in counts.items() if n > 1]
    return [f"{len(serials)} {what}, such as visit {serials[0]}"
            for what, serials in wrong.items() if serials]


class _Clients:
    def __init__(self, graph: Graph, log: str, addresses: tuple[str, ...]) -> None:
        self.graph = graph
        self.log = os.open(log, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
        self.idle: dict[str, list[Connection]] = {address: [] for address in addresses}

    def run(self, first_serial: int, stop: threading.Event) -> None:
        draws = random.Random(f"{self.graph.seed} {first_serial}")
        rate = READS_PER_SECOND + WRITES_PER_SECOND
        due = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(CONNECTIONS_MAX) as threads:
            for serial, address in zip(itertools.count(first_serial), itertools.cycle(self.idle)):
                due += draws.expovariate(rate)
                if stop.wait(max(due - time.monotonic(), 0)):
                    return
                writes = draws.random() < WRITES_PER_SECOND / rate
                threads.submit(self._send, address, serial if writes else 0,
                               draws.randrange(self.graph.nodes), due).add_done_callback(_check)

    def _connection(self, address: str) -> Connection:
        try:
            return self.idle[address].pop()
        except IndexError:
            return Connection(address)

    def _send(self, address: str, serial: int, number: int, due: float) -> None:
        person = self.graph.person(number)
        begin = time.monotonic()
        try:
            connection = self._connection(address)
            try:
                rows = connection.run(WRITE if serial else READ, id=number, serial=serial)
                outcome = OK if rows == [list(person)] else WRONG
            except Refused as error:
                outcome = error.code
                print(error, file=sys.stderr)
            self.idle[address].append(connection)
        except OSError as error:
            outcome = UNKNOWN
            print(f"{address}: {error}", file=sys.stderr)
        times = f"{begin:.6f} {time.monotonic() - begin:.6f} {max(begin - due, 0):.6f}"
        os.write(self.log, f"{serial} {times} {outcome}\n".encode())


def _check(request: concurrent.futures.Future[None]) -> None:
    if error := request.exception():
        traceback.print_exception(error)
        os._exit(1)


def main(nodes: str, seed: str, log: str, first_serial: str, *addresses: str) -> None:
    stop = threading.Event()

    def await_end_of_input() -> None:
        sys.stdin.read()
        stop.set()

    threading.Thread(target=await_end_of_input, daemon=True).start()
    _Clients(Graph(int(nodes), int(seed)), log, addresses).run(int(first_serial), stop)


if __name__ == "__main__":
    main(*sys.argv[1:])
