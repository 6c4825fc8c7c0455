#include "core/txn/client/key_build.h"

#include <utility>

#include "core/base/status_macros.h"
#include "core/shard/unique_keys.h"

namespace graphdb::txn {
namespace {

constexpr char kBuildResult[] = "unique keys";  // tells its retry record from those of clients

AsyncOr<KeyBuildStep::Outcome> AddMissingKeys(DistributedTransaction& transaction, v1::KeySet set,
                                              std::vector<graph::Node> nodes) {
  transaction.SetResult(kBuildResult);
  std::vector<std::string> keys;
  std::vector<std::string> holders;
  for (const graph::Node& node : nodes) {
    const std::optional<std::string> value = ConstrainedValue(set, node);
    if (!value.has_value()) continue;
    keys.push_back(shard::UniqueKeyOf(*value, set.generation()));
    holders.push_back(shard::EncodeHolder(node.id));
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto stored, co_await transaction.unique_keys().Read(keys));
  for (size_t i = 0; i < keys.size(); ++i) {
    if (stored[i] == holders[i]) continue;
    if (stored[i].has_value() || transaction.view().writes.Find(keys[i]) != nullptr) {
      co_return stored[i] == "" ? KeyBuildStep::Outcome::kVoid : KeyBuildStep::Outcome::kDuplicate;
    }
    transaction.unique_keys().Put(std::move(keys[i]), std::move(holders[i]), false);
  }
  co_return KeyBuildStep::Outcome::kDone;
}

}  // namespace

// The nodes are not validated, because whoever changes their values also writes their keys.
AsyncOr<KeyBuildStep> BuildKeys(DistributedTransaction& transaction, v1::KeySet set,
                                std::optional<std::string> cursor) {
  ElementSearch search;
  search.label = set.label();
  DistributedTransaction reader(transaction.view().manager, transaction.identity(),
                                /*read_only=*/true);
  GRAPHDB_CO_ASSIGN_OR_RETURN(ElementPage page, co_await reader.FindElements(search, cursor));
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const KeyBuildStep::Outcome outcome,
      co_await AddMissingKeys(transaction, std::move(set), std::move(page.nodes)));
  co_return KeyBuildStep{outcome, std::move(page.next)};
}

AsyncOr<KeyBuildStep::Outcome> BuildKeysOf(DistributedTransaction& transaction, v1::KeySet set,
                                           std::vector<ElementId> nodes) {
  DistributedTransaction reader(transaction.view().manager, transaction.identity(),
                                /*read_only=*/true);
  GRAPHDB_CO_ASSIGN_OR_RETURN(auto found, co_await reader.GetNodes(std::move(nodes)));
  std::vector<graph::Node> live;
  for (std::optional<graph::Node>& node : found) {
    if (node.has_value()) live.push_back(*std::move(node));
  }
  co_return co_await AddMissingKeys(transaction, std::move(set), std::move(live));
}

void PutBuiltKeys(DistributedTransaction& transaction, KeyHolders keys) {
  transaction.SetResult(kBuildResult);
  transaction.SetBuildsKeys();
  for (auto& [key, node] : keys) {
    transaction.view().writes.AppendDerived(std::move(key), shard::EncodeHolder(node));
  }
}

}  // namespace graphdb::txn
