#include "core/cluster/live/side_changes.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/cluster/control/range_read.h"
#include "core/cluster/live/side_indexes.h"
#include "core/graph/codec.h"
#include "core/shard/index/version_reader.h"
#include "core/storage/element_keys.h"
#include "core/storage/packed_versions.h"
#include "core/txn/client/shard_client.h"

namespace graphdb::cluster::live {
namespace {

using control::Context;
using control::ControlReplies;

// Of one call. With records that are larger than a shard's share, the last shards wait for the
// next.
constexpr Threshold kRecordsMax{"live-pull-records", 4'000};
constexpr Threshold kReplyBytesMax{"live-reply-bytes", 8u << 20};
constexpr storage::Tag kTagsInKeyOrder[] = {storage::Tag::kEdge, storage::Tag::kNode,
                                            storage::Tag::kRelationship};

// The change log has only the out edge of a relationship.
absl::Status PackWrite(const v1::TxnWrite& write, Timestamp ts, std::string* packed) {
  storage::PackVersion({write.key(), ts, write.tombstone(), write.value()}, packed);
  GRAPHDB_ASSIGN_OR_RETURN(const storage::LogicalKey key, storage::ParseLogicalKey(write.key()));
  if (key.tag != storage::Tag::kEdge) return absl::OkStatus();
  const graph::Relationship ends{key.relationship, key.type, key.node, key.other, {}};
  if (!GRAPHDB_MUTANT("rule-M1.stream-both-halves")) {
    storage::PackVersion({storage::InKey(ends), ts, write.tombstone(), {}}, packed);
  }
  storage::PackVersion({storage::RelationshipKey(ends.id), ts, write.tombstone(),
                        graph::EncodeEnds({ends.type, ends.start, ends.end})},
                       packed);
  return absl::OkStatus();
}

// Adds the records of one shard while the reply is below `bytes_max`, but at least one.
absl::Status AddRecords(int shard, const v1::ShardResponse& response, size_t bytes_max,
                        v1::SideReply* reply) {
  if (response.status() == v1::SHARD_TOO_OLD) {
    reply->set_log_lost("they were removed from the change log");
    return absl::OkStatus();
  }
  if (response.changes().records().empty()) return absl::UnavailableError(response.message());
  size_t bytes = 0;
  for (const v1::ChangeRecord& record : response.changes().records()) {
    const uint64_t next = reply->read_to().next(shard);
    if (record.number() != next) {
      reply->set_log_lost(absl::StrCat("record ", next, " of shard ", shard, " is missing"));
      break;
    }
    const size_t before = reply->versions().size();
    const v1::ChangeRecord& dated = GRAPHDB_MUTANT("rule-M1.stream-keeps-timestamps")
                                        ? *response.changes().records().rbegin()
                                        : record;
    for (const v1::TxnWrite& write : record.writes()) {
      GRAPHDB_RETURN_IF_ERROR(
          PackWrite(write, Timestamp(dated.commit_ts()), reply->mutable_versions()));
    }
    if (record.has_retry()) *reply->add_retries() = record.retry();
    reply->mutable_read_to()->set_next(shard, next + 1);
    bytes += reply->versions().size() - before + record.retry().ByteSizeLong();
    if (bytes >= bytes_max) break;
  }
  return absl::OkStatus();
}

// Without `from`, it reads from where the hold begins.
SideResult ReadChanges(const Context& context, ControlReplies replies, v1::LogPosition from) {
  v1::SideReply reply = Summarize(context, replies);
  if (from.next().empty()) from = reply.state().hold();
  const int shards = static_cast<int>(replies.size());
  if (from.next_size() != shards || from.bytes_size() != shards) {
    co_return absl::InvalidArgumentError("the log position has the wrong number of shards");
  }
  *reply.mutable_read_to() = from;
  reply.set_log_lost(reply.state().hold_lost());
  txn::ShardRequests requests;
  std::vector<int> asked;
  for (int shard = 0; shard < shards; ++shard) {
    const v1::ShardControlReply& state = replies[static_cast<size_t>(shard)];
    reply.mutable_end()->add_next(state.next_change());
    reply.mutable_end()->add_bytes(state.change_bytes());
    if (from.next(shard) > state.next_change()) {
      reply.set_log_lost("the primary's change log is shorter than it was; was it restored?");
    }
    if (from.next(shard) >= state.next_change() || !reply.log_lost().empty()) continue;
    v1::ShardRequest request;
    request.mutable_changes()->set_first(from.next(shard));
    request.mutable_changes()->set_end(
        std::min(state.next_change(), from.next(shard) + kRecordsMax() / replies.size() + 1));
    requests.emplace_back(ShardId(static_cast<uint16_t>(shard)), std::move(request));
    asked.push_back(shard);
  }
  if (asked.empty()) co_return reply;
  const txn::ShardAnswers pages = co_await txn::SendAll(context.router, std::move(requests));
  for (size_t i = 0; i < pages.size() && reply.versions().size() < kReplyBytesMax(); ++i) {
    GRAPHDB_CO_RETURN_IF_ERROR(pages[i].status());
    GRAPHDB_CO_RETURN_IF_ERROR(
        AddRecords(asked[i], *pages[i], context.options.live.pull_bytes / pages.size(), &reply));
  }
  co_return reply;
}

// Every id in a commit that has been applied is at or below the result.
Task<absl::StatusOr<uint64_t>> IdBound(const Context& context) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  co_return meta.id_bound();
}

}  // namespace

SideResult PullChanges(const Context& context, v1::PullChanges pull) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await context.router.GetTimestamp());
  control::ShardControls controls(context.options.num_shards);
  for (uint16_t shard = 0; shard < context.options.num_shards; ++shard) {
    controls[shard].first = ShardId(shard);
    v1::CloseStream* const close = controls[shard].second.mutable_close_stream();
    close->set_stream(pull.stream());
    close->set_close(now.value());
    close->set_copied(pull.copied());
    if (shard >= pull.checkpoint().next_size() || shard >= pull.checkpoint().bytes_size()) continue;
    close->set_first_needed(pull.checkpoint().next(shard));
    close->set_bytes_applied(pull.checkpoint().bytes(shard));
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ControlReplies replies,
                              co_await control::Control(context, std::move(controls)));
  if (control::AnyRefused(replies)) co_return Summarize(context, replies);
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideReply reply,
                              co_await ReadChanges(context, replies, pull.from()));
  reply.set_timestamp(now.value());
  reply.set_resolved(now.value());
  for (const v1::ShardControlReply& shard : replies) {
    reply.set_resolved(std::min(reply.resolved(), shard.resolved()));
    // Another driver has fenced the shard. The next primary may commit below this timestamp.
    if (shard.live().role().mode() != v1::LIVE_PRIMARY && !GRAPHDB_MUTANT("rule-M5.unfenced")) {
      reply.set_refused(true);
    }
  }
  const auto has_resolved = [&reply](const v1::ShardControlReply& shard) {
    return shard.resolved() >= reply.resolved();
  };
  GRAPHDB_CHECK_SIM(absl::c_all_of(replies, has_resolved))
      << "a shard may still commit at or below " << reply.resolved();
  if (!reply.versions().empty() || pull.from().next().empty()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const uint64_t id_bound, co_await IdBound(context));
    reply.set_id_bound(id_bound);
  }
  co_return reply;
}

SideResult ReadLastChanges(const Context& context, ControlReplies replies, v1::LogPosition from) {
  GRAPHDB_CHECK_SIM(absl::c_all_of(replies, control::NothingPrepared))
      << "a prepared transaction may commit after the fence";
  using Meta = absl::StatusOr<v1::MetaStateView>;
  Completion<Meta> read;
  Spawn(context.MetaState(), [read](Meta meta) mutable { read.Resolve(std::move(meta)); });
  const absl::StatusOr<Timestamp> fence = co_await context.router.GetTimestamp();
  const Meta meta = co_await read;
  GRAPHDB_CO_RETURN_IF_ERROR(fence.status());
  GRAPHDB_CO_RETURN_IF_ERROR(meta.status());
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideReply reply,
                              co_await ReadChanges(context, std::move(replies), std::move(from)));
  reply.set_timestamp(fence->value());
  reply.set_id_bound(meta->id_bound());
  // The shards may still list a constraint that the gateways have stopped enforcing.
  DescribeIndexes(meta->schema(), reply.mutable_state());
  co_return reply;
}

SideResult ReadCopyPage(const Context& context, v1::ReadCopyPage page, control::CopyCheck* check) {
  v1::SideReply reply;
  v1::ReadRequest read;
  read.set_read_ts(page.timestamp());
  read.add_ranges()->set_packed(true);
  const uint64_t keys_max = std::max<uint32_t>(page.keys_max(), 1);
  for (const storage::Tag tag : kTagsInKeyOrder) {
    storage::KeyRange range = shard::AllKeysOf(tag);
    range.begin = std::max(range.begin, page.after());
    if (range.begin < range.end && !control::IsBound(tag, range.begin)) {
      co_return absl::InvalidArgumentError("the position of the backfill is malformed");
    }
    while (range.begin < range.end) {
      const absl::StatusOr<v1::ReadRangeResult> found = co_await control::ReadPage(
          context, read, &range, static_cast<uint32_t>(keys_max - reply.keys()), check);
      if (absl::IsFailedPrecondition(found.status())) {
        reply.set_log_lost(std::string(found.status().message()));
        co_return reply;
      }
      GRAPHDB_CO_RETURN_IF_ERROR(found.status());
      reply.mutable_versions()->append(found->packed());
      // A leader of an earlier release does not pack them.
      for (const v1::ReadEntry& entry : found->entries()) {
        storage::PackVersion({entry.key(), Timestamp(entry.version()), false, entry.value()},
                             reply.mutable_versions());
      }
      reply.set_keys(reply.keys() + found->packed_entries() +
                     static_cast<uint64_t>(found->entries_size()));
      // A page that the shard cut short ends the call, so deleted keys cannot make it run long.
      const bool full = !found->resume().empty() || reply.keys() >= keys_max ||
                        reply.versions().size() >= context.options.live.pull_bytes;
      if (!full) continue;
      GRAPHDB_CHECK_SIM(range.begin > page.after() && reply.keys() <= keys_max)
          << "the page of " << reply.keys() << " keys is too long, or ends where it began";
      reply.set_after(range.begin);
      co_return reply;
    }
  }
  reply.set_done(true);
  co_return reply;
}

SideResult ReadRetries(const Context& context, v1::ReadRetries read) {
  const uint32_t shard = read.position().shard();
  if (shard >= context.options.num_shards) co_return absl::InvalidArgumentError("no such shard");
  control::ShardControls controls(1);
  controls[0].first = ShardId(static_cast<uint16_t>(shard));
  controls[0].second.mutable_list_retries()->set_after(read.position().after());
  controls[0].second.mutable_list_retries()->set_entries_max(context.options.live.retry_records);
  GRAPHDB_CO_ASSIGN_OR_RETURN(ControlReplies replies,
                              co_await control::Control(context, std::move(controls)));
  v1::SideReply reply = Summarize(context, replies);
  reply.set_refused(replies[0].live().role().stream() != read.stream());
  *reply.mutable_retries() = std::move(*replies[0].mutable_retries());
  const std::string& after = replies[0].retries_after();
  reply.mutable_retry_position()->set_shard(after.empty() ? shard + 1 : shard);
  reply.mutable_retry_position()->set_after(after);
  reply.set_done(reply.retry_position().shard() == context.options.num_shards);
  co_return reply;
}

}  // namespace graphdb::cluster::live
