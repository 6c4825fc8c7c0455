#include "core/txn/client/value_census.h"

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/index/elements.h"
#include "core/shard/node_filter.h"

namespace graphdb::txn {
namespace {

// A census costs as much as about ten scans, because the shards send the nodes.
constexpr Threshold kSearchesPerCensus{"census-searches", 16};
constexpr Threshold kCensusNodesMax{"census-nodes", 1'000'000};
constexpr size_t kCensusPageBytes = 256u << 10;  // of each shard

bool HasIndexFor(const v1::Schema& schema, const ElementSearch& search) {
  return std::ranges::any_of(schema.indexes(), [&search](const v1::SchemaIndex& index) {
    const v1::IndexDefinition& definition = index.definition();
    return definition.label() == search.label &&
           std::ranges::equal(definition.properties(), search.properties);
  });
}

}  // namespace

bool ValueCensus::Considers(const ElementSearch& search) {
  return view_.reads.validated() && search.values != nullptr && !search.ordered &&
         !search.relationships && ++searches_ >= kSearchesPerCensus();
}

size_t ValueCensus::MemoryBytes() const { return 2 * holders_ * sizeof(Holders::value_type); }

AsyncOr<std::optional<ValueCensus::Holders>> ValueCensus::Take(const ElementSearch& search) {
  ShardClient& client = view_.client();
  v1::ReadRequest read = view_.snapshot.NewRead();
  read.mutable_search()->mutable_filter()->set_label(search.label);
  read.mutable_search()->set_limit(static_cast<uint32_t>(view_.limits().page_nodes_max));
  read.mutable_search()->set_bytes_max(kCensusPageBytes);
  Holders holders;
  std::optional<std::string> cursor;
  do {
    GRAPHDB_CO_ASSIGN_OR_RETURN(PartCursors cursors,
                                ParseCursor(cursor, client.map().shards().size()));
    GRAPHDB_CO_ASSIGN_OR_RETURN(const PartResults results,
                                co_await AskParts(client, read, std::move(cursors)));
    for (const auto& [shard, result] : results) {
      for (const v1::ReadEntry& entry : result.nodes()) {
        GRAPHDB_CO_RETURN_IF_ERROR(storage::LogicalKeyLength(entry.key()).status());
        GRAPHDB_CO_ASSIGN_OR_RETURN(
            const std::optional<std::string> key,
            shard::IndexKeyOfRecord(entry.key(), entry.value(), search.properties));
        if (key.has_value()) holders.emplace(shard::HashOfIndexKey(*key), shard::IdAt(entry.key()));
        if (view_.pacer.StepIsOver()) co_await view_.pacer.Yield();
      }
    }
    if (holders_ + holders.size() > kCensusNodesMax()) co_return std::nullopt;
    cursor = NextCursor(results);
  } while (cursor.has_value());
  holders_ += holders.size();
  co_return holders;
}

AsyncOr<std::optional<ElementPage>> ValueCensus::Find(const ElementSearch& search,
                                                      const v1::Schema& schema) {
  if (std::exchange(ts_, view_.snapshot.ts()) != view_.snapshot.ts()) {
    subjects_.clear();
    holders_ = 0;
  }
  Subject& subject = subjects_[{false, search.label, search.properties}];
  if (++subject.searches == kSearchesPerCensus() && !HasIndexFor(schema, search)) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(subject.holders, co_await Take(search));
  }
  if (!subject.holders.has_value()) co_return std::nullopt;
  GRAPHDB_CHECK(ts_ == view_.snapshot.ts()) << "the timestamp has moved during a census";
  std::vector<ElementId> ids;
  for (const graph::ExactValue& value : *search.values) {
    const uint64_t hash = shard::HashOfIndexKey(value.range.begin);
    for (auto it = subject.holders->lower_bound({hash, ElementId(0)});
         it != subject.holders->end() && it->first == hash; ++it) {
      if (ids.size() == view_.limits().page_nodes_max) co_return std::nullopt;
      if (view_.writes.Find(storage::NodeKey(it->second)) == nullptr) ids.push_back(it->second);
    }
  }
  // Long values can share their index key.
  std::sort(ids.begin(), ids.end());
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  GRAPHDB_COVER("txn.found_by_census");
  searcher_.Remember(search);
  ElementPage page;
  GRAPHDB_CO_ASSIGN_OR_RETURN(auto nodes, co_await view_.GetNodes(std::move(ids)));
  for (std::optional<graph::Node>& node : nodes) {
    if (node.has_value()) page.nodes.push_back(*std::move(node));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await searcher_.FindOwn(search, &page));
  co_return page;
}

}  // namespace graphdb::txn
