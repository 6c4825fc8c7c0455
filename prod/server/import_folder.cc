#include "prod/server/import_folder.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/status_macros.h"
#include "core/base/utf8.h"
#include "prod/cli/csv_import/row_reader.h"

namespace graphdb::prod {
namespace {

namespace fs = std::filesystem;

class File final : public env::CsvFile {
 public:
  File(const fs::path& path, std::string name)
      : name_(std::move(name)), input_(path.string(), "", TextInput::kSeveral) {}

  absl::Status Start(char delimiter) { return Named(reader_.Start(delimiter, nullptr).status()); }

  absl::StatusOr<bool> Next(Row* row) override {
    const absl::StatusOr<const cli::csv::Row*> next = reader_.Next();
    if (!next.ok()) return Named(next.status());
    if (*next == nullptr) return false;
    const cli::csv::Row& cells = **next;
    row->assign(cells.size(), std::nullopt);
    for (size_t i = 0; i < cells.size(); ++i) {
      if (FirstInvalidUtf8(cells[i]).has_value()) {
        return absl::InvalidArgumentError(absl::StrCat(name_, ":", cells.line(), ": value ", i + 1,
                                                       " is not UTF-8; save the file as UTF-8"));
      }
      if (cells.has(i)) (*row)[i] = std::string(cells[i]);
    }
    return true;
  }
  Position position() const override { return {}; }

 private:
  absl::Status Named(const absl::Status& status) const {
    return {status.code(), absl::StrReplaceAll(status.message(), {{input_.name(), name_}})};
  }

  const std::string name_;
  TextInput input_;
  cli::csv::RowReader reader_{&input_};
};

}  // namespace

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
  auto opened = std::make_unique<File>(file, name);
  GRAPHDB_RETURN_IF_ERROR(opened->Start(format.delimiter.value_or(format.has_header ? 0 : ',')));
  return opened;
}

}  // namespace graphdb::prod
