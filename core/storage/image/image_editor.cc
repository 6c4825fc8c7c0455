#include "core/storage/image/image_editor.h"

#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/storage/image/image_statistics.h"

namespace graphdb::image {
namespace {

// The statistics are computed again after this share of the elements has changed.
constexpr uint64_t kStatisticsDivisor = 8;

absl::Status MalformedPage() { return absl::DataLossError("a page of the graph is malformed"); }

}  // namespace

ImageEditor::ImageEditor(ImageRef base, size_t bytes_max)
    : base_(std::move(base)), bytes_max_(bytes_max), image_(std::make_shared<GraphImage>(*base_)) {}

absl::Status ImageEditor::PutNodes(absl::string_view page) {
  PagedNode node;
  for (ByteReader in(page); !in.empty(); ++image_->edits_since_statistics) {
    if (!Read(&in, &node)) return MalformedPage();
    GRAPHDB_RETURN_IF_ERROR(Put(node));
  }
  return Fit();
}

absl::Status ImageEditor::Put(const PagedNode& node) {
  NodeTable& nodes = image_->nodes;
  SetNumber set = kDeleted;
  graph::EncodedNode parts;
  if (!node.record.empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(parts, graph::SplitNode(node.record));
    GRAPHDB_ASSIGN_OR_RETURN(set, nodes.SetFor(parts.labels));
  }
  Number number = nodes.Find(ElementId(node.id));
  const SetNumber before = number == kNoNumber ? kDeleted : nodes.SetOf(number);
  if (before == kDeleted && set == kDeleted) return absl::OkStatus();
  if (number == kNoNumber) {
    GRAPHDB_ASSIGN_OR_RETURN(number, nodes.Add(ElementId(node.id), set));
  } else if (set != before) {
    nodes.Move(number, set);
    if (set != kDeleted && !GRAPHDB_MUTANT("rule-R2.labels-of-ends")) {
      image_->relationships.NoteSet(number, set);
    }
  }
  const SetNumber cleared = GRAPHDB_MUTANT("rule-R2.clears-old-columns") ? set : before;
  GRAPHDB_RETURN_IF_ERROR(
      image_->node_properties.Put(number, nodes.set(cleared).columns, parts.properties, &columns_));
  nodes.UseColumns(set, columns_);
  return absl::OkStatus();
}

absl::Status ImageEditor::PutRelationships(absl::string_view page) {
  const bool may_repeat = base_->statistics != nullptr;
  PagedRelationship relationship;
  for (ByteReader in(page); !in.empty(); ++image_->edits_since_statistics) {
    const absl::string_view rest = in.rest();
    if (!Read(&in, &relationship)) return MalformedPage();
    const auto key_bytes = static_cast<size_t>(relationship.type.end() - rest.begin());
    if (may_repeat && !seen_.Insert(std::string(rest.substr(0, key_bytes)), true)) continue;
    GRAPHDB_RETURN_IF_ERROR(Put(relationship));
  }
  return Fit();
}

absl::Status ImageEditor::Put(const PagedRelationship& relationship) {
  RelationshipTable& table = image_->relationships;
  const RelationshipId id(relationship.id);
  const Number start = image_->nodes.Find(ElementId(relationship.start));
  const Number end = image_->nodes.Find(ElementId(relationship.end));
  const auto is_live = [this](Number node) {
    return node != kNoNumber && image_->nodes.SetOf(node) != kDeleted;
  };
  const bool exists = !relationship.record.empty();
  if (exists && (!is_live(start) || !is_live(end))) {
    return absl::DataLossError("a relationship lacks one of its nodes; run `shard repair`");
  }
  GRAPHDB_ASSIGN_OR_RETURN(const TypeNumber type, table.TypeFor(relationship.type));
  if (type >= unlinked_.size()) unlinked_.resize(type + size_t{1});
  Number number = table.Find(type, start, end, id);
  if (!exists) {
    if (number != kNoNumber) unlinked_[type].removed.push_back(number);
    return absl::OkStatus();
  }
  const ColumnNumbers none;
  const ColumnNumbers& before = number == kNoNumber ? none : table.type(type).columns;
  if (number == kNoNumber) {
    GRAPHDB_ASSIGN_OR_RETURN(number, table.Add(type, start, end, id));
    unlinked_[type].added.push_back(number);
    unlinked_entries_ += 2;
  }
  Properties& properties = image_->relationship_properties;
  if (!properties.complete()) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view encoded,
                           graph::SplitRelationshipProperties(relationship.record));
  GRAPHDB_RETURN_IF_ERROR(properties.Put(number, before, encoded, &columns_));
  table.UseColumns(type, columns_);
  if (!properties.complete()) properties.DropAll();
  return absl::OkStatus();
}

absl::Status ImageEditor::Fit() {
  const auto bytes = [this] { return image_->bytes() + unlinked_entries_ * 2 * sizeof(Number); };
  for (size_t used = bytes(); used > bytes_max_;) {
    GRAPHDB_COVER("image.column_dropped");
    const size_t freed = image_->node_properties.DropLargest();
    used -= freed;
    if (freed > 0) continue;
    image_->relationship_properties.DropAll();
    if (bytes() <= bytes_max_) break;
    return absl::ResourceExhaustedError("the graph does not fit into query.read_cache");
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> ImageEditor::Step() {
  for (; steps_ < 2 * unlinked_.size(); ++steps_) {
    const auto type = static_cast<TypeNumber>(steps_ / 2);
    Unlinked& changes = unlinked_[type];
    if (changes.added.empty() && changes.removed.empty()) continue;
    const auto side = static_cast<Side>(steps_++ % 2);
    image_->relationships.Link(type, side, changes.added, changes.removed, image_->nodes);
    unlinked_entries_ -= changes.added.size();
    if (side == kEnd) changes = Unlinked();
    GRAPHDB_RETURN_IF_ERROR(Fit());
    return false;
  }
  if (image_->statistics == nullptr ||
      image_->edits_since_statistics > image_->elements() / kStatisticsDivisor) {
    image_->statistics = std::make_shared<graph::GraphStatistics>(StatisticsOf(*image_));
    image_->edits_since_statistics = 0;
  }
  return true;
}

}  // namespace graphdb::image
