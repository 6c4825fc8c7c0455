// OwnElements: indexes over the nodes and relationships that a transaction has written, so that a
// search need not test all of them. An index is built when a search first needs it.
//
// Deterministic thread only.
#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/graph/element.h"
#include "core/txn/client/graph_transaction.h"
#include "proto/shard.pb.h"

namespace graphdb::txn {

// What a search is about: whether it finds relationships, its label and its properties.
using SearchSubject = std::tuple<bool, std::string, std::vector<std::string>>;

class OwnElements {
 public:
  // The record of a key in the transaction's buffer; null if the transaction has deleted it.
  using Lookup = absl::FunctionRef<const std::string*(const std::string& key)>;
  // Selects by an index key with the position after it, and by the element's key.
  using Wanted = absl::FunctionRef<bool(absl::string_view, absl::string_view)>;

  // Takes the key of a node or of an out edge.
  void NoteWrite(absl::string_view key);
  bool any(bool relationships) const { return !written_[relationships ? 1 : 0].empty(); }

  // Indexes up to `writes_max` more writes for `filter`. Returns whether none is left.
  absl::StatusOr<bool> CatchUp(const v1::NodeFilter& filter, Lookup lookup, size_t writes_max);
  // Adds the written elements that match `filter` now, in the order of their index keys.
  absl::Status Find(const v1::NodeFilter& filter, Lookup lookup, Wanted wanted, ElementPage* page);

 private:
  struct Index {
    size_t seen = 0;  // of written_
    // The index keys and positions that elements have or once had, with their places in written_.
    std::map<std::string, size_t> entries;
  };

  Index& IndexFor(const v1::NodeFilter& filter);

  std::array<std::vector<std::string>, 2> written_;  // nodes, then relationships; with repetitions
  std::map<SearchSubject, Index> indexes_;
};

// The index key and the position; empty if the element lacks the label or one of the properties.
std::string EntryOf(absl::string_view key, const graph::Node& element, const std::string& label,
                    const std::vector<std::string>& properties);
// `element` is as shard::DecodeElement gives it for `key`.
absl::Status AddToPage(absl::string_view key, graph::Node element, ElementPage* page);

}  // namespace graphdb::txn
