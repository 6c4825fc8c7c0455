// OwnNodes: indexes over the nodes that a transaction has written, so that a search need not test
// all of them. An index is built when a search first needs it.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/graph/element.h"
#include "proto/shard.pb.h"

namespace graphdb::txn {

class OwnNodes {
 public:
  // The node's record in the transaction's buffer; null if the transaction has deleted it.
  using Lookup = absl::FunctionRef<const std::string*(ElementId)>;
  // Selects by a position (core/shard/index/entries.h).
  using Wanted = absl::FunctionRef<bool(absl::string_view)>;

  void NoteWrite(ElementId id) { written_.push_back(id); }
  const std::vector<ElementId>& written() const { return written_; }  // with repetitions

  // Indexes up to `nodes_max` more writes for `filter`. Returns whether none is left.
  absl::StatusOr<bool> CatchUp(const v1::NodeFilter& filter, Lookup lookup, size_t nodes_max);
  // The written nodes that match `filter` now, in the order of their positions.
  absl::StatusOr<std::vector<graph::Node>> Find(const v1::NodeFilter& filter, Lookup lookup,
                                                Wanted wanted);

 private:
  struct Index {
    size_t seen = 0;                  // of written_
    std::set<std::string> positions;  // that a node has or once had
  };

  std::vector<ElementId> written_;
  std::map<std::pair<std::string, std::vector<std::string>>, Index> indexes_;
};

// Empty if the node lacks the label or one of the properties.
std::string PositionOf(const graph::Node& node, const std::string& label,
                       const std::vector<std::string>& properties);

}  // namespace graphdb::txn
