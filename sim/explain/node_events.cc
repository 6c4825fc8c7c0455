#include "sim/explain/node_events.h"

#include <algorithm>
#include <map>
#include <optional>

#include "sim/world/halt.h"
#include "sim/world/halt_reason.h"

namespace graphdb::sim {
namespace {

using Kind = TraceEvent::Kind;

// The positions of a node's latest events in the result.
struct Latest {
  std::optional<size_t> halt;     // Unset once a fault has crashed the node.
  std::optional<size_t> restart;  // The start that followed that halt.
};

}  // namespace

std::vector<NodeEvent> FoldNodeEvents(const Recording& recording) {
  std::vector<NodeEvent> events;
  std::map<ActorId, Latest> nodes;
  for (const RecordedMark& mark : recording.marks()) {
    if (mark.kind != Kind::kStart && mark.kind != Kind::kCrash && mark.kind != Kind::kHalt)
      continue;
    Latest& latest = nodes[mark.actor];
    if (mark.kind == Kind::kStart) {
      latest.restart = events.size();
    } else if (mark.kind == Kind::kCrash) {
      if (latest.halt && !latest.restart) continue;
      latest = {};
    } else if (latest.halt && latest.restart &&
               mark.at - events[*latest.restart].last <= Halt::kRecoveredAfter &&
               IsSameHaltReason(events[*latest.halt].mark->text, mark.text)) {
      ++events[*latest.halt].count;
      events[*latest.halt].last = mark.at;
      events[*latest.restart].mark = nullptr;
      latest.restart.reset();
      continue;
    } else {
      latest = {events.size(), std::nullopt};
    }
    events.push_back({&mark, 1, mark.at});
  }
  std::erase_if(events, [](const NodeEvent& event) { return event.mark == nullptr; });
  return events;
}

}  // namespace graphdb::sim
