// The scan of a constraint from cluster version 10: it checks the existing elements and writes the
// unique keys (rules X5 and X7). It stores its position in the first shard, so that any node can
// continue it. Storing it in the schema would raise the revision, which clears the caches of plans
// and vectors.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>

#include "core/cluster/control/context.h"
#include "core/cluster/control/shard_control.h"
#include "core/cluster/schema/key_builds.h"
#include "core/txn/client/key_build.h"
#include "core/txn/client/property_constraints.h"

namespace graphdb::cluster::schema {

// The meta leader scans for some seconds. A statement tries only a first page of each stage, so
// that a small graph need not wait for the meta leader. It writes no keys, because two writers
// could still be at work when the statement has ended.
struct ScanDriver {
  bool is_statement() const { return key_builds == nullptr; }

  KeyBuilds* key_builds = nullptr;  // of the meta leader
};

struct ScanOutcome {
  bool finished = false;  // otherwise the rest is unset
  std::optional<txn::Breach> breach;
  // Set if the keys have been written, or cannot be.
  std::optional<txn::KeyBuildStep::Outcome> keys;
  Timestamp ended;  // above every commit of the scan
};

// Whether every shard has the cluster version for ContinueScan.
bool CanScan(const control::ControlReplies& shards);

// `shards` have `schema`, of which `index` is a constraint that is validating, or online without
// complete keys.
Task<absl::StatusOr<ScanOutcome>> ContinueScan(const control::Context& context,
                                               const v1::Schema& schema,
                                               const v1::SchemaIndex& index,
                                               const control::ControlReplies& shards,
                                               ScanDriver driver);

// Over the build of the index and all stages of the scan. It is 100 only if the index is online.
double PercentDone(const v1::SchemaIndex& index, const control::ControlReplies& shards);

}  // namespace graphdb::cluster::schema
