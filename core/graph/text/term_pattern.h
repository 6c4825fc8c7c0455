// TermPattern: a set of terms that a full-text query asks for. TermSelector tests the terms of an
// index against the patterns of a query.
//
// A *field* is a property of the index, by its number. A *term key* is one byte for the field, the
// term, and a zero byte.
//
// Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/graph/index_key.h"

namespace re2 {
class RE2;
}

namespace graphdb::text {

inline constexpr uint32_t kEditsMax = 2;

struct TermPattern {
  uint32_t fields = 0;  // one bit for each
  std::string begin;    // the terms lie in [begin, end)
  std::string end = "\xff";
  std::string regex = {};       // if set, a term matches it as a whole
  std::string similar_to = {};  // if set, a term differs from it by at most `edits` edits
  uint32_t edits = 0;

  bool is_range() const { return regex.empty() && similar_to.empty(); }
  // Requires a field.
  graph::IndexRange KeysOf(uint32_t field) const;
};

std::string TermKey(uint32_t field, absl::string_view term);
inline absl::string_view TermOf(absl::string_view key) { return key.substr(1, key.size() - 2); }

class TermTest {
 public:
  // kInvalidArgument for a regular expression that is malformed or too large.
  static absl::StatusOr<TermTest> Of(TermPattern pattern);

  const TermPattern& pattern() const { return pattern_; }
  // Unset if the term does not match. Otherwise 1, or less for a term that is only similar.
  std::optional<double> Weigh(absl::string_view key) const;

 private:
  TermPattern pattern_;
  std::shared_ptr<const re2::RE2> regex_;
  std::u32string similar_to_;
};

class TermSelector {
 public:
  static absl::StatusOr<TermSelector> Of(const std::vector<TermPattern>& patterns);

  // Of term keys; sorted and disjoint. They hold all wanted terms.
  const std::vector<graph::IndexRange>& ranges() const { return ranges_; }
  bool Wants(absl::string_view key) const;
  // The patterns that Wants may have to test one by one.
  size_t tests() const { return tests_.size(); }

 private:
  std::vector<graph::IndexRange> ranges_;
  std::vector<graph::IndexRange> whole_ranges_;  // all of whose terms are wanted
  std::vector<TermTest> tests_;
};

}  // namespace graphdb::text
