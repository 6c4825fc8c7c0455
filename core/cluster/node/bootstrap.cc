#include "core/cluster/node/bootstrap.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/cluster/api/repair.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster {
namespace {

// Of the program, not of a cluster.
constexpr uint32_t kQuickFoundingVersion = 11;

std::string DrawClusterId(env::Env& env) {
  Random rng = env.random.Stream("cluster.id", 0);
  std::string id;
  for (size_t i = 0; i < kClusterIdBytes / sizeof(uint64_t); ++i) PutFixed64(&id, rng.Next());
  return id;
}

}  // namespace

std::string PeersText(const NodeOptions& options) {
  std::string text;
  for (const PeerSpec& peer : options.peers) {
    absl::StrAppend(&text, text.empty() ? "" : ",", peer.name, "=", peer.raft_address);
  }
  return text;
}

v1::Identity ToProto(const Identity& identity, bool bootstrap) {
  v1::Identity out;
  out.set_node(identity.node);
  out.set_store_id(identity.store.value());
  // A cluster that is still being written does not exist for others yet.
  if (identity.state == Identity::State::kMember) out.set_cluster_id(identity.cluster_id);
  out.set_num_shards(identity.num_shards);
  out.set_peers(identity.peers);
  out.set_bootstrap(bootstrap);
  return out;
}

bool HoldsRestoredData(const NodeOptions& options, const env::KvReader& engine) {
  // The start checks have already reported a marker that cannot be read.
  const absl::StatusOr<FoundingState> state = options.founding_state(engine);
  return state.ok() && state->restored;
}

bool HoldsRestoredUsers(const NodeOptions& options, const env::KvReader& engine) {
  if (GRAPHDB_MUTANT("rule-A4.founded-with-users")) return false;
  const absl::StatusOr<FoundingState> state = options.founding_state(engine);
  return state.ok() && !state->users.empty();
}

absl::Status CheckAgreement(const Identity& ours, const v1::Identity& theirs) {
  if (ours.num_shards != theirs.num_shards() && !GRAPHDB_MUTANT("rule-I1.shards-differ")) {
    return absl::FailedPreconditionError(absl::StrCat(
        "sharding.num_shards differs: ", ours.node, " has ", ours.num_shards, ", ", theirs.node(),
        " has ", theirs.num_shards(), "; use the same value on every node"));
  }
  const bool comparable = !ours.peers.empty() && !theirs.peers().empty();
  if (comparable && ours.peers != theirs.peers() && !GRAPHDB_MUTANT("rule-I1.peers-differ")) {
    return absl::FailedPreconditionError(absl::StrCat(
        "raft.peers differs: ", ours.node, " has ", ours.peers, "; ", theirs.node(), " has ",
        theirs.peers(), "; use the same list, in the same order, on every node"));
  }
  return absl::OkStatus();
}

Bootstrap::Bootstrap(const NodeOptions& options, env::Env& env, PeerLink& link, Identity& identity,
                     BootstrapHost& host)
    : options_(options),
      env_(env),
      link_(link),
      identity_(identity),
      host_(host),
      survey_(options, env.clock) {}

void Bootstrap::Start() {
  started_ = true;
  switch (identity_.state) {
    case Identity::State::kMember:
      host_.BecameMember();
      return;
    case Identity::State::kFounding:
      host_.WriteFirstState();
      return;
    case Identity::State::kAlone:
      if (options_.bootstrap && options_.peers.size() == 1) {
        DecideToFound();
      } else if (options_.bootstrap) {
        AskPeers();
      } else {
        env_.log.Log(env::LogLevel::kInfo, "bootstrap",
                     "raft.bootstrap is false; waiting to be admitted to a cluster");
        env_.scheduler.After(kSurveyAfter, "bootstrap.survey", [this] { Survey(); });
      }
      return;
  }
}

v1::Identity Bootstrap::Introduction() {
  v1::Identity ours = ToProto(identity_, options_.bootstrap);
  if (identity_.state == Identity::State::kMember) return ours;
  if (!restored_.has_value()) restored_ = HoldsRestoredData(options_, env_.kv);
  ours.set_restored(*restored_);
  return ours;
}

void Bootstrap::SendHellos() {
  for (uint32_t i = 0; i < options_.peers.size(); ++i) {
    if (NodeId(i) == options_.self) continue;
    v1::PeerMessage message;
    *message.mutable_hello()->mutable_identity() = Introduction();
    link_.Send(NodeId(i), std::move(message));
  }
}

// A peer answers over a connection of its own, which takes seconds if this node's address has
// changed. The wait delays nothing, because a cluster does not serve without a majority.
bool Bootstrap::AwaitsAnAnswer() const {
  if (2 * (answered_.size() + 1) > options_.peers.size()) return false;
  for (uint32_t i = 0; i < options_.peers.size(); ++i) {
    const NodeId peer(i);
    if (peer == options_.self || answered_.contains(peer)) continue;
    if (env_.network.IsConnected(peer)) return !GRAPHDB_MUTANT("rule-I1.awaits-answers");
  }
  return false;
}

void Bootstrap::AskPeers() {
  if (identity_.state != Identity::State::kAlone || saving_) return;
  // An empty cluster stops when it meets a restored node, which then founds the real one.
  if (Introduction().restored() && survey_.FindMember() == nullptr) cluster_exists_ = false;
  const bool asked_long_enough = kAskEvery * rounds_ >= kAskPeersFor && !AwaitsAnAnswer();
  if (!cluster_exists_ && (HaveAllAnswered() || asked_long_enough)) {
    DecideToFound();
    return;
  }
  ++rounds_;
  SendHellos();
  env_.scheduler.After(kAskEvery, "bootstrap.ask", [this] { AskPeers(); });
}

void Bootstrap::Survey() {
  if (identity_.state != Identity::State::kAlone) return;
  SendHellos();
  env_.scheduler.After(kSurveyEvery, "bootstrap.survey", [this] {
    if (identity_.state == Identity::State::kAlone) LogWait();
    Survey();
  });
}

void Bootstrap::LogWait() {
  std::string why = survey_.WhyWaiting(Introduction());
  if (why == logged_wait_) return;
  env_.log.Log(env::LogLevel::kWarning, "bootstrap", why);
  logged_wait_ = std::move(why);
}

Reply Bootstrap::AddReasonForWaiting(Reply reply) {
  return [this, reply = std::move(reply)](v1::ClientResponse response) mutable {
    if (response.admin().has_cluster_status()) {
      ExplainWait(response.mutable_admin()->mutable_cluster_status());
    }
    reply(std::move(response));
  };
}

void Bootstrap::ExplainWait(v1::ClusterStatus* status) {
  if (identity_.state != Identity::State::kAlone) return;
  for (int i = 0; i < status->nodes_size(); ++i) {
    const NodeId id(static_cast<uint32_t>(i));
    v1::NodeStatus* const node = status->mutable_nodes(i);
    if (id == options_.self) {
      node->set_note(survey_.WhyWaiting(Introduction()));
    } else if (const v1::Identity* peer = survey_.Find(id)) {
      node->set_health(v1::NODE_FORMING);
      node->set_store_id(peer->store_id());
    }
  }
}

void Bootstrap::OnHello(NodeId from, const v1::PeerMessage& message) {
  if (message.has_hello()) {
    v1::PeerMessage reply;
    *reply.mutable_hello_reply()->mutable_identity() = Introduction();
    link_.Send(from, std::move(reply));
    OnReply(from, message.hello().identity(), message.newest_version());
  } else if (message.has_hello_reply()) {
    OnReply(from, message.hello_reply().identity(), message.newest_version());
  } else if (message.has_admit()) {
    OnAdmit(from, message.admit());
  } else if (message.has_refuse()) {
    OnRefuse(message.refuse());
  }
}

void Bootstrap::OnReply(NodeId from, const v1::Identity& theirs, uint32_t newest) {
  if (identity_.state != Identity::State::kAlone) return;
  survey_.Record(from, theirs);
  // Two nodes that are both waiting cannot tell whose config is wrong. The founder's decides.
  if (!options_.bootstrap && !theirs.bootstrap() && theirs.cluster_id().empty()) return;
  const absl::Status agreement = CheckAgreement(identity_, theirs);
  if (!agreement.ok()) {
    Stop(agreement);
    return;
  }
  if (!options_.bootstrap) return;
  if (!theirs.cluster_id().empty() && !GRAPHDB_MUTANT("rule-I1.ask-first")) {
    if (!cluster_exists_) LogWait();
    cluster_exists_ = true;
  } else if (theirs.bootstrap()) {
    // A restored node goes on, but gives the other founder time to hear of it and stop.
    const bool prevails = Introduction().restored() && !theirs.restored();
    if (!prevails) StopAsSecondFounder(theirs);
    return;
  }
  answered_[from] = shard::VersionOf(newest);
  if (FoundsQuickly() && started_ && !saving_ && !cluster_exists_ && HaveAllAnswered())
    DecideToFound();
}

// The simulator runs this program as earlier releases, too.
bool Bootstrap::FoundsQuickly() const { return options_.newest_version >= kQuickFoundingVersion; }

void Bootstrap::StopAsSecondFounder(const v1::Identity& theirs) {
  std::string advice =
      "only one node founds the cluster. Keep it on the node where a snapshot was restored, or "
      "else on any one node; set it to false on the others and start the stopped nodes again";
  if (theirs.restored() && Introduction().restored()) {
    advice = absl::StrCat("both hold a restored snapshot, but a cluster is founded from only one. ",
                          "To use the one on ", theirs.node(), ", ",
                          EmptyFoldersAdvice(identity_.node), " and start the stopped nodes again");
  } else if (theirs.restored()) {
    advice = absl::StrCat(theirs.node(), " holds a restored snapshot and founds the cluster. ",
                          "Set raft.bootstrap to false on ", identity_.node, " and start it again");
  }
  Stop(absl::FailedPreconditionError(absl::StrCat("raft.bootstrap is true on both ", identity_.node,
                                                  " and ", theirs.node(), "; ", advice)));
}

void Bootstrap::OnAdmit(NodeId from, const v1::Admit& admit) {
  // Before the start the log is not open yet, and a member's groups write to it.
  if (!started_ || saving_ || admit.cluster_id().size() != kClusterIdBytes) return;
  const v1::MemberRecord& record = admit.record();
  const auto self = static_cast<int>(record.self());
  const bool has_record = !record.cluster_key().empty() && self >= 0 &&
                          self < record.roster_size() &&
                          record.roster(self).name() == identity_.node;
  if (admit.has_record() && !has_record) return;
  // It may have been admitted just before the cluster made its key.
  const bool lacks_key = identity_.state == Identity::State::kMember && has_record &&
                         identity_.cluster_id == admit.cluster_id() &&
                         identity_.record.cluster_key().empty();
  if (identity_.state != Identity::State::kAlone && !lacks_key) return;
  if (has_record && !shard::Features{options_.newest_version}.membership) return;
  // Joining would replace the restored data. A leader of an older version does not know that.
  if (Introduction().restored()) return;
  // It may have been sent to the store that was lost: this one is no member.
  const bool meant = admit.store_id() == identity_.store.value();
  if (!meant && !GRAPHDB_MUTANT("rule-I1.admits-any-store")) return;
  identity_.state = Identity::State::kMember;
  identity_.cluster_id = admit.cluster_id();
  env_.log.Log(env::LogLevel::kInfo, "bootstrap",
               absl::StrCat("admitted to cluster ", absl::BytesToHexString(admit.cluster_id()),
                            " by ", options_.peers[from.value()].name));
  identity_.record = record;
  host_.AdoptRecord();
  if (!lacks_key) Save([this] { host_.BecameMember(); });
}

void Bootstrap::OnRefuse(const v1::Refuse& refuse) {
  if (refuse.store_id() != identity_.store.value()) return;
  // A member is refused by another cluster, which has a majority of its peers, or by
  // its own, which has admitted another disk in its place. While it is being admitted it
  // is no longer alone: `saving_` has set the state.
  const bool of_a_cluster =
      identity_.state == Identity::State::kMember && refuse.cluster_id().size() == kClusterIdBytes;
  const bool by_another = of_a_cluster && refuse.cluster_id() != identity_.cluster_id &&
                          !GRAPHDB_MUTANT("rule-I1.stop-on-other-cluster");
  const bool by_its_own = of_a_cluster && refuse.cluster_id() == identity_.cluster_id &&
                          (refuse.other_store() || refuse.cluster_version() != 0);
  if (identity_.state != Identity::State::kAlone && !by_another && !by_its_own) return;
  if (refuse.cluster_version() != 0) {
    const absl::Status too_old = shard::CheckClusterVersion(
        "refused: the cluster", refuse.cluster_version(), options_.newest_version);
    // One that knows it has come after the one that is meant.
    if (!too_old.ok()) Stop(too_old);
    return;
  }
  const absl::Status why =
      absl::FailedPreconditionError(absl::StrCat("refused by the cluster: ", refuse.reason()));
  Stop(refuse.replaced() && !by_another ? MarkReplaced(why) : why);
}

void Bootstrap::DecideToFound() {
  if (FoundsQuickly()) {
    uint32_t version = HaveAllAnswered() ? options_.newest_version : shard::kFirstClusterVersion;
    for (const auto& [peer, newest] : answered_) version = std::min(version, newest);
    founding_version_ = version;
  }
  identity_.state = Identity::State::kFounding;
  identity_.cluster_id = DrawClusterId(env_);
  env_.log.Log(env::LogLevel::kInfo, "bootstrap",
               absl::StrCat("founding cluster ", absl::BytesToHexString(identity_.cluster_id)));
  Save([this] { host_.WriteFirstState(); });
}

void Bootstrap::Founded() {
  GRAPHDB_CHECK(identity_.state == Identity::State::kFounding);
  identity_.state = Identity::State::kMember;
  Save([this] { host_.BecameMember(); });
}

void Bootstrap::Save(absl::AnyInvocable<void()> then) {
  saving_ = true;
  SaveIdentity(env_.disk, identity_, [this, then = std::move(then)](absl::Status status) mutable {
    saving_ = false;
    if (!status.ok()) {
      env_.process.Halt(status);
      return;
    }
    then();
  });
}

void Bootstrap::Stop(const absl::Status& reason) {
  env_.log.Log(env::LogLevel::kError, "bootstrap", reason.message());
  env_.process.Halt(reason);
}

}  // namespace graphdb::cluster
