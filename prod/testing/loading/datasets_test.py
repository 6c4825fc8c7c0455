#!/usr/bin/env python3
"""Loads public data sets as they are into one shard and into nine, and checks known answers.

    datasets_test.py GRAPHDB GRAPHDB-CLI

The data sets are in $GRAPHDB_SHARED; without it the test is skipped.
"""

import csv
import os
import re
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from prod.testing.launcher.nodes import Cluster, Programs, expect_equal  # noqa: E402


def read_table(path: Path) -> list[dict[str, str]]:
    with open(path, newline="", encoding="utf-8") as file:
        return list(csv.DictReader(file))


def lsqb_flags(folder: Path) -> list[str]:
    """Person.csv holds nodes, and Person_isLocatedIn_City.csv relationships IS_LOCATED_IN."""
    flags = []
    for path in sorted(folder.glob("*.csv")):
        if "_" in path.stem:
            name = re.sub("(?=[A-Z])", "_", path.stem.split("_")[1]).upper()
            flags += ["--relationships", f"{name}={path}"]
        else:
            also = ":Message" if path.stem in ("Comment", "Post") else ""
            flags += ["--nodes", f"{path.stem}{also}={path}"]
    return flags


def check_lsqb(cluster: Cluster, lsqb: Path) -> None:
    cluster.cli("import", "--format=csv",
                *lsqb_flags(lsqb / "data" / "social-network-sfexample-projected-fk"))
    expected = {row["query"]: int(row["count"]) for row in read_table(lsqb / "expected-output.csv")
                if row["data"] == "example"}
    counts = {str(number): cluster.json("query", "--file",
                                        lsqb / "cypher" / f"q{number}.cypher")[0]["rows"][0][0]
              for number in range(1, 10)}
    expect_equal("the counts of the LSQB queries", counts, expected)


def check_air_routes(cluster: Cluster, folder: Path) -> None:
    files = [folder / f"air-routes-latest-{name}.csv" for name in ("nodes", "edges")]
    places, edges = map(read_table, files)
    before = cluster.json("stats")
    cluster.cli("import", "--format=csv", "--nodes", files[0], "--relationships", files[1])
    after = cluster.json("stats")
    expect_equal("the new elements", [after[name] - before[name] for name in ("nodes", "edges")],
                 [len(places), len(edges)])
    expect_equal("the airports", sorted(cluster.rows(
        "MATCH (a:airport) RETURN a.id, a.desc, a.runways, a.lat")),
        sorted([row["~id"], row["desc:string"], int(row["runways:int"]), float(row["lat:double"])]
               for row in places if row["~label"] == "airport"))
    austin = next(row["~id"] for row in places if row["code:string"] == "AUS")
    expect_equal("the routes from Austin", sorted(cluster.rows(
        "MATCH (:airport {code: 'AUS'})-[r:route]->(b) RETURN b.id, r.dist")),
        sorted([row["~to"], int(row["dist:int"])] for row in edges if row["~from"] == austin))


def check_movies(cluster: Cluster, script: Path) -> None:
    counters = cluster.json("exec", "--file", script)[0]["counters"]
    expect_equal("the movie graph", [counters["nodes_created"], counters["relationships_created"]],
                 [171, 253])


def main() -> None:
    shared = Path(os.environ.get("GRAPHDB_SHARED", ""))
    if not shared.name or not (shared / "datasets").is_dir():
        print("skipped: GRAPHDB_SHARED does not name a folder that contains datasets")
        return
    programs = Programs(*(Path(argument).resolve() for argument in sys.argv[1:]))
    for size in (1, 3):
        with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as folder, \
                Cluster(Path(folder), programs, size, shards=9) as cluster:
            cluster.start()
            check_lsqb(cluster, shared / "conformance" / "lsqb")
            check_air_routes(cluster, shared / "datasets" / "air-routes")
            check_movies(cluster, shared / "datasets" / "movies-tck" / "movies.cypher")


if __name__ == "__main__":
    main()
