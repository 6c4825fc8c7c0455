#include "core/graph/text/tokenizer.h"

#include <re2/re2.h>
#include <unicode/uchar.h>
#include <unicode/uscript.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/graph/text/characters.h"

namespace graphdb::text {
namespace {

// They keep the time linear. Longer addresses and compounds are divided.
constexpr size_t kAddressBytesMax = 2048;  // fulltext.address_bytes_max
constexpr size_t kCompoundPiecesMax = 64;  // fulltext.compound_pieces_max

// The expressions use no Unicode classes, which differ between versions of RE2.
constexpr char kAddress[] =
    R"(\b(?:(?i:https?|ftp|file)://[!#-;=?-~]*[\w/=#])"
    R"(|\w[\w.+%'-]*@[[:alnum:]-]+(?:\.[[:alnum:]-]+)+)"
    R"(|(?:[[:alnum:]][[:alnum:]-]*\.)+(?i:com|org|net|edu|gov|info|[a-z][a-z])\b)"
    R"((?::\d+)?(?:/(?:[!#-;=?-~]*[\w/=#])?)?))";
// On the letters of ShapeOf: an e-mail address, a company, a word with apostrophes, an acronym, a
// host name, a number in which every other part has a digit, or a single piece.
constexpr char kCompound[] =
    R"([awn](?:[._-][awn])*@[awn](?:[.-][awn])+|[aw][&@][aw]|[aw](?:'[aw])+|(?:a\.){2,})"
    R"(|[awn](?:\.[awn])+|(?:[awn][-_/.,])?n(?:[-_/.,][awn][-_/.,]n)*(?:[-_/.,][awn])?|[awnc])";

// Compiling an expression takes longer than analyzing a document, so each is compiled once.
struct Matchers {
  static RE2::Options Longest() {
    RE2::Options options(RE2::Latin1);
    options.set_longest_match(true);
    return options;
  }
  static const Matchers& Get() {
    static const Matchers* const kMatchers = new Matchers;
    return *kMatchers;
  }

  const RE2 compounds{kCompound, Longest()};
  const RE2 addresses{kAddress, Longest()};
};

// How a run of such characters becomes tokens.
enum class Run : uint8_t { kNone, kWhole, kWords, kSingles, kPairs };

// ICU would join the parts of an e-mail address, and divide Chinese and Japanese by a dictionary.
// Its choice depends on the context, so a query would often be divided differently from the text.
Run RunOf(UChar32 code_point, Tokens tokens, uint32_t version) {
  constexpr UChar32 kFirstOfEastAsia = 0x1100;
  constexpr UChar32 kProlongedSoundMark = 0x30fc;
  constexpr UChar32 kHalfWidthSoundMarks[] = {0xff70, 0xff9e, 0xff9f};
  if (tokens == Tokens::kWhole) return Run::kWhole;
  if (tokens == Tokens::kLetters) return u_isalpha(code_point) ? Run::kWhole : Run::kNone;
  if (tokens == Tokens::kBetweenSpaces)
    return u_isUWhiteSpace(code_point) ? Run::kNone : Run::kWhole;
  if (code_point < kFirstOfEastAsia) return code_point == '@' ? Run::kNone : Run::kWords;
  UErrorCode status = U_ZERO_ERROR;
  const UScriptCode script = uscript_getScript(code_point, &status);
  const bool singles = script == USCRIPT_HAN || script == USCRIPT_HIRAGANA;
  const bool whole = script == USCRIPT_KATAKANA || script == USCRIPT_HANGUL ||
                     code_point == kProlongedSoundMark ||
                     (version > 1 && absl::c_linear_search(kHalfWidthSoundMarks, code_point));
  if (!singles && !whole) return Run::kWords;
  if (tokens == Tokens::kWordsAndPairs) return Run::kPairs;
  return singles ? Run::kSingles : Run::kWhole;
}

void DivideCharacters(absl::string_view text, bool pairs, Tokenizer::Take take) {
  for (absl::string_view end; !text.empty(); TakeCodePoint(&text)) {
    end = text;
    TakeCodePoint(&end);
    if (pairs && !end.empty()) TakeCodePoint(&end);
    take(text.substr(0, text.size() - end.size()));
    if (end.empty()) break;
  }
}

// 'a' for a letter, 'n' for a digit, 'c' for a Chinese or Japanese character, a joining sign as
// itself, and otherwise a space.
char ShapeOf(UChar32 code_point) {
  if (u_isdigit(code_point)) return 'n';
  if (code_point < 0x80 && absl::StrContains("._-/,@&'", static_cast<char>(code_point)))
    return static_cast<char>(code_point);
  if ((U_GET_GC_MASK(code_point) & (U_GC_L_MASK | U_GC_M_MASK)) == 0) return ' ';
  const bool alone = RunOf(code_point, Tokens::kWordsAndPairs, 1) == Run::kPairs &&
                     ublock_getCode(code_point) != UBLOCK_HANGUL_SYLLABLES;
  return alone ? 'c' : 'a';
}

void DivideClassic(absl::string_view text, Tokenizer::Take take) {
  const RE2& compounds = Matchers::Get().compounds;
  // A run of letters and digits is one piece: 'n' with a digit, and otherwise 'w' if it is longer
  // than one letter.
  std::string shapes;
  std::vector<size_t> starts;
  const auto is_word = [](char shape) { return shape == 'a' || shape == 'w' || shape == 'n'; };
  for (absl::string_view rest = text; !rest.empty();) {
    const size_t start = text.size() - rest.size();
    const char shape = ShapeOf(TakeCodePoint(&rest));
    if (!shapes.empty() && is_word(shapes.back()) && is_word(shape)) {
      shapes.back() = shape == 'n' || shapes.back() == 'n' ? 'n' : 'w';
      continue;
    }
    shapes.push_back(shape);
    starts.push_back(start);
  }
  starts.push_back(text.size());
  for (size_t at = 0; at < shapes.size();) {
    re2::StringPiece found;
    const size_t end = std::min(shapes.size(), at + kCompoundPiecesMax);
    if (!compounds.Match(shapes, at, end, RE2::ANCHOR_START, &found, 1)) {
      ++at;
      continue;
    }
    take(text.substr(starts[at], starts[at + found.size()] - starts[at]));
    at += found.size();
  }
}

}  // namespace

Tokenizer::Tokenizer(Tokens tokens, uint32_t version)
    : tokens_(tokens), version_(version), words_(/*emoji_are_words=*/version > 1) {}

void Tokenizer::Divide(absl::string_view text, Take take) {
  if (tokens_ == Tokens::kClassic) return DivideClassic(text, take);
  if (tokens_ != Tokens::kWordsAndAddresses) return DivideRuns(text, take);
  for (const absl::string_view part : absl::StrSplit(text, absl::ByAnyChar(" \t\r\n"))) {
    DivideAddresses(part, take);
  }
}

void Tokenizer::DivideAddresses(absl::string_view text, Take take) {
  const RE2& addresses = Matchers::Get().addresses;
  re2::StringPiece found;
  size_t done = 0;
  while (
      text.size() <= kAddressBytesMax &&
      addresses.Match({text.data(), text.size()}, done, text.size(), RE2::UNANCHORED, &found, 1)) {
    const auto start = static_cast<size_t>(found.data() - text.data());
    DivideRuns(text.substr(done, start - done), take);
    take(text.substr(start, found.size()));
    done = start + found.size();
  }
  DivideRuns(text.substr(done), take);
}

void Tokenizer::DivideRuns(absl::string_view text, Take take) {
  const bool is_one_run = tokens_ <= Tokens::kWordsAndAddresses &&
                          AsciiPrefixBytes(text) == text.size() && !absl::StrContains(text, '@');
  if (is_one_run) return words_.Divide(text, take);
  while (!text.empty()) {
    absl::string_view rest = text;
    const Run run = RunOf(TakeCodePoint(&rest), tokens_, version_);
    for (absl::string_view next = rest;
         !next.empty() && RunOf(TakeCodePoint(&next), tokens_, version_) == run;) {
      rest = next;
    }
    const absl::string_view part = text.substr(0, text.size() - rest.size());
    if (run == Run::kWhole) take(part);
    if (run == Run::kWords) words_.Divide(part, take);
    if (run >= Run::kSingles) DivideCharacters(part, run == Run::kPairs, take);
    text = rest;
  }
}

}  // namespace graphdb::text
