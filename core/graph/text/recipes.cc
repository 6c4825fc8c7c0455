#include "core/graph/text/recipes.h"

#include "absl/algorithm/container.h"
#include "core/graph/text/analyzer.h"

namespace graphdb::text {
namespace {

using enum Recipe::Step;

constexpr Recipe kFirstRecipes[] = {
    {"arabic"},
    {"armenian"},
    {"basque"},
    {.name = "catalan", .elided_bytes_max = 5},
    {"cjk", Tokens::kWordsAndPairs, kLower,
     "Words in lower case, and overlapping pairs of Chinese, Japanese and Korean characters."},
    {"danish"},
    {"dutch"},
    {"english", Tokens::kWords, kLower | kStop | kStem},
    {"finnish"},
    {.name = "french", .elided_bytes_max = 5},
    {"german"},
    {"greek"},
    {"hindi"},
    {"hungarian"},
    {"indonesian"},
    {"irish"},
    {.name = "italian", .elided_bytes_max = 5},
    {"keyword", Tokens::kWhole, 0, "The whole text is one term."},
    {"lithuanian"},
    {"nepali"},
    {"norwegian"},
    {"portuguese"},
    {"romanian"},
    {"russian"},
    {"serbian"},
    {"simple", Tokens::kLetters, kLower, "Runs of letters in lower case."},
    {"spanish"},
    {"standard", Tokens::kWords, kLower | kStop, "Words in lower case, without stop words."},
    {"standard-folding", Tokens::kWords, kLower | kStop | kFold,
     "Words in lower case, without accents and stop words."},
    {kDefaultAnalyzer, Tokens::kWords, kLower, "Words in lower case. This is the default."},
    {"stop", Tokens::kLetters, kLower | kStop,
     "Runs of letters in lower case, without stop words."},
    {"swedish"},
    {"tamil"},
    {"thai", Tokens::kWords, kLower, "The same as the default, which divides Thai into words."},
    {"turkish"},
    {"unicode_whitespace", Tokens::kBetweenSpaces, 0, "The same as whitespace."},
    {"whitespace", Tokens::kBetweenSpaces, 0, "What lies between white space, unchanged."},
};

constexpr unsigned kLight = kLower | kFold | kAffixes;
constexpr char kOfAddresses[] =
    "Words, URLs and e-mail addresses in lower case, without stop words.";

// Vowel signs and the tatweel go, and letters that writers interchange become one.
#define GRAPHDB_ARABIC_SIGNS "\u064b \u064c \u064d \u064e \u064f \u0650 \u0651 \u0652 \u0640 "
constexpr char kArabicLetters[] = GRAPHDB_ARABIC_SIGNS "آ>ا أ>ا إ>ا ى>ي ة>ه";
constexpr char kPersianLetters[] =
    GRAPHDB_ARABIC_SIGNS "\u0654 آ>ا أ>ا إ>ا ى>ي ی>ي ے>ي ک>ك ة>ه ۀ>ه ہ>ه";
constexpr char kSoraniLetters[] =
    GRAPHDB_ARABIC_SIGNS "ه\u200c>ە \u200c ي>ی ى>ی ك>ک ة>ە ه>ە ھ>ە ڕ>ر ڒ>ر";
#undef GRAPHDB_ARABIC_SIGNS

// The nukta and joiners go, and a nasal becomes the anusvara.
constexpr char kHindiLetters[] =
    "\u093c \u200c \u200d \u0901>\u0902 न\u094d>\u0902 \u0929>न \u0931>र \u0934>ळ \u0958>क "
    "\u0959>ख "
    "\u095a>ग \u095b>ज \u095c>ड \u095d>ढ \u095e>फ \u095f>य \u0945>\u0947 \u0949>\u094b ऑ>ओ ऍ>ए";
// Long vowels become short. The stemmer needs them.
constexpr char kHindiStemLetters[] =
    "\u094d \u0940>\u093f \u0942>\u0941 \u0948>\u0947 \u094c>\u094b आ>अ ई>इ ऊ>उ ऐ>ए औ>ओ";

// Those that version 2 adds or replaces.
constexpr Recipe kSecondRecipes[] = {
    {.name = "arabic", .steps = kLower | kDigits | kAffixes, .letters = kArabicLetters},
    {.name = "brazilian", .steps = kLight | kStem, .stemmer = "portuguese"},
    {.name = "bulgarian", .steps = kLower | kAffixes},
    {"cjk", Tokens::kWordsAndPairs, kWidth | kLower | kStop,
     "Words in lower case without stop words, and overlapping pairs of Chinese, Japanese and "
     "Korean characters."},
    {"classic", Tokens::kClassic, kLower | kPossessive | kStop,
     "Words, acronyms, host names, e-mail addresses and product numbers in lower case, without "
     "stop words."},
    {.name = "czech", .steps = kLower | kAffixes},
    {.name = "dutch", .steps = kLower | kAffixes | kStem},
    {"email", Tokens::kWordsAndAddresses, kLower | kStop, kOfAddresses},
    {.name = "english",
     .steps = kLower | kPossessive | kStop | kAffixes | kStem,
     .stemmer = "porter"},
    {.name = "french", .steps = kLight, .elided_bytes_max = 6},
    {.name = "galician", .steps = kLight | kStem, .unfolded = "ñ", .stemmer = "portuguese"},
    // An e after a vowel stands for an umlaut, but not in "Bauer", "Feuer" and "Quelle".
    {.name = "german", .steps = kLight, .letters = "ae>a oe>o ue>u aue>aue eue>eue que>que"},
    {.name = "greek", .letters = "ϊ>ι ΐ>ι"},  // Snowball would make them η
    {.name = "hindi",
     .steps = kLower | kDigits | kStem,
     .letters = kHindiLetters,
     .stem_letters = kHindiStemLetters},
    {.name = "irish", .steps = kMutation | kLower | kStem, .elided_bytes_max = 1},
    {.name = "italian", .steps = kLight, .elided_bytes_max = 5},
    {.name = "latvian", .steps = kLower | kAffixes},
    {.name = "nepali", .steps = kLower | kDigits | kStem},
    {.name = "persian",
     .steps = kNonJoiner | kLower | kDigits | kAffixes,
     .letters = kPersianLetters},
    {.name = "portuguese", .steps = kLight},
    {.name = "romanian", .letters = "ș>ş ț>ţ"},  // Snowball knows only the forms with a cedilla
    {.name = "sorani", .steps = kLower | kDigits | kAffixes, .letters = kSoraniLetters},
    {.name = "spanish", .steps = kLight, .unfolded = "ñ"},
    {.name = "standard-folding",
     .steps = kLower | kStop | kFold,
     .description = "Words in lower case, without accents and stop words.",
     .letters = "’>' ‘>' ħ>h ŧ>t ŋ>n ĸ>q ƒ>f ə>a ɛ>e ɔ>o ɓ>b ɗ>d ɖ>d ƙ>k ɲ>n ƴ>y ɨ>i ʉ>u"},
    {.name = "tamil", .steps = kLower | kDigits | kStem},
    {"thai", Tokens::kWords, kLower | kDigits, "Words in lower case, with the digits of ASCII."},
    {.name = "turkish",
     .steps = kDotlessI | kLower | kApostrophe | kStem,
     .letters = "ı\u0307>i i\u0307>i"},
    {"url", Tokens::kWordsAndAddresses, kLower | kStop, kOfAddresses},
    {"url_or_email", Tokens::kWordsAndAddresses, kLower | kStop, kOfAddresses},
};

}  // namespace

const Recipe* FindRecipe(absl::string_view name, uint32_t version) {
  if (version > kAnalyzerVersion) return nullptr;
  for (const Recipe& recipe : kSecondRecipes) {
    if (version > 1 && recipe.name == name) return &recipe;
  }
  for (const Recipe& recipe : kFirstRecipes) {
    if (recipe.name == name) return &recipe;
  }
  return nullptr;
}

std::vector<const Recipe*> RecipesOf(uint32_t version) {
  std::vector<const Recipe*> all;
  const auto add_if_used = [&](const Recipe& recipe) {
    if (FindRecipe(recipe.name, version) == &recipe) all.push_back(&recipe);
  };
  absl::c_for_each(kFirstRecipes, add_if_used);
  absl::c_for_each(kSecondRecipes, add_if_used);
  absl::c_sort(all, [](const Recipe* a, const Recipe* b) {
    return absl::string_view(a->name) < absl::string_view(b->name);
  });
  return all;
}

}  // namespace graphdb::text
