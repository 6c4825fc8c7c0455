// The job behind `readonly enable` and `readonly disable` (rule M2).
#include <algorithm>

#include "core/base/mutant.h"
#include "core/cluster/admin/import_steps.h"
#include "core/cluster/admin/jobs.h"
#include "core/cluster/control/shard_control.h"
#include "core/cluster/live/leave.h"

namespace graphdb::cluster::admin {
namespace {

absl::Status CheckNotOvertaken(const control::ControlReplies& replies) {
  if (!control::AnyRefused(replies)) return absl::OkStatus();
  return absl::AbortedError("another `readonly` command ran at the same time");
}

// The timestamp of an earlier `readonly enable` that is still in force on every shard, or 0.
uint64_t CommonTimestamp(const control::ControlReplies& replies) {
  const uint64_t first = replies.front().write_fence().timestamp();
  const bool common = std::all_of(replies.begin(), replies.end(), [first](const auto& reply) {
    return reply.write_fence().timestamp() == first;
  });
  return common ? first : 0;
}

}  // namespace

control::JobResult ReadOnly(control::JobRef job) {
  const control::Context& context = job->context;
  const bool enable = job->request.read_only().enable();
  if (!job->request.read_only().arbiter_lost().empty()) {
    if (enable) co_return absl::InvalidArgumentError("arbiter_lost is only for `readonly disable`");
    co_return co_await live::LeaveMigration(job);
  }
  // A later command gets a higher epoch, so it wins on every shard whatever the order of arrival.
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp epoch, co_await context.router.GetTimestamp());
  GRAPHDB_CO_RETURN_IF_ERROR(co_await job->WaitForCaller());
  v1::ShardControl control;
  control.mutable_write_fence()->set_epoch(epoch.value());
  control.mutable_write_fence()->set_enabled(enable);
  // A transaction that was prepared on all its shards before the fence may still commit.
  const std::function<bool(const v1::ShardControlReply&)> settled = [enable](const auto& reply) {
    return !enable || control::NothingPrepared(reply) ||
           GRAPHDB_MUTANT("rule-M2.waits-for-prepared");
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(control::ControlReplies replies,
                              co_await control::ControlUntil(job, control, settled));
  GRAPHDB_CO_RETURN_IF_ERROR(CheckNotOvertaken(replies));
  v1::ClientResponse response;
  v1::ReadOnlyState* const state = response.mutable_admin()->mutable_read_only();
  state->set_num_shards(context.options.num_shards);
  if (!enable) {
    state->set_note(live::WhyWritesAreRefused(replies));
    co_return response;
  }
  state->set_shards_read_only(context.options.num_shards);
  state->set_fence_timestamp(CommonTimestamp(replies));
  if (state->fence_timestamp() != 0) co_return response;
  GRAPHDB_CO_RETURN_IF_ERROR(co_await import_steps::SettleRowLoad(context));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp fence, co_await context.router.GetTimestamp());
  control.mutable_write_fence()->set_timestamp(fence.value());
  GRAPHDB_CO_ASSIGN_OR_RETURN(replies, co_await control::ControlAll(context, control));
  GRAPHDB_CO_RETURN_IF_ERROR(CheckNotOvertaken(replies));
  state->set_fence_timestamp(fence.value());
  co_return response;
}

}  // namespace graphdb::cluster::admin
