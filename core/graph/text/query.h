// ParseQuery: reads a full-text query in Lucene's classic syntax (docs/developing/search.md).
//
// Errors: kInvalidArgument names the position, and kResourceExhausted the limit.
// Pure function; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/graph/schema.h"
#include "core/graph/text/term_pattern.h"

namespace graphdb::text {

inline constexpr size_t kQueryBytesMax = 64u << 10;  // fulltext.query_bytes_max
inline constexpr size_t kQueryTermsMax = 1024;       // fulltext.query_terms_max
inline constexpr size_t kQueryPatternsMax = 128;     // fulltext.query_patterns_max
inline constexpr size_t kQueryDepthMax = 32;         // fulltext.query_depth_max

// NOLINTNEXTLINE(misc-no-recursion): the depth is limited.
struct Clause {
  enum class Kind : uint8_t {
    kGroup,
    kPhrase,    // also a single term
    kFuzzy,     // the terms of a pattern, scored by their similarity
    kConstant,  // the terms of a pattern, with the score 1
  };
  enum class Occur : uint8_t { kShould, kMust, kMustNot };
  struct Word {
    std::string term;
    uint32_t position = 0;
  };

  Kind kind = Kind::kGroup;
  Occur occur = Occur::kShould;
  double boost = 1;
  std::vector<Clause> clauses;  // of a group
  uint32_t fields = 0;          // of a phrase, as the next two
  std::vector<Word> words;
  uint32_t slop = 0;
  size_t pattern = 0;  // in Query::patterns
};

struct Query {
  Clause root;
  std::vector<TermPattern> patterns;  // all terms that it depends on
};

// Requires a valid definition of a full-text index.
absl::StatusOr<Query> ParseQuery(absl::string_view text, const graph::IndexDefinition& index);

}  // namespace graphdb::text
