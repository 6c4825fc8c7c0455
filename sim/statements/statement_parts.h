// Shorthands for building the parts of a statement.
//
// Pure functions; thread-safe.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/model/naive_query.h"
#include "sim/statements/expression_draw.h"

namespace graphdb::sim {

inline NaiveClause ClauseOf(NaiveClause::Kind kind) {
  NaiveClause clause;
  clause.kind = kind;
  return clause;
}

inline NaivePlace Named(std::string name) {
  NaivePlace place;
  place.name = std::move(name);
  return place;
}

inline NaivePattern Alone(NaivePlace place) {
  NaivePattern pattern;
  pattern.places.push_back(std::move(place));
  return pattern;
}

inline NaivePattern Between(NaivePlace from, Hop hop, NaivePlace to) {
  NaivePattern pattern;
  pattern.places = {std::move(from), std::move(to)};
  pattern.hops.push_back(std::move(hop));
  return pattern;
}

// MATCH, OPTIONAL MATCH, CREATE or MERGE.
inline NaiveClause ClauseOf(NaiveClause::Kind kind, NaivePattern pattern) {
  NaiveClause clause = ClauseOf(kind);
  clause.patterns.push_back(std::move(pattern));
  return clause;
}

inline NaiveClause UnwindAs(Expression list, std::string name) {
  NaiveClause unwind = ClauseOf(NaiveClause::Kind::kUnwind);
  unwind.list = std::move(list);
  unwind.name = std::move(name);
  return unwind;
}

inline NaiveItem Column(Expression of, NaiveItem::Aggregate aggregate = {}) {
  NaiveItem item;
  item.of = std::move(of);
  item.aggregate = aggregate;
  return item;
}

inline NaiveItem CountRows() { return Column({}, NaiveItem::Aggregate::kRows); }

// WITH or RETURN. The columns are named by `prefix` and their position.
inline NaiveClause Projection(NaiveClause::Kind kind, std::vector<NaiveItem> items,
                              absl::string_view prefix = "c") {
  NaiveClause clause = ClauseOf(kind);
  clause.items = std::move(items);
  for (size_t i = 0; i < clause.items.size(); ++i) clause.items[i].name = absl::StrCat(prefix, i);
  return clause;
}

inline NaiveClause WithOnly(const std::string& variable) {
  NaiveClause with = ClauseOf(NaiveClause::Kind::kWith);
  with.items = {Column(ExpressionDraw::Variable(variable))};
  with.items[0].name = variable;
  return with;
}

inline NaiveSet Assignment(std::string target, std::string property, Expression value) {
  NaiveSet set;
  set.target = std::move(target);
  set.name = std::move(property);
  set.value = std::move(value);
  return set;
}

inline NaiveClause SetClause(std::vector<NaiveSet> sets) {
  NaiveClause clause = ClauseOf(NaiveClause::Kind::kSet);
  clause.sets = std::move(sets);
  return clause;
}

}  // namespace graphdb::sim
