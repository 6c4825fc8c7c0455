#include "prod/server/restore_source.h"

#include <unistd.h>

#include <filesystem>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/milestone2/convert.h"

namespace graphdb::prod {
namespace {

// The disk that will hold the graph is more likely to have room than /tmp, which may be memory.
std::string DefaultTempDir(const std::string& data_dir) {
  std::error_code error;
  const std::filesystem::path folder = std::filesystem::absolute(data_dir, error) / "";
  const std::string parent = folder.lexically_normal().parent_path().parent_path();
  return access(parent.c_str(), W_OK | X_OK) == 0 ? parent : "";
}

}  // namespace

absl::StatusOr<std::string> RestoreFromSource(RestoreOptions options) {
  if (!options.backup.url.empty()) {
    milestone2::Options allowed;
    allowed.key_file = options.milestone2.key_file;
    if (options.milestone2 == allowed) return RestoreSnapshot(options);
    return absl::InvalidArgumentError(
        "--from cannot be used with the flags for data of the original Milestone 2, except "
        "--key-file");
  }
  const std::string source = options.snapshot_file;
  if (!milestone2::IsMilestone2Data(source, options.milestone2)) {
    std::error_code error;
    // For a missing file, the restore has the better message.
    const bool exists = source == "-" || std::filesystem::exists(source, error);
    if (!exists || options.milestone2 == milestone2::Options()) return RestoreSnapshot(options);
    return absl::InvalidArgumentError(absl::StrCat(
        source,
        " is not a folder or file of the original Milestone 2; remove the flags that apply ",
        "only to such data (see graphdb restore --help)"));
  }
  if (options.incremental) {
    return absl::InvalidArgumentError(absl::StrCat(
        source, " is not a delta; the original Milestone 2 has none, so restore its data without ",
        "--incremental"));
  }
  if (options.milestone2.temp_dir.empty()) {
    options.milestone2.temp_dir = DefaultTempDir(options.data_dir);
  }
  GRAPHDB_ASSIGN_OR_RETURN(const milestone2::Converted converted,
                           milestone2::Convert(source, options.milestone2));
  options.snapshot_file = converted.snapshot_file;
  GRAPHDB_ASSIGN_OR_RETURN(const std::string restored, RestoreSnapshot(options));
  return converted.report.ToString() + restored;
}

}  // namespace graphdb::prod
