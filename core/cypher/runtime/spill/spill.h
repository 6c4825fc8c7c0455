// Spill: rows in a temporary file, which come back once, in the order of their keys and numbers.
//
//   GRAPHDB_CO_RETURN_IF_ERROR(co_await spill.Pace());  // before each batch
//   GRAPHDB_CO_RETURN_IF_ERROR(spill.Add(key, number, columns, row));
//   GRAPHDB_CO_RETURN_IF_ERROR(co_await spill.Finish());
//   GRAPHDB_CO_RETURN_IF_ERROR(co_await spill.TakeBatch(width, &rows));
//
// All operators spill by sorting, because Cypher depends on the order of rows: collect() lists
// values as they come, and applications expect DISTINCT and groupings to keep an earlier ORDER BY.
// Rows are sorted by key, and the results by their numbers in the input. Partitioning by hash would
// do less work for each row, but would need another port and the same merge to restore the order.
//
// Invariants:
//   1. No key is a prefix of another, and no two rows have the same key and number.
//   2. The methods that do not return a task may block. Only computation lies between them and the
//      last call of Pace or Finish, so they never run on the event loop.
//
// One thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "core/cypher/runtime/execution.h"
#include "core/cypher/runtime/spill/row_codec.h"
#include "core/env/sorter.h"

namespace graphdb::cypher {

class Spill {
 public:
  // For the first spill of an operator. Null if the node has no room for temporary files; the
  // operator then continues in memory.
  static Task<std::unique_ptr<Spill>> Begin(ExecutionContext& context);
  Spill(ExecutionContext& context, std::shared_ptr<RowCodec> codec)
      : context_(context), codec_(std::move(codec)) {}
  ~Spill();
  Spill(const Spill&) = delete;
  Spill& operator=(const Spill&) = delete;

  // A further one, to which rows of this one can be moved.
  std::unique_ptr<Spill> Sibling() const { return std::make_unique<Spill>(context_, codec_); }

  // Yields, and checks the disk if that is due.
  Task<absl::Status> Pace();
  absl::Status Add(absl::string_view key, uint64_t number, KeyColumns columns, size_t row,
                   int64_t weight = 1);
  Task<absl::Status> Finish();

  // After Finish. The next six require it, and three of them move to the next row.
  bool Valid() const { return valid_; }
  absl::string_view key() const { return key_; }
  uint64_t number() const { return LoadBig64(key_.data() + key_.size()); }
  // Whether the key differs from `last`, which it then becomes.
  bool IsAtNewKey(std::string* last) const {
    if (key_ == *last) return false;
    last->assign(key_.data(), key_.size());
    return true;
  }
  absl::Status Skip();
  absl::Status Take(Columns* out);
  absl::Status MoveTo(Spill& sibling, absl::string_view new_key);

  // Whether it has read enough rows for a batch since the last call of Pace.
  bool BatchIsFull() const;
  // Gives no rows at the end.
  Task<absl::Status> TakeBatch(size_t width, Columns* out);

 private:
  Task<absl::Status> Open();
  // Adds new_row_.
  absl::Status Put(absl::string_view key, uint64_t number);
  absl::Status Arrive(const absl::Status& moved);

  ExecutionContext& context_;
  const std::shared_ptr<RowCodec> codec_;
  std::unique_ptr<env::Sorter> sorter_;
  size_t buffer_bytes_ = 0;
  uint64_t disk_bytes_ = 0;
  uint64_t checked_bytes_ = 0;
  std::string new_key_;
  std::string new_row_;
  bool valid_ = false;
  absl::string_view key_;
  absl::string_view row_;
  size_t batch_rows_ = 0;
  size_t batch_bytes_ = 0;
};

}  // namespace graphdb::cypher
