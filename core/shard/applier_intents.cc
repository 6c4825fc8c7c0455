// The part of Applier that prepares transactions and resolves them, whole or piece by piece.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/applier.h"
#include "core/shard/index/label_records.h"
#include "core/shard/index/written_values.h"
#include "core/shard/intents.h"
#include "core/shard/validation.h"

namespace graphdb::shard {
namespace {

// The intents of a smaller part are tested one by one.
constexpr Threshold kListedValuesWritesMin{"listed-values-writes", 4};

// Nodes are written before edges, so that a piece can check the ends of its relationships.
std::pair<IntentKind, absl::string_view> PlaceOf(absl::string_view key) {
  return {WriteKind(key), key};
}

bool ByPlace(const v1::TxnWrite* a, const v1::TxnWrite* b) {
  return PlaceOf(a->key()) < PlaceOf(b->key());
}

bool WritesFollow(const v1::PieceProgress& progress, const Touched& touched) {
  if (progress.last_write().empty()) return true;
  return std::all_of(touched.writes.begin(), touched.writes.end(), [&](const v1::TxnWrite* write) {
    return PlaceOf(progress.last_write()) < PlaceOf(write->key());
  });
}

absl::Status ListValues(const Touched& touched, LoadedIndexes loaded, storage::NodeReader nodes,
                        v1::WrittenValues* values) {
  const auto add = [&](absl::string_view key, absl::string_view record) {
    GRAPHDB_RETURN_IF_ERROR(AddLabels(record, values));
    GRAPHDB_RETURN_IF_ERROR(loaded.LoadForElement(key, record));
    return AddIndexKeys(loaded.state(), record, values);
  };
  values->set_last_number(loaded.state().last_number());
  for (const v1::TxnWrite* write : touched.writes) {
    if (WriteKind(write->key()) != kNodeWrite) continue;
    if (!write->tombstone()) GRAPHDB_RETURN_IF_ERROR(add(write->key(), write->value()));
    if (write->create() || GRAPHDB_MUTANT("rule-X2.lists-old-values")) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const storage::Versioned* const before,
                             nodes.At(write->key(), kMaxTimestamp));
    if (!before->tombstone) GRAPHDB_RETURN_IF_ERROR(add(write->key(), before->value));
  }
  return absl::OkStatus();
}

}  // namespace

bool Applier::AdmitPiece(const v1::Prepare& prepare, const v1::PreparedRecord* before,
                         const Touched& touched) {
  const v1::PieceProgress& progress =
      before != nullptr ? before->pieces() : v1::PieceProgress::default_instance();
  const bool repeated =
      before != nullptr && (!before->has_pieces() || prepare.piece() < progress.applied());
  if (repeated && !(before->has_pieces() && GRAPHDB_MUTANT("rule-T8.repeated-piece"))) {
    result_->verdict = v1::VERDICT_DONE;
    return false;
  }
  if (repeated) return true;
  if (progress.outcome() != v1::TXN_UNSET && !GRAPHDB_MUTANT("rule-T8.piece-after-outcome")) {
    GRAPHDB_COVER("shard.piece_after_outcome");
    Refuse(v1::VERDICT_REFUSED, "aborted before");
    return false;
  }
  const bool same_total = before == nullptr || prepare.pieces() == progress.total();
  if (prepare.piece() != progress.applied() || !same_total || !WritesFollow(progress, touched)) {
    GRAPHDB_COVER("shard.piece_out_of_order");
    Refuse(v1::VERDICT_REFUSED, "the piece does not follow those that are prepared");
    return false;
  }
  return true;
}

uint32_t Applier::PutReadIntents(Timestamp start_ts, const Touched& touched, uint32_t first_range,
                                 v1::PreparedRecord* keys) {
  uint32_t kinds = 0;
  for (const std::string& key : touched.reads) {
    if (GRAPHDB_MUTANT("rule-T1.leaves-read-intents")) break;
    batch_->Put(ReadIntentKey(key, start_ts), std::string(1, kRecordFormat));
    keys->add_read_keys(key);
    kinds |= BitOf(ReadKind(key));
  }
  uint32_t number = first_range;
  v1::RangeIntentRecord intent;
  intent.set_start_ts(start_ts.value());
  for (const storage::KeyRange& range : touched.ranges) {
    if (GRAPHDB_MUTANT("rule-T1.leaves-range-intents")) break;
    intent.mutable_range()->set_begin(range.begin);
    intent.mutable_range()->set_end(range.end);
    const bool by_node = state_.has_prepared() && IsWithinEdgesOfNode(range);
    std::string key = by_node ? EdgeRangeIntentKey(range.begin, start_ts, number)
                              : RangeIntentKey(intent.range(), start_ts, number);
    ++number;
    batch_->Put(key, EncodeRecord(intent));
    keys->add_range_keys(std::move(key));
    kinds |= BitOf(by_node ? kEdgeRange : kWideRange);
  }
  return kinds;
}

absl::Status Applier::PutIntents(const v1::Prepare& prepare, const Touched& touched,
                                 v1::PreparedRecord prepared) {
  const Timestamp start_ts(prepare.txn().start_ts());
  *prepared.mutable_txn() = prepare.txn();
  prepared.set_home(prepare.home());
  prepared.set_closed(state_.closed());
  v1::PreparedRecord piece;
  v1::PreparedRecord* const keys = prepare.pieces() > 0 ? &piece : &prepared;
  uint32_t kinds = PutReadIntents(start_ts, touched, prepared.pieces().ranges(), keys);
  v1::WriteIntentRecord intent;
  intent.set_start_ts(start_ts.value());
  for (const v1::TxnWrite* write : touched.writes) {
    intent.set_value(write->value());
    intent.set_tombstone(write->tombstone());
    intent.set_adds(write->create() && state_.has_prepared());
    batch_->Put(WriteIntentKey(write->key()), EncodeRecord(intent));
    keys->add_write_keys(write->key());
    kinds |= BitOf(WriteKind(write->key()));
  }
  const bool many = prepare.pieces() > 0 || touched.writes.size() >= kListedValuesWritesMin();
  if (HasKeysVersion() && many)
    GRAPHDB_RETURN_IF_ERROR(ListValues(touched, {reader_, shard_, state_.indexes()},
                                       {reader_, nodes_}, keys->mutable_values()));
  if (prepare.pieces() > 0) {
    v1::PieceProgress* const progress = prepared.mutable_pieces();
    // A piece from before cluster version 7 has listed no labels.
    if (piece.has_values() && (progress->applied() == 0 || prepared.has_values())) {
      v1::WrittenValues* const all = prepared.mutable_values();
      for (const std::string& label : piece.values().labels()) AddLabel(label, all);
    }
    if (progress->applied() == 0) {
      auto* const list = state_.mutable_prepared()->mutable_in_pieces();
      list->Add(start_ts.value());
      std::sort(list->begin(), list->end());
    }
    batch_->Put(PieceKey(shard_, start_ts, progress->applied()), EncodeRecord(piece));
    progress->set_total(prepare.pieces());
    progress->set_applied(progress->applied() + 1);
    progress->set_ranges(progress->ranges() + static_cast<uint32_t>(touched.ranges.size()));
    const auto last = std::max_element(touched.writes.begin(), touched.writes.end(), ByPlace);
    if (last != touched.writes.end()) progress->set_last_write((*last)->key());
  }
  if (state_.has_prepared()) {
    CountHolders(kinds & ~prepared.kinds(), 1, state_.mutable_prepared());
    prepared.set_kinds(prepared.kinds() | kinds | kKindsKnown);
    PutState();
  }
  batch_->Put(PreparedKey(shard_, start_ts), EncodeRecord(prepared));
  return absl::OkStatus();
}

absl::Status Applier::DropListed(Timestamp start_ts, const v1::PreparedRecord& keys,
                                 std::optional<Timestamp> commit_ts) {
  std::vector<v1::WriteIntentRecord> intents(static_cast<size_t>(keys.write_keys_size()));
  std::vector<ClientWrite> writes;
  writes.reserve(intents.size());
  for (const std::string& key : keys.write_keys()) {
    v1::WriteIntentRecord& intent = intents[writes.size()];
    std::string intent_key = WriteIntentKey(key);
    GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> bytes, reader_.Get(intent_key));
    if (bytes.has_value()) GRAPHDB_RETURN_IF_ERROR(ParseRecord("write intent", *bytes, &intent));
    if (!bytes.has_value() || intent.start_ts() != start_ts.value()) {
      return absl::DataLossError(absl::StrCat("write intent of ", start_ts.value(), " is missing"));
    }
    writes.push_back({key, intent.value(), intent.tombstone(), intent.adds()});
    batch_->Delete(std::move(intent_key));
  }
  if (commit_ts.has_value())
    GRAPHDB_RETURN_IF_ERROR(PutClientWrites(*commit_ts, std::move(writes)));
  for (const std::string& key : keys.read_keys()) batch_->Delete(ReadIntentKey(key, start_ts));
  for (const std::string& key : keys.range_keys()) batch_->Delete(key);
  return absl::OkStatus();
}

// The last piece goes first, so that a search for the remaining intents skips no deleted ones. The
// first step stores the outcome, because the home may forget it before the last one.
absl::Status Applier::DropPiece(std::optional<Timestamp> commit_ts, v1::PreparedRecord* prepared) {
  const Timestamp start_ts(prepared->txn().start_ts());
  v1::PieceProgress* const progress = prepared->mutable_pieces();
  if (!IsResolving(*prepared)) {
    progress->set_outcome(commit_ts.has_value() ? v1::TXN_COMMITTED : v1::TXN_ABORTED);
    progress->set_commit_ts(commit_ts.value_or(Timestamp()).value());
  }
  commit_ts.reset();
  if (progress->outcome() == v1::TXN_COMMITTED) commit_ts = Timestamp(progress->commit_ts());
  GRAPHDB_CHECK_SIM(progress->resolved() < progress->applied());
  progress->set_resolved(progress->resolved() + 1);
  const std::string key = PieceKey(shard_, start_ts, progress->applied() - progress->resolved());
  GRAPHDB_ASSIGN_OR_RETURN(const auto piece, GetRecord<v1::PreparedRecord>(reader_, "piece", key));
  if (!piece.has_value()) {
    return absl::DataLossError(absl::StrCat("a piece of ", start_ts.value(), " is missing"));
  }
  batch_->Delete(key);
  return DropListed(start_ts, *piece, commit_ts);
}

absl::Status Applier::DropIntents(Timestamp start_ts, std::optional<Timestamp> commit_ts) {
  const std::string key = PreparedKey(shard_, start_ts);
  GRAPHDB_ASSIGN_OR_RETURN(auto prepared, GetRecord<v1::PreparedRecord>(reader_, "prepared", key));
  if (prepared.has_value() && prepared->has_pieces()) {
    GRAPHDB_RETURN_IF_ERROR(DropPiece(commit_ts, &*prepared));
    if (prepared->pieces().resolved() < prepared->pieces().applied()) {
      batch_->Put(key, EncodeRecord(*prepared));
      return absl::OkStatus();
    }
    auto* const list = state_.mutable_prepared()->mutable_in_pieces();
    list->erase(std::remove(list->begin(), list->end(), start_ts.value()), list->end());
  }
  result_->resolved.push_back(start_ts);
  if (!prepared.has_value()) return absl::OkStatus();
  GRAPHDB_RETURN_IF_ERROR(DropListed(start_ts, *prepared, commit_ts));
  batch_->Delete(key);
  if (state_.has_prepared()) {
    CountHolders(KindsOf(*prepared), -1, state_.mutable_prepared());
    PutState();
  }
  return absl::OkStatus();
}

absl::Status Applier::SummarizePrepared() {
  v1::PreparedSummary* const summary = state_.mutable_prepared();
  CountHolders(0, 0, summary);
  return VisitPrepared(reader_, shard_, [summary](const v1::PreparedRecord& record) {
    CountHolders(KindsOf(record), 1, summary);
    return absl::OkStatus();
  });
}

}  // namespace graphdb::shard
