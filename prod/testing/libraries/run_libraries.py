#!/usr/bin/env python3
"""Runs libraries.mjs against three nodes, and again after one of them has been killed.

    run_libraries.py GRAPHDB GRAPHDB-CLI FOLDER-WITH-THE-PACKAGES
"""

import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE.parents[2]))

from prod.testing.launcher.nodes import Cluster, Programs, free_address  # noqa: E402


def main() -> int:
    server, cli, packages = (Path(argument).resolve() for argument in sys.argv[1:])
    with tempfile.TemporaryDirectory() as folder, \
            Cluster(Path(folder), Programs(server, cli)) as cluster:
        bolts = {node.name: free_address() for node in cluster.nodes}
        cluster.more = lambda node: {"bolt": {"listen_addr": bolts[node.name]}}
        cluster.start()
        command = ["node", str(HERE / "libraries.mjs"), str(packages),
                   f"neo4j://{bolts[cluster.nodes[0].name]}"]
        status = subprocess.run(command, timeout=600).returncode
        cluster.nodes[2].kill()
        cluster.cli("exec", "CREATE (:Marker)")
        return subprocess.run(command, timeout=600).returncode or status


if __name__ == "__main__":
    sys.exit(main())
