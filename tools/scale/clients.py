"""The campaign's clients, which run as a process of their own, and what is derived from their log.

    clients.py NODES SEED LOG FIRST_SERIAL BOLT_ADDRESS...

Half of the requests read a random person by its unique key. The others update one and create a
`Visit` with a new serial number. Each request is appended to LOG when it ends, so the log survives
a kill, and a write that it lacks has an unknown outcome. The clients stop when their input ends.
"""

import collections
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

CLIENTS = 8
REQUESTS_PER_SECOND = 100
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
    late_seconds: float  # by which the client's previous requests have delayed it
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
    def __init__(self, graph: Graph, log: str, first_serial: int) -> None:
        self.graph = graph
        self.log = os.open(log, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
        self.first_serial = first_serial
        self.stop = threading.Event()

    def run(self, index: int, address: str) -> None:
        draws = random.Random(f"{self.graph.seed} {self.first_serial} {index}")
        period = CLIENTS / REQUESTS_PER_SECOND
        due = time.monotonic() + period * index / CLIENTS
        connection = None
        for next_serial in itertools.count(self.first_serial + index, CLIENTS):
            early = due - time.monotonic()
            if self.stop.wait(max(early, 0)):
                return
            begin = time.monotonic()
            serial = next_serial if draws.random() < 0.5 else 0
            person = self.graph.person(draws.randrange(self.graph.nodes))
            try:
                connection = connection or Connection(address)
                rows = connection.run(WRITE if serial else READ, id=person[0], serial=serial)
                outcome = OK if rows == [list(person)] else WRONG
            except Refused as error:
                outcome = error.code
                print(error, file=sys.stderr)
            except OSError as error:
                connection, outcome = None, UNKNOWN
                print(f"{address}: {error}", file=sys.stderr)
            times = f"{begin:.6f} {time.monotonic() - begin:.6f} {max(-early, 0):.6f}"
            os.write(self.log, f"{serial} {times} {outcome}\n".encode())
            due += period


def _exit_after_exception(details: threading.ExceptHookArgs) -> None:
    traceback.print_exception(details.exc_value)
    os._exit(1)


def main(nodes: str, seed: str, log: str, first_serial: str, *addresses: str) -> None:
    threading.excepthook = _exit_after_exception
    clients = _Clients(Graph(int(nodes), int(seed)), log, int(first_serial))
    for index in range(CLIENTS):
        threading.Thread(target=clients.run,
                         args=(index, addresses[index % len(addresses)])).start()
    sys.stdin.read()
    clients.stop.set()


if __name__ == "__main__":
    main(*sys.argv[1:])
