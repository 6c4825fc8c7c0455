#include "core/cluster/admin/delta.h"

#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/cluster/admin/file_stream.h"
#include "core/cluster/admin/holds.h"
#include "core/cluster/control/hold.h"
#include "core/cluster/replica/damage.h"
#include "core/env/workers.h"
#include "core/shard/cluster_version.h"
#include "core/shard/live_side.h"

namespace graphdb::cluster::admin {
namespace {

constexpr absl::string_view kTakeFullSnapshot =
    "; create a full snapshot with `graphdb-cli snapshot create FILE` and start from that";

bool KeepsChanges(const control::HoldView& hold) {
  return hold.info.keeps_changes() && hold.info.timestamp() != 0 &&
         (hold.info.lost().empty() || GRAPHDB_MUTANT("rule-C3.lost-hold-refused"));
}

// The timestamp after which the delta begins.
absl::StatusOr<Timestamp> ChooseBase(const v1::SnapshotRequest& request,
                                     const std::vector<control::HoldView>& holds,
                                     std::string* base_id) {
  *base_id = request.base_id();
  if (request.base_timestamp() != 0) return Timestamp(request.base_timestamp());
  if (!request.base_id().empty()) {
    const control::HoldView* const hold = control::FindHold(holds, request.base_id());
    if (hold != nullptr && hold->info.timestamp() != 0) return Timestamp(hold->info.timestamp());
    return absl::FailedPreconditionError(absl::StrCat(
        "snapshot ", absl::CHexEscape(request.base_id().substr(0, 64)),
        " has no hold on this database, so the changes since then are unknown", kTakeFullSnapshot,
        ", or, if the hold of an earlier file remains, pass the base as a file instead of an id"));
  }
  // Of two concurrent snapshots, the one that took its hold first may have the later timestamp.
  const v1::HoldInfo* oldest = nullptr;
  for (const control::HoldView& hold : holds) {
    if (hold.info.kind() != v1::HOLD_SNAPSHOT || !hold.finished || !KeepsChanges(hold)) continue;
    if (oldest == nullptr || hold.info.timestamp() < oldest->timestamp()) oldest = &hold.info;
  }
  if (oldest != nullptr) {
    *base_id = oldest->id();
    return Timestamp(oldest->timestamp());
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "no full snapshot has a hold, so there is no base for a delta", kTakeFullSnapshot));
}

// Of the holds that have every change above `from`, the one with the fewest older records.
absl::StatusOr<const control::HoldView*> ChooseHold(const std::vector<control::HoldView>& holds,
                                                    Timestamp from) {
  const control::HoldView* best = nullptr;
  std::string lost = "its hold expired or was released";
  for (const control::HoldView& hold : holds) {
    if (hold.info.timestamp() == from.value() && !hold.info.lost().empty()) lost = hold.info.lost();
    const bool covers = hold.info.timestamp() <= from.value();
    if (KeepsChanges(hold) && (covers || GRAPHDB_MUTANT("rule-C3.hold-covers-base"))) best = &hold;
  }
  if (best != nullptr) return best;
  return absl::FailedPreconditionError(absl::StrCat("the changes since timestamp ", from.value(),
                                                    " are no longer kept, because ", lost,
                                                    kTakeFullSnapshot));
}

absl::Status AddRecord(const v1::ChangeRecord& record, const snapshot::SnapshotHeader& header,
                       FileStream* file) {
  const Timestamp ts(record.commit_ts());
  if (ts <= header.from_seq || ts > header.to_seq) return absl::OkStatus();
  for (const v1::TxnWrite& write : record.writes()) {
    GRAPHDB_RETURN_IF_ERROR(file->Add({write.key(), ts, write.value(), write.tombstone()}));
  }
  return absl::OkStatus();
}

// Only a leader of an earlier release sends a page with a gap; any other refuses instead.
absl::Status GapError(const control::Context& context, ShardId shard, uint64_t expected,
                      uint64_t found) {
  std::vector<std::string> suspects;
  const NodeId leader = context.host.LeaderOf(shard);
  if (leader != kNoNode) suspects.push_back(context.NodeName(leader));
  return DamageError(suspects, absl::StrCat("the change log of shard ", shard.value(),
                                            " has record ", found, " in place of ", expected));
}

// The numbers of the records to read, by shard.
struct Backlog {
  std::vector<v1::ReadChanges> ranges;
  uint64_t total = 0;
  uint64_t done = 0;
};

Task<absl::Status> CopyShard(control::JobRef job, ShardId shard, snapshot::SnapshotHeader header,
                             Backlog* backlog, FileStream* file) {
  v1::ReadChanges& range = backlog->ranges[shard.value()];
  while (range.first() < range.end()) {
    v1::ShardRequest request;
    *request.mutable_changes() = range;
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::ShardResponse response,
                                co_await job->context.router.Send(shard, std::move(request)));
    if (response.status() == v1::SHARD_TOO_OLD) {
      co_return absl::FailedPreconditionError(absl::StrCat(
          "the hold of the base ended while the delta was written", kTakeFullSnapshot));
    }
    if (response.changes().records().empty()) {
      co_return absl::UnavailableError(
          absl::StrCat("shard ", shard.value(), ": ", response.message()));
    }
    for (const v1::ChangeRecord& record : response.changes().records()) {
      if (record.number() != range.first()) {
        co_return GapError(job->context, shard, range.first(), record.number());
      }
      range.set_first(range.first() + 1);
      ++backlog->done;
    }
    const auto add_all = [&]() -> absl::Status {
      for (const v1::ChangeRecord& record : response.changes().records()) {
        GRAPHDB_RETURN_IF_ERROR(AddRecord(record, header, file));
      }
      return absl::OkStatus();
    };
    auto added = OnWorker(job->context.env.workers, env::Workers::Lane::kBackground, "delta.encode",
                          add_all);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await added);
    const double done = static_cast<double>(backlog->done) / static_cast<double>(backlog->total);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await file->Flush("changes", done));
  }
  co_return absl::OkStatus();
}

// The base may hold writes that a recovery has lost, and no delta would remove them (rule C4).
absl::Status CheckHistory(const v1::SnapshotRequest& request,
                          const snapshot::SnapshotHeader& header) {
  const graph::History& history = header.history;
  const bool named = !request.base_history().empty();
  const bool same = !named || request.base_history() == history.id;
  if (same && header.from_seq >= history.forked_at) return absl::OkStatus();
  if (GRAPHDB_MUTANT("rule-C4.delta-same-history")) return absl::OkStatus();
  std::string base = absl::StrCat("has timestamp ", header.from_seq.value());
  if (!same) base = "belongs to history " + absl::CHexEscape(request.base_history().substr(0, 64));
  std::string current = absl::StrCat("the history of this database is ", history.id);
  if (!history.parent.empty()) {
    const bool restored = history.id == header.cluster;
    current = absl::StrCat(restored ? "a restore" : "`cluster recover`", " began the new history ",
                           history.id, " at timestamp ", history.forked_at.value());
  }
  return absl::FailedPreconditionError(
      absl::StrCat("the base ", base, ", but ", current, kTakeFullSnapshot));
}

// Fills the base of `header` and returns the records that may lie between the two timestamps.
absl::StatusOr<Backlog> Plan(const v1::SnapshotRequest& request,
                             const control::ControlReplies& replies,
                             snapshot::SnapshotHeader* header) {
  std::vector<control::HoldView> holds = control::MergeHolds(replies);
  // An interrupted recovery leaves holds of the earlier history behind.
  std::erase_if(holds, [header](const control::HoldView& hold) {
    return hold.info.timestamp() < header->history.forked_at.value() &&
           !GRAPHDB_MUTANT("rule-C4.delta-same-history");
  });
  GRAPHDB_ASSIGN_OR_RETURN(header->from_seq, ChooseBase(request, holds, &header->base));
  GRAPHDB_RETURN_IF_ERROR(CheckHistory(request, *header));
  if (header->from_seq >= header->to_seq) {
    return absl::FailedPreconditionError(
        absl::StrCat("the base has timestamp ", header->from_seq.value(),
                     ", which this database has not reached; it is at ", header->to_seq.value()));
  }
  GRAPHDB_ASSIGN_OR_RETURN(const control::HoldView* const hold,
                           ChooseHold(holds, header->from_seq));
  Backlog backlog;
  backlog.ranges.resize(replies.size());
  for (size_t shard = 0; shard < hold->first_change.size(); ++shard) {
    v1::ReadChanges& range = backlog.ranges[shard];
    range.set_first(hold->first_change[shard]);
    range.set_end(replies[shard].next_change());
    backlog.total += range.end() - range.first();
  }
  return backlog;
}

}  // namespace

Task<std::string> WarningWithoutHold(const control::Context& context, Timestamp at,
                                     std::string cause) {
  std::vector<control::HoldView> holds;
  if (context.router.features().migration) {
    absl::StatusOr<std::vector<control::HoldView>> listed = co_await ListHolds(context);
    if (!listed.ok()) {
      co_return absl::StrCat("the file is complete, but it may have no hold, and then it cannot ",
                             "be the base of a delta: ", cause);
    }
    holds = *std::move(listed);
  }
  const absl::StatusOr<const control::HoldView*> older = ChooseHold(holds, at);
  if (older.ok()) {
    co_return absl::StrCat("the file is complete, but it has no hold of its own, so it can be the ",
                           "base of a delta only while hold ", (*older)->info.id(),
                           " lasts: ", cause);
  }
  co_return absl::StrCat("the file is complete, but the changes after it are not kept, so it ",
                         "cannot be the base of a delta: ", cause);
}

control::JobResult WriteDelta(control::JobRef job, snapshot::SnapshotHeader header) {
  const v1::SnapshotRequest& request = job->request.snapshot();
  const std::string cluster = header.cluster;
  if (!request.base_cluster().empty() && request.base_cluster() != cluster) {
    co_return absl::FailedPreconditionError(
        absl::StrCat("the base is a snapshot of cluster ",
                     absl::CHexEscape(request.base_cluster().substr(0, 64)),
                     ", but this is cluster ", cluster, kTakeFullSnapshot));
  }
  v1::ShardControl close;
  close.set_close(header.to_seq.value());
  const std::function<bool(const v1::ShardControlReply&)> resolved =
      [at = header.to_seq](const auto& reply) { return reply.resolved() >= at.value(); };
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies replies,
                              co_await control::ControlUntil(job, close, resolved));
  for (const v1::ShardControlReply& reply : replies) {
    // The other side may be writing below the delta's timestamp.
    if (!shard::ServesClients(reply.live().role().mode()) ||
        header.to_seq.value() < reply.live().serves_from()) {
      co_return absl::UnavailableError("a live migration is changing its primary");
    }
  }
  header.delta = true;
  GRAPHDB_CO_ASSIGN_OR_RETURN(Backlog backlog, Plan(request, replies, &header));
  FileStream file(job, header);
  for (uint16_t shard = 0; shard < job->context.options.num_shards; ++shard) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await CopyShard(job, ShardId(shard), header, &backlog, &file));
  }
  const auto is_read = [](const v1::ReadChanges& range) { return range.first() >= range.end(); };
  GRAPHDB_CHECK_SIM(absl::c_count_if(backlog.ranges, is_read) == job->context.options.num_shards)
      << "the delta lacks records of a shard";
  co_return file.Finish();
}

}  // namespace graphdb::cluster::admin
