// What a node keeps about itself: the identity file as docs/formats/identity.md describes it, the
// checks of its folders at the start, and its roster across restarts.
#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/escaping.h"
#include "core/base/coding.h"
#include "core/base/crc32c.h"
#include "core/cluster/node/start_checks.h"
#include "core/cluster/replica/applied_record.h"
#include "core/cluster/topology/roster.h"
#include "core/raft/log/block.h"
#include "core/shard/records.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/cluster_trials/lone_ports.h"
#include "sim/cluster_trials/trial.h"

namespace graphdb::sim {
namespace {

using Code = absl::StatusCode;
using cluster::Identity;

constexpr uint32_t kNewest = shard::kNewestClusterVersion;

class IdentityFileTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  enum Flaw : uint8_t {
    kMagic,
    kChecksum,
    kCutFile,
    kCutBody,
    kLongBody,
    kState,
    kStore,
    kClusterId,
    kRecord,
    kFormat,
    kNone,
  };

  void Run() override {
    const auto flaw = static_cast<Flaw>(std::min<uint32_t>(Below(kNone + 5), kNone));
    Identity& identity = node_.identity;
    identity.state = static_cast<Identity::State>(flaw == kState ? 4 * Below(2) : 1 + Below(3));
    if (flaw == kStore) identity.store = StoreId();
    if (flaw == kClusterId || OneIn(3)) identity.cluster_id = flaw == kClusterId ? "short" : "";
    const auto format = static_cast<uint16_t>(flaw == kRecord ? 3 : 1 + Below(3));
    if (format >= 2) identity.starts = 1 + Below(100);
    if (format == 3) identity.record.add_roster()->set_name(identity.node);
    if (flaw == kRecord) identity.record.set_self(1);
    file_ = Frame(Body(flaw == kFormat ? OneOf<uint16_t>({0, 4}) : format, flaw), flaw);
    node_.platter.Install("identity", file_);
    const absl::StatusOr<std::optional<Identity>> read = cluster::LoadIdentity(node_.disk);
    if (flaw != kNone) {
      Expect(
          read.status().code() == (flaw == kFormat ? Code::kFailedPrecondition : Code::kDataLoss),
          "an invalid file is accepted, or refused with the wrong error");
    } else if (Expect(read.ok() && *read == identity, "a valid file is misread")) {
      ReplaceOnFaultyDisk();
    }
  }

  std::string Situation() const override { return "file: " + absl::BytesToHexString(file_); }

  std::string Body(uint16_t format, Flaw flaw) {
    const Identity& identity = node_.identity;
    std::string body;
    PutFixed16(&body, format);
    body.push_back(static_cast<char>(identity.state));
    PutFixed64(&body, identity.store.value());
    PutBytes(&body, identity.node);
    PutBytes(&body, identity.cluster_id);
    PutFixed16(&body, identity.num_shards);
    PutBytes(&body, identity.peers);
    if (format >= 2) PutFixed64(&body, identity.starts);
    const bool garbled = flaw == kRecord && OneIn(2);
    if (format >= 3) PutBytes(&body, garbled ? "\xff" : identity.record.SerializeAsString());
    if (flaw == kCutBody) body.resize(Below(body.size()));
    if (flaw == kLongBody) body.push_back('\0');
    return body;
  }

  std::string Frame(const std::string& body, Flaw flaw) {
    std::string file = flaw == kMagic ? "GDBOTHER" : "GDBIDENT";
    PutFixed32(&file, Crc32c(body) + (flaw == kChecksum ? 1 : 0));
    PutBytes(&file, body);
    if (flaw == kCutFile) file.resize(Below(file.size()));
    return file;
  }

  // After a loss of power the file is the new one, or the old one if the write has failed.
  void ReplaceOnFaultyDisk() {
    constexpr uint32_t kErrorPpm = 120'000;
    DiskFaults& faults = node_.disk_faults;
    faults.write_error_ppm = faults.sync_error_ppm = faults.name_error_ppm = kErrorPpm;
    if (OneIn(2)) node_.platter.Install("identity.tmp", "left by a crash");
    ++node_.identity.starts;
    std::optional<absl::Status> saved;
    cluster::SaveIdentity(node_.disk, node_.identity,
                          [&saved](const absl::Status& end) { saved = end; });
    if (!Expect(node_.Settle() && saved.has_value(), "the write does not end")) return;
    Expect(saved->ok() || node_.disk.stats().errors > 0, "the write fails on a sound disk");
    node_.platter.Crash(SimDiskState::CrashKind::kPower, rng_);
    const std::string durable = node_.platter.DurableBytes("identity");
    Expect(durable == cluster::EncodeIdentity(node_.identity) || (!saved->ok() && durable == file_),
           "the file is not replaced atomically and durably");
  }

  LonePorts node_{rng_.Next(), 1};
  std::string file_;
};

class StartChecksTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  void Run() override { OneIn(3) ? TryFiles() : TryIdentity(); }

  void ExpectCode(const absl::Status& status, Code code, absl::string_view check) {
    Expect(status.code() == code,
           absl::StrCat(check, " should give ", absl::StatusCodeToString(code), ", but gives ",
                        status.ToString()));
  }

  void TryIdentity() {
    Identity& identity = node_.identity;
    const bool alone = OneIn(5);
    if (alone) identity.state = Identity::State::kAlone;
    if (OneIn(10)) identity.node = NameOfNode(1);
    if (OneIn(10)) ++identity.num_shards;
    identity.record.set_outdated(OneIn(8));
    const bool has_key = OneIn(3);
    if (has_key) identity.record.set_cluster_key("key");
    node_.options.newest_version = OneOf<uint32_t>({3, 4, kNewest});
    const uint32_t list = Below(4);
    identity.peers =
        std::vector<std::string>{"n0=n0:1", "n0=x:1", "n0=n0:1,n1=n1:1", "n0=x:1,n1=n1:1"}[list];
    // A single node may move. With a key, the roster has the peers.
    const bool same_peers = node_.options.peers.size() == 1 ? list < 2 : list == 2;
    Code code = (has_key ? node_.options.newest_version >= 4 : same_peers)
                    ? Code::kOk
                    : Code::kFailedPrecondition;
    if (identity.record.outdated()) code = Code::kDataLoss;
    if (identity.num_shards != node_.options.num_shards) code = Code::kFailedPrecondition;
    if (alone) code = Code::kOk;
    if (identity.node != NameOfNode(0)) code = Code::kFailedPrecondition;
    ExpectCode(cluster::CheckIdentity(node_.options, identity), code, "the check of the identity");

    cluster::FoundingState state;
    state.restored = OneIn(2);
    node_.options.bootstrap = OneIn(2);
    node_.options.founding_state = [state](const env::KvReader&) { return state; };
    ExpectCode(cluster::CheckRestored(node_.options, node_.kv),
               state.restored && !node_.options.bootstrap ? Code::kFailedPrecondition : Code::kOk,
               "the check of a restored folder");
  }

  void TryFiles() {
    raft::RecoveredLog log;
    bool applied = false;
    bool unlogged = false;
    bool too_new = false;
    for (const ShardId group : {ShardId(0), ShardId(1), kMetaGroup}) {
      if (OneIn(2)) log.groups[group];
      if (!OneIn(3)) continue;
      env::KvBatch batch;
      cluster::PutApplied(&batch, group, {LogIndex(5), Term(1), {}});
      v1::ShardStateRecord state;
      state.set_cluster_version(kNewest + Below(2));
      if (group != kMetaGroup) batch.Put(shard::StateKey(group), shard::EncodeRecord(state));
      node_.kv.Write(group, LogIndex(5), std::move(batch)).IgnoreError();
      applied = true;
      unlogged = unlogged || !log.groups.contains(group);
      too_new = too_new || (group != kMetaGroup && state.cluster_version() > kNewest);
    }
    const bool has_segment = OneIn(3);
    node_.platter.Install("identity.tmp", "x");
    if (has_segment) node_.platter.Install(raft::SegmentName(1), "x");
    ExpectCode(cluster::CheckNoLog(node_.options, node_.disk, node_.kv),
               has_segment || applied ? Code::kDataLoss : Code::kOk, "a start without an identity");
    ExpectCode(cluster::CheckLogAgainstEngine(node_.options, log, node_.kv),
               unlogged ? Code::kDataLoss : Code::kOk, "the check of the log");
    ExpectCode(cluster::CheckVersions(node_.options, node_.kv),
               too_new ? Code::kFailedPrecondition : Code::kOk, "the check of the versions");
  }

  LonePorts node_{rng_.Next(), 1 + Below(2)};
};

// Addresses change in the config and in the topology, and keys rotate. A member uses the address
// that has changed last, and reports only what a restart would find (rules A2, A5 and V2).
class RosterTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  static constexpr uint32_t kNodes = 3;

  void Run() override {
    constexpr int kSteps = 8;
    config_ = used_ = node_.options.peers;
    meta_.set_cluster_key("key");
    for (const cluster::PeerSpec& peer : config_) {
      v1::Member& member = *meta_.mutable_topology()->add_members();
      member.set_name(peer.name);
      member.set_raft_address(peer.raft_address);
      member.set_client_address(peer.client_address);
    }
    roster_.emplace(node_.options, node_.ports, node_.identity);
    ChangeTopology();
    for (int step = 0; step < kSteps && ok(); ++step) {
      JudgeMemory();
      if (OneIn(2)) node_.Pass(rng_.UniformDuration(Duration::Milliseconds(6)));
      const Identity durable = Durable();
      Expect((!roster_->has_durable_key() || !durable.record.cluster_key().empty()) &&
                 roster_->durable_key_epoch() <= durable.record.key_epoch(),
             "it reports a key that is not durable");
      const uint32_t dice = Below(8);
      if (dice < 2) Restart();
      if (dice == 2 || dice == 3) ChangeTopology();
      if (dice == 4) MergeHold();
      if (dice > 4) ChangeMeta();
    }
    Restart();
    JudgeMemory();
    node_.Settle();
  }

  std::string Situation() const override {
    return absl::StrCat("record: ", node_.identity.record.ShortDebugString(),
                        "\n    meta: ", meta_.ShortDebugString());
  }

  Identity Durable() const {
    return cluster::DecodeIdentity(node_.platter.DurableBytes("identity")).value_or(Identity());
  }

  void DrawAddress(cluster::PeerSpec* peer) {
    (OneIn(2) ? peer->raft_address : peer->client_address) = absl::StrCat("host:", ++ports_);
  }

  void ChangeTopology() {
    v1::Topology& topology = *meta_.mutable_topology();
    topology.set_revision(topology.revision() + 1);
    const uint32_t node = Below(kNodes);
    v1::Member& member = *topology.mutable_members(node);
    if (node == kNodes - 1 && OneIn(2)) {
      used_[node].removed = true;
      member.set_standing(v1::Member::REMOVED);
    } else if (!OneIn(3)) {
      DrawAddress(&used_[node]);
      member.set_raft_address(used_[node].raft_address);
      member.set_client_address(used_[node].client_address);
      member.set_address_revision(member.address_revision() + 1);
    }
    roster_->Follow(meta_);
  }

  void ChangeMeta() {
    const uint32_t dice = Below(4);
    if (dice == 0) meta_.set_key_enforced(true);
    if (dice == 1) meta_.mutable_users()->set_revision(meta_.users().revision() + 1);
    if (dice > 1) {
      meta_.set_key_epoch(meta_.key_epoch() + 1);
      if (!meta_.next_key().empty()) meta_.set_cluster_key(meta_.next_key());
      meta_.set_next_key(meta_.next_key().empty() ? absl::StrCat("key", meta_.key_epoch()) : "");
    }
    roster_->Follow(meta_);
  }

  void MergeHold() {
    v1::UpgradeHold hold;
    hold.set_revision(Below(3));
    hold.set_finalized_version(Below(3));
    hold_ = {std::max(hold_.first, hold.revision()),
             std::max(hold_.second, hold.finalized_version())};
    if (OneIn(2)) return roster_->MergeHold(hold, nullptr);
    roster_->MergeHold(hold, [this, merged = hold_] {
      const v1::UpgradeHold stored = Durable().record.upgrade_hold();
      Expect(stored.revision() >= merged.first && stored.finalized_version() >= merged.second,
             "it confirms a hold that is not durable");
    });
  }

  void Restart() {
    node_.Settle();
    node_.identity = Durable();
    const uint32_t node = Below(kNodes + 1);
    if (node < kNodes) DrawAddress(&config_[node]);
    if (node < kNodes && !used_[node].removed) used_[node] = config_[node];
    node_.options.peers = config_;
    node_.network_peers.clear();
    node_.keys = {};
    roster_.emplace(node_.options, node_.ports, node_.identity);
    roster_->Adopt();
    roster_->Save([] {});
  }

  void JudgeMemory() {
    const auto is_used = [](const cluster::PeerSpec& wanted, const cluster::PeerSpec& peer) {
      return wanted.raft_address == peer.raft_address &&
             wanted.client_address == peer.client_address && wanted.removed == peer.removed;
    };
    const auto is_dialed = [](const cluster::PeerSpec& wanted, const env::Network::Peer& peer) {
      return wanted.raft_address == peer.address && wanted.removed == peer.removed;
    };
    Expect(std::ranges::equal(used_, node_.options.peers, is_used) &&
               std::ranges::equal(used_, node_.network_peers, is_dialed),
           "it uses an outdated address");
    const v1::Member& listed = meta_.topology().members(0);
    Expect(roster_->NewerOwnAddresses(meta_).has_value() !=
               is_used(used_[0], {"", listed.raft_address(), listed.client_address()}),
           "it misjudges whether it has moved");
    const v1::MemberRecord& record = roster_->record();
    Expect(node_.keys == std::pair(meta_.cluster_key(), meta_.next_key()) &&
               record.key_enforced() == meta_.key_enforced() &&
               record.users_revision() == meta_.users().revision() &&
               hold_ == std::pair(roster_->upgrade_hold().revision(),
                                  roster_->upgrade_hold().finalized_version()),
           "it has forgotten a key, a change of the users or a hold");
  }

  LonePorts node_{rng_.Next(), kNodes};
  std::optional<cluster::Roster> roster_;
  v1::MetaStateView meta_;
  std::vector<cluster::PeerSpec> config_;
  std::vector<cluster::PeerSpec> used_;
  std::pair<uint64_t, uint32_t> hold_;  // its revision and its finalized version
  int ports_ = 0;
};

}  // namespace

std::string TryIdentityFile(Random& rng) { return ClusterTrial::Try<IdentityFileTrial>(rng); }
std::string TryStartChecks(Random& rng) { return ClusterTrial::Try<StartChecksTrial>(rng); }
std::string TryRoster(Random& rng) { return ClusterTrial::Try<RosterTrial>(rng); }

}  // namespace graphdb::sim
