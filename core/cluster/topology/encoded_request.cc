#include "core/cluster/topology/encoded_request.h"

#include "core/base/buggify.h"

namespace graphdb::cluster {
namespace {

EncodedRequest::Kind KindOf(const v1::ShardRequest& request) {
  using Kind = EncodedRequest::Kind;
  if (request.has_read()) return request.read().has_image() ? Kind::kImagePage : Kind::kRead;
  if (request.has_commit() || request.has_prepare() || request.has_decide()) return Kind::kCommit;
  const bool reserves = request.has_reserve() && request.reserve().action() != v1::Reserve::RELEASE;
  return reserves ? Kind::kReserve : Kind::kOther;
}

// Clearing the whole message would free the entries of a read, because they are in a oneof.
bool ParseReusing(const std::string& bytes, v1::ShardResponse* response) {
  if (!response->has_read()) return response->ParseFromString(bytes);
  v1::ReadResponse* const read = response->release_read();
  read->Clear();
  response->Clear();
  response->set_allocated_read(read);
  return response->MergeFromString(bytes);
}

}  // namespace

absl::StatusOr<EncodedRequest> Encode(ShardId shard, v1::ShardRequest request,
                                      const shard::ShardMap& map, const TimestampNews& news) {
  if (shard.value() >= map.shards().size()) {
    return absl::UnavailableError("this node does not know the shard map yet");
  }
  const Epoch epoch = map.Entry(shard).epoch;
  request.set_shard(shard.value());
  request.set_epoch(epoch.value());
  if (request.has_read() && request.read().read_ts() <= news.marked_through &&
      !GRAPHDB_BUGGIFY("cluster.read_without_mark")) {
    request.mutable_read()->set_election_mark(news.election_mark);
  }
  return EncodedRequest{.shard = shard,
                        .epoch = epoch,
                        .kind = KindOf(request),
                        .read_ts = Timestamp(request.read().read_ts()),
                        .reads_copy = request.read().copied(),
                        .body = request.SerializeAsString()};
}

// Fields are encoded in the order of their numbers, and SHARD_OK is left out.
std::optional<v1::ShardStatus> StatusOfResponse(const std::string& bytes) {
  static_assert(v1::ShardResponse::kStatusFieldNumber == 1 && v1::SHARD_OK == 0);
  constexpr char kStatusTag = 1 << 3;
  if (!bytes.starts_with(kStatusTag)) return v1::SHARD_OK;
  v1::ShardResponse refusal;
  return refusal.ParseFromString(bytes) ? std::optional(refusal.status()) : std::nullopt;
}

absl::Status DecodeResponse(const absl::StatusOr<std::string>& bytes, v1::ShardResponse* response) {
  if (!bytes.ok() || ParseReusing(*bytes, response)) return bytes.status();
  return absl::UnavailableError("the answer of a shard is malformed");
}

}  // namespace graphdb::cluster
