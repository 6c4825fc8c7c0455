// An upgrade in which a node goes back, with or without a hold, and rotations of the cluster key.
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {
namespace {

// A cluster that is not held switches within this time.
constexpr Duration kSwitchTime = Duration::Seconds(2);

class UpgradeDrill {
 public:
  explicit UpgradeDrill(Console& console) : console_(console), world_(console.world()) {}

  void Run() {
    const uint64_t dice = world_.upgrades() ? 2 : console_.rng().Below(4);
    if (dice == 0) HoldAndFinalize();
    if (dice % 2 == 1) GoBackMidway();
    if (dice == 2) RotateKey();
    if (dice == 2 && console_.rng().Chance(1, 3)) RotateKey();
    if (dice == 2 && !world_.upgrades()) HoldAndFinalize();
    if (dice % 2 == 1) {
      AwaitWhole(console_);
      RotateKey();
    }
    writes_.Check(console_.DrawNode());
  }

 private:
  uint32_t Version() {
    return console_.Insist(AdminCommand("upgrade { status: true }"))
        .admin()
        .upgrade()
        .cluster_version();
  }

  void Install(NodeId node, FaultKind kind) {
    console_.Strike(kind, node);
    console_.Reboot(node);
  }

  void AwaitNewVersion() {
    console_.Eventually([this]() -> MaybeViolation {
      if (Version() == old_version_ + 1) return std::nullopt;
      return Violation{"", "the version has not risen although nothing holds it"};
    });
  }

  // Every node runs the new program at some time, but never all at once.
  void GoBackMidway() {
    std::vector<NodeId> followers = console_.AllBut(world_.LeaderOf(kMetaGroup).value_or(kNoNode));
    const NodeId back = console_.Pick(followers);
    std::erase(followers, back);
    const NodeId last = console_.Pick(followers);
    console_.Note(
        absl::StrCat(NodeName(back), " goes back before ", NodeName(last), " is upgraded"));
    for (const NodeId node : console_.AllBut(last)) Install(node, FaultKind::kUpgrade);
    AwaitWhole(console_);
    Install(back, FaultKind::kDowngrade);
    if (console_.rng().Chance(1, 5)) console_.Crash(back);
    writes_.WriteDurably(1);
    Install(last, FaultKind::kUpgrade);
    console_.RunFor(kSwitchTime);
    console_.ExpectEqual("the version after a node went back", old_version_, Version(),
                         {.nodes = {back}});
    Install(back, FaultKind::kUpgrade);
    AwaitNewVersion();
  }

  void HoldAndFinalize() {
    const bool by_config = console_.rng().Chance(1, 3);
    console_.Note(by_config ? "upgrade with upgrade.hold" : "cluster upgrade hold");
    if (!by_config) console_.Insist(AdminCommand("upgrade { hold: true }"));
    const bool at_once = console_.rng().Chance(3, 4);
    for (const NodeId node : console_.nodes()) {
      world_.config_changes(node).holds_upgrade = by_config;
      Install(node, FaultKind::kUpgrade);
      if (!at_once) AwaitWhole(console_);
    }
    AwaitWhole(console_);
    console_.RunFor(kSwitchTime);
    console_.ExpectEqual("the held version", old_version_, Version());
    if (console_.rng().Chance(1, 2)) {
      const NodeId back = console_.DrawNode();
      console_.Note(NodeName(back) + " goes back");
      Install(back, FaultKind::kDowngrade);
      AwaitWhole(console_);
      writes_.WriteDurably(1);
      console_.ExpectRefusal(AdminCommand("upgrade { finalize: true }"), v1::WRONG_STATE,
                             "every node must be");
      Install(back, FaultKind::kUpgrade);
    }
    console_.Note("cluster upgrade finalize");
    console_.Eventually([this]() -> MaybeViolation {
      const CallResult result = console_.Settle(AdminCommand("upgrade { finalize: true }"));
      if (Succeeded(result)) return std::nullopt;
      return Violation{"", "`cluster upgrade finalize` fails: " + Describe(result)};
    });
    console_.Disturb();
    console_.RunFor(console_.rng().UniformDuration(Duration::Seconds(1)));
    console_.Calm();
    AwaitNewVersion();
  }

  v1::KeyState Key(uint64_t rotate) {
    return console_.Insist(AdminCommand(absl::StrCat("key { rotate_generation: ", rotate, " }")))
        .admin()
        .key();
  }

  void RotateKey() {
    console_.Note("cluster key rotate");
    const uint64_t old_key = world_.fabric().KeysOf(NodeId(0))[0];
    const uint64_t generation = Key(0).generation();
    const NodeId absent = console_.DrawNode();
    console_.Crash(absent);
    console_.SetGateways(console_.AllBut(absent));
    Key(generation);
    writes_.WriteDurably(1);
    console_.RunFor(Duration::Seconds(1));
    const v1::KeyState waiting = Key(generation);
    console_.Expect(
        waiting.rotating() && absl::c_linear_search(waiting.waiting_for(), NodeName(absent)),
        "the rotation does not wait for a node that is down: " + waiting.ShortDebugString());
    console_.Restart(absent);
    console_.SetGateways(console_.nodes());
    // The node that confirms last loses power as soon as another has dropped the old key.
    const NodeId witness = console_.Pick(console_.AllBut(absent));
    console_.RunUntil(Console::kPatience,
                      [&] { return world_.fabric().KeysOf(witness)[0] != old_key; });
    console_.Reboot(absent);
    console_.Disturb();
    console_.RunFor(console_.rng().UniformDuration(Duration::Seconds(1)));
    console_.Calm();
    console_.Eventually([&]() -> MaybeViolation {
      for (const NodeId node : console_.nodes()) {
        const SimFabric::Keys keys = world_.fabric().KeysOf(node);
        if (keys[0] != 0 && keys[0] != old_key && keys[1] == 0) continue;
        return Violation{"", NodeName(node) + " still accepts the old key", {.nodes = {node}}};
      }
      return std::nullopt;
    });
    console_.ExpectEqual("the key's generation after a repeated request", generation + 1,
                         Key(generation).generation());
    AwaitWhole(console_);
  }

  Console& console_;
  World& world_;
  const uint32_t old_version_ = world_.options().version;
  DrillWrites writes_{console_};
};

}  // namespace

void DrillUpgrade(Console& console) { UpgradeDrill(console).Run(); }

}  // namespace graphdb::sim
