#include "core/cluster/schema/scan_pages.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/env/workers.h"
#include "core/shard/index/element_scan.h"
#include "core/shard/index/elements.h"
#include "core/shard/node_filter.h"
#include "core/txn/client/uniqueness.h"

namespace graphdb::cluster::schema {
namespace {

using TransactionRef = std::unique_ptr<txn::DistributedTransaction>;
using KeyOutcome = txn::KeyBuildStep::Outcome;

constexpr Threshold kShardPageElements{"constraint-page-elements", 4'000};
constexpr size_t kClusterPageElements = 32'000;
constexpr int kBatchAttemptsMax = 30;
constexpr auto kScanLane = env::Workers::Lane::kBackground;

absl::Status MalformedPage() { return absl::InternalError("a shard has sent a malformed page"); }

v1::ReadRequest ReadOfLabel(const v1::IndexDefinition& constraint, uint32_t limit, Timestamp ts) {
  v1::ReadRequest read;
  read.set_read_ts(ts.value());
  v1::SearchNodes& search = *read.mutable_search();
  search.set_limit(limit);
  search.mutable_filter()->set_label(constraint.label());
  search.mutable_filter()->set_relationships(constraint.relationships());
  return read;
}

txn::AsyncOr<txn::PartResults> AskEveryShard(const control::Context& context, v1::ReadRequest read,
                                             std::optional<std::string> cursor) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(txn::PartCursors cursors,
                              txn::ParseCursor(cursor, context.options.num_shards));
  co_return co_await txn::AskParts(context.router, read, std::move(cursors));
}

struct Neighbors {
  std::vector<std::string> shared;  // the index keys that several elements may have
  std::string last;                 // the page ends with this index key; empty after the last page
  uint64_t entries = 0;
  uint64_t expected = 0;
};

// The page ends where the shortest one of the shards ends.
absl::StatusOr<Neighbors> MergeIndexKeys(const txn::PartResults& results) {
  Neighbors out;
  for (const auto& [shard, result] : results) {
    const std::string& resume = result.resume();
    if (!resume.empty() && (out.last.empty() || resume < out.last)) out.last = resume;
    out.expected += result.expected();
  }
  std::vector<absl::string_view> keys;
  for (const auto& [shard, result] : results) {
    for (ByteReader in(result.packed()); !in.empty();) {
      absl::string_view key;
      if (!in.Bytes(&key)) return MalformedPage();
      if (out.last.empty() || key < out.last) keys.push_back(key);
    }
  }
  std::stable_sort(keys.begin(), keys.end());  // merges, which suits sorted runs
  out.entries = keys.size();
  for (size_t i = 1; i < keys.size(); ++i) {
    if (keys[i] != keys[i - 1] || (!out.shared.empty() && out.shared.back() == keys[i])) continue;
    out.shared.emplace_back(keys[i]);
  }
  // A shard may have sent only some entries of the last key.
  if (!out.last.empty() && !GRAPHDB_MUTANT("rule-X5.checks-last-key")) {
    out.shared.push_back(out.last);
  }
  return out;
}

// Entries of old versions and hashes of long values also share keys, so the elements decide.
txn::AsyncOr<std::optional<txn::Breach>> CompareElements(txn::DistributedTransaction& transaction,
                                                         v1::IndexDefinition constraint,
                                                         std::vector<std::string> index_keys) {
  txn::ElementSearch search;
  search.relationships = constraint.relationships();
  search.label = constraint.label();
  search.properties = shard::NamesOf(constraint.properties());
  for (std::string& key : index_keys) {
    storage::KeyRange range = storage::PrefixRange(std::move(key));
    search.ranges.push_back({std::move(range.begin), std::move(range.end)});
  }
  std::optional<std::string> cursor;
  for (bool open = !search.ranges.empty(); open; open = cursor.has_value()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(txn::ElementPage page,
                                co_await transaction.FindElements(search, std::move(cursor)));
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        std::optional<txn::Breach> found,
        co_await txn::FindDuplicate(transaction, constraint, txn::TakeElements(&page)));
    if (found.has_value()) co_return found;
    cursor = std::move(page.next);
  }
  co_return std::nullopt;
}

absl::StatusOr<KeyBatches> SplitByShard(const shard::ShardMap& map,
                                        const txn::PartResults& results) {
  KeyBatches batches;
  for (const auto& [shard, result] : results) {
    for (ByteReader in(result.packed()); !in.empty();) {
      absl::string_view key;
      uint64_t node = 0;
      if (!in.Bytes(&key) || !in.Big64(&node) || !storage::IsUniqueKey(key)) return MalformedPage();
      batches[map.ShardOf(storage::SlotOfKey(key))].emplace_back(key, ElementId(node));
    }
  }
  for (auto& [shard, batch] : batches) std::sort(batch.begin(), batch.end());
  return batches;
}

// One for each shard.
txn::AsyncOr<std::vector<TransactionRef>> BeginWriters(const PageRequest& request) {
  std::vector<Completion<absl::StatusOr<TransactionRef>>> pending(
      request.context.options.num_shards);
  for (auto& one : pending) {
    Spawn(request.manager.Begin(),
          [one](absl::StatusOr<TransactionRef> begun) mutable { one.Resolve(std::move(begun)); });
  }
  std::vector<TransactionRef> writers;
  absl::Status status;
  for (auto& one : pending) {
    absl::StatusOr<TransactionRef> begun = co_await one;
    status.Update(begun.status());
    if (begun.ok()) writers.push_back(*std::move(begun));
  }
  if (!status.ok()) co_return status;
  co_return writers;
}

// Reads the nodes again, and skips the keys that their writers have made right.
txn::AsyncOr<KeyOutcome> RepeatBatch(txn::TransactionManager& manager, const v1::KeySet& set,
                                     std::vector<ElementId> nodes) {
  GRAPHDB_COVER("schema.key_batch_repeated");
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto transaction, co_await manager.Begin());
  GRAPHDB_CO_ASSIGN_OR_RETURN(const KeyOutcome outcome,
                              co_await txn::BuildKeysOf(*transaction, set, std::move(nodes)));
  if (outcome != KeyOutcome::kDone) co_return outcome;
  GRAPHDB_CO_RETURN_IF_ERROR((co_await transaction->Commit()).status());
  co_return outcome;
}

txn::AsyncOr<KeyOutcome> CommitBatch(txn::TransactionManager& manager, const v1::KeySet& set,
                                     TransactionRef writer, txn::KeyHolders batch) {
  std::vector<ElementId> nodes;
  nodes.reserve(batch.size());
  for (const auto& [key, node] : batch) nodes.push_back(node);
  txn::PutBuiltKeys(*writer, std::move(batch));
  absl::StatusOr<KeyOutcome> outcome = KeyOutcome::kDone;
  if (const auto committed = co_await writer->Commit(); !committed.ok()) {
    outcome = committed.status();
  }
  for (int attempt = 0; absl::IsAborted(outcome.status()) && attempt < kBatchAttemptsMax;
       ++attempt) {
    co_await manager.client().Sleep(Duration::Milliseconds(attempt * attempt));
    outcome = co_await RepeatBatch(manager, set, nodes);
  }
  co_return outcome;
}

// Returns only when every commit has ended, because they refer to `set` and the manager.
txn::AsyncOr<KeyOutcome> CommitBatches(const PageRequest& request, const v1::KeySet& set,
                                       std::vector<TransactionRef> writers, KeyBatches batches) {
  std::vector<Completion<absl::StatusOr<KeyOutcome>>> pending(batches.size());
  auto next = pending.begin();
  for (auto& [shard, batch] : batches) {
    Completion<absl::StatusOr<KeyOutcome>> ended = *next++;
    auto commit =
        CommitBatch(request.manager, set, std::move(writers[shard.value()]), std::move(batch));
    Spawn(
        request.context.background.Step(std::move(commit)),
        [ended](absl::StatusOr<KeyOutcome> outcome) mutable { ended.Resolve(std::move(outcome)); });
  }
  absl::StatusOr<KeyOutcome> all = KeyOutcome::kDone;
  for (auto& one : pending) {
    absl::StatusOr<KeyOutcome> outcome = co_await one;
    if (all.ok() && *all == KeyOutcome::kDone) all = std::move(outcome);
  }
  co_return all;
}

// The writers begin before the nodes are read. Whoever changes a value after that read also writes
// its key, and so conflicts with them.
txn::AsyncOr<KeyPage> BeginKeyPage(const PageRequest& request) {
  KeyPage page;
  if (!GRAPHDB_MUTANT("rule-X7.batch-begins-before-read")) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(page.writers, co_await BeginWriters(request));
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(page.scanned.read_at, co_await request.context.router.GetTimestamp());
  co_return page;
}

txn::AsyncOr<KeyPage> ReadKeyPage(PageRequest request, v1::KeySet set, KeyPage page) {
  v1::ReadRequest read = ReadOfLabel(request.constraint, request.limit, page.scanned.read_at);
  v1::ConstraintSearch& search = *read.mutable_search()->mutable_constraint();
  search.set_kind(v1::ConstraintSearch::HOLDERS);
  *search.mutable_properties() = set.properties();
  search.set_generation(set.generation());
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      txn::PartResults results,
      co_await AskEveryShard(request.context, std::move(read), request.cursor));
  page.scanned.next = txn::NextCursor(results);
  auto split = [map = request.context.router.map(), parts = std::move(results)] {
    return SplitByShard(map, parts);
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      page.batches, co_await env::OnWorker(request.context.env.workers, kScanLane, "schema.split",
                                           std::move(split)));
  if (page.writers.empty()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(page.writers, co_await BeginWriters(request));
  }
  co_return std::move(page);
}

}  // namespace

txn::AsyncOr<ScannedPage> TestElements(PageRequest request) {
  ScannedPage page;
  GRAPHDB_CO_ASSIGN_OR_RETURN(page.read_at, co_await request.context.router.GetTimestamp());
  v1::ReadRequest read = ReadOfLabel(request.constraint, request.limit, page.read_at);
  if (request.constraint.types() == 0) {
    v1::ConstraintSearch& search = *read.mutable_search()->mutable_constraint();
    search.set_kind(v1::ConstraintSearch::INCOMPLETE);
    *search.mutable_properties() = request.constraint.properties();
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      txn::PartResults results,
      co_await AskEveryShard(request.context, std::move(read), request.cursor));
  page.next = txn::NextCursor(results);
  auto test = [constraint = request.constraint,
               parts = std::move(results)]() -> absl::StatusOr<std::optional<txn::Breach>> {
    for (const auto& [shard, result] : parts) {
      for (const v1::ReadEntry& entry : result.nodes()) {
        GRAPHDB_ASSIGN_OR_RETURN(const graph::Node element,
                                 shard::DecodeElement(entry.key(), entry.value()));
        if (auto found = txn::FindBreach(constraint, element)) return found;
      }
    }
    return std::nullopt;
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      page.breach, co_await env::OnWorker(request.context.env.workers, kScanLane, "schema.test",
                                          std::move(test)));
  co_return page;
}

txn::AsyncOr<ScannedPage> FindNeighbors(PageRequest request) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto transaction, co_await request.manager.Begin());
  ScannedPage page;
  page.read_at = transaction->start_ts();
  v1::ReadRequest read = ReadOfLabel(request.constraint, request.limit, page.read_at);
  read.mutable_search()->mutable_constraint()->set_kind(v1::ConstraintSearch::INDEX_KEYS);
  v1::NodeFilter& filter = *read.mutable_search()->mutable_filter();
  *filter.mutable_properties() = request.constraint.properties();
  v1::KeyRange& rest = *filter.add_ranges();
  rest.set_begin(request.cursor.value_or(""));
  rest.set_end(graph::EqualRange({}).end);
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      txn::PartResults results,
      co_await AskEveryShard(request.context, std::move(read), std::nullopt));
  auto merge = [parts = std::move(results)] { return MergeIndexKeys(parts); };
  GRAPHDB_CO_ASSIGN_OR_RETURN(Neighbors neighbors,
                              co_await env::OnWorker(request.context.env.workers, kScanLane,
                                                     "schema.merge", std::move(merge)));
  page.entries = neighbors.entries;
  page.expected = neighbors.expected;
  if (!neighbors.last.empty()) page.next = storage::PrefixRange(neighbors.last).end;
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      page.breach,
      co_await CompareElements(*transaction, request.constraint, std::move(neighbors.shared)));
  co_return page;
}

// The next page takes its timestamps before this one commits, so that its read need not wait for
// these commits. It returns only when that read has ended, because it refers to the manager.
txn::AsyncOr<ScannedPage> WriteKeys(PageRequest request, v1::KeySet set,
                                    std::optional<KeyPage>* ahead) {
  BackgroundBudget& budget = request.context.background;
  KeyPage keys;
  if (ahead->has_value()) {
    keys = *std::exchange(*ahead, std::nullopt);
  } else {
    const Instant admitted = co_await budget.Admit();
    GRAPHDB_CO_ASSIGN_OR_RETURN(KeyPage begun, co_await BeginKeyPage(request));
    GRAPHDB_CO_ASSIGN_OR_RETURN(keys, co_await ReadKeyPage(request, set, std::move(begun)));
    budget.Charge(admitted);
  }
  // The writers of a page that is read ahead are open for longer, and conflict with more clients.
  const bool reads_ahead = !budget.limited() && keys.scanned.next.has_value();
  Completion<absl::StatusOr<KeyPage>> next;
  if (reads_ahead) {
    request.cursor = keys.scanned.next;
    GRAPHDB_CO_ASSIGN_OR_RETURN(KeyPage begun, co_await BeginKeyPage(request));
    Spawn(ReadKeyPage(request, set, std::move(begun)),
          [next](absl::StatusOr<KeyPage> read) mutable { next.Resolve(std::move(read)); });
  }
  const absl::StatusOr<KeyOutcome> outcome =
      co_await CommitBatches(request, set, std::move(keys.writers), std::move(keys.batches));
  if (reads_ahead) {
    absl::StatusOr<KeyPage> read = co_await next;
    if (read.ok() && outcome.ok()) *ahead = *std::move(read);
  }
  if (!outcome.ok()) co_return outcome.status();
  keys.scanned.keys = *outcome;
  co_return std::move(keys.scanned);
}

uint32_t ElementsPerPage(const control::Context& context) {
  return static_cast<uint32_t>(std::clamp<size_t>(kClusterPageElements / context.options.num_shards,
                                                  1, kShardPageElements()));
}

txn::AsyncOr<txn::PartResults> ReadPackedKeys(const control::Context& context,
                                              const v1::IndexDefinition& constraint, Timestamp ts,
                                              std::optional<std::string> cursor) {
  v1::ReadRequest read =
      ReadOfLabel(constraint, context.background.StepItems(ElementsPerPage(context)), ts);
  v1::ConstraintSearch& search = *read.mutable_search()->mutable_constraint();
  search.set_kind(v1::ConstraintSearch::PACKED_KEYS);
  *search.mutable_properties() = constraint.properties();
  return AskEveryShard(context, std::move(read), std::move(cursor));
}

double ShareBefore(const shard::ShardMap& map, const std::string& cursor) {
  const absl::StatusOr<txn::PartCursors> parts = txn::ParseCursor(cursor, map.shards().size());
  if (!parts.ok()) return 0;
  double left = 0;
  for (const auto& [part, from] : *parts) {
    const absl::string_view position = shard::PositionOfCursor(from);
    uint16_t at = 0;
    (void)ByteReader(position).Big16(&at);
    for (const shard::SlotSpan& span : map.Entry(ShardId(part)).slots) {
      left += std::max(0, span.last.value() + 1 - std::max<int>(at, span.first.value()));
    }
  }
  return 1 - left / kSlotCount;
}

}  // namespace graphdb::cluster::schema
