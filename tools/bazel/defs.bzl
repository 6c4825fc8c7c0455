"""The build macros of GraphDB: the same warnings and checks everywhere."""

load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library", "cc_test")
load("//tools/precompiled:choice.bzl", "choose_compilation")
load(":joined_sources.bzl", "graphdb_joined_sources")

# Debian's Abseil is built with g++, whose names of some templates differ from those of clang 18 on.
ABI_COPTS = select({
    "//tools/bazel:gcc": [],
    "//conditions:default": ["-fclang-abi-compat=17"],
})

_WARNINGS = [
    "-Wall",
    "-Wextra",
    "-Wshadow",
    "-Wnon-virtual-dtor",
    "-Wimplicit-fallthrough",
    "-Wno-unused-parameter",
    "-Werror",
]

# NDEBUG switches off assert() in the libraries, never GRAPHDB_CHECK.
_COPTS = _WARNINGS + ABI_COPTS + select({
    "//tools/bazel:gcc": [
        "-Wno-cpp",  # Debian's Abseil includes <ciso646>.
        "-Wno-error=array-bounds",
        "-Wno-error=maybe-uninitialized",
        "-Wno-error=shadow",  # It reports a macro within the argument of the same macro.
        "-Wno-error=stringop-overflow",
        "-Wno-error=stringop-overread",
    ],
    # std::stable_sort of libstdc++ uses what libstdc++ itself calls deprecated.
    "//conditions:default": ["-Wno-deprecated-declarations"],
})

# What ships loses no bit by accident; tests may.
_PRODUCT_COPTS = _COPTS + ["-Wconversion", "-Wno-sign-conversion"]

def _compiled(name, srcs, copts, deps, hdrs = [], testonly = False, optimize = True, link_all = True):
    """Returns `srcs`, `copts` and `deps` for a target, with the shortcuts of a fast build.

    A fast build joins the sources into few units, which start from a precompiled header.
    """
    if not [src for src in srcs if src.endswith(".cc")]:
        return {"srcs": srcs, "copts": copts, "deps": deps}

    # Test code needs unwinding in every layer, because rapidcheck throws.
    chosen = choose_compilation(name, ("prod" if optimize else "test") if testonly else None)
    graphdb_joined_sources(
        name = name + "_joined",
        srcs = srcs,
        hdrs = hdrs,
        link_all = link_all,
        prelude = chosen.label,
        deps = deps,
        tags = ["manual"],
        testonly = testonly,
        visibility = ["//visibility:private"],
    )
    return {
        "srcs": if_fast([":" + name + "_joined"], srcs),
        "copts": copts + if_fast(chosen.copts),
        "deps": deps + if_fast([chosen.label]),
    }

def if_fast(value, otherwise = []):
    """Selects `value` in a fast build."""
    return select({"//tools/bazel:fast_build": value, "//conditions:default": otherwise})

def _symbol_lint(name):
    """NAME_symbols_test reads what the library asks of the machine (net N2)."""

    # A library in `data` brings no archive along; a filegroup of it does.
    native.filegroup(
        name = name + "_archive",
        srcs = [":" + name],
        visibility = ["//visibility:private"],
    )
    native.sh_test(
        name = name + "_symbols_test",
        srcs = ["//tools/lint:symbols.py"],
        args = ["$(rootpaths :%s_archive)" % name],
        data = [":%s_archive" % name],
        size = "small",
        tags = [
            "no_sanitizers",  # they add symbols of their own
            "quick",
        ],
    )

def _instrumentation():
    """Returns the options that tools/blind_spots/instrument.sh can switch on for this package."""
    if not native.existing_rule("instrumented"):
        native.config_setting(
            name = "instrumented",
            define_values = {"instrument_" + native.package_name().replace("/", "_"): "on"},
        )
    return select({
        ":instrumented": [
            "-fpass-plugin=$(CONDITION_PASS)",
            "-gline-tables-only",
            "-fno-discard-value-names",
        ],
        "//conditions:default": [],
    })

def graphdb_cc_library(name, srcs = [], copts = [], deps = [], testonly = False, **kwargs):
    """A library; one of core has its symbols checked as well."""
    copts = (_COPTS if testonly else _PRODUCT_COPTS) + copts
    if native.package_name().startswith("core/"):
        copts += _instrumentation()
    hdrs, link_all = kwargs.get("hdrs", []), kwargs.get("alwayslink", False)
    kwargs.update(_compiled(name, srcs, copts, deps, hdrs, testonly, link_all = link_all))
    cc_library(
        name = name,
        linkstatic = True,
        testonly = testonly,
        **kwargs
    )
    compiled = [src for src in srcs if src.endswith(".cc")]
    if compiled and not testonly and native.package_name().startswith("core/"):
        _symbol_lint(name)

def graphdb_cc_binary(name, srcs = [], copts = [], deps = [], testonly = False, **kwargs):
    """A program."""
    kwargs.update(_compiled(name, srcs, _COPTS + copts, deps, testonly = testonly))
    cc_binary(name = name, testonly = testonly, **kwargs)

# The tests of these packages may start threads, which the simulator's allocator does not support.
_THREADED_PACKAGES = ["sim/rocks_lane", "sim/tool", "sim/tripwire"]

def _test_allocator():
    """Tests of the deterministic layers spend up to a quarter of their time in glibc's malloc."""
    package = native.package_name()
    if package.startswith(("core/", "sim/")) and package not in _THREADED_PACKAGES:
        return "//sim/tool:small_blocks"
    return None

def _test_tags(name, size, tags, timeout):
    """Adds the tag `quick` to a unit test: a small one, or a medium one in core."""
    if "quick" in tags or "quick_only" in tags:
        fail("%s: remove the tag; the size decides whether tools/test --quick runs it" % name)
    package = native.package_name()
    if size != "small" and not (size == "medium" and package.startswith("core/")):
        return tags
    if timeout or "cpu:2" in tags or "exclusive" in tags or (package + "/").startswith("prod/testing/"):
        fail("%s: a unit test starts no servers, and needs no extra time or processor; raise the size" % name)
    return tags + ["quick"]

def graphdb_cc_test(name, srcs = [], deps = [], copts = [], size = "small", tags = [], main = True, optimize = False, **kwargs):
    """A GoogleTest binary; gtest_main is linked unless main = False.

    Its own sources are optimized only with optimize = True, which pays if it computes for long.
    """
    extra = ["//tools/third_party:gtest_main"] if main else ["//tools/third_party:gtest"]
    kwargs.update(_compiled(name, srcs, _COPTS + copts, deps + extra, testonly = True, optimize = optimize))
    tags = _test_tags(name, size, tags, kwargs.get("timeout"))
    cc_test(name = name, size = size, tags = tags, malloc = _test_allocator(), **kwargs)

def graphdb_property_test(name, deps = [], size = "medium", **kwargs):
    """A GoogleTest binary that uses rapidcheck."""
    graphdb_cc_test(name = name, deps = deps + ["//tools/third_party:rapidcheck"], size = size, **kwargs)

def graphdb_cc_benchmark(name, deps = [], **kwargs):
    """A Google Benchmark binary; `_smoke_test` runs each benchmark once."""
    graphdb_cc_binary(
        name = name,
        deps = deps + ["//tools/third_party:benchmark_main"],
        tags = ["long_only"],
        testonly = True,
        **kwargs
    )
    native.sh_test(
        name = name + "_smoke_test",
        srcs = ["//tools/bazel:run_benchmark_once.sh"],
        args = ["$(rootpath :" + name + ")"],
        data = [":" + name],
        size = "small",
        tags = ["long_only"],
    )

def graphdb_fuzz_test(name, srcs, corpus, deps = [], **kwargs):
    """NAME_test replays the corpus with any compiler; NAME is the libFuzzer target (manual)."""
    main = "//tools/bazel:fuzz_corpus_main.cc"
    replay = _compiled(name + "_test", srcs + [main], _COPTS, deps, testonly = True)
    cc_test(
        name = name + "_test",
        data = corpus,
        args = ["fuzz/corpus/" + name],
        size = "small",
        tags = ["quick"],
        **dict(kwargs, **replay)
    )
    cc_binary(
        name = name,
        srcs = srcs,
        deps = deps,
        copts = _COPTS,
        testonly = True,
        tags = ["manual"],
        **kwargs
    )

def graphdb_two_process_test(name, program, args = [], data = [], size = "medium", once_in_gate = False, **kwargs):
    """Runs the program twice as fresh processes and compares its trace= lines (net N4)."""
    native.sh_test(
        name = name,
        srcs = ["//tools/lint:two_process"],
        args = (["--once-in-gate"] if once_in_gate else []) + ["$(rootpath %s)" % program] + args,
        data = [program] + data,
        size = size,
        **kwargs
    )

def graphdb_scenario_tests(files):
    """Each scenario file of this package is a test, which runs it in the simulator.

    tools/test --long repeats it in a second process, and at the newest version.
    tools/test --quick runs all files in one test instead.
    """
    for name, version, tags in [("newest_version_test", "newest", ["long_only"]), ("once_test", "own", ["quick_only"])]:
        native.sh_test(
            name = name,
            size = "medium",
            srcs = ["//tools/bazel:scenarios_test.sh"],
            args = ["$(rootpath //sim/tool:graphdb-sim)", version] + ["$(rootpath %s)" % file for file in files],
            data = ["//sim/tool:graphdb-sim"] + files,
            shard_count = 2,
            tags = tags,
        )
    for file in files:
        graphdb_two_process_test(
            name = file[:-len(".txt")] + "_test",
            size = "small",
            args = [
                "run",
                "--scenario",
                native.package_name() + "/" + file,
                "--log=none",
            ],
            data = [file],
            once_in_gate = True,
            program = "//sim/tool:graphdb-sim",
        )
