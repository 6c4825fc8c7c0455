// The keys by which spilled rows are sorted. No key of a value is a prefix of another.
//
// Pure functions; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "core/cypher/runtime/columns/columns.h"
#include "core/cypher/runtime/columns/group_table.h"

namespace graphdb::cypher {

// The bytes compare as OrderCells compares the values, or the other way round if `descending`.
void AppendOrderKey(const Column& column, size_t row, bool descending, std::string* key);

// Makes keys that are equal for the rows of one group. A long value is replaced by a hash of 128
// bits, which is computed once for consecutive rows that share the value.
class GroupKeys {
 public:
  explicit GroupKeys(KeyColumns columns) : columns_(columns), hashed_(columns.size()) {}
  void Append(size_t row, std::string* key);

 private:
  struct Hashed {
    const Datum* value = nullptr;
    std::string key;
  };

  const KeyColumns columns_;
  std::vector<Hashed> hashed_;  // the last long value of each column
};

}  // namespace graphdb::cypher
