// KnownNodes and KnownRelationships: answers that a transaction has given, kept up to date with its
// later writes. They are the memory of a CachingTransaction.
//
// Invariants:
//   1. What they answer is what the transaction would answer now. Where they cannot be sure of
//      that, they forget the answer.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/lookup_map.h"
#include "core/txn/client/graph_transaction.h"

namespace graphdb::cypher {

// Estimates of what keeping a copy takes.
size_t KnownBytes(const graph::Node& node);
size_t KnownBytes(const graph::Relationship& relationship);

class KnownNodes {
 public:
  // Whether it asks for nodes by the values of all of its properties. Only such a search is kept.
  static bool CanKeep(const txn::ElementSearch& search);

  // Unset if the answer is not known.
  std::optional<std::vector<graph::Node>> Find(const txn::ElementSearch& search) const;
  std::optional<std::vector<std::optional<graph::Node>>> Find(
      const std::vector<ElementId>& ids) const;

  // `found` has the nodes of all pages.
  void Add(const txn::ElementSearch& search, std::vector<graph::Node> found);
  void Add(ElementId id, std::optional<graph::Node> node);
  // `node` is unset if it has been deleted.
  void NoteWrite(ElementId id, std::optional<graph::Node> node);

  bool empty() const { return subjects_.empty() && nodes_.empty(); }
  size_t bytes() const { return bytes_; }

 private:
  // The searches of one label by the same properties.
  struct Subject {
    std::optional<std::string> KeyOf(const std::optional<graph::Node>& node) const;

    std::string label;
    std::vector<std::string> properties;
    // By graph::ExactValue::exact, in the order of the answer. Each of them is in nodes_.
    LookupMap<std::string, std::vector<ElementId>> holders = {};
  };

  size_t PlaceOf(const txn::ElementSearch& search) const;  // in subjects_, or its size

  std::vector<Subject> subjects_;
  LookupMap<ElementId, std::optional<graph::Node>> nodes_;
  size_t bytes_ = 0;
};

class KnownRelationships {
 public:
  // The relationships of each of spec.from, in the order of their ids. Unset if one list is not
  // known. They are valid until the next change.
  std::optional<std::vector<std::pair<size_t, const graph::Relationship*>>> Find(
      const txn::ExpandSpec& spec) const;

  // `found` has all relationships of the Expand, each with its place in spec.from.
  void Add(const txn::ExpandSpec& spec, std::vector<std::pair<size_t, graph::Relationship>> found);
  void NoteNewNode(ElementId id);
  void NoteWrite(const graph::Relationship& relationship, bool deleted);

  size_t bytes() const { return bytes_; }

 private:
  // A node, and the other end if the list has only the relationships between the two.
  using Ends = std::pair<ElementId, std::optional<ElementId>>;
  struct List {
    graph::Direction direction = graph::Direction::kBoth;
    std::vector<std::string> types = {};  // empty: all
    bool properties = true;
    std::map<RelationshipId, graph::Relationship> relationships = {};
  };

  static Ends EndsOf(const txn::ExpandSpec& spec, size_t i);
  // The shortest list that has all that `spec` asks of these ends, or null.
  const List* Covering(const Ends& ends, const txn::ExpandSpec& spec) const;

  std::map<Ends, std::vector<List>> lists_;
  size_t bytes_ = 0;
};

}  // namespace graphdb::cypher
