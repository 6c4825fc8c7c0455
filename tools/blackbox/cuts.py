"""Relayed links that know where Bolt's messages end, and cut connections at chosen points."""

import contextlib
import io
import itertools
import random
import socket
import threading
from typing import Callable, Iterator

from history import History
from prod.testing.launcher.relay import Link, shut_down

IN_REQUEST, IN_RESPONSE, IN_COMMIT, AFTER_COMMIT, IN_COMMIT_ANSWER = CUTS = (
    "cut in a request", "cut in a response", "cut in COMMIT", "cut after COMMIT",
    "cut in the answer to COMMIT")
COMMIT = b"\x00\x02\xb0\x12\x00\x00"

_CLIENT_HANDSHAKE_BYTES = 20
_SERVER_HANDSHAKE_BYTES = 4
_END_OF_MESSAGE = b"\x00\x00"  # by itself, a keep-alive
_SECONDS_BETWEEN_CUTS_MAX = 1.0


class Cutter:
    """Decides for all relays when the next cut is due. The kinds take turns. Thread-safe."""

    def __init__(self, history: History, seed: int) -> None:
        self.enabled = False
        self._history = history
        self._random = random.Random(seed)
        self._kinds = itertools.cycle(self._random.sample(CUTS, len(CUTS)))
        self._next = next(self._kinds)
        self._due = 0.0
        self._lock = threading.Lock()

    def cut(self, message: bytes, kinds: tuple[str, ...]) -> bytes | None:
        """If one of `kinds` is due, returns the part of the message to send before the cut."""
        with self._lock:
            if not self.enabled or self._next not in kinds or self._history.now() < self._due:
                return None
            kind, self._next = self._next, next(self._kinds)
            self._due = self._history.now() + self._random.uniform(0, _SECONDS_BETWEEN_CUTS_MAX)
            sent = len(message) if kind == AFTER_COMMIT else self._random.randrange(1, len(message))
            self._history.note(kind, f"after {sent} of {len(message)} bytes")
            return message[:sent]


def _messages(stream: io.BufferedIOBase) -> Iterator[bytes]:
    """Yields each whole message with the headers of its chunks, until the stream ends."""
    message = b""
    while len(header := stream.read(2)) == 2:
        message += header + stream.read(int.from_bytes(header, "big"))
        if header == _END_OF_MESSAGE:
            yield message
            message = b""


class BoltLink(Link):
    """One connection. Its two handlers return whether the connection stays open."""

    def __init__(self, client: socket.socket, server: socket.socket, cutter: Cutter) -> None:
        super().__init__(client, server)
        # The clients read all results before they commit, so the next response answers COMMIT.
        self.committing = False
        self._cutter = cutter

    def on_request(self, message: bytes) -> bool:
        self.committing = message == COMMIT
        kinds = (IN_COMMIT, AFTER_COMMIT) if self.committing else (IN_REQUEST,)
        return self._forward(message, self.server, kinds)

    def on_response(self, message: bytes) -> bool:
        return self._forward(message, self.client,
                             (IN_COMMIT_ANSWER if self.committing else IN_RESPONSE,))

    def forward_requests(self) -> None:
        self._pump(self.client, self.server, _CLIENT_HANDSHAKE_BYTES, self.on_request)

    def forward_responses(self) -> None:
        self._pump(self.server, self.client, _SERVER_HANDSHAKE_BYTES, self.on_response)

    def _forward(self, message: bytes, to: socket.socket, kinds: tuple[str, ...]) -> bool:
        part = self._cutter.cut(message, kinds)
        to.sendall(message if part is None else part)
        return part is None

    def _pump(self, source: socket.socket, to: socket.socket, handshake_bytes: int,
              handle: Callable[[bytes], bool]) -> None:
        with contextlib.suppress(OSError), source.makefile("rb") as stream:
            to.sendall(stream.read(handshake_bytes))
            for message in _messages(stream):
                if message == _END_OF_MESSAGE:
                    to.sendall(message)
                elif not handle(message):
                    break
        shut_down(source, to)
