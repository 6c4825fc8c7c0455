#include "core/txn/leader/leadership.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/buggify.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/storage/element_keys.h"
#include "core/txn/leader/control_requests.h"

namespace graphdb::txn {
namespace {

// A program below cluster version 3 would ignore the fields that these requests depend on.
bool NeedsPieces(const v1::ShardRequest& request) {
  return request.prepare().pieces() > 0 || !PartOf(request).vacated().empty();
}

// Likewise below cluster version 7.
bool NeedsKeysVersion(const v1::ShardRequest& request) {
  const v1::TxnPart& part = PartOf(request);
  const auto is_unique = [](const std::string& key) {
    return key.size() >= storage::kKeyHeadBytes && storage::IsUniqueKey(key);
  };
  return request.has_reserve() || absl::c_any_of(request.read().keys(), is_unique) ||
         absl::c_any_of(part.read_keys(), is_unique) ||
         absl::c_any_of(part.writes(), [&](const auto& write) { return is_unique(write.key()); }) ||
         absl::c_any_of(part.read_filters(), [](const auto& one) { return one.hashes_size() > 0; });
}

// An earlier leader may answer reads until this one has told the oracle of itself (ADR 0071), and
// would miss the effect of these requests. A commit waits for the floor in any case.
bool WaitsForFloor(const v1::ShardRequest& request, const shard::ShardStateView& state) {
  return (request.has_prepare() || request.has_control()) && shard::FeaturesOf(state).unique_keys &&
         !GRAPHDB_MUTANT("rule-T3.prepares-after-floor");
}

// The transaction a request names; null where it names none.
const v1::TxnId* NamedTxn(const v1::ShardRequest& request) {
  switch (request.body_case()) {
    case v1::ShardRequest::kCommit:
      return &request.commit().txn();
    case v1::ShardRequest::kPrepare:
      return &request.prepare().txn();
    case v1::ShardRequest::kDecide:
      return &request.decide().txn();
    case v1::ShardRequest::kQuestion:
      return &request.question().txn();
    case v1::ShardRequest::kFinish:
      return &request.finish().txn();
    default:
      return nullptr;
  }
}

bool SoundBody(const v1::ShardRequest& request) {
  const v1::TxnId* txn = NamedTxn(request);
  if (txn != nullptr) {
    const bool named = txn->start_ts() != 0 && txn->session() != 0 && txn->sequence() != 0;
    if (!named || txn->home_slot() >= kSlotCount) return false;
  }
  if (request.has_prepare()) {
    return request.prepare().piece() < std::max(request.prepare().pieces(), 1u);
  }
  if (request.has_decide()) return request.decide().commit_ts() > txn->start_ts();
  if (request.has_fence()) {
    return request.fence().session() != 0 && request.fence().fence_ts() != 0;
  }
  if (request.has_resolve()) {
    const v1::Resolve& resolve = request.resolve();
    if (resolve.state() == v1::TXN_COMMITTED) return resolve.commit_ts() > resolve.start_ts();
    return resolve.state() == v1::TXN_ABORTED || resolve.state() == v1::TXN_RESOLVED;
  }
  return request.body_case() != v1::ShardRequest::BODY_NOT_SET;
}

}  // namespace

void Leadership::Begin() {
  absl::Status loaded = replica_.LoadState();
  if (loaded.ok()) loaded = open_.Load();
  if (!loaded.ok()) return replica_.ForgetState();
  if (replica_.state().epoch.value() == 0) return Found();
  floor_.Ask();
  ArmJanitor();
  steps_.Continue();
}

void Leadership::End() {
  reads_.RefuseAll();
  writes_.RefuseAll();
  reservations_.RefuseAll();
  proposals_.RefuseAll();
}

void Leadership::Found() {
  v1::ShardCommand command;
  v1::Adopt* adopt = command.mutable_adopt();
  adopt->set_epoch(shard::kFirstEpoch.value());
  for (const shard::SlotSpan& span : replica_.options().founding_slots) {
    v1::SlotRange* range = adopt->add_slots();
    range->set_first(span.first.value());
    range->set_last(span.last.value());
  }
  Proposal proposal;
  proposal.founds = true;
  proposals_.Propose(std::move(command), std::move(proposal));
}

std::optional<v1::ShardResponse> Leadership::Precheck(const v1::ShardRequest& request) const {
  v1::ShardResponse response;
  const size_t waiting = reads_.size() + writes_.size() + proposals_.size();
  // What settles transactions sets those free that wait in the queue.
  const bool settles = request.has_question() || request.has_decide() || request.has_resolve() ||
                       request.has_finish() || request.has_keep_alive() || request.has_reserve();
  if ((waiting >= replica_.options().queue_max && !settles) || GRAPHDB_BUGGIFY("txn.busy")) {
    GRAPHDB_COVER("txn.queue_full");
    response.set_status(v1::SHARD_BUSY);
    response.set_message("shard.queue_max");
  } else if (replica_.state().epoch.value() == 0) {
    response.set_status(v1::SHARD_BUSY);
    response.set_message("the shard is not founded yet");
  } else if (request.epoch() != replica_.state().epoch.value()) {
    response.set_status(v1::SHARD_STALE_EPOCH);
  } else if (NeedsPieces(request) && !replica_.state().prepared.has_value()) {
    response.set_status(v1::SHARD_BUSY);
    response.set_message("the shard has not switched to cluster version 3 yet");
  } else if (!replica_.state().indexes.has_value() && NeedsKeysVersion(request)) {
    response.set_status(v1::SHARD_BUSY);
    response.set_message("the shard has not switched to cluster version 7 yet");
  } else if (!floor_.ready() && WaitsForFloor(request, replica_.state())) {
    GRAPHDB_COVER("txn.busy_without_floor");
    response.set_status(v1::SHARD_BUSY);
    response.set_message("the shard's new leader has no timestamp yet");
  } else if (!SoundBody(request)) {
    response.set_status(v1::SHARD_INVALID);
    response.set_message("malformed request");
  } else {
    return std::nullopt;
  }
  return response;
}

void Leadership::On(shard_event::Request& event) {
  if (std::optional<v1::ShardResponse> refusal = Precheck(event.request); refusal.has_value()) {
    outbox_.Emit(shard_effect::Reply{event.id, *std::move(refusal)});
    return;
  }
  v1::ShardCommand command;
  Proposal proposal;
  proposal.request = event.id;
  switch (event.request.body_case()) {
    case v1::ShardRequest::kRead:
      return reads_.Start(event.id, event.request.read(), event.read_index);
    case v1::ShardRequest::kCommit:
    case v1::ShardRequest::kPrepare:
      return writes_.Start(event.id, std::move(event.request));
    case v1::ShardRequest::kQuestion:
      return open_.StartQuestion(event.id, event.request.question());
    case v1::ShardRequest::kDecide:
      floor_.RaiseResolved(Timestamp(event.request.decide().commit_ts()));
      *command.mutable_decide() = event.request.decide();
      break;
    case v1::ShardRequest::kResolve:
      if (event.request.resolve().state() == v1::TXN_COMMITTED) {
        floor_.RaiseResolved(Timestamp(event.request.resolve().commit_ts()));
      }
      *command.mutable_resolve() = event.request.resolve();
      break;
    case v1::ShardRequest::kFence:
      *command.mutable_fence() = event.request.fence();
      proposal.fence = event.request.fence();
      break;
    case v1::ShardRequest::kFinish:
      *command.mutable_finish() = event.request.finish();
      break;
    case v1::ShardRequest::kControl:
      return StartControl(replica_, proposals_, floor_, event.id, event.request.control());
    case v1::ShardRequest::kChanges:
      return ServeChanges(replica_, event.id, event.request.changes());
    case v1::ShardRequest::kKeepAlive:
      return KeepAlive(event.id, event.request.keep_alive());
    case v1::ShardRequest::kReserve:
      reservations_.Serve(event.id, std::move(*event.request.mutable_reserve()));
      return writes_.ContinueYielding();
    case v1::ShardRequest::BODY_NOT_SET:
      return outbox_.Reply(event.id, v1::SHARD_INVALID, "empty request");
  }
  proposals_.Propose(std::move(command), std::move(proposal));
}

void Leadership::KeepAlive(uint64_t id, const v1::KeepAlive& request) {
  const Timestamp start_ts(request.start_ts());
  if (request.progress()) {
    open_.NoteProgress(start_ts);
  } else {
    retention_.KeepAlive(start_ts);
    ArmJanitor();
  }
  outbox_.Reply(id, v1::SHARD_OK);
}

void Leadership::On(const shard_event::ClusterVersion& event) {
  if (replica_.state().epoch.value() == 0) return;
  if (event.version <= replica_.state().cluster_version || proposals_.Contains(switch_proposal_))
    return;
  v1::ShardCommand command;
  command.mutable_cluster_version()->set_version(replica_.state().cluster_version + 1);
  // Older programs would ignore the field.
  command.mutable_cluster_version()->set_without_garbage(
      event.without_garbage && shard::Features{event.version}.garbage_queue &&
      command.cluster_version().version() == shard::VersionWith(&shard::Features::migration));
  switch_proposal_ = proposals_.Propose(std::move(command), Proposal());
}

void Leadership::On(const shard_event::Applied& event) {
  const shard::ApplyResult& result = event.result;
  using Body = v1::ShardCommand;
  if (result.state_changed && !replica_.LoadState().ok()) replica_.ForgetState();
  // Rule T3: what another owner of the range has read is not known here.
  if (result.kind == Body::kAdopt) floor_.Ask();
  open_.NoteApplied(result);
  const bool leaves_something = result.kind == Body::kCommit || result.kind == Body::kPrepare ||
                                result.kind == Body::kQuestion || result.kind == Body::kFence ||
                                result.kind == Body::kControl;
  if (leaves_something) {
    retention_.NoteActivity();
    ArmJanitor();
  }
  proposals_.OnApplied(result);
  retention_.OnApplied(result);
  for (const Timestamp start_ts : result.resolved) {
    const Watches::Released released = watches_.OnResolved(start_ts);
    writes_.Release(released);
    reads_.Release(released);
  }
  reservations_.OnApplied(result);
  steps_.Continue();
  reads_.TryReads();
}

void Leadership::On(const shard_event::ProposalLost& event) {
  const std::optional<Proposal> proposal = proposals_.Take(event.proposal);
  if (!proposal.has_value()) return;
  if (proposal->request != 0) outbox_.Reply(proposal->request, v1::SHARD_BUSY, "not proposed");
  if (proposal->founds) floor_.ArmTimer();
  if (proposal->resolves.value() != 0) watches_.OnResolveLost(proposal->resolves);
  reads_.TryReads();
}

void Leadership::On(const shard_event::OracleReply& event) {
  if (floor_.TakeAsk(event.id)) {
    if (!event.ok) return floor_.ArmTimer();
    floor_.Raise(event.first);
    floor_.SetReady();
    writes_.AskTimestamps();
  } else if (writes_.AwaitsOracle(event.id)) {
    writes_.TakeTimestamps(event);
    reads_.ConfirmHeld();
    writes_.AskTimestamps();
  } else {
    reads_.OnOracleReply(event);
  }
}

void Leadership::On(const shard_event::PeerReply& event) {
  const bool ok = event.ok && event.response.status() == v1::SHARD_OK;
  const std::optional<Watches::Released> released = watches_.OnAnswer(event.id, ok, event.response);
  if (released.has_value()) return writes_.Release(*released);
  open_.OnPeerReply(event.id, ok);
}

void Leadership::On(const shard_event::Timer& event) {
  if (event.id == janitor_timer_) {
    janitor_timer_ = 0;
    OnJanitor();
  } else if (reservations_.OnTimer(event.id)) {
    // A prepare that its own abort has overtaken would otherwise stay until the janitor comes.
    for (const Timestamp start_ts : reservations_.Overdue()) watches_.AskHome(start_ts);
    writes_.ContinueYielding();
  } else if (!floor_.TakeTimer(event.id)) {
    watches_.OnTimer(event.id);
  } else if (replica_.state().epoch.value() == 0) {
    Found();
  } else {
    floor_.Ask();
  }
}

void Leadership::ArmJanitor() {
  if (janitor_timer_ != 0) return;
  // An idle shard costs nothing once what it left has been dropped.
  const shard::ShardStateView& state = replica_.state();
  const bool steps = state.prepared.has_value() && !state.prepared->in_pieces().empty();
  if (retention_.IsIdle() && !steps && open_.empty()) return;
  janitor_timer_ = outbox_.NextId();
  outbox_.Emit(shard_effect::SetTimer{janitor_timer_, replica_.options().janitor_period});
}

void Leadership::OnJanitor() {
  retention_.BeginPeriod();
  steps_.Continue();
  // A caller stops waiting for an answer after little more than a janitor period.
  for (const Timestamp start_ts : watches_.InPieces()) {
    const Watches::Released released = watches_.ReleaseFromPieces(start_ts);
    writes_.Release(released);
    reads_.RefuseResolving(released.readers);
  }
  reads_.RefuseBlocked();
  open_.CheckPrepared();
  open_.CheckHomes();
  retention_.EndPeriod();
  ArmJanitor();
}

}  // namespace graphdb::txn
