// NodeNumbers: finds a node's number within an import from the id that the files give it.
//
// An id is kept as 96 bits of its hash, so a node takes 16 bytes in the table however long its id
// is. Two of a billion ids collide with a probability below 10^-11, and are then refused as
// duplicates.
//
// An id of several parts is found by those parts, and also by their concatenation, as in
// neo4j-admin. Its node takes twice the space. Not synchronised.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace graphdb::cli::csv {

// The ids of one id space.
class NodeNumbers {
 public:
  using Id = absl::Span<const absl::string_view>;  // its parts

  // The result of Find for a text that is the concatenation of more than one id.
  static constexpr uint32_t kAmbiguous = UINT32_MAX;

  // In a space of integers, 007 and 7 are the same id.
  explicit NodeNumbers(bool integers) : integers_(integers) {}

  // Returns false if the id is taken.
  bool Add(Id id, uint32_t number);
  std::optional<uint32_t> Find(Id id) const;

 private:
  struct Entry {
    uint64_t high = 0;
    uint32_t low = 0;
    mutable uint32_t number = 0;

    bool operator==(const Entry& other) const { return high == other.high && low == other.low; }
  };
  struct EntryHash {
    size_t operator()(const Entry& entry) const { return entry.high; }
  };

  Entry EntryOf(Id id, uint32_t number) const;

  const bool integers_;
  absl::flat_hash_set<Entry, EntryHash> entries_;
  absl::flat_hash_set<Entry, EntryHash> concatenations_;  // of the ids of several parts
};

// By name. Ids without a space are in the space "".
using IdSpaces = std::map<std::string, NodeNumbers>;

}  // namespace graphdb::cli::csv
