#include "core/cluster/node/node.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/admin/admin.h"
#include "core/cluster/admin/import_yield.h"
#include "core/cluster/admin/rebuild.h"
#include "core/cluster/loops/gateways.h"
#include "core/cluster/members/gray_watch.h"
#include "core/cluster/members/membership.h"
#include "core/cluster/members/outage_watch.h"
#include "core/cluster/members/presence.h"
#include "core/cluster/members/readiness.h"
#include "core/cluster/members/replica_keeper.h"
#include "core/cluster/members/self_repair.h"
#include "core/cluster/members/steward.h"
#include "core/cluster/node/admission.h"
#include "core/cluster/node/bootstrap.h"
#include "core/cluster/node/client_gate.h"
#include "core/cluster/node/condition.h"
#include "core/cluster/node/drain.h"
#include "core/cluster/node/first_state.h"
#include "core/cluster/node/founder.h"
#include "core/cluster/node/handover.h"
#include "core/cluster/node/start_checks.h"
#include "core/cluster/node/stored_users.h"
#include "core/cluster/node/upgrade.h"
#include "core/cluster/node/write_room.h"
#include "core/cluster/peer/identity.h"
#include "core/cluster/peer/peer_link.h"
#include "core/cluster/replica/damage.h"
#include "core/cluster/replica/disk_watch.h"
#include "core/cluster/replica/group_table.h"
#include "core/cluster/replica/kv_guard.h"
#include "core/cluster/replica/staged_snapshot.h"
#include "core/cluster/schema/commands.h"
#include "core/cluster/scrub/scrubber.h"
#include "core/cluster/statement/access.h"
#include "core/cluster/topology/roster.h"
#include "core/cluster/topology/router.h"

namespace graphdb::cluster {
namespace {

// A deadline that is past, and stays so for another reason, doesn't spin.
constexpr Duration kTickMin = Duration::Milliseconds(5);

}  // namespace

class Node::Impl final : public PeerHandler,
                         public BootstrapHost,
                         public AdmissionHost,
                         public RouterHost,
                         public ControlHost {
 public:
  Impl(NodeOptions options, env::Env& env);

  absl::Status Start();
  ClientGate& gate() { return gate_; }
  Drainer& drainer() { return drainer_; }
  Gateways& gateways() { return gateways_; }
  const RecordCache& records() const { return guarded_.records(); }
  GroupTable& groups() { return groups_; }
  const scrub::Scrubber& scrubber() const { return scrubber_; }
  void HandLeadership(ShardId group, NodeId to);
  StoreId member_store() const { return identity_.member_store(); }
  bool ready() const;
  bool shards_serve() const { return readiness_.FormingShards().empty(); }
  std::string WhyNotReady() const;
  const control::Context& context() const { return admin_.context(); }

  // PeerHandler and ControlHost
  bool declines_leadership() const override { return drainer_.started() || !IsFit(); }
  bool holds_version() const override;

  // PeerHandler
  void OnDeclines(NodeId from) override { membership_.NoteDeclines(from); }
  uint32_t newest_version() const override { return options_.newest_version; }
  void OnNewest(NodeId from, uint32_t newest) override { upgrade_.NoteNewest(from, newest); }
  void OnRaftMessage(NodeId from, absl::string_view bytes) override {
    groups_.OnRaftMessage(from, bytes);
  }
  void OnValidEntries(const v1::ValidEntries& entries) override { groups_.OnValidEntries(entries); }
  void OnHello(NodeId from, const v1::PeerMessage& message) override;
  void OnStranger(NodeId from, const v1::PeerMessage& message) override;
  bool Accepts(NodeId from, StoreId store) override;
  void OnPresence(NodeId from, StoreId store, const v1::Presence& presence) override;
  void OnSnapshotPiece(NodeId from, v1::SnapshotPiece piece) override {
    groups_.OnSnapshotPiece(from, piece);
  }
  void OnSnapshotAck(NodeId from, const v1::SnapshotAck& ack) override {
    groups_.OnSnapshotAck(from, ack);
  }
  void OnLinkProbe(NodeId from, const v1::LinkProbe& probe) override {
    gray_.links().OnProbe(from, probe);
  }
  void OnRequest(NodeId from, StoreId store, RpcRequest request) override;
  // BootstrapHost
  void WriteFirstState() override;
  void WriteVerifiedFirstState();
  void BecameMember() override;
  void AdoptRecord() override;
  // AdmissionHost
  bool LeadsMeta() const override { return groups_.LeadsMeta(); }
  bool HasMajorityOfPeers() const override { return groups_.HasMajorityOfPeers(); }
  std::optional<StoreId> MemberStore(NodeId node) const override;
  void ProposeMember(NodeId node, StoreId store) override {
    groups_.meta_host()->ProposeMember(node, store);
  }
  uint32_t ClusterVersion() const override { return Meta().cluster_version(); }
  void Admit(NodeId node, StoreId store) override { steward_.Admit(node, store); }
  // RouterHost
  NodeId LeaderOf(ShardId group) const override;
  void ServeLocally(ShardId group, std::string body,
                    absl::AnyInvocable<void(RpcResponse)> reply) override {
    Serve(group, body, {}, std::move(reply));
  }
  Term TermOf(ShardId group) const override;
  const shard::ShardMap& Map() const override { return groups_.map(); }
  const v1::MetaStateView* KnownMeta() const override { return &Meta(); }
  bool Hears(NodeId node) const override { return membership_.Hears(node); }
  bool HasFaultyLink(NodeId node) const override { return gray_.links().IsFaulty(node); }
  bool IsCutOff() const override { return gray_.links().cut_off(); }
  // ControlHost
  v1::NodeFitness fitness() const override { return gray_.fitness().verdict(); }
  bool groups_started() const override { return groups_.started(); }
  bool draining() const override { return drainer_.started(); }
  const v1::MetaStateView& Meta() const override { return groups_.meta(); }
  const GroupHost* Group(ShardId group) const override { return groups_.Find(group); }
  const storage::AdjacencyCache& Adjacency() const override { return groups_.adjacency(); }
  void VisitHosts(absl::FunctionRef<void(const GroupHost&)> visit) const override {
    groups_.VisitHosts(visit);
  }
  uint64_t LogBytes() const override { return groups_.log().total_bytes(); }
  uint64_t LogSegments() const override { return groups_.log().segment_count(); }
  void CompactLog(absl::AnyInvocable<void(absl::Status)> done) override {
    groups_.CompactLog(std::move(done));
  }
  const std::string* AnnouncedRole(ShardId shard) const override {
    return presence_.LiveRoleOf(shard);
  }
  std::string Ailment() const override { return condition_.Ailment(); }
  bool HasStoppedAsOutdated(NodeId node) const override {
    return presence_.HasStoppedAsOutdated(node);
  }
  void ExpectUsers(uint64_t revision) override { gate_.ExpectUsers(revision); }
  uint64_t stored_users() const override { return stored_users_.revision(); }
  absl::Status ForceAlone(ShardId group, Term term, std::string command) override;
  txn::TransactionManager& transactions() override { return gateways_.own().transactions(); }
  v1::UpgradeHold upgrade_hold() const override { return roster_.upgrade_hold(); }
  void MergeHold(const v1::UpgradeHold& hold, absl::AnyInvocable<void()> saved) override {
    roster_.MergeHold(hold, std::move(saved));
  }
  std::vector<v1::Outage> Outages() const override { return outages_.outages(); }
  std::string RepairNote() const override;
  v1::Damage DamageOf(NodeId node) const override {
    return presence_.DamageOf(node, MemberStore(node).value_or(StoreId()));
  }

 private:
  void Receive(NodeId from, absl::string_view message, bool has_key);
  void Serve(ShardId group, const std::string& body, const raft::Witness& witness,
             absl::AnyInvocable<void(RpcResponse)> reply);
  Task<v1::NodeResponse> ServeAtGateways(v1::NodeRequest request);
  void OpenLog();
  void OnLogOpen(absl::StatusOr<raft::RecoveredLog> recovered);
  void StartGroups();
  void OnMeta();
  bool IsFit() const { return condition_.IsFitToLead(); }
  void Tick();
  void SlowTick();

  NodeOptions options_;
  GuardedEnv guarded_;
  env::Env& env_;
  Identity identity_;
  Roster roster_{options_, env_, identity_};
  PeerLink link_{env_, identity_, *this};
  Router router_{options_, env_, link_, *this};
  GroupTable groups_{options_, env_, identity_, link_, router_, [this] { OnMeta(); }};
  StoredUsers stored_users_{groups_, roster_};
  Bootstrap bootstrap_{options_, env_, link_, identity_, *this};
  Admission admission_{options_, env_, link_, identity_, *this};
  Presence presence_{options_, env_, identity_, link_, roster_, groups_};
  OutageWatch outages_{options_, env_};
  Steward steward_{options_, env_, link_, router_, roster_, groups_, outages_};
  ReplicaKeeper keeper_{env_, router_, roster_, groups_};
  Membership membership_{options_, env_, router_, presence_.vitals()};
  const std::function<void(GroupHost&)> advance_members_ = [this](GroupHost& group) {
    if (!drainer_.started() && !group.muted()) membership_.Advance(group, Meta(), IsFit());
  };
  Founder founder_{env_, groups_, admission_, keeper_, advance_members_};
  Upgrade upgrade_{options_, env_};
  GrayWatch gray_{options_, env_, link_, groups_, presence_, membership_};
  DiskWatch disk_{options_, env_};
  Readiness readiness_{groups_};
  Gateways gateways_{options_, env_, router_};
  Admin admin_{{options_, env_, identity_, router_, *this, groups_.background()}};
  scrub::Scrubber scrubber_{admin_.context(), guarded_.guard(), roster_, presence_, groups_};
  admin::AutoRebuild auto_rebuild_{admin_.context()};
  Handover handover_{groups_, membership_};
  Drainer drainer_{
      env_, [this] { return handover_.Step(gateways_.AreIdle() && gate_.past_reads() == 0); }};
  const Condition condition_{scrubber_, disk_, gray_, readiness_, drainer_};
  ClientGate gate_{{roster_, groups_, bootstrap_, presence_, gateways_, admin_, drainer_}};

  raft::RecoveredLog recovered_;
  // A store id that a crash could still lose must not be known to any peer.
  bool store_unsaved_ = false;
  bool started_as_member_ = false;
};

Node::Impl::Impl(NodeOptions options, env::Env& env)
    : options_(std::move(options)), guarded_(env), env_(guarded_.get()) {
  gateways_.Attach(admin_.context(),
                   {&schema::MakeCommands, [this] { return gate_.Admission(); },
                    [this](v1::ErrorInfo* error) { gate_.clients().ExplainRedirect(error); },
                    admin::MakeWayForWrites(admin_.context())});
}

// ---- start -----------------------------------------------------------------

absl::Status Node::Impl::Start() {
  GRAPHDB_CHECK_LT(options_.self.value(), options_.peers.size());
  GRAPHDB_ASSIGN_OR_RETURN(std::optional<Identity> stored, LoadIdentity(env_.disk));
  if (!stored.has_value()) GRAPHDB_RETURN_IF_ERROR(CheckNoLog(options_, env_.disk, env_.kv));
  if (stored.has_value()) {
    GRAPHDB_RETURN_IF_ERROR(CheckIdentity(options_, *stored));
    identity_ = *std::move(stored);
    if (!scrubber_.DistrustsFiles()) GRAPHDB_RETURN_IF_ERROR(CheckVersions(options_, env_.kv));
  }
  if (identity_.state != Identity::State::kMember &&
      !GRAPHDB_MUTANT("rule-M1.unfinished-refused")) {
    // Before anything is written: the restore can still be finished here.
    GRAPHDB_RETURN_IF_ERROR(CheckRestored(options_, env_.kv));
  }
  // No client is served before the cluster has been founded with these users (rule A4).
  if (!scrubber_.DistrustsFiles() && HoldsRestoredUsers(options_, env_.kv)) gate_.ExpectUsers(1);
  if (identity_.store.value() == 0) {
    store_unsaved_ = !GRAPHDB_MUTANT("rule-I1.store-saved-first");
    Random rng = env_.random.Stream("cluster.store", 0);
    identity_.store = StoreId(rng.Next() | 1);  // never 0
    identity_.node = options_.peers[options_.self.value()].name;
  }
  if (identity_.state == Identity::State::kAlone) {
    identity_.num_shards = options_.num_shards;
    identity_.peers = PeersText(options_);
  }
  ++identity_.starts;
  started_as_member_ = identity_.state == Identity::State::kMember;
  roster_.Adopt();
  groups_.beats().Start();
  env_.network.SetReceiver(
      [this](NodeId from, const std::string& message) { Receive(from, message, true); });
  env_.network.SetStrangerReceiver(
      [this](NodeId from, const std::string& message) { Receive(from, message, false); });
  env_.kv.SetDurableListener(
      [this](ShardId shard, LogIndex through) { groups_.OnEngineDurable(shard, through); });
  SaveIdentity(env_.disk, identity_, [this](absl::Status status) {
    if (!status.ok()) return env_.process.Halt(status);
    store_unsaved_ = false;
    scrubber_.Load();
    if (!scrubber_.DistrustsFiles()) return OpenLog();
    scrubber_.CheckBeforeStart([this] {
      const absl::Status versions = CheckVersions(options_, env_.kv);
      if (!versions.ok()) return env_.process.Halt(versions);
      if (HoldsRestoredUsers(options_, env_.kv)) gate_.ExpectUsers(1);
      OpenLog();
    });
  });
  return absl::OkStatus();
}

void Node::Impl::OpenLog() {
  groups_.log().Open([this](absl::StatusOr<raft::RecoveredLog> log) { OnLogOpen(std::move(log)); });
}

void Node::Impl::OnLogOpen(absl::StatusOr<raft::RecoveredLog> recovered) {
  if (!recovered.ok()) return scrubber_.HaltForLog(recovered.status());
  recovered_ = *std::move(recovered);
  if (!recovered_.groups.empty() && identity_.state == Identity::State::kAlone) {
    return env_.process.Halt(absl::FailedPreconditionError(
        "the log holds groups, the identity belongs to no cluster: not this node's folder"));
  }
  if (identity_.state == Identity::State::kMember) {
    const absl::Status whole = CheckLogAgainstEngine(options_, recovered_, env_.kv);
    if (!whole.ok()) return env_.process.Halt(whole);
  }
  RemoveCutOffSnapshots(env_.disk, recovered_);
  Tick();
  SlowTick();
  bootstrap_.Start();
}

// Idempotent: a crash before the identity says kMember runs it again.
void Node::Impl::WriteFirstState() {
  if (!HoldsRestoredData(options_, env_.kv)) return WriteVerifiedFirstState();
  PrepareRestoredData(options_, env_, [this] { WriteVerifiedFirstState(); });
}

void Node::Impl::WriteVerifiedFirstState() {
  raft::LogBatch batch;
  const absl::Status made = MakeFirstState(options_, identity_.store, env_.kv, &recovered_, &batch);
  if (!made.ok()) return env_.process.Halt(made);
  groups_.Flush([this, batch = std::move(batch)](absl::Status flushed) mutable {
    if (!flushed.ok()) return env_.process.Halt(flushed);
    groups_.log().Append(std::move(batch), [this](absl::Status appended) {
      if (appended.ok()) bootstrap_.Founded();
    });
  });
}

void Node::Impl::AdoptRecord() {
  roster_.Adopt();
  if (groups_.started()) return roster_.SaveNewKey();
  if (!GRAPHDB_MUTANT("rule-A2.key-saved-first")) roster_.set_key_unsaved(true);
}

void Node::Impl::BecameMember() {
  roster_.set_key_unsaved(false);
  env_.log.Log(env::LogLevel::kInfo, "cluster",
               absl::StrCat(identity_.node, " is in cluster ",
                            absl::BytesToHexString(identity_.cluster_id)));
  // A store that has never run before has promised nothing.
  if (identity_.starts == 1) return StartGroups();
  presence_.CheckStore(recovered_.sequence, [this] { StartGroups(); });
}

void Node::Impl::StartGroups() {
  const absl::Status started = groups_.Start(std::exchange(recovered_.groups, {}));
  if (!started.ok()) return env_.process.Halt(started);
  scrubber_.RestrictReplicas();
  keeper_.ResumeDeletions();
  admission_.Start();
  if (const auto version = bootstrap_.founding_version()) founder_.Start(*version);
}

void Node::Impl::OnMeta() {
  roster_.Follow(Meta());
  stored_users_.Follow();
  gateways_.Refresh();
}

// ---- time ------------------------------------------------------------------

void Node::Impl::Tick() {
  const Instant due = groups_.Tick();
  gray_.Tick();
  presence_.Tick(disk_.low());
  gateways_.Refresh();
  env_.scheduler.After(std::max(due - env_.clock.Monotonic(), kTickMin), "node.tick",
                       [this] { Tick(); });
}

void Node::Impl::SlowTick() {
  env_.scheduler.After(Membership::kPeriod, "node.slow_tick", [this] { SlowTick(); });
  groups_.log().Tick();
  gateways_.Tick();
  gray_.Look();
  disk_.Look();
  // Readiness follows the disk at once, so the check of writes must not wait for the next tick.
  if (disk_.low() != presence_.IsDiskLow(options_.self)) presence_.Tick(disk_.low());
  gateways_.Refresh();
  groups_.SetTakesData(!disk_.at_reserve(), disk_.low() && LacksRoom(admin_.context(), presence_));
  groups_.Maintain(advance_members_);
  scrubber_.Tick();
  if (groups_.meta_host() == nullptr) return;
  // A node that waits to be admitted is silent between its greetings.
  outages_.Tick(Membership::kPeriod, [this](NodeId node) {
    return Hears(node) && shard::FindMember(Meta(), node) != nullptr;
  });
  if (auto marks = groups_.meta_host()->marks().TakeDueRequest(LeadsMeta())) {
    Spawn(router_.AskMeta(*std::move(marks)), [](const absl::StatusOr<v1::MetaResponse>&) {});
  }
  if (LeadsMeta() && HasMajorityOfPeers()) {
    const std::optional<uint32_t> next = holds_version() ? std::nullopt : upgrade_.Next(Meta());
    if (next.has_value()) groups_.meta_host()->ProposeVersion(*next);
    admin_.TickAsMetaLeader();
    auto_rebuild_.Tick();
  }
  steward_.Tick();
  readiness_.Tick();
  if (HasMajorityOfPeers()) keeper_.Tick();
  groups_.TickShards(upgrade_.OfShards(Meta(), router_.ClusterVersion()));
}

// ---- peers -----------------------------------------------------------------

void Node::Impl::Receive(NodeId from, absl::string_view message, bool has_key) {
  if (from.value() >= options_.peers.size() || store_unsaved_) return;
  if (!has_key && roster_.record().key_enforced() && !GRAPHDB_MUTANT("rule-A2.key-required")) {
    return link_.OnStranger(from, message);
  }
  membership_.NoteHeard(from);
  link_.OnMessage(from, message);
  gateways_.Refresh();
}

bool Node::Impl::Accepts(NodeId from, StoreId store) {
  if (!roster_.IsRetired(from, store) || GRAPHDB_MUTANT("rule-P4.retired-is-ignored")) return true;
  steward_.Dismiss(from, store);
  return false;
}

void Node::Impl::OnHello(NodeId from, const v1::PeerMessage& message) {
  const bool greets = message.has_hello() || message.has_hello_reply();
  const v1::Identity& theirs =
      message.has_hello() ? message.hello().identity() : message.hello_reply().identity();
  if (greets && !Accepts(from, StoreId(theirs.store_id()))) return;
  bootstrap_.OnHello(from, message);
  // A node that waits to be admitted also sends Hello.
  const bool applies = message.has_hello() && HasTopology(Meta()) && theirs.cluster_id().empty();
  if (groups_.started() && (message.has_hello_reply() || applies)) {
    admission_.OnHelloReply(from, theirs, shard::VersionOf(message.newest_version()));
  }
}

void Node::Impl::OnStranger(NodeId from, const v1::PeerMessage& message) {
  // Only a cluster that has never accepted a write gives way to another one (rule I1).
  const bool may_give_way = groups_.MetaVoters() > 0 && !HasMajorityOfPeers() &&
                            message.refuse().cluster_id() != identity_.cluster_id;
  if (!message.has_refuse() || may_give_way || GRAPHDB_MUTANT("rule-A2.stranger-cannot-halt")) {
    OnHello(from, message);
  }
}

void Node::Impl::OnPresence(NodeId from, StoreId store, const v1::Presence& presence) {
  presence_.OnPresence(from, store, presence);
  const bool of_copy = presence_.IsOfCopy(from, presence);
  if (presence.has_own() && !of_copy) outages_.NoteProcess(from, presence.own().process());
  steward_.OnPresence(from, store, presence, of_copy);
}

void Node::Impl::OnRequest(NodeId from, StoreId store, RpcRequest request) {
  auto reply = [this, from, id = request.id](RpcResponse&& response) {
    response.id = id;
    link_.Respond(from, std::move(response));
  };
  if (request.pass_on) {
    router_.PassOn(std::move(request), std::move(reply));
    return;
  }
  const raft::Witness witness{ReplicaId(store.value()), request.term};
  Serve(request.group, request.body, witness, std::move(reply));
}

void Node::Impl::Serve(ShardId group, const std::string& body, const raft::Witness& witness,
                       absl::AnyInvocable<void(RpcResponse)> reply) {
  if (group != kNodeGroup) return groups_.Serve(group, body, witness, std::move(reply));
  v1::NodeRequest request;
  if (!request.ParseFromString(body)) return groups_.Serve(group, body, witness, std::move(reply));
  auto finish = [reply = std::move(reply)](const v1::NodeResponse& answer) mutable {
    reply({.body = answer.SerializeAsString()});
  };
  if (request.has_statements() || request.has_write()) {
    return Spawn(ServeAtGateways(std::move(request)), std::move(finish));
  }
  if (request.has_scrub()) return scrubber_.Serve(request.scrub(), std::move(finish));
  admin_.Serve(std::move(request), std::move(finish));
}

Task<v1::NodeResponse> Node::Impl::ServeAtGateways(v1::NodeRequest request) {
  v1::NodeResponse answer;
  if (request.has_write()) {
    *answer.mutable_write() =
        co_await gateways_.Serve(std::move(*request.mutable_write()), ready());
  } else {
    *answer.mutable_statements() = co_await gateways_.Serve(request.statements());
  }
  co_return answer;
}

std::optional<StoreId> Node::Impl::MemberStore(NodeId node) const {
  const v1::MetaMember* const member = shard::FindMember(Meta(), node);
  return member == nullptr ? std::nullopt : std::optional(StoreId(member->store_id()));
}

NodeId Node::Impl::LeaderOf(ShardId group) const {
  const GroupHost* host = Group(group);
  const NodeId leader = host == nullptr ? kNoNode : host->leader_node();
  return leader != kNoNode ? leader : presence_.LeaderOf(group);
}

Term Node::Impl::TermOf(ShardId group) const {
  const GroupHost* host = Group(group);
  return host != nullptr && host->running() ? host->raft()->term() : Term();
}

absl::Status Node::Impl::ForceAlone(ShardId group, Term term, std::string command) {
  GroupHost* const host = groups_.Find(group);
  if (host == nullptr) return absl::FailedPreconditionError("no such replica");
  return host->ForceAlone(term, std::move(command));
}

// ---- clients ---------------------------------------------------------------

bool Node::Impl::ready() const {
  return groups_.started() && !drainer_.started() && HasMajorityOfPeers() &&
         LeaderOf(kMetaGroup) != kNoNode && !Map().empty();
}

// A cluster that is being founded has no release to go back to, so upgrade.hold spares it.
bool Node::Impl::holds_version() const {
  const v1::UpgradeHold& hold = roster_.upgrade_hold();
  const uint32_t reached = std::max(hold.finalized_version(), Meta().cluster_version());
  const bool by_config =
      options_.holds_upgrade && started_as_member_ && reached < options_.newest_version;
  return (hold.revision() % 2 == 1 || by_config) && !GRAPHDB_MUTANT("rule-V2.holds");
}

std::string Node::Impl::RepairNote() const {
  if (std::string note = auto_rebuild_.note(); !note.empty()) return note;
  const RepairStep step =
      NextRepairStep(Meta(), [this](NodeId node) { return outages_.SilenceOf(node); });
  return step.next.has_value() ? "" : step.note;
}

std::string Node::Impl::WhyNotReady() const {
  // A learner never campaigns, so it remembers a leader that has died.
  const NodeId leader = LeaderOf(kMetaGroup);
  return condition_.WhyNotReady(
      leader != kNoNode &&
      (Hears(leader) || outages_.SilenceOf(leader) < OutageWatch::kOutageAfter));
}

void Node::Impl::HandLeadership(ShardId group, NodeId to) {
  GroupHost* const host = groups_.Find(group);
  if (host != nullptr && host->is_leader()) membership_.HandTo(*host, to);
}

// ---- Node ------------------------------------------------------------------

Node::Node(NodeOptions options, env::Env& env)
    : impl_(std::make_unique<Impl>(std::move(options), env)) {}
Node::~Node() = default;

absl::Status Node::Start() { return impl_->Start(); }

void Node::HandleClient(v1::ClientRequest request, Reply reply, Backlog backlog,
                        const Principal& principal) {
  impl_->gate().Handle(std::move(request), std::move(reply), std::move(backlog), principal);
}

bool Node::has_users() const {
  return impl_->gate().KnowsUsers() && !impl_->Meta().users().users().empty();
}

bool Node::serves_everybody() const { return impl_->gate().KnowsUsers() && !has_users(); }

std::optional<std::string> Node::PasswordHash(const std::string& user) const {
  const v1::User* const found = FindUser(impl_->Meta().users(), user);
  return found == nullptr ? std::nullopt : std::optional(found->password_hash());
}

void Node::Drain(Duration limit, absl::AnyInvocable<void()> done) {
  impl_->drainer().Start(limit, std::move(done));
}

void Node::HandLeadership(ShardId group, NodeId to) { impl_->HandLeadership(group, to); }
StoreId Node::member_store() const { return impl_->member_store(); }
bool Node::ready() const { return impl_->ready(); }
bool Node::shards_serve() const { return impl_->shards_serve(); }
std::string Node::WhyNotReady() const { return impl_->WhyNotReady(); }
v1::NodeScrub Node::scrub() const { return impl_->scrubber().Describe(); }
const control::Context& Node::context() const { return impl_->context(); }

void Node::CheckLoops() const { impl_->gate().CheckLoops(); }
Gateways& Node::gateways() const { return impl_->gateways(); }

MemoryView Node::memory() const {
  MemoryView view{impl_->Meta(), impl_->Adjacency(), impl_->groups().nodes(), impl_->records()};
  impl_->VisitHosts(
      [&](const GroupHost& host) { view.installs_snapshot |= host.installs_snapshot(); });
  AddTransactions(&view);
  return view;
}

void Node::VisitGroups(absl::FunctionRef<void(const GroupView&)> visit) const {
  impl_->groups().VisitGroups(/*stepped_alone=*/false, visit);
}

void Node::VisitStepped(absl::FunctionRef<void(const GroupView&)> visit) {
  impl_->groups().VisitGroups(/*stepped_alone=*/true, visit);
}

}  // namespace graphdb::cluster
