"""Joins the sources of a target into few translation units; see join_sources.py."""

def _joined_sources(ctx):
    sources = [file for file in ctx.files.srcs if file.extension == "cc"]
    others = [file for file in ctx.files.srcs if file.extension != "cc"]

    # The number of units depends on the text of the sources, which a rule cannot read. There is
    # therefore one output for each source, and most of them are empty.
    outputs = [ctx.actions.declare_file(ctx.label.name + "/" + file.short_path) for file in sources]
    arguments = ctx.actions.args().add(ctx.attr.prelude)
    for source, output in zip(sources, outputs):
        arguments.add(source).add(output)
    headers = depset(transitive = [dep[CcInfo].compilation_context.headers for dep in ctx.attr.deps])
    ctx.actions.run(
        executable = ctx.file._join,
        arguments = [arguments],
        inputs = ctx.files.srcs + ctx.files.hdrs + ctx.files._modules +
                 [file for file in headers.to_list() if file.is_source],
        outputs = outputs,
        mnemonic = "JoinSources",
        use_default_shell_env = True,
    )
    return [DefaultInfo(files = depset(outputs + others))]

graphdb_joined_sources = rule(
    doc = "Yields a replacement for `srcs`, in which each unit first includes `prelude`.",
    implementation = _joined_sources,
    attrs = {
        "deps": attr.label_list(providers = [CcInfo]),
        "hdrs": attr.label_list(allow_files = True),
        "prelude": attr.string(mandatory = True),
        "srcs": attr.label_list(allow_files = True),
        "_join": attr.label(default = "//tools/bazel:join_sources.py", allow_single_file = True),
        "_modules": attr.label(default = "//tools/bazel:cpp_names.py", allow_single_file = True),
    },
)
