// Call: the responses to one request, from their arrival until the driver has taken them. The node
// sees what is waiting here as its client's backlog, so a slow driver slows the statement.
//
// The loop's thread only.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>

#include "proto/client.pb.h"

namespace graphdb::bolt {

class Call {
 public:
  // The sum over the calls of a session that run ahead.
  struct Unread {
    size_t bytes = 0;  // as in bytes()
    size_t memory_bytes = 0;
  };

  Call() = default;
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;
  ~Call() { ForgetUnread(); }

  void Add(v1::ClientResponse response);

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
  void PopRow();

  size_t bytes() const { return bytes_; }
  // Lets the statement run to its end although nobody takes its rows, which count in `unread`.
  void RunAhead(std::shared_ptr<Unread> unread);
  void ForgetUnread();
  size_t backlog() const { return unread_ != nullptr ? 0 : bytes_; }

 private:
  struct Piece {
    google::protobuf::RepeatedPtrField<v1::Row> rows;
    size_t bytes = 0;
    size_t memory_bytes = 0;  // measured only while the call runs ahead
  };

  void CountUnread(Piece& piece);

  std::optional<v1::ClientResponse> first_;
  std::optional<v1::ClientResponse> last_;
  std::deque<Piece> pieces_;
  int next_row_ = 0;
  size_t bytes_ = 0;
  bool had_rows_ = false;
  std::shared_ptr<Unread> unread_;  // set while it runs ahead
};

}  // namespace graphdb::bolt
