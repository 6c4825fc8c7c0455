#include "core/cluster/backup/target_check.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/listing.h"
#include "core/cluster/backup/notes.h"
#include "core/cluster/backup/period.h"
#include "core/cluster/backup/piece_reader.h"
#include "core/cluster/backup/survey.h"

namespace graphdb::cluster::backup {
namespace {

constexpr uint64_t kFlushesPerCheck = 12;
constexpr uint64_t kSmallTargetCheckMsMax = 60'000;
constexpr uint64_t kPiecesPerListRequest = 1000;
// Named limit "backup.sample_bytes": what a check reads on average, of each kind of piece.
constexpr int64_t kSampleBytes = 1 << 20;
constexpr char kProbeName[] = "target-probe";
constexpr auto kCheckLane = env::Workers::Lane::kBackground;

using control::Context;

std::string ListWarning(const Context& context, const absl::Status& listed) {
  if (listed.ok()) return "";
  return absl::StrCat(context.identity.node,
                      " cannot list the target, so it cannot check or prune the backup, and a "
                      "restore with its credentials fails: ",
                      Printable(listed.message()));
}

std::string RemoveWarning(const Context& context, const absl::Status& removed) {
  if (removed.ok()) return "";
  return absl::StrCat(context.identity.node,
                      " cannot delete from the target, so the backup grows without limit: ",
                      Printable(removed.message()));
}

absl::Status VerifySample(const Survey::Sample& sample, const std::string& bytes) {
  const Piece& piece = sample.object.piece;
  const std::string name = piece.ObjectName(sample.object.part);
  if (sample.object.part != 0) return AboutObject(name, DecodeObject(bytes).status());
  GRAPHDB_ASSIGN_OR_RETURN(const v1::BackupPiece manifest, DecodeManifest(name, bytes));
  if (static_cast<uint32_t>(manifest.part_sha256_size()) <= sample.parts) return absl::OkStatus();
  return absl::DataLossError(piece.ObjectName(sample.parts + 1) + " is missing");
}

// One check, and its findings.
class TargetCheck {
 public:
  TargetCheck(const Context& context, v1::MetaStateView before, StoreRef store,
              CheckOptions options)
      : context_(context),
        before_(std::move(before)),
        store_(std::move(store)),
        options_(std::move(options)),
        survey_(options_.patrol == nullptr ? Patrol().after : options_.patrol->after) {}

  Task<absl::Status> Run() {
    // Without the marker, this node may be looking at the wrong place, such as an empty mount
    // point.
    const absl::Status marked = co_await FindMarker();
    if (!marked.ok()) co_return marked_ ? marked : co_await Record();
    const absl::Status listed = co_await List();
    if (absl::IsDeadlineExceeded(listed)) co_return listed;
    if (!listed.ok()) notes_.Clear();  // an end may seem early, because its second object is unseen
    if (listed.ok()) GRAPHDB_CO_RETURN_IF_ERROR(co_await Compare());
    if (options_.patrol != nullptr) {
      list_warning_ = ListWarning(context_, listed);
      // In a bucket with versions, each such probe leaves a delete marker.
      if (!options_.patrol->may_remove || !before_.backup().remove_warning().empty()) {
        const absl::Status removed = co_await ProbeRemove(store_);
        options_.patrol->may_remove = removed.ok();
        if (!absl::IsUnavailable(removed)) remove_warning_ = RemoveWarning(context_, removed);
      }
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await Record());
    co_return listed;
  }

 private:
  Task<absl::Status> FindMarker() {
    for (int failures = 1;; ++failures) {  // ends when `retry_` says so
      const absl::Status status = co_await ReadMarker(store_, before_.backup().token());
      marked_ = !absl::IsNotFound(status);
      const bool again = co_await ShouldRepeat(retry_, failures, status);
      if (!again) co_return status;
    }
  }

  Task<absl::Status> AddPage(const Objects& objects) {
    auto added = OnWorker(context_.env.workers, kCheckLane, "backup.survey", [this, &objects] {
      for (const env::ObjectPage::Object& object : objects) {
        survey_.Add(object);
        if (const auto note = ParseNote(object.name)) AddNote(*note, &notes_);
      }
      return true;
    });
    (void)co_await added;
    if (options_.until.has_value() && context_.env.clock.Monotonic() > *options_.until) {
      co_return absl::DeadlineExceededError("the target is too large to be listed now");
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> List() {
    const v1::BackupState& state = before_.backup();
    std::set<std::string> histories;
    if (state.has_hold()) histories.insert(state.hold().history());
    for (const v1::FullBackup& full : state.fulls()) histories.insert(full.history());
    const VisitPage add = [this](const Objects& objects) { return AddPage(objects); };
    for (const std::string& history : histories) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await ForEachPage(*store_, history, retry_, add));
    }
    co_return absl::OkStatus();
  }

  // An object that cannot be fetched waits for its next turn.
  Task<absl::Status> ReadSample(const Survey::Sample& sample) {
    const std::string name = sample.object.piece.ObjectName(sample.object.part);
    auto fetched = store_->Get(name);
    const absl::StatusOr<std::string> bytes = co_await fetched;
    if (absl::IsNotFound(bytes.status())) co_return absl::OkStatus();  // the next listing decides
    if (!bytes.ok()) co_return AboutObject(name, bytes.status());
    auto verified = OnWorker(context_.env.workers, kCheckLane, "backup.decode",
                             [&] { return VerifySample(sample, *bytes); });
    co_return co_await verified;
  }

  Task<void> ReadSamples(bool full) {
    const std::vector<Survey::Sample>& samples = survey_.samples(full);
    std::string& after = options_.patrol->after[full ? 1 : 0];
    int64_t& credit_bytes = options_.patrol->credit_bytes[full ? 1 : 0];
    credit_bytes = std::min(credit_bytes + kSampleBytes, kSampleBytes);
    for (const Survey::Sample& sample : samples) {
      if (credit_bytes <= 0) co_return;
      credit_bytes -= static_cast<int64_t>(std::min<uint64_t>(sample.bytes, env::kObjectBytesMax));
      after = sample.object.piece.ObjectName(sample.object.part);
      const absl::Status status = co_await ReadSample(sample);
      if (IsDamage(status)) survey_.AddFault({sample.object.piece, std::string(status.message())});
    }
    if (samples.size() < kSampleObjectsMax) after.clear();
  }

  // The part of the period from before the listing that pruning has left alone since.
  std::optional<v1::BackupRange> PeriodToExpect(const v1::MetaStateView& after) const {
    std::optional<v1::BackupRange> period = PeriodOf(before_);
    const std::optional<v1::BackupRange> later = PeriodOf(after);
    if (!period.has_value() || !later.has_value()) return std::nullopt;
    if (later->first().timestamp() > period->first().timestamp()) {
      *period->mutable_first() = later->first();
    }
    const uint64_t first = period->first().timestamp();
    const auto begins = [first](const v1::FullBackup& full) {
      return full.moment().timestamp() == first;
    };
    if (first > period->last().timestamp() || absl::c_none_of(before_.backup().fulls(), begins)) {
      return std::nullopt;
    }
    return period;
  }

  Task<absl::Status> Compare() {
    for (Fault& fault : options_.faults) survey_.AddFault(std::move(fault));
    if (options_.patrol != nullptr) {
      options_.patrol->log_pieces = survey_.log_pieces();
      co_await ReadSamples(true);
      co_await ReadSamples(false);
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView after, co_await context_.MetaState());
    const v1::FullBackup* const horizon = HorizonOf(after);
    const Timestamp expired_below(horizon == nullptr ? 0 : horizon->moment().timestamp());
    const std::optional<v1::BackupRange> period = PeriodToExpect(after);
    auto compared = OnWorker(context_.env.workers, kCheckLane, "backup.survey", [&] {
      return survey_.Compare(before_.backup().fulls(), expired_below, period);
    });
    loss_ = co_await compared;
    if (!loss_.has_value()) co_return absl::OkStatus();
    loss_->what = Printable(loss_->what);
    co_return co_await FindMarker();  // the mount may have vanished meanwhile
  }

  Task<absl::Status> Record() {
    const int64_t now_ms = context_.env.clock.WallUnixMilliseconds();
    bool is_news = false;
    const Edit record = [&](const v1::MetaStateView&, v1::BackupState* state) {
      if (state->token() != before_.backup().token()) return absl::OkStatus();
      state->set_marker_missing(!marked_);
      if (list_warning_.has_value()) state->set_list_warning(*list_warning_);
      if (remove_warning_.has_value()) state->set_remove_warning(*remove_warning_);
      // An earlier release has recorded its holes only in the target.
      for (const v1::BackupNote& note : notes_) {
        if (IsHole(note) && note.timestamp() >= state->pruned_below()) RecordNote(note, state);
      }
      const uint64_t losses = state->losses();
      if (loss_.has_value() && !GRAPHDB_MUTANT("rule-B9.loss-recorded")) {
        RecordLoss(*loss_, now_ms, state);
      }
      is_news = is_news || state->losses() > losses;
      return absl::OkStatus();
    };
    const absl::Status recorded = (co_await Update(context_, before_, record)).status();
    if (is_news) {
      GRAPHDB_COVER("backup.loss");
      context_.env.log.Log(env::LogLevel::kError, "backup",
                           absl::StrCat("the target has lost part of the backup: ", loss_->what,
                                        "; `backup status` shows what can still be restored"));
    }
    Warn(before_.backup().list_warning(), list_warning_);
    Warn(before_.backup().remove_warning(), remove_warning_);
    co_return recorded;
  }

  void Warn(const std::string& known, const std::optional<std::string>& found) const {
    if (!known.empty() || !found.has_value() || found->empty()) return;
    context_.env.log.Log(env::LogLevel::kWarning, "backup", *found);
  }

  const Context& context_;
  const v1::MetaStateView before_;
  const StoreRef store_;
  CheckOptions options_;
  // A check with a time limit does not wait for the target.
  const Retry retry_ = options_.until.has_value() ? nullptr : RetryOnNode(context_);
  Survey survey_;
  Notes notes_;
  bool marked_ = true;
  std::optional<Loss> loss_;
  std::optional<std::string> list_warning_;  // unset if it was not tested
  std::optional<std::string> remove_warning_;
};

}  // namespace

Task<absl::Status> CheckTarget(const Context& context, CheckOptions options) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaStateView meta, co_await context.MetaState());
  GRAPHDB_CO_ASSIGN_OR_RETURN(StoreRef store, OpenStore(context, meta.backup().settings().url()));
  TargetCheck check(context, std::move(meta), std::move(store), std::move(options));
  co_return co_await check.Run();
}

Duration CheckInterval(const v1::BackupState& state, const Patrol& patrol) {
  const uint64_t flush_ms = state.settings().flush_every_ms();
  return Duration::Milliseconds(
      static_cast<int64_t>(std::max(std::min(kFlushesPerCheck * flush_ms, kSmallTargetCheckMsMax),
                                    patrol.log_pieces / kPiecesPerListRequest * flush_ms)));
}

Task<absl::StatusOr<MissingRights>> ProbeRights(const Context& context, StoreRef store) {
  // Some services accept only one write to a name in each second.
  const std::string name = absl::StrCat(kProbeName, "-", context.options.self.value(), "-",
                                        context.env.clock.WallUnixMilliseconds());
  auto listed = store->List(kProbeName);
  auto put = store->Put(name, EncodeObject(""));
  GRAPHDB_CO_RETURN_IF_ERROR(co_await put);
  auto removed = store->Remove(name);
  const absl::Status removal = co_await removed;
  const absl::StatusOr<env::ObjectPage> page = co_await listed;
  co_return MissingRights{ListWarning(context, page.status()), RemoveWarning(context, removal)};
}

Task<absl::Status> ProbeRemove(StoreRef store) {
  auto removed = store->Remove(kProbeName);
  co_return co_await removed;
}

}  // namespace graphdb::cluster::backup
