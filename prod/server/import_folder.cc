#include "prod/server/import_folder.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/status_macros.h"
#include "core/base/utf8.h"
#include "prod/files/text_input.h"
#include "prod/server/load_csv_file.h"

namespace graphdb::prod {
namespace {

namespace fs = std::filesystem;

constexpr uint64_t kDownloadBytesMax = uint64_t{1} << 30;  // download_bytes_max

class DownloadedCsv final : public env::CsvFile {
 public:
  DownloadedCsv(Download download, std::unique_ptr<env::CsvFile> file)
      : download_(std::move(download)), file_(std::move(file)) {}

  absl::StatusOr<bool> Next(Row* row) override { return file_->Next(row); }
  Position position() const override { return file_->position(); }
  std::vector<Remark> remarks() const override { return file_->remarks(); }

 private:
  const Download download_;
  const std::unique_ptr<env::CsvFile> file_;
};

}  // namespace

absl::StatusOr<ImportFolder::Located> ImportFolder::Locate(const std::string& path,
                                                           uint64_t download_bytes_max) const {
  std::string name = FirstInvalidUtf8(path) ? absl::CHexEscape(path) : path;
  if (env::IsWebAddress(path)) {
    name.resize(std::min(name.size(), name.find('?')));  // the query may hold a secret
    absl::StatusOr<Download> download =
        Download::Fetch(path, url_prefixes_, scratch_folder_, download_bytes_max);
    if (download.ok()) return Located{download->path(), name, *std::move(download)};
    return absl::Status(download.status().code(),
                        absl::StrCat("cannot read ", name, ": ", download.status().message()));
  }
  if (folder_.empty())
    return absl::NotFoundError("files cannot be read; set query.import_dir on the server");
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
  return Located{file.string(), name, std::nullopt};
}

absl::StatusOr<std::unique_ptr<env::CsvFile>> ImportFolder::Open(const std::string& path,
                                                                 Format format) {
  GRAPHDB_ASSIGN_OR_RETURN(Located found, Locate(path, kDownloadBytesMax));
  GRAPHDB_ASSIGN_OR_RETURN(std::unique_ptr<env::CsvFile> file,
                           OpenLoadCsvFile(found.file, found.name, format));
  if (!found.download.has_value()) return file;
  return std::make_unique<DownloadedCsv>(*std::move(found.download), std::move(file));
}

absl::StatusOr<std::string> ImportFolder::ReadText(const std::string& path, size_t bytes_max) {
  GRAPHDB_ASSIGN_OR_RETURN(const Located found, Locate(path, bytes_max));
  TextInput input(found.file, "", TextInput::kOnce);
  std::string text;
  while (text.size() <= bytes_max) {
    const absl::StatusOr<absl::string_view> more = input.Next();
    if (!more.ok()) {
      return absl::Status(more.status().code(),
                          absl::StrReplaceAll(more.status().message(), {{found.file, found.name}}));
    }
    if (more->empty()) return text;
    absl::StrAppend(&text, *more);
  }
  return absl::ResourceExhaustedError(
      absl::StrCat(found.name, " has more than ", bytes_max >> 20, " MiB"));
}

}  // namespace graphdb::prod
