// Where a statement may read a file from, and how it waits for one.
//
// Thread-safe (no state).
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/api/query.h"
#include "core/cypher/value/datum.h"
#include "core/env/csv_files.h"

namespace graphdb::cypher {

// The location, as env::CsvFiles takes it, of a file: or http(s): URL. It fails if `files` is null.
// An error names `reader`, and has no Cypher error.
absl::StatusOr<std::string> ImportLocation(absl::string_view reader, const Datum& url,
                                           const env::CsvFiles* files, bool scheme_optional);

// Waits until the file is ready, without occupying a thread. Fails if the statement is stopped.
Task<absl::Status> AwaitImport(env::CsvFiles::Requested& file, ExecutionHost& host);

}  // namespace graphdb::cypher
