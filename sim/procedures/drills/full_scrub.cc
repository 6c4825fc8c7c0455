#include "sim/procedures/drills/full_scrub.h"

#include "absl/algorithm/container.h"

namespace graphdb::sim {

v1::ScrubReport ScrubFully(Console& console) {
  console.Note("cluster scrub start");
  v1::ScrubReport report;
  bool start = true;
  console.Eventually([&]() -> MaybeViolation {
    const char* const command = start ? "scrub { start: true }" : "scrub {}";
    report = console.Insist(AdminCommand(command)).admin().scrub();
    start = !report.running();
    if (report.running()) return Violation{"", "the scrub has not ended: " + report.DebugString()};
    for (const NodeId node : console.nodes()) {
      // A node with a bad checksum may keep stopping.
      const auto i = static_cast<int>(node.value());
      if (!console.ok() || !console.world().Up(node) ||
          !report.nodes(i).record().damage().files().empty()) {
        continue;
      }
      for (const v1::ReplicaCheck& check : report.groups()) {
        if (check.ended_unix_ms() != 0 && !absl::c_linear_search(check.missing(), NodeName(node)))
          continue;
        return Violation{"", "a scrub leaves out a running node: " + check.ShortDebugString()};
      }
    }
    return std::nullopt;
  });
  return report;
}

void ExpectAllEqual(Console& console) {
  const v1::ScrubReport report = ScrubFully(console);
  const auto is_clean = [](const v1::NodeScrub& node) { return node.finding().empty(); };
  const auto agrees = [&](const v1::ReplicaCheck& check) {
    return static_cast<size_t>(check.equal_size()) == console.nodes().size() && check.keys() > 0;
  };
  console.Expect(absl::c_all_of(report.nodes(), is_clean) &&
                     absl::c_all_of(report.groups(), agrees) &&
                     static_cast<uint32_t>(report.groups_size()) == console.shards() + 1,
                 "a scrub does not find all replicas equal: " + report.ShortDebugString());
}

}  // namespace graphdb::sim
