// apoc.text: functions of strings. Positions and lengths count code points, and regular expressions
// have the syntax of RE2.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "core/base/status_macros.h"
#include "core/base/utf8.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/regex.h"
#include "core/cypher/expression/text_search.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/library/text_chunks.h"
#include "core/cypher/library/text_format.h"
#include "core/cypher/library/texts.h"
#include "core/cypher/library/unicode_text.h"
#include "core/cypher/library/values.h"
#include "core/cypher/parser/lexer.h"

namespace graphdb::cypher {
namespace library {
namespace {

Result Join(EvalContext& context, const Datum* args, size_t) {
  return JoinTexts(context, args[0].list(), args[1].string());
}

// As in Java, a limit of 0 drops empty parts at the end.
Result Split(EvalContext& context, const Datum* args, size_t count) {
  if (count > 2 && args[2].is_null()) return Datum();
  const std::string& text = args[0].string();
  const int64_t limit = count > 2 ? args[2].integer() : 0;
  DatumList parts;
  size_t begin = 0;
  const auto found = [&](const Groups& groups) {
    const size_t at = OffsetIn(text, groups[0]);
    const bool full = limit > 0 && static_cast<int64_t>(parts.size()) + 1 == limit;
    if (full || at + groups[0].size() == 0) return absl::OkStatus();
    parts.push_back(Text(absl::string_view(text).substr(begin, at - begin)));
    begin = at + groups[0].size();
    return AllowItems(context, parts.size());
  };
  GRAPHDB_RETURN_IF_ERROR(ForEachMatch(text, args[1].string(), context, found));
  parts.push_back(Text(absl::string_view(text).substr(begin)));
  while (limit == 0 && !text.empty() && !parts.empty() && parts.back().string().empty())
    parts.pop_back();
  return Datum::List(std::move(parts));
}

Result Replace(EvalContext& context, const Datum* args, size_t) {
  return ReplaceMatches(context, "apoc.text.replace", args);
}

Result RegexGroups(EvalContext& context, const Datum* args, size_t) {
  DatumList matches;
  if (args[0].is_null() || args[1].is_null()) return Datum::List({});
  const auto found = [&](const Groups& groups) -> absl::Status {
    DatumList texts;
    for (const absl::string_view group : groups) {
      GRAPHDB_RETURN_IF_ERROR(Reserve(context, kMapEntryBytes + group.size()));
      texts.push_back(group.data() == nullptr ? Datum() : Text(group));
    }
    matches.push_back(Datum::List(std::move(texts)));
    return AllowItems(context, matches.size());
  };
  GRAPHDB_RETURN_IF_ERROR(ForEachMatch(args[0].string(), args[1].string(), context, found));
  return Datum::List(std::move(matches));
}

// A match of indexOf ends at or before `to`, and one of indexesOf begins before it.
template <bool kAll>
Result IndexOf(EvalContext& context, const Datum* args, size_t) {
  if (args[1].is_null()) return kAll ? Datum::List({}) : Datum::Integer(-1);
  const std::string& text = args[0].string();
  const std::string& part = args[1].string();
  GRAPHDB_ASSIGN_OR_RETURN(const size_t points, CountCodePoints(context, text));
  GRAPHDB_ASSIGN_OR_RETURN(const size_t part_points, CountCodePoints(context, part));
  const auto length = static_cast<int64_t>(points);
  const int64_t from = args[2].integer();
  const bool to_the_end = args[3].integer() == -1 || args[3].integer() > length;
  const int64_t to = to_the_end ? length : std::max<int64_t>(args[3].integer(), 0);
  if (!kAll && part.empty())
    return Datum::Integer(to_the_end || from < to ? std::clamp<int64_t>(from, 0, length) : -1);
  const int64_t last = to - (kAll ? 1 : static_cast<int64_t>(part_points));
  DatumList places;
  int64_t place = 0;
  size_t counted = 0;
  for (size_t at = FindText(text, part); at != std::string::npos && at < text.size();
       at = FindText(text, part,
                     at + std::max(1u, DecodeUtf8(absl::string_view(text).substr(at)).bytes))) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1 + part.size() / sizeof(Datum)));
    GRAPHDB_ASSIGN_OR_RETURN(
        const size_t passed,
        CountCodePoints(context, absl::string_view(text).substr(counted, at - counted)));
    place += static_cast<int64_t>(passed);
    counted = at;
    if (place > last) break;
    if (place < from) continue;
    if (!kAll) return Datum::Integer(place);
    places.push_back(Datum::Integer(place));
    GRAPHDB_RETURN_IF_ERROR(AllowItems(context, places.size()));
  }
  return kAll ? Datum::List(std::move(places)) : Datum::Integer(-1);
}

// As Java's trim(), which removes control characters too.
absl::string_view JavaTrimmed(absl::string_view text) {
  const auto is_blank = [](char c) { return static_cast<unsigned char>(c) <= ' '; };
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
  return text;
}

// Replaces each code point, from the first to the last.
template <typename Map>
absl::StatusOr<std::string> MapCodePoints(EvalContext& context, absl::string_view text, Map map) {
  return MapChunks(context, text, [&map](absl::string_view chunk) {
    std::u32string points = CodePointsOf(chunk);
    for (char32_t& point : points) point = map(point);
    return TextOf(points);
  });
}

Result AsText(absl::StatusOr<std::string> text) {
  GRAPHDB_RETURN_IF_ERROR(text.status());
  return Datum::String(*std::move(text));
}

absl::StatusOr<std::string> InLowerCase(EvalContext& context, absl::string_view text) {
  return MapChunks(context, text, [](absl::string_view chunk) { return ToLowerCase(chunk); });
}

bool IsAsciiDigitPoint(char32_t point) { return point >= U'0' && point <= U'9'; }

std::string WithFirstCase(absl::string_view word, bool upper) {
  const size_t first = word.empty() ? 0 : std::max(1u, DecodeUtf8(word).bytes);
  return absl::StrCat(
      upper ? ToUpperCase(word.substr(0, first)) : ToLowerCase(word.substr(0, first)),
      word.substr(first));
}

template <bool kUpper>
Result FirstLetter(EvalContext&, const Datum* args, size_t) {
  return Datum::String(WithFirstCase(args[0].string(), kUpper));
}

template <char32_t (*kCase)(char32_t)>
Result FirstLetters(EvalContext& context, const Datum* args, size_t) {
  char32_t before = U' ';
  const auto changed = [&before](char32_t point) {
    return std::exchange(before, point) == U' ' ? kCase(point) : point;
  };
  GRAPHDB_ASSIGN_OR_RETURN(const std::string text,
                           MapCodePoints(context, args[0].string(), changed));
  return Text(JavaTrimmed(text));
}

template <bool kUpper>
Result CamelCase(EvalContext& context, const Datum* args, size_t) {
  std::string joined;
  std::string word;
  const auto add = [&](char32_t point) -> absl::Status {
    if (IsUnicodeLetter(point) || IsAsciiDigitPoint(point)) {
      AppendUtf8(point, word);
    } else if (!word.empty()) {
      GRAPHDB_ASSIGN_OR_RETURN(const std::string lower,
                               InLowerCase(context, std::exchange(word, {})));
      const CodePoint first = DecodeUtf8(lower);
      AppendUtf8(TitleCaseOf(first.value), joined);
      joined.append(lower, first.bytes);
    }
    return absl::OkStatus();
  };
  GRAPHDB_RETURN_IF_ERROR(ForEachCodePoint(context, args[0].string(), add));
  GRAPHDB_RETURN_IF_ERROR(add(U' '));
  return Datum::String(WithFirstCase(joined, kUpper));
}

// As in APOC, each character but a small letter or a digit begins a word, and stays in it.
Result SnakeCase(EvalContext& context, const Datum* args, size_t) {
  std::string text = args[0].string();
  bool is_constant = true;
  GRAPHDB_RETURN_IF_ERROR(ForEachCodePoint(context, text, [&is_constant](char32_t point) {
    is_constant = is_constant && (IsUpperCase(point) || IsAsciiDigitPoint(point) || point == U'_');
    return absl::OkStatus();
  }));
  if (is_constant) {
    GRAPHDB_ASSIGN_OR_RETURN(text, InLowerCase(context, text));
    std::ranges::replace(text, '_', ' ');
  }
  std::string joined;
  bool begins = false;
  bool after_hyphen = false;  // two hyphens become one
  const auto append = [&](char32_t point) {
    const bool second = after_hyphen && point == U'-';
    if (!second) AppendUtf8(point, joined);
    after_hyphen = point == U'-' && !second;
  };
  GRAPHDB_RETURN_IF_ERROR(ForEachCodePoint(context, text, [&](char32_t point) {
    begins = begins || !(IsLowerCase(point) || IsAsciiDigitPoint(point));
    if (point <= U' ') return absl::OkStatus();
    if (std::exchange(begins, false) && !joined.empty()) append(U'-');
    append(point);
    return absl::OkStatus();
  }));
  return AsText(InLowerCase(context, joined));
}

// As in APOC, each character but a-z and 0-9 begins a word, and only A-Z and 0-9 are kept.
Result ConstantCase(EvalContext& context, const Datum* args, size_t) {
  std::string joined;
  bool begins = false;
  GRAPHDB_RETURN_IF_ERROR(ForEachCodePoint(context, args[0].string(), [&](char32_t point) {
    begins = begins || !((point >= U'a' && point <= U'z') || IsAsciiDigitPoint(point));
    for (const char c : ToUpperCase(TextOf({&point, 1}))) {
      if (!absl::ascii_isalnum(static_cast<unsigned char>(c))) continue;
      if (std::exchange(begins, false) && !joined.empty()) joined += '_';
      joined += c;
    }
    return absl::OkStatus();
  }));
  return Datum::String(std::move(joined));
}

Result SwapCase(EvalContext& context, const Datum* args, size_t) {
  return AsText(MapCodePoints(context, args[0].string(), [](char32_t point) {
    return IsLowerCase(point) ? UpperCaseOf(point) : LowerCaseOf(point);
  }));
}

Result Slug(EvalContext& context, const Datum* args, size_t count) {
  if (count > 1 && args[1].is_null()) return Datum();
  const std::string delimiter = count > 1 ? args[1].string() : "-";
  std::string out;
  bool between = false;
  GRAPHDB_RETURN_IF_ERROR(
      ForEachCodePoint(context, JavaTrimmed(args[0].string()), [&](char32_t point) {
        const bool kept = IsUnicodeLetter(point) || IsAsciiDigitPoint(point) || point == U'_';
        if (kept || !between) out += kept ? TextOf({&point, 1}) : delimiter;
        between = !kept;
        return AllowText(context, out.size());
      }));
  return Datum::String(std::move(out));
}

std::string Cleaned(absl::string_view text) {
  const std::string spelled =
      absl::StrReplaceAll(ToLowerCase(text), {{"ä", "ae"}, {"ö", "oe"}, {"ü", "ue"}, {"ß", "ss"}});
  std::u32string points = CodePointsOf(NormalizeText(spelled, "NFD").value_or(""));
  std::erase_if(points, [](char32_t point) { return !IsLetterOrNumber(point); });
  return TextOf(points);
}

Result Clean(EvalContext& context, const Datum* args, size_t) {
  return AsText(
      MapChunks(context, args[0].string(), [](absl::string_view chunk) { return Cleaned(chunk); }));
}

Result CompareCleaned(EvalContext& context, const Datum* args, size_t count) {
  if (args[0].is_null() || args[1].is_null()) return Datum::Boolean(false);
  GRAPHDB_ASSIGN_OR_RETURN(const Datum first, Clean(context, args, count));
  GRAPHDB_ASSIGN_OR_RETURN(const Datum second, Clean(context, args + 1, count));
  return Datum::Boolean(first.string() == second.string());
}

Result Repeated(EvalContext& context, const std::string& text, int64_t times) {
  const auto count = static_cast<size_t>(text.empty() ? 0 : std::max<int64_t>(times, 0));
  GRAPHDB_RETURN_IF_ERROR(AllowText(context, text.size(), count));
  GRAPHDB_RETURN_IF_ERROR(Reserve(context, text.size() * count));
  const size_t size = text.size() * count;
  std::string out = count > 0 ? text : "";
  out.reserve(size);
  while (out.size() < size) out.append(out, 0, size - out.size());
  return Datum::String(std::move(out));
}

Result Repeat(EvalContext& context, const Datum* args, size_t) {
  return Repeated(context, args[0].string(), args[1].integer());
}

template <bool kLeft>
Result Pad(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const size_t points, CountCodePoints(context, args[0].string()));
  const auto length = static_cast<int64_t>(points);
  const std::u32string filler = CodePointsOf(args[2].string().substr(0, sizeof(char32_t)));
  GRAPHDB_ASSIGN_OR_RETURN(
      const Datum padding,
      Repeated(context, TextOf(filler.substr(0, 1)), std::max(args[1].integer(), length) - length));
  return Text(kLeft ? padding.string() + args[0].string() : args[0].string() + padding.string());
}

Result Format(EvalContext& context, const Datum* args, size_t) {
  if (args[1].is_null()) return args[0];
  GRAPHDB_ASSIGN_OR_RETURN(
      std::string text,
      FormatText(context, "apoc.text.format", args[0].string(), args[1].list(), args[2].string()));
  return Datum::String(std::move(text));
}

Result Decoded(absl::string_view call, bool valid, std::string text) {
  if (valid && !FirstInvalidUtf8(text).has_value()) return Datum::String(std::move(text));
  return InvalidArgument(call, "the text is malformed, or does not decode to UTF-8");
}

Result UrlEncode(EvalContext& context, const Datum* args, size_t) {
  return AsText(MapChunks(context, args[0].string(), [](absl::string_view chunk) {
    std::string out;
    for (const char c : chunk) {
      const auto byte = static_cast<unsigned char>(c);
      const bool plain = absl::ascii_isalnum(byte) || absl::StrContains(".-*_ ", c);
      out += plain ? std::string(1, c == ' ' ? '+' : c) : absl::StrFormat("%%%02X", byte);
    }
    return out;
  }));
}

Result UrlDecode(EvalContext& context, const Datum* args, size_t) {
  const absl::string_view text = args[0].string();
  const auto is_hex = [text](size_t i) {
    return i < text.size() && absl::ascii_isxdigit(static_cast<unsigned char>(text[i]));
  };
  std::string out;
  size_t i = 0;
  for (; i < text.size() && (text[i] != '%' || (is_hex(i + 1) && is_hex(i + 2)));
       i += text[i] == '%' ? 3 : 1) {
    if (text[i] == '%') GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1));
    out += text[i] == '%'   ? absl::HexStringToBytes(text.substr(i + 1, 2))[0]
           : text[i] == '+' ? ' '
                            : text[i];
  }
  return Decoded("apoc.text.urldecode", i == text.size(), std::move(out));
}

template <bool kForUrl>
Result Base64Encode(EvalContext&, const Datum* args, size_t) {
  std::string text = absl::Base64Escape(args[0].string());
  if (kForUrl) {
    std::ranges::replace(text, '+', '-');
    std::ranges::replace(text, '/', '_');
  }
  return Datum::String(std::move(text));
}

Result Base64Decode(EvalContext&, const Datum* args, size_t) {
  std::string out;
  const bool valid = absl::Base64Unescape(args[0].string(), &out) ||
                     absl::WebSafeBase64Unescape(args[0].string(), &out);
  return Decoded("apoc.text.base64Decode", valid, std::move(out));
}

Result CharAt(EvalContext& context, const Datum* args, size_t) {
  int64_t place = 0;
  Datum found;
  GRAPHDB_RETURN_IF_ERROR(ForEachCodePoint(context, args[0].string(), [&](char32_t point) {
    if (place++ == args[1].integer()) found = Count(point);
    return absl::OkStatus();
  }));
  return found;
}

Result Code(EvalContext&, const Datum* args, size_t) {
  const int64_t number = args[0].integer();
  if (number < 0 || number > 0x10ffff || (number >= 0xd800 && number < 0xe000)) return Datum();
  return Text(TextOf(std::u32string(1, static_cast<char32_t>(number))));
}

// As in APOC, a negative number shows its lowest 32 bits.
Result HexValue(EvalContext&, const Datum* args, size_t) {
  const int64_t number = args[0].integer();
  if (number > UINT32_MAX) return Text(absl::StrFormat("%016X", number));
  return Text(absl::StrFormat("%0*X", number > UINT16_MAX ? 8 : 4, static_cast<uint32_t>(number)));
}

Result ByteCount(EvalContext& context, const Datum* args, size_t) {
  const std::string charset =
      absl::StrReplaceAll(absl::AsciiStrToUpper(args[1].string()), {{"-", ""}, {"_", ""}});
  if (charset == "UTF8") return Count(args[0].string().size());
  size_t points = 0;
  size_t units = 0;
  GRAPHDB_RETURN_IF_ERROR(ForEachCodePoint(context, args[0].string(), [&](char32_t point) {
    ++points;
    units += point > 0xffff ? 2 : 1;
    return absl::OkStatus();
  }));
  if (charset == "UTF16") return Count(units == 0 ? 0 : 2 * units + 2);  // with a byte order mark
  if (charset == "UTF16BE" || charset == "UTF16LE") return Count(2 * units);
  if (absl::StartsWith(charset, "UTF32")) return Count(4 * points);
  for (const absl::string_view narrow : {"ASCII", "USASCII", "ISO8859", "LATIN", "WINDOWS125"}) {
    if (absl::StartsWith(charset, narrow)) return Count(points);
  }
  return InvalidArgument("apoc.text.byteCount",
                         "the charset must be UTF-8, UTF-16, UTF-32, US-ASCII or one of ISO-8859");
}

// The distinct characters of a class such as "a-f0-9". A range must lie within ASCII.
absl::StatusOr<std::u32string> AlphabetOf(EvalContext& context, const std::u32string& valid) {
  std::set<char32_t> all;
  for (size_t i = 0; i < valid.size(); ++i) {
    const char32_t first = valid[i];
    if (i + 2 < valid.size() && valid[i + 1] == '-' && first <= valid[i + 2] && valid[i + 2] < 0x80)
      i += 2;
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1 + valid[i] - first));
    for (char32_t one = first; one <= valid[i]; ++one) all.insert(one);
  }
  return std::u32string(all.begin(), all.end());
}

Result RandomText(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::u32string points,
                           AlphabetOf(context, CodePointsOf(args[1].string())));
  const auto length =
      static_cast<size_t>(points.empty() ? 0 : std::max<int64_t>(args[0].integer(), 0));
  GRAPHDB_RETURN_IF_ERROR(AllowText(context, length));
  std::string chosen;
  for (size_t i = 0; i < length; ++i) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1));
    GRAPHDB_ASSIGN_OR_RETURN(const uint64_t drawn, Draw(context));
    AppendUtf8(points[drawn % points.size()], chosen);
  }
  return Datum::String(std::move(chosen));
}

constexpr FunctionSpec kApocTextFunctions[] = {
    Apoc("apoc.text.base64Decode(text :: STRING) :: STRING", "Decodes Base64.", Base64Decode),
    Apoc("apoc.text.base64Encode(text :: STRING) :: STRING", "Encodes a string in Base64.",
         Base64Encode<false>),
    Apoc("apoc.text.base64UrlDecode(url :: STRING) :: STRING",
         "Decodes the variant of Base64 for URLs.", Base64Decode),
    Apoc("apoc.text.base64UrlEncode(url :: STRING) :: STRING",
         "Encodes a string in the variant of Base64 for URLs.", Base64Encode<true>),
    Apoc("apoc.text.byteCount(text :: STRING, charset = \"UTF-8\" :: STRING) :: INTEGER",
         "The number of bytes in an encoding.", ByteCount),
    Apoc("apoc.text.camelCase(text :: STRING) :: STRING", "Joins the words likeThis.",
         CamelCase<false>),
    Apoc("apoc.text.capitalize(text :: STRING) :: STRING", "Puts the first letter in upper case.",
         FirstLetter<true>),
    Apoc("apoc.text.capitalizeAll(text :: STRING) :: STRING",
         "Puts the first letter of each word in upper case, and trims the string.",
         FirstLetters<TitleCaseOf>),
    Apoc("apoc.text.charAt(text :: STRING, index :: INTEGER) :: INTEGER",
         "The code point at a position.", CharAt),
    Apoc("apoc.text.clean(text :: STRING) :: STRING",
         "Keeps only letters and digits, in lower case and without accents.", Clean),
    Apoc("apoc.text.code(codepoint :: INTEGER) :: STRING", "The character of a code point.", Code),
    Apoc("apoc.text.compareCleaned(text1 :: STRING | NULL, text2 :: STRING | NULL) :: BOOLEAN",
         "Whether two strings are equal after apoc.text.clean().", CompareCleaned),
    Apoc("apoc.text.decapitalize(text :: STRING) :: STRING", "Puts the first letter in lower case.",
         FirstLetter<false>),
    Apoc("apoc.text.decapitalizeAll(text :: STRING) :: STRING",
         "Puts the first letter of each word in lower case, and trims the string.",
         FirstLetters<LowerCaseOf>),
    Apoc("apoc.text.format(text :: STRING, params :: LIST<ANY> | NULL, language = \"en\" :: "
         "STRING) :: STRING",
         "Fills in %s, %b, %d, %o, %x, %e, %f and %g as Java's String.format does. The language "
         "selects the separators of numbers.",
         Format),
    Apoc("apoc.text.hexValue(value :: INTEGER) :: STRING",
         "An integer in 4, 8 or 16 hexadecimal digits.", HexValue),
    Apoc("apoc.text.indexesOf(text :: STRING, lookup :: STRING | NULL, from = 0 :: INTEGER, to = "
         "-1 :: INTEGER) :: LIST<INTEGER>",
         "All positions at which a string occurs.", IndexOf<true>),
    Apoc("apoc.text.indexOf(text :: STRING, lookup :: STRING | NULL, from = 0 :: INTEGER, to = -1 "
         ":: INTEGER) :: INTEGER",
         "The first position at which a string occurs, or -1.", IndexOf<false>),
    Apoc("apoc.text.join(texts :: LIST<ANY>, delimiter :: STRING) :: STRING",
         "Joins the items with a delimiter between them.", Join),
    Apoc("apoc.text.lpad(text :: STRING, count :: INTEGER, delimiter = \" \" :: STRING) :: STRING",
         "Pads a string at its start to a length.", Pad<true>),
    Apoc("apoc.text.random(length :: INTEGER, valid = \"A-Za-z0-9\" :: STRING) :: STRING",
         "A random string, which is not suitable as a secret.", RandomText, kRandom),
    Apoc("apoc.text.regexGroups(text :: STRING | NULL, regex :: STRING | NULL) :: LIST<ANY>",
         "For each match, a list of the match and its groups.", RegexGroups),
    Apoc("apoc.text.regreplace(text :: STRING, regex :: STRING, replacement :: STRING) :: STRING",
         "The same as apoc.text.replace().", Replace),
    Apoc("apoc.text.repeat(item :: STRING, count :: INTEGER) :: STRING", "Repeats a string.",
         Repeat),
    Apoc("apoc.text.replace(text :: STRING, regex :: STRING, replacement :: STRING) :: STRING",
         "Replaces each match. $0 stands for the match, and $1, $2 and so on for its groups.",
         Replace),
    Apoc("apoc.text.rpad(text :: STRING, count :: INTEGER, delimiter = \" \" :: STRING) :: STRING",
         "Pads a string at its end to a length.", Pad<false>),
    Apoc("apoc.text.slug(text :: STRING, [delimiter :: STRING]) :: STRING",
         "Replaces what lies between words by a delimiter, by default a hyphen.", Slug),
    Apoc("apoc.text.snakeCase(text :: STRING) :: STRING", "Joins the words like-this.", SnakeCase),
    Apoc("apoc.text.split(text :: STRING, regex :: STRING, [limit :: INTEGER]) :: LIST<STRING>",
         "The parts between the matches, at most limit if that is positive. With 0 or no limit, "
         "empty parts at "
         "the end are dropped.",
         Split),
    Apoc("apoc.text.swapCase(text :: STRING) :: STRING", "Exchanges upper and lower case.",
         SwapCase),
    Apoc("apoc.text.toUpperCase(text :: STRING) :: STRING",
         "Joins the words LIKE_THIS. Each capital begins a word.", ConstantCase),
    Apoc("apoc.text.upperCamelCase(text :: STRING) :: STRING", "Joins the words LikeThis.",
         CamelCase<true>),
    Apoc("apoc.text.urldecode(text :: STRING) :: STRING", "Decodes the value of a form in a URL.",
         UrlDecode),
    Apoc("apoc.text.urlencode(text :: STRING) :: STRING",
         "Encodes a string as the value of a form in a URL.", UrlEncode),
};

}  // namespace
}  // namespace library

absl::Span<const FunctionSpec> ApocTextFunctions() { return library::kApocTextFunctions; }

}  // namespace graphdb::cypher
