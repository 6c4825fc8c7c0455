// The operator abandons a command, and gives the same or the opposite one. The later command must
// prevail, unless the abandoned one had neither ended nor taken effect. If both succeed, the state
// must not be a mixture.
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/shard/shard_state_machine.h"
#include "sim/model/restored.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/membership_answers.h"
#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {
namespace {

// Whether a setting is on, according to each of the places that store it.
using Signs = std::set<bool>;

struct Setting {
  v1::ClientRequest on;
  v1::ClientRequest off;
  std::function<Signs()> read;
  Duration extra_patience = {};
};

class AbandonDrill {
 public:
  explicit AbandonDrill(Console& console) : console_(console), world_(console.world()) {}

  void Run() {
    for (int round = 0; round < 2 && console_.ok(); ++round) {
      const uint64_t dice = console_.rng().Below(9);
      if (dice == 0) Toggle(Drain());
      if (dice == 1) Toggle(Balance());
      if (dice == 2) Toggle(User());
      if (dice == 3) Toggle(UpgradeHold());
      if (dice == 4) Toggle(ReadOnly());
      if (dice == 5) Toggle(Schema("INDEX", "ON (n.drill)"));
      if (dice == 6) Toggle(Schema("CONSTRAINT", "REQUIRE n.drill IS UNIQUE"));
      if (dice == 7 && world_.options().backup_keep == Duration()) Toggle(Backup());
      if (dice == 8) ReleaseAHold();
      AwaitWhole(console_);
    }
    if (console_.ok() && !world_.options().migration) ReadAsFollower();
  }

 private:
  v1::AdminResponse Ask(const std::string& text) {
    return console_.Insist(AdminCommand(text)).admin();
  }

  void Await(const Setting& setting, const std::set<Signs>& allowed) {
    const Duration end = world_.now() + setting.extra_patience;
    while (console_.ok() && world_.now() < end && !allowed.contains(setting.read())) {
      console_.RunFor(Console::kPoll);
    }
    console_.Eventually([&]() -> MaybeViolation {
      const Signs signs = setting.read();
      if (allowed.contains(signs)) return std::nullopt;
      return Violation{"", absl::StrCat("the effect of `", setting.on.ShortDebugString(), "` is ",
                                        signs.size() != 1 ? "partial"
                                        : *signs.begin()  ? "present"
                                                          : "absent",
                                        ", which the commands do not allow")};
    });
  }

  void Toggle(const Setting& setting) {
    const bool first = console_.rng().Chance(1, 2);
    const bool second = console_.rng().Chance(1, 4) == first;
    if (!first) {
      console_.Insist(setting.on);
      Await(setting, {Signs{true}});
    }
    const Console::Pending abandoned = console_.Abandon(first ? setting.on : setting.off);
    const bool precedes = (abandoned->has_value() && Succeeded(**abandoned)) ||
                          (console_.rng().Chance(1, 2) && setting.read() == Signs{first});
    if (!precedes) GRAPHDB_COVER("drill.commands_overlap");
    const CallResult result = console_.Settle(second ? setting.on : setting.off);
    const bool completed = Succeeded(console_.Await(abandoned));
    console_.RunFor(Console::kPoll);
    if (precedes || first == second) {
      Await(setting, {Signs{second}});
    } else if (completed && Succeeded(result)) {
      Await(setting, {Signs{false}, Signs{true}});
    }
    // Whatever is left over must not obstruct further commands.
    if (console_.rng().Chance(1, 3)) {
      console_.Insist(setting.on);
      Await(setting, {Signs{true}});
    }
    console_.Settle(setting.off);
    Await(setting, {Signs{false}});
  }

  Setting Drain() {
    world_.SetReshaping(true);
    const std::string name = NodeName(console_.DrawNode());
    return {MembersCommand("drain: '" + name + "'"), MembersCommand("cancel_drain: '" + name + "'"),
            [this, name] {
              const v1::MembershipState state = ListMembers(console_);
              const v1::MemberInfo* const member = FindMemberInfo(state, name);
              return Signs{member == nullptr || member->state() != v1::MemberInfo::ACTIVE};
            }};
  }

  Setting Balance() {
    world_.SetReshaping(true);
    return {MembersCommand("balance { replication_factor: 2 }"),
            MembersCommand("balance { on_every_node: true }"),
            [this] { return Signs{ListMembers(console_).replication_factor() != 0}; }};
  }

  Setting User() {
    if (!world_.options().users) console_.Insist(AddAdmin(kAdminUser));
    return {AddAdmin("abandoned"), AdminCommand("user { remove: 'abandoned' }"), [this] {
              Signs signs;
              for (const NodeId node : console_.nodes()) {
                const Program* const program = world_.program(node);
                if (program == nullptr || !program->Server().ready) return Signs();
                signs.insert(program->PasswordHash("abandoned").has_value());
              }
              return signs;
            }};
  }

  Setting UpgradeHold() {
    return {AdminCommand("upgrade { hold: true }"), AdminCommand("upgrade { finalize: true }"),
            [this] {
              Signs signs;
              const v1::AdminResponse answer = Ask("upgrade { status: true }");
              for (const v1::NodeStatus& node : answer.upgrade().nodes())
                signs.insert(node.upgrade_hold().revision() % 2 == 1);
              return signs;
            }};
  }

  Setting ReadOnly() {
    return {AdminCommand("read_only { enable: true }"), AdminCommand("read_only {}"), [this] {
              Signs signs;
              for (uint32_t number = 0; number < console_.shards(); ++number) {
                const ShardId shard(static_cast<uint16_t>(number));
                const std::optional<NodeId> leader = world_.LeaderOf(shard);
                if (!leader) return Signs();
                const auto state = shard::LoadShardState(shard, *world_.engine(*leader));
                signs.insert(state.ok() && state->write_fence.enabled());
              }
              return signs;
            }};
  }

  Setting Schema(const std::string& kind, const std::string& definition) {
    console_.Insist(CypherCommand("UNWIND [1, 2, 3] AS i MERGE (:Abandoned {drill: i})"));
    return {CypherCommand("CREATE " + kind + " abandoned IF NOT EXISTS FOR (n:Abandoned) " +
                          definition),
            CypherCommand("DROP " + kind + " abandoned IF EXISTS"), [this] {
              const v1::ClientResponse shown =
                  console_.Insist(CypherCommand("SHOW INDEXES YIELD name, state"));
              for (const v1::Row& row : shown.rows().rows()) {
                if (row.values(0).string_value() != "abandoned") continue;
                return Signs{true, row.values(1).string_value() == "ONLINE"};
              }
              return Signs{false};
            }};
  }

  bool HasHold(absl::FunctionRef<bool(const v1::HoldInfo&)> matches) {
    return absl::c_any_of(Ask("hold { list: true }").holds().holds(), matches);
  }

  Setting Backup() {
    return {AdminCommand(absl::StrCat("backup { start { url: '", kBucketUrl, "' } }")),
            AdminCommand("backup { stop: true }"),
            [this] {
              return Signs{
                  Ask("backup { status: true }").backup().running(),
                  HasHold([](const auto& hold) { return hold.kind() == v1::HOLD_BACKUP; })};
            },
            // A hold that a dying leader has not recorded expires only after the usual patience.
            Duration::Seconds(10)};
  }

  // No command brings a released hold back.
  void ReleaseAHold() {
    const v1::HoldList taken = Ask("hold { take: 0 }").holds();
    if (!console_.Expect(taken.holds_size() == 1, "no hold was taken")) return;
    const std::string& id = taken.holds(0).id();
    const std::string release = "hold { release: '" + id + "' }";
    const Console::Pending abandoned = console_.Abandon(AdminCommand(console_.Pick<std::string>(
        {release, "hold { renew: '" + id + "' }", "snapshot {}", "stats { digest: true }"})));
    Ask(release);
    console_.Await(abandoned);
    console_.Expect(!HasHold([&](const auto& hold) { return hold.id() == id; }),
                    "a hold exists after its release");
  }

  // Such a read does not wait for the commits below its timestamp.
  void ReadAsFollower() {
    v1::ClientRequest request = CypherCommand("RETURN 1");
    request.mutable_routing()->set_read_at(1);
    console_.Expect(console_.Settle(request).response.error().reason() == v1::WRONG_STATE,
                    "routing.read_at was not refused outside a live migration");
  }

  Console& console_;
  World& world_;
};

}  // namespace

void DrillAbandon(Console& console) { AbandonDrill(console).Run(); }

}  // namespace graphdb::sim
