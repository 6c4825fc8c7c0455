"""buildifier agrees with every BUILD, WORKSPACE and .bzl file."""

import json
import os
import subprocess

from tree import Finding


def check(tree):
    paths = list(tree.select(r"(.*/)?(BUILD\.bazel|WORKSPACE|[^/]+\.bzl)"))
    if not paths:
        return
    # Debian has no buildifier, so tools/setup installs it with the other npm packages.
    packages = os.environ.get("GRAPHDB_DRIVERS", "")
    program = f"{packages}/node_modules/.bin/buildifier"
    if not os.path.exists(program):
        yield Finding(paths[0], 1, "tool", "buildifier was not found; use tools/dev lint")
        return
    result = subprocess.run([f"{packages}/node", program, "-mode=check", "-format=json", *paths],
                            cwd=tree.root, capture_output=True, text=True, check=False)
    if not result.stdout:
        yield Finding(paths[0], 1, "tool", f"buildifier failed: {result.stderr.strip()}")
        return
    for file in json.loads(result.stdout)["files"]:
        if not file["valid"]:
            yield Finding(file["filename"], 1, "layout", "buildifier cannot parse it")
        elif not file["formatted"]:
            yield Finding(file["filename"], 1, "layout",
                          "buildifier would change it: tools/dev fmt")
