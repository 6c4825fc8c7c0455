// A node is rebuilt from Raft snapshots. At chosen moments of a transfer, the receiver or a sender
// loses power, or stalls for longer than the other side waits. The node must still catch up, and no
// partly received file may remain.
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {
namespace {

// A receiver waits for the next piece for at most 70 s by its own clock.
constexpr Duration kOutlastsReceiver = Duration::Seconds(80);
constexpr Duration kTransferBeginsWithin = Duration::Seconds(2);

class TransferDrill {
 public:
  explicit TransferDrill(Console& console)
      : console_(console), world_(console.world()), receiver_(console.DrawNode()) {}

  void Run() {
    writes_.WriteDurably(1);
    console_.SetGateways(console_.AllBut(receiver_));
    console_.Crash(receiver_);
    RetireStoreOf(console_, receiver_);
    world_.config_changes(receiver_).clears_bootstrap = true;
    world_.Wipe(receiver_);
    for (int64_t left = console_.rng().Between(1, 3); left > 0 && AwaitAMoment(); --left) Strike();
    writes_.WriteDurably(1);
    AwaitWhole(console_);
    CompactLogs(console_);
    console_.Eventually([this]() -> MaybeViolation {
      if (!HasStagedFile()) return std::nullopt;
      return Violation{
          "", NodeName(receiver_) + " still has the file of a snapshot", {.nodes = {receiver_}}};
    });
    if (console_.rng().Chance(1, 3)) console_.Reboot(receiver_);
    writes_.Check(receiver_);
  }

 private:
  bool HasStagedFile() const {
    return absl::c_any_of(world_.FileNames(receiver_),
                          [](const std::string& name) { return absl::StartsWith(name, "stage-"); });
  }

  bool ReceiverRanLast() { return world_.loop().last_ran() == NodeActor(receiver_); }

  // The sum of the first indexes of its logs, which rises when a snapshot has been accepted.
  uint64_t LogStarts() const {
    uint64_t sum = 0;
    world_.VisitReplicas(receiver_,
                         [&sum](const ReplicaView& view) { sum += view.first.value() - 1; });
    return sum;
  }

  // Waits until some events after a transfer has begun, or after one has been accepted.
  bool AwaitAMoment() {
    if (!console_.RunUntil(kTransferBeginsWithin,
                           [this] { return ReceiverRanLast() && HasStagedFile(); }))
      return false;
    if (console_.rng().Chance(1, 2)) {
      const uint64_t before = LogStarts();
      console_.RunUntil(kTransferBeginsWithin,
                        [&] { return ReceiverRanLast() && LogStarts() != before; });
    }
    const uint64_t events_max = uint64_t{2} << console_.rng().Below(6);
    uint64_t events = console_.rng().Below(events_max);
    console_.RunUntil(kTransferBeginsWithin, [&] { return ReceiverRanLast() && events-- == 0; });
    return console_.ok();
  }

  void Strike() {
    const uint64_t dice = console_.rng().Below(24);
    if (dice < 20 || stalled_) {
      GRAPHDB_COVER("drill.transfer_crash");
      console_.Note("cut the power during a snapshot transfer");
      return console_.Reboot(dice % 4 == 0 ? console_.DrawGateway() : receiver_);
    }
    GRAPHDB_COVER("drill.transfer_stall");
    console_.Note("stall a snapshot transfer");
    stalled_ = true;
    if (dice < 23) {
      const Duration time = Duration::Seconds(console_.rng().Between(2, 12));
      console_.Pause(dice == 20 ? console_.DrawGateway() : receiver_, time);
      return console_.RunFor(time);
    }
    // Without the others the cluster is silent, so that the long wait costs few events.
    for (const NodeId node : console_.AllBut(receiver_)) console_.Pause(node, kOutlastsReceiver);
    console_.RunFor(kOutlastsReceiver - Console::kPoll);
    console_.Expect(!HasStagedFile(),
                    NodeName(receiver_) + " keeps the file of a snapshot whose sender is silent",
                    {.nodes = {receiver_}});
  }

  Console& console_;
  World& world_;
  const NodeId receiver_;
  DrillWrites writes_{console_};
  bool stalled_ = false;
};

}  // namespace

void DrillTransfer(Console& console) { TransferDrill(console).Run(); }

}  // namespace graphdb::sim
