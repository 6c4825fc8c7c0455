"""Auto-commit statements over Bolt 4.4, with integers as parameters.

The campaign's clients share the processors with the servers. An official driver needs twice the
server's time for a lookup, and would dominate the latencies that the campaign reports.
"""

import socket
import struct
from typing import Any

_HANDSHAKE = bytes.fromhex("6060b017 00000404") + bytes(12)
_HELLO, _RESET, _RUN, _PULL = 0x01, 0x0F, 0x10, 0x3F
_RECORD, _FAILURE = 0x71, 0x7F
_SILENCE_SECONDS_MAX = 60
_CONSTANTS = {0xC0: None, 0xC2: False, 0xC3: True}
_NUMBERS = {0xC1: ">d", 0xC8: ">b", 0xC9: ">h", 0xCA: ">i", 0xCB: ">q"}
_STRING, _LIST, _MAP, _STRUCTURE = 0x80, 0x90, 0xA0, 0xB0

Sent = int | str | dict[str, Any]


class Refused(Exception):
    """The server answered with a failure. The connection remains usable."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(f"{code}: {message}")
        self.code = code


def _pack(value: Sent) -> bytes:
    if isinstance(value, int):
        return struct.pack(">Bq", 0xCB, value)
    if isinstance(value, str):
        return struct.pack(">BH", 0xD1, len(value.encode())) + value.encode()
    return bytes([0xD8, len(value)]) + b"".join(_pack(k) + _pack(v) for k, v in value.items())


def _unpack(data: bytes, at: int) -> tuple[Any, int]:
    """Returns a value and the position after it. A structure is a list that begins with its tag."""
    marker, at = data[at], at + 1
    if marker < 0x80 or marker >= 0xF0:
        return marker - 256 * (marker >= 0xF0), at
    if marker in _CONSTANTS:
        return _CONSTANTS[marker], at
    if marker in _NUMBERS:
        form = _NUMBERS[marker]
        return struct.unpack_from(form, data, at)[0], at + struct.calcsize(form)
    kind, size = marker & 0xF0, marker & 0x0F
    if kind == 0xD0:
        width = 1 << size % 4
        kind = (_STRING, _LIST, _MAP)[size // 4]
        size, at = int.from_bytes(data[at:at + width], "big"), at + width
    if kind == _STRING:
        return data[at:at + size].decode(), at + size
    items: list[Any] = []
    if kind == _STRUCTURE:
        items, at = [data[at]], at + 1
    for _ in range(2 * size if kind == _MAP else size):
        item, at = _unpack(data, at)
        items.append(item)
    return dict(zip(items[::2], items[1::2])) if kind == _MAP else items, at


def _message(tag: int, *fields: Sent) -> bytes:
    body = bytes([_STRUCTURE + len(fields), tag]) + b"".join(map(_pack, fields))
    return struct.pack(">H", len(body)) + body + bytes(2)


class Connection:
    """Every method raises OSError if the connection breaks."""

    def __init__(self, address: str) -> None:
        host, port = address.rsplit(":", 1)
        self._socket = socket.create_connection((host, int(port)), _SILENCE_SECONDS_MAX)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._input = self._socket.makefile("rb")
        self._socket.sendall(_HANDSHAKE)
        self._read(4)
        self._socket.sendall(_message(_HELLO, {"user_agent": "scale/1", "scheme": "none"}))
        tag, details = self._receive()
        if tag == _FAILURE:
            raise ConnectionError(details["message"])

    def run(self, statement: str, **parameters: int) -> list[list[Any]]:
        self._socket.sendall(_message(_RUN, statement, parameters, {}) + _message(_PULL, {"n": -1}))
        rows: list[list[Any]] = []
        summaries: list[Any] = []
        while len(summaries) < 2:
            answer = self._receive()
            if answer[0] == _RECORD:
                rows.append(answer[1])
            else:
                summaries.append(answer)
        for summary in summaries:
            if summary[0] == _FAILURE:
                self._socket.sendall(_message(_RESET))
                self._receive()
                raise Refused(summary[1]["code"], summary[1]["message"])
        return rows

    def _read(self, size: int) -> bytes:
        data = self._input.read(size)
        if len(data) < size:
            raise ConnectionError("the server closed the connection")
        return data

    def _receive(self) -> Any:
        body = b""
        while (size := int.from_bytes(self._read(2), "big")) or not body:
            body += self._read(size)
        return _unpack(body, 0)[0]
