#include "sim/oracles/halt_report.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace graphdb::sim {
namespace {

// A node that is up may be about to halt again, which matters only if the cluster made no progress.
bool HasNotRecovered(const World& world, NodeId node, bool stalled) {
  const Halt& halt = world.last_halt(node);
  if (halt.count == 0) return false;
  if (!world.Up(node) && halt.incarnation == world.incarnation(node)) return true;
  return stalled &&
         world.now() - halt.last <= world.options().supervisor_delay + Halt::kRecoveredAfter;
}

// A node is expected to halt on an injected device error, and to stay down after permanent damage.
bool IsUnexpected(const World& world, NodeId node, bool stalled) {
  return !world.Faulty(node) && (stalled || !world.last_halt(node).during_faults);
}

std::string Describe(NodeId node, const Halt& halt) {
  const std::string when = halt.count == 1
                               ? absl::StrCat("at ", FormatTime(halt.first))
                               : absl::StrCat(halt.count, " times from ", FormatTime(halt.first),
                                              " to ", FormatTime(halt.last));
  return absl::StrCat(NodeName(node), " halted: ", halt.reason.ToString(), " (", when, ")");
}

}  // namespace

Violation WithHalts(const World& world, Violation violation) {
  const bool stalled = violation.oracle == "liveness";
  std::vector<NodeId> halted;
  for (uint32_t n = 0; n < world.options().nodes; ++n) {
    if (HasNotRecovered(world, NodeId(n), stalled)) halted.emplace_back(n);
  }
  std::stable_sort(halted.begin(), halted.end(), [&world](NodeId a, NodeId b) {
    return world.last_halt(a).first < world.last_halt(b).first;
  });
  std::string cause;
  std::string others;
  for (const NodeId node : halted) {
    const Halt& halt = world.last_halt(node);
    if (cause.empty() && IsUnexpected(world, node, stalled)) {
      cause = absl::StrCat(Describe(node, halt), "\n    ");
      violation.clue = WithValues(NodeName(node) + " keeps running", halt.reason.ToString(),
                                  {.nodes = {node}, .halted_at = halt.first});
    } else {
      absl::StrAppend(&others, "\n    ", Describe(node, halt));
    }
  }
  std::string& message = violation.message;
  message.insert(std::min(message.find('\n'), message.size()), others);
  message.insert(0, cause);
  return violation;
}

}  // namespace graphdb::sim
