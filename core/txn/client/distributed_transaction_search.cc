// Searches, counts and constraints of DistributedTransaction.
#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/shard/index/entries.h"
#include "core/shard/node_filter.h"
#include "core/storage/element_keys.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/client/node_searcher.h"
#include "core/txn/client/uniqueness.h"

namespace graphdb::txn {
namespace {

constexpr size_t kNodesPerCheck = 2'000;

// No node has a name that is too long to be stored.
bool CanMatch(const NodeSearch& search) { return search.label.size() <= graph::kNameBytesMax; }

// Of the values that a constraint applies to; unset if it does not apply to the node.
std::optional<std::string> ConstrainedKey(const v1::IndexDefinition& constraint,
                                          const graph::Node& node) {
  if (!constraint.label().empty() && !node.HasLabel(constraint.label())) return std::nullopt;
  return graph::ExactKeyOf(node.properties, shard::NamesOf(constraint.properties()));
}

}  // namespace

NodeSearcher& DistributedTransaction::Searcher() {
  if (searcher_ != nullptr) return *searcher_;
  NodeSearcher::Options options;
  options.read.set_read_ts(identity_.start_ts());
  options.read.set_copied(copied_);
  options.page_nodes_max = manager_.limits().page_nodes_max;
  options.remembers = !read_only_;
  options.buffer = [this](ElementId id) -> std::optional<const std::string*> {
    const auto own = writes_.find(storage::NodeKey(id));
    if (own == writes_.end()) return std::nullopt;
    return own->second.value.has_value() ? &*own->second.value : nullptr;
  };
  options.seen = [this](const std::string& key, const std::string& record) {
    if (!read_only_) cache_.AddKey(key, &record);
  };
  searcher_ = std::make_shared<NodeSearcher>(manager_.client(), std::move(options));
  const storage::KeyRange nodes = storage::NodeRange({Slot(0), Slot(kSlotCount - 1)});
  for (auto it = writes_.lower_bound(nodes.begin); it != writes_.end() && it->first < nodes.end;
       ++it) {
    NoteWriteForSearches(it->first);
  }
  return *searcher_;
}

void DistributedTransaction::NoteWriteForSearches(absl::string_view key) {
  if (searcher_ == nullptr || storage::TagOfKey(key) != storage::Tag::kNode) return;
  searcher_->own().NoteWrite(shard::NodeAt(key));
}

// The choice holds for the whole transaction, so that its cursors keep their meaning.
bool DistributedTransaction::ShardsCanSearch() {
  if (!shards_can_search_.has_value()) {
    shards_can_search_ = manager_.client().ClusterVersion() >= shard::kIndexClusterVersion;
  }
  return *shards_can_search_;
}

AsyncOr<NodePage> DistributedTransaction::FindNodes(NodeSearch search,
                                                    std::optional<std::string> cursor) {
  if (!CanMatch(search)) co_return NodePage();
  if (ShardsCanSearch()) co_return co_await Searcher().Find(std::move(search), std::move(cursor));
  if (search.ordered) co_return absl::AbortedError("the shards have no indexes yet");
  absl::StatusOr<NodePage> page = co_await ScanNodes(search.label, std::move(cursor));
  if (!page.ok()) co_return page;
  const v1::NodeFilter filter = FilterOf(search);
  std::erase_if(page->nodes,
                [&](const graph::Node& node) { return !shard::Matches(filter, node); });
  co_return page;
}

AsyncOr<ReducedPage> DistributedTransaction::ReduceNodes(NodeSearch search, std::string program,
                                                         std::optional<std::string> cursor) {
  GRAPHDB_CHECK(!has_writes() && !search.ordered);
  if (CanMatch(search) && ShardsCanSearch()) {
    co_return co_await Searcher().Reduce(std::move(search), std::move(program), std::move(cursor));
  }
  absl::StatusOr<NodePage> page = co_await FindNodes(std::move(search), std::move(cursor));
  if (!page.ok()) co_return page.status();
  ReducedPage reduced{{}, std::move(page->next)};
  if (page->nodes.empty()) co_return reduced;
  absl::StatusOr<std::string> output =
      manager_.client().RunProgram(program, std::move(page->nodes));
  if (!output.ok()) co_return output.status();
  reduced.outputs.push_back(*std::move(output));
  co_return reduced;
}

AsyncOr<std::optional<uint64_t>> DistributedTransaction::Count(CountSpec spec) {
  // A count cannot be validated, and the follower of a migration maintains none.
  if (!read_only_ || copied_ || !ShardsCanSearch()) co_return std::nullopt;
  co_return co_await Searcher().Count(std::move(spec));
}

// A node that keeps its value needs no search: whoever else takes that value finds the node.
AsyncOr<bool> DistributedTransaction::DropUnchanged(v1::IndexDefinition constraint,
                                                    std::vector<graph::Node>* nodes) {
  KeyValues before;
  std::vector<std::string> unknown;
  for (const graph::Node& node : *nodes) {
    std::string key = storage::NodeKey(node.id);
    if (writes_.at(key).create) continue;
    const std::optional<std::string>* const known = cache_.FindKey(key);
    if (known == nullptr) {
      unknown.push_back(std::move(key));
    } else if (known->has_value()) {
      before[key] = **known;
    }
  }
  while (!unknown.empty()) {
    const absl::StatusOr<bool> fetched = co_await FetchRound(&unknown, &before);
    if (!fetched.ok()) co_return fetched.status();
  }
  std::erase_if(*nodes, [&](const graph::Node& node) {
    const std::string* const record = before.Find(storage::NodeKey(node.id));
    if (record == nullptr) return false;
    const absl::StatusOr<graph::Node> old = graph::DecodeNode(node.id, *record);
    return old.ok() && ConstrainedKey(constraint, *old) == ConstrainedKey(constraint, node);
  });
  co_return true;
}

AsyncOr<bool> DistributedTransaction::CheckConstraint(v1::IndexDefinition constraint) {
  storage::KeyRange rest = storage::NodeRange({Slot(0), Slot(kSlotCount - 1)});
  for (bool more = true; more;) {  // each round takes the next written nodes
    std::vector<graph::Node> nodes;
    auto it = writes_.lower_bound(rest.begin);
    for (size_t seen = 0; it != writes_.end() && it->first < rest.end && seen < kNodesPerCheck;
         ++it, ++seen) {
      if (!it->second.value.has_value()) continue;
      absl::StatusOr<graph::Node> node =
          graph::DecodeNode(shard::NodeAt(it->first), *it->second.value);
      if (!node.ok()) co_return node.status();
      if (ConstrainedKey(constraint, *node).has_value()) nodes.push_back(*std::move(node));
    }
    more = it != writes_.end() && it->first < rest.end;
    if (more) rest.begin = it->first;
    const absl::StatusOr<bool> dropped = co_await DropUnchanged(constraint, &nodes);
    if (!dropped.ok()) co_return dropped.status();
    if (nodes.empty() && more) co_await manager_.client().Sleep(Duration());
    const absl::StatusOr<std::optional<std::string>> duplicate =
        co_await FindDuplicate(*this, constraint, std::move(nodes));
    if (!duplicate.ok()) co_return duplicate.status();
    if (duplicate->has_value()) {
      co_return absl::FailedPreconditionError(absl::StrCat(
          "uniqueness constraint `", constraint.name(), "` would be violated: ", **duplicate));
    }
  }
  co_return true;
}

AsyncOr<bool> DistributedTransaction::CheckConstraints() {
  const absl::StatusOr<std::shared_ptr<const v1::Schema>> schema =
      co_await manager_.client().Schema();
  if (!schema.ok()) co_return absl::UnavailableError(schema.status().message());
  schema_revision_ = (*schema)->revision();
  for (const v1::SchemaIndex& index : (*schema)->indexes()) {
    if (!IsEnforced(index) || GRAPHDB_MUTANT("rule-X5.checks-writes")) continue;
    const absl::StatusOr<bool> holds = co_await CheckConstraint(index.definition());
    if (!holds.ok()) co_return holds;
  }
  // The schema and the results of searches may change before the commit arrives.
  if (searcher_ != nullptr && GRAPHDB_BUGGIFY("txn.search_commits_late")) {
    co_await manager_.client().Sleep(Duration::Milliseconds(100));
  }
  co_return true;
}

std::vector<v1::NodeFilter> DistributedTransaction::ReadFilters() const {
  if (searcher_ == nullptr || GRAPHDB_MUTANT("rule-X3.sends-filters")) return {};
  return searcher_->Filters();
}

}  // namespace graphdb::txn
