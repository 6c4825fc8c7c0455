#include "core/graph/text/term_pattern.h"

#include <re2/re2.h>

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/utf8.h"
#include "core/graph/schema.h"

namespace graphdb::text {
namespace {

constexpr int64_t kRegexBytesMax = 256 << 10;

std::u32string CodePointsOf(absl::string_view text) {
  std::u32string code_points;
  while (!text.empty()) {
    const CodePoint first = DecodeUtf8(text);
    code_points.push_back(first.value);
    text.remove_prefix(std::max<size_t>(first.bytes, 1));
  }
  return code_points;
}

// An edit inserts, deletes or replaces a character, or swaps two neighbors. Unset above `most`.
std::optional<size_t> EditsBetween(const std::u32string& a, const std::u32string& b, size_t most) {
  if (std::max(a.size(), b.size()) - std::min(a.size(), b.size()) > most) return std::nullopt;
  const size_t width = b.size() + 1;
  std::vector<size_t> cells(3 * width);
  size_t* older = cells.data();
  size_t* last = older + width;
  size_t* row = last + width;
  std::iota(row, row + width, size_t{0});
  for (size_t i = 1; i <= a.size(); ++i) {
    older = std::exchange(last, std::exchange(row, older));
    row[0] = i;
    for (size_t k = 1; k < width; ++k) {
      row[k] =
          std::min({last[k] + 1, row[k - 1] + 1, last[k - 1] + (a[i - 1] == b[k - 1] ? 0 : 1)});
      if (i > 1 && k > 1 && a[i - 1] == b[k - 2] && a[i - 2] == b[k - 1]) {
        row[k] = std::min(row[k], older[k - 2] + 1);
      }
    }
    if (*std::min_element(row, row + width) > most) return std::nullopt;
  }
  return row[b.size()] <= most ? std::optional(row[b.size()]) : std::nullopt;
}

}  // namespace

graph::IndexRange TermPattern::KeysOf(uint32_t field) const {
  const auto number = static_cast<char>(field);
  return {number + begin, number + end};
}

std::string TermKey(uint32_t field, absl::string_view term) {
  std::string key(1, static_cast<char>(field));
  key.append(term.data(), term.size());
  key.push_back('\0');
  return key;
}

absl::StatusOr<TermTest> TermTest::Of(TermPattern pattern) {
  TermTest test;
  if (!pattern.regex.empty()) {
    RE2::Options options(RE2::Quiet);
    options.set_dot_nl(true);
    options.set_max_mem(kRegexBytesMax);
    test.regex_ = std::make_shared<RE2>(pattern.regex, options);
    if (!test.regex_->ok()) return absl::InvalidArgumentError(test.regex_->error());
  }
  test.similar_to_ = CodePointsOf(pattern.similar_to);
  test.pattern_ = std::move(pattern);
  return test;
}

std::optional<double> TermTest::Weigh(absl::string_view key) const {
  const auto field = static_cast<uint8_t>(key[0]);
  const absl::string_view term = TermOf(key);
  if (field >= graph::kIndexPropertiesMax || (pattern_.fields >> field & 1) == 0 ||
      term < pattern_.begin || term >= pattern_.end) {
    return std::nullopt;
  }
  if (regex_ != nullptr && !RE2::FullMatch({term.data(), term.size()}, *regex_))
    return std::nullopt;
  if (similar_to_.empty()) return 1;
  if (term.size() + pattern_.edits < similar_to_.size()) return std::nullopt;
  const std::u32string other = CodePointsOf(term);
  const std::optional<size_t> edits = EditsBetween(similar_to_, other, pattern_.edits);
  if (!edits.has_value()) return std::nullopt;
  const size_t shorter = std::max<size_t>(1, std::min(similar_to_.size(), other.size()));
  return std::max(0.0, 1 - static_cast<double>(*edits) / static_cast<double>(shorter));
}

absl::StatusOr<TermSelector> TermSelector::Of(const std::vector<TermPattern>& patterns) {
  TermSelector selector;
  for (const TermPattern& pattern : patterns) {
    for (uint32_t field = 0; field < graph::kIndexPropertiesMax; ++field) {
      if ((pattern.fields >> field & 1) == 0) continue;
      selector.ranges_.push_back(pattern.KeysOf(field));
      if (pattern.is_range()) selector.whole_ranges_.push_back(pattern.KeysOf(field));
    }
    if (pattern.is_range()) continue;
    GRAPHDB_ASSIGN_OR_RETURN(TermTest test, TermTest::Of(pattern));
    selector.tests_.push_back(std::move(test));
  }
  selector.ranges_ = graph::Normalize(std::move(selector.ranges_));
  selector.whole_ranges_ = graph::Normalize(std::move(selector.whole_ranges_));
  return selector;
}

bool TermSelector::Wants(absl::string_view key) const {
  const auto range = absl::c_partition_point(
      whole_ranges_, [key](const graph::IndexRange& one) { return one.end <= key; });
  return (range != whole_ranges_.end() && range->begin <= key) ||
         absl::c_any_of(tests_,
                        [key](const TermTest& test) { return test.Weigh(key).has_value(); });
}

}  // namespace graphdb::text
