#include "sim/procedures/drills/neo4j_graph.h"

#include <iterator>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace graphdb::sim {
namespace {

// The manual promises this id for Neo4j's 0.
constexpr int64_t kCopyOfIdZero = 281'474'976'710'655;
constexpr uint64_t kForeignNode = 5'000;
constexpr size_t kElementsOfAKindMax = 14;
// Few enough that a unique value soon has another holder.
constexpr int64_t kUniqueValues = 16;

constexpr size_t kExistenceOfV = 0;
constexpr Neo4jGraph::Definition kNeo4jDefinitions[] = {
    {"has_v", "NODE_PROPERTY_EXISTENCE", true, false, "v"},
    {"link_key", "RELATIONSHIP_UNIQUENESS", true, true, "k"},
    {"link_values", "RANGE", false, true, "v"},
    {"node_key", "UNIQUENESS", true, false, "k"},
    {"node_values", "RANGE", false, false, "v"}};

v1::Value IntegerValue(uint64_t number) {
  v1::Value value;
  value.set_int_value(static_cast<int64_t>(number));
  return value;
}

}  // namespace

void AddElementRow(std::vector<v1::Value> row, ElementRows* rows) {
  const bool of_node = row.size() == 3;
  std::string key = of_node ? "node" : "relationship";
  std::string content;
  for (size_t i = 0; i < row.size(); ++i) {
    const bool identifies = of_node ? i == 0 : i + 1 < row.size();
    absl::StrAppend(identifies ? &key : &content, " ", row[i].ShortDebugString());
  }
  (*rows)[key] += content;
}

std::vector<v1::Value> Neo4jGraph::RowOf(bool relationship, uint64_t id, const Element& element) {
  std::vector<v1::Value> row = {IntegerValue(id), {}};
  if (relationship) {
    row[1].set_string_value(element.name);
    row.push_back(IntegerValue(element.start));
    row.push_back(IntegerValue(element.end));
  } else {
    v1::ListValue* const labels = row[1].mutable_list_value();
    if (!element.name.empty()) labels->add_items()->set_string_value(element.name);
  }
  v1::MapValue* const properties = row.emplace_back().mutable_map_value();
  for (const auto& [key, value] : element.properties) {
    v1::MapEntry* const entry = properties->add_entries();
    entry->set_key(key);
    *entry->mutable_value() = value;
  }
  return row;
}

ElementRows Neo4jGraph::Rows() const {
  ElementRows rows;
  for (const bool relationship : {false, true}) {
    for (const auto& [id, element] : elements(relationship)) {
      std::vector<v1::Value> row = RowOf(relationship, id, element);
      for (v1::Value& cell : row) {
        if (cell.has_int_value() && cell.int_value() == 0) cell.set_int_value(kCopyOfIdZero);
      }
      AddElementRow(std::move(row), &rows);
    }
  }
  return rows;
}

std::vector<Neo4jGraph::Definition> Neo4jGraph::definitions() const {
  std::vector<Definition> all;
  for (const size_t number : defined_) all.push_back(kNeo4jDefinitions[number]);
  return all;
}

Neo4jGraph::Neo4jGraph(Random& rng) : rng_(rng), has_block_format_(rng.Chance(1, 4)) {
  for (size_t number = 0; number < std::size(kNeo4jDefinitions); ++number) {
    if (rng.Chance(1, 2)) defined_.insert(number);
  }
}

void Neo4jGraph::Write() {
  if (rng_.Chance(1, 3)) return Swap();
  for (int64_t changes = rng_.Between(1, 4); changes > 0; --changes) Change();
  Commit();
}

void Neo4jGraph::Swap() {
  SwapProperties(rng_.Chance(1, 2) ? &nodes_ : &relationships_);
  Commit();
}

void Neo4jGraph::ChangeDefinition() {
  ToggleDefinition();
  Commit();
}

void Neo4jGraph::ToggleDefinition() {
  const size_t number = rng_.Below(std::size(kNeo4jDefinitions));
  if (defined_.erase(number) == 0) defined_.insert(number);
}

void Neo4jGraph::SetForeignValue(bool present) {
  Delete(/*relationship=*/false, kForeignNode);
  if (present) {
    v1::MapEntry* const type =
        nodes_[kForeignNode].properties["v"].mutable_map_value()->add_entries();
    type->set_key("originalType");
    type->mutable_value()->set_string_value("VECTOR");
  }
  Commit();
}

void Neo4jGraph::Commit() {
  if (defined_.contains(kExistenceOfV)) {
    for (auto& [id, node] : nodes_) {
      if (node.name == kConstrained) node.properties.try_emplace("v", IntegerValue(0));
    }
  }
  ++transactions_;
  if (!records_past_) return;
  for (const auto& [key, row] : Rows()) past_.insert(key + row);
}

void Neo4jGraph::Change() {
  const bool relationship = !nodes_.empty() && rng_.Chance(1, 2);
  Elements& of_kind = relationship ? relationships_ : nodes_;
  const uint64_t choice = rng_.Below(12);
  if (choice == 0) {
    ToggleDefinition();
  } else if (of_kind.empty() || (choice < 6 && of_kind.size() < kElementsOfAKindMax)) {
    Create(relationship);
  } else if (choice < 10) {
    Update(&of_kind.at(AnyId(of_kind)), of_kind);
  } else {
    Delete(relationship, AnyId(of_kind));
    if (rng_.Chance(1, 2)) Create(relationship);
  }
}

// No count shows this change, and a reader can see one unique value twice.
void Neo4jGraph::SwapProperties(Elements* elements) {
  if (elements->empty()) return;
  Element& one = elements->at(AnyId(*elements));
  std::swap(one.properties, elements->at(AnyId(*elements)).properties);
}

void Neo4jGraph::Create(bool relationship) {
  Elements& of_kind = relationship ? relationships_ : nodes_;
  uint64_t id = rng_.Chance(1, 8) ? rng_.Below(200) : 0;
  if (relationship && has_block_format_) id += (uint64_t{1} << 60) + (rng_.Below(3) << 40);
  while (of_kind.contains(id)) ++id;
  Element element{rng_.Chance(3, 4) ? kConstrained : relationship ? "Q" : ""};
  if (relationship) {
    element.start = AnyId(nodes_);
    element.end = AnyId(nodes_);
  }
  Update(&element, of_kind);
  of_kind[id] = std::move(element);
}

void Neo4jGraph::Update(Element* element, const Elements& peers) {
  element->properties.erase("v");
  if (rng_.Chance(3, 4)) element->properties["v"] = DrawValue();
  const int64_t key = rng_.Between(0, kUniqueValues - 1);
  const auto holds_it = [key](const auto& peer) {
    const auto held = peer.second.properties.find("k");
    return held != peer.second.properties.end() && held->second.int_value() == key;
  };
  if (absl::c_none_of(peers, holds_it)) element->properties["k"].set_int_value(key);
}

void Neo4jGraph::Delete(bool relationship, uint64_t id) {
  (relationship ? relationships_ : nodes_).erase(id);
  if (relationship) return;
  std::erase_if(relationships_,
                [id](const auto& one) { return one.second.start == id || one.second.end == id; });
}

uint64_t Neo4jGraph::AnyId(const Elements& elements) {
  return std::next(elements.begin(), static_cast<ptrdiff_t>(rng_.Below(elements.size())))->first;
}

// Many values are equal in Cypher but for their types.
v1::Value Neo4jGraph::DrawValue() {
  const uint64_t number = rng_.Below(3);
  v1::Value value = IntegerValue(number);
  const uint64_t type = rng_.Below(7);
  if (type == 0) value.set_float_value(static_cast<double>(number));
  if (type == 1) value.set_string_value(std::string(number * number * 40, 'x'));
  if (type == 2) value.set_bytes_value(std::string(1, static_cast<char>(number)));
  if (type == 3) *value.mutable_list_value()->add_items() = IntegerValue(number);
  return value;
}

}  // namespace graphdb::sim
