#include "core/migrate/transfer/row_encoder.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/proto_convert.h"
#include "core/txn/client/graph_transaction.h"
#include "core/txn/client/uniqueness.h"

namespace graphdb::migrate {
namespace {

constexpr size_t kIdBytes = 8;
// A sorter's value begins with the number of a file and a line, which sort as the rows do.
constexpr size_t kPlaceBytes = 16;

absl::StatusOr<graph::PropertyMap> StoredProperties(const v1::MapValue& map) {
  GRAPHDB_ASSIGN_OR_RETURN(graph::PropertyMap properties, graph::FromProto(map));
  for (const v1::MapEntry& entry : map.entries()) {
    if (properties.at(entry.key()).is_null()) properties.erase(entry.key());
  }
  return properties;
}

snapshot::ElementKey KeyOfEdge(const v1::CreateEdge& edge, RelationshipId id) {
  return {.is_node = false,
          .id = id.value(),
          .type = edge.type(),
          .start = edge.start().id(),
          .end = edge.end().id()};
}

// Appends the properties as graph::EncodeProperties would. Returns false unless they are valid, in
// order, and only booleans, numbers and strings, as those of most rows are.
bool AppendPlainProperties(const v1::MapValue& map, std::string* record) {
  const size_t begin = record->size();
  PutVarint64(record, map.entries().size());
  for (const v1::MapEntry& entry : map.entries()) {
    PutBytes(record, entry.key());
    const v1::Value& value = entry.value();
    if (value.has_string_value()) {
      record->push_back(static_cast<char>(graph::Value::Kind::kString));
      PutBytes(record, value.string_value());
    } else if (value.has_int_value()) {
      graph::EncodeValue(record, graph::Value::Integer(value.int_value()));
    } else if (value.has_float_value()) {
      graph::EncodeValue(record, graph::Value::Float(value.float_value()));
    } else if (value.has_bool_value()) {
      graph::EncodeValue(record, graph::Value::Boolean(value.bool_value()));
    } else {
      return false;
    }
  }
  return graph::ArePlainProperties(absl::string_view(*record).substr(begin));
}

// Adds the element without decoding it, or returns false.
bool AddPlainRow(const v1::ElementOp& op, RelationshipId relationship, EncodedRows* rows) {
  std::string& record = rows->record;
  record.assign(1, static_cast<char>(graph::kRecordVersion));
  if (op.has_create_node()) {
    const v1::CreateNode& node = op.create_node();
    PutVarint64(&record, node.labels().size());
    for (const std::string& label : node.labels()) PutBytes(&record, label);
    const bool plain = node.id() != 0 &&
                       graph::ArePlainLabels(absl::string_view(record).substr(1)) &&
                       AppendPlainProperties(node.properties(), &record);
    if (plain) rows->entries.Add({.id = node.id()}, Timestamp(), record);
    return plain;
  }
  const v1::CreateEdge& edge = op.create_edge();
  const snapshot::ElementKey key = KeyOfEdge(edge, relationship);
  const bool plain = key.id != 0 && key.start != 0 && key.end != 0 &&
                     graph::ValidateName("type", edge.type()).ok() &&
                     AppendPlainProperties(edge.properties(), &record);
  if (plain) rows->entries.Add(key, Timestamp(), record);
  return plain;
}

absl::string_view WithoutId(absl::string_view key) { return key.substr(0, key.size() - kIdBytes); }

ElementId IdAtEnd(absl::string_view key) {
  return ElementId(LoadBig64(key.data() + key.size() - kIdBytes));
}

absl::Status DamagedScratch() { return absl::DataLossError("a temporary file is damaged"); }

}  // namespace

RowEncoder::RowEncoder(const v1::IndexDefinitions& constraints) {
  for (const v1::IndexDefinition& constraint : constraints.indexes()) {
    v1::SchemaIndex* const index = schema_.add_indexes();
    *index->mutable_definition() = constraint;
    index->set_phase(v1::INDEX_ONLINE);
    constrains_[constraint.relationships() ? 1 : 0] = true;
  }
}

absl::Status RowEncoder::Add(const v1::ElementOp& op, RelationshipId relationship, uint64_t line,
                             EncodedRows* rows) const {
  if (!constrains_[op.has_create_node() ? 0 : 1] && AddPlainRow(op, relationship, rows)) {
    return absl::OkStatus();
  }
  absl::Status status = op.has_create_node()
                            ? AddNode(op.create_node(), line, rows)
                            : AddRelationship(op.create_edge(), relationship, line, rows);
  if (status.ok()) return status;
  return absl::FailedPreconditionError(
      absl::StrCat(rows->file, ": line ", line, ": ", status.message()));
}

absl::Status RowEncoder::AddNode(const v1::CreateNode& create, uint64_t line,
                                 EncodedRows* rows) const {
  graph::Node node{ElementId(create.id()), {create.labels().begin(), create.labels().end()}, {}};
  std::sort(node.labels.begin(), node.labels.end());
  node.labels.erase(std::unique(node.labels.begin(), node.labels.end()), node.labels.end());
  GRAPHDB_ASSIGN_OR_RETURN(node.properties, StoredProperties(create.properties()));
  GRAPHDB_RETURN_IF_ERROR(graph::ValidateNode(node));
  rows->entries.Add({.id = create.id()}, Timestamp(), graph::EncodeNode(node));
  return Constrain(node, /*relationship=*/false, line, rows);
}

absl::Status RowEncoder::AddRelationship(const v1::CreateEdge& create, RelationshipId id,
                                         uint64_t line, EncodedRows* rows) const {
  graph::Relationship relationship{
      id, create.type(), ElementId(create.start().id()), ElementId(create.end().id()), {}};
  GRAPHDB_ASSIGN_OR_RETURN(relationship.properties, StoredProperties(create.properties()));
  GRAPHDB_RETURN_IF_ERROR(graph::ValidateRelationship(relationship));
  rows->entries.Add(KeyOfEdge(create, id), Timestamp(),
                    graph::EncodeRelationshipProperties(relationship.properties));
  if (schema_.indexes().empty()) return absl::OkStatus();
  return Constrain(txn::AsElement(std::move(relationship)), /*relationship=*/true, line, rows);
}

absl::Status RowEncoder::Constrain(const graph::Node& element, bool relationship, uint64_t line,
                                   EncodedRows* rows) const {
  GRAPHDB_RETURN_IF_ERROR(txn::CheckProperties(schema_, relationship, element));
  for (int number = 0; number < schema_.indexes_size(); ++number) {
    if (!txn::EnforcesUniqueness(schema_.indexes(number), relationship)) continue;
    const v1::IndexDefinition& constraint = schema_.indexes(number).definition();
    const std::optional<std::string> exact = txn::ConstrainedValue(constraint, element);
    if (!exact.has_value()) continue;
    EncodedRows::UniqueValue& value = rows->unique_values.emplace_back();
    PutBig16(&value.key, static_cast<uint16_t>(number));
    value.key += *exact;
    PutBig64(&value.key, element.id.value());
    value.line = line;
    graph::PropertyMap named;
    for (const std::string& name : constraint.properties()) {
      named[name] = element.properties.at(name);
    }
    graph::EncodeProperties(&value.properties, named);
  }
  return absl::OkStatus();
}

DuplicateFinder::DuplicateFinder(v1::IndexDefinitions constraints,
                                 std::unique_ptr<env::Sorter> sorter)
    : constraints_(std::move(constraints)), sorter_(std::move(sorter)) {}

absl::Status DuplicateFinder::Add(const EncodedRows& rows) {
  if (files_.empty() || files_.back() != rows.file) files_.push_back(rows.file);
  std::string value;
  for (const EncodedRows::UniqueValue& unique : rows.unique_values) {
    value.clear();
    PutBig64(&value, files_.size() - 1);
    PutBig64(&value, unique.line);
    value += unique.properties;
    GRAPHDB_RETURN_IF_ERROR(sorter_->Add(unique.key, value));
  }
  return absl::OkStatus();
}

absl::Status DuplicateFinder::Finish() {
  GRAPHDB_RETURN_IF_ERROR(sorter_->Finish());
  std::string holder_key;  // of the first entry with the current value
  std::string holder_place;
  std::string violation_place;
  absl::Status violation;
  while (sorter_->Valid()) {
    const absl::string_view key = sorter_->key();
    const absl::string_view place = sorter_->value().substr(0, kPlaceBytes);
    if (key.size() <= kIdBytes || place.size() < kPlaceBytes) return DamagedScratch();
    if (holder_key.empty() || WithoutId(key) != WithoutId(holder_key)) {
      holder_key.assign(key.data(), key.size());
      holder_place.assign(place.data(), place.size());
    } else if (violation.ok() || place < violation_place) {
      violation_place.assign(place.data(), place.size());
      violation = Describe(key, sorter_->value(), holder_key, holder_place);
    }
    GRAPHDB_RETURN_IF_ERROR(sorter_->Next());
  }
  return violation;
}

absl::Status DuplicateFinder::Describe(absl::string_view key, absl::string_view value,
                                       absl::string_view earlier_key,
                                       absl::string_view earlier_value) const {
  uint16_t number = 0;
  ByteReader encoded(value.substr(kPlaceBytes));
  graph::Node element{IdAtEnd(key), {}, {}};
  GRAPHDB_ASSIGN_OR_RETURN(element.properties, graph::DecodeProperties(&encoded));
  const uint64_t file = LoadBig64(value.data());
  const uint64_t earlier_file = LoadBig64(earlier_value.data());
  if (!ByteReader(key).Big16(&number) || number >= constraints_.indexes_size() ||
      std::max(file, earlier_file) >= files_.size()) {
    return DamagedScratch();
  }
  const absl::Status violation =
      txn::DuplicateError(constraints_.indexes(number), IdAtEnd(earlier_key), element);
  return absl::FailedPreconditionError(
      absl::StrCat(files_[file], ": line ", LoadBig64(value.data() + kIdBytes), ": ",
                   violation.message(), "; the earlier row is line ",
                   LoadBig64(earlier_value.data() + kIdBytes), " of ", files_[earlier_file]));
}

}  // namespace graphdb::migrate
