#include "sim/oracles/hold_watch.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/storage/element_keys.h"
#include "sim/oracles/stored_versions.h"
#include "sim/scenario/fault_plan.h"

namespace graphdb::sim {
namespace {

using Holds = std::map<std::string, v1::ShardHold>;  // by key
using Kind = env::KvBatch::Kind;
using storage::Tag;

// One entry, with the first violation that it has shown.
struct HoldEntry {
  void Fail(absl::string_view subject, absl::string_view expected, const absl::AlphaNum& observed) {
    if (violation) return;
    violation = Mismatch("holds", absl::StrCat(GroupName(shard), ", ", subject), expected, observed,
                         {.groups = {shard}});
  }
  void ExpectEqual(absl::string_view what, uint64_t expected, uint64_t observed) {
    if (observed != expected) Fail(what, absl::StrCat(expected), observed);
  }
  void ExpectAtMost(const v1::ShardHold& hold, absl::string_view what, uint64_t most,
                    uint64_t observed) {
    if (observed > most)
      Fail(absl::StrCat(what, " under hold ", hold.id()), AtMost(most), observed);
  }
  std::string ChangeKey(uint64_t number) const {
    std::string key = storage::ShardKey(Tag::kChangeLog, shard, "");
    PutBig64(&key, number);
    return key;
  }

  ShardId shard;
  const env::KvReader& before;
  const env::KvBatch& batch;
  v1::ShardStateRecord old_state = StoredState(before, shard);
  v1::ShardStateRecord state = old_state;
  MaybeViolation violation = {};
};

void CheckLogged(HoldEntry& entry) {
  std::map<std::string, std::string> logged;  // values by engine key
  for (const env::KvBatch::Op& op : entry.batch.ops()) {
    if (op.kind != Kind::kPut || storage::TagOfKey(op.key) != Tag::kChangeLog) continue;
    const auto record = RecordOrEmpty<v1::ChangeRecord>(op.value);
    for (const v1::TxnWrite& write : record.writes()) {
      logged[storage::VersionedKey(write.key(), Timestamp(record.commit_ts()))] = write.value();
    }
  }
  for (const env::KvBatch::Op& op : entry.batch.ops()) {
    if (op.kind != Kind::kPut || !storage::IsElementKey(op.key)) continue;
    const auto found = logged.find(op.key);
    if (found != logged.end() && found->second == op.value.substr(1)) continue;
    entry.Fail(storage::DescribeKey(op.key), "the write in the change log",
               found == logged.end() ? "none" : "another value");
  }
}

// For a hold that is in force before and after the entry.
void CheckKept(HoldEntry& entry, const v1::ShardHold& old, const v1::ShardHold& hold) {
  if (hold.keeps_versions_from() != 0) {
    entry.ExpectAtMost(hold, "the read floor",
                       std::max(entry.old_state.read_floor(), old.keeps_versions_from()),
                       entry.state.read_floor());
  }
  if (!hold.keeps_changes()) return;
  const std::string first = entry.ChangeKey(hold.first_change());
  for (const env::KvBatch::Op& op : entry.batch.ops()) {
    if (op.kind == Kind::kPut || storage::TagOfKey(op.key) != Tag::kChangeLog) continue;
    if (op.kind == Kind::kDelete ? op.key >= first : op.value > first) {
      entry.Fail("hold " + hold.id(), absl::StrCat("the changes from ", hold.first_change(), " on"),
                 "their removal");
    }
  }
  if (hold.kind() == v1::HOLD_MIGRATION || hold.first_change() <= old.first_change()) return;
  for (const auto it = entry.before.Iterate(entry.ChangeKey(old.first_change()), first);
       it->Valid(); it->Next()) {
    entry.ExpectAtMost(hold, "the timestamp of a freed change", hold.changes_above(),
                       RecordOrEmpty<v1::ChangeRecord>(it->value()).commit_ts());
  }
}

// The shard keeps what its holds need, and nothing more.
void CheckSummary(HoldEntry& entry, const Holds& holds) {
  const v1::ChangeLogState& log = entry.state.changes();
  std::set<uint64_t> expiries, versions, changes;
  bool logs = false;
  for (const auto& [key, hold] : holds) {
    expiries.insert(hold.expires_ms());
    entry.ExpectAtMost(hold, "the hold clock", hold.expires_ms() - 1, log.clock_ms());
    if (hold.over_budget()) continue;
    entry.ExpectAtMost(hold, "the bytes written", std::max<uint64_t>(hold.budget_bytes(), 1),
                       log.bytes() - hold.bytes_at_start());
    if (hold.keeps_versions_from() != 0) versions.insert(hold.keeps_versions_from());
    if (hold.keeps_changes()) changes.insert(hold.first_change());
    logs = logs || (hold.keeps_changes() && !hold.has_primary_to());
  }
  entry.ExpectEqual("the next expiry", expiries.empty() ? 0 : *expiries.begin(),
                    log.next_expiry_ms());
  entry.ExpectEqual("the oldest held timestamp", versions.empty() ? 0 : *versions.begin(),
                    log.versions_from());
  entry.ExpectEqual("the first stored change", changes.empty() ? log.next() : *changes.begin(),
                    log.first());
  entry.ExpectEqual("whether changes are logged", logs, log.logging());
  // Imported versions are not logged, and the import releases all holds when it ends.
  if (logs && !entry.old_state.import().copying()) CheckLogged(entry);
}

// Rule M2: once the fence has its timestamp, only imports and migrations change the graph.
MaybeViolation CheckNotFenced(ShardId shard, const env::KvReader& before,
                              const env::KvBatch& batch) {
  const auto write = absl::c_find_if(batch.ops(), [](const env::KvBatch::Op& op) {
    return op.kind == Kind::kPut && storage::IsElementKey(op.key);
  });
  if (write == batch.ops().end()) return std::nullopt;
  HoldEntry entry{shard, before, batch};
  const v1::ShardStateRecord& state = entry.old_state;
  if (state.write_fence().timestamp() != 0 && !state.import().copying() &&
      state.live().role().mode() != v1::LIVE_FOLLOWER) {
    entry.Fail(storage::DescribeKey(write->key), "no write behind the fence", "one");
  }
  return entry.violation;
}

// Rule M2, for an entry that stores the state of a shard.
MaybeViolation CheckFences(ShardId shard, const env::KvReader& before, const env::KvBatch& batch) {
  const env::KvBatch::Op* const put = LastOpOn(batch, shard::StateKey(shard));
  if (put == nullptr) return std::nullopt;
  HoldEntry entry{shard, before, batch};
  entry.state = RecordOrEmpty<v1::ShardStateRecord>(put->value);
  const v1::WriteFence& old = entry.old_state.write_fence();
  const v1::WriteFence& fence = entry.state.write_fence();
  if (fence.epoch() < old.epoch()) entry.Fail("the fence", AtLeast(old.epoch()), fence.epoch());
  const storage::KeyRange prepared = shard::PreparedRange(shard);
  if (fence.timestamp() != 0 && old.timestamp() == 0 &&
      before.Iterate(prepared.begin, prepared.end)->Valid()) {
    entry.Fail("the fence timestamp", "no prepared transaction", "one");
  }
  return entry.violation;
}

}  // namespace

void HoldWatch::OnMeta(const v1::MetaStateView& meta) {
  const v1::BackupState& backup = meta.backup();
  checkpoint_ = std::max({checkpoint_, backup.hold().begin(), backup.through().timestamp()});
  if (backup.revision() < backup_revision_) return;
  backup_revision_ = backup.revision();
  backup_hold_ = backup.hold().id();
}

MaybeViolation HoldWatch::OnEntry(ShardId shard, const env::KvReader& before,
                                  const env::KvBatch& batch, Duration now) {
  if (auto violation = CheckFences(shard, before, batch)) return violation;
  if (auto violation = CheckNotFenced(shard, before, batch)) return violation;
  Shard& known = shards_[shard];
  const storage::KeyRange keys =
      storage::PrefixRange(storage::ShardKey(Tag::kShardMeta, shard, "hold/"));
  const auto is_hold = [&keys](const env::KvBatch::Op& op) {
    return absl::StartsWith(op.key, keys.begin);
  };
  if (!known.first_hold_at && absl::c_none_of(batch.ops(), is_hold)) return std::nullopt;
  Holds old;
  for (const auto it = before.Iterate(keys.begin, keys.end); it->Valid(); it->Next()) {
    old[std::string(it->key())] = RecordOrEmpty<v1::ShardHold>(it->value());
  }
  Holds holds = old;
  HoldEntry entry{shard, before, batch};
  const std::string state_key = shard::StateKey(shard);
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.key == state_key) entry.state = RecordOrEmpty<v1::ShardStateRecord>(op.value);
    if (!is_hold(op)) continue;
    if (op.kind == Kind::kPut) {
      holds[op.key] = RecordOrEmpty<v1::ShardHold>(op.value);
    } else {
      holds.erase(op.key);
      known.ended.insert(op.key);
    }
  }
  const v1::ChangeLogState& log = entry.state.changes();
  if (!known.first_hold_at) {
    known.first_hold_at = now;
    known.first_clock_ms = log.clock_ms();
  }
  // The clock of a node may gain up to a tenth.
  const uint64_t clock_max =
      known.first_clock_ms + (now - *known.first_hold_at).milliseconds() * 9 / 8 + 1;
  if (log.clock_ms() > clock_max) entry.Fail("the hold clock", AtMost(clock_max), log.clock_ms());
  for (const auto& [key, hold] : holds) {
    if (!old.contains(key)) {
      if (known.ended.contains(key) && hold.kind() != v1::HOLD_MIGRATION)
        entry.Fail("hold " + hold.id(), "that it has ended", "it again");
    } else if (!hold.over_budget()) {
      CheckKept(entry, old[key], hold);
    } else if (!old[key].over_budget()) {
      entry.ExpectAtMost(hold, "the exceeded budget", log.bytes() - hold.bytes_at_start() - 1,
                         hold.budget_bytes());
    }
    if (hold.id() == backup_hold_)
      entry.ExpectAtMost(hold, "the backup's freed timestamps", checkpoint_, hold.changes_above());
  }
  CheckSummary(entry, holds);
  return entry.violation;
}

}  // namespace graphdb::sim
