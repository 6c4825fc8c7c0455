// The steps of Applier that every entry passes, and the postconditions of the shard's state.
#include <algorithm>
#include <functional>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/applier.h"
#include "core/shard/imported_keys.h"
#include "core/shard/index/build.h"
#include "core/shard/index/derive.h"
#include "core/shard/index/filter_intents.h"
#include "core/shard/live_side.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::shard {
namespace {

std::vector<uint64_t> RisingFieldsOf(const v1::ShardStateRecord& state) {
  const v1::ChangeLogState& log = state.changes();
  const v1::CollectionState& collection = state.collection();
  return {state.epoch(),
          state.cluster_version(),
          state.start_ts_floor(),
          state.dedupe_floor(),
          state.closed(),
          log.first(),
          log.bytes(),
          log.clock_ms(),
          log.ended_through(),
          log.resolved(),
          state.import().token(),
          state.live().highest(),
          state.live().id_bound(),
          state.live().serves_from(),
          state.indexes().schema_revision(),
          state.indexes().last_number(),
          state.indexes().journal_from(),
          collection.session_floor(),
          collection.held_from(),
          collection.forgotten().sequence(),
          collection.forgotten().issued_unix_s(),
          collection.mark_limits().expired_below()};
}

void CheckRaisedFloors(const v1::RaiseFloors& wanted, const v1::ShardStateRecord& was,
                       const v1::ShardStateRecord& is) {
  GRAPHDB_CHECK_LE(is.start_ts_floor(), std::max(was.start_ts_floor(), wanted.start_ts_floor()));
  GRAPHDB_CHECK_LE(is.dedupe_floor(), std::max(was.dedupe_floor(), wanted.dedupe_floor()));
  GRAPHDB_CHECK(is.dedupe_floor() >= wanted.dedupe_floor() ||
                is.dedupe_floor() == is.start_ts_floor());
  GRAPHDB_CHECK(is.indexes().journal_from() == 0 ||
                is.indexes().journal_from() >= is.start_ts_floor());
  if (is.read_floor() == was.read_floor()) return;
  GRAPHDB_CHECK_LE(is.read_floor(), wanted.read_floor());
  GRAPHDB_CHECK_LE(is.read_floor(), is.start_ts_floor());
  const v1::LiveMode mode = is.live().role().mode();
  GRAPHDB_CHECK(mode != v1::LIVE_FOLLOWER || is.read_floor() <= is.live().through());
  GRAPHDB_CHECK(mode != v1::LIVE_FENCED || is.read_floor() <= is.closed());
}

void CheckStateChange(const v1::ShardCommand& command, const v1::ShardStateRecord& was,
                      const v1::ShardStateRecord& is) {
  GRAPHDB_CHECK(absl::c_equal(RisingFieldsOf(was), RisingFieldsOf(is), std::less_equal<>()))
      << was.ShortDebugString() << " became " << is.ShortDebugString();
  GRAPHDB_CHECK(is.read_floor() >= was.read_floor() || command.control().has_live_role());
  GRAPHDB_CHECK_LE(is.dedupe_floor(), is.start_ts_floor());
  GRAPHDB_CHECK_LE(is.changes().first(), is.changes().next());
  GRAPHDB_CHECK_LE(is.live().collect_below(), is.live().through());
  GRAPHDB_CHECK_LE(is.live().through(), is.live().highest());
  GRAPHDB_CHECK(!is.indexes().counted() || is.indexes().count_cursor().empty());
  if (command.has_raise_floors()) CheckRaisedFloors(command.raise_floors(), was, is);
}

// Only the collector, an undo and the beginning of a copy remove versions.
void CheckVersionOp(const v1::ShardCommand& command, const v1::ShardStateRecord& state,
                    const env::KvBatch::Op& op) {
  const v1::ShardControl& control = command.control();
  if (op.kind == env::KvBatch::Kind::kDeleteRange) {
    GRAPHDB_CHECK(control.import_step().clear() ||
                  (control.has_live_role() && control.live_role().base() == 0));
    return;
  }
  if (op.kind == env::KvBatch::Kind::kPut) {
    GRAPHDB_CHECK(!command.has_collect());
    GRAPHDB_CHECK(command.has_control() || storage::IsUniqueKey(op.key) || state.written() ||
                  !FeaturesOf(state).migration || GRAPHDB_MUTANT("rule-M1.own-writes"));
    return;
  }
  GRAPHDB_CHECK(FindOpenPart(state.indexes()) == nullptr ||
                storage::TagOfKey(op.key) != storage::Tag::kNode);
  if (command.has_collect()) {
    GRAPHDB_CHECK(!state.import().copying() || GRAPHDB_MUTANT("rule-M1.import-collects-nothing"));
    return;
  }
  GRAPHDB_CHECK(control.has_undo_copy() || control.has_undo_import());
  absl::string_view key;
  Timestamp ts;
  GRAPHDB_CHECK(storage::SplitVersionedKey(op.key, &key, &ts));
  GRAPHDB_CHECK_GT(ts.value(), control.has_undo_copy() ? control.undo_copy().above()
                                                       : state.import().visible_through());
}

// The bounds in the state describe the journal and the change log as the batch leaves them.
void CheckBatchOps(const v1::ShardCommand& command, const v1::ShardStateRecord& was,
                   const v1::ShardStateRecord& is, const env::KvBatch& batch) {
  const storage::SlotSet slots = SlotsOf(is);
  using storage::Tag;
  constexpr size_t kNumberOffset = storage::kKeyHeadBytes + sizeof(uint16_t);
  uint64_t first_change = was.changes().first();
  uint64_t next_change = was.changes().next();
  for (const env::KvBatch::Op& op : batch.ops()) {
    const Tag tag = storage::TagOfKey(op.key);
    const bool puts = op.kind == env::KvBatch::Kind::kPut;
    if (tag == Tag::kNode || tag == Tag::kEdge || tag == Tag::kRelationship ||
        tag == Tag::kUniqueKey) {
      GRAPHDB_CHECK(OwnsKey(slots, op.key)) << storage::DescribeKey(op.key);
      CheckVersionOp(command, is, op);
    } else if (tag == Tag::kJournal) {
      const uint64_t ts = LoadBig64(op.key.data() + kNumberOffset);
      GRAPHDB_CHECK(puts ? ts >= is.collection().journal_head()
                         : ts <= is.indexes().journal_from());
    } else if (tag == Tag::kChangeLog && !puts) {
      GRAPHDB_CHECK_EQ(LoadBig64(op.key.data() + kNumberOffset), first_change);
      first_change = LoadBig64(op.value.data() + kNumberOffset);
    } else if (tag == Tag::kChangeLog) {
      const auto change = DecodeRecord<v1::ChangeRecord>("change record", op.value);
      GRAPHDB_CHECK(change.ok() && change->number() == next_change) << next_change;
      GRAPHDB_CHECK(!FeaturesOf(was).operations ||
                    change->highest() >= std::max(change->commit_ts(), was.changes().highest()));
      ++next_change;
    }
  }
  GRAPHDB_CHECK_EQ(is.changes().first(), first_change);
  GRAPHDB_CHECK_EQ(is.changes().next(), next_change);
}

// `before` is the stored state before the entry.
void CheckEntryState(ShardId shard, const v1::ShardCommand& command, absl::string_view before,
                     const v1::ShardStateRecord& is, const env::KvBatch& batch) {
  const std::string key = StateKey(shard);
  absl::string_view stored = before;
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.key == key) stored = op.value;
  }
  GRAPHDB_CHECK(stored == EncodeRecord(is))
      << "a change of the state is not stored, by a command of kind " << command.body_case();
  if (stored == before) return CheckBatchOps(command, is, is, batch);
  const auto was = DecodeRecord<v1::ShardStateRecord>("shard state", before);
  GRAPHDB_CHECK(was.ok());
  CheckStateChange(command, *was, is);
  CheckBatchOps(command, *was, is, batch);
}

}  // namespace

absl::Status Applier::Run(LogIndex index, const v1::ShardCommand& command) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> state, reader_.Get(StateKey(shard_)));
  if (state.has_value()) GRAPHDB_RETURN_IF_ERROR(ParseRecord("shard state", *state, &state_));
  slots_ = SlotsOf(state_);
  if (command.has_adopt()) return Adopt(command.adopt());
  if (command.epoch() != state_.epoch() && !GRAPHDB_MUTANT("rule-O1.stale-epoch")) {
    GRAPHDB_COVER("shard.stale_epoch_refused");
    result_->stale_epoch = true;
    return absl::OkStatus();
  }
  CountInTestFormat();
  if (command.has_control()) batch_->AllowRollBack();
  GRAPHDB_RETURN_IF_ERROR(RunBody(command));
  GRAPHDB_ASSIGN_OR_RETURN(const bool recorded, recorder_.Finish());
  if (recorded) PutState();
  GRAPHDB_RETURN_IF_ERROR(QueueGarbage(index, command.body_case()));
  GRAPHDB_RETURN_IF_ERROR(UpdateIndexes(command.body_case()));
  LowerHeads();
  if (CostlyChecksEnabled() && state) CheckEntryState(shard_, command, *state, state_, *batch_);
  return absl::OkStatus();
}

absl::Status Applier::UpdateIndexes(v1::ShardCommand::BodyCase kind) {
  using Body = v1::ShardCommand;
  GRAPHDB_RETURN_IF_ERROR(DropFilterIntents(reader_, shard_, result_->resolved, batch_));
  if (!state_.has_indexes()) return absl::OkStatus();
  Origin origin = Origin::kClient;
  if (kind == Body::kControl) {
    const bool keeps_counts =
        CountsStream(state_) || (state_.indexes().counted() && ExtendsCopy(state_, *batch_));
    origin = keeps_counts ? Origin::kDelta : Origin::kCopy;
  }
  if (kind == Body::kCollect) origin = Origin::kCollector;
  const DeriveContext context{reader_, nodes_, shard_, origin, additions_, HasKeysVersion()};
  GRAPHDB_ASSIGN_OR_RETURN(const bool changed, Derive(context, state_.mutable_indexes(), batch_));
  if (CloseOutdatedPart(*batch_, state_.mutable_indexes()) || changed) PutState();
  return absl::OkStatus();
}

absl::Status Applier::RunBody(const v1::ShardCommand& command) {
  using Body = v1::ShardCommand;
  switch (command.body_case()) {
    case Body::kCommit:
      return Commit(command.commit());
    case Body::kPrepare:
      return Prepare(command.prepare());
    case Body::kDecide:
      return Decide(command.decide());
    case Body::kResolve:
      return Resolve(command.resolve());
    case Body::kQuestion:
      return Question(command.question());
    case Body::kFence:
      return Fence(command.fence());
    case Body::kFinish:
      return Finish(command.finish());
    case Body::kRaiseFloors:
      return RaiseFloors(command.raise_floors());
    case Body::kCollect:
      return Collect(command.collect());
    case Body::kClusterVersion:
      return SetVersion(command.cluster_version());
    case Body::kControl:
      return Control(command.control());
    case Body::kAdopt:
    case Body::kImport:  // no release has proposed it
    case Body::BODY_NOT_SET:
      break;
  }
  return absl::UnimplementedError("shard command of a kind this version does not know");
}

}  // namespace graphdb::shard
