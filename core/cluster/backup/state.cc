#include "core/cluster/backup/state.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/piece.h"
#include "core/cluster/control/past.h"
#include "core/cluster/control/standing_hold.h"

namespace graphdb::cluster::backup {
namespace {

// Of one piece. After a long outage of the target, times are resolved more coarsely instead.
constexpr size_t kMarksMax = 500'000;

void ThinOut(std::vector<shard::TimeMark>* marks) {
  const shard::TimeMark last = marks->back();
  for (size_t i = 0; 2 * i < marks->size(); ++i) (*marks)[i] = (*marks)[2 * i];
  marks->resize((marks->size() + 1) / 2);
  marks->back() = last;
}

}  // namespace

v1::BackupStatus StatusOf(const v1::MetaStateView& meta, int64_t now_unix_ms) {
  const v1::BackupState& state = meta.backup();
  v1::BackupStatus status;
  if (!state.has_settings()) return status;
  status.set_running(state.running());
  *status.mutable_settings() = state.settings();
  status.set_encrypted(state.encrypted());
  if (!state.fulls().empty()) {
    status.set_history(state.fulls().rbegin()->history());
    *status.mutable_last_full() = state.fulls().rbegin()->moment();
    *status.mutable_newest() = state.newest();
  }
  const int64_t since_ms = status.has_newest() ? state.newest().unix_ms() : state.started_unix_ms();
  status.set_age_ms(static_cast<uint64_t>(std::max<int64_t>(now_unix_ms - since_ms, 0)));
  for (const std::string& problem :
       {state.prune_problem(), state.full_problem(), state.log_problem()}) {
    if (state.running() && !problem.empty()) status.set_problem(problem);
  }
  status.set_gaps(state.gaps());
  status.set_last_gap(state.last_gap());
  status.set_last_gap_unix_ms(state.last_gap_unix_ms());
  status.set_full_bytes(state.running() ? state.full_bytes() : 0);
  return status;
}

bool HasBase(const v1::BackupState& state) {
  return state.has_hold() && !state.fulls().empty() &&
         state.fulls().rbegin()->moment().timestamp() >= state.hold().begin();
}

void UpdateNewest(v1::BackupState* state) {
  if (!HasBase(*state)) return;
  // A later snapshot that is ahead of the log does not count, or there would be moments before the
  // newest one that cannot be restored yet.
  const auto in_chain = [state](const v1::FullBackup& one) {
    return one.moment().timestamp() >= state->hold().begin();
  };
  const v1::Moment& full = absl::c_find_if(state->fulls(), in_chain)->moment();
  *state->mutable_newest() =
      full.timestamp() > state->through().timestamp() ? full : state->through();
}

const v1::FullBackup* HorizonOf(const v1::MetaStateView& meta) {
  const v1::FullBackup* horizon = nullptr;
  for (const v1::FullBackup& full : meta.backup().fulls()) {
    if (full.clock_ms() + meta.backup().settings().keep_ms() <= meta.past().clock_ms() ||
        GRAPHDB_MUTANT("rule-B3.keeps-period")) {
      horizon = &full;
    }
  }
  return horizon;
}

bool IsExpired(const v1::MetaStateView& meta, const std::string& history, bool full, Timestamp to) {
  const v1::FullBackup* const horizon = HorizonOf(meta);
  const auto is_own = [&history](const v1::FullBackup& one) { return one.history() == history; };
  if (horizon == nullptr || absl::c_none_of(meta.backup().fulls(), is_own)) return false;
  const Timestamp base(horizon->moment().timestamp());
  return to < base || (to == base && (!full || GRAPHDB_MUTANT("rule-B3.keeps-base")));
}

Task<absl::StatusOr<v1::MetaStateView>> DropHold(const control::Context& context,
                                                 v1::MetaStateView meta, std::string gap) {
  if (!meta.backup().has_hold()) co_return meta;
  const v1::StandingHold hold = meta.backup().hold();
  GRAPHDB_CO_RETURN_IF_ERROR(co_await control::ReleaseStandingHold(context, hold));
  const int64_t now_ms = context.env.clock.WallUnixMilliseconds();
  const Edit forget = [&](const v1::MetaStateView&, v1::BackupState* state) {
    if (state->hold().id() != hold.id()) return absl::OkStatus();
    state->clear_hold();
    if (gap.empty() || !state->running()) return absl::OkStatus();
    state->set_gaps(state->gaps() + 1);
    state->set_last_gap(gap);
    state->set_last_gap_unix_ms(now_ms);
    return absl::OkStatus();
  };
  if (!gap.empty()) {
    GRAPHDB_COVER("backup.gap");
    context.env.log.Log(env::LogLevel::kError, "backup",
                        absl::StrCat("the backup has a gap, because ", gap,
                                     "; it begins again with a full snapshot"));
  }
  co_return co_await Update(context, std::move(meta), forget);
}

absl::StatusOr<StoreRef> OpenStore(const control::Context& context, const std::string& url) {
  if (context.env.object_stores == nullptr || context.options.make_snapshot_writer == nullptr) {
    return absl::UnimplementedError("this program writes no backups");
  }
  return context.env.object_stores->Open(url);
}

std::string MarkerName(const std::string& token) { return "target-" + token; }

Task<absl::Status> WriteMarker(StoreRef store, std::string token) {
  auto put = store->Put(MarkerName(token), EncodeObject(token));
  co_return co_await put;
}

Task<absl::Status> ReadMarker(StoreRef store, std::string token) {
  auto get = store->Get(MarkerName(token));
  const absl::StatusOr<std::string> object = co_await get;
  if (!absl::IsNotFound(object.status())) co_return object.status();
  co_return absl::NotFoundError(absl::StrCat(
      "the target lacks the object ", MarkerName(token), "; all nodes must reach the same folder ",
      "or bucket under its URL. If it was emptied, run `backup start` again"));
}

Task<absl::StatusOr<std::vector<shard::TimeMark>>> ReadMarks(const control::Context& context,
                                                             Timestamp from, Timestamp to,
                                                             uint64_t* clock_ms) {
  std::vector<shard::TimeMark> marks;
  while (marks.empty() || marks.back().timestamp < to) {
    v1::FindMarks request;
    request.set_from_timestamp(marks.empty() ? from.value() : marks.back().timestamp.value() + 1);
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::FoundMarks found,
                                co_await control::FindMarks(context, request));
    *clock_ms = found.clock_ms();
    const std::vector<shard::TimeMark> page = shard::UnpackMarks(found.marks());
    if (page.empty()) co_return absl::UnavailableError("the leader of the meta group has changed");
    for (const shard::TimeMark& mark : page) {
      marks.push_back(mark);
      if (mark.timestamp >= to) break;
    }
    if (marks.size() > kMarksMax) ThinOut(&marks);
  }
  co_return marks;
}

}  // namespace graphdb::cluster::backup
