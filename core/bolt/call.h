// Call: the responses to one request, from their arrival until the driver has taken them. The node
// sees what is waiting here as its client's backlog, so a slow driver slows the statement.
//
// The loop's thread only.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <utility>

#include "proto/client.pb.h"

namespace graphdb::bolt {

class Call {
 public:
  // bolt.buffered_bytes_max: of the results of a transaction that the driver has left unread.
  static constexpr size_t kBufferedBytesMax = 64u << 20;

  void Add(v1::ClientResponse response) {
    if (!first_.has_value()) {
      first_.emplace().set_transaction_id(response.transaction_id());
      first_->set_statement_kind(response.statement_kind());
      *first_->mutable_rows()->mutable_columns() = response.rows().columns();
    }
    if (response.rows().rows_size() > 0) {
      had_rows_ = true;
      Piece& piece = pieces_.emplace_back();
      piece.bytes = response.last() ? 0 : response.ByteSizeLong();
      piece.rows.Swap(response.mutable_rows()->mutable_rows());
      bytes_ += piece.bytes;
    }
    if (response.last()) last_ = std::move(response);
  }

  // The columns and the statement's kind, or the transaction's id; unset before the first response.
  const std::optional<v1::ClientResponse>& first() const { return first_; }
  // Without its rows; unset before the last response.
  const std::optional<v1::ClientResponse>& last() const { return last_; }
  bool failed() const { return last_.has_value() && last_->error().code() != 0; }

  // Whether it is a running statement that can be stopped without losing more than rows.
  bool is_running_read() const {
    return !last_.has_value() && first_.has_value() &&
           first_->statement_kind() == v1::STATEMENT_READ;
  }

  bool had_rows() const { return had_rows_; }
  bool has_row() const { return !pieces_.empty(); }
  const v1::Row& row() const { return pieces_.front().rows[next_row_]; }
  void PopRow() {
    if (++next_row_ < pieces_.front().rows.size()) return;
    bytes_ -= pieces_.front().bytes;
    pieces_.pop_front();
    next_row_ = 0;
  }

  size_t bytes() const { return bytes_; }
  // Lets the statement run to its end although nobody takes its rows.
  void RunAhead() { runs_ahead_ = true; }
  size_t backlog() const { return runs_ahead_ ? 0 : bytes_; }

 private:
  struct Piece {
    google::protobuf::RepeatedPtrField<v1::Row> rows;
    size_t bytes = 0;
  };

  std::optional<v1::ClientResponse> first_;
  std::optional<v1::ClientResponse> last_;
  std::deque<Piece> pieces_;
  int next_row_ = 0;
  size_t bytes_ = 0;
  bool had_rows_ = false;
  bool runs_ahead_ = false;
};

}  // namespace graphdb::bolt
