// A file on disk as LOAD CSV reads it. It may be compressed, and in UTF-8, UTF-16 or UTF-32. Its
// cells are returned as they are written.
//
// Calls block. A file is not synchronised.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/env/csv_files.h"
#include "prod/files/piece_checksums.h"

namespace graphdb::prod {

// Errors and remarks call the file `name`, and do not show `path`. `written` is as for InputFile.
absl::StatusOr<std::unique_ptr<env::CsvFile>> OpenLoadCsvFile(
    const std::string& path, const std::string& name, env::CsvFiles::Format format,
    const PieceChecksums* written = nullptr);

}  // namespace graphdb::prod
