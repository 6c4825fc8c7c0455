"""Runs a copy of the tests of @nhogs/nestjs-neo4j, in which only the address is changed."""

import json
import shutil
import subprocess
import tempfile
from pathlib import Path

from prod.testing.launcher.nodes import expect_equal
from prod.testing.libraries import packages
from prod.testing.libraries.target import Target

# Of its 78 tests, one expects the agent string of a Neo4j server.
_TESTS = 77
_NAMES = "^(?!.*should verifyConnectivity)"


def check(target: Target) -> None:
    installed = packages.npm()
    library = installed / "node_modules/@nhogs/nestjs-neo4j"
    host, port = target.address.split(":")
    with tempfile.TemporaryDirectory(dir=installed) as folder:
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
        command = [str(installed / "node_modules/.bin/jest"), "--ci", "--runInBand", "--forceExit",
                   "--no-cache", "--testTimeout=30000", f"--testNamePattern={_NAMES}",
                   "--json", "--outputFile=results.json"]
        status = subprocess.run(command, cwd=root, timeout=600).returncode
        passed = json.loads((root / "results.json").read_text())["numPassedTests"]
    expect_equal("the exit status and the number of passed tests", (status, passed), (0, _TESTS))
