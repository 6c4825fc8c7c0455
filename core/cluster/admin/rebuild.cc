#include "core/cluster/admin/rebuild.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/admin/topology_store.h"
#include "core/cluster/api/scrub_verdict.h"
#include "core/cluster/members/edits.h"
#include "core/cluster/scrub/findings.h"
#include "core/shard/meta_members.h"

namespace graphdb::cluster::admin {
namespace {

constexpr Duration kRebuildAttemptPause = Duration::Seconds(2);

// Empty while automatic repair is disabled.
std::vector<v1::NodeChange> NodesToRebuild(const control::Context& context) {
  std::vector<v1::NodeChange> changes;
  const v1::MetaStateView& meta = context.host.Meta();
  if (meta.topology().repair_after_ms() == 0) return changes;
  for (const v1::MetaMember& member : meta.members()) {
    if (!scrub::IsDamaged(context.host.DamageOf(NodeId(member.node())))) continue;
    changes.emplace_back().set_name(member.name());
    changes.back().set_store_id(member.store_id());
  }
  return changes;
}

}  // namespace

Task<std::vector<v1::NodeScrub>> SurveyScrubs(const control::Context& context, uint64_t request) {
  v1::NodeRequest question;
  question.mutable_scrub()->set_request(request);
  const std::vector<NodeId> members = AllPeers(context.options);
  std::vector<Completion<control::NodeAnswer>> answers =
      context.AskAll(question, control::kAskNodeFor);
  std::vector<v1::NodeScrub> nodes;
  for (const NodeId id : members) {
    const control::NodeAnswer answer = co_await answers[id.value()];
    v1::NodeScrub& node = nodes.emplace_back();
    if (answer.ok()) {
      node = answer->scrub();
      continue;
    }
    node.set_name(context.NodeName(id));
    node.set_error(answer.status().message().empty() ? "no answer"
                                                     : std::string(answer.status().message()));
    const v1::MetaMember* const member = shard::FindMember(context.host.Meta(), id);
    if (member != nullptr) node.set_store(member->store_id());
    *node.mutable_record()->mutable_damage() = context.host.DamageOf(id);
    node.set_finding(scrub::DamageText(node.name(), node.record().damage()));
  }
  co_return nodes;
}

Task<absl::StatusOr<v1::MetaStateView>> RebuildNode(const control::Context& context,
                                                    v1::MetaStateView meta, v1::NodeChange change,
                                                    bool automatic) {
  const int node = FindNode(meta.topology(), change.name());
  if (node < 0) co_return NoSuchNode(meta.topology(), change.name());
  const v1::MetaMember* const member = shard::FindMember(meta, NodeId(node));
  if (member == nullptr || (change.store_id() != 0 && change.store_id() != member->store_id())) {
    co_return meta;
  }
  const StoreId store(member->store_id());
  const std::vector<v1::NodeScrub> nodes = co_await SurveyScrubs(context, 0);
  if (!GRAPHDB_MUTANT("rule-D3.intact-majority")) {
    GRAPHDB_CO_RETURN_IF_ERROR(scrub::CheckRebuild(change.name(), store, meta, nodes));
  }
  v1::MembershipRequest request;
  request.mutable_rebuild()->set_name(change.name());
  request.mutable_rebuild()->set_store_id(store.value());
  v1::RepairedDamage repaired;
  repaired.set_node(change.name());
  repaired.set_finding(scrub::DamageSummary(context.host.DamageOf(NodeId(node))));
  repaired.set_unix_ms(context.env.clock.WallUnixMilliseconds());
  repaired.set_request(LatestScrubRequest(nodes));
  const uint64_t surveyed = meta.topology().revision();
  const TopologyEdit edit = [&](const v1::MetaStateView& state, v1::Topology* topology) {
    if (shard::IsRetired(topology->members(node), store)) return absl::OkStatus();
    // Another rebuild may have taken one of the replicas that the survey counted.
    if (topology->revision() != surveyed) {
      return absl::UnavailableError("another command has changed the members; try again");
    }
    if (automatic && shard::FeaturesOf(state).repair_records &&
        !GRAPHDB_MUTANT("rule-D3.finding-outlives-repair")) {
      *topology->mutable_members(node)->mutable_repaired() = repaired;
    }
    return EditTopology(request, state, topology);
  };
  co_return co_await UpdateTopology(context, std::move(meta), edit);
}

void AutoRebuild::Tick() {
  if (running_ || context_.env.clock.Monotonic() < not_before_) return;
  if (NodesToRebuild(context_).empty()) return note_.clear();
  running_ = true;
  Spawn(RebuildOne(), [this](const absl::Status& status) {
    running_ = false;
    not_before_ = context_.env.clock.Monotonic() + kRebuildAttemptPause;
    const std::string note(status.message());
    if (std::exchange(note_, note) == note || status.ok()) return;
    context_.env.log.Log(env::LogLevel::kWarning, "cluster", "automatic repair waits: " + note);
  });
}

Task<absl::Status> AutoRebuild::RebuildOne() {
  absl::Status refusal;
  const std::vector<v1::NodeChange> changes = NodesToRebuild(context_);
  for (const v1::NodeChange& change : changes) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaStateView meta, co_await context_.MetaState());
    if (meta.topology().repair_after_ms() == 0) break;
    const absl::StatusOr<v1::MetaStateView> rebuilt =
        co_await RebuildNode(context_, std::move(meta), change, /*automatic=*/true);
    refusal.Update(rebuilt.status());
    if (!rebuilt.ok()) continue;
    GRAPHDB_COVER("scrub.rebuilt_automatically");
    context_.env.log.Log(env::LogLevel::kWarning, "cluster",
                         absl::StrCat(change.name(), " is damaged; rebuilding it from its peers"));
    co_return absl::OkStatus();
  }
  co_return refusal;
}

std::string AutoRebuild::note() const {
  const bool decides = context_.host.LeaderOf(kMetaGroup) == context_.options.self;
  return decides && !note_.empty() && !NodesToRebuild(context_).empty() ? note_ : "";
}

}  // namespace graphdb::cluster::admin
