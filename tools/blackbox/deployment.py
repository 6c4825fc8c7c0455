"""The processes of a round: a Milestone 2 node, a cluster of three nodes and a write proxy.

Each Bolt port has a relay in front of it, which is also the address in routing tables.
"""

import contextlib
import functools
import json
import os
import signal
from pathlib import Path
from typing import Iterator

from cuts import BoltLink, Cutter
from prod.testing.launcher.gray import GrayFaults
from prod.testing.launcher.nodes import PATIENCE_SECONDS, Cluster, Failure, Node, Programs, Sections
from prod.testing.launcher.relay import Relay


class Deployment:
    def __init__(self, folder: Path, programs: Programs, proxy: Path, cutter: Cutter,
                 settings: Sections) -> None:
        self.old = Cluster(folder / "source", programs, size=1)
        self.new = Cluster(folder / "cluster", programs, size=3)
        self.gray = GrayFaults(self.new)
        self.source = self.old.nodes[0]
        self.proxy = Node(folder, "proxy", proxy)
        self.processes = [self.source, *self.new.nodes, self.proxy]
        self._relays = {each: Relay(functools.partial(BoltLink, cutter=cutter))
                        for each in self.processes}
        # By default, a round has nodes with and without gateway loops, whatever the machine.
        self.old.more = self.new.more = lambda node: {
            "node": {"processors": 2 if node is self.new.nodes[1] else 8},
            **settings, **self._bolt_section(node)}

    def __enter__(self) -> "Deployment":
        return self

    def __exit__(self, kind: object, error: object, traceback: object) -> None:
        for process, relay in self._relays.items():
            process.kill()
            relay.close()

    def start(self) -> None:
        self.old.launch()
        self.new.launch()
        self.proxy.config_file.write_text(json.dumps({
            "listen_addr": self.proxy.client,
            **self._bolt_section(self.proxy),
            "primary": {"addresses": [self.source.client]},
            "shadow": {"addresses": [node.client for node in self.new.nodes]}}, indent=2))
        self.proxy.start()
        self.wait_healthy()

    def name_of(self, process: Node) -> str:
        return "source" if process is self.source else process.name

    def bolt_address(self, process: Node) -> str:
        return self._relays[process].address

    def check(self) -> None:
        """Raises Failure if a process has ended by itself."""
        for process in self.processes:
            if not process.running():
                raise Failure(f"{self.name_of(process)} ended with status {process.wait()}; "
                              f"see {process.log_file}")

    def wait_healthy(self) -> None:
        self.old.wait_healthy(*self.processes)
        self.new.wait_healthy(*self.processes)
        self.old.cli("--timeout", PATIENCE_SECONDS, "query", "RETURN 1", at=self.proxy.client)

    @contextlib.contextmanager
    def killed(self, victims: list[Node]) -> Iterator[None]:
        self.check()
        for victim in victims:
            os.kill(victim.pid(), signal.SIGKILL)
        for victim in victims:
            victim.wait()
        yield
        for victim in victims:
            victim.start()

    @contextlib.contextmanager
    def paused(self, victims: list[Node]) -> Iterator[None]:
        self.check()
        with contextlib.ExitStack() as stack:
            for victim in victims:
                stack.enter_context(victim.paused())
            yield

    def _bolt_section(self, node: Node) -> Sections:
        relay = self._relays[node]
        return {"bolt": {"listen_addr": relay.target, "advertised_addr": relay.address}}
