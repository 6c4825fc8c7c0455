"""PackStream and the framing of Bolt, for test clients that cannot use an official driver."""

import dataclasses
import struct
from typing import Any, BinaryIO

_CONSTANTS = {0xC0: None, 0xC2: False, 0xC3: True}
_NUMBERS = {0xC1: ">d", 0xC8: ">b", 0xC9: ">h", 0xCA: ">i", 0xCB: ">q"}
_STRING, _LIST, _MAP, _STRUCTURE, _BYTES = 0x80, 0x90, 0xA0, 0xB0, 0xC0
_LONG_KINDS = {0xCC: _BYTES, 0xD0: _STRING, 0xD4: _LIST, 0xD8: _MAP}
_CHUNK_BYTES_MAX = 0xFFFF


@dataclasses.dataclass(frozen=True)
class Structure:
    """A message, or a value such as a node or a date."""
    tag: int
    fields: list[Any]


def pack(value: Any) -> bytes:
    if value is None:
        return b"\xc0"
    if isinstance(value, bool):
        return b"\xc3" if value else b"\xc2"
    if isinstance(value, int):
        return struct.pack(">Bq", 0xCB, value)
    if isinstance(value, float):
        return struct.pack(">Bd", 0xC1, value)
    if isinstance(value, str):
        return struct.pack(">BI", 0xD2, len(value.encode())) + value.encode()
    if isinstance(value, bytes):
        return struct.pack(">BI", 0xCE, len(value)) + value
    if isinstance(value, list):
        return struct.pack(">BI", 0xD6, len(value)) + b"".join(map(pack, value))
    if isinstance(value, dict):
        return struct.pack(">BI", 0xDA, len(value)) + b"".join(
            pack(key) + pack(item) for key, item in value.items())
    return bytes([_STRUCTURE + len(value.fields), value.tag]) + b"".join(map(pack, value.fields))


def _unpack(data: bytes, at: int) -> tuple[Any, int]:
    """Returns a value and the position after it."""
    marker, at = data[at], at + 1
    if marker < 0x80 or marker >= 0xF0:
        return marker - 256 * (marker >= 0xF0), at
    if marker in _CONSTANTS:
        return _CONSTANTS[marker], at
    if marker in _NUMBERS:
        form = _NUMBERS[marker]
        return struct.unpack_from(form, data, at)[0], at + struct.calcsize(form)
    kind, size = marker & 0xF0, marker & 0x0F
    if marker >= 0xCC:
        kind, width = _LONG_KINDS[marker & 0xFC], 1 << marker % 4
        size, at = int.from_bytes(data[at:at + width], "big"), at + width
    if kind == _STRING:
        return data[at:at + size].decode(), at + size
    if kind == _BYTES:
        return data[at:at + size], at + size
    if kind == _STRUCTURE:
        tag, at = data[at], at + 1
    items = []
    for _ in range(2 * size if kind == _MAP else size):
        item, at = _unpack(data, at)
        items.append(item)
    if kind == _STRUCTURE:
        return Structure(tag, items), at
    return dict(zip(items[::2], items[1::2])) if kind == _MAP else items, at


def message(tag: int, *fields: Any) -> bytes:
    """Returns the message in chunks."""
    body = pack(Structure(tag, list(fields)))
    chunks = (body[at:at + _CHUNK_BYTES_MAX] for at in range(0, len(body), _CHUNK_BYTES_MAX))
    return b"".join(struct.pack(">H", len(chunk)) + chunk for chunk in chunks) + bytes(2)


def read_exactly(stream: BinaryIO, size: int) -> bytes:
    data = stream.read(size)
    if len(data) < size:
        raise ConnectionError("the server closed the connection")
    return data


def read_message(stream: BinaryIO) -> Structure:
    body = b""
    while (size := int.from_bytes(read_exactly(stream, 2), "big")) or not body:
        body += read_exactly(stream, size)
    return _unpack(body, 0)[0]
