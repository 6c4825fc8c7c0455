"""What happens to a deployment while the clients run, in three phases.

1. A live migration with cutovers and rollbacks, and no other fault.
2. Cutovers and rollbacks while processes are killed or paused, and connections are cut.
3. The finalized cluster, whose nodes are killed, paused, replaced and given gray failures while
   connections are cut.

A phase repeats its steps for its share of the time, but runs each of them at least once.
"""

import concurrent.futures
import dataclasses
import itertools
import random
import time
from typing import Callable, Iterator

from clients import AUTO_COMMIT, EXPLICIT, Clients, Route
from cuts import CUTS, Cutter
from deployment import Deployment
from history import History
from prod.testing.launcher.nodes import PATIENCE_SECONDS, Node, expect_equal, retry

KILL, PAUSE, REPLACE, CUTOVER, ROLLBACK, DISTURBED_SWITCH = EVENTS = (
    "kill", "pause", "replace", "cutover", "rollback", "fault during a switch")
SLOW_DISK, LOST_FRAMES, FREEZES, CLOCK_STEP = GRAY_FAULTS = (
    "slow disk", "lost frames", "freezes", "clock step")
KILL_ALL = "kill of all nodes"
LONG_ROUND_FAULTS = (*GRAY_FAULTS, KILL_ALL)

# Some outages end before the other nodes hold an election, and some after.
_OUTAGE_SECONDS = (0.2, 2.5)
_FAULT_DELAY_SECONDS_MAX = 0.15  # after the command for a switch has started
_GRAY_SECONDS = (4, 9)  # long enough for the node to be found unfit
_CLOCK_STEPS_SECONDS = (-86400, -30, 30, 86400)
_CALM_SECONDS = 0.5
_READ_PERCENTAGES = (0, 50, 100)


@dataclasses.dataclass
class Schedule:
    deployment: Deployment
    clients: Clients
    cutter: Cutter
    history: History
    chance: random.Random
    gray: bool = False  # whether there are gray failures, from which a node recovers slowly
    before_step: Callable[[], None] = lambda: None
    after_migration: Callable[[], None] = lambda: None  # its time does not count

    def run(self, seconds: float) -> Route:
        """Returns a route to the cluster, which is healthy again."""
        began = self.history.now()
        self._migrate_calmly(began + 0.2 * seconds)
        self.cutter.enabled = True
        self._migrate_under_faults(began + 0.45 * seconds)
        migrated = self.history.now()
        self.after_migration()
        routes = self._disturb_cluster(began + seconds + self.history.now() - migrated)
        self.clients.wait_until("each kind of cut has happened",
                                lambda: all(self.history.counts[kind] for kind in CUTS))
        self.cutter.enabled = False
        self.clients.await_commits(routes)
        return routes[0]

    def _route(self, scheme: str, process: Node) -> Route:
        return Route(f"{scheme}://{self.deployment.name_of(process)}",
                     f"{scheme}://{self.deployment.bolt_address(process)}")

    def _following_routes(self, seamless: bool) -> list[Route]:
        """The routes that lead to the primary, whichever side that is."""
        proxied = [dataclasses.replace(self._route(scheme, self.deployment.proxy),
                                       seamless=seamless) for scheme in ("bolt", "neo4j")]
        return [*proxied, self._route("neo4j", self.deployment.source)]

    def _use_both_sides(self, following: list[Route]) -> None:
        """Two clients stay on one side each. A follower must refuse them or answer correctly."""
        fixed = [dataclasses.replace(self._route("bolt", node), modes=(AUTO_COMMIT, EXPLICIT))
                 for node in (self.deployment.source, self.deployment.new.nodes[0])]
        self.clients.use(following + fixed)

    def _repeat(self, at_least: int, until: float) -> Iterator[int]:
        for step in itertools.count():
            self.clients.check()
            self.deployment.check()
            if step >= at_least and self.history.now() >= until:
                return
            self.before_step()
            yield step

    def _migrate(self, *words: object) -> str:
        return self.deployment.new.cli("--timeout", PATIENCE_SECONDS, "migrate", *words)

    def _primary(self) -> str:
        return str(self.deployment.new.json("--timeout", PATIENCE_SECONDS,
                                            "migrate", "status")["primary"])

    def _next_switch(self) -> str:
        return CUTOVER if self._primary() == "source" else ROLLBACK

    def _switch(self, command: str) -> None:
        """Repeats the command as the runbook says, because a slow switch is cancelled."""
        def switch() -> None:
            self._migrate("status", "--wait-synced")
            self._migrate(command)
        retry(PATIENCE_SECONDS, switch)
        expect_equal(f"the primary after the {command}", self._primary(),
                     "cluster" if command == CUTOVER else "source")
        self.history.note(command)

    def _migrate_calmly(self, until: float) -> None:
        routes = self._following_routes(seamless=True)
        self.clients.use(routes)
        self.clients.await_commits(routes)
        self._migrate("start", "--source", self.deployment.source.client)
        self._migrate("status", "--wait-synced")
        self._use_both_sides(routes)
        for _ in self._repeat(1, until):
            self._migrate("status", "--wait-synced")
            self._migrate("shift-reads", self.chance.choice(_READ_PERCENTAGES))
            for command in (CUTOVER, ROLLBACK):
                time.sleep(_CALM_SECONDS)
                self._switch(command)
                self.clients.await_commits(routes)
        self._use_both_sides(self._following_routes(seamless=False))

    def _migrate_under_faults(self, until: float) -> None:
        for _ in self._repeat(1, until):
            command = self._next_switch()
            self._migrate("status", "--wait-synced")
            with concurrent.futures.ThreadPoolExecutor() as pool:
                # The fault may make this command fail; _switch then completes it.
                pool.submit(self.deployment.new.attempt, "migrate", command)
                time.sleep(self.chance.uniform(0, _FAULT_DELAY_SECONDS_MAX))
                self.history.note(DISTURBED_SWITCH, command)
                self._outage(self.chance.choice((KILL, PAUSE)),
                             [self.chance.choice(self.deployment.processes)])
            self._switch(command)
            self.clients.await_commits(self._following_routes(seamless=False)[:1])
        if self._next_switch() == CUTOVER:
            self._switch(CUTOVER)
        self._migrate("verify")

    def _disturb_cluster(self, until: float) -> list[Route]:
        nodes = self.deployment.new.nodes
        direct = [self._route("bolt", node) for node in nodes]
        routes = [self._route("neo4j", nodes[0]), *direct,
                  self._route("neo4j", self.deployment.proxy)]
        self.clients.use(routes)
        self._migrate("finalize")
        kinds = [KILL, PAUSE, REPLACE, *(LONG_ROUND_FAULTS if self.gray else ())]
        self.chance.shuffle(kinds)
        for step in self._repeat(len(kinds), until):
            kind, victim = kinds[step % len(kinds)], self.chance.choice(nodes)
            if kind == REPLACE:
                self._replace(victim)
            elif kind in GRAY_FAULTS:
                self._ail(kind, victim, direct[nodes.index(victim) - 1])
            elif kind == KILL_ALL:
                self._outage(kind, nodes)
            else:
                self._outage(kind, [victim])
            time.sleep(_CALM_SECONDS)
            self.clients.await_commits([each for node, each in zip(nodes, direct)
                                        if node is not victim][:1])
        return routes

    def _outage(self, kind: str, victims: list[Node]) -> None:
        fault = self.deployment.paused if kind == PAUSE else self.deployment.killed
        with fault(victims):
            self.history.note(kind, " ".join(map(self.deployment.name_of, victims)))
            time.sleep(self.chance.uniform(*_OUTAGE_SECONDS))
        self.history.note("end of the outage")
        self.deployment.wait_healthy()

    def _ail(self, kind: str, victim: Node, healthy: Route) -> None:
        faults = self.deployment.gray
        with {SLOW_DISK: faults.slow_disk(victim), LOST_FRAMES: faults.lost_frames(victim),
              FREEZES: faults.freezes(victim),
              CLOCK_STEP: faults.wrong_clock(victim, self.chance.choice(_CLOCK_STEPS_SECONDS))
              }[kind]:
            self.history.note(kind, victim.name)
            time.sleep(self.chance.uniform(*_GRAY_SECONDS))
            self.clients.await_commits([healthy])
        self.history.note("end of the outage")
        self.deployment.wait_healthy()

    def _replace(self, victim: Node) -> None:
        cluster = self.deployment.new
        with self.deployment.killed([victim]):
            self.history.note(REPLACE, victim.name)
            victim.wipe()
            cluster.cli("--timeout", PATIENCE_SECONDS, "node", "replace", victim.name)
        cluster.settle()
        self.history.note("end of the outage")
