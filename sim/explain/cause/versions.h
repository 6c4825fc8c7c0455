// The versions that the writes of a journal stored, and what the analyses of elements share.
//
// Pure functions; thread-safe.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/storage/keys.h"
#include "sim/explain/cause/analyses.h"

namespace graphdb::sim::cause {

// It points into the journal.
struct Version {
  const Write* write = nullptr;  // the first that stored it
  const env::KvBatch::Op* op = nullptr;
  absl::string_view key;  // logical
  Timestamp ts;

  bool deleted() const;
  std::string Text() const;
};

// Sorted by key and timestamp. Without `db`, those of all databases.
std::vector<Version> VersionsWhere(const Journal& journal, std::optional<Db> db,
                                   absl::FunctionRef<bool(const storage::LogicalKey&)> wanted);

// The number that follows the first `prefix` that has one.
std::optional<uint64_t> NumberAfter(absl::string_view prefix, absl::string_view text);

// "at 2.754724s, TEXT".
std::string Timed(Duration at, absl::string_view text);
// "client3 from 1.000000s to 1.010655s: add_integer {...} -> ok value 53".
std::string OperationText(const RecordedOp& op);
// The operation behind a transaction. Empty if none is recorded.
std::string RequestOfTransaction(const Case& c, Db db, Timestamp start);
std::string RequestOfCommit(const Case& c, Db db, Timestamp commit);
// The distinct probes with the latest hits among those that `wanted` accepts, the latest first.
std::string LastProbes(const Journal& journal, absl::FunctionRef<bool(const RecordedMark&)> wanted);

// Makes the write of `version` the step. `before` is null if the element did not exist.
Diagnosis StepOf(const Case& c, const Version* before, const Version& version);

}  // namespace graphdb::sim::cause
