// The parameters and the answer of a statement as flat lists of scalars, so that two can be
// compared apart from their generated parts.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/graph/value.h"
#include "proto/client.pb.h"

namespace graphdb::sim::trial {

struct Leaf {
  // An id, a key, a UUID or the time.
  bool LooksGenerated(int64_t unix_ms) const;

  std::string root;   // the parameter or the column
  std::string name;   // the innermost key, or else the root
  std::string field;  // its path without the positions in lists
  graph::Value value = {};
  bool is_size = false;  // of a list
};

// By path, such as "$rows[2].total" or "size($rows)".
using Leaves = std::map<std::string, Leaf>;

Leaves LeavesOf(const v1::MapValue& parameters);
Leaves LeavesOf(const v1::QueryRows& answer);

// Whether `word` is one of those of a name such as "orderId" or "__lock_version__".
bool HasWord(absl::string_view name, absl::string_view word);

}  // namespace graphdb::sim::trial
