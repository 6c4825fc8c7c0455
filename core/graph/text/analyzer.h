// Analyzer: turns a text into the terms under which a full-text index stores it. Word boundaries
// and case come from ICU, and stems from Snowball or affixes.h. Nothing depends on a locale.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"

namespace graphdb::text {

// The newest version of the terms that the analyzers give. An index keeps the version that it was
// created with. Replicas must derive the same terms, so any change to them, also by another version
// of a library, needs a new number here and a new cluster version.
inline constexpr uint32_t kAnalyzerVersion = 2;

inline constexpr char kDefaultAnalyzer[] = "standard-no-stop-words";
// fulltext.term_bytes_max. A longer term is replaced by its beginning and a hash.
inline constexpr size_t kTermBytesMax = 255;

struct AnalyzerInfo {
  absl::string_view name;
  absl::string_view description;
  std::vector<absl::string_view> stop_words;
};

std::vector<AnalyzerInfo> Analyzers(uint32_t version = kAnalyzerVersion);
bool IsAnalyzer(absl::string_view name, uint32_t version = kAnalyzerVersion);
// The first version from `version` on that has the analyzer, or else the newest.
uint32_t VersionWithAnalyzer(absl::string_view name, uint32_t version);

class Analyzer {
 public:
  // A term is valid UTF-8 without a zero byte. A stop word leaves a gap in the positions.
  using Take = absl::FunctionRef<void(const std::string& term, uint32_t position)>;

  // Requires IsAnalyzer(name, version). It is cheap enough to be called for each document.
  Analyzer(absl::string_view name, uint32_t version);
  ~Analyzer();
  Analyzer(const Analyzer&) = delete;
  Analyzer& operator=(const Analyzer&) = delete;

  // Returns the number of positions that the text takes.
  uint32_t Analyze(absl::string_view text, Take take);
  // The number of terms that Analyze gives, at less cost.
  uint32_t CountTerms(absl::string_view text);
  // False if the whole text is one term.
  bool divides() const;
  // Spells the text as Analyze spells its terms, but neither divides nor stems it.
  std::string Normalize(absl::string_view text) const;
  // The same for each character alone, which keeps the syntax of a regular expression.
  std::string NormalizeEach(absl::string_view text) const;

 private:
  class Tools;

  std::unique_ptr<Tools> tools_;
};

}  // namespace graphdb::text
