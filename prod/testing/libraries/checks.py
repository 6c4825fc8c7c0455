"""The checks of the campaign. Each gets an empty server, and raises Failure if it fails."""

import dataclasses
import functools
import re
from typing import Callable

from prod.testing.launcher.nodes import Failure
from prod.testing.libraries import cypher_shell, mcp_server, nestjs, packages
from prod.testing.libraries.target import JAVA, Target
from tools.neo4j_judge.neo4j_server import Neo4jServer

_MANUAL = packages.HERE.parents[2] / "docs/developing/from-neo4j.md"
_INDEXES = 1196


@dataclasses.dataclass(frozen=True)
class Check:
    run: Callable[[Target], None]
    statement_checks: bool = False  # the nodes get `txn.check_constraints: statement`
    needs_apoc: bool = False
    with_a_node_down: bool = True


def _javascript(target: Target) -> None:
    target.run("node", packages.HERE / "libraries.mjs", packages.npm(), target.url)


def _junit(test: str, target: Target) -> None:
    target.run(*JAVA, "-cp", packages.java_tests(), f"-Dlibraries.url={target.url}",
               f"-Dlibraries.size={target.size}", f"-Dspring.neo4j.uri={target.url}",
               "-Dspring.main.banner-mode=off", "-Dlogging.level.root=error",
               "org.junit.platform.console.ConsoleLauncher", "execute", "--select-class", test,
               "--disable-banner", "--disable-ansi-colors", "--fail-if-no-tests",
               *([] if target.statement_checks else ["--exclude-tag", "statement"]))


def _spring(target: Target) -> None:
    application = "".join(file.read_text() for file in (packages.HERE / "java/shop").iterdir())
    examples = re.findall(r"```java\n(.*?)```", _MANUAL.read_text(), re.DOTALL)
    if not examples:
        raise Failure(f"{_MANUAL.name} has no example in Java")
    for line in "".join(examples).splitlines():
        if line.strip() not in application:
            raise Failure(f"{_MANUAL.name} shows a line that the application lacks: {line}")
    _junit("shop.ShopTest", target)


def _python(library: str, target: Target) -> None:
    target.run(packages.python(library) / "python", "-W", "ignore", "-m", "unittest", "--verbose",
               f"{library}_test")


def _time_indexes(target: Target) -> tuple[int, float]:
    _python("cartography", target)
    indexes, seconds = (target.folder / "index-seconds.txt").read_text().split()
    return int(indexes), float(seconds)


def _cartography(target: Target) -> None:
    """The ratio is judged only for all indexes, because Neo4j's first statements are slow."""
    indexes, seconds = _time_indexes(target)
    if target.is_neo4j:
        return
    with Neo4jServer(target.folder / "neo4j") as server:
        server.start()
        _, reference = _time_indexes(
            dataclasses.replace(target, address=server.address, is_neo4j=True))
    print(f"{indexes} indexes: GraphDB {seconds:.1f} s, Neo4j {reference:.1f} s, "
          f"ratio {seconds / reference:.2f}", flush=True)
    if indexes >= _INDEXES and seconds > reference:
        raise Failure("GraphDB creates the indexes more slowly than Neo4j")


CHECKS = {
    "javascript": Check(_javascript, needs_apoc=True),
    "nestjs": Check(nestjs.check),
    "mcp": Check(mcp_server.check),
    "java": Check(functools.partial(_junit, "driver.DriverTest")),
    "spring": Check(_spring),
    "spring-statement": Check(_spring, statement_checks=True),
    "cypher-shell": Check(cypher_shell.check),
    "langchain": Check(functools.partial(_python, "langchain")),
    "llamaindex": Check(functools.partial(_python, "llamaindex")),
    "graphrag": Check(functools.partial(_python, "graphrag")),
    "neomodel": Check(functools.partial(_python, "neomodel")),
    "neomodel-statement": Check(functools.partial(_python, "neomodel"), statement_checks=True),
    "cognee": Check(functools.partial(_python, "cognee")),
    "cartography": Check(_cartography, with_a_node_down=False),
}
