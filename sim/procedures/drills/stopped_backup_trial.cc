#include "sim/procedures/drills/stopped_backup_trial.h"

#include <map>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/model/restored.h"
#include "sim/procedures/drills/full_backup_trial.h"
#include "sim/procedures/drills/procedures.h"
#include "sim/procedures/drills/synthetic_backup.h"
#include "sim/procedures/drills/target_loss.h"

namespace graphdb::sim {
namespace {

class StoppedBackupTrial {
 public:
  explicit StoppedBackupTrial(Console& console)
      : console_(console), world_(console.world()), bucket_(world_.bucket()) {}

  void Run() {
    bucket_.fault_ppm = 0;
    bucket_.down_until = bucket_.full_until = Duration();
    bucket_.unconfirmed.clear();
    bucket_.store.page_objects = 32;
    console_.RunUntil(Console::kPatience, [this] { return world_.now() >= bucket_.calm_from; });
    ExpectStopped();
    StartAgain();
    if (console_.rng().Chance(1, 2)) InterruptAFullSnapshot(console_);
    if (console_.ok()) ShareTheTarget();
    if (!console_.ok()) return;
    const uint64_t dice = console_.rng().Below(8);
    if (dice == 0) FindAClaimFromElsewhere();
    if (dice == 1 || dice == 2) FindALaterCheckpoint();
    if (dice > 2) DrillTargetLoss(console_, writes_);
    console_.Insist(Command("stop: true"));
    if (console_.ok()) VerifyAfterALoss();
  }

 private:
  using Objects = std::map<std::string, std::string>;

  static v1::ClientRequest Command(absl::string_view action) {
    return AdminCommand(absl::StrCat("backup { ", action, " }"));
  }
  static v1::ClientRequest Start(absl::string_view settings, absl::string_view url = kBucketUrl) {
    return Command(absl::StrCat("start { url: '", url, "' ", settings, " }"));
  }
  static v1::ClientRequest Forget(absl::string_view history, bool confirmed = true) {
    return Command(absl::StrCat("forget { history: '", history, "' confirmed: ", confirmed, " }"));
  }

  Objects ObjectsOf(absl::string_view prefix) const {
    Objects objects = bucket_.store.objects;
    std::erase_if(objects,
                  [prefix](const auto& one) { return !absl::StartsWith(one.first, prefix); });
    return objects;
  }

  void ExpectPeriod() {
    const absl::Status flaw = CheckPromisedPeriod(bucket_.store, status_);
    console_.Expect(flaw.ok(), flaw.message());
  }

  void ExpectStopped() {
    console_.Note("give wrong commands to a stopped backup");
    console_.ExpectRefusal(Command("now: true"), v1::WRONG_STATE, "no backup is running");
    console_.ExpectRefusal(Forget(std::string(32, '0')), v1::WRONG_STATE, "has no backup");
    console_.ExpectRefusal(
        Start(console_.Pick<const char*>({"keep_ms: 999", "full_every_ms: 999",
                                          "flush_every_ms: 249", "flush_every_ms: 3600001"})),
        v1::SEMANTIC, "expected");
    status_ = AskBackupStatus(console_);
    console_.Expect(!status_.running() && status_.has_newest(),
                    "the status of a stopped backup is wrong: " + status_.ShortDebugString());
    ExpectPeriod();
    const v1::HoldList holds = console_.Insist(AdminCommand("hold { list: true }")).admin().holds();
    for (const v1::HoldInfo& hold : holds.holds()) {
      console_.Expect(hold.kind() != v1::HOLD_BACKUP || hold.remaining_ms() < kDayMs,
                      "a stopped backup keeps its hold");
    }
  }

  void StopDuringAFullSnapshot() {
    console_.Insist(Start("keep_ms: 3600000"));
    const size_t objects = bucket_.store.objects.size() + 1 + console_.rng().Below(5);
    console_.RunUntil(Duration::Milliseconds(700),
                      [&] { return bucket_.store.objects.size() >= objects; });
    console_.Insist(Command("stop: true"));
  }

  void StartAgain() {
    console_.Note("start the backup again");
    if (console_.rng().Chance(1, 2)) StopDuringAFullSnapshot();
    writes_.WriteDurably(1);
    const uint64_t paused = AskBackupStatus(console_).present();
    console_.Insist(Start("flush_every_ms: 250 keep_ms: 3600000"));
    console_.ExpectRefusal(Start("", "s3://simulated/other"), v1::WRONG_STATE, "is running");
    status_ = AwaitCurrentBackup(console_);
    console_.Expect(status_.oldest().timestamp() > paused,
                    "the period includes the time in which the backup was stopped");
    ExpectPeriod();
  }

  std::string StoreOtherHistory(char digit, int64_t unix_ms) {
    SyntheticBackup other(bucket_.store, console_.rng(), std::string(32, digit), unix_ms);
    other.StoreFull();
    other.StoreLog();
    other.StoreNote(v1::BackupNote::ENDS_AT_SWITCH);
    bucket_.store.objects[cluster::backup::ClaimName(other.history(), "0")] = "";
    return other.history();
  }

  void Prune() {
    console_.Note("shorten the period to keep");
    const v1::StartBackup settings =
        console_.Insist(Start("keep_ms: 1000")).admin().backup().settings();
    console_.ExpectEqual("the flush interval", 250, settings.flush_every_ms());
    console_.Eventually([this]() -> MaybeViolation {
      for (const auto& [name, bytes] : bucket_.store.objects) {
        const auto object = cluster::backup::ParseObjectName(name);
        if (object && object->piece.history == status_.history() &&
            object->piece.to.value() < status_.oldest().timestamp()) {
          return Violation{"", name + " has expired, but is not removed"};
        }
      }
      return std::nullopt;
    });
  }

  void ShareTheTarget() {
    const std::string old = StoreOtherHistory('0', status_.newest().unix_ms() - 10 * kDayMs);
    const std::string busy = StoreOtherHistory('f', status_.newest().unix_ms() + kDayMs);
    const Objects foreign = {{old + "/readme.txt", "not a part of the backup"}};
    bucket_.store.objects.insert(foreign.begin(), foreign.end());
    const Objects of_old = ObjectsOf(old);
    const Objects of_busy = ObjectsOf(busy);
    Prune();
    console_.Note("forget another history");
    console_.ExpectRefusal(Forget(old.substr(1)), v1::SEMANTIC, "hexadecimal");
    console_.ExpectRefusal(Forget(status_.history()), v1::WRONG_STATE, "belongs to this backup");
    console_.ExpectRefusal(Forget(busy), v1::WRONG_STATE, "may be using it");
    console_.Insist(Forget(old, /*confirmed=*/false));
    if (console_.rng().Chance(1, 2)) {
      bool& refuses = console_.rng().Chance(1, 2) ? bucket_.refuses_list : bucket_.refuses_remove;
      refuses = true;
      console_.ExpectRefusal(Forget(old), v1::WRONG_STATE, "cannot ");
      refuses = false;
    }
    console_.Expect(ObjectsOf(old) == of_old, "another history has lost objects");
    console_.Insist(Forget(old));
    console_.Expect(ObjectsOf(old) == foreign, "`backup forget` has removed the wrong objects");
    console_.Expect(ObjectsOf(busy) == of_busy, "a history that is in use has lost objects");
    for (const auto& [name, bytes] : of_busy) bucket_.store.objects.erase(name);
    status_ = AskBackupStatus(console_);
    ExpectPeriod();
  }

  // The records of checkpoints sort after the claim.
  std::string NameOfClaim() const {
    const Objects claims = ObjectsOf(cluster::backup::ClaimName(status_.history(), ""));
    return claims.empty() ? "" : claims.begin()->first;
  }

  void RestartAndAwaitProblem(absl::string_view text) {
    for (const NodeId node : console_.nodes()) console_.Reboot(node);
    console_.Eventually([&]() -> MaybeViolation {
      status_ = AskBackupStatus(console_);
      if (absl::StrContains(status_.problem(), text)) return std::nullopt;
      return Violation{"", absl::StrCat("the status does not say '", text, "'")};
    });
  }

  void FindAClaimFromElsewhere() {
    console_.Note("the database has moved, and nothing runs at its old addresses");
    std::string& object = bucket_.store.objects[NameOfClaim()];
    v1::BackupClaim claim;
    const bool read = claim.ParseFromString(cluster::backup::DecodeObject(object).value_or("?"));
    if (!console_.Expect(read, "the target has no claim")) return;
    for (std::string& address : *claim.mutable_addresses()) address.insert(0, "old-");
    object = cluster::backup::EncodeObject(claim.SerializeAsString());
    RestartAndAwaitProblem("has new addresses");
    console_.RunFor(Duration::Seconds(10));
    console_.Expect(!AskBackupStatus(console_).problem().empty(),
                    "a database that has moved does not wait for its original");
    console_.RunFor(Duration::Seconds(4));
    status_ = AwaitCurrentBackup(console_);
    ExpectPeriod();
  }

  void FindALaterCheckpoint() {
    console_.Note("the target is ahead, as after older disks have been put back on all nodes");
    const std::string name = absl::StrCat(NameOfClaim(), "-", absl::Dec(999'999, absl::kZeroPad20));
    bucket_.store.objects[name] = cluster::backup::EncodeObject("");
    RestartAndAwaitProblem("another database");
    console_.Expect(!status_.has_newest(), "a displaced database promises a period");
    console_.Insist(Command("stop: true"));
    console_.ExpectRefusal(Start(""), v1::WRONG_STATE, "another database");
  }

  // What is left of the target is consistent, so only the cluster knows that something is missing.
  void VerifyAfterALoss() {
    console_.RunFor(Duration::Milliseconds(500));  // for the calls that were under way
    status_ = AskBackupStatus(console_);
    if (!status_.has_newest()) return;
    console_.Note("the target of a stopped backup loses its end");
    const uint64_t full = status_.last_full().timestamp();
    const uint64_t newest = status_.newest().timestamp();
    const uint64_t dice = console_.rng().Below(newest > full ? 3 : 2);
    std::erase_if(bucket_.store.objects, [&](const auto& one) {
      const auto object = cluster::backup::ParseObjectName(one.first);
      if (dice == 0 || !object) return dice == 0;
      const uint64_t to = object->piece.to.value();
      return dice == 1 ? object->piece.full && to == full : to >= newest;
    });
    const v1::ClientResponse verified = console_.Insist(Command("verify: true"));
    console_.Expect(verified.admin().backup_inventory().problem_count() > 0,
                    "`backup verify` finds no problem");
    status_ = AskBackupStatus(console_);
    ExpectPeriod();
  }

  static constexpr int64_t kDayMs = 86'400'000;

  Console& console_;
  World& world_;
  SimBucket& bucket_;
  DrillWrites writes_{console_};
  v1::BackupStatus status_;  // the last one
};

}  // namespace

void TryStoppedBackup(Console& console) { StoppedBackupTrial(console).Run(); }

}  // namespace graphdb::sim
