#include "core/txn/client/commit_audit.h"

#include <algorithm>
#include <set>
#include <utility>
#include <variant>

#include "core/base/check.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/storage/element_keys.h"
#include "core/storage/node_cache.h"

namespace graphdb::txn {
namespace {

// The union of some ranges of keys.
class RangeUnion {
 public:
  explicit RangeUnion(const google::protobuf::RepeatedPtrField<v1::KeyRange>& ranges) {
    for (const v1::KeyRange& range : ranges) ranges_.push_back({range.begin(), range.end()});
    ranges_ = graph::Normalize(std::move(ranges_));
  }

  bool Covers(const std::string& begin, const std::string& end) const {
    const auto first =
        std::ranges::partition_point(ranges_, [&](const auto& one) { return one.end <= begin; });
    return first != ranges_.end() && first->begin <= begin && end <= first->end;
  }

 private:
  std::vector<graph::IndexRange> ranges_;
};

v1::TxnPart JoinPieces(const CommitPart& part) {
  v1::TxnPart whole = part.part;
  for (const std::string& piece : part.pieces) GRAPHDB_CHECK(whole.MergeFromString(piece));
  return whole;
}

}  // namespace

TouchedCopy::TouchedCopy(const TransactionView& view)
    : map_(view.client().map()),
      writes_(view.writes.entries()),
      keys_(view.reads.keys()),
      ranges_(view.reads.ranges()),
      searched_(!view.reads.searches().empty()) {}

void TouchedCopy::CheckParts(const CommitParts& cut, Slot home) const {
  GRAPHDB_CHECK_EQ(cut.parts.at(cut.home).shard, map_.ShardOf(home));
  std::map<ShardId, v1::TxnPart> parts;
  size_t writes = 0;
  for (const CommitPart& part : cut.parts) {
    GRAPHDB_CHECK_EQ(map_.ShardOf(part.slot), part.shard);
    GRAPHDB_CHECK_EQ(part.pieces.empty(), cut.parts[cut.home].pieces.empty());
    const auto [joined, fresh] = parts.emplace(part.shard, JoinPieces(part));
    GRAPHDB_CHECK(fresh) << "shard " << part.shard << " has two parts";
    GRAPHDB_CHECK_EQ(joined->second.read_filters().empty(), !searched_);
    CheckWrites(part.shard, joined->second);
    writes += joined->second.writes().size();
  }
  GRAPHDB_CHECK_EQ(writes, writes_.size()) << "the commit does not have each write once";
  GRAPHDB_CHECK(!searched_ || parts.size() == map_.shards().size())
      << "a shard does not validate the searches";
  CheckReads(parts);
  CheckRelationships();
}

void TouchedCopy::CheckWrites(ShardId shard, const v1::TxnPart& part) const {
  const RangeUnion vacated(part.vacated());
  for (const v1::TxnWrite& write : part.writes()) {
    const auto buffered = writes_.find(write.key());
    GRAPHDB_CHECK(buffered != writes_.end() && buffered->second.create == write.create() &&
                  (write.tombstone() ? !buffered->second.value.has_value()
                                     : buffered->second.value == write.value()))
        << "the commit alters the write of " << storage::DescribeKey(write.key());
    GRAPHDB_CHECK_EQ(map_.ShardOf(storage::SlotOfKey(write.key())), shard);
    if (!write.vacates()) continue;
    const storage::KeyRange edges =
        storage::EdgeRange(storage::NodeOfKey(write.key()), graph::Direction::kBoth);
    GRAPHDB_CHECK(vacated.Covers(edges.begin, edges.end))
        << "no piece checks some edges of the deleted " << storage::DescribeKey(write.key());
  }
}

void TouchedCopy::CheckReads(const std::map<ShardId, v1::TxnPart>& parts) const {
  std::set<std::pair<ShardId, absl::string_view>> sent;
  std::map<ShardId, RangeUnion> sent_ranges;
  for (const auto& [shard, part] : parts) {
    for (const std::string& key : part.read_keys()) sent.emplace(shard, key);
    sent_ranges.emplace(shard, part.read_ranges());
  }
  for (const std::string& key : keys_) {
    GRAPHDB_CHECK(writes_.contains(key) ||
                  sent.contains({map_.ShardOf(storage::SlotOfKey(key)), key}))
        << "the commit omits the read of " << storage::DescribeKey(key);
  }
  for (const auto& [begin, end] : ranges_) {
    const auto own = sent_ranges.find(map_.ShardOf(storage::SlotOfKey(begin)));
    if (own != sent_ranges.end() && own->second.Covers(begin, end)) continue;
    // The deletion of a node touches all of its edges.
    const auto node = storage::TagOfKey(begin) == storage::Tag::kEdge
                          ? writes_.find(storage::NodeKey(storage::NodeOfKey(begin)))
                          : writes_.end();
    GRAPHDB_CHECK(node != writes_.end() && !node->second.value.has_value())
        << "the commit omits the range that begins at " << storage::DescribeKey(begin);
  }
}

void TouchedCopy::CheckRelationships() const {
  for (const auto& [key, write] : writes_) {
    if (storage::TagOfKey(key) != storage::Tag::kRelationship) continue;
    if (!write.create || !write.value.has_value()) continue;
    const absl::StatusOr<storage::LogicalKey> parsed = storage::ParseLogicalKey(key);
    const absl::StatusOr<graph::RelationshipEnds> ends = graph::DecodeEnds(*write.value);
    GRAPHDB_CHECK(parsed.ok() && ends.ok());
    const graph::Relationship made{parsed->relationship, ends->type, ends->start, ends->end, {}};
    for (const std::string& half : {storage::OutKey(made), storage::InKey(made)}) {
      const auto edge = writes_.find(half);
      GRAPHDB_CHECK(edge != writes_.end() && edge->second.value.has_value())
          << "a new relationship lacks " << storage::DescribeKey(half);
    }
  }
}

CommitAudit::CommitAudit(const v1::TxnId& txn, const std::vector<CommitPart>& parts, size_t home)
    : start_ts_(txn.start_ts()), home_(parts.at(home).shard) {
  for (const CommitPart& part : parts) {
    participants_[part.shard].pieces = std::max<size_t>(part.pieces.size(), 1);
  }
}

bool CommitAudit::AllPrepared() const {
  return std::ranges::all_of(
      participants_, [](const auto& one) { return one.second.prepared == one.second.pieces; });
}

void CommitAudit::OnEvent(const CommitEvent& event) {
  if (const auto* const oracle = std::get_if<commit_event::OracleReply>(&event)) {
    if (oracle->ok) issued_ = oracle->timestamp;
  } else if (const auto* const reply = std::get_if<commit_event::Reply>(&event)) {
    const auto asked = asked_.extract(reply->id);
    GRAPHDB_CHECK(!asked.empty()) << "request " << reply->id << " is answered twice";
    if (reply->ok && reply->response.status() == v1::SHARD_OK) {
      OnReply(asked.mapped(), reply->response);
    }
  }
}

void CommitAudit::OnReply(const Asked& asked, const v1::ShardResponse& response) {
  const v1::Verdict verdict = response.verdict().verdict();
  if (verdict == v1::VERDICT_DUPLICATE) {
    duplicate_at_ = Timestamp(response.verdict().commit_ts());
  } else if (asked.kind == v1::ShardRequest::kPrepare) {
    if (verdict == v1::VERDICT_DONE) ++participants_.at(asked.shard).prepared;
  } else if (asked.kind == v1::ShardRequest::kCommit) {
    if (verdict == v1::VERDICT_DONE) committed_at_ = Timestamp(response.verdict().commit_ts());
    // These two say nothing about an earlier copy of the request.
    const bool is_late = verdict == v1::VERDICT_REFUSED || verdict == v1::VERDICT_TOO_OLD;
    aborted_ = verdict != v1::VERDICT_DONE && !(is_late && asked.is_repeated);
  } else if (asked.kind == v1::ShardRequest::kResolve) {
    participants_.at(asked.shard).resolved = true;
  } else if (asked.kind == v1::ShardRequest::kDecide || asked.kind == v1::ShardRequest::kQuestion) {
    const v1::StateResponse& state = response.state();
    if (state.state() == v1::TXN_COMMITTED) committed_at_ = Timestamp(state.commit_ts());
    if (state.state() == v1::TXN_ABORTED) aborted_ = true;
  }
}

void CommitAudit::OnEffect(const CommitEffect& effect) {
  if (const auto* const send = std::get_if<commit_effect::Send>(&effect)) {
    CheckRequest(send->shard, send->request);
    const Asked asked{send->shard, send->request.body_case(), may_commit_};
    GRAPHDB_CHECK(asked_.emplace(send->id, asked).second) << "id " << send->id << " is in use";
    if (send->request.has_commit() || send->request.has_decide()) may_commit_ = true;
  } else if (std::holds_alternative<commit_effect::AskOracle>(effect)) {
    GRAPHDB_CHECK(AllPrepared() && !issued_.has_value())
        << "transaction " << start_ts_ << " asks for a commit timestamp too early, or again";
  } else if (const auto* const finished = std::get_if<commit_effect::Finished>(&effect)) {
    GRAPHDB_CHECK(!std::exchange(finished_, true)) << "transaction " << start_ts_ << " ends twice";
    CheckDecision(finished->decision);
  }
}

void CommitAudit::CheckPrepare(ShardId shard, const v1::Prepare& prepare) const {
  const Participant& own = participants_.at(shard);
  GRAPHDB_CHECK_EQ(prepare.piece(), own.prepared) << "pieces are prepared in order";
  GRAPHDB_CHECK_EQ(std::max<size_t>(prepare.pieces(), 1), own.pieces);
  GRAPHDB_CHECK_EQ(prepare.home(), shard == home_);
  GRAPHDB_CHECK(shard != home_ ||
                std::ssize(prepare.participant_slots()) == std::ssize(participants_))
      << "the home of transaction " << start_ts_ << " does not learn of every participant";
  if (own.prepared + 1 < own.pieces) return;
  for (const auto& [other, participant] : participants_) {
    GRAPHDB_CHECK_GE(participant.prepared + 1, participant.pieces)
        << "a last piece overtakes the earlier ones of shard " << other;
  }
}

void CommitAudit::CheckRequest(ShardId shard, const v1::ShardRequest& request) const {
  if (request.has_prepare()) return CheckPrepare(shard, request.prepare());
  GRAPHDB_CHECK_EQ(shard != home_, request.has_resolve());
  if (request.has_commit()) {
    GRAPHDB_CHECK(participants_.size() == 1 && !finished_);
  } else if (request.has_decide()) {
    GRAPHDB_CHECK(AllPrepared() && issued_ == Timestamp(request.decide().commit_ts()) && !finished_)
        << "transaction " << start_ts_ << " may not commit at " << request.decide().commit_ts();
  } else if (request.has_resolve()) {
    const v1::Resolve& resolve = request.resolve();
    GRAPHDB_CHECK(resolve.state() == v1::TXN_COMMITTED
                      ? committed_at_ == Timestamp(resolve.commit_ts())
                      : CannotCommit())
        << "transaction " << start_ts_ << " is resolved otherwise than its home has decided";
  } else if (request.has_finish()) {
    for (const auto& [other, participant] : participants_) {
      GRAPHDB_CHECK(other == home_ || participant.resolved)
          << "transaction " << start_ts_ << " is finished, but not resolved on shard " << other;
    }
  }
}

void CommitAudit::CheckDecision(const CommitDecision& decision) const {
  if (decision.state == CommitState::kCommitted) {
    GRAPHDB_CHECK(decision.commit_ts == (decision.duplicate ? duplicate_at_ : committed_at_))
        << "no shard has said that transaction " << start_ts_ << " commits at "
        << decision.commit_ts;
  } else if (decision.state == CommitState::kUnknown) {
    GRAPHDB_CHECK(!committed_at_.has_value())
        << "the commit of transaction " << start_ts_ << " is known, but is not reported";
  } else {
    GRAPHDB_CHECK(CannotCommit()) << "transaction " << start_ts_
                                  << " is reported to have no effect, but may commit";
  }
}

}  // namespace graphdb::txn
