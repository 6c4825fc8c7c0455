// RowLoad: loads new nodes and relationships into an empty database as sorted tables (rule M9).
//
//   GRAPHDB_ASSIGN_OR_RETURN(const v1::LoadTarget target, InspectLoadTarget(call));
//   RowLoad load(call, identity, target.constraints(), options);
//   ... load.encoder().Add(op, id, line, &rows) on any thread, then load.Add(rows) ...
//   GRAPHDB_RETURN_IF_ERROR(load.Sort());  // the database has not been touched so far
//   const RowLoadResult result = load.Store();
//
// From the first request of Store to its last, reads see the database empty. A client's write is
// refused meanwhile, or removes the load if that yields (rule M10).
// Processes that load the same rows share one import, so each continues what another has begun.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/hash128.h"
#include "core/migrate/transfer/admin_call.h"
#include "core/migrate/transfer/row_encoder.h"
#include "core/migrate/transfer/version_sorter.h"
#include "core/migrate/transfer/version_upload.h"

namespace graphdb::migrate {

struct RowsIdentity {
  // As ImportRequest.run and LoadTarget.run.
  uint64_t run() const { return fingerprint.high | 1; }

  std::string name;            // not empty
  Hash128 fingerprint;         // equal only for equal rows with equal ids
  uint64_t relationships = 0;  // they have the ids from 1 to this number
  bool yields = false;         // as in ImportBegin; the process that begins a load decides
};

struct RowLoadResult {
  enum class Outcome : uint8_t {
    kLoaded,
    kDeclined,    // the database does not take a bulk load now, and has none of the rows
    kFailed,      // nothing of the load is left
    kUnfinished,  // the load may have begun; repeating it continues it
  };

  Outcome outcome = Outcome::kLoaded;
  absl::Status status = absl::OkStatus();
  uint64_t skipped = 0;  // rows that an earlier run had stored
};

// An older program, or a role that may not import, gives an error.
absl::StatusOr<v1::LoadTarget> InspectLoadTarget(const AdminCall& call);

// Removes the unfinished import with the number `run`, and no other. Returns whether it has.
// `own_run` is drawn at random.
absl::StatusOr<bool> AbortLoad(const AdminCall& call, uint64_t run, uint64_t own_run);

class RowLoad {
 public:
  RowLoad(AdminCall call, RowsIdentity identity, const v1::IndexDefinitions& constraints,
          SortOptions options);

  const RowEncoder& encoder() const { return encoder_; }
  // In the order of the rows. Errors are those of env::Sorter.
  absl::Status Add(const EncodedRows& rows);
  // Also kFailedPrecondition for a row that violates a uniqueness constraint.
  absl::Status Sort();
  RowLoadResult Store();

 private:
  RowLoadResult Fail(const absl::Status& status, bool may_pass) const;

  const AdminCall call_;
  const RowsIdentity identity_;
  const v1::IndexDefinitions constraints_;
  const SortOptions options_;
  const RowEncoder encoder_;
  DuplicateFinder duplicates_;
  VersionSorter versions_;
};

}  // namespace graphdb::migrate
