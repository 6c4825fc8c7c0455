#include "core/txn/client/distributed_transaction.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/txn/client/commit_audit.h"
#include "core/txn/client/commit_parts.h"
#include "core/txn/client/constraint_check.h"
#include "core/txn/client/expansion.h"
#include "core/txn/client/moved.h"
#include "core/txn/client/ranked_search.h"
#include "core/txn/client/read_status.h"
#include "core/txn/client/touched_data.h"
#include "core/txn/client/transaction_listener.h"
#include "core/txn/client/writes_disabled.h"

namespace graphdb::txn {
namespace {

// No node has a name that is too long to be stored.
bool CanMatch(const ElementSearch& search) { return search.label.size() <= graph::kNameBytesMax; }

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

DistributedTransaction::DistributedTransaction(TransactionManager& manager, v1::TxnId identity,
                                               bool read_only)
    : identity_(std::move(identity)),
      begun_(manager.client().Now()),
      view_(manager, Timestamp(identity_.start_ts()), read_only) {
  if (transaction_listener != nullptr) transaction_listener->OnBegin(start_ts(), read_only);
}

// The commit copies the buffer and the read set, so they count twice.
size_t DistributedTransaction::MemoryBytes() const {
  constexpr size_t kEntryBytes = 128;
  return census_.MemoryBytes() + 2 * (view_.writes.bytes() + view_.items() * kEntryBytes +
                                      view_.reads.searches().hash_bytes());
}

// ---- reads ----

// The choice holds for the whole transaction, so that its cursors keep their meaning.
bool DistributedTransaction::ShardsCanSearch() {
  if (!shards_can_search_.has_value()) shards_can_search_ = view_.client().features().indexes;
  return *shards_can_search_;
}

AsyncOr<ElementPage> DistributedTransaction::FindElements(ElementSearch search,
                                                          std::optional<std::string> cursor) {
  if (!CanMatch(search)) co_return ElementPage();
  if (search.values != nullptr && (!cursor.has_value() || KeyLookup::IsCursor(*cursor))) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const auto set, co_await lookup_.KeySetFor(search));
    if (set.has_value() || cursor.has_value()) {
      co_return co_await lookup_.Find(set, std::move(search), std::move(cursor));
    }
  }
  if (!cursor.has_value() && ShardsCanSearch() && census_.Considers(search)) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(auto page, co_await census_.Find(search, keys_.schema()));
    if (page.has_value()) co_return *std::move(page);
  }
  // No plan searches for relationships before the shards can.
  if (search.relationships || ShardsCanSearch()) {
    co_return co_await searcher_.Find(std::move(search), std::move(cursor));
  }
  if (search.ordered) co_return absl::AbortedError("the shards have no indexes yet");
  GRAPHDB_CO_ASSIGN_OR_RETURN(ElementPage page,
                              co_await ScanNodes(search.label, std::move(cursor)));
  const v1::NodeFilter filter = FilterOf(search);
  std::erase_if(page.nodes, [&](const graph::Node& node) { return !shard::Matches(filter, node); });
  co_return page;
}

AsyncOr<ReducedPage> DistributedTransaction::ReduceNodes(ElementSearch search, std::string program,
                                                         std::optional<std::string> cursor) {
  GRAPHDB_CHECK(!has_writes() && !search.ordered && !(search.expands && validates_reads()));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto set, co_await lookup_.KeySetFor(search));
  const bool by_keys = cursor.has_value() ? KeyLookup::IsCursor(*cursor) : set.has_value();
  // Both ways of searching have the same cursors, so the version may rise between two pages.
  const bool runs = !search.expands || view_.client().features().unique_keys;
  if (CanMatch(search) && ShardsCanSearch() && !by_keys && runs) {
    co_return co_await searcher_.Reduce(std::move(search), std::move(program), std::move(cursor));
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(ElementPage page,
                              co_await FindElements(std::move(search), std::move(cursor)));
  ReducedPage reduced{{}, std::move(page.next)};
  if (page.nodes.empty()) co_return reduced;
  GRAPHDB_CO_ASSIGN_OR_RETURN(reduced.outputs.emplace_back(),
                              view_.client().RunProgram(program, std::move(page.nodes)));
  co_return reduced;
}

AsyncOr<std::optional<uint64_t>> DistributedTransaction::Count(CountSpec spec) {
  // A count cannot be validated, and the follower of a migration maintains none.
  if (validates_reads() || view_.snapshot.copied() || !ShardsCanSearch()) co_return std::nullopt;
  co_return co_await searcher_.Count(std::move(spec));
}

AsyncOr<std::optional<graph::IndexDefinition>> DistributedTransaction::FindIndex(std::string name) {
  GRAPHDB_CO_RETURN_IF_ERROR(co_await keys_.LoadSchema());
  for (const v1::SchemaIndex& index : keys_.schema().indexes()) {
    if (index.definition().name() == name) co_return graph::FromProto(index.definition());
  }
  co_return std::nullopt;
}

AsyncOr<PostingsPage> DistributedTransaction::FindPostings(TermSearch search,
                                                           std::optional<std::string> cursor) {
  return SearchTerms(view_, searcher_, std::move(search), std::move(cursor));
}

AsyncOr<CandidatePage> DistributedTransaction::FindCandidates(VectorSearch search,
                                                              std::optional<std::string> cursor) {
  return SearchVectors(view_, searcher_, std::move(search), std::move(cursor));
}

AsyncOr<bool> DistributedTransaction::Expand(ExpandSpec spec, RelationshipSink sink) {
  return ExpandIn(view_, std::move(spec), std::move(sink));
}

Task<absl::Status> DistributedTransaction::NoteVisited(Visited visited) {
  GRAPHDB_COVER("txn.validates_visits");
  for (const ElementId id : visited.nodes) {
    GRAPHDB_CO_RETURN_IF_ERROR(view_.reads.AddKey(storage::NodeKey(id)));
    if (view_.pacer.StepIsOver()) co_await view_.pacer.Yield();
  }
  for (const graph::Relationship& relationship : visited.relationships) {
    GRAPHDB_CO_RETURN_IF_ERROR(view_.reads.AddKey(storage::OutKey(relationship)));
    if (view_.pacer.StepIsOver()) co_await view_.pacer.Yield();
  }
  for (Visited::Lists& lists : visited.lists) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await NoteLists(view_, std::move(lists)));
  }
  co_return absl::OkStatus();
}

// ---- writes ----

bool DistributedTransaction::ListWrites(size_t most, WriteVisitor visit) const {
  if (view_.writes.entries().size() > most) return false;
  for (const auto& [key, write] : view_.writes.entries()) visit(key, write.record());
  return true;
}

AsyncOr<ElementId> DistributedTransaction::CreateNode(graph::Node node) {
  if (node.id.value() == 0) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(node.id, co_await ids_.ForNode(node));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(Validate(node, view_.client()));
  std::string key = storage::NodeKey(node.id);
  const WriteBuffer::Write* const own = view_.writes.Find(key);
  if (own != nullptr && own->value.has_value()) {
    // The check at commit sees the last write of the key only.
    co_return absl::FailedPreconditionError(
        absl::StrCat("node ", node.id.value(), " exists already"));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(view_.writes.Put(std::move(key), graph::EncodeNode(node), true));
  co_return node.id;
}

AsyncOr<RelationshipId> DistributedTransaction::CreateRelationship(
    graph::Relationship relationship) {
  if (relationship.id.value() == 0) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(relationship.id, co_await ids_.ForRelationship(relationship.start));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(Validate(relationship, view_.client()));
  const graph::RelationshipEnds ends{relationship.type, relationship.start, relationship.end};
  WriteBuffer& writes = view_.writes;
  GRAPHDB_CO_RETURN_IF_ERROR(
      writes.Put(storage::RelationshipKey(relationship.id), graph::EncodeEnds(ends), true));
  GRAPHDB_CO_RETURN_IF_ERROR(
      writes.Put(storage::OutKey(relationship),
                 graph::EncodeRelationshipProperties(relationship.properties), true));
  GRAPHDB_CO_RETURN_IF_ERROR(writes.Put(storage::InKey(relationship), std::string(), true));
  co_return relationship.id;
}

AsyncOr<bool> DistributedTransaction::UpdateNode(graph::Node node) {
  GRAPHDB_CO_RETURN_IF_ERROR(Validate(node, view_.client()));
  GRAPHDB_CO_RETURN_IF_ERROR(
      view_.writes.Put(storage::NodeKey(node.id), graph::EncodeNode(node), false));
  co_return true;
}

AsyncOr<bool> DistributedTransaction::UpdateRelationship(graph::Relationship relationship) {
  GRAPHDB_CO_RETURN_IF_ERROR(Validate(relationship, view_.client()));
  GRAPHDB_CO_RETURN_IF_ERROR(
      view_.writes.Put(storage::OutKey(relationship),
                       graph::EncodeRelationshipProperties(relationship.properties), false));
  co_return true;
}

AsyncOr<bool> DistributedTransaction::DeleteNode(ElementId id) {
  if (view_.pacer.StepIsOver()) co_await view_.pacer.Yield();
  GRAPHDB_CO_RETURN_IF_ERROR(view_.writes.Put(storage::NodeKey(id), std::nullopt, false));
  co_return true;
}

// Rule T8 for a relationship that this transaction made and takes away again: no
// shard gets its halves, so nobody else would miss its nodes. One that has been deleted since
// was there.
Task<absl::Status> DistributedTransaction::CheckOwnEnds(graph::Relationship relationship,
                                                        uint64_t made) {
  std::vector<ElementId> ids;
  for (const ElementId id : {relationship.start, relationship.end}) {
    const WriteBuffer::Write* const own = view_.writes.Find(storage::NodeKey(id));
    if (own == nullptr || own->value.has_value() || own->number < made) ids.push_back(id);
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto ends, co_await GetNodes(ids));
  for (size_t i = 0; i < ids.size(); ++i) {
    if (ends[i].has_value()) continue;
    co_return absl::FailedPreconditionError(
        absl::StrCat("node ", ids[i].value(), " does not exist"));
  }
  co_return absl::OkStatus();
}

AsyncOr<bool> DistributedTransaction::DeleteRelationship(graph::Relationship relationship) {
  if (view_.pacer.StepIsOver()) co_await view_.pacer.Yield();
  WriteBuffer& writes = view_.writes;
  std::string by_id = storage::RelationshipKey(relationship.id);
  const WriteBuffer::Write* const own = writes.Find(by_id);
  const bool made_here = own != nullptr && own->create && own->value.has_value();
  if (made_here && !GRAPHDB_MUTANT("rule-T8.taken-away-again")) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await CheckOwnEnds(relationship, own->number));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(writes.Put(storage::OutKey(relationship), std::nullopt, false));
  if (!GRAPHDB_MUTANT("rule-T8.both-halves")) {
    GRAPHDB_CO_RETURN_IF_ERROR(writes.Put(storage::InKey(relationship), std::nullopt, false));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(writes.Put(std::move(by_id), std::nullopt, false));
  co_return true;
}

// ---- steps of an explicit transaction (rule T11) ----

void DistributedTransaction::SetSavepoint() {
  view_.writes.SetSavepoint();
  view_.reads.SetSavepoint();
  ids_.SetSavepoint();
  if (transaction_listener != nullptr) transaction_listener->OnSavepoint(start_ts());
}

void DistributedTransaction::ReleaseSavepoint() {
  view_.writes.ReleaseSavepoint();
  view_.reads.ReleaseSavepoint();
}

Task<void> DistributedTransaction::UndoStep() {
  GRAPHDB_COVER("txn.step_undone");
  co_await view_.writes.UndoStep(view_.pacer);
  co_await view_.reads.UndoStep(view_.pacer);
  ids_.UndoStep();
  if (transaction_listener != nullptr) transaction_listener->OnUndo(start_ts());
}

Task<absl::Status> DistributedTransaction::CheckStep(uint64_t schema_at_begin) {
  const absl::Status status = co_await CheckUniquenessOfStep(*this, view_, keys_);
  if (!absl::IsFailedPrecondition(status)) co_return status;
  GRAPHDB_COVER("txn.step_violates");
  const bool held_at_start = keys_.schema().enforced_since() <= schema_at_begin;
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ids_.CheckUnused());
  if (held_at_start) co_return status;
  // The constraint may be younger than the snapshot, and the duplicate gone before it was created.
  GRAPHDB_CO_ASSIGN_OR_RETURN(const TimestampBlock now,
                              co_await view_.manager.TakeStart(/*may_write=*/false));
  const bool still_true = co_await IsUnchangedAt(now.first);
  co_return still_true ? status : SchemaHasChanged();
}

Task<bool> DistributedTransaction::IsUnchangedAt(Timestamp to) {
  if (view_.items() > 2 * view_.limits().one_shard_keys) co_return false;
  if (view_.reads.searches().hash_bytes() > view_.limits().piece_bytes) co_return false;
  // Nobody writes the keys of a removed set, so they would seem unchanged.
  if (view_.reads.has_unique_keys()) {
    const absl::Status loaded = co_await keys_.LoadSchema();
    if (!loaded.ok() || start_ts().value() < keys_.schema().keys_removed_at()) co_return false;
  }
  const ShardAnswers answers = co_await SendAll(view_.client(), RefreshRequests(view_, to));
  co_return std::all_of(answers.begin(), answers.end(), [](const auto& answer) {
    return ReadStatus(answer).ok() && answer->read().unchanged();
  });
}

Task<bool> DistributedTransaction::MoveTo(TimestampBlock block) {
  if (!GRAPHDB_MUTANT("rule-T11.refreshes-reads")) {
    const bool unchanged = co_await IsUnchangedAt(block.first);
    if (!unchanged) co_return false;
  }
  GRAPHDB_COVER("txn.refreshed");
  GRAPHDB_CHECK(!committed_) << "a transaction moves after its commit";
  GRAPHDB_CHECK_SIM(block.first > start_ts()) << "it moves back to " << block.first;
  if (transaction_listener != nullptr) {
    transaction_listener->OnMove(start_ts(), block.first, view_.reads.keys());
  }
  identity_.set_start_ts(block.first.value());
  view_.snapshot.SetTimestamps(block);
  keys_.ForgetSchema();
  // The check of constraints needs the earlier images of what is updated, which were just verified.
  ReadCache& cache = view_.snapshot.cache();
  std::vector<std::pair<std::string, std::string>> images;
  for (const auto& [key, write] : view_.writes.entries()) {
    const std::optional<std::string>* const known = write.create ? nullptr : cache.FindKey(key);
    if (known != nullptr && known->has_value()) images.emplace_back(key, **known);
  }
  if (!GRAPHDB_MUTANT("rule-T11.clears-cache")) cache.Clear();
  for (const auto& [key, record] : images) cache.AddKey(key, &record);
  co_return true;
}

Footprints DistributedTransaction::TakeFootprints() {
  return footprints_.empty() ? FootprintsOf(view_) : std::exchange(footprints_, {});
}

// ---- commit ----

AsyncOr<CommitOutcome> DistributedTransaction::Commit() {
  GRAPHDB_CHECK(!committed_) << "committed twice";
  GRAPHDB_CHECK_EQ(identity_.start_ts(), start_ts().value()) << "it has read at another timestamp";
  committed_ = true;
  view_.writes.Seal();
  if (view_.writes.entries().empty()) {
    decision_.state = CommitState::kCommitted;
    decision_.commit_ts = start_ts();
    co_return CommitOutcome{start_ts()};
  }
  const absl::Status allowed = co_await CheckConstraints(*this, view_, keys_);
  if (absl::IsFailedPrecondition(allowed)) GRAPHDB_CO_RETURN_IF_ERROR(co_await ids_.CheckUnused());
  GRAPHDB_CO_RETURN_IF_ERROR(allowed);

  // The first write's slot is the home (rule T6).
  const Slot home = storage::SlotOfKey(first_written_key());
  identity_.set_home_slot(home.value());
  v1::TxnPart common;
  common.set_schema_revision(keys_.schema().revision());
  common.set_priority(priority_.value_or(0));
  common.set_builds_keys(builds_keys_);
  const auto touched = CostlyChecksEnabled() ? std::make_unique<TouchedCopy>(view_) : nullptr;
  CommitParts cut;
  was_large_ = IsLarge(view_);
  if (was_large_ && !MayCommitWhole(view_, begun_, result_.size())) {
    cut = co_await PartsInPieces(view_, home, common, priority_ ? &footprints_ : nullptr);
  } else {
    cut = PartsOf(view_, home, common);
  }
  if (touched != nullptr) touched->CheckParts(cut, home);
  GRAPHDB_CO_RETURN_IF_ERROR(CheckSizes(cut, result_.size(), view_.limits().commit_bytes_max));
  GRAPHDB_CO_RETURN_IF_ERROR(guard_.Check(view_.client().Now()));

  CommitOptions options = view_.manager.commit_options();
  options.spare_timestamps = view_.snapshot.spare_timestamps();
  CommitDecision decided = co_await RunCommit(view_.client(), identity_, std::move(cut.parts),
                                              cut.home, result_, options, guard_);
  decision_ = std::move(decided);
  if (decision_.state == CommitState::kCommitted) {
    GRAPHDB_CHECK_SIM(decision_.duplicate || decision_.commit_ts > start_ts());
    if (transaction_listener != nullptr && !decision_.duplicate) {
      transaction_listener->OnCommit(start_ts(), decision_.commit_ts);
    }
    co_return CommitOutcome{decision_.commit_ts};
  }
  const absl::Status refusal = co_await ExplainDecision();
  // Any other error promises that the request has had no effect.
  const bool open =
      decision_.state == CommitState::kUnknown || decision_.state == CommitState::kFenced;
  GRAPHDB_CHECK_SIM(!refusal.ok() && absl::IsUnknown(refusal) == open) << refusal;
  co_return refusal;
}

Task<absl::Status> DistributedTransaction::ExplainDecision() {
  switch (decision_.state) {
    case CommitState::kTooOld:
      co_return TooOld();
    case CommitState::kRefused:
    case CommitState::kConflict:
      co_return absl::AbortedError(
          absl::StrCat("conflict: ", decision_.message, keys_.DescribeKey(decision_.key)));
    case CommitState::kKeyTaken:
    case CommitState::kConstraint:
      GRAPHDB_CO_RETURN_IF_ERROR(co_await ids_.CheckUnused());
      if (decision_.state == CommitState::kKeyTaken) co_return co_await keys_.ExplainTakenKey();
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
      co_return guard_.Check(view_.client().Now());
    case CommitState::kFenced:
      co_return absl::UnknownError("a newer attempt of this request has taken over");
    case CommitState::kCommitted:
    case CommitState::kUnknown:
      break;
  }
  co_return absl::UnknownError(absl::StrCat("outcome unknown: ", decision_.message));
}

// Another run would take as long, but where the start timestamp was late in coming.
absl::Status DistributedTransaction::TooOld() const {
  const Duration life = MayCut(view_.client()) ? view_.limits().kept_life : view_.limits().life;
  const Duration took = view_.client().Now() - begun_;
  if (took < life) return absl::AbortedError(absl::StrCat("conflict: ", decision_.message));
  return absl::ResourceExhaustedError(
      absl::StrCat("limit txn.life (", life.milliseconds(), " ms) is exceeded: it took ",
                   took.milliseconds(), " ms; use smaller transactions"));
}

}  // namespace graphdb::txn
