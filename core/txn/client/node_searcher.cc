#include "core/txn/client/node_searcher.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/search.h"
#include "core/shard/node_filter.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/client/read_status.h"

namespace graphdb::txn {
namespace {

// Of one filter in a commit. Beyond it, neighboring ranges are joined.
constexpr size_t kFilterBytesMax = 256u << 10;
constexpr size_t kTinyFilterBytes = 32;
// A small page would cost a round trip for each few nodes that the caller rejects.
constexpr size_t kPageNodesMin = 16;
constexpr size_t kOwnNodesPerStep = 2'000;

using Cursors = std::map<ShardId, std::string>;

std::optional<std::string> NextCursor(const std::map<ShardId, v1::SearchResult>& results) {
  std::string bytes;
  for (const auto& [shard, result] : results) {
    if (result.resume().empty()) continue;
    PutBig16(&bytes, shard.value());
    PutBytes(&bytes, result.resume());
  }
  return bytes.empty() ? std::nullopt : std::optional(std::move(bytes));
}

absl::StatusOr<Cursors> ParseCursor(absl::string_view bytes) {
  Cursors cursors;
  for (ByteReader in(bytes); !in.empty();) {
    uint16_t shard = 0;
    absl::string_view from;
    if (!in.Big16(&shard) || !in.Bytes(&from)) return absl::InternalError("malformed cursor");
    cursors[ShardId(shard)] = std::string(from);
  }
  return cursors;
}

// Whether `position` is in the page of a shard from the cursor `from` up to the cursor `to`.
bool IsInPage(absl::string_view position, absl::string_view from, absl::string_view to) {
  if (from.empty() && to.empty()) return true;
  if ((from.empty() ? to : from)[0] == shard::kByNode) {
    position.remove_prefix(position.size() - shard::kNodePositionBytes);
  }
  return (from.empty() || position >= from.substr(1)) && (to.empty() || position < to.substr(1));
}

// Keys that share the prefix of a long value are not stored in the order of their values.
void SortByValues(const std::vector<std::string>& properties, std::vector<graph::Node>* nodes) {
  std::vector<std::pair<std::string, size_t>> order;
  for (size_t i = 0; i < nodes->size(); ++i) {
    std::string key = graph::ExactKeyOf((*nodes)[i].properties, properties).value_or("");
    PutBig64(&key, (*nodes)[i].id.value());
    order.emplace_back(std::move(key), i);
  }
  std::sort(order.begin(), order.end());
  std::vector<graph::Node> sorted;
  sorted.reserve(order.size());
  for (const auto& [key, i] : order) sorted.push_back(std::move((*nodes)[i]));
  *nodes = std::move(sorted);
}

size_t BytesOf(const std::vector<graph::IndexRange>& ranges) {
  size_t bytes = 0;
  for (const graph::IndexRange& range : ranges) bytes += range.begin.size() + range.end.size();
  return bytes;
}

std::vector<graph::IndexRange> Coarsen(std::vector<graph::IndexRange> ranges, size_t bytes_max) {
  ranges = graph::Normalize(std::move(ranges));
  while (ranges.size() > 1 && BytesOf(ranges) > bytes_max) {
    std::vector<graph::IndexRange> joined;
    for (size_t i = 0; i < ranges.size(); i += 2) {
      joined.push_back({ranges[i].begin, ranges[std::min(i + 1, ranges.size() - 1)].end});
    }
    ranges = std::move(joined);
  }
  return ranges;
}

}  // namespace

v1::NodeFilter FilterOf(const NodeSearch& search) {
  v1::NodeFilter filter;
  filter.set_label(search.label);
  for (const std::string& name : search.properties) filter.add_properties(name);
  if (search.properties.empty()) return filter;
  for (graph::IndexRange& range : graph::Normalize(search.ranges)) {
    v1::KeyRange* const added = filter.add_ranges();
    added->set_begin(std::move(range.begin));
    added->set_end(std::move(range.end));
  }
  return filter;
}

void NodeSearcher::Remember(const NodeSearch& search) {
  Searched& searched = searched_[{search.label, search.properties}];
  if (search.values != nullptr && options_.hashes_max > 0) {
    for (const graph::ExactValue& value : *search.values) {
      hashes_ += searched.hashes.insert(shard::HashOfIndexKey(value.range.begin)).second ? 1 : 0;
    }
    return;
  }
  searched.ranges.insert(searched.ranges.end(), search.ranges.begin(), search.ranges.end());
  if (searched.ranges.size() > 2 * searched.normalized + kFilterBytesMax / 16) {
    searched.ranges = Coarsen(std::move(searched.ranges), kFilterBytesMax);
    searched.normalized = searched.ranges.size();
  }
}

v1::SearchNodes NodeSearcher::Begin(const NodeSearch& search, bool first_page) {
  if (first_page && options_.remembers) Remember(search);
  v1::SearchNodes request;
  *request.mutable_filter() = FilterOf(search);
  request.set_ordered(search.ordered);
  request.set_limit(static_cast<uint32_t>(
      std::min<size_t>(std::max(search.enough, kPageNodesMin), options_.page_nodes_max)));
  return request;
}

std::vector<v1::NodeFilter> NodeSearcher::Filters() const {
  std::vector<v1::NodeFilter> filters;
  for (const auto& [what, searched] : searched_) {
    NodeSearch all;
    all.label = what.first;
    all.properties = what.second;
    const size_t bytes_max = GRAPHDB_BUGGIFY("txn.coarse_filters")
                                 ? kTinyFilterBytes
                                 : kFilterBytesMax / searched_.size();
    const v1::NodeFilter bare = FilterOf(all);
    all.ranges = Coarsen(searched.ranges, bytes_max);
    if (searched.hashes.empty() || !all.ranges.empty()) filters.push_back(FilterOf(all));
    size_t taken = 0;
    for (const uint64_t hash : searched.hashes) {
      if (taken++ % options_.hashes_max == 0) filters.push_back(bare);
      filters.back().add_hashes(hash);
    }
  }
  return filters;
}

NodeSearcher::Cursors NodeSearcher::Everywhere(const std::string& from) const {
  Cursors cursors;
  for (const shard::ShardEntry& entry : client_.map().shards()) cursors[entry.shard] = from;
  return cursors;
}

AsyncOr<NodeSearcher::Results> NodeSearcher::Ask(const v1::SearchNodes& request, Cursors cursors) {
  std::vector<std::pair<ShardId, v1::ShardRequest>> requests;
  for (const auto& [shard, from] : cursors) {
    v1::ReadRequest& read = *requests.emplace_back(shard, v1::ShardRequest()).second.mutable_read();
    read = options_.read;
    *read.mutable_search() = request;
    read.mutable_search()->set_from(from);
  }
  std::vector<absl::StatusOr<v1::ShardResponse>> answers =
      co_await SendAll(client_, std::move(requests));
  Results results;
  auto answer = answers.begin();
  for (const auto& [shard, from] : cursors) {
    if (const absl::Status status = ReadStatus(*answer); !status.ok()) co_return status;
    if (!(*answer)->read().has_search()) co_return absl::InternalError("a shard did not search");
    v1::SearchResult& result = *(*answer++)->mutable_read()->mutable_search();
    if (result.index_missing() && request.ordered() && from.size() == 1) {
      co_return absl::NotFoundError("the index of an ordered search has been dropped");
    }
    // Not a conflict, because another attempt would have the same plan.
    if (result.index_missing())
      co_return absl::UnavailableError("an index in use has been dropped; run the statement again");
    if (result.has_failure()) {
      co_return absl::Status(static_cast<absl::StatusCode>(result.failure().code()),
                             result.failure().message());
    }
    results[shard] = std::move(result);
  }
  co_return results;
}

absl::Status NodeSearcher::AddStored(const Results& results, std::vector<graph::Node>* nodes) {
  for (const auto& [shard, result] : results) {
    for (const v1::ReadEntry& entry : result.nodes()) {
      GRAPHDB_ASSIGN_OR_RETURN(const storage::LogicalKey key,
                               storage::ParseLogicalKey(entry.key()));
      if (!own_.written().empty() && options_.buffer(key.node).has_value()) continue;
      options_.seen(entry.key(), entry.value());
      GRAPHDB_ASSIGN_OR_RETURN(graph::Node node, graph::DecodeNode(key.node, entry.value()));
      nodes->push_back(std::move(node));
    }
  }
  return absl::OkStatus();
}

absl::Status NodeSearcher::AddOwn(const v1::NodeFilter& filter, OwnNodes::Wanted wanted,
                                  std::vector<graph::Node>* nodes) {
  if (GRAPHDB_MUTANT("rule-X3.own-writes")) return absl::OkStatus();
  const auto lookup = [this](ElementId id) { return options_.buffer(id).value_or(nullptr); };
  GRAPHDB_ASSIGN_OR_RETURN(std::vector<graph::Node> own, own_.Find(filter, lookup, wanted));
  std::move(own.begin(), own.end(), std::back_inserter(*nodes));
  return absl::OkStatus();
}

AsyncOr<bool> NodeSearcher::IndexOwn(const v1::NodeFilter& filter) {
  const auto lookup = [this](ElementId id) { return options_.buffer(id).value_or(nullptr); };
  for (bool indexed = false; !indexed;) {
    const size_t nodes_max = GRAPHDB_BUGGIFY("txn.own_nodes_in_steps") ? 1 : kOwnNodesPerStep;
    GRAPHDB_CO_ASSIGN_OR_RETURN(indexed, own_.CatchUp(filter, lookup, nodes_max));
    if (!indexed) co_await client_.Sleep(Duration());
  }
  co_return true;
}

AsyncOr<bool> NodeSearcher::FindOwn(const NodeSearch& search, std::vector<graph::Node>* nodes) {
  const v1::NodeFilter filter = FilterOf(search);
  GRAPHDB_CO_RETURN_IF_ERROR((co_await IndexOwn(filter)).status());
  const auto any = [](absl::string_view) { return true; };
  GRAPHDB_CO_RETURN_IF_ERROR(AddOwn(filter, any, nodes));
  co_return true;
}

AsyncOr<NodePage> NodeSearcher::Find(NodeSearch search, std::optional<std::string> cursor) {
  v1::SearchNodes request = Begin(search, !cursor.has_value());
  NodePage page;
  if (!search.properties.empty() && request.filter().ranges().empty()) co_return page;
  GRAPHDB_CO_RETURN_IF_ERROR((co_await IndexOwn(request.filter())).status());
  if (search.ordered) {
    std::string from = cursor.value_or(std::string(1, shard::kByIndex));
    co_return co_await FindInOrder(std::move(request), std::move(from));
  }
  const absl::StatusOr<Cursors> cursors =
      cursor.has_value() ? ParseCursor(*cursor) : Everywhere("");
  if (!cursors.ok()) co_return cursors.status();
  const absl::StatusOr<Results> results = co_await Ask(request, *cursors);
  if (!results.ok()) co_return results.status();
  const auto in_page = [&](absl::string_view position) {
    const ShardId shard = client_.map().ShardOf(storage::SlotOf(shard::NodeAt(position)));
    const auto from = cursors->find(shard);
    return from != cursors->end() && IsInPage(position, from->second, results->at(shard).resume());
  };
  absl::Status status = AddStored(*results, &page.nodes);
  status.Update(AddOwn(request.filter(), in_page, &page.nodes));
  if (!status.ok()) co_return status;
  page.next = NextCursor(*results);
  co_return page;
}

// The page ends where the first shard's page ends; what the others sent beyond that is read again.
AsyncOr<NodePage> NodeSearcher::FindInOrder(v1::SearchNodes request, std::string from) {
  const std::vector<std::string> properties = shard::NamesOf(request.filter().properties());
  const absl::StatusOr<Results> results = co_await Ask(request, Everywhere(from));
  if (!results.ok()) co_return results.status();
  std::string to;
  for (const auto& [shard, result] : *results) {
    if (!result.resume().empty() && (to.empty() || result.resume() < to)) to = result.resume();
  }
  const auto in_page = [&](absl::string_view position) { return IsInPage(position, from, to); };
  NodePage page;
  absl::Status status = AddStored(*results, &page.nodes);
  status.Update(AddOwn(request.filter(), in_page, &page.nodes));
  if (!status.ok()) co_return status;
  std::erase_if(page.nodes, [&](const graph::Node& node) {
    return !in_page(PositionOf(node, "", properties));
  });
  SortByValues(properties, &page.nodes);
  if (!to.empty()) page.next = std::move(to);
  co_return page;
}

AsyncOr<ReducedPage> NodeSearcher::Reduce(NodeSearch search, std::string program,
                                          std::optional<std::string> cursor) {
  v1::SearchNodes request = Begin(search, !cursor.has_value());
  request.set_program(std::move(program));
  request.set_expands(search.expands);
  // Only the output is sent, so a shard may read as much as it allows for one page.
  if (search.enough == SIZE_MAX && !search.expands) request.set_limit(0);
  const absl::StatusOr<Cursors> cursors =
      cursor.has_value() ? ParseCursor(*cursor) : Everywhere("");
  if (!cursors.ok()) co_return cursors.status();
  absl::StatusOr<Results> results = co_await Ask(request, *cursors);
  if (!results.ok()) co_return results.status();
  ReducedPage page;
  for (auto& [shard, result] : *results) {
    if (!result.output().empty()) page.outputs.push_back(std::move(*result.mutable_output()));
  }
  page.next = NextCursor(*results);
  co_return page;
}

AsyncOr<std::optional<uint64_t>> NodeSearcher::Count(CountSpec spec) {
  v1::ShardRequest request;
  *request.mutable_read() = options_.read;
  v1::CountElements* const wanted = request.mutable_read()->add_counts();
  wanted->set_relationships(spec.relationships);
  wanted->set_name(spec.name);
  std::vector<std::pair<ShardId, v1::ShardRequest>> requests;
  for (const auto& [shard, from] : Everywhere("")) requests.emplace_back(shard, request);
  const std::vector<absl::StatusOr<v1::ShardResponse>> answers =
      co_await SendAll(client_, std::move(requests));
  uint64_t sum = 0;
  for (const absl::StatusOr<v1::ShardResponse>& answer : answers) {
    if (const absl::Status status = ReadStatus(answer); !status.ok()) co_return status;
    if (answer->read().counts().empty()) co_return std::nullopt;
    sum += answer->read().counts(0);
  }
  co_return sum;
}

}  // namespace graphdb::txn
