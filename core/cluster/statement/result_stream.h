// ResultStream: turns the rows of a statement into responses, and sends them no faster than the
// client reads them.
//
// Invariants:
//   1. The columns are in the first response, and only the last one has `last` and the counters.
//   2. Rows count towards the memory budget until the client's connection has taken them.
//
// Called on the statement's own thread. The tasks are awaited on the loop.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <vector>

#include "core/cluster/api/tuning.h"
#include "core/cluster/statement/statement.h"
#include "core/cypher/api/query.h"
#include "proto/client.pb.h"

namespace graphdb::cluster::statement {

// A client of gRPC accepts messages of 4 MB unless it asks for more. A longer row travels alone.
inline constexpr size_t kRowBytesPerResponse = 1u << 20;

class ResultStream final : public cypher::RowSink {
 public:
  ResultStream(Statement& statement, const Tuning& tuning)
      : statement_(statement), tuning_(tuning) {}

  // Discards the rows so far. Requires !sent_any().
  void Restart(const std::vector<std::string>& columns);
  // Replaces the rows so far by the stored answer of a commit, which no budget may refuse.
  void Replace(v1::QueryRows rows);

  // From now on, responses tell the client that it may stop the statement.
  void MarkAsRead() { kind_ = v1::STATEMENT_READ; }

  absl::Status OnRow(cypher::DatumList row) override;
  bool accounts_for_rows() const override { return true; }
  // The last response, for its counters.
  v1::QueryRows& tail() { return pieces_.back().rows; }
  // The whole answer as one encoded v1::QueryRows. Requires !sent_any().
  std::string Serialize() const;
  // A lower bound of its size.
  size_t EncodedRowBytes() const;

  // Whether it holds enough rows to be worth sending before the statement has ended.
  bool full() const { return pieces_.size() > 1 && buffered_ >= tuning_.result_backlog_bytes; }
  size_t buffered_bytes() const { return buffered_; }
  bool sent_any() const { return sent_any_; }
  // Sends all complete responses. Fails if the statement is stopped.
  Task<absl::Status> Flush();
  // Sends all responses but the last one, and returns that.
  Task<absl::StatusOr<v1::QueryRows>> Finish();

 private:
  struct Size {
    size_t encoded = 0;
    size_t memory = 0;
  };
  struct Piece {
    v1::QueryRows rows;
    Size size;
  };

  void Append(v1::Row* row, size_t memory);
  // Waits until the responses that the client has not read take at most `memory`.
  Task<absl::Status> WaitForClient(size_t memory);
  absl::Status Account();

  Statement& statement_;
  const Tuning& tuning_;
  std::deque<Piece> pieces_;  // not sent; rows are added to the last
  size_t buffered_ = 0;       // their memory
  std::deque<Size> unread_;   // sent, oldest first
  Size unread_sum_;
  bool sent_any_ = false;
  v1::StatementKind kind_ = v1::STATEMENT_UNSPECIFIED;
};

}  // namespace graphdb::cluster::statement
