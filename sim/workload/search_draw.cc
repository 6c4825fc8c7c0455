#include "sim/workload/search_draw.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/statements/statement_draw.h"
#include "sim/statements/statement_parts.h"

namespace graphdb::sim {
namespace {

using Kind = NaiveClause::Kind;
using Aggregate = NaiveItem::Aggregate;

constexpr char kNode[] = "n0";
constexpr const char* kUntyped[] = {"v", "z", "y"};
constexpr size_t kDefinitionsUsual = 4;
constexpr size_t kDefinitionsMax = 10;  // with those in doubt
constexpr size_t kNodesEnough = 30;
constexpr int kTries = 4;

Expression Of(const std::string& variable, const std::string& property) {
  return ExpressionDraw::Property(variable, property);
}

Expression Apply(absl::string_view text, Expression a, Expression b) {
  return ExpressionDraw::Call(text, Both(std::move(a), std::move(b)));
}

void AddTerm(Expression term, NaiveClause* match) {
  match->where = match->where ? Apply("($0 AND $1)", *match->where, std::move(term)) : term;
}

// One to three different properties.
std::vector<std::string> DrawProperties(Random& rng) {
  static constexpr const char* kWeighted[] = {"v", "v", "v", "v", "v", "z", "z", "z",
                                              "y", "y", "a", "a", "k", "s", "x", "f"};
  std::vector<std::string> properties;
  for (uint64_t left = rng.Chance(1, 2) ? 1 : 2 + rng.Below(2); left > 0; --left) {
    const char* const name = kWeighted[rng.Below(std::size(kWeighted))];
    if (std::count(properties.begin(), properties.end(), name) == 0) properties.emplace_back(name);
  }
  return properties;
}

bool IsUntyped(const std::string& property) {
  return std::count(std::begin(kUntyped), std::end(kUntyped), property) > 0;
}

template <typename Map>
const typename Map::mapped_type& AnyEntry(const Map& map, Random& rng) {
  return std::next(map.begin(), static_cast<int64_t>(rng.Below(map.size())))->second;
}

}  // namespace

SearchDraw::SearchDraw(const KnownState& known, Random& rng)
    : known_(known),
      rng_(rng),
      draw_(no_variables_, rng.Chance(1, 2), rng),
      stores_temporals_(!known.temporals_refused || rng.Chance(1, 8)),
      family_(DrawFamily(rng)) {}

// ---- values

const NaiveGraph::Node* SearchDraw::AnyNode() {
  return known_.graph.nodes().empty() ? nullptr : &AnyEntry(known_.graph.nodes(), rng_);
}

std::optional<NaiveValue> SearchDraw::Existing(const std::string& property) {
  for (int i = 0; i < kTries; ++i) {
    const NaiveGraph::Node* const node = AnyNode();
    if (node != nullptr && node->properties.count(property) > 0) {
      return node->properties.at(property);
    }
  }
  return std::nullopt;
}

// Mostly of a family that the property already has, so that the values of a graph are neighbors.
NaiveValue SearchDraw::Fresh(const std::string& property) {
  if (property == "k") return NaiveValue::Of(rng_.Between(0, known_.place.next_k));
  if (known_.ties && (property == "v" || property == "z" || property == "a")) return Tied(property);
  for (const TypedName& typed : kProperties) {
    if (typed.name == property) return draw_.DrawValue(typed.type);
  }
  if (rng_.Chance(1, 6)) return DrawIndexValue(DrawFamily(rng_), rng_);
  const std::optional<NaiveValue> like = Existing(property);
  return DrawIndexValue(like ? FamilyOf(*like) : family_, rng_);
}

// A value to compare the property with.
NaiveValue SearchDraw::Wanted(const std::string& property) {
  const uint64_t dice = rng_.Below(32);
  if (dice == 0) return NaiveValue();
  if (dice == 1) return NaiveValue::List({NaiveValue::Of(1), NaiveValue()});
  if (dice < 10) return Fresh(property);
  if (dice < 22 && anchor_ != nullptr && anchor_->properties.count(property) > 0) {
    return anchor_->properties.at(property);
  }
  const std::optional<NaiveValue> existing = Existing(property);
  return existing ? *existing : Fresh(property);
}

NaiveValue SearchDraw::Prefix(const std::string& property) {
  NaiveValue value = Wanted(property);
  const std::string* const text = value.As<std::string>();
  if (text == nullptr) return rng_.Chance(1, 4) ? value : NaiveValue::Text("a");
  size_t bytes = text->size() - std::min<size_t>(text->size(), rng_.Below(8));
  const auto continues = [text](size_t at) { return ((*text)[at] & 0xc0) == 0x80; };
  while (bytes < text->size() && continues(bytes)) ++bytes;
  return NaiveValue::Text(text->substr(0, bytes));
}

NaiveValue SearchDraw::WantedList(const std::string& property) {
  NaiveList list;
  for (uint64_t left = rng_.Below(7); left > 0; --left) list.push_back(Wanted(property));
  return NaiveValue::List(std::move(list));
}

// A value to write. One that another node has may violate a constraint.
NaiveValue SearchDraw::Stored(const std::string& property) {
  const std::optional<NaiveValue> existing = Existing(property);
  NaiveValue value = existing && rng_.Chance(1, 5) ? *existing : Fresh(property);
  if (!HasTemporalOrPoint(value)) return value;
  if (!stores_temporals_) return DrawIndexValue(ValueFamily::kNumber, rng_);
  s_.stores_temporals = true;
  return value;
}

// ---- searches

void SearchDraw::ChooseProperties() {
  anchor_ = AnyNode();
  if (known_.schema.entries().empty() || rng_.Chance(1, 4)) {
    properties_ = DrawProperties(rng_);
    return;
  }
  const NaiveIndex& index = AnyEntry(known_.schema.entries(), rng_).index;
  properties_ = index.properties;
  has_label_x_ = index.label == "X";
}

NaivePlace SearchDraw::Labelled(std::string name) const {
  NaivePlace place = Named(std::move(name));
  place.labels = {known_.place.label};
  if (has_label_x_) place.labels.emplace_back("X");
  return place;
}

Expression SearchDraw::Comparison(const std::string& node, const std::string& property,
                                  bool lower) {
  static constexpr const char* kOperators[2][2] = {{"($0 < $1)", "($0 <= $1)"},
                                                   {"($0 > $1)", "($0 >= $1)"}};
  const bool mirrored = rng_.Chance(1, 3);
  const char* const text = kOperators[lower != mirrored ? 1 : 0][rng_.Below(2)];
  const Expression bound = draw_.Value(Wanted(property));
  return mirrored ? Apply(text, bound, Of(node, property)) : Apply(text, Of(node, property), bound);
}

Expression SearchDraw::Condition(const std::string& node, const std::string& property, bool equal) {
  const Expression of = Of(node, property);
  const uint64_t dice = rng_.Below(equal ? 4 : 16);
  if (dice < 2) return Apply("($0 = $1)", of, draw_.Value(Wanted(property)));
  if (dice == 2) return Apply("($0 = $1)", draw_.Value(Wanted(property)), of);
  if (dice < 5) return Apply("($0 IN $1)", of, draw_.Value(WantedList(property)));
  if (dice < 9) return Comparison(node, property, dice < 7);
  if (dice == 9) return ExpressionDraw::Call("($0 IS NOT NULL)", {of});
  if (dice == 10) return Apply("($0 <> $1)", of, draw_.Value(Wanted(property)));
  if (dice < 13) {
    const NaiveValue like = Existing(property).value_or(NaiveValue());
    if (like.As<std::string>() != nullptr || rng_.Chance(1, 6)) {
      return Apply("($0 STARTS WITH $1)", of, draw_.Value(Prefix(property)));
    }
  }
  if (dice == 13) {
    const Expression lower = Comparison(node, property, true);
    return Apply("($0 AND $1)", lower, Comparison(node, property, false));
  }
  NaiveValue low = Wanted(property);
  NaiveValue high = Wanted(property);
  if (NaiveOrder(low, high) > 0) std::swap(low, high);
  const Expression first = draw_.Value(std::move(low));
  const Expression last = draw_.Value(std::move(high));
  return ExpressionDraw::Call(rng_.Chance(1, 2) ? "($0 < $1 <= $2)" : "($0 <= $1 < $2)",
                              {first, of, last});
}

// Equalities on the first properties and any condition on the others, as an index wants them.
NaiveClause SearchDraw::Search(const std::string& node) {
  NaiveClause match = ClauseOf(Kind::kMatch, Alone(Labelled(node)));
  const uint64_t equalities = rng_.Below(properties_.size());
  for (size_t i = 0; i < properties_.size(); ++i) {
    const std::string& property = properties_[i];
    if (i > equalities && rng_.Chance(2, 3)) {
      AddTerm(ExpressionDraw::Call("($0 IS NOT NULL)", {Of(node, property)}), &match);
    } else if (rng_.Chance(1, 10)) {
      match.patterns[0].places[0].properties.emplace_back(property, draw_.Value(Wanted(property)));
    } else {
      AddTerm(Condition(node, property, i < equalities), &match);
    }
  }
  if (rng_.Chance(1, 5)) AddTerm(Condition(node, DrawProperties(rng_)[0], false), &match);
  return match;
}

// Each input row searches for a value of its own.
void SearchDraw::AddCorrelated(Clauses* clauses) {
  static constexpr const char* kOperators[] = {"($0 = $1)",  "($0 = $1)",          "($0 = $1)",
                                               "($0 < $1)",  "($0 <= $1)",         "($0 > $1)",
                                               "($0 >= $1)", "($0 STARTS WITH $1)"};
  const size_t varying = rng_.Below(properties_.size());
  const std::string property = properties_[varying];
  Expression value = ExpressionDraw::Variable("u");
  Expression shown = value;
  if (rng_.Chance(1, 3)) {
    clauses->push_back(Search("m"));
    value = Of("m", property);
    shown = Of("m", "k");
  } else {
    clauses->push_back(UnwindAs(draw_.Value(WantedList(property)), "u"));
    s_.loose = true;
  }
  const Kind kind = rng_.Chance(1, 4) ? Kind::kOptionalMatch : Kind::kMatch;
  NaiveClause match = ClauseOf(kind, Alone(Labelled(kNode)));
  for (size_t i = 0; i < properties_.size(); ++i) {
    if (i != varying) {
      AddTerm(Condition(kNode, properties_[i], i < varying), &match);
    } else if (rng_.Chance(1, 6)) {
      const Expression other = draw_.Value(Wanted(property));
      AddTerm(ExpressionDraw::Call("($0 IN [$1, $2])", {Of(kNode, property), value, other}),
              &match);
    } else {
      const char* const text = kOperators[rng_.Below(std::size(kOperators))];
      AddTerm(Apply(text, Of(kNode, property), value), &match);
    }
  }
  clauses->push_back(std::move(match));
  clauses->push_back(Projection(Kind::kReturn, {Column(shown), Column(Of(kNode, "k"))}));
}

// Only the sort keys are returned, so it does not matter which of equal rows the limit keeps.
void SearchDraw::AddOrdered(Clauses* clauses) {
  const bool all_nodes = properties_.size() == 1 && rng_.Chance(1, 2);
  clauses->push_back(all_nodes ? ClauseOf(Kind::kMatch, Alone(Labelled(kNode))) : Search(kNode));
  Properties keys = properties_;
  if (keys.size() > 1 && rng_.Chance(1, 3)) keys.erase(keys.begin());
  if (keys.size() > 1 && rng_.Chance(1, 3)) keys.pop_back();
  if (rng_.Chance(1, 6)) keys.emplace_back("k");
  std::vector<NaiveItem> items;
  items.reserve(keys.size());
  for (const std::string& key : keys) items.push_back(Column(Of(kNode, key)));
  NaiveClause result = Projection(Kind::kReturn, std::move(items));
  NaiveClause with = WithOnly(kNode);
  const bool in_with = rng_.Chance(1, 3);
  result.distinct = !in_with && rng_.Chance(1, 4);
  NaiveClause& sorted = in_with ? with : result;
  for (const NaiveItem& item : result.items) {
    const bool descending = rng_.Chance(1, 5);
    sorted.order.emplace_back(in_with ? item.of : ExpressionDraw::Variable(item.name), descending);
  }
  if (rng_.Chance(1, 3)) sorted.skip = rng_.Below(8);
  sorted.limit = 1 + rng_.Below(rng_.Chance(1, 2) ? 6 : kNodesEnough);
  sorted.window_by_parameter = rng_.Chance(1, 3);
  s_.loose = true;
  s_.in_order = !in_with;
  if (in_with) clauses->push_back(std::move(with));
  clauses->push_back(std::move(result));
}

NaiveClause SearchDraw::ReturnAggregates() {
  static constexpr Aggregate kOfAnything[] = {Aggregate::kCount, Aggregate::kMin, Aggregate::kMax,
                                              Aggregate::kCollect};
  std::vector<NaiveItem> items;
  if (rng_.Chance(1, 2)) items.push_back(Column(Of(kNode, DrawProperties(rng_)[0])));
  for (uint64_t left = 1 + rng_.Below(3); left > 0; --left) {
    const uint64_t dice = rng_.Below(8);
    if (dice < std::size(kOfAnything)) {
      items.push_back(Column(Of(kNode, DrawProperties(rng_)[0]), kOfAnything[dice]));
    } else if (dice < 6) {
      const char* const number = rng_.Chance(1, 2) ? "a" : "f";
      items.push_back(Column(Of(kNode, number), dice == 4 ? Aggregate::kSum : Aggregate::kAvg));
    } else {
      items.push_back(dice == 6 ? CountRows()
                                : Column(ExpressionDraw::Variable(kNode), Aggregate::kCount));
    }
    items.back().distinct = dice < 6 && rng_.Chance(1, 6);
    if (items.back().aggregate == Aggregate::kCollect) s_.bags.push_back(items.size() - 1);
  }
  s_.loose = true;
  return Projection(Kind::kReturn, std::move(items));
}

void SearchDraw::AddResult(Clauses* clauses) {
  const uint64_t dice = rng_.Below(10);
  if (dice < 3) return clauses->push_back(ReturnAggregates());
  std::vector<NaiveItem> items = {Column(Of(kNode, "k")), Column(Of(kNode, properties_[0]))};
  if (dice == 3) items = {Column(ExpressionDraw::Variable(kNode))};
  if (dice == 4) {
    NaivePattern& pattern = clauses->back().patterns[0];
    pattern.hops.push_back(draw_.DrawHop());
    pattern.places.push_back(Named("n1"));
    items[1] = Column(Of("n1", "k"));
  }
  if (dice == 5) {
    items.erase(items.begin());
    s_.loose = true;
  }
  if (dice == 6) {
    // The number of rows in a window does not depend on their order.
    NaiveClause& window = clauses->emplace_back(Projection(Kind::kWith, {items[1]}, "w"));
    window.distinct = rng_.Chance(1, 3);
    window.skip = rng_.Below(4);
    window.limit = rng_.Below(12);
    items = {CountRows()};
  }
  clauses->push_back(Projection(Kind::kReturn, std::move(items)));
  clauses->back().distinct = dice == 5;
}

void SearchDraw::AddRead(Clauses* clauses) {
  const uint64_t dice = rng_.Below(16);
  if (dice < 4) return AddOrdered(clauses);
  if (dice < 7) return AddCorrelated(clauses);
  clauses->push_back(dice < 9 ? ClauseOf(Kind::kMatch, Alone(Labelled(kNode))) : Search(kNode));
  if (dice == 7) return clauses->push_back(Projection(Kind::kReturn, {CountRows()}));
  AddResult(clauses);
}

Statement SearchDraw::Read() {
  ChooseProperties();
  Clauses clauses;
  AddRead(&clauses);
  return Finish(std::move(clauses));
}

// ---- writes

SearchDraw::Clauses SearchDraw::CreateRows(uint64_t count) {
  NaiveList rows;
  for (uint64_t i = 0; i < count; ++i) {
    NaiveMap row = {{"k", NaiveValue::Of(known_.place.next_k + s_.nodes++)}};
    for (const std::string property : {"v", "z", "a", "f", "y"}) {
      if (rng_.Chance(property == "y" ? 1 : 5, 6)) row[property] = Stored(property);
    }
    rows.push_back(NaiveValue::Map(std::move(row)));
  }
  NaivePlace place = Labelled("g");
  for (const char* property : {"k", "v", "z", "a", "f", "y"}) {
    place.properties.emplace_back(property, Of("row", property));
  }
  return {UnwindAs(draw_.Value(NaiveValue::List(std::move(rows))), "row"),
          ClauseOf(Kind::kCreate, Alone(std::move(place)))};
}

// Gives some nodes a new value each. No node occurs twice, so the order of the rows is irrelevant.
SearchDraw::Clauses SearchDraw::UpdateRows() {
  const std::string property = IsUntyped(properties_[0]) ? properties_[0] : "v";
  NaiveList rows;
  int64_t k = rng_.Between(0, known_.place.next_k - 1);
  for (uint64_t left = 1 + rng_.Below(6); left > 0; --left) {
    k = k % known_.place.next_k + 1;
    if (!rows.empty() && k <= *rows.back().As<NaiveMap>()->at("k").As<int64_t>()) break;
    NaiveValue value = rng_.Chance(1, 8) ? NaiveValue() : Stored(property);
    rows.push_back(NaiveValue::Map({{"k", NaiveValue::Of(k)}, {"to", std::move(value)}}));
  }
  NaivePlace place = Labelled("g");
  place.properties.emplace_back("k", Of("row", "k"));
  return {UnwindAs(draw_.Value(NaiveValue::List(std::move(rows))), "row"),
          ClauseOf(Kind::kMatch, Alone(std::move(place))),
          SetClause({Assignment("g", property, Of("row", "to"))})};
}

// A later row may find the node that an earlier one has created or changed.
SearchDraw::Clauses SearchDraw::MergeRows() {
  const std::string property = IsUntyped(properties_[0]) ? properties_[0] : "y";
  NaiveList rows;
  NaiveValue value;
  for (uint64_t left = 1 + rng_.Below(4); left > 0; --left) {
    if (value.is_null() || rng_.Chance(2, 3)) value = Stored(property);
    if (NaiveEquals(value, value) != Truth(true)) value = NaiveValue::Of(1);  // NaN matches nothing
    const NaiveValue k = NaiveValue::Of(known_.place.next_k + s_.nodes++);
    rows.push_back(NaiveValue::Map({{"k", k}, {"key", value}, {"to", Stored(property)}}));
  }
  NaivePlace place = Labelled("g");
  place.properties.emplace_back(property, Of("row", "key"));
  place.k = Of("row", "k");
  NaiveClause merge = ClauseOf(Kind::kMerge, Alone(std::move(place)));
  merge.sets = {Assignment("g", "k", Of("row", "k"))};
  merge.on_match = {Assignment("g", rng_.Chance(1, 3) ? property : "z", Of("row", "to"))};
  return {UnwindAs(draw_.Value(NaiveValue::List(std::move(rows))), "row"), std::move(merge)};
}

// Changes or deletes the first few nodes that a search finds.
SearchDraw::Clauses SearchDraw::ChangeFound() {
  Clauses clauses = {Search("g"), WithOnly("g")};
  const bool descending = rng_.Chance(1, 2);
  clauses.back().order = {{Of("g", properties_[0]), false}, {Of("g", "k"), descending}};
  clauses.back().limit = 1 + rng_.Below(4);
  const uint64_t dice = rng_.Below(known_.graph.nodes().size() > kNodesEnough ? 10 : 6);
  if (dice > 4) {
    clauses.emplace_back(ClauseOf(Kind::kDetachDelete)).targets = {"g"};
    return clauses;
  }
  const std::string property = kUntyped[rng_.Below(std::size(kUntyped))];
  NaiveClause set = SetClause({Assignment("g", property, draw_.Value(Stored(property)))});
  if (dice == 0)
    set.sets = {Assignment("g", "v", Of("g", "z")), Assignment("g", "z", Of("g", "v"))};
  if (dice == 1 || dice == 2) {
    set.sets = {Assignment("g", "", {})};
    set.sets[0].kind = NaiveSet::Kind::kLabel;
    set.sets[0].labels = {"X"};
  }
  if (dice == 2 || dice == 3) set.kind = Kind::kRemove;
  // Without the window, the write directly follows the search for the values that it changes.
  if (dice < 3 && rng_.Chance(1, 2)) clauses.pop_back();
  clauses.push_back(std::move(set));
  return clauses;
}

Statement SearchDraw::Write() {
  s_.writes = true;
  ChooseProperties();
  const uint64_t dice = rng_.Below(known_.graph.nodes().size() > kNodesEnough ? 8 : 10);
  Clauses clauses = dice < 4   ? ChangeFound()
                    : dice < 7 ? UpdateRows()
                    : dice < 9 ? MergeRows()
                               : CreateRows(1 + rng_.Below(6));
  if (rng_.Chance(2, 3)) {
    // The search has to combine the stored nodes with those that this statement has written.
    clauses.push_back(Projection(Kind::kWith, {CountRows()}, "written"));
    AddRead(&clauses);
  }
  return Finish(std::move(clauses));
}

Statement SearchDraw::Populate() {
  s_.writes = true;
  has_label_x_ = rng_.Chance(1, 2);
  return Finish(CreateRows(8 + rng_.Below(12)));
}

Statement SearchDraw::Finish(Clauses clauses) {
  if (clauses.back().kind == Kind::kReturn) {
    for (const NaiveItem& item : clauses.back().items) s_.columns.push_back(item.name);
  }
  s_.query.parts.push_back(std::move(clauses));
  return std::move(s_);
}

// ---- the schema, and the mix of all statements

namespace {

NaiveIndex DrawIndex(const KnownState& known, Random& rng) {
  NaiveIndex index;
  index.name = absl::StrCat(known.place.label, "_", known.schema.names_used());
  index.label = known.place.label;
  index.properties = DrawProperties(rng);
  // Before that, the refusal of a constraint could have two causes.
  index.unique = known.schema.supported() && rng.Chance(2, 5);
  const int tries = index.unique && rng.Chance(2, 3) ? kTries : 0;
  for (int i = 0; i < tries && HasDuplicates(index, known.graph); ++i) {
    index.properties = DrawProperties(rng);
  }
  // Such an index also covers the nodes of other clients. Only this file's conditions, which
  // cannot fail on those nodes, name these properties.
  const bool may_share =
      !index.unique && std::all_of(index.properties.begin(), index.properties.end(), IsUntyped);
  if (may_share && rng.Chance(1, 4)) index.label = rng.Chance(1, 2) ? "X" : "";
  return index;
}

uint64_t DrawSpelling(Random& rng) { return rng.Chance(1, 2) ? 1 + rng.Below(1u << 30) : 0; }

}  // namespace

std::optional<Statement> DrawSchemaCommand(const KnownState& known, Random& rng) {
  const auto& entries = known.schema.entries();
  Statement statement;
  statement.writes = true;
  SchemaCommand& command = statement.command.emplace();
  command.drops = entries.size() > 1 + rng.Below(kDefinitionsUsual);
  command.conditional = rng.Chance(1, 3);
  if (command.drops) {
    const NaiveSchema::Entry& entry = AnyEntry(entries, rng);
    command.index = entry.index;
    command.conditional = command.conditional || entry.state != NaiveSchema::State::kExists;
    if (entry.state != NaiveSchema::State::kMaybeCreated || rng.Chance(1, 3)) return statement;
  }
  command.drops = false;
  command.index = DrawIndex(known, rng);
  // It would report success if another client had the same index.
  if (command.index.label != known.place.label) command.conditional = false;
  if (entries.size() >= kDefinitionsMax || known.schema.MayCover(command.index))
    return std::nullopt;
  return statement;
}

Statement DrawWideQuestion(const KnownState& known, Random& rng) {
  const uint64_t dice = rng.Below(10);
  if (dice < 2) return DrawQuestion(known.place, rng);
  Statement statement =
      dice < 5 ? StatementDraw(known.place, rng).ReadNested() : SearchDraw(known, rng).Read();
  statement.spelling = DrawSpelling(rng);
  return statement;
}

Statement DrawWideStatement(const KnownState& known, Random& rng) {
  const uint64_t dice = rng.Below(100);
  // The graph begins with some relationships, and then gets nodes to search for.
  const bool begins = known.place.next_e <= 8;
  const bool sparse = known.graph.nodes().size() < kNodesEnough / 2 && known.place.settled;
  if (begins) return StatementDraw(known.place, rng).WriteGraph();
  if (sparse && dice >= 30) return SearchDraw(known, rng).Populate();
  if (dice < (known.schema.names_used() < 2 ? 30 : 7)) {
    std::optional<Statement> command = DrawSchemaCommand(known, rng);
    if (command) return *std::move(command);
  }
  if (dice < 35) return DrawStatement(known.place, rng);
  if (dice >= 58) return DrawWideQuestion(known, rng);
  Statement statement =
      dice < 42 ? StatementDraw(known.place, rng).WriteNested() : SearchDraw(known, rng).Write();
  statement.spelling = DrawSpelling(rng);
  return statement;
}

}  // namespace graphdb::sim
