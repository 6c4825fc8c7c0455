#include "core/cypher/operators/known_reads.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/cypher/operators/hops.h"
#include "core/graph/index_key.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kKnownEntryBytes = 128;
constexpr size_t kKnownPropertyBytes = 96;
// Picking a few relationships out of a longer list takes more time than reading them.
constexpr Threshold kFilteredListMax{"known-list-filtered", 256};

// A stored list holds no lists.
size_t ContentBytes(const graph::Value& value) {
  if (value.is_string()) return value.string().size();
  return value.is_bytes() ? value.bytes().size() : 0;
}

size_t KnownBytes(const graph::PropertyMap& properties) {
  size_t bytes = kKnownEntryBytes;
  for (const auto& [name, value] : properties) {
    bytes += kKnownPropertyBytes + name.size() + ContentBytes(value);
    if (!value.is_list()) continue;
    bytes += value.list_size() * sizeof(value);
    if (value.is_packed_list()) continue;
    for (const graph::Value& item : value.list()) bytes += ContentBytes(item);
  }
  return bytes;
}

bool HasType(const std::vector<std::string>& types, const std::string& type) {
  return types.empty() || std::ranges::find(types, type) != types.end();
}

// Whether a hop from `from`, to `to` if that is set, finds the relationship.
bool IsOfHop(const graph::Relationship& relationship, ElementId from, std::optional<ElementId> to,
             graph::Direction direction, const std::vector<std::string>& types) {
  const bool outgoing = direction != graph::Direction::kIncoming && relationship.start == from &&
                        to.value_or(relationship.end) == relationship.end;
  const bool incoming = direction != graph::Direction::kOutgoing && relationship.end == from &&
                        to.value_or(relationship.start) == relationship.start;
  return (outgoing || incoming) && HasType(types, relationship.type);
}

}  // namespace

size_t KnownBytes(const graph::Node& node) {
  size_t bytes = KnownBytes(node.properties);
  for (const std::string& label : node.labels) bytes += sizeof(std::string) + label.size();
  return bytes;
}

size_t KnownBytes(const graph::Relationship& relationship) {
  return KnownBytes(relationship.properties) + relationship.type.size();
}

bool KnownNodes::CanKeep(const txn::ElementSearch& search) {
  return search.values != nullptr && !search.relationships && !search.ordered &&
         search.substring.empty() && search.lacking.empty();
}

std::optional<std::string> KnownNodes::Subject::KeyOf(
    const std::optional<graph::Node>& node) const {
  if (!node.has_value() || (!label.empty() && !node->HasLabel(label))) return std::nullopt;
  return graph::ExactKeyOf(node->properties, properties);
}

size_t KnownNodes::PlaceOf(const txn::ElementSearch& search) const {
  const auto found = std::ranges::find_if(subjects_, [&search](const Subject& subject) {
    return subject.label == search.label && subject.properties == search.properties;
  });
  return static_cast<size_t>(found - subjects_.begin());
}

std::optional<std::vector<graph::Node>> KnownNodes::Find(const txn::ElementSearch& search) const {
  const size_t place = PlaceOf(search);
  if (place == subjects_.size()) return std::nullopt;
  std::vector<graph::Node> found;
  for (const graph::ExactValue& value : *search.values) {
    const std::vector<ElementId>* const ids = subjects_[place].holders.Find(value.exact);
    // Only the transaction knows the order among the nodes of different values.
    if (ids == nullptr || (!ids->empty() && !found.empty())) return std::nullopt;
    for (const ElementId id : *ids) {
      const std::optional<graph::Node>* const node = nodes_.Find(id);
      GRAPHDB_CHECK(node != nullptr && node->has_value()) << "a search holds the lost node " << id;
      GRAPHDB_CHECK_SIM(subjects_[place].KeyOf(*node) == value.exact) << "node " << id << " moved";
      found.push_back(**node);
    }
  }
  return found;
}

std::optional<std::vector<std::optional<graph::Node>>> KnownNodes::Find(
    const std::vector<ElementId>& ids) const {
  std::vector<std::optional<graph::Node>> found;
  for (const ElementId id : ids) {
    const std::optional<graph::Node>* const node = nodes_.Find(id);
    if (node == nullptr) return std::nullopt;
    found.push_back(*node);
  }
  return found;
}

void KnownNodes::Add(const txn::ElementSearch& search, std::vector<graph::Node> found) {
  const size_t place = PlaceOf(search);
  if (place == subjects_.size()) subjects_.push_back({search.label, search.properties});
  Subject& subject = subjects_[place];
  LookupMap<std::string, bool> added;
  for (const graph::ExactValue& value : *search.values) {
    if (!subject.holders.Insert(value.exact, std::vector<ElementId>())) continue;
    added.Insert(value.exact, true);
    bytes_ += kKnownEntryBytes + value.exact.size();
  }
  for (graph::Node& one : found) {
    const ElementId id = one.id;
    std::optional<graph::Node> node = std::move(one);
    const std::optional<std::string> key = subject.KeyOf(node);
    if (!key.has_value() || !added.Contains(*key)) continue;
    subject.holders[*key].push_back(id);
    Add(id, std::move(node));
  }
}

void KnownNodes::Add(ElementId id, std::optional<graph::Node> node) {
  if (nodes_.Insert(id, std::nullopt)) bytes_ += kKnownEntryBytes;
  std::optional<graph::Node>& kept = nodes_[id];
  if (kept.has_value()) bytes_ -= KnownBytes(*kept);
  kept = std::move(node);
  if (kept.has_value()) bytes_ += KnownBytes(*kept);
}

// A write may change the order of several nodes with one value, so such an answer is forgotten.
void KnownNodes::NoteWrite(ElementId id, std::optional<graph::Node> node) {
  if (GRAPHDB_MUTANT("rule-Q3.nodes-follow-writes")) return;
  const std::optional<graph::Node>* const before = nodes_.Find(id);
  bool is_kept = before != nullptr;
  for (Subject& subject : subjects_) {
    if (const auto key = before != nullptr ? subject.KeyOf(*before) : std::nullopt) {
      std::vector<ElementId>* const ids = subject.holders.Find(*key);
      if (ids != nullptr && ids->size() == 1) {
        ids->clear();
      } else {
        subject.holders.Erase(*key);
      }
    }
    const std::optional<std::string> key = subject.KeyOf(node);
    std::vector<ElementId>* const ids = key.has_value() ? subject.holders.Find(*key) : nullptr;
    if (ids == nullptr) continue;
    if (ids->empty()) {
      ids->push_back(id);
      is_kept = true;
    } else {
      GRAPHDB_COVER("query.known_search_forgotten");
      subject.holders.Erase(*key);
    }
  }
  if (is_kept) Add(id, std::move(node));
}

KnownRelationships::Ends KnownRelationships::EndsOf(const txn::ExpandSpec& spec, size_t i) {
  return {spec.from[i], spec.to.empty() ? std::nullopt : std::optional(spec.to[i])};
}

const KnownRelationships::List* KnownRelationships::Covering(const Ends& ends,
                                                             const txn::ExpandSpec& spec) const {
  const List* best = nullptr;
  const auto consider = [&](const Ends& key, graph::Direction direction) {
    const auto lists = lists_.find(key);
    if (lists == lists_.end()) return;
    for (const List& list : lists->second) {
      const auto is_listed = [&list](const std::string& type) { return HasType(list.types, type); };
      const bool covers =
          (list.direction == graph::Direction::kBoth || list.direction == direction) &&
          (spec.types.empty() ? list.types.empty() : std::ranges::all_of(spec.types, is_listed)) &&
          (list.properties || !spec.properties);
      const bool is_exact = key == ends && list.direction == direction && list.types == spec.types;
      if (!is_exact && list.relationships.size() > kFilteredListMax()) continue;
      if (covers && (best == nullptr || list.relationships.size() < best->relationships.size())) {
        best = &list;
      }
    }
  };
  consider(ends, spec.direction);
  if (ends.second.has_value()) {
    consider({ends.first, std::nullopt}, spec.direction);
    consider({*ends.second, std::nullopt}, Opposite(spec.direction));
  }
  return best;
}

std::optional<std::vector<std::pair<size_t, const graph::Relationship*>>> KnownRelationships::Find(
    const txn::ExpandSpec& spec) const {
  std::vector<std::pair<size_t, const graph::Relationship*>> found;
  for (size_t i = 0; i < spec.from.size(); ++i) {
    const Ends ends = EndsOf(spec, i);
    const List* const list = Covering(ends, spec);
    if (list == nullptr) return std::nullopt;
    for (const auto& [id, relationship] : list->relationships) {
      if (!IsOfHop(relationship, ends.first, ends.second, spec.direction, spec.types)) continue;
      found.emplace_back(i, &relationship);
    }
  }
  return found;
}

void KnownRelationships::Add(const txn::ExpandSpec& spec,
                             std::vector<std::pair<size_t, graph::Relationship>> found) {
  std::vector<List> lists(spec.from.size(), {spec.direction, spec.types, spec.properties});
  for (auto& [i, relationship] : found) {
    const Ends ends = EndsOf(spec, i);
    if (!IsOfHop(relationship, ends.first, ends.second, spec.direction, spec.types)) continue;
    const RelationshipId id = relationship.id;
    lists[i].relationships.emplace(id, std::move(relationship));
  }
  for (size_t i = 0; i < lists.size(); ++i) {
    if (Covering(EndsOf(spec, i), spec) != nullptr) continue;
    bytes_ += 2 * kKnownEntryBytes;
    for (const auto& [id, relationship] : lists[i].relationships) {
      bytes_ += KnownBytes(relationship);
    }
    lists_[EndsOf(spec, i)].push_back(std::move(lists[i]));
  }
}

void KnownRelationships::NoteNewNode(ElementId id) {
  lists_[{id, std::nullopt}].push_back(List());
  bytes_ += 2 * kKnownEntryBytes;
}

void KnownRelationships::NoteWrite(const graph::Relationship& relationship, bool deleted) {
  if (GRAPHDB_MUTANT("rule-Q3.relationships-follow-writes")) return;
  const ElementId start = relationship.start;
  const ElementId end = relationship.end;
  for (const Ends& ends :
       {Ends(start, std::nullopt), Ends(end, std::nullopt), Ends(start, end), Ends(end, start)}) {
    const auto lists = lists_.find(ends);
    if (lists == lists_.end()) continue;
    for (List& list : lists->second) {
      if (!IsOfHop(relationship, ends.first, ends.second, list.direction, list.types)) continue;
      if (const auto old = list.relationships.extract(relationship.id)) {
        bytes_ -= KnownBytes(old.mapped());
      }
      if (deleted) continue;
      list.relationships.emplace(relationship.id, relationship);
      bytes_ += KnownBytes(relationship);
    }
  }
}

}  // namespace graphdb::cypher
