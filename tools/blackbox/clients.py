"""Concurrent clients: each is a thread here, and a process that only calls its driver.

The two exchange lines of JSON. The process sends an event, and waits for the answer:

    {event: "idle", error, raised}   The call has ended.        -> {url, mode, writes}
    {event: "attempt", error}        A transaction has begun.   -> {query, parameters}
    {event: "rows", rows}            A statement has run.       -> {query, parameters} or {commit}

A second "attempt" in one call is the driver's repetition of a managed transaction. `error` has
ended the previous attempt, and `raised` has reached the application. Each is null or
{code, message}.
"""

import dataclasses
import json
import os
import random
import subprocess
import threading
from pathlib import Path
from typing import Any, Callable

from history import COMMITTED, FAILED, UNKNOWN, Attempt, History, Script
from prod.testing.launcher.nodes import Failure, eventually
from workload import Transaction, Workload

_HERE = Path(__file__).resolve().parent

AUTO_COMMIT, EXPLICIT, MANAGED, EXECUTE_QUERY = MODES = (
    "auto-commit", "explicit", "managed", "execute-query")
_MODE_WEIGHTS = {AUTO_COMMIT: 4, EXPLICIT: 4, MANAGED: 3, EXECUTE_QUERY: 1}
_ROLLBACK_SHARE = 0.05  # of explicit transactions
_THINK_SECONDS_MAX = 0.06

# docs/developing/bolt.md promises that these errors have had no effect. driver.py sends the last.
_NO_EFFECT = {"Neo.TransientError.Transaction.Outdated",
              "Neo.TransientError.General.DatabaseUnavailable",
              "Neo.ClientError.Cluster.NotALeader", "repeated"}
_ANY_EFFECT = {"Neo.DatabaseError.Transaction.TransactionCommitFailed", "connection"}

Error = dict[str, str] | None


@dataclasses.dataclass(frozen=True)
class Driver:
    name: str
    command: tuple[str | Path, ...]

    @staticmethod
    def javascript() -> "Driver":
        return Driver("javascript", (Path(os.environ["GRAPHDB_DRIVERS"], "node"),
                                     _HERE / "driver.mjs"))

    @staticmethod
    def python(interpreter: Path) -> "Driver":
        return Driver("python", (interpreter, "-I", _HERE / "driver.py"))


@dataclasses.dataclass(frozen=True)
class Route:
    """A way to the database. If it is `seamless`, only explicit transactions may fail."""

    name: str
    url: str
    modes: tuple[str, ...] = MODES
    seamless: bool = False


def outcome_of(error: Error, may_have_committed: bool) -> str:
    if not may_have_committed or (error is not None and error["code"] in _NO_EFFECT):
        return FAILED
    return COMMITTED if error is None else UNKNOWN


class Client:
    """One process, which runs one call at a time."""

    def __init__(self, driver: Driver, history: History, log: Path) -> None:
        self._driver = driver
        self._history = history
        self._log = log
        with open(log, "ab") as errors:
            self._process = subprocess.Popen(driver.command, stdin=subprocess.PIPE,
                                             stdout=subprocess.PIPE, stderr=errors, text=True)
        self._started = False
        self._asked_at = 0.0

    def close(self) -> None:
        self._process.kill()
        self._process.wait()

    def call(self, route: Route, mode: str, transaction: Transaction, commit: bool = True) -> None:
        """Records the attempts. Raises Failure for an error that must not happen."""
        if not self._started:
            self._receive()
            self._started = True
        labels = {"driver": self._driver.name, "route": route.name, "mode": mode}
        event = self._ask({"url": route.url, "mode": mode, "writes": transaction.writes})
        while event["event"] == "attempt":
            # The driver has sent BEGIN at some time since it was last asked for something.
            attempt = self._history.begin(transaction.kind, self._asked_at, labels)
            event, ended = self._run(transaction.script(attempt), commit)
            may_have_committed = (ended and commit) or mode == AUTO_COMMIT
            self._end(attempt, event, may_have_committed)
            if route.seamless and attempt.outcome == UNKNOWN:
                raise Failure(f"an outcome is unknown although nothing has failed: {attempt}")
        error = event["raised"]
        if error is None:
            return
        expected = error["code"] in _NO_EFFECT | _ANY_EFFECT
        if not expected or (route.seamless and mode != EXPLICIT):
            raise Failure(f"unexpected error at {self._history.now():.3f} s for {labels}: {error}")

    def _run(self, script: Script, commit: bool) -> tuple[Any, bool]:
        """Returns the event that has ended the attempt, and whether all statements succeeded."""
        query, parameters = next(script)
        while True:
            event = self._ask({"query": query, "parameters": parameters})
            if event["event"] != "rows":
                return event, False
            try:
                query, parameters = script.send(event["rows"])
            except StopIteration:
                return self._ask({"commit": commit}), True

    def _end(self, attempt: Attempt, event: Any, may_have_committed: bool) -> None:
        if event["event"] == "attempt" and may_have_committed and event["error"] is None:
            raise Failure(f"the driver repeated a transaction without a reason: {attempt}")
        self._history.end(attempt, outcome_of(event["error"], may_have_committed), event["error"])

    def _ask(self, request: dict[str, Any]) -> Any:
        assert self._process.stdin is not None
        self._asked_at = self._history.now()
        print(json.dumps(request), file=self._process.stdin, flush=True)
        return self._receive()

    def _receive(self) -> Any:
        assert self._process.stdout is not None
        line = self._process.stdout.readline()
        if not line:
            raise Failure(f"a {self._driver.name} client has ended; see {self._log}")
        return json.loads(line)


class Clients:
    """Runs the workload from the first `use` until `finish`.

    A client keeps to one route, so that a process that hangs does not stop all clients.
    """

    def __init__(self, drivers: list[Driver], history: History, folder: Path, seed: int,
                 aged: bool = False) -> None:
        """Starts a client for each entry of `drivers`."""
        self._history = history
        self._workload = Workload(seed, aged)
        self._clients = [Client(driver, history, folder / "clients.log") for driver in drivers]
        self._routes: list[Route] = []
        self._calls_ended = [0] * len(drivers)
        self._failures: list[Exception] = []
        self._stopping = threading.Event()
        self._threads: list[threading.Thread] = []
        for index in range(len(drivers)):
            self._spawn(self._work, index, random.Random(f"{seed} {index}"))

    def __enter__(self) -> "Clients":
        return self

    def __exit__(self, kind: object, error: object, traceback: object) -> None:
        self._stopping.set()
        for client in self._clients:
            client.close()
        for thread in self._threads:
            thread.join()

    def use(self, routes: list[Route]) -> None:
        """Returns when no call on the previous routes is running any more."""
        assert len(routes) <= len(self._clients)
        had_routes, self._routes = bool(self._routes), routes
        before = list(self._calls_ended)
        if had_routes:
            self.wait_until("every client has ended its call", lambda: all(
                now > then for now, then in zip(self._calls_ended, before)))

    def await_commits(self, routes: list[Route]) -> None:
        """Waits for a further commit on each of the routes."""
        before = {route.name: self._history.counts[route.name] for route in routes}
        for name, count in before.items():
            self.wait_until(f"transactions commit on {name}",
                            lambda: self._history.counts[name] > count)

    def wait_until(self, what: str, holds: Callable[[], bool]) -> None:
        """Fails at once if a client has failed."""
        eventually(what, lambda: self._failures or holds())
        self.check()

    def check(self) -> None:
        """Raises what has stopped a client."""
        if self._failures:
            raise self._failures[0]

    def finish(self, route: Route, last: Transaction) -> None:
        """Lets the running calls end, and then runs one more transaction."""
        self._stopping.set()
        self.wait_until("every client has ended its call", self._idle)
        self._spawn(self._clients[0].call, route, MANAGED, last)
        self.wait_until("the last transaction has ended", self._idle)

    def _idle(self) -> bool:
        return not any(thread.is_alive() for thread in self._threads)

    def _spawn(self, work: Callable[..., None], *arguments: object) -> None:
        def run() -> None:
            try:
                work(*arguments)
            except Exception as error:  # check() raises it in the main thread
                self._failures.append(error)
        self._threads.append(threading.Thread(target=run, daemon=True))
        self._threads[-1].start()

    def _work(self, index: int, chance: random.Random) -> None:
        while not self._stopping.wait(chance.uniform(0, _THINK_SECONDS_MAX)):
            if routes := self._routes:
                self._call_any(self._clients[index], routes[index % len(routes)], chance)
                self._calls_ended[index] += 1

    def _call_any(self, client: Client, route: Route, chance: random.Random) -> None:
        mode, = chance.choices(route.modes, [_MODE_WEIGHTS[each] for each in route.modes])
        # The attempts of executeQuery cannot be told apart, so it only reads.
        transaction = self._workload.choose(at_once=mode in (AUTO_COMMIT, EXECUTE_QUERY),
                                            may_write=mode != EXECUTE_QUERY)
        client.call(route, mode, transaction, mode != EXPLICIT or chance.random() > _ROLLBACK_SHARE)
