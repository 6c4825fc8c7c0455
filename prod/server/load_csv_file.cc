#include "prod/server/load_csv_file.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/status_macros.h"
#include "core/base/utf8.h"
#include "prod/files/csv/row_reader.h"
#include "prod/files/text_input.h"
#include "prod/server/load_csv_layout.h"

namespace graphdb::prod {
namespace {

class LoadCsvFile final : public env::CsvFile {
 public:
  LoadCsvFile(const std::string& path, std::string name, const PieceChecksums* written)
      : name_(std::move(name)), input_(path, "", TextInput::kSeveral, written) {}

  absl::Status Start(env::CsvFiles::Format format) {
    const absl::StatusOr<absl::string_view> head = reader_.ReadHead();
    if (!head.ok()) return Named(head.status());
    LoadCsvLayout detected = DetectLoadCsvLayout(name_, *head, format);
    reader_.Start(detected.layout);
    remarks_ = std::move(detected.remarks);
    return absl::OkStatus();
  }

  absl::StatusOr<bool> Next(Row* row) override {
    const absl::StatusOr<const csv::Row*> next = reader_.Next();
    if (!next.ok()) return Named(next.status());
    if (*next == nullptr) return false;
    const csv::Row& cells = **next;
    position_ = {.line = cells.line(), .row = cells.number()};
    row->assign(cells.size(), std::nullopt);
    for (size_t i = 0; i < cells.size(); ++i) {
      if (FirstInvalidUtf8(cells[i]).has_value()) {
        return absl::InvalidArgumentError(
            absl::StrCat(name_, ": line ", cells.line(), ", column ", i + 1,
                         ": the value is not UTF-8; the file may have another encoding, such as "
                         "Windows-1252, so save it as UTF-8"));
      }
      if (cells.has(i)) (*row)[i] = std::string(cells[i]);
    }
    return true;
  }

  Position position() const override { return position_; }
  std::vector<Remark> remarks() const override { return remarks_; }

 private:
  absl::Status Named(const absl::Status& status) const {
    return {status.code(), absl::StrReplaceAll(status.message(), {{input_.name(), name_}})};
  }

  const std::string name_;
  TextInput input_;
  csv::RowReader reader_{&input_};
  std::vector<Remark> remarks_;
  Position position_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<env::CsvFile>> OpenLoadCsvFile(const std::string& path,
                                                              const std::string& name,
                                                              env::CsvFiles::Format format,
                                                              const PieceChecksums* written) {
  auto file = std::make_unique<LoadCsvFile>(path, name, written);
  GRAPHDB_RETURN_IF_ERROR(file->Start(format));
  return file;
}

}  // namespace graphdb::prod
