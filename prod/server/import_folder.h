// ImportFolder: the files below query.import_dir and the addresses of query.import_urls, for LOAD
// CSV and apoc.load.json.
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/env/csv_files.h"
#include "prod/server/download.h"

namespace graphdb::prod {

class ImportFolder final : public env::CsvFiles {
 public:
  // `folder` is empty if there is none. Downloads are kept in `scratch_folder` while they are read.
  explicit ImportFolder(std::string folder, std::vector<std::string> url_prefixes = {},
                        std::string scratch_folder = "")
      : folder_(std::move(folder)),
        url_prefixes_(std::move(url_prefixes)),
        scratch_folder_(std::move(scratch_folder)) {}

  // Both refuse a path that leaves the folder, also through a symbolic link, and what is not a
  // regular file. Their messages do not show where the folder is.
  absl::StatusOr<std::unique_ptr<env::CsvFile>> Open(const std::string& path,
                                                     Format format) override;
  absl::StatusOr<std::string> ReadText(const std::string& path, size_t bytes_max) override;

 private:
  struct Located {
    std::string file;
    std::string name;  // for messages
    std::optional<Download> download;
  };

  absl::StatusOr<Located> Locate(const std::string& path, uint64_t download_bytes_max) const;

  const std::string folder_;
  const std::vector<std::string> url_prefixes_;
  const std::string scratch_folder_;
};

}  // namespace graphdb::prod
