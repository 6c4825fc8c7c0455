#include "prod/milestone2/source_graph.h"

#include <algorithm>
#include <bit>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/storage/slots.h"

namespace graphdb::milestone2 {
namespace {

// Maps a node to the number of its latest deletion.
constexpr char kDeletionPrefix = 'd';

std::string KeyOf(char prefix, uint64_t id) {
  std::string key(1, prefix);
  PutBig64(&key, id);
  return key;
}

std::string KeyOf(Kind kind, uint64_t id) { return KeyOf(static_cast<char>(kind), id); }

void SetBit(std::vector<bool>& bits, uint64_t id, bool value) {
  if (id >= SourceGraph::kBitmapIds) return;
  if (id >= bits.size()) bits.resize(std::bit_ceil(id + 1));
  bits[id] = value;
}

// False means no. For an id beyond the bitmap, only the store knows.
bool MayBeSet(const std::vector<bool>& bits, uint64_t id) {
  return id >= SourceGraph::kBitmapIds || (id < bits.size() && bits[id]);
}

}  // namespace

absl::StatusOr<bool> SourceGraph::IsStored(Kind kind, uint64_t id) {
  if (id < kBitmapIds) return MayBeSet(IdsOf(kind).stored, id);
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> record, store_->Get(KeyOf(kind, id)));
  return record.has_value();
}

absl::StatusOr<bool> SourceGraph::WentWithItsNode(const SourceElement& element) {
  if (element.kind == Kind::kNode || element.born == node_deletions_) return false;
  for (const uint64_t end : {element.from, element.to}) {
    if (!MayBeSet(deleted_nodes_, end)) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> deletion,
                             store_->Get(KeyOf(kDeletionPrefix, end)));
    if (deletion.has_value() && LoadFixed64(deletion->data()) > element.born) return true;
  }
  return false;
}

absl::StatusOr<std::optional<SourceElement>> SourceGraph::Find(Kind kind, uint64_t id) {
  if (!MayBeSet(IdsOf(kind).stored, id)) return std::nullopt;
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> record, store_->Get(KeyOf(kind, id)));
  if (!record.has_value()) return std::nullopt;
  GRAPHDB_ASSIGN_OR_RETURN(SourceElement element, DecodeSourceElement(*record));
  GRAPHDB_ASSIGN_OR_RETURN(const bool gone, WentWithItsNode(element));
  if (gone) return std::nullopt;
  return element;
}

absl::Status SourceGraph::Store(const SourceElement& element) {
  SetBit(IdsOf(element.kind).stored, element.id, true);
  return store_->Put(KeyOf(element.kind, element.id), Encode(element));
}

absl::StatusOr<bool> SourceGraph::Create(SourceElement element) {
  if (!storage::IsPlainId(element.id)) {
    return absl::InvalidArgumentError(absl::StrCat("GraphDB cannot keep the id ", element.id,
                                                   "; expected 1 to ", storage::kPlainIdLimit - 1));
  }
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<SourceElement> existing,
                           Find(element.kind, element.id));
  if (existing.has_value()) return false;
  element.born = node_deletions_;
  ++created_;
  GRAPHDB_RETURN_IF_ERROR(RaiseNextId(element.kind, element.id + 1));
  GRAPHDB_RETURN_IF_ERROR(Store(element));
  return true;
}

absl::Status SourceGraph::SetNodeProperties(uint64_t id, const SourceProperties& properties) {
  GRAPHDB_ASSIGN_OR_RETURN(std::optional<SourceElement> node, Find(Kind::kNode, id));
  if (!node.has_value()) return absl::OkStatus();
  for (const auto& [key, value] : properties) node->properties[key] = value;
  return Store(*node);
}

absl::Status SourceGraph::ReplaceEdgeData(const SourceElement& edge) {
  GRAPHDB_ASSIGN_OR_RETURN(std::optional<SourceElement> stored, Find(Kind::kEdge, edge.id));
  if (!stored.has_value()) return absl::OkStatus();
  stored->properties = edge.properties;
  stored->weight = edge.weight;
  return Store(*stored);
}

absl::Status SourceGraph::Delete(Kind kind, uint64_t id) {
  GRAPHDB_ASSIGN_OR_RETURN(const bool stored, IsStored(kind, id));
  if (!stored) return absl::OkStatus();
  SetBit(IdsOf(kind).stored, id, false);
  GRAPHDB_RETURN_IF_ERROR(store_->Delete(KeyOf(kind, id)));
  if (kind == Kind::kEdge) return absl::OkStatus();
  SetBit(deleted_nodes_, id, true);
  std::string deletion;
  PutFixed64(&deletion, ++node_deletions_);
  return store_->Put(KeyOf(kDeletionPrefix, id), deletion);
}

absl::Status SourceGraph::RaiseNextId(Kind kind, uint64_t next_id) {
  if (next_id > storage::kPlainIdLimit) {
    return absl::InvalidArgumentError(absl::StrCat("GraphDB cannot continue at the id ", next_id,
                                                   "; expected at most ", storage::kPlainIdLimit));
  }
  IdsOf(kind).next = std::max(IdsOf(kind).next, next_id);
  return absl::OkStatus();
}

absl::Status SourceGraph::ForEach(Kind kind,
                                  absl::FunctionRef<absl::Status(const SourceElement&)> visit) {
  const std::string prefix(1, static_cast<char>(kind));
  return store_->Scan(prefix, [&](absl::string_view, absl::string_view record) -> absl::Status {
    GRAPHDB_ASSIGN_OR_RETURN(const SourceElement element, DecodeSourceElement(record));
    GRAPHDB_ASSIGN_OR_RETURN(const bool gone, WentWithItsNode(element));
    return gone ? absl::OkStatus() : visit(element);
  });
}

}  // namespace graphdb::milestone2
