// The analysis that repeats a check of stored state on the writes of a journal.
#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/shard/records.h"
#include "core/shard/shard_map.h"
#include "core/storage/memory_kv.h"
#include "core/storage/mvcc.h"
#include "sim/env/trace_log.h"
#include "sim/explain/cause/analyses.h"
#include "sim/explain/cause/versions.h"
#include "sim/explain/cause/wording.h"
#include "sim/oracles/digest_model.h"
#include "sim/oracles/index_check.h"
#include "sim/oracles/key_elements.h"
#include "sim/oracles/key_text.h"

namespace graphdb::sim::cause {
namespace {

using storage::Tag;
using Contents = storage::MemoryKv::Map;

constexpr size_t kDifferingKeysMax = 4;
constexpr char kDeletion[] = "(deletion)";

// Applies the writes that `counts` accepts, up to and including `last`.
void Replay(const Journal& journal, const Write* last, absl::FunctionRef<bool(const Write&)> counts,
            storage::MemoryKv* store) {
  for (const Write& write : journal.writes()) {
    if (counts(write)) store->Write(write.group, write.index, write.batch).IgnoreError();
    if (&write == last) return;
  }
}

// The versions among the keys of a write, those of the failure's element first.
void AddStoredVersions(const Case& c, const Write& write, Cause* cause) {
  std::multimap<bool, std::string> texts;
  for (const env::KvBatch::Op& op : write.batch.ops()) {
    const std::vector<uint64_t> ids = ElementsOfKey(op.key);
    if (ids.empty() || op.kind == env::KvBatch::Kind::kDeleteRange) continue;
    const std::string key = KeyInWords(op.key);
    texts.emplace(ids[0] != c.element,
                  op.kind == env::KvBatch::Kind::kPut
                      ? absl::StrCat(key.substr(0, key.rfind(" at timestamp ")), " is ",
                                     ValueInWords(op.key, op.value))
                      : "removes the version of " + key);
  }
  size_t shown = 0;
  for (const auto& [unrelated, text] : texts) {
    if (++shown <= kDifferingKeysMax) cause->Add("Stores", text);
  }
}

// Searches the writes of the database's history, or those of one `node`, which also has the writes
// between log entries. `check` returns what is wrong with a state, or an empty text. It sees the
// final state first.
std::optional<Diagnosis> Bisect(const Case& c, Db db, std::optional<NodeId> node,
                                absl::FunctionRef<std::string(const env::KvReader&)> check) {
  const auto counts = [&](const Write& write) {
    return write.db == db && (node ? write.node == *node : write.first);
  };
  std::vector<const Write*> history;
  for (const Write& write : c.journal.writes()) {
    if (counts(write)) history.push_back(&write);
  }
  std::string effect;
  // These are numbers of writes. The empty store passes every check.
  size_t right = 0;
  size_t wrong = history.size();
  for (size_t count = wrong; count > right; count = right + (wrong - right) / 2) {
    storage::MemoryKv store;
    Replay(c.journal, history[count - 1], counts, &store);
    std::string fault = check(store);
    (fault.empty() ? right : wrong) = count;
    if (!fault.empty()) effect = std::move(fault);
  }
  if (effect.empty()) return std::nullopt;
  const Write& write = *history[wrong - 1];
  Cause cause{.established = true,
              .summary = "the oracle's check passes before this step and fails after it",
              .last_right = "the empty database",
              .step = Timed(write.at, WriteText(c.journal, write))};
  for (size_t i = 0; i + 1 < wrong; ++i) {
    if (history[i]->group != write.group) continue;
    cause.last_right = absl::StrCat("the state at ", FormatTime(history[i]->at), ", after ",
                                    WriteText(c.journal, *history[i]));
  }
  cause.Add("Afterwards", effect);
  AddStoredVersions(c, write, &cause);
  return Diagnosis{std::move(cause), &write};
}

std::optional<Diagnosis> BisectIndexes(const Case& c, Db db, std::optional<NodeId> node) {
  std::optional<IndexFault> named;
  return Bisect(c, db, node, [&](const env::KvReader& store) -> std::string {
    const auto faults = FindIndexFaults(store, c.journal.shards(db), /*mid_commit=*/true);
    if (!faults.ok()) return "";
    for (const IndexFault& fault : *faults) {
      const Violation& violation = fault.violation;
      if (!named && absl::StrContains(c.result.message, violation.message)) named = fault;
      if (named && fault.subject == named->subject &&
          violation.clue.elements == named->violation.clue.elements)
        return violation.message;
    }
    return "";
  });
}

std::optional<Diagnosis> BisectUniqueKeys(const Case& c, Db db) {
  return Bisect(c, db, std::nullopt, [&](const env::KvReader& store) -> std::string {
    const MaybeViolation found = CheckIndexes(store, c.journal.shards(db));
    return found && absl::StrContains(c.result.message, found->message) ? found->message : "";
  });
}

// The maintained digest of a shard and that of its keys, if it maintains one.
std::optional<std::pair<std::string, std::string>> DigestsOf(const env::KvReader& store,
                                                             ShardId shard, uint32_t shards) {
  const auto state = shard::GetRecord<v1::ShardStateRecord>(store, "state", shard::StateKey(shard));
  if (!state.ok() || !state->has_value()) return std::nullopt;
  const v1::LiveShard& live = (*state)->live();
  if (!live.has_digest() || live.digest().awaits_scan() || live.role().abandoned()) {
    return std::nullopt;
  }
  const shard::ShardMap map = shard::ShardMap::Equal(shards);
  v1::ShardDigest sum;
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
      AddToDigest(key, it->value().substr(1), &sum);
    }
  }
  return std::pair(DigestText(live.digest()), DigestText(sum));
}

std::optional<Diagnosis> BisectDigest(const Case& c, Db db) {
  const Journal& journal = c.journal;
  std::optional<ShardId> named;
  return Bisect(c, db, std::nullopt, [&](const env::KvReader& store) -> std::string {
    for (uint32_t number = 0; number < journal.shards(db); ++number) {
      const ShardId shard(static_cast<uint16_t>(number));
      const auto digests = DigestsOf(store, shard, journal.shards(db));
      if (!digests || digests->first == digests->second) continue;
      if (!named && absl::StrContains(c.result.message, digests->first)) named = shard;
      if (shard != named) continue;
      return absl::StrCat("the shard maintains the digest ", digests->first, ", but its keys give ",
                          digests->second);
    }
    return "";
  });
}

std::string ValueText(const Contents& contents, const std::string& key) {
  const auto found = contents.find(key);
  if (found == contents.end()) return "none";
  return found->second == kDeletion ? "a deletion" : ValueInWords(key, found->second);
}

// A deletion appears as a value, so that it differs from leaving the key alone.
Contents OperationsOf(const Write& write) {
  Contents operations;
  for (const env::KvBatch::Op& op : write.batch.ops()) {
    operations[op.key] = op.kind == env::KvBatch::Kind::kPut ? op.value : kDeletion;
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
std::optional<Diagnosis> FindDivergence(const Journal& journal, Db db) {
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
    const std::string node = ActorName(ActorOf(journal, db, write.node));
    const std::string peer = installed ? "the log" : ActorName(ActorOf(journal, db, first->node));
    Cause cause{.established = true,
                .summary = absl::StrCat(node, " first differs from ", peer, " in this step"),
                .subject = absl::StrCat("the replica of ", GroupText(journal, db, write.group),
                                        " on ", node),
                .last_right = "all of its earlier writes",
                .step = Timed(write.at, WriteText(journal, write))};
    std::set<std::string> keys;
    for (const auto& [key, value] : differing) keys.insert(key);
    cause.expected = "the keys of " + peer;
    cause.observed = absl::StrCat(keys.size(), keys.size() == 1 ? " key differs" : " keys differ");
    for (const std::string& key : keys) {
      if (cause.lines.size() == kDifferingKeysMax) break;
      cause.Add("Differs", absl::StrCat(KeyInWords(key), ": ", node, " has ", ValueText(own, key),
                                        ", but ", peer, " has ", ValueText(other, key)));
    }
    return Diagnosis{std::move(cause), &write};
  }
  return std::nullopt;
}

}  // namespace

std::optional<Diagnosis> RepeatCheck(const Case& c) {
  const std::string& oracle = c.result.oracle;
  const bool of_indexes = oracle == "indexes" || oracle == "constraints";
  std::optional<Diagnosis> found;
  for (Db db = 0; db < c.journal.databases() && !found; ++db) {
    if (of_indexes) found = BisectIndexes(c, db, std::nullopt);
    if (oracle == "unique-keys") found = BisectUniqueKeys(c, db);
    if (oracle == "digest") found = BisectDigest(c, db);
    if (oracle == "state-equality") found = FindDivergence(c.journal, db);
  }
  if (found || !of_indexes || c.result.clue.nodes.empty()) return found;
  return BisectIndexes(c, c.db, c.result.clue.nodes.front());
}

}  // namespace graphdb::sim::cause
