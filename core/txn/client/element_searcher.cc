#include "core/txn/client/element_searcher.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/search.h"
#include "core/shard/node_filter.h"
#include "core/txn/client/read_status.h"
#include "core/txn/client/transaction_listener.h"

namespace graphdb::txn {
namespace {

// A small page would cost a round trip for each few nodes that the caller rejects.
constexpr Threshold kPageNodesMin{"search-page-nodes", 16};
constexpr Threshold kOwnNodesPerStep{"own-step-nodes", 2'000};

// Whether an element is in the page of a shard from the cursor `from` up to the cursor `to`.
bool IsInPage(absl::string_view entry, absl::string_view key, absl::string_view from,
              absl::string_view to) {
  if (from.empty() && to.empty()) return true;
  if (!from.empty() && from[0] == shard::kDownByIndex) {
    return (from.size() == 1 || entry < from.substr(1)) && (to.empty() || entry >= to.substr(1));
  }
  if ((from.empty() ? to : from)[0] == shard::kByElement) entry = shard::PositionOfKey(key);
  return (from.empty() || entry >= from.substr(1)) && (to.empty() || entry < to.substr(1));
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

}  // namespace

// The form of the filters is chosen once, at the first search.
void ElementSearcher::Start() {
  SearchFilters& filters = view_.reads.searches();
  if (filters.started()) return;
  constexpr size_t kFiltersPerPiece = 4;
  const size_t hashes_max = view_.limits().piece_bytes / kFiltersPerPiece / sizeof(uint64_t);
  filters.Start(client_.features().unique_keys ? std::max<size_t>(1, hashes_max) : 0);
  view_.writes.ReportTo(&own_);
}

void ElementSearcher::Remember(const ElementSearch& search) {
  Start();
  if (transaction_listener != nullptr) {
    transaction_listener->OnSearch(view_.snapshot.ts(), FilterOf(search));
  }
  if (view_.reads.validated()) view_.reads.searches().Remember(search);
}

const std::string* ElementSearcher::OwnRecord(const std::string& key) const {
  const WriteBuffer::Write* const own = view_.writes.Find(key);
  return own != nullptr ? own->record() : nullptr;
}

v1::ReadRequest ElementSearcher::Begin(const ElementSearch& search, bool first_page) {
  Start();
  if (first_page) Remember(search);
  v1::ReadRequest read = view_.snapshot.NewRead();
  v1::SearchNodes& request = *read.mutable_search();
  *request.mutable_filter() = FilterOf(search);
  request.set_ordered(search.ordered);
  request.set_substring(search.substring);
  if (!search.lacking.empty()) request.set_lacking(search.lacking);
  request.set_limit(static_cast<uint32_t>(
      std::min<size_t>(std::max(search.enough, kPageNodesMin()), view_.limits().page_nodes_max)));
  // The caller holds the pages of all shards, and decodes one at a time.
  const size_t bytes = search.page_bytes / (client_.map().shards().size() + kDecodedBytesPerByte);
  if (bytes <= UINT32_MAX) request.set_bytes_max(static_cast<uint32_t>(std::max<size_t>(bytes, 1)));
  return read;
}

absl::StatusOr<PartCursors> ElementSearcher::CursorsOf(
    const std::optional<std::string>& cursor) const {
  return ParseCursor(cursor, client_.map().shards().size());
}

absl::Status ElementSearcher::AddStored(const PartResults& results, ElementPage* page) {
  for (const auto& [shard, result] : results) {
    for (const v1::ReadEntry& entry : result.nodes()) {
      const std::string& key = entry.key();
      GRAPHDB_RETURN_IF_ERROR(storage::LogicalKeyLength(key).status());
      if (own_.any(shard::IsEdgeKey(key)) && view_.writes.Find(key) != nullptr) continue;
      if (view_.reads.validated()) view_.snapshot.cache().AddKey(key, &entry.value());
      view_.reads.NoteSeen(key);
      GRAPHDB_ASSIGN_OR_RETURN(graph::Node element, shard::DecodeElement(key, entry.value()));
      GRAPHDB_RETURN_IF_ERROR(AddToPage(key, std::move(element), page));
    }
  }
  return absl::OkStatus();
}

absl::Status ElementSearcher::AddOwn(const v1::NodeFilter& filter, OwnElements::Wanted wanted,
                                     ElementPage* page) {
  if (GRAPHDB_MUTANT("rule-X3.own-writes")) return absl::OkStatus();
  const auto lookup = [this](const std::string& key) { return OwnRecord(key); };
  return own_.Find(filter, lookup, wanted, page);
}

Task<absl::Status> ElementSearcher::IndexOwn(const v1::NodeFilter& filter) {
  const auto lookup = [this](const std::string& key) { return OwnRecord(key); };
  for (bool indexed = false; !indexed;) {
    const size_t nodes_max = GRAPHDB_BUGGIFY("txn.own_nodes_in_steps") ? 1 : kOwnNodesPerStep();
    GRAPHDB_CO_ASSIGN_OR_RETURN(indexed, own_.CatchUp(filter, lookup, nodes_max));
    if (!indexed) co_await client_.Sleep(Duration());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> ElementSearcher::FindOwn(const ElementSearch& search, ElementPage* page) {
  Start();
  const v1::NodeFilter filter = FilterOf(search);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await IndexOwn(filter));
  const auto any = [](absl::string_view, absl::string_view) { return true; };
  co_return AddOwn(filter, any, page);
}

AsyncOr<ElementPage> ElementSearcher::Find(ElementSearch search,
                                           std::optional<std::string> cursor) {
  v1::ReadRequest read = Begin(search, !cursor.has_value());
  const v1::NodeFilter& filter = read.search().filter();
  ElementPage page;
  if (!search.properties.empty() && filter.ranges().empty()) co_return page;
  GRAPHDB_CO_RETURN_IF_ERROR(co_await IndexOwn(filter));
  if (search.ordered) {
    if (search.descending && !client_.features().integrity) {
      co_return absl::NotFoundError("the shards cannot read an index in descending order yet");
    }
    const char mode = search.descending ? shard::kDownByIndex : shard::kByIndex;
    std::string from = cursor.value_or(std::string(1, mode));
    co_return co_await FindInOrder(std::move(read), std::move(from));
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const PartCursors cursors, CursorsOf(cursor));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const PartResults results,
                              co_await ahead_.Ask(client_, read, cursors));
  page.next = NextCursor(results);
  // A caller that has taken two pages and does not expect few elements probably takes them all.
  if (cursor.has_value() && page.next.has_value() &&
      search.enough > view_.limits().page_nodes_max) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const PartCursors following, CursorsOf(page.next));
    ahead_.Request(client_, read, following);
  }
  const auto in_page = [&](absl::string_view entry, absl::string_view key) {
    const uint16_t shard = client_.map().ShardOf(storage::SlotOfKey(key)).value();
    const auto from = cursors.find(shard);
    return from != cursors.end() && IsInPage(entry, key, from->second, results.at(shard).resume());
  };
  GRAPHDB_CO_RETURN_IF_ERROR(AddStored(results, &page));
  GRAPHDB_CO_RETURN_IF_ERROR(AddOwn(filter, in_page, &page));
  co_return page;
}

// The page ends where the first shard's page ends; what the others sent beyond that is read again.
AsyncOr<ElementPage> ElementSearcher::FindInOrder(v1::ReadRequest read, std::string from) {
  const std::vector<std::string> properties = shard::NamesOf(read.search().filter().properties());
  GRAPHDB_CO_ASSIGN_OR_RETURN(PartCursors cursors, CursorsOf(std::nullopt));
  for (auto& [shard, cursor] : cursors) cursor = from;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const PartResults results, co_await AskParts(client_, read, cursors));
  const bool descending = from[0] == shard::kDownByIndex;
  std::string to;
  for (const auto& [shard, result] : results) {
    const bool ends_first = descending ? result.resume() > to : result.resume() < to;
    if (!result.resume().empty() && (to.empty() || ends_first)) to = result.resume();
  }
  const auto in_page = [&](absl::string_view entry, absl::string_view key) {
    return IsInPage(entry, key, from, to);
  };
  ElementPage page;
  GRAPHDB_CO_RETURN_IF_ERROR(AddStored(results, &page));
  GRAPHDB_CO_RETURN_IF_ERROR(AddOwn(read.search().filter(), in_page, &page));
  std::erase_if(page.nodes, [&](const graph::Node& node) {
    const std::string key = storage::NodeKey(node.id);
    return !in_page(EntryOf(key, node, "", properties), key);
  });
  SortByValues(properties, &page.nodes);
  if (descending) std::reverse(page.nodes.begin(), page.nodes.end());
  if (!to.empty()) page.next = std::move(to);
  co_return page;
}

AsyncOr<ReducedPage> ElementSearcher::Reduce(ElementSearch search, std::string program,
                                             std::optional<std::string> cursor) {
  v1::ReadRequest read = Begin(search, !cursor.has_value());
  v1::SearchNodes& request = *read.mutable_search();
  request.set_program(std::move(program));
  request.set_expands(search.expands);
  // Only the output is sent, so a shard may read as much as it allows for one page.
  if (search.enough == SIZE_MAX && !search.expands) request.set_limit(0);
  GRAPHDB_CO_ASSIGN_OR_RETURN(const PartCursors cursors, CursorsOf(cursor));
  GRAPHDB_CO_ASSIGN_OR_RETURN(PartResults results, co_await AskParts(client_, read, cursors));
  ReducedPage page;
  for (auto& [shard, result] : results) {
    if (!result.output().empty()) page.outputs.push_back(std::move(*result.mutable_output()));
  }
  page.next = NextCursor(results);
  co_return page;
}

AsyncOr<std::optional<uint64_t>> ElementSearcher::Count(CountSpec spec) {
  v1::ShardRequest request;
  *request.mutable_read() = view_.snapshot.NewRead();
  v1::CountElements* const wanted = request.mutable_read()->add_counts();
  wanted->set_relationships(spec.relationships);
  wanted->set_name(spec.name);
  ShardRequests requests;
  for (const shard::ShardEntry& entry : client_.map().shards())
    requests.emplace_back(entry.shard, request);
  const ShardAnswers answers = co_await SendAll(client_, std::move(requests));
  uint64_t sum = 0;
  for (const absl::StatusOr<v1::ShardResponse>& answer : answers) {
    if (const absl::Status status = ReadStatus(answer); !status.ok()) co_return status;
    if (answer->read().counts().empty()) co_return std::nullopt;
    sum += answer->read().counts(0);
  }
  co_return sum;
}

}  // namespace graphdb::txn
