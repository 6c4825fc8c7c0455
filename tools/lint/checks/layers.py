"""The layer law: every include and every dependency follows an allowed arrow."""

import posixpath
import re

import build_file
from tree import Finding

_BELOW_STORAGE = {"core/base", "core/env", "core/graph", "proto"}
_BELOW_SHARD = _BELOW_STORAGE | {"core/raft", "core/storage"}

# Who may use what, each layer with all below it (docs/adr/0001-layer-law.md).
_CORE = {
    "core/base": set(),
    "core/env": {"core/base"},
    "core/raft": {"core/base", "core/env", "proto"},
    "core/graph": {"core/base", "core/env", "proto"},
    "core/client": {"core/base", "core/env", "proto"},
    "core/bolt": _BELOW_STORAGE | {"core/client"},
    "core/storage": _BELOW_STORAGE,
    "core/snapshot": _BELOW_STORAGE | {"core/storage"},
    "core/shard": _BELOW_SHARD,
    "core/txn": _BELOW_SHARD | {"core/shard"},
    "core/cypher": _BELOW_SHARD | {"core/shard", "core/txn"},
    "core/cluster": _BELOW_SHARD | {"core/shard", "core/txn", "core/cypher", "core/snapshot"},
    "core/migrate": _BELOW_SHARD | {"core/shard", "core/txn", "core/cypher", "core/cluster",
                                    "core/snapshot", "core/client", "core/bolt"},
}
_TOP = {
    "proto": set(),
    "sim": {"core", "proto"},
    "prod": {"core", "proto"},
    "bench": {"core", "sim", "prod", "proto"},
    "fuzz": {"core", "sim", "prod", "proto"},
    "tools": {"core", "sim", "prod", "proto"},
    "scenarios": {"sim"},
}
# The order inside a layer. A package may use those of earlier rows, but not the others of its own
# row. `testing` may use all of them, and only tests may use it.
_INNER = {
    "core/txn": [{"leader", "commit"}, {"client"}],
    "core/cypher": [{"value"}, {"api"}, {"parser"}, {"expression"}, {"library"}, {"binder"},
                    {"cost"}, {"runtime"}, {"operators"}, {"optimizer"}, {"planner"}, {""}],
    "core/cluster": [{"api"}, {"peer"}, {"topology"}, {"replica"}, {"control"}, {"read_cache"},
                     {"statement"}, {"loops"},
                     {"schema", "members", "live", "backup", "feed"}, {"scrub"}, {"admin"},
                     {"node"}],
}
# The order inside sim, with the same meaning. A test may use any package, to run whole clusters.
_SIM = [{"tripwire"}, {"env"}, {"check", "mutants"}, {"model", "scenario"},
        {"swarm", "statements"}, {"world"}, {"oracles"}, {"deployment"}, {"bolt"},
        {"client", "examples"}, {"history", "cluster_trials", "replica_trials"}, {"workload"},
        {"procedures/drills"},
        {"procedures/migration"}, {"procedures/standard", "procedures/live"}, {"run"},
        {"serve", "exhaustive", "explore", "shrink", "explain"}, {"rehearse"}, {"trial"}, {"tool"},
        {"cypher", "rocks_lane"}]
_TESTING = "testing"
# "" above is the layer's own folder. It holds only the entry points and tests.
_ROOT_FILES = re.compile(r"core/cypher/(BUILD\.bazel|query\.cc|fragment\.cc|\w+_test\.cc)")
# By visibility as well: the RocksDB lane may use prod's engine; a property test
# of migrate is run by the simulator.
_EXCEPTIONS = [
    (re.compile(r"sim/rocks_lane"), re.compile(r"prod/rocks"), False),
    (re.compile(r"core/(migrate|snapshot)"), re.compile(r"sim(/.*)?"), True),
]
# The simulator reads a user's files with these headers and targets of prod. Only the tool may use
# the package that does so, which keeps them out of every simulated run.
_USER_FILES = "sim/tool/user_files"
_FILE_READERS = {
    "prod/config/config.h": "//prod/config",
    "prod/files/script.h": "//prod/files:text_input",
    "prod/files/text_input.h": "//prod/files:text_input",
}
# The rest of prod may use the code of graphdb-cli only in tests.
_CLI = re.compile(r"prod/cli(/.*)?")
_OURS = re.compile(r"(core|sim|prod|proto|bench|fuzz|scenarios)/")
_PROD_ONLY = re.compile(r'#\s*include\s*["<](rocksdb/|grpc|yaml-cpp/|spdlog/|CLI/|httplib'
                        r'|prometheus/|openssl/|boost/)')
# The paths outside prod that may include one of those libraries.
_PROD_ONLY_EXCEPTIONS = {"rocksdb/": ("sim/rocks_lane/",), "CLI/": ("sim/tool/command_line.cc",),
                         "boost/": ("sim/tool/port/",)}


def layer(package):
    """core/raft for core/raft and all below it, else the top folder."""
    parts = package.split("/")
    return "/".join(parts[:2]) if parts[0] == "core" else parts[0]


def _inner(package):
    """peer for core/cluster/peer and all below it; empty outside the packages of _INNER."""
    parts = package.split("/")
    return parts[2] if layer(package) in _INNER and len(parts) > 2 else ""


def _row(package):
    """The place of a package in the order inside its layer, or None if it has none."""
    rows = _INNER[layer(package)] + [{_TESTING}]
    return next((number for number, row in enumerate(rows) if _inner(package) in row), None)


def _sim_place(package):
    """The row and the name of a package of sim, or None if it has none."""
    return next(((number, name) for number, row in enumerate(_SIM) for name in row
                 if f"{package}/".startswith(f"sim/{name}/")), None)


def _allowed_inside(user, used, is_test):
    if layer(user) == "sim":
        above, below = _sim_place(user), _sim_place(used)
        return is_test or not above or not below or above == below or below[0] < above[0]
    if layer(user) not in _INNER or _inner(user) == _inner(used):
        return True
    if _inner(used) == _TESTING:
        return is_test
    user_row, used_row = _row(user), _row(used)
    # _check_known reports a package without a place.
    return user_row is None or used_row is None or used_row < user_row


def _name(user, used):
    """What a finding calls `user`: its layer, or its package if `used` is in the same layer."""
    if used == _USER_FILES or layer(user) == layer(used) == "prod":
        return user
    return "/".join(user.split("/")[:3]) if layer(user) == layer(used) else layer(user)


def allowed(user, used, is_test):
    """May the package `user` depend on the package `used`?"""
    if used == _USER_FILES:
        return user in ("sim/tool", _USER_FILES)
    if layer(user) == "prod" and _CLI.fullmatch(used):
        return is_test or bool(_CLI.fullmatch(user))
    if layer(user) == layer(used):
        return _allowed_inside(user, used, is_test)
    for who, what, tests_only in _EXCEPTIONS:
        if who.fullmatch(user) and what.fullmatch(used) and (is_test or not tests_only):
            return True
    if user.startswith("core/"):
        return layer(used) in _CORE.get(layer(user), set())
    return used.split("/")[0] in _TOP.get(layer(user), set())


def _is_test(target):
    return bool(target.arguments.get("testonly")) or target.rule.endswith("_test")


def _test_sources(tree, package):
    """The files of a package that only tests and testonly targets name."""
    build = posixpath.join(package, "BUILD.bazel")
    tests, product = set(), set()
    try:
        targets = build_file.parse(tree.text(build)) if tree.exists(build) else []
    except SyntaxError:
        targets = []
    for target in targets:
        files = target.strings("srcs") + target.strings("hdrs")
        (tests if _is_test(target) else product).update(files)
    return tests - product


def _check_includes(tree):
    for path in tree.sources("core", "sim", "prod", "proto", "bench", "fuzz", "tools"):
        package = posixpath.dirname(path)
        is_test = (path.endswith("_test.cc")
                   or posixpath.basename(path) in _test_sources(tree, package))
        for number, line in enumerate(tree.lines(path), 1):
            match = re.match(r'#\s*include\s*"([^"]+)"', line)
            if match and _OURS.match(match.group(1)):
                used = posixpath.dirname(match.group(1))
                is_reader = package == _USER_FILES and match.group(1) in _FILE_READERS
                if not is_reader and not allowed(package, used, is_test):
                    yield Finding(path, number, "layer",
                                  f"{_name(package, used)} may not use {used}")
            third = _PROD_ONLY.match(line)
            if third and path.startswith(("core/", "sim/")):
                if not path.startswith(_PROD_ONLY_EXCEPTIONS.get(third.group(1), ())):
                    yield Finding(path, number, "layer",
                                  f"{line.strip()}: only prod knows this library")


def _check_dependencies(tree):
    for path in tree.select(r"(core|sim|prod|proto|bench|fuzz|tools|scenarios)/(.*/)?BUILD\.bazel"):
        package = posixpath.dirname(path)
        try:
            targets = build_file.parse(tree.text(path))
        except SyntaxError as error:
            yield Finding(path, error.lineno or 1, "layer", "can't be read as a BUILD file")
            continue
        for target in targets:
            for label in target.strings("deps") + target.strings("srcs"):
                if not label.startswith("//") or not _OURS.match(label[2:].split(":")[0] + "/"):
                    continue
                used = label[2:].split(":")[0]
                is_reader = package == _USER_FILES and label in _FILE_READERS.values()
                if not is_reader and not allowed(package, used, _is_test(target)):
                    user = _name(package, used)
                    yield Finding(path, target.line, "layer",
                                  f"{target.name}: {user} may not depend on {label}")


def _check_known(tree):
    for path in tree.select(r"sim/.*BUILD\.bazel"):
        if _sim_place(posixpath.dirname(path)) is None:
            yield Finding(path, 1, "layer", "not in a known package of sim")
    for path in tree.select(r"core/[^/]+/BUILD\.bazel"):
        if layer(posixpath.dirname(path)) not in _CORE:
            yield Finding(path, 1, "layer", "a package of core that the layer law doesn't know")
    for path in tree.select(r"core/.*(\.h|\.cc|/BUILD\.bazel)"):
        package = posixpath.dirname(path)
        is_loose = package in _INNER and not _ROOT_FILES.fullmatch(path)
        if is_loose or (layer(package) in _INNER and _row(package) is None):
            yield Finding(path, 1, "layer", f"not in a known package of {layer(package)}")


def check(tree):
    yield from _check_includes(tree)
    yield from _check_dependencies(tree)
    yield from _check_known(tree)
