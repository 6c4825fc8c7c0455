#include "sim/procedures/drills/target_loss.h"

#include <map>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cluster/backup/route.h"
#include "sim/model/restored.h"

namespace graphdb::sim {
namespace {

// With this flush interval, a check begins 3 s after the last one has ended. The rest of the time
// is for slow links, slow disks and elections.
constexpr int kLossFlushMs = 250;
constexpr Duration kNoticedWithin = Duration::Seconds(40);
constexpr Duration kLookEvery = Duration::Milliseconds(500);
constexpr size_t kObjectsReadSoon = 120;
constexpr int64_t kLongPeriodMs = 3'600'000;

bool WarnsOf(const v1::BackupStatus& status, absl::string_view text) {
  return absl::c_any_of(status.warnings(),
                        [text](const std::string& one) { return absl::StrContains(one, text); });
}

class TargetLoss {
 public:
  TargetLoss(Console& console, DrillWrites& writes)
      : console_(console), writes_(writes), bucket_(console.world().bucket()) {}

  void Run() {
    bucket_.store.page_objects = 64;
    Start(kLongPeriodMs);
    // Calls of the earlier faults may take effect late, and would bring lost objects back.
    console_.RunUntil(Console::kPatience, [this] { return world().now() >= bucket_.calm_from; });
    TakeFull();
    if (!console_.ok()) return;
    const uint64_t dice = console_.rng().Below(10);
    if (dice > 7) return DamageUnnoticed();
    if (dice < 2) return LoseUnnoticed(/*all_fulls=*/dice == 0);
    if (dice < 4) return DamageAndVerify();
    if (dice == 4) return LoseEverything();
    if (dice == 5) return RefuseToList();
    LoseTheBaseOfPruning();
  }

 private:
  World& world() { return console_.world(); }

  v1::BackupStatus Start(int64_t keep_ms) {
    const std::string command =
        absl::StrCat("backup { start { url: '", kBucketUrl, "' flush_every_ms: ", kLossFlushMs,
                     " full_every_ms: ", kLongPeriodMs, " keep_ms: ", keep_ms, " } }");
    return console_.Insist(AdminCommand(command)).admin().backup();
  }

  void TakeFull() {
    console_.Note("backup now");
    const uint64_t asked = AskBackupStatus(console_).present();
    console_.Insist(AdminCommand("backup { now: true }"));
    console_.Eventually([&]() -> MaybeViolation {
      if (AskBackupStatus(console_).last_full().timestamp() >= asked) return std::nullopt;
      return Violation{"", "`backup now` has not led to a full snapshot"};
    });
    writes_.WriteDurably(1);
    before_ = AwaitCurrentBackup(console_);
  }

  bool Restores(uint64_t at) { return RestoreMoment(bucket_.store, Timestamp(at)).ok(); }

  // The pieces that a restore of the newest moment reads; the full snapshot is the last.
  std::vector<cluster::backup::Piece> NeededPieces() {
    cluster::backup::Wish wish;
    wish.moment = cluster::NamedMoment{Timestamp(before_.newest().timestamp())};
    const auto route = env::RunBlocking(PlanRoute(bucket_.store, wish), nullptr);
    if (!console_.Expect(route.ok(), route.status().message())) return {{}};
    std::vector<cluster::backup::Piece> pieces = route->pieces.logs;
    pieces.push_back(route->pieces.full);
    return pieces;
  }

  MaybeViolation Lie(const v1::BackupStatus& status) {
    if (broken_ && status.losses() == before_.losses() && status.problem().empty()) {
      return Violation{"", "the status does not mention the loss"};
    }
    if (!status.has_newest()) {
      if (!status.problem().empty()) return std::nullopt;
      return Violation{"", "the status has no problem, although nothing can be restored"};
    }
    const uint64_t oldest = status.oldest().timestamp();
    const uint64_t newest = status.newest().timestamp();
    for (const uint64_t at : {before_.newest().timestamp(), newest, oldest}) {
      if (at < oldest || at > newest || Restores(at)) continue;
      return Violation{"", absl::StrCat("the status promises the timestamps ", oldest, " to ",
                                        newest, ", but ", at, " cannot be restored")};
    }
    return std::nullopt;
  }

  void ExpectInTime(Duration limit,
                    absl::FunctionRef<MaybeViolation(const v1::BackupStatus&)> flaw) {
    for (const Duration end = world().now() + limit; console_.ok(); console_.RunFor(kLookEvery)) {
      const bool late = world().now() >= end;
      const MaybeViolation found = flaw(AskBackupStatus(console_));
      if (!found) return;
      if (late) console_.Expect(false, found->message);
    }
  }

  void ExpectTruth(Duration limit) {
    ExpectInTime(limit, [this](const v1::BackupStatus& status) { return Lie(status); });
  }

  void ExpectHealing() {
    writes_.WriteDurably(1);
    AwaitCurrentBackup(console_);
    ExpectTruth(Duration());
  }

  // Another full snapshot, or a piece that overlaps, may make up for a missing piece.
  void NoteLoss() { broken_ = !Restores(before_.newest().timestamp()); }

  void LoseUnnoticed(bool all_fulls) {
    console_.Note(all_fulls ? "the target loses its full snapshots" : "the target loses a piece");
    bucket_.store.objects.erase(console_.Pick(NeededPieces()).ObjectName());
    std::erase_if(bucket_.store.objects, [all_fulls](const auto& object) {
      return all_fulls && absl::StrContains(object.first, "/full-");
    });
    NoteLoss();
    if (console_.rng().Chance(1, 3)) {
      console_.Disturb();
      console_.RunFor(console_.rng().UniformDuration(Duration::Seconds(4)));
      console_.Calm();
    }
    if (console_.rng().Chance(1, 4)) Start(kLongPeriodMs);
    ExpectTruth(kNoticedWithin);
    ExpectHealing();
  }

  void Damage(const cluster::backup::Piece& piece) {
    std::map<std::string, std::string>& objects = bucket_.store.objects;
    const bool part = objects.contains(piece.ObjectName(1)) && console_.rng().Chance(1, 2);
    const auto object = objects.find(piece.ObjectName(part ? 1 : 0));
    if (object == objects.end()) return;  // the run has failed
    if (part && console_.rng().Chance(1, 2)) {
      objects.erase(object);
    } else {
      object->second.back() ^= 1;
    }
  }

  void DamageAndVerify() {
    console_.Note("a piece is damaged, and the operator verifies the backup");
    Damage(console_.Pick(NeededPieces()));
    NoteLoss();
    const v1::ClientResponse verified = console_.Insist(AdminCommand("backup { verify: true }"));
    console_.Expect(verified.admin().backup_inventory().problem_count() > 0,
                    "`backup verify` finds no problem");
    ExpectTruth(Duration());
    ExpectHealing();
  }

  // The periodic checks read a few objects at a time, so only a small target is read soon.
  void DamageUnnoticed() {
    if (bucket_.store.objects.size() > kObjectsReadSoon) return DamageAndVerify();
    console_.Note("a piece is damaged, and only the periodic checks read it");
    Damage(console_.Pick(NeededPieces()));
    NoteLoss();
    ExpectTruth(Console::kPatience);
    ExpectHealing();
  }

  void LoseEverything() {
    console_.Note("the target is emptied");
    bucket_.store.objects.clear();
    NoteLoss();
    ExpectTruth(kNoticedWithin);
    Start(kLongPeriodMs);
    broken_ = false;  // it is a new backup
    ExpectHealing();
  }

  void AwaitWarning(absl::string_view text, bool wanted) {
    ExpectInTime(kNoticedWithin, [&](const v1::BackupStatus& status) -> MaybeViolation {
      if (WarnsOf(status, text) == wanted) return std::nullopt;
      return Violation{"", absl::StrCat("the status ", wanted ? "lacks" : "keeps",
                                        " the warning that a node ", text)};
    });
  }

  void RefuseToList() {
    console_.Note("the target refuses to list");
    bucket_.refuses_list = true;
    if (console_.rng().Chance(1, 2)) {
      console_.Expect(WarnsOf(Start(kLongPeriodMs), "cannot list"), "`backup start` does not warn");
    }
    console_.ExpectRefusal(AdminCommand("backup { verify: true }"), v1::WRONG_STATE, "cannot read");
    AwaitWarning("cannot list", true);
    bucket_.refuses_list = false;
    AwaitWarning("cannot list", false);
    console_.ExpectEqual("the losses", before_.losses(), AskBackupStatus(console_).losses());
  }

  // Pruning is held back until the only snapshot that it would keep is damaged, and no new one
  // fits.
  void LoseTheBaseOfPruning() {
    console_.Note("the target refuses to delete");
    bucket_.refuses_remove = true;
    console_.Expect(WarnsOf(Start(1000), "cannot delete"), "`backup start` does not warn");
    console_.RunFor(Duration::Seconds(1));
    console_.Note("the newest full snapshot is damaged, and pruning goes on");
    const uint64_t oldest = before_.oldest().timestamp();
    const cluster::backup::Piece base = NeededPieces().back();
    const bool has_other = oldest < base.to.value();
    Damage(base);
    bucket_.full_until = world().now() + Console::kPatience;
    bucket_.refuses_remove = false;
    console_.RunFor(Duration::Seconds(3));
    console_.Expect(!has_other || AnyFullRestores(),
                    "pruning has left no full snapshot to restore");
    bucket_.full_until = Duration();
    Start(kLongPeriodMs);
    console_.Insist(AdminCommand("backup { verify: true }"));
    AwaitWarning("cannot delete", false);
    AwaitCurrentBackup(console_);
  }

  bool AnyFullRestores() {
    return absl::c_any_of(bucket_.store.objects, [this](const auto& object) {
      const auto parsed = cluster::backup::ParseObjectName(object.first);
      return parsed && parsed->piece.full && parsed->part == 0 &&
             Restores(parsed->piece.to.value());
    });
  }

  Console& console_;
  DrillWrites& writes_;
  SimBucket& bucket_;
  v1::BackupStatus before_;  // the loss
  bool broken_ = false;      // its newest moment can no longer be restored
};

}  // namespace

void DrillTargetLoss(Console& console, DrillWrites& writes) { TargetLoss(console, writes).Run(); }

v1::BackupStatus AskBackupStatus(Console& console) {
  return console.Insist(AdminCommand("backup { status: true }")).admin().backup();
}

v1::BackupStatus AwaitCurrentBackup(Console& console) {
  v1::BackupStatus status = AskBackupStatus(console);
  const uint64_t present = status.present();
  console.Eventually([&]() -> MaybeViolation {
    status = AskBackupStatus(console);
    if (status.newest().timestamp() >= present) return std::nullopt;
    return Violation{"", "the backup is not current: " + status.ShortDebugString()};
  });
  return status;
}

}  // namespace graphdb::sim
