#include "core/cypher/expression/java_classes.h"

#include <unicode/uchar.h>

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace graphdb::cypher {
namespace {

// The sets are in ICU's notation.
struct NamedClass {
  absl::string_view name;
  absl::string_view unicode;
  absl::string_view ascii = {};  // empty: the name is not one of POSIX
};

constexpr NamedClass kNamedClasses[] = {
    {"Lower", "[:Lowercase:]", "[a-z]"},
    {"Upper", "[:Uppercase:]", "[A-Z]"},
    {"ASCII", "[:ASCII:]", "[:ASCII:]"},
    {"Alpha", "[:Alphabetic:]", "[a-zA-Z]"},
    {"Digit", "[:Nd:]", "[0-9]"},
    {"Alnum", "[[:Alphabetic:][:Nd:]]", "[a-zA-Z0-9]"},
    {"Punct", "[:P:]", R"([[\x21-\x7e]-[a-zA-Z0-9]])"},
    {"Graph", "[:graph:]", R"([\x21-\x7e])"},
    {"Print", "[:print:]", R"([\x20-\x7e])"},
    {"Blank", "[:blank:]", R"([\x20\t])"},
    {"Cntrl", "[:Cc:]", R"([\x00-\x1f\x7f])"},
    {"XDigit", "[:xdigit:]", "[0-9a-fA-F]"},
    {"Space", "[:White_Space:]", R"([\x20\t-\r])"},
    {"Word", "[[:Alphabetic:][:M:][:Nd:][:Pc:][:Join_Control:]]", "[a-zA-Z0-9_]"},
    {"L1", R"([\x00-\xff])"},
    {"LD", "[[:L:][:Nd:]]"},
    {"all", "[:Any:]"},
    {"javaLowerCase", "[:Lowercase:]"},
    {"javaUpperCase", "[:Uppercase:]"},
    {"javaTitleCase", "[:Lt:]"},
    {"javaAlphabetic", "[:Alphabetic:]"},
    {"javaIdeographic", "[:Ideographic:]"},
    {"javaDigit", "[:Nd:]"},
    {"javaLetter", "[:L:]"},
    {"javaLetterOrDigit", "[[:L:][:Nd:]]"},
    {"javaSpaceChar", "[:Z:]"},
    {"javaWhitespace", R"([[[:Z:]\t-\r\x1c-\x1f]-[\u00a0\u2007\u202f]])"},
    {"javaISOControl", "[:Cc:]"},
    {"javaMirrored", "[:Bidi_Mirrored:]"},
};

std::optional<icu::UnicodeSet> SetOf(absl::string_view notation) {
  UErrorCode error = U_ZERO_ERROR;
  const icu::UnicodeSet set(
      icu::UnicodeString::fromUTF8({notation.data(), static_cast<int32_t>(notation.size())}),
      error);
  return U_SUCCESS(error) != 0 ? std::optional(set) : std::nullopt;
}

bool IsNameCharacter(char c) { return absl::ascii_isalnum(c) || absl::StrContains("_= -", c); }

}  // namespace

std::optional<icu::UnicodeSet> JavaClassNamed(absl::string_view name, bool unicode) {
  if (name.empty() || !std::ranges::all_of(name, IsNameCharacter)) return std::nullopt;
  if (absl::ConsumePrefix(&name, "In")) return SetOf(absl::StrCat("[:blk=", name, ":]"));
  const bool is_property = absl::ConsumePrefix(&name, "Is");
  for (const NamedClass& known : kNamedClasses) {
    if (!absl::EqualsIgnoreCase(known.name, name)) continue;
    return SetOf(unicode || is_property || known.ascii.empty() ? known.unicode : known.ascii);
  }
  return SetOf(absl::StrCat("[:", name, ":]"));
}

std::optional<icu::UnicodeSet> JavaClassOfLetter(char letter, bool unicode) {
  std::optional<icu::UnicodeSet> set;
  switch (absl::ascii_tolower(letter)) {
    case 'd':
      set = JavaClassNamed("Digit", unicode);
      break;
    case 's':
      set = JavaClassNamed("Space", unicode);
      break;
    case 'w':
      set = JavaClassNamed("Word", unicode);
      break;
    case 'h':
      set = SetOf(R"([[:Zs:]\t\u180e])");
      break;
    case 'v':
      set = SetOf(R"([\n-\r\u0085\u2028\u2029])");
      break;
    default:
      break;
  }
  if (set.has_value() && absl::ascii_isupper(letter)) set->complement();
  return set;
}

icu::UnicodeSet InEveryCase(const icu::UnicodeSet& named) {
  constexpr std::pair<absl::string_view, absl::string_view> kCases[] = {
      {"[:Ll:]", "[:LC:]"},
      {"[:Lu:]", "[:LC:]"},
      {"[:Lt:]", "[:LC:]"},
      {"[:Lowercase:]", "[:Cased:]"},
      {"[:Uppercase:]", "[:Cased:]"}};
  for (const auto& [one, all] : kCases) {
    if (SetOf(one) == named) return SetOf(all).value_or(named);
  }
  return named;
}

void AddOtherCases(bool unicode, icu::UnicodeSet* letters) {
  if (unicode) {
    letters->closeOver(USET_CASE_INSENSITIVE).removeAllStrings();
    return;
  }
  for (UChar32 lower = 'a', upper = 'A'; lower <= 'z'; ++lower, ++upper) {
    if (letters->contains(lower) != 0 || letters->contains(upper) != 0)
      letters->add(lower).add(upper);
  }
}

}  // namespace graphdb::cypher
