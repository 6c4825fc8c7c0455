#include "sim/oracles/false_findings.h"

#include "absl/strings/str_cat.h"
#include "core/cluster/node/node.h"

namespace graphdb::sim {

MaybeViolation FindFalseFinding(World& world) {
  const bool drills = world.options().drill == Drill::kScrub;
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
