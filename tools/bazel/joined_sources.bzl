"""Joins the sources of a target into few translation units; see join_sources.py."""

load(":precompiled_header.bzl", "PrecompiledInfo")

def _joined_sources(ctx):
    sources = [file for file in ctx.files.srcs if file.extension == "cc"]
    others = [file for file in ctx.files.srcs if file.extension != "cc"]

    # The number of units depends on the text of the sources, which a rule cannot read. Bazel
    # compiles the files in a folder whose name ends like a source, but links only those that
    # something refers to. Where all are needed, each source has an output, and some are empty.
    arguments = ctx.actions.args()
    if ctx.attr.link_all:
        names = [ctx.label.name + "/" + file.path.replace("/", "-") for file in sources]
        units = [ctx.actions.declare_file(name) for name in names]
        folder = units[0].dirname
        arguments.add("--pad")
    else:
        units = [ctx.actions.declare_directory(ctx.label.name + ".cc")]
        folder = units[0].path
    arguments.add(ctx.attr.prelude[PrecompiledInfo].source).add(folder).add_all(sources)
    deps = ctx.attr.deps + [ctx.attr.prelude]
    headers = depset(transitive = [dep[CcInfo].compilation_context.headers for dep in deps])
    ctx.actions.run(
        executable = ctx.file._join,
        arguments = [arguments],
        inputs = ctx.files.srcs + ctx.files.hdrs + ctx.files._modules +
                 [file for file in headers.to_list() if file.is_source],
        outputs = units,
        mnemonic = "JoinSources",
        use_default_shell_env = True,
    )
    return [DefaultInfo(files = depset(units + others))]

graphdb_joined_sources = rule(
    doc = "Yields a replacement for `srcs`, to be compiled with the precompiled header `prelude`.",
    implementation = _joined_sources,
    attrs = {
        "deps": attr.label_list(providers = [CcInfo]),
        "hdrs": attr.label_list(allow_files = True),
        "link_all": attr.bool(),
        "prelude": attr.label(mandatory = True, providers = [PrecompiledInfo]),
        "srcs": attr.label_list(allow_files = True),
        "_join": attr.label(default = "//tools/bazel:join_sources.py", allow_single_file = True),
        "_modules": attr.label(default = "//tools/bazel:cpp_names.py", allow_single_file = True),
    },
)
