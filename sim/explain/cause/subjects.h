// Subjects: the things that a text mentions. A verdict and the facts of a journal are read in the
// same way, and a fact concerns a verdict if they share a subject.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace graphdb::sim::cause {

struct Subject {
  enum class Kind : uint8_t {
    kElement,
    kTimestamp,  // also stands for the transaction that starts or commits at it
    kName,       // a request, a unique key, or the name of a label, index, user or hold
    kPlace,      // a server or a group
  };
  Kind kind = Kind::kName;
  std::string text;  // "element 5", "request 3 of session 8", "shard=1"
  uint64_t number = 0;

  friend bool operator==(const Subject&, const Subject&) = default;
};

// The names of the indexes, users and holds of a run.
using Names = std::set<std::string, std::less<>>;

// Adds the x of each `name "x"` and `id "x"` in the text.
void CollectNames(absl::string_view text, Names* names);

// In order and without duplicates. With `of_source`, places are those of a migration's source.
std::vector<Subject> SubjectsIn(absl::string_view text, const Names& names, bool of_source = false);

}  // namespace graphdb::sim::cause
