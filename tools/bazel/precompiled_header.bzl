"""Precompiles a header with clang."""

load("@bazel_tools//tools/cpp:toolchain_utils.bzl", "find_cpp_toolchain")

# The result holds no timestamps, and paths relative to the root. Every clone can therefore take it
# from the cache, and Bazel recognizes the headers that the compiler reports as read.
_WORKING_FOLDER = "/proc/self/cwd"
_RELOCATABLE = ["-Xclang", "-fno-pch-timestamp", "--relocatable-pch", "-isysroot", _WORKING_FOLDER]

PrecompiledInfo = provider(fields = {
    "chain": "The precompiled file, followed by those that it continues.",
    "copts": "Its options.",
    "source": "The header that was precompiled.",
})

def _precompiled_header(ctx):
    toolchain = find_cpp_toolchain(ctx)
    features = cc_common.configure_features(
        ctx = ctx,
        cc_toolchain = toolchain,
        requested_features = ctx.features,
        unsupported_features = ctx.disabled_features,
    )

    # The compiler accepts the result only with the options that it was made with.
    options = cc_common.get_memory_inefficient_command_line(
        feature_configuration = features,
        action_name = "c++-compile",
        variables = cc_common.create_compile_variables(
            feature_configuration = features,
            cc_toolchain = toolchain,
            user_compile_flags = ctx.fragments.cpp.copts + ctx.fragments.cpp.cxxopts + ctx.attr.copts,
        ),
    )

    included = depset(transitive = [dep[CcInfo].compilation_context.headers for dep in ctx.attr.deps])
    headers = [ctx.file.src] + [file for file in included.to_list() if file.extension != "pch"]
    compiled = ctx.actions.declare_file(ctx.label.name + ".pch")

    # A dependency that was precompiled with the same options is continued instead of parsed again.
    bases = [dep[PrecompiledInfo] for dep in ctx.attr.deps if PrecompiledInfo in dep]
    chain = bases[0].chain if bases and bases[0].copts == ctx.attr.copts else []
    ctx.actions.run(
        executable = cc_common.get_tool_for_action(
            feature_configuration = features,
            action_name = "c++-compile",
        ),
        arguments = options + ["-iquote", ".", "-iquote", ctx.bin_dir.path, "-w"] +
                    _RELOCATABLE + ["-fpch-instantiate-templates"] +
                    (["-include-pch", chain[0].path] if chain else []) +
                    ["-x", "c++-header", ctx.file.src.path, "-o", compiled.path],
        env = dict(ctx.configuration.default_shell_env, PWD = _WORKING_FOLDER),
        inputs = headers + chain + ctx.files._versions,
        outputs = [compiled],
        mnemonic = "PrecompileHeader",
    )
    context = cc_common.create_compilation_context(headers = depset(headers + [compiled] + chain))
    return [
        CcInfo(compilation_context = context),
        PrecompiledInfo(chain = [compiled] + chain, copts = ctx.attr.copts, source = ctx.file.src),
    ]

graphdb_precompiled_header = rule(
    doc = "Makes NAME.pch from `src`. It provides the headers of `deps`, but does not link them.",
    implementation = _precompiled_header,
    attrs = {
        "copts": attr.string_list(),
        "deps": attr.label_list(providers = [CcInfo]),
        "src": attr.label(allow_single_file = [".h"], mandatory = True),
        "_cc_toolchain": attr.label(default = "@bazel_tools//tools/cpp:current_cc_toolchain"),
        "_versions": attr.label(default = "@precompiled_packages//:versions.txt", allow_files = True),
    },
    fragments = ["cpp"],
    toolchains = ["@bazel_tools//tools/cpp:toolchain_type"],
)
