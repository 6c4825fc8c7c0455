#include "sim/examples/identities.h"

#include <initializer_list>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "sim/examples/case_texts.h"

namespace graphdb::sim {
namespace {

constexpr char kIdentityFile[] = "sim/examples/identities.txt";
constexpr int kBindings = 3;  // rows of variables in one statement
constexpr int kGraphNodes = 5;
constexpr char kGraphContent[] =
    "COLLECT { MATCH (x:G@@) RETURN [x.k, x.c, size(keys(x)), x:L@@, COLLECT { MATCH (x)-[r]->(y) "
    "RETURN [type(r), r.w, size(keys(r)), y.k] AS z ORDER BY z }] AS o ORDER BY o }";

struct Identity {
  int line = 0;
  absl::string_view left;
  absl::string_view right;
};

std::vector<Identity> DrawIdentities(absl::string_view section, size_t count, Random& rng) {
  std::vector<std::pair<int, absl::string_view>> lines;
  int number = 0;
  bool inside = false;
  for (absl::string_view line : absl::StrSplit(IdentityText(), '\n')) {
    ++number;
    if (absl::StartsWith(line, "## ")) inside = line.substr(3) == section;
    if (inside && !line.empty() && line[0] != '#') lines.emplace_back(number, line);
  }
  std::vector<Identity> drawn;
  while (drawn.size() < count) {
    const auto& [line, text] = lines[rng.Below(lines.size())];
    const std::vector<absl::string_view> sides = absl::StrSplit(text, " == ");
    drawn.push_back({line, sides.at(0), sides.at(1)});
  }
  return drawn;
}

std::string Pick(Random& rng, std::initializer_list<const char*> choices) {
  return choices.begin()[rng.Below(choices.size())];
}

// Replaces each `?` by a drawn integer.
std::string WithIntegers(absl::string_view text, int64_t least, int64_t most, Random& rng) {
  std::string out;
  for (const char c : text)
    out += c == '?' ? absl::StrCat(rng.Between(least, most)) : std::string(1, c);
  return out;
}

std::string DrawVariable(char name, Random& rng) {
  const auto among = [name](absl::string_view names) { return absl::StrContains(names, name); };
  if (among("ij")) return WithIntegers("?", name == 'i' ? 0 : -3, 4, rng);
  if (among("f")) return WithIntegers("? / 8.0", -40, 40, rng);
  if (among("lm") && rng.Chance(1, 6)) return "[]";
  if (among("lmn"))
    return WithIntegers(Pick(rng, {"[?]", "[?, ?]", "[?, ?, ?]", "[?, ?, ?, ?, ?, ?]"}), -1, 4,
                        rng);
  if (among("pq"))
    return WithIntegers(Pick(rng, {"{}", "{a: ?}", "{b: ?, c: ?}", "{a: ?, b: ?, c: ?}"}), 0, 3,
                        rng);
  if (among("u"))
    return WithIntegers("duration({months: ?, days: ?, hours: ?, seconds: ?, milliseconds: ?})",
                        -30, 30, rng);
  if (among("de")) {
    const int64_t ms = rng.Between(-1'000'000'000'000, 2'000'000'000'000);
    return absl::StrCat("datetime({epochMillis: ", ms, ", timezone: '",
                        Pick(rng, {"Z", "+05:30", "-08:00"}), "'})");
  }
  if (among("v"))
    return Pick(rng, {"null", "true", "1", "-2.5", "'7'", "'false'", "'x'", "[1]", "{a: 1}"});
  std::string text;
  for (uint64_t left = name == 's' ? rng.Below(7) : 1 + rng.Below(2); left > 0; --left) {
    text += Pick(rng, {"a", "a", "a", "b", "B", " ", "\xc3\xa9", "\""});
  }
  return "'" + text + "'";
}

// Returns clauses that bind each of the variables in kBindings rows.
std::string DrawBindings(absl::string_view names, Random& rng) {
  std::string text = absl::StrCat("UNWIND range(0, ", kBindings - 1, ") AS row WITH row");
  for (const char name : names) {
    std::vector<std::string> values(kBindings);
    for (std::string& value : values) value = DrawVariable(name, rng);
    absl::StrAppend(&text, ", [", absl::StrJoin(values, ", "), "][row] AS ", std::string(1, name));
  }
  return text;
}

// The statement lists the identities whose sides differ. JSON decides for values that contain null.
ExampleStep CompareSides(absl::string_view bindings, int rows,
                         const std::vector<Identity>& identities) {
  const std::string pairs =
      absl::StrJoin(identities, ", ", [](std::string* out, const Identity& one) {
        absl::StrAppend(out, "{line: ", one.line, ", row: row, left: ", one.left,
                        ", right: ", one.right, "}");
      });
  ExampleStep step;
  step.origin = kIdentityFile;
  for (const Identity& one : identities) absl::StrAppend(&step.origin, ":", one.line);
  step.text =
      absl::StrCat(bindings, " UNWIND [", absl::StrReplaceAll(pairs, {{"BAG(", "apoc.coll.sort("}}),
                   "] AS pair RETURN count(*) AS compared, collect(CASE WHEN NOT "
                   "coalesce(pair.left = pair.right, "
                   "apoc.convert.toJson(pair.left) = apoc.convert.toJson(pair.right)) THEN pair "
                   "END) AS unequal");
  step.expected =
      absl::StrCat("compared | unequal ;; ", rows * std::ssize(identities), " | [] ;; **");
  return step;
}

ExampleStep WritingStep(std::string text, int line) {
  ExampleStep step;
  step.origin = absl::StrCat(kIdentityFile, ":", line);
  step.text = std::move(text);
  step.expected = "**";
  step.writes = true;
  return step;
}

std::string OnCopy(absl::string_view text) { return absl::StrReplaceAll(text, {{"G@@", "H@@"}}); }

// Creates a graph and a copy of it, reads the graph, and then changes each in its own way.
ExampleCase DrawGraphCase(Random& rng) {
  std::vector<std::string> parts;
  for (int k = 0; k < kGraphNodes; ++k) {
    parts.push_back(absl::StrCat("(n", k, ":G@@", Pick(rng, {"", ":L@@"}), " {k: ", k, ", c: ?})"));
  }
  for (int64_t left = rng.Between(4, 7); left > 0; --left) {
    parts.push_back("(n?)-[:" + Pick(rng, {"T", "T", "U"}) + " {w: ?}]->(n?)");
  }
  const std::string create = WithIntegers("CALL () { CREATE " + absl::StrJoin(parts, ", ") + " } ",
                                          0, kGraphNodes - 1, rng);
  const std::string ends = " MATCH (a:G@@ {k: (row + ?) % 5}), (b:G@@ {k: (a.k + 1 + ?) % 5}) ";
  const Identity write = DrawIdentities("Writes", 1, rng)[0];
  const std::string bindings = DrawBindings("i", rng);
  const std::string start = WithIntegers("WITH ? AS row, ? AS i" + ends, 0, 3, rng);
  const std::string copy = OnCopy(kGraphContent);
  const std::string match = WithIntegers(ends, 0, 3, rng);
  return {{WritingStep(create + OnCopy(create), write.line),
           CompareSides(bindings + match, kBindings, DrawIdentities("Graphs", 3, rng)),
           WritingStep(absl::StrCat(start, write.left, " FINISH"), write.line),
           WritingStep(OnCopy(absl::StrCat(start, write.right, " FINISH")), write.line),
           CompareSides("WITH 0 AS row", 1, {{write.line, kGraphContent, copy}})}};
}

}  // namespace

ExampleCase DrawIdentityCase(Random& rng) {
  if (rng.Chance(1, 3)) return DrawGraphCase(rng);
  const std::string bindings = DrawBindings("ijflmnpqstvdeu", rng);
  return {{CompareSides(bindings, kBindings, DrawIdentities("Values", 8, rng))}};
}

ExampleSet IdentityFiles() {
  ExampleSet set;
  SimCsvFiles::Rows& rows = set.files["squares.csv"].rows;
  rows.push_back({"k", "square"});
  for (int k = 1; k <= 9; ++k) {
    rows.push_back({absl::StrCat(k), absl::StrCat(k * k)});
    if (k % 3 == 0) rows.back().back().reset();
  }
  return set;
}

}  // namespace graphdb::sim
