#include "core/cypher/expression/regex.h"

#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <memory>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/base/utf8.h"
#include "core/cypher/expression/java_regex.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

constexpr Threshold kPatternsKept{"regex-patterns", 8};
constexpr int64_t kBytesPerPattern = 2 << 20;  // query.regex_bytes_max
constexpr uint64_t kStepsPerItem = 64;         // a step is one byte in one state of the program
constexpr uint64_t kItemsPerCompiledState = 16;
// RE2 cannot be interrupted within one search.
constexpr uint64_t kRegexStepsMax = 6'500'000'000;  // regex_steps_max

}  // namespace

struct RegexCache {
  std::map<std::string, std::unique_ptr<RE2>> compiled;
};

namespace {

absl::Status InvalidRegex(absl::string_view why) {
  constexpr size_t kShownBytes = 200;
  return WithNeo4jCode(
      RuntimeError("ArgumentError", "InvalidArgumentValue",
                   absl::StrCat("invalid regular expression: ", why.substr(0, kShownBytes))),
      kNeo4jSemanticError);
}

// Also counts the work of one pass over `text`.
absl::StatusOr<const RE2*> Compile(const std::string& text, const std::string& pattern,
                                   EvalContext& context) {
  if (context.regexes == nullptr) context.regexes = std::make_shared<RegexCache>();
  auto& compiled = context.regexes->compiled;
  const bool known = compiled.count(pattern) > 0;
  if (!known) {
    if (compiled.size() >= kPatternsKept()) compiled.clear();
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, pattern.size()));
    RE2::Options options;
    options.set_log_errors(false);
    options.set_max_mem(kBytesPerPattern);
    // A pattern that has only RE2's syntax keeps the meaning that it has there.
    const absl::StatusOr<std::string> translated = TranslateJavaRegex(pattern);
    auto made = std::make_unique<RE2>(translated.value_or(pattern), options);
    if (!made->ok() && absl::IsUnimplemented(translated.status())) {
      return InvalidRegex(translated.status().message());
    }
    if (!made->ok() && translated.ok()) made = std::make_unique<RE2>(pattern, options);
    if (!made->ok()) return InvalidRegex(made->error());
    compiled[pattern] = std::move(made);
  }
  const RE2& regex = *compiled[pattern];
  const auto states = static_cast<uint64_t>(regex.ProgramSize());
  if (text.size() * states > kRegexStepsMax) {
    return LimitError(
        "regex_steps_max",
        absl::StrCat("a regular expression of ", states, " states on a string of ", text.size(),
                     " bytes may take more steps than regex_steps_max = ", kRegexStepsMax,
                     "; simplify it or split the string"));
  }
  GRAPHDB_RETURN_IF_ERROR(CountWork(context, text.size() * states / kStepsPerItem +
                                                 (known ? 0 : states * kItemsPerCompiledState)));
  return &regex;
}

}  // namespace

absl::StatusOr<bool> MatchesRegex(const std::string& text, const std::string& pattern,
                                  EvalContext& context) {
  GRAPHDB_ASSIGN_OR_RETURN(const RE2* const regex, Compile(text, pattern, context));
  return regex->Match(text, 0, text.size(), RE2::ANCHOR_BOTH, nullptr, 0);
}

absl::Status ForEachMatch(const std::string& text, const std::string& pattern, EvalContext& context,
                          RegexMatch found) {
  // A search may read far beyond its match, so each one counts for a part of the remaining text.
  constexpr size_t kRestBytesPerItem = 1024;
  GRAPHDB_ASSIGN_OR_RETURN(const RE2* const regex, Compile(text, pattern, context));
  const int count = 1 + regex->NumberOfCapturingGroups();
  std::vector<re2::StringPiece> pieces(static_cast<size_t>(count));
  std::vector<absl::string_view> groups(pieces.size());
  for (size_t at = 0; at <= text.size() &&
                      regex->Match(text, at, text.size(), RE2::UNANCHORED, pieces.data(), count);) {
    GRAPHDB_RETURN_IF_ERROR(
        CountWork(context, pieces.size() + (text.size() - at) / kRestBytesPerItem));
    for (size_t i = 0; i < pieces.size(); ++i) groups[i] = {pieces[i].data(), pieces[i].size()};
    GRAPHDB_RETURN_IF_ERROR(found(groups));
    at = static_cast<size_t>(groups[0].data() - text.data()) + groups[0].size();
    if (!groups[0].empty()) continue;
    at +=
        at == text.size() ? 1 : std::max(1u, DecodeUtf8(absl::string_view(text).substr(at)).bytes);
  }
  return absl::OkStatus();
}

}  // namespace graphdb::cypher
