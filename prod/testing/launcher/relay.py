"""A TCP relay in front of a server, with which tests cut, hold back or change its traffic."""

import contextlib
import socket
import threading
from typing import Callable

from prod.testing.launcher.nodes import free_address

_READ_BYTES = 64 << 10


def endpoint(address: str) -> tuple[str, int]:
    host, port = address.split(":")
    return host, int(port)


def pump(source: socket.socket, to: socket.socket, passes: Callable[[bytes], bool]) -> None:
    """Forwards each piece of data that `passes`, and ends both connections when one ends."""
    with contextlib.suppress(OSError):
        while data := source.recv(_READ_BYTES):
            if passes(data):
                to.sendall(data)
    shut_down(source, to)


def shut_down(*connections: socket.socket) -> None:
    for each in connections:
        with contextlib.suppress(OSError):
            each.shutdown(socket.SHUT_RDWR)


class Link:
    """One relayed connection. A subclass decides what is forwarded."""

    def __init__(self, client: socket.socket, server: socket.socket) -> None:
        self.client = client
        self.server = server

    def forward_requests(self) -> None:
        pump(self.client, self.server, lambda data: True)

    def forward_responses(self) -> None:
        pump(self.server, self.client, lambda data: True)


class Relay:
    """Passes connections to `address` on to `target`. Both default to free addresses."""

    def __init__(self, link: Callable[[socket.socket, socket.socket], Link], address: str = "",
                 target: str = "") -> None:
        self.address = address or free_address()
        self.target = target or free_address()
        self._link = link
        self._listener = socket.create_server(endpoint(self.address))
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        """Refuses further connections."""
        shut_down(self._listener)
        self._listener.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                threading.Thread(target=self._serve, args=(client,), daemon=True).start()

    def _serve(self, client: socket.socket) -> None:
        with (contextlib.suppress(OSError), client,
              socket.create_connection(endpoint(self.target)) as server):
            for each in (client, server):
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            link = self._link(client, server)
            responses = threading.Thread(target=link.forward_responses, daemon=True)
            responses.start()
            link.forward_requests()
            responses.join()
