// LivePlan: the part of a MigrationPlan that describes a live migration (Type 3): the clients, the
// proxies, the sizes and periods of the migration, and a list of commands and faults.
// scenarios/README.md lists the fields.
//
//   "proxies=2 page_keys=3 steps=start,sync,kill:leader/4+300,cutover,wait+500,rollback"
//
// Invariants:
//   1. Every list of steps is a valid plan, so a shrinker may remove any of them.
//   2. Parsing the fields of LivePlanText(plan) gives the plan again.
//
// Plain values; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sim/scenario/migration_plan.h"

namespace graphdb::sim {

// Written NAME[:ARGUMENT][/AFTER][@AT][+FOR], with times in milliseconds.
struct LiveStep {
  enum class Action : uint8_t {
    // Commands. With `after` or `at_ms`, a second terminal gives them while the plan goes on.
    kStart,
    kPause,
    kResume,
    kThrottle,  // `number` keys per second
    kShift,     // `number` percent of the reads
    kSchedule,  // 10, 50 and 100 percent, `number` milliseconds apart
    kCutover,
    kRollback,
    kDryRun,
    kRepair,
    kAbort,
    kFinalize,
    // Other work of the operator.
    kWait,
    kSync,  // waits until the follower has caught up, for a limited time
    kVerify,
    kImport,   // a snapshot of the source, into the cluster
    kRelease,  // every hold that keeps changes on the primary
    kOccupy,   // tries to start while the cluster has a graph of its own
    kDamage,   // one node on the follower: `number` 0 changes, 1 removes and 2 adds it
    kReuse,    // aborts, and lets the cluster serve its copy as a database of its own
    kMisuse,   // sends requests that must be refused
    // Faults. They happen while the plan goes on.
    kFault,        // `fault` strikes `who`
    kCut,          // nothing from `who` reaches the client port or the calls of `to`
    kLoseCluster,  // for good; the operator then uses `readonly disable --arbiter-lost`
    kReplace,      // `who`, a node of the cluster, loses its disk, and `node replace` rebuilds it
  };
  enum class Who : uint8_t {
    kSource,
    kLeader,  // of the cluster's meta group
    kOther,   // a node of the cluster that does not lead the meta group
    kCluster,
    kProxy1,
    kProxy2,
    kProxy3,
    kClients,  // and the operator
    kOperator,
  };

  Action action = Action::kWait;
  uint32_t number = 0;
  PlannedFault::Kind fault = PlannedFault::Kind::kPowerCut;
  Who who = Who::kSource;
  Who to = Who::kSource;
  // The step waits for so many further steps of the migration protocol, and then for `at_ms`.
  uint32_t after = 0;
  uint32_t at_ms = 0;
  uint32_t for_ms = 0;

  bool is_command() const { return action <= Action::kFinalize; }
  bool is_fault() const { return action >= Action::kFault; }
  friend bool operator==(const LiveStep&, const LiveStep&) = default;
};

inline constexpr uint32_t kProxiesMax = 3;

struct LivePlan {
  uint32_t cluster_nodes = 3;
  uint32_t proxies = 1;
  uint32_t held_max = 4000;  // requests that a proxy may hold
  // 1: another proxy has the cluster's addresses, but an unrelated database as its source.
  uint32_t stray_proxy = 0;
  // 1: the operator sends each request first to the node that is furthest behind.
  uint32_t ask_laggard = 0;
  // Consumers follow the change feed: 1 from the beginning, 2 from when the follower streams.
  uint32_t feed = 0;
  // Both sides have a continuous backup. Their targets are 1 always available, 2 often down at a
  // switch, or 3 down from the first switch until the migration has ended.
  uint32_t backup = 0;
  uint32_t abandon_percent = 0;  // of the operator's commands

  uint32_t pace_ms = 200;  // at most, between two requests of a client; less during a command
  uint32_t timeout_ms = 2000;
  // Shares of the clients' requests.
  uint32_t read_percent = 30;
  uint32_t direct_percent = 0;       // bypass the proxies
  uint32_t sessionless_percent = 0;  // of the writes
  uint32_t impatient_percent = 0;    // of the attempts: abandoned within milliseconds
  uint32_t tardy_percent = 0;        // of the retries: sent seconds later
  uint32_t late_percent = 0;         // of all calls between processes: arrive seconds later
  uint32_t transaction_percent = 0;  // sent as explicit transactions
  // Of the proxies' requests: the connection breaks, and the request arrives afterwards.
  uint32_t broken_percent = 0;

  // As in cluster::LiveOptions.
  uint32_t page_keys = 8000;
  uint32_t digest_keys = 2000;
  uint32_t retry_records = 2000;
  uint32_t pull_bytes = 2u << 20;
  uint32_t pull_ms = 50;
  uint32_t checkpoint_ms = 1000;
  uint32_t read_wait_ms = 250;
  uint32_t switch_ms = 5000;

  uint32_t dedupe_periods = 0;  // how long retry records are kept; 0: as in the run's options
  // Where the timestamp oracles begin.
  uint32_t source_oracle = 0;
  uint32_t cluster_oracle = 0;

  std::vector<LiveStep> steps;
  // If the steps leave the migration running, it ends with `abort` instead of `finalize`.
  bool end_abort = false;

  friend bool operator==(const LivePlan&, const LivePlan&) = default;
};

std::string StepText(const LiveStep& step);
// The fields that are not at their defaults, separated by blanks.
std::string LivePlanText(const LivePlan& plan);
// False if the name is unknown, or the value is malformed or out of range.
bool ParseLiveField(absl::string_view name, absl::string_view value, LivePlan* plan);
// Requires that `plan.live` came from ParsePlan or LivePlanText.
LivePlan LivePlanOf(const MigrationPlan& plan);

}  // namespace graphdb::sim
