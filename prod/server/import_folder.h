// ImportFolder: the files below query.import_dir and the addresses of query.import_urls, for LOAD
// CSV and apoc.load.json.
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <memory>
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
        downloader_(std::move(url_prefixes), std::move(scratch_folder)) {}

  // It refuses a path that leaves the folder, also through a symbolic link, and what is not a
  // regular file. Its messages do not show where the folder is.
  std::unique_ptr<Requested> Request(const std::string& path, uint64_t download_bytes_max) override;

 private:
  const std::string folder_;
  const Downloader downloader_;
};

}  // namespace graphdb::prod
