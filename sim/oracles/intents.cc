#include "sim/oracles/intents.h"

#include <memory>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/shard/intents.h"
#include "core/shard/records.h"
#include "core/shard/shard_map.h"
#include "core/shard/validation.h"
#include "core/storage/keys.h"
#include "sim/oracles/key_elements.h"

namespace graphdb::sim {
namespace {

using storage::Tag;

bool IsIntent(absl::string_view key) {
  if (key.size() < storage::kKeyHeadBytes) return false;
  const auto tag = static_cast<Tag>(key[storage::kKeyHeadBytes - 1]);
  return tag == Tag::kWriteIntent || tag == Tag::kReadIntent || tag == Tag::kRangeIntent ||
         tag == Tag::kSlotMeta;
}

struct Expected {
  std::set<std::string> due;
  std::set<std::string> optional;  // read intents that a resolved piece may have shared
};

void AddListed(const v1::PreparedRecord& head, const v1::PreparedRecord& keys, Expected* expected) {
  const Timestamp start(head.txn().start_ts());
  for (const std::string& key : keys.write_keys()) expected->due.insert(shard::WriteIntentKey(key));
  auto& reads = head.pieces().resolved() > 0 ? expected->optional : expected->due;
  for (const std::string& key : keys.read_keys()) reads.insert(shard::ReadIntentKey(key, start));
  expected->due.insert(keys.range_keys().begin(), keys.range_keys().end());
}

// Adds the intents that the shard's prepared transactions should have, and checks their summary.
absl::Status AddPrepared(const env::KvReader& engine, ShardId shard, Expected* expected,
                         Clue* clue) {
  v1::PreparedSummary summary;
  shard::CountHolders(0, 0, &summary);
  const auto add = [&](const v1::PreparedRecord& head) -> absl::Status {
    const Timestamp start(head.txn().start_ts());
    shard::CountHolders(shard::KindsOf(head), 1, &summary);
    if (head.has_pieces()) summary.add_in_pieces(start.value());
    AddListed(head, head, expected);
    for (uint32_t piece = 0; piece + head.pieces().resolved() < head.pieces().applied(); ++piece) {
      GRAPHDB_ASSIGN_OR_RETURN(const auto keys,
                               shard::GetRecord<v1::PreparedRecord>(
                                   engine, "piece", shard::PieceKey(shard, start, piece)));
      if (!keys.has_value()) {
        *clue = WithValues(absl::StrCat("piece ", piece), "absent", {.txn = start});
        return absl::DataLossError(absl::StrCat("transaction ", start.value(), " lacks a piece"));
      }
      AddListed(head, *keys, expected);
    }
    return absl::OkStatus();
  };
  GRAPHDB_RETURN_IF_ERROR(shard::VisitPrepared(engine, shard, add));
  GRAPHDB_ASSIGN_OR_RETURN(const auto state, shard::GetRecord<v1::ShardStateRecord>(
                                                 engine, "shard state", shard::StateKey(shard)));
  // A summary keeps the places of the kinds that it has once had.
  if (state.has_value() && state->prepared().holders_size() > summary.holders_size()) {
    summary.mutable_holders()->Resize(state->prepared().holders_size(), 0);
  }
  if (state.has_value() && state->has_prepared() &&
      state->prepared().SerializeAsString() != summary.SerializeAsString()) {
    *clue = WithValues(summary.ShortDebugString(), state->prepared().ShortDebugString());
    return absl::DataLossError(
        absl::StrCat("shard ", shard.value(), " has a wrong summary of its prepared transactions"));
  }
  return absl::OkStatus();
}

Violation Of(ShardId shard, const v1::TxnId& txn, absl::string_view what) {
  return Violation{"prepared",
                   absl::StrCat("shard ", shard.value(), ": transaction ", txn.start_ts(),
                                " of session ", txn.session(), " is still prepared", what),
                   {.groups = {shard}, .txn = Timestamp(txn.start_ts())}};
}

// `home`: the engine that has the home's record; null where none is at hand.
absl::StatusOr<MaybeViolation> CheckOne(ShardId shard, const v1::PreparedRecord& prepared,
                                        const env::KvReader& engine, const env::KvReader* home) {
  const v1::TxnId& txn = prepared.txn();
  GRAPHDB_ASSIGN_OR_RETURN(const auto state, shard::GetRecord<v1::ShardStateRecord>(
                                                 engine, "shard state", shard::StateKey(shard)));
  if (state.has_value() && txn.start_ts() < state->start_ts_floor()) {
    return Of(shard, txn,
              absl::StrCat(", but it started below the floor ", state->start_ts_floor()));
  }
  if (home == nullptr) return std::nullopt;
  const std::string key =
      shard::TxnRecordKey(Slot(static_cast<uint16_t>(txn.home_slot())), Timestamp(txn.start_ts()));
  GRAPHDB_ASSIGN_OR_RETURN(const auto record,
                           shard::GetRecord<v1::TxnRecord>(*home, "transaction record", key));
  if (shard::IsResolving(prepared)) {
    const bool committed = prepared.pieces().outcome() == v1::TXN_COMMITTED;
    // Late copies of pieces may be dropped after a commit, but they have no writes.
    const bool writes = !prepared.pieces().last_write().empty();
    if (!record.has_value() || !writes || (record->state() == v1::TXN_COMMITTED) == committed) {
      return std::nullopt;
    }
    return Of(shard, txn, " and is being resolved contrary to its record");
  }
  const bool pending = record.has_value() && record->state() == v1::TXN_PENDING;
  if (prepared.home() && !pending)
    return Of(shard, txn, " on its home shard, but its record is not pending");
  // A late copy of a prepare may come again, but no write behind its own commit.
  const bool all_done =
      record.has_value() && record->finished() && record->state() == v1::TXN_COMMITTED;
  if (!all_done || (prepared.write_keys().empty() && prepared.pieces().last_write().empty()))
    return std::nullopt;
  return Of(shard, txn, " with writes, but its home shard records it as resolved everywhere");
}

Violation About(absl::string_view key, bool missing) {
  const std::string logical = storage::UnwrapKey(key).value_or(storage::Unwrapped()).logical_key;
  const std::string intent = "the " + storage::DescribeKey(key);
  return Violation{"intents",
                   intent + (missing ? " of a prepared transaction is missing"
                                     : " belongs to no prepared transaction"),
                   WithValues(missing ? intent : "no intent", missing ? "no intent" : intent,
                              {.elements = ElementsOfKey(logical)})};
}

}  // namespace

MaybeViolation CheckIntents(const env::KvReader& engine, uint32_t shards) {
  Expected expected;
  std::set<std::string>& due = expected.due;
  for (uint32_t shard = 0; shard < shards; ++shard) {
    const ShardId id(static_cast<uint16_t>(shard));
    Clue clue;
    const absl::Status status = AddPrepared(engine, id, &expected, &clue);
    clue.groups = {id};
    if (!status.ok()) return Violation{"intents", std::string(status.message()), clue};
  }
  for (const auto it = engine.Iterate("", "\xff"); it->Valid(); it->Next()) {
    if (!IsIntent(it->key())) continue;
    const std::string key(it->key());
    if (due.erase(key) == 0 && !expected.optional.contains(key))
      return About(key, /*missing=*/false);
  }
  if (!due.empty()) return About(*due.begin(), /*missing=*/true);
  return std::nullopt;
}

MaybeViolation CheckPrepared(uint32_t shards, EngineOf engine_of) {
  for (uint32_t number = 0; number < shards; ++number) {
    const ShardId shard(static_cast<uint16_t>(number));
    const env::KvReader* engine = engine_of(shard);
    if (engine == nullptr) continue;
    const storage::KeyRange range = shard::PreparedRange(shard);
    for (const auto it = engine->Iterate(range.begin, range.end); it->Valid(); it->Next()) {
      const auto prepared = shard::DecodeRecord<v1::PreparedRecord>("prepared", it->value());
      if (!prepared.ok()) return Violation{"prepared", std::string(prepared.status().message())};
      const Slot home(static_cast<uint16_t>(prepared->txn().home_slot()));
      const ShardId home_shard = shard::ShardMap::Equal(shards).ShardOf(home);
      const auto checked = CheckOne(shard, *prepared, *engine, engine_of(home_shard));
      if (!checked.ok()) return Violation{"prepared", std::string(checked.status().message())};
      if (*checked) return *checked;
    }
  }
  return std::nullopt;
}

bool AnyUnresolved(const env::KvReader& engine, uint32_t shards) {
  for (uint32_t shard = 0; shard < shards; ++shard) {
    const storage::KeyRange range = shard::PreparedRange(ShardId(static_cast<uint16_t>(shard)));
    if (engine.Iterate(range.begin, range.end)->Valid()) return true;
  }
  const storage::KeyRange records =
      storage::SlotKeyRange(Tag::kTxnRecord, {Slot(0), Slot(kSlotCount - 1)});
  for (const auto it = engine.Iterate(records.begin, records.end); it->Valid(); it->Next()) {
    const auto record = shard::DecodeRecord<v1::TxnRecord>("transaction record", it->value());
    if (!record.ok() || !record->finished()) return true;
  }
  return false;
}

}  // namespace graphdb::sim
