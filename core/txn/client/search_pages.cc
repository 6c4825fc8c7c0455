#include "core/txn/client/search_pages.h"

#include <utility>
#include <vector>

#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/txn/client/read_status.h"

namespace graphdb::txn {
namespace {

absl::Status StatusOfSearch(const v1::SearchResult& result, bool begins_in_order) {
  if (result.index_missing() && begins_in_order) {
    return absl::NotFoundError("the index of an ordered search has been dropped");
  }
  // Not a conflict, because another attempt would have the same plan.
  if (result.index_missing()) {
    return absl::UnavailableError("an index in use has been dropped; run the statement again");
  }
  return {static_cast<absl::StatusCode>(result.failure().code()), result.failure().message()};
}

}  // namespace

absl::StatusOr<PartCursors> ParseCursor(const std::optional<std::string>& cursor, size_t parts) {
  PartCursors cursors;
  if (!cursor.has_value()) {
    for (size_t part = 0; part < parts; ++part) cursors[static_cast<uint16_t>(part)];
    return cursors;
  }
  for (ByteReader in(*cursor); !in.empty();) {
    uint16_t part = 0;
    absl::string_view from;
    if (!in.Big16(&part) || !in.Bytes(&from)) return absl::InternalError("malformed cursor");
    cursors[part] = std::string(from);
  }
  return cursors;
}

std::optional<std::string> NextCursor(const PartResults& results) {
  std::string bytes;
  for (const auto& [part, result] : results) {
    if (result.resume().empty()) continue;
    PutBig16(&bytes, part);
    PutBytes(&bytes, result.resume());
  }
  return bytes.empty() ? std::nullopt : std::optional(std::move(bytes));
}

ShardId PlaceShare(const shard::ShardMap& map, size_t parts_per_shard, uint16_t part,
                   v1::SlotRange* slots) {
  const shard::ShardEntry& entry = map.shards()[part / parts_per_shard];
  const size_t first = entry.slots.front().first.value();
  const size_t count = entry.slots.back().last.value() + 1 - first;
  const size_t share = part % parts_per_shard;
  slots->set_first(static_cast<uint32_t>(first + count * share / parts_per_shard));
  slots->set_last(static_cast<uint32_t>(first + count * (share + 1) / parts_per_shard - 1));
  return entry.shard;
}

AsyncOr<PartResults> AskParts(ShardClient& client, const v1::ReadRequest& read, PartCursors cursors,
                              PlacePart place) {
  ShardRequests requests;
  for (const auto& [part, from] : cursors) {
    auto& [shard, request] = requests.emplace_back(ShardId(part), v1::ShardRequest());
    *request.mutable_read() = read;
    request.mutable_read()->mutable_search()->set_from(from);
    if (place != nullptr) shard = place(part, request.mutable_read()->mutable_search());
  }
  ShardAnswers answers = co_await SendAll(client, std::move(requests));
  PartResults results;
  auto answer = answers.begin();
  for (const auto& [part, from] : cursors) {
    GRAPHDB_CO_RETURN_IF_ERROR(ReadStatus(*answer));
    if (!(*answer)->read().has_search()) co_return absl::InternalError("a shard did not search");
    v1::SearchResult& result = *(*answer++)->mutable_read()->mutable_search();
    GRAPHDB_CO_RETURN_IF_ERROR(StatusOfSearch(result, read.search().ordered() && from.size() == 1));
    results[part] = std::move(result);
  }
  co_return results;
}

}  // namespace graphdb::txn
