#!/usr/bin/env python3
"""Runs libraries.mjs against three nodes, and again after one of them has been killed.

    run_libraries.py GRAPHDB GRAPHDB-CLI FOLDER-WITH-THE-PACKAGES

It also runs the tests of neode's repository that are in $GRAPHDB_SHARED/libraries/neode/test.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE.parents[2]))

from prod.testing.launcher.nodes import Cluster, Programs, free_address  # noqa: E402


def run_tests_of_neode(packages: Path, url: str) -> int:
    shared = Path(os.environ.get("GRAPHDB_SHARED", HERE.parents[3] / "shared"))
    tests = shared / "libraries/neode/test"
    if not tests.is_dir():
        print(f"skipped: the tests of neode are not in {tests}")
        return 0
    with tempfile.TemporaryDirectory(dir=packages) as folder:
        root = Path(folder)
        shutil.copytree(tests, root / "test")
        (root / "src").symlink_to(packages / "node_modules/neode/build")
        (root / "package.json").write_text('{"type": "commonjs"}')
        # One hook writes in the default session, whose read mode Neo4j 5 enforces too.
        (root / "test/instance.js").write_text(
            "const Neode = require('../src');"
            "Neode.prototype.session = Neode.prototype.writeSession;"
            f"module.exports = () => new Neode('{url}', 'neo4j', 'unused');")
        command = [str(packages / "node_modules/.bin/mocha"), "--require", "sucrase/register",
                   "--reporter", "dot", "--timeout", "10000", "--exit", "test/**/*.spec.js"]
        return subprocess.run(command, cwd=root, timeout=600).returncode


def main() -> int:
    server, cli, packages = (Path(argument).resolve() for argument in sys.argv[1:])
    with tempfile.TemporaryDirectory() as folder, \
            Cluster(Path(folder), Programs(server, cli)) as cluster:
        bolts = {node.name: free_address() for node in cluster.nodes}
        cluster.more = lambda node: {"bolt": {"listen_addr": bolts[node.name]}}
        cluster.start()
        url = f"neo4j://{bolts[cluster.nodes[0].name]}"
        command = ["node", str(HERE / "libraries.mjs"), str(packages), url]
        status = subprocess.run(command, timeout=600).returncode
        status = run_tests_of_neode(packages, url) or status
        cluster.nodes[2].kill()
        cluster.cli("exec", "CREATE (:Marker)")
        return subprocess.run(command, timeout=600).returncode or status


if __name__ == "__main__":
    sys.exit(main())
