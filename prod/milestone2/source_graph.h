// SourceGraph: the graph of the original Milestone 2 while its snapshot is loaded and its log
// is replayed, with the effects that the original gives each operation.
//
// Invariants:
//   1. Elements are on disk. Memory holds one bit for each id below kBitmapIds.
//   2. No operation costs more for a node with many edges. Deleting a node only records when
//      it happened; an edge that was created before the deletion of one of its ends is absent.
//   3. An edge may have an end that never existed; the caller decides what becomes of it.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "prod/milestone2/scratch_store.h"
#include "prod/milestone2/source_element.h"

namespace graphdb::milestone2 {

class SourceGraph {
 public:
  static constexpr uint64_t kBitmapIds = uint64_t{1} << 29;

  explicit SourceGraph(std::unique_ptr<ScratchStore> store) : store_(std::move(store)) {}

  // Returns false, and changes nothing, if the id exists. kInvalidArgument for an id that
  // GraphDB cannot keep.
  absl::StatusOr<bool> Create(SourceElement element);
  // These three do nothing if the element is absent.
  absl::Status SetNodeProperties(uint64_t id, const SourceProperties& properties);
  absl::Status ReplaceEdgeData(const SourceElement& edge);
  absl::Status Delete(Kind kind, uint64_t id);

  absl::Status RaiseNextId(Kind kind, uint64_t next_id);
  uint64_t next_id(Kind kind) const { return (kind == Kind::kNode ? nodes_ : edges_).next; }

  // Deleted elements included; an estimate of the graph's size.
  uint64_t created() const { return created_; }

  absl::StatusOr<bool> HasNode(uint64_t id) { return IsStored(Kind::kNode, id); }
  // In ascending order of ids.
  absl::Status ForEach(Kind kind, absl::FunctionRef<absl::Status(const SourceElement&)> visit);

 private:
  struct Ids {
    std::vector<bool> stored;
    uint64_t next = 1;
  };

  Ids& IdsOf(Kind kind) { return kind == Kind::kNode ? nodes_ : edges_; }
  absl::StatusOr<bool> IsStored(Kind kind, uint64_t id);
  absl::StatusOr<bool> WentWithItsNode(const SourceElement& element);
  absl::StatusOr<std::optional<SourceElement>> Find(Kind kind, uint64_t id);
  absl::Status Store(const SourceElement& element);

  const std::unique_ptr<ScratchStore> store_;
  Ids nodes_;
  Ids edges_;
  std::vector<bool> deleted_nodes_;
  uint64_t node_deletions_ = 0;
  uint64_t created_ = 0;
};

}  // namespace graphdb::milestone2
