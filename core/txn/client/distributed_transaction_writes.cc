// Writes and commit of DistributedTransaction.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/graph/codec.h"
#include "core/storage/slots.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/client/moved.h"
#include "core/txn/client/writes_disabled.h"
#include "core/txn/commit/commit_coordinator.h"
#include "core/txn/commit/piece_cutter.h"

namespace graphdb::txn {
namespace {

// A replica that runs an older program could not decode the new kinds of value.
absl::Status CheckVersion(const graph::PropertyMap& properties, ShardClient& client) {
  if (!graph::HasTemporalOrPoint(properties) || client.features().temporal_values) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      absl::StrCat("temporal values and points can be stored from cluster version ",
                   shard::VersionWith(&shard::Features::temporal_values), "; ",
                   shard::UpgradeAdvice(client.HoldsVersion())));
}

absl::Status Validate(const graph::Node& node, ShardClient& client) {
  GRAPHDB_RETURN_IF_ERROR(graph::ValidateNode(node));
  return CheckVersion(node.properties, client);
}

absl::Status Validate(const graph::Relationship& relationship, ShardClient& client) {
  GRAPHDB_RETURN_IF_ERROR(graph::ValidateRelationship(relationship));
  return CheckVersion(relationship.properties, client);
}

}  // namespace

AsyncOr<ElementId> DistributedTransaction::CreateNode(graph::Node node) {
  while (node.id.value() == 0) {
    absl::StatusOr<uint64_t> id = node_ids_.Reuse();
    if (*id == 0) {
      id = co_await ChooseNodeId(node);
      if (!id.ok()) co_return id.status();
      node_ids_.Add(*id);
    }
    // A client may have given this id to a node that the transaction has already written.
    if (writes_.contains(storage::NodeKey(ElementId(*id)))) continue;
    node.id = ElementId(*id);
    chosen_keys_.push_back(storage::NodeKey(node.id));
  }
  const absl::Status sound = Validate(node, manager_.client());
  if (!sound.ok()) co_return sound;
  std::string key = storage::NodeKey(node.id);
  const auto own = writes_.find(key);
  if (own != writes_.end() && own->second.value.has_value()) {
    // The check at commit sees the last write of the key only.
    co_return absl::FailedPreconditionError(
        absl::StrCat("node ", node.id.value(), " exists already"));
  }
  const absl::Status put = Put(std::move(key), graph::EncodeNode(node), true);
  if (!put.ok()) co_return put;
  co_return node.id;
}

AsyncOr<RelationshipId> DistributedTransaction::CreateRelationship(
    graph::Relationship relationship) {
  // The record of the id lies with the start node, so that it adds no shard to the commit.
  while (relationship.id.value() == 0) {
    absl::StatusOr<uint64_t> id = relationship_ids_.Reuse();
    if (*id == 0) {
      id = co_await manager_.ids().NextBeside(relationship.start);
      if (!id.ok()) co_return id.status();
      relationship_ids_.Add(*id);
    }
    std::string key = storage::RelationshipKey(RelationshipId(*id));
    if (writes_.contains(key)) continue;  // of an imported relationship
    relationship.id = RelationshipId(*id);
    chosen_keys_.push_back(std::move(key));
  }
  const absl::Status sound = Validate(relationship, manager_.client());
  if (!sound.ok()) co_return sound;
  const graph::RelationshipEnds ends{relationship.type, relationship.start, relationship.end};
  absl::Status put = Put(storage::RelationshipKey(relationship.id), graph::EncodeEnds(ends), true);
  if (put.ok()) {
    put = Put(storage::OutKey(relationship),
              graph::EncodeRelationshipProperties(relationship.properties), true);
  }
  if (put.ok()) put = Put(storage::InKey(relationship), std::string(), true);
  if (!put.ok()) co_return put;
  co_return relationship.id;
}

AsyncOr<bool> DistributedTransaction::UpdateNode(graph::Node node) {
  const absl::Status sound = Validate(node, manager_.client());
  if (!sound.ok()) co_return sound;
  const absl::Status put = Put(storage::NodeKey(node.id), graph::EncodeNode(node), false);
  if (!put.ok()) co_return put;
  co_return true;
}

AsyncOr<bool> DistributedTransaction::UpdateRelationship(graph::Relationship relationship) {
  const absl::Status sound = Validate(relationship, manager_.client());
  if (!sound.ok()) co_return sound;
  const absl::Status put = Put(storage::OutKey(relationship),
                               graph::EncodeRelationshipProperties(relationship.properties), false);
  if (!put.ok()) co_return put;
  co_return true;
}

AsyncOr<bool> DistributedTransaction::DeleteNode(ElementId id) {
  if (StepIsOver()) co_await Yield();
  const absl::Status put = Put(storage::NodeKey(id), std::nullopt, false);
  if (!put.ok()) co_return put;
  co_return true;
}

// Rule T8 for a relationship that this transaction made and takes away again: no
// shard gets its halves, so nobody else would miss its nodes. One that has been deleted since
// was there.
AsyncOr<bool> DistributedTransaction::OwnEndsExisted(graph::Relationship relationship,
                                                     uint64_t made) {
  std::vector<ElementId> ids;
  for (const ElementId id : {relationship.start, relationship.end}) {
    const auto own = writes_.find(storage::NodeKey(id));
    const bool deleted = own != writes_.end() && !own->second.value.has_value();
    if (!deleted || own->second.number < made) ids.push_back(id);
  }
  const absl::StatusOr<std::vector<std::optional<graph::Node>>> ends = co_await GetNodes(ids);
  if (!ends.ok()) co_return ends.status();
  for (size_t i = 0; i < ids.size(); ++i) {
    if ((*ends)[i].has_value()) continue;
    co_return absl::FailedPreconditionError(
        absl::StrCat("node ", ids[i].value(), " does not exist"));
  }
  co_return true;
}

AsyncOr<bool> DistributedTransaction::DeleteRelationship(graph::Relationship relationship) {
  if (StepIsOver()) co_await Yield();
  const auto own = writes_.find(storage::RelationshipKey(relationship.id));
  const bool made_here =
      own != writes_.end() && own->second.create && own->second.value.has_value();
  if (made_here && !GRAPHDB_MUTANT("rule-T8.taken-away-again")) {
    const absl::StatusOr<bool> existed = co_await OwnEndsExisted(relationship, own->second.number);
    if (!existed.ok()) co_return existed.status();
  }
  absl::Status put = Put(storage::OutKey(relationship), std::nullopt, false);
  if (put.ok() && !GRAPHDB_MUTANT("rule-T8.both-halves")) {
    put = Put(storage::InKey(relationship), std::nullopt, false);
  }
  if (put.ok()) put = Put(storage::RelationshipKey(relationship.id), std::nullopt, false);
  if (!put.ok()) co_return put;
  co_return true;
}

v1::TxnPart DistributedTransaction::CommonFields() const {
  v1::TxnPart part;
  part.set_schema_revision(schema_->revision());
  part.set_priority(priority_.value_or(0));
  part.set_builds_keys(builds_keys_);
  return part;
}

std::vector<CommitPart> DistributedTransaction::Parts(size_t* home) {
  const shard::ShardMap& map = manager_.client().map();
  std::map<ShardId, CommitPart> parts;
  const auto part_of = [&](absl::string_view key) -> CommitPart& {
    const Slot slot = storage::SlotOfKey(key);
    const ShardId shard = map.ShardOf(slot);
    const auto [it, fresh] = parts.try_emplace(shard);
    if (fresh) {
      it->second.shard = shard;
      it->second.slot = slot;
    }
    return it->second;
  };
  // The first write's slot is the home (rule T6).
  const Slot home_slot = storage::SlotOfKey(writes_.begin()->first);
  identity_.set_home_slot(home_slot.value());
  for (auto& [key, buffered] : writes_) {
    v1::TxnWrite* write = part_of(key).part.add_writes();
    write->set_key(key);
    write->set_tombstone(!buffered.value.has_value());
    if (buffered.value.has_value()) write->set_value(std::move(*buffered.value));
    write->set_create(buffered.create);
  }
  for (const std::string& key : read_keys_) {
    if (writes_.find(key) == writes_.end()) part_of(key).part.add_read_keys(key);
  }
  for (const auto& [begin, end] : read_ranges_) AppendRange(begin, end, &part_of(begin).part);
  for (const v1::NodeFilter& filter : ReadFilters()) {
    for (const shard::ShardEntry& entry : map.shards()) {
      const Slot first = entry.slots.front().first;
      *part_of(storage::NodeRange({first, first}).begin).part.add_read_filters() = filter;
    }
  }
  std::vector<CommitPart> out;
  const v1::TxnPart common = CommonFields();
  for (auto& [shard, part] : parts) {
    part.part.MergeFrom(common);
    if (shard == map.ShardOf(home_slot)) *home = out.size();
    out.push_back(std::move(part));
  }
  return out;
}

Task<absl::Status> DistributedTransaction::CheckChosenIds() {
  constexpr Threshold kChosenKeysPerRound{"chosen-round-keys", 4'000};
  KeyValues found;
  std::vector<std::string> keys;
  while (found.empty() && !(keys.empty() && chosen_keys_.empty())) {
    while (!chosen_keys_.empty() && keys.size() < kChosenKeysPerRound()) {
      keys.push_back(std::move(chosen_keys_.back()));
      chosen_keys_.pop_back();
    }
    const absl::StatusOr<bool> done = co_await FetchRound(&keys, &found);
    // Nothing was committed, so another attempt can find out.
    if (!done.ok()) co_return absl::AbortedError(done.status().message());
  }
  if (found.empty()) co_return absl::OkStatus();
  GRAPHDB_COVER("txn.chosen_id_taken");
  manager_.ids().DropBlock();
  node_ids_ = relationship_ids_ = DrawnIds();
  co_return absl::AbortedError("an id that the cluster chose is in use by name");
}

// Another run would take as long, but where the start timestamp was late in coming.
absl::Status DistributedTransaction::TooOld() const {
  const Duration life = MayCut() ? manager_.limits().kept_life : manager_.limits().life;
  const Duration took = manager_.client().Now() - begun_;
  if (took < life) return absl::AbortedError(absl::StrCat("conflict: ", decision_.message));
  return absl::ResourceExhaustedError(
      absl::StrCat("limit txn.life (", life.milliseconds(), " ms) is exceeded: it took ",
                   took.milliseconds(), " ms; use smaller transactions"));
}

namespace {

// A part that its shard's log could never take is refused before anything is
// sent: later it would look like a shard that is busy, and end as unknown.
absl::Status CheckSizes(const std::vector<CommitPart>& parts, size_t result_bytes,
                        size_t commit_bytes_max) {
  for (const CommitPart& part : parts) {
    size_t bytes = part.part.ByteSizeLong();
    for (const std::string& piece : part.pieces) bytes = std::max(bytes, piece.size());
    bytes += result_bytes;
    if (bytes <= commit_bytes_max) continue;
    return absl::ResourceExhaustedError(
        absl::StrCat("limit txn.commit_bytes_max (", commit_bytes_max, ") is exceeded: ", bytes,
                     " bytes are read and written on one shard; use smaller transactions"));
  }
  return absl::OkStatus();
}

}  // namespace

AsyncOr<CommitOutcome> DistributedTransaction::Commit() {
  GRAPHDB_CHECK(!committed_) << "committed twice";
  committed_ = true;
  if (writes_.empty()) {
    decision_.state = CommitState::kCommitted;
    decision_.commit_ts = start_ts();
    co_return CommitOutcome{start_ts()};
  }
  const absl::StatusOr<bool> allowed = co_await CheckConstraints();
  if (absl::IsFailedPrecondition(allowed.status())) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await CheckChosenIds());
  }
  if (!allowed.ok()) co_return allowed.status();
  size_t home = 0;
  std::vector<CommitPart> parts;
  if (NeedsPieces()) {
    parts = co_await PartsInPieces(&home);
  } else {
    parts = Parts(&home);
  }
  in_pieces_ = !parts[home].pieces.empty();
  const absl::Status sized = CheckSizes(parts, result_.size(), manager_.limits().commit_bytes_max);
  if (!sized.ok()) co_return sized;
  const absl::Status wanted = guard_.Check(manager_.client().Now());
  if (!wanted.ok()) co_return wanted;
  CommitOptions options = manager_.commit_options();
  options.spare_timestamps = spare_timestamps_;
  CommitDecision decided = co_await RunCommit(manager_.client(), identity_, std::move(parts), home,
                                              result_, options, guard_);
  decision_ = std::move(decided);
  switch (decision_.state) {
    case CommitState::kCommitted:
      co_return CommitOutcome{decision_.commit_ts};
    case CommitState::kTooOld:
      co_return TooOld();
    case CommitState::kRefused:
    case CommitState::kConflict:
      co_return absl::AbortedError(DescribeConflict());
    case CommitState::kKeyTaken:
    case CommitState::kConstraint:
      GRAPHDB_CO_RETURN_IF_ERROR(co_await CheckChosenIds());
      if (decision_.state == CommitState::kKeyTaken) co_return co_await ExplainTakenKey();
      co_return absl::FailedPreconditionError(decision_.message);
    case CommitState::kLimit:
      co_return absl::ResourceExhaustedError(decision_.message);
    case CommitState::kReadOnly:
      co_return WritesDisabledError(decision_.message);
    case CommitState::kMoved:
      co_return MovedError();
    case CommitState::kUnavailable:
      co_return absl::UnavailableError(decision_.message);
    case CommitState::kCancelled:
      co_return guard_.Check(manager_.client().Now());
    case CommitState::kFenced:
      co_return absl::UnknownError("a newer attempt of this request has taken over");
    case CommitState::kUnknown:
      break;
  }
  co_return absl::UnknownError(absl::StrCat("outcome unknown: ", decision_.message));
}

}  // namespace graphdb::txn
