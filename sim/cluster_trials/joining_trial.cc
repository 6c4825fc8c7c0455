// Rule I1 from both sides: when a node founds a cluster, joins one or stops, and whom a member
// admits or refuses.
#include <algorithm>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "core/cluster/api/repair.h"
#include "core/cluster/node/admission.h"
#include "core/cluster/node/bootstrap.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/cluster_trials/lone_ports.h"
#include "sim/cluster_trials/trial.h"

namespace graphdb::sim {
namespace {

using State = cluster::Identity::State;

constexpr char kOurCluster[] = "0123456789abcdef";
constexpr char kOtherCluster[] = "fedcba9876543210";
constexpr uint32_t kNewest = shard::kNewestClusterVersion;

void SetRestored(bool restored, cluster::NodeOptions* options) {
  options->founding_state = [restored](const env::KvReader&) {
    cluster::FoundingState state;
    state.restored = restored;
    return state;
  };
}

class BootstrapTrial final : public ClusterTrial, cluster::BootstrapHost {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  enum Peer : uint8_t {
    kAbsent,
    kUnheard,  // it accepts messages, but its answers do not arrive
    kMember,
    kLeavingMember,
    kFounder,
    kRestoredFounder,
    kDisagrees,
    kWaits,
  };

  void Run() override {
    SetRestored(restored_, &node_.options);
    node_.identity.peers = "peers";
    const uint32_t dice = Below(3);
    if (dice == 0 || OneIn(2)) {
      node_.identity.state = State::kAlone;
      node_.identity.cluster_id.clear();
    }
    if (dice == 0) Found();
    if (dice == 1) Admit();
    if (dice == 2) Refuse();
  }

  std::string Situation() const override {
    return absl::StrCat("restored: ", restored_, "; peers: ", absl::StrJoin(peers_, ", "),
                        "; message: ", message_.ShortDebugString(),
                        "; halt: ", node_.halt.ToString());
  }

  void ExpectDurable() {
    Expect(node_.platter.DurableBytes("identity") == cluster::EncodeIdentity(node_.identity),
           "it acts before its identity is durable");
  }
  void WriteFirstState() override {
    ExpectDurable();
    founded_at_ = node_.loop.now();
  }
  void BecameMember() override {
    if (!message_.has_admit()) return;
    ExpectDurable();
    joined_ = true;
  }
  void AdoptRecord() override { adopted_ = true; }

  void AnswerHello(uint32_t to) {
    const Peer peer = peers_[to - 1];
    if (peer <= kUnheard || (peer == kLeavingMember && node_.loop.now() > Duration())) return;
    v1::PeerMessage reply;
    reply.set_newest_version(to == 1 ? kNewest - 1 : kNewest);
    v1::Identity& theirs = *reply.mutable_hello_reply()->mutable_identity();
    theirs.set_num_shards(peer == kDisagrees && to == 1 ? 3 : 2);
    theirs.set_peers(peer == kDisagrees && to != 1 ? "others" : "peers");
    if (peer == kMember || peer == kLeavingMember) theirs.set_cluster_id(kOtherCluster);
    theirs.set_bootstrap(peer == kMember || peer == kFounder || peer == kRestoredFounder);
    theirs.set_restored(peer == kRestoredFounder);
    node_.scheduler.After(Duration::Milliseconds(1), "trial.answer",
                          [this, to, reply] { bootstrap_.OnHello(NodeId(to), reply); });
  }

  void Found() {
    node_.options.bootstrap = true;
    for (uint32_t peer = 1; peer < node_.options.peers.size(); ++peer) {
      peers_.push_back(OneIn(3) ? kWaits : static_cast<Peer>(Below(OneIn(2) ? kMember : kWaits)));
      if (peers_.back() != kAbsent && peers_.back() != kFounder) node_.connected.insert(peer);
    }
    node_.on_send = [this](uint32_t to, const v1::PeerMessage&) { AnswerHello(to); };
    const auto count = [this](Peer peer) {
      return static_cast<size_t>(absl::c_count(peers_, peer));
    };
    bootstrap_.Start();
    node_.Pass(Duration::Milliseconds(count(kLeavingMember) > 0 ? 3500 : 1500));
    const bool stops =
        count(kDisagrees) + count(kRestoredFounder) + (restored_ ? 0 : count(kFounder)) > 0;
    if (!Expect(node_.halt.ok() != stops, "a founder wrongly stops or goes on") || stops) return;
    const size_t answered = count(kWaits) + count(kLeavingMember);
    const bool founds = count(kMember) == 0 && (restored_ || count(kLeavingMember) == 0) &&
                        (count(kUnheard) == 0 || 2 * (answered + 1) > peers_.size() + 1);
    if (!Expect(founded_at_.has_value() == founds, "it wrongly founds or waits") || !founds) return;
    Expect((*founded_at_ < Duration::Seconds(1)) == (count(kWaits) == peers_.size()),
           "it does not wait exactly if a peer is silent");
    Expect(bootstrap_.founding_version() == (answered == peers_.size() ? kNewest - 1 : 1),
           "it founds at the wrong version");
  }

  // Returns whether the record is sound.
  bool DrawRecord(v1::MemberRecord* record) {
    const uint32_t flaw = Below(10);
    if (flaw != 0) record->set_cluster_key("key");
    record->set_self(flaw == 1 ? 1 : flaw == 2 ? UINT32_MAX : 0);
    record->add_roster()->set_name(NameOfNode(flaw == 3 ? 1 : 0));
    return flaw > 3;
  }

  void Admit() {
    const bool alone = node_.identity.state == State::kAlone;
    const bool has_key = !alone && OneIn(4);
    if (has_key) node_.identity.record.set_cluster_key("old key");
    const bool old_program = OneIn(8);
    if (old_program) node_.options.newest_version = 3;
    const bool started = !OneIn(8);
    if (started) bootstrap_.Start();
    v1::Admit& admit = *message_.mutable_admit();
    admit.set_store_id(OneIn(6) ? 7 : node_.identity.store.value());
    admit.set_cluster_id(OneIn(4) ? OneOf<const char*>({"short", kOtherCluster}) : kOurCluster);
    const bool usable = OneIn(4) || (DrawRecord(admit.mutable_record()) && !old_program);
    bootstrap_.OnHello(NodeId(1), message_);
    node_.Pass(Duration::Milliseconds(50));
    const bool valid = started && usable && admit.store_id() != 7 && admit.cluster_id() != "short";
    const bool joins = valid && alone && !restored_;
    const bool takes_key =
        valid && !alone && !has_key && admit.has_record() && admit.cluster_id() == kOurCluster;
    Expect(joined_ == joins && adopted_ == (joins || takes_key) &&
               node_.identity.cluster_id == (joins   ? admit.cluster_id()
                                             : alone ? ""
                                                     : kOurCluster),
           "it wrongly follows or ignores an admission");
  }

  void Refuse() {
    const bool alone = node_.identity.state == State::kAlone;
    v1::Refuse& refuse = *message_.mutable_refuse();
    refuse.set_store_id(OneIn(6) ? 7 : node_.identity.store.value());
    refuse.set_cluster_id(OneOf<const char*>({kOurCluster, kOurCluster, kOtherCluster, ""}));
    refuse.set_other_store(OneIn(2));
    refuse.set_replaced(OneIn(2));
    refuse.set_cluster_version(OneOf<uint32_t>({0, 0, 0, kNewest, kNewest + 1}));
    bootstrap_.OnHello(NodeId(1), message_);
    const bool by_another = !alone && refuse.cluster_id() == kOtherCluster;
    const bool by_own = refuse.cluster_id() == kOurCluster &&
                        (refuse.other_store() || refuse.cluster_version() != 0);
    const bool stops = refuse.store_id() != 7 && (alone || by_another || by_own) &&
                       refuse.cluster_version() != kNewest;
    Expect(node_.halt.ok() != stops, "it wrongly follows or ignores a refusal");
    // Such a node sets its files aside, which another cluster must not be able to cause.
    Expect(cluster::IsReplaced(node_.halt) ==
               (stops && refuse.replaced() && !by_another && refuse.cluster_version() == 0),
           "it misjudges whether it has been replaced");
  }

  LonePorts node_{rng_.Next(), 2 + Below(4)};
  cluster::Bootstrap bootstrap_{node_.options, node_.ports, node_.link, node_.identity, *this};
  const bool restored_ = OneIn(3);
  std::vector<Peer> peers_;
  v1::PeerMessage message_;
  std::optional<Duration> founded_at_;
  bool joined_ = false;
  bool adopted_ = false;
};

// Node 1 introduces itself to a member.
class AdmissionTrial final : public ClusterTrial, cluster::AdmissionHost {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  void Run() override {
    Draw();
    cluster::Admission admission(node_.options, node_.ports, node_.link, node_.identity, *this);
    admission.OnHelloReply(NodeId(1), theirs_, too_old_ ? kNewest - 1 : kNewest);
    for (const auto& [to, message] : node_.sent) {
      done_ += message.has_admit() ? "admit " : "refuse ";
      const v1::Refuse& refuse = message.refuse();
      Expect(std::max(message.admit().store_id(), refuse.store_id()) == theirs_.store_id() &&
                 (!message.has_refuse() || refuse.other_store() == HasOtherStore()),
             "its message names the wrong store");
    }
    if (!node_.halt.ok()) done_ += "halt ";
    const std::string expected = node_.options.peers[1].removed ? "" : AsMember() + AsLeader();
    Expect(done_ == expected, "it should do: " + expected);
  }

  void Draw() {
    SetRestored(restored_, &node_.options);
    node_.identity.peers = "peers";
    node_.options.peers[1].removed = OneIn(20);
    meta_.mutable_topology()->set_revision(OneIn(3) ? 0 : 1);
    meta_.mutable_topology()->set_edited(HasTopology() && OneIn(3));
    if (OneIn(2)) {
      v1::MetaMember& member = *meta_.add_members();
      member.set_node(1);
      member.set_store_id(OneIn(3) ? 7 : 101);
      member.set_has_key(OneIn(2));
    }
    theirs_.set_store_id(101);
    theirs_.set_cluster_id(OneOf<const char*>({"", "", kOurCluster, kOtherCluster}));
    theirs_.set_restored(theirs_.cluster_id().empty() && OneIn(4));
    theirs_.set_bootstrap(OneIn(4));
    theirs_.set_num_shards(OneIn(10) ? 3 : 2);
    theirs_.set_peers(OneIn(5) ? OneOf({"", "others"}) : "peers");
  }

  std::string Situation() const override {
    return absl::StrCat("it did: ", done_, "\n    leads: ", leads_, ", majority: ", has_majority_,
                        ", restored: ", restored_, ", too old: ", too_old_,
                        "\n    peer: ", theirs_.ShortDebugString(),
                        "\n    meta: ", meta_.ShortDebugString());
  }

  bool HasTopology() const { return meta_.topology().revision() != 0; }
  bool IsKnown() const { return !meta_.members().empty(); }
  bool HasOtherStore() const { return IsKnown() && meta_.members(0).store_id() == 7; }
  bool IsNew() const { return theirs_.cluster_id().empty(); }
  bool IsOurs() const { return theirs_.cluster_id() == kOurCluster; }

  bool IsMisconfigured() const {
    const bool differs = theirs_.num_shards() != 2 || theirs_.peers() == "others";
    const bool second_founder =
        theirs_.bootstrap() && IsNew() && !IsKnown() && !meta_.topology().edited();
    return (differs && !(HasTopology() && IsOurs())) || HasOtherStore() || second_founder;
  }

  // Rule A1.
  std::string AsMember() const {
    const bool has_key = IsKnown() && meta_.members(0).has_key();
    const bool welcome = (IsNew() || IsOurs()) && !theirs_.restored() && !too_old_;
    return HasTopology() && !has_key && welcome && !IsMisconfigured() ? "record " : "";
  }

  std::string AsLeader() const {
    if (!leads_ || (HasTopology() && IsOurs() && HasOtherStore())) return "";
    // Only an empty cluster that has never accepted a write gives way.
    const bool gives_way = !has_majority_ && !restored_;
    std::string refusal = IsNew() || has_majority_ ? "refuse " : "";
    if (theirs_.restored()) return gives_way ? "halt " : refusal;
    if (IsMisconfigured()) return refusal;
    if (!IsNew() && !IsOurs()) return gives_way ? "halt " : refusal;
    if (too_old_) return refusal;
    if (HasTopology()) return "";
    if (IsNew()) return "admit ";
    return IsKnown() ? "" : "propose ";
  }

  bool LeadsMeta() const override { return leads_; }
  bool HasMajorityOfPeers() const override { return has_majority_; }
  std::optional<StoreId> MemberStore(NodeId) const override {
    return IsKnown() ? std::optional(StoreId(meta_.members(0).store_id())) : std::nullopt;
  }
  void ProposeMember(NodeId, StoreId) override { done_ += "propose "; }
  uint32_t ClusterVersion() const override { return kNewest; }
  const v1::MetaStateView& Meta() const override { return meta_; }
  void Admit(NodeId, StoreId) override { done_ += "record "; }

  LonePorts node_{rng_.Next(), 3};
  const bool leads_ = !OneIn(6);
  const bool has_majority_ = OneIn(2);
  const bool restored_ = OneIn(3);
  const bool too_old_ = OneIn(6);
  v1::MetaStateView meta_;
  v1::Identity theirs_;
  std::string done_;
};

}  // namespace

std::string TryBootstrap(Random& rng) { return ClusterTrial::Try<BootstrapTrial>(rng); }
std::string TryAdmission(Random& rng) { return ClusterTrial::Try<AdmissionTrial>(rng); }

}  // namespace graphdb::sim
