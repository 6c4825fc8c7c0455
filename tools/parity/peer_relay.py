"""Stands between real nodes, so that one can be cut off from another or heard late.

    peer_relay.py KNOWN-ADDRESS OWN-ADDRESS ...    two addresses for each node

Peers know a node by an address at which the relay listens, and each node connects from a host of
its own. A node sends on the connections that it made, so a fault of those from i to j is a fault of
what i says to j. Bytes are held back and later delivered, but never lost, as with TCP.

The relay runs until its standard input ends. Each line there is `cut I J`, `heal I J`,
`slow I J MICROSECONDS` or `heal-all`, which also ends all delays. Nodes are numbered from 0.
"""

import functools
import socket
import sys
import threading
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from prod.testing.launcher.relay import Link, Relay, endpoint, pump  # noqa: E402


class Network:
    """Thread-safe."""

    def __init__(self, known: list[str], own: list[str]) -> None:
        self.hosts = [endpoint(address)[0] for address in known]
        self._cut: set[tuple[int, ...]] = set()
        self._delays: dict[tuple[int, ...], float] = {}
        self._changed = threading.Condition()
        self.relays = [Relay(functools.partial(PeerLink, self, to), *addresses)
                       for to, addresses in enumerate(zip(known, own))]

    def apply(self, line: str) -> None:
        command, *words = line.split()
        pair = tuple(map(int, words[:2]))
        with self._changed:
            if command == "cut":
                self._cut.add(pair)
            elif command == "heal":
                self._cut.discard(pair)
            elif command == "slow":
                self._delays[pair] = int(words[2]) / 1e6
            else:
                assert command == "heal-all", line
                self._cut.clear()
                self._delays.clear()
            self._changed.notify_all()

    def hold_back(self, pair: tuple[int, int], delayed: bool) -> bool:
        with self._changed:
            self._changed.wait_for(lambda: pair not in self._cut)
        if delayed and (seconds := self._delays.get(pair)):
            time.sleep(seconds)
        return True


class PeerLink(Link):
    def __init__(self, network: Network, to: int, client: socket.socket,
                 server: socket.socket) -> None:
        super().__init__(client, server)
        pair = (network.hosts.index(client.getpeername()[0]), to)
        self._hold_back = functools.partial(network.hold_back, pair)

    def forward_requests(self) -> None:
        pump(self.client, self.server, lambda data: self._hold_back(delayed=True))

    def forward_responses(self) -> None:
        pump(self.server, self.client, lambda data: self._hold_back(delayed=False))


def main() -> None:
    network = Network(sys.argv[1::2], sys.argv[2::2])
    for line in sys.stdin:
        network.apply(line)


if __name__ == "__main__":
    main()
