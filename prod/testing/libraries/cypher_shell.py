"""Runs cypher-shell with scripts, and compares its output with what it prints for Neo4j."""

import itertools
import re
import subprocess

from prod.testing.launcher.nodes import Failure, expect_equal
from prod.testing.libraries import packages
from prod.testing.libraries.target import JAVA, Target

_SCRIPT = """\
// A comment; and a statement on two lines.
CREATE CONSTRAINT names FOR (p:Person)
  REQUIRE p.name IS UNIQUE;
:param {name: 'Zoë', born: date('2000-02-28') + duration('P1D')}
:param tags => ['a', 'b;c']
CREATE p = (:Person {name: $name})-[:HAS {since: $born}]->(:Tags {all: $tags}) RETURN p;
:begin
CREATE (:Person {name: 'Dropped'});
:rollback
:begin
CREATE (:Person {name: 'Kept'});
:commit
:use system
SHOW DEFAULT DATABASE YIELD name;
:use neo4j
UNWIND range(1, 3) AS i CALL (i) { CREATE (:Batch {i: i}) } IN TRANSACTIONS OF 2 ROWS;
MATCH (p:Person) RETURN p.name AS name, COUNT { (:Batch) } AS batches ORDER BY name;
CREATE (:Person {name: 'Kept'});
RETURN 'not reached';
"""
_OUTPUT = """\
p
(:Person {name: "Zoë"})-[:HAS {since: 2000-02-29}]->(:Tags {all: ["a", "b;c"]})
name
"neo4j"
name, batches
"Kept", 3
"Zoë", 3
"""


def _shell(target: Target, script: str, output_format: str) -> subprocess.CompletedProcess[str]:
    return target.attempt(*JAVA, "-cp", packages.jars("cypher-shell"), "org.neo4j.shell.Main",
                          "--address", target.url, "--username", "neo4j", "--password", "unused",
                          "--format", output_format, stdin=script)


def _expect_match(result: subprocess.CompletedProcess[str], pattern: str) -> None:
    if not re.search(pattern, result.stdout + result.stderr):
        raise Failure(f"the output does not match {pattern}:\n{result.stdout}{result.stderr}")


def _table(output: str, column: str) -> list[dict[str, str]]:
    """Returns the rows of the first table that has the column."""
    lines = [[cell.strip() for cell in line.strip("|").split(" | ")]
             for line in output.splitlines() if line.startswith("| ") and "+--" not in line]
    for start, heading in enumerate(lines):
        if column in heading:
            rows = itertools.takewhile(lambda cells: len(cells) == len(heading), lines[start + 1:])
            return [dict(zip(heading, cells)) for cells in rows]
    raise Failure(f"no table has the column {column}:\n{output}")


def check(target: Target) -> None:
    result = _shell(target, _SCRIPT, "plain")
    expect_equal(f"the script's output, with the error {result.stderr!r}", result.stdout, _OUTPUT)
    expect_equal("the exit status after a duplicate", result.returncode, 1)
    _expect_match(result, r"already exists with label `Person` and property `name` = 'Kept'")

    result = _shell(target, "CREATE (:A {x: 1})-[:R]->();\n"
                    "PROFILE MATCH (b:Batch) WHERE b.i > 1 RETURN b.i;\n:sysinfo\n", "verbose")
    _expect_match(result, "Added 2 nodes, Created 1 relationships, Set 1 properties, Added 1 label")
    operators = _table(result.stdout, "DB Hits")
    expect_equal("the rows of the last operator", operators[0].get("Rows"), "2")
    # The number of hits depends on the server and on its caches.
    expect_equal("the sum of the operators' hits", str(sum(int(op["DB Hits"]) for op in operators)),
                 _table(result.stdout, "DbHits")[0]["DbHits"])
    expect_equal(f"the exit status of :sysinfo, with {result.stderr!r}", result.returncode, 0)
    databases = {(row["Name"], row["Status"]) for row in _table(result.stdout, "Status")}
    expect_equal("the databases", databases, {('"neo4j"', '"online"'), ('"system"', '"online"')})
