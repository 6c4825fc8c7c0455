#include "core/txn/leader/pending_writes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/shard/index/filter_intents.h"
#include "core/shard/validation.h"

namespace graphdb::txn {
namespace {

const v1::TxnId& TxnOf(const v1::ShardRequest& request) {
  return request.has_commit() ? request.commit().txn() : request.prepare().txn();
}

}  // namespace

void PendingWrites::Start(uint64_t id, v1::ShardRequest request) {
  absl::StatusOr<shard::Touched> touched = shard::Touch(PartOf(request));
  if (!touched.ok()) {
    return outbox_.Reply(id, v1::SHARD_INVALID, std::string(touched.status().message()));
  }
  if (!shard::Owns(replica_.state().slots, *touched))
    return outbox_.Reply(id, v1::SHARD_STALE_EPOCH);
  const Timestamp start_ts(TxnOf(request).start_ts());
  const std::optional<v1::PreparedRecord> earlier = replica_.InPieces(start_ts);
  absl::StatusOr<std::set<Timestamp>> blockers = replica_.Intents().Conflicting(
      start_ts, earlier.has_value() ? earlier->kinds() : 0, *touched);
  if (blockers.ok()) {
    const absl::Status added =
        shard::AddFilterConflicts(replica_.Intents(), start_ts, PartOf(request), &*blockers)
            .status();
    if (!added.ok()) blockers = added;
  }
  if (!blockers.ok()) {
    return outbox_.Reply(id, v1::SHARD_INVALID, std::string(blockers.status().message()));
  }
  if (request.has_commit() && floor_.IsPlausible(start_ts)) {
    floor_.OfferSpares(start_ts, request.spare_timestamps());
  }
  writes_[id].body.Swap(&request);  // keeps the writes in place
  writes_[id].touched = *std::move(touched);
  if (blockers->empty() || GRAPHDB_MUTANT("rule-T4.clears-decided")) return Proceed(id);
  for (const Timestamp blocker : *blockers) {
    if (watches_.AddWriter(blocker, id)) writes_[id].blockers.insert(blocker);
  }
  if (writes_[id].blockers.empty()) Proceed(id);
}

void PendingWrites::Release(const Watches::Released& released) {
  for (const uint64_t id : released.writers) {
    const auto write = writes_.find(id);
    if (write == writes_.end() || write->second.blockers.erase(released.start_ts) == 0) continue;
    if (write->second.blockers.empty()) Proceed(id);
  }
}

void PendingWrites::RefuseAll() {
  for (const auto& [id, write] : writes_) outbox_.Reply(id, v1::SHARD_NOT_LEADER);
}

// A commit's timestamp comes from the oracle, and may be below the floor again when it is
// here: where reads bring theirs faster, it would never get above them.
bool PendingWrites::HoldsBack(Timestamp read_ts) const {
  return read_ts > floor_.value() &&
         std::any_of(asked_timestamp_.begin(), asked_timestamp_.end(), [this](uint64_t id) {
           const Write& write = writes_.at(id);
           return write.timestamps_taken >= kLostTimestampsMax;
         });
}

// A prepare does not wait, because its intents on other shards could be in the way of the older
// transaction. The refusal goes through the log, so that it also stops a late copy of the request.
bool PendingWrites::Yields(uint64_t id, Write& write) {
  if (reservations_.empty() || GRAPHDB_MUTANT("rule-T10.younger-yields")) return false;
  const bool commits = write.body.has_commit();
  v1::TxnPart& part = commits ? *write.body.mutable_commit()->mutable_part()
                              : *write.body.mutable_prepare()->mutable_part();
  const uint64_t priority = part.priority() != 0 ? part.priority() : TxnOf(write.body).start_ts();
  const std::optional<Reservations::Obstacle> obstacle =
      reservations_.FindObstacle(priority, {write.touched, part.read_filters(), !commits});
  if (!obstacle.has_value()) return false;
  const uint64_t since = write.yields_since.value_or(reservations_.ticks());
  write.yields_since = since;
  if (commits && reservations_.ticks() - since < Reservations::kWaitTicksMax) {
    GRAPHDB_COVER("txn.commit_yields");
    yielding_[id] = obstacle->priority;
    return true;
  }
  GRAPHDB_COVER("txn.refused_by_reservation");
  part.set_reserved_by(absl::StrCat(obstacle->owner, " (", obstacle->resource, ")"));
  return false;
}

void PendingWrites::ContinueYielding() {
  std::vector<uint64_t> due;
  for (const auto& [id, priority] : yielding_) {
    const uint64_t waited = reservations_.ticks() - writes_.at(id).yields_since.value_or(0);
    if (!reservations_.Contains(priority) || waited >= Reservations::kWaitTicksMax) {
      due.push_back(id);
    }
  }
  for (const uint64_t id : due) {
    yielding_.erase(id);
    Proceed(id);
  }
}

void PendingWrites::Proceed(uint64_t id) {
  const auto write = writes_.find(id);
  GRAPHDB_CHECK(write != writes_.end()) << "write " << id;
  GRAPHDB_CHECK(write->second.blockers.empty()) << "write " << id << " has to wait";
  if (Yields(id, write->second)) return;
  if (write->second.body.has_commit()) {
    wants_timestamp_.push_back(id);
    AskTimestamps();
    return;
  }
  v1::ShardCommand command;
  *command.mutable_prepare() = std::move(*write->second.body.mutable_prepare());
  writes_.erase(write);
  Proposal proposal;
  proposal.request = id;
  proposals_.Propose(std::move(command), std::move(proposal));
}

// The read that has raised the floor last often brings timestamps just above it (rule T3).
bool PendingWrites::ProposeAtSpareTimestamp(uint64_t id) {
  const Timestamp start_ts(writes_.at(id).body.commit().txn().start_ts());
  const std::optional<Timestamp> spare = floor_.TakeSpare(start_ts);
  if (!spare.has_value()) return false;
  GRAPHDB_COVER("txn.commit_at_spare_timestamp");
  ProposeCommit(id, *spare);
  return true;
}

// One ask for all that wait; those that come meanwhile go with the next.
void PendingWrites::AskTimestamps() {
  if (CostlyChecksEnabled()) {
    const auto is_blocked = [](const auto& write) { return !write.second.blockers.empty(); };
    const size_t blocked = std::ranges::count_if(writes_, is_blocked);
    GRAPHDB_CHECK_EQ(writes_.size(),
                     blocked + yielding_.size() + wants_timestamp_.size() + asked_timestamp_.size())
        << "each write waits for exactly one thing";
    GRAPHDB_CHECK_EQ(timestamp_ask_ == 0, asked_timestamp_.empty());
  }
  if (!floor_.ready() && GRAPHDB_MUTANT("rule-T3.floor-after-election")) floor_.SetReady();
  if (!floor_.ready()) return;
  std::erase_if(wants_timestamp_, [this](uint64_t id) { return ProposeAtSpareTimestamp(id); });
  if (timestamp_ask_ != 0 || wants_timestamp_.empty()) return;
  asked_timestamp_ = std::exchange(wants_timestamp_, {});
  timestamp_ask_ = outbox_.NextId();
  outbox_.Emit(
      shard_effect::AskOracle{timestamp_ask_, static_cast<uint32_t>(asked_timestamp_.size())});
}

void PendingWrites::TakeTimestamps(const shard_event::OracleReply& event) {
  timestamp_ask_ = 0;
  const std::vector<uint64_t> asked = std::exchange(asked_timestamp_, {});
  uint64_t next = event.first.value();
  for (const uint64_t id : asked) {
    Write& write = writes_[id];
    if (!event.ok) {
      writes_.erase(id);
      outbox_.Reply(id, v1::SHARD_BUSY, "no timestamp");
      continue;
    }
    const Timestamp commit_ts(next++);
    replica_.NoteIssued(commit_ts);
    if (commit_ts > floor_.value() || GRAPHDB_MUTANT("rule-T3.above-floor")) {
      ProposeCommit(id, commit_ts);
    } else if (++write.timestamps_taken >= replica_.options().commit_ts_attempts_max) {
      writes_.erase(id);
      outbox_.Reply(id, v1::SHARD_BUSY, "commit_ts_attempts_max");
    } else {
      GRAPHDB_COVER("txn.commit_ts_below_floor");
      wants_timestamp_.push_back(id);
    }
  }
}

void PendingWrites::ProposeCommit(uint64_t id, Timestamp commit_ts) {
  GRAPHDB_CHECK_SIM(commit_ts > floor_.value())
      << "a read at " << floor_.value() << " may have missed a commit at " << commit_ts;
  GRAPHDB_CHECK_SIM(proposals_.LastCommitThrough(commit_ts.Prev()) ==
                    proposals_.LastCommitThrough(kMaxTimestamp))
      << "an earlier entry commits at or above " << commit_ts;
  GRAPHDB_CHECK(writes_.at(id).body.has_commit() && !yielding_.contains(id)) << "write " << id;
  v1::ShardCommand command;
  *command.mutable_commit() = std::move(*writes_[id].body.mutable_commit());
  command.mutable_commit()->set_commit_ts(commit_ts.value());
  writes_.erase(id);
  Proposal proposal;
  proposal.request = id;
  const uint64_t number = proposals_.Propose(std::move(command), std::move(proposal));
  proposals_.NoteCommit(number, commit_ts);
  // What comes later in the log commits later.
  floor_.RaiseResolved(commit_ts);
}

}  // namespace graphdb::txn
