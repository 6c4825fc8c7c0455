"""What the tests of the Python libraries share: the server, a corpus and its embeddings.

Each test imports this module before its library, so that the library cannot reach another host.
"""

import ipaddress
import logging
import math
import os
import re
import sys
import unittest
from typing import Any

import neo4j

URL = os.environ["LIBRARIES_URL"]
SIZE = int(os.environ["LIBRARIES_SIZE"])
STATEMENT_CHECKS = bool(os.environ["LIBRARIES_STATEMENT_CHECKS"])
LOGIN = {"url": URL, "username": "neo4j", "password": "unused"}
DIMENSIONS = 1536
TEXTS = [f"Passage {number} of the corpus." for number in range(SIZE)]
MIDDLE = SIZE // 2
QUESTION = f"What is near {MIDDLE}.3?"
NEAREST = [MIDDLE, MIDDLE + 1, MIDDLE - 1]

needs_apoc = unittest.skipUnless(os.environ["LIBRARIES_APOC"], "the server has no APOC")
driver = neo4j.GraphDatabase.driver(URL, telemetry_disabled=True, notifications_min_severity="OFF")

_FREQUENCIES = [10_000 ** (-2 * i / DIMENSIONS) for i in range(DIMENSIONS // 2)]


def embed(text: str) -> list[float]:
    """Encodes the first number in the text, so that near numbers have near embeddings."""
    number = re.search(r"\d+(\.\d+)?", text)
    position = float(number[0]) if number else -100.0
    return [wave(position * frequency) for frequency in _FREQUENCIES
            for wave in (math.sin, math.cos)]


def rows(statement: str, **parameters: object) -> list[list[Any]]:
    with driver.session() as session:
        return session.run(statement, parameters).values()


def value(statement: str, **parameters: object) -> Any:
    return rows(statement, **parameters)[0][0]


def empty_the_server() -> None:
    for name, in rows("SHOW CONSTRAINTS YIELD name"):
        rows(f"DROP CONSTRAINT `{name}`")
    for name, in rows("SHOW INDEXES YIELD name, type WHERE type <> 'LOOKUP' RETURN name"):
        rows(f"DROP INDEX `{name}`")
    rows("MATCH (n) CALL (n) { DETACH DELETE n } IN TRANSACTIONS")


class LibraryTest(unittest.TestCase):
    def setUp(self) -> None:
        empty_the_server()


def _refuse_other_hosts(event: str, arguments: tuple[Any, ...]) -> None:
    if event in ("socket.getaddrinfo", "socket.gethostbyname"):
        host = arguments[0]
    elif event in ("socket.connect", "socket.sendto") and isinstance(arguments[1], tuple):
        host = arguments[1][0]
    else:
        return
    if not (re.fullmatch(r"[\d.]+", str(host)) and ipaddress.ip_address(host).is_loopback):
        raise PermissionError(f"the tests use only loopback addresses, not {host}")


sys.addaudithook(_refuse_other_hosts)
logging.disable(logging.WARNING)
