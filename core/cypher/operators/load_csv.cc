// LOAD CSV.
#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/base/units_row.h"
#include "core/base/utf8.h"
#include "core/cypher/library/import_location.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/operators/writer.h"
#include "core/cypher/value/error.h"
#include "core/env/csv_files.h"

namespace graphdb::cypher {
namespace {

constexpr Threshold kBatchBytesMax{"csv-batch-bytes", 4u << 20};
constexpr uint64_t kCsvDownloadBytesMax = uint64_t{1} << 30;  // download_bytes_max

struct Warning {
  absl::string_view code;
  absl::string_view title;
};
constexpr Warning kTitleSkipped = {"CsvTitleSkipped", "Rows at the top of a CSV file were skipped"};
constexpr Warning kSeparatorDetected = {"CsvSeparatorDetected",
                                        "The separator was taken from a CSV file"};
constexpr Warning kSeparatorIgnored = {"CsvSeparatorIgnored",
                                       "A CSV file may have another separator"};
constexpr Warning kSpacesInHeader = {"CsvSpacesInHeader",
                                     "The name of a CSV column begins or ends with a space"};
constexpr Warning kUnnamedColumn = {"CsvUnnamedColumn", "A CSV column without a name was left out"};
constexpr Warning kBlankLineSkipped = {"CsvBlankLineSkipped", "A line of spaces was skipped"};
constexpr Warning kEmptyRow = {"CsvEmptyRow", "A CSV row has no values"};
constexpr Warning kShortRow = {"CsvShortRow", "A CSV row has fewer values than the header"};
constexpr Warning kRepeatedHeader = {"CsvRepeatedHeader", "A CSV row repeats the header"};
constexpr Warning kUnitsRow = {"CsvUnitsRow", "The first row of a CSV file may hold units"};
constexpr Warning kTotalRow = {"CsvTotalRow", "The last row of a CSV file may be a total"};

const Warning& WarningOf(env::CsvFile::Remark::Kind kind) {
  using Kind = env::CsvFile::Remark::Kind;
  if (kind == Kind::kTitleSkipped) return kTitleSkipped;
  return kind == Kind::kSeparatorDetected ? kSeparatorDetected : kSeparatorIgnored;
}

bool IsBlankCell(const std::optional<std::string>& cell) {
  return !cell.has_value() || absl::StripAsciiWhitespace(*cell).empty();
}

class LoadCsv : public Operator {
 public:
  LoadCsv(ExecutionContext& context, const LoadCsvNode& plan)
      : Operator(context),
        plan_(plan),
        load_(*plan.load),
        input_(plan.OpenChild(context)),
        held_(context),
        charge_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    out->Reset(plan_.width);
    charge_.Clear();
    while (out->empty()) {
      if (file_ == nullptr) {
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await OpenNext());
        if (!more) co_return false;
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await LeaveTheLoop());
      GRAPHDB_CO_RETURN_IF_ERROR(Fill(out));
    }
    co_return true;
  }

 private:
  // Reading a file may block.
  Task<absl::Status> LeaveTheLoop() { return context_.Work(context_.limits().yield_rows); }

  absl::Status Failure(absl::string_view message) const {
    return RuntimeError("ExternalResourceFailed", "LoadCsv", std::string(message),
                        load_.url->begin);
  }

  txn::AsyncOr<bool> OpenNext() {
    if (++row_ >= rows_.rows()) {
      row_ = 0;
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(*input_, held_, &rows_));
      if (!more) co_return false;
    }
    Writer writer(context_);
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum url,
                                co_await writer.Value(*load_.url, rows_.row(row_)));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await LeaveTheLoop());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await Open(url));
    co_return true;
  }

  Task<absl::Status> Open(const Datum& url) {
    env::CsvFiles* const files = context_.options().csv_files;
    const absl::StatusOr<std::string> path =
        ImportLocation("LOAD CSV", url, files, /*scheme_optional=*/false);
    if (!path.ok()) co_return Failure(path.status().message());
    const auto requested = files->Request(*path, kCsvDownloadBytesMax);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await AwaitImport(*requested, context_.host()));
    auto file = requested->Open({load_.delimiter, load_.has_headers});
    if (!file.ok()) co_return Failure(file.status().message());
    file_ = *std::move(file);
    path_ = FirstInvalidUtf8(*path).has_value() ? absl::CHexEscape(*path) : *path;
    location_ = Datum::String(env::IsWebAddress(path_) ? path_ : "/" + path_);
    headers_.clear();
    warned_.clear();
    last_is_total_ = false;
    units_ = {};
    for (env::CsvFile::Remark& remark : file_->remarks()) {
      Notify(WarningOf(remark.kind), std::move(remark.text));
    }
    co_return absl::OkStatus();
  }

  void Notify(const Warning& warning, std::string description) const {
    context_.host().Notify(
        {std::string(warning.code), std::string(warning.title), std::move(description)});
  }

  template <typename... Pieces>
  std::string AtLine(const Pieces&... problem) const {
    return absl::StrCat(path_, ": line ", file_->position().line, problem...);
  }

  // Reports only the first row of a file that has the problem.
  template <typename... Pieces>
  void Warn(const Warning& warning, const Pieces&... problem) {
    if (warned_.insert(warning.code).second) Notify(warning, AtLine(problem...));
  }

  absl::Status Fill(Batch* out) {
    while (out->rows() < context_.limits().batch_rows && charge_.bytes() < kBatchBytesMax()) {
      const absl::StatusOr<bool> more = file_->Next(&cells_);
      if (!more.ok()) return Failure(more.status().message());
      if (!*more) {
        if (last_is_total_) {
          Warn(kTotalRow, " begins with 'Total'; it is returned like any other row");
        }
        file_.reset();
        break;
      }
      if (load_.has_headers && headers_.empty()) {
        GRAPHDB_RETURN_IF_ERROR(TakeHeaders());
        continue;
      }
      if (headers_.size() > 1 && cells_.size() == 1 && IsBlankCell(cells_[0]) && cells_[0] != "") {
        Warn(kBlankLineSkipped, " has only spaces; such lines were skipped");
        continue;
      }
      Datum* const row = out->Add(rows_.row(row_));
      GRAPHDB_ASSIGN_OR_RETURN(row[load_.slot], load_.has_headers ? MapOfRow() : ListOfRow());
      if (load_.line_slot != kNoSlot) {
        row[load_.line_slot] = Datum::Integer(static_cast<int64_t>(file_->position().row));
        row[load_.file_slot] = location_;
      }
      GRAPHDB_RETURN_IF_ERROR(charge_.Add(row[load_.slot].MemoryBytes()));
    }
    return absl::OkStatus();
  }

  absl::Status TakeHeaders() {
    headers_ = cells_;
    std::set<std::string> seen;
    for (size_t i = 0; i < headers_.size(); ++i) {
      if (!headers_[i].has_value()) continue;
      const std::string& name = *headers_[i];
      if (absl::StripAsciiWhitespace(name) != name) {
        Warn(kSpacesInHeader, ", column ", i + 1, ": the spaces around the name '", name,
             "' are part of it, as are spaces around values");
      }
      if (seen.insert(name).second) continue;
      if (!IsBlankCell(name)) {
        return Failure(absl::StrCat(path_, ": the header has two columns named '", name, "'"));
      }
      headers_[i].reset();
    }
    return absl::OkStatus();
  }

  static Datum Take(std::optional<std::string>& cell) {
    return cell.has_value() ? Datum::String(*std::move(cell)) : Datum();
  }

  absl::StatusOr<Datum> ListOfRow() {
    DatumList values;
    for (std::optional<std::string>& cell : cells_) values.push_back(Take(cell));
    return Datum::List(std::move(values));
  }

  // Such rows are returned, although they are seldom data.
  void WarnOfOddRow() {
    if (headers_.size() < 2) return;
    if (absl::c_all_of(cells_, IsBlankCell)) {
      Warn(kEmptyRow, " has only empty cells; such rows are returned like any other");
      return;
    }
    last_is_total_ = cells_[0].has_value() && absl::EqualsIgnoreCase(*cells_[0], "total");
    const auto cell = [this](size_t i) { return cells_[i] ? absl::string_view(*cells_[i]) : ""; };
    if (cells_ != headers_ && units_.Precedes(cells_.size(), cell)) {
      Warn(kUnitsRow,
           " has numbers below a row of text or units, which is returned like any other");
    }
    if (cells_ == headers_) {
      Warn(kRepeatedHeader, " repeats the header; such rows are returned like any other");
    } else if (cells_.size() < headers_.size() && headers_[cells_.size()].has_value()) {
      Warn(kShortRow, " has ", cells_.size(), " of the header's ", headers_.size(),
           " columns; the missing values of such rows are null");
    }
  }

  absl::StatusOr<Datum> MapOfRow() {
    WarnOfOddRow();
    cells_.resize(std::max(cells_.size(), headers_.size()));
    DatumMap map;
    for (size_t i = 0; i < cells_.size(); ++i) {
      if (i < headers_.size() && headers_[i].has_value()) {
        map[*headers_[i]] = Take(cells_[i]);
      } else if (!cells_[i].has_value() || cells_[i]->empty()) {
        continue;
      } else if (i < headers_.size()) {
        Warn(kUnnamedColumn, ", column ", i + 1,
             ": the header has no name there; the values of such columns were left out");
      } else {
        return Failure(AtLine(": the row has ", cells_.size(), " values, but the header has ",
                              headers_.size(),
                              "; quote values that contain the separator, and remove any lines "
                              "above the header"));
      }
    }
    return Datum::Map(std::move(map));
  }

  const LoadCsvNode& plan_;
  const LoadCsvClause& load_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge held_;    // of rows_
  MemoryCharge charge_;  // of the last batch
  Batch rows_;
  size_t row_ = 0;
  std::string path_;
  Datum location_;  // for file()
  std::unique_ptr<env::CsvFile> file_;
  env::CsvFile::Row headers_;  // empty until they are read
  env::CsvFile::Row cells_;
  std::set<absl::string_view> warned_;  // the codes, for the current file
  bool last_is_total_ = false;
  UnitsRow units_;
};

}  // namespace

std::unique_ptr<Operator> LoadCsvNode::Open(ExecutionContext& context) const {
  return std::make_unique<LoadCsv>(context, *this);
}
std::string LoadCsvNode::Describe() const { return "LoadCsv"; }

}  // namespace graphdb::cypher
