// All nodes are short of processor time: each runs in short bursts, and now and then has one long
// event. Nothing has failed, so every group must keep its leader (rule H5).
#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "sim/procedures/drills/drills.h"

namespace graphdb::sim {
namespace {

constexpr Duration kLoadRisesFor = Duration::Seconds(3);
constexpr int kLongEvents = 4;

std::map<ShardId, Term> NewestTerms(Console& console) {
  std::map<ShardId, Term> terms;
  for (const NodeId node : console.nodes()) {
    console.world().VisitReplicas(node, [&terms](const ReplicaView& view) {
      terms[view.group] = std::max(terms[view.group], view.term);
    });
  }
  return terms;
}

void RunInBursts(Console& console, Duration time) {
  for (const Duration end = console.world().now() + time;
       console.ok() && console.world().now() < end;) {
    const Duration wait = Duration::Milliseconds(console.rng().Between(40, 90));
    for (const NodeId node : console.nodes()) {
      if (console.world().Awake(node)) console.Pause(node, wait);
    }
    console.RunFor(wait + Duration::Milliseconds(console.rng().Between(5, 15)));
  }
}

}  // namespace

void DrillBusy(Console& console) {
  console.Note("all nodes become busy");
  RunInBursts(console, kLoadRisesFor);
  const std::map<ShardId, Term> before = NewestTerms(console);
  for (int i = 0; i < kLongEvents; ++i) {
    console.Pause(console.DrawNode(), Duration::Milliseconds(console.rng().Between(400, 500)));
    RunInBursts(console, Duration::Seconds(1));
  }
  if (!console.ok()) return;
  for (const auto& [group, term] : NewestTerms(console)) {
    console.ExpectEqual(absl::StrCat("the term of ", GroupName(group), " in a busy cluster"),
                        before.at(group).value(), term.value(), {.groups = {group}});
  }
  GRAPHDB_COVER("drill.busy_survived");
}

}  // namespace graphdb::sim
