#!/usr/bin/env python3
"""Runs libraries.mjs and an MCP server against three nodes, and again with one node killed.

    run_libraries.py GRAPHDB GRAPHDB-CLI FOLDER-WITH-THE-PACKAGES MCP-NEO4J-CYPHER

Each time, it also runs the tests that the npm package of @nhogs/nestjs-neo4j contains.
"""

import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE.parents[2]))

from prod.testing.launcher.nodes import Cluster, Programs, free_address  # noqa: E402
from prod.testing.libraries import mcp_server  # noqa: E402

# Of its 78 tests, one expects the agent string of a Neo4j server.
NESTJS_TESTS = 77
NESTJS_NAMES = "^(?!.*should verifyConnectivity)"


def run_tests_of_nestjs(packages: Path, address: str) -> int:
    """Runs a copy of the library's tests, in which only the server's address is changed."""
    library = packages / "node_modules/@nhogs/nestjs-neo4j"
    host, port = address.split(":")
    with tempfile.TemporaryDirectory(dir=packages) as folder:
        root = Path(folder)
        shutil.copytree(library / "spec", root / "spec")
        shutil.copytree(library / "dist", root / "lib")
        for file in (root / "spec").rglob("*"):
            if file.is_file():
                file.write_text(file.read_text().replace("localhost", host).replace("7687", port))
        compiler = {"experimentalDecorators": True, "emitDecoratorMetadata": True,
                    "esModuleInterop": False, "target": "es2021"}
        (root / "package.json").write_text(json.dumps({"jest": {
            "testRegex": r"\.spec\.ts$",
            "transform": {r"\.ts$": ["ts-jest", {"diagnostics": False, "tsconfig": compiler}]},
            "moduleNameMapper": {"^neo4j-driver$": "neo4j-driver-5"}}}))
        command = [str(packages / "node_modules/.bin/jest"), "--ci", "--runInBand", "--forceExit",
                   "--no-cache", "--testTimeout=30000", f"--testNamePattern={NESTJS_NAMES}",
                   "--json", "--outputFile=results.json"]
        status = subprocess.run(command, cwd=root, timeout=600).returncode
        passed = json.loads((root / "results.json").read_text())["numPassedTests"]
    print(f"@nhogs/nestjs-neo4j: {passed} of {NESTJS_TESTS} tests passed", flush=True)
    return status or int(passed != NESTJS_TESTS)


def run_all(packages: Path, address: str) -> int:
    command = ["node", str(HERE / "libraries.mjs"), str(packages), f"neo4j://{address}"]
    status = subprocess.run(command, timeout=600).returncode
    return run_tests_of_nestjs(packages, address) or status


def main() -> int:
    server, cli, packages, mcp = (Path(argument).resolve() for argument in sys.argv[1:])
    with tempfile.TemporaryDirectory() as folder, \
            Cluster(Path(folder), Programs(server, cli)) as cluster:
        bolts = {node.name: free_address() for node in cluster.nodes}
        cluster.more = lambda node: {"bolt": {"listen_addr": bolts[node.name]}}
        cluster.start()
        address = bolts[cluster.nodes[0].name]
        mcp_server.check(mcp, cluster, address)
        status = run_all(packages, address)
        cluster.nodes[2].kill()
        cluster.cli("exec", "CREATE (:Marker)")
        mcp_server.check(mcp, cluster, address)
        return run_all(packages, address) or status


if __name__ == "__main__":
    sys.exit(main())
