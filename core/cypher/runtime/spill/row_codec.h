// RowCodec: rows as bytes, for the statement that has made them and no other.
//
// Words are written as they are, because the image outlives the rows. Some values stay in memory
// and are written as a number: records that the statement may change, and large values that many
// rows share.
//
// One thread at a time.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/coding.h"
#include "core/cypher/runtime/columns/group_table.h"
#include "core/cypher/runtime/execution.h"

namespace graphdb::cypher {

class RowCodec {
 public:
  explicit RowCodec(ExecutionContext& context) : context_(context), charge_(context) {}

  absl::Status Encode(KeyColumns columns, size_t row, int64_t weight, std::string* out);
  // Adds the row to `out`, which is as wide. kDataLoss if it is malformed.
  absl::Status Decode(absl::string_view bytes, Columns* out) const;

 private:
  void PutCell(const Column& column, size_t row, std::string* out);
  // Returns false unless the value is large and shared.
  bool PutShared(const DatumList& column, size_t row, std::string* out);
  void PutKept(const Datum& value, std::string* out);
  void PutValue(const Datum& value, std::string* out);
  void PutElement(const Datum& element, std::string* out);
  // These return false for malformed bytes.
  bool TakeCell(ByteReader* in, size_t rows, Column* column) const;
  bool TakeValue(ByteReader* in, Datum* value) const;
  bool TakeItems(ByteReader* in, DatumList* items) const;

  ExecutionContext& context_;
  MemoryCharge charge_;
  DatumList kept_;
  std::vector<size_t> shared_;  // in kept_
  size_t kept_bytes_ = 0;
};

}  // namespace graphdb::cypher
