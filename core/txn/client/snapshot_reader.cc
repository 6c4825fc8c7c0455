#include "core/txn/client/snapshot_reader.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <utility>

#include "core/base/buggify.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/storage/keys.h"
#include "core/txn/client/read_status.h"

namespace graphdb::txn {
namespace {

constexpr size_t kTinyCacheBytes = 200;  // room for one small node

}  // namespace

SnapshotReader::SnapshotReader(TransactionManager& manager, Timestamp ts)
    : manager_(manager),
      at_{ts},
      cache_(GRAPHDB_BUGGIFY("txn.tiny_read_cache") ? kTinyCacheBytes : ReadCache::kBytesMax) {}

v1::ReadRequest SnapshotReader::NewRead() const {
  v1::ReadRequest read;
  read.set_read_ts(ts().value());
  read.set_copied(copied_);
  return read;
}

Task<absl::Status> SnapshotReader::FetchRound(std::vector<std::string>* keys, KeyValues* found) {
  std::vector<std::string> asked = std::exchange(*keys, {});
  std::vector<size_t> open = PlacesOf(asked);
  const auto take = [&](size_t place, const absl::string_view* value) {
    const std::string& key = asked[place];
    cache_.AddKey(key,
                  value != nullptr ? &(*found)[key].assign(value->data(), value->size()) : nullptr);
  };
  absl::Status status = co_await ReadRound(asked, &open, take);
  for (const size_t place : open) keys->push_back(std::move(asked[place]));
  co_return status;
}

Task<absl::Status> SnapshotReader::FetchAll(std::vector<std::string> keys, KeyValues* found) {
  while (!keys.empty()) GRAPHDB_CO_RETURN_IF_ERROR(co_await FetchRound(&keys, found));
  co_return absl::OkStatus();
}

Task<absl::Status> SnapshotReader::ReadAll(const std::vector<std::string>& keys,
                                           std::vector<size_t> open, KeySink sink) {
  while (!open.empty()) GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadRound(keys, &open, sink));
  co_return absl::OkStatus();
}

Task<absl::Status> SnapshotReader::ReadRound(const std::vector<std::string>& keys,
                                             std::vector<size_t>* open, KeySink sink) {
  ShardClient& client = manager_.client();
  std::map<ShardId, std::vector<size_t>> by_shard;
  for (const size_t place : *open) {
    by_shard[client.map().ShardOf(storage::SlotOfKey(keys[place]))].push_back(place);
  }
  open->clear();
  ShardRequests requests;
  for (const auto& [shard, asked] : by_shard) {
    v1::ReadRequest& read = *requests.emplace_back(shard, v1::ShardRequest()).second.mutable_read();
    read = NewRead();
    read.set_packed_found(true);
    read.set_spare_timestamps(at_.spares);
    if (!GRAPHDB_MUTANT("rule-T3.spares-for-one-shard")) at_.spares = 0;
    for (size_t i = 0; i < std::min(asked.size(), manager_.limits().keys_per_read); ++i) {
      read.add_keys(keys[asked[i]]);
    }
  }
  const ShardAnswers answers = co_await SendAll(client, std::move(requests));
  auto answer = answers.begin();
  for (const auto& [shard, asked] : by_shard) {
    GRAPHDB_CO_RETURN_IF_ERROR(ReadStatus(*answer));
    const v1::ReadResponse& read = (*answer++)->read();
    GRAPHDB_CO_RETURN_IF_ERROR(TakeAnswer(read, keys, asked, sink));
    open->insert(open->end(), asked.begin() + read.keys_read(), asked.end());
  }
  co_return absl::OkStatus();
}

// The entries are in the order of the request, without the keys that do not exist.
absl::Status SnapshotReader::TakeAnswer(const v1::ReadResponse& read,
                                        const std::vector<std::string>& keys,
                                        const std::vector<size_t>& asked, KeySink sink) {
  if (read.keys_read() == 0 || read.keys_read() > asked.size()) {
    return absl::InternalError("a shard answered for no key");
  }
  auto place = asked.begin();
  const auto answered = place + read.keys_read();
  GRAPHDB_RETURN_IF_ERROR(
      ForEachEntry(read.found(), read.packed_found(), [&](const storage::VersionView& live) {
        while (place != answered && keys[*place] != live.key) sink(*place++, nullptr);
        if (place == answered) return absl::InternalError("a shard answered for other keys");
        sink(*place++, &live.value);
        return absl::OkStatus();
      }));
  while (place != answered) sink(*place++, nullptr);
  return storage::ForEachVersion(read.packed_holders(), [this](const storage::VersionView& node) {
    const std::string record(node.value);
    cache_.AddKey(std::string(node.key), &record);
    return absl::OkStatus();
  });
}

std::vector<size_t> PlacesOf(const std::vector<std::string>& keys) {
  std::vector<size_t> places(keys.size());
  std::iota(places.begin(), places.end(), size_t{0});
  return places;
}

v1::ReadRange* AskFor(const ReadCache::PageRequest& page, v1::ReadRequest* read) {
  v1::ReadRange* asked = read->add_ranges();
  asked->mutable_range()->set_begin(page.begin.data(), page.begin.size());
  asked->mutable_range()->set_end(page.end.data(), page.end.size());
  asked->set_limit(page.limit);
  return asked;
}

absl::Status ForEachEntry(const google::protobuf::RepeatedPtrField<v1::ReadEntry>& entries,
                          const std::string& packed,
                          absl::FunctionRef<absl::Status(const storage::VersionView&)> visit) {
  for (const v1::ReadEntry& entry : entries) {
    GRAPHDB_RETURN_IF_ERROR(visit({entry.key(), Timestamp(entry.version()), false, entry.value()}));
  }
  return storage::ForEachVersion(packed, visit);
}

}  // namespace graphdb::txn
