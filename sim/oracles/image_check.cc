#include "sim/oracles/image_check.h"

#include <algorithm>
#include <map>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/graph/codec.h"
#include "core/shard/live_side.h"
#include "core/storage/element_keys.h"
#include "core/storage/elements.h"
#include "sim/oracles/stored_versions.h"

namespace graphdb::sim {
namespace {

using image::Number;

// These return the values of the first difference.
std::optional<Clue> CompareValues(const image::GraphImage& image,
                                  const image::Properties& properties, Number element,
                                  const image::ColumnNumbers& listed,
                                  const graph::PropertyMap& expected) {
  for (size_t i = 0; i < properties.column_count(); ++i) {
    const image::PropertyColumn& column = properties.column(static_cast<uint16_t>(i));
    if (column.dropped) continue;
    const image::ValueView view = properties.At(column, element);
    const auto wanted = expected.find(column.key);
    const bool absent = wanted == expected.end();
    if (absent ? view.kind != image::ValueKind::kAbsent : wanted->second != image::ValueOf(view)) {
      return WithValues(
          absl::StrCat(column.key, " = ", absent ? "null" : wanted->second.ToString()),
          image::ValueOf(view).ToString());
    }
    const image::ValueBlock* const block = column.blocks.Find(element >> image.block_bits);
    if (block == nullptr) continue;
    const bool has_kind = block->kind() == view.kind || block->kind() == image::ValueKind::kEncoded;
    if (absent ? !block->has_gaps() : !has_kind || !absl::c_binary_search(listed, i)) {
      return WithValues(absl::StrCat("the summaries of column ", column.key, " to allow ",
                                     image::ValueOf(view).ToString()),
                        "that they exclude it");
    }
  }
  for (const auto& [key, value] : expected) {
    const image::PropertyColumn* const column = properties.Find(key);
    if (column == nullptr ? properties.complete() : column->blocks.size() == 0) {
      return WithValues(absl::StrCat(key, " = ", value.ToString()), "no column");
    }
  }
  return std::nullopt;
}

std::optional<Clue> CompareElement(const image::GraphImage& image, const graph::Node& node) {
  const Number number = image.Find(node.id);
  if (number == image::kNoNumber) return WithValues("it to exist", "none");
  const image::LabelSet& set = image.nodes.set(image.nodes.SetOf(number));
  if (set.labels != node.labels) {
    return WithValues(absl::StrCat("the labels [", absl::StrJoin(node.labels, ", "), "]"),
                      absl::StrCat("[", absl::StrJoin(set.labels, ", "), "]"));
  }
  return CompareValues(image, image.node_properties, number, set.columns, node.properties);
}

std::optional<Clue> CompareElement(const image::GraphImage& image,
                                   const graph::Relationship& relationship) {
  const Number number = image.Find(relationship);
  if (number == image::kNoNumber) return WithValues("it to exist", "none");
  const image::RelationshipType& type =
      image.relationships.type(image.relationships.TypeOf(number));
  const Number ends[] = {image.nodes.Find(relationship.start), image.nodes.Find(relationship.end)};
  if (ends[0] == ends[1] && !type.has_loops) return WithValues("a loop", "a type without loops");
  for (const image::Side side : {image::kStart, image::kEnd}) {
    const image::Neighbors list = type.sides[side].Of(ends[side]);
    const size_t at =
        std::find(list.relationships, list.relationships + list.size, number) - list.relationships;
    const char* observed = nullptr;
    if (at == list.size) {
      observed = "no entry";
    } else if (list.nodes[at] != ends[1 - side] ||
               image.relationships.NodeOf(number, side) != ends[side]) {
      observed = "other nodes";
    } else if (at > 0 && std::pair(list.nodes[at - 1], list.relationships[at - 1]) >
                             std::pair(list.nodes[at], number)) {
      observed = "an entry out of order";
    } else if (!absl::c_linear_search(type.sides[side].sets, image.nodes.SetOf(ends[side]))) {
      observed = "that its type excludes the labels of that node";
    }
    if (observed == nullptr) continue;
    return WithValues(
        absl::StrCat("it in the list of its ", side == image::kStart ? "start" : "end", " node"),
        observed);
  }
  return CompareValues(image, image.relationship_properties, number, type.columns,
                       relationship.properties);
}

template <typename Element>
MaybeViolation CompareAll(const image::GraphImage& image, const char* kind,
                          const std::vector<Element>& elements) {
  for (const Element& element : elements) {
    const std::optional<Clue> values = CompareElement(image, element);
    if (!values) continue;
    return Mismatch("image", absl::StrCat(kind, " ", element.id.value()), values->expected,
                    values->observed, {.elements = {element.id.value()}});
  }
  return std::nullopt;
}

size_t ListEntries(const image::RelationshipTable& table) {
  size_t entries = 0;
  for (size_t type = 0; type < table.type_count(); ++type) {
    for (const image::Adjacency& side : table.type(static_cast<image::TypeNumber>(type)).sides) {
      for (size_t i = 0; i < side.blocks.size(); ++i) {
        if (const image::AdjacencyBlock* block = side.blocks.Find(i))
          entries += block->nodes.size();
      }
    }
  }
  return entries;
}

}  // namespace

bool ImageModel::AddShard(const env::KvReader& engine, ShardId shard, Timestamp ts) {
  const v1::ShardStateRecord state = StoredState(engine, shard);
  if (ts.value() < std::max(state.read_floor(), state.live().serves_from()) ||
      state.import().copying() || !shard::ServesClients(state)) {
    return false;
  }
  const auto add = [this](const storage::VersionView& version) {
    if (version.tombstone || !storage::IsElementKey(version.key)) return;
    if (storage::TagOfKey(version.key) == storage::Tag::kEdge) {
      relationships_.push_back(storage::RelationshipFrom(version.key, version.value).value());
    } else {
      const ElementId id = storage::ParseLogicalKey(version.key).value().node;
      nodes_.push_back(graph::DecodeNode(id, version.value).value());
    }
  };
  for (const v1::SlotRange& slots : state.slots()) {
    for (const storage::Tag tag : {storage::Tag::kNode, storage::Tag::kEdge}) {
      ForEachNewest(engine, KeysOfSlots(tag, slots.first(), slots.last()), ts, add);
    }
  }
  return true;
}

MaybeViolation ImageModel::Check(const image::GraphImage& image) const {
  if (auto violation = CompareAll(image, "node", nodes_)) return violation;
  if (auto violation = CompareAll(image, "relationship", relationships_)) return violation;
  return CheckCounts(image);
}

// The image has every element of the model, so equal counts prove that it has no others.
MaybeViolation ImageModel::CheckCounts(const image::GraphImage& image) const {
  MaybeViolation violation;
  const auto expect = [&violation](absl::string_view what, size_t expected, auto observed) {
    if (violation || expected == static_cast<size_t>(observed)) return;
    violation = Mismatch("image", what, expected, observed);
  };
  expect("nodes", nodes_.size(), image.nodes.live());
  expect("relationships", relationships_.size(), image.relationships.live());
  expect("adjacency entries", 2 * relationships_.size(), ListEntries(image.relationships));
  std::vector<size_t> by_set(image.nodes.set_count());
  for (size_t i = 0; i < image.nodes.blocks().size(); ++i) {
    const image::NodeBlock& block = image.nodes.blocks()[i];
    for (const image::SetNumber set : block.sets) {
      ++by_set[set];
      if (block.uniform) expect("the label set of a uniform block", set, block.sets[0]);
    }
  }
  for (size_t set = 0; set < by_set.size(); ++set) {
    expect("nodes of one label set", by_set[set],
           image.nodes.set(static_cast<image::SetNumber>(set)).nodes);
  }
  if (image.edits_since_statistics > 0) return violation;
  std::map<std::string, size_t> labels = {{"", nodes_.size()}};
  for (const graph::Node& node : nodes_) {
    constexpr size_t kLabelsCounted = 8;
    for (size_t i = 0; i < std::min(node.labels.size(), kLabelsCounted); ++i)
      ++labels[node.labels[i]];
  }
  std::map<std::string, size_t> types = {{"", relationships_.size()}};
  for (const graph::Relationship& relationship : relationships_) ++types[relationship.type];
  const auto count_of = [](const auto& counts, const auto& key) {
    return counts.contains(key) ? counts.at(key) : 0;
  };
  for (const auto& [label, count] : labels) {
    expect("statistics of (:" + label + ")", count, count_of(image.statistics->nodes, label));
  }
  for (const auto& [type, count] : types) {
    expect("statistics of [:" + type + "]", count,
           count_of(image.statistics->relationships,
                    graph::GraphStatistics::Connection("", type, "")));
  }
  return violation;
}

}  // namespace graphdb::sim
