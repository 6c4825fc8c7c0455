#include "sim/statements/path_statement.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace graphdb::sim {
namespace {

using PathAsks = NaivePaths::Asks;

// The model lists every trail of so many relationships, in every division among the legs.
constexpr int64_t kPathWindow = 6;

NaivePaths::Except DrawExcept(Random& rng) {
  return rng.Chance(1, 6) ? NaivePaths::Except(rng.Between(0, 3)) : std::nullopt;
}

NaivePaths::Leg DrawPathLeg(Random& rng) {
  constexpr std::pair<uint64_t, uint64_t> kBounds[] = {{1, Hop::kEndless},
                                                       {1, Hop::kEndless},
                                                       {0, Hop::kEndless},
                                                       {2, Hop::kEndless},
                                                       {0, 2},
                                                       {1, 3},
                                                       {2, 2},
                                                       {1, 5}};
  NaivePaths::Leg leg;
  leg.quantified = rng.Chance(5, 6);
  if (leg.quantified) std::tie(leg.least, leg.most) = kBounds[rng.Below(std::size(kBounds))];
  leg.steps.resize(leg.quantified && rng.Chance(1, 4) ? 2 : 1);
  for (NaivePaths::Step& step : leg.steps) {
    if (rng.Chance(1, 3)) step.direction = static_cast<Hop::Direction>(rng.Below(2));
    if (rng.Chance(1, 6)) step.type = "R";
    step.relationship = DrawExcept(rng);
    if (leg.quantified) step.node = DrawExcept(rng);
  }
  leg.ascends = leg.steps.size() > 1 && rng.Chance(1, 3);
  leg.end = DrawExcept(rng);
  return leg;
}

std::string NodeTestText(absl::string_view name, NaivePaths::Except except) {
  return except ? absl::StrCat(" WHERE ", name, ".k % 4 <> ", *except) : "";
}

// The names of its relationships are r0x0, r0x1 and so on, if it is leg 0.
std::string PathLegText(const NaivePaths& paths, size_t number) {
  const NaivePaths::Leg& leg = paths.legs[number];
  std::string text;
  for (size_t i = 0; i < leg.steps.size(); ++i) {
    const NaivePaths::Step& step = leg.steps[i];
    const std::string r = absl::StrCat("r", number, "x", i);
    const std::string n = absl::StrCat("n", number, "x", i);
    absl::StrAppend(&text, step.direction == Hop::Direction::kIn ? "<-[" : "-[", r,
                    step.type.empty() ? "" : ":", step.type, " WHERE ", paths.first_e, " <= ", r,
                    ".e <= ", paths.last_e);
    if (step.relationship) absl::StrAppend(&text, " AND ", r, ".e % 4 <> ", *step.relationship);
    absl::StrAppend(&text, step.direction == Hop::Direction::kOut ? "]->" : "]-");
    if (!leg.quantified || (leg.steps.size() == 1 && !step.node)) break;
    absl::StrAppend(&text, "(", n, NodeTestText(n, step.node), ")");
  }
  if (!leg.quantified) return text;
  if (leg.ascends) absl::StrAppend(&text, " WHERE r", number, "x0.e < r", number, "x1.e");
  if (leg.steps.size() > 1 || leg.steps[0].node) text = absl::StrCat(" (()", text, ")");
  return absl::StrCat(text, "{", leg.least, ",",
                      leg.most == Hop::kEndless ? "" : absl::StrCat(leg.most), "}");
}

std::string PathPatternText(const NaivePaths& paths) {
  std::string text = absl::StrCat("p = (a:", paths.label, ")");
  for (size_t i = 0; i < paths.legs.size(); ++i) {
    const bool last = i + 1 == paths.legs.size();
    const std::string end = !last ? absl::StrCat("m", i) : paths.closed ? "a" : "b";
    absl::StrAppend(&text, PathLegText(paths, i), "(", end, last ? ":" + paths.label : "",
                    NodeTestText(end, paths.legs[i].end), ")");
  }
  std::vector<std::string> tests;
  if (paths.least_length > 0) tests.push_back(absl::StrCat("length(p) >= ", paths.least_length));
  if (paths.every_node) {
    tests.push_back(absl::StrCat("all(x IN nodes(p)", NodeTestText("x", paths.every_node), ")"));
  }
  if (paths.some_relationship) {
    tests.push_back(
        absl::StrCat("any(x IN relationships(p) WHERE x.e % 4 = ", *paths.some_relationship, ")"));
  }
  return absl::StrCat(text, tests.empty() ? "" : " WHERE ", absl::StrJoin(tests, " AND "));
}

// The numbers of the relationships of a leg, in their order.
std::string LegNumbersText(const NaivePaths::Leg& leg, size_t number) {
  const std::string r = absl::StrCat("r", number, "x");
  if (!leg.quantified) return absl::StrCat("[", r, "0.e]");
  if (leg.steps.size() == 1) return absl::StrCat("[x IN ", r, "0 | x.e]");
  return absl::StrCat("reduce(s = [], i IN range(0, size(", r, "0) - 1) | s + [", r, "0[i].e, ", r,
                      "1[i].e])");
}

Statement DrawPathStatement(const StatementPlace& place, Random& rng) {
  Statement statement;
  NaivePaths& paths = statement.query.paths.emplace();
  paths.label = place.label;
  // The first relationships were created together, between a few nodes.
  const int64_t latest = std::max<int64_t>(1, place.next_e - kPathWindow);
  paths.first_e = rng.Chance(1, 2) ? 1 : rng.Between(1, latest);
  paths.last_e = paths.first_e + kPathWindow - 1;
  paths.legs.resize(rng.Chance(3, 5) ? 1 : 2);
  for (NaivePaths::Leg& leg : paths.legs) leg = DrawPathLeg(rng);
  paths.closed = rng.Chance(1, 8);
  paths.ends_bound = !paths.closed && rng.Chance(1, 3);
  if (rng.Chance(1, 8)) paths.least_length = 2 + rng.Below(2);
  paths.every_node = DrawExcept(rng);
  paths.some_relationship = DrawExcept(rng);
  paths.asks = static_cast<PathAsks>(rng.Below(5));
  paths.count = rng.Chance(1, 2) ? 1 : 2 + rng.Below(2);
  statement.columns = {"c0", "c1", "c2", "c3"};
  if (paths.asks == PathAsks::kStarts) statement.columns.resize(1);
  if (paths.asks == PathAsks::kEnds) statement.columns.resize(2);
  return statement;
}

}  // namespace

void MayAskForPaths(const StatementPlace& place, Random rng, Statement* statement) {
  if (statement->writes || statement->command || statement->plain_plan) return;
  Random paths(StreamSeed(rng.Next(), "paths", 0));
  if (!statement->refused.empty() || !paths.Chance(1, 6)) return;
  *statement = DrawPathStatement(place, paths);
}

std::string ToCypher(const NaivePaths& paths) {
  const std::string pattern = PathPatternText(paths);
  if (paths.asks == PathAsks::kStarts) {
    return absl::StrCat("MATCH (a:", paths.label, ") WHERE EXISTS { MATCH ", pattern,
                        " } RETURN a.k AS c0");
  }
  // Only nodes with a relationship of the window are paired, and each node with itself.
  const std::string before =
      !paths.ends_bound
          ? ""
          : absl::StrCat("MATCH (x:", paths.label, ")-[w]-() WHERE ", paths.first_e,
                         " <= w.e <= ", paths.last_e,
                         " WITH collect(DISTINCT x) AS near MATCH (a:", paths.label,
                         ") UNWIND CASE WHEN a IN near THEN near ELSE [a] END AS b WITH a, b ");
  const std::string ends = absl::StrCat("a.k AS c0, ", paths.closed ? "a" : "b", ".k AS c1");
  if (paths.asks == PathAsks::kEnds) {
    return absl::StrCat(before, "MATCH ", pattern, " RETURN DISTINCT ", ends);
  }
  std::vector<std::string> legs;
  legs.reserve(paths.legs.size());
  for (size_t i = 0; i < paths.legs.size(); ++i) legs.push_back(LegNumbersText(paths.legs[i], i));
  const bool any = paths.asks == PathAsks::kAny;
  return absl::StrCat(before, any ? "MATCH ANY " : "MATCH SHORTEST ", paths.count,
                      paths.asks == PathAsks::kGroups ? " GROUPS (" : " (", pattern, ") RETURN ",
                      ends, any ? ", 0" : ", length(p)", " AS c2, [", absl::StrJoin(legs, ", "),
                      "] AS c3");
}

}  // namespace graphdb::sim
