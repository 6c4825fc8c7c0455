#include "core/cypher/expression/java_regex.h"

#include <unicode/uchar.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "core/base/utf8.h"
#include "core/cypher/expression/java_classes.h"

namespace graphdb::cypher {
namespace {

using icu::UnicodeSet;

// A pattern that exceeds one of these would also exceed the memory that RE2 is given.
constexpr size_t kRegexRangesMax = 100'000;
constexpr size_t kClassDepthMax = 100;
// Of the tokens behind a possessive quantifier that are examined.
constexpr size_t kFollowersMax = 200;

struct RegexToken {
  enum class Kind : uint8_t { kSet, kOpen, kClose, kOr, kQuantifier, kEnd, kAssertion };
  Kind kind = Kind::kSet;
  std::string text = {};  // in RE2's syntax
  UnicodeSet set = {};
  bool possessive = false;

  bool may_skip() const {
    return kind == Kind::kQuantifier &&
           (text[0] == '*' || text[0] == '?' || absl::StartsWith(text, "{0"));
  }
};
using RegexTokens = std::vector<RegexToken>;

absl::Status Inexpressible(absl::string_view what) {
  return absl::UnimplementedError(absl::StrCat(what, " not supported"));
}

std::string RangesText(const UnicodeSet& set) {
  if (set.isEmpty() != 0) return R"([^\x00-\x{10ffff}])";
  std::string text = "[";
  for (int32_t i = 0; i < set.getRangeCount(); ++i) {
    absl::StrAppend(&text, "\\x{", absl::Hex(set.getRangeStart(i)), "}-\\x{",
                    absl::Hex(set.getRangeEnd(i)), "}");
  }
  return text + "]";
}

// A possessive quantifier equals a greedy one if nothing that may follow it begins with a character
// that it repeats. `at` is the place of the quantifier.
bool NeverGivesBack(const RegexTokens& tokens, size_t at) {
  using enum RegexToken::Kind;
  if (at == 0 || tokens[at - 1].kind != kSet) return false;
  const UnicodeSet& repeated = tokens[at - 1].set;
  int depth = 0;          // of the groups that have begun since
  bool skipping = false;  // the other alternatives of the quantifier's own group
  for (size_t i = at + 1; i < tokens.size(); ++i) {
    const RegexToken& token = tokens[i];
    const RegexToken* const next = i + 1 < tokens.size() ? &tokens[i + 1] : nullptr;
    if (i > at + kFollowersMax || (token.kind == kAssertion && !skipping)) return false;
    if (token.kind == kOr && depth == 0) skipping = true;
    if (token.kind == kOpen) ++depth;
    if (token.kind == kClose && depth-- == 0) {
      if (next != nullptr && next->kind == kQuantifier && next->text[0] != '?') return false;
      depth = 0;
      skipping = false;
    }
    if (token.kind != kSet || skipping) continue;
    if (token.set.containsSome(repeated) != 0) return false;
    if (depth == 0 && (next == nullptr || !next->may_skip())) break;
  }
  return true;
}

class JavaRegexReader {
 public:
  explicit JavaRegexReader(absl::string_view pattern) : rest_(pattern) {}

  absl::StatusOr<RegexTokens> ReadAll() && {
    for (SkipComments(); !rest_.empty(); SkipComments()) {
      GRAPHDB_RETURN_IF_ERROR(ReadToken());
      if (ranges_ > kRegexRangesMax) return absl::ResourceExhaustedError("it is too large");
    }
    return std::move(tokens_);
  }

 private:
  using Kind = RegexToken::Kind;

  static absl::Status Malformed() { return absl::InvalidArgumentError("not Java's syntax"); }
  bool Has(char flag) const { return absl::StrContains(flags_.back(), flag); }
  bool Take(absl::string_view text) { return absl::ConsumePrefix(&rest_, text); }

  UChar32 TakeCharacter() {
    const CodePoint point = DecodeUtf8(rest_);
    rest_.remove_prefix(std::max(point.bytes, 1u));
    return static_cast<UChar32>(point.value);
  }

  // The text before `end`, which is taken too.
  std::optional<absl::string_view> TakeUntil(char end) {
    const size_t size = rest_.find(end);
    if (size == absl::string_view::npos) return std::nullopt;
    return std::exchange(rest_, rest_.substr(size + 1)).substr(0, size);
  }

  void SkipComments() {
    while (Has('x') && !quoted_ && !rest_.empty()) {
      if (Take("#")) {
        if (!TakeUntil('\n').has_value()) rest_ = {};
      } else if (absl::ascii_isspace(rest_[0])) {
        rest_.remove_prefix(1);
      } else {
        return;
      }
    }
  }

  // Handles \Q and \E. Returns false if neither stands here.
  bool TakeQuoteMark() {
    if (!Take(quoted_ ? "\\E" : "\\Q")) return false;
    quoted_ = !quoted_;
    return true;
  }

  absl::Status Add(Kind kind, std::string text) {
    ++ranges_;
    tokens_.push_back({kind, std::move(text)});
    return absl::OkStatus();
  }

  absl::Status AddSet(const UnicodeSet& set) {
    ranges_ += 1 + static_cast<size_t>(set.getRangeCount());
    tokens_.push_back({Kind::kSet, RangesText(set), set});
    return absl::OkStatus();
  }

  UnicodeSet Cased(UnicodeSet set) const {
    if (Has('i')) AddOtherCases(Has('u') || Has('U'), &set);
    return set;
  }

  absl::Status ReadToken() {
    if (TakeQuoteMark()) return absl::OkStatus();
    if (quoted_) return AddSet(Cased(UnicodeSet().add(TakeCharacter())));
    if (Take("(")) return ReadGroupHead();
    if (Take(")")) {
      if (flags_.size() == 1) return Malformed();
      flags_.pop_back();
      return Add(Kind::kClose, ")");
    }
    if (Take("|")) return Add(Kind::kOr, "|");
    if (Take("^")) return Add(Kind::kAssertion, Has('m') ? "(?m:^)" : "\\A");
    if (Take("$")) return Has('m') ? Add(Kind::kAssertion, "(?m:$)") : Add(Kind::kEnd, "\\z");
    if (Take("\\z") || Take("\\Z")) return Add(Kind::kEnd, "\\z");
    if (Take("\\A") || Take("\\G")) return Add(Kind::kAssertion, "\\A");
    if (Take("\\b")) return Add(Kind::kAssertion, "\\b");
    if (Take("\\B")) return Add(Kind::kAssertion, "\\B");
    if (Take("\\R")) return Add(Kind::kAssertion, R"((?:\r\n|[\n-\r\x{85}\x{2028}\x{2029}]))");
    if (Take(".")) return AddSet(Dot());
    if (absl::StrContains("*+?{", rest_[0])) return ReadQuantifier();
    GRAPHDB_ASSIGN_OR_RETURN(const UnicodeSet set, ReadMember(/*depth=*/0));
    return AddSet(set);
  }

  UnicodeSet Dot() const {
    UnicodeSet ends;
    if (!Has('s')) ends.add('\n');
    if (!Has('s') && !Has('d')) ends.add('\r').add(u'\u0085').add(u'\u2028', u'\u2029');
    return ends.complement();
  }

  absl::Status ReadQuantifier() {
    std::string text(1, static_cast<char>(TakeCharacter()));
    if (text == "{") {
      const absl::string_view bounds = TakeUntil('}').value_or("");
      if (bounds.empty() || !absl::ascii_isdigit(bounds[0]) ||
          bounds.find_first_not_of("0123456789,") != absl::string_view::npos) {
        return Malformed();
      }
      absl::StrAppend(&text, bounds, "}");
    }
    const bool possessive = Take("+");
    if (!possessive && Take("?")) text += '?';
    tokens_.push_back({Kind::kQuantifier, std::move(text), {}, possessive});
    return absl::OkStatus();
  }

  absl::Status ReadGroupHead() {
    std::string flags = flags_.back();
    const bool special = Take("?");
    if (special && (Take("=") || Take("!") || Take("<=") || Take("<!"))) {
      return Inexpressible("lookahead and lookbehind are");
    }
    if (special && Take(">")) return Inexpressible("atomic groups are");
    const bool captures = !special || ((Take("<") || Take("P<")) && TakeUntil('>').has_value());
    for (bool sets = true; !captures && !Take(":");) {
      if (Take(")")) {
        flags_.back() = std::move(flags);
        return absl::OkStatus();
      }
      if (rest_.empty() || !absl::StrContains("-idmsuxU", rest_[0])) return Malformed();
      const auto flag = static_cast<char>(TakeCharacter());
      sets = sets && flag != '-';
      std::erase(flags, flag);
      if (sets) flags += flag;
    }
    flags_.push_back(std::move(flags));
    return Add(Kind::kOpen, captures ? "(" : "(?:");
  }

  // A class, a character, or inside a class (`depth` > 0) also a range of characters.
  // NOLINTNEXTLINE(misc-no-recursion): bounded by kClassDepthMax.
  absl::StatusOr<UnicodeSet> ReadMember(size_t depth) {
    if (!quoted_ && Take("[")) return ReadClass(depth + 1);
    if (!quoted_ && rest_.size() > 1 && rest_[0] == '\\') {
      if (rest_[1] == 'p' || rest_[1] == 'P') return ReadProperty();
      if (const std::optional<UnicodeSet> set = JavaClassOfLetter(rest_[1], Has('U'))) {
        rest_.remove_prefix(2);
        return *set;
      }
    }
    GRAPHDB_ASSIGN_OR_RETURN(const UChar32 first, ReadCharacter());
    UChar32 last = first;
    const bool may_be_range =
        depth > 0 && !quoted_ && rest_.size() > 1 && rest_[1] != ']' && rest_[1] != '[';
    if (may_be_range && Take("-")) {
      GRAPHDB_ASSIGN_OR_RETURN(last, ReadCharacter());
    }
    if (last < first) return Malformed();
    return Cased(UnicodeSet(first, last));
  }

  absl::StatusOr<UnicodeSet> ReadProperty() {
    const bool negated = rest_[1] == 'P';
    rest_.remove_prefix(2);
    if (rest_.empty()) return Malformed();
    const absl::string_view name = Take("{") ? TakeUntil('}').value_or("")
                                             : std::exchange(rest_, rest_.substr(1)).substr(0, 1);
    const std::optional<UnicodeSet> named = JavaClassNamed(name, Has('U'));
    if (!named.has_value()) return Malformed();
    ranges_ += static_cast<size_t>(named->getRangeCount());
    UnicodeSet set = Cased(Has('i') ? InEveryCase(*named) : *named);
    return negated ? set.complement() : set;
  }

  // NOLINTNEXTLINE(misc-no-recursion): bounded by kClassDepthMax.
  absl::StatusOr<UnicodeSet> ReadClass(size_t depth) {
    // [[:alpha:]] keeps the meaning that it has in RE2.
    if (depth > kClassDepthMax || (depth > 1 && absl::StartsWith(rest_, ":"))) return Malformed();
    const bool negated = Take("^");
    UnicodeSet common = UnicodeSet().complement();
    UnicodeSet members;
    for (bool first = true;; first = false) {
      SkipComments();
      if (rest_.empty() || ++ranges_ > kRegexRangesMax) return Malformed();
      if (TakeQuoteMark()) continue;
      if (!quoted_ && !first && Take("]")) break;
      if (!quoted_ && Take("&&")) {
        common.retainAll(std::exchange(members, {}));
        continue;
      }
      GRAPHDB_ASSIGN_OR_RETURN(const UnicodeSet member, ReadMember(depth));
      members.addAll(member);
    }
    common.retainAll(members);
    return negated ? common.complement() : common;
  }

  absl::StatusOr<UChar32> ReadHex(absl::string_view digits) {
    uint32_t value = 0;
    const bool valid = std::ranges::all_of(digits, absl::ascii_isxdigit) &&
                       absl::SimpleHexAtoi(digits, &value) && value <= UCHAR_MAX_VALUE;
    if (!valid) return Malformed();
    return static_cast<UChar32>(value);
  }

  absl::StatusOr<UChar32> TakeHex(size_t digits) {
    if (rest_.size() < digits) return Malformed();
    return ReadHex(std::exchange(rest_, rest_.substr(digits)).substr(0, digits));
  }

  absl::StatusOr<UChar32> ReadUtf16() {
    GRAPHDB_ASSIGN_OR_RETURN(const UChar32 lead, TakeHex(4));
    if (!U16_IS_LEAD(lead) || !Take("\\u")) return lead;
    GRAPHDB_ASSIGN_OR_RETURN(const UChar32 trail, TakeHex(4));
    if (!U16_IS_TRAIL(trail)) return Malformed();
    return U16_GET_SUPPLEMENTARY(lead, trail);
  }

  UChar32 ReadOctal() {
    UChar32 value = 0;
    for (int i = 0; i < 3 && value < ' ' && !rest_.empty() && rest_[0] >= '0' && rest_[0] <= '7';
         ++i) {
      value = value * 8 + (TakeCharacter() - '0');
    }
    return value;
  }

  absl::StatusOr<UChar32> ReadCharacter() {
    constexpr absl::string_view kLetters = "tnrfae";
    constexpr absl::string_view kControls = "\t\n\r\f\a\x1b";
    if (quoted_ || !Take("\\")) return TakeCharacter();
    if (Take("x{")) return ReadHex(TakeUntil('}').value_or(""));
    if (Take("x")) return TakeHex(2);
    if (Take("u")) return ReadUtf16();
    if (Take("0")) return ReadOctal();
    if (Take("N{")) {
      UErrorCode error = U_ZERO_ERROR;
      const std::string name(TakeUntil('}').value_or(""));
      const UChar32 named = u_charFromName(U_UNICODE_CHAR_NAME, name.c_str(), &error);
      if (U_FAILURE(error) != 0) return Malformed();
      return named;
    }
    const bool control = Take("c");
    if (rest_.empty()) return Malformed();
    if (control) return TakeCharacter() ^ '@';
    const char letter = rest_[0];
    if (!absl::ascii_isalnum(letter)) return TakeCharacter();
    if (letter == 'k' || absl::ascii_isdigit(letter)) return Inexpressible("backreferences are");
    rest_.remove_prefix(1);
    if (!absl::StrContains(kLetters, letter)) return Malformed();
    return kControls[kLetters.find(letter)];
  }

  absl::string_view rest_;
  std::vector<std::string> flags_ = {""};  // of the pattern and of each open group
  bool quoted_ = false;                    // between \Q and \E
  size_t ranges_ = 0;
  RegexTokens tokens_;
};

}  // namespace

absl::StatusOr<std::string> TranslateJavaRegex(absl::string_view pattern) {
  GRAPHDB_ASSIGN_OR_RETURN(const RegexTokens tokens, JavaRegexReader(pattern).ReadAll());
  std::string text;
  for (size_t i = 0; i < tokens.size(); ++i) {
    if (tokens[i].possessive && !NeverGivesBack(tokens, i)) {
      return Inexpressible("a possessive quantifier that could prevent a match is");
    }
    text += tokens[i].text;
  }
  return text;
}

}  // namespace graphdb::cypher
