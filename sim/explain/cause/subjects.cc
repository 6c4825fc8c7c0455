#include "sim/explain/cause/subjects.h"

#include <initializer_list>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace graphdb::sim::cause {
namespace {

using Kind = Subject::Kind;
using Words = std::vector<absl::string_view>;

constexpr size_t kKeyDigits = 32;

bool IsOneOf(absl::string_view word, std::initializer_list<absl::string_view> words) {
  return absl::c_linear_search(words, word);
}

bool IsNumber(absl::string_view word, absl::string_view prefix, uint64_t* number) {
  return absl::ConsumePrefix(&word, prefix) && absl::SimpleAtoi(word, number);
}

// The subject that words[i] begins. `before` is the character in front of that word.
std::optional<Subject> SubjectAt(const Words& words, size_t i, char before, const Names& names,
                                 bool of_source) {
  const auto at = [&words](size_t k) { return k < words.size() ? words[k] : ""; };
  const absl::string_view word = words[i];
  uint64_t n = 0;
  // In "8 at their start nodes, 0 at their end nodes", the number does not belong to the word.
  const bool numbered = IsNumber(at(i + 1), "", &n) && *(word.data() + word.size()) != ',';
  if ((numbered &&
       IsOneOf(word, {"node", "nodes", "relationship", "relationships", "element", "id"})) ||
      IsNumber(word, "#", &n)) {
    return Subject{Kind::kElement, absl::StrCat("element ", n), n};
  }
  const bool of_time =
      absl::EndsWith(word, "timestamp") || absl::EndsWith(word, "_ts") ||
      IsOneOf(word, {"timestamps", "transaction", "commit", "checkpoint", "floor", "at"});
  if ((numbered && of_time) || IsNumber(word, "@", &n)) {
    return Subject{Kind::kTimestamp, absl::StrCat("timestamp ", n), n};
  }
  if (numbered && word == "request" && at(i + 3) == "session") {
    return Subject{Kind::kName, absl::StrCat("request ", n, " of session ", at(i + 4))};
  }
  if ((numbered && word == "shard") || word == "meta") {
    const bool source = of_source || (i > 0 && words[i - 1] == "source") ||
                        (at(i + 2) == "of" && at(i + 4) == "source");
    return Subject{Kind::kPlace, absl::StrCat(source ? "source " : "", word,
                                              word == "meta" ? "" : absl::StrCat("=", n))};
  }
  if (IsNumber(word, "node", &n) || IsNumber(word, "source", &n)) {
    return Subject{Kind::kPlace, of_source ? absl::StrCat("source", n) : std::string(word)};
  }
  if (IsOneOf(word, {"key", "value"}) && at(i + 1).size() == kKeyDigits) {
    return Subject{Kind::kName, absl::StrCat("key ", at(i + 1))};
  }
  const bool label = (before == ':' || before == '`') && absl::ascii_isupper(word[0]);
  // A name of one or two letters could also be a word of the sentence.
  const bool name = names.contains(word) && (word.size() > 2 || before != ' ');
  if (label || name) return Subject{Kind::kName, absl::StrCat("`", word, "`")};
  return std::nullopt;
}

}  // namespace

void CollectNames(absl::string_view text, Names* names) {
  const Words parts = absl::StrSplit(text, '"');
  for (size_t i = 1; i < parts.size(); i += 2) {
    if (absl::EndsWith(parts[i - 1], "name ") || absl::EndsWith(parts[i - 1], "id "))
      names->emplace(parts[i]);
  }
}

std::vector<Subject> SubjectsIn(absl::string_view text, const Names& names, bool of_source) {
  const Words words = absl::StrSplit(text, absl::ByAnyChar(" \n,;:=()[]{}`'\""), absl::SkipEmpty());
  std::vector<Subject> subjects;
  for (size_t i = 0; i < words.size(); ++i) {
    const char before = words[i].data() == text.data() ? ' ' : *(words[i].data() - 1);
    std::optional<Subject> subject = SubjectAt(words, i, before, names, of_source);
    if (subject && !absl::c_linear_search(subjects, *subject))
      subjects.push_back(*std::move(subject));
  }
  return subjects;
}

}  // namespace graphdb::sim::cause
