#include "sim/procedures/drills/archive_trial.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cluster/backup/inventory.h"
#include "core/cluster/backup/notes.h"
#include "core/cluster/backup/period.h"
#include "core/cluster/backup/piece_reader.h"
#include "core/cluster/backup/route.h"
#include "sim/procedures/drills/part_trials.h"
#include "sim/procedures/drills/synthetic_backup.h"

namespace graphdb::sim {
namespace {

namespace archive = cluster::backup;

constexpr int kTargetsPerTrial = 4;

// Reads fail now and then, at most twice in a row, and all of them after `calls` calls.
class FlakyTarget final : public env::ObjectStore {
 public:
  FlakyTarget(env::ObjectStore& store, Random& rng, uint64_t calls = UINT64_MAX)
      : store_(store), rng_(rng), calls_left_(calls) {}

  static archive::Retry Retry() {
    return [](int failures, const absl::Status&) { return MayRepeat(failures); };
  }

  bool encrypts() const override { return false; }
  Completion<absl::Status> Put(std::string, std::string) override { return Broken<absl::Status>(); }
  Completion<absl::Status> Remove(std::string) override { return Broken<absl::Status>(); }
  Completion<absl::StatusOr<std::string>> Get(std::string name) override {
    return Fails() ? Broken<absl::StatusOr<std::string>>() : store_.Get(std::move(name));
  }
  Completion<absl::StatusOr<env::ObjectPage>> List(std::string after) override {
    return Fails() ? Broken<absl::StatusOr<env::ObjectPage>>() : store_.List(std::move(after));
  }

 private:
  static Task<bool> MayRepeat(int failures) { co_return failures < 30; }

  template <typename T>
  static Completion<T> Broken() {
    Completion<T> completion;
    completion.Resolve(absl::UnavailableError("the connection broke (injected)"));
    return completion;
  }

  bool Fails() {
    if (calls_left_ == 0) return true;
    --calls_left_;
    failures_ = failures_ < 2 && rng_.Chance(1, 6) ? failures_ + 1 : 0;
    return failures_ > 0;
  }

  env::ObjectStore& store_;
  Random& rng_;
  uint64_t calls_left_;
  int failures_ = 0;
};

class ArchiveTrial {
 public:
  explicit ArchiveTrial(Random& rng) : rng_(rng) {}

  MaybeViolation Run(bool forks) {
    store_.page_objects = size_t{2} << rng_.Below(6);
    store_.objects["readme.txt"] = store_.objects[own_.history() + "/1/log-1-2-3"] = "not ours";
    if (rng_.Chance(1, 2)) {
      for (int i = 0; i < 3; ++i) i == 1 ? other_.StoreFull() : other_.StoreLog();
      if (rng_.Chance(1, 2)) other_.Harm();
    }
    for (int64_t left = rng_.Between(8, 18); left > 0 && !violation_; --left) Step(forks);
    if (forks) {
      own_.StoreFull();
      for (int i = 0; i < 3; ++i) own_.StoreLog();
      own_.Fork(/*by_copy=*/rng_.Chance(5, 6));
    }
    CheckInventory();
    if (rng_.Chance(1, 4)) VerifyBesidePruning();
    CheckNewest();
    for (uint64_t at = 1; at <= own_.last().value() + 1 && !violation_; ++at) {
      CheckMoment(Timestamp(at));
    }
    return violation_;
  }

 private:
  using Stored = SyntheticBackup::Stored;
  using Way = std::vector<const Stored*>;

  static bool IsDamaged(const Stored* stored) { return stored->damaged; }

  template <typename T>
  void Compare(absl::string_view subject, const T& expected, const T& observed) {
    if (violation_ || expected == observed) return;
    violation_ = Mismatch("backup", absl::StrCat("in a synthetic target, ", subject),
                          absl::StrCat(expected), absl::StrCat(observed));
    for (const auto& [name, bytes] : store_.objects) {
      absl::StrAppend(&violation_->message, "\n    ", name);
    }
  }

  template <typename Predicate>
  bool HasPiece(Predicate holds) const {
    return absl::c_any_of(own_.pieces(),
                          [&](const Stored& one) { return !one.missing && holds(one.piece); });
  }

  bool IsForkedBefore(Timestamp at) const {
    return absl::c_any_of(own_.notes(), [at](const v1::BackupNote& note) {
      return note.kind() == v1::BackupNote::FORKED && note.timestamp() < at.value();
    });
  }

  void Step(bool intact) {
    using Note = v1::BackupNote;
    constexpr Note::Kind kKinds[] = {Note::ENDS_AT_SWITCH, Note::ENDS_EARLY, Note::BEGINS_LATE,
                                     Note::PRIMARY_LOST};
    const uint64_t dice = rng_.Below(intact ? 16 : 21);
    if (dice < 10) {
      own_.StoreLog();
    } else if (dice < 14) {
      own_.StoreFull();
      // It may bring a piece into the period that no check has had a reason to record.
      checked_ = !own_.harmed();
    } else if (dice == 14) {
      own_.StoreUnfinishedPiece();
    } else if (dice < 17) {
      if (rng_.Chance(1, 2)) own_.StoreNote(kKinds[rng_.Below(std::size(kKinds))]);
      own_.BeginChain();
    } else {
      own_.Harm();
      checked_ = !own_.harmed();
    }
    if (rng_.Chance(1, checked_ ? 12 : 2)) CheckTarget();
    if (!losses_.empty() && rng_.Chance(1, 3)) RepeatALoss();
    if (checked_) CheckPeriod();
  }

  // ---- the period ----

  absl::StatusOr<v1::BackupInventory> Verify(env::ObjectStore& store) {
    faults_.clear();
    archive::InventoryOptions options{.verify = true, .retry = FlakyTarget::Retry()};
    options.on_fault = [this](archive::Fault fault) { faults_.push_back(std::move(fault)); };
    return env::RunBlocking(archive::TakeInventory(store, options), nullptr);
  }

  std::optional<v1::BackupRange> Period() {
    v1::MetaStateView meta;
    *meta.mutable_backup() = own_.state();
    return archive::PeriodOf(meta);
  }

  // Does what the leader does for `backup verify`.
  void CheckTarget() {
    archive::Survey survey;
    for (const auto& [name, bytes] : store_.objects) {
      if (absl::StartsWith(name, own_.history())) survey.Add({name, bytes.size()});
    }
    Compare<std::string>("the result of a verification", "OK", Verify(store_).status().ToString());
    for (const archive::Fault& fault : faults_) survey.AddFault(fault);
    v1::BackupState& state = own_.state();
    const std::optional<v1::BackupRange> before = Period();
    const uint64_t losses = state.losses();
    const auto loss = survey.Compare(state.fulls(), Timestamp(), before);
    if (loss.has_value()) archive::RecordLoss(losses_.emplace_back(*loss), 0, &state);
    if (!own_.harmed()) Compare<std::string>("the loss", "none", loss ? loss->what : "none");
    const std::optional<v1::BackupRange> after = Period();
    const bool narrowed = before && (!after || after->DebugString() != before->DebugString());
    if (narrowed) Compare("the number of losses", losses + 1, state.losses());
    for (const v1::FullBackup& full : state.fulls()) {
      const Way way = own_.WayTo(Timestamp(full.moment().timestamp()));
      Compare("that a remembered full snapshot is intact", true,
              way.size() == 1 && !way[0]->damaged);
    }
    checked_ = true;
  }

  // A finding that arrives again, and late, must not widen the period.
  void RepeatALoss() {
    const v1::BackupRange before = Period().value_or(v1::BackupRange());
    archive::RecordLoss(losses_[rng_.Below(losses_.size())], 0, &own_.state());
    const std::optional<v1::BackupRange> after = Period();
    Compare("that a late finding widens the period", false,
            after && (after->first().timestamp() < before.first().timestamp() ||
                      after->last().timestamp() > before.last().timestamp()));
  }

  void CheckPeriod() {
    const std::optional<v1::BackupRange> period = Period();
    if (period.has_value()) {
      for (uint64_t at = period->first().timestamp(); at <= period->last().timestamp(); ++at) {
        const Way way = own_.WayTo(Timestamp(at));
        if (!way.empty() && absl::c_none_of(way, IsDamaged)) continue;
        Compare<std::string>(absl::StrCat("the promised timestamp ", at), "restorable", "lost");
      }
    }
    const v1::BackupState& state = own_.state();
    if (own_.harmed() || state.fulls().empty()) return;
    const auto in_last_chain = [&state](const v1::FullBackup& full) {
      return full.chain() == state.fulls().rbegin()->chain();
    };
    const uint64_t first = absl::c_find_if(state.fulls(), in_last_chain)->moment().timestamp();
    uint64_t last = first;
    for (const Stored& stored : own_.pieces()) {
      if (!stored.piece.full && stored.piece.chain.value() == state.fulls().rbegin()->chain())
        last = std::max(last, stored.piece.to.value());
    }
    const v1::BackupRange range = period.value_or(v1::BackupRange());
    Compare("the oldest promised timestamp", first, range.first().timestamp());
    Compare("the newest promised timestamp", last, range.last().timestamp());
  }

  // ---- `backup verify` ----

  // Whether the log goes on beyond a missing piece that `at` needs.
  bool IsInHole(Timestamp at) const {
    return own_.WayTo(at).empty() && HasPiece([&](const archive::Piece& full) {
             return full.full && full.to <= at && HasPiece([&](const archive::Piece& log) {
                      return !log.full && log.chain == full.chain && log.to >= at;
                    });
           });
  }

  void CheckFindings(const v1::BackupInventory& inventory) {
    std::set<std::string> expected;
    std::set<std::string> observed;
    for (const SyntheticBackup* const backup : {&own_, &other_}) {
      for (const Stored& stored : backup->pieces()) {
        if (stored.damaged) expected.insert(stored.piece.ObjectName());
      }
    }
    for (const archive::Fault& fault : faults_) observed.insert(fault.piece.ObjectName());
    Compare("the damaged pieces", absl::StrJoin(expected, " "), absl::StrJoin(observed, " "));
    const auto holes = absl::c_count_if(own_.notes(), [this](const v1::BackupNote& note) {
      return note.kind() != v1::BackupNote::ENDS_AT_SWITCH &&
             HasPiece([&note](const archive::Piece& piece) {
               return (piece.full ? piece.to : piece.from).value() <= note.timestamp();
             });
    });
    Compare<int64_t>("the number of holes", holes, inventory.holes_size());
    bool has_problem = !expected.empty() || IsForkedBefore(kMaxTimestamp);
    for (uint64_t at = 1; at <= own_.last().value(); ++at) has_problem |= IsInHole(Timestamp(at));
    // A full snapshot may make up for a missing piece, which is a problem all the same.
    if (has_problem || !(own_.harmed() || other_.harmed())) {
      Compare("that `backup verify` finds a problem", has_problem, inventory.problem_count() > 0);
    }
  }

  // Pruning removes the early pieces after they have been listed, which is no damage.
  void VerifyBesidePruning() {
    const Timestamp horizon(1 + rng_.Below(own_.last().value()));
    env::MemoryObjectStore store;
    store.objects = store_.objects;
    int refreshes = 0;
    std::set<std::string> observed;
    archive::InventoryOptions options{.verify = true};
    options.history = own_.history();
    options.refresh = [&] {
      ++refreshes;
      for (const Stored& stored : own_.pieces()) {
        if (stored.piece.to < horizon) store.objects.erase(stored.piece.ObjectName());
      }
      return archive::Finished(absl::OkStatus());
    };
    options.is_expired = [&](const std::string&, bool, Timestamp to) {
      return refreshes > 1 && to < horizon;
    };
    options.on_fault = [&](const archive::Fault& one) { observed.insert(one.piece.ObjectName()); };
    env::RunBlocking(archive::TakeInventory(store, options), nullptr).IgnoreError();
    std::set<std::string> expected;
    for (const Stored& stored : own_.pieces()) {
      if (stored.damaged && stored.piece.to >= horizon) expected.insert(stored.piece.ObjectName());
    }
    Compare("the damaged pieces that are kept", absl::StrJoin(expected, " "),
            absl::StrJoin(observed, " "));
  }

  void CheckInventory() {
    const bool breaks = rng_.Chance(1, 4);
    FlakyTarget flaky(store_, rng_, breaks ? rng_.Below(store_.objects.size()) : UINT64_MAX);
    const absl::StatusOr<v1::BackupInventory> inventory = Verify(flaky);
    if (breaks && absl::IsUnavailable(inventory.status())) return;
    Compare<std::string>("the result of a verification", "OK", inventory.status().ToString());
    if (!inventory.ok()) return;
    CheckFindings(*inventory);
    if (IsForkedBefore(kMaxTimestamp)) return;  // the list includes the copy's full snapshots
    for (uint64_t at = 1; at <= own_.last().value(); ++at) {
      const bool listed = absl::c_any_of(inventory->ranges(), [&](const v1::BackupRange& range) {
        return range.history() == own_.history() && range.first().timestamp() <= at &&
               at <= range.last().timestamp();
      });
      Compare(absl::StrCat("that timestamp ", at, " is listed"), !own_.WayTo(Timestamp(at)).empty(),
              listed);
    }
  }

  // ---- restores ----

  // Unset unless the restore has the pieces of `at`.
  std::optional<archive::Route> CheckRoute(const archive::Wish& wish, Timestamp at,
                                           absl::StatusCode error = absl::StatusCode::kOk) {
    FlakyTarget flaky(store_, rng_);
    const auto route = env::RunBlocking(PlanRoute(flaky, wish, FlakyTarget::Retry()), nullptr);
    std::string expected = absl::StatusCodeToString(error);
    std::string observed = absl::StatusCodeToString(route.status().code());
    if (error == absl::StatusCode::kOk) {
      absl::StrAppend(&expected, " at ", at.value());
      for (const Stored* one : own_.WayTo(at)) expected += " " + one->piece.ObjectName();
    }
    if (route.ok()) {
      absl::StrAppend(&observed, " at ", route->at.value(), " ", route->pieces.full.ObjectName());
      for (const archive::Piece& log : route->pieces.logs) observed += " " + log.ObjectName();
    }
    Compare("a restore of " + (wish.moment ? wish.moment->ToString() : "the newest moment"),
            expected, observed);
    return route.ok() && !violation_ ? std::optional(*route) : std::nullopt;
  }

  absl::StatusCode ErrorAt(Timestamp at) const {
    if (!own_.WayTo(at).empty()) return absl::StatusCode::kOk;
    return IsInHole(at) ? absl::StatusCode::kDataLoss : absl::StatusCode::kFailedPrecondition;
  }

  void CheckData(const Way& way) {
    std::vector<archive::Piece> pieces;
    std::string expected;
    for (const Stored* stored : way) {
      pieces.push_back(stored->piece);
      expected += stored->data;
    }
    FlakyTarget flaky(store_, rng_);
    archive::PieceReader reader(flaky, nullptr, pieces, FlakyTarget::Retry());
    absl::StatusOr<std::string> data = "";
    std::string observed;
    while (data.ok() && !reader.done()) {
      data = env::RunBlocking(reader.Next(), nullptr);
      observed += data.value_or("");
    }
    const bool damaged = absl::c_any_of(way, IsDamaged);
    Compare("that a restore meets damage", damaged, archive::IsDamage(data.status()));
    if (!damaged) Compare("the data of a restore", expected, observed);
  }

  void CheckNewest() {
    Timestamp chain;
    Timestamp at;
    for (const Stored& stored : own_.pieces()) {
      if (stored.piece.full && !stored.missing) chain = stored.piece.chain;
    }
    for (const Stored& stored : own_.pieces()) {
      if (stored.piece.chain == chain && !stored.missing) at = std::max(at, stored.piece.to);
    }
    const std::optional<archive::Route> route = CheckRoute({{}, own_.history()}, at, ErrorAt(at));
    if (!route.has_value()) return;
    const bool moved = absl::c_any_of(own_.notes(), [chain](const v1::BackupNote& note) {
      return archive::EndsChain(note) && note.timestamp() >= chain.value();
    });
    const bool goes_on = HasPiece([chain](const archive::Piece& one) { return one.chain > chain; });
    Compare("that a restore of the newest moment warns", moved || goes_on || IsForkedBefore(at),
            !route->warning.empty());
    CheckData(own_.WayTo(at));
  }

  void CheckMoment(Timestamp at) {
    archive::Wish wish{cluster::NamedMoment{at}, own_.history()};
    const absl::StatusCode error = ErrorAt(at);
    if (error != absl::StatusCode::kOk) return (void)CheckRoute(wish, at, error);
    const uint64_t dice = rng_.Below(4);
    const Way next = own_.WayTo(Timestamp(at.value() + 1));
    if (dice == 0 && next.size() > 1 && absl::c_none_of(next, IsDamaged)) {
      wish.moment = {Timestamp(), own_.TimeOf(at) + SyntheticBackup::kMsPerTimestamp / 2};
    } else if (dice == 1) {
      wish.history.clear();
      if (!other_.WayTo(at).empty()) {
        return (void)CheckRoute(wish, at, absl::StatusCode::kFailedPrecondition);
      }
    }
    if (const std::optional<archive::Route> route = CheckRoute(wish, at)) {
      Compare("that a restore warns of the fork", IsForkedBefore(at), !route->warning.empty());
    }
  }

  Random& rng_;
  env::MemoryObjectStore store_;
  SyntheticBackup own_{store_, rng_, std::string(32, '7'), 1'000'000};
  SyntheticBackup other_{store_, rng_, std::string(32, rng_.Chance(1, 2) ? '0' : 'f'), 1'000'007};
  std::vector<archive::Fault> faults_;  // of the last verification
  std::vector<archive::Loss> losses_;
  bool checked_ = true;  // the state knows of every loss that matters to its period
  MaybeViolation violation_;
};

}  // namespace

MaybeViolation TryArchives(uint64_t seed) {
  Random rng(StreamSeed(seed, "archive", 0));
  for (int target = 0; target < kTargetsPerTrial; ++target) {
    if (MaybeViolation found = ArchiveTrial(rng).Run(/*forks=*/target == 0)) return found;
  }
  if (MaybeViolation found = TryBackupTimes(rng)) return found;
  return TryBackupStates(rng);
}

}  // namespace graphdb::sim
