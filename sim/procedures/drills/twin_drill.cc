// An operator starts a copy of one node, or of the whole database, beside its original. The copy of
// a node must stop and change nothing (rule P4). Only one of two databases may go on writing to the
// backup, and a restore must give a state that one of them really had (rule B12).
#include <array>
#include <optional>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/cover.h"
#include "core/cluster/backup/piece.h"
#include "sim/model/restored.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/membership_answers.h"
#include "sim/procedures/drills/procedures.h"
#include "sim/procedures/drills/target_loss.h"
#include "sim/procedures/drills/twin.h"

namespace graphdb::sim {
namespace {

void CopyOneNode(Console& console) {
  const NodeId node = console.DrawNode();
  console.Note("start a copy of " + NodeName(node) + " with other addresses");
  Twin twin(console, {node});
  DrillWrites(console).WriteDurably(1);
  console.RunFor(Duration::Milliseconds(600));  // the original tells its peers how far its log is
  const v1::MembershipState before = AwaitWhole(console);
  const uint64_t incarnation = console.world().incarnation(node);
  twin.ReachOriginalPeers();
  twin.Start(/*moved=*/true);
  // A silent original must not lose its place either.
  if (console.rng().Chance(1, 3)) console.Pause(node, Duration::Seconds(3));
  twin.RunFor(Duration::Seconds(13));
  const v1::MembershipState after = ListMembers(console);
  if (!console.ok()) return;
  console.Expect(FindMemberInfo(after, NodeName(node))->raft_address() ==
                     FindMemberInfo(before, NodeName(node))->raft_address(),
                 "a copy has taken the addresses of its original", {.nodes = {node}});
  console.Expect(console.world().incarnation(node) == incarnation && console.world().Up(node),
                 "a copy has stopped its original", {.nodes = {node}});
  console.Expect(!twin.world().Up(node), "the copy of a node keeps running", {.nodes = {node}});
  GRAPHDB_COVER("drill.node_copied");
}

class DatabaseCopy {
 public:
  explicit DatabaseCopy(Console& console) : console_(console), bucket_(console.world().bucket()) {}

  // `moved`: the copy has other addresses.
  void Run(bool moved) {
    console_.Insist(AdminCommand(absl::StrCat("backup { start { url: '", kBucketUrl,
                                              "' flush_every_ms: 400 full_every_ms: ",
                                              rng_.Between(1'000, moved ? 8'000 : 1'500), " } }")));
    oldest_ = Timestamp(AwaitCurrentBackup(console_).oldest().timestamp());
    if (!console_.ok()) return;
    // Both then write for a while, as they do for one piece if they start at the same moment.
    const bool loses_claims = !moved && rng_.Chance(4, 5);
    console_.Note(absl::StrCat("start a copy of the database", moved ? " at other addresses" : ""));
    Twin twin(console_, console_.nodes());
    if (!loses_claims && rng_.Chance(1, 5)) {
      AwaitCurrentBackup(console_);
    } else if (moved) {
      // The copy comes up first.
      for (const NodeId node : console_.nodes()) console_.Pause(node, kHeadStart);
    }
    twin.Start(moved);
    if (moved) twin.RunFor(kHeadStart);
    for (int round = 0; round < 14 && console_.ok(); ++round) {
      for (int slice = 0; slice < 20; ++slice) {
        if (loses_claims && round < 7) std::erase_if(bucket_.store.objects, IsClaim);
        twin.RunFor(Duration::Milliseconds(20));
      }
      Note(kOriginal, console_.Call(console_.DrawGateway(), Write(kOriginal)));
      Note(kCopy, twin.Call(Write(kCopy)).value_or(CallResult{CallResult::Kind::kBroken, {}}));
    }
    twin.RunFor(Duration::Seconds(4));
    Judge(twin, moved);
    console_.Insist(AdminCommand("backup { stop: true }"));
    GRAPHDB_COVER("drill.database_copied");
  }

 private:
  static constexpr Duration kHeadStart = Duration::Seconds(3);
  static constexpr size_t kOriginal = 0;
  static constexpr size_t kCopy = 1;

  static bool IsClaim(const std::pair<const std::string, std::string>& object) {
    return absl::StrContains(object.first, "/writer-");
  }
  static std::string Marker(size_t side, size_t number) {
    return absl::StrCat(side == kOriginal ? "original-" : "copy-", number, ";");
  }

  v1::ClientRequest Write(size_t side) {
    return CypherCommand(
        absl::StrCat("CREATE (:Drill {marker: '", Marker(side, ++sent_[side]), "'})"));
  }
  void Note(size_t side, const CallResult& result) {
    if (Succeeded(result)) acknowledged_[side].insert(sent_[side]);
  }

  std::set<size_t> MarkersIn(const Restored& restored, size_t side) const {
    std::set<size_t> found;
    for (const auto& [key, version] : restored.graph) {
      for (size_t number = 1; number <= sent_[side]; ++number) {
        if (absl::StrContains(version.record.value_or(""), Marker(side, number)))
          found.insert(number);
      }
    }
    return found;
  }

  // `at` is 0 for the newest moment. `writer` is the side whose writes must all be there.
  void CheckRestore(Timestamp at, std::optional<size_t> writer) {
    const absl::StatusOr<Restored> restored = RestoreMoment(bucket_.store, at);
    if (!console_.Expect(restored.ok(), restored.status().message())) return;
    const std::array found = {MarkersIn(*restored, kOriginal), MarkersIn(*restored, kCopy)};
    const std::string text =
        absl::StrCat("a restore has the writes {", absl::StrJoin(found[kOriginal], " "),
                     "} of the original and {", absl::StrJoin(found[kCopy], " "), "} of the copy");
    console_.Expect(found[kOriginal].empty() || found[kCopy].empty(), text);
    for (const size_t side : {kOriginal, kCopy}) {
      const size_t last = writer == side        ? sent_[side]
                          : found[side].empty() ? 0
                                                : *found[side].rbegin();
      for (const size_t number : acknowledged_[side]) {
        console_.Expect(number > last || found[side].contains(number), text);
      }
    }
  }

  // Both databases have counted through the timestamps of the pieces that either has stored.
  void CheckPieces(size_t writer, Timestamp newest) {
    for (const auto& [name, bytes] : bucket_.store.objects) {
      const auto object = cluster::backup::ParseObjectName(name);
      if (!object || object->part != 0 || object->piece.to > newest) continue;
      if (!object->piece.full && (object->piece.to < oldest_ || rng_.Chance(1, 2))) continue;
      const absl::StatusOr<Restored> restored = RestoreMoment(bucket_.store, object->piece.to);
      if (!console_.Expect(restored.ok(), restored.status().message())) return;
      console_.Expect(MarkersIn(*restored, 1 - writer).empty(),
                      "a restore to the end of " + name + " has writes of the stopped database");
    }
  }

  void Judge(Twin& twin, bool moved) {
    const std::optional<CallResult> answer = twin.Call(AdminCommand("backup { status: true }"));
    if (!console_.Expect(answer.has_value() && Succeeded(*answer), "the copy does not serve"))
      return;
    const std::array statuses = {AskBackupStatus(console_), answer->response.admin().backup()};
    const auto stopped = [&statuses](size_t side) {
      return absl::StrContains(statuses[side].problem(), "another database");
    };
    if (!console_.Expect(stopped(kCopy) || (stopped(kOriginal) && !moved),
                         absl::StrCat("the wrong databases write to the backup\n    original: ",
                                      statuses[kOriginal].ShortDebugString(),
                                      "\n    copy: ", statuses[kCopy].ShortDebugString()))) {
      return;
    }
    console_.Expect(!moved || !stopped(kOriginal), "a copy has stopped the backup of its original");
    CheckRestore(Timestamp(), std::nullopt);
    for (const size_t side : {kOriginal, kCopy}) {
      if (stopped(side)) continue;
      CheckRestore(Timestamp(statuses[side].newest().timestamp()), side);
      CheckRestore(Timestamp(), side);
      CheckPieces(side, Timestamp(statuses[side].newest().timestamp()));
    }
    if (moved || stopped(kOriginal)) {
      const v1::ClientResponse verified = console_.Insist(AdminCommand("backup { verify: true }"));
      const v1::BackupInventory& inventory = verified.admin().backup_inventory();
      console_.Expect(inventory.problems().empty() == moved,
                      "`backup verify` misjudges the fork: " + inventory.ShortDebugString());
    }
  }

  Console& console_;
  SimBucket& bucket_;
  Random& rng_ = console_.rng();
  Timestamp oldest_;
  std::array<size_t, 2> sent_ = {};
  std::array<std::set<size_t>, 2> acknowledged_;
};

}  // namespace

void DrillNodeCopy(Console& console) { CopyOneNode(console); }
void DrillMovedCopy(Console& console) { DatabaseCopy(console).Run(/*moved=*/true); }
void DrillTwinCopy(Console& console) { DatabaseCopy(console).Run(/*moved=*/false); }

}  // namespace graphdb::sim
