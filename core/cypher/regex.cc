#include "core/cypher/regex.h"

#include <re2/re2.h>

#include <map>
#include <memory>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/error.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kPatternsKept = 8;
constexpr int64_t kBytesPerPattern = 2 << 20;  // query.regex_bytes_max
constexpr uint64_t kStepsPerItem = 64;         // a step is one byte in one state of the program
constexpr uint64_t kItemsPerCompiledState = 16;

}  // namespace

struct RegexCache {
  std::map<std::string, std::unique_ptr<RE2>> compiled;
};

absl::StatusOr<bool> MatchesRegex(const std::string& text, const std::string& pattern,
                                  EvalContext& context) {
  if (context.regexes == nullptr) context.regexes = std::make_shared<RegexCache>();
  auto& compiled = context.regexes->compiled;
  const bool known = compiled.count(pattern) > 0;
  if (!known) {
    if (compiled.size() >= kPatternsKept) compiled.clear();
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, pattern.size()));
    RE2::Options options;
    options.set_log_errors(false);
    options.set_max_mem(kBytesPerPattern);
    compiled[pattern] = std::make_unique<RE2>(pattern, options);
  }
  const RE2& regex = *compiled[pattern];
  if (!regex.ok()) {
    return RuntimeError(
        "ArgumentError", "InvalidArgumentValue",
        absl::StrCat("invalid regular expression (RE2 syntax): ", regex.error().substr(0, 200)));
  }
  const auto states = static_cast<uint64_t>(regex.ProgramSize());
  GRAPHDB_RETURN_IF_ERROR(CountWork(context, text.size() * states / kStepsPerItem +
                                                 (known ? 0 : states * kItemsPerCompiledState)));
  return regex.Match(text, 0, text.size(), RE2::ANCHOR_BOTH, nullptr, 0);
}

}  // namespace graphdb::cypher
