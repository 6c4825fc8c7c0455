"""Values of Bolt as text: as a Cypher literal, and in the notation of scenarios/cypher.

The notation shows the type of every value and leaves out ids, so two servers agree on a value if
its texts are equal.
"""

import datetime
import math
import re
import zoneinfo
from typing import Any

from prod.testing.launcher.packstream import Structure

NODE, RELATIONSHIP, PATH = map(ord, "NRP")
DATE, TIME, LOCAL_TIME, LOCAL_DATETIME, DATETIME, ZONED_DATETIME, DURATION = map(ord, "DTtdIiE")
POINT_2D, POINT_3D = map(ord, "XY")
_CONSTRUCTORS = {DATE: "date", TIME: "time", LOCAL_TIME: "localtime", DATETIME: "datetime",
                 LOCAL_DATETIME: "localdatetime", ZONED_DATETIME: "datetime", DURATION: "duration"}
_NANOS = 10**9
_DAY_SECONDS = 86_400
_DAYS_IN_400_YEARS = 146_097
_ESCAPES = {"\\": "\\\\", "'": "\\'", "\n": "\\n", "\r": "\\r", "\t": "\\t"}


def _string(text: str) -> str:
    return "'" + "".join(
        _ESCAPES.get(c) or (c if c.isprintable() or c > "\uffff" else f"\\u{ord(c):04X}")
        for c in text) + "'"


def _float(number: float) -> str:
    if math.isfinite(number):
        return repr(number).replace("e+", "e")
    return "NaN" if math.isnan(number) else "Infinity" if number > 0 else "-Infinity"


def _name(name: str) -> str:
    return name if re.fullmatch(r"[A-Za-z_]\w*", name) else f"`{name}`"


def _date(days: int) -> str:
    cycles, days = divmod(days, _DAYS_IN_400_YEARS)
    day = datetime.date(1970, 1, 1) + datetime.timedelta(days)
    year = day.year + 400 * cycles
    return (f"{year:04}" if 0 <= year <= 9999 else f"{year:+05}") + f"-{day:%m-%d}"


def _fraction(nanos: int) -> str:
    return f".{nanos:09}".rstrip("0") if nanos else ""


def _clock(nanos: int) -> str:
    seconds, nanos = divmod(nanos, _NANOS)
    text = f"{seconds // 3600:02}:{seconds // 60 % 60:02}"
    fraction = re.sub("(000)+$", "", f".{nanos:09}") if nanos else ""
    return text + (f":{seconds % 60:02}{fraction}" if seconds % 60 or nanos else "")


def _offset(seconds: int) -> str:
    return "+-"[seconds < 0] + _clock(abs(seconds) * _NANOS) if seconds else "Z"


def _date_and_clock(seconds: int, nanos: int) -> str:
    days, seconds = divmod(seconds, _DAY_SECONDS)
    return f"{_date(days)}T{_clock(seconds * _NANOS + nanos)}"


def _zone_offset(seconds: int, zone: str) -> int:
    try:
        offset = datetime.datetime.fromtimestamp(seconds, zoneinfo.ZoneInfo(zone)).utcoffset()
    except (ValueError, OverflowError, OSError, zoneinfo.ZoneInfoNotFoundError):
        return 0  # The text still identifies the instant.
    return int(offset.total_seconds()) if offset else 0


def _duration(months: int, days: int, seconds: int, nanos: int) -> str:
    def units(total: int, sizes: dict[str, int]) -> str:
        text, rest = "", abs(total)
        for unit, size in sizes.items():
            count, rest = divmod(rest, size)
            fraction = _fraction(rest) if unit == "S" else ""
            if count or fraction:
                text += f"{'-' * (total < 0)}{count}{fraction}{unit}"
        return text
    date = units(months, {"Y": 12, "M": 1}) + units(days, {"D": 1})
    clock = units(seconds * _NANOS + nanos, {"H": 3600 * _NANOS, "M": 60 * _NANOS, "S": _NANOS})
    return f"P{date}T{clock}" if clock else f"P{date or 'T0S'}"


def _temporal(value: Structure) -> str:
    first, *rest = value.fields
    if value.tag == DATE:
        return _date(first)
    if value.tag in (TIME, LOCAL_TIME):
        return _clock(first) + "".join(map(_offset, rest))
    if value.tag == LOCAL_DATETIME:
        return _date_and_clock(first, rest[0])
    if value.tag == DURATION:
        return _duration(*value.fields)
    nanos, zone = rest
    offset = zone if value.tag == DATETIME else _zone_offset(first, zone)
    return (_date_and_clock(first + offset, nanos) + _offset(offset) +
            f"[{zone}]" * (value.tag == ZONED_DATETIME))


def element(names: list[str], properties: dict[str, Any]) -> str:
    """Returns what stands between the brackets of a node or relationship."""
    labels = "".join(f":{_name(name)}" for name in sorted(names))
    return f"{labels} {show(properties) if properties else ''}".strip()


def _path(nodes: list[Structure], relationships: list[Structure], steps: list[int]) -> str:
    text = show(nodes[0])
    for relationship, node in zip(steps[::2], steps[1::2]):
        _, name, properties, _ = relationships[abs(relationship) - 1].fields
        arrow = "-[{}]->" if relationship > 0 else "<-[{}]-"
        text += arrow.format(element([name], properties)) + show(nodes[node])
    return f"<{text}>"


def show(value: Any) -> str:
    if value is None:
        return "null"
    if isinstance(value, int):
        return str(value).lower()
    if isinstance(value, float):
        return _float(value)
    if isinstance(value, str):
        return _string(value)
    if isinstance(value, bytes):
        return f"bytes({value.hex()})"
    if isinstance(value, list):
        return f"[{', '.join(map(show, value))}]"
    if isinstance(value, dict):
        return "{" + ", ".join(f"{_name(key)}: {show(value[key])}" for key in sorted(value)) + "}"
    if value.tag == NODE:
        return f"({element(value.fields[1], value.fields[2])})"
    if value.tag == RELATIONSHIP:
        return f"[{element([value.fields[3]], value.fields[4])}]"
    if value.tag == PATH:
        return _path(*value.fields)
    if value.tag in (POINT_2D, POINT_3D):
        return f"point({show(dict(zip(('srid', 'x', 'y', 'z'), value.fields)))})"
    return f"{_CONSTRUCTORS[value.tag]}('{_temporal(value)}')"
