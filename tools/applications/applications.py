"""Applications on the Python driver with one bug each; see applications.mjs.

    python applications.py NAME wrong|right
"""

import importlib
import os
import sys
import time
import uuid
from typing import Any

neo4j: Any = importlib.import_module("neo4j")
RIGHT = sys.argv[2] == "right"
KEY = str(uuid.uuid4())


def mail(session: Any) -> None:
    """The transaction function sends a message."""
    outbox = []

    def invite(tx: Any) -> None:
        tx.run("MERGE (:Invitation {key: $key})", key=KEY)
        if not RIGHT:
            outbox.append(KEY)

    session.execute_write(invite)
    if RIGHT:
        outbox.append(KEY)
    assert len(outbox) == 1


def comment(session: Any) -> None:
    """The driver reports an unknown outcome, and the application's own loop repeats the write."""
    session.run("CREATE (:Page {comments: []})").consume()
    guard = "WHERE NOT $key IN p.comments" if RIGHT else ""
    for _ in range(3):
        try:
            with session.begin_transaction() as tx:
                tx.run(f"MATCH (p:Page) {guard} SET p.comments = p.comments + $key", key=KEY)
            return
        except (neo4j.exceptions.DriverError, neo4j.exceptions.TransientError):
            time.sleep(1)  # a cutover refuses transactions for a moment
    raise RuntimeError("the comment was not stored")


def refund(session: Any) -> None:
    """An unknown outcome is taken for a failure."""
    session.run("CREATE (:Voucher {used: true})").consume()
    try:
        session.execute_write(lambda tx: tx.run("MERGE (:Ticket {key: $key})", key=KEY).consume())
    except neo4j.exceptions.DriverError:
        if not RIGHT:
            session.run("MATCH (v:Voucher) SET v.used = false").consume()
        raise


def visit(session: Any) -> None:
    """A transient error is ignored."""
    def record(tx: Any) -> None:
        tx.run("MERGE (:Visit {key: $key})", key=KEY)

    if RIGHT:
        session.execute_write(record)
        return
    try:
        with session.begin_transaction() as tx:
            record(tx)
    except neo4j.exceptions.TransientError:
        pass


if __name__ == "__main__":
    login = os.environ["NEO4J_USERNAME"], os.environ["NEO4J_PASSWORD"]
    with neo4j.GraphDatabase.driver(os.environ["NEO4J_URI"], auth=login) as driver:
        with driver.session() as opened:
            {one.__name__: one for one in (mail, comment, refund, visit)}[sys.argv[1]](opened)
