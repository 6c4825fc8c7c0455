// One shard loses its majority in the middle of commits, and stays down for longer than every
// retry. The other groups must keep working, and afterwards each transaction is whole or absent
// (rule T6).
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "sim/model/batches.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/health_oracle.h"
#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {
namespace {

constexpr uint64_t kFirstOutageId = 700'000'000;
constexpr int kCommitsInFlight = 10;
constexpr Duration kOutageLasts = Duration::Seconds(24);

struct Outage {
  std::vector<NodeId> victims;
  std::vector<ShardId> lost = {};
  std::vector<ShardId> working = {};
};

class OutageDrill {
 public:
  explicit OutageDrill(Console& console) : console_(console) {}

  void Run() {
    ChangeMembers(console_, "balance { replication_factor: 3 }");
    AwaitWhole(console_);
    const std::vector<Outage> outages = PartialOutages();
    if (!console_.ok() || outages.empty()) return;
    const Outage outage = console_.Pick(outages);
    std::vector<NodeId> survivors = console_.nodes();
    for (const NodeId node : outage.victims) std::erase(survivors, node);
    console_.SetGateways(survivors);
    const std::vector<Console::Pending> commits = BeginCommits(outage);
    console_.Note(GroupName(outage.lost.front()) + " loses its majority");
    for (const NodeId node : outage.victims) console_.Crash(node);
    console_.RunFor(kOutageLasts);
    health_.AwaitExact();
    for (const ShardId shard : outage.working) ExpectService(shard);
    console_.Calm();
    console_.SetGateways(console_.nodes());
    for (size_t number = 0; number < commits.size(); ++number) {
      ExpectWhole(number, console_.Await(commits[number]));
    }
    GRAPHDB_COVER("drill.outage_survived");
  }

 private:
  // The pairs of nodes without which the meta group and some shards work, but not all.
  std::vector<Outage> PartialOutages() {
    const HealthOracle::Groups& groups = health_.Look();
    std::vector<Outage> outages;
    for (const NodeId first : console_.nodes()) {
      for (const NodeId second : console_.AllBut(first)) {
        const uint64_t both = uint64_t{1} << first.value() | uint64_t{1} << second.value();
        Outage outage{{first, second}};
        for (const auto& [id, group] : groups) {
          (group.HasMajorityWithout(both) ? outage.working : outage.lost).push_back(id);
        }
        const bool has_meta = std::erase(outage.working, kMetaGroup) != 0;
        if (has_meta && !outage.working.empty() && !outage.lost.empty()) outages.push_back(outage);
      }
    }
    return outages;
  }

  uint64_t NewIdIn(ShardId shard) {
    while (ShardOf(next_id_, console_.shards()) != shard.value()) ++next_id_;
    return next_id_++;
  }

  // They begin one after another, so that the outage meets each phase of a commit.
  std::vector<Console::Pending> BeginCommits(const Outage& outage) {
    std::vector<Console::Pending> commits;
    for (int number = 0; number < kCommitsInFlight; ++number) {
      v1::ClientRequest request;
      for (const ShardId shard : {console_.Pick(outage.working), console_.Pick(outage.lost)}) {
        AddCreateNode(request.mutable_batch(), NewIdIn(shard), DrillWrites::kLabel, "outage",
                      number);
      }
      commits.push_back(console_.Send(console_.DrawGateway(), request));
      console_.RunFor(console_.rng().UniformDuration(Duration::Milliseconds(4)));
    }
    console_.RunUntil(Console::kPoll, [&] {
      return absl::c_any_of(commits, [](const Console::Pending& one) { return one->has_value(); });
    });
    return commits;
  }

  void ExpectService(ShardId shard) {
    console_.Eventually([&]() -> MaybeViolation {
      v1::ClientRequest request;
      AddCreateNode(request.mutable_batch(), NewIdIn(shard), DrillWrites::kLabel);
      const CallResult result = console_.Call(console_.DrawGateway(), request);
      if (Succeeded(result)) return std::nullopt;
      return Violation{"",
                       GroupName(shard) + " has a majority, but says: " + Describe(result),
                       {.groups = {shard}}};
    });
  }

  void ExpectWhole(size_t number, const CallResult& commit) {
    const v1::ClientResponse found = console_.Insist(
        CypherCommand(absl::StrCat("MATCH (n:Drill {outage: ", number, "}) RETURN id(n)")));
    const int nodes = found.rows().rows_size();
    console_.ExpectEqual(absl::StrCat("the nodes of commit ", number, " before the outage"),
                         Succeeded(commit) || nodes != 0 ? 2 : 0, nodes);
  }

  Console& console_;
  HealthOracle health_{console_};
  uint64_t next_id_ = kFirstOutageId;
};

}  // namespace

void DrillOutage(Console& console) { OutageDrill(console).Run(); }

}  // namespace graphdb::sim
