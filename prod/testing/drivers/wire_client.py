"""A Bolt client on a raw socket, with optional TLS and WebSocket, for tests of the transport."""

import base64
import contextlib
import hashlib
import os
import socket
import ssl
import struct
from typing import Any

PATIENCE_SECONDS = 60
HANDSHAKE = bytes.fromhex("6060b017 00000405 00000000 00000000 00000000")
SUCCESS, RECORD, IGNORED, FAILURE = 0x70, 0x71, 0x7e, 0x7f
BINARY, CLOSE, PING, PONG = 0x2, 0x8, 0x9, 0xa
_WEBSOCKET_GUID = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
_CHUNK_BYTES_MAX = 0xffff


class Packed(bytes):
    """A value that is already encoded."""


def pack(value: Any) -> bytes:
    if isinstance(value, Packed):
        return value
    if isinstance(value, int):
        return struct.pack(">Bq", 0xcb, value)
    if isinstance(value, str):
        return struct.pack(">BI", 0xd2, len(value.encode())) + value.encode()
    return struct.pack(">BI", 0xda, len(value)) + b"".join(
        pack(key) + pack(item) for key, item in value.items())


def list_of(count: int, packed_item: bytes) -> Packed:
    return Packed(struct.pack(">BI", 0xd6, count) + packed_item * count)


def message(tag: int, *fields: Any) -> bytes:
    """Returns the message in chunks."""
    body = bytes([0xb0 + len(fields), tag]) + b"".join(map(pack, fields))
    chunks = (body[at:at + _CHUNK_BYTES_MAX] for at in range(0, len(body), _CHUNK_BYTES_MAX))
    return b"".join(struct.pack(">H", len(chunk)) + chunk for chunk in chunks) + b"\0\0"


def hello(**extra: Any) -> bytes:
    return message(0x01, {"user_agent": "test", **extra})


def logon(user: str, password: str) -> bytes:
    return message(0x6a, {"scheme": "basic", "principal": user, "credentials": password})


def run(text: str, **parameters: Any) -> bytes:
    return message(0x10, text, parameters, {})


PULL, RESET = message(0x3f, {"n": -1}), message(0x0f)
GOODBYE, LOGOFF = message(0x02), message(0x6b)


def frame(opcode: int, payload: bytes, final: bool = True, mask: bytes = bytes(4)) -> bytes:
    size = len(payload)
    length = (bytes([0x80 | size]) if size < 126 else
              struct.pack(">BH", 0xfe, size) if size < 65536 else struct.pack(">BQ", 0xff, size))
    if any(mask):
        payload = bytes(byte ^ mask[i % 4] for i, byte in enumerate(payload))
    return bytes([(0x80 if final else 0) | opcode]) + length + mask + payload


class WireClient:
    """Reading raises EOFError when the server has ended its output."""

    def __init__(self, address: str, ca_file: str = "") -> None:
        host, port = address.split(":")
        self.address = address
        self.socket = socket.create_connection((host, int(port)), PATIENCE_SECONDS)
        if ca_file:
            context = ssl.create_default_context(cafile=ca_file)
            context.options |= ssl.OP_IGNORE_UNEXPECTED_EOF
            self.socket = context.wrap_socket(self.socket, server_hostname=host)
        self.websocket = False
        self._payload = b""

    def close(self) -> None:
        self.socket.close()

    def read_raw(self, size: int) -> bytes:
        data = b""
        while len(data) < size:
            piece = self.socket.recv(size - len(data))
            if not piece:
                raise EOFError
            data += piece
        return data

    def discard_input(self) -> None:
        self.socket.setblocking(False)
        with contextlib.suppress(BlockingIOError, ssl.SSLWantReadError):
            while self.socket.recv(4096):
                pass

    def http(self, request: bytes) -> tuple[int, str]:
        """Returns the status and the text of the answer, with its body unless it is an upgrade."""
        self.socket.sendall(request)
        text = b""
        with contextlib.suppress(EOFError):
            while not (text.startswith(b"HTTP/1.1 101") and text.endswith(b"\r\n\r\n")):
                text += self.read_raw(1)
        return int(text.split()[1]), text.decode()

    def upgrade(self, *headers: str, host: str = "", behind: bytes = b"") -> tuple[int, str]:
        key = base64.b64encode(os.urandom(16))
        lines = ["GET / HTTP/1.1", f"Host: {host or self.address}", "Upgrade: websocket",
                 "Connection: keep-alive, Upgrade", f"Sec-WebSocket-Key: {key.decode()}",
                 "Sec-WebSocket-Version: 13", *headers, "", ""]
        status, text = self.http("\r\n".join(lines).encode() + behind)
        self.websocket = status == 101
        accept = base64.b64encode(hashlib.sha1(key + _WEBSOCKET_GUID).digest()).decode()
        assert not self.websocket or accept in text, text
        return status, text

    def read_frame(self) -> tuple[int, bytes]:
        first, size = self.read_raw(2)
        if size >= 126:
            size = int.from_bytes(self.read_raw(2 if size == 126 else 8), "big")
        return first & 0xf, self.read_raw(size)

    def send(self, data: bytes) -> None:
        self.socket.sendall(frame(BINARY, data) if self.websocket else data)

    def read(self, size: int) -> bytes:
        if not self.websocket:
            return self.read_raw(size)
        while len(self._payload) < size:
            opcode, payload = self.read_frame()
            if opcode == CLOSE:
                raise EOFError
            assert opcode == BINARY, opcode
            self._payload += payload
        data, self._payload = self._payload[:size], self._payload[size:]
        return data

    def shake_hands(self) -> None:
        self.send(HANDSHAKE)
        assert self.read(4) == HANDSHAKE[4:8]

    def answer(self) -> bytes:
        """Returns the next message, and skips NOOPs."""
        body = b""
        while (size := int.from_bytes(self.read(2), "big")) or not body:
            body += self.read(size)
        return body

    def tags(self, count: int) -> list[int]:
        return [self.answer()[1] for _ in range(count)]
