// Searches and counts of DistributedTransaction.
#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/shard/index/entries.h"
#include "core/shard/node_filter.h"
#include "core/storage/element_keys.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/client/element_searcher.h"

namespace graphdb::txn {
namespace {

// No node has a name that is too long to be stored.
bool CanMatch(const ElementSearch& search) { return search.label.size() <= graph::kNameBytesMax; }

}  // namespace

ElementSearcher& DistributedTransaction::Searcher() {
  if (searcher_ != nullptr) return *searcher_;
  ElementSearcher::Options options;
  options.read.set_read_ts(identity_.start_ts());
  options.read.set_copied(copied_);
  options.page_nodes_max = manager_.limits().page_nodes_max;
  options.remembers = !read_only_;
  if (manager_.client().features().unique_keys) {
    constexpr size_t kFiltersPerPiece = 4;
    options.hashes_max =
        std::max<size_t>(1, manager_.limits().piece_bytes / kFiltersPerPiece / sizeof(uint64_t));
  }
  options.buffer = [this](const std::string& key) -> std::optional<const std::string*> {
    const auto own = writes_.find(key);
    if (own == writes_.end()) return std::nullopt;
    return own->second.value.has_value() ? &*own->second.value : nullptr;
  };
  options.seen = [this](const std::string& key, const std::string& record) {
    if (!read_only_) cache_.AddKey(key, &record);
    NoteSeen(key);
  };
  searcher_ = std::make_shared<ElementSearcher>(manager_.client(), std::move(options));
  const std::string end = storage::NodeRange({Slot(0), Slot(kSlotCount - 1)}).end;
  for (auto it = writes_.begin(); it != writes_.end() && it->first < end; ++it) {
    NoteWriteForSearches(it->first);
  }
  return *searcher_;
}

void DistributedTransaction::NoteWriteForSearches(absl::string_view key) {
  if (searcher_ != nullptr && storage::IsElementKey(key)) searcher_->own().NoteWrite(key);
}

// The choice holds for the whole transaction, so that its cursors keep their meaning.
bool DistributedTransaction::ShardsCanSearch() {
  if (!shards_can_search_.has_value()) {
    shards_can_search_ = manager_.client().features().indexes;
  }
  return *shards_can_search_;
}

AsyncOr<ElementPage> DistributedTransaction::FindElements(ElementSearch search,
                                                          std::optional<std::string> cursor) {
  if (!CanMatch(search)) co_return ElementPage();
  if (search.values != nullptr && (!cursor.has_value() || IsKeyCursor(*cursor))) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const std::optional<uint64_t> set, co_await KeySetFor(search));
    if (set.has_value() || cursor.has_value()) {
      co_return co_await FindByKeys(set, std::move(search), std::move(cursor));
    }
  }
  // No plan searches for relationships before the shards can.
  if (search.relationships || ShardsCanSearch())
    co_return co_await Searcher().Find(std::move(search), std::move(cursor));
  if (search.ordered) co_return absl::AbortedError("the shards have no indexes yet");
  absl::StatusOr<ElementPage> page = co_await ScanNodes(search.label, std::move(cursor));
  if (!page.ok()) co_return page;
  const v1::NodeFilter filter = FilterOf(search);
  std::erase_if(page->nodes,
                [&](const graph::Node& node) { return !shard::Matches(filter, node); });
  co_return page;
}

AsyncOr<ReducedPage> DistributedTransaction::ReduceNodes(ElementSearch search, std::string program,
                                                         std::optional<std::string> cursor) {
  GRAPHDB_CHECK(!has_writes() && !search.ordered && !(search.expands && validates_reads()));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::optional<uint64_t> set, co_await KeySetFor(search));
  const bool by_keys = cursor.has_value() ? IsKeyCursor(*cursor) : set.has_value();
  // Both ways of searching have the same cursors, so the version may rise between two pages.
  const bool runs = !search.expands || manager_.client().features().unique_keys;
  if (CanMatch(search) && ShardsCanSearch() && !by_keys && runs) {
    co_return co_await Searcher().Reduce(std::move(search), std::move(program), std::move(cursor));
  }
  absl::StatusOr<ElementPage> page = co_await FindElements(std::move(search), std::move(cursor));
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

std::vector<v1::NodeFilter> DistributedTransaction::ReadFilters() const {
  if (searcher_ == nullptr || GRAPHDB_MUTANT("rule-X3.sends-filters")) return {};
  return searcher_->Filters();
}

}  // namespace graphdb::txn
