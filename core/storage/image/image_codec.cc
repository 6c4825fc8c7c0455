#include "core/storage/image/image_codec.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"

namespace graphdb::image {
namespace {

constexpr Threshold kImageRecordBytes{"image-record-bytes", 512u << 10};

constexpr size_t kNodesPart = 0;
constexpr size_t kRelationshipsPart = 1;
constexpr size_t kRelationshipValuesPart = 2;
constexpr size_t kFirstColumnPart = 3;

absl::Status MalformedRecord() { return absl::DataLossError("a record is malformed"); }

}  // namespace

BlockCursor::BlockCursor(GraphImage& image, size_t part) {
  const TableTest all = [](const BlockTable&) { return true; };
  if (part == kNodesPart) {
    image.nodes.EditTables(all, &tables_);
  } else if (part == kRelationshipsPart) {
    image.relationships.EditTables(all, &tables_);
  } else if (part == kRelationshipValuesPart) {
    image.relationship_properties.EditTables(all, &tables_);
  } else {
    tables_.push_back(&image.node_properties.EditColumn(part - kFirstColumnPart));
  }
  PassEndedTables();
}

void BlockCursor::Next() {
  ++block_;
  PassEndedTables();
}

void BlockCursor::PassEndedTables() {
  for (; !done() && block_ == table().size(); ++table_) block_ = 0;
}

std::string ImageEncoder::Outline() {
  std::string record;
  Archive out(&record);
  out(image_);
  return record;
}

size_t ImageEncoder::parts() const {
  return kFirstColumnPart + image_.node_properties.column_count();
}

absl::StatusOr<std::string> ImageEncoder::Next() {
  std::string record;
  Archive out(&record);
  for (; !cursor_.done() && record.size() < kImageRecordBytes(); cursor_.Next()) {
    GRAPHDB_RETURN_IF_ERROR(cursor_.table().Write(cursor_.block(), out));
  }
  return record;
}

absl::Status ImageDecoder::AddOutline(absl::string_view record) {
  Archive in(record);
  in(image_);
  if (!in.ok() || !in.at_end()) return MalformedRecord();
  begun_.resize(kFirstColumnPart + image_.node_properties.column_count());
  return absl::OkStatus();
}

// Relationships of all types share their tables.
graph::ReadScope ImageDecoder::ScopeFor(const graph::ReadScope& wanted) const {
  graph::ReadScope scope = wanted.Within(image_.scope);
  if (scope.has_relationships()) scope.types = image_.scope.types;
  return scope;
}

std::optional<size_t> ImageDecoder::BeginPart(const graph::ReadScope& wanted) {
  const graph::ReadScope scope = ScopeFor(wanted);
  const auto is_needed = [&](size_t part) {
    if (part == kRelationshipsPart) return scope.has_relationships();
    if (part == kRelationshipValuesPart) return scope.relationship_properties;
    if (part == kNodesPart) return true;
    const auto column = static_cast<uint16_t>(part - kFirstColumnPart);
    return scope.keys.Has(image_.node_properties.column(column).key);
  };
  for (size_t part = 0; part < begun_.size(); ++part) {
    if (begun_[part] || !is_needed(part)) continue;
    begun_[part] = true;
    cursor_ = BlockCursor(image_, part);
    return part;
  }
  return std::nullopt;
}

absl::Status ImageDecoder::Add(absl::string_view record) {
  Archive in(record);
  for (; !cursor_.done() && in.ok() && !in.at_end(); cursor_.Next()) {
    cursor_.table().Read(cursor_.block(), in);
  }
  if (!in.ok() || !in.at_end()) return MalformedRecord();
  return FitImage(space_, &image_);
}

ImageRef ImageDecoder::Take(const graph::ReadScope& wanted) const {
  auto image = std::make_shared<GraphImage>(image_);
  image->scope = ScopeFor(wanted);
  if (!GRAPHDB_MUTANT("rule-R4.drops-unread-parts"))
    image->node_properties.DropAllBut(image->scope.keys);
  if (!image->scope.relationship_properties) image->relationship_properties.DropAll();
  if (!image->scope.has_relationships())
    image->relationships = RelationshipTable(image->block_bits);
  return image;
}

}  // namespace graphdb::image
