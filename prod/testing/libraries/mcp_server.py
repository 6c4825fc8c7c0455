"""Uses the tools of mcp-neo4j-cypher as a language model's host would, over standard input."""

import contextlib
import json
import os
import subprocess
from pathlib import Path
from typing import Any, Callable, Iterator

from prod.testing.launcher.nodes import expect_equal
from prod.testing.libraries import packages
from prod.testing.libraries.target import Target

Tool = Callable[[str, str], Any]

_QUIET = {"FASTMCP_CHECK_FOR_UPDATES": "off", "FASTMCP_SHOW_CLI_BANNER": "false"}
_NODES = 100
_WRITES = [
    "MATCH (n:Guarded) DETACH DELETE n",
    "MATCH (n:Guarded) SET n.i = 0 RETURN count(n)",
    "MATCH (n:Guarded) CALL (n) { DELETE n } RETURN 1",
    "MATCH (n:Guarded) CALL apoc.nodes.delete(n, 10) YIELD value RETURN value",
    "CALL apoc.cypher.doIt('MATCH (n:Guarded) DELETE n', {})",
    "CALL apoc.cypher.run('MATCH (n:Guarded) DELETE n', {})",
    "CALL apoc.periodic.iterate('MATCH (n:Guarded) RETURN n', 'DELETE n', {})",
    "PROFILE MATCH (n:Guarded) DELETE n",
]


@contextlib.contextmanager
def _started(program: Path, address: str, *flags: str) -> Iterator[Tool]:
    """Yields a function that calls a tool with a statement."""
    command = [str(program), "--db-url", f"neo4j://{address}", "--username", "neo4j",
               "--password", "unused", "--transport", "stdio", *flags]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                          stderr=subprocess.DEVNULL, env={**os.environ, **_QUIET}) as server:
        def send(method: str, **fields: object) -> Any:
            assert server.stdin is not None and server.stdout is not None
            print(json.dumps({"jsonrpc": "2.0", "method": method, **fields}), file=server.stdin,
                  flush=True)
            return json.loads(server.stdout.readline())["result"] if "id" in fields else None

        try:
            send("initialize", id=0, params={"protocolVersion": "2025-06-18", "capabilities": {},
                                             "clientInfo": {"name": "test", "version": "1"}})
            send("notifications/initialized")
            yield lambda tool, query: send("tools/call", id=1,
                                           params={"name": tool, "arguments": {"query": query}})
        finally:
            server.kill()


def check(target: Target) -> None:
    program, address = packages.python("mcp") / "mcp-neo4j-cypher", target.address
    total = "MATCH (n:Guarded) RETURN count(n) AS nodes, sum(n.i) AS sum"
    expected = {"nodes": _NODES, "sum": _NODES * (_NODES + 1) // 2}
    with _started(program, address) as call:
        result = call("write_neo4j_cypher",
                      f"UNWIND range(1, {_NODES}) AS i CREATE (:Guarded {{i: i}})")
        expect_equal(f"the write tool fails with {result}", result["isError"], False)
    with _started(program, address, "--read-only") as call:
        for statement in _WRITES:
            for tool in ("read_neo4j_cypher", "write_neo4j_cypher"):
                expect_equal(f"{tool} refuses {statement}", call(tool, statement)["isError"], True)
        expect_equal("the read tool's answer",
                     json.loads(call("read_neo4j_cypher", total)["content"][0]["text"]), [expected])
    expect_equal("the graph", target.rows(total), [list(expected.values())])
