#include "sim/examples/identities.h"

#include <algorithm>
#include <array>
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
constexpr char kFullContent[] =
    "MATCH (x:G@@) RETURN properties(x), x:L@@, "
    "apoc.coll.sort([(x)-[r]->(y) | [type(r), r.e, r.w, size(keys(r)), y.k]])";
constexpr char kPlainPlan[] = "/*+ plain */ ";
constexpr size_t kQueriesPerState = 6;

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
    drawn.push_back({line, sides.front(), sides.back()});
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

// The values at which a column kernel could differ from the evaluation of one row. A graph takes
// each property from a few neighbors in its list, so that equal and nearly equal values meet.
std::string DrawExtremes(uint64_t offset, uint64_t gaps, Random& rng) {
  static constexpr absl::string_view kLists[] = {
      "g: 0;-1;-9223372036854775808;9223372036854775807;9007199254740993;9007199254740992;"
      "-9007199254740993;4294967296",
      "h: -0.0;0.0;0.0 / 0;9223372036854775808.0;9007199254740992.0;-(0.0 / 0);-1.0 / 0;-1.0",
      "t: 'aaa';'aba';'aaaab';'aaaaa';'aaaaaaa';'aaaaaaaa';'aaaaaaaab';'\xc3\xa9'",
      "z: 1;1.0;true;[1];[1.0];'a';date('2024-02-29');date('1969-12-31')"};
  std::string text;
  for (const absl::string_view list : kLists) {
    const std::vector<absl::string_view> values = absl::StrSplit(list.substr(3), ';');
    const absl::string_view value = values[(offset + rng.Below(4)) % values.size()];
    if (!rng.Chance(gaps, 5)) absl::StrAppend(&text, ", ", list.substr(0, 3), value);
  }
  return text;
}

// Each property but k is missing from some nodes, or from none, so that its column has no nulls.
// Half of the graphs have a ring, whose length the bounds of a pattern then meet exactly.
std::string DrawDenseGraph(Random& rng) {
  const int64_t nodes = rng.Between(3, 7);
  const uint64_t gaps = rng.Below(3);
  const uint64_t offset = rng.Below(8);
  const auto maybe = [&](const std::string& entry) { return rng.Chance(gaps, 5) ? "" : entry; };
  std::vector<std::string> parts;
  for (int64_t k = 0; k < nodes; ++k) {
    std::string node = absl::StrCat("(n", k, ":G@@", Pick(rng, {"", ":L@@"}), " {k: ", k);
    node += maybe(", c: ?");
    node += maybe(", f: ? / 2.0 - 1");
    node += maybe(", s: " + Pick(rng, {"''", "'a'", "'ab'", "'ba'", "'a rather long text'"}));
    node += maybe(", v: " + Pick(rng, {"?", "?", "?.5", "'a'", "true", "[?]"}));
    node += DrawExtremes(offset, gaps, rng);
    parts.push_back(WithIntegers(node + "})", 0, 3, rng));
  }
  const int64_t ring = rng.Chance(1, 2) ? rng.Between(2, std::min<int64_t>(nodes, 5)) : 0;
  const int64_t count = std::max<int64_t>(ring, rng.Between(nodes - 1, nodes + 2));
  for (int64_t e = 0; e < count; ++e) {
    int64_t from = e < ring ? e : rng.Between(0, nodes - 1);
    int64_t to = e < ring ? (e + 1) % ring : rng.Between(0, nodes - 1);
    if (rng.Chance(1, 5)) std::swap(from, to);
    const std::string type = Pick(rng, {"T", "T", "T", "U"});
    const std::string weight = WithIntegers(maybe(", w: ?"), 0, 3, rng);
    parts.push_back(absl::StrCat("(n", from, ")-[:", type, " {e: ", e, weight, "}]->(n", to, ")"));
  }
  return "CALL () { CREATE " + absl::StrJoin(parts, ", ") + " } ";
}

std::string DrawCondition(absl::string_view node, Random& rng) {
  const std::string text =
      Pick(rng, {"true", "true", "_:L@@", "NOT _:L@@", "_.c = ?", "_.c <> ?", "_.k <= ?", "_.k > ?",
                 "_.f < ? - 1", "_.c IS NULL", "_.c IN [?, ?]", "_.s STARTS WITH 'a'", "_.v >= ?",
                 "(_.c > ? OR _.f > 0)", "(_.k = ? OR _:L@@)"});
  return WithIntegers(absl::StrReplaceAll(text, {{"_", node}}), 0, 3, rng);
}

// Replaces the placeholders that identities.txt describes, alike on both sides.
std::array<std::string, 2> DrawSides(const Identity& identity, Random& rng) {
  std::vector<std::pair<std::string, std::string>> values = {{"BAG(", "apoc.coll.sort("}};
  for (const std::string mark : {"~", "^"}) {
    const uint64_t direction = rng.Below(4);
    values.emplace_back("<" + mark, direction == 0 ? "<-" : "-");
    values.emplace_back(mark + ">", direction == 1 ? "->" : "-");
  }
  for (const char* name : {"$T", "$U"})
    values.emplace_back(name, Pick(rng, {"", "", ":T", ":T", ":U|T"}));
  for (const char* name : {"$x", "$y"})
    values.emplace_back(name, Pick(rng, {"c", "c", "f", "s", "v", "k"}));
  for (const char* name : {"$X", "$Y"}) values.emplace_back(name, Pick(rng, {"g", "h", "t", "z"}));
  for (const char* name : {"$D", "$E"}) values.emplace_back(name, Pick(rng, {"ASC", "DESC"}));
  for (const std::string node : {"a", "b"})
    values.emplace_back("$p" + node, DrawCondition(node, rng));
  const int64_t high = rng.Between(1, 4);
  values.emplace_back("$hi", absl::StrCat(high));
  values.emplace_back("$lo", absl::StrCat(rng.Chance(1, 2) ? 1 : rng.Between(0, high)));
  values.emplace_back("$i", absl::StrCat(rng.Between(0, 3)));
  values.emplace_back("$j", absl::StrCat(rng.Between(1, 4)));
  values.emplace_back("$op", Pick(rng, {"=", "<>", "<", "<=", ">", ">="}));
  const uint64_t salt = rng.Next();
  const auto expand = [&](absl::string_view side) {
    std::string text;
    bool inside = true;
    for (const absl::string_view part : absl::StrSplit(side, '`')) {
      inside = !inside;
      const std::vector<absl::string_view> options = absl::StrSplit(part, ';');
      const uint64_t choice = Random(salt + options.size()).Below(options.size());
      absl::StrAppend(&text, inside ? options[choice] : part);
    }
    return absl::StrReplaceAll(text, values);
  };
  return {expand(identity.left), expand(identity.right)};
}

// The right side runs without the optimizer, and therefore also without the read cache.
void AddSides(const Identity& identity, bool writes, bool on_copy, Random& rng, ExampleCase* out) {
  const auto [left, right] = DrawSides(identity, rng);
  ExampleStep step = WritingStep(left, identity.line);
  step.writes = writes;
  step.compared = true;
  step.ordered = left.find(" ORDER BY ", left.rfind("RETURN ")) != std::string::npos;
  out->steps.push_back(step);
  step.origin += " (expected from: " + left + ")";
  step.text = kPlainPlan + (on_copy ? OnCopy(right) : right);
  step.repeats = true;
  out->steps.push_back(std::move(step));
}

// The statement fails after some of its rows may have been sent.
ExampleCase DrawLateFailure(Random& rng) {
  const std::string rows = Pick(rng, {"3", "40", "1500"});
  ExampleStep step;
  step.origin = "a division by zero in the last row";
  step.text = absl::StrCat("UNWIND range(1, ", rows, ") AS x RETURN 1 / (", rows, " - x)");
  step.expected = "by zero";
  step.error = FindErrorClass("ArithmeticError", "DivisionByZero").value_or(ErrorClass());
  return {{step}};
}

}  // namespace

ExampleCase DrawPlansCase(Random& rng) {
  const std::string create = DrawDenseGraph(rng);
  ExampleCase drawn{{WritingStep(create + OnCopy(create), 0)}};
  for (const Identity& update : DrawIdentities("Updates", 2, rng)) {
    for (const Identity& query : DrawIdentities("Queries", kQueriesPerState, rng)) {
      AddSides(query, /*writes=*/false, /*on_copy=*/false, rng, &drawn);
    }
    AddSides(update, /*writes=*/true, /*on_copy=*/true, rng, &drawn);
    AddSides({update.line, kFullContent, kFullContent}, false, true, rng, &drawn);
  }
  return drawn;
}

ExampleCase DrawIdentityCase(Random& rng) {
  if (rng.Chance(1, 12)) return DrawLateFailure(rng);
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
