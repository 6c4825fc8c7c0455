#include "core/graph/text/affixes.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "core/graph/text/characters.h"

namespace graphdb::text {
namespace {

// The article with what may precede it, then pronouns, numbers and the feminine.
constexpr Affixes kArabic[] = {{2, "وال فال بال كال ال لل", true},
                               {3, "و", true},
                               {2, "ها"},
                               {2, "ات ان ون ين"},
                               {2, "يه ه ي"},
                               {2, "ي"}};

// Snowball follows. It knows these endings only with their accents.
constexpr Affixes kBrazilian[] = {
    {2, "oes>ao aes>ao ns>m"},
    {4, "acao>ar encias>ente encia>ente aveis>ar avel>ar iveis>ir ivel>ir"},
    {3,
     "avamos>ar assemos>ar essemos>er issemos>ir ariamos>ar eriamos>er iriamos>ir aramos>ar "
     "eramos>er iramos>ir asseis>ar esseis>er isseis>ir arieis>ar erieis>er irieis>ir ieis>er "
     "arao>ar erao>er irao>ir"}};

// The article, the plural, and the vowel that some forms lose.
constexpr Affixes kBulgarian[] = {
    {3, "ият ът ят ия"},    {3, "ата>а ята>я ото>о ето>е ите>и тта>т ета>е ете>е"},
    {3, "ове еве ища ище"}, {2, "ци>к зи>г"},
    {3, "и а я о е"},       {2, "ен>н ък>к ъл>л ър>р ец>к ц>к з>г"}};

// Cases, possessives, the consonants that alternate, and the vowel that some forms lose.
constexpr Affixes kCzech[] = {
    {3,
     "atech ětem etem atům ého ému ích ých ími ými ách ech ich ami emi ěmi ama ata aty ovi ové "
     "ám em ém ím ým ům ou mi at es a á e é ě i í o u ů y ý"},
    {3, "ov ův in"},
    {1, "čt>ck št>sk c>k č>k z>h ž>h"},
    {1,
     "eb>b ec>c ed>d eh>h ek>k el>l em>m en>n ep>p er>r es>s et>t ev>v eň>ň eř>ř eš>š "
     "ůb>ob ůd>od ůh>oh ůj>oj ůl>ol ům>om ůn>on ůr>or ůs>os ův>ov"}};

// Snowball follows, which misses these irregular nouns.
constexpr Affixes kDutch[] = {{0, "kinderen>kind eieren>ei fiets>fietsen"}};

// Snowball follows, with Porter's algorithm as he published it. He later added these two rules.
constexpr Affixes kEnglish[] = {{2, "logies>log logy>log bly>ble"}};

// The plural, derived nouns and adverbs, the feminine, and the infinitive.
constexpr Affixes kFrench[] = {
    {3, "eaux>eau aux>al x s"},
    {2, "trice>teur"},
    {3, "issement>i issante>i issant>i ivement>if ement ification>ifi ificateur>ifi"},
    {4, "alisation>el isation isateur ation ateur ative atif"},
    {3, "teuse>t teur>t euse>eu iere>i ive>if"},
    {4, "r"},
    {4, "e"},
    {4, "e"},
    {2, "ll>l mm>m nn>n pp>p rr>r ss>s tt>t ff>f"}};

// Snowball's Portuguese follows.
constexpr Affixes kGalician[] = {
    {2, "ns>n ais>al eis>el ois>ol"},
    {4, "acion>ar encias>ente encia>ente abel>ar ables>ar able>ar ibel>ir ibles>ir ible>ir"},
    {3, "iños>o iñas>a iño>o iña>a mos des ches che stes ron>r an>a en>e as>a es>e"},
    {3, "aba>ar ase>ar ese>er ise>ir are>ar ere>er ire>ir ai>ar"}};

// Cases and numbers, then degrees. An s is an ending only after certain consonants.
constexpr Affixes kGerman[] = {
    {3, "ern em en er es e bs>b ds>d fs>f gs>g hs>h ks>k ls>l ms>m ns>n ts>t"},
    {3, "est en er"},
    {2, "bst>b dst>d fst>f gst>g hst>h kst>k lst>l mst>m nst>n tst>t"}};

constexpr Affixes kItalian[] = {{3, "ia ie ii io he hi a e i o"}};

// The declensions, then the consonants that alternate.
constexpr Affixes kLatvian[] = {
    {3,
     "ajiem ajām ajam ajai ajos ajās ajā iem ais ām ēm īm am em im um ai ei ij ie ās ēs "
     "īs ūs as es is os us ā ē ī ū a e i o u s š"},
    {1, "šņ>sn žņ>zn šļ>sl žļ>zl ļņ>ln ļļ>ll bj>b mj>m pj>p vj>v č>c ļ>l ņ>n"}};

constexpr Affixes kPersian[] = {{3, "هاي ها ترين تر ات ان"}};

// The plural, adverbs, the feminine, and the last vowel.
constexpr Affixes kPortuguese[] = {{0, "meses>mes paises>pais"},
                                   {1, "oes>ao aes>ao"},
                                   {2, "res>r zes>z ais>al eis>el ois>ol ns>m"},
                                   {3, "eses>e s"},
                                   {3, "mente"},
                                   {3, "ona>ao ora>or esa>e"},
                                   {4, "a e o"}};

// Postpositions and pronouns, then the article and the plural.
constexpr Affixes kSorani[] = {{3, "دا مان تان یان"},
                               {2, "یەکانی ەکانی یەکان ەکان یەکەی ەکەی یەکە ەکە یەکی ێکی یەک ێک"},
                               {3, "یانی انی یانە انە ان ایە ەیە ە ی"}};

constexpr Affixes kSpanish[] = {{2, "ceses>z ces>z ce>z"}, {3, "eses as es os a e o"}};

constexpr std::pair<absl::string_view, absl::Span<const Affixes>> kLanguages[] = {
    {"arabic", kArabic},         {"brazilian", kBrazilian}, {"bulgarian", kBulgarian},
    {"czech", kCzech},           {"dutch", kDutch},         {"english", kEnglish},
    {"french", kFrench},         {"galician", kGalician},   {"german", kGerman},
    {"italian", kItalian},       {"latvian", kLatvian},     {"persian", kPersian},
    {"portuguese", kPortuguese}, {"sorani", kSorani},       {"spanish", kSpanish}};

void ApplyStep(const Affixes& step, std::string* word) {
  const size_t length = CharactersOf(*word);
  for (const absl::string_view rule : absl::StrSplit(step.rules, ' ')) {
    const absl::string_view affix = rule.substr(0, rule.find('>'));
    const bool fits = step.prefixes ? absl::StartsWith(*word, affix) : absl::EndsWith(*word, affix);
    if (!fits || length < CharactersOf(affix) + step.kept) continue;
    const absl::string_view other = affix == rule ? "" : rule.substr(affix.size() + 1);
    word->replace(step.prefixes ? 0 : word->size() - affix.size(), affix.size(), other.data(),
                  other.size());
    return;
  }
}

}  // namespace

void RemoveAffixes(absl::Span<const Affixes> steps, std::string* word) {
  for (const Affixes& step : steps) ApplyStep(step, word);
}

absl::Span<const Affixes> AffixesOf(absl::string_view language) {
  for (const auto& [name, steps] : kLanguages) {
    if (name == language) return steps;
  }
  return {};
}

}  // namespace graphdb::text
