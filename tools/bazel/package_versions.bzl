"""Makes the versions of Debian packages an input of the build."""

def _package_versions(ctx):
    ctx.file("versions.txt", ctx.execute(["dpkg-query", "--show"] + ctx.attr.packages).stdout)
    ctx.file("BUILD.bazel", 'exports_files(["versions.txt"])')

package_versions = repository_rule(
    doc = "Lists the versions of `packages` in versions.txt whenever Bazel's server starts.",
    implementation = _package_versions,
    attrs = {"packages": attr.string_list()},
    local = True,
)
