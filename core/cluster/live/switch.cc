#include "core/cluster/live/switch.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/hash128.h"
#include "core/base/mutant.h"
#include "core/cluster/live/side_indexes.h"

namespace graphdb::cluster::live {
namespace {

std::string HexOf(const v1::ShardDigest& digest) {
  return Hash128{digest.high(), digest.low()}.ToHex();
}

std::string Describe(const v1::ShardDigest& digest) {
  return absl::StrCat(HexOf(digest), " (nodes ", digest.nodes(), ", relationships ",
                      digest.relationships(), ")");
}

Task<absl::Status> Cancel(const Context& context, StateStore& store, uint64_t epoch,
                          std::string why, bool diverged) {
  GRAPHDB_COVER("live.switch_cancelled");
  const StateStore::Edit cancel = [&](v1::LiveState* next) {
    if (next->epoch() != epoch) return false;
    if (diverged) {
      next->set_diverged(true);
      StopShiftingReads(next);
    }
    CancelSwitch({context.env.clock.WallUnixMilliseconds(), "", "", why}, next);
    return true;
  };
  co_return (co_await store.Update(cancel)).status();
}

// `state` is the one that the decision replaces.
void CheckDecision(const v1::LiveState& state, const Stream::Fenced& fenced) {
  GRAPHDB_CHECK(state.phase() == v1::MIGRATION_SWITCHING) << "the switch was cancelled";
  GRAPHDB_CHECK(fenced.primary.digest().complete() && fenced.follower.digest().complete());
  GRAPHDB_CHECK_GE(fenced.timestamp, state.stream().progress().through());
  GRAPHDB_CHECK_GT(fenced.timestamp, state.last_switch().fence_timestamp());
  if (!fenced.follower.has_indexes() || fenced.primary.indexes_revision() == 0) return;
  GRAPHDB_CHECK_EQ(fenced.follower.indexes_origin().revision(), fenced.primary.indexes_revision())
      << "the follower lacks the schema of the fenced primary";
}

Task<absl::Status> Decide(const Context& context, StateStore& store, v1::LiveState state,
                          Stream::Fenced fenced) {
  const int64_t now_ms = context.env.clock.WallUnixMilliseconds();
  const StateStore::Edit decide = [&](v1::LiveState* next) {
    // A cancelled switch has unfenced the primary, which may have taken writes since.
    const bool current = GRAPHDB_MUTANT("rule-M3.decision-is-conditional")
                             ? IsActive(*next) && next->stream().id() == state.stream().id()
                             : next->epoch() == state.epoch();
    if (!current) return false;
    if (CostlyChecksEnabled()) CheckDecision(*next, fenced);
    const std::string name = SwitchName(*next);
    next->set_cluster_is_primary(!next->cluster_is_primary());
    next->set_switches(next->switches() + 1);
    next->mutable_last_switch()->set_fence_timestamp(fenced.timestamp);
    next->mutable_last_switch()->set_unix_ms(now_ms);
    next->mutable_last_switch()->set_id_bound(fenced.id_bound);
    next->mutable_last_switch()->set_digest(HexOf(fenced.primary.digest()));
    next->mutable_last_switch()->clear_feed_loss();
    if (fenced.feed_loss) *next->mutable_last_switch()->mutable_feed_loss() = *fenced.feed_loss;
    BeginStream(v1::MIGRATION_STREAMING, fenced.timestamp, next);
    AppendAudit({context.env.clock.WallUnixMilliseconds(), "", name,
                 absl::StrCat("fence timestamp ", fenced.timestamp, "; both digests ",
                              Describe(fenced.primary.digest()))},
                next);
    return true;
  };
  co_return (co_await store.Update(decide)).status();
}

}  // namespace

std::string SwitchName(const v1::LiveState& state) {
  return state.cluster_is_primary() ? "rollback" : "cutover";
}

void CancelSwitch(AuditEvent event, v1::LiveState* state) {
  EnterPhase(v1::MIGRATION_STREAMING, state);
  state->set_problem(absl::StrCat("the ", SwitchName(*state), " was cancelled: ", event.detail));
  event.event = absl::StrCat(SwitchName(*state), "-cancelled");
  AppendAudit(std::move(event), state);
}

Task<absl::Status> TrySwitch(const Context& context, StateStore& store, Stream& stream,
                             v1::LiveState state, bool late, std::string last_error) {
  if (late) {
    std::string why =
        absl::StrCat("it took more than ", context.options.live.switch_max.milliseconds(), " ms");
    if (!last_error.empty()) absl::StrAppend(&why, "; ", last_error);
    co_return co_await Cancel(context, store, state.epoch(), std::move(why), false);
  }
  absl::StatusOr<Stream::Fenced> fenced =
      co_await stream.Drain(AssignmentOf(context, state, PrimaryOf(state)));
  if (absl::IsOutOfRange(fenced.status()) || absl::IsAborted(fenced.status())) {
    std::string why(fenced.status().message());
    co_return co_await Cancel(context, store, state.epoch(), std::move(why), false);
  }
  GRAPHDB_CO_RETURN_IF_ERROR(fenced.status());
  const v1::ShardDigest& primary = fenced->primary.digest();
  const v1::ShardDigest& follower = fenced->follower.digest();
  std::string why;
  bool diverged = false;
  if (!primary.complete() || !follower.complete()) {
    why = "the digests are not ready";
  } else if (!fenced->primary.digest_damage().empty() &&
             (state.switches() == 0 || state.stream().base() == 0)) {
    // Otherwise an earlier switch has confirmed the digest, and the follower is the way out.
    why = fenced->primary.digest_damage();
  } else if (Describe(primary) != Describe(follower) && !GRAPHDB_MUTANT("rule-M3.digests-equal")) {
    diverged = true;
    why = absl::StrCat("the primary has digest ", Describe(primary), ", but the follower has ",
                       Describe(follower), "; `graphdb-cli migrate verify` lists the differences, ",
                       "and `graphdb-cli migrate repair` removes them");
  } else if (fenced->follower.read_only() && !fenced->primary.read_only()) {
    why = "the follower is read-only; run `graphdb-cli readonly disable` on it";
  } else if (!HasIndexesOf(fenced->primary, fenced->follower) &&
             !GRAPHDB_MUTANT("rule-M7.indexes-equal")) {
    GRAPHDB_COVER("live.indexes_differ_at_fence");
    why = "the primary's indexes or constraints have just changed; run the command again";
  }
  if (!why.empty()) co_return co_await Cancel(context, store, state.epoch(), why, diverged);
  co_return co_await Decide(context, store, state, *std::move(fenced));
}

}  // namespace graphdb::cluster::live
