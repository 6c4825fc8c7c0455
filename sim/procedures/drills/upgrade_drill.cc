// An upgrade whose cluster version is held, with a way back, and rotations of the cluster key.
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {
namespace {

// A cluster that is not held switches well within this time.
constexpr Duration kSwitchTime = Duration::Seconds(5);

class UpgradeDrill {
 public:
  explicit UpgradeDrill(Console& console) : console_(console), world_(console.world()) {}

  void Run() {
    if (!world_.upgrades()) HoldAndFinalize();
    for (int i = 0; i < 2 && console_.ok(); ++i) RotateKey();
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
    FaultAction action;
    action.kind = kind;
    action.target.node = node;
    if (console_.ok()) world_.Apply(action);
  }

  void HoldAndFinalize() {
    const bool by_config = console_.rng().Chance(1, 3);
    console_.Note(by_config ? "upgrade with upgrade.hold" : "cluster upgrade hold");
    console_.Eventually([this]() -> MaybeViolation {
      if (Version() == shard::kNewestClusterVersion) return std::nullopt;
      return Violation{"", "the cluster has not reached its version"};
    });
    if (!by_config) console_.Insist(AdminCommand("upgrade { hold: true }"));
    const bool at_once = console_.rng().Chance(1, 2);
    for (const NodeId node : console_.nodes()) {
      world_.config_changes(node).holds_upgrade = by_config;
      Install(node, FaultKind::kUpgrade);
      if (!at_once) AwaitWhole(console_);
    }
    AwaitWhole(console_);
    console_.RunFor(kSwitchTime);
    console_.Expect(Version() == shard::kNewestClusterVersion, "a held version has risen");
    const NodeId back = console_.DrawNode();
    console_.Note(NodeName(back) + " goes back");
    Install(back, FaultKind::kDowngrade);
    AwaitWhole(console_);
    writes_.WriteDurably(1);
    console_.ExpectRefusal(AdminCommand("upgrade { finalize: true }"), v1::WRONG_STATE,
                           "every node must be");
    Install(back, FaultKind::kUpgrade);
    AwaitWhole(console_);
    console_.Note("cluster upgrade finalize");
    console_.Eventually([this]() -> MaybeViolation {
      const CallResult result = console_.Settle(AdminCommand("upgrade { finalize: true }"));
      if (Succeeded(result)) return std::nullopt;
      return Violation{"", "`cluster upgrade finalize` fails: " + Describe(result)};
    });
    console_.Disturb();
    console_.RunFor(console_.rng().UniformDuration(Duration::Seconds(1)));
    console_.Calm();
    console_.Eventually([this]() -> MaybeViolation {
      if (Version() == shard::kTestClusterVersion) return std::nullopt;
      return Violation{"", "the version has not risen after `cluster upgrade finalize`"};
    });
    AwaitWhole(console_);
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
    console_.RunFor(Duration::Seconds(2));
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
    console_.Expect(Key(generation).generation() == generation + 1,
                    "a repeated request has replaced the key again");
    AwaitWhole(console_);
  }

  Console& console_;
  World& world_;
  DrillWrites writes_{console_};
};

}  // namespace

void DrillUpgrade(Console& console) { UpgradeDrill(console).Run(); }

}  // namespace graphdb::sim
