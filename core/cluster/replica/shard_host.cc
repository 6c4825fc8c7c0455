#include "core/cluster/replica/shard_host.h"

#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/group_text.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/replica/copy_answers.h"
#include "core/cluster/replica/damage.h"
#include "core/cluster/topology/placement.h"
#include "core/cypher/api/fragment.h"
#include "core/env/loop_ref.h"
#include "core/env/memory_only.h"
#include "core/env/workers.h"
#include "core/raft/group.h"
#include "core/shard/index/follow.h"
#include "core/shard/key_load.h"
#include "core/shard/large_schema.h"
#include "core/shard/meta_state_machine.h"
#include "core/shard/shard_state_machine.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster {
namespace {

// What a commit carries is one proposal, with this much around it at most.
constexpr size_t kCommitFrameBytesMax = 64u << 10;
static_assert(txn::TransactionLimits{}.commit_bytes_max + kCommitFrameBytesMax <=
                  raft::Options{}.max_proposal_bytes,
              "txn.commit_bytes_max: a commit has to fit a proposal");

txn::ShardLeaderOptions LeaderOptions(const NodeOptions& options, env::Env& env, ShardId shard,
                                      ShardHost::Shared shared, const Router& router) {
  txn::ShardLeaderOptions out;
  out.shard = shard;
  out.nodes = &shared.nodes;
  out.limits_background = [&budget = shared.budget] { return budget.limited(); };
  out.founding_slots = shard::ShardMap::Equal(options.num_shards).Entry(shard).slots;
  out.txn_life_periods = options.txn_life_periods;
  out.dedupe_retention_periods = options.tuning.dedupe_retention_periods;
  out.session_retention_periods = options.tuning.session_retention_periods;
  out.expired_sessions_max = options.tuning.expired_sessions_max;
  out.wall_unix_ms = [&env] { return env.clock.WallUnixMilliseconds(); };
  out.version_retention_periods = options.tuning.version_retention_periods;
  out.read_floor_max = [&router] {
    const v1::MetaStateView* const meta = router.KnownMeta();
    const bool keeps = meta != nullptr && meta->past().keeps_versions();
    return keeps ? Timestamp(meta->past().kept_from()) : kMaxTimestamp;
  };
  out.collect_entries_max = options.tuning.collect_entries_max;
  out.queue_max = options.tuning.shard_queue_max;
  out.commit_ts_attempts_max = options.tuning.commit_ts_attempts_max;
  out.read_entries_max = options.tuning.read_entries_max;
  out.read_bytes_max = options.tuning.read_bytes_max;
  out.run_program = cypher::RunFragment;
  out.inline_read_steps = options.tuning.inline_read_steps;
  out.vector_cache_bytes = options.read_cache_bytes / 2 / options.num_shards;
  out.posting_cache_bytes = options.read_cache_bytes / 2 / options.num_shards;
  if (options.read_cache_bytes > 0) out.cache_files = env.cache_files;
  out.workers = env.workers;
  if (env.workers != nullptr) out.take_snapshot = [&kv = env.kv] { return kv.Snapshot(); };
  return out;
}

// A duration counts from now, not from the last advance of the hold clock.
void AddClockLag(uint64_t lag_ms, v1::ShardControl* control) {
  if (control->has_take_hold()) {
    control->mutable_take_hold()->set_duration_ms(control->take_hold().duration_ms() + lag_ms);
  }
  if (control->has_renew_hold()) {
    control->mutable_renew_hold()->set_duration_ms(control->renew_hold().duration_ms() + lag_ms);
  }
}

// The end of a backfill raises the read floor, so no hold can keep versions across it. Replicas of
// every release refuse a hold without `taken_at`, as one that has ended.
void RefuseHoldInBackfill(const shard::ShardStateView& state, v1::ShardControl* control) {
  if (state.live_mode == v1::LIVE_FOLLOWER && state.import.unreadable() &&
      control->take_hold().hold().keeps_versions_from() != 0) {
    control->mutable_take_hold()->mutable_hold()->clear_taken_at();
  }
}

// The recent part of a large schema if that is enough for the shard, and otherwise all of `schema`.
v1::Schema SchemaToFollow(const v1::Schema& schema, const shard::ShardStateView& state,
                          const env::KvReader& engine) {
  if (!schema.has_large() || !state.indexes.has_value()) return schema;
  absl::StatusOr<v1::MetaStateView> meta = shard::MetaStateMachine::LoadBrief(engine);
  const bool suffices =
      meta.ok() && meta->schema().revision() == schema.revision() &&
      shard::CanFollow(meta->schema(), *state.indexes) &&
      shard::LoadRecentDefinitions(engine, kMetaGroup, meta->mutable_schema()).ok();
  return suffices ? meta->schema() : schema;
}

}  // namespace

ShardHost::ShardHost(const NodeOptions& options, env::Env& env, GroupHost& group, Router& router,
                     Shared shared)
    : options_(options),
      env_(env),
      group_(group),
      router_(router),
      cache_(shared.cache),
      nodes_(shared.nodes),
      parts_(shared.parts),
      budget_(shared.budget),
      machine_(group.group(), options.tuning.shard_pages, options.newest_version),
      leader_(LeaderOptions(options, env, group.group(), shared, router), env.kv, shared.cache),
      key_dropper_(env.kv, group.group()),
      digest_scanner_(env.kv, env.workers, group.group()) {}

void ShardHost::Serve(v1::ShardRequest&& request, Reply reply, const raft::Witness& witness) {
  const v1::MetaStateView* const meta = router_.KnownMeta();
  const size_t needed = meta == nullptr
                            ? MajorityOf(options_.peers.size())
                            : VotersToServe(group_.group(), *meta, options_.peers.size());
  const bool forming = group_.raft() != nullptr && group_.raft()->config().voters.size() < needed;
  if (forming && !GRAPHDB_MUTANT("rule-I1.forming")) {
    v1::ShardResponse response;
    response.set_status(v1::SHARD_BUSY);
    response.set_message(absl::StrCat("forming: ", group_.raft()->config().voters.size(), " of ",
                                      options_.peers.size(), " configured peers vote"));
    reply(std::move(response));
    return;
  }
  if (request.has_control()) {
    AddClockLag(hold_clock_.LagMs(env_.clock.Monotonic()), request.mutable_control());
    RefuseHoldInBackfill(leader_.state(), request.mutable_control());
  }
  if (request.control().has_digest_step() && leader_.leading()) {
    return SubmitAfterScan(std::move(request), std::move(reply));
  }
  Submit(std::move(request), std::move(reply), witness);
}

void ShardHost::SubmitAfterScan(v1::ShardRequest request, Reply reply) {
  const v1::DigestStep step = request.control().digest_step();
  auto submit = [this, request = std::move(request),
                 reply = std::move(reply)](DigestScanner::Result missing) mutable {
    if (!missing.ok()) {
      group_.NoteContradiction(DamageError({OwnNodeName(options_)}, missing.status().message()));
      v1::ShardResponse response;
      response.set_status(v1::SHARD_BUSY);  // the next leader may be intact
      response.set_message(std::string(missing.status().message()));
      return reply(std::move(response));
    }
    if (missing->has_value()) {
      *request.mutable_control()->mutable_digest_step()->mutable_missing() = **std::move(missing);
    }
    Submit(std::move(request), std::move(reply), {});
  };
  digest_scanner_.Step(step, leader_.state().slots, std::move(submit));
}

void ShardHost::Submit(v1::ShardRequest&& request, Reply reply, const raft::Witness& witness) {
  const uint64_t id = ++last_request_;
  replies_.Insert(id, WithCopyChecks(options_, env_, group_, request, std::move(reply)));
  const std::optional<LogIndex> read_index =
      request.has_read() ? group_.ReadIndexWith(witness) : std::nullopt;
  Step(txn::shard_event::Request{id, std::move(request), read_index});
}

Completion<bool> ShardHost::Control(v1::ShardControl control) {
  v1::ShardRequest request;
  request.set_epoch(leader_.state().epoch.value());
  *request.mutable_control() = std::move(control);
  Completion<bool> applied;
  Serve(std::move(request), [applied](const v1::ShardResponse& response) mutable {
    applied.Resolve(response.has_control());
  });
  return applied;
}

void ShardHost::Tick(uint32_t cluster_version, const v1::Schema& schema) {
  const v1::MetaStateView* const meta = router_.KnownMeta();
  const bool without_garbage = meta != nullptr && meta->copy().without_garbage();
  if (leader_.leading()) Step(txn::shard_event::ClusterVersion{cluster_version, without_garbage});
  if (leader_.leading() && shard::FeaturesOf(leader_.state()).indexes &&
      leader_.state().schema_revision < schema.revision() && !following_schema_) {
    following_schema_ = true;
    v1::ShardRequest request;
    request.set_epoch(leader_.state().epoch.value());
    *request.mutable_control()->mutable_schema() = SchemaToFollow(schema, leader_.state(), env_.kv);
    request.mutable_control()->set_brief(schema.has_large());
    Serve(std::move(request), [this](const v1::ShardResponse&) { following_schema_ = false; });
  }
  Build();
  key_dropper_.Tick();
  if (!GRAPHDB_MUTANT("rule-M3.scan-releases-snapshot")) digest_scanner_.Tick();
  const std::optional<uint64_t> reading =
      hold_clock_.Tick(leader_.leading() ? &leader_.state() : nullptr, env_.clock.Monotonic());
  if (!reading.has_value() || advancing_hold_clock_) return;
  advancing_hold_clock_ = true;
  v1::ShardRequest request;
  request.set_epoch(leader_.state().epoch.value());
  request.mutable_control()->set_advance_hold_clock(*reading);
  Serve(std::move(request), [this](const v1::ShardResponse&) { advancing_hold_clock_ = false; });
}

void ShardHost::Step(txn::ShardEvent event) {
  group_.NoteStep();
  inbox_.Post(std::move(event), [this](txn::ShardEvent& next) {
    leader_.Step(std::move(next), &effects_);
    for (txn::ShardEffect& effect : effects_) {
      std::visit([this](auto& e) { Carry(std::move(e)); }, effect);
    }
    effects_.clear();
    PaceCollector();
  });
}

void ShardHost::PaceCollector() {
  const txn::CollectorState state = leader_.collector();
  if (collector_admitted_.has_value() && state != txn::CollectorState::kWorking) {
    budget_.Charge(*std::exchange(collector_admitted_, std::nullopt));
  }
  if (state != txn::CollectorState::kWaiting || std::exchange(collector_asks_, true)) return;
  // In an event of its own, so that the step is the next one that the leader takes.
  env::WhenResolved(budget_.Admit(), [this](Instant admitted) {
    env_.scheduler.Post("shard.collect", [this, admitted] {
      collector_asks_ = false;
      collector_admitted_ = admitted;
      Step(txn::shard_event::MayCollect{});
    });
  });
}

void ShardHost::Carry(txn::shard_effect::Reply&& effect) {
  Reply* found = replies_.Find(effect.id);
  GRAPHDB_CHECK(found != nullptr) << "a request is answered once, request " << effect.id;
  Reply reply = std::move(*found);
  replies_.Erase(effect.id);
  if (effect.response.status() == v1::SHARD_BUSY && env_.kv.Stalled()) {
    effect.response.set_message(
        "storage.write_stall: flushes or compactions on the leader's disk are behind; try again");
  }
  if (effect.response.has_control()) AddBuildProgress(effect.response.mutable_control());
  reply(std::move(effect.response));
}

void ShardHost::Carry(txn::shard_effect::ReplyFromWorker&& effect) {
  auto response = std::make_shared<v1::ShardResponse>();
  env_.workers->Run(
      env::Workers::Lane::kRead, "shard.read",
      [response, compute = std::move(effect.compute)] { *response = compute(); },
      [this, response, id = effect.id, finish = std::move(effect.finish)] {
        finish();
        Carry(txn::shard_effect::Reply{id, std::move(*response)});
      });
}

void ShardHost::Carry(txn::shard_effect::Prefetch&& effect) {
  env_.workers->Run(env::Workers::Lane::kRead, "shard.prefetch", std::move(effect.read),
                    [this, id = effect.id] { Step(txn::shard_event::Prefetched{id}); });
}

void ShardHost::Carry(txn::shard_effect::Propose&& effect) {
  if (!group_.Propose(std::move(effect.bytes)).ok()) {
    Step(txn::shard_event::ProposalLost{effect.proposal});
  }
}

void ShardHost::Carry(txn::shard_effect::ReadIndex&& effect) {
  if (!group_.ReadIndex(raft::ReadId(effect.id)).ok()) {
    Step(txn::shard_event::ReadIndexDone{effect.id, false, LogIndex()});
  }
}

void ShardHost::Carry(txn::shard_effect::AskOracle&& effect) {
  Spawn(router_.GetTimestamps(effect.count, effect.for_new_leader),
        [this, id = effect.id](const absl::StatusOr<Timestamp>& first) {
          Step(txn::shard_event::OracleReply{id, first.ok(), first.ok() ? *first : Timestamp()});
        });
}

void ShardHost::Carry(txn::shard_effect::SendToSlot&& effect) {
  const ShardId to = router_.map().empty() ? group_.group() : router_.map().ShardOf(effect.slot);
  Spawn(router_.Send(to, std::move(effect.request)),
        [this, id = effect.id](absl::StatusOr<v1::ShardResponse> response) {
          txn::shard_event::PeerReply reply;
          reply.id = id;
          reply.ok = response.ok() && !GRAPHDB_BUGGIFY("txn.question_lost");
          if (response.ok()) reply.response = *std::move(response);
          Step(std::move(reply));
        });
}

void ShardHost::Carry(txn::shard_effect::SetTimer&& effect) {
  env_.scheduler.After(effect.after, "shard.timer",
                       [this, id = effect.id] { Step(txn::shard_event::Timer{id}); });
}

absl::Status ShardHost::Apply(const raft::Entry& entry, env::KvBatch* batch) {
  return TryApply(entry, /*memory_only=*/false, batch).status();
}

absl::StatusOr<bool> ShardHost::ApplyFromMemory(const raft::Entry& entry, env::KvBatch* batch) {
  return TryApply(entry, /*memory_only=*/env_.workers != nullptr, batch);
}

// Applying is a function of the entry and the state, so a trial on a snapshot reads the same keys.
Task<void> ShardHost::Prefetch(const raft::Entry& entry) {
  const bool known_valid =
      group_.verdicts().Take(entry.term, entry.index) == LeaderVerdicts::Use::kTrust;
  Completion<bool> trial = env::OnWorker(
      env_.workers, env::Workers::Lane::kRead, "shard.prefetch",
      [machine = machine_, snapshot = env_.kv.Snapshot(), entry, known_valid] {
        env::KvBatch unused;
        return machine
            .Apply(entry.term, entry.index, entry.data, *snapshot, &unused, nullptr, known_valid)
            .ok();
      });
  (void)co_await trial;
}

absl::StatusOr<bool> ShardHost::TryApply(const raft::Entry& entry, bool memory_only,
                                         env::KvBatch* batch) {
  const LeaderVerdicts::Use verdict = group_.verdicts().Take(entry.term, entry.index);
  env::MemoryOnly memory(env_.kv, memory_only);
  absl::StatusOr<shard::ApplyResult> result =
      machine_.Apply(entry.term, entry.index, entry.data, env_.kv, batch, &nodes_,
                     /*known_valid=*/verdict == LeaderVerdicts::Use::kTrust);
  if (memory.End()) return false;
  GRAPHDB_ASSIGN_OR_RETURN(result_, std::move(result));
  if (verdict == LeaderVerdicts::Use::kTrust) GRAPHDB_COVER("cluster.verdict_trusted");
  if (verdict != LeaderVerdicts::Use::kUnknown && !result_.valid) NoteDisagreement(entry);
  if (result_.valid || GRAPHDB_MUTANT("rule-T13.announces-only-valid")) group_.AnnounceValid(entry);
  // A planted bug: who follows leaves its own versions for later.
  const bool collects = result_.kind == v1::ShardCommand::kCollect;
  if (collects && !leader_.leading() && GRAPHDB_MUTANT("rule-L5.collect-local")) {
    *batch = env::KvBatch();
  }
  cache_.OnBatch(*batch);
  nodes_.OnBatch(*batch);
  leader_.OnBatch(*batch);
  return true;
}

// The replica keeps its own verdict, and the scrubber has the replicas compared.
void ShardHost::NoteDisagreement(const raft::Entry& entry) {
  group_.verdicts().NoteDisagreement(entry.term);
  env_.log.Log(env::LogLevel::kError, "cluster",
               absl::StrCat(GroupText(group_.group()), ": this replica refuses log entry ",
                            entry.index.value(),
                            ", which its leader has accepted, so one of them is damaged; a scrub "
                            "will compare the replicas"));
}

void ShardHost::Advance(const raft::Entry& entry, env::KvBatch* batch) {
  machine_.Advance(entry.term, entry.index, batch);
  result_ = shard::ApplyResult();
}

void ShardHost::Applied(const raft::Entry& entry) {
  const uint64_t revision = leader_.state().schema_revision;
  // Every replica begins a part at the entry that opens it. Whoever needs it repeats a failed read.
  if (result_.kind == v1::ShardCommand::kControl && result_.state_changed) {
    parts_.Follow(group_.group()).IgnoreError();
  }
  if (result_.state_changed) key_dropper_.NoteStateChanged();
  Step(txn::shard_event::Applied{entry.index, std::move(result_)});
  // A client waits for a new index. Other work starts with the next tick, so that it does not
  // delay the writes that a cutover has held.
  const shard::ShardStateView& state = leader_.state();
  if (state.schema_revision != revision ||
      (state.indexes.has_value() && shard::FindOpenKeyRun(*state.indexes) != nullptr)) {
    Build();
  }
}

void ShardHost::BecameLeader(Term term) { Step(txn::shard_event::BecameLeader{term}); }
void ShardHost::LostLeadership(Term term) { Step(txn::shard_event::LostLeadership{}); }

void ShardHost::ReadReady(raft::ReadId id, LogIndex index) {
  Step(txn::shard_event::ReadIndexDone{id.value(), true, index});
}

void ShardHost::ReadFailed(raft::ReadId id) {
  Step(txn::shard_event::ReadIndexDone{id.value(), false, LogIndex()});
}

absl::Status ShardHost::Restored() {
  parts_.Drop(group_.group());
  key_dropper_.Reset();
  digest_scanner_.Tick();
  cache_.Clear();
  if (!GRAPHDB_MUTANT("storage.nodes-survive-install")) nodes_.Clear();
  return CheckShardVersion(options_, group_.group(), env_.kv);
}

std::vector<storage::KeyRange> ShardHost::OwnedRanges() const {
  std::vector<storage::SlotRange> slots;
  const shard::ShardMap map = shard::ShardMap::Equal(options_.num_shards);
  for (const shard::SlotSpan& span : map.Entry(group_.group()).slots) {
    slots.push_back({span.first, span.last});
  }
  return storage::OwnedRanges(group_.group(), storage::SlotSet(std::move(slots)));
}

absl::Status CheckShardVersion(const NodeOptions& options, ShardId shard,
                               const env::KvReader& engine) {
  GRAPHDB_ASSIGN_OR_RETURN(const shard::ShardStateView state, shard::LoadShardState(shard, engine));
  return shard::CheckClusterVersion(absl::StrCat("shard ", shard.value(), " in raft.data_dir"),
                                    state.cluster_version, options.newest_version);
}

}  // namespace graphdb::cluster
