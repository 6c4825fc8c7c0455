// A wall clock jumps while a backup runs. A time that the clock has shown once must still stand for
// the state of that moment, in a read and in a restore. One that it has shown twice must be refused
// (rule B5).
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/cluster/api/moment.h"
#include "sim/model/restored.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/procedures.h"
#include "sim/procedures/drills/target_loss.h"

namespace graphdb::sim {
namespace {

// The time was shown between the issue of the two timestamps.
struct Sighting {
  int64_t unix_ms = 0;
  Timestamp before;
  Timestamp after;
  bool repeated = false;
};

class ClockDrill {
 public:
  explicit ClockDrill(Console& console) : console_(console), world_(console.world()) {}

  void Run(bool repeats) {
    console_.Insist(
        AdminCommand(absl::StrCat("backup { start { url: '", kBucketUrl,
                                  "' flush_every_ms: ", rng_.Between(400, 3'000), " } }")));
    AwaitCurrentBackup(console_);
    Sight();
    if (repeats) {
      RepeatATime();
    } else {
      rng_.Chance(1, 2) ? JumpAndReturn() : LeadWithAWrongClock();
    }
    Sight();
    AwaitCurrentBackup(console_);
    for (const Sighting& sighting : sightings_) Check(sighting);
    console_.Insist(AdminCommand("backup { stop: true }"));
    GRAPHDB_COVER("drill.clock_stepped");
  }

 private:
  NodeId Leader() const { return world_.LeaderOf(kMetaGroup).value_or(NodeId(0)); }
  int64_t WallMs() {
    const Program* const program = world_.program(Leader());
    return program == nullptr ? 0 : program->WallUnixMilliseconds();
  }
  Timestamp Present() { return Timestamp(AskBackupStatus(console_).present()); }
  void Step(NodeId node, Duration by) { console_.Strike(FaultKind::kStepWall, node, by); }

  // Far enough for the wrong times not to meet those of the run.
  Duration DrawError() {
    const Duration error = Duration::Seconds(rng_.Between(600, 100'000));
    return rng_.Chance(2, 3) ? Duration() - error : error;
  }

  void Work(Duration time) {
    for (const Duration end = world_.now() + time; console_.ok() && world_.now() < end;) {
      writes_.WriteDurably(1);
      console_.RunFor(Duration::Milliseconds(rng_.Between(100, 700)));
    }
  }

  void Sight() {
    Sighting sighting;
    sighting.before = Present();
    console_.RunFor(Duration::Milliseconds(100));
    sighting.unix_ms = WallMs();
    console_.RunFor(Duration::Milliseconds(100));
    sighting.after = Present();
    sightings_.push_back(sighting);
    Work(Duration::Milliseconds(1'500));  // the marks are stored
  }

  void JumpAndReturn() {
    console_.Note("the clock of the meta leader is wrong for a while");
    const NodeId node = Leader();
    const Duration error = DrawError();
    Step(node, error);
    Work(Duration::Milliseconds(rng_.Between(100, 4'000)));
    Step(node, Duration() - error);
  }

  void LeadWithAWrongClock() {
    console_.Note("a node with a wrong clock leads the meta group for a while");
    const NodeId first = Leader();
    const NodeId node = console_.Pick(console_.AllBut(first));
    const Duration error = DrawError();
    Step(node, error);
    console_.RunFor(Duration::Seconds(4));
    ExpectWarningAbout(node);
    FaultAction transfer;
    transfer.kind = FaultKind::kTransfer;
    transfer.target = {FaultTarget::Kind::kLeader, NodeId(), kMetaGroup};
    transfer.to = node;
    world_.Apply(transfer);
    Work(Duration::Seconds(1));
    console_.RunUntil(Console::kPatience, [&] { return world_.LeaderOf(kMetaGroup) == first; });
    Step(node, Duration() - error);
  }

  void ExpectWarningAbout(NodeId wrong) {
    const v1::ClientResponse answer = console_.Insist(AdminCommand("cluster_status {}"));
    for (const v1::NodeStatus& node : answer.admin().cluster_status().nodes()) {
      const bool warns = node.fitness().clock_offset_ms() != 0;
      console_.Expect(warns == (node.name() == NodeName(wrong)),
                      "the warning about the clock is wrong: " + node.ShortDebugString());
    }
  }

  void RepeatATime() {
    console_.Note("all clocks are set back for good");
    Sighting& sighting = sightings_.back();
    const Duration back = Duration::Milliseconds(WallMs() - sighting.unix_ms + 700);
    for (const NodeId node : console_.nodes()) Step(node, Duration() - back);
    sighting.repeated = true;
    Work(back + Duration::Milliseconds(200));
  }

  void Check(const Sighting& sighting) {
    const std::string time = cluster::MomentTimeText(sighting.unix_ms);
    v1::ClientRequest request = CypherCommand("RETURN 1");
    request.set_at(time);
    const CallResult read = console_.Settle(request);
    if (!console_.ok()) return;
    absl::StatusOr<Timestamp> read_at = Timestamp(read.response.commit_timestamp());
    if (!Succeeded(read)) read_at = absl::UnknownError(read.response.error().message());
    Expect(sighting, "a read at " + time, read_at);
    Expect(sighting, "a restore to " + time,
           TimestampOfTime(world_.bucket().store, sighting.unix_ms));
  }

  void Expect(const Sighting& sighting, const std::string& what,
              const absl::StatusOr<Timestamp>& at) {
    const bool right = sighting.repeated
                           ? absl::StrContains(at.status().message(), "is ambiguous")
                           : at.ok() && sighting.before <= *at && *at < sighting.after;
    const std::string expected = sighting.repeated
                                     ? "a refusal"
                                     : absl::StrCat("a timestamp from ", sighting.before.value(),
                                                    " to below ", sighting.after.value());
    const std::string observed = at.ok() ? TimestampText(*at) : std::string(at.status().message());
    console_.Expect(right, absl::StrCat(what, " gives ", observed, " instead of ", expected),
                    WithValues(expected, observed));
  }

  Console& console_;
  World& world_;
  Random& rng_ = console_.rng();
  DrillWrites writes_{console_};
  std::vector<Sighting> sightings_;
};

}  // namespace

void DrillClockJump(Console& console) { ClockDrill(console).Run(/*repeats=*/false); }
void DrillClockRepeat(Console& console) { ClockDrill(console).Run(/*repeats=*/true); }

}  // namespace graphdb::sim
