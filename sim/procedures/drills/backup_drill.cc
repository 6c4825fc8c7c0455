// A backup runs while the graph, the schema and the users change under faults. Each moment must
// restore to what a snapshot of that moment had. Then the target is damaged, the hold is lost, and
// the target loses objects.
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cluster/backup/piece.h"
#include "core/snapshot/verify.h"
#include "sim/model/restored.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/full_backup_trial.h"
#include "sim/procedures/drills/procedures.h"
#include "sim/procedures/drills/target_loss.h"

namespace graphdb::sim {
namespace {

constexpr uint32_t kChangesSeconds = 2;
constexpr uint32_t kBucketFaultPpm = 60'000;
constexpr char kIndexPrefix[] = "backup_drill_";

struct Moment {
  Timestamp at;
  std::string digest;
  std::set<std::string> indexes;  // the drill's own
  std::set<std::string> users;
};

class BackupDrill {
 public:
  explicit BackupDrill(Console& console) : console_(console), world_(console.world()) {}

  void Run() {
    if (console_.rng().Chance(1, 6)) return OutliveACursor();
    Start();
    world_.bucket().fault_ppm = kBucketFaultPpm;
    for (int step = 0; step < 3 && console_.ok(); ++step) Step();
    world_.bucket().fault_ppm = 0;
    AwaitCurrent();
    if (console_.ok()) InterruptAFullSnapshot(console_);
    if (console_.ok()) DamageTheTarget();
    if (console_.ok() && console_.rng().Chance(1, 2)) LoseTheHold();
    for (const Moment& moment : moments_) Check(moment);
    if (console_.ok() && console_.rng().Chance(2, 3)) OutliveALoss();
    console_.Insist(AdminCommand("backup { stop: true }"));
  }

 private:
  void Reconfigure() {
    NodeKnobs knobs = world_.options().knobs;
    knobs.changes_seconds = kChangesSeconds;
    knobs.backup_part_bytes = uint64_t{1} << console_.rng().Between(10, 16);
    for (const NodeId node : console_.nodes()) {
      world_.config_changes(node).knobs = knobs;
      console_.Reboot(node);
    }
  }

  void Start() {
    if (console_.rng().Chance(1, 4)) Reconfigure();
    const v1::UserList list = console_.Insist(AdminCommand("user { list: true }")).admin().users();
    for (const v1::UserInfo& user : list.users()) now_.users.insert(user.name());
    console_.Note("backup start");
    console_.ExpectRefusal(AdminCommand("backup { start { url: 'x' } }"), v1::SEMANTIC, "no such");
    // The target may still be in an outage of the run.
    world_.bucket().down_until = world_.bucket().full_until = Duration();
    world_.bucket().unconfirmed.clear();
    console_.Insist(AdminCommand(absl::StrCat(
        "backup { start { url: '", kBucketUrl,
        "' flush_every_ms: 400 full_every_ms: ", console_.rng().Between(2'000, 10'000), " } }")));
    gaps_ = AwaitCurrent().gaps();
  }

  v1::BackupStatus AwaitCurrent() {
    v1::BackupStatus status = AwaitCurrentBackup(console_);
    const absl::Status flaw = CheckPromisedPeriod(world_.bucket().store, status);
    console_.Expect(flaw.ok(), flaw.message());
    return status;
  }

  void Step() {
    if (console_.rng().Chance(1, 3)) console_.Disturb();
    console_.RunFor(console_.rng().UniformDuration(Duration::Milliseconds(400)));
    console_.Calm();
    const std::string name = absl::StrCat(kIndexPrefix, moments_.size());
    const uint64_t dice = console_.rng().Below(4);
    console_.Note(absl::StrCat("change ", moments_.size()));
    if (dice == 0 && !now_.indexes.empty()) {
      console_.Insist(
          CypherCommand(absl::StrCat("DROP INDEX ", *now_.indexes.begin(), " IF EXISTS")));
      now_.indexes.erase(now_.indexes.begin());
    } else if (dice < 2) {
      console_.Insist(CypherCommand(
          absl::StrCat("CREATE INDEX ", name, " IF NOT EXISTS FOR (n:Drill) ON (n.", name, ")")));
      now_.indexes.insert(name);
    } else if (dice == 2) {
      const std::string user = now_.users.empty() ? kAdminUser : name;
      console_.Insist(AddAdmin(user));
      now_.users.insert(user);
    } else {
      console_.Insist(CypherCommand("MATCH (n:Drill) WITH n LIMIT 2 DETACH DELETE n"));
    }
    // Two moments that differ in the schema then often lie in one piece of the log.
    Remember();
    writes_.WriteDurably(1);
    if (console_.rng().Chance(1, 2)) Remember();
  }

  void Remember() {
    const std::string file = console_.Insist(AdminCommand("snapshot {}")).admin().snapshot().data();
    const auto read = [&file](uint64_t offset, uint64_t bytes) -> absl::StatusOr<std::string> {
      return offset < file.size() ? file.substr(offset, bytes) : std::string();
    };
    const auto summary = snapshot::VerifySnapshot(read);
    if (!console_.Expect(summary.ok(), "a snapshot cannot be read")) return;
    now_.at = summary->header.to_seq;
    now_.digest = summary->digest.exact.ToHex();
    moments_.push_back(now_);
  }

  void Check(const Moment& moment) {
    if (!console_.ok()) return;
    console_.Note(absl::StrCat("restore timestamp ", moment.at.value()));
    const absl::StatusOr<Restored> restored = RestoreMoment(world_.bucket().store, moment.at);
    if (!console_.Expect(restored.ok(), restored.status().message())) return;
    std::set<std::string> indexes;
    std::set<std::string> users;
    for (const graph::IndexDefinition& index : restored->marker.indexes) {
      if (absl::StartsWith(index.name, kIndexPrefix)) indexes.insert(index.name);
    }
    for (const graph::UserRecord& user : restored->marker.users) users.insert(user.name);
    if (restored->marker.digest != moment.digest) {
      console_.Expect(false, "the graph differs from a snapshot of that moment",
                      WithValues(moment.digest, restored->marker.digest));
    }
    const auto text = [](const auto& index_names, const auto& user_names) {
      return absl::StrCat(
          "indexes: ", index_names.empty() ? "none" : absl::StrJoin(index_names, ", "),
          "; users: ", user_names.empty() ? "none" : absl::StrJoin(user_names, ", "));
    };
    const Clue clue{.expected = text(moment.indexes, moment.users),
                    .observed = text(indexes, users)};
    console_.Expect(
        clue.observed == clue.expected,
        absl::StrCat("the restore has (", clue.observed, ") instead of (", clue.expected, ")"),
        clue);
  }

  // In a copy of the target, each needed piece in turn is removed, changed or replaced by another.
  void DamageTheTarget() {
    console_.Note("damage the target");
    const Moment& moment = moments_.back();
    cluster::backup::Wish wish;
    wish.moment = cluster::NamedMoment{moment.at};
    const auto route = env::RunBlocking(PlanRoute(world_.bucket().store, wish), nullptr);
    if (!console_.Expect(route.ok(), route.status().message())) return;
    std::vector<cluster::backup::Piece> pieces = route->pieces.logs;
    pieces.push_back(route->pieces.full);
    for (int trial = 0; trial < 4 && console_.ok(); ++trial) {
      env::MemoryObjectStore copy;
      copy.objects = world_.bucket().store.objects;
      const cluster::backup::Piece piece = console_.Pick(pieces);
      const bool part = copy.objects.contains(piece.ObjectName(1)) && console_.rng().Chance(1, 3);
      const std::string name = piece.ObjectName(part ? 1 : 0);
      const std::string other = console_.Pick(pieces).ObjectName();
      std::string& bytes = copy.objects.at(name);
      const bool removes = trial % 2 == 0;
      if (removes) {
        copy.objects.erase(name);
      } else if (trial == 1 && other != name) {
        bytes = copy.objects.at(other);
      } else {
        bytes[bytes.size() - 1 - console_.rng().Below(4)] ^= 1;
      }
      // Another full snapshot, or a piece that overlaps, may make up for a missing piece.
      const absl::StatusOr<Restored> restored = RestoreMoment(copy, moment.at);
      const bool right =
          restored.ok() ? removes && restored->marker.digest == moment.digest
                        : !absl::IsInternal(restored.status()) &&
                              (removes || absl::StrContains(restored.status().message(), name));
      console_.Expect(right,
                      absl::StrCat(name, removes ? " is missing" : " is damaged",
                                   ", and the restore says: ", restored.status().ToString()));
    }
  }

  // Writes go on while the target is down. The backup then reports its gap and begins again.
  void LoseTheHold() {
    console_.Note("release the hold of the backup while its target is down");
    world_.bucket().down_until = world_.now() + Console::kPatience * 10;
    writes_.WriteDurably(1);
    const v1::HoldList holds = console_.Insist(AdminCommand("hold { list: true }")).admin().holds();
    for (const v1::HoldInfo& hold : holds.holds()) {
      if (hold.kind() != v1::HOLD_BACKUP) continue;
      console_.Insist(AdminCommand(absl::StrCat("hold { release: '", hold.id(), "' }")));
    }
    writes_.WriteDurably(1);
    world_.bucket().down_until = Duration();
    console_.ExpectEqual("the gaps in the status", gaps_ + 1, AwaitCurrent().gaps());
    Remember();
    AwaitCurrent();
  }

  void OutliveALoss() {
    DrillTargetLoss(console_, writes_);
    if (!console_.ok()) return;
    Remember();
    AwaitCurrent();
    Check(moments_.back());
  }

  CallResult ReadChanges(const std::string& from) {
    return console_.Settle(
        AdminCommand(absl::StrCat("changes { until_now: true from: '", from, "' }")));
  }

  void OutliveACursor() {
    Reconfigure();
    console_.Note("resume the change feed after its retention");
    const std::string cursor = ReadChanges("now").response.admin().changes().cursor();
    writes_.WriteDurably(1);
    console_.Eventually([&]() -> MaybeViolation {
      console_.RunFor(Duration::Seconds(1));
      const CallResult result = ReadChanges(cursor);
      if (!Succeeded(result)) {
        console_.ExpectError(result, v1::WRONG_STATE, "are not kept");
        return std::nullopt;
      }
      console_.ExpectAnswer(!result.response.admin().changes().transactions().empty(),
                            "the feed has skipped a commit", result);
      return Violation{"", "the change log is kept beyond its retention"};
    });
  }

  Console& console_;
  World& world_;
  DrillWrites writes_{console_};
  Moment now_;
  std::vector<Moment> moments_;
  uint64_t gaps_ = 0;
};

}  // namespace

void DrillBackup(Console& console) { BackupDrill(console).Run(); }

}  // namespace graphdb::sim
