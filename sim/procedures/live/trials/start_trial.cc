// `migrate start` on two sides with a random past, and at most one obstacle. A start removes the
// cluster's graph, so each obstacle must be refused before anything has changed.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "core/cluster/live/start.h"
#include "sim/procedures/live/trials/scripted_sides.h"
#include "sim/procedures/live/trials/trials.h"

namespace graphdb::sim::jobs {
namespace {

class StartTrial {
 public:
  StartTrial(Random& rng, Findings& findings) : rng_(rng), findings_(findings) {}

  void Run() {
    DrawPast();
    DrawGraph();
    DrawAddresses();
    const Verdict expected = rng_.Chance(2, 3) ? DrawObstacle() : Verdict();
    const absl::StatusOr<v1::LiveState> first =
        cluster_.AwaitDespite(asks_itself_ ? 0 : DrawFailure(rng_, 12), [this] {
          return cluster::live::PlanMigration(cluster_.context(), sides_.link, previous_,
                                              addresses_);
        });
    findings_.Ends(expected, first.status());
    findings_.Equal("the entries before the start", 0,
                    cluster_.applied.size() + source_.applied.size());
    if (!findings_.ok() || !first.ok()) return;
    CheckFirstState(*first);
    if (past_ != Past::kAborted) ChooseStream(*first);
  }

 private:
  enum class Past : uint8_t { kNone, kReleased, kAborted, kFinalized };
  static constexpr uint64_t kCopiedThrough = 300;
  static constexpr size_t kBytesMax = 4'096;
  static constexpr size_t kAddressesMax = 64;
  static constexpr char kOtherCluster[] = "another cluster";

  void DrawPast() {
    past_ = static_cast<Past>(rng_.Below(4));
    previous_.set_throttle(rng_.Below(3));
    if (rng_.Chance(1, 2)) source_.SetRole(RoleOf(v1::LIVE_NONE, 1 + rng_.Below(12), "earlier"));
    if (past_ == Past::kNone) return;
    previous_.set_migration_id(kMigrationId);
    previous_.set_epoch(7);
    previous_.set_phase(past_ == Past::kFinalized ? v1::MIGRATION_FINALIZED
                                                  : v1::MIGRATION_ABORTED);
    previous_.set_cluster_is_primary(past_ == Past::kFinalized);
    previous_.set_cluster_released(past_ == Past::kReleased);
    previous_.set_audit_base_hash("base");
    previous_.add_audit()->set_number(9);
    // An earlier source that is gone for good does not keep another migration from starting.
    const bool same_source = past_ == Past::kAborted || rng_.Chance(1, 2);
    previous_.set_source_cluster(same_source ? source_.cluster_id() : kOtherCluster);
    previous_.set_settled(same_source || rng_.Chance(1, 2));
    cluster_.SetRole(past_ == Past::kAborted ? RoleOf(v1::LIVE_FOLLOWER, 7)
                                             : RoleOf(v1::LIVE_NONE, rng_.Chance(1, 2) ? 7 : 20));
  }

  // Only what the migration may replace: nothing, a copy of the source, or what an abort has left.
  void DrawGraph() {
    const bool copied = rng_.Chance(2, 3);
    const bool emptied = rng_.Chance(1, 4);
    if (copied) cluster_.meta.mutable_copy()->set_source(source_.cluster_id());
    if (copied) cluster_.meta.mutable_copy()->set_through(kCopiedThrough);
    Any(rng_, cluster_.shards).set_written(emptied);
    is_copy_ = copied && !emptied;
    has_node_ = is_copy_ || past_ == Past::kAborted;
    cluster_.on_read = [this, holder = rng_.Below(cluster_.shards.size())](uint16_t shard, auto&) {
      v1::ShardResponse response;
      v1::ReadRangeResult& page = *response.mutable_read()->add_ranges();
      if (has_node_ && shard == holder) page.add_entries();
      return response;
    };
    const uint64_t dice = rng_.Below(3);
    const v1::SchemaIndex index = OnlineIndex("shared");
    if (dice != 0 || past_ == Past::kAborted)
      *cluster_.meta.mutable_schema()->add_indexes() = index;
    if (dice == 1)
      *cluster_.meta.mutable_copy()->mutable_indexes()->add_indexes() = index.definition();
    for (v1::ShardControlReply& shard : source_.shards) {
      if (dice == 2) *shard.mutable_schema()->add_indexes() = index;
    }
  }

  // Only the last address answers, and only the first two nodes of a side serve Bolt.
  void DrawAddresses() {
    const size_t dead = rng_.Chance(1, 30) ? kAddressesMax - 1 : rng_.Below(3);
    other_side_.assign(dead, "dead:1");
    other_side_.emplace_back("old:1");
    addresses_ = absl::StrJoin(other_side_, rng_.Chance(1, 2) ? "," : " , ");
    if (rng_.Chance(1, 10)) addresses_.resize(kBytesMax, ' ');
    cluster_.on_call = [serve = cluster_.on_call](const std::string& address, const auto& request,
                                                  const ScriptedNode::CallReply& reply) {
      address == "old:1" ? serve(address, request, reply) : reply(std::nullopt);
    };
    for (ScriptedNode* const side : {&cluster_, &source_}) {
      if (rng_.Chance(1, 2)) side->options.bolt_address = "bolt";
      side->on_node = [side, silent = rng_.Chance(1, 2)](NodeId node, auto&, const auto& reply) {
        v1::NodeResponse response;
        response.mutable_status();
        if (node.value() < 2) response.mutable_status()->set_bolt_address(BoltAt(*side, node));
        if (node.value() == 2 && silent) response.set_refusal("starting");
        reply(response);
      };
    }
  }
  static std::string BoltAt(const ScriptedNode& side, NodeId node) {
    return "bolt-" + side.options.peers[node.value()].client_address;
  }
  static std::string BoltOf(const ScriptedNode& side) {
    if (side.options.bolt_address.empty()) return "";
    return absl::StrCat(BoltAt(side, NodeId(0)), ",", BoltAt(side, NodeId(1)));
  }

  Verdict DrawObstacle() {
    const uint64_t kind = rng_.Below(4);
    if (kind == 0) return SpoilSource();
    if (kind == 1 || past_ == Past::kAborted) return SpoilPast();
    if (kind == 2 || rng_.Chance(2, 3)) return SpoilGraph();
    *cluster_.meta.mutable_schema()->add_indexes() = OnlineIndex("unshared");
    return Refused("has its own");
  }

  Verdict SpoilSource() {
    switch (rng_.Below(10)) {
      case 0:
        addresses_.resize(kBytesMax + 1, ' ');
        return Invalid("source_bytes_max");
      case 1:
        addresses_ = " , ";
        return Invalid("0 addresses");
      case 2:
        addresses_ = absl::StrJoin(std::vector<std::string>(kAddressesMax + 1, "old:1"), ",");
        return Invalid("65 addresses");
      case 3:
        addresses_ = "old:1,\x01";
        return Invalid("not a list");
      case 4:
        addresses_ = "dead:1,dead:2";
        return Refused("cannot reach the source");
      case 5:
        sides_.DowngradeSource([](const v1::SideRequest&) { return true; });
        return Refused("does not support");
      case 6:
        cluster_.on_call = [](auto&, auto&, const auto& reply) { reply(v1::ClientResponse()); };
        return Refused("does not support");
      case 7:
        cluster_.LinkTo(cluster_);
        asks_itself_ = true;
        return Refused("this cluster itself");
      case 8:
        *Any(rng_, source_.shards).mutable_live()->mutable_role() =
            RoleOf(v1::LIVE_PRIMARY, 30, "other");
        return Refused("the source is part of migration other");
      default:
        Any(rng_, source_.shards).mutable_import()->set_step(v1::IMPORT_COPY);
        return Refused("an import into the source");
    }
  }

  Verdict SpoilPast() {
    const uint64_t dice = past_ == Past::kNone ? 0 : rng_.Below(past_ == Past::kAborted ? 5 : 3);
    if (dice == 0) {
      cluster_.SetRole(RoleOf(v1::LIVE_PRIMARY, 30, "other"));
      if (past_ != Past::kAborted) return Refused("is the source of migration other");
    } else if (dice == 1) {
      previous_.set_source_cluster(source_.cluster_id());
      previous_.set_settled(false);
    } else if (dice == 2 && past_ == Past::kAborted) {
      Any(rng_, cluster_.shards).mutable_live()->mutable_role()->set_epoch(6);
    } else if (dice == 2) {
      cluster_.SetRole(RoleOf(past_ == Past::kReleased ? v1::LIVE_FOLLOWER : v1::LIVE_PRIMARY, 6));
    } else if (dice == 3) {
      previous_.set_abandoned(true);
      cluster_.SetRole(RoleOf(v1::LIVE_FENCED, 7));
      return Refused("has writes that its last source lacks");
    } else {
      previous_.set_source_cluster(kOtherCluster);
      return Refused("holds a copy of cluster another");
    }
    return TryLater("still ending");
  }

  Verdict SpoilGraph() {
    v1::CopyState& copy = *cluster_.meta.mutable_copy();
    const uint64_t dice = rng_.Below(8);
    if (dice == 0) Any(rng_, cluster_.shards).mutable_import()->set_step(v1::IMPORT_BLOCK);
    if (dice == 1) copy.set_phase(v1::COPY_RUNNING);
    if (dice == 2) copy.set_partial_through(copy.through() + 1);
    if (dice == 3) copy.set_clear(true);
    if (dice == 4) copy.set_unreadable(true);
    if (dice <= 4) return Refused("an import into this cluster is unfinished");
    has_node_ = true;
    for (v1::ShardControlReply& shard : cluster_.shards) shard.set_written(false);
    if (dice == 5) Any(rng_, cluster_.shards).set_written(true);
    if (dice == 6) copy.clear_source();
    if (dice == 7) copy.set_source(kOtherCluster);
    return Refused(dice == 7 ? "is a copy of cluster another" : "has a graph of its own");
  }

  void CheckFirstState(const v1::LiveState& first) {
    const uint64_t highest = std::max({previous_.epoch(), cluster_.shards[0].live().role().epoch(),
                                       source_.shards[0].live().role().epoch()});
    findings_.Holds("the epoch is new to both sides", first.epoch() > highest);
    findings_.Equal("the phase", past_ == Past::kAborted ? "backfilling" : "starting",
                    cluster::live::PhaseName(first.phase()));
    findings_.Equal("the source", source_.cluster_id(), first.source_cluster());
    findings_.Holds("the throttle and the audit log are kept",
                    first.throttle() == previous_.throttle() &&
                        first.audit_size() == previous_.audit_size() &&
                        first.audit_base_hash() == previous_.audit_base_hash());
    using cluster::live::Side;
    const auto names = [&](Side side) {
      const v1::LiveRole role =
          cluster::live::AssignmentOf(cluster_.context(), first, side).set().role();
      return absl::StrCat(absl::StrJoin(role.other_side(), ","), " and ",
                          absl::StrJoin(role.other_side_bolt(), ","));
    };
    findings_.Equal("the source's addresses",
                    absl::StrCat(absl::StrJoin(other_side_, ","), " and ", BoltOf(source_)),
                    names(Side::kCluster));
    cluster_.options.peers[1].removed = true;
    findings_.Equal("the cluster's addresses", "first:0,third:0 and " + BoltOf(cluster_),
                    names(Side::kSource));
  }

  // Returns whether the source's hold has every change since the cluster's copy.
  bool DrawHoldOfSource() {
    const uint64_t flaw = rng_.Below(12);
    v1::ShardHold hold;
    hold.set_id("file");
    hold.set_keeps_changes(flaw != 0);
    hold.set_timestamp(flaw == 1 ? 0 : flaw == 2 ? kCopiedThrough + 1 : kCopiedThrough - flaw % 2);
    for (v1::ShardControlReply& shard : source_.shards) *shard.add_holds() = hold;
    if (flaw == 3) Any(rng_, source_.shards).clear_holds();
    if (flaw == 4) Any(rng_, source_.shards).mutable_holds(0)->set_over_budget(true);
    source_.meta.mutable_history()->set_forked_at(kCopiedThrough + (flaw == 5 ? 1 : 0));
    return flaw > 5;
  }

  // The cluster has served clients until now, so an obstacle may have appeared.
  void ChooseStream(const v1::LiveState& first) {
    const bool continues = DrawHoldOfSource() && is_copy_;
    const uint64_t dice = rng_.Below(8);
    std::string problem = dice < 2 ? SpoilGraph().words : "";
    if (dice == 2) {
      cluster_.accepts = [](uint16_t shard, const v1::ShardControl&) { return shard != 0; };
      problem = "began at the same time";
    }
    sides_.state = first;
    if (dice == 3) sides_.state.set_epoch(first.epoch() + 1);
    sides_.StoreState();
    const v1::CopyState copy = cluster_.meta.copy();
    ScriptedNode& failing = other_side_.size() > 1 ? cluster_ : source_;
    findings_.Succeeds(failing.AwaitDespite(DrawFailure(rng_, 8), [&] {
      return cluster::live::ChooseFirstStream(cluster_.context(), sides_.store, sides_.link, first);
    }));
    const v1::LiveState stored = sides_.StoredState();
    const bool begins = dice > 3;
    findings_.Same("the record of the copy", begins ? v1::CopyState() : copy, cluster_.meta.copy());
    if (dice == 3) {
      findings_.Same("the state after another command", sides_.state, stored);
      return;
    }
    findings_.Equal("the phase", begins ? "backfilling" : "aborted",
                    cluster::live::PhaseName(stored.phase()));
    findings_.Whether("the cluster serves again", !begins, stored.cluster_released());
    findings_.Holds("the problem is named", absl::StrContains(stored.problem(), problem));
    findings_.Equal("the base", begins && continues ? kCopiedThrough : 0, stored.stream().base());
    findings_.Equal("its hold", begins && continues ? "file" : "", stored.stream().base_hold());
  }

  Random& rng_;
  Findings& findings_;
  ScriptedSides sides_{rng_};
  ScriptedNode& cluster_ = sides_.cluster;
  ScriptedNode& source_ = sides_.source;
  Past past_ = Past::kNone;
  v1::LiveState previous_;
  std::vector<std::string> other_side_;
  std::string addresses_;
  bool has_node_ = false;
  bool is_copy_ = false;
  bool asks_itself_ = false;
};

}  // namespace

void TryStart(Random& rng, Findings& findings) {
  findings.Begin("command", "`migrate start`");
  StartTrial(rng, findings).Run();
}

}  // namespace graphdb::sim::jobs
