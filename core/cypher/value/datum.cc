#include "core/cypher/value/datum.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/graph/temporal_text.h"

namespace graphdb::cypher {
namespace {

// Values nest no deeper than expressions do, but lists can be nested by
// repeated statements; deeper ones are cut in text.
constexpr int kTextDepthMax = 200;

// Lists that share their parts can count more bytes than a number holds. This is
// beyond any limit, and many of it still have a sum.
constexpr size_t kBytesMax = size_t{1} << 40;

constexpr size_t kTemporalOrPointBytes = 96;
constexpr size_t kEmptyListBytes = 40;
constexpr size_t kEntryCellBytes = 96;

size_t BytesOf(const graph::PropertyMap& properties);

// Beyond the graph::Value itself.
size_t BytesOf(const graph::Value& value) {
  if (value.is_string()) return value.string().size();
  if (value.is_bytes()) return value.bytes().size();
  if (value.is_map()) return BytesOf(value.map());
  if (value.is_temporal() || value.is_point()) return kTemporalOrPointBytes;
  if (!value.is_list()) return 0;
  if (value.is_packed_list()) return value.list_size() * sizeof(value);
  size_t bytes = 0;
  for (const graph::Value& item : value.list()) bytes += sizeof(item) + BytesOf(item);
  return bytes;
}

size_t BytesOf(const graph::PropertyMap& properties) {
  size_t bytes = 0;
  for (const auto& [key, value] : properties) bytes += 112 + BytesOf(value);
  return bytes;
}

size_t BytesOf(const NodeRecord& record) {
  return sizeof(record) + 32 + record.stored.size() + BytesOf(record.node.properties) +
         record.node.labels.size() * 40;
}

void AppendText(const Datum& datum, int depth, std::string& out);

void AppendQuoted(absl::string_view text, std::string& out) {
  out += '\'';
  for (const char c : text) {
    if (c == '\'' || c == '\\') out += '\\';
    if (c == '\n') {
      out += "\\n";
    } else {
      out += c;
    }
  }
  out += '\'';
}

void AppendProperties(const graph::PropertyMap& properties, absl::string_view lead,
                      std::string& out) {
  if (properties.empty()) return;
  absl::StrAppend(&out, lead, "{");
  bool first = true;
  for (const auto& [key, value] : properties) {
    absl::StrAppend(&out, first ? "" : ", ", key, ": ");
    AppendText(FromGraphValue(value), 1, out);
    first = false;
  }
  out += '}';
}

void AppendNode(const graph::Node& node, std::string& out) {
  out += '(';
  for (const std::string& label : node.labels) absl::StrAppend(&out, ":", label);
  AppendProperties(node.properties, node.labels.empty() ? "" : " ", out);
  out += ')';
}

void AppendRelationship(const graph::Relationship& relationship, std::string& out) {
  absl::StrAppend(&out, "[:", relationship.type);
  AppendProperties(relationship.properties, " ", out);
  out += ']';
}

void AppendPath(const PathData& path, std::string& out) {
  out += '<';
  for (size_t i = 0; i < path.nodes.size(); ++i) {
    if (i > 0) {
      const graph::Relationship& relationship = path.relationships[i - 1]->relationship;
      const bool forward = relationship.start == path.nodes[i - 1]->node.id;
      out += forward ? "-" : "<-";
      AppendRelationship(relationship, out);
      out += forward ? "->" : "-";
    }
    AppendNode(path.nodes[i]->node, out);
  }
  out += '>';
}

void AppendList(const DatumList& list, int depth, std::string& out) {
  out += '[';
  for (size_t i = 0; i < list.size(); ++i) {
    if (i > 0) out += ", ";
    AppendText(list[i], depth + 1, out);
  }
  out += ']';
}

void AppendMap(const DatumMap& map, int depth, std::string& out) {
  out += '{';
  bool first = true;
  for (const auto& [key, value] : map) {
    absl::StrAppend(&out, first ? "" : ", ", key, ": ");
    AppendText(value, depth + 1, out);
    first = false;
  }
  out += '}';
}

void AppendText(const Datum& datum, int depth, std::string& out) {
  if (depth > kTextDepthMax) {
    out += "...";
    return;
  }
  switch (datum.kind()) {
    case Datum::Kind::kNull:
      out += "null";
      break;
    case Datum::Kind::kBoolean:
      out += datum.boolean() ? "true" : "false";
      break;
    case Datum::Kind::kInteger:
      absl::StrAppend(&out, datum.integer());
      break;
    case Datum::Kind::kFloat:
      out += FloatText(datum.float_value());
      break;
    case Datum::Kind::kString:
      AppendQuoted(datum.string(), out);
      break;
    case Datum::Kind::kBytes:
      absl::StrAppend(&out, "bytes(", datum.bytes().size(), ")");
      break;
    case Datum::Kind::kList:
      AppendList(datum.list(), depth, out);
      break;
    case Datum::Kind::kMap:
      AppendMap(datum.map(), depth, out);
      break;
    case Datum::Kind::kNode:
      AppendNode(datum.node()->node, out);
      break;
    case Datum::Kind::kRelationship:
      AppendRelationship(datum.relationship()->relationship, out);
      break;
    case Datum::Kind::kPath:
      AppendPath(datum.path(), out);
      break;
    case Datum::Kind::kTemporal:
      AppendQuoted(graph::TemporalText(datum.temporal()), out);
      break;
    case Datum::Kind::kPoint:
      out += graph::PointText(datum.point());
      break;
  }
}

}  // namespace

// What a list or map knows of its parts.
struct Datum::Summary {
  void Add(const Datum& part, size_t cell_bytes) {
    const size_t part_bytes = part.kind() <= Kind::kFloat ? 0 : part.MemoryBytes();
    if (part.kind() >= Kind::kList) {
      depth = std::max(depth, 1 + part.depth());
      holds_elements = holds_elements || part.HoldsElements();
    }
    bytes = std::min(kBytesMax, bytes + cell_bytes + part_bytes);
    const size_t part_held = part_bytes == 0 ? 0 : part.HeldBytes();
    held_bytes = std::min(kBytesMax, held_bytes + cell_bytes + part_held);
  }

  size_t bytes = 0;
  size_t held_bytes = bytes;
  uint32_t depth = 1;
  bool holds_elements = false;
};
struct Datum::ListData : Summary {
  graph::ListItems<Datum> content;
};
struct Datum::MapData : Summary {
  DatumMap items;
  uint64_t changes = 0;
};

Datum Datum::String(std::string v) {
  return Datum(Rep(std::in_place_index<4>, std::make_shared<std::string>(std::move(v))));
}
Datum Datum::OfBytes(std::string v) {
  return Datum(Rep(std::in_place_index<5>, std::make_shared<const std::string>(std::move(v))));
}
Datum Datum::List(DatumList v) {
  Summary summary{.bytes = kEmptyListBytes};
  for (const Datum& item : v) summary.Add(item, sizeof(Datum));
  ListData data{summary, graph::ListItems<Datum>(std::move(v))};
  return Datum(Rep(std::in_place_index<6>, std::make_shared<ListData>(std::move(data))));
}
// It is charged for its items, because any reader may cause them to be built.
Datum Datum::PackedList(graph::PackedFloats v) {
  graph::ListItems<Datum> content(std::move(v));
  const Summary summary{.bytes = kEmptyListBytes + content.size() * sizeof(Datum)};
  ListData data{summary, std::move(content)};
  return Datum(Rep(std::in_place_index<6>, std::make_shared<ListData>(std::move(data))));
}
Datum Datum::Map(DatumMap v) {
  Summary summary{.bytes = 64};
  for (const auto& [key, item] : v) summary.Add(item, kEntryCellBytes + key.size());
  return Datum(
      Rep(std::in_place_index<7>, std::make_shared<MapData>(MapData{summary, std::move(v)})));
}

bool Datum::HoldsElements() const {
  if (is_list()) return Get<6>()->holds_elements;
  return is_map() ? Get<7>()->holds_elements : is_node() || is_relationship() || is_path();
}

const void* Datum::address() const {
  if (is_string()) return Get<4>().get();
  if (is_list()) return Get<6>().get();
  return is_map() ? Get<7>().get() : nullptr;
}

bool Datum::SharesWith(const Datum& other) const {
  if (kind() != other.kind()) return false;
  if (is_node()) return node() == other.node();
  if (is_relationship()) return relationship() == other.relationship();
  return address() != nullptr && address() == other.address();
}

std::weak_ptr<const void> Datum::PinAddress() const {
  if (is_string()) return Get<4>();
  if (is_list()) return Get<6>();
  if (is_map()) return Get<7>();
  return {};
}

uint64_t Datum::revision() const {
  if (is_map()) return Get<7>()->changes;
  return is_list() ? list_size() : is_string() ? string().size() : 0;
}

bool Datum::IsSoleHolder() const {
  if (is_string()) return Get<4>().use_count() == 1;
  return is_list() ? Get<6>().use_count() == 1 : is_map() && Get<7>().use_count() == 1;
}

void Datum::AppendToString(absl::string_view text) {
  GRAPHDB_CHECK(IsSoleHolder()) << "a shared string cannot change";
  Get<4>()->append(text.data(), text.size());
}

void Datum::AppendItem(Datum item) {
  GRAPHDB_CHECK(IsSoleHolder()) << "a shared list cannot change";
  ListData& data = *Get<6>();
  data.Add(item, sizeof(Datum));
  data.content.mutable_items().push_back(std::move(item));
}

void Datum::SetEntry(const std::string& key, Datum value) {
  GRAPHDB_CHECK(IsSoleHolder()) << "a shared map cannot change";
  MapData& data = *Get<7>();
  const auto [entry, is_new] = data.items.try_emplace(key);
  // The record of an element may have grown since it was added.
  data.bytes -= std::min(data.bytes, entry->second.MemoryBytes());
  data.held_bytes -= std::min(data.held_bytes, entry->second.HeldBytes());
  data.Add(value, is_new ? kEntryCellBytes + key.size() : 0);
  entry->second = std::move(value);
  ++data.changes;
}

bool Datum::is_packed_list() const { return is_list() && Get<6>()->content.is_packed(); }
const DatumList& Datum::list() const { return Get<6>()->content.items(); }
size_t Datum::list_size() const { return Get<6>()->content.size(); }
const graph::PackedFloats& Datum::packed_list() const { return Get<6>()->content.floats(); }

std::vector<double> Datum::numbers() const {
  if (is_packed_list()) return *packed_list();
  std::vector<double> all;
  all.reserve(list_size());
  for (const Datum& item : list()) all.push_back(item.number());
  return all;
}

const DatumMap& Datum::map() const { return Get<7>()->items; }
uint32_t Datum::depth() const {
  return is_list() ? Get<6>()->depth : is_map() ? Get<7>()->depth : 0;
}
Datum Datum::Path(PathData v) {
  GRAPHDB_CHECK_EQ(v.nodes.size(), v.relationships.size() + 1);
  return Datum(Rep(std::in_place_index<10>, std::make_shared<const PathData>(std::move(v))));
}

Datum Datum::OfTemporal(graph::Temporal v) {
  return Datum(Rep(std::in_place_index<11>, std::make_shared<const graph::Temporal>(std::move(v))));
}
Datum Datum::OfPoint(graph::Point v) {
  return Datum(Rep(std::in_place_index<12>, std::make_shared<const graph::Point>(v)));
}

long double Datum::exact_number() const {
  return is_integer() ? static_cast<long double>(integer()) : float_value();
}

double Datum::number() const {
  return is_integer() ? static_cast<double>(integer()) : float_value();
}

void Datum::WrongKind(size_t wanted) const {
  GRAPHDB_CHECK(false) << "a " << std::string(KindName(kind())) << " is used as a "
                       << std::string(KindName(static_cast<Kind>(wanted)));
  __builtin_unreachable();
}

size_t Datum::MemoryBytes() const {
  switch (kind()) {
    case Kind::kString:
    case Kind::kBytes:
      return 48 + (is_string() ? string() : bytes()).size();
    case Kind::kList:
      return Get<6>()->bytes;
    case Kind::kMap:
      return Get<7>()->bytes;
    case Kind::kNode:
      return BytesOf(*node());
    case Kind::kRelationship:
      return 160 + BytesOf(relationship()->relationship.properties);
    case Kind::kPath:
      return 96 + path().nodes.size() * 40;
    case Kind::kTemporal:
    case Kind::kPoint:
      return kTemporalOrPointBytes;
    default:
      return 0;
  }
}

size_t Datum::HeldBytes() const {
  if (is_list()) return Get<6>()->held_bytes;
  if (is_map()) return Get<7>()->held_bytes;
  if (is_node() && node()->counted_bytes > 0) return 0;
  if (is_relationship() && relationship()->counted_bytes > 0) return 0;
  return MemoryBytes();
}

void Datum::MarkKeptByStatement() {
  if (depth() == 0) return;
  GRAPHDB_CHECK(IsSoleHolder()) << "a shared list or map cannot change";
  const bool nests = depth() > 1;
  if (is_list()) {
    Get<6>()->held_bytes = 0;
    if (!nests) return;
    for (Datum& item : Get<6>()->content.mutable_items()) item.MarkKeptByStatement();
    return;
  }
  Get<7>()->held_bytes = 0;
  if (!nests) return;
  for (auto& [key, item] : Get<7>()->items) item.MarkKeptByStatement();
}

std::string Datum::ToString() const {
  std::string out;
  AppendText(*this, 0, out);
  return out;
}

absl::string_view KindName(Datum::Kind kind) {
  static constexpr absl::string_view kNames[] = {
      "Null", "Boolean", "Integer",      "Float", "String",   "Bytes", "List",
      "Map",  "Node",    "Relationship", "Path",  "Temporal", "Point"};
  return kNames[static_cast<size_t>(kind)];
}

std::string WithArticle(Datum::Kind kind) {
  if (kind == Datum::Kind::kNull) return "null";
  if (kind == Datum::Kind::kTemporal) return "a temporal value";
  return absl::StrCat(kind == Datum::Kind::kInteger ? "an " : "a ",
                      absl::AsciiStrToLower(KindName(kind)));
}

std::string FloatText(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "Infinity" : "-Infinity";
  char buffer[400];
  const double size = std::fabs(value);
  const bool plain = size == 0 || (size >= 1e-3 && size < 1e7);
  const auto end =
      plain ? std::to_chars(buffer, buffer + sizeof(buffer), value, std::chars_format::fixed)
            : std::to_chars(buffer, buffer + sizeof(buffer), value, std::chars_format::scientific);
  std::string text(buffer, end.ptr);
  if (plain) return text.find('.') == std::string::npos ? text + ".0" : text;
  // 1e+21 -> 1.0E21, 1.5e-05 -> 1.5E-5
  const size_t e = text.find('e');
  std::string mantissa = text.substr(0, e);
  std::string exponent = text.substr(e + 1);
  if (mantissa.find('.') == std::string::npos) mantissa += ".0";
  const bool negative = exponent[0] == '-';
  exponent.erase(0, exponent.find_first_not_of("+-0"));
  return absl::StrCat(mantissa, "E", negative ? "-" : "", exponent);
}

Datum FromGraphValue(const graph::Value& value) {
  switch (value.kind()) {
    case graph::Value::Kind::kNull:
      return Datum();
    case graph::Value::Kind::kBoolean:
      return Datum::Boolean(value.boolean());
    case graph::Value::Kind::kInteger:
      return Datum::Integer(value.integer());
    case graph::Value::Kind::kFloat:
      return Datum::Float(value.float_value());
    case graph::Value::Kind::kString:
      return Datum::String(value.string());
    case graph::Value::Kind::kBytes:
      return Datum::OfBytes(value.bytes());
    case graph::Value::Kind::kList: {
      if (value.is_packed_list()) return Datum::PackedList(value.packed_list());
      DatumList items;
      items.reserve(value.list().size());
      for (const graph::Value& item : value.list()) items.push_back(FromGraphValue(item));
      return Datum::List(std::move(items));
    }
    case graph::Value::Kind::kMap: {
      DatumMap entries;
      for (const auto& [key, item] : value.map()) {
        entries.emplace_hint(entries.end(), key, FromGraphValue(item));
      }
      return Datum::Map(std::move(entries));
    }
    case graph::Value::Kind::kTemporal:
      return Datum::OfTemporal(value.temporal());
    case graph::Value::Kind::kPoint:
      return Datum::OfPoint(value.point());
  }
  GRAPHDB_CHECK(false) << "unknown kind of value";
  __builtin_unreachable();
}

bool ToGraphValue(const Datum& datum, graph::Value* out) {
  switch (datum.kind()) {
    case Datum::Kind::kNull:
      *out = graph::Value();
      return true;
    case Datum::Kind::kBoolean:
      *out = graph::Value::Boolean(datum.boolean());
      return true;
    case Datum::Kind::kInteger:
      *out = graph::Value::Integer(datum.integer());
      return true;
    case Datum::Kind::kFloat:
      *out = graph::Value::Float(datum.float_value());
      return true;
    case Datum::Kind::kString:
      *out = graph::Value::String(datum.string());
      return true;
    case Datum::Kind::kBytes:
      *out = graph::Value::OfBytes(datum.bytes());
      return true;
    case Datum::Kind::kList: {
      if (datum.is_packed_list()) {
        *out = graph::Value::PackedList(datum.packed_list());
        return true;
      }
      graph::ValueList items;
      items.reserve(datum.list_size());
      for (const Datum& item : datum.list()) {
        if (!ToGraphValue(item, &items.emplace_back())) return false;
      }
      *out = graph::Value::List(std::move(items));
      return true;
    }
    case Datum::Kind::kMap: {
      graph::PropertyMap entries;
      for (const auto& [key, item] : datum.map()) {
        if (!ToGraphValue(item, &entries[key])) return false;
      }
      *out = graph::Value::Map(std::move(entries));
      return true;
    }
    case Datum::Kind::kTemporal:
      *out = graph::Value::OfTemporal(datum.temporal());
      return true;
    case Datum::Kind::kPoint:
      *out = graph::Value::OfPoint(datum.point());
      return true;
    case Datum::Kind::kNode:
    case Datum::Kind::kRelationship:
    case Datum::Kind::kPath:
      return false;
  }
  return false;
}

}  // namespace graphdb::cypher
