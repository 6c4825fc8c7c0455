"""Auto-commit statements over Bolt 4.4, with integers as parameters.

The campaign's clients share the processors with the servers. An official driver needs twice the
server's time for a lookup, and would dominate the latencies that the campaign reports.
"""

import socket
from typing import Any

from prod.testing.launcher.packstream import message, read_exactly, read_message

_HANDSHAKE = bytes.fromhex("6060b017 00000404") + bytes(12)
_HELLO, _RESET, _RUN, _PULL = 0x01, 0x0F, 0x10, 0x3F
_RECORD, _FAILURE = 0x71, 0x7F
_SILENCE_SECONDS_MAX = 60


class Refused(Exception):
    """The server answered with a failure. The connection remains usable."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(f"{code}: {message}")
        self.code = code


class Connection:
    """Every method raises OSError if the connection breaks."""

    def __init__(self, address: str) -> None:
        host, port = address.rsplit(":", 1)
        self._socket = socket.create_connection((host, int(port)), _SILENCE_SECONDS_MAX)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._input = self._socket.makefile("rb")
        self._socket.sendall(_HANDSHAKE)
        read_exactly(self._input, 4)
        self._socket.sendall(message(_HELLO, {"user_agent": "scale/1", "scheme": "none"}))
        answer = read_message(self._input)
        if answer.tag == _FAILURE:
            raise ConnectionError(answer.fields[0]["message"])

    def run(self, statement: str, **parameters: int) -> list[list[Any]]:
        self._socket.sendall(message(_RUN, statement, parameters, {}) + message(_PULL, {"n": -1}))
        rows: list[list[Any]] = []
        summaries: list[Any] = []
        while len(summaries) < 2:
            answer = read_message(self._input)
            if answer.tag == _RECORD:
                rows.append(answer.fields[0])
            else:
                summaries.append(answer)
        for summary in summaries:
            if summary.tag == _FAILURE:
                self._socket.sendall(message(_RESET))
                read_message(self._input)
                raise Refused(summary.fields[0]["code"], summary.fields[0]["message"])
        return rows
