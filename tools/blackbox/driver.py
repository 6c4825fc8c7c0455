"""One client on the Python driver. It runs what clients.py tells it; see there for the messages."""

import functools
import json
import sys
from typing import Any, Callable

import neo4j
from neo4j.exceptions import Neo4jError, ServiceUnavailable, SessionExpired, WriteServiceUnavailable

_FIRST_RETRY_DELAY_SECONDS = 0.02  # with the default of a second, clients would mostly sleep
# This driver repeats a transaction function only if it knows that the attempt had no effect.
_REPEATED = {"code": "repeated", "message": "the driver ran the function again"}


def ask(**event: object) -> Any:
    print(json.dumps(event), flush=True)
    return json.loads(sys.stdin.readline() or sys.exit(0))


def describe(error: Exception) -> dict[str, str]:
    if isinstance(error, WriteServiceUnavailable) and isinstance(error.__context__, Neo4jError):
        error = error.__context__  # a direct driver wraps NotALeader
    if isinstance(error, Neo4jError):
        code = str(error.code)
    elif isinstance(error, (ServiceUnavailable, SessionExpired)):
        code = "connection"
    else:
        code = type(error).__name__
    return {"code": code, "message": str(error)}


def attempt(run: Callable[[str, Any], Any]) -> bool:
    """Returns whether to commit."""
    request = ask(event="attempt", error=_REPEATED)
    while "query" in request:
        records = run(request["query"], request["parameters"])
        request = ask(event="rows", rows=[record.values() for record in records])
    return bool(request["commit"])


@functools.cache
def driver_for(url: str) -> neo4j.Driver:
    return neo4j.GraphDatabase.driver(url, initial_retry_delay=_FIRST_RETRY_DELAY_SECONDS)


def call(url: str, mode: str, writes: bool, bookmarks: neo4j.Bookmarks) -> neo4j.Bookmarks:
    driver = driver_for(url)
    access = neo4j.WRITE_ACCESS if writes else neo4j.READ_ACCESS
    with driver.session(default_access_mode=access, bookmarks=bookmarks) as session:
        if mode == "auto-commit":
            attempt(session.run)
        elif mode == "execute-query":
            attempt(lambda query, parameters: driver.execute_query(
                query, parameters, routing_="w" if writes else "r").records)
        elif mode == "managed":
            (session.execute_write if writes else session.execute_read)(lambda tx: attempt(tx.run))
        else:
            transaction = session.begin_transaction()
            if attempt(transaction.run):
                transaction.commit()
            else:
                transaction.rollback()
        return session.last_bookmarks()


def main() -> None:
    bookmarks, outcome = neo4j.Bookmarks(), None
    while True:
        request = ask(event="idle", error=outcome, raised=outcome)
        try:
            bookmarks, outcome = call(**request, bookmarks=bookmarks), None
        except Exception as error:  # clients.py judges every error
            outcome = describe(error)


if __name__ == "__main__":
    main()
