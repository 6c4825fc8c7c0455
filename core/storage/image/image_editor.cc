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
// Each edit may copy a few blocks to the heap.
constexpr uint64_t kEditsPerFit = 256;

absl::Status MalformedPage() { return absl::DataLossError("a page of the graph is malformed"); }

}  // namespace

ImageEditor::ImageEditor(ImageRef base, ImageSpace space, bool may_repeat)
    : base_(std::move(base)),
      space_(space),
      may_repeat_(may_repeat),
      image_(std::make_shared<GraphImage>(*base_)) {}

ImageEditor::Needed ImageEditor::Widen(const graph::ReadScope& more) {
  const graph::ReadScope held = image_->scope;
  image_->scope.Add(more);
  const bool adds_values = more.relationship_properties && !held.relationship_properties;
  const Needed needed{image_->node_properties.HasKeysBeyond(held.keys, more.keys),
                      adds_values || !held.types.Covers(more.types)};
  if (needed.nodes) image_->node_properties.Widen(held.keys, more.keys);
  if (adds_values) {
    image_->relationship_properties = Properties(image_->block_bits);
    image_->relationships.ClearColumns();
  }
  if (!adds_values || GRAPHDB_MUTANT("rule-R1.values-of-held-types")) whole_types_ = held.types;
  if (!image_->scope.relationship_properties) image_->relationship_properties.DropAll();
  if (needed.nodes || needed.relationships) image_->statistics = nullptr;
  return needed;
}

absl::Status ImageEditor::PutNodes(absl::string_view page) {
  PagedNode node;
  for (ByteReader in(page); !in.empty();) {
    if (!Read(&in, &node)) return MalformedPage();
    GRAPHDB_RETURN_IF_ERROR(Put(node));
    GRAPHDB_RETURN_IF_ERROR(CountEdit());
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
    GRAPHDB_RETURN_IF_ERROR(nodes.Move(number, set));
    if (set != kDeleted && !GRAPHDB_MUTANT("rule-R2.labels-of-ends")) {
      image_->relationships.NoteSet(number, set);
    }
  }
  const SetNumber cleared = GRAPHDB_MUTANT("rule-R2.clears-old-columns") ? set : before;
  GRAPHDB_RETURN_IF_ERROR(image_->node_properties.Put(
      number, nodes.set(cleared).columns, parts.properties, image_->scope.keys, &columns_));
  nodes.UseColumns(set, columns_);
  return absl::OkStatus();
}

absl::Status ImageEditor::PutRelationships(absl::string_view page) {
  if (!image_->scope.has_relationships()) return absl::OkStatus();
  PagedRelationship relationship;
  for (ByteReader in(page); !in.empty();) {
    const absl::string_view rest = in.rest();
    if (!Read(&in, &relationship)) return MalformedPage();
    if (!image_->scope.types.Has(relationship.type) || whole_types_.Has(relationship.type))
      continue;
    const auto key_bytes = static_cast<size_t>(relationship.type.end() - rest.begin());
    if (may_repeat_ && !seen_.Insert(std::string(rest.substr(0, key_bytes)), true)) continue;
    GRAPHDB_RETURN_IF_ERROR(Put(relationship));
    GRAPHDB_RETURN_IF_ERROR(CountEdit());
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
    if (number == kNoNumber) return absl::OkStatus();
    unlinked_[type].removed.push_back(number);
    table.CountRemoval();
    return absl::OkStatus();
  }
  const ColumnNumbers none;
  const ColumnNumbers& before = number == kNoNumber ? none : table.type(type).columns;
  if (number == kNoNumber) {
    GRAPHDB_ASSIGN_OR_RETURN(number, table.Add(type, start, end, id));
    unlinked_[type].Add(number);
  }
  Properties& properties = image_->relationship_properties;
  if (!properties.complete()) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view encoded,
                           graph::SplitRelationshipProperties(relationship.record));
  GRAPHDB_RETURN_IF_ERROR(
      properties.Put(number, before, encoded, graph::NameSet::All(), &columns_));
  table.UseColumns(type, columns_);
  if (!properties.complete()) properties.DropAll();
  return absl::OkStatus();
}

absl::Status ImageEditor::CountEdit() {
  return ++image_->edits_since_statistics % kEditsPerFit == 0 ? Fit() : absl::OkStatus();
}

absl::Status ImageEditor::Fit() {
  while (true) {
    absl::Status fitted = FitImage(space_, image_.get());
    if (!absl::IsResourceExhausted(fitted)) return fitted;
    GRAPHDB_COVER("image.column_dropped");
    image_->lacked_space = true;
    if (image_->node_properties.DropLargest()) continue;
    image_->relationship_properties.DropAll();
    return FitImage(space_, image_.get());
  }
}

absl::StatusOr<bool> ImageEditor::Step() {
  for (; linked_ < 2 * unlinked_.size(); ++linked_) {
    const auto type = static_cast<TypeNumber>(linked_ / 2);
    if (unlinked_[type].empty()) continue;
    if (!linker_)
      linker_.emplace(unlinked_[type], type, static_cast<Side>(linked_ % 2), image_.get());
    GRAPHDB_ASSIGN_OR_RETURN(const bool is_linked, linker_->Step());
    if (is_linked) {
      linker_.reset();
      ++linked_;
    }
    GRAPHDB_RETURN_IF_ERROR(Fit());
    return false;
  }
  if (MakeRoomForPages(space_, image_.get())) return false;
  if (image_->statistics == nullptr ||
      image_->edits_since_statistics > image_->elements() / kStatisticsDivisor) {
    image_->statistics = std::make_shared<graph::GraphStatistics>(StatisticsOf(*image_));
    image_->edits_since_statistics = 0;
  }
  return true;
}

}  // namespace graphdb::image
