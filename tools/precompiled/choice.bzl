"""Chooses the precompiled header and the optimization of each target in a fast build."""

# core and sim neither throw nor catch, so they need no code that runs during unwinding. Unlike
# -fno-exceptions, this leaves the libraries' inline functions as they are in prod.
_NO_UNWINDING = ["-fignore-exceptions"]

# The options that a precompiled header and its users must share.
PRECOMPILED_COPTS = {
    "cluster": _NO_UNWINDING,
    "cypher": _NO_UNWINDING,
    "graph": _NO_UNWINDING,
    "libraries": _NO_UNWINDING,
    "peers": _NO_UNWINDING,
    "prod": [],
    "sim": _NO_UNWINDING,
    "test": ["-O0"],
}

# The most specific entry applies: a target, its package, or a folder above it. Others use "prod".
_HEADERS = {
    "core": "graph",
    "core/base": "libraries",
    "core/cluster": "peers",
    "core/cluster/admin": "cluster",
    "core/cluster/backup": "cluster",
    "core/cluster/feed": "cluster",
    "core/cluster/live": "cluster",
    "core/cluster/members": "cluster",
    "core/cluster/node": "cluster",
    "core/cluster/read_cache": "cluster",
    "core/cluster/schema": "cluster",
    "core/cluster/statement": "cluster",
    "core/cypher": "cypher",
    "core/env": "libraries",
    "core/graph:graph": "libraries",
    "core/raft": "libraries",
    "sim": "sim",
    "sim/bolt": "graph",
    "sim/check": "graph",
    "sim/env": "libraries",
    "sim/model": "graph",
    "sim/rocks_lane": "prod",
    "sim/scenario": "graph",
    "sim/statements": "graph",
    "sim/swarm": "graph",
    "sim/tool/port": "prod",
    "sim/tool/user_files": "prod",
    "sim/tool:command_line": "prod",
    "sim/tripwire": "libraries",
    "sim/world": "peers",
    "sim/world:cluster_program": "cluster",
}

# Code that runs once per command or waits for other processes. It is still optimized a little,
# because the linker may choose its copy of an inline function for the whole program.
_RARELY_RUN = [
    "fuzz",
    "prod/cli/check_queries",
    "prod/cli/commands",
    "prod/cli/migrate",
    "prod/cli/shell",
    "prod/cli:command_line",
    "prod/config",
    "prod/install",
    "prod/operator",
    "prod/proxy:graphdb-write-proxy",
    "prod/server:main",
    "prod/testing",
    "sim/explain",
    "sim/mutants",
    "sim/procedures",
    "sim/rehearse",
    "sim/scenario",
    "sim/shrink",
    "sim/tool/user_files",
    "sim/tool:command_line",
    "sim/tool:tool",
    "sim/trial",
    "tools",
]
_LITTLE_OPTIMIZATION = [
    "-O1",
    "-mllvm=-fast-isel",
    "-mllvm=-inline-threshold=25",
    "-mllvm=-inlinehint-threshold=25",
]

def _scopes(name):
    """Returns the target, its package and the folders above it."""
    folders = native.package_name().split("/")
    above = ["/".join(folders[:count]) for count in range(len(folders), 0, -1)]
    return [native.package_name() + ":" + name] + above

def choose_compilation(name, header = None):
    """Returns the `label` of the precompiled header and the `copts` for a target of this package."""
    scopes = _scopes(name)
    header = header or ([_HEADERS[scope] for scope in scopes if scope in _HEADERS] + ["prod"])[0]
    rarely_run = [scope for scope in scopes if scope in _RARELY_RUN]
    return struct(
        label = "//tools/precompiled:" + header,
        copts = (_LITTLE_OPTIMIZATION if rarely_run else []) + PRECOMPILED_COPTS[header] +
                ["-isysroot", ".", "-include-pch", "$(BINDIR)/tools/precompiled/%s.pch" % header],
    )
