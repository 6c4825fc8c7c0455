#include "core/txn/client/relationship_repair.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/status_macros.h"
#include "core/graph/codec.h"

namespace graphdb::txn {
namespace {

// Only the first of these that exists stands for the relationship.
std::array<std::string, 3> KeysOf(const graph::Relationship& relationship) {
  return {storage::OutKey(relationship), storage::InKey(relationship),
          storage::RelationshipKey(relationship.id)};
}

// Whether the relationship is kept; unset if nothing is written.
absl::StatusOr<std::optional<bool>> RepairOne(WriteBuffer& writes, const StoredPart& part,
                                              const KeyValues& found) {
  const graph::Relationship& relationship = part.relationship;
  const auto exists = [&found](const std::string& key) { return found.Find(key) != nullptr; };
  const std::array<std::string, 3> keys = KeysOf(relationship);
  const auto* const first = std::find_if(keys.begin(), keys.end(), exists);
  if (first == keys.end() || *first != part.key) return std::nullopt;
  const auto& [out, in, by_id] = keys;
  if (!exists(out) || !exists(storage::NodeKey(relationship.start)) ||
      !exists(storage::NodeKey(relationship.end))) {
    for (const std::string& key : keys) {
      if (exists(key)) GRAPHDB_RETURN_IF_ERROR(writes.Put(key, std::nullopt, false));
    }
    return false;
  }
  if (exists(in) && exists(by_id)) return std::nullopt;
  if (!exists(in)) GRAPHDB_RETURN_IF_ERROR(writes.Put(in, std::string(), false));
  if (!exists(by_id)) {
    const graph::RelationshipEnds ends{relationship.type, relationship.start, relationship.end};
    GRAPHDB_RETURN_IF_ERROR(writes.Put(by_id, graph::EncodeEnds(ends), false));
  }
  return true;
}

}  // namespace

AsyncOr<std::vector<Repaired>> RepairRelationships(TransactionView& view,
                                                   std::vector<StoredPart> parts) {
  std::vector<std::string> wanted;
  for (const StoredPart& part : parts) {
    for (std::string& key : KeysOf(part.relationship)) wanted.push_back(std::move(key));
    wanted.push_back(storage::NodeKey(part.relationship.start));
    wanted.push_back(storage::NodeKey(part.relationship.end));
  }
  std::sort(wanted.begin(), wanted.end());
  wanted.erase(std::unique(wanted.begin(), wanted.end()), wanted.end());
  const absl::StatusOr<KeyValues> found = co_await view.Fetch(std::move(wanted));
  if (!found.ok()) co_return found.status();
  std::vector<Repaired> repaired;
  for (StoredPart& part : parts) {
    const absl::StatusOr<std::optional<bool>> kept = RepairOne(view.writes, part, *found);
    if (!kept.ok()) co_return kept.status();
    if (const std::optional<bool>& change = *kept; change.has_value()) {
      repaired.push_back({std::move(part), *change});
    }
  }
  co_return repaired;
}

}  // namespace graphdb::txn
