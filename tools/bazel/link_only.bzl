"""A stand-in for `implementation_deps`, which Bazel 4 lacks."""

def _link_only(ctx):
    merged = cc_common.merge_cc_infos(cc_infos = [dep[CcInfo] for dep in ctx.attr.deps])
    return [CcInfo(linking_context = merged.linking_context)]

graphdb_link_only = rule(
    doc = "Links `deps` but hides their headers, so that a change of one recompiles no dependent.",
    implementation = _link_only,
    attrs = {"deps": attr.label_list(providers = [CcInfo])},
)
