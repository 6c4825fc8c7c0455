#include "core/cypher/runtime/spill/row_codec.h"

#include <memory>
#include <utility>

#include "core/graph/codec.h"

// NOLINTBEGIN(misc-no-recursion): the depth of a value is limited.
namespace graphdb::cypher {
namespace {

// The first byte of a Datum.
enum class Coded : uint8_t {
  kScalar,
  kText,
  kItems,
  kEntries,
  kSteps,
  kNode,
  kRelationship,
  kKept
};

constexpr size_t kSharedValueBytesMin = 4096;
constexpr size_t kSharedValuesMax = 64;

void PutCoded(Coded what, std::string* out) { out->push_back(static_cast<char>(what)); }

void PutCoded(Coded what, uint64_t number, std::string* out) {
  PutCoded(what, out);
  PutVarint64(out, number);
}

bool TakeNodeRecord(ByteReader* in, Datum* value) {
  auto record = std::make_shared<NodeRecord>();
  uint64_t id = 0;
  uint8_t fetched = 0;
  absl::string_view stored;
  if (!in->Varint64(&id) || !in->Fixed8(&fetched) || !in->Bytes(&stored)) return false;
  record->node.id = ElementId(id);
  record->fetched = fetched != 0;
  if (record->fetched) {
    absl::StatusOr<graph::Node> node = graph::DecodeNode(ElementId(id), stored);
    if (!node.ok()) return false;
    record->node = *std::move(node);
  } else {
    record->stored = std::string(stored);
  }
  *value = Datum::Node(std::move(record));
  return true;
}

bool TakeRelationshipRecord(ByteReader* in, Datum* value) {
  uint64_t id = 0;
  uint64_t start = 0;
  uint64_t end = 0;
  absl::string_view type;
  if (!in->Varint64(&id) || !in->Varint64(&start) || !in->Varint64(&end) || !in->Bytes(&type))
    return false;
  absl::StatusOr<graph::PropertyMap> properties = graph::DecodeProperties(in);
  if (!properties.ok()) return false;
  *value = Datum::Relationship(std::make_shared<RelationshipRecord>(
      RelationshipRecord{{RelationshipId(id), std::string(type), ElementId(start), ElementId(end),
                          *std::move(properties)}}));
  return true;
}

// The items of a map are its keys and values in turn, and those of a path its elements.
bool Assemble(Coded what, DatumList items, Datum* value) {
  if (what == Coded::kItems) {
    *value = Datum::List(std::move(items));
    return true;
  }
  if (what == Coded::kEntries) {
    DatumMap entries;
    for (size_t i = 0; i + 1 < items.size() && items[i].is_string(); i += 2) {
      entries.emplace_hint(entries.end(), items[i].string(), std::move(items[i + 1]));
    }
    *value = Datum::Map(std::move(entries));
    return 2 * value->map().size() == items.size();
  }
  PathData path;
  for (const Datum& item : items) {
    if (item.is_node()) path.nodes.push_back(item.node());
    if (item.is_relationship()) path.relationships.push_back(item.relationship());
  }
  if (path.nodes.size() != path.relationships.size() + 1) return false;
  *value = Datum::Path(std::move(path));
  return true;
}

}  // namespace

absl::Status RowCodec::Encode(KeyColumns columns, size_t row, int64_t weight, std::string* out) {
  PutVarint64(out, static_cast<uint64_t>(weight));
  for (const Column* column : columns) PutCell(*column, row, out);
  return charge_.Reach(kept_bytes_);
}

void RowCodec::PutCell(const Column& column, size_t row, std::string* out) {
  const Column::Type type = column.IsNull(row) ? Column::Type::kNull : column.type;
  out->push_back(static_cast<char>(type));
  if (type == Column::Type::kNull) return;
  if (type != Column::Type::kDatum) return PutFixed64(out, column.words[row]);
  if (!PutShared(column.datums, row, out)) PutValue(column.datums[row], out);
}

bool RowCodec::PutShared(const DatumList& column, size_t row, std::string* out) {
  const Datum& value = column[row];
  if (value.address() == nullptr || value.MemoryBytes() < kSharedValueBytesMin) return false;
  for (const size_t number : shared_) {
    if (!kept_[number].SharesWith(value)) continue;
    PutCoded(Coded::kKept, number, out);
    return true;
  }
  const bool repeats = row + 1 < column.size() && column[row + 1].SharesWith(value);
  if (!repeats || shared_.size() == kSharedValuesMax) return false;
  shared_.push_back(kept_.size());
  kept_bytes_ += value.MemoryBytes();
  PutKept(value, out);
  return true;
}

void RowCodec::PutKept(const Datum& value, std::string* out) {
  PutCoded(Coded::kKept, kept_.size(), out);
  kept_.push_back(value);
  kept_bytes_ += sizeof(Datum);
}

void RowCodec::PutValue(const Datum& value, std::string* out) {
  if (value.is_node() || value.is_relationship()) return PutElement(value, out);
  if (value.is_string()) {
    PutCoded(Coded::kText, out);
    PutBytes(out, value.string());
  } else if (value.is_list()) {
    PutCoded(Coded::kItems, value.list().size(), out);
    for (const Datum& item : value.list()) PutValue(item, out);
  } else if (value.is_map()) {
    PutCoded(Coded::kEntries, 2 * value.map().size(), out);
    for (const auto& [name, item] : value.map()) {
      PutCoded(Coded::kText, out);
      PutBytes(out, name);
      PutValue(item, out);
    }
  } else if (value.is_path()) {
    const PathData& path = value.path();
    PutCoded(Coded::kSteps, path.nodes.size() + path.relationships.size(), out);
    for (const NodeRef& node : path.nodes) PutElement(Datum::Node(node), out);
    for (const RelationshipRef& step : path.relationships)
      PutElement(Datum::Relationship(step), out);
  } else {
    graph::Value scalar;
    ToGraphValue(value, &scalar);
    PutCoded(Coded::kScalar, out);
    graph::EncodeValue(out, scalar);
  }
}

void RowCodec::PutElement(const Datum& element, std::string* out) {
  const bool deleted =
      element.is_node() ? element.node()->deleted : element.relationship()->deleted;
  if (context_.writes() || deleted || element.is_virtual()) {
    // An interned record has been charged for.
    if (!context_.writes() || element.is_virtual()) kept_bytes_ += element.MemoryBytes();
    return PutKept(element, out);
  }
  if (element.is_node()) {
    const NodeRecord& record = *element.node();
    PutCoded(Coded::kNode, record.node.id.value(), out);
    out->push_back(static_cast<char>(record.fetched));
    return PutBytes(out, record.fetched ? graph::EncodeNode(record.node) : record.stored);
  }
  const graph::Relationship& relationship = element.relationship()->relationship;
  PutCoded(Coded::kRelationship, relationship.id.value(), out);
  PutVarint64(out, relationship.start.value());
  PutVarint64(out, relationship.end.value());
  PutBytes(out, relationship.type);
  graph::EncodeProperties(out, relationship.properties);
}

absl::Status RowCodec::Decode(absl::string_view bytes, Columns* out) const {
  ByteReader in(bytes);
  uint64_t weight = 0;
  bool whole = in.Varint64(&weight);
  for (Column& column : out->slots) whole = whole && TakeCell(&in, out->rows, &column);
  if (!whole || !in.empty()) return absl::DataLossError("a row in a temporary file is malformed");
  if (weight != 1 || !out->weights.empty()) {
    out->weights.resize(out->rows, 1);
    out->weights.push_back(static_cast<int64_t>(weight));
  }
  ++out->rows;
  return absl::OkStatus();
}

bool RowCodec::TakeCell(ByteReader* in, size_t rows, Column* column) const {
  uint8_t first = 0;
  if (!in->Fixed8(&first) || first > static_cast<uint8_t>(Column::Type::kDatum)) return false;
  const auto type = static_cast<Column::Type>(first);
  if (type == column->type) {
    if (type == Column::Type::kNull) return true;
    if (type == Column::Type::kDatum) return TakeValue(in, &column->datums.emplace_back());
    if (!column->nulls.empty()) column->nulls.push_back(0);
    return in->Fixed64(&column->words.emplace_back());
  }
  Column cell = Column::Of(type, 1, context_.image());
  if (cell.has_words() && !in->Fixed64(cell.words.data())) return false;
  if (type == Column::Type::kDatum && !TakeValue(in, cell.datums.data())) return false;
  column->Append(rows, cell, {0});
  return true;
}

bool RowCodec::TakeValue(ByteReader* in, Datum* value) const {
  uint8_t first = 0;
  if (!in->Fixed8(&first)) return false;
  switch (const auto what = static_cast<Coded>(first)) {
    case Coded::kScalar: {
      const absl::StatusOr<graph::Value> scalar = graph::DecodeValue(in);
      if (scalar.ok()) *value = FromGraphValue(*scalar);
      return scalar.ok();
    }
    case Coded::kText: {
      absl::string_view text;
      if (!in->Bytes(&text)) return false;
      *value = Datum::String(std::string(text));
      return true;
    }
    case Coded::kItems:
    case Coded::kEntries:
    case Coded::kSteps: {
      DatumList items;
      return TakeItems(in, &items) && Assemble(what, std::move(items), value);
    }
    case Coded::kNode:
      return TakeNodeRecord(in, value);
    case Coded::kRelationship:
      return TakeRelationshipRecord(in, value);
    case Coded::kKept: {
      uint64_t number = 0;
      if (!in->Varint64(&number) || number >= kept_.size()) return false;
      *value = kept_[number];
      return true;
    }
  }
  return false;
}

bool RowCodec::TakeItems(ByteReader* in, DatumList* items) const {
  uint64_t count = 0;
  if (!in->Varint64(&count) || count > in->rest().size()) return false;
  items->resize(count);
  for (Datum& item : *items) {
    if (!TakeValue(in, &item)) return false;
  }
  return true;
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
