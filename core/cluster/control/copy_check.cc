#include "core/cluster/control/copy_check.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/control/file_verification.h"
#include "core/cluster/replica/damage.h"
#include "core/storage/element_keys.h"
#include "core/storage/packed_versions.h"
#include "core/txn/client/shard_client.h"

namespace graphdb::cluster::control {
namespace {

void NoteServer(const v1::ReadResponse& response, v1::CopyTally::Shard* shard) {
  if (response.served_by() == 0) return;
  const uint32_t node = response.served_by() - 1;
  if (!absl::c_linear_search(shard->servers(), node)) shard->add_servers(node);
}

bool TallyFits(const v1::CopyTally& tally, const NodeOptions& options) {
  const auto nodes = static_cast<int>(options.peers.size());
  const auto fits = [nodes](const auto& shard) { return shard.servers_size() <= nodes; };
  return tally.shards_size() == options.num_shards && tally.verifications_size() <= nodes &&
         absl::c_all_of(tally.shards(), fits);
}

}  // namespace

CopyCheck::CopyCheck(const Context& context, Extent extent, v1::CopyTally tally)
    : context_(context), extent_(extent) {
  if (TallyFits(tally, context.options)) tally_ = std::move(tally);
}

Task<absl::Status> CopyCheck::Begin(v1::ReadRequest read, bool from_start) {
  if (!tally_.shards().empty()) co_return absl::OkStatus();
  v1::ShardRequest request;
  request.mutable_read()->set_read_ts(read.read_ts());
  request.mutable_read()->set_copied(read.copied());
  request.mutable_read()->set_for_copy(true);
  if (from_start) {
    request.mutable_read()->add_counts();
    request.mutable_read()->add_counts()->set_relationships(true);
  }
  txn::ShardRequests requests;
  requests.reserve(context_.options.num_shards);
  for (uint16_t shard = 0; shard < context_.options.num_shards; ++shard) {
    requests.emplace_back(ShardId(shard), request);
  }
  const txn::ShardAnswers responses = co_await txn::SendAll(context_.router, std::move(requests));
  for (const auto& response : responses) GRAPHDB_CO_RETURN_IF_ERROR(response.status());
  // A shard that refuses has no counts here. The read of its first page reports the reason.
  for (const auto& response : responses) {
    const v1::ReadResponse& answer = response->read();
    v1::CopyTally::Shard& shard = *tally_.add_shards();
    NoteServer(answer, &shard);
    // An earlier release also answers for a time at which it was the follower of a migration.
    if (answer.counts_size() != 2 || (read.copied() && answer.served_by() == 0)) continue;
    shard.set_counted(true);
    shard.set_counted_nodes(answer.counts(0));
    shard.set_counted_relationships(answer.counts(1));
  }
  co_return absl::OkStatus();
}

absl::Status CopyCheck::NotePage(ShardId shard, storage::Tag tag, const v1::ReadResponse& page) {
  v1::CopyTally::Shard& tally = *tally_.mutable_shards(shard.value());
  NoteServer(page, &tally);
  const v1::ReadRangeResult& range = page.ranges(0);
  const uint64_t keys = range.packed_entries() + static_cast<uint64_t>(range.entries_size());
  if (tag == storage::Tag::kNode) {
    tally.set_nodes(tally.nodes() + keys);
    return absl::OkStatus();
  }
  uint64_t out_edges = 0;
  if (tag == storage::Tag::kEdge) {
    for (const v1::ReadEntry& entry : range.entries()) {
      if (storage::IsElementKey(entry.key())) ++out_edges;
    }
    GRAPHDB_RETURN_IF_ERROR(
        storage::ForEachVersion(range.packed(), [&](const storage::VersionView& version) {
          if (storage::IsElementKey(version.key)) ++out_edges;
          return absl::OkStatus();
        }));
  }
  tally.set_relationships(tally.relationships() + out_edges);
  tally_.set_other_keys(tally_.other_keys() + keys - out_edges);
  return absl::OkStatus();
}

absl::Status CopyCheck::CompareCounts(ShardId shard) const {
  const v1::CopyTally::Shard& tally = tally_.shards(shard.value());
  std::vector<std::string> suspects;
  for (const uint32_t node : tally.servers()) suspects.push_back(context_.NodeName(NodeId(node)));
  if (extent_ != Extent::kRelationships && tally.nodes() != tally.counted_nodes()) {
    return MiscountError(suspects, shard, "nodes", tally.nodes(), tally.counted_nodes());
  }
  if (extent_ != Extent::kNodes && tally.relationships() != tally.counted_relationships()) {
    return MiscountError(suspects, shard, "relationships", tally.relationships(),
                         tally.counted_relationships());
  }
  return absl::OkStatus();
}

// A difference is only a reason to verify the files, because the graph itself may have incomplete
// relationships.
bool CopyCheck::HasAllKeys() const {
  if (extent_ != Extent::kAllKeys || GRAPHDB_MUTANT("rule-K1.derived-keys")) return true;
  uint64_t relationships = 0;
  for (const v1::CopyTally::Shard& shard : tally_.shards()) relationships += shard.relationships();
  return tally_.other_keys() == 2 * relationships;
}

Task<absl::StatusOr<bool>> CopyCheck::Conclude() {
  if (!tally_.compared()) {
    const bool has_all_keys = HasAllKeys();
    for (uint16_t number = 0; number < context_.options.num_shards; ++number) {
      const v1::CopyTally::Shard& shard = tally_.shards(number);
      if (shard.counted() && !GRAPHDB_MUTANT("rule-K1.copy-counts")) {
        GRAPHDB_CO_RETURN_IF_ERROR(CompareCounts(ShardId(number)));
      }
      if ((shard.counted() && has_all_keys) || GRAPHDB_MUTANT("rule-K1.copy-files")) continue;
      for (const uint32_t node : shard.servers()) {
        AddVerification(NodeId(node), ShardId(number), tally_.mutable_verifications());
      }
    }
    tally_.set_compared(true);
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await PollVerifications(context_, tally_.mutable_verifications()));
  co_return tally_.verifications().empty();
}

}  // namespace graphdb::cluster::control
