#include "core/cluster/backup/state.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/notes.h"
#include "core/cluster/backup/piece.h"
#include "core/cluster/control/past.h"
#include "core/shard/meta_past.h"
#include "proto/live.pb.h"

namespace graphdb::cluster::backup {
namespace {

// Of one piece. After a long outage of the target, times are resolved more coarsely instead.
constexpr size_t kMarksMax = 500'000;
constexpr size_t kProblemBytesMax = 600;
constexpr int kReadTriesMax = 10;
constexpr Duration kReadPauseMax = Duration::Seconds(5);

void ThinOut(std::vector<shard::TimeMark>* marks) {
  const shard::TimeMark last = marks->back();
  for (size_t i = 0; 2 * i < marks->size(); ++i) (*marks)[i] = (*marks)[2 * i];
  marks->resize((marks->size() + 1) / 2);
  marks->back() = last;
}

Task<bool> PauseOnNode(const control::Context& context, int failures) {
  if (failures >= kReadTriesMax) co_return false;
  co_await context.router.Sleep(PauseAfter(failures, kReadPauseMax));
  co_return true;
}

// Release cfc64e6 and earlier ones leave no note when a cutover makes their cluster the primary.
std::optional<v1::BackupNote> UnrecordedLateBegin(const v1::MetaStateView& meta) {
  const v1::BackupState& state = meta.backup();
  v1::LiveState live;
  if (!live.ParseFromString(meta.live().state()) || !live.cluster_is_primary() ||
      live.last_switch().unix_ms() != 0) {
    return std::nullopt;
  }
  const uint64_t fence = live.last_switch().fence_timestamp();
  const auto had_backup = [&state](const v1::MigrationAuditEntry& entry) {
    return entry.event() == "cutover" && entry.unix_ms() >= state.started_unix_ms();
  };
  const auto is_later = [fence](const v1::BackupNote& note) { return note.timestamp() > fence; };
  if (absl::c_none_of(live.audit(), had_backup) || absl::c_any_of(state.notes(), is_later)) {
    return std::nullopt;
  }
  return MakeNote(v1::BackupNote::BEGINS_LATE, control::HistoryOf(meta).id, Timestamp(fence));
}

void AddActivity(const v1::BackupState& state, v1::BackupStatus* status) {
  const bool waits = state.waiting() && !state.has_hold();
  if (waits) {
    status->set_waiting(
        "this database is not the primary of its live migration; the backup begins by itself when "
        "it becomes the primary");
  } else if (state.losses() > 0 && !HasUsableFull(state)) {
    status->set_problem(absl::StrCat("the latest writes cannot be restored until a new full ",
                                     "snapshot is complete, because ", state.last_loss()));
  }
  if (!state.prune_problem().empty()) status->set_problem(state.prune_problem());
  if (!state.full_problem().empty() && !waits) status->set_problem(state.full_problem());
  if (!state.log_problem().empty()) status->set_problem(state.log_problem());
  for (const std::string& warning : {state.list_warning(), state.remove_warning()}) {
    if (!warning.empty()) status->add_warnings(warning);
  }
  status->set_full_bytes(waits ? 0 : state.full_bytes());
  if (state.full_wanted() > status->last_full().timestamp()) {
    status->set_full_wanted(state.full_wanted());
  }
}

}  // namespace

Task<absl::StatusOr<v1::MetaStateView>> Update(const control::Context& context,
                                               v1::MetaStateView meta, Edit edit) {
  const uint64_t revision = meta.backup().revision();
  auto update = control::UpdateCell<v1::BackupState>(context, std::move(meta), std::move(edit));
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await std::move(update));
  if (meta.backup().revision() != revision && GRAPHDB_BUGGIFY("cluster.backup_answer_lost")) {
    co_return absl::UnavailableError("the meta group has not answered");
  }
  co_return meta;
}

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
  }
  // If the log is being stored, the node that missed the marker was looking at the wrong place.
  const bool emptied = state.marker_missing() && (!state.running() || !state.log_problem().empty());
  if (const std::optional<v1::BackupRange> period = PeriodOf(meta);
      period && !emptied && !state.displaced()) {
    *status.mutable_oldest() = period->first();
    *status.mutable_newest() = period->last();
  }
  const int64_t since_ms =
      status.has_newest() ? status.newest().unix_ms() : state.started_unix_ms();
  status.set_age_ms(static_cast<uint64_t>(std::max<int64_t>(now_unix_ms - since_ms, 0)));
  if (state.running()) AddActivity(state, &status);
  for (std::string& hole : HolesOf(meta)) status.add_holes(std::move(hole));
  status.set_losses(state.losses());
  status.set_last_loss(state.last_loss());
  status.set_last_loss_unix_ms(state.last_loss_unix_ms());
  status.set_gaps(state.gaps());
  status.set_last_gap(state.last_gap());
  status.set_last_gap_unix_ms(state.last_gap_unix_ms());
  return status;
}

bool IsExpired(const v1::MetaStateView& meta, const std::string& history, bool full, Timestamp to) {
  const v1::FullBackup* const horizon = HorizonOf(meta);
  const auto is_own = [&history](const v1::FullBackup& one) { return one.history() == history; };
  if (horizon == nullptr || absl::c_none_of(meta.backup().fulls(), is_own)) return false;
  const Timestamp base(horizon->moment().timestamp());
  return to < base || (to == base && (!full || GRAPHDB_MUTANT("rule-B3.keeps-base")));
}

std::vector<std::string> HolesOf(const v1::MetaStateView& meta) {
  Notes notes = meta.backup().notes();
  if (const auto note = UnrecordedLateBegin(meta)) AddNote(*note, &notes);
  std::vector<std::string> holes;
  for (const v1::BackupNote& note : notes) {
    if (IsHole(note) && note.timestamp() >= meta.backup().pruned_below()) {
      holes.push_back(HoleText(note));
    }
  }
  return holes;
}

absl::StatusOr<StoreRef> OpenStore(const control::Context& context, const std::string& url) {
  if (context.env.object_stores == nullptr) {
    return absl::UnimplementedError("this program writes no backups");
  }
  return context.env.object_stores->Open(url);
}

Retry RetryOnNode(const control::Context& context) {
  return [&context](int failures, const absl::Status&) { return PauseOnNode(context, failures); };
}

std::string Printable(absl::string_view text) {
  std::string shown(text.substr(0, kProblemBytesMax));
  std::replace_if(shown.begin(), shown.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
  return shown;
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

absl::StatusOr<std::vector<v1::CatalogVersion>> ReadCatalogs(const control::Context& context,
                                                             const v1::MetaStateView& meta,
                                                             Timestamp from, Timestamp to) {
  std::vector<v1::CatalogVersion> versions;
  for (uint64_t i = meta.past().first_catalog(); i < meta.past().next_catalog(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(v1::CatalogVersion version,
                             shard::ReadCatalogVersion(context.env.kv, i));
    if (version.timestamp() > to.value()) break;
    if (version.timestamp() <= from.value()) versions.clear();
    versions.push_back(std::move(version));
  }
  return versions;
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
