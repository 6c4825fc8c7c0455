// Statements as Cypher.
#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/check.h"
#include "sim/model/naive_constants.h"
#include "sim/statements/path_statement.h"
#include "sim/statements/spelling.h"
#include "sim/statements/statement.h"

namespace graphdb::sim {
namespace {

using Kind = NaiveClause::Kind;
using Aggregate = NaiveItem::Aggregate;

// Writes from left to right: the number of a parameter is its place in the text.
class Writer {
 public:
  explicit Writer(uint64_t spelling) : spelling_(spelling), dialect_(spelling << 1) {}

  v1::QueryRequest Write(const Statement& statement) {
    query_.set_read_only(!statement.writes);
    if (!statement.refused.empty()) {
      query_.set_text(statement.refused);
      return std::move(query_);
    }
    if (statement.plain_plan) Add("/*+ plain */ ");
    if (statement.command) AddCommand(*statement.command);
    if (statement.explained) AddWord("EXPLAIN ");
    const bool inside = statement.asks != Statement::Asks::kRows;
    if (inside) AddWord("RETURN ");
    if (inside) Add(statement.asks == Statement::Asks::kHowMany ? "count { " : "exists { ");
    AddQuery(statement.query, "");
    if (inside) Add(" } AS c0");
    const bool is_query = !statement.command && !statement.explained && !statement.plain_plan;
    if (is_query && statement.columns.empty() && dialect_.Otherwise(8)) AddWord(" FINISH");
    if (is_query && !statement.columns.empty() && dialect_.Otherwise(16)) Nest(statement);
    query_.set_text(std::move(text_));
    return std::move(query_);
  }

 private:
  // Turns the text into the argument of a procedure that runs it.
  void Nest(const Statement& statement) {
    const std::string nested = spelling_.Text(std::exchange(text_, ""));
    Add("CALL apoc.cypher.", statement.writes ? "doIt(" : "run(", nested, ", {");
    const char* before = "";
    for (const v1::MapEntry& entry : query_.parameters().entries()) {
      Add(std::exchange(before, ", "), entry.key(), ": $", entry.key());
    }
    before = "}) YIELD value RETURN ";
    for (const std::string& column : statement.columns) {
      Add(std::exchange(before, ", "), "value.", spelling_.Name(column), " AS ");
      AddName(column);
    }
  }

  void AddCommand(const SchemaCommand& command) {
    const NaiveIndex& index = command.index;
    Add(command.drops ? "DROP " : "CREATE ", index.unique ? "CONSTRAINT " : "INDEX ", index.name);
    if (command.conditional) Add(command.drops ? " IF EXISTS" : " IF NOT EXISTS");
    if (command.drops) return;
    Add(" FOR (n", index.label.empty() ? "" : ":", index.label,
        index.unique ? ") REQUIRE (n." : ") ON (n.", absl::StrJoin(index.properties, ", n."),
        index.unique ? ") IS UNIQUE" : ")");
  }

  // Each part of a UNION begins with `prologue`.
  void AddQuery(const NaiveQuery& query, absl::string_view prologue) {
    if (query.paths) Add(ToCypher(*query.paths));
    for (size_t i = 0; i < query.parts.size(); ++i) {
      if (i > 0) AddWord(query.union_all ? " UNION ALL " : " UNION ");
      Add(prologue);
      for (const NaiveClause& clause : query.parts[i]) {
        if (&clause != &query.parts[i].front()) Add(spelling_.Space());
        AddClause(clause);
      }
    }
  }

  // The variables are imported by a list, by a star, or by a WITH in the body.
  void AddSubquery(const NaiveClause& call) {
    AddWord(call.kind == Kind::kCall ? "CALL " : "OPTIONAL CALL ");
    const std::string imports = absl::StrJoin(call.imports, ", ");
    const bool by_with = spelling_.Otherwise(2);
    if (!by_with) Add("(", spelling_.Otherwise(2) ? "*" : imports, ") ");
    Add("{ ");
    AddQuery(call.body, by_with && !imports.empty() ? absl::StrCat("WITH ", imports, " ") : "");
    Add(" }");
  }

  void AddClause(const NaiveClause& clause) {
    switch (clause.kind) {
      case Kind::kMatch:
      case Kind::kOptionalMatch:
        AddWord(clause.kind == Kind::kMatch ? "MATCH " : "OPTIONAL MATCH ");
        AddPatterns(clause.patterns, true);
        AddWhere(clause);
        break;
      case Kind::kUnwind:
        AddWord("UNWIND ");
        AddExpression(clause.list);
        AddWord(" AS ");
        AddName(clause.name);
        break;
      case Kind::kWith:
      case Kind::kReturn:
        AddProjection(clause);
        AddWhere(clause);
        break;
      case Kind::kCreate:
        AddWord("CREATE ");
        AddPatterns(clause.patterns);
        break;
      case Kind::kMerge:
        AddWord("MERGE ");
        AddPatterns(clause.patterns);
        if (!clause.sets.empty()) AddSets(" ON CREATE SET ", clause.sets, false);
        if (!clause.on_match.empty()) AddSets(" ON MATCH SET ", clause.on_match, false);
        break;
      case Kind::kSet:
        AddSets("SET ", clause.sets, false);
        break;
      case Kind::kRemove:
        AddSets("REMOVE ", clause.sets, true);
        break;
      case Kind::kDelete:
      case Kind::kDetachDelete:
        AddWord(clause.kind == Kind::kDetachDelete ? "DETACH DELETE "
                : dialect_.Otherwise(8)            ? "NODETACH DELETE "
                                                   : "DELETE ");
        Add(absl::StrJoin(clause.targets, ", "));
        break;
      case Kind::kCall:
      case Kind::kOptionalCall:
        AddSubquery(clause);
        break;
      case Kind::kForeach:
        AddWord("FOREACH (");
        Add(clause.name, " IN ");
        AddExpression(clause.list);
        Add(" | ");
        AddQuery(clause.body, "");
        Add(")");
        break;
    }
  }

  void AddPatterns(const std::vector<NaivePattern>& patterns, bool matched = false) {
    for (const NaivePattern& pattern : patterns) {
      if (&pattern != &patterns.front()) Add(", ");
      if (!pattern.path.empty()) {
        AddName(pattern.path);
        Add(" = ");
      }
      if (pattern.shortest == NaivePattern::Shortest::kOne) Add("shortestPath(");
      if (pattern.shortest == NaivePattern::Shortest::kAll) Add("allShortestPaths(");
      for (size_t i = 0; i < pattern.places.size(); ++i) {
        const bool may_quantify = matched && pattern.shortest == NaivePattern::Shortest::kNo;
        if (i > 0) may_quantify ? AddMatchedHop(pattern.hops[i - 1]) : AddHop(pattern.hops[i - 1]);
        AddPlace(pattern.places[i]);
      }
      if (pattern.shortest != NaivePattern::Shortest::kNo) Add(")");
    }
  }

  void AddPlace(const NaivePlace& place) {
    Add("(");
    if (!place.name.empty()) AddName(place.name);
    AddLabels(place.labels);
    for (const NaiveLabelTest& test : place.tests) {
      const bool one = test.of.size() == 1;
      Add(test.none ? ":!" : ":", one ? "" : "(", absl::StrJoin(test.of, "|"), one ? "" : ")");
    }
    for (const auto& [name, value] : place.properties) {
      Add(name == place.properties.front().first ? " {" : ", ");
      AddName(name);
      Add(": ");
      AddExpression(value);
    }
    Add(place.properties.empty() ? ")" : "})");
  }

  // A hop of variable length can also be a quantified relationship or a quantified path.
  void AddMatchedHop(const Hop& hop) {
    const bool has_quantifier = hop.stretched && hop.most >= std::max<uint64_t>(hop.least, 1);
    // Only a hop of variable length may follow the relationships that a variable already holds.
    const bool is_bound = !hop.name.empty() && !hop_names_.insert(hop.name).second;
    if (!has_quantifier || is_bound || !dialect_.Otherwise(3)) return AddHop(hop);
    Hop step = hop;
    step.stretched = false;
    const bool as_path = !hop.ends_only && !dialect_.Otherwise(4);
    if (as_path) Add(" ((WHERE true)");
    AddHop(step);
    if (as_path) Add("())");
    Add("{", hop.least, ",", hop.most == Hop::kEndless ? "" : absl::StrCat(hop.most), "}");
  }

  void AddHop(const Hop& hop) {
    Add(hop.direction == Hop::Direction::kIn ? "<-" : "-");
    const bool bare =
        hop.name.empty() && hop.types.empty() && !hop.stretched && hop.properties.empty();
    if (!bare) {
      Add("[");
      if (!hop.name.empty()) AddName(hop.name);
      Add(hop.types.empty() ? "" : ":", absl::StrJoin(hop.types, "|"));
      if (hop.stretched) AddLength(hop);
      const char* before = " {";
      for (const auto& [name, value] : hop.properties) {
        Add(before);
        AddName(name);
        Add(": ");
        AddLiteral(value);
        before = ", ";
      }
      Add(hop.properties.empty() ? "]" : "}]");
    }
    Add(hop.direction == Hop::Direction::kOut ? "->" : "-");
  }

  // One step is what stands for itself where nothing else is said.
  void AddLength(const Hop& hop) {
    const bool one = hop.least == 1 && spelling_.Otherwise(2);
    if (hop.least == hop.most && spelling_.Otherwise(2)) return Add("*", hop.least);
    if (one && hop.most == Hop::kEndless) return Add("*");
    Add("*", one ? "" : absl::StrCat(hop.least), "..",
        hop.most == Hop::kEndless ? "" : absl::StrCat(hop.most));
  }

  void AddWhere(const NaiveClause& clause) {
    if (!clause.among.empty()) {
      const std::string ids =
          absl::StrJoin(clause.among, ", ",
                        [](std::string* out, const auto& of) { absl::StrAppend(out, of.second); });
      const std::string& name = clause.patterns[0].places[0].name;
      const bool one = clause.among.size() == 1;
      AddWord(" WHERE id(");
      Add(name, one ? ") = " : ") IN [", ids, one ? "" : "]");
    }
    if (!clause.where) return;
    AddWord(clause.among.empty() ? " WHERE " : " AND ");
    AddExpression(*clause.where);
  }

  void AddProjection(const NaiveClause& clause) {
    AddWord(clause.kind == Kind::kWith ? "WITH " : "RETURN ");
    if (clause.distinct) AddWord("DISTINCT ");
    for (const NaiveItem& item : clause.items) {
      if (clause.star) break;
      if (&item != &clause.items.front()) Add(", ");
      AddItem(item);
      const bool same = item.aggregate == Aggregate::kNone &&
                        item.of.kind == Expression::Kind::kVariable && item.of.name == item.name;
      if (same) continue;
      AddWord(" AS ");
      AddName(item.name);
    }
    if (clause.star) Add("*");
    for (const auto& [key, descending] : clause.order) {
      AddWord(&key == &clause.order.front().first ? " ORDER BY " : ", ");
      AddSortKey(clause, key);
      if (descending) AddWord(" DESC");
    }
    if (clause.skip)
      AddCount(dialect_.Otherwise(4) ? " OFFSET " : " SKIP ", *clause.skip,
               clause.window_by_parameter);
    if (clause.limit) AddCount(" LIMIT ", *clause.limit, clause.window_by_parameter);
  }

  void AddCount(absl::string_view word, uint64_t count, bool parameter) {
    AddWord(word);
    Expression number;
    number.value = NaiveValue::Of(static_cast<int64_t>(count));
    number.parameter = parameter;
    AddValue(number);
  }

  // By the name of a column or, of one that aggregates, by what it is. A parameter would
  // get another name there.
  void AddSortKey(const NaiveClause& clause, const Expression& key) {
    for (const NaiveItem& item : clause.items) {
      const bool named = key.kind == Expression::Kind::kVariable && key.name == item.name;
      const bool plain =
          item.aggregate == Aggregate::kRows ||
          (item.aggregate != Aggregate::kNone && item.of.kind == Expression::Kind::kProperty);
      if (named && plain && spelling_.Otherwise(2)) return AddItem(item);
    }
    AddExpression(key);
  }

  // A key beside an aggregation: plainly, or inside another expression.
  void AddItem(const NaiveItem& item) {
    if (!item.beside) return AddColumn(item);
    const bool inside = spelling_.Otherwise(2);
    if (inside) Add("[y IN [");
    AddColumn(item);
    Add(inside ? "] | y + " : " + ");
    AddExpression(*item.beside);
    if (inside) Add("][0]");
  }

  void AddColumn(const NaiveItem& item) {
    static constexpr const char* kNames[] = {
        "",      "",       "count",          "sum",           "avg", "min", "max", "collect",
        "stDev", "stDevP", "percentileCont", "percentileDisc"};
    if (item.aggregate == Aggregate::kNone) return AddExpression(item.of);
    if (item.aggregate == Aggregate::kRows) return Add("count(*)");
    Add(kNames[static_cast<size_t>(item.aggregate)], item.distinct ? "(DISTINCT " : "(");
    AddExpression(item.of);
    const bool at = item.aggregate == Aggregate::kBetween || item.aggregate == Aggregate::kNearest;
    if (at) Add(", ", item.fraction);
    Add(")");
  }

  void AddSets(absl::string_view word, const std::vector<NaiveSet>& sets, bool remove) {
    for (const NaiveSet& set : sets) {
      // The model numbers a relationship when it is created, so later items must see its number.
      const bool after_number = !remove && &set == sets.data() + 1 && sets.front().name == "e";
      AddWord(&set == &sets.front() || after_number ? word : ", ");
      AddName(set.target);
      if (dialect_.Otherwise(8)) {
        for (const std::string& label : set.labels) Add(":$(", spelling_.Text(label), ")");
        if (set.kind == NaiveSet::Kind::kProperty) Add("[", spelling_.Text(set.name), "]");
      } else {
        AddLabels(set.labels);
        if (set.kind == NaiveSet::Kind::kProperty) AddProperty(set.name);
      }
      if (remove || set.kind == NaiveSet::Kind::kLabel) continue;
      Add(set.kind == NaiveSet::Kind::kMerge ? " += " : " = ");
      AddExpression(set.value);
    }
  }

  void AddValue(const Expression& e) { e.parameter ? AddParameter(e.value) : AddLiteral(e.value); }

  void AddParameter(const NaiveValue& value) {
    v1::MapEntry* entry = query_.mutable_parameters()->add_entries();
    entry->set_key(
        absl::StrCat("p", absl::Dec(query_.parameters().entries_size(), absl::kZeroPad3)));
    ToProto(value, entry->mutable_value());
    Add("$", entry->key());
  }

  void AddExpression(const Expression& e) {
    switch (e.kind) {
      case Expression::Kind::kValue:
        return AddValue(e);
      case Expression::Kind::kVariable:
        return AddName(e.name);
      case Expression::Kind::kProperty:
        AddExpression(e.args[0]);
        return AddProperty(e.name);
      case Expression::Kind::kHasLabel:
        AddExpression(e.args[0]);
        return Add(":", e.name);
      case Expression::Kind::kCall:
        return AddCall(e);
      case Expression::Kind::kEach:
        return AddEach(e);
      case Expression::Kind::kHops:
        return AddHops(e);
    }
  }

  void AddCall(const Expression& e) {
    const absl::string_view text = e.function->text;
    for (size_t i = 0; i < text.size(); ++i) {
      if (text[i] != '$') {
        text_ += text[i];
        continue;
      }
      const auto place = static_cast<size_t>(text[++i] - '0');
      GRAPHDB_CHECK_LT(place, e.args.size()) << std::string(text);
      AddExpression(e.args[place]);
    }
  }

  void AddEach(const Expression& e) {
    static constexpr const char* kBegin[] = {"[", "all(", "any(", "none(", "single(", "reduce("};
    Add(kBegin[static_cast<size_t>(e.each)]);
    const bool reduces = e.each == Expression::Each::kReduce;
    if (reduces) {
      Add(kReduceName, " = ");
      AddExpression(e.args[1]);
      Add(", ");
    }
    Add(e.name, " IN ");
    AddExpression(e.args[0]);
    // What keeps every item, and what leaves it as it is, need not be said.
    const bool maps = e.each == Expression::Each::kMap;
    const bool* always = e.args[1].value.As<bool>();
    const bool keeps_all = maps && always != nullptr && *always;
    const bool same = maps && e.args[2].kind == Expression::Kind::kVariable &&
                      e.args[2].name == e.name && !keeps_all;
    if (!reduces && !keeps_all) {
      Add(" WHERE ");
      AddExpression(e.args[1]);
    }
    if (e.args.size() > 2 && !same) {
      Add(" | ");
      AddExpression(e.args[2]);
    }
    Add(e.each == Expression::Each::kMap ? "]" : ")");
  }

  void AddHops(const Expression& e) {
    static constexpr const char* kBegin[] = {"(", "exists((", "exists { (", "size([(",
                                             "reduce(sum = 0, y IN [("};
    static constexpr const char* kEnd[] = {"", ")", " }", "])", "] | sum + y)"};
    const auto form = static_cast<size_t>(e.hops);
    // A block holds a pattern, or a whole query.
    const bool query = e.hops == Expression::Hops::kBlock && spelling_.Otherwise(2);
    Add(query ? "exists { MATCH (" : kBegin[form]);
    AddExpression(e.args[0]);
    Add(")");
    AddHop(e.hop);
    Add("(", e.name, ")");
    if (e.args.size() > 1) {
      Add(" WHERE ");
      AddExpression(e.args[1]);
    }
    if (e.hops == Expression::Hops::kCount) Add(" | ", e.name, ".k");
    if (e.hops == Expression::Hops::kSum) {
      Add(" | ");
      AddExpression(e.args[2]);
    }
    if (query) Add(" RETURN 1 AS c");
    Add(kEnd[form]);
  }

  void AddWord(absl::string_view word) { text_ += spelling_.Word(word); }
  void AddName(absl::string_view name) { text_ += spelling_.Name(name); }
  void AddProperty(absl::string_view name) {
    text_ += '.';
    AddName(name);
  }
  void AddLabels(const std::vector<std::string>& labels) {
    for (const std::string& label : labels) {
      text_ += ':';
      AddName(label);
    }
  }

  void AddLiteral(const NaiveValue& value) {
    if (const int64_t* v = value.As<int64_t>()) return Add(spelling_.Integer(*v));
    if (const double* v = value.As<double>()) return Add(spelling_.Float(*v));
    if (const std::string* v = value.As<std::string>()) return Add(spelling_.Text(*v));
    if (const NaiveConstant* v = value.As<NaiveConstant>()) {
      const NaiveConstantSpec& spec = NaiveConstants()[v->index];
      return spec.type == NaiveConstantSpec::Type::kBytes ? AddParameter(value) : Add(spec.text);
    }
    const char* before = "";
    if (const NaiveList* list = value.As<NaiveList>()) {
      Add("[");
      for (const NaiveValue& item : *list) {
        Add(std::exchange(before, ", "));
        AddLiteral(item);
      }
      return Add("]");
    }
    const NaiveMap* map = value.As<NaiveMap>();
    if (map == nullptr) return Add(ToText(value));  // null, truths
    Add("{");
    for (const auto& [name, item] : *map) {
      Add(std::exchange(before, ", "));
      AddName(name);
      Add(": ");
      AddLiteral(item);
    }
    Add("}");
  }

  template <typename... Parts>
  void Add(const Parts&... parts) {
    absl::StrAppend(&text_, parts...);
  }

  Spelling spelling_;
  Spelling dialect_;  // chooses the forms of Cypher 5
  std::set<std::string> hop_names_;
  v1::QueryRequest query_;
  std::string text_;
};

void ConstantToProto(const NaiveConstantSpec& spec, v1::Value* out) {
  if (spec.type == NaiveConstantSpec::Type::kBytes) {
    out->set_bytes_value(std::string(spec.text));
  } else if (spec.type == NaiveConstantSpec::Type::kPoint) {
    v1::PointValue* const point = out->mutable_point_value();
    point->set_srid(static_cast<uint32_t>(spec.fields[0]));
    point->set_x(spec.fields[1]);
    point->set_y(spec.fields[2]);
    point->set_z(spec.fields[3]);
  } else {
    v1::TemporalValue* const temporal = out->mutable_temporal_value();
    temporal->set_kind(static_cast<v1::TemporalValue::Kind>(spec.type));
    temporal->set_months(spec.fields[0]);
    temporal->set_days(spec.fields[1]);
    temporal->set_seconds(spec.fields[2]);
    temporal->set_nanos(spec.fields[3]);
    temporal->set_offset_seconds(spec.fields[4]);
  }
}

}  // namespace

void ToProto(const NaiveValue& value, v1::Value* out) {
  if (const auto* v = value.As<NaiveConstant>()) ConstantToProto(NaiveConstants()[v->index], out);
  if (const bool* v = value.As<bool>()) out->set_bool_value(*v);
  if (const int64_t* v = value.As<int64_t>()) out->set_int_value(*v);
  if (const double* v = value.As<double>()) out->set_float_value(*v);
  if (const std::string* v = value.As<std::string>()) out->set_string_value(*v);
  if (const NaiveList* list = value.As<NaiveList>()) {
    v1::ListValue* items = out->mutable_list_value();
    for (const NaiveValue& item : *list) ToProto(item, items->add_items());
  }
  if (const NaiveMap* map = value.As<NaiveMap>()) {
    v1::MapValue* entries = out->mutable_map_value();
    for (const auto& [key, item] : *map) {
      v1::MapEntry* entry = entries->add_entries();
      entry->set_key(key);
      ToProto(item, entry->mutable_value());
    }
  }
}

v1::QueryRequest ToQuery(const Statement& statement) {
  return Writer(statement.spelling).Write(statement);
}

}  // namespace graphdb::sim
