// BothSides: compares counts and query results of the two sides of a running migration, at one
// timestamp, so that writes may continue.
//
// The object keeps a reader's hold on each side from its first use to its destruction.
// Not synchronised.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "prod/cli/migrate/checklist.h"

namespace graphdb::cli {

class BothSides {
 public:
  // `source` says how to connect to the source of the migration that `status` describes.
  BothSides(Invocation* call, v1::MigrationStatus status, ConnectOptions source);
  ~BothSides();
  BothSides(const BothSides&) = delete;
  BothSides& operator=(const BothSides&) = delete;

  // Counts the nodes or the relationships.
  Finding CompareCounts(bool relationships);
  // Runs each statement read-only. The order of rows is ignored.
  Finding CompareQueries(const std::vector<std::string>& statements);
  // Skipped unless the migration is streaming, because there may be no source any more.
  Finding CompareIndexes();

 private:
  struct Side {
    ConnectOptions target;
    client::Client* admin = nullptr;
    client::Client* reader = nullptr;  // runs its queries at the common timestamp
    std::string hold;
  };

  absl::Status Open();
  absl::Status TakeHolds();
  absl::StatusOr<uint64_t> Count(const Side& side, bool relationships) const;

  Invocation* const call_;
  const v1::MigrationStatus status_;
  Side source_;
  Side cluster_;
  std::optional<absl::Status> opened_;
  uint64_t timestamp_ = 0;
};

}  // namespace graphdb::cli
