#include "prod/cli/result_output.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/client/wire.h"
#include "prod/rpc/errors.h"

namespace graphdb::cli {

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
  Prefix& taken = statement_.taken;
  // Encoded responses can be concatenated into one that has all their rows.
  v1::ClientResponse response;
  v1::Row* const only_row = response.mutable_rows()->add_rows();
  for (const v1::Row& row : rows.rows()) {
    if (statement_.diverged) return;
    *only_row = row;
    const std::string encoded = response.SerializeAsString();
    received = {received.rows + 1, KeyedHash128(received.hash, encoded)};
    if (received.rows <= taken.rows) {
      statement_.diverged = received.rows == taken.rows && received != taken;
      continue;
    }
    taken = received;
    if (statement_.spool != nullptr) {
      statement_.spool->Write(encoded);
      continue;
    }
    statement_.held_bytes += statement_.format->Add(row);
    if (statement_.held_bytes > kHeldBytesMax) StartPrinting();
  }
}

void ResultPrinter::StartPrinting() {
  console_.out << Separator(/*has_columns=*/true);
  const auto print = [&out = console_.out,
                      &format = *statement_.format](absl::string_view encoded) {
    v1::ClientResponse response;
    const bool decoded = client::DecodeResponse(encoded, &response);
    GRAPHDB_CHECK(decoded) << "the spool has changed the rows";
    for (const v1::Row& row : response.rows().rows()) format.Add(row);
    format.Flush([&out](absl::string_view text) { out << text; });
    out.flush();
  };
  statement_.spool = std::make_unique<OutputSpool>(print, options_.may_write);
}

const char* ResultPrinter::Separator(bool has_columns) {
  if (options_.style.format == "json" && options_.script) {
    return std::exchange(printed_, true) ? "," : "[";
  }
  return options_.style.format == "csv" && has_columns && std::exchange(printed_, true) ? "\n" : "";
}

absl::Status ResultPrinter::CheckAllPrinted(const client::QueryResult& result) const {
  if (statement_.received == statement_.taken) return absl::OkStatus();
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
