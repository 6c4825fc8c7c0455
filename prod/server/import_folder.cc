#include "prod/server/import_folder.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/utf8.h"
#include "prod/server/load_csv_file.h"

namespace graphdb::prod {

namespace fs = std::filesystem;

absl::StatusOr<std::unique_ptr<env::CsvFile>> ImportFolder::Open(const std::string& path,
                                                                 Format format) {
  const std::string name = FirstInvalidUtf8(path) ? absl::CHexEscape(path) : path;
  std::error_code error;
  const fs::path folder = fs::canonical(folder_, error);
  if (error) return absl::NotFoundError("query.import_dir cannot be read: " + error.message());
  const fs::path file = fs::canonical(folder / path, error);
  const bool inside =
      std::mismatch(folder.begin(), folder.end(), file.begin(), file.end()).first == folder.end();
  // One answer for all cases, so that it tells nothing about files elsewhere.
  if (error || !inside || absl::StrContains(path, '\0') || !fs::is_regular_file(file, error)) {
    return absl::NotFoundError(absl::StrCat(
        "there is no file '", name, "' in query.import_dir of the node that runs the query"));
  }
  return OpenLoadCsvFile(file.string(), name, format);
}

}  // namespace graphdb::prod
