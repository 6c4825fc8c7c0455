// The description of a rehearsal: the user's system, which all runs share, and the case that
// selects one run.
//
// Plain values; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "sim/rehearse/graph_sample.h"
#include "sim/rehearse/script.h"

namespace graphdb::sim::rehearse {

enum class Change : uint8_t {
  kNone,
  kStandardMigration,
  kLiveMigration,
  kUpgrade,
  kAddNode,
  kReplaceNode,
};
// In the order of the enumerators.
inline constexpr absl::string_view kChangeNames[] = {
    "none", "standard-migration", "live-migration", "upgrade", "add-node", "replace-node"};
inline absl::string_view ChangeName(Change change) {
  return kChangeNames[static_cast<size_t>(change)];
}
inline bool IsMigration(Change change) {
  return change == Change::kStandardMigration || change == Change::kLiveMigration;
}

// The settings of a config file that a simulated node has too. The defaults are the server's.
struct NodeSettings {
  uint32_t max_append_entries = 1024;
  uint64_t transfer_bytes_per_second = uint64_t{64} << 20;
  std::optional<uint64_t> adjacency_cache_lists;
  std::optional<uint64_t> node_cache_bytes;
  std::optional<uint64_t> memory_budget_bytes;
  std::optional<uint64_t> statement_memory_bytes;
  std::optional<Duration> hold_retention;
  std::optional<Duration> hold_lease;
  std::optional<uint64_t> hold_budget_bytes;
  std::optional<Duration> history_retention;
  std::string zone;
};

inline constexpr uint32_t kSimulatedNodesMax = 8;
inline constexpr uint32_t kSimulatedShardsMax = 64;

struct Layout {
  uint32_t size() const { return static_cast<uint32_t>(nodes.size()); }

  std::vector<NodeSettings> nodes;
  uint32_t shards = 1;
  uint32_t replication_factor = 3;
  uint32_t founder = 0;     // an index of `nodes`
  bool standalone = false;  // Milestone 2 mode
  std::string file = {};    // the first config file that describes it, if any
};

// An outage of an incident bundle, in the time of the load.
struct Outage {
  uint32_t node = 0;  // an index of the cluster's nodes
  Duration at;
  Duration length;
  bool crash = false;  // otherwise the node is cut off
};

enum class ClientKind : uint8_t { kLibrary, kBolt };

struct RecordedTransaction {
  uint32_t statement = 0;  // the index in System::statements of the first one of its kind
  std::vector<Step> steps;
};

inline constexpr int64_t kDefaultClockUnixMs = 1'700'000'000'000;

struct System {
  Layout cluster = {.nodes = std::vector<NodeSettings>(3), .shards = 3};
  Layout source = {.nodes = std::vector<NodeSettings>(1), .standalone = true};  // of a migration
  std::optional<GraphSample> graph;
  std::vector<Statement> statements;
  std::vector<RecordedTransaction> recorded;  // If there are any, they are the load, in this order.
  std::vector<Statement> invariants;
  ClientKind client = ClientKind::kLibrary;
  int64_t clock_unix_ms = kDefaultClockUnixMs;  // at the start of a run
  // If set, these replace the random faults. At most kTimedFaultsMax, in order.
  std::optional<std::vector<Outage>> outages;
};

// Faults and requests are numbered from 1. The seed and the number alone determine each of them, so
// a case can leave some out without changing the others.
inline constexpr uint32_t kTimedFaultsMax = 16;
inline constexpr uint32_t kFaultsMax = 32;  // The further ones belong to the operator's steps.
inline constexpr uint32_t kRequestsMax = 10'000;
// Unset selects all.
using Selection = std::optional<std::set<uint32_t>>;
inline bool Selects(const Selection& selection, uint32_t number) {
  return !selection.has_value() || selection->contains(number);
}
// The text is "all", "none" or a list such as "3,7-9".
std::string SelectionText(const Selection& selection);
bool ParseSelection(absl::string_view text, uint32_t number_max, Selection* selection);

struct Case {
  Change change = Change::kNone;
  uint64_t seed = 1;
  Selection faults;
  Selection requests;
  std::string mutant;
};

}  // namespace graphdb::sim::rehearse
