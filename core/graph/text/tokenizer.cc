#include "core/graph/text/tokenizer.h"

#include <re2/re2.h>
#include <unicode/uchar.h>
#include <unicode/uscript.h>
#include <unicode/utext.h>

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

std::unique_ptr<const RE2> NewLongestMatcher(const char* expression) {
  RE2::Options options(RE2::Latin1);
  options.set_longest_match(true);
  return std::make_unique<const RE2>(expression, options);
}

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

UBreakIterator* OpenWordBreaks() {
  UErrorCode status = U_ZERO_ERROR;
  UBreakIterator* const breaks = ubrk_open(UBRK_WORD, "", nullptr, 0, &status);
  GRAPHDB_CHECK(U_SUCCESS(status)) << u_errorName(status);
  return breaks;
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

bool HasEmoji(absl::string_view text) {
  constexpr UChar32 kKeycap = 0x20e3;
  while (!text.empty()) {
    const UChar32 one = TakeCodePoint(&text);
    if (one == kKeycap || u_hasBinaryProperty(one, UCHAR_EXTENDED_PICTOGRAPHIC) ||
        u_hasBinaryProperty(one, UCHAR_EMOJI_PRESENTATION)) {
      return true;
    }
  }
  return false;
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

void DivideClassic(const RE2& compounds, absl::string_view text, Tokenizer::Take take) {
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
    : tokens_(tokens),
      version_(version),
      breaks_(tokens <= Tokens::kWordsAndAddresses ? OpenWordBreaks() : nullptr) {
  if (tokens == Tokens::kClassic) matcher_ = NewLongestMatcher(kCompound);
  if (tokens == Tokens::kWordsAndAddresses) matcher_ = NewLongestMatcher(kAddress);
}

void Tokenizer::Divide(absl::string_view text, Take take) {
  if (tokens_ == Tokens::kClassic) return DivideClassic(*matcher_, text, take);
  if (tokens_ != Tokens::kWordsAndAddresses) return DivideRuns(text, take);
  for (const absl::string_view part : absl::StrSplit(text, absl::ByAnyChar(" \t\r\n"))) {
    DivideAddresses(part, take);
  }
}

void Tokenizer::DivideAddresses(absl::string_view text, Take take) {
  re2::StringPiece found;
  size_t done = 0;
  while (
      text.size() <= kAddressBytesMax &&
      matcher_->Match({text.data(), text.size()}, done, text.size(), RE2::UNANCHORED, &found, 1)) {
    const auto start = static_cast<size_t>(found.data() - text.data());
    DivideRuns(text.substr(done, start - done), take);
    take(text.substr(start, found.size()));
    done = start + found.size();
  }
  DivideRuns(text.substr(done), take);
}

void Tokenizer::DivideRuns(absl::string_view text, Take take) {
  while (!text.empty()) {
    absl::string_view rest = text;
    const Run run = RunOf(TakeCodePoint(&rest), tokens_, version_);
    for (absl::string_view next = rest;
         !next.empty() && RunOf(TakeCodePoint(&next), tokens_, version_) == run;) {
      rest = next;
    }
    const absl::string_view part = text.substr(0, text.size() - rest.size());
    if (run == Run::kWhole) take(part);
    if (run == Run::kWords) DivideWords(part, take);
    if (run >= Run::kSingles) DivideCharacters(part, run == Run::kPairs, take);
    text = rest;
  }
}

void Tokenizer::DivideWords(absl::string_view text, Take take) {
  UErrorCode status = U_ZERO_ERROR;
  UText source = UTEXT_INITIALIZER;
  utext_openUTF8(&source, text.data(), static_cast<int64_t>(text.size()), &status);
  UBreakIterator* const breaks = breaks_.getAlias();
  ubrk_setUText(breaks, &source, &status);
  GRAPHDB_CHECK(U_SUCCESS(status)) << u_errorName(status);
  for (int32_t begin = 0, end = 0; (end = ubrk_next(breaks)) != UBRK_DONE; begin = end) {
    const absl::string_view part =
        text.substr(static_cast<size_t>(begin), static_cast<size_t>(end - begin));
    const bool is_word = ubrk_getRuleStatus(breaks) >= UBRK_WORD_NONE_LIMIT;
    if (is_word || (version_ > 1 && HasEmoji(part))) take(part);
  }
  utext_close(&source);
}

}  // namespace graphdb::text
