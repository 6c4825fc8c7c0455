// Datum: a value at run time of a query: what graph::Value holds, and besides
// nodes, relationships and paths, alone or inside lists and maps.
//
// Elements are shared records: within one writing statement every row that
// holds a node holds the same record (ExecutionContext interns them), so that a
// SET or DELETE is seen by all of them.
//
// Invariants:
//   1. A string, list or map changes only through its sole holder, and a string or list only at its
//      end. An element record may change at any time.
//   2. A path has one more node than relationships.
//
// Value type; deterministic thread only (records are shared).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/graph/element.h"
#include "core/graph/value.h"

namespace graphdb::cypher {

struct NodeRecord {
  graph::Node node;
  bool deleted = false;
  bool fetched = true;  // false: `node` holds only the id
  // Until it is fetched: whether more than single labels and properties has been asked for, and
  // otherwise the stored record, from which those are read.
  bool wanted_whole = false;
  std::string stored = {};
  uint32_t number = UINT32_MAX;  // in the statement's image of the graph, if it is known
  bool is_virtual = false;       // it exists only in its statement, and no write stores it
  size_t counted_bytes = 0;      // not 0 if its statement counts it, so that its holders do not
};

struct RelationshipRecord {
  graph::Relationship relationship;
  bool deleted = false;
  // Set exactly if it is virtual, like such a node.
  std::shared_ptr<const std::pair<std::shared_ptr<NodeRecord>, std::shared_ptr<NodeRecord>>>
      virtual_ends = nullptr;
  size_t counted_bytes = 0;  // as in NodeRecord
};

using NodeRef = std::shared_ptr<NodeRecord>;
using RelationshipRef = std::shared_ptr<RelationshipRecord>;

struct PathData {
  std::vector<NodeRef> nodes;
  std::vector<RelationshipRef> relationships;
};
using PathRef = std::shared_ptr<const PathData>;

class Datum;
using DatumList = std::vector<Datum>;
using DatumMap = std::map<std::string, Datum, std::less<>>;

class Datum {
 public:
  enum class Kind : uint8_t {
    kNull,
    kBoolean,
    kInteger,
    kFloat,
    kString,
    kBytes,
    kList,
    kMap,
    kNode,
    kRelationship,
    kPath,
    kTemporal,
    kPoint,
  };

  Datum() = default;  // null
  static Datum Null() { return Datum(); }
  static Datum Boolean(bool v) { return Datum(Rep(std::in_place_index<1>, v)); }
  static Datum Integer(int64_t v) { return Datum(Rep(std::in_place_index<2>, v)); }
  static Datum Float(double v) { return Datum(Rep(std::in_place_index<3>, v)); }
  static Datum String(std::string v);
  static Datum OfBytes(std::string v);
  static Datum List(DatumList v);
  // A list of at least one float (core/graph/list_items.h).
  static Datum PackedList(graph::PackedFloats v);
  static Datum Map(DatumMap v);
  static Datum Node(NodeRef v) { return Datum(Rep(std::in_place_index<8>, std::move(v))); }
  static Datum Relationship(RelationshipRef v) {
    return Datum(Rep(std::in_place_index<9>, std::move(v)));
  }
  static Datum Path(PathData v);
  // Both require a valid argument.
  static Datum OfTemporal(graph::Temporal v);
  static Datum OfPoint(graph::Point v);

  Kind kind() const { return static_cast<Kind>(rep_.index()); }
  bool is_null() const { return kind() == Kind::kNull; }
  bool is_boolean() const { return kind() == Kind::kBoolean; }
  bool is_integer() const { return kind() == Kind::kInteger; }
  bool is_float() const { return kind() == Kind::kFloat; }
  bool is_number() const { return is_integer() || is_float(); }
  bool is_string() const { return kind() == Kind::kString; }
  bool is_bytes() const { return kind() == Kind::kBytes; }
  bool is_list() const { return kind() == Kind::kList; }
  bool is_packed_list() const;
  bool is_map() const { return kind() == Kind::kMap; }
  bool is_node() const { return kind() == Kind::kNode; }
  bool is_relationship() const { return kind() == Kind::kRelationship; }
  bool is_virtual() const {
    return is_node() ? node()->is_virtual
                     : is_relationship() && relationship()->virtual_ends != nullptr;
  }
  bool is_path() const { return kind() == Kind::kPath; }
  bool is_temporal() const { return kind() == Kind::kTemporal; }
  bool is_duration() const { return is_temporal() && temporal().is_duration(); }
  bool is_point() const { return kind() == Kind::kPoint; }

  // Each CHECKs the kind.
  bool boolean() const { return Get<1>(); }
  int64_t integer() const { return Get<2>(); }
  double float_value() const { return Get<3>(); }
  double number() const;  // integer or float
  long double exact_number() const;
  const std::string& string() const { return *Get<4>(); }
  const std::string& bytes() const { return *Get<5>(); }
  const DatumList& list() const;  // builds the items of a packed list, unlike the next three
  size_t list_size() const;
  const graph::PackedFloats& packed_list() const;
  std::vector<double> numbers() const;  // of a list of integers and floats
  const DatumMap& map() const;
  const NodeRef& node() const { return Get<8>(); }
  const RelationshipRef& relationship() const { return Get<9>(); }
  const PathData& path() const { return *Get<10>(); }
  const graph::Temporal& temporal() const { return *Get<11>(); }
  const graph::Point& point() const { return *Get<12>(); }

  // How deep lists and maps are nested: 0 of anything else. Who builds a list or
  // map refuses it above Limits::nesting_depth_max, because all that walks a
  // value (compare, copy, destroy) recurses.
  uint32_t depth() const;

  // Bytes that this value holds beside its own cell, roughly; shared parts are
  // counted by each holder. Who builds a list or map refuses it above
  // Limits::memory_bytes_max, because all that walks a value meets a shared part
  // again at each of them. Lists and maps know it from when they were made.
  size_t MemoryBytes() const;
  // What an operator is charged for holding it: MemoryBytes without the records, lists and maps
  // that the statement itself keeps until its end.
  size_t HeldBytes() const;
  // Declares that the statement keeps its lists and maps, as it does those of a parameter.
  // Requires that no copy of them exists.
  void MarkKeptByStatement();

  // Whether it is or contains a node, a relationship or a path.
  bool HoldsElements() const;

  // The content of a string, list or map, which copies share. Null for the other kinds.
  const void* address() const;
  // Whether both are copies of one string, list or map, or hold the same record.
  bool SharesWith(const Datum& other) const;
  // While the result lives, no other content gets the address. It does not count as a holder.
  std::weak_ptr<const void> PinAddress() const;
  // It differs after each of the changes below that had an effect.
  uint64_t revision() const;

  // Whether it is a string, list or map of which no copy exists. The next three require that.
  bool IsSoleHolder() const;
  void AppendToString(absl::string_view text);
  void AppendItem(Datum item);
  void SetEntry(const std::string& key, Datum value);

  // As the TCK writes results: 'text', [1, 2], {a: 1}, (:A {x: 1}), [:T], <(a)-[:T]->(b)>.
  // A temporal value is written as a quoted text.
  std::string ToString() const;

 private:
  struct Summary;
  struct ListData;
  struct MapData;
  using Rep =
      std::variant<std::monostate, bool, int64_t, double, std::shared_ptr<std::string>,
                   std::shared_ptr<const std::string>, std::shared_ptr<ListData>,
                   std::shared_ptr<MapData>, NodeRef, RelationshipRef, PathRef,
                   std::shared_ptr<const graph::Temporal>, std::shared_ptr<const graph::Point>>;
  explicit Datum(Rep rep) : rep_(std::move(rep)) {}
  template <size_t kIndex>
  const std::variant_alternative_t<kIndex, Rep>& Get() const {
    const auto* value = std::get_if<kIndex>(&rep_);
    if (value == nullptr) WrongKind(kIndex);
    return *value;
  }
  [[noreturn]] void WrongKind(size_t wanted) const;

  Rep rep_;
};

// "Integer", "Node", ... as in error messages.
absl::string_view KindName(Datum::Kind kind);
// "an integer", "a node", "null".
std::string WithArticle(Datum::Kind kind);
// A float as Cypher writes it: always with a point or an exponent.
std::string FloatText(double value);

Datum FromGraphValue(const graph::Value& value);
// False where it holds a node, relationship or path.
bool ToGraphValue(const Datum& datum, graph::Value* out);

}  // namespace graphdb::cypher
