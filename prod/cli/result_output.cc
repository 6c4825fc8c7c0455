#include "prod/cli/result_output.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "prod/rpc/errors.h"

namespace graphdb::cli {
namespace {

// Once printing has begun, rows are held only up to this size.
constexpr size_t kBlockBytes = 256u << 10;

}  // namespace

ResultPrinter::ResultPrinter(const Console& console, Options options)
    : console_(console), options_(std::move(options)) {}

void ResultPrinter::BeginAttempt() {
  if (statement_.spool == nullptr) statement_ = {};
  statement_.received = {};
  statement_.diverged = false;
}

void ResultPrinter::OnRows(const std::vector<std::string>& columns, const v1::QueryRows& rows) {
  if (statement_.format == nullptr) statement_.format = ResultFormat::Make(options_.style, columns);
  Prefix& received = statement_.received;
  Prefix& formatted = statement_.formatted;
  for (const v1::Row& row : rows.rows()) {
    if (statement_.diverged) return;
    received = {received.rows + 1, KeyedHash128(received.hash, row.SerializeAsString())};
    if (received.rows <= formatted.rows) {
      statement_.diverged = received.rows == formatted.rows && received != formatted;
    } else {
      formatted = received;
      Add(row);
    }
  }
}

void ResultPrinter::Add(const v1::Row& row) {
  std::unique_ptr<OutputSpool>& spool = statement_.spool;
  statement_.held_bytes += statement_.format->Add(row);
  if (statement_.held_bytes <= (spool == nullptr ? kHeldBytesMax : kBlockBytes)) return;
  if (spool == nullptr) {
    spool = std::make_unique<OutputSpool>(console_.out, options_.may_write);
    spool->Write(Separator(/*has_columns=*/true));
  }
  statement_.format->Flush([&spool](absl::string_view text) { spool->Write(text); });
  statement_.held_bytes = 0;
}

const char* ResultPrinter::Separator(bool has_columns) {
  if (options_.style.format == "json" && options_.script) {
    return std::exchange(printed_, true) ? "," : "[";
  }
  return options_.style.format == "csv" && has_columns && std::exchange(printed_, true) ? "\n" : "";
}

absl::Status ResultPrinter::CheckAllPrinted(const client::QueryResult& result) const {
  if (statement_.received == statement_.formatted) return absl::OkStatus();
  constexpr char kCause[] =
      "the statement was retried after rows had been printed, and then returned other rows";
  if (!options_.may_write || result.kind == v1::STATEMENT_READ) {
    return prod::ToStatus(prod::MakeError(absl::StatusCode::kUnavailable, v1::REASON_NONE, kCause));
  }
  return absl::DataLossError(absl::StrCat(kCause, "; the retry has succeeded"));
}

absl::Status ResultPrinter::End(const absl::StatusOr<client::QueryResult>& result) {
  absl::Status status = result.ok() ? CheckAllPrinted(*result) : result.status();
  Statement ended = std::exchange(statement_, {});
  if (ended.spool != nullptr) {
    // After Ctrl-C, nobody waits for the rest.
    status.Update(ended.spool->Close(/*discard=*/absl::IsCancelled(status)));
    if (!status.ok()) {
      broken_off_ = true;
      console_.out << ended.format->BreakOff() << std::flush;
      PrintError("the printed result is incomplete", console_);
    }
  }
  if (!status.ok()) return status;
  if (ended.format == nullptr) ended.format = ResultFormat::Make(options_.style, result->columns);
  if (ended.spool == nullptr) console_.out << Separator(!result->columns.empty());
  ended.format->Flush([this](absl::string_view text) { console_.out << text; });
  console_.out << ended.format->End(*result) << std::flush;
  console_.err << ended.format->Remarks(*result);
  for (const v1::Notification& notification : result->notifications) {
    PrintError("warning: " + notification.description(), console_);
  }
  return status;
}

void ResultPrinter::Finish() {
  if (options_.style.format != "json" || !options_.script || broken_off_) return;
  console_.out << (printed_ ? "]\n" : "[]\n");
}

}  // namespace graphdb::cli
