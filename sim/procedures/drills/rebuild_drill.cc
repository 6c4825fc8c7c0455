// A node goes down, and the reports must say so. It then starts on damaged or wrong folders, must
// stop with the right advice before it runs a replica, and is rebuilt from its peers.
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {
namespace {

using Code = absl::StatusCode;
using File = std::pair<std::string, std::string>;

constexpr char kIdentity[] = "identity";
// Long enough for a node to have told the others how far its log is durable.
constexpr Duration kNewsSpread = Duration::Seconds(3);

class RebuildDrill {
 public:
  explicit RebuildDrill(Console& console)
      : console_(console),
        world_(console.world()),
        victim_(console.DrawNode()),
        name_(NodeName(victim_)) {}

  void Run() {
    writes_.WriteDurably(1);
    const StoreId store = StoreOfVictim();
    console_.SetGateways(console_.AllBut(victim_));
    if (console_.rng().Chance(1, 4)) {
      CheckReportsOfADownNode();
      return StartWithOtherShards();
    }
    world_.SetReshaping(true);
    StartOnWrongFolders();
    console_.Crash(victim_);
    RetireStoreOf(console_, victim_);
    writes_.WriteDurably(1);
    world_.Wipe(victim_);
    AwaitWhole(console_);
    console_.Expect(StoreOfVictim() != store, name_ + " has its old store again",
                    {.nodes = {victim_}});
    GRAPHDB_COVER("drill.rebuilt");
    if (console_.rng().Chance(2, 3)) return writes_.Check(victim_);
    // The rebuilt node is now needed for a majority.
    std::vector<NodeId> left = console_.AllBut(victim_);
    while (left.size() > console_.nodes().size() / 2) {
      const NodeId other = console_.Pick(left);
      console_.Crash(other);
      std::erase(left, other);
    }
    console_.SetGateways({victim_});
    writes_.WriteDurably(1);
    writes_.Check(victim_);
  }

 private:
  StoreId StoreOfVictim() {
    const Program* const program = world_.program(victim_);
    return program == nullptr ? StoreId() : program->MemberStore();
  }

  void CheckReportsOfADownNode() {
    console_.Note(absl::StrCat("ask for reports while ", name_, " is down"));
    console_.Crash(victim_);
    writes_.WriteDurably(1);
    const char* const status =
        console_.rng().Chance(1, 2) ? "cluster_status {}" : "cluster_status { skip_silent: true }";
    ExpectReport(status, [this](const v1::AdminResponse& answer) {
      return absl::c_equal(answer.cluster_status().nodes(), console_.nodes(),
                           [this](const v1::NodeStatus& shown, NodeId node) {
                             return shown.name() == NodeName(node) &&
                                    shown.client_address() == NodeName(node) + ":9000" &&
                                    (shown.health() == v1::UNREACHABLE) == (node == victim_);
                           });
    });
    ExpectReport("cluster_status { outages: true }", [this](const v1::AdminResponse& answer) {
      const auto lasts = [this](const v1::Outage& outage) {
        return outage.node() == name_ && outage.ended_unix_ms() == 0;
      };
      return absl::c_all_of(answer.cluster_status().nodes(), [&](const v1::NodeStatus& shown) {
        return absl::c_count_if(shown.outages(), lasts) == (shown.name() == name_ ? 0 : 1);
      });
    });
    ExpectReport("check_shard_map {}", [this](const v1::AdminResponse& answer) {
      const v1::ShardMapCheck& check = answer.shard_map_check();
      return check.nodes_unreachable_size() == 1 && check.nodes_unreachable(0) == name_ &&
             check.problems().empty() &&
             static_cast<size_t>(check.nodes_checked_size()) == console_.nodes().size() - 1;
    });
    ExpectReport(
        "ask_nodes { question: 'q' timeout_ms: 200 }", [this](const v1::AdminResponse& answer) {
          return absl::c_equal(answer.node_answers().nodes(), console_.nodes(),
                               [this](const v1::NodeAnswer& shown, NodeId node) {
                                 return shown.node() == NodeName(node) &&
                                        shown.raft_address() == NodeName(node) + ":9001" &&
                                        shown.client_address() == NodeName(node) + ":9000" &&
                                        shown.error().empty() == (node != victim_) &&
                                        shown.answer() ==
                                            (node == victim_ ? "" : NodeName(node) + ": q");
                               });
        });
    if (console_.rng().Chance(1, 4)) CheckDigest();
  }

  void CheckDigest() {
    ExpectReport("stats { digest: true }", [this](const v1::AdminResponse& answer) {
      const v1::Stats& stats = answer.stats();
      uint32_t shard = 0;
      const auto is_victim = [&](const v1::SkippedReplica& skipped) {
        return skipped.node() == name_ && skipped.shard() == shard++ && !skipped.reason().empty();
      };
      return !stats.replicas_equal() && absl::c_all_of(stats.skipped(), is_victim) &&
             shard == console_.shards() &&
             static_cast<size_t>(stats.shards_size()) ==
                 console_.shards() * (console_.nodes().size() - 1);
    });
  }

  // Elections may delay the right report.
  void ExpectReport(const char* command,
                    absl::FunctionRef<bool(const v1::AdminResponse&)> is_right) {
    console_.Eventually([&]() -> MaybeViolation {
      const CallResult result = console_.Settle(AdminCommand(command));
      if (is_right(result.response.admin())) return std::nullopt;
      return Violation{"",
                       absl::StrCat("`", command, "` does not report exactly ", name_,
                                    " as down: ", Describe(result)),
                       {.nodes = {victim_}}};
    });
  }

  // The victim has just been started.
  void ExpectHalt(Code code, absl::string_view advice) {
    bool runs_a_replica = false;
    const bool stopped = console_.RunUntil(Console::kPatience, [&] {
      world_.VisitReplicas(victim_, [&](const ReplicaView&) { runs_a_replica = true; });
      return runs_a_replica || !world_.Up(victim_);
    });
    console_.Expect(stopped && !runs_a_replica, name_ + " did not refuse to run on its folders",
                    {.nodes = {victim_}});
    const absl::Status& reason = world_.last_halt(victim_).reason;
    console_.Expect(reason.code() == code && absl::StrContains(reason.message(), advice),
                    absl::StrCat(name_, " should have stopped with '", advice,
                                 "', but says: ", reason.ToString()),
                    {.nodes = {victim_}});
  }

  void StartWithOtherShards() {
    console_.Note(absl::StrCat("start ", name_, " with another number of shards"));
    world_.config_changes(victim_).shards = console_.shards() + 1;
    console_.Reboot(victim_);
    ExpectHalt(Code::kFailedPrecondition, "the number cannot be changed");
    world_.config_changes(victim_).shards.reset();
    console_.Reboot(victim_);
  }

  void StartOnWrongFolders() {
    const uint64_t dice = console_.rng().Below(7);
    if (dice == 0) {
      console_.Note(absl::StrCat("start ", name_, " on empty folders"));
      world_.Wipe(victim_);
      return ExpectHalt(Code::kFailedPrecondition, "node replace " + name_);
    }
    if (dice == 1) {
      console_.Note(absl::StrCat("start ", name_, " on the folders of another node"));
      world_.PutBack(victim_, world_.CopyFolders(console_.DrawGateway()));
      return ExpectHalt(Code::kFailedPrecondition, "the data folder belongs to");
    }
    CompactLogs(console_);
    World::Folders folders = world_.CopyFolders(victim_);
    const auto is_identity = [](const File& file) { return file.first == kIdentity; };
    std::string advice;
    if (dice == 2 || dice == 6) {
      advice = "older copy of its data folders";
      AwaitWhole(console_);
      writes_.WriteDurably(1);
      console_.RunFor(kNewsSpread);
    } else if (dice == 3) {
      advice = "the file 'identity' is missing";
      std::erase_if(folders.files, is_identity);
    } else if (dice == 4) {
      advice = "log files are missing";
      std::erase_if(folders.files, [&](const File& file) { return !is_identity(file); });
    } else {
      advice = "not a whole identity record";
      for (File& file : folders.files) {
        if (is_identity(file)) file.second[console_.rng().Below(file.second.size())] ^= 1;
      }
    }
    console_.Note(absl::StrCat("start ", name_, " on damaged folders: ", advice));
    world_.PutBack(victim_, folders);
    ExpectHalt(Code::kDataLoss, advice);
  }

  Console& console_;
  World& world_;
  const NodeId victim_;
  const std::string name_;
  DrillWrites writes_{console_};
};

}  // namespace

void DrillRebuild(Console& console) { RebuildDrill(console).Run(); }

}  // namespace graphdb::sim
