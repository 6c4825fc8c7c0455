#include "sim/oracles/false_findings.h"

#include "absl/strings/str_cat.h"
#include "core/cluster/node/node.h"

namespace graphdb::sim {
namespace {

MaybeViolation FindDisagreement(World& world) {
  MaybeViolation violation;
  for (uint32_t n = 0; n < world.options().nodes; ++n) {
    const NodeId id(n);
    Program* const program = world.program(id);
    if (program == nullptr || program->cluster_node() == nullptr) continue;
    program->cluster_node()->VisitGroups([&](const cluster::GroupView& view) {
      if (view.disagreements == 0 || violation) return;
      violation = Violation{"state-equality",
                            absl::StrCat(NodeName(id), " refused an entry of shard ",
                                         view.group.value(), " that its leader had found valid"),
                            {.nodes = {id}}};
    });
  }
  return violation;
}

}  // namespace

MaybeViolation FindFalseFinding(World& world) {
  const bool drills = world.options().drill == Drill::kScrub;
  // Only that drill makes an engine return wrong data.
  if (auto violation = drills ? std::nullopt : FindDisagreement(world)) return violation;
  if (world.options().knobs.scrub_ms == 0 && !drills) return std::nullopt;
  for (uint32_t n = 0; n < world.options().nodes; ++n) {
    const NodeId id(n);
    Program* const program = world.program(id);
    if (program == nullptr || program->cluster_node() == nullptr) continue;
    if (world.Corrupted(id) || world.Damaged(id)) continue;
    const v1::NodeScrub scrub = program->cluster_node()->scrub();
    // An intact replica rightly reports a dispute with a damaged one. The drill judges that.
    const bool reports =
        drills ? scrub.record().damage().ByteSizeLong() != 0 : !scrub.finding().empty();
    if (!reports) continue;
    return Violation{"scrub", absl::StrCat(NodeName(id), " is intact, but says: ", scrub.finding()),
                     WithValues("no finding", scrub.finding(), {.nodes = {id}})};
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
