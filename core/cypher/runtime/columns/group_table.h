// GroupTable: numbers the different rows of some columns in the order of their first occurrence.
// Values are the same as for DISTINCT (compare.h), whatever the types of their columns.
//
// One thread at a time, except that several may call Find.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/types/span.h"
#include "core/cypher/runtime/columns/columns.h"
#include "core/cypher/runtime/columns/text_numbers.h"

namespace graphdb::cypher {

using KeyColumns = absl::Span<const Column* const>;

std::vector<const Column*> FirstColumns(const Columns& rows, size_t count);
inline std::vector<const Column*> AllColumns(const Columns& rows) {
  return FirstColumns(rows, rows.slots.size());
}
Columns PickedColumns(KeyColumns columns, const Picks& picks);

class GroupTable {
 public:
  static constexpr uint32_t kNoGroup = UINT32_MAX;

  // `image` is that of the statement, or null.
  GroupTable(size_t keys, const image::GraphImage* image);

  // Sets the group of each row, and lists the rows that have begun a group.
  void Insert(KeyColumns keys, size_t rows, Picks* groups, Picks* first_rows);
  // A row that is in no group gets kNoGroup.
  void Find(KeyColumns keys, size_t rows, Picks* groups) const;
  size_t size() const { return size_; }
  size_t bytes() const;
  // An estimate of what bytes() would gain by so many new groups with values like those of
  // `sample`. The table grows in jumps, which may triple it.
  size_t GrowthFor(size_t groups, const GroupTable& sample) const;

 private:
  // Returns stride_ words for each row, which are equal exactly if the rows are the same: one for
  // each value, and then a byte for the kind of each. `number` gives a long value its word.
  template <typename Numbering>
  std::vector<uint64_t> Encode(KeyColumns keys, size_t rows, Numbering number) const;
  // The slot that has the group of `key`, or the empty one where it belongs. kStride is stride_,
  // or 0 for any.
  template <size_t kStride>
  size_t SlotOf(const uint64_t* key, uint64_t hash) const;
  template <size_t kStride>
  void InsertEncoded(const uint64_t* encoded, size_t rows, Picks* groups, Picks* first_rows);
  void Grow();

  size_t stride_;
  const image::GraphImage* image_;
  size_t size_ = 0;
  std::vector<uint64_t> keys_;  // of each group
  Picks slots_;                 // open addressing
  TextNumbers texts_;           // of the values that do not fit into a word
};

}  // namespace graphdb::cypher
