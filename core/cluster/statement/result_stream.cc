#include "core/cluster/statement/result_stream.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/api/datum_proto.h"

namespace graphdb::cluster::statement {
namespace {

constexpr Threshold kResponseBytes{"response-bytes", kRowBytesPerResponse};
constexpr size_t kMessageBytes = 64;  // what a row or a value takes in memory, without its content
constexpr size_t kStepBytes = 512;    // the messages of one node and one relationship
// A smaller last response is left to the connection without waiting for the client.
constexpr Threshold kLastResponseBytesMax{"last-response-bytes", 64u << 10};
constexpr Duration kPollFirst = Duration::Microseconds(500);
constexpr Duration kPollMax = Duration::Milliseconds(20);

}  // namespace

void ResultStream::Restart(const std::vector<std::string>& columns) {
  GRAPHDB_CHECK(!sent_any_) << "rows that were sent cannot be taken back";
  pieces_.clear();
  pieces_.emplace_back();
  buffered_ = 0;
  for (const std::string& column : columns) tail().add_columns(column);
}

void ResultStream::Replace(v1::QueryRows rows) {
  Restart({rows.columns().begin(), rows.columns().end()});
  for (v1::Row& row : *rows.mutable_rows()) Append(&row, row.ByteSizeLong());
  rows.clear_columns();
  rows.clear_rows();
  tail().MergeFrom(rows);
}

absl::Status ResultStream::OnRow(cypher::DatumList row) {
  v1::Row encoded;
  size_t memory = 0;
  for (const cypher::Datum& value : row) {
    cypher::ToProto(value, encoded.add_values());
    memory += kMessageBytes + 2 * value.MemoryBytes();
    // Paths share their elements, but their messages do not.
    if (value.kind() == cypher::Datum::Kind::kPath)
      memory += value.path().nodes.size() * kStepBytes;
  }
  Append(&encoded, memory);
  return Account();
}

void ResultStream::Append(v1::Row* row, size_t memory) {
  const size_t encoded = row->ByteSizeLong();
  const auto rows = static_cast<size_t>(tail().rows_size());
  if (rows >= tuning_.rows_per_response ||
      (rows > 0 && pieces_.back().size.encoded + encoded > kResponseBytes())) {
    pieces_.emplace_back();
  }
  tail().add_rows()->Swap(row);
  pieces_.back().size.encoded += encoded;
  pieces_.back().size.memory += kMessageBytes + memory;
  buffered_ += kMessageBytes + memory;
}

absl::Status ResultStream::Account() {
  return statement_.memory().Hold(Reservation::Part::kResults, buffered_ + unread_sum_.memory);
}

size_t ResultStream::EncodedRowBytes() const {
  size_t bytes = 0;
  for (const Piece& piece : pieces_) bytes += piece.size.encoded;
  return bytes;
}

// Concatenated messages decode as their merger.
std::string ResultStream::Serialize() const {
  std::string bytes;
  for (const Piece& piece : pieces_) piece.rows.AppendToString(&bytes);
  return bytes;
}

Task<absl::Status> ResultStream::WaitForClient(size_t memory) {
  for (Duration poll = kPollFirst;; poll = std::min(poll * 2, kPollMax)) {
    const size_t unread = statement_.Unread();
    while (!unread_.empty() && unread_sum_.encoded - unread_.front().encoded >= unread) {
      unread_sum_.encoded -= unread_.front().encoded;
      unread_sum_.memory -= unread_.front().memory;
      unread_.pop_front();
    }
    if (unread_sum_.memory <= memory || !statement_.stopped().ok()) break;
    if (statement_.discards_rows()) break;
    GRAPHDB_COVER("statement.waits_for_client");
    statement_.SetPhase(Statement::Phase::kWaitingForClient);
    co_await statement_.Pause(poll);
  }
  statement_.SetPhase(Statement::Phase::kRunning);
  (void)Account();  // only a stored answer can be above its reservation
  co_return statement_.stopped();
}

Task<absl::Status> ResultStream::Flush() {
  size_t in_this_event = 0;
  while (pieces_.size() > 1) {
    if (in_this_event > tuning_.result_backlog_bytes) {
      co_await statement_.Pause(Duration());
      in_this_event = 0;
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await WaitForClient(tuning_.result_backlog_bytes));
    if (statement_.discards_rows()) break;
    v1::ClientResponse response;
    response.set_statement_kind(kind_);
    *response.mutable_rows() = std::move(pieces_.front().rows);
    const Size size{response.ByteSizeLong(), pieces_.front().size.memory};
    pieces_.pop_front();
    buffered_ -= size.memory;
    unread_.push_back(size);
    unread_sum_.encoded += size.encoded;
    unread_sum_.memory += size.memory;
    in_this_event += size.memory;
    sent_any_ = true;
    statement_.Send(std::move(response));
  }
  co_return statement_.stopped();
}

Task<absl::StatusOr<v1::QueryRows>> ResultStream::Finish() {
  if (pieces_.size() == 1 && buffered_ <= kLastResponseBytesMax() && !sent_any_) {
    co_return std::move(tail());
  }
  if (pieces_.back().size.memory > kLastResponseBytesMax()) {
    v1::QueryRows end = std::move(tail());
    tail().Clear();
    tail().mutable_columns()->Swap(end.mutable_columns());
    tail().mutable_rows()->Swap(end.mutable_rows());
    pieces_.push_back({std::move(end), {}});
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Flush());
  GRAPHDB_CO_RETURN_IF_ERROR(co_await WaitForClient(kLastResponseBytesMax()));
  if (statement_.discards_rows()) tail().clear_rows();
  co_return std::move(tail());
}

}  // namespace graphdb::cluster::statement
