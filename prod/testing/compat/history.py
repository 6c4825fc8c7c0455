"""A series of transactions, and what the change feed, the past and a backup must show of it.

Stored data depends on the series.
"""

import datetime
import json
import time
from typing import Any

from prod.testing.launcher.nodes import Cluster, expect_equal

# Each transaction sets the text of a numbered entry, or deletes the entry.
Writes = list[tuple[int, str | None]]
BEFORE_MOMENT: Writes = [(1, "één"), (2, "два"), (3, "三")]
AFTER_MOMENT: Writes = [(1, "changed"), (2, None), (4, "four")]
AFTER_UPGRADE: Writes = [(4, "upgraded")]

_CLOCK_TICK_SECONDS = 0.01


def write(cluster: Cluster, writes: Writes) -> None:
    for number, text in writes:
        cluster.cli("exec", f"MERGE (e:Entry {{number: {number}}}) "
                    + ("DELETE e" if text is None else f"SET e.text = '{text}'"))


def _changes(cluster: Cluster, cursor: str) -> list[Any]:
    output = cluster.cli("--format", "jsonl", "changes", "--from", cursor, "--until-now")
    return [json.loads(line) for line in output.splitlines()]


def write_until_moment(cluster: Cluster) -> dict[str, Any]:
    """Returns three names of the moment: a cursor, a commit timestamp and a time."""
    _changes(cluster, "now")
    write(cluster, BEFORE_MOMENT)
    last = _changes(cluster, "oldest")[-1]
    time.sleep(_CLOCK_TICK_SECONDS)
    now = datetime.datetime.now(datetime.timezone.utc).isoformat()
    time.sleep(_CLOCK_TICK_SECONDS)
    return {"cursor": last["cursor"], "timestamp": last["commit_timestamp"], "time": now}


def expect_entries(cluster: Cluster, writes: Writes, *flags: object) -> None:
    result = cluster.json("query", *flags, "MATCH (e:Entry) RETURN e.number, e.text")
    expect_equal(f"entries {flags}", sorted(result["rows"]),
                 sorted([number, text] for number, text in dict(writes).items() if text))


def expect_feed(cluster: Cluster, moment: dict[str, Any], writes: Writes) -> None:
    query = "MATCH (e:Entry) RETURN id(e), e.number"
    numbers = dict(cluster.json("query", "--at", moment["timestamp"], query)["rows"]
                   + cluster.rows(query))
    feed = [[(change["operation"], numbers[change["node"]["id"]],
              change["node"]["properties"].get("text")) for change in transaction["changes"]]
            for transaction in _changes(cluster, moment["cursor"])]
    expect_equal("the feed after the stored cursor", feed,
                 [[("put" if text else "delete", number, text)] for number, text in writes])
