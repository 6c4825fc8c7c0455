#include "core/shard/applier.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/conflict_text.h"
#include "core/shard/index/filter_intents.h"
#include "core/shard/index/journal.h"
#include "core/shard/index/written_values.h"
#include "core/shard/intents.h"
#include "core/shard/live_side.h"
#include "core/shard/retry_records.h"
#include "core/shard/session_marks.h"
#include "core/shard/unique_keys.h"
#include "core/shard/validation.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::shard {
namespace {

Slot HomeOf(const v1::TxnId& txn) { return Slot(static_cast<uint16_t>(txn.home_slot())); }

// Attempts of one request in the order of its client: a delayed one gets its
// timestamp late, so the client's number goes first.
std::pair<uint32_t, uint64_t> AttemptOf(const v1::TxnId& txn) {
  return {txn.attempt(), txn.attempt_ts()};
}
template <typename Fence>  // v1::Fence, v1::FenceRecord
std::pair<uint32_t, uint64_t> AttemptOf(const Fence& fence) {
  return {fence.attempt(), fence.fence_ts()};
}

bool IsStale(const v1::Fence& fence, const v1::FenceRecord& stored) {
  if (fence.yields() && !GRAPHDB_MUTANT("rule-T14.yields-to-client")) {
    return AttemptOf(stored) != AttemptOf(fence);
  }
  return AttemptOf(stored) > AttemptOf(fence);
}

// Leaders refuse malformed requests; in the log it is damage.
absl::StatusOr<Touched> TouchOfLogged(const v1::TxnPart& part) {
  absl::StatusOr<Touched> touched = Touch(part);
  if (!touched.ok()) touched = absl::DataLossError(touched.status().message());
  return touched;
}

// A key that was rewritten after the start counts as newer (rule T12).
absl::StatusOr<KeyVersions> LookUpPart(const env::KvReader& reader, ShardId shard,
                                       const v1::ShardStateRecord& state, const v1::TxnId& txn,
                                       const v1::TxnPart& part, const Touched& touched,
                                       LookUpOptions options) {
  const Timestamp start_ts(txn.start_ts());
  options.skips_new_edges = state.has_prepared();
  options.skips_deleted_ids = FeaturesOf(state).bulk_writes;
  if (part.builds_keys()) {
    GRAPHDB_ASSIGN_OR_RETURN(const Timestamp newest,
                             NewestForeignKeyWrite(reader, shard, txn.session()));
    options.keys_unchanged = newest <= start_ts;
  }
  GRAPHDB_ASSIGN_OR_RETURN(KeyVersions versions, LookUpKeys(reader, start_ts, touched, options));
  if (!versions.newer.has_value()) {
    GRAPHDB_ASSIGN_OR_RETURN(versions.newer,
                             RewrittenAfter(reader, shard, state, start_ts, touched));
  }
  return versions;
}

std::vector<ClientWrite> ClientWritesOf(const Touched& touched) {
  std::vector<ClientWrite> writes;
  writes.reserve(touched.writes.size());
  for (const v1::TxnWrite* write : touched.writes) {
    writes.push_back({write->key(), write->value(), write->tombstone(), write->create()});
  }
  return writes;
}

}  // namespace

storage::SlotSet SlotsOf(const v1::ShardStateRecord& state) {
  std::vector<storage::SlotRange> ranges;
  for (const v1::SlotRange& range : state.slots()) {
    ranges.push_back(
        {Slot(static_cast<uint16_t>(range.first())), Slot(static_cast<uint16_t>(range.last()))});
  }
  return storage::SlotSet(std::move(ranges));
}

void Applier::Refuse(v1::Verdict verdict, std::string message) {
  result_->verdict = verdict;
  result_->message = std::move(message);
}

void Applier::Answer(v1::TxnState state, Timestamp commit_ts) {
  result_->state = state;
  result_->commit_ts = commit_ts;
}

absl::StatusOr<std::optional<v1::TxnRecord>> Applier::Record(const v1::TxnId& txn) const {
  return GetRecord<v1::TxnRecord>(reader_, "transaction record",
                                  TxnRecordKey(HomeOf(txn), Timestamp(txn.start_ts())));
}

absl::StatusOr<std::optional<v1::DedupeRecord>> Applier::Dedupe(uint64_t session,
                                                                uint64_t sequence) const {
  return GetRecord<v1::DedupeRecord>(reader_, "dedupe record",
                                     DedupeKey(shard_, session, sequence));
}

absl::StatusOr<bool> Applier::Forgotten(uint64_t session, uint64_t sequence) const {
  GRAPHDB_ASSIGN_OR_RETURN(
      const auto dropped,
      GetRecord<v1::DroppedRecord>(reader_, "dropped", DroppedKey(shard_, session)));
  return dropped.has_value() && sequence <= dropped->sequence();
}

absl::StatusOr<bool> Applier::Admit(const v1::TxnId& txn) {
  if (result_->valid) return true;
  GRAPHDB_ASSIGN_OR_RETURN(const auto dedupe, Dedupe(txn.session(), txn.sequence()));
  if (dedupe.has_value()) {
    GRAPHDB_COVER("shard.duplicate_commit");
    const bool same = dedupe->start_ts() == txn.start_ts();
    Refuse(same ? v1::VERDICT_DONE : v1::VERDICT_DUPLICATE, "committed before");
    result_->commit_ts = Timestamp(dedupe->commit_ts());
    result_->result = dedupe->result();
    return false;
  }
  if (txn.start_ts() < state_.start_ts_floor() && !GRAPHDB_MUTANT("rule-T6.start-floor")) {
    GRAPHDB_COVER("shard.below_start_floor");
    Refuse(v1::VERDICT_TOO_OLD, "the transaction is older than txn.life");
    if (ServesClients(state_) || GRAPHDB_MUTANT("rule-M3.follower-redirects")) return false;
    // A follower's floor rises with the primary's timestamps, so a new attempt would be too old as
    // well. A redirect promises that nothing was committed, which is unknown once it is forgotten.
    GRAPHDB_ASSIGN_OR_RETURN(const bool forgotten, Forgotten(txn.session(), txn.sequence()));
    if (!forgotten) RefusesWrites(Timestamp(txn.start_ts()));
    return false;
  }
  GRAPHDB_ASSIGN_OR_RETURN(const auto fence,
                           GetRecord<v1::FenceRecord>(
                               reader_, "fence", FenceKey(shard_, txn.session(), txn.sequence())));
  if (fence.has_value() && AttemptOf(txn) < AttemptOf(*fence) &&
      !GRAPHDB_MUTANT("rule-T7.fence-refuses")) {
    GRAPHDB_COVER("shard.fenced");
    Refuse(v1::VERDICT_FENCED, "a retry has taken over");
    return false;
  }
  GRAPHDB_ASSIGN_OR_RETURN(const bool forgotten, Forgotten(txn.session(), txn.sequence()));
  if (forgotten && !GRAPHDB_MUTANT("rule-T7.late-first-attempt")) {
    GRAPHDB_COVER("shard.beyond_retention");
    Refuse(v1::VERDICT_FENCED, "the request is beyond txn.dedupe_retention");
    return false;
  }
  return true;
}

void Applier::RefuseAtLimit() {
  Refuse(HasKeysVersion() ? v1::VERDICT_LIMIT : v1::VERDICT_CONFLICT,
         absl::StrCat("limit txn.validated_nodes_max (", kValidatedNodesMax,
                      ") is exceeded: other transactions have written too many nodes that a search "
                      "without an index would have to test again; create an index for it"));
}

absl::StatusOr<bool> Applier::ValidateSearches(Timestamp start_ts, const v1::TxnPart& part,
                                               const Touched& touched, const EdgeChanges& edges,
                                               bool own_nodes) {
  const auto conflict = [this](std::string why) {
    Refuse(v1::VERDICT_CONFLICT, std::move(why));
    return false;
  };
  // The check of a new constraint does not see earlier pieces, so later ones answer for them.
  const bool writes = own_nodes || !part.writes().empty();
  if (part.schema_revision() < state_.indexes().enforced_since() && writes &&
      !GRAPHDB_MUTANT("rule-X5.schema-revision")) {
    return conflict("a constraint has been created since the transaction began");
  }
  const ChangeFinder changes(reader_, shard_, state_, start_ts, pages_.range_entries);
  if (!GRAPHDB_MUTANT("rule-T1.validate-ranges")) {
    GRAPHDB_ASSIGN_OR_RETURN(const bool changed, changes.InRanges(touched.ranges, edges));
    if (changed)
      return conflict("another transaction has changed elements that this one has listed");
  }
  GRAPHDB_ASSIGN_OR_RETURN(const Finding found, changes.InFilters(part.read_filters()));
  if (found == Finding::kChanged) return conflict(DescribeChangedSearch(part.read_filters()));
  if (found == Finding::kTooManyNodes) RefuseAtLimit();
  return found == Finding::kUnchanged;
}

absl::StatusOr<bool> Applier::ValidateIntents(Timestamp start_ts, const v1::TxnPart& part,
                                              const Touched& touched, uint32_t own_kinds) {
  const IntentFinder intents(reader_, shard_, slots_,
                             state_.has_prepared() ? &state_.prepared() : nullptr,
                             HasKeysVersion() ? &state_.indexes() : nullptr);
  GRAPHDB_ASSIGN_OR_RETURN(std::set<Timestamp> foreign,
                           intents.Conflicting(start_ts, own_kinds, touched));
  bool exact = true;
  if (foreign.empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(exact, AddFilterConflicts(intents, start_ts, part, &foreign));
  }
  if (foreign.empty()) return true;
  GRAPHDB_COVER("shard.intent_conflict");
  result_->conflict_key = FindSharedKey(reader_, touched, *foreign.begin());
  Refuse(v1::VERDICT_CONFLICT, DescribeIntent(reader_, result_->conflict_key));
  if (!exact) RefuseAtLimit();
  return false;
}

bool Applier::ValidateUniqueKeys(const Touched& touched, const KeyVersions& versions) {
  const auto vouched = [this](const std::string& key) {
    return VouchesFor(state_.indexes(), GenerationOfKey(key));
  };
  // Unique keys sort last.
  for (auto key = touched.reads.rbegin(); key != touched.reads.rend(); ++key) {
    if (!storage::IsUniqueKey(*key)) break;
    if (vouched(*key)) continue;
    Refuse(v1::VERDICT_CONFLICT, "a constraint has changed since the transaction began");
    return false;
  }
  for (size_t i = touched.writes.size(); i-- > 0;) {
    const v1::TxnWrite& write = *touched.writes[i];
    if (!storage::IsUniqueKey(write.key())) break;
    const bool blank = !write.tombstone() && write.value().empty();
    const bool taken =
        write.create() && versions.writes_live[i] && !GRAPHDB_MUTANT("rule-X7.key-is-free");
    if (!taken && (blank || vouched(write.key()))) continue;
    Refuse(v1::VERDICT_KEY_TAKEN, "a unique key is not free");
    return false;
  }
  return true;
}

absl::StatusOr<bool> Applier::Validate(const v1::TxnId& txn, const v1::TxnPart& part,
                                       const Touched& touched, uint32_t own_kinds) {
  if (result_->valid) return true;
  const Timestamp start_ts(txn.start_ts());
  if (RefusesWrites(start_ts)) return false;
  if (!part.reserved_by().empty()) {
    Refuse(v1::VERDICT_CONFLICT, absl::StrCat("the data is reserved by ", part.reserved_by()));
    result_->reserved = true;
    return false;
  }
  GRAPHDB_ASSIGN_OR_RETURN(const bool dropped, key_sets_.TouchesDroppedKey(touched));
  if (dropped) {
    GRAPHDB_COVER("shard.dropped_key_refused");
    Refuse(v1::VERDICT_CONFLICT, "a constraint has changed since the transaction began");
    return false;
  }
  const bool own_nodes = (own_kinds & BitOf(kNodeWrite)) != 0;
  GRAPHDB_ASSIGN_OR_RETURN(
      const EdgeChanges edges,
      EdgeChanges::Since(reader_, shard_, state_, start_ts, touched.StoredEdges()));
  GRAPHDB_ASSIGN_OR_RETURN(
      KeyVersions versions,
      LookUpPart(reader_, shard_, state_, txn, part, touched, {.nodes = nodes_, .edges = &edges}));
  if (versions.newer.has_value()) {
    result_->conflict_key = *std::move(versions.newer);
    Refuse(v1::VERDICT_CONFLICT, DescribeChange(reader_, result_->conflict_key, start_ts));
    return false;
  }
  GRAPHDB_ASSIGN_OR_RETURN(bool valid, ValidateSearches(start_ts, part, touched, edges, own_nodes));
  if (valid) {
    GRAPHDB_ASSIGN_OR_RETURN(valid, ValidateIntents(start_ts, part, touched, own_kinds));
  }
  if (!valid || !ValidateUniqueKeys(touched, versions)) return false;
  GRAPHDB_ASSIGN_OR_RETURN(
      std::optional<std::string> violation,
      Violation(reader_, part, touched, versions, own_nodes, pages_.edge_entries));
  if (violation.has_value()) Refuse(v1::VERDICT_CONSTRAINT, *std::move(violation));
  result_->valid = !violation.has_value();
  return result_->valid;
}

absl::Status Applier::Commit(const v1::OneShardCommit& commit) {
  const v1::TxnId& txn = commit.txn();
  const Timestamp start_ts(txn.start_ts());
  const Timestamp commit_ts(commit.commit_ts());
  result_->start_ts = start_ts;
  GRAPHDB_ASSIGN_OR_RETURN(const Touched touched, TouchOfLogged(commit.part()));
  if (!Owns(slots_, touched) || !slots_.Contains(HomeOf(txn))) {
    result_->stale_epoch = true;
    return absl::OkStatus();
  }
  GRAPHDB_ASSIGN_OR_RETURN(const bool admitted, Admit(txn));
  if (!admitted) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const auto record, Record(txn));
  if (record.has_value()) {
    Refuse(v1::VERDICT_REFUSED, "aborted before");
    return absl::OkStatus();
  }
  if (commit_ts <= start_ts) {
    return absl::DataLossError(
        absl::StrCat("commit at ", commit_ts.value(), " of a start at ", start_ts.value()));
  }
  GRAPHDB_ASSIGN_OR_RETURN(bool valid, Validate(txn, commit.part(), touched));
  if (valid && commit_ts.value() <= state_.closed() && !GRAPHDB_MUTANT("rule-C2.close")) {
    Refuse(v1::VERDICT_CONFLICT, "the commit timestamp is closed");
    valid = false;
  }
  if (!valid) {
    // A copy of this request that comes later must not find the way free.
    PutRecord(txn, v1::TXN_ABORTED, Timestamp(), nullptr);
    return absl::OkStatus();
  }
  if (commit.part().builds_keys()) {
    notes_key_write_ = false;
    GRAPHDB_RETURN_IF_ERROR(NoteKeyBatch(reader_, shard_, txn.session(), commit_ts, batch_));
  }
  GRAPHDB_RETURN_IF_ERROR(PutClientWrites(commit_ts, ClientWritesOf(touched)));
  PutDedupe(txn, commit_ts, commit.result());
  result_->verdict = v1::VERDICT_DONE;
  result_->commit_ts = commit_ts;
  result_->result = commit.result();
  return absl::OkStatus();
}

absl::Status Applier::Prepare(const v1::Prepare& prepare) {
  const v1::TxnId& txn = prepare.txn();
  const Timestamp start_ts(txn.start_ts());
  result_->start_ts = start_ts;
  GRAPHDB_ASSIGN_OR_RETURN(const Touched touched, TouchOfLogged(prepare.part()));
  if (!Owns(slots_, touched) || (prepare.home() && !slots_.Contains(HomeOf(txn)))) {
    result_->stale_epoch = true;
    return absl::OkStatus();
  }
  GRAPHDB_ASSIGN_OR_RETURN(const bool admitted, Admit(txn));
  if (!admitted) return absl::OkStatus();
  std::optional<v1::TxnRecord> record;
  if (prepare.home()) {
    GRAPHDB_ASSIGN_OR_RETURN(record, Record(txn));
    if (record.has_value() && record->state() != v1::TXN_PENDING) {
      GRAPHDB_COVER("shard.late_prepare_refused");
      Refuse(v1::VERDICT_REFUSED, "the shards gave up waiting for the commit, which was too slow");
      return absl::OkStatus();
    }
  }
  GRAPHDB_ASSIGN_OR_RETURN(auto before, GetRecord<v1::PreparedRecord>(
                                            reader_, "prepared", PreparedKey(shard_, start_ts)));
  if (!AdmitPiece(prepare, before.has_value() ? &*before : nullptr, touched))
    return absl::OkStatus();
  const uint32_t own_kinds = before.has_value() ? before->kinds() : 0;
  GRAPHDB_ASSIGN_OR_RETURN(const bool valid, Validate(txn, prepare.part(), touched, own_kinds));
  if (!valid && prepare.home()) {
    PutRecord(txn, v1::TXN_ABORTED, Timestamp(), record.has_value() ? &*record : nullptr);
    if (before.has_value()) return DropIntents(start_ts, std::nullopt);
  }
  if (!valid) return absl::OkStatus();
  GRAPHDB_RETURN_IF_ERROR(
      PutIntents(prepare, touched, std::move(before).value_or(v1::PreparedRecord())));
  GRAPHDB_RETURN_IF_ERROR(
      PutFilterIntent(reader_, shard_, start_ts, prepare.part().read_filters(), batch_));
  if (prepare.home() && !record.has_value()) {
    *record.emplace().mutable_participant_slots() = prepare.participant_slots();
    PutRecord(txn, v1::TXN_PENDING, Timestamp(), &*record);
  }
  result_->verdict = v1::VERDICT_DONE;
  return absl::OkStatus();
}

void Applier::PutRecord(const v1::TxnId& txn, v1::TxnState state, Timestamp commit_ts,
                        const v1::TxnRecord* before) {
  v1::TxnRecord record;
  if (before != nullptr) record = *before;
  *record.mutable_txn() = txn;
  record.set_state(state);
  record.set_commit_ts(commit_ts.value());
  // Who took part in a transaction without a home prepare is not known here:
  // what it left elsewhere is dropped when its shards ask.
  record.set_finished(state == v1::TXN_ABORTED && record.participant_slots().empty());
  const Timestamp start_ts(txn.start_ts());
  batch_->Put(TxnRecordKey(HomeOf(txn), start_ts), EncodeRecord(record));
  const std::string pending = PendingKey(shard_, txn.session(), txn.sequence(), start_ts);
  if (state == v1::TXN_PENDING) {
    batch_->Put(pending, EncodePending(txn));
  } else {
    batch_->Delete(pending);
  }
}

void Applier::PutDedupe(const v1::TxnId& txn, Timestamp commit_ts, const std::string& result) {
  if (GRAPHDB_MUTANT("rule-T7.record")) return;
  v1::DedupeRecord record;
  record.set_start_ts(txn.start_ts());
  record.set_commit_ts(commit_ts.value());
  record.set_result(result);
  if (FeaturesOf(state_).forgotten_sessions) {
    record.set_issued_unix_s(txn.issued_unix_s());
  }
  PutResult(shard_, txn.session(), txn.sequence(), record, commit_ts, batch_);
  if (HasStream(state_)) recorder_.AddRetry(CommittedRetry(txn.session(), txn.sequence(), record));
}

absl::Status Applier::Decide(const v1::Decide& decide) {
  const v1::TxnId& txn = decide.txn();
  const Timestamp start_ts(txn.start_ts());
  result_->start_ts = start_ts;
  GRAPHDB_ASSIGN_OR_RETURN(const auto record, Record(txn));
  if (!record.has_value() && txn.start_ts() < state_.start_ts_floor() &&
      GRAPHDB_MUTANT("rule-T6.start-floor")) {
    Answer(v1::TXN_COMMITTED, Timestamp(decide.commit_ts()));
    return absl::OkStatus();
  }
  if (!record.has_value()) return AnswerWithoutRecord(txn);
  if (record->state() != v1::TXN_PENDING && !GRAPHDB_MUTANT("rule-T6.only-pending")) {
    Answer(record->state(), Timestamp(record->commit_ts()));
    return absl::OkStatus();
  }
  const Timestamp commit_ts(decide.commit_ts());
  if (commit_ts <= start_ts) {
    return absl::DataLossError(
        absl::StrCat("decision at ", commit_ts.value(), " of a start at ", start_ts.value()));
  }
  GRAPHDB_ASSIGN_OR_RETURN(const auto dedupe, Dedupe(txn.session(), txn.sequence()));
  if (dedupe.has_value() && dedupe->start_ts() != txn.start_ts()) {
    // Another attempt of the same request has committed at this home.
    PutRecord(txn, v1::TXN_ABORTED, Timestamp(), &*record);
    Answer(v1::TXN_ABORTED, Timestamp());
    return DropIntents(start_ts, std::nullopt);
  }
  PutRecord(txn, v1::TXN_COMMITTED, commit_ts, &*record);
  if (GRAPHDB_MUTANT("rule-T6.records-go")) {
    batch_->Delete(TxnRecordKey(HomeOf(txn), start_ts));
  }
  PutDedupe(txn, commit_ts, decide.result());
  Answer(v1::TXN_COMMITTED, commit_ts);
  return DropIntents(start_ts, commit_ts);
}

// The record is gone or never was: committed long ago, below the floor, or
// aborted from now on (rule T6).
absl::Status Applier::AnswerWithoutRecord(const v1::TxnId& txn) {
  const bool forgets =
      GRAPHDB_MUTANT("rule-T6.records-go") || GRAPHDB_MUTANT("rule-T6.below-floor");
  GRAPHDB_ASSIGN_OR_RETURN(const auto dedupe, Dedupe(txn.session(), txn.sequence()));
  if (dedupe.has_value() && dedupe->start_ts() == txn.start_ts() && !forgets) {
    Answer(v1::TXN_COMMITTED, Timestamp(dedupe->commit_ts()));
    return absl::OkStatus();
  }
  if (txn.start_ts() < state_.start_ts_floor()) {
    GRAPHDB_COVER("shard.question_below_floor");
    Answer(GRAPHDB_MUTANT("rule-T6.below-floor") ? v1::TXN_ABORTED : v1::TXN_RESOLVED, Timestamp());
    return absl::OkStatus();
  }
  GRAPHDB_COVER("shard.question_writes_aborted");
  if (!GRAPHDB_MUTANT("rule-T6.no-record-aborts")) {
    PutRecord(txn, v1::TXN_ABORTED, Timestamp(), nullptr);
  }
  Answer(v1::TXN_ABORTED, Timestamp());
  return absl::OkStatus();
}

absl::Status Applier::Question(const v1::TxnStatusQuestion& question) {
  const v1::TxnId& txn = question.txn();
  result_->start_ts = Timestamp(txn.start_ts());
  GRAPHDB_ASSIGN_OR_RETURN(const auto record, Record(txn));
  if (!record.has_value()) return AnswerWithoutRecord(txn);
  if (record->state() == v1::TXN_PENDING && question.mode() == v1::ABORT) {
    GRAPHDB_COVER("shard.pending_aborted");
    PutRecord(record->txn(), v1::TXN_ABORTED, Timestamp(), &*record);
    Answer(v1::TXN_ABORTED, Timestamp());
    return DropIntents(Timestamp(txn.start_ts()), std::nullopt);
  }
  Answer(record->state(), Timestamp(record->commit_ts()));
  return absl::OkStatus();
}

absl::Status Applier::Resolve(const v1::Resolve& resolve) {
  const Timestamp start_ts(resolve.start_ts());
  result_->start_ts = start_ts;
  Answer(resolve.state(), Timestamp(resolve.commit_ts()));
  switch (resolve.state()) {
    case v1::TXN_COMMITTED:
      if (resolve.commit_ts() <= resolve.start_ts()) {
        return absl::DataLossError("resolve: commit timestamp below the start");
      }
      return DropIntents(start_ts, Timestamp(resolve.commit_ts()));
    case v1::TXN_ABORTED:
    case v1::TXN_RESOLVED:
      return DropIntents(start_ts, std::nullopt);
    default:
      return absl::DataLossError(absl::StrCat("resolve: state ", resolve.state()));
  }
}

absl::Status Applier::Fence(const v1::Fence& fence) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto dedupe, Dedupe(fence.session(), fence.sequence()));
  if (dedupe.has_value()) {
    GRAPHDB_COVER("shard.fence_found");
    result_->fence = v1::FENCE_FOUND;
    result_->commit_ts = Timestamp(dedupe->commit_ts());
    result_->result = dedupe->result();
    return absl::OkStatus();
  }
  // An earlier attempt may have reached the other side, which would not learn of this fence.
  if (!ServesClients(state_) && !GRAPHDB_MUTANT("rule-M4.only-primary-settles")) {
    result_->fence = v1::FENCE_MOVED;
    return absl::OkStatus();
  }
  GRAPHDB_ASSIGN_OR_RETURN(const bool forgotten, Forgotten(fence.session(), fence.sequence()));
  if (forgotten && !GRAPHDB_MUTANT("rule-T7.retention")) {
    GRAPHDB_COVER("shard.fence_beyond_retention");
    result_->fence = v1::FENCE_UNKNOWN;
    return absl::OkStatus();
  }
  if (SessionMarks(shard_, reader_, &state_, batch_).MayHaveForgotten(fence) &&
      !GRAPHDB_MUTANT("rule-T7.forgotten-session")) {
    GRAPHDB_COVER("shard.fence_of_forgotten_session");
    result_->fence = v1::FENCE_UNKNOWN;
    return absl::OkStatus();
  }
  const std::string key = FenceKey(shard_, fence.session(), fence.sequence());
  GRAPHDB_ASSIGN_OR_RETURN(const auto before, GetRecord<v1::FenceRecord>(reader_, "fence", key));
  if (before.has_value() && IsStale(fence, *before)) {
    result_->fence = v1::FENCE_STALE;
    return absl::OkStatus();
  }
  v1::FenceRecord record;
  record.set_fence_ts(fence.fence_ts());
  record.set_attempt(fence.attempt());
  batch_->Put(key, EncodeRecord(record));
  batch_->Put(FenceAgeKey(shard_, Timestamp(fence.fence_ts()), fence.session(), fence.sequence()),
              std::string(1, kRecordFormat));
  if (HasStream(state_)) recorder_.AddRetry(FencedRetry(fence.session(), fence.sequence(), record));

  const storage::KeyRange range = PendingRange(shard_, fence.session(), fence.sequence());
  std::unique_ptr<env::KvIterator> it = reader_.Iterate(range.begin, range.end);
  for (; it->Valid(); it->Next()) {
    GRAPHDB_ASSIGN_OR_RETURN(v1::TxnId txn, DecodePending(it->key(), it->value()));
    if (AttemptOf(txn) >= AttemptOf(fence)) continue;
    result_->pending.push_back(std::move(txn));
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  const bool settled = result_->pending.empty() || GRAPHDB_MUTANT("rule-T7.fence-pending");
  result_->fence = settled ? v1::FENCE_CLEAR : v1::FENCE_PENDING;
  return absl::OkStatus();
}

absl::Status Applier::Finish(const v1::Finish& finish) {
  result_->start_ts = Timestamp(finish.txn().start_ts());
  GRAPHDB_ASSIGN_OR_RETURN(auto record, Record(finish.txn()));
  if (!record.has_value()) {
    Answer(v1::TXN_RESOLVED, Timestamp());
    return absl::OkStatus();
  }
  Answer(record->state(), Timestamp(record->commit_ts()));
  if (record->state() == v1::TXN_PENDING || record->finished()) return absl::OkStatus();
  record->set_finished(true);
  batch_->Put(TxnRecordKey(HomeOf(finish.txn()), result_->start_ts), EncodeRecord(*record));
  return absl::OkStatus();
}

}  // namespace graphdb::shard
