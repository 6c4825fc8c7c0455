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

class DownloadedCsv final : public env::CsvFile {
 public:
  DownloadedCsv(std::unique_ptr<Download> download, std::unique_ptr<env::CsvFile> file)
      : download_(std::move(download)), file_(std::move(file)) {}

  absl::StatusOr<bool> Next(Row* row) override { return file_->Next(row); }
  Position position() const override { return file_->position(); }
  std::vector<Remark> remarks() const override { return file_->remarks(); }

 private:
  const std::unique_ptr<Download> download_;
  const std::unique_ptr<env::CsvFile> file_;
};

absl::StatusOr<std::string> FindInFolder(const std::string& import_dir, const std::string& path,
                                         const std::string& name) {
  if (import_dir.empty())
    return absl::NotFoundError("files cannot be read; set query.import_dir on the server");
  std::error_code error;
  const fs::path folder = fs::canonical(import_dir, error);
  if (error) return absl::NotFoundError("query.import_dir cannot be read: " + error.message());
  const fs::path file = fs::canonical(folder / path, error);
  const bool inside =
      std::mismatch(folder.begin(), folder.end(), file.begin(), file.end()).first == folder.end();
  // One answer for all cases, so that it tells nothing about files elsewhere.
  if (error || !inside || absl::StrContains(path, '\0') || !fs::is_regular_file(file, error)) {
    return absl::NotFoundError(absl::StrCat(
        "there is no file '", name, "' in query.import_dir of the node that runs the query"));
  }
  return file.string();
}

class RequestedImport final : public env::CsvFiles::Requested {
 public:
  // `download` is null unless `path` is a web address.
  RequestedImport(std::string folder, const std::string& path, std::unique_ptr<Download> download)
      : folder_(std::move(folder)),
        path_(path),
        name_(FirstInvalidUtf8(path) ? absl::CHexEscape(path) : path),
        download_(std::move(download)) {
    // The query may hold a secret.
    if (download_ != nullptr) name_.resize(std::min(name_.size(), name_.find('?')));
  }

  bool IsReady() override { return download_ == nullptr || download_->HasEnded(); }

  absl::StatusOr<std::unique_ptr<env::CsvFile>> Open(env::CsvFiles::Format format) override {
    GRAPHDB_ASSIGN_OR_RETURN(const std::string file, Locate());
    GRAPHDB_ASSIGN_OR_RETURN(std::unique_ptr<env::CsvFile> rows,
                             OpenLoadCsvFile(file, name_, format, Written()));
    if (download_ == nullptr) return rows;
    return std::make_unique<DownloadedCsv>(std::move(download_), std::move(rows));
  }

  absl::StatusOr<std::string> ReadText(size_t bytes_max) override {
    GRAPHDB_ASSIGN_OR_RETURN(const std::string file, Locate());
    TextInput input(file, "", TextInput::kOnce, Written());
    std::string text;
    while (text.size() <= bytes_max) {
      const absl::StatusOr<absl::string_view> more = input.Next();
      if (!more.ok()) {
        return absl::Status(more.status().code(),
                            absl::StrReplaceAll(more.status().message(), {{file, name_}}));
      }
      if (more->empty()) return text;
      absl::StrAppend(&text, *more);
    }
    return absl::ResourceExhaustedError(
        absl::StrCat(name_, " has more than ", bytes_max >> 20, " MiB"));
  }

 private:
  const PieceChecksums* Written() const {
    return download_ == nullptr ? nullptr : &download_->checksums();
  }
  absl::StatusOr<std::string> Locate() const {
    if (download_ == nullptr) return FindInFolder(folder_, path_, name_);
    absl::StatusOr<std::string> file = download_->Path();
    if (file.ok()) return file;
    return absl::Status(file.status().code(),
                        absl::StrCat("cannot read ", name_, ": ", file.status().message()));
  }

  const std::string folder_;
  const std::string path_;
  std::string name_;  // for messages
  std::unique_ptr<Download> download_;
};

}  // namespace

std::unique_ptr<env::CsvFiles::Requested> ImportFolder::Request(const std::string& path,
                                                                uint64_t download_bytes_max) {
  return std::make_unique<RequestedImport>(
      folder_, path,
      env::IsWebAddress(path) ? downloader_.Fetch(path, download_bytes_max) : nullptr);
}

}  // namespace graphdb::prod
