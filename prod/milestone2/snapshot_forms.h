// Tells the forms of a Milestone 2 snapshot apart by their first bytes, and unwraps the JSON.
//
// Thread-safe.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "prod/milestone2/decrypt.h"
#include "prod/milestone2/input.h"

namespace graphdb::milestone2 {

enum class Form {
  kJson,     // bare JSON
  kGsnp,     // a header, then JSON that may be encrypted
  kMmap,     // the binary snapshot of later releases
  kArchive,  // tar
  kGraphDb,  // not Milestone 2 data: GraphDB's own snapshot
  kUnknown,  // damaged, or encrypted without a header
};

// Looks through gzip compression and a byte order mark.
absl::StatusOr<Form> FormOf(const std::string& file);

// Returns the JSON text of a snapshot, or an error that names its form.
absl::StatusOr<std::unique_ptr<Input>> OpenSnapshotJson(const std::string& file, const Key& key);

absl::Status MmapNotSupported();

}  // namespace graphdb::milestone2
