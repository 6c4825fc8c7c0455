// SchemaChanges: a client that creates and drops indexes and constraints during a migration, and
// the oracle `definitions`, which compares what arrives with what was acknowledged (rules M6, M7).
//
// Every CREATE uses a new name. A name whose statement had an unknown outcome may be in either
// state for the rest of the run, because a late copy of the request may still take effect.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/env/random.h"
#include "core/graph/schema.h"
#include "sim/check/history.h"
#include "sim/model/graph_ledger.h"
#include "sim/world/world.h"

namespace graphdb::sim {

using IndexDefinitions = std::vector<graph::IndexDefinition>;

inline constexpr uint32_t kSchemaClient = 22;

std::string CreateStatement(const graph::IndexDefinition& definition);
std::string DropStatement(const graph::IndexDefinition& definition);

// `where` names the owner of the definitions in the message.
MaybeViolation CheckConstraintsHold(const IndexDefinitions& definitions, const LedgerGraph& graph,
                                    absl::string_view where);
MaybeViolation CheckSameDefinitions(const IndexDefinitions& found, const IndexDefinitions& expected,
                                    absl::string_view where);

// What the acknowledgements up to some moment imply.
struct KnownDefinitions {
  IndexDefinitions present;
  std::set<std::string> dropped;
};

// For definitions that were read at some time between `before` and `after`.
MaybeViolation CheckAcknowledged(const IndexDefinitions& found, const KnownDefinitions& before,
                                 const KnownDefinitions& after, absl::string_view where);

class SchemaChanges {
 public:
  using Done = std::function<void(bool acknowledged)>;
  // Sends the request once, to a node that it chooses with `random`.
  using Send = std::function<void(const v1::ClientRequest&, Random& random, Done)>;

  // Pauses for up to `pace_ms` between two statements, and does nothing if that is 0.
  SchemaChanges(World& world, uint64_t seed, uint32_t pace_ms, Send send);

  void Start();
  void Stop() { running_ = false; }
  bool idle() const { return !busy_; }
  const KnownDefinitions& known() const { return known_; }

 private:
  struct Slot {
    graph::IndexDefinition definition;  // without a name while nothing may exist
    bool created = false;               // the CREATE was acknowledged
  };

  void Think();
  void Act();
  void Note(Slot& slot, bool creates, bool acknowledged);

  World& world_;
  Random random_;
  const uint32_t pace_ms_;
  const Send send_;
  std::vector<Slot> slots_;
  KnownDefinitions known_;
  uint64_t statements_ = 0;
  bool running_ = false;
  bool busy_ = false;
};

}  // namespace graphdb::sim
