// ImportFolder: the files below query.import_dir, for LOAD CSV.
//
// Thread-safe.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "core/env/csv_files.h"

namespace graphdb::prod {

class ImportFolder final : public env::CsvFiles {
 public:
  explicit ImportFolder(std::string folder) : folder_(std::move(folder)) {}

  // Refuses a path that leaves the folder, also through a symbolic link, and what is not a regular
  // file. Its messages do not show where the folder is.
  absl::StatusOr<std::unique_ptr<env::CsvFile>> Open(const std::string& path,
                                                     Format format) override;

 private:
  const std::string folder_;
};

}  // namespace graphdb::prod
