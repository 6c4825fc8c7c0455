// LOAD CSV.
#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cypher/co_status.h"
#include "core/cypher/error.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/operators/writer.h"
#include "core/env/csv_files.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kBatchBytesMax = 4u << 20;

// The path of file:///path, with its percent escapes decoded; unset for any other URL.
std::optional<std::string> PathOf(absl::string_view url) {
  constexpr absl::string_view kScheme = "file:";
  if (!absl::StartsWithIgnoreCase(url, kScheme)) return std::nullopt;
  url.remove_prefix(kScheme.size());
  url.remove_prefix(std::min(url.find_first_not_of('/'), url.size()));
  const auto is_hex = [url](size_t i) {
    return i < url.size() && absl::ascii_isxdigit(static_cast<unsigned char>(url[i]));
  };
  std::string path;
  for (size_t i = 0; i < url.size(); ++i) {
    const bool escape = url[i] == '%' && is_hex(i + 1) && is_hex(i + 2);
    path += escape ? absl::HexStringToBytes(url.substr(i + 1, 2)) : std::string(1, url[i]);
    if (escape) i += 2;
  }
  return path;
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
    GRAPHDB_CO_RETURN_IF_ERROR(Open(url));
    co_return true;
  }

  absl::Status Open(const Datum& url) {
    env::CsvFiles* const files = context_.options().csv_files;
    if (files == nullptr)
      return Failure("LOAD CSV is disabled; set query.import_dir on the server");
    const std::optional<std::string> path = url.is_string() ? PathOf(url.string()) : std::nullopt;
    if (!path.has_value()) {
      return Failure("LOAD CSV reads only files in query.import_dir, named as 'file:///NAME'");
    }
    auto file = files->Open(*path, {load_.delimiter, load_.has_headers});
    if (!file.ok()) return Failure(file.status().message());
    file_ = *std::move(file);
    path_ = *path;
    line_ = 0;
    return absl::OkStatus();
  }

  absl::Status Fill(Batch* out) {
    while (out->rows() < context_.limits().batch_rows && charge_.bytes() < kBatchBytesMax) {
      const absl::StatusOr<bool> more = file_->Next(&cells_);
      if (!more.ok()) return Failure(more.status().message());
      if (!*more) {
        file_.reset();
        break;
      }
      if (++line_ == 1 && load_.has_headers) {
        GRAPHDB_RETURN_IF_ERROR(TakeHeaders());
        continue;
      }
      Datum* const row = out->Add(rows_.row(row_));
      GRAPHDB_ASSIGN_OR_RETURN(row[load_.slot], Value());
      row[load_.line_slot] = Datum::Integer(line_);
      GRAPHDB_RETURN_IF_ERROR(charge_.Add(row[load_.slot].MemoryBytes()));
    }
    return absl::OkStatus();
  }

  absl::Status TakeHeaders() {
    headers_ = cells_;
    std::set<std::string> seen;
    for (const std::optional<std::string>& name : headers_) {
      if (!name.has_value() || seen.insert(*name).second) continue;
      return Failure(absl::StrCat(path_, ": the header has two columns named '", *name, "'"));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<Datum> Value() {
    DatumList values;
    for (std::optional<std::string>& cell : cells_) {
      values.push_back(cell.has_value() ? Datum::String(*std::move(cell)) : Datum());
    }
    if (!load_.has_headers) return Datum::List(std::move(values));
    values.resize(std::max(values.size(), headers_.size()));
    DatumMap map;
    for (size_t i = 0; i < values.size(); ++i) {
      if (i >= headers_.size() && !values[i].is_null()) {
        return Failure(absl::StrCat(path_, ": row ", line_, " has ", values.size(),
                                    " values, but the header has ", headers_.size()));
      }
      if (i < headers_.size() && headers_[i].has_value()) map[*headers_[i]] = std::move(values[i]);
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
  std::unique_ptr<env::CsvFile> file_;
  env::CsvFile::Row headers_;
  env::CsvFile::Row cells_;
  int64_t line_ = 0;
};

}  // namespace

std::unique_ptr<Operator> LoadCsvNode::Open(ExecutionContext& context) const {
  return std::make_unique<LoadCsv>(context, *this);
}
std::string LoadCsvNode::Describe() const { return "LoadCsv"; }

}  // namespace graphdb::cypher
