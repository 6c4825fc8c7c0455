"""The rebuilding of a node, failover, authentication, continuous backup and scrubs."""

import contextlib
import json
import os
import signal
import statistics
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable

from bench import peers
from bench.context import Bench, Figures, Suite
from bench.figures import Bar, compare, medians, ratio, standard_error, take_turns, text
from bench.point_load import PointLoad
from bench.processes import WAIT_SECONDS_MAX, Failure, launcher

_FLUSH_SECONDS = 5  # the default
_FAILOVER_SECONDS_MAX = 30
# etcd keeps a write that it has sent to a dead leader waiting, so short attempts are best for it.
_ETCD_ATTEMPT_SECONDS = 0.05
_NEARLY_FREE = Bar(0.9, 0.98, at_least=True)


def rebuild(bench: Bench) -> Figures:
    with bench.graphdb(3, start=False) as database:
        restores = [database.restore(bench.persons_snapshot()).seconds
                    for _ in range(bench.rounds(3))]
        database.start()
        lost, rebuilds = database.nodes[2], []
        for _ in restores:
            lost.kill()
            lost.wipe()
            bench.settle(database.pids)
            begin = time.monotonic()
            database.cli("node", "replace", lost.name)
            lost.start()
            database.cli("node", "list", "--wait")
            rebuilds.append(time.monotonic() - begin)
            database.wait_ready()
        database.cli("stats", "--digest")
    seconds = statistics.median(rebuilds)
    yield ratio("Rebuilding a wiped node, against `restore`", seconds / statistics.median(restores),
                Bar(3, 1)).also({"Measured": text(seconds, "s")})


def _post(address: str, path: str, body: dict[str, str], timeout: float = 5) -> Any:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://{address}/v3/{path}", json.dumps(body).encode(), timeout) as answer:
        return json.load(answer)


def _etcd_failover(bench: Bench) -> float:
    with peers.etcd(bench) as etcd:
        states = [_post(address, "maintenance/status", {}) for address in etcd.addresses]
        leader = [state["leader"] == state["header"]["member_id"] for state in states].index(True)
        put = (etcd.addresses[leader - 1], "kv/put", {"key": "aw==", "value": "dg=="})
        _post(*put)
        begin = time.monotonic()
        os.kill(etcd.pids[leader], signal.SIGKILL)
        while time.monotonic() - begin < _FAILOVER_SECONDS_MAX:
            with contextlib.suppress(OSError):
                _post(*put, _ETCD_ATTEMPT_SECONDS)
                return time.monotonic() - begin
    raise Failure("etcd elected no leader")


def _graphdb_failover(bench: Bench) -> float:
    """The first node leads the meta group and a third of the shards. The write goes to all."""
    write = ("exec", "UNWIND range(1, 100) AS i CREATE ()")
    with bench.graphdb(3) as database:
        database.cluster.cli(*write, at=database.addresses[1])
        begin = time.monotonic()
        os.kill(database.pids[0], signal.SIGKILL)
        database.cluster.cli(*write, at=database.addresses[1])
        return time.monotonic() - begin


def failover(bench: Bench) -> Figures:
    sides: list[Callable[[Bench], float]] = [_graphdb_failover, _etcd_failover]
    ours, theirs = take_turns(sides, bench.rounds(7), lambda side: side(bench))
    yield medians("From killing the leader to the next write, against etcd", ours, theirs, "s",
                  Bar(1, 0.5))


def authentication(bench: Bench) -> Figures:
    """The same processes take turns with and without users."""
    def cli(user: str, *words: str, at: int = 0) -> None:
        database.cluster.cli(*words, at=database.addresses[at], stdin="secret", GRAPHDB_USER=user,
                             GRAPHDB_PASSWORD="secret")

    def rate(login: bool) -> float:
        if login:
            cli("ada", "user", "add", "ada", "--role", "admin", "--password-stdin")
            cli("ada", "user", "add", "app", "--role", "writer", "--password-stdin")
            for place in range(3):  # Each node hashes a password once.
                cli("app", "exec", "RETURN 1", at=place)
        if operation != "read":  # The flush after a change of users starts compactions.
            bench.settle(database.pids, compact=True, period=0.4)
        result = load.turn(operation, 1.5, login=b"app:secret" if login else b"").rate
        for user in ("app", "ada") if login else ():
            cli("ada", "user", "remove", user)
        return result

    with bench.graphdb(3) as database:
        load = PointLoad(bench, database)
        for operation, title in (("read", "Point reads"), ("cypher-write", "Cypher writes")):
            ours, base = take_turns([True, False], bench.rounds(15), rate)
            yield medians(f"{title} with a password, against without", ours, base, "/s",
                          _NEARLY_FREE)


REPAIR = Suite(
    "repair", "Three nodes have nine shards and default settings. The rebuild is the median of"
    " three, and failover of seven. The rates are those of 64 clients, as medians of 15 alternating"
    " turns.", {"rebuild": rebuild, "failover": failover, "authentication": authentication})


def during_backup(bench: Bench) -> Figures:
    def rate(running: bool) -> float:
        if running:
            database.cli("backup", "start", "--to", f"file:{database.folder}/target")
            database.cli("backup", "status", "--wait-current")
        else:
            database.cli("backup", "stop")
        bench.settle(database.pids, compact=True, period=0.4)
        return load.turn("cypher-write", _FLUSH_SECONDS).rate

    with bench.graphdb(3) as database, ThreadPoolExecutor() as pool:
        load = PointLoad(bench, database)
        rates = [rate(running) for running in [False, True] * bench.rounds(7)]
        writing, ages = pool.submit(load.turn, "cypher-write", 6 * _FLUSH_SECONDS), []
        while not writing.done():
            ages.append(database.json("backup", "status")["age_ms"] / 1000)
            time.sleep(0.05)
        writing.result()
    yield medians("Cypher writes with a backup, against without", rates[1::2], rates[::2], "/s",
                  _NEARLY_FREE)
    yield compare("Highest age of the newest restorable moment, against the flush interval",
                  max(ages), _FLUSH_SECONDS, "s", Bar(2, 1.2))


def restore_moment(bench: Bench) -> Figures:
    """The log changes every element of the full snapshot once."""
    with bench.graphdb() as database:
        target, result = f"file:{database.folder}/target", database.folder / "result.json"
        database.execute(f"UNWIND range(1, {bench.count(100_000)}) AS i CALL {{ WITH i"
                         " CREATE (:P {i: i, name: 'p' + i})-[:R {i: i}]->(:Q {i: i})"
                         " } IN TRANSACTIONS OF 1000 ROWS")
        database.cli("backup", "start", "--to", target)
        database.cli("backup", "status", "--wait-current")
        database.execute("MATCH (a)-[r]->(b) CALL { WITH a, r, b SET a.i = -a.i, r.i = -r.i,"
                         " b.i = -b.i } IN TRANSACTIONS OF 100 ROWS")
        database.cli("backup", "status", "--wait-current")
        database.create_snapshot(result)
        database.cluster.kill()
        moment, plain = take_turns([(target, "--from"), (str(result), "--snapshot")],
                                   bench.rounds(7), lambda source: database.restore(*source))
    if len({restored.output.split()[-1] for restored in moment + plain}) != 1:
        raise Failure("the two restores give different digests")
    yield medians("Restoring a full backup and as many changes, against a plain `restore` of the"
                  " result", (one.seconds for one in moment), (one.seconds for one in plain), "s",
                  Bar(3, 1.5))


BACKUP = Suite(
    "backup", "The rates are those of 64 clients on three nodes, as medians of seven alternating"
    " turns of one flush interval. The age is sampled for 30 s of that load. The times are medians"
    " of seven.", {"writes": during_backup, "restore": restore_moment})


def during_scrub(bench: Bench) -> Figures:
    """The rate depends on the age of a cluster and on the rest before a turn. So every turn follows
    the end of a scrub, and every other cluster swaps the turns. Each cluster has only two rounds,
    because every write makes the following scrubs longer."""
    def scrubs() -> bool:
        return bool(database.json("cluster", "scrub", "status")["running"])

    def rate(running: bool) -> float:
        if not scrubs():
            database.cli("cluster", "scrub", "start", "--no-wait")
        launcher.eventually("the scrub has ended", lambda: not scrubs(), WAIT_SECONDS_MAX)
        if running:
            database.cli("cluster", "scrub", "start", "--no-wait")
        result = load.turn("cypher-write", 1.5).rate
        if scrubs() != running:
            raise Failure("a scrub began or ended during a turn")
        return result

    rates: dict[bool, list[float]] = {False: [], True: []}
    for number in range(bench.rounds(14)):
        with bench.graphdb(3) as database:
            load = PointLoad(bench, database)
            load.turn("cypher-write", 1.5)  # The first turn is always slower.
            order = sorted(rates, reverse=number % 2 == 1)
            for running, turns in zip(order, take_turns(order, 2, rate)):
                rates[running] += turns
    yield compare("Cypher writes during a scrub, against without", statistics.mean(rates[True]),
                  statistics.mean(rates[False]), "/s", Bar(0.95, 0.99, at_least=True)).also(
        standard_error([ours / base for ours, base in zip(rates[True], rates[False])]))


SCRUB = Suite("scrub", "Three nodes serve 64 writing clients, in turns without a scrub and during"
              " one. The figure is the mean of 28 pairs of turns.", {"writes": during_scrub})
