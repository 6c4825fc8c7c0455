#include "sim/explain/cause/cause.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/coding.h"
#include "core/base/hash128.h"
#include "core/graph/element_digest.h"
#include "core/shard/records.h"
#include "core/shard/shard_map.h"
#include "core/storage/memory_kv.h"
#include "core/storage/mvcc.h"
#include "sim/explain/cause/wording.h"
#include "sim/oracles/index_check.h"
#include "sim/oracles/key_elements.h"

namespace graphdb::sim::cause {
namespace {

using storage::Tag;
using Contents = storage::MemoryKv::Map;

constexpr size_t kValueBytesShown = 24;

// Applies the writes that `counts` accepts, up to and including `last`.
void Replay(const Journal& journal, const Write* last, absl::FunctionRef<bool(const Write&)> counts,
            storage::MemoryKv* store) {
  for (const Write& write : journal.writes()) {
    if (counts(write)) store->Write(write.group, write.index, write.batch).IgnoreError();
    if (&write == last) return;
  }
}

// `check` returns what is wrong with a state, or an empty text. It sees the final state first.
std::optional<Cause> Bisect(const Journal& journal, Db db,
                            absl::FunctionRef<std::string(const env::KvReader&)> check) {
  const auto counts = [db](const Write& write) { return write.first && write.db == db; };
  std::vector<const Write*> history;
  for (const Write& write : journal.writes()) {
    if (counts(write)) history.push_back(&write);
  }
  std::optional<Cause> cause;
  // These are numbers of writes. The empty store passes every check.
  size_t right = 0;
  size_t wrong = history.size();
  for (size_t count = wrong; count > right; count = right + (wrong - right) / 2) {
    storage::MemoryKv store;
    Replay(journal, history[count - 1], counts, &store);
    std::string effect = check(store);
    (effect.empty() ? right : wrong) = count;
    if (!effect.empty()) cause = Cause{history[count - 1], std::move(effect)};
  }
  return cause;
}

std::optional<Cause> BisectIndexes(const Journal& journal, Db db, absl::string_view message) {
  std::optional<IndexFault> named;
  return Bisect(journal, db, [&](const env::KvReader& store) -> std::string {
    const auto faults = FindIndexFaults(store, journal.shards(db), /*mid_commit=*/true);
    if (!faults.ok()) return "";
    for (const IndexFault& fault : *faults) {
      const std::vector<uint64_t>& ids = fault.violation.clue.elements;
      if (!named && absl::StrContains(message, fault.violation.message)) named = fault;
      if (!named || fault.subject != named->subject || ids != named->violation.clue.elements)
        continue;
      if (ids.empty()) return fault.violation.message;
      return absl::StrReplaceAll(fault.violation.message, {{storage::DescribeKey(fault.subject),
                                                            absl::StrCat("of element ", ids[0])}});
    }
    return "";
  });
}

// The maintained digest of a shard and that of its keys, if it maintains one.
std::optional<std::pair<Hash128, Hash128>> DigestsOf(const env::KvReader& store, ShardId shard,
                                                     uint32_t shards) {
  const auto state = shard::GetRecord<v1::ShardStateRecord>(store, "state", shard::StateKey(shard));
  if (!state.ok() || !state->has_value()) return std::nullopt;
  const v1::LiveShard& live = (*state)->live();
  if (!live.has_digest() || live.role().abandoned()) return std::nullopt;
  const shard::ShardMap map = shard::ShardMap::Equal(shards);
  Hash128 sum;
  for (const Tag tag : {Tag::kEdge, Tag::kNode, Tag::kRelationship}) {
    const storage::KeyRange range = storage::LogicalRange(tag, map.Entry(shard).slots.at(0));
    std::string last;
    for (const auto it = store.Iterate(range.begin, range.end); it->Valid(); it->Next()) {
      absl::string_view key;
      Timestamp ts;
      if (!storage::SplitVersionedKey(it->key(), &key, &ts)) continue;
      if (std::exchange(last, std::string(key)) == key) continue;
      if (!live.digest().complete() && key >= live.digest().cursor()) break;
      if (storage::IsTombstone(key, it->value()).value_or(true)) continue;
      std::string bytes;
      PutBytes(&bytes, key);
      absl::StrAppend(&bytes, it->value().substr(1));
      sum.Add(KeyedHash128(graph::kDefaultDigestKey, bytes));
    }
  }
  return std::pair(Hash128{live.digest().high(), live.digest().low()}, sum);
}

std::optional<Cause> BisectDigest(const Journal& journal, Db db, absl::string_view message) {
  std::optional<ShardId> named;
  return Bisect(journal, db, [&](const env::KvReader& store) -> std::string {
    for (uint32_t number = 0; number < journal.shards(db); ++number) {
      const ShardId shard(static_cast<uint16_t>(number));
      const auto digests = DigestsOf(store, shard, journal.shards(db));
      if (!digests || digests->first == digests->second) continue;
      if (!named && absl::StrContains(message, digests->first.ToHex())) named = shard;
      if (shard != named) continue;
      return absl::StrCat("the shard maintains the digest ", digests->first.ToHex(),
                          ", but its keys give ", digests->second.ToHex());
    }
    return "";
  });
}

std::string ValueText(const Contents& contents, const std::string& key) {
  const auto found = contents.find(key);
  if (found == contents.end()) return "none";
  const std::string& value = found->second;
  if (std::string text = VersionText(key, value); !text.empty()) return text;
  return absl::StrCat(value.size(), " bytes that begin with ",
                      absl::CHexEscape(value.substr(0, kValueBytesShown)));
}

// A deletion appears as a value, so that it differs from leaving the key alone.
Contents OperationsOf(const Write& write) {
  Contents operations;
  for (const env::KvBatch::Op& op : write.batch.ops()) {
    operations[op.key] = op.kind == env::KvBatch::Kind::kPut ? op.value : "(deletion)";
  }
  return operations;
}

// The keys of a group after the installation of a snapshot, on its node or according to the log.
Contents KeysAfter(const Journal& journal, const Write& install, bool by_log) {
  const auto counts = [&](const Write& write) {
    const bool restores = write.kind == Write::Kind::kRestore;
    if (write.db != install.db || (write.group != install.group && !restores)) return false;
    return by_log ? write.first && (restores || write.index <= install.index)
                  : write.node == install.node;
  };
  storage::MemoryKv store;
  Replay(journal, &install, counts, &store);
  const shard::ShardMap map = shard::ShardMap::Equal(journal.shards(install.db));
  storage::SlotSet slots;
  if (install.group != kMetaGroup) slots = storage::SlotSet(map.Entry(install.group).slots);
  Contents owned;
  for (const storage::KeyRange& range : storage::OwnedRanges(install.group, slots)) {
    owned.insert(store.map().lower_bound(range.begin), store.map().lower_bound(range.end));
  }
  return owned;
}

// Every replica must write the same batch for an entry, and a snapshot must equal the log's result.
std::optional<Cause> FindDivergence(const Journal& journal, Db db) {
  std::map<std::pair<ShardId, LogIndex>, const Write*> firsts;
  for (const Write& write : journal.writes()) {
    const bool installed = write.kind == Write::Kind::kInstalled;
    if (write.db != db || (!installed && write.kind != Write::Kind::kEntry)) continue;
    const Write* const first =
        installed ? nullptr : firsts.try_emplace({write.group, write.index}, &write).first->second;
    const Contents own = installed ? KeysAfter(journal, write, false) : OperationsOf(write);
    const Contents other = installed ? KeysAfter(journal, write, true) : OperationsOf(*first);
    std::vector<Contents::value_type> differing;
    absl::c_set_symmetric_difference(own, other, std::back_inserter(differing));
    if (differing.empty()) continue;
    const std::string& key = differing.front().first;
    return Cause{
        &write,
        absl::StrCat("for ", storage::DescribeKey(key), ", ",
                     ActorName(ActorOf(journal, db, write.node)), " has ", ValueText(own, key),
                     ", but ", installed ? "the log" : ActorName(ActorOf(journal, db, first->node)),
                     " has ", ValueText(other, key))};
  }
  return std::nullopt;
}

}  // namespace

std::optional<Cause> FindCause(const Journal& journal, Db db, absl::string_view oracle,
                               absl::string_view message) {
  if (oracle == "indexes" || oracle == "constraints") return BisectIndexes(journal, db, message);
  if (oracle == "digest") return BisectDigest(journal, db, message);
  return oracle == "state-equality" ? FindDivergence(journal, db) : std::nullopt;
}

std::string OldestDifference(const Journal& journal, const std::vector<uint64_t>& elements) {
  struct Newest {
    Timestamp ts;
    std::string value;  // empty if the element does not exist
    std::string text = "absent";
  };
  std::map<std::string, std::pair<Newest, Newest>> keys;  // on the source and on the cluster
  for (const bool source : {true, false}) {
    const auto counts = [&](const Write& write) {
      return write.first && (write.db == journal.source()) == source;
    };
    storage::MemoryKv store;
    Replay(journal, nullptr, counts, &store);
    for (const auto& [key, value] : store.map()) {
      const std::vector<uint64_t> ids = ElementsOfKey(key);
      absl::string_view logical;
      Timestamp ts;
      if (ids.empty() || !storage::SplitVersionedKey(key, &logical, &ts)) continue;
      if (!elements.empty() && !absl::c_linear_search(elements, ids[0])) continue;
      auto& sides = keys[std::string(logical)];
      Newest& newest = source ? sides.first : sides.second;
      if (ts < newest.ts) continue;
      newest = {ts, storage::IsTombstone(key, value).value_or(true) ? "" : value,
                VersionText(key, value)};
    }
  }
  std::string text;
  Timestamp oldest = kMaxTimestamp;
  for (const auto& [key, sides] : keys) {
    const auto& [source, cluster] = sides;
    if (source.value == cluster.value || std::max(source.ts, cluster.ts) >= oldest) continue;
    oldest = std::max(source.ts, cluster.ts);
    text =
        absl::StrCat(KeyText(key), "; the source: ", source.text, "; the cluster: ", cluster.text);
  }
  return text;
}

}  // namespace graphdb::sim::cause
