"""The indexes, constraints, temporal values and users of stored releases, and their checks.

make_fixtures.py and upgrade.py create them with the programs of a release. Stored data depends on
these statements and passwords, so add to them only together with a condition on the release.
"""

import subprocess
from typing import Any

from prod.testing.launcher.nodes import Cluster, Failure, expect_equal, retry

_BUILD_SECONDS = 60

_TEMPORAL_VALUES = (
    "{day: date('2024-02-29'), alarm: localtime('06:30:00.000000001'), noon: time('12:00-03:30'),"
    " local: localdatetime('1969-12-31T23:59:59.5'), utc: datetime('2000-01-01T00:00Z'),"
    " zoned: datetime('2023-10-29T02:30+01:00[Europe/Berlin]'), span: duration('P1M-2DT0.5S'),"
    " days: [date('0001-01-01'), date('9999-12-31')], flat: point({x: 1.5, y: -2}),"
    " place: point({latitude: 52.5, longitude: 13.4, height: 34})}")
TEMPORAL_WRITES = [
    f"CREATE (t:Times {_TEMPORAL_VALUES}) CREATE (t)-[:UNTIL {_TEMPORAL_VALUES}]->(t)",
    "UNWIND range(1, 12) AS i CREATE (:Trip {number: i, line: 'line ' + toString(i % 3),"
    " day: date({year: 2024, month: i, day: 1})})",
]
FIRST_DEFINITIONS = [
    "CREATE CONSTRAINT trip_number FOR (t:Trip) REQUIRE t.number IS UNIQUE",
    "CREATE INDEX trip_day FOR (t:Trip) ON (t.day)",
    "CREATE INDEX dropped FOR (t:Trip) ON (t.line)",
]
LATER_DEFINITIONS = [
    "DROP INDEX dropped",
    "CREATE CONSTRAINT trip_line_day FOR (t:Trip) REQUIRE (t.line, t.day) IS UNIQUE",
    "CREATE INDEX any_name FOR (n) ON (n.name)",
    "MATCH (t:Trip {number: 11}) SET t.number = 111, t.day = date('2025-01-01'), t.name = 'late'",
    "MATCH (t:Trip {number: 12}) DELETE t",
]
# For each index, a pattern that uses it and the numbers of the trips that match.
# They avoid IN, for which the planner scans if it takes the label to have very few nodes.
_SEARCHES: dict[str, list[int]] = {
    "(t:Trip {number: 1})": [1],
    "(t:Trip {number: 11})": [],
    "(t:Trip {number: 12})": [],
    "(t:Trip {number: 111})": [111],
    "(t:Trip) WHERE t.day >= date('2024-09-01')": [9, 10, 111],
    "(t:Trip {line: 'line 1', day: date('2024-04-01')})": [4],
    "(t {name: 'late'})": [111],
}
_DUPLICATES = ["{number: 1}", "{number: 111}", "{line: 'line 1', day: date('2024-04-01')}"]

ADMIN = {"GRAPHDB_USER": "ada", "GRAPHDB_PASSWORD": "correct horse \u00e9"}
_WRITER = {"GRAPHDB_USER": "wes", "GRAPHDB_PASSWORD": "second password"}
_READER = {"GRAPHDB_USER": "rita", "GRAPHDB_PASSWORD": "only reads"}
_REPLACED = {"GRAPHDB_USER": "wes", "GRAPHDB_PASSWORD": "first password"}
_REMOVED = {"GRAPHDB_USER": "gus", "GRAPHDB_PASSWORD": "has left"}


def execute(cluster: Cluster, statements: list[str]) -> None:
    cluster.cli("exec", stdin=";\n".join(statements))


def query_all(cluster: Cluster, queries: list[str]) -> dict[str, Any]:
    """Returns the rows of each query, and starts the CLI only once."""
    results = cluster.json("query", stdin=";\n".join(queries))
    return {query: result["rows"] for query, result in zip(queries, results, strict=True)}


def create_users(cluster: Cluster) -> None:
    """Later commands run as the admin."""
    cluster.env.update(ADMIN)
    for role, login in [("admin", ADMIN), ("writer", _REPLACED), ("reader", _READER),
                        ("writer", _REMOVED)]:
        cluster.cli("user", "add", login["GRAPHDB_USER"], "--role", role, "--password-stdin",
                    stdin=login["GRAPHDB_PASSWORD"])
    cluster.cli("user", "passwd", "wes", "--password-stdin", stdin=_WRITER["GRAPHDB_PASSWORD"])
    cluster.cli("user", "remove", "gus")


def definitions(cluster: Cluster) -> dict[str, Any]:
    """Returns the indexes and constraints, once all of them are built."""
    retry(_BUILD_SECONDS, lambda: expect_equal("unfinished indexes", cluster.rows(
        "SHOW INDEXES YIELD name, state WHERE state <> 'ONLINE'"), []))
    return {kind: cluster.rows(f"SHOW {kind} YIELD name, type, labelsOrTypes, properties"
                               " ORDER BY name") for kind in ("indexes", "constraints")}


def expect_unique_keys(cluster: Cluster, state: str) -> None:
    expect_equal("states of the unique keys", cluster.rows(
        "SHOW CONSTRAINTS YIELD type, keyState WHERE type IN ['UNIQUENESS', 'NODE_KEY']"
        " RETURN DISTINCT keyState"), [[state]])


def wait_for_unique_keys(cluster: Cluster) -> None:
    retry(_BUILD_SECONDS, lambda: expect_unique_keys(cluster, "ONLINE"))


def placement(cluster: Cluster) -> dict[str, Any]:
    state = cluster.settle()
    return {"members": {node["node"]: node["state"] for node in state["nodes"]},
            "voters": [shard["voters"] for shard in state["shards"]],
            "replication_factor": state["replication_factor"]}


def expect_refused(result: subprocess.CompletedProcess[str], reason: str, status: int = 1) -> None:
    if result.returncode != status or reason not in result.stderr:
        raise Failure(f"{' '.join(result.args)}: got exit status {result.returncode} and "
                      f"{result.stderr!r}, expected {status} and {reason!r}")


def check_indexes_and_values(cluster: Cluster) -> None:
    """Requires the effects of all statements above, and leaves the graph as it was."""
    expect_equal("temporal values and points", cluster.rows(
        f"MATCH (t:Times)-[r]->() RETURN properties(t) = {_TEMPORAL_VALUES},"
        " properties(r) = properties(t)"), [[True, True]])
    for pattern, numbers in _SEARCHES.items():
        query = f"MATCH {pattern} RETURN t.number"
        plan = cluster.cli("query", f"EXPLAIN {query}")
        expect_equal(f"an index is used in {plan}", "IndexSeek" in plan, True)
        expect_equal(query, sorted(number for number, in cluster.rows(query)), numbers)
    for properties in _DUPLICATES:
        expect_refused(cluster.attempt("exec", f"CREATE (:Trip {properties})"), "uniqueness")
    # The values of a changed and of a deleted node are free again.
    execute(cluster, ["CREATE (:Trip {number: 11}), (:Trip {number: 12})",
                      "MATCH (t:Trip) WHERE t.number IN [11, 12] DELETE t"])


def check_users(cluster: Cluster) -> None:
    for node in cluster.members:
        expect_refused(cluster.attempt("stats", at=node.client, GRAPHDB_USER=""), "requires")
    for login in (_REPLACED, _REMOVED):
        expect_refused(cluster.attempt("stats", **login), "wrong user name or password")
    write = ("exec", "CREATE (n) DELETE n")
    cluster.cli("stats", **_READER)
    expect_refused(cluster.attempt(*write, **_READER), "has the role reader")
    cluster.cli(*write, **_WRITER)
    expect_refused(cluster.attempt("user", "list", **_WRITER), "needs the role admin")
    cluster.cli("user", "list", **ADMIN)
