// The checks of a restore. Each works in bounded steps and in constant memory.
//
//   GraphCheck check(reader, ts, load);
//   while (!check.done()) GRAPHDB_RETURN_IF_ERROR(check.Step(4096));
//   if (check.sums().digest != expected || !check.sums().symmetric()) ...
//
// Errors: kDataLoss for a relationship whose node does not exist and for a malformed entry; the
// readers' own. The readers outlive the check and do not change during it.
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/env/bulk_load.h"
#include "core/env/kv_engine.h"
#include "core/migrate/restore_entries.h"

namespace graphdb::migrate {

// Reads a whole graph at a timestamp, sums it, and checks that both nodes of every relationship
// exist. The slots are divided into parts, which `load` may run in parallel.
class GraphCheck {
 public:
  GraphCheck(const env::KvReader& reader, Timestamp ts, env::BulkLoad& load);

  // Reads about `entries_max` more entries.
  absl::Status Step(size_t entries_max);
  bool done() const;

  GraphSums sums() const;
  // The highest timestamp of any version, including those above the check's own.
  Timestamp newest() const;

 private:
  struct Part {
    std::vector<storage::KeyRange> ranges;  // still to read; the last one is next
    GraphSums sums;
    Timestamp newest;
    absl::Status status;
  };

  absl::Status StepPart(size_t entries_max, Part* part) const;

  const env::KvReader& reader_;
  const Timestamp ts_;
  env::BulkLoad& load_;
  std::vector<Part> parts_;
};

// For a graph whose sums are not symmetric: describes the first relationship id that is used
// twice, or else the counts. It reads the whole graph in one call.
absl::StatusOr<std::string> DescribeAsymmetry(const env::KvReader& reader, Timestamp ts,
                                              const GraphSums& sums);

// Computes how the versions in `delta` above `through` change the graph that `base` holds at
// `through`, and checks that the result has no relationship without its nodes. It reads only the
// keys that the delta changes, and the edges of the nodes that it deletes.
class DeltaCheck {
 public:
  DeltaCheck(const env::KvReader& base, Timestamp through, const env::KvReader& delta);

  absl::Status Step(size_t entries_max);
  bool done() const { return ranges_.empty(); }

  // What to add to the sums of the base. Counts that fall wrap around.
  const GraphSums& change() const { return change_; }

 private:
  class Result;

  absl::Status CheckNoEdgesRemain(absl::string_view node_key, Result& result) const;

  const env::KvReader& base_;
  const Timestamp through_;
  const env::KvReader& delta_;
  std::vector<storage::KeyRange> ranges_;  // still to read; the last one is next
  GraphSums change_;
};

}  // namespace graphdb::migrate
