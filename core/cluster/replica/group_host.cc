#include "core/cluster/replica/group_host.h"

#include <algorithm>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/group_text.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/raft/codec.h"

namespace graphdb::cluster {
namespace {

constexpr Duration kStallPoll = Duration::Milliseconds(10);
// A small entry can cause much work, so the work is counted after every few of them.
constexpr size_t kEntriesPerReady = 2;

bool IsElection(raft::MessageType type) {
  return type == raft::MessageType::kPreVote || type == raft::MessageType::kPreVoteReply ||
         type == raft::MessageType::kVote || type == raft::MessageType::kVoteReply;
}

}  // namespace

GroupHost::GroupHost(const NodeOptions& options, env::Env& env, PeerLink& link, raft::NodeLog& log,
                     raft::Liveness& liveness, ShardId group, ReplicaId self)
    : options_(options),
      env_(env),
      link_(link),
      log_(log),
      liveness_(liveness),
      group_(group),
      self_(self) {
  next_transfer_ = env.random.Stream("cluster.transfer", group.value()).Next();
}

GroupHost::~GroupHost() = default;

raft::Options GroupHost::RaftOptions() const {
  raft::Options options;
  options.shard = group_;
  options.self = self_;
  options.election_timeout = options_.election_timeout;
  options.heartbeat_interval = Duration();  // NodeBeats begins the rounds
  options.announce_commits = false;         // and tells of commits, soon enough
  options.max_append_entries = options_.max_append_entries;
  options.max_append_bytes = options_.tuning.append_bytes_max;
  options.max_inflight_messages = options_.tuning.inflight_messages_max;
  options.max_apply_bytes = options_.tuning.apply_bytes_max;
  if (group_ != kMetaGroup) options.max_apply_entries = kEntriesPerReady;
  options.thrifty_reads = true;
  return options;
}

void GroupHost::SetFloor(const v1::DroppedReplica& dropped) {
  if (GRAPHDB_MUTANT("rule-P3.floor")) return;
  floor_ = {Term(dropped.floor_term()), LogIndex(dropped.floor_index())};
}

absl::Status GroupHost::StartEmpty(const v1::DroppedReplica& dropped) {
  SetFloor(dropped);
  raft::GroupWrite write;
  write.shard = group_;
  write.created = raft::GroupCreated{self_, {}};
  raft::RecoveredGroup fresh;
  if (dropped.term() != 0 && !GRAPHDB_MUTANT("rule-P3.keeps-term")) {
    GRAPHDB_COVER("members.replica_returned");
    fresh.hard_state = {Term(dropped.term()), ReplicaId(dropped.vote()), LogIndex(0)};
    write.hard_state = fresh.hard_state;
  }
  raft::LogBatch batch;
  batch.writes.push_back(std::move(write));
  // Raft's own first write follows in the same log, in order.
  log_.Append(std::move(batch), [](absl::Status) {});
  fresh.created.replica = self_;
  return MakeRaft(std::move(fresh));
}

bool GroupHost::MayBeDeleted() const {
  return running() && !led_ && !pumping_ && applied_.index > LogIndex(0) && stage_ == nullptr &&
         !staged_.has_value() && install_ == nullptr && !install_pending_ && !loading_;
}

void GroupHost::Reset() {
  GRAPHDB_CHECK_SIM(halted_ && !led_ && !announced_ && !loading_ && !install_pending_);
  GRAPHDB_CHECK_SIM(stage_ == nullptr && install_ == nullptr && deferred_.empty());
  raft_.reset();
  applied_ = {};
  engine_durable_ = leader_commit_ = LogIndex(0);
  routes_.clear();
  contradiction_ = absl::OkStatus();
  halted_ = false;
  ++generation_;
  GRAPHDB_CHECK_SIM(vacant());
}

absl::Status GroupHost::Start(raft::RecoveredGroup recovered, const v1::DroppedReplica& dropped) {
  SetFloor(dropped);
  if (recovered.installing.has_value() && !GRAPHDB_MUTANT("rule-L6.redo")) {
    GRAPHDB_ASSIGN_OR_RETURN(StagedSnapshot staged, DecodeManifest(recovered.installing->manifest));
    GRAPHDB_RETURN_IF_ERROR(VerifyStaged(env_.disk, staged));
    GRAPHDB_ASSIGN_OR_RETURN(const raft::Message header, raft::DecodeMessage(staged.meta));
    if (!header.snapshot.has_value()) {
      return absl::DataLossError(absl::StrCat(staged.file, ": its header is of no snapshot"));
    }
    env_.log.Log(env::LogLevel::kInfo, "cluster",
                 absl::StrCat(GroupText(group_), ": redoing the install of a snapshot at index ",
                              header.snapshot->index.value()));
    recovered_ = std::move(recovered);
    Install(std::move(staged), *header.snapshot);
    return absl::OkStatus();
  }
  return MakeRaft(std::move(recovered));
}

absl::Status GroupHost::MakeRaft(raft::RecoveredGroup recovered) {
  GRAPHDB_ASSIGN_OR_RETURN(std::optional<AppliedRecord> applied, ReadApplied(env_.kv, group_));
  if (applied.has_value()) {
    applied_ = *std::move(applied);
  } else {
    if (recovered.start_index > LogIndex(0)) {
      return absl::DataLossError(absl::StrCat(
          GroupText(group_), ": the log starts after index ", recovered.start_index.value(),
          ", the engine holds nothing of it (engine lost, or from another node?)"));
    }
    applied_ = AppliedRecord{recovered.start_index, recovered.start_term, recovered.created.config};
  }
  if (applied_.index < recovered.start_index) {
    return absl::DataLossError(absl::StrCat(
        GroupText(group_), ": the log starts after index ", recovered.start_index.value(),
        ", the engine holds it only through ", applied_.index.value()));
  }
  engine_durable_ = applied_.index;
  raft::RestartState state;
  state.hard_state = recovered.hard_state;
  state.config = applied_.config;
  state.applied = applied_.index;
  state.compacted_index = recovered.start_index;
  state.compacted_term = recovered.start_term;
  state.entries = std::move(recovered.entries);
  GRAPHDB_ASSIGN_OR_RETURN(raft_, raft::Group::Create(RaftOptions(), std::move(state),
                                                      env_.random.Stream("raft", group_.value()),
                                                      env_.clock.Monotonic(), &liveness_));
  return absl::OkStatus();
}

void GroupHost::Tick() {
  if (raft_ == nullptr || halted_) return;
  const Instant now = env_.clock.Monotonic();
  // Compaction makes a group ready without an event of its own.
  const bool due = now >= raft_->NextDeadline() || raft_->HasReady();
  if (!due && !GRAPHDB_MUTANT("rule-L2.idle-ticks")) return;
  GRAPHDB_COVER("cluster.group_tick");
  raft_->Tick(now);
  Pump();
}

void GroupHost::BeginRound() {
  if (!is_leader() || halted_) return;
  raft_->Tick(env_.clock.Monotonic());
  raft_->BeginRound();
}

void GroupHost::PumpRound() {
  if (raft_ != nullptr && (led_ || raft_->is_leader())) Pump();
}

void GroupHost::OnUnclaimed(ReplicaId from, raft::Round round) {
  if (raft_ == nullptr || halted_ || raft_->leader() != from) return;
  raft_->Tick(env_.clock.Monotonic());
  raft_->OnUnclaimed(from, round);
  Pump();
}

void GroupHost::OnRaftMessage(NodeId from, const raft::Message& message) {
  if (raft_ == nullptr || halted_) return;
  // A snapshot's header takes effect only with its staged files.
  if (message.type == raft::MessageType::kSnapshot) return;
  const bool asks_for_vote =
      message.type == raft::MessageType::kPreVote || message.type == raft::MessageType::kVote;
  if (asks_for_vote && std::pair(message.log_term, message.index) < floor_) return;
  if (message.type == raft::MessageType::kAppend) {
    leader_commit_ = std::max(leader_commit_, message.commit);
  }
  routes_[message.from] = from;
  raft_->Tick(env_.clock.Monotonic());
  raft_->Step(message);
  Pump();
}

absl::StatusOr<LogIndex> GroupHost::Propose(std::string data) {
  if (raft_ == nullptr || halted_) return absl::FailedPreconditionError("group is not running");
  if (!pumping_) raft_->Tick(env_.clock.Monotonic());
  // As while leadership is handed over. What founds a cluster is proposed once.
  if (group_ != kMetaGroup && GRAPHDB_BUGGIFY("cluster.proposal_refused")) {
    return absl::UnavailableError("no proposals for now");
  }
  if (group_ != kMetaGroup && env_.kv.Stalled()) {
    return absl::UnavailableError("the engine is stalled");
  }
  absl::StatusOr<LogIndex> index = raft_->Propose(std::move(data));
  Pump();
  return index;
}

absl::Status GroupHost::ReadIndex(raft::ReadId id) {
  if (raft_ == nullptr || halted_) return absl::FailedPreconditionError("group is not running");
  if (!pumping_) raft_->Tick(env_.clock.Monotonic());
  const absl::Status status = raft_->ReadIndex(id);
  Pump();
  return status;
}

std::optional<LogIndex> GroupHost::ReadIndexWith(const raft::Witness& witness) {
  if (witness.term == Term() || halted_ || !announced_) return std::nullopt;
  if (applied_.index < raft_->commit()) return std::nullopt;
  const std::optional<LogIndex> index = raft_->ReadIndexWith(witness);
  GRAPHDB_CHECK_SIM(!index.has_value() || *index <= applied_.index);
  return index;
}

absl::Status GroupHost::ProposeConfig(const raft::Config& target) {
  if (raft_ == nullptr || halted_) return absl::FailedPreconditionError("group is not running");
  if (!pumping_) raft_->Tick(env_.clock.Monotonic());
  const absl::Status status = raft_->ProposeConfig(target).status();
  Pump();
  return status;
}

absl::Status GroupHost::TransferLeader(ReplicaId target) {
  if (raft_ == nullptr || halted_) return absl::FailedPreconditionError("group is not running");
  if (announced_ && !raft_->transferring()) machine_->BeforeTransfer();
  if (halted_) return absl::FailedPreconditionError("group is not running");
  if (!pumping_) raft_->Tick(env_.clock.Monotonic());
  const absl::Status status = raft_->TransferLeader(target);
  Pump();
  return status;
}

void GroupHost::StepDown() {
  if (!running() || pumping_) return;
  raft_->Tick(env_.clock.Monotonic());
  raft_->StepDown();
  Pump();
}

bool GroupHost::Campaign() {
  if (!running() || pumping_) return false;
  raft_->Tick(env_.clock.Monotonic());
  const bool begun = raft_->Campaign();
  Pump();
  return begun;
}

absl::Status GroupHost::ForceAlone(Term term, std::string command) {
  if (!running() || pumping_) return absl::FailedPreconditionError("the replica is not running");
  if (loading_) return absl::UnavailableError("the replica is loading table files; try again");
  raft_->Tick(env_.clock.Monotonic());
  const absl::Status status = raft_->ForceAlone(term, options_.self, std::move(command));
  leader_commit_ = LogIndex(0);
  Pump();
  return status;
}

uint64_t GroupHost::lag() const {
  if (!running()) return 0;
  return std::max({leader_commit_, raft_->commit(), applied_.index}).value() -
         applied_.index.value();
}

NodeId GroupHost::leader_node() const {
  if (!running() || raft_->leader() == kNoReplica) return kNoNode;
  const NodeId node = raft_->config().NodeOf(raft_->leader());
  if (node != kNoNode) return node;
  if (auto it = routes_.find(raft_->leader()); it != routes_.end()) return it->second;
  return kNoNode;
}

void GroupHost::Pump() {
  NoteStep();
  if (pumping_) return;
  pumping_ = true;
  applied_ops_ = 0;
  for (FollowEngineStall(); !halted_ && raft_->HasReady(); FollowEngineStall()) {
    raft::Ready ready = raft_->TakeReady();
    NoticeRole();
    if (ready.NeedsWrite()) Write(&ready);
    SendMessages(std::move(ready.messages));
    ApplyEntries(std::move(ready.committed));
    for (const raft::ReadState& read : ready.reads) reads_.push_back(read);
    ReleaseReads();
    for (const raft::ReadId id : ready.reads_failed) machine_->ReadFailed(id);
    for (raft::SnapshotRequest& request : ready.snapshot_requests) {
      StartSnapshot(std::move(request));
    }
  }
  if (!halted_) NoticeRole();
  if (!halted_ && CostlyChecksEnabled()) {
    GRAPHDB_CHECK_EQ(led_, raft_->is_leader());
    GRAPHDB_CHECK(led_ ? led_term_ == raft_->term() : !announced_ && !deposed_);
    GRAPHDB_CHECK(!announced_ || !deposed_);
    GRAPHDB_CHECK(engine_durable_ <= applied_.index && applied_.index <= raft_->commit());
    GRAPHDB_CHECK(install_pending_ || deferred_.empty());
    GRAPHDB_CHECK(loading_ || behind_load_.empty());
  }
  pumping_ = false;
  link_.FlushRaft();
}

// The meta group writes little and issues the timestamps of the whole cluster, so it never pauses.
void GroupHost::FollowEngineStall() {
  const bool stalled = group_ != kMetaGroup && env_.kv.Stalled();
  raft_->PauseApplying(loading_ || (stalled && !GRAPHDB_MUTANT("cluster.stall-pauses-apply")) ||
                       YieldsToOtherEvents() || GathersEntries());
  if (!stalled || std::exchange(polling_stall_, true)) return;
  GRAPHDB_COVER("cluster.apply_paused");
  env_.scheduler.After(kStallPoll, "group.stall_poll", [this] {
    polling_stall_ = false;
    if (!running()) return;
    raft_->Tick(env_.clock.Monotonic());
    Pump();
  });
}

// A replica that lags would otherwise apply its whole backlog while heartbeats and reads wait.
bool GroupHost::YieldsToOtherEvents() {
  if (yielding_) return true;
  if (group_ == kMetaGroup || applied_ops_ <= options_.tuning.piece_keys / 2 ||
      raft_->commit() <= applied_.index) {
    return false;
  }
  GRAPHDB_COVER("cluster.apply_yields");
  yielding_ = true;
  env_.scheduler.After(Duration(), "group.apply_more", [this] {
    yielding_ = false;
    RunBurst();
  });
  return true;
}

void GroupHost::RunBurst() {
  if (!running()) return;
  const Burst before = std::exchange(burst_, Burst::kRunning);
  raft_->Tick(env_.clock.Monotonic());
  Pump();
  burst_ = before;
}

// No client waits for a follower to apply. Many entries in a row take less time than the same
// entries between other events, and the leader gets its replies sooner.
bool GroupHost::GathersEntries() {
  const int64_t period = Duration::Milliseconds(options_.tuning.follower_apply_ms).nanoseconds();
  if (period == 0 || group_ == kMetaGroup || burst_ == Burst::kRunning ||
      raft_->role() != raft::Role::kFollower || raft_->commit() <= applied_.index) {
    return false;
  }
  if (std::exchange(burst_, Burst::kAwaited) == Burst::kAwaited) return true;
  GRAPHDB_COVER("cluster.apply_gathered");
  const int64_t wait = period - env_.clock.Monotonic().nanoseconds() % period;
  env_.scheduler.After(Duration::Nanoseconds(wait), "group.apply", [this] {
    burst_ = Burst::kNone;
    RunBurst();
  });
  return true;
}

void GroupHost::NoticeRole() {
  if (led_ && (!raft_->is_leader() || raft_->term() != led_term_)) {
    led_ = false;
    if (!hands_over_) ++leaderships_lost_;
    senders_.clear();
    if (announced_) machine_->LostLeadership(led_term_);
    announced_ = deposed_ = false;
  }
  hands_over_ = raft_->transferring();
  if (announced_ && !may_serve_) {
    announced_ = false;
    deposed_ = true;
    machine_->LostLeadership(led_term_);
  }
  if (!led_ && raft_->is_leader()) {
    led_ = true;
    led_term_ = raft_->term();
    env_.log.Log(env::LogLevel::kInfo, "raft",
                 absl::StrCat(GroupText(group_), ": leads term ", led_term_.value()));
  }
  // The machine leads once the term's first own entry is applied: all that was
  // acknowledged before is in the state by then.
  const bool up_to_date =
      applied_.term == led_term_ || GRAPHDB_MUTANT("raft.read-before-own-commit");
  if (led_ && !announced_ && up_to_date && !muted()) {
    announced_ = true;
    machine_->BecameLeader(led_term_);
  }
}

void GroupHost::Write(raft::Ready* ready) {
  raft::AppendDone done{Term(0), LogIndex(0), ready->seq};
  raft::GroupWrite write;
  write.shard = group_;
  write.hard_state = ready->hard_state;
  if (!ready->entries.empty()) {
    done.term = ready->entries.back().term;
    done.index = ready->entries.back().index;
  }
  if (ready->snapshot.has_value()) {
    GRAPHDB_CHECK(staged_.has_value()) << GroupText(group_) << " was given a snapshot by nobody";
    write.installing = raft::InstallBegun{ready->snapshot->index, EncodeManifest(*staged_)};
  }
  const std::optional<raft::SnapshotMeta>& snapshot = ready->snapshot;
  if (snapshot.has_value() && !ready->entries.empty()) {
    GRAPHDB_CHECK(false) << "entries and a snapshot in one write";
  }
  write.entries = std::move(ready->entries);
  raft::LogBatch batch;
  batch.writes.push_back(std::move(write));
  if (snapshot.has_value() && GRAPHDB_MUTANT("rule-L6.installing-first")) {
    Install(*std::move(staged_), *snapshot);
    staged_.reset();
  }
  if (snapshot.has_value()) {
    install_pending_ = true;
    log_.Append(std::move(batch), [this, done, snapshot](absl::Status status) {
      if (!status.ok() || halted_) return;  // the log has halted the node
      raft_->Tick(env_.clock.Monotonic());
      raft_->OnAppendDone(done);
      if (staged_.has_value()) {
        StagedSnapshot staged = *std::move(staged_);
        staged_.reset();
        Install(std::move(staged), *snapshot);
      }
      Pump();
    });
  } else if (install_pending_) {
    deferred_.push_back({std::move(batch), done});
  } else {
    Append(std::move(batch), done);
  }
}

void GroupHost::Append(raft::LogBatch batch, raft::AppendDone done) {
  log_.Append(std::move(batch), [this, done](absl::Status status) {
    if (!status.ok() || halted_) return;  // the log has halted the node
    raft_->Tick(env_.clock.Monotonic());
    raft_->OnAppendDone(done);
    Pump();
  });
}

void GroupHost::SendMessages(std::vector<raft::Message> messages) {
  if (messages.empty()) return;
  for (const raft::Message& message : messages) {
    NodeId to = raft_->config().NodeOf(message.to);
    if (to == kNoNode) {
      if (auto heard = routes_.find(message.to); heard != routes_.end()) to = heard->second;
    }
    if (to == kNoNode || to == options_.self) continue;
    std::string bytes;
    raft::EncodeMessage(message, &bytes);
    link_.QueueRaft(to, std::move(bytes), IsElection(message.type));
  }
}

void GroupHost::ReleaseReads() {
  while (!reads_.empty() && reads_.front().index <= applied_.index) {
    const raft::ReadState read = reads_.pop_front();
    machine_->ReadReady(read.id, read.index);
  }
}

void GroupHost::OnEngineDurable(LogIndex through) {
  // Of a snapshot that is being installed it says more than is applied here.
  engine_durable_ = std::max(engine_durable_, std::min(through, applied_.index));
}

LogIndex GroupHost::Settled() const {
  if (GRAPHDB_MUTANT("rule-L5.keep-until-durable")) return applied_.index;
  return std::min(engine_durable_, applied_.index);
}

void GroupHost::Compact(uint64_t keep) {
  const LogIndex settled = Settled();
  if (raft_ == nullptr || settled.value() <= keep) return;
  LogIndex through(settled.value() - keep);
  // As in CockroachDB who is there gets entries, however far behind: else a snapshot would be
  // too old on its arrival, and so would the next one, as long as writes go on. For who is away,
  // perhaps for good, the log would fill up to its size bound.
  if (keep > 0) through = std::min(through, raft_->FollowersHave());
  LetGo(through);
}

void GroupHost::MakeRoom(bool spare_transfers) {
  if (!running()) return;
  LogIndex through = std::min(Settled(), log_.LastToGo(group_));
  if (spare_transfers) through = std::min(through, UnneededByTransfers());
  LetGo(through);
}

void GroupHost::LetGo(LogIndex through) {
  if (raft_ == nullptr || halted_ || install_ != nullptr) return;
  if (through <= raft_->log().compacted_index()) return;
  NoteStep();
  GRAPHDB_CHECK(through <= engine_durable_ || GRAPHDB_MUTANT("rule-L5.keep-until-durable"));
  raft_->Compact(through);
  log_.Compact(group_, through);
}

std::vector<raft::Entry> GroupHost::ReadEntries(LogIndex first, LogIndex last) const {
  if (raft_ == nullptr) return {};
  const raft::EntryLog& log = raft_->log();
  if (first < log.first_index() || last > log.last_index() || last < first) return {};
  std::vector<raft::Entry> entries;
  for (LogIndex i = first; i <= last; i = i.Next()) entries.push_back(log.At(i));
  return entries;
}

void GroupHost::Halt(const absl::Status& status) {
  halted_ = true;
  absl::Status named(status.code(),
                     absl::StrCat(GroupText(group_), ": ", absl::string_view(status.message())));
  status.ForEachPayload([&named](absl::string_view key, const absl::Cord& payload) {
    named.SetPayload(key, payload);
  });
  env_.process.Halt(named);
}

}  // namespace graphdb::cluster
